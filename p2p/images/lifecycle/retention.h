/* Decides which versions of an image `firn images keep` keeps by their rank. The caller adds the
 * holds on each version (store/named/hold_kinds.h).
 *
 * A version that this node refuses (catalogue.h) is judged too, but it displaces no other version.
 * After the rotation of a key, the old versions are therefore deleted like any others. A version
 * that was signed with a key that this node does not trust yet stays while it is among the highest.
 * A refused version without any signature stays, because nodes that verify nothing may rely on it.
 *
 * Thread: the loop. */
#pragma once

#include "images/catalogue.h"

enum retention_reason {
    RETAIN_NONE,
    RETAIN_LAST,    /* among the highest versions */
    RETAIN_LATEST,  /* not among them, but "latest" */
    RETAIN_SIGNED,  /* either applies among the signed versions */
    RETAIN_UNSIGNED /* none applies, but it is refused and unsigned */
};

/* All pointers are borrowed. */
struct retention_rule {
    struct catalogue *catalogue;
    const char *name;
    uint64_t last; /* the number of highest versions to keep; at least 1 */
    bool deletes_unsigned; /* disables RETAIN_UNSIGNED */
};

struct retention_verdict {
    char version[IMAGE_NAME_SIZE];
    enum retention_reason reason;
    /* Why this node refuses all contents of the version, or NULL. Valid until the next loop
     * iteration. */
    const char *refusal;
};

/* Judge the lowest version above `v->version`, by the current state of the catalogue.
 * Start with a zeroed `*v`. Returns false, and leaves `*v` unchanged, at the end.
 * The catalogue may change between the calls. */
bool retention_next(const struct retention_rule *rule,
                    struct retention_verdict *v);
