#include "cli/preflight/verdict.h"

#include "cli/doctor/report.h"
#include "cli/inject/messages.h"
#include "cli/output/text.h"

/* Prints nothing if `value` is NULL. */
static void print_option(const char *name, const char *value)
{
    if (!value)
        return;
    printf(" --%s", name);
    messages_print_word(stdout, "=", value);
}

static void print_options_of_inject(const struct arguments *a)
{
    for (size_t i = 0; i < FLAG_LIVE; i++) {
        const struct setting *flag = &a->command->flags[i];
        if (a->values[i] && !flag->placeholder)
            printf(" --%s", flag->name);
        else if (i != FLAG_REPLICAS)
            print_option(flag->name, a->switched_off[i] ? "no" : a->values[i]);
    }
    for (size_t i = 0; i < SETTINGS; i++)
        if (!call_chooses_cluster(i))
            print_option(settings_table[i].name, a->given->values[i].text);
    print_option("output", a->json ? "json" : NULL);
}

/* `inject --live` would refuse a step that is not proven. A kuberc can make kubectl apply on the server's side, where the first step
 * fails. */
static void print_command(const struct arguments *a, const struct verdict *v)
{
    char wait[MESSAGE_MAX];
    bool is_live = v->step.safety == STEP_SAFE;
    int replicas = is_live ? v->facts->replicas : v->step.replicas;

    printf("  %s inject%s", program_name, is_live ? " --live" : "");
    messages_print_word(stdout, " ", a->operands[0]);
    print_options_of_inject(a);
    if (replicas)
        printf(" --replicas=%d", replicas);
    text_put(stdout, is_live ? v->facts->cluster_options : "");
    for (int i = 0; i < a->rest_count; i++)
        messages_print_word(stdout, i == 0 ? " -- " : " ", a->rest[i]);

    printf(" | kubectl");
    text_put(stdout, v->facts->cluster_options);
    printf(" apply --server-side=false -f - && ");
    text_put(stdout, situation_kubectl(v->facts, "rollout status", wait));
    putchar('\n');
}

void verdict_print(const struct call *call, const struct verdict *v)
{
    const char *name = v->facts->input->name;
    struct doctor_finding f = { .grade = v->has_failed ? DOCTOR_FAIL : DOCTOR_OK, .what = "verdict" };
    if (v->has_failed) {
        snprintf(f.finding, sizeof f.finding, "%s is not ready for the next step", name);
        snprintf(f.advice, sizeof f.advice, "correct each failure, and check again");
        doctor_print_finding(&f);
        return;
    }

    snprintf(f.finding, sizeof f.finding, "%s can be converted%s", name,
             v->lacks_cluster_bindings ? " (unchecked: ClusterRoleBindings of the account default)" : "");
    doctor_print_finding(&f);
    if (situation_misses_namespace(v->facts)) {
        printf("Next, check again with -n.\n");
        return;
    }

    if (v->step.replicas)
        printf("Next is the second step, with --replicas %d:", v->step.replicas);
    else
        printf("Next is the first step, without --replicas:");
    if (v->page) {
        printf(" see %s\n", v->page);
        return;
    }

    bool takes_both_steps = v->step.safety == STEP_SAFE && v->facts->replicas && !v->step.replicas;
    puts(takes_both_steps
             ? " `inject --live` holds that option back until the second step.\nThis command takes both steps, so run it twice:"
             : "");
    print_command(call->arguments, v);
}
