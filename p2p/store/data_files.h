/* The files that a node creates in its data directory, for a backup and a restore.
 *
 * Each `path` is relative to the data directory.
 *
 * Thread: any. */
#pragma once

enum data_file_kind {
    DATA_UNLISTED,
    DATA_COPIED,    /* a small file that a backup copies as it is */
    DATA_FOLDER,    /* one of data_folders; its files are listed too */
    DATA_STORE,     /* the database, and the blobs that its rows name */
    DATA_DISPOSABLE /* a restored node needs none of it */
};

/* The format of a small file, which decides how a restore checks it. */
enum data_file_format {
    FORMAT_OTHER,
    FORMAT_STATE, /* base/statefile.h */
    FORMAT_KEY,   /* crypto/key.h */
    FORMAT_DUMP   /* raft/dump.h */
};

#define DATA_FOLDERS 2
extern const char *const data_folders[DATA_FOLDERS];

/* DATA_UNLISTED if no node creates this file. */
enum data_file_kind data_file_kind(const char *path);
/* FORMAT_OTHER if nothing is known about the file's content. */
enum data_file_format data_file_format(const char *path);
