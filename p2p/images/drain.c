#include "images/drain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "images/catalogue_int.h"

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
           catalogue_next_copy(s->catalogue, im, NULL) == NULL;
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
        if (item.state == DRAIN_COPYING)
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

        if (!is_unreported && catalogue_copy(s->catalogue, im, node) == NULL)
            continue;
        item = make_item(s, im, index);
        if (is_unreported)
            item.state = DRAIN_COPYING;
        fn(&item, arg);
    }
    list_refused(s, node, index, fn, arg);
    list_removed_bases(s, node, fn, arg);
}
