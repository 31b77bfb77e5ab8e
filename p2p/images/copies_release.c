/* Releasing and deleting replicas, but never the last one. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/copies_int.h"
#include "store/remove.h"

void own_release(struct own_copy *o)
{
    /* Invariants 4 and 6. */
    assert(hold_has_tag(&o->hold) && (own_is_deleted(o) || o->surplus_ms != 0));
    assert(o->was_listed || !o->copies->has_changed_cluster);
    hold_release(&o->hold);
}

/* ---- the last replica is never released -----------------------------------*/

/* The catalogue may be out of date. A node that wants to release a replica therefore stops offering
 * it first. Next, the node asks the other members whether they have a replica under that replica's
 * tag. If all holders do this concurrently, the last holder to stop offering its replica gets no
 * confirmation and keeps its replica. */

/* A forced deletion of a blob, which may be the replica of several versions. */
struct removal {
    struct list node;
    struct copies *copies;
    struct hash hash;
    const struct name_deletion *naming;
    size_t pending; /* versions whose query has not finished yet */
    enum err err;
    char last_of[COPIES_REF_SIZE];
    copies_deleted_fn *done;
    void *arg;
};

typedef void confirmed_fn(bool is_confirmed, const char *ref, void *arg);

/* A query that checks whether another node has a replica of one version. */
struct copies_query {
    struct copies *copies;
    struct store_tag tag;
    bool is_confirmed;
    confirmed_fn *done;
    void *arg;
};

bool copies_offers_tag(const struct copies *k, const char *tag)
{
    const struct own_copy *o = hold_find(&k->own, tag);

    if (hold_parse_tag(tag, NULL) != HOLD_IMAGE)
        return true;
    if (o == NULL || o->hold.state != HOLD_KEPT || o->is_leaving ||
        survey_is_consumer(&k->survey, &k->cfg.self))
        return false;
    LIST_FOREACH (it, tmp, &k->removals) {
        if (hash_equal(&LIST_ENTRY(it, struct removal, node)->hash,
                       &o->hold.hash))
            return false;
    }
    return true;
}

void copies_note_response(struct copies_query *q, const struct node_id *node,
                          const struct hash *found)
{
    q->is_confirmed |=
        hash_equal(found, &q->tag.hash) &&
        !survey_is_consumer(&q->copies->survey, node); /* invariant 9 */
}

void copies_end_query(struct copies_query *q)
{
    q->done(copies_end_call(q->copies) && q->is_confirmed,
            q->tag.name + strlen(q->copies->own.prefix), q->arg);
    free(q);
}

/* `done` may run inside the call. */
static void confirm_other_replica(const struct own_copy *o, confirmed_fn *done,
                                  void *arg)
{
    struct copies *k = o->copies;
    struct copies_query *q = malloc(sizeof *q);

    if (q == NULL) {
        done(false, "", arg);
        return;
    }
    *q = (struct copies_query){.copies = k, .done = done, .arg = arg};
    q->tag = hold_make_tag(HOLD_IMAGE, o->name, o->version, 0);
    q->tag.hash = o->hold.hash;
    assert(!copies_offers_tag(k, q->tag.name)); /* invariant 4 */
    k->alive++;
    k->cfg.find_tag(q->tag.name, q, k->cfg.arg);
}

/* `surplus_ms` is 0 if the replica has become wanted meanwhile. */
static void on_surplus_confirmed(bool is_confirmed, const char *ref, void *arg)
{
    struct own_copy *o = arg;

    o->is_leaving = false;
    if (is_confirmed && o->hold.state == HOLD_KEPT && o->surplus_ms != 0)
        own_release(o);
    else
        o->surplus_ms = 0; /* retry after another grace period */
    own_review_soon(o);
}

void copies_check_surplus(struct copies *k, struct own_copy *o,
                          const struct assignment *a)
{
    const struct survey *s = &k->survey;

    if (assignment_releases(a, &s->roster, s->self, loop_now_ms(k->cfg.loop),
                            s->grace_ms, &o->surplus_ms) &&
        !o->is_leaving) {
        o->is_leaving = true;
        confirm_other_replica(o, on_surplus_confirmed, o);
    }
}

static void end_removal(enum err e, void *arg)
{
    struct removal *r = arg;

    r->copies->alive--;
    list_remove(&r->node);
    r->done(e, r->last_of, r->arg);
    free(r);
}

static void on_removal_confirmed(bool is_confirmed, const char *ref, void *arg)
{
    struct removal *r = arg;

    if (!is_confirmed) {
        r->err = ERR_CONFLICT;
        snprintf(r->last_of, sizeof r->last_of, "%s", ref);
    }
    if (--r->pending > 0)
        return;
    if (r->err == ERR_OK && r->naming != NULL)
        store_delete_name(r->copies->cfg.store, &r->hash, r->naming,
                          end_removal, r);
    else if (r->err == ERR_OK)
        store_delete(r->copies->cfg.store, &r->hash, true, end_removal, r);
    else
        end_removal(r->err, r);
}

static const struct own_copy *next_replica(const struct copies *k,
                                           const struct hash *hash, size_t *it)
{
    const struct own_copy *o;

    while ((o = hold_next(&k->own, it)) != NULL)
        if (hold_has_tag(&o->hold) && hash_equal(&o->hold.hash, hash) &&
            own_is_listed(o))
            break;
    return o;
}

bool copies_find_replica(const struct copies *k, const struct hash *hash,
                         char ref[static COPIES_REF_SIZE])
{
    const struct own_copy *o = next_replica(k, hash, &(size_t){0});

    if (o != NULL)
        snprintf(ref, COPIES_REF_SIZE, "%s:%s", o->name, o->version);
    return o != NULL;
}

void copies_delete_blob(struct copies *k, const struct hash *hash,
                        const struct name_deletion *naming,
                        copies_deleted_fn *done, void *arg)
{
    struct removal *r = k->own.is_loaded ? malloc(sizeof *r) : NULL;
    const struct own_copy *o;

    if (r == NULL) {
        done(k->own.is_loaded ? ERR_NOMEM : ERR_BUSY, "", arg);
        return;
    }
    /* `pending` starts at 1 on behalf of this function, so that a callback cannot free the
     * removal during the `for` loop below. */
    *r = (struct removal){.copies = k,
                          .hash = *hash,
                          .naming = naming,
                          .pending = 1,
                          .done = done,
                          .arg = arg};
    list_push_back(&k->removals, &r->node);
    k->alive++;
    for (size_t it = 0; (o = next_replica(k, hash, &it)) != NULL;) {
        r->pending++;
        confirm_other_replica(o, on_removal_confirmed, r);
    }
    on_removal_confirmed(true, "", r);
}
