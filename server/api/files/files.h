/* Functions for named files that several REST resources use.
 *
 * Thread: the HTTP thread of the call, unless stated otherwise. */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "server/http/call.h"
#include "store/named/named.h"

/* [any] The file name, otherwise the image or the first tag, otherwise null. */
json_t *json_name_of_file(const struct store_file *file);

/* [any] {"hash", "name"} of the folder that contains the file, or null. */
json_t *json_parent_of_file(const struct store_file *file);

/* [any] Free an array of files and their tags. `files` may be NULL. */
void files_free(struct store_file *files, size_t len);

/* Respond to GET /files?here=true. */
void list_stored_files(struct call *c);

/* Respond with one level of the open collection in c->state, which is closed. `path` is a folder of the
 * collection, and is copied; NULL: the query names it. Defined in entries.c. */
void reply_folder_level(struct call *c, const struct slice *path);

/* Like reply_page(), for transfers. Adds `part_of` to each item, and `name` where it is null. The
 * call's job is replaced. Defined in transfer_names.c. */
void reply_transfer_page(struct call *c, json_t *items, const char *next);
