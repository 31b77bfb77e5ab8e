#include "images/channel_target.h"

#include <stdio.h>
#include <string.h>

#include "base/json_fields.h"

static bool parse_signature(const json_t *value, struct channel_target *out)
{
    const char *signature = stored_string(value, "signature");
    uint64_t key_id;

    out->counter =
        (uint64_t)json_integer_value(json_object_get(value, "counter"));
    snprintf(out->signature, sizeof out->signature, "%s", signature);
    return minisign_signature_id(signature, &key_id) == ERR_OK &&
           out->counter >= 1 && out->counter <= STATEMENT_COUNTER_MAX &&
           hash_parse(stored_string(value, "hash"), &out->hash) == ERR_OK &&
           statement_parse_expiry(stored_string(value, "expires"),
                                  &out->expires_s);
}

bool channel_target_parse(const json_t *value, struct channel_target *out)
{
    const char *version = stored_string(value, "version");
    const char *last_signed = stored_string(value, "last_signed");

    if (!image_name_is_valid(version))
        return false;
    *out = (struct channel_target){0};
    if (!parse_signature(value, out)) {
        *out = (struct channel_target){0};
        if (hash_parse(stored_string(value, "hash"), &out->hash) != ERR_OK)
            out->hash = (struct hash){0};
        if (image_name_is_valid(last_signed))
            memcpy(out->last_signed, last_signed, strlen(last_signed) + 1);
    }
    snprintf(out->version, sizeof out->version, "%s", version);
    return true;
}

char *channel_target_format(const struct channel_target *t)
{
    char hash[HASH_TEXT_SIZE], expires[STATEMENT_EXPIRY_SIZE], *text;
    json_t *value;

    hash_format(&t->hash, hash);
    statement_format_expiry(t->expires_s, expires);
    if (*t->signature == '\0')
        value = json_pack("{s:s, s:s*, s:s*}", "version", t->version, "hash",
                          hash_equal(&t->hash, &(struct hash){0}) ? NULL : hash,
                          "last_signed",
                          *t->last_signed != '\0' ? t->last_signed : NULL);
    else
        value = json_pack("{s:s, s:s, s:I, s:s, s:s}", "version", t->version,
                          "hash", hash, "counter", (json_int_t)t->counter,
                          "expires", expires, "signature", t->signature);
    text = json_dumps(value, JSON_COMPACT);
    json_decref(value);
    return text;
}

bool channel_target_equal(const struct channel_target *a,
                          const struct channel_target *b)
{
    return strcmp(a->version, b->version) == 0 && a->revision == b->revision &&
           strcmp(a->last_signed, b->last_signed) == 0 &&
           strcmp(a->signature, b->signature) == 0 &&
           hash_equal(&a->hash, &b->hash) && a->counter == b->counter &&
           a->expires_s == b->expires_s;
}

struct statement channel_target_statement(const char *name, const char *channel,
                                          const struct channel_target *t)
{
    struct statement s = {.kind = STATEMENT_CHANNEL,
                          .hash = t->hash,
                          .counter = t->counter,
                          .expires_s = t->expires_s};

    STATEMENT_SET(s.name, name);
    STATEMENT_SET(s.channel, channel);
    STATEMENT_SET(s.version, t->version);
    return s;
}
