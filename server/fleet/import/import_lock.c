#include "server/fleet/import/import_lock.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/loop.h"
#include "base/text.h"
#include "server/fleet/kv/kv.h"

#define CALL_MS 10000
#define POLL_MS 2000 /* for a node that has no copy of the keys to watch */
#define SETTLE_MS 20 /* changes of keys within this time cause one read */
#define RENEWALS_PER_LEASE 4

struct import_lock {
    struct import_lock_config cfg;
    char key[sizeof IMPORT_KEY_PREFIX + HASH_TEXT_SIZE];
    struct timer *timer; /* NULL: freed by its owner, but a call is pending */
    struct kv_watcher watcher;
    bool is_calling;
    bool is_due;         /* a key has changed since the latest read began */
    bool is_downloading; /* reported to the owner */
    bool must_delete;
    bool has_read; /* any result from now on is newer than this lock object */
    uint64_t revision; /* of this node's latest write; 0: none */
    uint64_t seen_ms;  /* when another node last had the lock; 0: never */
};

/* A call that outlasts the lease could not protect a download. */
static uint64_t timeout_ms(const struct import_lock *l)
{
    return l->cfg.lease_ms < CALL_MS ? l->cfg.lease_ms : CALL_MS;
}

/* ---- the value ----------------------------------------------------------*/

static bool copy_text(const char *text, char *out, size_t size)
{
    size_t len = strlen(text);

    if (len < size)
        memcpy(out, text, len + 1);
    return len < size;
}

bool import_claim_parse(struct slice value, struct import_claim *out)
{
    json_t *v = json_loadb((const char *)value.ptr, value.len, 0, NULL);
    const char *node, *hash = NULL, *url = "", *checksum = "", *etag = "",
                      *note = "";
    struct store_import *o = &out->origin;
    bool is_valid;

    *out = (struct import_claim){0};
    is_valid = json_unpack(v, "{s:s, s?s, s?s, s?s, s?s, s?s}", "node", &node,
                           "hash", &hash, "url", &url, "checksum", &checksum,
                           "etag", &etag, "note", &note) == 0 &&
               node_id_parse(node, &out->node, NULL) == ERR_OK &&
               (hash == NULL || hash_parse(hash, &out->hash) == ERR_OK) &&
               copy_text(url, o->url, sizeof o->url) &&
               copy_text(checksum, o->checksum, sizeof o->checksum) &&
               copy_text(etag, o->etag, sizeof o->etag);
    utf8_copy_text(out->note, sizeof out->note, note, strlen(note));
    out->is_complete = hash != NULL;
    json_decref(v);
    return is_valid;
}

/* Takes over `more`. Returns NULL if out of memory. */
static char *format_claim(const struct import_lock *l, json_t *more)
{
    char node[NODE_ID_HEX_SIZE], *text = NULL;

    node_id_hex(&l->cfg.self, node);
    if (json_object_set_new(more, "node", json_string(node)) == 0)
        text = json_dumps(more, JSON_COMPACT);
    json_decref(more);
    return text;
}

/* ---- taking, renewing and waiting -----------------------------------------*/

static void ignore_result(enum err e, const struct consensus_result *r,
                          struct slice entries, void *arg)
{
}

static void write_key(struct import_lock *l, struct kv_command command,
                      consensus_done_fn *done)
{
    command.key = slice_of_string(l->key);
    consensus_write(node_kv_consensus(l->cfg.kv), &command, timeout_ms(l), done,
                    l);
}

static void free_lock(struct import_lock *l)
{
    if (l->must_delete && l->revision != 0)
        write_key(l,
                  (struct kv_command){.kind = KV_DELETE,
                                      .condition = KV_REVISION,
                                      .revision = l->revision},
                  ignore_result);
    free(l);
}

/* Returns false if the owner has freed the lock in the meantime. */
static bool end_call(struct import_lock *l, enum err e)
{
    l->is_calling = false;
    if (l->timer != NULL)
        return true;
    l->must_delete &= e != ERR_CLOSED;
    free_lock(l);
    return false;
}

/* A node that downloads without the lock keeps trying to take it. */
static void download(struct import_lock *l)
{
    timer_start(l->timer, l->cfg.lease_ms / RENEWALS_PER_LEASE);
    if (l->is_downloading)
        return;
    l->is_downloading = true;
    l->cfg.changed(NULL, l->cfg.arg);
}

/* The loss of the majority may be the restart of the node that has the lock. */
static void on_failure(struct import_lock *l, enum err e)
{
    if (!l->is_downloading && e != ERR_UNSUPPORTED && l->seen_ms != 0 &&
        loop_now_ms(l->cfg.loop) < l->seen_ms + l->cfg.lease_ms)
        timer_start(l->timer, POLL_MS);
    else
        download(l);
}

static void on_taken(enum err e, const struct consensus_result *r,
                     struct slice entries, void *arg)
{
    struct import_lock *l = arg;

