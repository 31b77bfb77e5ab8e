#include "server/fleet/replacement.h"

#include <inttypes.h>

#include "base/log.h"
#include "server/fleet/holds/loss.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/kv/labels.h"
#include "server/fleet/kv/member_expiry.h"
#include "server/fleet/kv/settings.h"
#include "server/fleet/modules.h"
#include "server/node/audit.h"
#include "server/node/node.h"

#define BATCH_MAX 16 /* removals in one tick */
/* A stopped node can appear to run for this many times peers.dead_after, until all its links have ended. */
#define OVERLAP_FACTOR 2

/* The members are copies, because the removal changes the list. */
struct replacement {
    struct fleet *fleet;
    struct cluster_member old, successor;
};

/* NULL: `old` stays. */
static const struct cluster_member *
find_successor(struct fleet *f, const struct cluster_member *old)
{
    uint64_t dead_ms = node_settings_now(f->settings)->peers.dead_ms;
    const struct cluster_member *m;
    uint64_t last_seen_ms;

    if (member_expiry_offline_ms(f->expiry, &old->id) < dead_ms)
        return NULL;
    last_seen_ms = hosts_get(f->hosts, &old->id).last_seen_ms;
    for (size_t it = 0;
         (m = members_next(f->node->cluster.now->members, &it)) != NULL;)
        if (member_may_replace(m, old) &&
            last_seen_ms < m->since_ms + OVERLAP_FACTOR * dead_ms &&
            hosts_is_online(f->hosts, &m->id) &&
            hosts_get(f->hosts, &m->id).has_reported)
            return m;
    return NULL;
}

/* Returns true once the successor has the labels. Its setting node.labels prevails over the old one's. */
static bool transfer_labels(struct fleet *f, const struct node_id *from,
                            const struct node_id *to)
{
    struct host replaced = hosts_get(f->hosts, from);
    struct host successor = hosts_get(f->hosts, to);
    struct buf old, own, missing;
    bool is_done;

    buf_init(&old, SIZE_MAX);
    buf_init(&own, SIZE_MAX);
    buf_init(&missing, SIZE_MAX);
    is_done =
        host_labels(&replaced, &old) == ERR_OK &&
        host_labels(&successor, &own) == ERR_OK &&
        labels_subtract((const char *)old.ptr, (const char *)own.ptr,
                        &missing) == ERR_OK &&
        label_keys_inherit(f->label_keys, from, to, (const char *)missing.ptr);
    buf_clear(&old);
    buf_clear(&own);
    buf_clear(&missing);
    return is_done;
}

static void record_replacement(const struct replacement *r,
                               const struct loss_report *report)
{
    const struct loss_list *losses = &report->losses;
    char old[NODE_ID_HEX_SIZE], successor[NODE_ID_HEX_SIZE];
    struct errmsg lost = {0};

    node_id_hex(&r->old.id, old);
    node_id_hex(&r->successor.id, successor);
    if (losses->total > 0)
        err_set(&lost, "%" PRIu64 " lost:", losses->total);
    for (size_t i = 0; i < losses->len; i++) {
        err_set(&lost, "%s %s", lost.text, losses->at[i].name);
        log_warn(LOG_NODE,
                 "the replaced node %.10s %s had the last available copy of %s",
                 old, r->old.name, losses->at[i].name);
    }
    if (report->overlays_len > 0)
        err_set(&lost,
                "%s%sthe bases of its overlays are now doubtful:", lost.text,
                losses->total > 0 ? "; " : "");
    for (size_t i = 0; i < report->overlays_len; i++) {
        const struct loss_overlay *v = &report->overlays[i];

        err_set(&lost, "%s %s:%s", lost.text, v->name, v->version);
        log_warn(LOG_NODE,
                 "the replaced node %.10s %s had overlays of %s:%s; register "
                 "those that still exist again",
                 old, r->old.name, v->name, v->version);
    }
    log_info(LOG_NODE, "node %.10s has replaced the offline consumer %.10s %s",
             successor, old, r->old.name);
    audit_add(r->fleet->node->audit,
              &(struct audit_entry){.by = "peer",
                                    .name = successor,
                                    .action = "replaceMember",
                                    .target = old,
                                    .object = r->old.name,
                                    .reason = *lost.text != '\0'
                                                  ? lost.text
                                                  : "nothing is lost"});
}

static void remove_replaced(enum err e, struct loss_report *report, void *arg)
{
    const struct replacement *r = arg;
    struct node *n = r->fleet->node;

    if (e != ERR_OK)
        return;
    e = cluster_remove(n, &r->old.id, true, &(size_t){0}, &(struct errmsg){0});
    /* The removal is in effect even if the list could not be saved. */
    if (!node_is_member(n, &r->old.id))
        record_replacement(r, report);
    else
        log_debug(LOG_NODE, "cannot replace %s: %s", r->old.name, err_text(e));
    loss_report_free(report);
}

void replacement_tick(struct fleet *f)
{
    const struct join_cluster *c = f->node->cluster.now;
    struct replacement due[BATCH_MAX];
    const struct cluster_member *old;
    size_t it = 0, len = 0;

    while (c != NULL && len < BATCH_MAX &&
           (old = members_next(c->members, &it)) != NULL) {
        const struct cluster_member *m = find_successor(f, old);

        if (m != NULL && transfer_labels(f, &old->id, &m->id))
            due[len++] = (struct replacement){f, *old, *m};
    }
    for (size_t i = 0; i < len; i++)
        loss_report(f->holds, &due[i].old.id, LOSS_AS_KNOWN, remove_replaced,
                    &due[i]);
}
