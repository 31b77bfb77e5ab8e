/* Opens the base of a delta upload, and lists it for the client.
 *
 * Each bases_open function runs a job, and then `opened`, unless it replies with an error.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include <stdbool.h>

#include "server/http/call.h"

struct collection_view;
struct delta_base;

/* `base` is borrowed, and may be empty. The function may take over its blobs. */
typedef void base_opened_fn(struct call *c, struct delta_base *base);

/* Is the body a delta? */
bool bases_is_delta(const struct call *c);
/* Is it a delta that refers to a base? */
bool bases_is_named(const struct call *c);

/* Open the base that the body refers to, if the caller may read it: as a version of `image`, or as a
 * blob if `image` is NULL. */
void bases_open_named(struct call *c, const char *image,
                      base_opened_fn *opened);

/* Open the large files of a collection that the caller may read. If the body refers to a base, it
 * must be this one. */
void bases_open_files(struct call *c, struct collection_view *view,
                      base_opened_fn *opened);

/* Reply with the listing, or with status 204 for an empty base. */
base_opened_fn bases_reply_listing;
