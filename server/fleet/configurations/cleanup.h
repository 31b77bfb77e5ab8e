/* On the Raft leader, deletes the holdings and reports of former members, the holdings of consumers,
 * and the reports about deleted configurations. Their owners cannot do that. For the same reason, it
 * stores the last reports of consumers that have gone offline.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"

struct config_cleanup;
struct config_followers;
struct configs;
struct consensus;
struct hosts;
struct node;

/* The arguments are borrowed. ERR_NOMEM */
ERR_RESULT enum err config_cleanup_new(struct node *n, struct hosts *hosts,
                                       struct consensus *consensus,
                                       const struct configs *configs,
                                       const struct config_followers *followers,
                                       struct config_cleanup **out);
/* Call this after node_kv_free(). `c` may be NULL. */
void config_cleanup_free(struct config_cleanup *c);

/* Call this once a second. It reads keys only after a relevant change. */
void config_cleanup_tick(struct config_cleanup *c);
