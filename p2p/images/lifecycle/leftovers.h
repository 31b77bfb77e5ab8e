/* Leftovers: this node's automatic copies (store/named/automatic.h) of deleted versions. As cached
 * files, they would fill the disk that the node shares with VMs, so the node removes them. A full
 * member first waits for a day, during which a user can add the version again by its hash.
 *
 * Only a tombstone proves a deletion. A version is also missing from a catalogue that lags, was
 * restored, or belongs to another cluster. A pass derives everything from the store, so a restart
 * loses nothing.
 *
 * Thread: the loop. */
#pragma once

#include "images/catalogue.h"

struct leftovers {
    /* Set by the owner, which zeroes the rest. Borrowed; must outlive the module. */
    struct catalogue *catalogue;
    struct store *store;
    /* Does the copy have a use that the store does not know? */
    bool (*is_needed)(const struct hash *h, void *arg);
    void *arg;
    /* ---- */
    struct leftover_pass *pass; /* NULL: none is running */
    uint64_t due_ms, pause_ms;
    bool is_closed;
};

/* Start a pass if one is due. Call this at least once a second. */
void leftovers_tick(struct leftovers *l);
/* A version has left the catalogue. This function does not read the catalogue. */
void leftovers_note_deletion(struct leftovers *l);
/* Run the loop until the pass has ended. */
void leftovers_close(struct leftovers *l);
