/* firn docs export and import, and their format: one JSON object on each line.
 * Binary data is written as base64, in pieces, so that documents and values of
 * any size take little memory. */
#include "cli/cmd/export.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/text.h"
#include "cli/client/infile.h"
#include "cli/client/outfile.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/documents.h"
#include "cli/util/table.h"
#include "formats/entry_fields.h"

/* ---- base64 in pieces ---- */

enum { PIECE = 3 * 1024 }; /* bytes per call; a multiple of three */

static enum err add_letters(const uint8_t *bytes, size_t len, struct buf *text)
{
    char letters[BASE64_SIZE(PIECE)];

    return buf_add(text, letters, base64_format(bytes, len, letters));
}

/* Fill the pending group of three bytes. Returns whether it is complete. */
static bool fill_group(struct base64_stream *s, struct slice *bytes)
{
    while (s->held_len < 3 && bytes->len > 0) {
        s->held[s->held_len++] = *bytes->ptr++;
        bytes->len--;
    }
    return s->held_len == 3;
}

enum err base64_stream_put(struct base64_stream *s, struct slice bytes,
                           struct buf *text)
{
    enum err e = ERR_OK;

    if (s->held_len > 0) {
        if (!fill_group(s, &bytes))
            return ERR_OK;
        e = base64_stream_end(s, text);
    }
    while (bytes.len >= 3 && e == ERR_OK) {
        size_t len = bytes.len < PIECE ? bytes.len / 3 * 3 : PIECE;

        e = add_letters(bytes.ptr, len, text);
        bytes.ptr += len;
        bytes.len -= len;
    }
    (void)fill_group(s, &bytes);
    return e;
}

enum err base64_stream_end(struct base64_stream *s, struct buf *text)
{
    size_t len = s->held_len;

    s->held_len = 0;
    return len == 0 ? ERR_OK : add_letters(s->held, len, text);
}

enum err base64_stream_take(struct base64_stream *s, char letter,
                            uint8_t out[static 3], size_t *len_out)
{
    *len_out = 0;
    if (s->is_over)
        return ERR_PARSE;
    s->held[s->held_len++] = (uint8_t)letter;
    return s->held_len < 4 ? ERR_OK : base64_stream_finish(s, out, len_out);
}

enum err base64_stream_finish(struct base64_stream *s, uint8_t out[static 3],
                              size_t *len_out)
{
    uint8_t bytes[6]; /* the size that base64_parse() requires */
    enum err e =
        base64_parse((const char *)s->held, s->held_len, bytes, len_out);

    if (e != ERR_OK)
        return e;
    memcpy(out, bytes, *len_out);
    /* Only the last group may be short. */
    s->is_over = *len_out < 3;
    s->held_len = 0;
    return ERR_OK;
}

enum err base64_stream_all(struct slice bytes, struct buf *text)
{
    struct base64_stream s = {0};
    enum err e = base64_stream_put(&s, bytes, text);

    return e != ERR_OK ? e : base64_stream_end(&s, text);
}

/* ---- reading lines ---- */

/* The parser reads each byte once:
 *
 *   next line -> members -> key, value, flags -> end of line
 *                             \-> long value: doc_lines_more() continues
 *
 * After a syntax error, the rest of the line is skipped. */
enum { END = -1, KEY_MAX = 64 * 1024, NAME_MAX_LEN = 20 };

void doc_lines_init(struct doc_lines *r, http_read_fn *read, void *arg)
{
    memset(r, 0, sizeof *r);
    r->read = read;
    r->arg = arg;
}

void doc_line_init(struct entry_line *l)
{
    memset(l, 0, sizeof *l);
    buf_init(&l->key, KEY_MAX);
    buf_init(&l->value, DOC_LINE_VALUE);
}

void doc_line_clear(struct entry_line *l)
{
    buf_clear(&l->key);
    buf_clear(&l->value);
}

/* Returns the next byte without consuming it, or END at the end of the input or
 * after a read error. */
static int peek(struct doc_lines *r)
{
    if (r->at == r->len && !r->is_over) {
        r->at = r->len = 0;
        r->failed = r->read(r->arg, r->bytes, sizeof r->bytes, &r->len);
        if (r->failed != ERR_OK)
            r->len = 0;
        r->is_over = r->len == 0;
    }
    return r->at < r->len ? r->bytes[r->at] : END;
}

/* Consume the next byte only if it is `wanted`. A line ending is therefore
 * never consumed by accident. */
static bool take(struct doc_lines *r, int wanted)
{
    if (peek(r) != wanted)
        return false;
    r->at += wanted != END;
    return true;
}

