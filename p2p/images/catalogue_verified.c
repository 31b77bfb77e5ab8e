/* The channels of protected names.
 *
 * Look-ups never use the stored records of such a channel. They use a record in `verified`, which
 * is derived from the stored record and the counters whenever the stored record changes:
 *
 *     the stored target is accepted  ->  that target
 *     it is refused                  ->  the last accepted target, unless that has expired
 *     the channel is deleted         ->  no record
 *
 * The note of a channel's counter is the Raft revision at which the statement was accepted,
 * followed by DELETED if the channel was deleted afterwards. */
#include "images/catalogue_int.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"

#define DELETED " deleted"
#define NOTE_SIZE (sizeof "18446744073709551615" DELETED)
/* An expiry is checked at least this often, because the wall clock may be set. */
#define RECHECK_MS 60000

static uint64_t noted_revision(const struct accepted *a)
{
    return a != NULL ? strtoull(a->note, NULL, 10) : 0;
}

/* The statement that set the floor of the channel of `r`, or NULL. */
static const struct accepted *find_accepted(const struct catalogue *c,
                                            const struct catalogue_record *r)
{
    struct statement s = channel_target_statement(r->image.name, r->channel,
                                                  &(struct channel_target){0});

    c->cfg.get_cluster(&s.cluster, c->cfg.arg);
    return counters_latest(c->cfg.counters, c->cfg.publishers, &s);
}

static enum err accept_target(const struct catalogue *c,
                              const struct catalogue_record *r,
                              const struct channel_target *t, struct errmsg *em)
{
    struct statement s = channel_target_statement(r->image.name, r->channel, t);
    const struct accepted *last = find_accepted(c, r);
    char note[NOTE_SIZE];

    if (*t->signature == '\0') {
        err_set(em, "it is not signed");
        return ERR_NOT_FOUND;
    }
    c->cfg.get_cluster(&s.cluster, c->cfg.arg);
    snprintf(note, sizeof note, "%" PRIu64,
             last != NULL && last->statement.counter == s.counter
                 ? max_u64(t->revision, noted_revision(last))
                 : t->revision);
    return c->cfg.accept(&s, t->signature, note, em, c->cfg.arg);
}

/* The counter stays. A refused channel of the same name must not bring back the deleted target. */
static void note_deletion(const struct catalogue *c, const struct accepted *a)
{
    char note[NOTE_SIZE], signature[MINISIGN_SIGNATURE_SIZE];
    struct statement s = a->statement;

    snprintf(note, sizeof note, "%" PRIu64 DELETED, noted_revision(a));
    snprintf(signature, sizeof signature, "%s", a->signature);
    (void)!c->cfg.accept(&s, signature, note, NULL, c->cfg.arg);
}

static void schedule_check(struct catalogue *c, uint64_t expires_s)
{
    uint64_t wall_ms = clock_wall_ms(), wait_ms = RECHECK_MS;

    if (expires_s * 1000 > wall_ms)
        wait_ms = min_u64(wait_ms, expires_s * 1000 - wall_ms);
    if (timer_is_active(c->expiry_timer) &&
        c->expiry_due_ms <= loop_now_ms(c->cfg.loop) + wait_ms)
        return;
    c->expiry_due_ms = loop_now_ms(c->cfg.loop) + wait_ms;
    timer_start(c->expiry_timer, wait_ms);
}

/* Point `v` to the accepted statement, which may be NULL. */
static void serve_accepted(struct catalogue *c, struct catalogue_record *v,
                           const struct accepted *a)
{
    struct image_channel *out = v->state;
    struct channel_target *t = &out->target;

    if (a == NULL || strstr(a->note, DELETED) != NULL)
        return;
    memcpy(out->accepted, a->statement.version, sizeof out->accepted);
    out->can_expire |= a->statement.expires_s != 0;
    if (out->can_expire)
        schedule_check(c, a->statement.expires_s);
    if (counters_check(c->cfg.counters, c->cfg.publishers, &a->statement,
                       a->signature, clock_wall_ms(), &out->signer,
                       NULL) != ERR_OK)
        return;
    memcpy(t->version, a->statement.version, sizeof t->version);
    snprintf(t->signature, sizeof t->signature, "%s", a->signature);
    t->hash = a->statement.hash;
    t->counter = a->statement.counter;
    t->expires_s = a->statement.expires_s;
}

