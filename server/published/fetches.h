/* Brings the content of revisions into the cache. All callers that need the same content share one
 * transfer, which requests only the files that the node lacks.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "base/list.h"
#include "server/published/configs.h"

/* A transfer fails after this time. The next one continues where it stopped. */
#define CONFIG_FETCH_MS 60000

struct node;

/* In the caller's memory. To stop waiting, the caller removes `node` from its list. */
struct config_fetch_waiter {
    struct list node;
    /* `e` is the result of the transfer, and `why` its error message or "". The waiter is no longer
     * in a list. */
    void (*done)(struct config_fetch_waiter *w, enum err e, const char *why);
};

/* `fetches` is the list of the node's running fetches. `done` never runs inside the call, nor after
 * one of the errors of transfer_start(). */
ERR_RESULT enum err config_fetch(struct list *fetches, struct node *n,
                                 const struct configuration *c,
                                 const struct config_revision *r,
                                 struct config_fetch_waiter *w);

/* End all waits with ERR_CLOSED. */
void config_fetches_close(struct list *fetches);
