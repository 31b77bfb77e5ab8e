#include "trust/statement.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/moment.h"

#define NEVER "never"

const char *statement_kind_name(enum statement_kind kind)
{
    static const char *const names[] = {[STATEMENT_IMAGE] = "image",
                                        [STATEMENT_CHANNEL] = "channel",
                                        [STATEMENT_CONFIG] = "config"};

    return names[kind];
}

void statement_set(char *field, size_t size, const char *text)
{
    size_t len = strnlen(text, size);

    if (len == size)
        len = 0;
    memmove(field, text, len);
    field[len] = '\0';
}

/* A line break in a field would let two statements have the same text. */
static bool is_word(const char *text)
{
    for (const char *p = text; *p != '\0'; p++)
        if (*p <= ' ' || *p > '~')
            return false;
    return *text != '\0';
}

static bool is_valid(const struct statement *s)
{
    if (!is_word(s->name))
        return false;
    if (s->kind == STATEMENT_IMAGE)
        return is_word(s->version) && is_word(s->format);
    if (s->counter == 0 || s->counter > STATEMENT_COUNTER_MAX ||
        s->expires_s > STATEMENT_EXPIRY_MAX_S)
        return false;
    if (s->kind == STATEMENT_CHANNEL)
        return is_word(s->channel) && is_word(s->version);
    return s->mode <= 07777;
}

/* The lines between the name and the counter. */
static int format_content(const struct statement *s, char *out, size_t size)
{
    char hash[HASH_TEXT_SIZE];

    hash_format(&s->hash, hash);
    if (s->kind == STATEMENT_IMAGE)
        return snprintf(
            out, size, "version: %s\nhash: %s\nsize: %" PRIu64 "\nformat: %s\n",
            s->version, hash, s->size, s->format);
    if (s->kind == STATEMENT_CHANNEL)
        return snprintf(out, size, "channel: %s\nversion: %s\nhash: %s\n",
                        s->channel, s->version, hash);
    return snprintf(out, size, "hash: %s\nfile: %s\nmode: %04" PRIo32 "\n",
                    hash, s->is_file ? "yes" : "no", s->mode);
}

enum err statement_format(const struct statement *s,
                          char out[static STATEMENT_TEXT_SIZE])
{
    char cluster[HASH_TEXT_SIZE], expires[STATEMENT_EXPIRY_SIZE];
    size_t len;

    if (!is_valid(s))
        return ERR_INVALID;
    hash_format(&s->cluster, cluster);
    len =
        (size_t)snprintf(out, STATEMENT_TEXT_SIZE,
                         "firn statement 1\ncluster: %s\nkind: %s\nname: %s\n",
                         cluster, statement_kind_name(s->kind), s->name);
    len += (size_t)format_content(s, out + len, STATEMENT_TEXT_SIZE - len);
    if (s->kind != STATEMENT_IMAGE) {
        statement_format_expiry(s->expires_s, expires);
        len += (size_t)snprintf(out + len, STATEMENT_TEXT_SIZE - len,
                                "counter: %" PRIu64 "\nexpires: %s\n",
                                s->counter, expires);
    }
    assert(len < STATEMENT_TEXT_SIZE);
    return ERR_OK;
}

bool statement_is_expired(const struct statement *s, uint64_t wall_ms)
{
    return s->kind != STATEMENT_IMAGE && s->expires_s != 0 &&
           wall_ms / 1000 >= s->expires_s;
}

void statement_format_expiry(uint64_t expires_s,
                             char out[static STATEMENT_EXPIRY_SIZE])
{
    time_t s = (time_t)expires_s;
    struct tm tm;

    assert(expires_s <= STATEMENT_EXPIRY_MAX_S);
    if (expires_s == 0)
        memcpy(out, NEVER, sizeof NEVER);
    else
        strftime(out, STATEMENT_EXPIRY_SIZE, "%Y-%m-%dT%H:%M:%SZ",
                 gmtime_r(&s, &tm));
}

bool statement_parse_expiry(const char *text, uint64_t *out_s)
{
    char canonical[STATEMENT_EXPIRY_SIZE];
    struct moment m = {0};

    if (strcmp(text, NEVER) != 0 && (!moment_parse(text, &m) || m.s < 0 ||
                                     (uint64_t)m.s > STATEMENT_EXPIRY_MAX_S))
        return false;
    statement_format_expiry((uint64_t)m.s, canonical);
    if (strcmp(text, canonical) != 0)
        return false;
    *out_s = (uint64_t)m.s;
    return true;
}