static void report_refusal(const struct catalogue *c,
                           const struct catalogue_record *r, const char *reason)
{
    c->cfg.refused(STATEMENT_CHANNEL, r->image.name, r->channel,
                   *reason != '\0' ? reason : NULL, NULL, c->cfg.arg);
}

/* `stored` is NULL while the value of the entry has not arrived. */
static void update_verified(struct catalogue *c, struct catalogue_record *v,
                            const struct channel_target *stored)
{
    struct image_channel *out = v->state;
    const struct accepted *last;
    const struct channel_target before = out->target;
    struct errmsg reason = {0};
    enum err e = ERR_OK;

    *out = (struct image_channel){0};
    if (stored != NULL && *stored->version != '\0') {
        memcpy(out->stored, stored->version, sizeof out->stored);
        e = accept_target(c, v, stored, &reason);
    }
    /* A clock that is ahead may be corrected. */
    out->can_expire = e == ERR_TIMEOUT;
    if (out->can_expire)
        schedule_check(c, 0);
    last = find_accepted(c, v);
    serve_accepted(c, v, last);
    if (!hash_equal(&before.hash, &out->target.hash) &&
        catalogue_content(c, v->image.name, before.version, &before.hash) !=
            NULL)
        v->image.hash = before.hash;
    memcpy(v->image.version, out->target.version, sizeof v->image.version);
    /* After a start, the local keys pass through states that the node has seen before. */
    if (e != ERR_OK &&
        (stored->revision >= noted_revision(last) || out->signer == NULL))
        snprintf(out->refusal, sizeof out->refusal, "%.*s",
                 (int)sizeof out->refusal - 1, reason.text);
    report_refusal(c, v, out->refusal);
}

/* Is the channel deleted, and not merely in a state from before the accepted statement? */
static bool is_deleted(const struct catalogue_record *stored,
                       const struct accepted *last)
{
    if (stored == NULL || !stored->is_read)
        return stored == NULL || !stored->is_missing;
    return *stored->image.version == '\0' &&
           stored->state->target.revision >= noted_revision(last);
}

static void report_unverified(const struct catalogue *c,
                              const struct catalogue_record *r)
{
    struct statement s;

    if (c->cfg.unverified == NULL || !r->is_read ||
        *r->state->target.signature == '\0')
        return;
    s = channel_target_statement(r->image.name, r->channel, &r->state->target);
    c->cfg.get_cluster(&s.cluster, c->cfg.arg);
    c->cfg.unverified(&s, r->state->target.signature, c->cfg.arg);
}

void verified_update(struct catalogue *c, const struct catalogue_record *r)
{
    const struct catalogue_record *stored;
    const struct accepted *last;
    struct catalogue_record *v;
    struct hash id;

    if (r->kind != ENTRY_CHANNEL)
        return;
    if (!catalogue_protects(c, r->image.name)) {
        report_unverified(c, r);
        return;
    }
    hash_map_key(r->key, strlen(r->key), &id);
    stored = map_get(&c->agreed, &id);
    if (stored == NULL)
        stored = map_get(&c->by_key, &id);
    last = find_accepted(c, r);
    c->is_sorted = false;
    catalogue_touch(c, r);
    if (!is_deleted(stored, last)) {
        /* If memory runs out, the channel is not served. */
        if ((v = entry_ensure_channel(&c->verified, r->key)) != NULL)
            update_verified(c, v,
                            stored->is_read ? &stored->state->target : NULL);
        return;
    }
    if (last != NULL)
        note_deletion(c, last);
    report_refusal(c, r, "");
    if ((v = map_remove(&c->verified, &id)) != NULL)
        entry_free(v);
}

void verified_restore(struct catalogue *c)
{
    const struct catalogue_record *r;

    for (size_t it = 0; (r = map_next(&c->agreed, &it, NULL)) != NULL;)
        verified_update(c, r);
}

void verified_check_expiry(struct catalogue *c)
{
    struct catalogue_record *v;

    for (size_t it = 0; (v = map_next(&c->verified, &it, NULL)) != NULL;) {
        struct catalogue_record channel;

        if (!v->state->can_expire)
            continue;
        channel = *v; /* the update may free `v` */
        verified_update(c, &channel);
        news_note_value(c, &channel);
    }
}

void verified_clear(struct catalogue *c)
{
    struct catalogue_record *v;

    for (size_t it = 0; (v = map_next(&c->verified, &it, NULL)) != NULL;) {
        if (!c->is_closing)
            report_refusal(c, v, "");
        entry_free(v);
    }
    map_clear(&c->verified);
}
