/* The members that take copies, and their order for a version. */
#include <assert.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "server/fleet/files/checks_int.h"

#define PROBE_FIRST_MS 500
#define PROBE_MAX_MS 300000
#define WINDOW_FIRST ((size_t)1 << 20)

bool member_is_present(const struct copy_member *m)
{
    return m->host.is_online && !m->is_silent;
}

void member_take_checks(struct copy_member *m, struct list *out)
{
    list_splice_back(out, &m->queue);
    LIST_FOREACH (it, next, &m->requests) {
        struct keep_request *r = LIST_ENTRY(it, struct keep_request, node);

        for (size_t i = 0; i < r->len; i++)
            list_push_back(out, &r->at[i].check->node);
        r->len = 0;
    }
}

static struct copy_member *new_member(const struct copy_checks *k,
                                      const struct node_id *id)
{
    struct copy_member *m = malloc(sizeof *m);

    if (m == NULL)
        return NULL;
    *m = (struct copy_member){
        .host = {.id = *id}, .absent_ms = k->now_ms, .window = WINDOW_FIRST};
    backoff_init(&m->backoff, PROBE_FIRST_MS, PROBE_MAX_MS);
    list_init(&m->queue);
    list_init(&m->requests);
    return m;
}

/* Its requests outlast the member. */
static void free_member(struct copy_member *m, struct list *orphans)
{
    struct list *node;

    member_take_checks(m, orphans);
    while ((node = list_pop_front(&m->requests)) != NULL)
        LIST_ENTRY(node, struct keep_request, node)->member = NULL;
    free(m);
}

static bool has_same_order(const struct copy_checks *k,
                           const struct copy_view *view)
{
    if (k->members_len != view->len || k->copies != view->copies)
        return false;
    for (size_t i = 0; i < view->len; i++)
        if (!node_id_equal(&k->members[i]->host.id, &view->hosts[i].id) ||
            k->members[i]->host.weight != view->hosts[i].weight)
            return false;
    return true;
}

static enum err fill_pool(struct copy_checks *k, const struct copy_view *view)
{
    const struct placement_policy policy = {.where = "", .spread = ""};
    struct placement_node *nodes = calloc(view->len + 1, sizeof *nodes);
    enum err e;

    if (nodes == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < view->len; i++)
        nodes[i] = (struct placement_node){.id = view->hosts[i].id,
                                           .weight = view->hosts[i].weight,
                                           .labels = ""};
    e = placement_pool_init(&k->pool, nodes, view->len, &policy);
    free(nodes);
    return e;
}

static void remove_members(struct copy_checks *k, struct list *orphans)
{
    for (size_t i = 0; i < k->members_len; i++)
        if (k->members[i] != NULL)
            free_member(k->members[i], orphans);
    free(k->members);
    placement_pool_clear(&k->pool);
    k->members = NULL;
    k->members_len = 0;
    k->self = NULL;
}

/* The members that stay keep their state. */
static void replace_members(struct copy_checks *k, const struct copy_view *view,
                            struct list *orphans)
{
    struct copy_member **all = calloc(view->len + 1, sizeof(void *));
    bool is_complete = all != NULL;

    for (size_t i = 0, old = 0; all != NULL && i < view->len; i++) {
        const struct node_id *id = &view->hosts[i].id;
        int order = 1;

        assert(i == 0 || node_id_compare(&view->hosts[i - 1].id, id) < 0);
        while (old < k->members_len &&
               (order = node_id_compare(&k->members[old]->host.id, id)) < 0)
            old++;
        if (order == 0) {
            all[i] = k->members[old];
            k->members[old++] = NULL;
        } else {
            all[i] = new_member(k, id);
        }
        is_complete &= all[i] != NULL;
    }
    remove_members(k, orphans);
    k->members = all;
    k->members_len = all != NULL ? view->len : 0;
    if (!is_complete || fill_pool(k, view) != ERR_OK)
        remove_members(k, orphans);
    k->copies = view->copies;
    k->generation++;
}

/* Returns whether the member has connected. A quick restart counts too, because it may follow a restore. */
static bool update_member(struct copy_checks *k, struct copy_member *m,
                          const struct copy_host *host, struct list *orphans)
{
    const uint64_t session = m->host.session;
    const bool has_restarted =
        session != 0 && host->session != 0 && host->session != session;
    const bool has_connected =
        host->is_online && (!m->host.is_online || has_restarted);

    if (!host->is_online && member_is_present(m)) {
        m->absent_ms = k->now_ms;
        member_take_checks(m, orphans);
    }
    if (has_connected) {
        m->is_silent = m->is_past_grace = false;
        backoff_reset(&m->backoff);
    }
    m->host = *host;
    if (host->session == 0)
        m->host.session = session;
    if (node_id_equal(&host->id, &k->cfg.self))
        k->self = m;
    return has_connected;
}

unsigned order_set_view(struct copy_checks *k, const struct copy_view *view,
                        struct list *orphans)
{
    unsigned changes = has_same_order(k, view) ? 0 : ORDER_CHANGED;

    assert(view->copies > 0);
    if (changes != 0)
        replace_members(k, view, orphans);
    k->grace_ms = view->grace_ms;
    for (size_t i = 0; i < k->members_len; i++)
        if (update_member(k, k->members[i], &view->hosts[i], orphans))
            changes |= ORDER_CONNECTED;
    return changes;
}

void order_clear(struct copy_checks *k)
{
    remove_members(k, &k->walked);
}

size_t order_needed(const struct copy_checks *k)
{
    return max_u64(min_u64(k->copies, k->members_len), 1);
}

static struct copy_member *find_member(const struct copy_checks *k,
                                       const struct node_id *id)
{
    size_t low = 0, high = k->members_len;

    while (low < high) {
        size_t mid = (low + high) / 2;
        int order = node_id_compare(&k->members[mid]->host.id, id);

        if (order == 0)
            return k->members[mid];
        if (order < 0)
            low = mid + 1;
        else
            high = mid;
    }
    return NULL;
}

struct copy_member *order_at(struct copy_checks *k, const struct copy_check *c,
                             size_t position)
{
    struct copy_member *writer = find_member(k, &c->state.entry.writer);
    struct copy_member *m = writer;

    if (position >= k->members_len)
        return NULL;
    placement_start(&k->pool, &c->key);
    for (size_t left = position + (writer == NULL); left > 0;
         left -= m != writer)
        m = k->members[placement_next(&k->pool)];
    return m;
}
