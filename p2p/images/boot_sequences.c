#include "images/boot_sequences.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/statefile.h"
#include "base/workers.h"
#include "images/catalogue.h"
#include "images/prediction.h"

struct boot_sequences {
    struct loop *loop;
    struct workers *workers;
    struct prediction prediction;
    char path[PATH_MAX + 16];
    bool has_changed; /* since the latest save began */
    bool has_failed;  /* the latest save */
    bool is_saving;   /* a worker owns the fields below */
    struct work save;
    struct buf text;
    enum err save_err;
};

/* ---- the file -------------------------------------------------------------*/

static enum err parse_sequence(char *line, void *arg)
{
    return prediction_parse_line(arg, line);
}

static const struct statefile sequences_file = {.magic = "firn-boot-sequences",
                                                .version = 1,
                                                .parse_line = parse_sequence,
                                                .skips_damage = true};

static void write_sequences(struct work *w)
{
    struct boot_sequences *b = LIST_ENTRY(w, struct boot_sequences, save);

    if (b->save_err == ERR_OK)
        b->save_err = buf_save(&b->text, b->path);
}

static void start_save(struct boot_sequences *b)
{
    if (b->is_saving || !b->has_changed)
        return;
    b->is_saving = true;
    b->has_changed = false;
    buf_init(&b->text, SIZE_MAX);
    b->save_err = statefile_header(&sequences_file, &b->text);
    if (b->save_err == ERR_OK)
        b->save_err = prediction_format(&b->prediction, &b->text);
    workers_submit(b->workers, &b->save);
}

static void finish_save(struct work *w)
{
    struct boot_sequences *b = LIST_ENTRY(w, struct boot_sequences, save);

    if (b->save_err != ERR_OK && !b->has_failed)
        log_warn(LOG_IMAGES, "cannot save %s: %s", b->path,
                 err_text(b->save_err));
    b->has_failed = b->save_err != ERR_OK;
    b->is_saving = false;
    buf_clear(&b->text);
    start_save(b);
}

enum err boot_sequences_new(struct loop *loop, struct workers *workers,
                            const char *data_dir, struct boot_sequences **out)
{
    struct boot_sequences *b = calloc(1, sizeof *b);
    struct errmsg em = {0};
    enum err e;

    if (b == NULL)
        return ERR_NOMEM;
    b->loop = loop;
    b->workers = workers;
    b->save = (struct work){.run = write_sequences, .done = finish_save};
    snprintf(b->path, sizeof b->path, "%s/boot-sequences", data_dir);
    e = statefile_read(&sequences_file, b->path, &b->prediction, &em);
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_IMAGES,
                 "prefetching must learn the order of boots again: %s",
                 em.text);
    *out = b;
    return ERR_OK;
}

void boot_sequences_free(struct boot_sequences *b)
{
    if (b == NULL)
        return;
    b->has_changed |= b->has_failed;
    start_save(b);
    while (b->is_saving)
        loop_run_once(b->loop, 100);
    prediction_clear(&b->prediction);
    free(b);
}

/* ---- versions -------------------------------------------------------------*/

static bool selects_image(struct catalogue *c, const char *selector,
                          const struct image *im)
{
    const struct image *found =
        catalogue_find(c, im->name, selector, &(bool){false});

    return found != NULL && hash_equal(&found->hash, &im->hash);
}

/* A VM reads a fixed version, so the node must infer how that version was chosen. Of several
 * channels, the one that also explained the previous boot is the most likely. */
static const char *infer_selector(struct catalogue *c, const struct image *im,
                                  const char *previous)
{
    const char *channel, *best = NULL;

    for (size_t it = 0;
         (channel = catalogue_next_channel_name(c, im->name, &it)) != NULL;)
        if (selects_image(c, channel, im) &&
            (best == NULL || strcmp(channel, previous) == 0))
            best = channel;
    if (best != NULL)
        return best;
    if (selects_image(c, IMAGE_LATEST, im))
        return IMAGE_LATEST;
    /* A VM from before a release does not show that the host has left the channel. */
    return catalogue_get_channel(c, im->name, previous) != NULL ? previous
                                                                : im->version;
}

bool boot_sequences_record(struct boot_sequences *b, struct catalogue *c,
                           const struct image *im)
{
    struct image_sequence *s =
        prediction_record(&b->prediction, loop_now_ms(b->loop), im->name);
    const char *selector;
    bool was_predicted;

    if (s == NULL)
        return false;
    was_predicted = hash_equal(&s->prefetched, &im->hash);
    if (was_predicted)
        s->prefetched = (struct hash){0};
    selector = infer_selector(c, im, s->selector);
    memmove(s->selector, selector, strlen(selector) + 1);
    b->has_changed = true;
    start_save(b);
    return was_predicted;
}

const struct image *boot_sequences_predict(struct boot_sequences *b,
                                           struct catalogue *c)
{
    struct image_sequence *s = prediction_next(&b->prediction);
    /* The image may have been deleted, be refused, or belong to a former cluster. */
    const struct image *im =
        s != NULL ? catalogue_find(c, s->next, s->selector, &(bool){false})
                  : NULL;

    if (im == NULL || hash_equal(&s->prefetched, &im->hash))
        return NULL;
    s->prefetched = im->hash;
    return im;
}