/* Skip white space, then call take(). */
static bool take_if(struct doc_lines *r, int wanted)
{
    while (take(r, ' ') || take(r, '\t') || take(r, '\r'))
        continue;
    return take(r, wanted);
}

static enum err syntax_error(struct errmsg *em, const char *what)
{
    err_set(em, "%s", what);
    return ERR_PARSE;
}

/* ---- reading strings ---- */

/* Four hexadecimal digits. */
static bool take_unit(struct doc_lines *r, uint32_t *out)
{
    *out = 0;
    for (int i = 0; i < 4; i++) {
        int digit = hex_value(peek(r));

        if (digit < 0)
            return false;
        r->at++;
        *out = *out << 4 | (uint32_t)digit;
    }
    return true;
}

/* Parse "\u0041", or a surrogate pair for a character beyond U+FFFF. */
static bool take_character(struct doc_lines *r, uint32_t *out)
{
    uint32_t low;

    if (!take_unit(r, out) || (*out >= 0xdc00 && *out <= 0xdfff))
        return false;
    if (*out < 0xd800 || *out > 0xdfff)
        return true;
    if (!take(r, '\\') || !take(r, 'u') || !take_unit(r, &low) ||
        low < 0xdc00 || low > 0xdfff)
        return false;
    *out = 0x10000 + ((*out - 0xd800) << 10) + (low - 0xdc00);
    return true;
}

/* The escape after a backslash. */
static bool take_escape(struct doc_lines *r, uint8_t out[static 4], size_t *len)
{
    static const char names[] = "\"\\/bfnrt", bytes[] = "\"\\/\b\f\n\r\t";
    int c = peek(r);
    const char *at = c > 0 ? strchr(names, c) : NULL;
    uint32_t character;

    if (at != NULL) {
        r->at++;
        out[0] = (uint8_t)bytes[at - names];
        *len = 1;
        return true;
    }
    if (!take(r, 'u') || !take_character(r, &character))
        return false;
    *len = utf8_put(character, out);
    return true;
}

/* Read the rest of a UTF-8 character whose first byte `c` is already
 * consumed. */
static enum err take_utf8(struct doc_lines *r, int c, uint8_t out[static 4],
                          size_t *len, struct errmsg *em)
{
    size_t want = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : 2, have = 1;

    out[0] = (uint8_t)c;
    while (have < want && peek(r) >= 0x80 && peek(r) < 0xc0)
        out[have++] = r->bytes[r->at++];
    if (have == want && utf8_len(out, have) == have) {
        *len = have;
        return ERR_OK;
    }
    err_set(em,
            "the byte \\x%02X is not UTF-8 text; save the file as UTF-8 "
            "(`iconv -f WINDOWS-1252 -t UTF-8`), or write bytes as value_b64",
            (unsigned)c);
    return ERR_PARSE;
}

/* Read the next 0 or 1 bytes of a value that is not a string. */
static enum err next_json(struct doc_lines *r, uint8_t *out, size_t *len,
                          bool *is_end, struct errmsg *em)
{
    int c = peek(r);
    enum json_step step = json_scan_byte(&r->json, c == '\n' ? END : c);

    if (step == JSON_STEP_INVALID)
        return syntax_error(em, ENTRY_VALUE_INVALID);
    *is_end = step == JSON_STEP_END;
    r->at += !*is_end;
    *out = (uint8_t)c;
    *len = step == JSON_STEP_KEEP;
    return ERR_OK;
}

/* Decode the next 0 to 4 bytes of the open string. *is_end is set at the
 * closing quote. */
static enum err next_bytes(struct doc_lines *r, uint8_t out[static 4],
                           size_t *len, bool *is_end, struct errmsg *em)
{
    int c = peek(r);

    *len = 0;
    if (r->is_json)
        return next_json(r, out, len, is_end, em);
    if (c < ' ') /* includes END */
        return syntax_error(em, "the line ends inside a string");
    r->at++;
    *is_end = c == '"';
    if (r->is_base64) {
        enum err e = *is_end
                         ? base64_stream_finish(&r->base64, out, len)
                         : base64_stream_take(&r->base64, (char)c, out, len);

        return e == ERR_OK ? ERR_OK
                           : syntax_error(em, "a string is not valid base64");
    }
    if (c == '\\')
        return take_escape(r, out, len)
                   ? ERR_OK
                   : syntax_error(em, "a string has an invalid escape");
    if (c >= 0x80)
        return take_utf8(r, c, out, len, em);
    out[0] = (uint8_t)c;
    *len = *is_end ? 0 : 1;
    return ERR_OK;
}

