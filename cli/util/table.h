/* Output on a terminal: tables, and text that is safe to print.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/buf.h"
#include "base/err.h"

/* ---- tables ---- */

/* A table: aligned columns on a terminal, fields separated by tabs for scripts.
 *
 *     table_init(&t, columns, 3, is_tty, stdout);
 *     for each row:
 *         table_cell(&t, "..."); three times
 *     table_print(&t);
 *     table_clear(&t);
 *
 * Cells are cleaned as by term_clean(). Spare columns are left out when they
 * are empty in all rows, and on a terminal that is too narrow. The last column
 * is not padded, and cut at the width of the terminal. A cell that is cut ends
 * with an ellipsis. With `is_tty` false each row is printed at once and without
 * titles, so that a list of any length takes no memory. */
#define TABLE_MAX_COLUMNS 16

struct table_column {
    const char *title;
    bool is_right;  /* numbers */
    unsigned spare; /* on a narrow terminal the highest is left out first; 0:
                       never */
    bool is_detail; /* left out sooner: see `last_width` */
};

struct table {
    const struct table_column *columns;
    size_t columns_len;
    bool is_tty;
    size_t width; /* of the terminal; 0: cut nothing */
    size_t
        last_width; /* characters that details leave to the last column; 0: its title's */
    const char *mark; /* the ellipsis, in the encoding of the user's locale */
    FILE *out;        /* of rows that go at once */
    struct buf cells; /* NUL-terminated, row by row */
    size_t widest[TABLE_MAX_COLUMNS]; /* as term_columns() */
    bool has_text[TABLE_MAX_COLUMNS]; /* in any row */
    bool is_hidden[TABLE_MAX_COLUMNS];
    size_t cells_len;
    enum err failed;
};

/* `columns` is borrowed; without a terminal it may be NULL. */
void table_init(struct table *t, const struct table_column *columns, size_t len,
                bool is_tty, FILE *out);
void table_clear(struct table *t);

/* A table that is cleared at the end of its scope. Initialize it with {0}. */
#define table_auto_t __attribute__((cleanup(table_clear))) struct table

/* The next cell of the row. A failure sticks until table_print(). */
void table_cell(struct table *t, const char *text);
void table_cellf(struct table *t, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* The number of rows so far. */
size_t table_rows(const struct table *t);

/* On a terminal: print titles and rows, if there is a row. ERR_IO when the
 * output cannot be written. */
ERR_RESULT enum err table_print(struct table *t);

/* ---- the terminal ---- */

bool term_is_tty(FILE *f);

/* Columns of the terminal behind standard error; 80 when it is not known. */
unsigned term_width(void);

/* Copy `text`, which another user may have chosen, so that it is safe to print:
 * control characters (C0, DEL, C1), line breaks, characters that turn the
 * direction of writing or are invisible, and bytes that are not UTF-8 become
 * \xNN or \u{N}. At most `cap` bytes with the NUL, cut at a whole character.
 * Returns the length. */
size_t term_clean(const char *text, char *out, size_t cap);

/* Print `text`, cleaned as above, of any length. */
void term_put(FILE *f, const char *text);

/* The same and a line feed. */
void term_line(FILE *f, const char *text);

/* The width of `text` (already clean) on a terminal. An East Asian character takes two columns,
 * and a combining one none. On a system without the locale C.UTF-8, each takes one. */
size_t term_columns(const char *text);

/* Bytes of `text` (already clean) that fill at most `columns`. */
size_t term_fit(const char *text, size_t columns);

/* Encode a character as UTF-8. Returns its length, 0 when it is no
 * character. */
size_t utf8_put(uint32_t c, uint8_t out[static 4]);
