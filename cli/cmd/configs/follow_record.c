#include "cli/cmd/configs/follow_record.h"

#include <string.h>

#include "base/text.h"
#include "cli/client/api.h"
#include "cli/cmd/configs/follow_inventory.h"

static struct follow_revision read_identity(const json_t *v)
{
    struct follow_revision r = {.number = (int64_t)api_u64(v, "revision", 0)};

    if (hash_parse(api_str(v, "hash"), &r.hash) != ERR_OK)
        r.hash = (struct hash){0};
    return r;
}

json_t *record_fallback(const json_t *record)
{
    return json_object_get(json_object_get(record, "trial"), "fallback");
}

const char *record_reason(const json_t *record)
{
    return api_str(json_object_get(record, "blame"), "reason");
}

struct follow_content record_content(const json_t *record)
{
    const json_t *trial = json_object_get(record, "trial");
    const json_t *blame = json_object_get(record, "blame");
    const json_t *proven = json_object_get(blame, "proven");
    struct follow_content c = {
        .revision = read_identity(record),
        .is_on_trial = trial != NULL,
        .settle_ms = api_u64(trial, "settle_s", 0) * 1000,
        .fallback = read_identity(record_fallback(record)),
        .blamed = {(int64_t)api_u64(record, "returned_from", 0),
                   read_identity(blame).hash},
        .blamed_attempt = (int64_t)api_u64(blame, "attempt", 0),
        .proof = proven == NULL         ? FOLLOW_UNDECIDED
                 : json_is_true(proven) ? FOLLOW_PROVEN
                                        : FOLLOW_UNPROVEN,
        .returns = (unsigned)api_u64(record, "returns", 0)};

    c.previous =
        (int64_t)api_u64(trial, "previous", (uint64_t)c.fallback.number);
    return c;
}

json_t *record_as_fallback(const json_t *record)
{
    bool is_folder = inventory_is_folder(json_object_get(record, "files"));

    return json_pack("{s:O?, s:s, s:s, s:O?, s:O?}", "revision",
                     json_object_get(record, "revision"), "hash",
                     api_str(record, "hash"), "kind",
                     is_folder ? "folder" : "file", "mode",
                     json_object_get(record, "mode"), "signed",
                     json_object_get(record, "signed"));
}

static json_t *pack_blame(const struct follow_content *c, const char *reason)
{
    char hash[HASH_TEXT_SIZE], text[ERRMSG_MAX];

    hash_format(&c->blamed.hash, hash);
    utf8_copy_text(text, sizeof text, reason, strlen(reason));
    return json_pack("{s:s, s:I, s:s, s:o*}", "hash", hash, "attempt",
                     (json_int_t)c->blamed_attempt, "reason", text, "proven",
                     c->proof == FOLLOW_UNDECIDED
                         ? NULL
                         : json_boolean(c->proof == FOLLOW_PROVEN));
}

enum err record_update(json_t *record, const struct follow_content *c,
                       json_t *fallback, const char *reason)
{
    json_t *fields =
        json_pack("{s:I, s:i, s:{s:I, s:I, s:O*}, s:I, s:o}", "revision",
                  (json_int_t)c->revision.number, "returns", (int)c->returns,
                  "trial", "settle_s", (json_int_t)(c->settle_ms / 1000),
                  "previous", (json_int_t)c->previous, "fallback",
                  c->fallback.number > 0 ? fallback : NULL, "returned_from",
                  (json_int_t)c->blamed.number, "blame", pack_blame(c, reason));

    if (json_object_update_new(record, fields) != 0)
        return ERR_NOMEM;
    if (!c->is_on_trial)
        json_object_del(record, "trial");
    if (c->blamed.number == 0) {
        json_object_del(record, "returned_from");
        json_object_del(record, "blame");
    }
    return ERR_OK;
}
