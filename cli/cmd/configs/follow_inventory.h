/* An inventory lists what a file or folder contains, so that a follower can distinguish its own
 * files from those that somebody else has added or edited. It is a JSON object:
 *
 *     {"": "folder", "/a.conf": HASH, "/b.conf": "link HASH"}
 *
 * The key "" is the file or folder itself. Modes and times are not listed.
 *
 * The functions follow no symbolic link below `path`, and fail with ERR_UNSUPPORTED at a mount
 * point. Other errors are ERR_CANCELLED after interrupt_seen(), and those of the file system. The
 * number of open descriptors does not depend on the depth of a folder.
 *
 * Thread: any. */
#pragma once

#include <jansson.h>
#include <limits.h>
#include <stdbool.h>
#include <sys/types.h>

#include "base/err.h"

struct file_list;

/* The inventory that `list` has once it is written. With `is_file`, its only entry is the file
 * itself. Returns NULL if out of memory. */
json_t *inventory_of_list(const struct file_list *list, bool is_file);

bool inventory_is_folder(const json_t *inventory);

/* Returns whether the parent of `key` is a folder in `inventory`. The key "" is its own parent. */
bool inventory_has_parent(const json_t *inventory, const char *key);

/* Store the relative path of the entry `key`. Returns false if it is empty or does not fit. */
bool inventory_key_path(const char *key, char *path, size_t size);

/* Open the folder below `path` that contains the entry `key`, and store the entry's name, which is
 * "." for the key "". Returns -1 and sets errno on failure. */
int inventory_open_parent(const char *path, const char *key,
                          char name[static NAME_MAX + 1]);

/* Returns whether `inventory` has entry `i` of `list`, with the same content. */
bool inventory_has_entry(const json_t *inventory, const struct file_list *list,
                         bool is_file, size_t i);

/* Read the inventory of `path`, which is empty if `path` does not exist. `known` is an array of
 * inventories; a file that none of them lists is not read. The caller releases *out. */
ERR_RESULT enum err inventory_scan(const char *path, const json_t *known,
                                   json_t **out, struct errmsg *em);

/* The same, but a file is read only if its status has changed since the previous call with `cache`,
 * a JSON object that is empty at first. NULL caches nothing. */
ERR_RESULT enum err inventory_rescan(const char *path, const json_t *known,
                                     json_t *cache, json_t **out,
                                     struct errmsg *em);

/* Returns whether an inventory in the array `known` has this key and value. */
bool inventory_is_known(const json_t *known, const char *key,
                        const json_t *value);

/* Delete the entries of `path` that are in the array `known`, or all entries if `known` is not an
 * array. Returns ERR_CONFLICT if an entry remains. */
ERR_RESULT enum err inventory_remove(const char *path, const json_t *known,
                                     struct errmsg *em);

/* Give all entries of `path` this owner and group, as far as this user may. */
ERR_RESULT enum err inventory_chown(const char *path, uid_t owner, gid_t group,
                                    struct errmsg *em);

/* Give each entry of the folder `to`, which has this inventory, the owner and group of the same
 * entry of the folder `from`, as far as this user may. Entries that have `except_owner` and
 * `except_group` in `from` are skipped; -1 matches none. */
ERR_RESULT enum err inventory_copy_owners(const char *from, const char *to,
                                          json_t *inventory, uid_t except_owner,
                                          gid_t except_group,
                                          struct errmsg *em);

/* Set the message "PATH: reason" from errno, and return the corresponding error. */
ERR_RESULT enum err follow_fail_errno(const char *path, struct errmsg *em);
