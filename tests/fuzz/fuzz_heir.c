/* A packet from a stranger. heir_peek() sees it before its signature is checked, and each reader of the Lease can sign it for heir_parse().
 * What we accept and write again reads back the same. The same bytes are also tried as the note `address`, and as a lock object with the
 * times that give its age. */
#include <pthread.h>

#include "base/thread.h"
#include "base/time_text.h"
#include "fuzz.h"
#include "wire/dialect.h"
#include "wire/heir.h"
#include "wire/managers.h"
#include "wire/note.h"
#include "wire/object.h"

/* With musl, a thread has 128 KiB of stack. The parser must leave some of that to its callers. Sanitizers need much larger frames. */
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
enum { PARSER_STACK = 1024 * 1024 };
#else
enum { PARSER_STACK = 112 * 1024 };
#endif
enum { SHALLOW = 200 };

struct packet {
    const char *text;
    size_t size;
    bool is_valid;
    struct heir_message message;
};

static void *parse(void *user)
{
    struct packet *p = user;
    p->is_valid = heir_parse(p->text, p->size, &p->message);
    return NULL;
}

static void parse_on_small_stack(struct packet *p)
{
    pthread_attr_t attributes;
    pthread_t thread;
    MUST(pthread_attr_init(&attributes) == 0);
    MUST(pthread_attr_setstacksize(&attributes, PARSER_STACK + thread_locals_size()) == 0);
    MUST(pthread_create(&thread, &attributes, parse, p) == 0);
    MUST(pthread_join(thread, NULL) == 0);
    pthread_attr_destroy(&attributes);
}

static size_t count_brackets(const struct packet *p)
{
    size_t count = 0;
    for (size_t i = 0; i < p->size; i++)
        count += p->text[i] == '[' || p->text[i] == '{';
    return count;
}

static bool is_same_time(leasehold_time a, leasehold_time b)
{
    return a.boot_ns == b.boot_ns && a.raw_ns == b.raw_ns && a.wall_ns == b.wall_ns;
}

static bool is_utf8(const char *text)
{
    json_t *string = json_string(text);
    bool is_valid = string != NULL;
    json_decref(string);
    return is_valid;
}

/* A list is written up to its first gap. A text that was cut within a character is left out. */
static void must_have_same_lists(const struct heir_message *m, const struct heir_message *again)
{
    for (int i = 0; i < HEIR_STANDBYS_MAX && m->standbys.at[i][0] && is_utf8(m->standbys.at[i]); i++)
        MUST(strcmp(m->standbys.at[i], again->standbys.at[i]) == 0);
    for (int i = 0; i < WITHDRAWALS_MAX; i++) {
        MUST(!m->withdrawn.ids[0] || !m->withdrawn.ids[i] || withdrawals_have(&again->withdrawn, m->withdrawn.ids[i]));
        MUST(!again->withdrawn.ids[i] || withdrawals_have(&m->withdrawn, again->withdrawn.ids[i]));
    }
}

static void must_survive(const struct heir_message *m)
{
    char text[HEIR_MESSAGE_MAX];
    struct heir_message again;
    size_t size = is_utf8(m->identity) ? heir_write(m, text) : 0;
    if (size == 0) /* with the fields that the packet lacked, it can be too long */
        return;

    uint64_t to, from;
    MUST(heir_peek(text, size, &to, &from) && to == m->to && from == m->from);
    MUST(heir_parse(text, size, &again));
    MUST(again.to == m->to && again.from == m->from && again.place == m->place && again.zone == m->zone);
    MUST(again.is_able == m->is_able && again.is_cut_off == m->is_cut_off && again.priority == m->priority);
    MUST(is_same_time(again.time, m->time) && is_same_time(again.echo, m->echo));
    MUST(strcmp(again.identity, m->identity) == 0);
    must_have_same_lists(m, &again);
}

static void try_packet(const char *text, size_t size)
{
    struct packet p = { .text = text, .size = size < HEIR_MESSAGE_MAX ? size : HEIR_MESSAGE_MAX };
    uint64_t to, from;
    (void)heir_peek(p.text, p.size, &to, &from);

    if (count_brackets(&p) > SHALLOW) /* a thread for each input would slow the search down */
        parse_on_small_stack(&p);
    else
        parse(&p);
    if (!p.is_valid)
        return;

    MUST(p.message.to && p.message.from);
    MUST(memchr(p.message.identity, 0, sizeof p.message.identity));
    for (int i = 0; i < HEIR_STANDBYS_MAX; i++)
        MUST(memchr(p.message.standbys.at[i], 0, HEIR_ADDRESS_MAX));
    must_survive(&p.message);
}

static void try_note(const char *text)
{
    const char *const no_heirs[RECORD_HEIRS_MAX] = { NULL };
    json_t *object = json_object();
    MUST(object);
    if (!is_utf8(text)) {
        json_decref(object);
        return;
    }

    MUST(note_put(&dialect_lease, object, "g", HEIR_ADDRESS_NOTE, text) == 0);
    struct heir_leader leader = heir_read_leader(&dialect_lease, object, "g");
    MUST(memchr(leader.address, 0, sizeof leader.address));
    MUST(!leader.key[0] || strnlen(leader.key, sizeof leader.key) == HEIR_KEY_SIZE - 1);

    if (is_utf8(leader.address)) {
        MUST(heir_put_leader(&dialect_lease, object, "g", &leader, no_heirs) == 0);
        struct heir_leader again = heir_read_leader(&dialect_lease, object, "g");
        MUST(again.nonce == leader.nonce && strcmp(again.address, leader.address) == 0 && strcmp(again.key, leader.key) == 0);
        MUST(!leader.pod || !leader.place || (again.pod == leader.pod && again.place == leader.place));
    }
    json_decref(object);
}

/* A record must never seem older than its object. */
static void try_object(const char *text, size_t size)
{
    json_t *object = NULL;
    int64_t created_us;
    if (object_parse(text, size, &object) < 0)
        return;

    const char *created = object_text(json_object_get(json_object_get(object, "metadata"), "creationTimestamp"));
    if (created && time_text_parse(created, &created_us) == 0)
        MUST(managers_written_us(object) > created_us);
    else
        MUST(managers_written_us(object) == INT64_MAX);
    json_decref(object);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = fuzz_text(data, size);
    try_packet((const char *)data, size);
    try_note(text);
    try_object((const char *)data, size);
    free(text);
    return 0;
}
