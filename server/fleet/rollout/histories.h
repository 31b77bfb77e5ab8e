/* The histories of image channels (images/channel_history.h) as consistent keys:
 *
 *     firn/history/NAME/CHANNEL
 *
 * A history is written after the move, so it never has a move that failed, but it can lack one that
 * succeeded. If a channel has no such key, its history is that of its catalogue entry.
 * The record of the current move names the promoted content; see catalogue_promoted_hash().
 *
 * Thread: the loop. `done` may run inside the call. */
#pragma once

#include "images/catalogue.h"
#include "images/channel_history.h"

#define HISTORIES_PREFIX "firn/history/"

struct consensus;

/* A move, and what else its record needs from the time before the move. */
struct history_update {
    char name[IMAGE_NAME_SIZE], channel[IMAGE_NAME_SIZE];
    struct channel_move move;
    struct channel_target left;
    struct channel_history of_entry;
};

/* Describe a move from the target that the catalogue has now to `version`, which may be "". The
 * caller sets `move.revision` when the move is committed. */
void history_prepare(struct catalogue *c, const char *name, const char *channel,
                     const char *version, const struct channel_mover *by,
                     struct history_update *out);
/* Add the move to the key; `*u` is copied. A failure is logged. `done` may be NULL. */
void history_write(struct consensus *consensus, const struct history_update *u,
                   catalogue_done_fn *done, void *arg);
/* Delete the keys of an image in the background. */
void histories_delete(struct consensus *consensus, const char *name);

/* Read the keys of an image into the object `stored`, which is borrowed until `done`. If
 * `may_be_stale`, this node's copy replaces a leader that is missing or slow. The errors are those
 * of consensus_read(). */
void histories_read(struct consensus *consensus, const char *name,
                    bool may_be_stale, json_t *stored, catalogue_done_fn *done,
                    void *arg);

/* The history of one channel after histories_read(). `current` is as for histories_visit(). */
void histories_get(struct catalogue *c, const char *name, const char *channel,
                   const json_t *stored, struct channel_target *current,
                   struct channel_history *h);

/* `current` is the target that the members have stored, even if this node refuses it. Its version
 * is "" if the channel was deleted. Returns false if memory runs out. */
typedef bool history_visit_fn(const char *channel,
                              const struct channel_target *current,
                              const struct channel_history *h, void *arg);
/* Visit each channel that is in `stored`, and then the other ones of the catalogue. Refresh the
 * channels after histories_read(), so that they are not older than `stored`. ERR_NOMEM */
ERR_RESULT enum err histories_visit(struct catalogue *c, const char *name,
                                    json_t *stored, history_visit_fn *visit,
                                    void *arg);
