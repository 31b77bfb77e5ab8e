/* Output on a terminal: tables, and text that is safe to print. */
#include <assert.h>
#include <locale.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#include "base/text.h"
#include "cli/util/table.h"

/* ---- tables ---- */

enum {
    CELL_MAX = 1024,  /* more of one text helps nobody */
    SHOWN_MAX = 1000, /* bytes of a cell on a terminal, before the mark */
    TABLE_MAX = 64 * 1024 * 1024, /* of all cells */
    GAP = 2,
};

/* The user's locale may not be installed, as after ssh, so only its name is read. */
static bool is_utf8_locale(void)
{
    static const char *const variables[] = {"LC_ALL", "LC_CTYPE", "LANG"};

    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++) {
        const char *name = getenv(variables[i]);

        if (name != NULL && *name != '\0')
            return strcasestr(name, "utf-8") != NULL ||
                   strcasestr(name, "utf8") != NULL;
    }
    return false;
}

void table_init(struct table *t, const struct table_column *columns, size_t len,
                bool is_tty, FILE *out)
{
    assert(len > 0 && len <= TABLE_MAX_COLUMNS);
    memset(t, 0, sizeof *t);
    t->columns = columns;
    t->columns_len = len;
    t->is_tty = is_tty;
    t->width = is_tty ? term_width() : 0;
    t->mark = is_utf8_locale() ? "\u2026" : "...";
    t->out = out;
    buf_init(&t->cells, TABLE_MAX);
    for (size_t i = 0; is_tty && i < len; i++)
        t->widest[i] = strlen(columns[i].title);
}

void table_clear(struct table *t)
{
    buf_clear(&t->cells);
}

static void put_field(struct table *t, const char *text, size_t column)
{
    fputs(text, t->out);
    fputc(column + 1 == t->columns_len ? '\n' : '\t', t->out);
}

void table_cell(struct table *t, const char *text)
{
    char clean[CELL_MAX];
    size_t len = term_clean(text, clean, sizeof clean);
    size_t column = t->cells_len++ % t->columns_len;
    size_t width;

    if (t->failed != ERR_OK)
        return;
    if (!t->is_tty) {
        put_field(t, clean, column);
        return;
    }
    if (len > SHOWN_MAX) {
        len = term_clean(text, clean, SHOWN_MAX + 1);
        len += (size_t)snprintf(clean + len, sizeof clean - len, "%s", t->mark);
    }
    width = term_columns(clean);
    t->has_text[column] |= len > 0;
    if (width > t->widest[column])
        t->widest[column] = width;
    t->failed = buf_add(&t->cells, clean, len + 1);
}

void table_cellf(struct table *t, const char *fmt, ...)
{
    char text[CELL_MAX];
    va_list ap;

    va_start(ap, fmt);
    vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    table_cell(t, text);
}

size_t table_rows(const struct table *t)
{
    return t->cells_len / t->columns_len;
}

/* Columns of the terminal before column `i`. */
static size_t left_of(const struct table *t, size_t i)
{
    size_t at = 0;

    while (i-- > 0)
        at += t->is_hidden[i] ? 0 : t->widest[i] + GAP;
    return at;
}

/* The column to leave out next; the number of columns when there is none. */
static size_t find_spare(const struct table *t)
{
    size_t found = t->columns_len;

    for (size_t i = 0; i < t->columns_len; i++) {
        unsigned spare = t->columns[i].spare;

        if (spare > 0 && !t->is_hidden[i] &&
            (found == t->columns_len || spare > t->columns[found].spare))
            found = i;
    }
    return found;
}

static void hide_spare(struct table *t)
{
    size_t last = t->columns_len - 1, i;

    for (i = 0; i < last; i++)
        t->is_hidden[i] = t->columns[i].spare > 0 && !t->has_text[i];
    while (left_of(t, last) + t->last_width > t->width) {
        i = find_spare(t);
        if (i == t->columns_len || !t->columns[i].is_detail)
            break;
        t->is_hidden[i] = true;
    }
    while (left_of(t, last) + strlen(t->columns[last].title) > t->width) {
        i = find_spare(t);
        if (i == t->columns_len)
            break;
        t->is_hidden[i] = true;
    }
}

static void put_last(const struct table *t, const char *text)
{
    size_t left = left_of(t, t->columns_len - 1);
    size_t used = left + term_columns(t->mark);

    /* A terminal too narrow even for the rest wraps; nothing is lost then. */
    if (t->width <= used || left + term_columns(text) <= t->width)
        fprintf(t->out, "%s\n", text);
    else
        fprintf(t->out, "%.*s%s\n", (int)term_fit(text, t->width - used), text,
                t->mark);
}

static void put_cell(const struct table *t, const char *text, size_t i)
{
    int pad = (int)(t->widest[i] - term_columns(text));
    bool is_right = t->columns[i].is_right;

    if (t->is_hidden[i])
        return;
    if (i + 1 == t->columns_len && !is_right) {
        put_last(t, text);
        return;
    }
    fprintf(t->out, "%*s%s", is_right ? pad : 0, "", text);
    if (i + 1 == t->columns_len)
        fputc('\n', t->out);
    else
        fprintf(t->out, "%*s", GAP + (is_right ? 0 : pad), "");
}

static void put_titles(const struct table *t)
{
    for (size_t i = 0; i < t->columns_len; i++)
        put_cell(t, t->columns[i].title, i);
}

