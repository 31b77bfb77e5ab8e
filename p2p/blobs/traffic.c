#include <assert.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "blobs/traffic.h"

#define SECOND_MS 1000

/* One point for each of the latest seconds. */
struct ring {
    struct traffic_bytes at[TRAFFIC_SECONDS];
    size_t len, next;
    uint64_t start_ms;         /* of the point that is not whole yet */
    struct traffic_bytes open; /* what it has so far */
};

struct traffic_entry {
    struct node_id id;
    struct traffic_bytes total, rate;
    struct traffic_bytes seen; /* at the last tick */
};

struct traffic {
    uint64_t tick_ms; /* the last */
    struct traffic_bytes total, rate, seen;
    struct ring seconds;
    struct map by_id; /* -> into `peers` */
    struct traffic_entry peers[TRAFFIC_PEERS];
    size_t peers_len;
};

/* ---- rings --------------------------------------------------------------*/

static void ring_push(struct ring *r)
{
    r->at[r->next] = r->open;
    r->next = (r->next + 1) % TRAFFIC_SECONDS;
    r->len += r->len < TRAFFIC_SECONDS;
    r->start_ms += SECOND_MS;
    r->open = (struct traffic_bytes){0};
}

/* `n` times `part` of `whole`; in two terms, as the product may not fit. */
static uint64_t share(uint64_t n, uint64_t part, uint64_t whole)
{
    return n / whole * part + n % whole * part / whole;
}

/* Spread what moved between the two times. Each part is taken of what is left,
 * so nothing is lost to rounding. */
static void ring_pass(struct ring *r, uint64_t from, uint64_t to,
                      struct traffic_bytes moved)
{
    uint64_t all_ms = (uint64_t)TRAFFIC_SECONDS * SECOND_MS;

    /* After a long suspension only the latest seconds fit. */
    if (to - from > all_ms) {
        from = to - all_ms;
        r->start_ms = from - from % SECOND_MS;
        r->open = (struct traffic_bytes){0};
    }
    while (from < to) {
        uint64_t whole = r->start_ms + SECOND_MS;
        uint64_t end = whole < to ? whole : to;
        uint64_t in = share(moved.in, end - from, to - from);
        uint64_t out = share(moved.out, end - from, to - from);

        r->open.in += in;
        r->open.out += out;
        moved.in -= in;
        moved.out -= out;
        from = end;
        if (end == whole)
            ring_push(r);
    }
}

/* Oldest first. Returns how many. */
static size_t ring_copy(const struct ring *r, struct traffic_bytes *out,
                        uint64_t *from_ms)
{
    for (size_t i = 0; i < r->len; i++)
        out[i] =
            r->at[(r->next + TRAFFIC_SECONDS - r->len + i) % TRAFFIC_SECONDS];
    *from_ms = r->start_ms - r->len * SECOND_MS;
    return r->len;
}

/* ---- peers --------------------------------------------------------------*/

static uint64_t sum(const struct traffic_bytes *b)
{
    return b->in + b->out;
}

/* A new entry, in place of the one with the fewest bytes if need be. */
static struct traffic_entry *new_entry(struct traffic *h)
{
    struct traffic_entry *least = &h->peers[0];

    if (h->peers_len < TRAFFIC_PEERS)
        return &h->peers[h->peers_len++];
    for (size_t i = 1; i < TRAFFIC_PEERS; i++) {
        if (sum(&h->peers[i].total) < sum(&least->total))
            least = &h->peers[i];
    }
    if (map_get(&h->by_id, &least->id) == least)
        map_remove(&h->by_id, &least->id);
    return least;
}

/* NULL: without memory only the totals count it. */
static struct traffic_entry *entry_of(struct traffic *h,
                                      const struct node_id *id)
{
    struct traffic_entry *e = map_get(&h->by_id, id);

    if (e != NULL)
        return e;
    e = new_entry(h);
    *e = (struct traffic_entry){.id = *id};
    return map_set(&h->by_id, id, e) == ERR_OK ? e : NULL;
}

/* ---- totals and rates ---------------------------------------------------*/

enum err traffic_new(uint64_t now_ms, struct traffic **out)
{
    struct traffic *h = calloc(1, sizeof *h);

