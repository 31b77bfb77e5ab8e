#include "images/boot_profiles.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/loop.h"
#include "base/map.h"
#include "base/minmax.h"
#include "crypto/tree.h"
#include "images/boot_recorder.h"
#include "images/boot_sequences.h"
#include "images/catalogue_int.h"
#include "store/store.h"
#include "transfers/transfer.h"

#define TICK_MS 5000
#define RECORDINGS_MAX 64 /* images that are recorded concurrently */
#define START_AGAIN_MS 60000
#define EARLY_MS 10000
/* A smaller profile was probably recorded for a tool such as nbdinfo, so a larger one replaces it. */
#define PROBE_BYTES (1u << 20)

/* An image that VMs are reading. */
struct recorded_boot {
    struct hash hash;
    struct boot_recorder recorder;
    uint64_t started_ms;  /* when the last transfer started; 0 if none */
    uint64_t known_bytes; /* of the profile that the catalogue already had */
    uint64_t since_ms;
    uint64_t published; /* recorder.count when the profile was last published */
    bool has_start;     /* the recording has been counted as a boot */
};

struct boot_profiles {
    struct boot_profiles_config cfg;
    struct timer *timer;
    struct map images; /* hash -> struct recorded_boot */
    struct boot_sequences *sequences;
    size_t alive; /* running calls to the catalogue */
    struct boot_profiles_stats stats;
};

static void free_boot(struct recorded_boot *w)
{
    boot_recorder_clear(&w->recorder);
    free(w);
}

static struct recorded_boot *watch_boot(struct boot_profiles *b,
                                        const struct hash *hash)
{
    struct recorded_boot *w = map_get(&b->images, hash);
    const struct ranges *known;

    if (w != NULL || b->images.len >= RECORDINGS_MAX)
        return w;
    w = calloc(1, sizeof *w);
    if (w == NULL || map_set(&b->images, hash, w) != ERR_OK) {
        free(w);
        return NULL;
    }
    w->hash = *hash;
    w->since_ms = loop_now_ms(b->cfg.loop);
    known = catalogue_boot(b->cfg.catalogue, hash);
    w->known_bytes = known != NULL ? ranges_count(known) : 0;
    boot_recorder_init(&w->recorder);
    return w;
}

/* ---- publishing profiles --------------------------------------------------*/

static void on_published(enum err e, void *arg)
{
    struct boot_profiles *b = arg;

    (void)e; /* after a failure, the next boot is recorded again */
    b->alive--;
}

/* Encode the ranges for parse_boot() in catalogue_entry.c. Returns ERR_TOO_LARGE if they do not
 * fit into `out`. */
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

/* Encode the profile, merging ranges until the result fits into a catalogue entry. */
static enum err encode_profile(const struct recorded_boot *w, struct buf *out)
{
    struct ranges ranges;
    enum err e = ERR_TOO_LARGE;

    ranges_init(&ranges);
    for (size_t max = TRANSFER_MAX_FIRST; e == ERR_TOO_LARGE && max > 0;
         max /= 2) {
        e = boot_recorder_list(&w->recorder, max, &ranges);
        if (e == ERR_OK)
            e = write_ranges(&ranges, out);
    }
    ranges_clear(&ranges);
    return e;
}

static void publish_profile(struct boot_profiles *b,
                            const struct recorded_boot *w)
{
    char key[sizeof BOOT_KEY + HASH_TEXT_SIZE], hash[HASH_TEXT_SIZE];
    struct buf text;

    buf_init(&text, IMAGE_JSON_MAX);
    hash_format(&w->hash, hash);
    snprintf(key, sizeof key, BOOT_KEY "%s/", hash);
    if (w->recorder.count > 0 && !catalogue_is_consumer(b->cfg.catalogue) &&
        encode_profile(w, &text) == ERR_OK) {
        b->alive++;
        catalogue_write(b->cfg.catalogue, key, (const char *)text.ptr,
                        on_published, b);
    }
    buf_clear(&text);
}

static bool has_better_profile(const struct recorded_boot *w)
{
    return w->known_bytes < PROBE_BYTES &&
           w->recorder.count * TREE_GROUP > w->known_bytes &&
           w->recorder.count != w->published;
}

static void on_tick(struct timer *t, void *arg)
{
    struct boot_profiles *b = arg;
    uint64_t now = loop_now_ms(b->cfg.loop);
    struct recorded_boot *w;
    size_t it = 0;
    bool is_over;

    while ((w = map_next(&b->images, &it, NULL)) != NULL) {
        is_over = boot_recorder_is_over(&w->recorder, now);
        /* Publish once early, so that other nodes benefit soon, and again when the recording
         * ends. */
        if (has_better_profile(w) &&
            (is_over || (w->published == 0 && now - w->since_ms >= EARLY_MS))) {
            w->published = w->recorder.count;
            publish_profile(b, w);
        }
        if (!is_over)
            continue;
        map_remove(&b->images, &w->hash);
        free_boot(w);
    }
    if (b->images.len == 0)
        timer_stop(t);
}

