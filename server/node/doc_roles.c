#include "server/node/doc_roles.h"

#include "base/rng.h"
#include "server/node/node.h"

static const struct cluster_member *next_member(const struct node *n,
                                                size_t *it)
{
    return n->cluster.now != NULL ? members_next(n->cluster.now->members, it)
                                  : NULL;
}

static enum doc_role get_role(const struct node_id *id, void *arg)
{
    const struct node *n = arg;
    const struct cluster_member *m =
        n->cluster.now != NULL ? members_get(n->cluster.now->members, id)
                               : NULL;

    if (m == NULL)
        return DOC_ROLE_NONE;
    return m->is_consumer ? DOC_ROLE_CONSUMER : DOC_ROLE_FULL;
}

static bool has_consumers(void *arg)
{
    const struct cluster_member *m;

    for (size_t it = 0; (m = next_member(arg, &it)) != NULL;)
        if (m->is_consumer)
            return true;
    return false;
}

static bool choose_full_member(struct node_id *out, void *arg)
{
    struct node *n = arg;
    const struct cluster_member *m;
    uint64_t seen = 0;

    for (size_t it = 0; (m = next_member(n, &it)) != NULL;)
        if (!m->is_consumer && !node_id_equal(&m->id, &n->key.id) &&
            node_is_online(n, &m->id) && rng_below(++seen) == 0)
            *out = m->id;
    return seen > 0;
}

static void report_refusal(const struct node_id *consumer, enum entry_fault why,
                           void *arg)
{
    node_refuse_consumer(arg, consumer, CONSUMER_DOCUMENTS,
                         entry_fault_text(why));
}

const struct docs_roles node_doc_roles = {.get = get_role,
                                          .has_consumers = has_consumers,
                                          .choose_full_member =
                                              choose_full_member,
                                          .refused = report_refusal};
