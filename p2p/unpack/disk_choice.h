/* Chooses the disk among the files of an archive or of an OCI artifact, by their names, sizes and
 * first bytes.
 *
 * A root file system also contains files such as boot.img. An archive that looks like a tree
 * of files therefore has no disk. An ISO file or a cloud-init seed counts only if there is no
 * other disk and no larger file, because appliances include one for their configuration.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"

/* Does the name have the extension of a disk format, possibly followed by those of compression? */
bool disk_choice_is_disk_name(const char *name);

struct archive_file {
    size_t index;     /* among all entries of the archive */
    const char *path; /* untrusted bytes */
    uint64_t size;    /* 0 if the archive does not state it */
    /* The first IMAGE_MAGIC_BYTES, or all of a shorter file; empty in an artifact. */
    struct slice head;
};

enum disk_rank {
    RANK_NONE,
    RANK_POSSIBLE,
    RANK_ISO,
    RANK_FILE_SYSTEM,
    RANK_DISK
};

struct path_list {
    size_t len;
    char text[300]; /* the first paths, quoted, for a message */
};

/* `path` is untrusted. */
void path_list_add(struct path_list *l, const char *path);

/* Begin with zeros, and set the first three fields. `dropped` may continue an outer archive's list. */
struct disk_choice {
    const char *member; /* the path that the user has named, or NULL */
    /* Not NULL: the archive is a layer of a container image, and only this top-level folder and
     * `member` count. */
    const char *folder;
    bool
        is_artifact; /* the files are those of an OCI artifact, which is never a tree */

    /* The result: */
    bool has_member;          /* `member` was found */
    size_t index;             /* of the chosen file */
    char name[256];           /* its file name, as valid text */
    struct path_list dropped; /* all other regular files */
    struct path_list disks;   /* the files of the highest rank */

    /* Private: */
    size_t files;
    uint64_t chosen_bytes, largest_bytes, largest_file_system_bytes;
    bool is_tree, is_appliance, hides_files;
    enum disk_rank rank; /* the highest so far */
    bool has_choice;
    char path[150]; /* of the chosen file, as valid text */
};

/* Consider the next regular file. Returns false if further files cannot change the result. */
bool disk_choice_add(struct disk_choice *c, const struct archive_file *file);

/* Consider a link, which is never chosen. In a layer, it may replace the disk of a lower layer. */
void disk_choice_add_link(struct disk_choice *c, const char *path);

/* If `member` is absent but the archive contains a single appliance, such as an OVA in a zip
 * file, that appliance is chosen.
 *   ERR_NOT_FOUND  there is no disk, and no `member`, or a layer lacks `member`; `em` is unchanged
 *   ERR_CONFLICT   there are several disks, and no `member`; `em` is unchanged
 *   ERR_INVALID    `member` is absent, or a layer hides files of `folder` and has no disk */
ERR_RESULT enum err disk_choice_finish(const struct disk_choice *c,
                                       struct errmsg *em);