static void open_value(struct doc_lines *r, bool is_base64, bool is_json)
{
    r->is_base64 = is_base64;
    r->base64 = (struct base64_stream){0};
    r->is_json = is_json;
    r->json = (struct json_scan){0};
}

/* Read the open value into `out`. If `out` fills up first, *is_cut is set. */
static enum err take_rest(struct doc_lines *r, struct buf *out, bool *is_cut,
                          struct errmsg *em)
{
    uint8_t bytes[4];
    bool is_end = false;
    size_t len;
    enum err e;

    out->len = 0;
    for (;;) {
        /* Stop unless the longest character fits, because input cannot be
         * pushed back. */
        *is_cut = out->max - out->len < sizeof bytes &&
                  (r->is_json || peek(r) != '"' || r->base64.held_len > 0);
        if (*is_cut)
            return ERR_OK;
        e = next_bytes(r, bytes, &len, &is_end, em);
        if (e == ERR_OK)
            e = buf_add(out, bytes, len);
        if (e != ERR_OK || is_end)
            return e;
    }
}

static enum err take_string(struct doc_lines *r, bool is_base64,
                            struct buf *out, bool *is_cut, struct errmsg *em)
{
    if (!take_if(r, '"'))
        return syntax_error(em, "a quoted string is missing");
    open_value(r, is_base64, false);
    return take_rest(r, out, is_cut, em);
}

/* ---- reading members ---- */

static enum err skip_member(struct doc_lines *r, struct errmsg *em)
{
    bool is_end = false;
    enum err e = ERR_OK;

    open_value(r, false, true);
    while (e == ERR_OK && !is_end)
        e = next_json(r, &(uint8_t){0}, &(size_t){0}, &is_end, em);
    return e;
}

static enum err take_key(struct doc_lines *r, struct entry_line *l,
                         bool is_base64, struct errmsg *em)
{
    bool is_cut;
    enum err e = take_string(r, is_base64, &l->key, &is_cut, em);

    l->has_key = true;
    return e == ERR_OK && is_cut ? syntax_error(em, "the key is too long") : e;
}

static enum err take_value(struct doc_lines *r, struct entry_line *l,
                           bool is_base64, struct errmsg *em)
{
    enum err e;

    if (is_base64) {
        e = take_string(r, true, &l->value, &l->is_long, em);
    } else {
        open_value(r, false, !take_if(r, '"'));
        e = take_rest(r, &l->value, &l->is_long, em);
    }
    l->has_value = true;
    if (e == ERR_OK && r->is_json && l->value.ptr[0] == 'n')
        return syntax_error(em, ENTRY_VALUE_NULL);
    if (e == ERR_OK && l->is_long && !l->has_key)
        return syntax_error(em, "a long value must come after its key");
    return e;
}

static enum err take_flag(struct doc_lines *r, bool *out, struct errmsg *em)
{
    const char *word = take_if(r, 't') ? "rue" : take_if(r, 'f') ? "alse" : "?";

    *out = *word == 'r';
    for (; *word != '\0'; word++) {
        if (!take(r, *word))
            return syntax_error(em, "delete and prefix must be true or false");
    }
    return ERR_OK;
}

static enum err take_member(struct doc_lines *r, struct entry_line *l,
                            struct errmsg *em)
{
    struct buf name;
    bool is_cut = false;
    enum err e;

    buf_init(&name, NAME_MAX_LEN);
    e = take_string(r, false, &name, &is_cut, em);
    if (e == ERR_OK && !is_cut)
        e = buf_add_u8(&name, '\0');
    if (e == ERR_OK && !is_cut && !take_if(r, ':'))
        e = syntax_error(em, "\":\" is missing");
    if (e == ERR_OK) {
        const char *n = is_cut ? "" : (const char *)name.ptr;

        if (strcmp(n, "key") == 0 || strcmp(n, "key_b64") == 0)
            e = take_key(r, l, n[3] != '\0', em);
        else if (strcmp(n, "value") == 0 || strcmp(n, "value_b64") == 0)
            e = take_value(r, l, n[5] != '\0', em);
        else if (strcmp(n, "delete") == 0)
            e = take_flag(r, &l->is_delete, em);
        else if (strcmp(n, "prefix") == 0)
            e = take_flag(r, &l->is_prefix, em);
        else if (strcmp(n, "value_omitted") == 0)
            e = syntax_error(em, ENTRY_VALUE_OMITTED);
        else if (entry_field_is_read_only((struct slice){name.ptr, strlen(n)}))
            e = skip_member(r, em);
        else
            e = syntax_error(
                em, "the only valid fields are key, value, delete and prefix");
    }
    buf_clear(&name);
    return e;
}

