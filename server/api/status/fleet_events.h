/* The events `file`, `image`, `channel`, `replicas`, `member`, `labels`, `drain`, `service`, `config`
 * and `rollout`.
 *
 * One cause can change thousands of files or images: a join, or a member that goes offline. Each type is
 * therefore limited to FLEET_EVENTS_PER_S. Beyond that rate, one event with the news "many" replaces
 * the events of each second, until the rate has dropped.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "crypto/id.h"
#include "images/image_news.h"
#include "server/fleet/configurations/configs.h"

struct daemon;
struct fleet_events;
struct rollout_news;

#define FLEET_EVENTS_PER_S 200

/* `d` is borrowed, and must have its events and its list of files. ERR_NOMEM */
ERR_RESULT enum err fleet_events_new(struct daemon *d,
                                     struct fleet_events **out);
void fleet_events_free(struct fleet_events *f); /* may be NULL */

/* Call this once a second. It also notices the members without a link to this node, whose state
 * changes without a callback. */
void fleet_events_tick(struct fleet_events *f);

void fleet_events_note_image(struct fleet_events *f,
                             const struct image_news *news);
/* A directory_news_fn; `arg` is the struct fleet_events. */
void fleet_events_note_service(const struct node_id *node, const char *name,
                               bool is_offered, void *arg);
/* As configs_config.news. */
void fleet_events_note_config(struct fleet_events *f, enum config_news news,
                              const char *name, uint64_t revision,
                              const struct node_id *node);
void fleet_events_note_rollout(struct fleet_events *f,
                               const struct rollout_news *news);
/* The member list has changed, a member has connected or disconnected, or its drain or labels
 * may have changed. */
void fleet_events_note_members(struct fleet_events *f);
