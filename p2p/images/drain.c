#include "images/drain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "images/catalogue_int.h"
#include "images/lifecycle/doubts.h"

void drain_set(struct survey *s, const struct node_id *node, bool is_draining,
               catalogue_done_fn *done, void *arg)
{
    char key[CATALOGUE_NODE_KEY_SIZE], json[32];
    struct survey_member member = {0};

    if (!s->cluster.get_member(node, &member, s->cluster.arg)) {
        done(ERR_NOT_FOUND, arg);
        return;
    }
    catalogue_node_key(DRAIN_KEY, node, key);
    snprintf(json, sizeof json, "{\"epoch\":%" PRIu32 "}", member.epoch);
    catalogue_write(s->catalogue, key, is_draining ? json : NULL, done, arg);
}

/* The node that has just added an image has its replica, even if the report has not arrived. */
static bool is_unreported_holder(const struct survey *s, const struct image *im,
                                 const struct node_id *node)
{
    return survey_is_origin(im, node) && survey_is_new(s, im) &&
           catalogue_next_copy_of_entry(im, NULL) == NULL;
}

static bool is_reported_holder(const struct image *im,
                               const struct node_id *node)
{
    const struct catalogue_record *r = NULL;

    while ((r = catalogue_next_copy_of_entry(im, r)) != NULL)
        if (node_id_equal(&r->node, node))
            return true;
    return false;
}

static bool keeps_other_content(const struct survey *s, const struct image *im,
                                const struct node_id *node)
{
    const struct image *other;

    for (size_t it = 0;
         (other = catalogue_next_content(s->catalogue, im->name, im->version,
                                         &it)) != NULL;)
        if (!hash_equal(&other->hash, &im->hash) &&
            catalogue_copy(s->catalogue, other, node) != NULL)
            return true;
    return false;
}

/* A node will never fetch the content if it refuses the version, or keeps another content of it. */
static void note_fetchers(const struct survey *s, struct drain_item *item)
{
    bool is_refused = true, has_fetcher = false;

    for (size_t i = 0; i < s->roster.len; i++) {
        const struct progress_report *r;

        if (s->states[i] != COPY_WANTED || !s->roster.status[i].is_online)
            continue;
        r = progress_find(s->catalogue, &s->roster.nodes[i].id,
                          &item->image->hash);
        is_refused &= r != NULL && r->state == PROGRESS_REFUSED;
        has_fetcher |=
            (r == NULL || r->state != PROGRESS_REFUSED) &&
            !keeps_other_content(s, item->image, &s->roster.nodes[i].id);
        item->copied += r != NULL ? r->done : 0;
    }
    item->is_refused = is_refused;
    item->has_conflict = !has_fetcher && !is_refused;
    if (!has_fetcher)
        item->state = DRAIN_NO_NODE;
}

static struct drain_item make_item(struct survey *s, const struct image *im,
                                   size_t node)
{
    struct assignment a = survey_image(s, im);
    struct drain_item item = {.image = im,
                              .state = assignment_drain_state(&a),
                              .needed = a.needed,
                              .safe = a.safe};

    for (size_t i = 0; i < s->holders_len; i++) {
        if (s->holders[i] == node)
            continue;
        item.elsewhere++;
        item.online_elsewhere += s->roster.status[s->holders[i]].is_online;
    }
    if (item.state == DRAIN_COPYING)
        note_fetchers(s, &item);
    return item;
}

static enum drain_state state_of_base(const struct survey *s,
                                      const struct registered_overlay *r)
{
    if (!s->roster.status[roster_find(&s->roster, &r->node)].is_online)
        return DRAIN_OFFLINE;
    if (r->base == BASE_PENDING)
        return DRAIN_COPYING;
    return r->base == BASE_STALLED ? DRAIN_NO_SPACE : DRAIN_NO_SOURCE;
}

static void list_removed_bases(const struct survey *s,
                               const struct node_id *node, drain_item_fn *fn,
                               void *arg)
{
    const struct registered_overlay *r;
    struct image im = {0};

    for (size_t it = 0; (r = survey_next_removed_base(s, &it)) != NULL;) {
        if (r->base == BASE_COMPLETE || node_id_equal(&r->node, node) ||
            hash_equal(&r->hash, &im.hash))
            continue;
        im = (struct image){
            .hash = r->hash, .size = r->size, .allocated = r->size};
        memcpy(im.name, r->name, sizeof im.name);
        memcpy(im.version, r->version, sizeof im.version);
        fn(&(struct drain_item){.image = &im,
                                .state = state_of_base(s, r),
                                .needed = 1,
                                .is_removed_base = true},
           arg);
    }
}

/* A doubtful base yields to a lack of space, so it delays a drain only if it has a successor. */
static void list_doubts(struct survey *s, const struct node_id *node,
                        drain_item_fn *fn, void *arg)
{
    const struct doubt_filter all = {0};
    bool is_online = node_id_equal(node, &s->self_id) ||
                     s->cluster.is_online(node, s->cluster.arg);
    const struct doubt *d;

    for (size_t it = 0; (d = doubts_next(s->catalogue, &all, &it)) != NULL;) {
        struct image im = {
            .hash = d->hash, .size = d->size, .allocated = d->allocated};
        struct drain_item item = {.image = &im,
                                  .state = DRAIN_COPYING,
                                  .needed = 1,
                                  .is_removed_base = true,
                                  .is_doubtful = true};
        size_t successor;

        if (!node_id_equal(&d->holder, node) ||
            (successor = doubt_choose_successor(s, d)) == ROSTER_NONE)
            continue;
        memcpy(im.name, d->name, sizeof im.name);
        memcpy(im.version, d->version, sizeof im.version);
        if (!is_online)
            item.state = DRAIN_NO_SOURCE;
        else if (!s->roster.status[successor].is_online)
            item.state = DRAIN_OFFLINE;
        fn(&item, arg);
    }
}

