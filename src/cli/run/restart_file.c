#include "cli/run/restart_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/fd.h"
#include "cli/output/file.h"
#include "wire/object.h"

enum { TEXT_MAX = 2048 };

static void make_path(const char *local_lock, char ret[PATH_MAX])
{
    snprintf(ret, PATH_MAX, "%s.restart", local_lock);
}

int restart_file_write(const char *local_lock, const struct restart_file *content)
{
    const struct run_memory *m = &content->memory;
    char path[PATH_MAX], token[OBJECT_NONCE_SIZE];
    json_t *json = json_pack("{s:I, s:b, s:b, s:I, s:o, s:b, s:s}", "started", (json_int_t)content->started_s, "proven", m->is_proven,
                             "superseded", m->is_superseded, "healthyAt", (json_int_t)m->healthy_at_ms, "known",
                             revisions_pack_list(&m->known), "yields", m->yields, "yieldsTo", object_nonce_text(m->yields_to, token));
    char *text = json ? json_dumps(json, JSON_COMPACT) : NULL;
    json_decref(json);
    if (!text) {
        errno = ENOMEM;
        return -1;
    }

    make_path(local_lock, path);
    int result = file_put(path, text);
    free(text);
    return result;
}

static struct restart_file parse(const json_t *json)
{
    struct restart_file content = { .started_s = json_integer_value(json_object_get(json, "started")),
                                    .memory = { .is_proven = json_is_true(json_object_get(json, "proven")),
                                                .is_superseded = json_is_true(json_object_get(json, "superseded")),
                                                .healthy_at_ms = json_integer_value(json_object_get(json, "healthyAt")),
                                                .yields = json_is_true(json_object_get(json, "yields")),
                                                .yields_to = object_nonce(json_object_get(json, "yieldsTo")) } };
    bool is_whole = revisions_read_list(json_object_get(json, "known"), &content.memory.known);
    return is_whole ? content : (struct restart_file){ .started_s = 0 };
}

struct restart_file restart_file_take(const char *local_lock)
{
    char path[PATH_MAX], text[TEXT_MAX];
    make_path(local_lock, path);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NOCTTY | O_NONBLOCK);
    ssize_t size = fd < 0 ? 0 : read(fd, text, sizeof text);
    fd_close(fd);
    unlink(path);

    json_t *json = size > 0 ? json_loadb(text, (size_t)size, 0, NULL) : NULL;
    struct restart_file content = parse(json);
    json_decref(json);
    return content;
}
