/* The checks of the members' logins. */
#include "server/access/cluster_access.h"
#include "server/daemon.h"
#include "server/findings/findings.h"
#include "server/release/reports.h"

static void check_reports(struct findings *f, bool knows_others)
{
    struct cluster_access *k = f->stats.job.daemon->access;
    struct node *n = f->stats.job.node;
    struct name_list open = {0}, closed = {0}, anonymous = {0};
    const struct cluster_member *m;
    struct access_report r;

    if (k == NULL || n->cluster.now == NULL)
        return;
    for (size_t it = 0;
         (m = members_next(n->cluster.now->members, &it)) != NULL;) {
        const char *name = node_display_name(n, &m->id);

        if ((!knows_others && !node_id_equal(&m->id, &n->key.id)) ||
            !cluster_access_find_report(k, &m->id, &r))
            continue;
        name_list_add(r.requires_login && !r.trusts_local ? &closed : &open,
                      name);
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

    if (!is_light || f->is_cut_off || f->depth != FINDINGS_ALL) {
        check_reports(f, !is_light);
        return;
    }
    f->pending++;
    host_reports_refresh(f->stats.job.daemon->reports, on_refreshed, f);
}
