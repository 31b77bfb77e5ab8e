#include "images/usage.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "images/catalogue_int.h"
#include "images/labels.h"

/* ---- the users of an image ----------------------------------------------- */

/* A member that has just joined may not be in the roster yet. */
static bool is_alive(const struct survey *s, const struct node_id *id)
{
    size_t node = roster_find(&s->roster, id);

    if (node != ROSTER_NONE)
        return !s->roster.status[node].is_past_grace;
    return s->cluster.get_member(id, &(struct survey_member){0},
                                 s->cluster.arg);
}

bool usage_next_user(const struct survey *s, const struct image *im,
                     struct image_user *user)
{
    const struct catalogue_record *r = user->position;
    uint64_t now = clock_wall_ms();

    while ((r = catalogue_next_lease(s->catalogue, im->name, r)) != NULL) {
        if (!hash_equal(&r->image.hash, &im->hash) ||
            strcmp(r->image.version, im->version) != 0 ||
            node_id_equal(&r->node, &s->self_id) || !is_alive(s, &r->node))
            continue;
        if (r->is_read && use_report_is_current(&r->use, now))
            user->use = r->use;
        else if (r->is_missing && user->is_cautious)
            user->use = (struct use_report){USE_RECENT, now};
        else
            continue;
        user->node = r->node;
        user->position = r;
        return true;
    }
    return false;
}

const struct node_id *
usage_next_overlay_consumer(const struct survey *s, const struct image *im,
                            const struct catalogue_record **position)
{
    const struct catalogue_record *r = *position;

    while ((r = catalogue_next_lease(s->catalogue, im->name, r)) != NULL) {
        if (r->is_read && r->has_overlay &&
            hash_equal(&r->image.hash, &im->hash) &&
            strcmp(r->image.version, im->version) == 0 &&
            survey_is_consumer(s, &r->node)) {
            *position = r;
            return &r->node;
        }
    }
    return NULL;
}

/* ---- the policy ---------------------------------------------------------- */

bool usage_get_policy(const struct catalogue *c, const char *name,
                      struct usage_policy *out)
{
    const struct catalogue_record *r = catalogue_auto_policy(c, name);

    if (r != NULL)
        *out = (struct usage_policy){{r->replicas, r->labels, r->spread},
                                     r->unused_after_ms};
    return r != NULL;
}

bool usage_sets_minimum(const struct catalogue *c, const struct image *im)
{
    return catalogue_auto_policy(c, im->name) != NULL &&
           catalogue_policy(c, im) == NULL;
}

static char *format_policy(const struct usage_policy *p)
{
    json_t *v = json_pack(
        "{s:I, s:s, s:o, s:I}", "replicas", (json_int_t)p->minimum.replicas,
        "spread", p->minimum.spread, "where", labels_to_json(p->minimum.where),
        "unused_after_s", (json_int_t)(p->unused_after_ms / 1000));
    char *text = json_dumps(v, JSON_COMPACT);

    json_decref(v);
    return text;
}

void usage_set_policy(struct catalogue *c, const char *name,
                      const struct usage_policy *policy,
                      catalogue_done_fn *done, void *arg)
{
    char key[CATALOGUE_KEY_MAX + 1];
    char *json = policy != NULL ? format_policy(policy) : NULL;

    snprintf(key, sizeof key, AUTO_KEY "%s/", name);
    if (policy != NULL && json == NULL)
        done(ERR_NOMEM, arg);
    else if (json != NULL && strlen(json) > IMAGE_JSON_MAX)
        done(ERR_TOO_LARGE, arg);
    else
        catalogue_write(c, key, json, done, arg);
    free(json);
}

/* ---- demand -------------------------------------------------------------- */

enum demand usage_demand(const char *used, const char *wanted, bool is_offered)
{
    if (strcmp(used, wanted) == 0)
        return DEMAND_USED;
    return is_offered && image_version_compare(used, wanted) < 0 ? DEMAND_NEXT
                                                                 : DEMAND_NONE;
}

/* Can a new VM start from this version without naming it? */
static bool is_offered(struct catalogue *c, const struct image *im)
{
    return catalogue_find(c, im->name, IMAGE_LATEST, &(bool){false}) == im ||
           (catalogue_next_channel(c, &(size_t){0}, im) != NULL &&
            catalogue_version(c, im->name, im->version) == im);
}

bool usage_survey(struct survey *s, const struct image *im)
{
    struct catalogue *c = s->catalogue;
    const struct catalogue_record *policy = catalogue_auto_policy(c, im->name);
    const struct catalogue_record *r = NULL;
    uint64_t now = clock_wall_ms();
    bool offered;

    s->demand_left_ms = UINT64_MAX;
    if (s->roster.len > 0)
        memset(s->demand, DEMAND_NONE, s->roster.len);
    if (policy == NULL)
        return false;
    offered =
        catalogue_next_lease(c, im->name, NULL) != NULL && is_offered(c, im);
    while ((r = catalogue_next_lease(c, im->name, r)) != NULL) {
        enum demand d = usage_demand(r->image.version, im->version, offered);
        uint64_t left =
            use_report_demand(&r->use, policy->unused_after_ms, now);
        size_t node;

        if (!r->is_read || d == DEMAND_NONE || left == 0 ||
            (d == DEMAND_USED && !hash_equal(&r->image.hash, &im->hash)))
            continue;
        node = roster_find(&s->roster, &r->node);
        if (node == ROSTER_NONE ||
            !labels_have(s->roster.nodes[node].labels, policy->labels))
            continue;
        if (d > s->demand[node])
            s->demand[node] = (uint8_t)d;
        if (left < s->demand_left_ms)
            s->demand_left_ms = left;
    }
    return true;
}
