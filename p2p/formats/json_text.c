#include "formats/json_text.h"

#include <string.h>

#include "base/text.h"

static bool is_space(int c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static bool is_among(int c, const char *bytes)
{
    return c > 0 && strchr(bytes, c) != NULL;
}

/* ---- one value ---------------------------------------------------------------*/

/* Each state names the expected token. The states before SCAN_STRING allow white space. */
enum {
    SCAN_VALUE,
    SCAN_FIRST_VALUE,
    SCAN_NAME,
    SCAN_FIRST_NAME,
    SCAN_COLON,
    SCAN_AFTER,
    SCAN_STRING,
    SCAN_ESCAPE,
    SCAN_HEX,
    SCAN_WORD,
    SCAN_MINUS,
    SCAN_ZERO,
    SCAN_INTEGER,
    SCAN_POINT,
    SCAN_FRACTION,
    SCAN_E,
    SCAN_SIGN,
    SCAN_EXPONENT,
    SCAN_FAILED
};

static int close_container(struct json_scan *s, int c)
{
    if (c != ((s->objects & 1) != 0 ? '}' : ']'))
        return SCAN_FAILED;
    s->objects >>= 1;
    s->depth--;
    return SCAN_AFTER;
}

/* Returns SCAN_AFTER if the number ended before `c`. */
static int scan_number(int state, int c)
{
    bool is_digit = c >= '0' && c <= '9';

    if (state == SCAN_MINUS)
        return c == '0' ? SCAN_ZERO : is_digit ? SCAN_INTEGER : SCAN_FAILED;
    if (state == SCAN_POINT)
        return is_digit ? SCAN_FRACTION : SCAN_FAILED;
    if (state == SCAN_E && is_among(c, "+-"))
        return SCAN_SIGN;
    if (state == SCAN_E || state == SCAN_SIGN)
        return is_digit ? SCAN_EXPONENT : SCAN_FAILED;
    if (is_digit)
        return state == SCAN_ZERO ? SCAN_FAILED : state;
    if (c == '.')
        return state < SCAN_POINT ? SCAN_POINT : SCAN_FAILED;
    return is_among(c, "eE") && state != SCAN_EXPONENT ? SCAN_E : SCAN_AFTER;
}

static int begin_value(struct json_scan *s, int c)
{
    s->is_name = false;
    s->word = c == 't' ? "rue" : c == 'f' ? "alse" : c == 'n' ? "ull" : NULL;
    if (s->word != NULL)
        return SCAN_WORD;
    if (c == '"')
        return SCAN_STRING;
    if (c == '-')
        return SCAN_MINUS;
    if (!is_among(c, "{[") || s->depth == JSON_SCAN_DEPTH)
        return scan_number(SCAN_MINUS, c);
    s->objects = s->objects << 1 | (c == '{');
    s->depth++;
    return c == '{' ? SCAN_FIRST_NAME : SCAN_FIRST_VALUE;
}

static int scan_string(struct json_scan *s, int c)
{
    if (c >= 0x80) {
        s->held[s->count++] = (uint8_t)c;
        if (utf8_len(s->held, s->count) > 0)
            s->count = 0;
        return s->count < sizeof s->held ? SCAN_STRING : SCAN_FAILED;
    }
    if (c < ' ' || s->count > 0)
        return SCAN_FAILED;
    if (c == '"')
        return s->is_name ? SCAN_COLON : SCAN_AFTER;
    return c == '\\' ? SCAN_ESCAPE : SCAN_STRING;
}

static int scan_token(struct json_scan *s, int c)
{
    switch (s->state) {
    case SCAN_VALUE:
        return begin_value(s, c);
    case SCAN_FIRST_VALUE:
        return c == ']' ? close_container(s, c) : begin_value(s, c);
    case SCAN_NAME:
    case SCAN_FIRST_NAME:
        s->is_name = true;
        if (c == '"')
            return SCAN_STRING;
        return s->state == SCAN_NAME ? SCAN_FAILED : close_container(s, c);
    case SCAN_COLON:
        return c == ':' ? SCAN_VALUE : SCAN_FAILED;
    case SCAN_AFTER:
        if (c != ',')
            return close_container(s, c);
        return (s->objects & 1) != 0 ? SCAN_NAME : SCAN_VALUE;
    case SCAN_STRING:
        return scan_string(s, c);
    case SCAN_ESCAPE:
        if (c == 'u')
            return SCAN_HEX;
        return is_among(c, "\"\\/bfnrt") ? SCAN_STRING : SCAN_FAILED;
    case SCAN_HEX:
        s->count = (s->count + 1) % 4;
        if (!is_among(c, "0123456789abcdefABCDEF"))
            return SCAN_FAILED;
        return s->count == 0 ? SCAN_STRING : SCAN_HEX;
    case SCAN_WORD:
        if (c != *s->word++)
            return SCAN_FAILED;
        return *s->word == '\0' ? SCAN_AFTER : SCAN_WORD;
    default:
        return SCAN_FAILED;
    }
}

enum json_step json_scan_byte(struct json_scan *s, int c)
{
    if (s->state >= SCAN_MINUS && s->state < SCAN_FAILED) {
        s->state = scan_number(s->state, c);
        if (s->state != SCAN_AFTER)
            return s->state == SCAN_FAILED ? JSON_STEP_INVALID : JSON_STEP_KEEP;
    }
    if (s->state == SCAN_AFTER && s->depth == 0)
        return JSON_STEP_END;
    if (s->state < SCAN_STRING && is_space(c))
        return JSON_STEP_SPACE;
    s->state = scan_token(s, c);
    return s->state == SCAN_FAILED ? JSON_STEP_INVALID : JSON_STEP_KEEP;
}

/* ---- many objects ------------------------------------------------------------*/

enum {
    PLACE_HEAD,    /* the bytes that tell the encoding */
    PLACE_START,   /* where a list may begin */
    PLACE_ROW,     /* objects in a row, up to the end of the input */
    PLACE_LIST,    /* between two elements */
    PLACE_ELEMENT, /* of a list */
    PLACE_TRAILER  /* the members of a page after its list */
};

/* The result of a step is a byte to write, or one of these. */
enum { DROP = -1, AGAIN = -2 /* the byte was not consumed */ };

static const char page_start[] = "{\"items\":[";
#define PAGE_NAME_BEGIN 2 /* white space is significant between these */
#define PAGE_NAME_END 7

/* Follow the strings and the nesting. */
static void track_byte(struct json_lines *j, uint8_t c)
{
    if (j->is_escaped)
        j->is_escaped = false;
    else if (c == '"')
        j->is_in_string = !j->is_in_string;
    else if (j->is_in_string)
        j->is_escaped = c == '\\';
    else if (c == '{' || (c == '[' && (j->depth > 0 || j->place != PLACE_ROW)))
        j->depth++;
    else if ((c == '}' || c == ']') && j->depth > 0)
        j->depth--;
    if (!j->is_in_string && !is_space(c))
        j->last = c;
}

static void end_object(struct json_lines *j, uint64_t line_breaks)
{
    j->owed = line_breaks;
    j->deferred = j->depth = 0;
    j->is_in_string = j->is_escaped = j->is_line_start = false;
}

static int step_start(struct json_lines *j, uint8_t c)
{
    if (is_space(c) &&
        (j->matched < PAGE_NAME_BEGIN || j->matched > PAGE_NAME_END)) {
        j->deferred += c == '\n' && j->matched > 0;
        j->blank += c == '\n' && j->matched == 0 && !j->is_list;
        return DROP;
    }
    if (c == '[' && (j->matched == 0 || page_start[j->matched] == '[')) {
        j->is_list = true;
        j->is_page = j->matched > 0;
        j->matched = j->deferred = j->blank = 0;
        j->place = PLACE_LIST;
        return DROP;
    }
    if (c == (uint8_t)page_start[j->matched]) {
        j->matched++;
        return DROP;
    }
    j->owed = j->blank;
    j->is_line_start = j->deferred > 0 && j->matched == 1;
    j->place = PLACE_ROW;
    return AGAIN;
}

static int step_row(struct json_lines *j, uint8_t c)
{
    if (c == '\n' && (j->depth == 0 || j->is_in_string)) {
        end_object(j, j->deferred + 1);
        return DROP;
    }
    if (c == '\n') {
        j->deferred++;
        j->is_line_start = true;
        j->is_indented = false;
        return ' ';
    }
    if (j->is_line_start && is_space(c)) {
        j->is_indented = true;
        return DROP;
    }
    if (j->is_line_start && c == '{' &&
        (!j->is_indented || (j->depth == 1 && j->last != ':'))) {
        end_object(j, j->deferred);
        return AGAIN;
    }
    j->is_line_start = false;
    track_byte(j, c);
    return c;
}

static int step_list(struct json_lines *j, uint8_t c)
{
    if (is_space(c) || c == ',')
        return DROP;
    if (c != ']') {
        j->place = PLACE_ELEMENT;
        return AGAIN;
    }
    j->place = j->is_page ? PLACE_TRAILER : PLACE_START;
    j->depth = j->is_page;
    return DROP;
}

static int step_element(struct json_lines *j, uint8_t c)
{
    bool is_after = j->depth == 0 && !j->is_in_string && is_among(c, ",]\n");
    bool was_open = j->depth > 0;

    if (c == '\n' && !is_after) {
        /* No string can span lines. The tab makes the reader refuse this one. */
        j->is_in_string = j->is_escaped = false;
        j->is_line_start = true;
        return '\t';
    }
    if (j->is_line_start && is_space(c))
        return DROP;
    j->is_line_start = false;
    if (!is_after)
        track_byte(j, c);
    if (is_after || (was_open && j->depth == 0)) {
        end_object(j, 1);
        j->place = PLACE_LIST;
    }
    return is_after ? AGAIN : c;
}

static int step_byte(struct json_lines *j, uint8_t c)
{
    switch (j->place) {
    case PLACE_START:
        return step_start(j, c);
    case PLACE_ROW:
        return step_row(j, c);
    case PLACE_LIST:
        return step_list(j, c);
    case PLACE_ELEMENT:
        return step_element(j, c);
    default:
        track_byte(j, c);
        if (j->depth == 0)
            j->place = PLACE_START;
        return DROP;
    }
}

static void read_head(struct json_lines *j, struct slice *in, bool is_last)
{
    for (; j->head_len < sizeof j->head && in->len > 0; in->len--)
        j->head[j->head_len++] = *in->ptr++;
    if (j->head_len < sizeof j->head && !is_last)
        return;
    if (j->head_len == 3 && memcmp(j->head, "\xef\xbb\xbf", 3) == 0)
        j->head_at = 3;
    j->place = PLACE_START;
}

/* Write what is held back at the end of the input. Returns false if there is nothing. */
static bool flush_held(struct json_lines *j)
{
    if (j->place == PLACE_START) {
        j->owed = j->blank;
        j->place = PLACE_ROW;
        return true;
    }
    j->owed = j->deferred;
    j->deferred = 0;
    return j->owed > 0;
}

/* Copy the bytes of a string that change no state. Most of the input is of this kind. */
static size_t copy_plain(const struct json_lines *j, struct slice *in,
                         uint8_t *out, size_t cap)
{
    size_t len = 0, max = in->len < cap ? in->len : cap;

    if (!j->is_in_string || j->is_escaped || j->place == PLACE_TRAILER)
        return 0;
    while (len < max && in->ptr[len] != '"' && in->ptr[len] != '\\' &&
           in->ptr[len] != '\n')
        len++;
    memcpy(out, in->ptr, len);
    in->ptr += len;
    in->len -= len;
    return len;
}

size_t json_lines_convert(struct json_lines *j, struct slice *in, bool is_last,
                          uint8_t *out, size_t cap)
{
    size_t len = 0;

    if (j->place == PLACE_HEAD)
        read_head(j, in, is_last);
    while (len < cap && j->place != PLACE_HEAD) {
        int c = DROP;
        size_t plain;

        if (j->owed > 0) {
            j->owed--;
            c = '\n';
        } else if (j->place == PLACE_ROW && j->replayed < j->matched) {
            c = (uint8_t)page_start[j->replayed++];
            track_byte(j, (uint8_t)c);
        } else if (j->head_at < j->head_len) {
            c = step_byte(j, j->head[j->head_at]);
            j->head_at += c != AGAIN;
        } else if (in->len == 0) {
            if (!is_last || !flush_held(j))
                break;
        } else if ((plain = copy_plain(j, in, out + len, cap - len)) > 0) {
            len += plain;
        } else if ((c = step_byte(j, *in->ptr)) != AGAIN) {
            in->ptr++;
            in->len--;
        }
        if (c >= 0)
            out[len++] = (uint8_t)c;
    }
    return len;
}

bool json_lines_is_open(const struct json_lines *j)
{
    return j->place > PLACE_ROW;
}
