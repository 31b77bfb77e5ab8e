/* The holds that have no stored form. Their owners compute them for each query. */
#include <stdio.h>
#include <string.h>

#include "images/leases.h"
#include "images/lifecycle/doubts.h"
#include "images/usage.h"
#include "server/fleet/holds/holds_int.h"
#include "server/fleet/rollout/histories.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/fleet/rollout/rules.h"
#include "server/node/node.h"

/* Report one hold of the kind `q->kind`. For a hold on a blob, `firn ls --why` shows `name`, and the
 * kind's release command followed by `argument`. If `argument` is "", it shows no command. */
static void report(struct hold_query *q, const char *name, const char *argument)
{
    if (q->found != NULL)
        q->found(q, name, argument);
    q->kinds |= 1u << q->kind;
    q->blocks |= hold_kinds[q->kind].blocks;
}

/* ---- holds on this node's copy of a blob ----------------------------------*/

static void find_base(const struct holds_config *cfg, struct hold_query *q)
{
    if (!(q->kinds & 1u << HOLD_BASE) && leases_need_base(cfg->leases, q->hash))
        report(q, "", "");
}

/* The next VM may need the space of a closed disk at once. */
static void find_disks(const struct holds_config *cfg, struct hold_query *q)
{
    const struct disk_address *a;
    struct use_report use;
    char name[2 * IMAGE_NAME_SIZE];

    for (size_t it = 0; (a = leases_next_use(cfg->leases, &it, &use)) != NULL;)
        if (hash_equal(&a->hash, q->hash) &&
            !leases_use_has_ended(cfg->leases, a)) {
            snprintf(name, sizeof name, "%s:%s", a->name, a->version);
            report(q, name, "");
        }
}

/* Any copy of a removed base may be the last one, until the node of the overlay has fetched it. */
static void find_overlays(const struct holds_config *cfg, struct hold_query *q)
{
    struct overlay_filter all = {.hash = q->hash, .includes_stranded = true};
    struct overlay_filter own = all;
    const struct registered_overlay *r;

    own.is_own = own.needs_local_copy = true;
    for (size_t it = 0;
         (r = overlays_next(cfg->overlays, &all, &it)) != NULL;) {
        own.id = r->id;
        if (overlays_next(cfg->overlays, &own, &(size_t){0}) != NULL ||
            (catalogue_entry(cfg->survey->catalogue, r->name, r->version,
                             &r->hash) == NULL &&
             (r->base != BASE_COMPLETE || q->kinds & 1u << HOLD_BASE)))
            report(q, r->path, r->id);
    }
}

static void find_doubts(const struct holds_config *cfg, struct hold_query *q)
{
    const struct doubt_filter f = {.hash = q->hash};
    const struct doubt *d;
    char name[2 * IMAGE_NAME_SIZE];

    for (size_t it = 0;
         (d = doubts_next(cfg->survey->catalogue, &f, &it)) != NULL;)
        if (doubt_needs_local_copy(cfg->survey, d)) {
            snprintf(name, sizeof name, "%s:%s", d->name, d->version);
            report(q, name, d->id);
        }
}

static void find_share(const struct holds_config *cfg, struct hold_query *q)
{
    char name[HASH_TEXT_SIZE], id[HASH_TEXT_SIZE];

    if (!node_access_holds(cfg->node, q->hash))
        return;
    hash_format_short(q->hash, name);
    hash_format(q->hash, id);
    report(q, name, id);
}

/* ---- holds of the cluster on a version ------------------------------------*/

static void find_channels(const struct holds_config *cfg, struct hold_query *q)
{
    const char *channel;

    for (size_t it = 0; (channel = catalogue_next_needing_channel(
                             cfg->survey->catalogue, &it, q->image)) != NULL;)
        report(q, channel, "");
}

static bool note_history(const char *channel, const struct channel_target *now,
                         const struct channel_history *h, void *arg)
{
    struct hold_query *q = arg;

    if (strcmp(channel_history_last_other(h, now), q->version) == 0)
        report(q, channel, "");
    return true;
}

static void find_previous(const struct holds_config *cfg, struct hold_query *q)
{
    q->err = histories_visit(cfg->survey->catalogue, q->name, q->histories,
                             note_history, q);
}

static void find_users(const struct holds_config *cfg, struct hold_query *q)
{
    struct disk_address a = {.hash = q->image->hash};

    memcpy(a.name, q->image->name, sizeof a.name);
    memcpy(a.version, q->image->version, sizeof a.version);
    if (leases_get_use(cfg->leases, &a).kind != USE_NONE ||
        usage_next_user(cfg->survey, q->image,
                        &(struct image_user){.is_cautious = true}))
        report(q, "", "");
}

/* An overlay of a removed content does not keep the version that now has its name. */
static void find_derived(const struct holds_config *cfg, struct hold_query *q)
{
    const struct overlay_filter f = {
        .name = q->name, .version = q->version, .hash = &q->image->hash};
    const struct catalogue_record *position = NULL;

    if (overlays_next(cfg->overlays, &f, &(size_t){0}) != NULL ||
        usage_next_overlay_consumer(cfg->survey, q->image, &position) != NULL)
        report(q, "", "");
}

static void find_preloads(const struct holds_config *cfg, struct hold_query *q)
{
    const struct rollout_rule *r;

    for (size_t it = 0;
         (r = rollout_rules_next(cfg->rollouts->rules, &it)) != NULL;)
        if (strcmp(r->name, q->name) == 0 &&
            rollout_rule_choose(r, cfg->survey->catalogue, q->version).kind ==
                GOAL_PRELOAD)
            report(q, r->channel, "");
}

/* ---- the query ------------------------------------------------------------*/

typedef void owner_fn(const struct holds_config *cfg, struct hold_query *q);

/* `firn images keep` prints its reasons in this order. */
static const struct {
    enum hold_kind kind;
    owner_fn *on_blob, *on_version;
} owners[] = {
    {HOLD_BASE, find_base, NULL},
    {HOLD_CHANNEL, NULL, find_channels},
    {HOLD_PREVIOUS, NULL, find_previous},
    {HOLD_USE, find_disks, find_users},
    {HOLD_OVERLAY, find_overlays, find_derived},
    {HOLD_PRELOAD, NULL, find_preloads},
    {HOLD_DOUBT, find_doubts, NULL},
    {HOLD_SHARE, find_share, NULL},
};

unsigned holds_query(const struct holds *h, struct hold_query *q)
{
    if (q->name != NULL)
        survey_nodes(h->cfg.survey);
    for (size_t i = 0; i < sizeof owners / sizeof *owners; i++) {
        size_t it = 0;

        q->kind = owners[i].kind;
        if (q->hash != NULL && owners[i].on_blob != NULL)
            owners[i].on_blob(&h->cfg, q);
        /* In a conflict, a hold on any content is a hold on the version. */
        while (q->name != NULL && owners[i].on_version != NULL &&
               q->err == ERR_OK && !(q->kinds & 1u << q->kind) &&
               (q->image = catalogue_next_content(h->cfg.survey->catalogue,
                                                  q->name, q->version, &it)) !=
                   NULL)
            owners[i].on_version(&h->cfg, q);
    }
    return q->blocks;
}
