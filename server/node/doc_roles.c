#include "server/node/doc_roles.h"

#include <stdlib.h>

#include "base/rng.h"
#include "documents/light.h"
#include "server/node/node.h"

static enum doc_role get_role(const struct node_id *id, void *arg)
{
    const struct node *n = arg;
    const struct cluster_member *m = node_find_member(n, id);

    if (m == NULL)
        return DOC_ROLE_NONE;
    return m->is_consumer ? DOC_ROLE_CONSUMER : DOC_ROLE_FULL;
}

static bool has_consumers(void *arg)
{
    const struct cluster_member *m;

    for (size_t it = 0; (m = node_next_member(arg, &it)) != NULL;)
        if (m->is_consumer)
            return true;
    return false;
}

static bool choose_full_member(struct node_id *out, void *arg)
{
    struct node *n = arg;
    const struct cluster_member *m;
    uint64_t seen = 0;

    for (size_t it = 0; (m = node_next_member(n, &it)) != NULL;)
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

static bool choose_upstream(unsigned attempt, struct node_id *out, void *arg)
{
    return node_upstream(arg, attempt, out);
}

static size_t count_members(void *arg)
{
    const struct node *n = arg;

    return members_len(n->cluster.now->members);
}

const struct docs_roles node_doc_roles = {.get = get_role,
                                          .has_consumers = has_consumers,
                                          .choose_full_member =
                                              choose_full_member,
                                          .refused = report_refusal,
                                          .choose_upstream = choose_upstream,
                                          .count_members = count_members};

/* ---- the fleet view -----------------------------------------------------*/

struct docs_source {
    struct fleet_source source;
    struct docs *docs;
};

static void set_view_open(struct fleet_source *s, bool is_open)
{
    docs_set_fleet_view(LIST_ENTRY(s, struct docs_source, source)->docs,
                        is_open);
}

static bool is_view_loading(struct fleet_source *s)
{
    return docs_is_loading_fleet(
        LIST_ENTRY(s, struct docs_source, source)->docs);
}

enum err node_light_docs_open(struct node *n)
{
    struct docs_source *s = malloc(sizeof *s);

    if (s == NULL)
        return ERR_NOMEM;
    *s = (struct docs_source){
        .source = {.set_open = set_view_open, .is_loading = is_view_loading},
        .docs = n->docs};
    fleet_view_add(n, &s->source);
    return ERR_OK;
}

void node_light_docs_close(struct node *n)
{
    LIST_FOREACH (it, tmp, &n->view.sources) {
        struct fleet_source *s = LIST_ENTRY(it, struct fleet_source, node);

        if (s->set_open == set_view_open) {
            fleet_view_remove(s);
            free(LIST_ENTRY(s, struct docs_source, source));
        }
    }
}
