#include "server/fleet/holds/loss.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "images/lifecycle/orphans.h"
#include "raft/consensus.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/holds/holds_int.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/walk.h"
#include "server/node/node.h"

/* For this time after a start or a join, a report may wait for the leader and the catalogue. */
#define CATCH_UP_MS 10000

/* A report in the making:
 *
 *     ask the member -> read -> (read the leader's keys -> wait for the catalogue -> read again) */
struct loss_inquiry {
    struct list node; /* in `reports`, while it waits for the catalogue */
    struct holds *holds;
    enum loss_confirmation confirmation;
    struct loss_list own; /* as the member has reported it */
    struct loss_report *report;
    size_t listed_cap, configs_cap;
    enum err err;
    struct kv_walk walk;
    unsigned attempts; /* of the walk */
    loss_report_fn *done;
    void *arg;
};

/* ---- the result -----------------------------------------------------------*/

bool loss_is_finished(const struct loss_report *r)
{
    return r->remaining == 0 && r->losses.total == 0 &&
           r->inventory != INVENTORY_PENDING;
}

bool loss_is_blocked(const struct loss_report *r)
{
    return !loss_is_finished(r) && r->copying == 0 && r->losses.copying == 0 &&
           r->inventory != INVENTORY_PENDING;
}

const char *loss_drain_state(const struct loss_report *r)
{
    if (!r->is_draining)
        return "none";
    if (loss_is_finished(r))
        return "done";
    return loss_is_blocked(r) ? "blocked" : "copying";
}

bool loss_is_safe(const struct loss_report *r)
{
    return r->losses.total == 0 && !r->is_stale &&
           (r->inventory == INVENTORY_COMPLETE ||
            r->inventory == INVENTORY_CONSUMER);
}

bool loss_is_drained(const struct loss_report *r)
{
    return r->is_draining && loss_is_finished(r) && loss_is_safe(r);
}

bool loss_is_known(const struct loss_report *r)
{
    return r->losses.total > 0 || r->is_listing;
}

bool loss_is_known_after_demotion(const struct loss_report *r)
{
    for (size_t i = 0; i < r->losses.len; i++)
        if (hold_kinds[r->losses.at[i].kind].drain == DRAIN_BY_HANDOVER)
            return true;
    return r->losses.total > r->losses.len || r->is_listing;
}

const char *loss_inventory_text(enum loss_inventory i)
{
    static const char *const texts[] = {
#define LOSS_INVENTORY_TEXT(name, text) text,
        LOSS_INVENTORIES(LOSS_INVENTORY_TEXT)
#undef LOSS_INVENTORY_TEXT
    };

    return texts[i];
}

static void clear_report(struct loss_report *r)
{
    loss_list_clear(&r->losses);
    free(r->listed);
    free(r->configs);
    free(r->overlays);
    *r = (struct loss_report){.node = r->node,
                              .inventory = r->inventory,
                              .is_stale = r->is_stale,
                              .is_listing = r->is_listing};
}

void loss_report_free(struct loss_report *r)
{
    if (r != NULL)
        clear_report(r);
    free(r);
}

/* ---- reading --------------------------------------------------------------*/

static void add_loss(struct loss_inquiry *q, const struct loss *loss)
{
    if (loss_list_add(&q->report->losses, loss) != ERR_OK)
        q->err = ERR_NOMEM;
}

static const struct loss *find_loss(const struct loss_list *l,
                                    enum hold_kind kind, const char *name)
{
    for (size_t i = 0; i < l->len; i++)
        if (l->at[i].kind == kind && strcmp(l->at[i].name, name) == 0)
            return &l->at[i];
    return NULL;
}

static enum loss_state state_of_image(const struct drain_item *item)
{
    static const enum loss_state states[] = {
        [DRAIN_SAFE] = LOSS_COPYING,        [DRAIN_COPYING] = LOSS_COPYING,
        [DRAIN_NO_SOURCE] = LOSS_NO_SOURCE, [DRAIN_OFFLINE] = LOSS_OFFLINE,
        [DRAIN_NO_SPACE] = LOSS_NO_SPACE,   [DRAIN_NO_NODE] = LOSS_NO_NODE};

