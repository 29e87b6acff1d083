/* Guesses from the names of a mount whether a volume holds only files that a new Pod does not need. */
#include <ctype.h>

#include "base/words.h"
#include "inject/internal.h"

enum { WORD_MAX = 16 }; /* longer than each word below */
enum meaning { UNKNOWN, SCRATCH, STATE };

static enum meaning meaning_of_word(const char *word)
{
    /* clang-format off */
    static const char *const scratch[] = {
        "tmp", "temp", "scratch", "cache", "caches", "log", "logs", "run", "pid", "pids", "sock", "socket", "sockets",
        /* An init container or a start script makes these again in each Pod. */
        "etc", "conf", "config", "configs", "configuration", "settings", "ini", "yaml", "yml", "toml", "properties",
        "cert", "certs", "ssl", "tls", "secret", "secrets", "bin", "agent", "plugin", "plugins", "extensions", "static", "assets", NULL };
    /* clang-format on */
    static const char *const state[] = { "data", "db", "database", "state", "storage", "store", "spool", "queue", "uploads", "wal", NULL };
    if (words_have_in_any_case(state, word))
        return STATE;
    return words_have_in_any_case(scratch, word) ? SCRATCH : UNKNOWN;
}

/* The last known word decides, as in /data/tmp and /etc/shop/data. */
static enum meaning meaning_of(const char *text)
{
    enum meaning last = UNKNOWN;
    while (*text) {
        char word[WORD_MAX];
        int size = 0;
        while (isalpha((unsigned char)text[size]))
            size++;
        snprintf(word, sizeof word, "%.*s", size, text);
        text += size > 0 ? size : 1;

        enum meaning meaning = meaning_of_word(word);
        if (meaning != UNKNOWN)
            last = meaning;
    }
    return last;
}

bool inject_is_for_scratch_files(json_t *mount)
{
    static const char *const names[] = { "mountPath", "subPath", "name" }; /* the most telling one first */
    enum meaning meaning = UNKNOWN;
    for (size_t i = 0; meaning == UNKNOWN && i < sizeof names / sizeof *names; i++)
        meaning = meaning_of(tree_text(mount, names[i]));
    return meaning == SCRATCH;
}