/* The node may have the last replica of a version that is yet to be signed. No node that refuses the
 * version fetches it. */
static void list_refused(struct survey *s, const struct node_id *node,
                         size_t index, drain_item_fn *fn, void *arg)
{
    const struct image *im;

    for (size_t it = 0;
         (im = catalogue_next_refused(s->catalogue, &it)) != NULL;) {
        struct drain_item item;

        if (catalogue_copy(s->catalogue, im, node) == NULL)
            continue;
        item = make_item(s, im, index);
        item.is_refused |= item.state == DRAIN_COPYING;
        if (item.is_refused)
            item.state = DRAIN_NO_NODE;
        fn(&item, arg);
    }
}

void drain_list(struct survey *s, const struct node_id *node, drain_item_fn *fn,
                void *arg)
{
    const struct image *im;
    size_t index, it = 0;

    survey_nodes(s);
    index = roster_find(&s->roster, node);
    if (index != ROSTER_NONE)
        roster_assume_draining(&s->roster, index);
    while ((im = catalogue_next(s->catalogue, &it)) != NULL) {
        bool is_unreported = is_unreported_holder(s, im, node);
        struct drain_item item;

        if (!is_unreported && !is_reported_holder(im, node))
            continue;
        item = make_item(s, im, index);
        if (is_unreported)
            item.state = DRAIN_COPYING;
        fn(&item, arg);
    }
    list_refused(s, node, index, fn, arg);
    list_removed_bases(s, node, fn, arg);
    list_doubts(s, node, fn, arg);
}

/* ---- the content of one node ----------------------------------------------*/

static bool is_member(const struct survey *s, const struct node_id *node)
{
    return s->cluster.get_member(node, &(struct survey_member){0},
                                 s->cluster.arg);
}

static void add_copies(const struct survey *s, const struct image *im,
                       const struct node_id *node, struct drain_copies *out)
{
    const struct catalogue_record *r = NULL;

    out->is_listed = true;
    while ((r = catalogue_next_copy(s->catalogue, im, r)) != NULL) {
        if (node_id_equal(&r->node, node))
            out->is_here = true;
        else if (is_member(s, &r->node) && !survey_is_consumer(s, &r->node) &&
                 !survey_is_draining(s, &r->node))
            out->is_elsewhere |= s->cluster.is_online(&r->node, s->cluster.arg);
    }
}

struct drain_copies drain_find_copies(const struct survey *s,
                                      const struct hash *hash,
                                      const struct node_id *node,
                                      const char *name, const char *version)
{
    const struct record_index *x = &s->catalogue->by_hash;
    struct drain_copies out = {0};
    const struct image *im;

    if (name != NULL) {
        im = catalogue_entry(s->catalogue, name, version, hash);
        if (im != NULL)
            add_copies(s, im, node, &out);
        return out;
    }
    for (size_t i = index_find_hash(s->catalogue, hash);
         i < x->len && hash_equal(&x->at[i]->image.hash, hash); i++)
        add_copies(s, &x->at[i]->image, node, &out);
    return out;
}

/* `node` is NULL for any member. */
static const struct registered_overlay *find_overlay(const struct survey *s,
                                                     const struct hash *hash,
                                                     const struct node_id *node)
{
    const struct record_index *x = &s->catalogue->overlays;

    for (size_t i = 0; i < x->len; i++) {
        const struct registered_overlay *r = x->at[i]->overlay;

        if (r != NULL && hash_equal(&r->hash, hash) && is_member(s, &r->node) &&
            (node == NULL || node_id_equal(&r->node, node)))
            return r;
    }
    return NULL;
}

bool drain_find_reader(const struct survey *s, const struct hash *hash,
                       const struct node_id *holder,
                       char name[static IMAGE_NAME_SIZE],
                       char version[static IMAGE_NAME_SIZE])
{
    const struct record_index *leases = &s->catalogue->leases;
    const struct registered_overlay *overlay;

    for (size_t i = 0; i < leases->len; i++) {
        const struct catalogue_record *r = leases->at[i];

        if (!hash_equal(&r->image.hash, hash) || !is_member(s, &r->node) ||
            (holder != NULL && (node_id_equal(&r->node, holder) ||
                                find_overlay(s, hash, &r->node) != NULL)))
            continue;
        memcpy(name, r->image.name, IMAGE_NAME_SIZE);
        memcpy(version, r->image.version, IMAGE_NAME_SIZE);
        return true;
    }
    overlay = holder == NULL ? find_overlay(s, hash, NULL) : NULL;
    if (overlay != NULL) {
        memcpy(name, overlay->name, IMAGE_NAME_SIZE);
        memcpy(version, overlay->version, IMAGE_NAME_SIZE);
    }
    return overlay != NULL;
}

bool drain_affects(const struct survey *s, const struct image *im)
{
    const struct catalogue_record *r = NULL;

    while ((r = catalogue_next_copy(s->catalogue, im, r)) != NULL)
        if (survey_is_draining(s, &r->node))
            return true;
    return false;
}