    return item->is_refused ? LOSS_REFUSED : states[item->state];
}

static void list_image(struct loss_inquiry *q, const struct drain_item *item)
{
    struct loss_report *r = q->report;
    size_t at = item->online_elsewhere == 0 ? r->at_risk : r->listed_len;
    struct loss_image *listed;

    if (at >= LOSSES_MAX)
        return;
    if (r->listed_len == LOSSES_MAX)
        r->listed_len--;
    if (ARRAY_GROW(r->listed, r->listed_len, q->listed_cap) != ERR_OK) {
        q->err = ERR_NOMEM;
        return;
    }
    listed = &r->listed[at];
    memmove(listed + 1, listed, (r->listed_len++ - at) * sizeof *listed);
    *listed = (struct loss_image){.size = item->image->size, .item = *item};
    listed->item.image = NULL;
    memcpy(listed->name, item->image->name, sizeof listed->name);
    memcpy(listed->version, item->image->version, sizeof listed->version);
}

static void add_image(const struct drain_item *item, void *arg)
{
    struct loss_inquiry *q = arg;
    struct loss_report *r = q->report;
    const struct image *im = item->image;
    struct loss loss = {.kind = item->is_removed_base ? HOLD_BASE : HOLD_IMAGE,
                        .state = state_of_image(item),
                        .bytes = im->allocated,
                        .count = 1};
    const struct loss *own;

    r->images++;
    if (item->state == DRAIN_SAFE || q->err != ERR_OK)
        return;
    snprintf(loss.name, sizeof loss.name, "%.127s:%.127s", im->name,
             im->version);
    own = find_loss(&q->own, HOLD_IMAGE, loss.name);
    if (own != NULL && own->state == LOSS_DAMAGED)
        loss.state = LOSS_DAMAGED;
    list_image(q, item);
    r->remaining++;
    r->remaining_bytes = loss_sum(r->remaining_bytes, im->allocated);
    r->copying += loss.state == LOSS_COPYING;
    r->losses.copied_bytes = loss_sum(r->losses.copied_bytes, item->copied);
    if (item->online_elsewhere > 0)
        return;
    r->at_risk++;
    add_loss(q, &loss);
}

static void add_revision(const struct config_drain_item *item, void *arg)
{
    struct loss_inquiry *q = arg;
    struct loss_report *r = q->report;
    struct loss loss = {.kind = HOLD_CONFIGURATION,
                        .state = !item->has_source      ? LOSS_NO_SOURCE
                                 : !item->has_candidate ? LOSS_NO_NODE
                                 : !item->has_space     ? LOSS_NO_SPACE
                                                        : LOSS_COPYING,
                        .bytes = item->bytes,
                        .count = 1};

    snprintf(loss.name, sizeof loss.name, "%s", item->name);
    add_loss(q, &loss);
    if (!item->is_current)
        return;
    if (ARRAY_GROW(r->configs, r->configs_len, q->configs_cap) == ERR_OK)
        snprintf(r->configs[r->configs_len++], IMAGE_NAME_SIZE, "%s",
                 item->name);
    else
        q->err = ERR_NOMEM;
}

/* The member also lists its images, because this node may not know them, or their damage, yet. */
static void add_own_losses(struct loss_inquiry *q)
{
    struct loss_list *all = &q->report->losses;
    const struct loss_list *own = &q->own;
    uint64_t copying = own->copying, bytes = own->bytes;

    for (size_t i = 0; i < own->len; i++) {
        const struct loss *loss = &own->at[i];

        copying -= loss->state == LOSS_COPYING;
        bytes -= loss->bytes < bytes ? loss->bytes : bytes;
        if ((loss->kind != HOLD_IMAGE && loss->kind != HOLD_BASE) ||
            find_loss(all, loss->kind, loss->name) == NULL)
            add_loss(q, loss);
    }
    all->total = loss_sum(all->total, own->total - own->len);
    all->copying = loss_sum(all->copying, copying);
    all->bytes = loss_sum(all->bytes, bytes);
    all->copied_bytes = loss_sum(all->copied_bytes, own->copied_bytes);
}

