/* Configurations in a folder of the test's own, and an environment that is a table. */
#ifndef TESTS_KUBE_WORLD_H
#define TESTS_KUBE_WORLD_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "kube/config.h"
#include "leasehold/errors.h"

#define PEM "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n"
#define PEM64 "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCkFBPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo="
#define KEY "-----BEGIN PRIVATE KEY-----\nAA==\n-----END PRIVATE KEY-----\n"

static char folder[64];

struct variable {
    const char *name;
    char value[512];
};

static inline const char *look_up(void *user, const char *name)
{
    for (const struct variable *v = user; v && v->name; v++)
        if (strcmp(v->name, name) == 0)
            return v->value;
    return NULL;
}

/* All that is set is KUBECONFIG. */
static inline const char *look_up_list(void *user, const char *name)
{
    return strcmp(name, "KUBECONFIG") == 0 ? user : NULL;
}

static inline const char *in_folder(const char *name)
{
    static char paths[8][160];
    static unsigned turn;
    char *path = paths[turn++ % 8];
    snprintf(path, sizeof paths[0], "%s/%s", folder, name);
    return path;
}

static inline void put(const char *name, const char *text)
{
    FILE *file = fopen(in_folder(name), "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static inline int make_folder(void **)
{
    strcpy(folder, "/tmp/leasehold-kube-XXXXXX");
    return mkdtemp(folder) ? 0 : -1;
}

static inline int remove_folder(void **)
{
    char command[128];
    snprintf(command, sizeof command, "rm -rf '%s'", folder);
    return system(command);
}

/* A kubeconfig with these fields of the cluster (after the server), the user and the context. */
static inline void put_config(const char *name, const char *cluster, const char *user, const char *context)
{
    char text[4096];
    snprintf(text, sizeof text,
             "clusters: [{name: c, cluster: {server: 'https://api.example:6443/p'%s}}]\nusers: [{name: u, user: {%s}}]\n"
             "contexts: [{name: x, context: {cluster: c, user: u%s}}]\ncurrent-context: x\n",
             cluster, user, context);
    put(name, text);
}

static inline struct kube_config *load(const struct kube_options *options)
{
    struct kube_config *config = NULL;
    char sentence[MESSAGE_MAX] = "";
    if (kube_config_load(options, &config, sentence) != 0)
        fail_msg("%s", sentence);
    return config;
}

static inline void refused(const struct kube_options *options, int error, const char *words)
{
    struct kube_config *config = NULL;
    char sentence[MESSAGE_MAX] = "";
    int got = kube_config_load(options, &config, sentence);
    if (got != error || !strstr(sentence, words))
        fail_msg("%d, \"%s\" and not \"%s\"", got, sentence, words);
    assert_null(config);
    assert_null(strstr(sentence, "SECRET"));
}

static inline void refused_file(const char *cluster, const char *user, const char *context, const char *words)
{
    put_config("bad", cluster, user, context);
    struct kube_options options = { .kubeconfig = in_folder("bad") };
    refused(&options, LEASEHOLD_ERR_CONFIG, words);
}

#endif
