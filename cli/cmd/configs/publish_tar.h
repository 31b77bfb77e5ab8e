/* Produces the tar stream of a local file or folder, for PUT /configs/{name}.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/tree.h"

struct archive;
struct stat_cache;
struct tree_list;

struct tar_source {
    const struct tree_list *list;
    struct stat_cache *cache;
    /* The files that `cache` knows are sent as hard links to "/HASH", for the query `reuse`. */
    bool reuses;
    bool is_file;
    bool is_cleared;
    struct archive *archive; /* NULL before the first read */
    struct errmsg *em;
    size_t next;          /* the entry after the current one */
    struct buf pending;   /* the output of `archive` */
    size_t pending_sent;  /* bytes */
    int fd;               /* of the current file, or -1 */
    uint64_t left;        /* bytes of that file */
    struct hasher hasher; /* likewise */
    struct stat opened;   /* likewise */
};

/* Is `list` one file, rather than a folder? */
bool tar_is_single_file(const struct tree_list *list);
/* The mode of that file or folder. */
unsigned tar_top_mode(const struct tree_list *list);

/* `list` comes from tree_read() of one path, and is borrowed like `em`. The top folder is named
 * "." in the stream. `cache` is borrowed, may be NULL, and receives the hashes of the files that are
 * read. With `may_reuse`, `s->reuses` is set if it knows a file. */
void tar_source_init(struct tar_source *s, const struct tree_list *list,
                     struct stat_cache *cache, bool may_reuse,
                     struct errmsg *em);
void tar_source_clear(struct tar_source *s);
/* The bytes of the files that the stream contains. */
uint64_t tar_source_bytes(const struct tar_source *s);
/* Start the stream of the struct tar_source `arg` again. */
void tar_source_rewind(void *arg);

/* An http_read_fn. The errors are those of the file system, and ERR_CONFLICT if a file has changed
 * its size. The stream then lacks its end, so the node publishes nothing. */
ERR_RESULT enum err tar_source_read(void *arg, void *out, size_t cap,
                                    size_t *len_out);
