/* The state of a mount, and the operations that the kernel calls.
 *
 *     /                the root
 *     /NAME/           a directory for each image
 *     /NAME/VERSION    a file
 *     /NAME/CHANNEL    a symbolic link to a version, as is "latest"
 *
 * proxmox.h describes another layout of the same files.
 *
 * Each operation replies to `req` exactly once, usually after it has returned.
 *
 * Thread: main. */
#pragma once

#include <stdint.h>
#include <sys/stat.h>

#include "base/list.h"
#include "base/map.h"
#include "cli/cmd/mount/requests.h"
#include "crypto/hash.h"

#define FS_NAME_SIZE 101 /* of a name, a version or a channel, with the NUL */
/* How long an operation other than a read waits for the node. */
#define FS_NAME_TIMEOUT_MS 30000

/* The identity of a file includes its content, so the page cache of an inode is never stale. */
struct fs_inode {
    struct hash key;  /* in fs.inodes */
    uint64_t lookups; /* references that the kernel holds */
    struct stat attr;
    char name[FS_NAME_SIZE];    /* of the image; "" for the root */
    char version[FS_NAME_SIZE]; /* of a file, or the target of a link */
    char hash[HASH_TEXT_SIZE];  /* of a file */
};

struct fs {
    struct requests *requests;
    uint64_t read_timeout_ms;
    struct fs_inode
        root; /* its owner, group and read permissions apply to all inodes */
    struct map inodes;       /* key -> struct fs_inode, without the root */
    struct list dirs;        /* the open directories */
    struct list files;       /* the open files */
    struct proxmox *proxmox; /* NULL in the default layout */
};

/* ---- names.c ---- */

/* Returns the inode that the kernel calls `ino`. */
struct fs_inode *fs_inode_get(fuse_req_t req, fuse_ino_t ino);

/* Returns the smaller of FS_NAME_TIMEOUT_MS and the timeout of reads. */
uint64_t fs_name_timeout_ms(const struct fs *fs);

/* Does an image from the node have the fields of a file, and names that are safe in a path? */
bool fs_is_valid_image(const json_t *image);

/* Reply to a lookup with the file of a valid image, or with the directory `name` if `image` is not
 * an object. */
void fs_reply_entry(fuse_req_t req, const char *name, const json_t *image);

/* Reply to an opendir with a listing that does not change while it is open. The keys and values of
 * the object `entries` are as for fs_reply_entry(). */
void fs_reply_listing(fuse_req_t req, fuse_ino_t ino, json_t *entries);

/* Free all inodes and open directories. No request may be pending. */
void fs_clear_names(struct fs *fs);

/* See struct fuse_lowlevel_ops. */
void fs_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void fs_forget(fuse_req_t req, fuse_ino_t ino, uint64_t lookups);
void fs_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fs_readlink(fuse_req_t req, fuse_ino_t ino);
void fs_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fs_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
                struct fuse_file_info *fi);
void fs_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

/* ---- files.c ---- */

/* Close the files that are still open, after requests_abort(). Each file is freed when the request
 * that notifies the node has ended. */
void fs_close_files(struct fs *fs);

/* See struct fuse_lowlevel_ops. */
void fs_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fs_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t offset,
             struct fuse_file_info *fi);
void fs_lseek(fuse_req_t req, fuse_ino_t ino, off_t offset, int whence,
              struct fuse_file_info *fi);
void fs_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
