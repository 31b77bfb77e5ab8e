#include "images/boots.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/map.h"
#include "crypto/tree.h"
#include "images/boot_ranges.h"
#include "images/catalogue_int.h"
#include "images/habits.h"
#include "store/store.h"
#include "transfers/transfer.h"

#define LOOK_MS 5000
#define MACHINES_MAX 64 /* images that are watched at the same time */
#define START_AGAIN_MS 60000
#define EARLY_MS 10000
#define STAY_MS (UINT64_C(24) * 3600 * 1000)

/* An image from which a machine boots. */
struct watched_boot {
    struct hash hash;
    struct boot_ranges ranges;
    uint64_t started_ms; /* the last transfer; 0: none */
    bool is_known;       /* the catalogue had its ranges */
    uint64_t since_ms;
    uint64_t told; /* ranges.count of what the catalogue was told */
    bool stays;    /* for a day from now on */
};

struct boots {
    struct boots_config cfg;
    struct timer *timer;
    struct map images; /* hash -> struct watched_boot */
    struct habits habits;
    size_t alive; /* calls to the catalogue */
    struct boots_stats stats;
};

static void free_boot(struct watched_boot *w)
{
    boot_ranges_clear(&w->ranges);
    free(w);
}

static struct watched_boot *watch(struct boots *b, const struct hash *hash)
{
    struct watched_boot *w = map_get(&b->images, hash);

    if (w != NULL || b->images.len >= MACHINES_MAX)
        return w;
    w = calloc(1, sizeof *w);
    if (w == NULL || map_set(&b->images, hash, w) != ERR_OK) {
        free(w);
        return NULL;
    }
    w->hash = *hash;
    w->since_ms = loop_now_ms(b->cfg.loop);
    w->is_known = catalogue_boot(b->cfg.catalogue, hash) != NULL;
    boot_ranges_init(&w->ranges);
    return w;
}

/* ---- what was read ------------------------------------------------------------*/

static void on_told(enum err e, void *arg)
{
    struct boots *b = arg;

    (void)e; /* the next machine is watched again */
    b->alive--;
}

/* See parse_boot() in catalogue_entry.c. ERR_TOO_LARGE */
static enum err write_ranges(const struct ranges *r, struct buf *out)
{
    uint64_t end = 0;
    enum err e;

    out->len = 0;
    e = buf_printf(out, "{\"groups\":[");
    for (size_t i = 0; i < r->len && e == ERR_OK; i++) {
        e = buf_printf(out, "%s%" PRIu64 ",%" PRIu64, i > 0 ? "," : "",
                       (r->at[i].begin - end) / TREE_GROUP,
                       (r->at[i].end - r->at[i].begin) / TREE_GROUP);
        end = r->at[i].end;
    }
    return e == ERR_OK ? buf_add(out, "]}", sizeof "]}") : e;
}

/* As exactly as there is room for. */
static enum err describe(const struct watched_boot *w, struct buf *out)
{
    struct ranges ranges;
    enum err e = ERR_TOO_LARGE;

    ranges_init(&ranges);
    for (size_t max = TRANSFER_MAX_FIRST; e == ERR_TOO_LARGE && max > 0;
         max /= 2) {
        e = boot_ranges_list(&w->ranges, max, &ranges);
        if (e == ERR_OK)
            e = write_ranges(&ranges, out);
    }
    ranges_clear(&ranges);
    return e;
}

static void tell(struct boots *b, const struct watched_boot *w)
{
    char key[sizeof BOOT_KEY + HASH_TEXT_SIZE], hash[HASH_TEXT_SIZE];
    struct buf text;

    buf_init(&text, IMAGE_JSON_MAX);
    hash_format(&w->hash, hash);
    snprintf(key, sizeof key, BOOT_KEY "%s/", hash);
    if (w->ranges.count > 0 && describe(w, &text) == ERR_OK) {
        b->alive++;
        catalogue_write(b->cfg.catalogue, key, (const char *)text.ptr, on_told,
                        b);
    }
    buf_clear(&text);
}

