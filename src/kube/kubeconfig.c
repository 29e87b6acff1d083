#include "kube/kubeconfig.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bug.h"
#include "kube/exec.h"
#include "kube/internal.h"
#include "kube/yaml.h"
#include "leasehold/errors.h"

enum { KUBECONFIG_WHERE_MAX = 160 };

static void read_text(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key, char **ret)
{
    *ret = kube_yaml_copy(yaml, kube_yaml_text(yaml, mapping, where, key));
}

/* Reads the auth-provider of a user. Of those that were once built into kubectl, only oidc is supported. Any other one is an error: if we
 * ignored it, requests would be made as another user. */
static void read_provider(struct kube_yaml *yaml, yaml_node_t *user, const char *where, struct kubeconfig *k)
{
    yaml_node_t *provider = kube_yaml_mapping(yaml, user, where, "auth-provider");
    const char *name = kube_yaml_text(yaml, provider, where, "name");
    if (!provider || yaml->error != 0)
        return;
    if (!name || strcmp(name, "oidc") != 0)
        yaml->error = kube_fail(
            yaml->message, LEASEHOLD_ERR_UNSUPPORTED,
            "%s: %s uses auth-provider %.*s, which kubectl dropped in 1.26: use the provider's program under exec, as its manual says",
            yaml->file, where, KUBE_SHOW(name ? name : "without a name"));
    else if (kube_yaml_get(yaml, user, where, "exec"))
        yaml->error =
            kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s has both auth-provider and exec: remove one", yaml->file, where);

    yaml_node_t *config = kube_yaml_mapping(yaml, provider, where, "config");
    read_text(yaml, config, where, "id-token", &k->id_token);
    bool has_other_credential = k->token || k->token_file || k->username;
    if (yaml->error == 0 && !k->id_token && !has_other_credential)
        yaml->error =
            kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG,
                      "%s: %s uses auth-provider oidc, but has no id-token yet: log in with the provider's program", yaml->file, where);
}

/* All files, parsed. `yaml` reads from one file at a time, and keeps the first error of any file. */
struct kubeconfig_files {
    struct kube_yaml yaml;
    const char *all;
    const struct kubeconfig_source *sources;
    yaml_document_t documents[KUBE_FILES_MAX];
    yaml_node_t *roots[KUBE_FILES_MAX]; /* NULL: the file is empty */
    size_t count;
    bool names_no_cluster; /* yaml.message says why */
};

static void choose_file(struct kubeconfig_files *files, size_t i)
{
    files->yaml.file = files->sources[i].file;
    files->yaml.document = &files->documents[i];
}

/* Returns the item with this name in the first file that has one, or NULL. `yaml` then reads from that file. */
static yaml_node_t *find(struct kubeconfig_files *files, const char *list, const char *name, size_t *ret_source)
{
    for (size_t i = 0; i < files->count && files->yaml.error == 0; i++) {
        choose_file(files, i);
        yaml_node_t *item = kube_yaml_named(&files->yaml, files->roots[i], list, name);
        if (item) {
            *ret_source = i;
            return item;
        }
    }
    files->yaml.file = files->all;
    return NULL;
}

/* Writes the name of an entry for error messages: "cluster \"dev\"". */
static void name_entry(char ret[KUBECONFIG_WHERE_MAX], const char *kind, const char *name)
{
    if (name)
        snprintf(ret, KUBECONFIG_WHERE_MAX, "%s \"%.*s\"", kind, KUBE_SHOW(name));
    else
        snprintf(ret, KUBECONFIG_WHERE_MAX, "the %s without a name", kind);
}

/* Returns the entry that an option or the context names, and makes `yaml` read from its file. Returns NULL if there is none. That is an
 * error (yaml->error) if an option has named it, or if it is `needed`. */
