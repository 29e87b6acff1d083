/* Text for people: makes text from other programs safe for a terminal (holders, messages of servers), and adds colours.
 *
 * Not here: lines on stderr (log.h), JSON (document.h) and tables (table.h). */
#ifndef LEASEHOLD_CLI_OUTPUT_TEXT_H
#define LEASEHOLD_CLI_OUTPUT_TEXT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* For usage lines: "leasehold", or "kubectl leasehold" if kubectl has started this program. */
extern const char *program_name;

/* Writes text in a form that is safe for a terminal. Control characters, characters that change the writing direction, and invalid UTF-8
 * become \x1b and the like. Otherwise the name of a holder could control the user's terminal, or forge lines in it. */
void text_put(FILE *to, const char *text);

/* Returns the number of columns that text_put() fills. Each character counts as one column. */
size_t text_width(const char *text);

/* ---- colour ---- */

enum text_color { TEXT_NO_COLOR = 0, TEXT_GREEN, TEXT_YELLOW, TEXT_RED };
/* Returns what to write to `to` before text in this colour, and TEXT_NO_COLOR after it. Returns "" if `to` is no terminal, or if NO_COLOR
 * or TERM=dumb is set. Nothing else decides about colours. */
const char *text_color(FILE *to, enum text_color color);

/* ---- stdout ---- */

/* Unblocks TERM, INT, QUIT and HUP, so that they end the process from now on. Call it before writing a result to stdout, since its reader
 * may never read. */
void text_let_signals_end(void);

/* True if stdout is a pipe whose reader is gone, as in `leasehold help | head`. Then the rest of the output is not needed. */
bool text_has_no_reader(void);

/* ---- durations ---- */

enum { TEXT_AGE_SIZE = 48 };
/* Writes a duration for people. It is rounded down: from 10 s on to seconds, else to milliseconds. */
void text_age(int64_t us, char ret[TEXT_AGE_SIZE]);

#endif
