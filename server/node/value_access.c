#include "server/node/value_access.h"

#include "documents/documents.h"
#include "server/node/membership.h"
#include "server/node/node.h"

/* A request names only a hash, so every peer counts as a guest of a shared document. Joining creates
 * no share, which would outlast a revocation; it admits only the nodes in the ticket. */
static bool may_read_values(const struct node *n, const struct doc *doc,
                            const struct node_id *peer)
{
    return node_shares_doc(n, doc_get_id(doc)) || doc_has_origin(doc, peer);
}

/* Would an honest guest request this value, although the node does not serve it? */
static bool is_mistimed(const struct doc *doc, const struct hash *h,
                        enum doc_value value)
{
    return value == DOC_VALUE_DELETED || value == DOC_VALUE_SUPERSEDED ||
           doc_awaits_value(doc, h);
}

enum err value_access_describe(struct node *n, const struct node_id *peer,
                               const struct hash *h, struct acl_object *blob,
                               bool *was_value)
{
    bool is_open = node_access_rule(n) == ACCESS_ANYONE, is_pending = false;
    struct doc *doc;

    for (size_t it = 0;
         !blob->has_ticket && (doc = docs_next(n->docs, &it)) != NULL;) {
        enum doc_value value;

        if (!is_open && !may_read_values(n, doc, peer))
            continue;
        value = doc_find_value(doc, h);
        is_pending |= value == DOC_VALUE_PENDING;
        *was_value |= !is_open && is_mistimed(doc, h, value);
        if (value == DOC_VALUE_PENDING || value == DOC_VALUE_NONE ||
            value == DOC_VALUE_DELETED)
            continue;
        blob->is_value = true;
        blob->has_ticket =
            is_open ? value >= DOC_VALUE_OF_GUEST && doc_has_peer(doc, peer)
                    : value >= DOC_VALUE_RECEIVED;
    }
    return is_pending && !blob->has_ticket ? ERR_AGAIN : ERR_OK;
}
