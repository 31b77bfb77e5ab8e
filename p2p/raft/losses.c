#include "raft/losses.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/escape.h"
#include "base/minmax.h"
#include "base/text.h"

bool losses_is_lasting(const struct kv_entry *e)
{
    static const char *const patterns[] = {
        KV_OWN_PREFIX "channels/*/*", KV_OWN_PREFIX "configs/*",
        KV_OWN_PREFIX "rollouts/*/*", KV_OWN_PREFIX "labels/*"};
    char text[KV_KEY_MAX + 1];

    if (e->ttl_ms != 0)
        return false;
    if (!kv_is_own(e->key))
        return true;
    snprintf(text, sizeof text, "%.*s", (int)e->key.len,
             (const char *)e->key.ptr);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], text, FNM_PATHNAME) == 0)
            return true;
    return slice_has_prefix(e->key, slice_of_string(KV_OWN_PREFIX "settings/"));
}

/* ---- the common history ---------------------------------------------------*/

/* The record after `e`, or the first one if `e` is NULL. Returns NULL at the end. */
static const struct kv_entry *next_record(const struct kv *kv,
                                          const struct kv_entry *e)
{
    const struct slice prefix = slice_of_string(LOSSES_RECORD_PREFIX);

    e = kv_next(kv, e != NULL ? e->key : prefix);
    return e != NULL && slice_has_prefix(e->key, prefix) ? e : NULL;
}

/* Has the latest recovery of these keys written a record? */
static bool has_record_of_log(const struct kv *kv)
{
    for (const struct kv_entry *e = NULL; (e = next_record(kv, e)) != NULL;)
        if (e->revision / KV_REVISIONS_LOST ==
            kv_revision(kv) / KV_REVISIONS_LOST)
            return true;
    return false;
}

/* The lowest revision among the records that only `a` has; UINT64_MAX if there is none. */
static uint64_t first_own_recovery(const struct kv *a, const struct kv *b)
{
    uint64_t lowest = UINT64_MAX;

    for (const struct kv_entry *e = NULL; (e = next_record(a, e)) != NULL;) {
        char text[24] = "";

        if (e->value.len > 0 && e->value.len < sizeof text)
            memcpy(text, e->value.ptr, e->value.len);
        if (kv_get(b, e->key) == NULL)
            lowest = min_u64(lowest, strtoull(text, NULL, 10));
    }
    return lowest;
}

/* Returns false if no recovery separates the keys. Keys that 0.7.0 or earlier has recovered have no
 * record. The newest key that has survived then gives a lower bound. */
static bool find_fork(const struct kv *former, const struct kv *current,
                      uint64_t *out)
{
    uint64_t recoveries = kv_revision(former) / KV_REVISIONS_LOST;
    const struct kv_entry *e;

    *out = min_u64(first_own_recovery(former, current),
                   first_own_recovery(current, former));
    if (*out != UINT64_MAX)
        return true;
    *out = 0;
    for (size_t i = 0; (e = kv_at(current, i)) != NULL; i++)
        if (e->revision / KV_REVISIONS_LOST <= recoveries)
            *out = max_u64(*out, e->revision);
    return kv_revision(current) / KV_REVISIONS_LOST > recoveries;
}

/* Restored members use revisions again, so the histories can part before `fork`. A key that has
 * returned to a lower revision proves that. */
static bool parts_before(const struct kv *former, const struct kv *current,
                         uint64_t fork)
{
    const struct kv_entry *e;

    for (size_t i = 0; (e = kv_at(former, i)) != NULL; i++) {
        const struct kv_entry *now = kv_get(current, e->key);

        if (now != NULL && now->revision < e->revision && e->revision <= fork)
            return true;
    }
    return false;
}

/* ---- the list -------------------------------------------------------------*/

static enum err add_base64(struct buf *out, struct slice value)
{
    enum err e = buf_printf(out, ",\"value_b64\":\"");

    if (e == ERR_OK)
        e = buf_reserve(out, BASE64_SIZE(value.len));
    if (e != ERR_OK)
        return e;
    out->len +=
        base64_format(value.ptr, value.len, (char *)out->ptr + out->len);
    return buf_add_u8(out, '"');
}

static bool is_readable(struct slice value)
{
    for (size_t at = 0, len; at < value.len; at += len) {
        len = utf8_len(value.ptr + at, value.len - at);
        if (len == 0 || value.ptr[at] == '\0')
            return false;
    }
    return true;
}

static enum err add_value(struct buf *out, struct slice value)
{
    enum err e;

    if (!is_readable(value))
        return add_base64(out, value);
    e = buf_printf(out, ",\"value\":");
    return e == ERR_OK ? escape_json_string(out, value) : e;
}

/* `value` is NULL for a deletion. */
static enum err add_change(struct buf *out, struct slice key,
                           const struct slice *value)
{
    enum err e = buf_printf(
        out, "{\"%s\":[{\"key\":", value != NULL ? "writes" : "deletes");

    if (e == ERR_OK)
        e = escape_json_string(out, key);
    if (e == ERR_OK && value != NULL)
        e = add_value(out, *value);
    return e == ERR_OK ? buf_printf(out, "}]}\n") : e;
}

/* `now` may be NULL. */
static bool is_lost_write(const struct kv_entry *was,
                          const struct kv_entry *now, uint64_t fork)
{
    if (now != NULL && slice_equal(now->value, was->value))
        return false;
    return was->revision > fork ||
           (now != NULL && now->revision <= was->revision);
}

enum err losses_list(const struct kv *former, const struct kv *current,
                     enum losses_hint hint, struct buf *out)
{
    const struct kv_entry *x;
    enum err e = ERR_OK;
    uint64_t fork;

    if (!find_fork(former, current, &fork))
        return ERR_OK;
    if (hint == LOSSES_AHEAD ||
        (hint == LOSSES_SPLIT && !has_record_of_log(former)) ||
        parts_before(former, current, fork))
        fork = 0;
    fork = min_u64(fork, kv_revision(former));
    for (size_t i = 0; e == ERR_OK && (x = kv_at(former, i)) != NULL; i++)
        if (losses_is_lasting(x) &&
            is_lost_write(x, kv_get(current, x->key), fork))
            e = add_change(out, x->key, &x->value);
    for (size_t i = 0; e == ERR_OK && (x = kv_at(current, i)) != NULL; i++)
        if (x->revision <= fork && losses_is_lasting(x) &&
            kv_get(former, x->key) == NULL)
            e = add_change(out, x->key, NULL);
    return e;
}