static void on_time(struct timer *t, void *arg)
{
    struct boots *b = arg;
    uint64_t now = loop_now_ms(b->cfg.loop);
    struct watched_boot *w;
    size_t it = 0;
    bool is_over;

    while ((w = map_next(&b->images, &it, NULL)) != NULL) {
        if (!w->stays) {
            w->stays = true;
            store_keep_until(b->cfg.store, &w->hash, clock_wall_ms() + STAY_MS);
        }
        is_over = boot_ranges_is_over(&w->ranges, now);
        /* Once when most has been read, so that others can start, and at the end. */
        if (!w->is_known && w->told != w->ranges.count &&
            (is_over || (w->told == 0 && now - w->since_ms >= EARLY_MS))) {
            w->told = w->ranges.count;
            tell(b, w);
        }
        if (!is_over)
            continue;
        map_remove(&b->images, &w->hash);
        free_boot(w);
    }
    if (b->images.len == 0)
        timer_stop(t);
}

/* ---- a machine reads -------------------------------------------------------------*/

void boots_come_first(const struct catalogue *c, const struct hash *hash,
                      struct transfer_request *rq)
{
    const struct ranges *boot = catalogue_boot(c, hash);

    if (boot == NULL)
        return;
    rq->first = boot->at;
    rq->first_len =
        boot->len < TRANSFER_MAX_FIRST ? boot->len : TRANSFER_MAX_FIRST;
}

static void start_transfer(struct boots *b, const struct hash *hash,
                           const struct hash *base, enum priority priority)
{
    struct transfer_request rq = {.hash = *hash,
                                  .base = base,
                                  .keep = TRANSFER_KEEP_CACHE,
                                  .has_priority = true,
                                  .priority = priority};
    uint64_t id;

    boots_come_first(b->cfg.catalogue, hash, &rq);
    /* Without it the read starts one of its own. */
    (void)!transfer_start(b->cfg.transfers, &rq, NULL, NULL, &id);
}

/* A machine starts from this image, after a while in which none did. */
static void note_start(struct boots *b, const struct hash *hash)
{
    struct hash next;

    habits_start(&b->habits, loop_now_ms(b->cfg.loop), hash);
    /* The predicted image may have been deleted, or belong to a former cluster. */
    if (!b->cfg.fetches_ahead || !habits_next(&b->habits, &next) ||
        !catalogue_has_hash(b->cfg.catalogue, &next))
        return;
    b->stats.ahead++;
    start_transfer(b, &next, NULL, PRIORITY_LOW);
}

void boots_read(struct boots *b, const struct image *im, uint64_t offset,
                uint64_t len, bool is_here, const struct hash *base)
{
    bool is_first = map_get(&b->images, &im->hash) == NULL;
    struct watched_boot *w = watch(b, &im->hash);
    uint64_t now = loop_now_ms(b->cfg.loop);

    b->stats.here += is_here;
    b->stats.away += !is_here;
    if (w == NULL)
        return;
    if (is_first)
        note_start(b, &im->hash);
    if (!timer_is_active(b->timer))
        timer_start_repeat(b->timer, LOOK_MS);
    if (!is_here &&
        (w->started_ms == 0 || now - w->started_ms >= START_AGAIN_MS)) {
        w->started_ms = now;
        start_transfer(b, &im->hash, base, PRIORITY_HIGH);
    }
    /* Without memory this read is fetched in its turn elsewhere. */
    (void)!boot_ranges_read(&w->ranges, now, offset, len);
}

void boots_get_stats(const struct boots *b, struct boots_stats *out)
{
    *out = b->stats;
    out->ahead_used = b->habits.used;
}

enum err boots_new(const struct boots_config *cfg, struct boots **out)
{
    struct boots *b = calloc(1, sizeof *b);
    enum err e;

    if (b == NULL)
        return ERR_NOMEM;
    b->cfg = *cfg;
    map_init(&b->images, HASH_SIZE, SIZE_MAX);
    habits_init(&b->habits);
    e = timer_new(cfg->loop, on_time, b, &b->timer);
    if (e == ERR_OK)
        *out = b;
    else
        free(b);
    return e;
}

void boots_set_ahead(struct boots *b, bool fetches_ahead)
{
    b->cfg.fetches_ahead = fetches_ahead;
}

void boots_free(struct boots *b)
{
    struct watched_boot *w;
    size_t it = 0;

    if (b == NULL)
        return;
    timer_free(b->timer);
    while (b->alive > 0)
        loop_run_once(b->cfg.loop, 100);
    while ((w = map_next(&b->images, &it, NULL)) != NULL)
        free_boot(w);
    map_clear(&b->images);
    habits_clear(&b->habits);
    free(b);
}