    if (h == NULL)
        return ERR_NOMEM;
    h->tick_ms = now_ms;
    h->seconds.start_ms = now_ms - now_ms % SECOND_MS;
    map_init(&h->by_id, NODE_ID_LEN, TRAFFIC_PEERS);
    *out = h;
    return ERR_OK;
}

void traffic_free(struct traffic *h)
{
    if (h == NULL)
        return;
    map_clear(&h->by_id);
    free(h);
}

void traffic_add(struct traffic *h, const struct node_id *peer, uint64_t in,
                 uint64_t out)
{
    struct traffic_entry *e;

    if (in == 0 && out == 0)
        return;
    h->total.in += in;
    h->total.out += out;
    e = entry_of(h, peer);
    if (e == NULL)
        return;
    e->total.in += in;
    e->total.out += out;
}

/* The bytes since the last call, and their rate. */
static struct traffic_bytes measure(const struct traffic_bytes *total,
                                    struct traffic_bytes *seen,
                                    struct traffic_bytes *rate, uint64_t ms)
{
    struct traffic_bytes moved = {.in = total->in - seen->in,
                                  .out = total->out - seen->out};

    rate->in = share(moved.in, SECOND_MS, ms);
    rate->out = share(moved.out, SECOND_MS, ms);
    *seen = *total;
    return moved;
}

void traffic_tick(struct traffic *h, uint64_t now_ms)
{
    struct traffic_bytes moved;
    uint64_t ms = now_ms - h->tick_ms;

    if (now_ms <= h->tick_ms)
        return;
    moved = measure(&h->total, &h->seen, &h->rate, ms);
    ring_pass(&h->seconds, h->tick_ms, now_ms, moved);
    for (size_t i = 0; i < h->peers_len; i++) {
        struct traffic_entry *e = &h->peers[i];

        (void)measure(&e->total, &e->seen, &e->rate, ms);
    }
    h->tick_ms = now_ms;
}

static int by_most(const void *a, const void *b)
{
    const struct traffic_peer *x = a, *y = b;
    uint64_t of_x = sum(&x->total), of_y = sum(&y->total);

    if (of_x != of_y)
        return of_x > of_y ? -1 : 1;
    return memcmp(x->id.b, y->id.b, NODE_ID_LEN);
}

void traffic_view(const struct traffic *h, struct traffic_view *out)
{
    out->total = h->total;
    out->rate = h->rate;
    out->seconds_len =
        ring_copy(&h->seconds, out->seconds, &out->seconds_from_ms);
    out->peers_len = 0;
    for (size_t i = 0; i < h->peers_len; i++) {
        const struct traffic_entry *e = &h->peers[i];

        /* An entry that is not in the map has no bytes. */
        if (sum(&e->total) > 0)
            out->peers[out->peers_len++] = (struct traffic_peer){
                .id = e->id, .total = e->total, .rate = e->rate};
    }
    qsort(out->peers, out->peers_len, sizeof out->peers[0], by_most);
}

/* ---- uploads ------------------------------------------------------------*/

/* No timer: the end and the rate of an upload are computed when it is shown. */
#define LINGER_MS 5000 /* between two requests of the same upload */
#define WINDOW_MS 1000 /* of which a rate is the mean */

struct upload_key {
    struct node_id peer;
    struct hash hash;
};

struct upload {
    struct list node;
    struct uploads *all;
    struct upload_key key;
    uint64_t id;
    size_t open; /* requests */
    uint64_t bytes;
    uint64_t started_ms; /* wall clock */
    uint64_t moved_ms;   /* the loop's: when something last happened */
    uint64_t moved_wall_ms;
    uint64_t window_ms, window_bytes; /* begun then, with so many bytes */
    uint64_t rate_bps;                /* of the window before */
};

struct uploads {
    struct loop *loop;
    struct list list;  /* oldest first */
    struct map latest; /* upload_key -> the last of it */
    size_t len;
    uint64_t last_id;
};

_Static_assert(sizeof(struct upload_key) == 64, "no gap in the key");

enum err uploads_new(struct loop *loop, struct uploads **out)
{
    struct uploads *all = calloc(1, sizeof *all);

    if (all == NULL)
        return ERR_NOMEM;
    all->loop = loop;
    list_init(&all->list);
    map_init(&all->latest, sizeof(struct upload_key), UPLOADS_MAX);
    *out = all;
    return ERR_OK;
}

