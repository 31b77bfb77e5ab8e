#include "server/fleet/configurations/verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "server/node/node.h"
#include "trust/retired.h"

bool config_is_protected(const struct node *n, const char *name)
{
    return publishers_protect(&n->trust.publishers, STATEMENT_CONFIG, name);
}

struct statement config_statement(const struct node *n, const char *name,
                                  const struct config_revision *r)
{
    struct statement s = {.kind = STATEMENT_CONFIG,
                          .hash = r->hash,
                          .is_file = r->is_file,
                          .mode = r->mode,
                          .counter = r->signature.counter,
                          .expires_s = r->signature.expires_s};

    STATEMENT_SET(s.name, name);
    node_trust_cluster(n, &s.cluster);
    return s;
}

static void find_signer(const struct node *n, const char *name,
                        struct config_revision *r)
{
    struct statement s = config_statement(n, name, r);

    if (publishers_verify(&n->trust.publishers, &s, r->signature.text,
                          &r->signature.signer, NULL) != ERR_OK)
        r->signature.signer = NULL;
}

/* The time from which the signature is invalid. */
static uint64_t expiry_ms(const struct config_revision *r)
{
    return r->signature.expires_s != 0 ? r->signature.expires_s * 1000
                                       : UINT64_MAX;
}

/* ---- the revision that was accepted last -------------------------------------
 *
 * The note of its counter is the revision of the record's key, a space, and a record with only that
 * revision. */

struct last_accepted {
    uint64_t key_revision;
    struct config_record record; /* empty if there is none */
};

static void load_accepted(const struct node *n, const char *name,
                          struct last_accepted *out)
{
    struct statement object =
        config_statement(n, name, &(struct config_revision){0});
    const struct accepted *latest = node_trust_latest(n, &object);
    const char *note = latest != NULL ? latest->note : "";
    char *json;

    out->key_revision = strtoull(note, &json, 10);
    if (config_record_parse(slice_of_string(json), &out->record) == ERR_OK &&
        out->record.len > 0)
        find_signer(n, name, &out->record.at[0]);
}

/* The errors are those of node_trust_accept(). */
static enum err accept_revision(struct node *n, const struct configuration *c,
                                const struct config_revision *r)
{
    struct statement s = config_statement(n, c->name, r);
    char note[COUNTERS_NOTE_MAX + 1];
    char *json = config_record_format(&(struct config_record){
        .last = r->number, .attempt = 1, .len = 1, .at = {*r}});

    if (json == NULL)
        return ERR_NOMEM;
    snprintf(note, sizeof note, "%" PRIu64 " %s", c->key_revision, json);
    free(json);
    return node_trust_accept(n, &s, r->signature.text, note, NULL, NULL);
}

/* The counter stays. A refused revision under the same name must not bring back deleted content. */
static void forget_revision(struct node *n, const char *name,
                            const struct config_revision *r)
{
    struct statement s = config_statement(n, name, r);

    (void)!node_trust_accept(n, &s, r->signature.text, "", NULL, NULL);
}

/* ---- choosing the revisions --------------------------------------------------*/

/* An expired revision counts, because it has superseded the earlier ones. */
static const struct config_revision *
find_highest_counter(const struct config_record *stored)
{
    const struct config_revision *best = NULL;

    for (size_t i = stored->current; i < stored->len; i++) {
        const struct config_revision *r = &stored->at[i];

        if (r->signature.signer != NULL &&
            (best == NULL || r->signature.counter > best->signature.counter))
            best = r;
    }
    return best;
}

static void serve_revision(struct configuration *c,
                           const struct config_revision *r)
{
    config_record_push(&c->record, r);
    c->record.attempt = c->stored.attempt;
    c->valid_until_ms = min_u64(c->valid_until_ms, expiry_ms(r));
}

/* Counters must rise with the numbers, which omits the replays from the history. A retired key counts
 * only here, so its revisions cannot become current. */
static void serve_with_history(const struct node *n, struct configuration *c,
                               const struct config_revision *current)
{
    uint64_t counter = 0;

    for (size_t i = c->stored.len; i-- > 0;) {
        struct config_revision r = c->stored.at[i];
        struct statement s = config_statement(n, c->name, &r);

        if (r.signature.signer == NULL)
            r.signature.signer =
                retired_find_signer(&n->trust.publishers, &s, r.signature.text);
        if (r.signature.signer == NULL || r.number >= current->number ||
            r.signature.counter <= counter ||
            r.signature.counter >= current->signature.counter)
            continue;
        counter = r.signature.counter;
        if (c->verified_ms < expiry_ms(&r))
            serve_revision(c, &r);
    }
    serve_revision(c, current);
}

