/* How to write a row of the table that tests the contract of the public headers. run.py says how to run the table.
 *
 * A row tests one documented case of one function. It runs in a process of its own, with new fixtures, so a crash fails only that row.
 * The rows of this folder hold for both libraries. Those of real/ hold only for libleasehold, and those of double/ only for
 * libleasehold-testing.
 *
 * `make compat` runs the table of the last release with the new libraries. So include only public headers, and assert only what must stay:
 * their promises, and that a NULL or closed handle causes no crash. */
#ifndef TESTS_CONTRACT_ROW_H
#define TESTS_CONTRACT_ROW_H

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* ---- rows of one call, which count for the outermost function ---- */

/* The call returns this number or pointer. */
#define RETURNS(call, value) ROW_OF_STATEMENT(#call " returns " #value, CHECK_EQUAL(call, value))

#define RETURNS_TEXT(call, text) ROW_OF_STATEMENT(#call " returns " #text, CHECK_TEXT(call, text))

/* The function `predicate` returns true for the result of the call. */
#define SATISFIES(call, predicate) ROW_OF_STATEMENT(#call " " #predicate, CHECK(predicate(call)))

/* The call returns this error, and writes to no field of `out`, see fixtures.h. */
#define FAILS(call, error) ROW_OF_STATEMENT(#call " fails with " #error, CHECK_EQUAL(call, error); CHECK(out_is_unchanged()))

/* ---- rows of several steps ---- */

/* A block with the steps follows. */
#define ROW(function, promise) ROW_AT(__LINE__, #function ": " promise)

#define CHECK(condition) ((condition) ? (void)0 : row_fail(__FILE__, __LINE__, "%s is false", #condition))
#define CHECK_EQUAL(found, expected) row_check_equal(__FILE__, __LINE__, (int64_t)(found), (int64_t)(expected))
#define CHECK_TEXT(found, expected) row_check_text(__FILE__, __LINE__, found, expected)

/* Forks, and returns `handle` in the child, which runs the rest of the row. */
void *inherited(void *handle);

/* ---- for the macros above ---- */

struct row {
    const char *title; /* begins with the name of the function */
    const char *file;
    int line;
    void (*run)(void);
    struct row *next;
};

/* The last declaration takes the semicolon behind the row. */
#define ROW_OF_STATEMENT(title, statement)                                                                                                 \
    ROW_AT(__LINE__, title)                                                                                                                \
    {                                                                                                                                      \
        statement;                                                                                                                         \
    }                                                                                                                                      \
    struct row

/* This step replaces __LINE__ by its number. */
#define ROW_AT(line, title) ROW_DEFINE(line, title)

#define ROW_DEFINE(line, title)                                                                                                            \
    static void row_##line(void);                                                                                                          \
    __attribute__((constructor)) static void add_row_##line(void)                                                                          \
    {                                                                                                                                      \
        static struct row row = { title, __FILE__, line, row_##line, 0 };                                                                  \
        row_add(&row);                                                                                                                     \
    }                                                                                                                                      \
    static void row_##line(void)

void row_add(struct row *row);
__attribute__((noreturn, format(printf, 3, 4))) void row_fail(const char *file, int line, const char *format, ...);
void row_check_equal(const char *file, int line, int64_t found, int64_t expected);
void row_check_text(const char *file, int line, const char *found, const char *expected);

#ifdef __cplusplus
}
#endif

#endif
