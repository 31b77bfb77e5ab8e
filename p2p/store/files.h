/* The directory of a store, and read-only maps of its files.
 *
 *     lock                   held by flock(2); its text is the pid of the owner, until it closes
 *     firn.db                SQLite, with -wal and -shm while open
 *     blobs/ab/<hash>.data   content, exactly as long as the blob
 *     blobs/ab/<hash>.tree   hash tree in pre-order (crypto/tree.h)
 *     blobs/packs/           many medium blobs in each file (pack/pack_file.h)
 *     blobs/uploads/         files of staged adds (staging.h)
 *     blobs/tmp/             unfinished adds; emptied when the store opens
 *
 * Files are 0600, directories 0700. The directory, and blobs/ in it, may be
 * links, and on file systems of their own.
 *
 * Thread: any; files_open() and files_close(): the loop. */
#pragma once

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct files {
    int root;
    int blobs;
    int tmp;
    int lock;
    bool had_owner; /* the lock still named a process when it was opened */
};

enum file_kind { FILE_DATA, FILE_TREE };

/* "ab/<64 hex>.data" with the NUL; relative to files->blobs. */
#define FILES_NAME_SIZE 73
void files_name(const struct hash *h, enum file_kind kind,
                char out[static FILES_NAME_SIZE]);

/* Parse what files_name() made, without the directory. */
bool files_parse(const char *base, struct hash *h, enum file_kind *kind);

/* Create what is missing, lock, empty blobs/tmp/.
 *   ERR_BUSY  another process holds the lock; `em` names its pid
 *   ERR_CONFLICT  a restore is unfinished */
ERR_RESULT enum err files_open(const char *dir, struct files *out,
                               struct errmsg *em);
/* Remove the pid from the lock, which shows the next owner that this one has not crashed. */
void files_clear_owner(const struct files *f);
void files_close(struct files *f);

/* For "/a/b/c", create /a and /a/b if they are missing. Errors are ignored. */
void files_make_parents(const char *dir);

/* List a directory; NULL: errno. The caller closes it. */
DIR *files_list(int at, const char *name);

/* Try to write to both file systems. ERR_NO_SPACE, ERR_READ_ONLY, ERR_IO */
ERR_RESULT enum err files_probe(const struct files *f);

/* Close-on-exec, mode 0600 when created. */
ERR_RESULT enum err files_open_blob(const struct files *f, const struct hash *h,
                                    enum file_kind kind, int flags,
                                    int *fd_out);

/* Length of a file of a blob. ERR_NOT_FOUND, ERR_IO. */
ERR_RESULT enum err files_len(const struct files *f, const struct hash *h,
                              enum file_kind kind, uint64_t *out);

/* Are both files there, and as long as they must be for a blob of this size? */
bool files_fit(const struct files *f, const struct hash *h, uint64_t size);

/* Remove both files; those that are not there are no error. */
ERR_RESULT enum err files_unlink(const struct files *f, const struct hash *h);

/* The directory that both files are in. */
ERR_RESULT enum err files_open_dir(const struct files *f, const struct hash *h,
                                   int *fd_out);

/* ---- maps -------------------------------------------------------------------
 *
 * Reading a map whose file was cut short, or whose disk fails, raises SIGBUS. The
 * handler puts a page of zeros there and marks the map as damaged. The reader
 * continues with wrong bytes, which the hash tree then finds.
 *
 * A signal handler has no argument, so all stores of a process share the table of
 * maps. It is written under a lock, and the handler reads it without one. Other
 * addresses go to the handler that was there before.
 *
 * A thread that reads maps must not block SIGBUS. */
struct mapping;

/* Install that handler, once for the process. Without it a failing disk ends the
 * process. */
void mapping_catch_faults(void);

/* Map the first `len` > 0 bytes, which the file need not have yet.
 *   ERR_LIMIT      the table is full (64 Ki maps)
 *   ERR_TOO_LARGE  no such room in the address space
 *   ERR_NOMEM, ERR_IO */
ERR_RESULT enum err mapping_new(int fd, uint64_t len, struct mapping **out);
void mapping_free(struct mapping *m); /* may be NULL */

/* Runs in the signal handler of the thread that has accessed `page`. Returns whether to repeat the
 * access; otherwise the signal goes to the earlier handler. */
typedef bool mapping_retry_fn(void *page, void *arg);

/* Pass the faults in a map of another owner to `retry`. mapping_free() ends that, and leaves the
 * map in place. ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err mapping_watch(void *at, size_t len, mapping_retry_fn *retry,
                                  void *arg, struct mapping **out);

/* The first byte. */
const uint8_t *mapping_at(const struct mapping *m);

/* Has a page been replaced by zeros? */
bool mapping_is_damaged(const struct mapping *m);

/* Map a mended file again, at the same address. */
ERR_RESULT enum err mapping_repair(struct mapping *m, int fd);