static void refuse_revision(struct node *n, struct configuration *c,
                            const struct config_revision *r)
{
    struct statement s = config_statement(n, c->name, r);
    struct errmsg em = {0};

    if (node_trust_check(n, &s, r->signature.text, NULL, &em) == ERR_OK)
        err_set(&em,
                c->stored.current > 0 && r->number <= c->record.last &&
                        r->signature.counter > c->record.at[0].signature.counter
                    ? "this host has a later revision, which a recovery has "
                      "undone; publish once without stages"
                    : "an earlier revision has a higher counter");
    c->refusal.revision = r->number;
    c->refusal.attempt = c->stored.attempt;
    c->refusal.counter = r->signature.counter;
    snprintf(c->refusal.reason, sizeof c->refusal.reason, "%.160s", em.text);
    err_set(&em, "%s (revision %" PRIu64 ")", c->refusal.reason, r->number);
    node_trust_refuse(n, STATEMENT_CONFIG, c->name, "", em.text, &r->node);
}

/* A staged revision does not raise the node's counter, so that the node still serves the current
 * one. No unsigned field can thus make an older revision current. The staged revision must supersede
 * `before`, which may be NULL. */
static void serve_staged(struct node *n, struct configuration *c,
                         const struct config_revision *before)
{
    uint64_t counter = before != NULL ? before->signature.counter : 0;

    for (size_t i = c->stored.current; i-- > 0;) {
        const struct config_revision *r = &c->stored.at[i];
        struct statement s = config_statement(n, c->name, r);

        if (r->number > c->record.last && r->signature.counter > counter &&
            node_trust_check(n, &s, r->signature.text, NULL, NULL) == ERR_OK) {
            serve_revision(c, r);
            c->record.current++;
            counter = r->signature.counter;
        } else if (i == 0) {
            refuse_revision(n, c, r);
        }
    }
}

static void choose_revisions(struct node *n, struct configuration *c)
{
    const struct config_revision *highest = find_highest_counter(&c->stored);
    const struct config_revision *current = highest;
    struct last_accepted last;
    const struct config_revision *saved;
    bool is_behind, is_superseded;

    load_accepted(n, c->name, &last);
    saved = config_record_find(&last.record, 0);
    /* After a start, the local keys pass through states that the node has seen before. */
    is_behind = c->key_revision < last.key_revision &&
                (c->stored.len > 0 ? c->stored.at[c->stored.current].number
                                   : c->stored.last) <= last.record.last;
    if (c->stored.len == 0) {
        if (saved != NULL && c->stored.last > 0 && !is_behind)
            forget_revision(n, c->name, saved);
        return;
    }
    if (current == NULL || accept_revision(n, c, current) != ERR_OK)
        current = saved != NULL && saved->signature.signer != NULL &&
                          c->verified_ms < expiry_ms(saved)
                      ? saved
                      : NULL;
    if (current != NULL)
        serve_with_history(n, c, current);
    /* A recovery has undone the accepted revision, and the stages are about to replace it. */
    is_superseded =
        current != NULL && current == saved &&
        c->stored.at[c->stored.current].number / CONFIG_REVISIONS_LOST <
            c->stored.last / CONFIG_REVISIONS_LOST;
    if (current != &c->stored.at[c->stored.current] && !is_superseded &&
        (!is_behind || current == NULL))
        refuse_revision(n, c, &c->stored.at[c->stored.current]);
    /* Stages are also the remedy for an expired signature or a replaced key. */
    if (!is_behind)
        serve_staged(n, c, current != NULL ? current : highest);
}

static void note_unverified(struct node *n, const struct configuration *c)
{
    for (size_t i = 0; i < c->stored.len; i++) {
        const struct config_revision *r = &c->stored.at[i];
        struct statement s;

        if (*r->signature.text == '\0')
            continue;
        s = config_statement(n, c->name, r);
        node_trust_note_unverified(n, &s, r->signature.text);
    }
}

void config_verify(struct node *n, struct configuration *c)
{
    if (!config_is_protected(n, c->name)) {
        c->record = c->stored;
        note_unverified(n, c);
        return;
    }
    memset(&c->record, 0, sizeof c->record);
    c->refusal = (struct config_refusal){0};
    c->verified_ms = clock_wall_ms();
    c->valid_until_ms = UINT64_MAX;
    for (size_t i = 0; i < c->stored.len; i++)
        find_signer(n, c->name, &c->stored.at[i]);
    choose_revisions(n, c);
    if (c->refusal.revision == 0)
        node_trust_withdraw(n, STATEMENT_CONFIG, c->name, "");
}

bool config_needs_verify(const struct configuration *c, uint64_t wall_ms)
{
    return c->verified_ms != 0 &&
           (wall_ms < c->verified_ms || wall_ms >= c->valid_until_ms);
}