/* ---- reading a line ---- */

static enum err take_line_end(struct doc_lines *r, struct errmsg *em)
{
    return take_if(r, '\n') || take_if(r, END)
               ? ERR_OK
               : syntax_error(em, "there is extra text after the object");
}

static enum err take_line(struct doc_lines *r, struct entry_line *l,
                          struct errmsg *em)
{
    enum err e = ERR_OK;

    l->is_empty = take_if(r, '\n') || take_if(r, END);
    if (l->is_empty)
        return ERR_OK;
    if (!take_if(r, '{'))
        return syntax_error(em, "the line is not a JSON object");
    do {
        e = take_member(r, l, em);
    } while (e == ERR_OK && !l->is_long && take_if(r, ','));
    if (e != ERR_OK || l->is_long)
        return e;
    if (!take_if(r, '}'))
        return syntax_error(em, "the closing brace is missing");
    if (!l->has_key || l->has_value == l->is_delete)
        return syntax_error(
            em, "the line needs a key, and a value or \"delete\":true");
    return take_line_end(r, em);
}

/* Skip the rest of a faulty line. */
static void skip_line(struct doc_lines *r)
{
    while (!take(r, '\n') && peek(r) != END)
        r->at++;
}

enum err doc_lines_next(struct doc_lines *r, struct entry_line *l,
                        struct errmsg *em)
{
    enum err e;

    l->key.len = l->value.len = 0;
    l->has_key = l->has_value = l->is_delete = l->is_prefix = false;
    l->is_long = l->is_empty = false;
    if (peek(r) == END)
        return r->failed != ERR_OK ? r->failed : ERR_NOT_FOUND;
    r->number++;
    e = take_line(r, l, em);
    l->is_long &= e == ERR_OK;
    r->is_open = l->is_long;
    if (e == ERR_PARSE)
        skip_line(r);
    return r->failed != ERR_OK ? r->failed : e;
}

enum err doc_lines_more(struct doc_lines *r, void *out, size_t cap,
                        size_t *len_out, struct errmsg *em)
{
    uint8_t *to = out;
    size_t len = 0, more;
    bool is_end = false;
    enum err e = ERR_OK;

    while (r->is_open && e == ERR_OK && cap - len >= 4) {
        e = next_bytes(r, to + len, &more, &is_end, em);
        len += more;
        r->is_open = !is_end;
    }
    if (e == ERR_OK && is_end && !take_if(r, '}'))
        e = syntax_error(em, "a long value must be the last field of its line");
    if (e == ERR_OK && is_end)
        e = take_line_end(r, em);
    if (e == ERR_PARSE) {
        r->is_open = false;
        skip_line(r);
    }
    *len_out = len;
    return r->failed != ERR_OK ? r->failed : e;
}

/* ---- firn docs export ---- */

#define TEXT_MAX ((size_t)16 * 1024)  /* longer values are written as base64 */
#define FLUSH_AT ((size_t)256 * 1024) /* size of the output buffer */

struct dump {
    struct cli *c;
    struct doc_value value;
    struct outfile out;
    struct buf text; /* buffered output */
    struct errmsg *em;
    uint64_t count;
    enum err first; /* the first failed value; already reported */

    /* The entry that is being written. */
    const json_t *entry;
    struct buf key;
    struct buf head; /* the buffered start of the value */
    bool is_long;    /* the value is being streamed as base64 */
    struct base64_stream base64;
};

static enum err flush(struct dump *d)
{
    enum err e = outfile_write(&d->out, d->text.ptr, d->text.len, d->em);

    d->text.len = 0;
    return e;
}

static enum err add_json(struct dump *d, const char *name, const json_t *v)
{
    char *text = json_dumps(v, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
    enum err e =
        text != NULL ? buf_printf(&d->text, "\"%s\":", name) : ERR_NOMEM;

    if (e == ERR_OK)
        e = buf_add(&d->text, text, strlen(text));
    free(text);
    return e;
}

/* {"key":"...", */
static enum err begin_line(struct dump *d)
{
    const json_t *key = json_object_get(d->entry, "key");
    enum err e = buf_add_u8(&d->text, '{');