static yaml_node_t *find_named(struct kubeconfig_files *files, const struct kubeconfig *k, const char *kind, const char *name,
                               bool by_option, bool needed, size_t *ret_source)
{
    struct kube_yaml *yaml = &files->yaml;
    char list[16], context[KUBECONFIG_WHERE_MAX];
    snprintf(list, sizeof list, "%ss", kind);
    name_entry(context, "context", k->context);
    yaml_node_t *item = find(files, list, name, ret_source);
    if (yaml->error != 0 || item)
        return item;
    if (by_option)
        yaml->error =
            kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s has no %s \"%.*s\", which --%s names: kubectl config get-%s lists those",
                      yaml->file, kind, KUBE_SHOW(name), kind, list);
    else if (needed)
        yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s names %s \"%.*s\", which %s does not have", yaml->file,
                                context, kind, KUBE_SHOW(name), list);
    return NULL;
}

/* Writes why no cluster is chosen. This is not an error yet: in a Pod the service account can be used instead. */
static void explain_no_cluster(struct kubeconfig_files *files, const struct kubeconfig *k)
{
    char where[KUBECONFIG_WHERE_MAX];
    bool empty = true;
    for (size_t i = 0; i < files->count; i++)
        empty = empty && !files->roots[i];
    name_entry(where, "context", k->context);
    files->names_no_cluster = true;
    if (empty)
        (void)kube_fail(files->yaml.message, 0, "%s is empty: a kubeconfig is a mapping with clusters, users, contexts and current-context",
                        files->all);
    else if (!k->context)
        (void)kube_fail(files->yaml.message, 0,
                        "%s has no current-context: give one with --context, or set it with kubectl config use-context", files->all);
    else
        (void)kube_fail(files->yaml.message, 0, "%s: %s names no cluster: write cluster: NAME", files->all, where);
}

static void read_cluster(struct kubeconfig_files *files, const struct kubeconfig_choice *choice, struct kubeconfig *k)
{
    struct kube_yaml *yaml = &files->yaml;
    bool needed = !kube_given(choice->server);
    char where[KUBECONFIG_WHERE_MAX];
    name_entry(where, "cluster", k->cluster);
    size_t source = 0;
    yaml_node_t *item = k->cluster ? find_named(files, k, "cluster", k->cluster, kube_given(choice->cluster), needed, &source)
                                   : find(files, "clusters", "", &source);
    if (yaml->error == 0 && !item && needed) {
        explain_no_cluster(files, k);
        return;
    }
    k->cluster_source = source;
    yaml_node_t *cluster = kube_yaml_mapping(yaml, item, where, "cluster");
    read_text(yaml, cluster, where, "server", &k->server);
    read_text(yaml, cluster, where, "proxy-url", &k->proxy_url);
    read_text(yaml, cluster, where, "tls-server-name", &k->tls_server_name);
    read_text(yaml, cluster, where, "certificate-authority", &k->ca_file);
    read_text(yaml, cluster, where, "certificate-authority-data", &k->ca_data);
    k->insecure_skip_tls_verify = kube_yaml_truth(yaml, cluster, where, "insecure-skip-tls-verify");
    if (yaml->error == 0 && !k->server && needed)
        yaml->error =
            kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s has no server: write server: https://HOST:PORT", yaml->file, where);
}

/* Appends a line to *ret, and frees `line`. `line` NULL means that its allocation failed, which becomes the error. */
static void add_line(struct kube_yaml *yaml, char *line, char **ret)
{
    char *lines = NULL;
    if (line)
        lines = *ret ? kube_text_new("%s\n%s", *ret, line) : strdup(line);
    if (!lines) {
        yaml->error = kube_fail_memory(yaml->message);
    } else {
        free(*ret);
        *ret = lines;
    }
    free(line);
}

