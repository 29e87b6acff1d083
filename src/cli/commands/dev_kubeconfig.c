/* Writes a kubeconfig for the server of `leasehold dev`. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/content.h"
#include "cli/commands/dev.h"
#include "cli/output/file.h"

static int fill_kubeconfig(int fd, const void *address)
{
    char text[1024];
    /* The Node.js client refuses plain HTTP without insecure-skip-tls-verify. Other clients ignore the setting. */
    int size = snprintf(text, sizeof text,
                        "apiVersion: v1\n"
                        "kind: Config\n"
                        "clusters:\n"
                        "- name: " DEV_KUBECONFIG_NAME "\n"
                        "  cluster:\n"
                        "    server: http://%s\n"
                        "    insecure-skip-tls-verify: true\n"
                        "users:\n"
                        "- name: " DEV_KUBECONFIG_NAME "\n"
                        "  user: {}\n"
                        "contexts:\n"
                        "- name: " DEV_KUBECONFIG_NAME "\n"
                        "  context:\n"
                        "    cluster: " DEV_KUBECONFIG_NAME "\n"
                        "    user: " DEV_KUBECONFIG_NAME "\n"
                        "    namespace: default\n"
                        "current-context: " DEV_KUBECONFIG_NAME "\n",
                        (const char *)address);
    return file_write_all(fd, text, (size_t)size);
}

/* True if our server is the only one in it. `kubectl config` may have changed the rest. */
static bool is_own_kubeconfig(const char *text)
{
    const char *server = strstr(text, " server: ");
    bool has_one_server = server && !strstr(server + 1, " server: ");
    return has_one_server && strstr(server, " server: http://") && strstr(text, " name: " DEV_KUBECONFIG_NAME);
}

int dev_write_kubeconfig(const char *path, const char *address)
{
    if (file_is_special(path))
        return dev_complain("--write-kubeconfig", path, " is not a file: name a new or empty file");
    int foreign = content_is_foreign(path, is_own_kubeconfig);
    if (foreign > 0)
        return dev_complain("--write-kubeconfig", path, " has other content, which would be replaced: name a new or empty file");
    if (foreign < 0 || file_replace(path, fill_kubeconfig, address) < 0)
        return dev_complain("cannot write the kubeconfig", path, NULL);
    return 0;
}

int dev_temporary_kubeconfig(char path[PATH_MAX], const char *address)
{
    const char *folder = getenv("TMPDIR");
    int size = snprintf(path, PATH_MAX, "%s/leasehold-dev.XXXXXX", folder && folder[0] == '/' ? folder : "/tmp");
    if (size < 0 || size >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return -1;
    }
    return file_make(path, fill_kubeconfig, address);
}
