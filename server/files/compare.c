#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "gossip/gossip.h"
#include "server/files/files_int.h"

/* After a comparison, the node pauses this many times as long, but at most PAUSE_MAX_MS. */
#define PAUSE_FACTOR 10
#define PAUSE_MAX_MS 30000
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 60000
#define GREETING_MS 2000 /* how long a new neighbour's digest is awaited */

struct compared_neighbor {
    struct node_id id;
    struct hash announced;
    bool is_due; /* this node may lack entries of the list with that digest */
    bool awaits_digest; /* the neighbour has not announced one yet */
    struct backoff backoff;
    uint64_t retry_ms; /* by the loop's clock */
};

bool file_list_has_compared(const struct cluster_files *f)
{
    return f->comparison.has_compared;
}

static void finish_comparison(struct cluster_files *f, bool is_complete)
{
    struct list_comparison *c = &f->comparison;
    struct compared_neighbor *n = map_get(&c->neighbors, &c->query.member);
    const uint64_t now_ms = loop_now_ms(f->node->loop);

    query_clear(&c->query);
    c->is_running = false;
    c->has_compared |= is_complete;
    c->next_ms =
        now_ms + min_u64((now_ms - c->began_ms) * PAUSE_FACTOR, PAUSE_MAX_MS);
    if (n == NULL)
        return;
    if (is_complete) {
        n->is_due &= !hash_equal(&n->announced, &c->digest);
        backoff_reset(&n->backoff);
    } else {
        c->next_ms = now_ms;
        n->retry_ms = now_ms + backoff_fail(&n->backoff, rng_u64());
    }
}

static void on_page(struct list_query *q, enum err e)
{
    struct cluster_files *f = q->files;
    struct list_comparison *c = &f->comparison;
    const bool is_ok = e == ERR_OK && c->home == file_list_home(f);

    c->is_complete &= is_ok && !q->is_unstored;
    if (!is_ok || q->merged.end[0] == '\0') {
        finish_comparison(f, c->is_complete);
        return;
    }
    memcpy(q->selector.from, q->merged.end, sizeof q->selector.from);
    query_start(q);
}

static void start_comparison(struct cluster_files *f,
                             const struct compared_neighbor *n)
{
    struct list_comparison *c = &f->comparison;

    c->is_running = c->is_complete = true;
    c->home = f->home;
    c->digest = n->announced;
    c->began_ms = loop_now_ms(f->node->loop);
    c->query = (struct list_query){.files = f,
                                   .purpose = QUERY_COMPARE,
                                   .selector = {.limit = FILE_PAGE_MAX},
                                   .has_member = true,
                                   .member = n->id,
                                   .done = on_page};
    query_start(&c->query);
}

/* A correction of the clock can leave entries in the future. The other members fail to read those names
 * until this node makes a query. */
static void check_clock(struct cluster_files *f)
{
    const bool has_future_entries = queries_have_future_entries(f);

    if (has_future_entries && !f->comparison.has_future_entries)
        comparison_repeat(f);
    f->comparison.has_future_entries = has_future_entries;
}

void comparison_tick(struct cluster_files *f)
{
    struct list_comparison *c = &f->comparison;
    const struct hash digest = store_files_totals(f->node->store).digest;
    const uint64_t now_ms = loop_now_ms(f->node->loop);
    const struct compared_neighbor *chosen = NULL;
    struct compared_neighbor *n;
    uint64_t due = 0;

    check_clock(f);
    for (size_t it = 0; (n = map_next(&c->neighbors, &it, NULL)) != NULL;) {
        if (n->is_due && hash_equal(&n->announced, &digest)) {
            n->is_due = false;
            c->has_compared = true;
        }
        if (n->is_due && now_ms >= n->retry_ms && rng_below(++due) == 0)
            chosen = n;
    }
    if (chosen != NULL && !c->is_running && now_ms >= c->next_ms)
        start_comparison(f, chosen);
}

/* NULL: out of memory. */
static struct compared_neighbor *add_neighbor(struct cluster_files *f,
                                              const struct node_id *id)
{
    struct compared_neighbor *n = calloc(1, sizeof *n);

    if (n == NULL || map_set(&f->comparison.neighbors, id, n) != ERR_OK) {
        free(n);
        return NULL;
    }
    n->id = *id;
    backoff_init(&n->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    return n;
}

/* A member that has not noticed this node's restart sends no digest, because it has no new neighbour. */
void comparison_note_neighbor(struct cluster_files *f,
                              const struct node_id *neighbor)
{
    struct compared_neighbor *n;

    if (map_get(&f->comparison.neighbors, neighbor) != NULL ||
        (n = add_neighbor(f, neighbor)) == NULL)
        return;
    memset(&n->announced, 0xff, sizeof n->announced); /* matches no list */
    n->is_due = n->awaits_digest = true;
    n->retry_ms = loop_now_ms(f->node->loop) + GREETING_MS;
}

void comparison_note_digest(struct cluster_files *f,
                            const struct node_id *neighbor,
                            const struct hash *digest)
{
    struct compared_neighbor *n = map_get(&f->comparison.neighbors, neighbor);

    if (n != NULL && hash_equal(&n->announced, digest))
        return;
    if (n == NULL && (n = add_neighbor(f, neighbor)) == NULL)
        return;
    if (n->awaits_digest)
        n->retry_ms = 0;
    n->awaits_digest = false;
    n->announced = *digest;
    n->is_due = true;
    comparison_tick(f);
}

void comparison_repeat(struct cluster_files *f)
{
    struct compared_neighbor *n;

    f->comparison.is_complete = false;
    for (size_t it = 0;
         (n = map_next(&f->comparison.neighbors, &it, NULL)) != NULL;)
        n->is_due = true;
}

void comparison_forget_neighbor(struct cluster_files *f,
                                const struct node_id *neighbor)
{
    free(map_remove(&f->comparison.neighbors, neighbor));
}

void comparison_reset(struct cluster_files *f)
{
    struct list_comparison *c = &f->comparison;
    void *n;

    for (size_t it = 0; (n = map_next(&c->neighbors, &it, NULL)) != NULL;)
        free(n);
    map_clear(&c->neighbors);
    c->has_compared = false;
    c->next_ms = 0;
}

void comparison_init(struct cluster_files *f)
{
    map_init(&f->comparison.neighbors, sizeof(struct node_id),
             GOSSIP_MAX_NEIGHBORS);
}

void comparison_clear(struct cluster_files *f)
{
    comparison_reset(f);
}
