#include "sim/scenario.h"

#include <stdlib.h>
#include <string.h>

enum { LINES_MAX = 256, LINE_SIZE = 160, WORDS_MAX = 12 };

/* One scenario is played at a time. */
static struct {
    struct world *world;
    struct setup setup;
    char lines[LINES_MAX][LINE_SIZE];
    int count;
    int printed; /* lines already printed */
    FILE *out;
    const char *path;
    bool bad;
} play;

static int refuse(int line, const char *what)
{
    fprintf(stderr, "%s:%d: %s\n", play.path, line + 1, what);
    play.bad = true;
    return -1;
}

/* Parses "15s" or "500ms". Returns -1 for anything else. */
static int64_t duration(const char *text)
{
    char *end;
    double value = text ? strtod(text, &end) : -1;
    if (!text || end == text || value < 0)
        return -1;
    if (strcmp(end, "s") == 0)
        return (int64_t)(value * 1e9);
    return strcmp(end, "ms") == 0 ? (int64_t)(value * 1e6) : -1;
}

static int split(char *line, char *words[WORDS_MAX])
{
    int count = 0;
    char *rest = NULL;
    for (char *word = strtok_r(line, " \t", &rest); word && count < WORDS_MAX - 1; word = strtok_r(NULL, " \t", &rest))
        words[count++] = word;
    words[count] = NULL;
    return count;
}

/* The newest process of this name; of "name@m" the newest on machine m. */
static int find(const char *name)
{
    if (!name)
        return SIM_NOBODY;
    size_t size = strcspn(name, "@");
    int node = name[size] ? name[size + 1] - 'a' : -1;
    for (int i = play.world->process_count - 1; i >= 0; i--) {
        const struct process *p = &play.world->process[i];
        if (strlen(p->name) == size && memcmp(p->name, name, size) == 0 && (node < 0 || p->node == node))
            return i;
    }
    return SIM_NOBODY;
}

static int node_of(int who)
{
    return play.world->process[who].node;
}

static int word_index(const char *word, const char *const *list, int count)
{
    for (int i = 0; word && i < count; i++)
        if (strcmp(word, list[i]) == 0)
            return i;
    return -1;
}

/* ---- the verbs of a line; words[0] is the verb ---- */

static int do_begin(char **words)
{
    int node = words[1] ? words[1][0] - 'a' : -1;
    if (words[2] && strcmp(words[2], "on") == 0 && words[3])
        node = words[3][0] - 'a';
    if (node < 0 || node >= play.setup.nodes)
        return -1;
    process_begin(play.world, node, words[1], 1, ELECTOR_OURS);
    return 0;
}

static int do_cut(char **words)
{
    static const char *const ways[] = { "down", "up", "both" };
    int who = find(words[1]), how = word_index(words[2], ways, 3);
    if (who < 0 || how < 0 || duration(words[3]) < 0)
        return -1;
    fault_cut(play.world, node_of(who), (enum fault_cut)how, words[4] && strcmp(words[4], "refused") == 0, duration(words[3]));
    return 0;
}

static int do_slow(char **words)
{
    int who = find(words[1]);
    if (who < 0 || duration(words[2]) < 0 || duration(words[3]) < 0)
        return -1;
    fault_slow(play.world, node_of(who), duration(words[2]), duration(words[3]));
    return 0;
}

static int do_pause(char **words)
{
    int who = find(words[1]);
    if (who < 0 || duration(words[2]) < 0)
        return -1;
    if (strcmp(words[0], "suspend") == 0)
        fault_suspend(play.world, node_of(who), duration(words[2]));
    else
        process_freeze(play.world, who, duration(words[2]));
    return 0;
}

static int do_kill(char **words)
{
    int who = find(words[1]);
    if (who < 0)
        return -1;
    process_crash(play.world, who, words[2] && strcmp(words[2], "all") == 0);
    return 0;
}

