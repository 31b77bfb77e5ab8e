#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/list.h"
#include "base/workers.h"
#include "limits/limits.h"

/* Ceilings on speed as a text: what PATCH /limits and PUT /schedules have set,
 * kept in `limits` in data_dir so that it holds after the next start.
 *
 *     firn-limits 1
 *     total +0 10485760
 *     per_peer +0 +0
 *     low 0 0                  (and each other priority)
 *     exempt_local 1
 *     slow_mode on 1000000 1000000     (only if it differs from the default)
 *     schedule 31 480 1080 1048576 0
 *
 * Numbers are bytes per second up and down; of a schedule days, minutes, and
 * the same. A limit with a plus sign or without a line is inherited: it follows
 * the settings. Versions without inheritance read "+0" as a number, so they
 * still start with the limits that were in force.
 *
 * Thread: any; no state. */

/* Does this field of struct limits_config follow the settings? The limits of
 * priorities have no settings. */
struct limits_inherited {
    bool total[LIMIT_DIRS];
    bool per_peer[LIMIT_DIRS];
    bool is_local_exempt;
};

/* The flag of the limit that the setting `name` provides, or NULL if it provides none. */
bool *limits_find_inherited(struct limits_inherited *i, const char *name);

struct saved_limits {
    struct limits_config limits;
    struct limits_inherited inherited;
    struct schedule schedule;
    struct slow_mode slow_mode;
};

/* Append it to `out`. ERR_NOMEM */
ERR_RESULT enum err limits_format(const struct saved_limits *s,
                                  struct buf *out);

/* Inherited limits keep the value that they have in `out`. Errors are those of
 * statefile_read(), except that a malformed file gives ERR_PARSE. */
ERR_RESULT enum err limits_read(const char *path, struct saved_limits *out,
                                struct errmsg *em);

/* The ceilings on speed of a node: where they come from, and how they are
 * kept. Each limit follows the settings of the node and of the cluster, unless it
 * was set at run time; then it is saved and takes precedence until it is reset.
 *
 * Thread: the loop. */
struct config;
struct node;

/* A state that is to be on disk before somebody hears that it is. */
struct limits_wish {
    struct list node; /* private */
    void (*done)(struct limits_wish *w, enum err e);
};

struct node_limits {
    struct limits_config settings; /* the values to inherit */
    struct limits_inherited inherited;
    struct list wishes; /* to be saved next */
    struct list saving; /* by what is being written */
    struct work work;   /* writes; busy while `saving` is not empty */
    struct buf text;    /* the state that is being written */
    enum err result;
};

/* Put the settings and what was saved into force. A file that cannot be read
 * is an error: what it holds back might be let loose. */
ERR_RESULT enum err node_limits_open(struct node *n, struct errmsg *em);
void node_limits_close(struct node *n);

/* What is in force, schedule apart. */
void node_limits_get(const struct node *n, struct saved_limits *out);

/* Puts the limits that are not inherited into `c`, with `where` (borrowed) as
 * their origin. [any] */
void node_limits_show(const struct saved_limits *s, char *where,
                      struct config *c);

/* The settings have changed; inherited limits follow at once. */
void node_limits_configure(struct node *n,
                           const struct limits_config *settings);

/* The values of inherited limits in `s` are ignored.
 * In force at once; `done` runs from the loop when it is saved, or cannot be,
 * and then it holds until the node stops. */
void node_limits_set(struct node *n, const struct saved_limits *s,
                     struct limits_wish *w);