    if (e == ERR_OK && key != NULL)
        e = add_json(d, "key", key);
    else if (e == ERR_OK)
        e = add_json(d, "key_b64", json_object_get(d->entry, "key_b64"));
    return e != ERR_OK ? e : buf_add_u8(&d->text, ',');
}

static enum err add_base64(struct dump *d, struct slice bytes)
{
    enum err e = base64_stream_put(&d->base64, bytes, &d->text);

    if (e == ERR_OK && d->text.len >= FLUSH_AT)
        e = flush(d);
    return e;
}

static enum err begin_base64(struct dump *d)
{
    enum err e = begin_line(d);

    d->is_long = true;
    d->base64 = (struct base64_stream){0};
    if (e == ERR_OK)
        e = buf_printf(&d->text, "\"value_b64\":\"");
    if (e == ERR_OK)
        e = add_base64(d, (struct slice){d->head.ptr, d->head.len});
    return e;
}

static enum err on_bytes(void *arg, const void *bytes, size_t len)
{
    struct dump *d = arg;
    enum err e = ERR_OK;

    if (!d->is_long && d->head.len + len <= TEXT_MAX)
        return buf_add(&d->head, bytes, len);
    if (!d->is_long)
        e = begin_base64(d);
    return e != ERR_OK ? e : add_base64(d, (struct slice){bytes, len});
}

static enum err end_line(struct dump *d)
{
    const char *head = (const char *)d->head.ptr;
    bool has_nul = d->head.len > 0 && memchr(head, '\0', d->head.len) != NULL;
    json_t *text = d->is_long || has_nul || d->head.len == 0
                       ? NULL
                       : json_stringn(head, d->head.len);
    enum err e = ERR_OK;

    if (text != NULL) {
        e = begin_line(d);
        if (e == ERR_OK)
            e = add_json(d, "value", text);
        json_decref(text);
        return e != ERR_OK ? e : buf_printf(&d->text, "}\n");
    }
    if (!d->is_long)
        e = begin_base64(d);
    if (e == ERR_OK)
        e = base64_stream_end(&d->base64, &d->text);
    return e != ERR_OK ? e : buf_printf(&d->text, "\"}\n");
}

/* Report an unavailable value and continue with the next key. */
static enum err skip_entry(struct dump *d, enum err e, struct errmsg *em)
{
    struct buf text;

    buf_init(&text, 5 * DOC_KEY_MAX);
    if (doc_key_text((struct slice){d->key.ptr, d->key.len}, &text) == ERR_OK)
        err_wrap(em, "docs export %s: skipped %.200s", d->value.doc,
                 (const char *)text.ptr);
    cli_complain(e, em);
    buf_clear(&text);
    if (d->first == ERR_OK)
        d->first = e;
    return ERR_OK;
}

/* Pass on the value that the list contains, or request it. */
static enum err read_entry(struct dump *d, struct errmsg *em)
{
    const json_t *text = json_object_get(d->entry, "value");
    const char *base64 = api_str(d->entry, "value_b64");
    uint8_t bytes[BASE64_SIZE(TEXT_MAX)];
    size_t len = strlen(base64);

    if (json_is_string(text))
        return on_bytes(d, json_string_value(text), json_string_length(text));
    if (len > 0 && len < sizeof bytes &&
        base64_parse(base64, len, bytes, &len) == ERR_OK)
        return on_bytes(d, bytes, len);
    return doc_value_read(d->c, &d->value, em);
}

static enum err on_entry(const json_t *v, void *arg)
{
    struct dump *d = arg;
    struct errmsg em = {0};
    enum err e = doc_key_read(v, &d->key);

    if (e != ERR_OK)
        return e;
    d->entry = v;
    d->is_long = false;
    d->head.len = 0;
    d->value.key = (struct slice){d->key.ptr, d->key.len};
    e = read_entry(d, &em);
    if (e == ERR_NOT_FOUND) /* deleted since the list was made */
        return ERR_OK;
    if (e == ERR_TIMEOUT && !d->is_long)
        return skip_entry(d, e, &em);
    if (e == ERR_OK)
        e = end_line(d);
    if (e == ERR_OK && d->text.len >= FLUSH_AT)
        e = flush(d);
    if (e == ERR_OK)
        d->count++;
    else if (em.text[0] != '\0')
        err_set(d->em, "%s", em.text);
    return e;
}

static enum err walk_entries(struct dump *d, const struct buf *prefix,
                             struct errmsg *em)
{
    path_auto_t p = {0};