/* Appends the texts of a list to *ret, one a line. If `name` is given, each line is "name: TEXT". */
static void read_lines(struct kube_yaml *yaml, yaml_node_t *mapping, const char *where, const char *key, const char *name, char **ret)
{
    yaml_node_t *list = kube_yaml_list(yaml, mapping, where, key);
    if (!list)
        return;
    for (yaml_node_item_t *item = list->data.sequence.items.start; item < list->data.sequence.items.top && yaml->error == 0; item++) {
        const char *text = kube_yaml_word(yaml_document_get_node(yaml->document, *item));
        if (!text || !kube_line_good(text))
            yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG,
                                    "%s: %.*s of %s must be a list of texts without control characters", yaml->file, KUBE_SHOW(key), where);
        else if (text[0] != '\0')
            add_line(yaml, name ? kube_extra_line(name, text) : strdup(text), ret);
    }
}

static void read_impersonation(struct kube_yaml *yaml, yaml_node_t *user, const char *where, struct kubeconfig *k)
{
    char extras[KUBECONFIG_WHERE_MAX + 32];
    snprintf(extras, sizeof extras, "as-user-extra of %s", where);
    read_text(yaml, user, where, "as", &k->as);
    read_text(yaml, user, where, "as-uid", &k->as_uid);
    read_lines(yaml, user, where, "as-groups", NULL, &k->as_groups);
    yaml_node_t *extra = kube_yaml_mapping(yaml, user, where, "as-user-extra");
    if (!extra)
        return;
    for (yaml_node_pair_t *pair = extra->data.mapping.pairs.start; pair < extra->data.mapping.pairs.top && yaml->error == 0; pair++) {
        const char *key = kube_yaml_word(yaml_document_get_node(yaml->document, pair->key));
        if (!key || key[0] == '\0')
            yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s: %s has a key that is not text", yaml->file, extras);
        else
            read_lines(yaml, extra, extras, key, key, &k->as_extra);
    }
}

static void read_user(struct kubeconfig_files *files, const struct kubeconfig_choice *choice, struct kubeconfig *k)
{
    struct kube_yaml *yaml = &files->yaml;
    if (yaml->error != 0)
        return;
    char where[KUBECONFIG_WHERE_MAX];
    name_entry(where, "user", k->user);
    size_t source = 0;
    yaml_node_t *item =
        k->user ? find_named(files, k, "user", k->user, kube_given(choice->user), false, &source) : find(files, "users", "", &source);
    k->user_source = source;
    k->lacks_user = yaml->error == 0 && k->user && !item;
    yaml_node_t *user = kube_yaml_mapping(yaml, item, where, "user");
    read_text(yaml, user, where, "client-certificate", &k->certificate_file);
    read_text(yaml, user, where, "client-certificate-data", &k->certificate_data);
    read_text(yaml, user, where, "client-key", &k->key_file);
    read_text(yaml, user, where, "client-key-data", &k->key_data);
    read_text(yaml, user, where, "token", &k->token);
    read_text(yaml, user, where, "tokenFile", &k->token_file);
    read_text(yaml, user, where, "username", &k->username);
    read_text(yaml, user, where, "password", &k->password);
    read_provider(yaml, user, where, k);
    read_impersonation(yaml, user, where, k);
    k->exec = kube_exec_read(yaml, user, where);
}

/* Reads the extension of the cluster that is passed to its credential plugin. */
static void read_extension(struct kubeconfig_files *files, struct kubeconfig *k)
{
    struct kube_yaml *yaml = &files->yaml;
    size_t source;
    if (yaml->error != 0 || !k->exec || !k->exec->provide_cluster_info)
        return;
    yaml_node_t *item = find(files, "clusters", k->cluster ? k->cluster : "", &source);
    yaml_node_t *cluster = kube_yaml_mapping(yaml, item, "the cluster", "cluster");
    yaml_node_t *extension = kube_yaml_named(yaml, cluster, "extensions", "client.authentication.k8s.io/exec");
    k->exec->config = kube_exec_read_json(yaml, kube_yaml_get(yaml, extension, "the extension", "extension"));
}

