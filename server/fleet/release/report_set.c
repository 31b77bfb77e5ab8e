#include "server/fleet/release/report_set.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/minmax.h"

#define UPTIME_MAX_MS (UINT64_C(1) << 48)

void report_set_clear(struct report_set *s)
{
    while (s->len > 0)
        free(s->at[--s->len]);
    free(s->at);
    s->at = NULL;
    s->cap = s->bytes = 0;
}

/* The index of the first entry whose key is not less than `key`. */
static size_t find_position(const struct report_set *s, const char *key)
{
    size_t low = 0, high = s->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (strcmp(s->at[middle]->report.key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct report_entry *report_set_find(const struct report_set *s,
                                     const char *key)
{
    size_t i = find_position(s, key);

    return i < s->len && strcmp(s->at[i]->report.key, key) == 0 ? s->at[i]
                                                                : NULL;
}

static size_t entry_bytes(const struct report_entry *r)
{
    return r != NULL ? strlen(r->report.key) + r->report.value.len : 0;
}

/* The limits do not count `replaced`, which may be NULL, and which the caller then removes. */
static enum err insert_entry(struct report_set *s, size_t i, struct slice key,
                             struct slice value,
                             const struct report_entry *replaced)
{
    struct report_entry *r;

    if (key.len > HOST_REPORT_KEY_MAX || value.len > HOST_REPORT_VALUE_MAX ||
        (replaced == NULL && s->len == REPORT_SET_LEN_MAX) ||
        s->bytes - entry_bytes(replaced) + key.len + value.len >
            REPORT_SET_BYTES_MAX)
        return ERR_LIMIT;
    if (array_grow(&s->at, s->len, &s->cap, sizeof(void *)) != ERR_OK ||
        (r = calloc(1, sizeof *r + key.len + 1 + value.len)) == NULL)
        return ERR_NOMEM;
    r->report = (struct host_report){
        .node = s->node,
        .key = memcpy(r->bytes, key.ptr, key.len),
        .value = {memcpy(r->bytes + key.len + 1, value.ptr, value.len),
                  value.len}};
    memmove(s->at + i + 1, s->at + i, (s->len++ - i) * sizeof(void *));
    s->at[i] = r;
    s->bytes += entry_bytes(r);
    return ERR_OK;
}

enum err report_set_put(struct report_set *s, const char *key,
                        struct slice value, uint64_t now_ms,
                        struct report_entry **old)
{
    struct report_entry *replaced = report_set_find(s, key);
    size_t i = find_position(s, key);

    *old = NULL;
    if (value.len > 0) {
        enum err e = insert_entry(s, i, slice_of_string(key), value, replaced);

        if (e != ERR_OK)
            return e;
        s->at[i]->report.made_ms = now_ms;
        s->at[i++]->version = s->version + 1;
    }
    if (replaced != NULL)
        memmove(s->at + i, s->at + i + 1, (--s->len - i) * sizeof(void *));
    s->bytes -= entry_bytes(replaced);
    s->version++;
    *old = replaced;
    return ERR_OK;
}

enum err report_set_write(const struct report_set *s, uint64_t now_ms,
                          struct buf *out)
{
    int64_t uptime_ms = (int64_t)now_ms - s->started_ms;
    const uint64_t head[] = {s->run, uptime_ms > 0 ? (uint64_t)uptime_ms : 0,
                             s->version, s->len};
    enum err e = buf_add(out, &s->node, NODE_ID_LEN);

    if (e == ERR_OK)
        e = buf_add_varints(out, head, 4);
    for (size_t i = 0; e == ERR_OK && i < s->len; i++) {
        const struct host_report *r = &s->at[i]->report;
        const uint64_t n[] = {s->at[i]->version,
                              sub_or_zero(now_ms, r->made_ms)};

        e = buf_add_varints(out, n, 2);
        if (e == ERR_OK)
            e = buf_add_sized(out, r->key, strlen(r->key));
        if (e == ERR_OK)
            e = buf_add_sized(out, r->value.ptr, r->value.len);
    }
    return e;
}

static enum err read_entry(struct cursor *c, uint64_t now_ms,
                           struct report_set *s)
{
    struct slice key, value;
    uint64_t version, age_ms;
    size_t i = s->len;
    enum err e;

    if (!cursor_varint(c, &version) || !cursor_varint(c, &age_ms) ||
        !cursor_sized(c, HOST_REPORT_KEY_MAX, &key) ||
        !cursor_sized(c, HOST_REPORT_VALUE_MAX, &value) || value.len == 0 ||
        memchr(key.ptr, '\0', key.len) != NULL ||
        (i > 0 &&
         slice_compare(slice_of_string(s->at[i - 1]->report.key), key) >= 0))
        return ERR_PROTO;
    e = insert_entry(s, i, key, value, NULL);
    if (e == ERR_OK) {
        s->at[i]->version = version;
        s->at[i]->report.made_ms = sub_or_zero(now_ms, age_ms);
    }
    return e;
}

enum err report_set_read(struct cursor *c, uint64_t now_ms,
                         struct report_set *out)
{
    uint64_t uptime_ms, len;
    enum err e = ERR_OK;

    *out = (struct report_set){0};
    if (!cursor_bytes(c, &out->node, NODE_ID_LEN) ||
        !cursor_varint(c, &out->run) || out->run == 0 ||
        !cursor_varint(c, &uptime_ms) || !cursor_varint(c, &out->version) ||
        !cursor_varint(c, &len))
        return ERR_PROTO;
    /* A refusal would let one host spoil the batches that forward its set. */
    out->started_ms =
        (int64_t)now_ms - (int64_t)min_u64(uptime_ms, UPTIME_MAX_MS);
    while (e == ERR_OK && out->len < len)
        e = read_entry(c, now_ms, out);
    return e;
}