static void delete_upload(struct upload *u)
{
    assert(u->open == 0);
    if (map_get(&u->all->latest, &u->key) == u)
        map_remove(&u->all->latest, &u->key);
    list_remove(&u->node);
    u->all->len--;
    free(u);
}

void uploads_free(struct uploads *all)
{
    if (all == NULL)
        return;
    LIST_FOREACH (it, tmp, &all->list)
        delete_upload(LIST_ENTRY(it, struct upload, node));
    map_clear(&all->latest);
    free(all);
}

static bool is_over(const struct upload *u, uint64_t now)
{
    return u->open == 0 && now - u->moved_ms >= LINGER_MS;
}

/* Delete the oldest that has no open request. */
static bool make_room(struct uploads *all)
{
    LIST_FOREACH (it, tmp, &all->list) {
        struct upload *u = LIST_ENTRY(it, struct upload, node);

        if (u->open == 0) {
            delete_upload(u);
            return true;
        }
    }
    return false;
}

static struct upload *begin_upload(struct uploads *all,
                                   const struct upload_key *key)
{
    struct upload *u;

    if (all->len >= UPLOADS_MAX && !make_room(all))
        return NULL;
    u = calloc(1, sizeof *u);
    if (u == NULL)
        return NULL;
    u->all = all;
    u->key = *key;
    if (map_set(&all->latest, key, u) != ERR_OK) {
        free(u);
        return NULL;
    }
    u->id = ++all->last_id;
    u->started_ms = clock_wall_ms();
    u->window_ms = loop_now_ms(all->loop);
    list_push_back(&all->list, &u->node);
    all->len++;
    return u;
}

struct upload *uploads_open(struct uploads *all, const struct node_id *peer,
                            const struct hash *h)
{
    struct upload_key key = {.peer = *peer, .hash = *h};
    struct upload *u = map_get(&all->latest, &key);

    if (u != NULL && is_over(u, loop_now_ms(all->loop)))
        u = NULL;
    if (u == NULL)
        u = begin_upload(all, &key);
    if (u != NULL)
        u->open++;
    uploads_add(u, 0);
    return u;
}

void uploads_add(struct upload *u, uint64_t bytes)
{
    uint64_t now, ms;

    if (u == NULL)
        return;
    now = loop_now_ms(u->all->loop);
    ms = now - u->window_ms;
    u->bytes += bytes;
    u->window_bytes += bytes;
    u->moved_ms = now;
    u->moved_wall_ms = clock_wall_ms();
    if (ms < WINDOW_MS)
        return;
    u->rate_bps = u->window_bytes * 1000 / ms;
    u->window_ms = now;
    u->window_bytes = 0;
}

void uploads_skip(struct upload *u, uint64_t bytes)
{
    if (u != NULL)
        u->bytes += bytes;
}

void uploads_close(struct upload *u)
{
    if (u == NULL)
        return;
    assert(u->open > 0);
    uploads_add(u, 0);
    u->open--;
}

static uint64_t upload_rate(const struct upload *u, uint64_t now)
{
    uint64_t ms = now - u->window_ms;

    if (ms >= 2 * WINDOW_MS)
        return u->window_bytes * 1000 / ms;
    if (u->rate_bps == 0 && ms > 0)
        return u->window_bytes * 1000 / ms;
    return u->rate_bps;
}

static void describe_upload(const struct upload *u, uint64_t now,
                            struct upload_info *out)
{
    bool is_running = !is_over(u, now);

    *out = (struct upload_info){
        .id = u->id,
        .peer = u->key.peer,
        .hash = u->key.hash,
        .is_running = is_running,
        .bytes = u->bytes,
        .rate_bps = is_running ? upload_rate(u, now) : 0,
        .started_ms = u->started_ms,
        .ended_ms = is_running ? 0 : u->moved_wall_ms,
    };
}

size_t uploads_list(const struct uploads *all, uint64_t before,
                    struct upload_info *out, size_t max)
{
    uint64_t now = loop_now_ms(all->loop);
    size_t n = 0;

    for (const struct list *it = all->list.prev; it != &all->list && n < max;
         it = it->prev) {
        const struct upload *u = LIST_ENTRY(it, struct upload, node);

        if (before == 0 || u->id < before)
            describe_upload(u, now, &out[n++]);
    }
    return n;
}
