/* The checks of the members' logins. */
#include "server/access/cluster_access.h"
#include "server/api/findings/findings.h"
#include "server/daemon.h"

void check_logins(struct findings *f)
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
        const char *name = node_id_equal(&m->id, &n->key.id)
                               ? n->name
                               : node_name_of(n, &m->id);

        if (!cluster_access_find_report(k, &m->id, &r))
            continue;
        name_list_add(r.requires_login && !r.trusts_local ? &closed : &open,
                      name);
        if (r.anonymous > 0)
            name_list_add(&anonymous, name);
    }
    if (open.len > 0 && closed.len > 0)
        findings_add(f, "member_open", NULL,
                     "every local account has full access without a login on "
                     "%s, although a password protects %s",
                     name_list_end(&open), name_list_end(&closed));
    if (anonymous.len > 0 && cluster_access_set(k)->requires_login)
        findings_add(f, "anonymous_tokens", NULL,
                     "tokens that were created without a login exist on %s",
                     name_list_end(&anonymous));
}
