/* Serves /leasehold/faults: adds, lists and removes fault rules. */
#include "fake/devserver/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void send_rules(struct devserver *d, struct httpd_connection *c, int code)
{
    json_t *list = store_must(json_array());
    for (size_t i = 0; i < d->rules.count; i++)
        store_add(list, devserver_rule_json(d->rules.list[i]));
    json_t *value = json_pack("{s:o, s:b, s:I, s:I, s:I}", "rules", list, "frozen", (int)d->frozen, "connections",
                              (json_int_t)httpd_connection_count(d->http), "watches", (json_int_t)store_watch_count(d->store), "held",
                              (json_int_t)d->held_count);
    devserver_send_json(c, code, store_must(value));
}

static void bad_request(struct httpd_connection *c, const char *why)
{
    devserver_send_status(c, store_refuse(400, "BadRequest", "%s", why));
}

/* Parses all rules of one POST, so that none is added if one is invalid. Returns their number, or -1 with a message in error. */
static int read_rules(struct devserver *d, const json_t *body, struct devserver_rule **ret, char *error, size_t error_size)
{
    const json_t *list = json_is_array(body) ? body : json_object_get(body, "rules");
    size_t count = list ? json_array_size(list) : 1;

    if ((list && !json_is_array(list)) || (!list && !json_is_object(body))) {
        snprintf(error, error_size, "the body must be a rule, a list of rules, or {\"rules\": [...]}");
        return -1;
    }
    if (count > DEVSERVER_FAULT_RULES_MAX - d->rules.count) {
        snprintf(error, error_size, "there at most %d rules are possible at a time: DELETE some first", (int)DEVSERVER_FAULT_RULES_MAX);
        return -1;
    }
    for (size_t i = 0; i < count; i++) {
        ret[i] = devserver_rule_new(list ? json_array_get(list, i) : body, error, error_size);
        if (!ret[i]) {
            while (i > 0)
                devserver_rule_free(ret[--i]);
            return -1;
        }
    }
    return (int)count;
}

/* Such a rule is not refused, since scripts may rely on that. */
static void warn_of_unknown_resource(const struct devserver_rule *rule)
{
    bool is_known = !rule->resource;
    for (enum store_resource r = 0; r < STORE_RESOURCES && !is_known; r++)
        is_known = strcmp(rule->resource, store_resource_info(r)->plural) == 0;
    if (!is_known)
        fprintf(stderr,
                "leasehold dev: warning: the fault rule for \"%.64s\" matches no request: name the resource as in a URL, like leases\n",
                rule->resource);
}

static void post(struct devserver *d, struct httpd_connection *c, const struct httpd_request *request)
{
    struct devserver_rule *rules[DEVSERVER_FAULT_RULES_MAX];
    char error[256] = "";
    json_error_t parse_error;
    json_t *body = json_loadb(request->body, request->body_bytes, 0, &parse_error);

    if (!body) {
        bad_request(c, "the body of a fault rule must be JSON");
        return;
    }
    int count = read_rules(d, body, rules, error, sizeof error);
    json_decref(body);
    if (count < 0) {
        bad_request(c, error);
        return;
    }
    for (int i = 0; i < count; i++) {
        warn_of_unknown_resource(rules[i]);
        rules[i]->id = ++d->rules.last_id;
        if (!rules[i]->now)
            d->rules.list[d->rules.count++] = rules[i];
    }
    send_rules(d, c, 201);
    /* Rules that act at once are applied after the answer was sent, since a restart closes this connection, too. */
    for (int i = 0; i < count; i++) {
        if (!rules[i]->now)
            continue;
        devserver_inject_now(d, rules[i]);
        devserver_rule_free(rules[i]);
    }
}

static void delete_rules(struct devserver *d, struct httpd_connection *c, const char *id)
{
    if (id && (strlen(id) > 18 || strspn(id, "0123456789") != strlen(id) || strcmp(id, "0") == 0)) {
        bad_request(c, "name a rule by its number");
        return;
    }
    devserver_rules_clear(&d->rules, id ? strtoull(id, NULL, 10) : 0);
    send_rules(d, c, 200);
}

bool devserver_admin(struct devserver *d, struct httpd_connection *c, const struct httpd_request *request)
{
    struct target target;

    if (strncmp(request->target, "/leasehold/faults", 17) != 0 || target_parse(request->target, &target) < 0)
        return false;
    bool known =
        d->options.enable_faults && (target.segment_count == 2 || target.segment_count == 3) && strcmp(target.segments[1], "faults") == 0;
    const char *id = target.segment_count == 3 ? target.segments[2] : NULL;
    if (!known)
        devserver_send_status(c, d->options.enable_faults
                                     ? store_status_no_resource()
                                     : store_refuse(404, "NotFound", "faults are not enabled: start the server with --enable-faults"));
    else if (strcmp(request->method, "GET") == 0 && !id)
        send_rules(d, c, 200);
    else if (strcmp(request->method, "POST") == 0 && !id)
        post(d, c, request);
    else if (strcmp(request->method, "DELETE") == 0)
        delete_rules(d, c, id);
    else
        devserver_send_status(c, store_status(405, "MethodNotAllowed", "use GET, POST or DELETE", NULL));
    target_clear(&target);
    return true;
}