static void list_overlays(struct loss_inquiry *q)
{
    const struct holds_config *cfg = &q->holds->cfg;
    struct loss_report *r = q->report;
    const struct cluster_member *m = node_find_member(cfg->node, &r->node);
    struct lasting_overlay v;
    size_t cap = 0;

    if (m == NULL || m->is_ephemeral)
        return;
    for (size_t it = 0;
         lasting_overlays_next(cfg->survey->catalogue, &it, &v);) {
        struct loss_overlay *listed;

        if (!node_id_equal(v.node, &r->node) ||
            ++r->overlays_total > LOSSES_MAX)
            continue;
        if (ARRAY_GROW(r->overlays, r->overlays_len, cap) != ERR_OK) {
            q->err = ERR_NOMEM;
            return;
        }
        listed = &r->overlays[r->overlays_len++];
        snprintf(listed->name, sizeof listed->name, "%s", v.name);
        snprintf(listed->version, sizeof listed->version, "%s", v.version);
        snprintf(listed->path, sizeof listed->path, "%s", v.path);
    }
}

static void read_report(struct loss_inquiry *q)
{
    const struct holds_config *cfg = &q->holds->cfg;
    struct loss_report *r = q->report;

    clear_report(r);
    q->listed_cap = q->configs_cap = 0;
    r->is_draining = survey_is_draining(cfg->survey, &r->node);
    if (r->is_draining && q->own.is_provisional)
        r->inventory = INVENTORY_PENDING;
    drain_list(cfg->survey, &r->node, add_image, q);
    /* The roster still treats the member as draining. */
    config_replicas_drain(cfg->config_replicas, &r->node, add_revision, q);
    add_own_losses(q);
    list_overlays(q);
}

/* ---- confirming that nothing is lost --------------------------------------*/

static void end_inquiry(struct loss_inquiry *q, enum err e)
{
    if (e != ERR_OK) {
        loss_report_free(q->report);
        q->report = NULL;
    }
    list_remove(&q->node);
    q->done(e, q->report, q->arg);
    loss_list_clear(&q->own);
    free(q);
}

static bool has_caught_up(const struct holds *h)
{
    struct survey *s = h->cfg.survey;

    survey_nodes(s);
    return s->roster.len + s->unreported <= 1 ||
           catalogue_has_caught_up(s->catalogue);
}

static bool may_wait(const struct holds *h)
{
    return !h->is_stopping &&
           catalogue_age_ms(h->cfg.survey->catalogue) < CATCH_UP_MS;
}

static void end_if_caught_up(struct loss_inquiry *q)
{
    struct holds *h = q->holds;

    if (h->is_closed) {
        end_inquiry(q, ERR_CLOSED);
        return;
    }
    if (may_wait(h) &&
        !(catalogue_is_read(h->cfg.survey->catalogue) && has_caught_up(h)))
        return;
    q->report->is_stale |= !has_caught_up(h);
    read_report(q);
    end_inquiry(q, q->err);
}

void loss_tick(struct holds *h)
{
    LIST_FOREACH (it, tmp, &h->reports)
        end_if_caught_up(LIST_ENTRY(it, struct loss_inquiry, node));
}

static bool copy_key(struct kv_walk *w, const struct kv_entry *entry)
{
    struct holds *h = LIST_ENTRY(w, struct loss_inquiry, walk)->holds;

    if (!h->is_closed)
        configs_take_key(h->cfg.configs, entry);
    return true;
}

static void confirm(struct loss_inquiry *q);

/* A missing leader is no error, so that a dead voter can be drained. */
static void on_keys_copied(struct kv_walk *w, enum err e)
{
    struct loss_inquiry *q = LIST_ENTRY(w, struct loss_inquiry, walk);

    if (e == ERR_CLOSED) {
        end_inquiry(q, e);
        return;
    }
    /* Each attempt is short, so that it does not delay a shutdown. */
    if ((e == ERR_UNREACHABLE || e == ERR_TIMEOUT) && may_wait(q->holds) &&
        ++q->attempts < CATCH_UP_MS / KV_STALE_AFTER_MS) {
        confirm(q);
        return;
    }
    q->report->is_stale =
        e != ERR_UNSUPPORTED && (e != ERR_OK || w->source == KV_WALK_LOCAL);
    list_push_back(&q->holds->reports, &q->node);
    end_if_caught_up(q);
}

