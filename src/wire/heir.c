#include "wire/heir.h"

#include <stdio.h>
#include <string.h>

#include "wire/managers.h"
#include "wire/note.h"
#include "wire/object.h"

/* Without memory, this function and the next one leave something out. That only makes a wait longer. */
static json_t *write_ids(const struct withdrawals *w)
{
    char id[OBJECT_NONCE_SIZE];
    json_t *ids = json_array();
    for (int i = 0; i < WITHDRAWALS_MAX; i++)
        if (w->ids[i])
            json_array_append_new(ids, json_string(object_nonce_text(w->ids[i], id)));
    return ids;
}

static json_t *write_standbys(const struct heir_standbys *s)
{
    json_t *addresses = json_array();
    for (int i = 0; i < HEIR_STANDBYS_MAX && s->at[i][0]; i++)
        json_array_append_new(addresses, json_string(s->at[i]));
    return addresses;
}

static void read_ids(const json_t *ids, struct withdrawals *ret)
{
    for (size_t i = 0; i < WITHDRAWALS_MAX; i++)
        ret->ids[i] = object_nonce(json_array_get(ids, i));
}

static void read_standbys(const json_t *addresses, struct heir_standbys *ret)
{
    for (size_t i = 0; i < HEIR_STANDBYS_MAX; i++) {
        const char *address = object_text(json_array_get(addresses, i));
        snprintf(ret->at[i], sizeof ret->at[i], "%s", address ? address : "");
    }
}

size_t heir_write(const struct heir_message *m, char ret[HEIR_MESSAGE_MAX])
{
    char to[OBJECT_NONCE_SIZE], from[OBJECT_NONCE_SIZE], place[OBJECT_NONCE_SIZE];
    json_t *json = json_pack("{s:s, s:s, s:s, s:s, s:b, s:[I,I], s:[I,I]}", "to", object_nonce_text(m->to, to), "from",
                             object_nonce_text(m->from, from), "identity", m->identity, "place", object_nonce_text(m->place, place), "able",
                             m->is_able, "time", (json_int_t)m->time.boot_ns, (json_int_t)m->time.raw_ns, "echo",
                             (json_int_t)m->echo.boot_ns, (json_int_t)m->echo.raw_ns);
    if (m->zone)
        json_object_set_new(json, "zone", json_string(object_nonce_text(m->zone, place)));
    if (m->standbys.at[0][0])
        json_object_set_new(json, "standbys", write_standbys(&m->standbys));
    if (m->withdrawn.ids[0])
        json_object_set_new(json, "withdrawn", write_ids(&m->withdrawn));
    size_t size = json_dumpb(json, ret, HEIR_MESSAGE_MAX, JSON_COMPACT);
    json_decref(json);
    return size <= HEIR_MESSAGE_MAX ? size : 0;
}

bool heir_parse(const char *text, size_t size, struct heir_message *ret)
{
    json_t *json = json_loadb(text, size, 0, NULL);
    const char *identity = object_text(json_object_get(json, "identity"));
    json_int_t time[2], echo[2];
    bool is_complete = identity && json_unpack(json, "{s:[I,I], s:[I,I]}", "time", &time[0], &time[1], "echo", &echo[0], &echo[1]) == 0;
    *ret = (struct heir_message){ 0 };
    if (is_complete) {
        ret->to = object_nonce(json_object_get(json, "to"));
        ret->from = object_nonce(json_object_get(json, "from"));
        ret->place = object_nonce(json_object_get(json, "place"));
        ret->zone = object_nonce(json_object_get(json, "zone"));
        read_standbys(json_object_get(json, "standbys"), &ret->standbys);
        read_ids(json_object_get(json, "withdrawn"), &ret->withdrawn);
        ret->is_able = json_is_true(json_object_get(json, "able"));
        ret->time = (leasehold_time){ time[0], time[1], 0 };
        ret->echo = (leasehold_time){ echo[0], echo[1], 0 };
        snprintf(ret->identity, sizeof ret->identity, "%s", identity);
    }
    json_decref(json);
    return is_complete && ret->to && ret->from;
}

int heir_put_address(const struct dialect *d, json_t *object, const char *group, uint64_t nonce, const char *address,
                     const char *const heirs[RECORD_HEIRS_MAX], bool is_on_one_machine)
{
    char number[OBJECT_NONCE_SIZE];
    json_t *json = json_pack("{s:s, s:s, s:[s*, s*], s:o*}", "nonce", object_nonce_text(nonce, number), "address", address, "heirs",
                             heirs[0], heirs[1], "oneMachine", is_on_one_machine ? json_true() : NULL);
    return note_put_json(d, object, group, HEIR_ADDRESS_NOTE, json);
}

/* Returns a field of the note `address`, or NULL if the note is not from the leader with this nonce. The caller owns the value. */
static json_t *read_field(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce, const char *name)
{
    json_t *note = note_read(d, object, group, HEIR_ADDRESS_NOTE);
    json_t *value = object_nonce(json_object_get(note, "nonce")) == nonce ? json_incref(json_object_get(note, name)) : NULL;
    json_decref(note);
    return value;
}

void heir_read_address(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce, char ret[HEIR_ADDRESS_MAX])
{
    json_t *value = read_field(d, object, group, nonce, "address");
    const char *address = object_text(value);
    snprintf(ret, HEIR_ADDRESS_MAX, "%s", address ? address : "");
    json_decref(value);
}

json_t *heir_read_names(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce)
{
    json_t *names = read_field(d, object, group, nonce, "heirs");
    if (json_is_array(names))
        return names;
    json_decref(names);
    return NULL;
}

bool heir_read_one_machine(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce)
{
    json_t *value = read_field(d, object, group, nonce, "oneMachine");
    bool is_on_one_machine = json_is_true(value);
    json_decref(value);
    return is_on_one_machine;
}

void heir_read_withdrawals(const struct dialect *d, const json_t *object, const char *group, struct withdrawals *ret)
{
    json_t *note = note_read(d, object, group, HEIR_WITHDRAWN_NOTE);
    read_ids(json_object_get(note, "ids"), ret);
    json_decref(note);
}

int heir_put_withdrawals(const struct dialect *d, json_t *object, const char *group, const struct withdrawals *known, uint64_t seat)
{
    struct record r;
    struct record_version version;
    struct withdrawals before;
    d->read(object, group, &r);
    managers_read_author(object, &version);
    if (!record_has_marked_holder(&r) || !r.mark.heir_lease_ms || !version.author)
        return 0;

    heir_read_withdrawals(d, object, group, &before);
    struct withdrawals after = before;
    withdrawals_add_needed(&after, &r, known);
    withdrawals_add(&after, &r, seat);
    if (memcmp(&before, &after, sizeof after) == 0)
        return 0;

    int error = note_put_json(d, object, group, HEIR_WITHDRAWN_NOTE, json_pack("{s:o}", "ids", write_ids(&after)));
    return error < 0 ? error : 1;
}