    doc_path(&p, d->value.doc, "/entries");
    doc_query_prefix(&p, (struct slice){prefix->ptr, prefix->len});
    path_query(&p, "author", d->value.author);
    path_query(&p, "values", "true");
    return pages_walk(d->c, &p, on_entry, d, em);
}

static enum err dump_all(struct dump *d, const struct opts *o,
                         struct errmsg *em)
{
    struct buf prefix;
    enum err e = doc_key_typed(o, opts_arg(o, 1), &prefix, em);

    if (e == ERR_OK)
        e = walk_entries(d, &prefix, em);
    if (e == ERR_OK)
        e = interrupt_seen() ? ERR_CANCELLED : flush(d);
    buf_clear(&prefix);
    return e;
}

/* *first is the error of the first skipped value, which is already reported. */
static enum err export(struct cli *c, const struct opts *o, enum err *first,
                       struct errmsg *em) {
    const char *to = opts_value(o, "output");
    struct dump d = {.c = c, .em = em, .value = {.write = on_bytes}};
    enum err e = doc_value_options(o, &d.value, em);

    if (e == ERR_OK) e = outfile_open(&d.out, to != NULL ? to : "-", em);
    if (e != ERR_OK) return e;
    http_serve_output(c->http, outfile_is_stdout(&d.out));
    d.value.arg = &d;
    buf_init(&d.text, 16 * FLUSH_AT);
    buf_init(&d.key, DOC_KEY_MAX);
    buf_init(&d.head, TEXT_MAX);
    e = dump_all(&d, o, em);
    if (e == ERR_OK) e = outfile_commit(&d.out, em);
    else outfile_abort(&d.out);
    if (e == ERR_OK && to != NULL)
        cli_note(c, "%" PRIu64 " key%s", d.count, d.count == 1 ? "" : "s");
    buf_clear(&d.text);
    buf_clear(&d.key);
    buf_clear(&d.head);
    *first = d.first;
    return e;
}

enum err cmd_docs_export(struct cli *c, const struct opts *o, struct errmsg *em)
{
    enum err first = ERR_OK, e = export(c, o, &first, em);

    if (e == ERR_OK)
        return first;
    return cli_result(e, em, "docs export %s", opts_arg(o, 0));
}

/* ---- firn docs import ---- */

/* Short values are streamed in one request, and the node writes them in
 * batches. A long value ends that request and is streamed in a request of its
 * own; a new request for short values follows.
 *
 * A line that cannot be written is reported with its number, and the import
 * continues. */

struct import_job {
    struct cli *c;
    const char *doc, *author;
    bool is_prefix;      /* --prefix */
    bool may_delete_all; /* --all */
    struct infile in;
    struct json_lines forms; /* converts the input to lines */
    uint8_t raw[16 * 1024];
    struct slice unread; /* of `raw`, or of the start of the input */
    bool is_read;        /* no more input follows `unread` */
    struct doc_lines lines;
    struct entry_line line;
    struct errmsg *em;
    struct buf text; /* lines waiting to be sent */
    uint64_t before; /* lines read before this request */
    bool is_over;    /* the input has ended */
    uint64_t written, deleted, failed;
    enum err first; /* the first failed line; already reported */
};

static void report_line(struct import_job *l, uint64_t number, enum err e,
                        struct errmsg *em)
{
    err_wrap(em, "docs import %s: %s %" PRIu64, l->doc,
             l->forms.is_list ? "entry" : "line", number);
    cli_complain(e, em);
    l->failed++;
    if (l->first == ERR_OK)
        l->first = e;
}

/* An http_read_fn that returns the input with one object per line. */
static enum err read_input(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct import_job *l = arg;
    enum err e = ERR_OK;

    while (e == ERR_OK) {
        *len_out =
            json_lines_convert(&l->forms, &l->unread, l->is_read, out, cap);
        if (*len_out > 0 || l->is_read)
            break;
        l->unread.ptr = l->raw;
        e = infile_read(&l->in, l->raw, sizeof l->raw, &l->unread.len);
        l->is_read = l->unread.len == 0;
    }
    return e;
}

/* ---- short values: many in one request ---- */

static enum err add_base64_field(struct buf *text, const char *name,
                                 const struct buf *bytes)
{
    enum err e = buf_printf(text, "\"%s\":\"", name);

    if (e == ERR_OK)
        e = base64_stream_all((struct slice){bytes->ptr, bytes->len}, text);
    return e != ERR_OK ? e : buf_add_u8(text, '"');
}

/* Append one line in the node's format. Every input line produces a line, if
 * necessary an empty one, so that the node reports the right line numbers. */
static enum err add_line(struct import_job *l)
{
    bool is_prefix = l->is_prefix || l->line.is_prefix;
    enum err e = buf_printf(&l->text, "{");