enum err table_print(struct table *t)
{
    const char *at = (const char *)t->cells.ptr;

    assert(t->cells_len % t->columns_len == 0);
    if (t->failed != ERR_OK)
        return t->failed;
    if (t->is_tty && t->cells_len > 0) {
        hide_spare(t);
        put_titles(t);
        for (size_t i = 0; i < t->cells_len; i++) {
            put_cell(t, at, i % t->columns_len);
            at += strlen(at) + 1;
        }
    }
    return ferror(t->out) ? ERR_IO : ERR_OK;
}

/* ---- the terminal ---- */

enum { ESCAPE_SIZE = 16 }; /* "\u{10FFFF}" and its NUL, with room */

bool term_is_tty(FILE *f)
{
    return isatty(fileno(f)) == 1;
}

unsigned term_width(void)
{
    struct winsize ws;

    if (ioctl(STDERR_FILENO, TIOCGWINSZ, &ws) != 0 || ws.ws_col == 0)
        return 80;
    return ws.ws_col;
}

/* ---- UTF-8 ---- */

/* Decode the character at `text`. Returns its length, 0 when the bytes are not
 * UTF-8. */
static size_t next_character(const char *text, uint32_t *out)
{
    /* The NUL at the end is no part of a character, so reading stops there. */
    size_t len = utf8_len(text, 4);

    *out = (uint8_t)text[0] & (len > 1 ? 0x7fu >> len : 0x7fu);
    for (size_t i = 1; i < len; i++)
        *out = *out << 6 | ((uint8_t)text[i] & 0x3fu);
    return len;
}

size_t utf8_put(uint32_t c, uint8_t out[static 4])
{
    static const uint8_t first[] = {0, 0, 0xc0, 0xe0, 0xf0};
    size_t len = c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;

    if (c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
        return 0;
    for (size_t i = len - 1; i > 0; i--) {
        out[i] = (uint8_t)(0x80 | (c & 0x3f));
        c >>= 6;
    }
    out[0] = (uint8_t)(first[len] | c);
    return len;
}

/* ---- text that is safe to print ---- */

/* Would this character move the cursor, hide itself, or turn the text round? */
static bool is_unsafe(uint32_t c)
{
    return c < 0x20 || (c >= 0x7f && c < 0xa0) || c == 0xad || c == 0x61c ||
           (c >= 0x200b && c <= 0x200f) || (c >= 0x2028 && c <= 0x202e) ||
           (c >= 0x2060 && c <= 0x206f) || c == 0xfeff ||
           (c >= 0xfff9 && c <= 0xfffb) || (c >= 0xe0000 && c <= 0xe007f);
}

/* One character of input as what may be printed; returns bytes consumed. */
static size_t clean_one(const char *text, char out[static ESCAPE_SIZE])
{
    uint32_t c;
    size_t len = next_character(text, &c);

    if (len == 0) {
        snprintf(out, ESCAPE_SIZE, "\\x%02X", (unsigned char)text[0]);
        return 1;
    }
    if (!is_unsafe(c)) {
        memcpy(out, text, len);
        out[len] = '\0';
    } else if (c < 0x80) {
        snprintf(out, ESCAPE_SIZE, "\\x%02X", (unsigned)c);
    } else {
        snprintf(out, ESCAPE_SIZE, "\\u{%X}", (unsigned)c);
    }
    return len;
}

size_t term_clean(const char *text, char *out, size_t cap)
{
    char piece[ESCAPE_SIZE];
    size_t used = 0;

    while (*text != '\0') {
        size_t took = clean_one(text, piece), len = strlen(piece);

        if (used + len + 1 > cap)
            break;
        memcpy(out + used, piece, len);
        used += len;
        text += took;
    }
    out[used] = '\0';
    return used;
}

void term_put(FILE *f, const char *text)
{
    char piece[ESCAPE_SIZE];

    while (*text != '\0') {
        text += clean_one(text, piece);
        fputs(piece, f);
    }
}

void term_line(FILE *f, const char *text)
{
    term_put(f, text);
    fputc('\n', f);
}

/* ---- the width of text ---- */

enum {
    FIRST_COMBINING = 0x300
}; /* all earlier characters are one column wide */

/* The program runs in the C locale, in which wcwidth() knows only ASCII. */
static size_t columns_of(uint32_t c)
{
    static locale_t utf8;
    static bool is_loaded;
    locale_t previous;
    int width;

    if (c < FIRST_COMBINING)
        return 1;
    if (!is_loaded)
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    is_loaded = true;
    if (utf8 == NULL)
        return 1;
    previous = uselocale(utf8);
    width = wcwidth((wchar_t)c);
    uselocale(previous);
    return width < 0 ? 1 : (size_t)width;
}

/* Returns the bytes that fit into *columns, and subtracts their width from it. */
static size_t take_columns(const char *text, size_t *columns)
{
    size_t at = 0;

    while (text[at] != '\0') {
        uint32_t c;
        size_t len = next_character(text + at, &c), width = columns_of(c);

        if (width > *columns)
            break;
        *columns -= width;
        at += len > 0 ? len : 1;
    }
    return at;
}

size_t term_columns(const char *text)
{
    size_t left = SIZE_MAX;

    (void)take_columns(text, &left);
    return SIZE_MAX - left;
}

size_t term_fit(const char *text, size_t columns)
{
    return take_columns(text, &columns);
}
