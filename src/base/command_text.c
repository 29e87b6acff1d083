#include "base/command_text.h"

#include <stdio.h>
#include <string.h>

static void append(char command[MESSAGE_MAX], const char *text)
{
    size_t used = strlen(command);
    snprintf(command + used, MESSAGE_MAX - used, "%s", text);
}

void command_text_add(char command[MESSAGE_MAX], const char *before, const char *value)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:@";
    const char *quote = value[strspn(value, plain)] ? "'" : "";
    if (!value[0])
        return;

    append(command, before);
    append(command, quote);
    for (; *value; value++)
        append(command, *value == '\'' ? "'\\''" : (char[]){ *value, '\0' });
    append(command, quote);
}
