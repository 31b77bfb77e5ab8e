#include "server/forward/forward_parse.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/units.h"
#include "server/forward/forward_wire.h"

#define CHUNK_DIGITS_MAX 15

void forward_parser_init(struct forward_parser *p, forward_output_fn *output,
                         void *arg)
{
    *p = (struct forward_parser){.output = output, .arg = arg};
    buf_init(&p->text, FORWARD_HEAD_MAX);
}

void forward_parser_clear(struct forward_parser *p)
{
    buf_clear(&p->text);
}

/* ---- the head -------------------------------------------------------------*/

/* Returns 0 unless the line is like "HTTP/1.1 200 OK". */
static unsigned read_status(const char *line)
{
    if (strncmp(line, "HTTP/1.", 7) != 0 || !isdigit((uint8_t)line[7]) ||
        line[8] != ' ' || strspn(line + 9, "0123456789") != 3 ||
        (line[12] != ' ' && line[12] != '\0'))
        return 0;
    return (unsigned)strtoul(line + 9, NULL, 10);
}

/* Read "Name: value", and overwrite its separators. Returns false if the line is malformed, or
 * makes the end of the body uncertain. */
static bool read_field(char *line, const char *connection,
                       struct forward_reply *r, bool *is_chunked)
{
    struct slice name = {(const uint8_t *)line, strcspn(line, ": \t")};
    char *value = line + name.len;
    unsigned field = forward_field_number(line, name.len);
    uint64_t size;
    size_t len;

    if (*value != ':')
        return false;
    *value++ = '\0';
    value += strspn(value, " \t");
    len = strlen(value);
    while (len > 0 && isblank((uint8_t)value[len - 1]))
        value[--len] = '\0';
    if (field != 0)
        r->fields.at[field] = (struct slice){(const uint8_t *)value, len};
    /* The service has acted, so too many custom fields must not cost the response. */
    (void)forward_add_custom(
        &r->fields,
        (struct forward_custom){name, {(const uint8_t *)value, len}},
        connection);
    if (strcasecmp(line, "Transfer-Encoding") == 0) {
        *is_chunked = true;
        return strcasecmp(value, "chunked") == 0;
    }
    if (strcasecmp(line, "Content-Length") != 0)
        return true;
    if (!units_parse_count(value, &size) || size > INT64_MAX ||
        (r->size != FORWARD_SIZE_UNKNOWN && r->size != size))
        return false;
    r->size = size;
    return true;
}

static enum err output_head(struct forward_parser *p,
                            const struct forward_reply *r)
{
    struct buf out;
    enum err e;

    buf_init(&out, FORWARD_HEAD_MAX + 8);
    e = forward_write_reply(&out, r);
    if (e == ERR_OK)
        e = p->output(out.ptr, out.len, p->arg);
    buf_clear(&out);
    return e;
}

/* Returns the value of the field Connection, or NULL. */
static const char *find_connection(const char *line)
{
    static const char name[] = "Connection:";

    for (; *line != '\0'; line += strlen(line) + 1)
        if (strncasecmp(line, name, strlen(name)) == 0)
            return line + strlen(name);
    return NULL;
}

/* Each line of the head ends with a NUL, and the last line is empty. */
static enum forward_parse_state read_head(struct forward_parser *p)
{
    char *line = (char *)p->text.ptr, *next;
    struct forward_reply r = {.status = read_status(line),
                              .size = FORWARD_SIZE_UNKNOWN};
    const char *connection = find_connection(line);
    bool is_chunked = false;

    if (r.status < 100 || r.status == 101)
        return RESPONSE_INVALID;
    if (r.status < 200)
        return RESPONSE_HEAD;
    for (line += strlen(line) + 1; *line != '\0'; line = next) {
        next = line + strlen(line) + 1;
        if (!read_field(line, connection, &r, &is_chunked))
            return RESPONSE_INVALID;
    }
    if (is_chunked)
        r.size = FORWARD_SIZE_UNKNOWN;
    if (output_head(p, &r) != ERR_OK)
        return RESPONSE_INVALID;
    p->left = r.size;
    if (p->is_head || r.status == 204 || r.status == 304 || r.size == 0)
        return RESPONSE_COMPLETE;
    return is_chunked ? RESPONSE_CHUNK_SIZE : RESPONSE_BYTES;
}

/* ---- the body -------------------------------------------------------------*/

/* An extension may follow the size. */
static enum forward_parse_state read_chunk_size(struct forward_parser *p,
                                                const char *line)
{
    size_t digits = strspn(line, "0123456789abcdefABCDEF");
    char next = line[digits + strspn(line + digits, " \t")];

    if (digits == 0 || digits > CHUNK_DIGITS_MAX ||
        (next != '\0' && next != ';'))
        return RESPONSE_INVALID;
    p->left = strtoull(line, NULL, 16);
    return p->left > 0 ? RESPONSE_CHUNK : RESPONSE_TRAILER;
}

/* Returns the number of bytes that belong to the body. */
static size_t feed_body(struct forward_parser *p, const uint8_t *bytes,
                        size_t len)
{
    if (len > p->left)
        len = (size_t)p->left;
    if (p->left != FORWARD_SIZE_UNKNOWN)
        p->left -= len;
    p->overhead = 0;
    if (p->output(bytes, len, p->arg) != ERR_OK)
        p->state = RESPONSE_INVALID;
    else if (p->left == 0 && p->state == RESPONSE_CHUNK)
        p->state = RESPONSE_CHUNK_END;
    else if (p->left == 0)
        p->state = RESPONSE_COMPLETE;
    return len;
}

/* ---- lines ----------------------------------------------------------------*/

static void end_line(struct forward_parser *p)
{
    const char *line = (const char *)p->text.ptr + p->line;

    if (p->state == RESPONSE_HEAD && *line != '\0') {
        p->line = p->text.len;
        return;
    }
    if (p->state == RESPONSE_HEAD)
        p->state = read_head(p);
    else if (p->state == RESPONSE_CHUNK_SIZE)
        p->state = read_chunk_size(p, line);
    else if (p->state == RESPONSE_CHUNK_END)
        p->state = *line == '\0' ? RESPONSE_CHUNK_SIZE : RESPONSE_INVALID;
    else if (*line == '\0')
        p->state = RESPONSE_COMPLETE;
    p->text.len = p->line = 0;
}

/* A line may end with a bare line feed, which shell scripts tend to write. */
static void feed_line(struct forward_parser *p, uint8_t byte)
{
    struct buf *t = &p->text;

    if (byte == '\n' && t->len > p->line && t->ptr[t->len - 1] == '\r')
        t->len--;
    if (byte == '\0' || ++p->overhead > FORWARD_HEAD_MAX ||
        buf_add_u8(t, byte == '\n' ? '\0' : byte) != ERR_OK)
        p->state = RESPONSE_INVALID;
    else if (byte == '\n')
        end_line(p);
}

void forward_parser_feed(struct forward_parser *p, const uint8_t *bytes,
                         size_t len)
{
    while (len > 0 && p->state < RESPONSE_COMPLETE) {
        size_t used = 1;

        if (p->state == RESPONSE_BYTES || p->state == RESPONSE_CHUNK)
            used = feed_body(p, bytes, len);
        else
            feed_line(p, *bytes);
        bytes += used;
        len -= used;
    }
}

void forward_parser_end(struct forward_parser *p)
{
    if (p->state == RESPONSE_BYTES && p->left == FORWARD_SIZE_UNKNOWN)
        p->state = RESPONSE_COMPLETE;
    else if (p->state != RESPONSE_COMPLETE)
        p->state = RESPONSE_INVALID;
}
