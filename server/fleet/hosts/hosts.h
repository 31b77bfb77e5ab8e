/* The view of hosts, which is the only reader of the sources that describe them. Each call merges
 * what this node already has, and sends no message. Any id is valid, including this node's own.
 *
 *     hosts_new -> hosts_attach -> hosts_detach -> hosts_close -> node_close -> hosts_free
 *
 * Thread: the loop. A borrowed string is valid until control returns to the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "images/catalogue.h"
#include "server/fleet/hosts/host.h"

struct addr;
struct host_reports;
struct hosts;
struct label_keys;
struct node;

/* `n` is borrowed. From now on, node_name_of() returns hosts_name(). ERR_NOMEM */
ERR_RESULT enum err hosts_new(struct node *n, struct hosts **out);
/* Both functions accept NULL. The first saves the last known values, and runs the loop. */
void hosts_close(struct hosts *k);
void hosts_free(struct hosts *k);

/* Add the sources that start after the node. They are borrowed until hosts_detach(), which accepts
 * NULL. Without them, the labels of other hosts are unknown. */
void hosts_attach(struct hosts *k, const struct catalogue *catalogue,
                  const struct label_keys *labels,
                  struct host_reports *reports);
void hosts_detach(struct hosts *k);

/* Call this once a second. */
void hosts_tick(struct hosts *k);
/* Publish this node's labels as a host report, or delete that report. Needs hosts_attach(). */
void hosts_report_labels(struct hosts *k, bool is_needed);

/* ---- one host -------------------------------------------------------------*/

/* The labels of the result are borrowed. Its other fields may be passed to another thread. */
struct host hosts_get(struct hosts *k, const struct node_id *id);

/* Single fields, which cost less. The name is borrowed. */
const char *hosts_name(struct hosts *k, const struct node_id *id);
enum host_presence hosts_presence(struct hosts *k, const struct node_id *id);
/* False also for HOST_UNKNOWN. */
bool hosts_is_online(struct hosts *k, const struct node_id *id);

/* The last known address for p2p. Returns false if there is none. */
bool hosts_find_address(struct hosts *k, const struct node_id *id,
                        struct addr *out);

/* ---- the limits of a light consumer's view --------------------------------*/

/* Does this node receive the state of all hosts? */
bool hosts_knows_fleet(const struct hosts *k);
/* Does it at least know which of them are online? */
bool hosts_knows_presence(const struct hosts *k);
/* Has a client requested the state of other hosts, which no full member has sent? */
bool hosts_lacks_requested_state(const struct hosts *k);
/* Is this a light consumer that reaches no full member? */
bool hosts_reaches_no_full_member(const struct hosts *k);