/* The last range can extend past the end of the image. */
uint64_t boot_profiles_size(const struct catalogue *c, const struct image *im)
{
    const struct ranges *boot = catalogue_boot(c, &im->hash);
    uint64_t size = 0;

    for (size_t i = 0; boot != NULL && i < boot->len; i++)
        size +=
            sub_or_zero(min_u64(boot->at[i].end, im->size), boot->at[i].begin);
    return size;
}

/* ---- reads by VMs ---------------------------------------------------------*/

void boot_profiles_prioritize(const struct catalogue *c,
                              const struct hash *hash,
                              struct transfer_request *rq)
{
    const struct ranges *boot = catalogue_boot(c, hash);

    if (boot == NULL)
        return;
    rq->first = boot->at;
    rq->first_len =
        boot->len < TRANSFER_MAX_FIRST ? boot->len : TRANSFER_MAX_FIRST;
}

static void start_transfer(struct boot_profiles *b, const struct hash *hash,
                           const struct hash *base, enum priority priority)
{
    struct transfer_request rq = {.hash = *hash,
                                  .base = base,
                                  .keep = TRANSFER_KEEP_CACHE,
                                  .has_priority = true,
                                  .priority = priority};
    uint64_t id;

    if (b->cfg.catalogue->is_lone) /* there is no source */
        return;
    boot_profiles_prioritize(b->cfg.catalogue, hash, &rq);
    /* If this fails, the read starts a transfer of its own. */
    (void)!transfer_start(b->cfg.transfers, &rq, NULL, NULL, &id);
}

struct predicted_fetch {
    struct boot_profiles *profiles;
    struct hash hash;
};

static void on_prefetch_base(enum err e, const struct hash *base, bool is_local,
                             void *arg)
{
    struct predicted_fetch *f = arg;

    if (f->profiles->cfg.prefetches) {
        f->profiles->stats.prefetched++;
        start_transfer(f->profiles, &f->hash, base, PRIORITY_LOW);
    }
    f->profiles->alive--;
    free(f);
}

/* Called once for each recording in which a VM starts. */
static void note_start(struct boot_profiles *b, const struct image *im)
{
    struct catalogue *c = b->cfg.catalogue;
    const struct image *next;
    struct predicted_fetch *f;

    b->stats.prefetches_used += boot_sequences_record(b->sequences, c, im);
    next = b->cfg.prefetches ? boot_sequences_predict(b->sequences, c) : NULL;
    f = next != NULL ? malloc(sizeof *f) : NULL;
    if (f == NULL)
        return;
    *f = (struct predicted_fetch){b, next->hash};
    b->alive++;
    /* A new version usually shares most of its bytes with the one that was booted before. */
    catalogue_find_base(c, b->cfg.store, &f->hash, next, on_prefetch_base, f);
}

void boot_profiles_read(struct boot_profiles *b, const struct image *im,
                        uint64_t offset, uint64_t len, bool is_start,
                        bool is_local, const struct hash *base)
{
    struct recorded_boot *w = watch_boot(b, &im->hash);
    uint64_t now = loop_now_ms(b->cfg.loop);

    b->stats.hits += is_local;
    b->stats.misses += !is_local;
    if (w == NULL)
        return;
    if (is_start && !w->has_start) {
        w->has_start = true;
        note_start(b, im);
    }
    if (!timer_is_active(b->timer))
        timer_start_repeat(b->timer, TICK_MS);
    if (!is_local &&
        (w->started_ms == 0 || now - w->started_ms >= START_AGAIN_MS)) {
        w->started_ms = now;
        start_transfer(b, &im->hash, base, PRIORITY_HIGH);
    }
    /* If memory runs out, this read is left out of the profile. */
    (void)!boot_recorder_read(&w->recorder, now, offset, len);
}

void boot_profiles_get_stats(const struct boot_profiles *b,
                             struct boot_profiles_stats *out)
{
    *out = b->stats;
}

enum err boot_profiles_new(const struct boot_profiles_config *cfg,
                           struct boot_profiles **out)
{
    struct boot_profiles *b = calloc(1, sizeof *b);
    enum err e;

    if (b == NULL)
        return ERR_NOMEM;
    b->cfg = *cfg;
    map_init(&b->images, HASH_SIZE, SIZE_MAX);
    e = boot_sequences_new(cfg->loop, cfg->workers, cfg->data_dir,
                           &b->sequences);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, on_tick, b, &b->timer);
    if (e == ERR_OK)
        *out = b;
    else
        boot_profiles_free(b);
    return e;
}

void boot_profiles_set_prefetch(struct boot_profiles *b, bool prefetches)
{
    b->cfg.prefetches = prefetches;
}

void boot_profiles_free(struct boot_profiles *b)
{
    struct recorded_boot *w;
    size_t it = 0;

    if (b == NULL)
        return;
    b->cfg.prefetches = false;
    timer_free(b->timer);
    while (b->alive > 0)
        loop_run_once(b->cfg.loop, 100);
    while ((w = map_next(&b->images, &it, NULL)) != NULL)
        free_boot(w);
    map_clear(&b->images);
    boot_sequences_free(b->sequences);
    free(b);
}
