/* Remembers where in the kubeconfigs a token was written, and reads the token that is there now. Reads no environment variable, so any
 * thread may do that. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "kube/internal.h"
#include "kube/kubeconfig.h"

struct kube_login {
    size_t count;
    char *paths[KUBE_FILES_MAX]; /* absolute, since the program may change its working directory */
    size_t user_source;          /* the file that contains the token */
    char *context;               /* the context in use; NULL: none */
    bool context_was_current;
    char *cluster, *user, *server; /* as in struct kubeconfig_choice */
    char *purpose;                 /* see purpose_of() */
};

static const char *or_empty(const char *text)
{
    return text ? text : "";
}

/* Returns a text that says for which server a token is meant, and as which user it acts; NULL when out of memory. The address is not
 * enough: behind a tunnel or a proxy, many clusters have the same one. */
static char *purpose_of(const struct kubeconfig *k)
{
    return kube_text_new("%s\n%s\n%s\n%s\n%s\n%s", or_empty(k->server), or_empty(k->proxy_url), or_empty(k->tls_server_name),
                         or_empty(k->ca_file), or_empty(k->ca_data), or_empty(k->as));
}

/* ---- remembering ---- */

struct kube_login *kube_login_free(struct kube_login *login)
{
    if (!login)
        return NULL;
    for (size_t i = 0; i < login->count; i++)
        free(login->paths[i]);
    char *texts[] = { login->context, login->cluster, login->user, login->server, login->purpose };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        kube_text_free(texts[i]);
    free(login);
    return NULL;
}

struct kube_login *kube_login_new(const struct kube_files *files, const struct kubeconfig_choice *choice, const struct kubeconfig *k)
{
    struct kube_login *login = calloc(1, sizeof *login);
    if (!login)
        return NULL;

    login->count = files->count;
    login->user_source = k->user_source;
    login->context_was_current = !kube_given(choice->context);
    login->purpose = purpose_of(k);
    int error = kube_replace(&login->context, k->context, NULL);
    error |= kube_replace(&login->cluster, choice->cluster, NULL);
    error |= kube_replace(&login->user, choice->user, NULL);
    error |= kube_replace(&login->server, choice->server, NULL);

    bool failed = !login->purpose || error != 0;
    for (size_t i = 0; i < files->count && !failed; i++) {
        const char *path = files->paths[i];
        if (kube_replace_path(&login->paths[i], path, NULL) != 0) /* a working directory that was removed has no name */
            failed = kube_replace(&login->paths[i], path, NULL) != 0;
    }
    return failed ? kube_login_free(login) : login;
}

/* ---- reading again ---- */

static bool has_our_purpose(const struct kube_login *login, const struct kubeconfig *k)
{
    char *purpose = purpose_of(k);
    bool same = purpose && strcmp(purpose, login->purpose) == 0;
    kube_text_free(purpose);
    return same;
}

/* Returns the token of `k` if our server may get it, or NULL. `chosen` is the context that a new process would use. */
static const char *token_for_us(const struct kube_login *login, const struct kubeconfig *k, const struct kubeconfig *chosen)
{
    if (!has_our_purpose(login, k))
        return NULL;

    /* A login to another cluster overwrites a user of the same name, such as "admin", and leaves our context as it is. */
    bool shares_user = strcmp(or_empty(k->user), or_empty(chosen->user)) == 0;
    if (shares_user && !has_our_purpose(login, chosen))
        return NULL;

    /* While our file is half written, it does not hide a user of the same name in a later file. */
    if (k->user_source != login->user_source)
        return NULL;
    return k->token ? k->token : k->id_token;
}

static bool parse(const struct kube_login *login, const struct kubeconfig_source *sources, const char *context, struct kubeconfig *ret)
{
    char message[MESSAGE_MAX];
    const struct kubeconfig_choice choice = { context, login->cluster, login->user, login->server };
    return kubeconfig_parse("", sources, login->count, &choice, ret, message) == 0;
}

/* Stays with our context while it exists, so that `kubectl config use-context` does not make us another user. */
static char *find_token(const struct kube_login *login, const struct kubeconfig_source *sources)
{
    struct kubeconfig chosen = {}, ours = {};
    const char *token = NULL;
    if (parse(login, sources, login->context_was_current ? NULL : login->context, &chosen)) {
        bool has_switched = strcmp(or_empty(chosen.context), or_empty(login->context)) != 0;
        bool stays = has_switched && parse(login, sources, login->context, &ours);
        token = token_for_us(login, stays ? &ours : &chosen, &chosen);
    }

    char *copy = token && kube_token_good(token) ? strdup(token) : NULL;
    kubeconfig_clear(&chosen);
    kubeconfig_clear(&ours);
    return copy;
}

char *kube_login_token(const struct kube_login *login)
{
    struct kube_bytes texts[KUBE_FILES_MAX] = {};
    struct kubeconfig_source sources[KUBE_FILES_MAX];
    for (size_t i = 0; i < login->count; i++) {
        char reason[KUBE_REASON_MAX];
        struct stat st;
        /* A file that cannot be read counts as empty. A pipe is not even opened, since that would wake its writer. */
        if (stat(login->paths[i], &st) == 0 && S_ISREG(st.st_mode))
            (void)kube_file_read(login->paths[i], KUBE_KUBECONFIG_MAX, &texts[i], reason);
        sources[i] = (struct kubeconfig_source){ login->paths[i], or_empty((const char *)texts[i].data), texts[i].size };
    }

    char *token = find_token(login, sources);
    for (size_t i = 0; i < login->count; i++)
        kube_bytes_free(&texts[i]);
    return token;
}
