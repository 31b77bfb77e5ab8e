#include "images/survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "documents/light.h"
#include "images/catalogue_int.h"
#include "images/pins.h"
#include "images/usage.h"

#define SMALL_CLUSTER 8 /* nodes */
/* A node that has not refreshed its entry for this long is ignored. */
#define FORGET_DAYS 7
#define NEW_IMAGE_MS 5000

void survey_clear(struct survey *s)
{
    roster_clear(&s->roster);
    free(s->states);
    free(s->demand);
    free(s->holders);
}

/* The subtraction is clamped at zero, because an unset clock starts in 1970. */
void survey_format_day(char out[static 11], uint64_t days_ago)
{
    uint64_t now_ms = clock_wall_ms(), ago_ms = days_ago * 86400000;
    char now[CLOCK_RFC3339_SIZE];

    clock_rfc3339(now_ms > ago_ms ? now_ms - ago_ms : 0, now);
    snprintf(out, 11, "%.10s", now);
}

/* A drain ends with the membership that it was started for. */
static bool is_drained_by(const struct catalogue_record *r,
                          const struct survey_member *member)
{
    return r->kind == ENTRY_DRAIN && r->epoch == member->epoch;
}

bool survey_is_draining(const struct survey *s, const struct node_id *node)
{
    const struct catalogue_record *r =
        catalogue_node_entry(s->catalogue, DRAIN_KEY, node);
    struct survey_member member = {0};

    return r != NULL && s->cluster.get_member(node, &member, s->cluster.arg) &&
           is_drained_by(r, &member);
}

static enum err reserve_nodes(struct survey *s, size_t len)
{
    enum err e = roster_begin(&s->roster, len);

    if (e != ERR_OK || len <= s->cap)
        return e;
    free(s->states);
    free(s->demand);
    free(s->holders);
    s->states = malloc(len);
    s->demand = malloc(len);
    s->holders = calloc(len, sizeof *s->holders);
    s->cap =
        s->states != NULL && s->demand != NULL && s->holders != NULL ? len : 0;
    return s->cap == len ? ERR_OK : ERR_NOMEM;
}

/* Add the node whose entry is at index `at` of the catalogue's list. */
static void add_node(struct survey *s, size_t at, const char *oldest)
{
    const struct catalogue *c = s->catalogue;
    const struct catalogue_record *r = c->nodes[at];
    const struct catalogue_record *next =
        at + 1 < c->nodes_len ? c->nodes[at + 1] : NULL;
    const struct survey_cluster *cluster = &s->cluster;
    struct survey_member member = {0};
    bool is_self = node_id_equal(&r->node, &s->self_id);
    bool is_member = cluster->get_member(&r->node, &member, cluster->arg);
    bool is_online =
        is_self || (is_member && cluster->is_online(&r->node, cluster->arg));
    bool is_full = is_online && cluster->is_full(&r->node, cluster->arg);
    uint64_t id;

    memcpy(&id, r->node.b, sizeof id);
    s->fingerprint +=
        id * (16 * (uint64_t)member.is_consumer +
              32 * (uint64_t)member.is_ephemeral + 64 * (uint64_t)is_full +
              128 * (uint64_t)member.epoch);
    if (member.is_consumer)
        return;
    /* A full node cannot refresh its entry, but still serves its replicas. */
    if (!is_self && (!is_member || (!is_full && strcmp(r->day, oldest) < 0)))
        return;
    if (is_self)
        s->self = s->roster.len;
    roster_add(
        &s->roster,
        &(struct placement_node){.id = r->node,
                                 .weight = r->weight,
                                 .labels = r->labels,
                                 .is_ephemeral = member.is_ephemeral,
                                 .is_draining =
                                     next != NULL &&
                                     node_id_equal(&next->node, &r->node) &&
                                     is_drained_by(next, &member)},
        &(struct roster_status){.is_online = is_online,
                                .is_full = is_full || r->is_full,
                                .full_from = is_full ? 0 : r->full_from});
}

