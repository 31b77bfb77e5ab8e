#include "server/fleet/access/inventory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/disk_monitor.h"
#include "base/minmax.h"
#include "server/auth/credentials.h"
#include "server/http/server.h"
#include "server/node/audit.h"

/* Other nodes can fill only half of a list, so that they cannot displace the items of holders. */
#define ITEMS_MAX 20000u

_Static_assert(ACCESS_CREATOR_SIZE == MEMBERS_CREATOR_MAX + 1,
               "tokens and invitations have the same creators");

bool inventory_is_shared(const struct inventory_item *item)
{
    return item->is_invitation || item->token.is_cluster;
}

static enum err append_item(struct inventory *list,
                            const struct inventory_item *item)
{
    if (list->len == list->cap) {
        size_t cap = 2 * list->cap + 8;
        struct inventory_item *more = reallocarray(list->at, cap, sizeof *more);

        if (more == NULL)
            return ERR_NOMEM;
        list->at = more;
        list->cap = cap;
    }
    list->at[list->len++] = *item;
    return ERR_OK;
}

/* ---- the items of this node -------------------------------------------------*/

static bool is_selected(const struct inventory_request *r,
                        const struct inventory_item *item)
{
    if (r->action == INVENTORY_REVOKE && *r->created_by != '\0')
        return strcmp(r->created_by, item->token.created_by) == 0;
    return r->action == INVENTORY_LIST || hash_equal(&r->id, &item->id);
}

/* A renewal never shortens a lifetime. */
static bool needs_change(const struct inventory_request *r,
                         const struct access_token *t)
{
    return r->action == INVENTORY_REVOKE ||
           (r->action == INVENTORY_RENEW && t->expires_ms != 0 &&
            t->expires_ms < r->expires_ms);
}

static enum inventory_obstacle find_obstacle(const struct inventory_context *x,
                                             const struct inventory_request *r,
                                             const struct inventory_item *item)
{
    const struct node *n = api_context(x->api)->node;
    const struct cluster_member *self = node_find_member(n, &n->key.id);

    if (x->peer != NULL && x->set == NULL)
        return INVENTORY_ONLY_ON_NODE;
    if ((item->token.is_cluster && x->set == NULL) ||
        (item->is_invitation && (self == NULL || !member_can_sign(self))))
        return INVENTORY_ONLY_ON_MEMBER;
    if (r->action != INVENTORY_RENEW || !inventory_is_shared(item))
        return INVENTORY_OK;
    /* A member that is cut off may have missed the revocation of the item or of the caller. */
    if (!x->has_majority)
        return INVENTORY_NO_MAJORITY;
    return node_id_equal(&item->node, &n->key.id) ? INVENTORY_OK
                                                  : INVENTORY_ONLY_ON_NODE;
}

static enum err change_token(const struct inventory_context *x,
                             const struct inventory_request *r,
                             const struct token_record *t)
{
    struct access *a = api_access(x->api);

    if (t->token.is_cluster) {
        if (r->action == INVENTORY_REVOKE)
            credentials_revoke_token(x->set, &t->hash);
        else
            credentials_renew_token(x->set, &t->hash, r->expires_ms);
        return ERR_OK;
    }
    if (disk_is_stalled())
        return ERR_TIMEOUT; /* the write would block the loop */
    return r->action == INVENTORY_REVOKE
               ? access_remove(a, t->token.name)
               : access_set_expiry(a, t->token.name, r->expires_ms);
}

static enum err change_invitation(struct node *n,
                                  const struct inventory_request *r,
                                  const struct inventory_item *item)
{
    struct node_id code;
    enum err e;

    memcpy(code.b, item->id.b, sizeof code.b);
    if (r->action == INVENTORY_REVOKE)
        return cluster_revoke(n, &code, NULL);
    e = members_renew(n->cluster.now->members, &n->key, &code, r->expires_ms);
    return e == ERR_OK ? cluster_publish(n) : e;
}

/* The call of a client has its own line. */
static void audit_change(const struct inventory_context *x,
                         const struct inventory_request *r,
                         const struct inventory_item *item)
{
    char peer[NODE_ID_HEX_SIZE];

    if (x->peer == NULL || inventory_is_shared(item))
        return;
    node_id_hex(x->peer, peer);
    audit_add(api_context(x->api)->node->audit,
              &(struct audit_entry){.by = "member",
                                    .name = r->caller,
                                    .address = peer,
                                    .action = r->action == INVENTORY_REVOKE
                                                  ? "revokeCredentials"
                                                  : "renewCredential",
                                    .object = item->token.name});
}

/* `record` is NULL for an invitation. */
static void change_item(const struct inventory_context *x,
                        const struct inventory_request *r,
                        const struct token_record *record,
                        struct inventory_item *item)
{
    enum err e;

    if (!needs_change(r, &item->token))
        return;
    item->obstacle = find_obstacle(x, r, item);
    if (item->obstacle != INVENTORY_OK)
        return;
    e = record != NULL ? change_token(x, r, record)
                       : change_invitation(api_context(x->api)->node, r, item);
    if (e != ERR_OK) {
        item->obstacle = INVENTORY_NOT_SAVED;
        return;
    }
    if (r->action == INVENTORY_RENEW)
        item->token.expires_ms = r->expires_ms;
    audit_change(x, r, item);
}

