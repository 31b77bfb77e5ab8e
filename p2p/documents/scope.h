/* The scope of a sync with a light consumer: the authors whose entries the two nodes compare.
 *
 * Entries sort by author, so a scope is a few ranges of the store, however many consumers have
 * written. Each node computes its own scope. If the two differ, the sync only sends more.
 *
 * Thread: the loop, unless a comment says otherwise. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/map.h"
#include "crypto/id.h"
#include "documents/recon.h"

#define SCOPE_AUTHORS_MAX 16384 /* a document with more is compared in full */

struct doc;
struct sync_scope;

/* All authors of a document that consumers write. */
struct doc_authors {
    struct map ids;
    enum {
        DOC_AUTHORS_UNKNOWN,
        DOC_AUTHORS_LOADING,
        DOC_AUTHORS_COMPLETE
    } state;
};

/* Start to track the authors, if consumers write this document. */
void scope_track_authors(struct doc *doc);
void scope_note_author(struct doc *doc, const struct node_id *author);

/* Returns NULL if the sync with `peer` compares all entries, which is also the fallback without
 * memory. */
struct sync_scope *scope_new(const struct doc *doc, const struct node_id *peer);
void scope_free(struct sync_scope *s); /* may be NULL */

/* [one thread at a time] ERR_NOMEM */
ERR_RESULT enum err scope_add(struct sync_scope *s,
                              const struct node_id *author);
/* [store thread] The part of `all` within the scope, for reading. Valid until the next call. */
struct recon_set scope_restrict(struct sync_scope *s, struct recon_set all);
