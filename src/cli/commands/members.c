/* `leasehold members`: prints the present members, and which of them leads. */

#include "base/time.h"
#include "cli/commands/commands.h"
#include "cli/client/list.h"
#include "cli/output/member_line.h"
#include "cli/output/document.h"
#include "cli/output/log.h"
#include "cli/output/table.h"
#include "cli/output/text.h"

enum { FLAG_TIMEOUT, FLAGS };
constexpr int64_t TIMEOUT_NS = 10 * NS_PER_S;

const struct setting members_flags[FLAGS + 1] = {
    [FLAG_TIMEOUT] = { "timeout", 0, "DURATION", .help = "give up after this long [10s]" },
};

struct view {
    leasehold_members *members;
    bool shows_leader;
    char holder[256]; /* the leader; "": the lock has no valid lease */
};

/* ---- printing ---- */

static void add_row(struct table *t, const struct view *v, size_t i, bool wide)
{
    const leasehold_members *m = v->members;
    char age[TEXT_AGE_SIZE] = "-";
    const char *address = leasehold_members_address(m, i), *node = leasehold_members_node(m, i);
    if (leasehold_members_since_us(m, i))
        text_age((now_wall_us() - leasehold_members_since_us(m, i)) / US_PER_S * US_PER_S, age);
    table_add(t, leasehold_members_name(m, i));
    if (v->shows_leader) {
        bool leads = member_leads(v->holder, leasehold_members_name(m, i));
        table_add(t, leads ? "yes" : "-");
        table_color(t, leads ? TEXT_GREEN : TEXT_NO_COLOR);
    }
    table_add(t, leasehold_members_ready(m, i) ? "yes" : "no");
    table_add(t, leasehold_members_terminating(m, i) ? "Terminating" : leasehold_pod_phase_name(leasehold_members_phase(m, i)));
    table_add(t, address[0] ? address : "-");
    table_add(t, node[0] ? node : "-");
    table_add(t, age);
    if (wide)
        table_add(t, leasehold_members_uid(m, i));
}

static int print_table(const struct view *v, bool wide)
{
    static const char *const titles[] = { "NAME", "LEADER", "READY", "PHASE", "IP", "NODE", "AGE", "UID" };
    enum { LEADER = 1, TITLES = sizeof titles / sizeof *titles };
    struct table t = { .columns = (size_t)(TITLES - !v->shows_leader - !wide) };
    for (size_t i = 0; i < (size_t)TITLES - !wide; i++)
        if (i != LEADER || v->shows_leader)
            table_add(&t, titles[i]);
    for (size_t i = 0; i < leasehold_members_count(v->members); i++)
        add_row(&t, v, i, wide);
    return table_print(&t, stdout);
}

/* Prints each member as JSON, or as YAML. */
static int print_objects(const struct view *v, bool yaml)
{
    int result = 0;
    for (size_t i = 0; i < leasehold_members_count(v->members) && result == 0; i++)
        result = (yaml ? document_print_yaml : document_print_json)(member_object(v->members, i, v->shows_leader ? v->holder : NULL));
    return result;
}

static int print(const struct arguments *a, const struct view *v)
{
    int result = 0;
    text_let_signals_end();
    if (a->json || a->yaml)
        result = print_objects(v, a->yaml);
    else if (a->names)
        for (size_t i = 0; i < leasehold_members_count(v->members); i++)
            printf("%s\n", leasehold_members_name(v->members, i));
    else if (leasehold_members_count(v->members) > 0)
        result = print_table(v, a->wide);
    if (result < 0)
        cli_log("members", "out of memory");
    return result < 0 ? EXIT_FAILED : EXIT_OK;
}

/* ---- reading the members ---- */

/* Reads the leader from the lock, if the lease is valid according to the record. Returns false if the lock is not known yet. */
static bool read_leader(leasehold_group *g, const struct arguments *a, struct view *v)
{
    struct list_row row = { .record = { .size = sizeof row.record }, .assumed_lease_ns = list_assumed_lease_ns(a) };
    if (leasehold_group_record(g, &row.record) != 1)
        return false;
    snprintf(v->holder, sizeof v->holder, "%s", list_row_is_valid(&row) ? row.record.holder : "");
    return true;
}

static int await_members(struct session *s, leasehold_roster *r, leasehold_group *g, const struct arguments *a, int64_t until,
                         struct view *v)
{
    for (;;) {
        const leasehold_event *e = NULL;
        int result = session_next(s, until, &e);
        if (result < 0)
            return EXIT_FAILED;
        if (!v->members)
            leasehold_roster_members(r, &v->members);
        bool knows_leader = !g || read_leader(g, a, v);
        if (knows_leader && v->members)
            return EXIT_OK;
        /* Once the record of the lock has been read, a warning of the group is advice for candidates. */
        bool is_advice = result == 1 && leasehold_event_group(e) && knows_leader;
        if (result == 1 && !is_advice && session_is_refused(s, e))
            return EXIT_FAILED;
        if (result == 0)
            return s->signalled ? 128 + s->signalled : session_complain_of_time(s);
    }
}

static int members_of(struct session *s, const struct arguments *a, int64_t until)
{
    leasehold_roster *r = NULL;
    leasehold_group *g = NULL;
    struct view v = { .shows_leader = a->operands_count == 1 };
    int code = EXIT_USAGE;
    int error = leasehold_roster_open(&r, s->service, NULL);
    if (error == 0 && v.shows_leader)
        error = leasehold_group_open(&g, s->service, a->operands[0], LEASEHOLD_OBSERVER, NULL);
    if (error < 0) {
        session_complain(s, error);
    } else {
        code = await_members(s, r, g, a, until, &v);
        if (code == EXIT_OK && g)
            session_report_no_lock(s, g);
        if (code == EXIT_OK && leasehold_members_count(v.members) == 0)
            cli_log("members", MEMBER_NONE_HINT, leasehold_roster_namespace(r));
        if (code == EXIT_OK)
            code = print(a, &v);
    }
    leasehold_members_unref(v.members);
    leasehold_roster_unref(r);
    leasehold_group_unref(g);
    return code;
}

int cli_members(struct arguments *a)
{
    struct session s;
    struct patience p;
    if (!patience_read(a, FLAG_TIMEOUT, TIMEOUT_NS, &p))
        return EXIT_USAGE;
    if (session_open(&s, a, &p) < 0)
        return EXIT_FAILED;
    int code = members_of(&s, a, p.until_ns);
    session_close(&s);
    return code;
}
