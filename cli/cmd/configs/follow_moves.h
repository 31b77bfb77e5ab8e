/* The renames that give a folder the content of a staged one, for --in-place. The folder and its
 * subfolders keep their inodes, and an unchanged file is not touched.
 *
 * A plan is a JSON array. Each item has the inventory key of an entry, and its `old` and `new`
 * value. The values are inodes (0: absent) for an entry that changes places with the staged one, and
 * modes for a `folder` that stays. The inode in the staged folder shows whether an entry has moved,
 * so a plan can be undone after a crash at any point.
 *
 * No function follows a symbolic link. They return false and set errno on failure.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* Append the items to `plan`. `present` is the inventory of `path`, and `files` that of `staged`.
 * Both must be folders. */
bool moves_plan(const char *path, json_t *present, const char *staged,
                json_t *files, json_t *plan);

/* Carry out or undo the plan, and flush the result. An item is skipped if its parent folder has
 * been deleted. */
bool moves_apply(const char *path, const char *staged, const json_t *plan);
bool moves_undo(const char *path, const char *staged, const json_t *plan);