static const char *current_context(struct kubeconfig_files *files)
{
    const char *context = NULL;
    for (size_t i = 0; i < files->count && !context && files->yaml.error == 0; i++) {
        choose_file(files, i);
        context = kube_yaml_text(&files->yaml, files->roots[i], "the file", "current-context");
    }
    return context;
}

/* Reads the fields of the chosen context, if there is one. */
static void read_context(struct kubeconfig_files *files, const struct kubeconfig_choice *choice, struct kubeconfig *k)
{
    struct kube_yaml *yaml = &files->yaml;
    const char *context = kube_given(choice->context) ? choice->context : current_context(files);
    k->context = kube_yaml_copy(yaml, context);
    if (yaml->error != 0)
        return;
    char where[KUBECONFIG_WHERE_MAX];
    size_t source;
    name_entry(where, "context", context);
    yaml_node_t *item = find(files, "contexts", context ? context : "", &source);
    if (yaml->error == 0 && context && !item)
        yaml->error = kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG, "%s has no %s: kubectl config get-contexts lists what it has",
                                yaml->file, where);
    yaml_node_t *node = kube_yaml_mapping(yaml, item, where, "context");
    if (kube_given(choice->cluster))
        k->cluster = kube_yaml_copy(yaml, choice->cluster);
    else
        read_text(yaml, node, where, "cluster", &k->cluster);
    if (kube_given(choice->user))
        k->user = kube_yaml_copy(yaml, choice->user);
    else
        read_text(yaml, node, where, "user", &k->user);
    read_text(yaml, node, where, "namespace", &k->namespace_name);
}

/* Parses the next file. The caller deletes the first `count` documents at the end. */
static void add_file(struct kubeconfig_files *files)
{
    size_t i = files->count;
    const struct kubeconfig_source *source = &files->sources[i];
    struct kube_yaml *yaml = &files->yaml;
    /* Only the first document is read, as with kubectl. Some tools leave a --- at the end of the file. */
    yaml->error = kube_yaml_load(source->file, source->text, source->size, false, &files->documents[i], yaml->message);
    if (yaml->error != 0)
        return;
    files->count++;
    yaml_node_t *root = yaml_document_get_root_node(&files->documents[i]);
    if (root && kube_yaml_is_null(root))
        root = NULL;
    if (root && root->type != YAML_MAPPING_NODE)
        yaml->error =
            kube_fail(yaml->message, LEASEHOLD_ERR_CONFIG,
                      "%s is not a mapping: a kubeconfig is a mapping with clusters, users, contexts and current-context", source->file);
    files->roots[i] = root;
}

int kubeconfig_parse(const char *all, const struct kubeconfig_source *sources, size_t count, const struct kubeconfig_choice *choice,
                     struct kubeconfig *ret, char message[MESSAGE_MAX])
{
    BUG_UNLESS(count >= 1 && count <= KUBE_FILES_MAX);
    struct kubeconfig_files files = { .yaml = { .file = all, .message = message }, .all = all, .sources = sources };
    struct kubeconfig k = {};
    while (files.count < count && files.yaml.error == 0)
        add_file(&files);
    if (files.yaml.error == 0)
        read_context(&files, choice, &k);
    if (files.yaml.error == 0)
        read_cluster(&files, choice, &k);
    if (!files.names_no_cluster) {
        read_user(&files, choice, &k);
        read_extension(&files, &k);
    }
    for (size_t i = 0; i < files.count; i++)
        yaml_document_delete(&files.documents[i]);
    if (files.yaml.error != 0) {
        kubeconfig_clear(&k);
        return files.yaml.error;
    }
    if (files.names_no_cluster) {
        *ret = (struct kubeconfig){ .namespace_name = k.namespace_name };
        k.namespace_name = NULL;
        kubeconfig_clear(&k);
        return KUBECONFIG_NAMES_NO_CLUSTER;
    }
    *ret = k;
    return 0;
}
