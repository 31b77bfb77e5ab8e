#include "server/node/value_access.h"

#include "documents/documents.h"
#include "server/node/membership.h"
#include "server/node/node.h"

enum err value_access_describe(struct node *n, const struct node_id *peer,
                               const struct hash *h, struct acl_object *blob,
                               bool *was_value)
{
    bool is_open = node_access_rule(n) == ACCESS_ANYONE, is_pending = false;
    struct doc *doc;

    for (size_t it = 0;
         !blob->has_ticket && (doc = docs_next(n->docs, &it)) != NULL;) {
        enum doc_value value;

        if (!is_open && !node_shares_doc(n, doc_get_id(doc)))
            continue;
        value = doc_find_value(doc, h);
        is_pending |= value == DOC_VALUE_PENDING;
        *was_value |= value == DOC_VALUE_DELETED && !is_open;
        if (value == DOC_VALUE_PENDING || value == DOC_VALUE_NONE ||
            value == DOC_VALUE_DELETED)
            continue;
        blob->is_value = true;
        blob->has_ticket =
            is_open ? value >= DOC_VALUE_OF_GUEST && doc_has_peer(doc, peer)
                    : value == DOC_VALUE_OF_MEMBER;
    }
    return is_pending && !blob->has_ticket ? ERR_AGAIN : ERR_OK;
}
