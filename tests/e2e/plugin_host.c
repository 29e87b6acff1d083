/* A host that is hard on its plugin: plugin_host PLUGIN name|allocator|lookup. See plugins.py. */
#include <dlfcn.h>
#include <err.h>
#include <jansson.h>
#include <netdb.h>
#include <stdatomic.h>
#include <stddef.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))
enum { POLL_US = 10000 };

static const char *scene = "";
static atomic_long lookup_thread;
static atomic_bool is_unloaded;
static void *plugin;

union function {
    void *address;
    int (*of_plugin)(void);
    json_t *(*of_jansson)(void);
};

static bool plays(const char *name)
{
    return strcmp(scene, name) == 0;
}

/* PostgreSQL exports this name. Some builds of jansson call it themselves, which the library cannot prevent. */
EXPORT json_t *json_object(void)
{
    Dl_info caller;
    if (plays("name") && dladdr(__builtin_return_address(0), &caller) && !strstr(caller.dli_fname, "libjansson"))
        errx(1, "%s has called json_object() of the host", caller.dli_fname);
    return (union function){ dlsym(RTLD_NEXT, "json_object") }.of_jansson();
}

/* Sends nothing, and fails only after the plugin is unloaded. */
EXPORT int getaddrinfo(const char *, const char *, const struct addrinfo *, struct addrinfo **)
{
    lookup_thread = syscall(SYS_gettid);
    while (plays("lookup") && !is_unloaded)
        usleep(POLL_US);
    return EAI_AGAIN;
}

/* Each block has a header of zeros, so that free() rejects it. */
static void *allocate(size_t size)
{
    char *block = calloc(1, sizeof(max_align_t) + size);
    return block ? block + sizeof(max_align_t) : NULL;
}

static void deallocate(void *block)
{
    free((char *)block - sizeof(max_align_t));
}

static void call(const char *name)
{
    union function function = { dlsym(plugin, name) };
    if (!function.address || function.of_plugin() != 0)
        errx(1, "%s() has failed", name);
}

int main(int argc, char **argv)
{
    if (argc != 3)
        errx(2, "usage: plugin_host PLUGIN name|allocator|lookup");
    scene = argv[2];
    if (plays("allocator"))
        json_set_alloc_funcs(allocate, deallocate);
    plugin = dlopen(argv[1], RTLD_NOW);
    if (!plugin)
        errx(2, "%s", dlerror());

    call("plugin_open");
    if (plays("lookup")) {
        while (!lookup_thread)
            usleep(POLL_US);
    } else {
        call("plugin_lead");
    }
    call("plugin_close");

    dlclose(plugin);
    is_unloaded = true;
    while (lookup_thread && syscall(SYS_tgkill, getpid(), lookup_thread, 0) == 0)
        usleep(POLL_US);
    return 0;
}