    if (e == ERR_OK)
        l->revision = r->key_revision;
    if (!end_call(l, e))
        return;
    if (e == ERR_OK)
        download(l);
    else if (e == ERR_CONFLICT || e == ERR_NOT_FOUND)
        timer_start(l->timer, SETTLE_MS);
    else
        on_failure(l, e);
}

/* `revision` is that of the key to replace, or 0 if there is none. */
static void take(struct import_lock *l, uint64_t revision)
{
    char *value = format_claim(l, json_object());

    if (value == NULL) {
        on_failure(l, ERR_NOMEM);
        return;
    }
    l->is_calling = true;
    write_key(l,
              (struct kv_command){.kind = KV_PUT,
                                  .value = slice_of_string(value),
                                  .condition =
                                      revision != 0 ? KV_REVISION : KV_ABSENT,
                                  .revision = revision,
                                  .ttl_ms = l->cfg.lease_ms},
              on_taken);
    free(value);
}

static bool is_usable(const struct import_lock *l, const struct import_claim *c)
{
    if (!c->is_complete)
        return !node_id_equal(&c->node, &l->cfg.self);
    return !l->is_downloading && c->revision != l->cfg.rejected_revision &&
           (l->cfg.accepts_earlier || l->has_read);
}

static void on_read(enum err e, const struct consensus_result *r,
                    struct slice entries, void *arg)
{
    struct import_lock *l = arg;
    struct import_claim claim;
    struct kv_entry entry = {0};
    bool is_valid;

    if (!end_call(l, e))
        return;
    if (e != ERR_OK) {
        on_failure(l, e);
        return;
    }
    is_valid = consensus_next_entry(&entries, &entry) &&
               import_claim_parse(entry.value, &claim);
    claim.revision = entry.revision;
    is_valid = is_valid && is_usable(l, &claim);
    l->has_read = true;
    if (!is_valid) {
        take(l, entry.revision);
    } else if (l->is_downloading) {
        download(l);
    } else {
        if (claim.is_complete) {
            node_kv_unwatch(&l->watcher);
        } else {
            l->seen_ms = loop_now_ms(l->cfg.loop);
            timer_start(l->timer, l->is_due ? SETTLE_MS : POLL_MS);
        }
        l->cfg.changed(&claim, l->cfg.arg);
    }
}

static void on_timer(struct timer *t, void *arg)
{
    struct import_lock *l = arg;

    l->is_calling = true;
    l->is_due = false;
    consensus_read(node_kv_consensus(l->cfg.kv),
                   &(struct consensus_query){.is_strong = true},
                   slice_of_string(l->key), slice_of_string(""), timeout_ms(l),
                   on_read, l);
}

static void on_change(struct kv_watcher *w)
{
    struct import_lock *l = LIST_ENTRY(w, struct import_lock, watcher);

    if (l->is_downloading || l->is_due)
        return;
    l->is_due = true;
    if (!l->is_calling)
        timer_start(l->timer, SETTLE_MS);
}

/* ---- public functions -----------------------------------------------------*/

enum err import_lock_new(const struct import_lock_config *cfg,
                         struct import_lock **out)
{
    struct import_lock *l = calloc(1, sizeof *l);
    enum err e =
        l != NULL ? timer_new(cfg->loop, on_timer, l, &l->timer) : ERR_NOMEM;

    if (e != ERR_OK) {
        free(l);
        return e;
    }
    l->cfg = *cfg;
    snprintf(l->key, sizeof l->key, IMPORT_KEY_PREFIX "%s", cfg->key);
    l->watcher.fn = on_change;
    node_kv_watch(cfg->kv, &l->watcher);
    timer_start(l->timer, 0);
    *out = l;
    return ERR_OK;
}

void import_lock_suspend(struct import_lock *l)
{
    if (l == NULL)
        return;
    node_kv_unwatch(&l->watcher);
    timer_free(l->timer);
    l->timer = NULL;
    if (!l->is_calling)
        free_lock(l);
}

void import_lock_release(struct import_lock *l)
{
    if (l != NULL)
        l->must_delete = true;
    import_lock_suspend(l);
}

void import_lock_complete(struct import_lock *l, const struct hash *hash,
                          const struct store_import *origin, const char *note,
                          uint64_t ttl_ms)
{
    char hex[HASH_TEXT_SIZE], *value;

    if (l == NULL)
        return;
    hash_format(hash, hex);
    value = format_claim(l, json_pack("{s:s, s:s, s:s, s:s, s:s*}", "hash", hex,
                                      "url", origin->url, "checksum",
                                      origin->checksum, "etag", origin->etag,
                                      "note", *note != '\0' ? note : NULL));
    if (value != NULL)
        write_key(l,
                  (struct kv_command){.kind = KV_PUT,
                                      .value = slice_of_string(value),
                                      .ttl_ms = ttl_ms},
                  ignore_result);
    free(value);
    import_lock_suspend(l);
}
