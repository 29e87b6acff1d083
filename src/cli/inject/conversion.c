#include "cli/inject/conversion.h"

#include <stdlib.h>

#include "base/time.h"
#include "cli/options/flags_rules.h"
#include "cli/output/log.h"
#include "inject/running.h"
#include "inject/tree.h"
#include "settings/locks.h"
#include "settings/long_lease.h"
#include "settings/stop_time.h"

static_assert((int)INJECT_LONG_STOP_S == (int)STOP_TIME_RESERVE_MAX_S, "the risk begins where the lease stops growing");

/* ---- what `run` needs ---- */

static void need_lock(struct inject_needs *needs, const struct run_config *c, const char *group)
{
    struct lock_address lock;
    if (locks_find(c->options, LOCK_NAMED, "", group, &lock) && !tree_find(needs->locks, "", lock.name))
        json_array_append_new(needs->locks, json_string(lock.name));
}

static bool matters_to_release(const struct command *release, size_t id)
{
    const struct setting *s = &settings_table[id];
    return flags_has_setting(release, s) && !(s->traits & SETTING_IS_RARE);
}

static void derive_needs(const struct run_config *c, const struct arguments *a, const struct command *release, struct inject_needs *needs)
{
    if (c->base_group)
        need_lock(needs, c, c->base_group);
    for (size_t i = 0; i < c->group_count; i++) {
        json_array_append_new(needs->groups, json_string(c->groups[i]));
        need_lock(needs, c, c->groups[i]);
    }
    needs->locks_are_configmaps = options_dialect(c->options)->shared;
    needs->reads_pods = (c->has_slots || c->one_of) && options_value(c->options, SETTING_SELECTOR)[0];
    needs->writes_events = options_number(c->options, SETTING_KUBERNETES_EVENTS) != 0;
    needs->outlives = c->election.outlive_ns != 0;
    needs->healthy_s = (c->rollout.healthy_after_ns + NS_PER_S - 1) / NS_PER_S;
    int64_t withheld_ns = time_min(c->supervisor.drain_timeout_ns, run_config_start_limit_ns(c)); /* the stop signal of a starting worker */
    if (c->options->traits.has_hook)
        withheld_ns = c->supervisor.drain_timeout_ns;
    needs->stop_s = (withheld_ns + c->supervisor.drain_timeout_ns) / NS_PER_S + c->options->traits.cleanup_ns / NS_PER_S;

    for (size_t i = 0; i < SETTINGS; i++)
        if (a->given->values[i].text && matters_to_release(release, i))
            json_array_append_new(needs->release_options, json_sprintf("--%s=%s", settings_table[i].name, a->given->values[i].text));
    if (c->json)
        json_array_append_new(needs->release_options, json_string("--output=json"));
}

static void print_rule(void *context, bool is_error, const char *message)
{
    const struct call *call = context;
    if (is_error || !call->has_warned)
        cli_log(call->arguments->command->name, "%s", message);
}

/* False for an update of a converted workload. */
static bool is_first_conversion(const struct conversion *c)
{
    return !c->result.was_wrapped && !running_is_wrapped(c->request.running.workload);
}

static bool read_config(const struct call *call, const struct arguments *a, struct conversion *c, struct inject_needs *needs)
{
    struct run_config config;
    char message[FLAGS_MESSAGE_MAX];
    bool is_valid = run_config_read(a, &config, message) == 0;
    if (is_valid) {
        derive_needs(&config, a, call->release, needs);
        stop_time_failover_text(config.options, &config.election, is_first_conversion(c), c->failover);
        if (config.election.outlive_ns)
            long_lease_price_text(config.options, &config.election, c->outage);
        stop_time_warning(config.options, &config.election, c->short_stop);
    } else {
        cli_log(call->arguments->command->name, "%s", message);
    }
    run_config_free(&config);
    return is_valid;
}

/* Reads the words as `run` will in the Pod. Returns false after printing an error. */
static bool read_run(const struct call *call, struct conversion *c, struct inject_needs *needs)
{
    struct command in_pod = *call->run;
    struct arguments a;
    int code;
    json_t *copy = json_deep_copy(c->result.run); /* flags_parse() overwrites secrets */
    size_t count = json_array_size(copy);
    char **argv = call_allocate((count + 1) * sizeof *argv);
    for (size_t i = 0; i < count; i++)
        argv[i] = (char *)(uintptr_t)tree_text(json_array_get(copy, i), "");
    argv[count] = NULL;

    in_pod.traits |= COMMAND_IS_FOR_POD;
    bool is_valid = flags_parse(&in_pod, run_flags, true, (int)count, argv, &a, &code);
    if (is_valid) {
        a.values[FLAG_REVISION] = "any"; /* the kubelet replaces the variable */
        a.options->traits.pod = 1;       /* and sets this one */
        a.options->traits.has_hook = inject_has_pre_stop(c->result.container);
        is_valid = flags_rules_apply(&a, print_rule, (void *)(uintptr_t)call) && read_config(call, &a, c, needs);
        flags_free(&a);
    }
    free(argv);
    json_decref(copy);
    return is_valid;
}

/* ---- the pass ---- */

static void render(const struct call *call, struct conversion *c)
{
    struct inject *j = &c->result;
    struct inject_needs needs = { .groups = json_array(), .locks = json_array(), .release_options = json_array() };
    bool is_valid = read_run(call, c, &needs);
    c->is_complete = is_valid && !j->lookup;
    bool has_other_reason = json_array_size(j->refusals) > j->bad_probes;
    if (!has_other_reason && (!is_valid || j->bad_probes > 0))
        c->code = EXIT_USAGE;

    c->output = inject_render(j, &needs);
    if (c->output && is_valid)
        c->code = EXIT_OK;
    json_decref(needs.groups);
    json_decref(needs.locks);
    json_decref(needs.release_options);
}

void conversion_make(const struct call *call, const struct inject_request *request, struct conversion *ret)
{
    *ret = (struct conversion){ .request = *request, .code = EXIT_FAILED };
    if (inject_plan(&ret->request, call->input, call->input_size, &ret->result))
        render(call, ret);

    bool keeps_image = ret->result.was_wrapped && !ret->result.uses_default_image;
    ret->lacks_image = !request->image && !request->default_image[0] && !keeps_image;
    if (ret->lacks_image)
        ret->code = EXIT_USAGE;
}

void conversion_free(struct conversion *c)
{
    inject_free(&c->result);
    free(c->output);
}
