/* The labels of this node: the setting node.labels, with the changes that an administrator has made.
 *
 * Labels are a string with one "KEY=VALUE\n" line per label. A list of changes has the same form,
 * and the line "KEY\n" in it removes a label. The cluster's keys define the changes (kv/labels.h).
 * The file `labels` has a copy, because the node needs its labels before it can read those keys.
 *
 * Thread: the loop, unless a function is marked [any]. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/config/config.h"

#define LABEL_CHANGES_MAX 2048 /* bytes */

struct node;

/* Part of struct node. The strings are valid until the next node_labels_change(). */
struct node_labels {
    char *text;
    struct config_texts list; /* the first labels of `text`, without newlines */
    char changes[LABEL_CHANGES_MAX + 1];
    char *lines; /* private: the memory of `list` */
};

/* A damaged file is ignored with a warning. ERR_NOMEM */
ERR_RESULT enum err node_labels_open(struct node *n);
void node_labels_close(struct node *n); /* also if it was never opened */

/* Replace all changes, save them, and announce the site. `changes` must be valid. ERR_NOMEM */
ERR_RESULT enum err node_labels_change(struct node *n, const char *changes);

/* The label `site`, or else `rack`, or NULL. */
const char *node_labels_site(const struct node *n);

/* [any] Is this a list of changes? It may come from any member. */
bool label_changes_are_valid(struct slice changes);
/* [any] Do the changes set or remove this label? `key` may also be a line that begins with it. */
bool label_changes_has_key(const char *changes, const char *key);

/* [any] Append `labels` with the `changes` applied, as a string. If `keeps_removals`, `labels` and
 * the result are lists of changes too. The errors are those of buf_add(). */
ERR_RESULT enum err label_changes_apply(const char *labels, const char *changes,
                                        bool keeps_removals, struct buf *out);
/* [any] Likewise, append the `labels` whose keys are not among the `others`. */
ERR_RESULT enum err labels_subtract(const char *labels, const char *others,
                                    struct buf *out);
