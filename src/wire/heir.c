#include "wire/heir.h"

#include <leasehold/errors.h>
#include <stdio.h>
#include <stdlib.h>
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
    if (m->priority)
        json_object_set_new(json, "priority", json_integer(m->priority));
    if (m->is_cut_off)
        json_object_set_new(json, "cutOff", json_true());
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
    *ret = (struct heir_message){};
    if (is_complete) {
        ret->to = object_nonce(json_object_get(json, "to"));
        ret->from = object_nonce(json_object_get(json, "from"));
        ret->place = object_nonce(json_object_get(json, "place"));
        ret->zone = object_nonce(json_object_get(json, "zone"));
        read_standbys(json_object_get(json, "standbys"), &ret->standbys);
        read_ids(json_object_get(json, "withdrawn"), &ret->withdrawn);
        ret->priority = (int32_t)json_integer_value(json_object_get(json, "priority"));
        ret->is_able = json_is_true(json_object_get(json, "able"));
        ret->is_cut_off = json_is_true(json_object_get(json, "cutOff"));
        ret->time = (leasehold_time){ time[0], time[1], 0 };
        ret->echo = (leasehold_time){ echo[0], echo[1], 0 };
        snprintf(ret->identity, sizeof ret->identity, "%s", identity);
    }
    json_decref(json);
    return is_complete && ret->to && ret->from;
}

bool heir_peek(const char *text, size_t size, uint64_t *ret_to, uint64_t *ret_from)
{
    char begin[sizeof "{'to':'','from':''" + 2 * (size_t)OBJECT_NONCE_SIZE] = "", to[OBJECT_NONCE_SIZE], from[OBJECT_NONCE_SIZE];
    memcpy(begin, text, size < sizeof begin ? size : sizeof begin - 1);
    if (sscanf(begin, "{\"to\":\"%16[0-9a-f]\",\"from\":\"%16[0-9a-f]", to, from) != 2)
        return false;

    *ret_to = strtoull(to, NULL, 16);
    *ret_from = strtoull(from, NULL, 16);
    return true;
}

/* NULL adds nothing. Returns false when out of memory. */
static bool add_text(json_t *json, const char *name, const char *text)
{
    return !text || json_object_set_new(json, name, json_string(text)) == 0;
}

int heir_put_leader(const struct dialect *d, json_t *object, const char *group, const struct heir_leader *leader,
                    const char *const heirs[RECORD_HEIRS_MAX])
{
    char nonce[OBJECT_NONCE_SIZE], pod[OBJECT_NONCE_SIZE], place[OBJECT_NONCE_SIZE];
    bool shows_reboot = leader->pod && leader->place;
    const char *key = leader->key[0] ? leader->key : NULL;
    const char *pod_text = shows_reboot ? object_nonce_text(leader->pod, pod) : NULL;
    const char *place_text = shows_reboot ? object_nonce_text(leader->place, place) : NULL;

    json_t *json = json_pack("{s:s, s:s, s:[s*, s*], s:o*}", "nonce", object_nonce_text(leader->nonce, nonce), "address", leader->address,
                             "heirs", heirs[0], heirs[1], "oneMachine", leader->is_on_one_machine ? json_true() : NULL);
    if (!add_text(json, "key", key) || !add_text(json, "pod", pod_text) || !add_text(json, "place", place_text)) {
        json_decref(json);
        return LEASEHOLD_ERR_MEMORY;
    }
    return note_put_json(d, object, group, HEIR_ADDRESS_NOTE, json);
}

struct heir_leader heir_read_leader(const struct dialect *d, const json_t *object, const char *group)
{
    json_t *note = note_read(d, object, group, HEIR_ADDRESS_NOTE);
    const char *address = object_text(json_object_get(note, "address")), *key = object_text(json_object_get(note, "key"));
    struct heir_leader leader = { .nonce = object_nonce(json_object_get(note, "nonce")),
                                  .pod = object_nonce(json_object_get(note, "pod")),
                                  .place = object_nonce(json_object_get(note, "place")),
                                  .is_on_one_machine = json_is_true(json_object_get(note, "oneMachine")) };
    snprintf(leader.address, sizeof leader.address, "%s", address ? address : "");
    if (key && strlen(key) == HEIR_KEY_SIZE - 1)
        memcpy(leader.key, key, HEIR_KEY_SIZE);
    json_decref(note);
    return leader;
}

json_t *heir_read_names(const struct dialect *d, const json_t *object, const char *group, uint64_t nonce)
{
    json_t *note = note_read(d, object, group, HEIR_ADDRESS_NOTE), *names = json_object_get(note, "heirs");
    bool is_this_leaders = object_nonce(json_object_get(note, "nonce")) == nonce;
    names = is_this_leaders && json_is_array(names) ? json_incref(names) : NULL;
    json_decref(note);
    return names;
}

const char *heir_port_of(const char *address)
{
    const char *colon = strrchr(address, ':');
    return colon ? colon + 1 : "of outlive-address";
}

void heir_read_withdrawals(const struct dialect *d, const json_t *object, const char *group, struct withdrawals *ret)
{
    json_t *note = note_read(d, object, group, HEIR_WITHDRAWN_NOTE);
    read_ids(json_object_get(note, "ids"), ret);
    json_decref(note);
}

int heir_put_withdrawals(const struct dialect *d, json_t *object, const char *group, const struct withdrawals *known, uint64_t id)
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
    withdrawals_add(&after, &r, id);
    if (memcmp(&before, &after, sizeof after) == 0)
        return 0;

    int error = note_put_json(d, object, group, HEIR_WITHDRAWN_NOTE, json_pack("{s:o}", "ids", write_ids(&after)));
    return error < 0 ? error : 1;
}
