#include "server/fleet/import/version_claim.h"

#include <stdio.h>
#include <string.h>

#include "base/loop.h"
#include "server/fleet/import/import_lock.h"
#include "server/fleet/kv/kv.h"

/* Clients cannot read the keys of imports, whose hashes their scopes may not cover. */
#define CLAIM_KEY_PREFIX IMPORT_KEY_PREFIX "versions/"
#define LIFETIME_MS 60000
#define TIMEOUT_MS 2000

static void start_call(struct version_claim *v, catalogue_done_fn *done,
                       void *arg)
{
    v->deadline_ms = loop_now_ms(node_kv_loop(v->kv)) + TIMEOUT_MS;
    v->done = done;
    v->arg = arg;
}

static uint64_t time_left_ms(const struct version_claim *v)
{
    uint64_t now_ms = loop_now_ms(node_kv_loop(v->kv));

    return v->deadline_ms > now_ms ? v->deadline_ms - now_ms : 0;
}

static void set_key(struct version_claim *v, struct node_kv *kv,
                    const char *name, const char *version)
{
    v->kv = kv;
    snprintf(v->key, sizeof v->key, CLAIM_KEY_PREFIX "%s/%s", name, version);
}

static void write_key(struct version_claim *v, struct kv_command command,
                      consensus_done_fn *done)
{
    command.key = slice_of_string(v->key);
    consensus_write(node_kv_consensus(v->kv), &command, time_left_ms(v), done,
                    v);
}

/* ---- taking ---------------------------------------------------------------*/

static void create_key(struct version_claim *v);

static void continue_unclaimed(struct version_claim *v, enum err e)
{
    v->done(e == ERR_CLOSED ? ERR_CLOSED : ERR_OK, v->arg);
}

static void on_key_read(enum err e, const struct consensus_result *r,
                        struct slice entries, void *arg)
{
    struct version_claim *v = arg;
    struct kv_entry entry;

    if (e == ERR_OK && consensus_next_entry(&entries, &entry))
        v->done(slice_equal(entry.value, slice_of_string(v->hash)) ? ERR_OK
                                                                   : ERR_EXISTS,
                v->arg);
    else if (e == ERR_OK && time_left_ms(v) > 0)
        create_key(v); /* the other claim has just ended */
    else
        continue_unclaimed(v, e);
}

/* A repeated request finds its own hash, so a conflict alone refuses nothing. */
static void on_key_created(enum err e, const struct consensus_result *r,
                           struct slice entries, void *arg)
{
    struct version_claim *v = arg;

    if (e == ERR_OK) {
        v->revision = r->key_revision;
        v->done(ERR_OK, v->arg);
    } else if (e == ERR_CONFLICT) {
        consensus_read(node_kv_consensus(v->kv),
                       &(struct consensus_query){.is_strong = true},
                       slice_of_string(v->key), slice_of_string(""), TIMEOUT_MS,
                       on_key_read, v);
    } else {
        continue_unclaimed(v, e);
    }
}

static void create_key(struct version_claim *v)
{
    write_key(v,
              (struct kv_command){.kind = KV_PUT,
                                  .value = slice_of_string(v->hash),
                                  .condition = KV_ABSENT,
                                  .ttl_ms = LIFETIME_MS},
              on_key_created);
}

bool version_claim_is_needed(const struct version_claim *v,
                             const struct catalogue *c, const char *name,
                             const char *version)
{
    return !v->is_requested &&
           catalogue_next_content(c, name, version, &(size_t){0}) == NULL;
}

void version_claim_take(struct version_claim *v, struct node_kv *kv,
                        const char *name, const char *version,
                        const struct hash *hash, catalogue_done_fn *done,
                        void *arg)
{
    v->is_requested = true;
    set_key(v, kv, name, version);
    hash_format(hash, v->hash);
    start_call(v, done, arg);
    create_key(v);
}

/* ---- ending ---------------------------------------------------------------*/

static void on_key_deleted(enum err e, const struct consensus_result *r,
                           struct slice entries, void *arg)
{
    struct version_claim *v = arg;

    v->done(e == ERR_CLOSED && v->result == ERR_OK ? ERR_CLOSED : v->result,
            v->arg);
}

void version_claim_cancel(struct version_claim *v, enum err cause,
                          catalogue_done_fn *done, void *arg)
{
    if (v->revision == 0 || cause == ERR_CLOSED) {
        done(cause, arg);
        return;
    }
    v->result = cause;
    start_call(v, done, arg);
    write_key(v,
              (struct kv_command){.kind = KV_DELETE,
                                  .condition = KV_REVISION,
                                  .revision = v->revision},
              on_key_deleted);
}

void version_claim_delete(struct version_claim *v, struct node_kv *kv,
                          const char *name, const char *version,
                          catalogue_done_fn *done, void *arg)
{
    set_key(v, kv, name, version);
    v->result = ERR_OK;
    start_call(v, done, arg);
    write_key(v, (struct kv_command){.kind = KV_DELETE}, on_key_deleted);
}