static int do_server(char **words)
{
    static const char *const modes[] = { "up", "down", "hangs", "fails", "refuses", "slow" };
    int mode = word_index(words[1], modes, SERVER_MODES);
    if (mode < 0 || duration(words[2]) < 0 || (words[3] && duration(words[3]) < 0))
        return -1;
    play.world->slow_ns = words[3] ? duration(words[3]) : 0;
    fault_server(play.world, (enum server_mode)mode, duration(words[2]));
    return 0;
}

static int do_operator(char **words)
{
    static const char *const edits[LOCK_EDITS] = { "deletes",  "empties", "wipes",    "clears",    "shortens", "undurations", "lengthens",
                                                   "unmarks",  "garbles", "ghosts",   "recreates", "touches",  "labels",      "restores",
                                                   "mistypes", "mends",   "replaces", "imports",   "forges" };
    int edit = word_index(words[1], edits, LOCK_EDITS);
    if (edit < 0)
        return -1;
    play.world->driver->operate(play.world, (enum lock_edit)edit, 0,
                                words[2]                                   ? words[2]
                                : lock_edit_restores((enum lock_edit)edit) ? ""
                                                                           : "ghost");
    return 0;
}

static int do_late(char **words)
{
    static const char *const whats[LATES] = { "read", "write", "answer" };
    int who = find(words[1]), what = who < 0 ? -1 : word_index(words[2], whats, LATES);
    if (what < 0 || duration(words[3]) < 0)
        return -1;
    play.world->process[who].late_ns[what] = duration(words[3]);
    return 0;
}

static int do_stop_wall(char **words)
{
    int who = find(words[1]);
    if (who < 0)
        return -1;
    fault_stop_wall(play.world, node_of(who));
    return 0;
}

static int do_silence(char **words)
{
    int who = find(words[1]);
    if (who < 0 || (words[2] && duration(words[2]) < 0))
        return -1;
    play.world->driver->break_watches(play.world, who, words[2] ? duration(words[2]) : world_unnoticed(play.world));
    return 0;
}

static int do_ask(char **words)
{
    int who = find(words[1]);
    if (who < 0)
        return -1;
    play.world->driver->resign(play.world, who, 0, strcmp(words[0], "close") == 0, 0);
    return 0;
}

static int do_end(char **)
{
    world_finish(play.world);
    return 0;
}

static const struct {
    const char *verb;
    int (*act)(char **words);
} verbs[] = {
    { "begin", do_begin }, { "cut", do_cut },       { "slow", do_slow },         { "freeze", do_pause },         { "suspend", do_pause },
    { "kill", do_kill },   { "server", do_server }, { "operator", do_operator }, { "silence", do_silence },      { "resign", do_ask },
    { "close", do_ask },   { "end", do_end },       { "late", do_late },         { "wall-stops", do_stop_wall },
};

static void print_until(int line)
{
    while (play.printed <= line)
        fprintf(play.out, "%s\n", play.lines[play.printed++]);
}

static void on_line(struct world *, const struct event *e)
{
    int line = (int)e->what;
    char copy[LINE_SIZE], *words[WORDS_MAX];
    print_until(line);
    memcpy(copy, play.lines[line], sizeof copy);
    split(copy, words);
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (words[1] && strcmp(words[1], verbs[i].verb) == 0) {
            if (verbs[i].act(words + 1) < 0)
                refuse(line, "this cannot be done");
            return;
        }
    refuse(line, "no such verb");
}

static void say(struct world *w, int group, const struct fact *f)
{
    const char *name = group < 0 || f->who == SIM_NOBODY ? "" : w->process[f->who].name;
    const char *what = NULL;
    switch (f->kind) {
    case FACT_STARTED:
        what = "leads";
        break;
    case FACT_STOP:
        what = f->flag ? "kills its work:" : "stops its work:";
        break;
    case FACT_STOPPED:
        what = "has stopped";
        break;
    case FACT_GONE:
        what = "is gone";
        break;
    case FACT_WORK_BEGINS:
        what = "works";
        break;
    case FACT_WORK_ENDS:
        what = "works no more";
        break;
    case FACT_KINDS:
        fprintf(play.out, "> BROKEN %s\n", f->note);
        return;
    default:
        return;
    }
    fprintf(play.out, "> %.3f %s %s%s%s\n", (double)f->at / 1e9, name, what, f->kind == FACT_STOP ? " " : "",
            f->kind == FACT_STOP ? election_reason_name(f->reason) : "");
}

