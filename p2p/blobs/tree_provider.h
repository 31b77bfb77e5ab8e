/* Answers the requests of other nodes for parts of hash trees and for block lists
 * (tree_wire.h), from blobs that are held in full or in part.
 *
 * Thread: the loop. */
#pragma once

#include "base/err.h"
#include "blobs/provider.h"

struct conn;
struct tree_provider;

/* `cfg` is copied; it uses all fields but the traffic, the uploads and the limits on
 * serving. ERR_NOMEM */
ERR_RESULT enum err tree_provider_new(const struct provider_config *cfg,
                                      struct tree_provider **out);

/* All connections must be gone, and no worker may have work of it. May be NULL. */
void tree_provider_free(struct tree_provider *p);

/* Answer the requests on this connection, dialled or accepted. */
void tree_provider_serve(struct tree_provider *p, struct conn *c);

/* Continue the requests for which `may_read` has returned ERR_AGAIN. */
void tree_provider_resume(struct tree_provider *p);
