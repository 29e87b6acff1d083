/* Finds and reads the kubeconfigs: the one that the options name, or those in KUBECONFIG, or ~/.kube/config. */
#include <stdlib.h>
#include <string.h>

#include "kube/internal.h"
#include "leasehold/errors.h"

void kube_files_free(struct kube_files *files)
{
    for (size_t i = 0; i < files->count; i++) {
        free(files->paths[i]);
        kube_bytes_free(&files->texts[i]);
    }
    free(files->all);
    *files = (struct kube_files){};
}

/* Reads one file and adds it, unless it was added before. */
static int add(struct kube_files *files, const char *path, char *message)
{
    char reason[KUBE_REASON_MAX];
    for (size_t i = 0; i < files->count; i++)
        if (strcmp(files->paths[i], path) == 0)
            return 0;
    if (files->count == KUBE_FILES_MAX)
        return kube_fail(message, LEASEHOLD_ERR_CONFIG,
                         "KUBECONFIG lists more than %d files that exist: write one with kubectl config view --flatten", KUBE_FILES_MAX);
    char *name = strdup(path);
    if (!name)
        return kube_fail_memory(message);
    int error = kube_input_read(name, KUBE_KUBECONFIG_MAX, &files->texts[files->count], reason);
    if (error != 0) {
        kube_fail(message, error, "the kubeconfig %s cannot be read: %s", name, reason);
        free(name);
        return error;
    }
    files->paths[files->count++] = name;
    return 0;
}

/* Adds the files of the list that exist. If none exists but one is `needed`, tries to read the first, so that the error names it.
 * *ret_named is false if the list contains nothing but separators. */
static int add_list(struct kube_files *files, const char *list, bool needed, bool *ret_named, char *message)
{
    char *paths = strdup(list), *rest = NULL;
    if (!paths)
        return kube_fail_memory(message);

    int error = 0;
    const char *first = strtok_r(paths, ":", &rest);
    for (const char *path = first; path && error == 0; path = strtok_r(NULL, ":", &rest))
        if (kube_file_exists(path))
            error = add(files, path, message);

    *ret_named = first != NULL;
    bool none_exists = error == 0 && files->count == 0;
    if (none_exists && first && needed)
        error = add(files, first, message);
    free(paths);
    return error;
}

static int add_home(struct kube_files *files, const char *home, char *message)
{
    char *path = kube_text_new("%s/.kube/config", home);
    if (!path)
        return kube_fail_memory(message);
    int error = kube_file_exists(path) ? add(files, path, message) : 0;
    free(path);
    return error;
}

/* Sets files->all to all paths, as in "one:two". */
static int name_all(struct kube_files *files, char *message)
{
    size_t size = 1;
    for (size_t i = 0; i < files->count; i++)
        size += strlen(files->paths[i]) + 1;
    char *end = files->all = malloc(size);
    if (!end)
        return kube_fail_memory(message);
    *end = '\0';
    for (size_t i = 0; i < files->count; i++)
        end = stpcpy(i > 0 ? stpcpy(end, ":") : end, files->paths[i]);
    return 0;
}

int kube_files_read(const struct kube_options *options, struct kube_files *ret, char message[MESSAGE_MAX])
{
    struct kube_files files = {};
    const char *list = kube_environment(options, "KUBECONFIG");
    const char *home = kube_environment(options, "HOME");
    bool in_pod = kube_environment(options, "KUBERNETES_SERVICE_HOST") != NULL; /* then the service account can be used instead */
    bool named = false;
    int error = 0;
    if (kube_given(options->kubeconfig)) {
        error = add(&files, options->kubeconfig, message);
    } else {
        if (list)
            error = add_list(&files, list, !in_pod && !kube_given(options->overrides.server), &named, message);
        if (error == 0 && !named && home)
            error = add_home(&files, home, message);
    }
    if (error == 0 && files.count > 0)
        error = name_all(&files, message);
    if (error != 0)
        kube_files_free(&files);
    else
        *ret = files;
    return error;
}

const char *kube_files_none(void)
{
    return "no Kubernetes configuration was found: KUBECONFIG is not set, there is no ~/.kube/config, and this is not a Pod "
           "(KUBERNETES_SERVICE_HOST is not set); give a file with --kubeconfig, or a --server";
}
