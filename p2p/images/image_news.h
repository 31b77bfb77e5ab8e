/* Reports each change of an image, a channel or a replica count once, whichever node made it.
 *
 * The catalogue and the reviews of copies.c call the functions below for the records that they
 * touch, so a change takes constant time. The first full read of a document is not reported entry by
 * entry: at startup it is silent, and after a change of cluster it is one NEWS_CATALOGUE_REPLACED.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/map.h"
#include "images/assignment.h"

struct catalogue;
struct catalogue_record;
struct image;

enum image_news_kind {
    NEWS_IMAGE_ADDED,
    NEWS_IMAGE_CHANGED, /* its metadata */
    NEWS_IMAGE_DELETED,
    NEWS_CHANNEL_MOVED, /* or created */
    NEWS_CHANNEL_DELETED,
    NEWS_REPLICAS_CHANGED,
    NEWS_REPLICAS_REACHED,
    NEWS_REPLICAS_TOO_FEW,
    NEWS_CATALOGUE_REPLACED
};

/* The pointers are borrowed for the call, and NULL where they do not apply. */
struct image_news {
    enum image_news_kind kind;
    const char *name;
    const char *version; /* of a channel: its new target */
    const struct hash *hash;
    const char *channel;
    const char *previous; /* the former target of the channel */
    const struct copies_count *count;
};

/* Runs in the middle of an update, so it must not call the catalogue. */
typedef void image_news_fn(const struct image_news *news, void *arg);

/* ---- for this folder ----------------------------------------------------*/

/* The last reported state of a version. The version's record contains this struct. */
struct news_of_image {
    bool is_reported;
    bool has_count; /* false: the next count is recorded silently */
    bool has_policy, is_short;
    uint32_t wanted, online;
};

/* A member of the catalogue. */
struct news_of_catalogue {
    bool is_reporting;   /* the current document has been read once */
    bool has_started;    /* any document has been read once */
    struct map channels; /* the hash of a key -> what was last reported */
};

void news_init(struct catalogue *c);
void news_clear(struct catalogue *c);

/* The record has received a new value. It may be a channel in Raft. */
void news_note_value(struct catalogue *c, struct catalogue_record *r);
/* The record has left its map, and is about to be freed. */
void news_note_dropped(struct catalogue *c, const struct catalogue_record *r);
/* All records were dropped, because the cluster has another document. */
void news_note_reset(struct catalogue *c);
/* A read of the document has succeeded. */
void news_note_read(struct catalogue *c);
/* The replicas of `im`, which the catalogue owns, were counted. */
void news_note_count(struct catalogue *c, const struct image *im,
                     const struct copies_count *count);
