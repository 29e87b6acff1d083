#include "cli/output/table.h"

#include <stdlib.h>
#include <string.h>

void table_add(struct table *t, const char *cell)
{
    if (t->count == t->room) {
        size_t room = t->room ? t->room * 2 : 64;
        struct table_cell *cells = realloc(t->cells, room * sizeof *cells);
        if (!cells) {
            t->failed = 1;
            return;
        }
        t->cells = cells;
        t->room = room;
    }
    char *copy = strdup(cell);
    if (!copy)
        t->failed = 1;
    else
        t->cells[t->count++] = (struct table_cell){ .text = copy };
}

void table_color(struct table *t, enum text_color color)
{
    if (t->count > 0)
        t->cells[t->count - 1].color = color;
}

static void print_row(const struct table_cell *cells, size_t columns, const size_t *widths, FILE *to)
{
    for (size_t i = 0; i < columns; i++) {
        fputs(cells[i].color ? text_color(to, cells[i].color) : "", to);
        text_put(to, cells[i].text);
        fputs(cells[i].color ? text_color(to, TEXT_NO_COLOR) : "", to);
        if (i + 1 < columns)
            fprintf(to, "%*s", (int)(widths[i] - text_width(cells[i].text)) + 2, "");
    }
    fputc('\n', to);
}

int table_print(struct table *t, FILE *to)
{
    size_t widths[TABLE_COLUMNS_MAX] = {};
    for (size_t i = 0; i < t->count; i++) {
        size_t width = text_width(t->cells[i].text);
        if (width > widths[i % t->columns])
            widths[i % t->columns] = width;
    }
    for (size_t i = 0; i + t->columns <= t->count && !t->failed; i += t->columns)
        print_row(t->cells + i, t->columns, widths, to);
    for (size_t i = 0; i < t->count; i++)
        free(t->cells[i].text);
    free(t->cells);
    int result = t->failed ? -1 : 0;
    *t = (struct table){ .columns = t->columns };
    return result;
}