/* Parses a line of settings, which must come before the first time: "candidates 3", "lease 15s renew-deadline 10s retry 2s". */
static int header(int line, char **words)
{
    for (int i = 0; words[i]; i += 2) {
        const char *value = words[i + 1];
        if (strcmp(words[i], "machines") == 0 && value)
            play.setup.nodes = (int)strtol(value, NULL, 10);
        else if (strcmp(words[i], "lease") == 0 && duration(value) > 0)
            play.setup.settings.lease_duration_ns = duration(value);
        else if (strcmp(words[i], "renew-deadline") == 0 && duration(value) > 0)
            play.setup.settings.renew_deadline_ns = duration(value);
        else if (strcmp(words[i], "retry") == 0 && duration(value) > 0)
            play.setup.settings.retry_period_ns = duration(value);
        else
            return refuse(line, "settings are: machines N, lease D, renew-deadline D, retry D");
        if (!words[i + 1])
            break;
    }
    if (play.setup.nodes < 1 || play.setup.nodes > SIM_NODES_MAX)
        return refuse(line, "there are 1 to 5 machines");
    return 0;
}

static int load(const char *path)
{
    FILE *file = fopen(path, "r");
    char line[LINE_SIZE];
    if (!file) {
        perror(path);
        return -1;
    }
    while (fgets(line, sizeof line, file)) {
        line[strcspn(line, "\n")] = '\0';
        if (line[0] == '>')
            continue; /* a reaction of an earlier run: this run prints its own */
        if (play.count == LINES_MAX) {
            fclose(file);
            return refuse(play.count, "too long");
        }
        memcpy(play.lines[play.count++], line, sizeof line);
    }
    fclose(file);
    return 0;
}

/* The true time at which a line is due, or -1 for a setting, a comment or an empty line. `words` point into `copy`. */
static int64_t due(int line, char copy[LINE_SIZE], char *words[WORDS_MAX])
{
    char *end;
    memcpy(copy, play.lines[line], LINE_SIZE);
    if (copy[0] == '#' || split(copy, words) == 0) {
        words[0] = NULL;
        return -1;
    }
    double at = strtod(words[0], &end);
    return *end == '\0' ? (int64_t)(at * 1e9 + 0.5) : -1;
}

static int read_settings(void)
{
    char copy[LINE_SIZE], *words[WORDS_MAX];
    for (int i = 0; i < play.count; i++)
        if (due(i, copy, words) < 0 && words[0] && header(i, words) < 0)
            return -1;
    election_settings_complete(&play.setup.settings);
    if (election_settings_check(&play.setup.settings, NULL) < 0)
        return refuse(0, "these settings break a rule");
    return 0;
}

int scenario_play(struct world *w, const struct menu *menu, const char *path, FILE *out)
{
    char copy[LINE_SIZE], *words[WORDS_MAX];
    memset(&play, 0, sizeof play);
    play.world = w;
    play.path = path;
    play.out = out;
    play.setup = (struct setup){ .depth = menu->depth,
                                 .configmap = menu->depth == DEPTH_BYTES && menu->lock == MENU_LOCK_CONFIGMAP,
                                 .groups = 1,
                                 .nodes = 3,
                                 .settings = election_settings_default() };
    if (load(path) < 0 || read_settings() < 0)
        return -1;
    w->on_fact = say;
    world_begin(w, 1, &play.setup);
    w->by_script = true;
    for (int i = 0; i < play.count; i++) {
        int64_t at = due(i, copy, words);
        if (at >= 0)
            world_at(w, at, on_line, SIM_NOBODY, (uint32_t)i, 0);
    }
    int broken = world_play(w, INT64_MAX);
    world_end(w);
    print_until(play.count - 1);
    if (play.bad)
        return -1;
    return broken ? 1 : 0;
}
