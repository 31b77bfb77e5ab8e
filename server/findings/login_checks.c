/* The checks of the members' logins, and of tokens and invitations. */
#include <stdlib.h>

#include "base/clock.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/access/inventory.h"
#include "server/fleet/modules.h"
#include "server/fleet/release/reports.h"
#include "server/http/server.h"

#define DAY_MS UINT64_C(86400000)
#define WARNING_MS (14 * DAY_MS)
#define LONG_LIVED_MS (28 * DAY_MS) /* a shorter lifetime is meant to end */
#define SHORT_ID_LEN 10

static void point_to_item(json_t *finding, const struct inventory_item *item)
{
    char id[HASH_TEXT_SIZE];

    hash_format(&item->id, id);
    id[SHORT_ID_LEN] = '\0';
    finding_fill_remedy(finding, "ID", id);
    finding_set(finding, "page", "access/%s",
                item->is_invitation ? "invitations" : "tokens");
}

static void check_expiry(struct findings *f, const struct inventory_item *item)
{
    const struct access_token *t = &item->token;
    uint64_t now = clock_wall_ms();
    json_t *finding;
    unsigned days;

    if (t->expires_ms <= now || t->expires_ms - now > WARNING_MS ||
        t->expires_ms <= t->created_ms + LONG_LIVED_MS)
        return;
    days = (unsigned)((t->expires_ms - now + DAY_MS - 1) / DAY_MS);
    finding =
        findings_add(f,
                     inventory_is_shared(item) ? FINDING_CREDENTIAL_EXPIRING
                                               : FINDING_TOKEN_EXPIRING,
                     t->name, "%s %s expires within %u day%s",
                     item->is_invitation ? "an" : "the token", t->name, days,
                     days == 1 ? "" : "s");
    point_to_item(finding, item);
}

/* This node may have been offline when the user's tokens were revoked, or was restored since. */
static void check_creator(struct findings *f, const struct inventory_item *item)
{
    struct users *users = access_users(api_access(f->stats.job.daemon->api));
    const struct access_token *t = &item->token;
    struct user_record found;
    json_t *finding;

    if (inventory_is_shared(item) || !users_is_name(t->created_by) ||
        (t->expires_ms != 0 && t->expires_ms <= clock_wall_ms()) ||
        users_find(users, t->created_by, &found.user, found.hash))
        return;
    finding = findings_add(
        f, FINDING_TOKEN_ORPHANED, t->name,
        "the token %s was created by %s, who is not a user of this node",
        t->name, t->created_by);
    point_to_item(finding, item);
}

/* Only the members that can renew an item of the cluster report it. */
static void check_inventory(struct findings *f)
{
    const struct node *n = f->stats.job.node;
    const struct cluster_member *self = node_find_member(n, &n->key.id);
    const struct inventory_context x = {.api = f->stats.job.daemon->api};
    const struct inventory_request list = {.action = INVENTORY_LIST};
    struct inventory own = {0};

    (void)!inventory_apply(&x, &list, &own); /* an error only omits items */
    for (size_t i = 0; i < own.len; i++) {
        if (!inventory_is_shared(&own.at[i]) ||
            (self != NULL && member_can_sign(self)))
            check_expiry(f, &own.at[i]);
        check_creator(f, &own.at[i]);
    }
    free(own.at);
}

static void check_reports(struct findings *f, bool knows_others)
{
    struct cluster_access *k = f->stats.job.daemon->fleet->access;
    struct node *n = f->stats.job.node;
    struct name_list open = {0}, closed = {0}, anonymous = {0};
    const struct cluster_member *m;
    struct access_report r;

    if (k == NULL || n->cluster.now == NULL)
        return;
    for (size_t it = 0;
         (m = members_next(n->cluster.now->members, &it)) != NULL;) {
        const char *name = hosts_name(f->stats.job.daemon->hosts, &m->id);

        if ((!knows_others && !node_id_equal(&m->id, &n->key.id)) ||
            !cluster_access_find_report(k, &m->id, &r))
            continue;
        if (r.trusts_local)
            name_list_add(&open, name);
        else if (r.requires_login)
            name_list_add(&closed, name);
        if (r.anonymous > 0)
            name_list_add(&anonymous, name);
    }
    if (open.len > 0 && closed.len > 0)
        findings_add(f, FINDING_MEMBER_OPEN, NULL,
                     "every local account has full access without a login on "
                     "%s, although a password protects %s",
                     name_list_end(&open), name_list_end(&closed));
    if (anonymous.len > 0 && cluster_access_set(k)->requires_login)
        findings_add(f, FINDING_ANONYMOUS_TOKENS, NULL,
                     "tokens that were created without a login exist on %s",
                     name_list_end(&anonymous));
}

static void on_refreshed(enum err e, void *arg)
{
    struct findings *f = arg;

    if (job_is_open(&f->stats.job))
        check_reports(f, e == ERR_OK);
    findings_resume(f);
}

/* A light consumer has only the reports that it last requested, which may be of any age. */
void check_logins(struct findings *f)
{
    struct node *n = f->stats.job.node;
    bool is_light = node_is_light(n, &n->key.id);

    check_inventory(f);
    if (!is_light || f->reaches_no_full_member || f->depth != FINDINGS_ALL) {
        check_reports(f, !is_light);
        return;
    }
    f->pending++;
    host_reports_refresh(f->stats.job.daemon->fleet->reports, on_refreshed, f);
}
