/* Stores a tar stream as a collection, for a route that uses the collection itself.
 *
 * Thread: the http thread of the call. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "server/api/folders/tar_list.h"
#include "server/http/call.h"

struct collection_view;
struct delta_base;

struct tar_consumer {
    unsigned umask; /* as in struct tar_config */
    /* Inspects the list, which is not empty. False: replied; the files are discarded. May be NULL. */
    bool (*accepts)(struct call *c, const struct tar_list *list);
    /* As collection_body.created. It may run a job instead of replying. */
    void (*take)(struct call *c, const struct tar_list *list,
                 json_t *collection);
};

/* Call this from the handler of a streamed body. The collection is a cached file without
 * names. If `plain_name` is not NULL, a body that neither is nor claims to be a tar archive becomes
 * the only file, with that name. Both pointers must outlive the call.
 *
 * The archive may name the files of `base` by their hashes; see tar_config.reusable. `base` may be
 * NULL, and is not kept. If the body is a delta, it takes over the blobs of `blocks`, which may be
 * NULL. */
void tar_upload_begin(struct call *c, const struct tar_consumer *consumer,
                      const char *plain_name,
                      const struct collection_view *base,
                      struct delta_base *blocks);

/* Before the body arrives: name the folder "." of the archive, as tar_list_finish() does. `name` is one valid
 * part of a path, and is copied. */
void tar_upload_name_top(struct call *c, struct slice name);

/* [any] Add the members `skipped` and `skipped_count`, as json_put() does. */
json_t *tar_put_skipped(json_t *object, const struct tar_list *list);
