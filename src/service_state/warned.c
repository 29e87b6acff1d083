#include "service_state/warned.h"

#include <ctype.h>
#include <string.h>

#include "base/digest.h"
#include "base/time.h"

constexpr int64_t WARN_AGAIN_NS = 60 * NS_PER_S;

static bool in_word(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_' || c == '.' || c == '/';
}

uint64_t warned_digest(const char *about, const char *text)
{
    uint64_t digest = digest_bytes(DIGEST_START, about, strlen(about) + 1);
    for (const char *at = text; *at;) {
        /* A word that begins with a digit is a number: 12, 4.5s, 10.0.0.1:6443. The digits in names of Pods and groups do count. */
        bool number = isdigit((unsigned char)*at) && (at == text || !in_word(at[-1]));
        const char *end = at + 1;
        while (number && (isalnum((unsigned char)*end) || ((*end == '.' || *end == ':') && isalnum((unsigned char)end[1]))))
            end++;
        digest = digest_bytes(digest, number ? "0" : at, 1);
        at = end;
    }
    return digest;
}

bool warned_is_new(struct warned *list, size_t count, uint64_t digest, int64_t now_ns, bool keep)
{
    struct warned *oldest = &list[0];
    for (size_t i = 0; i < count; i++) {
        if (list[i].digest == digest && now_ns - list[i].at_ns < WARN_AGAIN_NS)
            return false;
        if (list[i].at_ns < oldest->at_ns)
            oldest = &list[i];
    }
    if (keep && oldest->digest && now_ns - oldest->at_ns < WARN_AGAIN_NS)
        return false;
    *oldest = (struct warned){ digest, now_ns };
    return true;
}
