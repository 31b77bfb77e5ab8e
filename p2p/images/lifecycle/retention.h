/* Decides which versions of an image `firn images keep` keeps, and why.
 *
 * A version that this node refuses (catalogue.h) is judged too, but it displaces no other version.
 * After the rotation of a key, the old versions are therefore deleted like any others. A version
 * that was signed with a key that this node does not trust yet stays while it is among the highest.
 * A refused version without any signature stays, because nodes that verify nothing may rely on it.
 *
 * Thread: the loop. */
#pragma once

#include "images/catalogue.h"

struct leases;
struct overlays;
struct survey;

enum retention_reason {
    RETAIN_LAST,     /* among the highest versions */
    RETAIN_LATEST,   /* not among them, but "latest" */
    RETAIN_SIGNED,   /* either applies among the signed versions */
    RETAIN_CHANNEL,  /* see catalogue_next_needing_channel() */
    RETAIN_PREVIOUS, /* a rollback needs it */
    RETAIN_IN_USE,
    RETAIN_OVERLAY,
    RETAIN_PRELOAD, /* set by the caller, which knows the rollouts */
    RETAIN_UNSIGNED, /* refused and unsigned; set only if the rule has no other reason */
    RETAIN_REASON_COUNT
};

/* The version that a channel had before its current one. */
struct previous_target {
    char channel[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
};

/* All pointers are borrowed. */
struct retention_rule {
    struct survey *survey;
    const struct leases *leases;
    const struct overlays *overlays;
    const char *name;
    uint64_t last; /* the number of highest versions to keep; at least 1 */
    const struct previous_target *previous;
    size_t previous_len;
    bool deletes_unsigned; /* disables RETAIN_UNSIGNED */
};

struct retention_verdict {
    char version[IMAGE_NAME_SIZE];
    unsigned reasons; /* one bit for each enum retention_reason; 0: delete it */
    /* Why this node refuses all contents of the version, or NULL. Valid until the next loop
     * iteration. */
    const char *refusal;
};

/* Judge the lowest version above `v->version`, by the current state of the catalogue and with
 * survey_nodes(). Start with a zeroed `*v`. Returns false, and leaves `*v` unchanged, at the end.
 * The catalogue may change between the calls. */
bool retention_next(const struct retention_rule *rule,
                    struct retention_verdict *v);
