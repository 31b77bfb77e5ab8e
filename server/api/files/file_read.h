/* The parts of GET /files/{name} that file_read.c and folder_read.c call in each other.
 *
 * Thread: the HTTP thread of the call. */
#pragma once

#include "server/http/call.h"
#include "store/file_list/file_entry.h"

/* The values of the parameter `format`; FORMAT_DEFAULT is its absence. */
enum file_format {
    FORMAT_DEFAULT,
    FORMAT_TAR,
    FORMAT_ZIP,
    FORMAT_JSON,
    FORMAT_ENTRY
};

/* Respond with the blob that the URL now means, or with the version whose download the request
 * continues. Missing bytes are fetched. `name` is the default file name of an attachment. */
void file_reply_blob(struct call *c, const struct hash *h, const char *name);

/* Respond with the folder, or with what `path` names below its top directory. Both are copied. */
void folder_reply(struct call *c, const struct file_entry *folder,
                  const char *path, enum file_format format);
