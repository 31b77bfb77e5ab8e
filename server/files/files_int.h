/* What the files of this folder share.
 *
 * Thread: the loop. */
#pragma once

#include "base/loop.h"
#include "server/files/compare.h"
#include "server/files/files.h"
#include "server/files/query.h"
#include "server/files/responders.h"
#include "server/files/spread.h"
#include "server/node/node.h"

struct cluster_files {
    struct node *node;
    struct exchanges *exchanges;
    int64_t home;   /* that the list has, or is moving to */
    bool is_moving; /* queries wait for the end of the move */
    enum err
        move_err; /* the latest move has failed, and queries fail with this */
    bool is_isolated; /* see file_list_is_isolated() */
    bool is_expiring, is_closing;
    uint64_t expire_ms; /* by the loop's clock */
    size_t pending;     /* operations for which file_list_close() waits */
    struct list listeners;
    struct file_list_listener shares; /* of shares.c */
    size_t share_checks;
    struct buf displaced;
    uint64_t displaced_count;
    file_list_keep_fn *serve_keep;
    void *serve_keep_arg;
    struct list_queries queries;
    struct responders responders;
    struct list_spread spread;
    struct list_comparison comparison;
};

bool file_list_is_consumer(const struct cluster_files *f);
/* Is `id` another member of this node's cluster, and not a consumer? */
bool file_list_is_full_member(const struct cluster_files *f,
                              const struct node_id *id);

/* Call the listeners. */
void file_list_report_change(struct cluster_files *f,
                             const struct file_entry *entry);

/* file_list_page() for a write, which needs no response. */
void file_list_page_for_write(struct cluster_files *f,
                              const struct file_selector *s, file_page_fn *done,
                              void *arg);

/* As exchange_protocol.serve; `arg` is the module. Defined in serve.c. */
void file_list_serve(struct exchange *x, const struct node_id *peer,
                     struct slice request, void *arg);
