/* The input of `leasehold inject`: a refusal has a sentence, and the output is accepted again and does not change. */
#include "fuzz.h"
#include "inject/inject.h"

static char *pass(const char *text, size_t size, int replicas)
{
    json_t *none = json_array(), *names = json_pack("[s]", "g"), *options = json_object();
    const struct inject_request request = { .image = "i", .replicas = replicas, .options = options, .command = none };
    const struct inject_needs needs = { .groups = names, .locks = names, .release_options = none, .stop_s = 30 };
    struct inject j;

    char *output = inject_plan(&request, text, size, &j) ? inject_render(&j, &needs) : NULL;
    MUST((output != NULL) == (json_array_size(j.refusals) == 0));
    inject_free(&j);
    json_decref(none);
    json_decref(names);
    json_decref(options);
    return output;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *once = pass((const char *)data, size, size % 2 ? 3 : 0);
    if (!once)
        return 0;
    char *twice = pass(once, strlen(once), 0);
    MUST(twice && strcmp(once, twice) == 0);
    free(once);
    free(twice);
    return 0;
}