void survey_nodes(struct survey *s)
{
    struct catalogue *c = s->catalogue;
    size_t members = s->cluster.count_members(true, s->cluster.arg);
    char oldest[11];

    catalogue_sort_nodes(c);
    survey_format_day(oldest, FORGET_DAYS);
    s->self = ROSTER_NONE;
    s->fingerprint = 0;
    s->queries_progress = c->nodes_len > SMALL_CLUSTER ||
                          docs_count_fleet(c->cfg.docs) > SMALL_CLUSTER;
    if (reserve_nodes(s, c->nodes_len) == ERR_OK)
        for (size_t i = 0; i < c->nodes_len; i++)
            if (c->nodes[i]->kind == ENTRY_NODE)
                add_node(s, i, oldest);
    roster_end(&s->roster, loop_now_ms(s->loop), s->grace_ms);
    s->unreported = members > s->roster.len ? members - s->roster.len : 0;
    s->fingerprint += s->roster.fingerprint + 4 * s->unreported;
}

bool survey_policy(const struct survey *s, const struct image *im,
                   struct placement_policy *out)
{
    const struct catalogue_record *r = catalogue_policy(s->catalogue, im);

    if (r == NULL)
        r = catalogue_auto_policy(s->catalogue, im->name);
    if (r == NULL)
        return false;
    *out = entry_policy(r);
    return true;
}

static const struct catalogue_record *record_of(const struct image *im)
{
    return LIST_ENTRY(im, const struct catalogue_record, image);
}

bool survey_is_new(const struct survey *s, const struct image *im)
{
    return loop_now_ms(s->loop) - record_of(im)->known_ms < NEW_IMAGE_MS;
}

bool survey_is_origin(const struct image *im, const struct node_id *node)
{
    return node_id_equal(&record_of(im)->node, node);
}

const struct registered_overlay *
survey_next_removed_base(const struct survey *s, size_t *it)
{
    struct catalogue *c = s->catalogue;

    while (*it < c->overlays.len) {
        const struct registered_overlay *r = c->overlays.at[(*it)++]->overlay;

        if (!r->is_ended && roster_find(&s->roster, &r->node) != ROSTER_NONE &&
            catalogue_entry(c, r->name, r->version, &r->hash) == NULL)
            return r;
    }
    return NULL;
}

static bool has_online_pin(const struct survey *s, const struct image *im)
{
    for (size_t i = 0; i < s->roster.len; i++)
        if (s->roster.status[i].is_online &&
            pins_has_copy(s->catalogue, im, &s->roster.nodes[i].id))
            return true;
    return false;
}

bool survey_is_consumer(const struct survey *s, const struct node_id *node)
{
    struct survey_member member = {0};

    return s->cluster.get_member(node, &member, s->cluster.arg) &&
           member.is_consumer;
}

const char *survey_default_spread(struct survey *s,
                                  const struct placement_policy *policy,
                                  const struct placement_policy *old)
{
    survey_nodes(s);
    return placement_default_spread(s->roster.nodes, s->roster.len, policy,
                                    old);
}

bool survey_holders(struct survey *s, const struct image *im)
{
    const struct catalogue_record *r = NULL;
    bool is_on_consumer = false;

    s->holders_len = 0;
    while ((r = catalogue_next_copy_of_entry(im, r)) != NULL) {
        size_t node = roster_find(&s->roster, &r->node);

        if (node != ROSTER_NONE)
            s->holders[s->holders_len++] = node;
        else if (survey_is_consumer(s, &r->node))
            is_on_consumer = true;
    }
    return is_on_consumer;
}

struct assignment survey_image(struct survey *s, const struct image *im)
{
    struct placement_policy policy;
    bool follows_usage = usage_survey(s, im);
    bool is_on_consumer = survey_holders(s, im);
    bool is_local = is_on_consumer && survey_is_consumer(s, &s->self_id) &&
                    catalogue_copy(s->catalogue, im, &s->self_id) != NULL;
    struct assignment a;

    a = assignment_make(
        &s->roster,
        &(struct assignment_image){
            .hash = &im->hash,
            .size = im->allocated,
            .policy = survey_policy(s, im, &policy) ? &policy : NULL,
            .has_default = im->has_default,
            .holders = s->holders,
            .holders_len = s->holders_len,
            .is_on_consumer = is_on_consumer,
            .demand = follows_usage ? s->demand : NULL},
        s->states);
    if (a.count.is_managed)
        a.count.unreported = s->unreported;
    if (!a.count.has_policy && survey_is_new(s, im))
        a.count.is_short = false;
    /* The copy of a consumer is no replica, but that consumer can read it. */
    a.count.is_unreadable = a.sources == 0 && !is_local &&
                            !survey_is_new(s, im) && !has_online_pin(s, im);
    return a;
}