static void confirm(struct loss_inquiry *q)
{
    q->walk = (struct kv_walk){.prefix = CONFIG_KEY_PREFIX,
                               .source = may_wait(q->holds) ? KV_WALK_LEADER
                                                            : KV_WALK_FRESHEST,
                               .timeout_ms = KV_STALE_AFTER_MS,
                               .visit = copy_key,
                               .done = on_keys_copied};
    kv_walk_start(&q->walk, q->holds->cfg.consensus);
}

/* A result without a loss invites a removal. The dashboard polls members that are not draining, so
 * only a node that may still be catching up confirms their result. */
static bool needs_confirmation(const struct loss_inquiry *q)
{
    const struct loss_report *r = q->report;

    if (q->confirmation != LOSS_CONFIRM)
        return false;
    return r->is_draining ? loss_is_finished(r)
                          : r->losses.total == 0 && may_wait(q->holds);
}

static void continue_inquiry(struct loss_inquiry *q, enum loss_inventory i)
{
    struct consensus_info keys;

    if (q->holds->is_closed) {
        end_inquiry(q, ERR_CLOSED);
        return;
    }
    q->report->inventory = i;
    read_report(q);
    if (needs_confirmation(q)) {
        confirm(q);
        return;
    }
    consensus_get_info(q->holds->cfg.consensus, &keys);
    q->report->is_stale = (keys.state != CONSENSUS_NONE && !keys.has_leader) ||
                          !has_caught_up(q->holds);
    end_inquiry(q, q->err);
}

/* ---- asking the member ----------------------------------------------------*/

static void on_losses(enum err e, const struct node_id *peer,
                      struct slice response, void *arg)
{
    struct loss_inquiry *q = arg;

    if (e == ERR_OK && (e = drain_read_losses(response, &q->own)) != ERR_OK)
        loss_list_clear(&q->own);
    q->report->is_listing = e == ERR_AGAIN;
    if (e == ERR_OK || e == ERR_UNSUPPORTED)
        continue_inquiry(q, e == ERR_OK ? INVENTORY_COMPLETE
                                        : INVENTORY_UNSUPPORTED);
    else
        continue_inquiry(q, !q->holds->is_closed &&
                                    hosts_is_online(q->holds->cfg.hosts, peer)
                                ? INVENTORY_PENDING
                                : INVENTORY_OFFLINE);
}

void loss_report(struct holds *h, const struct node_id *node,
                 enum loss_confirmation confirmation, loss_report_fn *done,
                 void *arg)
{
    struct loss_inquiry *q = malloc(sizeof *q);
    struct loss_report *r = calloc(1, sizeof *r);
    struct node *n = h->cfg.node;
    struct buf request;
    enum err e;

    if (q == NULL || r == NULL) {
        free(q);
        free(r);
        done(ERR_NOMEM, NULL, arg);
        return;
    }
    r->node = *node;
    *q = (struct loss_inquiry){.holds = h,
                               .confirmation = confirmation,
                               .report = r,
                               .done = done,
                               .arg = arg};
    if (node_is_consumer(n, node)) {
        continue_inquiry(q, INVENTORY_CONSUMER);
        return;
    }
    /* A consumer may not ask. */
    if (node_is_consumer(n, &n->key.id) ||
        !hosts_is_online(h->cfg.hosts, node)) {
        continue_inquiry(q, hosts_is_online(h->cfg.hosts, node)
                                ? INVENTORY_UNSUPPORTED
                                : INVENTORY_OFFLINE);
        return;
    }
    buf_init(&request, 2);
    e = buf_add_u8(&request, DRAIN_ASK_LOSSES);
    if (e == ERR_OK)
        e = buf_add_u8(&request, survey_is_draining(h->cfg.survey, node));
    if (e == ERR_OK)
        e = exchange_start(h->exchanges, node, &request, on_losses, q);
    if (e != ERR_OK)
        on_losses(e, node, (struct slice){0}, q);
}