    if (e == ERR_OK)
        e = add_base64_field(&l->text, "key_b64", &l->line.key);
    if (e == ERR_OK && l->line.is_delete)
        e = buf_printf(&l->text, ",\"delete\":true");
    else if (e == ERR_OK)
        e = buf_printf(&l->text, ",");
    if (e == ERR_OK && !l->line.is_delete)
        e = add_base64_field(&l->text, "value_b64", &l->line.value);
    return e != ERR_OK ? e
                       : buf_printf(&l->text, "%s}\n",
                                    is_prefix ? ",\"prefix\":true" : "");
}

static bool has_empty_prefix(const struct import_job *l)
{
    return !l->line.is_empty && l->line.key.len == 0 &&
           (l->is_prefix || l->line.is_prefix);
}

/* Append the next line to `text`. A long line stays in `line` instead. */
static enum err next_line(struct import_job *l)
{
    struct errmsg em = {0};
    enum err e = doc_lines_next(&l->lines, &l->line, &em);

    if (e == ERR_NOT_FOUND) {
        l->is_over = true;
        return ERR_OK;
    }
    if (e == ERR_OK && has_empty_prefix(l) && !l->may_delete_all)
        e = doc_refuse_empty_prefix(&em);
    if (e == ERR_PARSE || e == ERR_INVALID)
        report_line(l, l->lines.number, e, &em);
    else if (e != ERR_OK)
        return e;
    else if (l->line.is_long)
        return ERR_OK;
    else if (!l->line.is_empty)
        return add_line(l);
    return buf_printf(&l->text, "\n");
}

/* An http_read_fn that returns lines until a long value or the end of the
 * input. */
static enum err read_lines(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct import_job *l = arg;
    enum err e = ERR_OK;
    size_t len;

    while (e == ERR_OK && l->text.len == 0 && !l->is_over && !l->line.is_long)
        e = next_line(l);
    len = l->text.len < cap ? l->text.len : cap;
    if (len > 0)
        memcpy(out, l->text.ptr, len);
    buf_drop_front(&l->text, len);
    *len_out = len;
    return e;
}

/* Report the lines that the node refused. */
static void report_lines(struct import_job *l, const json_t *v)
{
    const json_t *list = json_object_get(v, "errors"), *one;
    uint64_t failed = api_u64(v, "failed", 0);
    size_t i;

    json_array_foreach(list, i, one)
    {
        struct errmsg em = {0};

        err_set(&em, "%s", api_str(one, "detail"));
        report_line(l, l->before + api_u64(one, "line", 0), ERR_REFUSED, &em);
    }
    if (failed > json_array_size(list))
        l->failed += failed - json_array_size(list);
}

static enum err check_response(struct import_job *l,
                               const struct http_reply *reply,
                               struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = api_parse(reply, &v, em);
    bool is_complete = reply->status == 200 ||
                       strcmp(api_str(v, "code"), "doc_lines_failed") == 0;

    l->written += api_u64(v, "written", 0);
    l->deleted += api_u64(v, "deleted", 0);
    if (e == ERR_OK)
        report_lines(l, v);
    if (e == ERR_OK && !is_complete) {
        e = api_problem(reply, em);
        if (json_object_get(v, "lines") != NULL)
            err_wrap(em, "after line %" PRIu64,
                     l->before + api_u64(v, "lines", 0));
    }
    return e;
}

static enum err send_short(struct import_job *l, struct errmsg *em)
{
    struct http_request rq = {.method = "POST",
                              .read = read_lines,
                              .size = HTTP_SIZE_UNKNOWN,
                              .arg = l};
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    enum err e;

    doc_path(&p, l->doc, "/entries");
    path_query(&p, "author", l->author);
    rq.path = path_text(&p);
    e = http_send(l->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = check_response(l, &reply, em);
    return e;
}

/* ---- a long value: a request of its own ---- */

/* An http_read_fn that returns the buffered start of the value, then the
 * rest. */
static enum err read_value(void *arg, void *out, size_t cap, size_t *len_out)
{
    struct import_job *l = arg;
    struct buf *head = &l->line.value;
    size_t len = head->len < cap ? head->len : cap;

    if (len == 0)
        return doc_lines_more(&l->lines, out, cap, len_out, l->em);
    memcpy(out, head->ptr, len);
    buf_drop_front(head, len);
    *len_out = len;
    return ERR_OK;
}

static enum err skip_value(struct import_job *l)
{
    uint8_t bytes[4096];
    struct errmsg ignored = {0};
    size_t len = 1;
    enum err e = ERR_OK;

