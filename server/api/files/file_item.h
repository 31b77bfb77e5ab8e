/* What the routes of /files share: an entry as JSON, the name in the URL, and the errors of the list.
 *
 * Thread: the HTTP thread of the call, unless a function is marked. */
#pragma once

#include <jansson.h>

#include "peers/peers_limits.h"
#include "server/http/reply.h"
#include "store/file_list/file_entry.h"

/* An entry with what only the loop knows about it. */
struct file_item {
    struct file_entry entry;
    char writer_name[NODE_NAME_MAX + 1]; /* "": unknown */
};

/* [loop] */
void file_item_set(struct file_item *out, const struct daemon *d,
                   const struct file_entry *entry);

/* [any] The schema FileEntry of openapi.yaml. A tombstone has null in place of its content. */
json_t *json_file_item(const struct file_item *item);

/* [any] Store the string in the member `key`. If it is not UTF-8, U+FFFD replaces the invalid bytes, and the
 * member `key` + "_b64" is added. "" becomes null. */
json_t *json_put_name(json_t *object, const char *key, const char *name);

/* Decode the part of the path after /files/, which is not validated. False: replied. */
bool read_file_path(struct call *c, char out[static URI_MAX + 1]);

/* False: replied that the name is not valid. */
bool check_file_name(struct call *c, const char *name);

/* [any] The part of a name after its last slash. */
const char *file_last_segment(const char *name);

/* Reply with 404. `is_deleted`: the list has a tombstone for the name. */
void reply_no_file(struct call *c, const char *name, bool is_deleted);

/* Reply with the error of c->job, which has made a request of server/files/files.h. */
void reply_file_list_err(struct call *c);
/* The same for a job whose other errors concern `subject`. */
void reply_file_list_err_about(struct call *c, enum subject subject);
