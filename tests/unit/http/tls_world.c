#include "tls_world.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

char folder[64];
struct server backend;
struct client client;
struct kube_config *config;
struct kube_overrides overrides;

/* ---- the front ---- */

static pid_t python(char *const arguments[], int input, int output)
{
    pid_t pid = fork();
    if (pid == 0) {
        if (input >= 0)
            dup2(input, 0);
        if (output >= 0)
            dup2(output, 1);
        execvp(PYTHON, arguments);
        _exit(127);
    }
    return pid;
}

static void front_start_with(struct front *front, const char *certificate, const char *const more[4])
{
    char pem[128], key[128], to[64], port[16], text[16] = "";
    int in[2], out[2];
    snprintf(pem, sizeof pem, "%s/%s.pem", folder, certificate);
    snprintf(key, sizeof key, "%s/%s.key", folder, certificate);
    snprintf(to, sizeof to, "127.0.0.1:%u", (unsigned)backend.port);
    snprintf(port, sizeof port, "%u", front->port);
    assert_int_equal(pipe2(in, O_CLOEXEC), 0);
    assert_int_equal(pipe2(out, O_CLOEXEC), 0);
    char *arguments[] = { (char *)(uintptr_t)PYTHON,
                          (char *)(uintptr_t)TLS_FRONT,
                          (char *)(uintptr_t)"serve",
                          (char *)(uintptr_t)"--backend",
                          to,
                          (char *)(uintptr_t)"--certificate",
                          pem,
                          (char *)(uintptr_t)"--key",
                          key,
                          (char *)(uintptr_t)"--port",
                          port,
                          (char *)(uintptr_t)more[0],
                          (char *)(uintptr_t)more[1],
                          (char *)(uintptr_t)more[2],
                          (char *)(uintptr_t)more[3],
                          NULL };
    front->pid = python(arguments, in[0], out[1]);
    close(in[0]);
    close(out[1]);
    front->input = in[1];
    front->output = out[0];
    for (size_t size = 0; !strchr(text, '\n') && size + 1 < sizeof text;) {
        ssize_t n = read(front->output, text + size, sizeof text - 1 - size);
        assert_true(n > 0 || (n < 0 && errno == EINTR));
        size += n > 0 ? (size_t)n : 0;
    }
    front->port = (unsigned)atoi(text);
    assert_true(front->port > 0);
}

void front_start(struct front *front, const char *certificate, const char *more, const char *value)
{
    front_start_with(front, certificate, (const char *const[4]){ more, value });
}

void front_start_strict(struct front *front, const char *authority, const char *tokens)
{
    front_start_with(front, "server", (const char *const[4]){ "--client-ca", authority, "--tokens", tokens });
}

void front_stop(struct front *front)
{
    int status;
    close(front->input);
    assert_int_equal(waitpid(front->pid, &status, 0), front->pid);
    close(front->output);
}

/* ---- the client ---- */

void put(const char *name, const char *text)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

void load_config(const char *server, const char *cluster, const char *user)
{
    char text[16384], path[128], sentence[MESSAGE_MAX] = "";
    snprintf(text, sizeof text,
             "clusters: [{name: c, cluster: {server: '%s'%s}}]\nusers: [{name: u, user: {%s}}]\n"
             "contexts: [{name: x, context: {cluster: c, user: u}}]\ncurrent-context: x\n",
             server, cluster, user);
    put("config", text);
    snprintf(path, sizeof path, "%s/config", folder);
    struct kube_options options = { .kubeconfig = path, .overrides = overrides, .plugins = KUBE_PLUGINS_YES };
    if (kube_config_load(&options, &config, sentence) != 0)
        fail_msg("%s", sentence);
}

void open_config(const char *server, const char *cluster, const char *user)
{
    load_config(server, cluster, user);
    memset(&client, 0, sizeof client);
    client_open_config(&client, config, &(struct http_options){});
}

void close_config(void)
{
    client_close(&client);
    config = kube_config_free(config);
}

void expect_by(const struct front *front, const char *host, const char *cluster, const char *user, enum transport_outcome outcome,
               int status, const char *words)
{
    char server[64];
    struct probe probe = {};
    snprintf(server, sizeof server, "https://%s:%u", host, front->port);
    open_config(server, cluster, user);
    client_get(&client, &probe, "/x", 3 * S);
    client_finish(&client, &probe);
    if (probe.outcome != outcome || probe.status != status || (words && !strstr(probe.message, words)))
        fail_msg("outcome %d, status %d, \"%s\" (wanted %d, %d, \"%s\")", (int)probe.outcome, probe.status, probe.message, (int)outcome,
                 status, words ? words : "");
    probe_clear(&probe);
    close_config();
}

void expect(const struct front *front, const char *cluster, const char *user, enum transport_outcome outcome, int status, const char *words)
{
    expect_by(front, "127.0.0.1", cluster, user, outcome, status, words);
}

const char *data_of(const char *name)
{
    static char text[2][4096];
    static unsigned turn;
    char command[160];
    char *data = text[turn++ % 2];
    snprintf(command, sizeof command, "base64 -w0 '%s/%s'", folder, name);
    FILE *pipe = popen(command, "r");
    size_t size = fread(data, 1, sizeof text[0] - 1, pipe);
    data[size] = '\0';
    pclose(pipe);
    return data;
}

/* ---- the world ---- */

int tls_world_make(server_fn *serve)
{
    int status;
    strcpy(folder, "/tmp/leasehold-tls-XXXXXX");
    if (!mkdtemp(folder))
        return -1;
    char *arguments[] = { (char *)(uintptr_t)PYTHON, (char *)(uintptr_t)TLS_FRONT, (char *)(uintptr_t)"certificates", folder, NULL };
    pid_t pid = python(arguments, -1, -1);
    if (waitpid(pid, &status, 0) != pid || status != 0)
        return -1;
    server_start(&backend, serve);
    return 0;
}

int tls_world_remove(void **)
{
    char command[128];
    server_stop(&backend);
    snprintf(command, sizeof command, "rm -rf '%s'", folder);
    return system(command);
}
