#include "cli/inject/messages.h"

#include <ctype.h>
#include <string.h>

#include "cli/output/log.h"
#include "cli/output/text.h"
#include "inject/preflight.h"
#include "inject/tree.h"

#define PREFLIGHT_HEAD                                                                                                                     \
    "# Only for `kubectl create`: as a post-renderer or in Git, this would replace your application.\n"                                    \
    "# To remove it, in its namespace: kubectl delete pod,role,rolebinding,serviceaccount -l " PREFLIGHT_LABEL "\n"

static void print_notes(const struct arguments *a, const struct conversion *c)
{
    const struct inject *j = &c->result;
    if (j->uses_default_image)
        cli_log(a->command->name, "using the image %s; give --image for another one", j->request->default_image);
    if (!j->request->is_preflight)
        cli_log(a->command->name, "%s", c->failover);
    if (c->outage[0] && !j->request->is_preflight)
        cli_log(a->command->name, "%s", c->outage);
    if (c->short_stop[0] && !j->names_long_stop)
        cli_log(a->command->name, "warning: %s", c->short_stop);
    TREE_EACH (warning, j->warnings)
        cli_log(a->command->name, "warning: %s", tree_text(warning, ""));
    TREE_EACH (step, j->steps) {
        bool introduces_commands = step_at == json_array_size(j->steps) - 1 && json_array_size(j->commands) > 0;
        if (!j->request->is_preflight || introduces_commands) /* the other steps follow the conversion */
            cli_log(a->command->name, "next step: %s", tree_text(step, ""));
    }
    TREE_EACH (command, j->commands)
        fprintf(stderr, "  %s\n", tree_text(command, ""));
}

void messages_print_word(FILE *to, const char *before, const char *word)
{
    bool is_plain = word[0] && !word[strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/=@")];
    const char *quote = is_plain ? "" : "'";
    fprintf(to, "%s%s", before, quote);
    for (const unsigned char *at = (const unsigned char *)word; *at; at++) {
        if (*at == '\'')
            fputs("'\\''", to);
        else
            fputc(iscntrl(*at) && !strchr("\t\n", *at) ? '?' : *at, to);
    }
    fputs(quote, to);
}

static void print_next_try(const struct inject *j, const struct arguments *a)
{
    char name[64];
    const char *option;
    json_t *value;
    int options_end = a->rest ? a->words_count - a->rest_count - 1 : a->words_count;

    fprintf(stderr, "  %s", program_name);
    for (int i = 0; i < options_end; i++) {
        snprintf(name, sizeof name, "%.*s", (int)strcspn(a->words[i], "="), a->words[i]);
        json_t *change = json_object_get(j->changes, name);
        if (!change)
            messages_print_word(stderr, " ", a->words[i]);
        else if (!strchr(a->words[i], '=') && !json_is_false(change))
            i++; /* its value */
    }
    json_object_foreach(j->changes, option, value) if (!json_is_null(value) && !json_is_false(value))
    {
        messages_print_word(stderr, " ", option);
        messages_print_word(stderr, "=", tree_text(value, ""));
    }
    for (int i = 0; a->rest && i < a->rest_count; i++)
        messages_print_word(stderr, i == 0 ? " -- " : " ", a->rest[i]);
    fputs(j->lookup ? " WORDS\n" : "\n", stderr);
}

static void print_refusals(const struct inject *j, const struct arguments *a)
{
    TREE_EACH (refusal, j->refusals)
        cli_log(a->command->name, "%s", tree_text(refusal, ""));
    if (inject_refused_risks(j) + (j->request->accept != NULL) > 1)
        cli_log(a->command->name, "to accept several risks, join their names by commas in one --accept");

    bool can_try_again = j->run || json_object_size(j->changes) > 0;
    if (json_array_size(j->refusals) == 0 || !can_try_again)
        return;

    cli_log(a->command->name, "next step: %s",
            j->lookup ? "pull the image, and paste the output of the first command in place of WORDS:" : "after these changes, try:");
    TREE_EACH (word, j->lookup)
        messages_print_word(stderr, word_at == 0 ? "  " : " ", tree_text(word, ""));
    fputs(j->lookup ? "\n" : "", stderr);
    print_next_try(j, a);
}

void messages_print_result(const struct arguments *a, const struct conversion *c)
{
    if (c->code == EXIT_OK) {
        print_notes(a, c);
        printf("%s%s", c->request.is_preflight ? PREFLIGHT_HEAD : "", c->output);
        return;
    }
    print_refusals(&c->result, a);
    if (c->lacks_image)
        flags_refuse(a, CALL_NEEDS_IMAGE);
}
