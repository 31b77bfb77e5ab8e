/* The node's decisions about a peer's access to documents. */
#include "documents/documents.h"
#include "server/node/node.h"
#include "test.h"

/* Until the change ends, a joining node has the documents of its new cluster, but not yet its
 * member list. */
TEST(doc_access, no_peer_writes_a_shared_document_while_the_cluster_changes)
{
    static char no_secret[1];
    static struct config config = {.cluster_secret = no_secret};
    static struct node node = {.config = &config};
    const struct node_id peer = {{1}}, doc = {{2}};
    struct doc_access write = {
        .peer = &peer, .doc = &doc, .is_shared = true, .is_write = true};

    CHECK(!node_may_access_doc(&write, &node));
    node.key.id = peer; /* the only member of a node that has no links */
    CHECK(node_may_access_doc(&write, &node));
    node.cluster.is_superseded = true;
    CHECK(!node_may_access_doc(&write, &node));
    write.is_shared = false;
    CHECK(node_may_access_doc(&write, &node));
}