    while (len > 0 && e == ERR_OK)
        e = doc_lines_more(&l->lines, bytes, sizeof bytes, &len, &ignored);
    return e == ERR_PARSE ? ERR_OK : e;
}

static enum err put_value(struct import_job *l, struct errmsg *em)
{
    struct http_request rq = {.method = "PUT",
                              .read = read_value,
                              .size = HTTP_SIZE_UNKNOWN,
                              .arg = l};
    reply_auto_t reply = {0};
    path_auto_t p = {0};
    enum err e;

    l->em = em;
    doc_entry_path(&p, l->doc,
                   (struct slice){l->line.key.ptr, l->line.key.len});
    path_query(&p, "author", l->author);
    path_query(&p, "prefix", l->is_prefix || l->line.is_prefix ? "true" : NULL);
    rq.path = path_text(&p);
    e = http_send(l->c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    return e;
}

/* Returns whether the error affects only the current line. */
static bool is_line_error(enum err e)
{
    return e == ERR_PARSE || e == ERR_CONFLICT || e == ERR_REFUSED ||
           e == ERR_INVALID;
}

static enum err send_long(struct import_job *l, struct errmsg *em)
{
    struct errmsg why = {0};
    enum err e = put_value(l, &why);

    if (e == ERR_OK) {
        l->written++;
    } else if (is_line_error(e)) {
        report_line(l, l->lines.number, e, &why);
        e = skip_value(l);
    } else {
        err_set(em, "%s", why.text);
    }
    l->line.is_long = false;
    return e;
}

/* ---- the complete input ---- */

static enum err load_all(struct import_job *l, struct errmsg *em)
{
    struct buf start;
    enum err e;

    buf_init(&start, SIZE_MAX / 2);
    l->in.em = em;
    e = infile_read_text(&l->in, 0, &start, &l->is_read);
    l->unread = (struct slice){start.ptr, start.len};
    while (e == ERR_OK && !l->is_over) {
        l->before = l->lines.number;
        l->em = l->in.em = em;
        /* Read one line first, to avoid an empty request. */
        e = next_line(l);
        if (e == ERR_OK && l->text.len > 0)
            e = send_short(l, em);
        if (e == ERR_OK && l->line.is_long)
            e = send_long(l, em);
    }
    buf_clear(&start);
    if (e == ERR_OK && json_lines_is_open(&l->forms)) {
        struct errmsg why = {0};

        err_set(&why, "%s", ENTRY_LIST_OPEN);
        report_line(l, l->lines.number + 1, ERR_PARSE, &why);
    }
    return e;
}

static enum err report_totals(const struct import_job *l)
{
    json_auto_t *v = NULL;

    if (!l->c->json) {
        cli_note(l->c,
                 "%" PRIu64 " written, %" PRIu64 " deleted, %" PRIu64 " failed",
                 l->written, l->deleted, l->failed);
        return ERR_OK;
    }
    v = json_pack("{s:I, s:I, s:I}", "written", (json_int_t)l->written,
                  "deleted", (json_int_t)l->deleted, "failed",
                  (json_int_t)l->failed);
    return v != NULL ? cli_print_json(v) : ERR_NOMEM;
}

static enum err import(struct import_job *l, const char *from,
                       struct errmsg *em)
{
    enum err e = infile_open(&l->in, from, em);

    if (e != ERR_OK)
        err_wrap(em, "%s", from);
    doc_lines_init(&l->lines, read_input, l);
    doc_line_init(&l->line);
    buf_init(&l->text, 1024 * 1024);
    progress_start(&l->in.bar, e == ERR_OK && cli_shows_progress(l->c), from, 0,
                   l->in.size, clock_mono_ms());
    if (e == ERR_OK)
        e = load_all(l, em);
    progress_end(&l->in.bar);
    if (e == ERR_OK)
        e = report_totals(l);
    infile_close(&l->in);
    doc_line_clear(&l->line);
    buf_clear(&l->text);
    return e;
}

enum err cmd_docs_import(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *from = opts_arg(o, 1);
    struct import_job l = {.c = c,
                           .doc = opts_arg(o, 0),
                           .author = opts_value(o, "author"),
                           .is_prefix = opts_has(o, "prefix"),
                           .may_delete_all = opts_has(o, "all")};
    enum err e = import(&l, from != NULL ? from : "-", em);

    if (e == ERR_OK)
        return l.first;
    return cli_result(e, em, "docs import %s", l.doc);
}
