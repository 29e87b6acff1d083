/* The requests of an examination. */
#include <stdio.h>

#include "cli/doctor/examination.h"
#include "io/now.h"
#include "wire/object.h"
#include "wire/status.h"

int64_t examination_request(struct examination *x, const char *method, const char *path, const char *body, struct api_answer *ret)
{
    int64_t sent_us = now_wall_us(), begin_ns = now_ns();
    api_request(x->api, method, path, body ? "application/json" : NULL, body, x->timeout_ns, ret);
    int64_t took_ns = now_ns() - begin_ns;
    if (ret->date_us)
        doctor_clock_add(&x->clock, ret->date_us, sent_us, now_wall_us());
    return took_ns;
}

json_t *examination_json(const struct api_answer *answer)
{
    json_t *json = NULL;
    return answer->body && object_parse(answer->body, answer->size, &json) == 0 ? json : NULL;
}

void examination_reason(const struct api_answer *answer, char *ret, size_t size)
{
    struct status status = { .code = 0 };
    if (answer->status != 0 && answer->body && status_parse(answer->body, answer->size, &status) == 0)
        snprintf(ret, size, "%s", status.message);
    else
        snprintf(ret, size, "%s", answer->status ? "the server gives no reason" : answer->message);
}

struct doctor_write examination_write(const struct api_answer *answer, const char *kind, const char *name,
                                      char reason[STATUS_MESSAGE_MAX + 1])
{
    struct status status = { .code = 0 };
    bool has_status = answer->status / 100 == 4 && status_parse(answer->body, answer->size, &status) == 0;
    examination_reason(answer, reason, STATUS_MESSAGE_MAX + 1);
    return (struct doctor_write){
        .kind = kind, .name = name, .status = answer->status, .message = reason, .by_admission = has_status && status_is_admission(&status)
    };
}
