/* Catching up with a neighbour whose list has another digest.
 *
 * The node queries that neighbour for one page after the other. An equal page costs only its
 * fingerprint. A comparison only receives entries; the neighbour makes its own.
 *
 * Thread: the loop. */
#pragma once

#include "base/clock.h"
#include "server/files/query.h"

struct list_comparison {
    struct map neighbors; /* struct compared_neighbor */
    struct list_query query;
    bool is_running;
    bool
        is_complete; /* the running comparison has stored all newer entries so far */
    bool has_future_entries;    /* at the latest tick */
    bool has_compared;          /* see file_list_has_compared() */
    int64_t home;               /* of the running comparison */
    struct hash digest;         /* that its neighbour had announced */
    uint64_t began_ms, next_ms; /* by the loop's clock */
};

void comparison_init(struct cluster_files *f);
void comparison_clear(struct cluster_files *f);
/* Start a comparison if one is due. Call this once a second. */
void comparison_tick(struct cluster_files *f);

/* The list is moving to another home. */
void comparison_reset(struct cluster_files *f);

/* Local entries have lost their rank, so each neighbour may have newer ones now. */
void comparison_repeat(struct cluster_files *f);

void comparison_note_digest(struct cluster_files *f,
                            const struct node_id *neighbor,
                            const struct hash *digest);
/* Compare with this new neighbour soon, unless it announces the node's own digest. */
void comparison_note_neighbor(struct cluster_files *f,
                              const struct node_id *neighbor);
void comparison_forget_neighbor(struct cluster_files *f,
                                const struct node_id *neighbor);