static enum err apply_to_tokens(const struct inventory_context *x,
                                const struct inventory_request *r,
                                struct inventory *out)
{
    size_t len;
    struct token_record *all = access_list_records(api_access(x->api), &len);
    enum err e = all != NULL ? ERR_OK : ERR_NOMEM;

    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        struct inventory_item item = {.node = api_context(x->api)->node->key.id,
                                      .token = all[i].token};

        /* The hash itself would let its reader pose as a member; see crypto/token_proof.h. */
        hash_bytes(&all[i].hash, sizeof all[i].hash, &item.id);
        if (!is_selected(r, &item))
            continue;
        change_item(x, r, &all[i], &item);
        e = append_item(out, &item);
    }
    free(all);
    return e;
}

static struct inventory_item describe_code(const struct members_code *code)
{
    struct inventory_item item = {.node = code->by,
                                  .is_invitation = true,
                                  .token = {.created_ms = code->made_ms,
                                            .expires_ms = code->expires_ms,
                                            .used_ms = code->used_ms}};

    memcpy(item.id.b, code->id.b, sizeof item.id.b);
    memcpy(item.token.created_by, code->created_by, ACCESS_CREATOR_SIZE);
    snprintf(item.token.name, sizeof item.token.name, "invitation for %s%s%s%s",
             code->is_reusable ? "" : "one ",
             code->is_ephemeral ? "ephemeral " : "",
             code->is_consumer ? "consumer" : "member",
             code->is_reusable ? "s" : "");
    return item;
}

/* The changes follow the iteration, because they renumber the records. */
static enum err apply_to_invitations(const struct inventory_context *x,
                                     const struct inventory_request *r,
                                     struct inventory *out)
{
    const struct node *n = api_context(x->api)->node;
    size_t it = 0, first = out->len;
    struct members_code code;
    enum err e = ERR_OK;

    while (e == ERR_OK && n->cluster.now != NULL &&
           members_next_code(n->cluster.now->members, clock_wall_ms(), &it,
                             &code)) {
        struct inventory_item item = describe_code(&code);

        if ((code.is_reusable || !code.is_used) &&
            (x->peer == NULL || node_id_equal(&code.by, &n->key.id)) &&
            is_selected(r, &item))
            e = append_item(out, &item);
    }
    for (size_t i = first; i < out->len; i++)
        change_item(x, r, NULL, &out->at[i]);
    return e;
}

enum err inventory_apply(const struct inventory_context *x,
                         const struct inventory_request *r,
                         struct inventory *out)
{
    enum err e = apply_to_tokens(x, r, out);

    if (r->action == INVENTORY_REVOKE)
        api_check_logins(x->api);
    return e == ERR_OK ? apply_to_invitations(x, r, out) : e;
}

/* ---- other nodes ------------------------------------------------------------*/

enum err inventory_serve(const struct inventory_context *x,
                         struct slice request, struct buf *response)
{
    struct inventory_request r;
    struct inventory own = {0};
    enum err e = inventory_parse_request(request, &r)
                     ? inventory_apply(x, &r, &own)
                     : ERR_PROTO;

    if (e == ERR_OK)
        e = buf_add_varint(response, own.len);
    for (size_t i = 0; i < own.len && e == ERR_OK; i++)
        e = inventory_write_item(&own.at[i], response);
    free(own.at);
    return e;
}

static enum err merge_item(struct inventory *all, bool is_holder,
                           const struct inventory_item *item)
{
    for (size_t i = 0; i < all->len; i++) {
        struct inventory_item *known = &all->at[i];

        if (!inventory_is_shared(known) || !hash_equal(&known->id, &item->id))
            continue;
        if (!known->is_invitation)
            known->token.used_ms =
                max_u64(known->token.used_ms, item->token.used_ms);
        else if (is_holder && node_id_equal(&known->node, &item->node))
            *known = *item; /* only that node can renew it */
        return ERR_OK;
    }
    if (!is_holder && inventory_is_shared(item))
        return ERR_OK;
    return all->len < (is_holder ? ITEMS_MAX : ITEMS_MAX / 2)
               ? append_item(all, item)
               : ERR_LIMIT;
}

enum err inventory_merge(struct inventory *all, const struct node_id *peer,
                         bool is_holder, struct slice response)
{
    struct inventory_item item;
    enum err e = ERR_OK;
    struct cursor c;
    uint64_t len;

    cursor_init(&c, response.ptr, response.len);
    if (!cursor_varint(&c, &len))
        return ERR_PROTO;
    if (len >
        (is_holder ? ITEMS_MAX : ACCESS_MAX_TOKENS + ACCESS_MAX_MERGED_TOKENS))
        return ERR_LIMIT;
    for (; len > 0 && e == ERR_OK; len--) {
        if (!inventory_parse_item(&c, &item))
            return ERR_PROTO;
        item.node = *peer;
        e = merge_item(all, is_holder, &item);
    }
    return e;
}
