/* Remembers who signed the disks that this node has leased, the bases of its overlays, and doubtful bases.
 *
 * A lease or an overlay keeps a disk readable after its version is removed, and the signature
 * disappears with the version. Any member can write the entry of a lease or an overlay, so those
 * entries prove nothing. Under a protected name, a disk without an accepted version is therefore
 * served only if this node has verified it earlier, with a key that is still trusted. The base of
 * an overlay of this node outlasts the key: the overlay is useless without it, and a removed version
 * cannot be signed again.
 *
 * leases.c stores the records in its file, as lines "signed: NAME VERSION HASH KEY".
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/map.h"

struct catalogue;
struct disk_address;

#define SIGNED_DISK_LINE "signed: "

struct signed_disks {
    struct catalogue *catalogue; /* borrowed */
    struct map by_address;
};

void signed_disks_init(struct signed_disks *s, struct catalogue *catalogue);
void signed_disks_clear(struct signed_disks *s);

/* May this content be served under this name and version? `a->has_hash` is ignored, here and
 * below. */
bool signed_disks_allow(const struct signed_disks *s,
                        const struct disk_address *a);
/* The same, without the exception for the bases of overlays. */
bool signed_disks_trust(const struct signed_disks *s,
                        const struct disk_address *a);

/* Record the signer that the catalogue has verified, if any. Returns whether a record changed. */
bool signed_disks_note(struct signed_disks *s, const struct disk_address *a);

/* Drop the records that are no longer needed. Returns whether there were any. */
bool signed_disks_prune(struct signed_disks *s,
                        bool (*is_needed)(const struct disk_address *a,
                                          void *arg),
                        void *arg);

/* Append one line for each record. The errors are those of buf_printf(). */
ERR_RESULT enum err signed_disks_format(const struct signed_disks *s,
                                        struct buf *out);
/* Load the line after SIGNED_DISK_LINE, which is modified. ERR_CORRUPT, ERR_NOMEM */
ERR_RESULT enum err signed_disks_parse(struct signed_disks *s, char *line);
