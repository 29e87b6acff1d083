#include "inject/internal.h"
#include "inject/stream.h"

_Static_assert((int)INJECT_ERROR_MAX >= (int)MESSAGE_MAX, "stream_read() writes the error, too");

bool inject_plan(const struct inject_request *request, const char *text, size_t size, struct inject *ret)
{
    static bool (*const steps[])(struct inject *) = { inject_find_workload, inject_read_command,   inject_check_hazards,
                                                      inject_take_probes,   inject_route_services, inject_complete_command };
    *ret = (struct inject){ .request = request,
                            .notes = json_array(),
                            .commands = json_array(),
                            .objects = json_array(),
                            .services = json_array(),
                            .options = json_object(),
                            .command = json_array() };
    ret->documents = stream_read(text, size, ret->error);
    if (!ret->documents)
        return false;

    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++)
        if (!steps[i](ret))
            return false;
    return true;
}

char *inject_render(struct inject *j, const struct inject_needs *needs)
{
    if (!inject_grant_rights(j, needs))
        return NULL;
    inject_wrap_pod(j, needs);
    inject_allow_kill(j);
    if (!inject_set_rollout(j) || !inject_advise_outlive(j, needs))
        return NULL;
    inject_set_readiness(j, needs);
    inject_announce_rollout(j);

    char *text = stream_write(j->documents);
    if (!text)
        inject_refuse(j, "out of memory");
    return text;
}

void inject_free(struct inject *j)
{
    json_t *const owned[] = { j->run, j->notes, j->commands, j->documents, j->objects, j->services, j->options, j->command, j->group };
    for (size_t i = 0; i < sizeof owned / sizeof(json_t *); i++)
        json_decref(owned[i]);
}
