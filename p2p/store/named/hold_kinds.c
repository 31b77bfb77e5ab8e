#include "store/named/hold_kinds.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

const struct hold_kind_row hold_kinds[HOLD_KIND_COUNT] = {
#define HOLD_KIND_ROW(name, text, blocks, reason, prefix, is_reserved, drain,  \
                      scope, release)                                          \
    {text,        reason,        prefix, BLOCKS_##blocks,                      \
     is_reserved, DRAIN_##drain, release},
    HOLD_KINDS(HOLD_KIND_ROW)
#undef HOLD_KIND_ROW
};

static const char *const slots[HOLD_SLOTS] = {":current", ":previous",
                                              ":preload"};

struct store_tag hold_make_tag(enum hold_kind kind, const char *name,
                               const char *part, enum hold_slot slot)
{
    struct store_tag tag = {0};

    snprintf(tag.name, sizeof tag.name, "%s%s:%s%s", hold_kinds[kind].prefix,
             name, part, kind == HOLD_ROLLOUT ? slots[slot] : "");
    return tag;
}

bool hold_part_is_valid(const char *text)
{
    size_t len = strlen(text);

    return len > 0 && len <= HOLD_PART_MAX &&
           isalnum((unsigned char)text[0]) != 0 &&
           strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                        "0123456789._-+~") == len;
}

static bool read_name(const char **text, char out[static HOLD_PART_SIZE])
{
    size_t len = strcspn(*text, ":");

    snprintf(out, HOLD_PART_SIZE, "%.*s", (int)len, *text);
    *text += len;
    return len <= HOLD_PART_MAX && hold_part_is_valid(out);
}

static bool read_subject(enum hold_kind kind, const char *text,
                         struct hold_subject *s)
{
    char canonical[HASH_TEXT_SIZE];
    struct hash hash;

    if (!read_name(&text, s->name) || *text++ != ':')
        return false;
    if (kind == HOLD_CONFIGURATION) {
        if (hash_parse(text, &hash) != ERR_OK)
            return false;
        hash_format(&hash, canonical);
        return strcmp(text, canonical) == 0;
    }
    if (!read_name(&text, s->version))
        return false;
    while (s->slot < HOLD_SLOTS && strcmp(text, slots[s->slot]) != 0)
        s->slot++;
    return kind == HOLD_ROLLOUT ? s->slot < HOLD_SLOTS : *text == '\0';
}

enum hold_kind hold_parse_tag(const char *tag, struct hold_subject *subject)
{
    for (enum hold_kind kind = 0; kind < HOLD_KIND_COUNT; kind++) {
        const char *prefix = hold_kinds[kind].prefix;
        struct hold_subject s = {0};

        if (prefix == NULL || strncmp(tag, prefix, strlen(prefix)) != 0 ||
            (kind != HOLD_BASE &&
             !read_subject(kind, tag + strlen(prefix), &s)))
            continue;
        if (subject != NULL)
            *subject = s;
        return kind;
    }
    return HOLD_TAG;
}

enum hold_kind hold_kind_of(const struct store_reason *r,
                            struct hold_subject *subject)
{
    *subject = (struct hold_subject){0};
    switch (r->kind) {
    case REASON_TAG:
        return hold_parse_tag(r->name, subject);
    case REASON_VALUE:
        return HOLD_DOCUMENT;
    case REASON_CACHED:
        return HOLD_CACHE;
    default:
        return r->is_sequence ? HOLD_FOLDER : HOLD_FILE;
    }
}

void hold_format_name(const struct store_reason *r,
                      const struct hold_subject *subject,
                      char out[static HOLD_NAME_SIZE])
{
    if (*subject->name != '\0')
        snprintf(out, HOLD_NAME_SIZE, "%.127s%s%.127s", subject->name,
                 *subject->version != '\0' ? ":" : "", subject->version);
    else if (*r->name != '\0')
        utf8_copy_text(out, HOLD_NAME_SIZE, r->name, strlen(r->name));
    else if (r->kind == REASON_VALUE)
        node_id_short(&r->doc, out);
    else
        hash_format_short(&r->hash, out);
}
