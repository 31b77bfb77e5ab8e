#include "server/fleet/access/created.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "server/auth/credentials.h"
#include "server/http/server.h"

static bool is_full_member(const struct node *n, const struct node_id *id)
{
    const struct cluster_member *m = node_find_member(n, id);

    return m != NULL && member_can_sign(m);
}

bool created_ends_with_user(struct api *api, const struct inventory_item *item)
{
    const struct node *n = api_context(api)->node;
    const struct access_token *t = &item->token;
    struct user_record found;

    if (!users_find(access_users(api_access(api)), t->created_by, &found.user,
                    found.hash))
        return false;
    if (found.user.is_cluster)
        return t->is_cluster || is_full_member(n, &item->node);
    return t->is_cluster ? t->is_from_here
                         : node_id_equal(&item->node, &n->key.id);
}

enum err created_revoke_invitations(struct node *n, const char *user,
                                    enum created_reach reach)
{
    const uint64_t now_ms = clock_wall_ms();
    struct members_code code;
    enum err e = ERR_OK;
    size_t it = 0;

    while (e == ERR_OK && is_full_member(n, &n->key.id) &&
           members_next_code(n->cluster.now->members, now_ms, &it, &code)) {
        if (strcmp(code.created_by, user) != 0 ||
            (code.is_used && !code.is_reusable) ||
            (reach == CREATED_HERE && !node_id_equal(&code.by, &n->key.id)))
            continue;
        e = members_revoke(n->cluster.now->members, &n->key, &code.id, now_ms);
        if (e == ERR_OK)
            log_info(LOG_HTTP, "an invitation was revoked with the user \"%s\"",
                     user);
        it = 0; /* the revocation has renumbered the records */
    }
    return e;
}

enum err created_revoke_tokens(struct api *api, struct credentials *set,
                               const char *user, enum created_reach reach)
{
    size_t len;
    struct token_record *all = access_list_records(api_access(api), &len);

    if (all == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < len; i++) {
        const struct access_token *t = &all[i].token;

        if (!t->is_cluster || strcmp(t->created_by, user) != 0 ||
            (reach == CREATED_HERE && !t->is_from_here))
            continue;
        credentials_revoke_token(set, &all[i].hash);
        log_info(LOG_HTTP, "token \"%s\" was revoked with the user \"%s\"",
                 t->name, user);
    }
    free(all);
    return ERR_OK;
}
