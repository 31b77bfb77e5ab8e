#include "server/logs/log_wire.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/escape.h"
#include "base/moment.h"
#include "base/text.h"

/* ---- a line -------------------------------------------------------------*/

#define LIFECYCLE ",\"lifecycle\":true"

size_t log_entry_encode(const struct log_entry *e,
                        char out[static LINE_FILE_LINE_MAX])
{
    struct slice tail =
        slice_of_string(e->is_lifecycle ? "\"" LIFECYCLE "}\n" : "\"}\n");
    struct slice text = slice_of_string(e->text);
    char time[CLOCK_RFC3339_SIZE];
    size_t len;

    clock_rfc3339(e->wall_ms, time);
    len =
        (size_t)snprintf(out, LINE_FILE_LINE_MAX,
                         "{\"id\":%" PRIu64 ",\"time\":\"%s\",\"level\":\"%s\","
                         "\"subject\":\"%s\",\"text\":\"",
                         e->number, time, log_level_name(e->level),
                         log_subject_name(e->subject));
    len += escape_text(ESCAPE_JSON, &text, out + len,
                       LINE_FILE_LINE_MAX - tail.len - len);
    memcpy(out + len, tail.ptr, tail.len);
    return len + tail.len;
}

/* Undo the escape after a backslash, as escape_text() writes it. Returns 0 for any other. */
static unsigned read_escape(struct cursor *c)
{
    char digits[5] = "";
    uint8_t first = 0;

    if (cursor_u8(c, &first) && (first == '"' || first == '\\'))
        return first;
    if (first != 'u' || !cursor_bytes(c, digits, 4) ||
        strspn(digits, "0123456789abcdef") != 4)
        return 0;
    return (unsigned)strtoul(digits, NULL, 16);
}

/* Read a string member. `head` is all that precedes its value. A search in the file reads every
 * line, and a general JSON parser would take ten times as long. */
static bool read_member(struct cursor *c, const char *head, char *out,
                        size_t size)
{
    struct slice found;
    size_t len = 0;
    uint8_t byte;

    if (!cursor_slice(c, strlen(head), &found) ||
        memcmp(found.ptr, head, found.len) != 0)
        return false;
    while (cursor_u8(c, &byte) && byte != '"') {
        unsigned code = byte == '\\' ? read_escape(c) : byte;
        bool is_c1 = byte == '\\' && code >= 0x80;

        if (code == 0 || (is_c1 && code >= 0xa0) || len + is_c1 + 1 >= size)
            return false;
        if (is_c1)
            out[len++] = '\xc2';
        out[len++] = (char)code;
    }
    out[len] = '\0';
    return !c->failed;
}

bool log_entry_decode(struct slice line, enum log_level min_level,
                      struct log_entry *out)
{
    char time[CLOCK_RFC3339_SIZE], level[8], subject[32];
    const uint8_t *comma;
    struct moment moment;
    struct slice mark;
    struct cursor c;

    out->index = 0;
    out->number = line_id(line);
    comma = out->number != 0 ? memchr(line.ptr, ',', line.len) : NULL;
    if (comma == NULL)
        return false;
    cursor_init(&c, comma, line.len - (size_t)(comma - line.ptr));
    if (!read_member(&c, ",\"time\":\"", time, sizeof time) ||
        !read_member(&c, ",\"level\":\"", level, sizeof level))
        return false;
    out->level = min_level;
    while (out->level < LOG_OFF &&
           strcmp(level, log_level_name(out->level)) != 0)
        out->level++;
    if (out->level == LOG_OFF || !moment_parse(time, &moment) ||
        !read_member(&c, ",\"subject\":\"", subject, sizeof subject))
        return false;
    out->wall_ms = moment_ms(moment);
    out->subject = LOG_BASE;
    while (out->subject < LOG_SUBJECT_COUNT &&
           strcmp(subject, log_subject_name(out->subject)) != 0)
        out->subject++;
    if (!read_member(&c, ",\"text\":\"", out->text, sizeof out->text))
        return false;
    out->is_lifecycle = cursor_slice(&c, strlen(LIFECYCLE), &mark) &&
                        memcmp(mark.ptr, LIFECYCLE, mark.len) == 0;
    return true;
}

/* ---- a message ----------------------------------------------------------*/

enum err log_message_write(struct buf *out, const struct log_message *m)
{
    enum err e = buf_add_u8(out, (uint8_t)m->type);

    if (e == ERR_OK)
        e = buf_add(out, m->id.b, sizeof m->id.b);
    if (e == ERR_OK)
        e = buf_add_sized(out, m->text, strlen(m->text));
    for (size_t i = 0; i < LOG_KINDS && e == ERR_OK; i++)
        e = buf_add_sized(out, m->lines[i].ptr, m->lines[i].len);
    return e;
}

static bool are_lines(struct slice in)
{
    struct slice line;

    while (line_next(&in, &line))
        if (line_id(line) == 0)
            return false;
    return in.len == 0;
}

bool log_message_read(struct slice in, struct log_message *out)
{
    struct slice text;
    struct cursor c;
    uint8_t type;

    cursor_init(&c, in.ptr, in.len);
    if (!cursor_u8(&c, &type) || type < LOG_MSG_SHIP || type > LOG_MSG_FAILED ||
        !cursor_bytes(&c, out->id.b, sizeof out->id.b) ||
        !cursor_sized(&c, sizeof out->text - 1, &text))
        return false;
    out->type = (enum log_message_type)type;
    utf8_copy_text(out->text, sizeof out->text, text.ptr, text.len);
    for (size_t i = 0; i < LOG_KINDS; i++)
        if (!cursor_sized(
                &c, type == LOG_MSG_SHIP ? LOG_BATCH_BYTES : LOG_HELD_BYTES,
                &out->lines[i]) ||
            !are_lines(out->lines[i]))
            return false;
    return true;
}
