/* The fleet view: the state of other consumers, which a light consumer (consumers.h) receives only
 * while a client needs it. Each module that omits such state registers a source.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/list.h"

#define FLEET_VIEW_MS 30000 /* the view stays open this long after a request */

struct node;

/* Embedded in the caller's struct. */
struct fleet_source {
    struct list node;
    /* Start or stop receiving the state of all hosts. */
    void (*set_open)(struct fleet_source *s, bool is_open);
    /* Is that state still on its way? False if no full member can send it. */
    bool (*is_loading)(struct fleet_source *s);
};

struct fleet_view {
    struct list sources;
    bool is_open;
    uint64_t opened_ms, requested_ms; /* by the loop's clock */
    bool has_links;                   /* see fleet_view_request_links() */
    uint64_t links_opened_ms, links_requested_ms;
};

/* `s` is borrowed until it is removed. If the view is open, `set_open` runs inside the call. */
void fleet_view_add(struct node *n, struct fleet_source *s);
void fleet_view_remove(struct fleet_source *s);

/* Open the view, or keep it open. The call has no effect on a node that is not light. */
void fleet_view_request(struct node *n);

/* Should a client wait for a source? This is true for a few seconds at most. */
bool fleet_view_is_loading(struct node *n);

/* As the two functions above, for a client that observes or uses the node's links. The node also links
 * to the other online members, within the limit of peers_set_all_links(). */
void fleet_view_request_links(struct node *n);
bool fleet_view_awaits_links(struct node *n);

/* Does this node receive the state of all hosts, because it is not light or its view has loaded? */
bool fleet_view_is_complete(struct node *n);

/* Call this once a second. */
void fleet_view_tick(struct node *n);
