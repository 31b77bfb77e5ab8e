/* libfirn: a Firn node inside a program.
 *
 * A node keeps blobs under their BLAKE3 hash, and documents: keys and values that
 * several nodes write and all of them hold. It exchanges both with other Firn nodes and
 * with stock iroh 0.35, directly and encrypted.
 *
 *     struct firn_error error;
 *     struct firn_node *node;
 *
 *     if (firn_open("data", NULL, &node, &error) != FIRN_OK ||
 *         firn_get(node, ticket, "disk.img", NULL, &error) != FIRN_OK)
 *         fprintf(stderr, "%s\n", error.text);
 *     firn_close(node);
 *
 * Results   A function that can fail returns FIRN_OK or what went wrong. Results that
 *           leave through pointers are written on FIRN_OK only. `error` is always the last
 *           parameter; it gets the reason as a sentence, and may be NULL.
 * Texts     All texts are UTF-8 and end with NUL. Hashes and ids are 64 hex digits.
 * Memory    What a function returns through a `char **` or `void **` is the caller's, who
 *           frees it with firn_free(). Parameters are copied, or not used after the call.
 * Threads   A function returns when its work is done. Any thread may call any function of
 *           a node, also while other threads do. Only firn_close() must be the last call,
 *           and an add, a reader or a watch is for one thread at a time. Callbacks run in
 *           the thread that made the call, and may call everything but firn_close().
 * Process   A program can have many nodes, each with a data directory of its own. They
 *           share the log (firn_log) and nothing else that can be noticed. The library
 *           reads no environment, writes nothing to standard output or error unless asked,
 *           and installs no signal handlers. Its threads take no signals.
 * fork()    Nodes stay with the parent. A child must not use them, not even close them; it
 *           can end, or run another program. All descriptors close on exec. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__)
#define FIRN_API __attribute__((visibility("default")))
#else
#define FIRN_API
#endif

/* ---- results ---------------------------------------------------------------*/

enum firn_status {
    FIRN_OK = 0,
    FIRN_INVALID = 1,      /* an argument is wrong */
    FIRN_NOT_FOUND = 2,    /* neither here nor at the peers that were asked */
    FIRN_CONFLICT = 3,     /* something that is here forbids it */
    FIRN_ACCESS = 4,       /* no right to use a file, or to write a document */
    FIRN_BUSY = 5,         /* the directory or the port has another user */
    FIRN_NO_SPACE = 6,     /* the disk is full, or store.quota is reached */
    FIRN_IO = 7,           /* the disk or the system failed */
    FIRN_CORRUPT = 8,      /* stored data are damaged */
    FIRN_LIMIT = 9,        /* too large, or too many */
    FIRN_NO_MEMORY = 10,   /* out of memory */
    FIRN_UNREACHABLE = 11, /* no connection to a peer, or it broke */
    FIRN_PEER = 12,        /* a peer refused, or sent what is wrong */
    FIRN_TIMEOUT = 13,     /* nobody answered in time */
    FIRN_CANCELLED = 14,   /* by a callback */
    FIRN_CLOSED = 15,      /* firn_stop() was called */
    FIRN_UNSUPPORTED = 16, /* made by a newer version, or of another kind */
    FIRN_INTERNAL = 17     /* an error of libfirn */
};

struct firn_error {
    enum firn_status status;
    char text[512]; /* "" on FIRN_OK */
};

/* "0.1.0" */
FIRN_API const char *firn_version(void);

/* May be NULL. */
FIRN_API void firn_free(void *memory);

/* ---- a node ----------------------------------------------------------------*/

struct firn_node;

/* Start a node with its data in `data_dir`, which is created if it is missing. A node that
 * used the directory before, also firnd, is continued: with its id, blobs and documents,
 * and the fetches that were not finished. The directory of a member or consumer keeps its
 * member list, access rule, shares and bans; see docs/reference/library.md.
 *
 * `settings` are texts "NAME=VALUE", ended by NULL; NULL: none. Names and values are those
 * of docs/reference/settings.md, except for those that docs/reference/library.md lists as only
 * for firnd. These defaults differ from firnd's:
 *
 *     p2p.listen=0.0.0.0:0,[::]:0        a free port, mostly the same for a directory
 *     discovery.mdns.enabled=false       the node connects only to nodes that a ticket, a
 *     discovery.lan.enabled=false        document or a list of peers names
 *     discovery.exchange.enabled=false
 *     peers.reconnect=false              true if cluster.secret is set
 *     transfers.max_attempts=2           firn_get() fails after some seconds without a peer
 *     store.max_open=64
 *     node.name                          the name in the member list, or that of the program
 *     cluster.secret                     none: without a member list, the node has no cluster
 *
 * On failure `*node` is NULL:
 *
 *   FIRN_INVALID  a setting
 *   FIRN_BUSY     another node has the directory open, or a port is taken
 *   FIRN_ACCESS, FIRN_IO, FIRN_NO_SPACE, FIRN_CORRUPT, FIRN_UNSUPPORTED, FIRN_LIMIT */
FIRN_API enum firn_status firn_open(const char *data_dir,
                                    const char *const *settings,
                                    struct firn_node **node,
                                    struct firn_error *error);

/* Tell the peers, save everything, and free the node. Adds, readers and watches that are
 * still open end; their own close functions may be called later. `node` may be NULL. */
FIRN_API void firn_close(struct firn_node *node);

/* Make all calls that wait return FIRN_CLOSED soon, and all later ones at once. For a
 * program that ends while other threads use the node: stop it, join them, close it. */
FIRN_API void firn_stop(struct firn_node *node);

/* The id of the node, valid as long as the node. It stays the same for a data directory. */
FIRN_API const char *firn_id(const struct firn_node *node);

/* Where others can reach the node: "ID@192.0.2.7:41234". Fills at most `max` elements and
 * returns how many. */
#define FIRN_ADDRESS_SIZE 160
FIRN_API size_t firn_addresses(struct firn_node *node,
                               char (*addresses)[FIRN_ADDRESS_SIZE],
                               size_t max);

/* ---- adding blobs ----------------------------------------------------------*/

/* A blob that was added stays until firn_delete(), and is on disk when the function
 * returns. Adding the same content again gives the same hash and takes no room. */

#define FIRN_HASH_SIZE 65 /* 64 hex digits and NUL */

/* FIRN_CONFLICT: the file was rewritten while it was read. Of a file that only grows, the
 * beginning is added. */
FIRN_API enum firn_status firn_add_file(struct firn_node *node,
                                        const char *path,
                                        char hash[FIRN_HASH_SIZE],
                                        struct firn_error *error);
FIRN_API enum firn_status firn_add(struct firn_node *node, const void *bytes,
                                   size_t len, char hash[FIRN_HASH_SIZE],
                                   struct firn_error *error);

/* Piece by piece:
 *
 *     firn_add_begin -> firn_add_write ... -> firn_add_finish or firn_add_abort
 *
 * The last two free the add, whatever they return. */
struct firn_add;
FIRN_API enum firn_status firn_add_begin(struct firn_node *node,
                                         struct firn_add **add,
                                         struct firn_error *error);
FIRN_API enum firn_status firn_add_write(struct firn_add *add,
                                         const void *bytes, size_t len,
                                         struct firn_error *error);
FIRN_API enum firn_status firn_add_finish(struct firn_add *add,
                                          char hash[FIRN_HASH_SIZE],
                                          struct firn_error *error);
FIRN_API void firn_add_abort(struct firn_add *add); /* may be NULL */

/* Delete a blob here; other nodes keep theirs. FIRN_CONFLICT: a document needs it. */
FIRN_API enum firn_status firn_delete(struct firn_node *node, const char *hash,
                                      struct firn_error *error);

/* The size of a blob that is here. FIRN_NOT_FOUND: not all of it is. */
FIRN_API enum firn_status firn_size(struct firn_node *node, const char *hash,
                                    uint64_t *size, struct firn_error *error);

/* The hash that a ticket is for. */
FIRN_API enum firn_status firn_ticket_hash(const char *ticket,
                                           char hash[FIRN_HASH_SIZE],
                                           struct firn_error *error);

/* A text with which others get the blob from this node, as long as it runs at its present
 * addresses. This creates a share, so that whoever has the ticket can download: for seven
 * days on a node with a member list, otherwise until the blob is deleted. Without a member list,
 * access.peers alone decides if it is set. */
FIRN_API enum firn_status firn_ticket(struct firn_node *node, const char *hash,
                                      char **ticket, struct firn_error *error);

/* ---- getting blobs ---------------------------------------------------------*/

struct firn_progress {
    uint64_t bytes; /* verified and here; never falls */
    uint64_t size;  /* 0: not known yet */
    uint64_t rate;  /* bytes per second */
};

/* Called about four times a second, also while nothing arrives. Return 0 to go on; any
 * other value ends the call with FIRN_CANCELLED. */
typedef int firn_progress_fn(const struct firn_progress *progress, void *arg);

/* Zero the fields that you do not set. */
struct firn_get_options {
    /* Nodes to ask besides the ticket's: "ID@ADDRESS:PORT", an ID whose address is known,
     * or a node's ticket; ended by NULL. */
    const char *const *peers;
    firn_progress_fn *progress;
    void *arg; /* for `progress` */
    /* For all of firn_get(); for a reader the time that it waits for the next piece. 0: no
     * limit, and 30 seconds. */
    unsigned timeout_ms;
    void *reserved[4];
};

/* Fetch a blob, verify it, and write it to a file. `what` is a ticket or a hash. All nodes
 * that have the blob are used at once, and what is here already is not fetched again, also
 * after an error or a crash. The blob stays in the node, which serves it to others, until
 * firn_delete().
 *
 * `path` NULL: only into the node. The file appears when it is complete; an older one is
 * replaced. `options` may be NULL.
 *
 * A ticket of `firn send`, or of sendme of iroh, is for a collection of files. If that is a
 * single file, it is written to `path`; else `path` becomes a folder with all files, below
 * which nothing else is changed. Modification times of `firn send --times` are kept. Free
 * space at `path` is checked before anything is written; if the ticket has a size and `path`
 * is new, also before the fetch.
 *
 *   FIRN_NOT_FOUND    no peer has the blob, or none is known
 *   FIRN_CONFLICT     some files of a collection cannot be written; the others are
 *   FIRN_UNREACHABLE, FIRN_PEER, FIRN_TIMEOUT, FIRN_CANCELLED, FIRN_NO_SPACE, ... */
FIRN_API enum firn_status firn_get(struct firn_node *node, const char *what,
                                   const char *path,
                                   const struct firn_get_options *options,
                                   struct firn_error *error);

/* Write a blob that is here to a file, as firn_get() does. */
FIRN_API enum firn_status firn_export(struct firn_node *node, const char *hash,
                                      const char *path,
                                      struct firn_error *error);

/* Read any part of a blob, also while it is being fetched: what is read is fetched first.
 * firn_read_open() returns when the size is known. The rest of the blob goes on being
 * fetched, also after firn_read_close(). Until firn_get() is called for it, it is a
 * by-product, which the node may delete when it needs room. */
struct firn_reader;
FIRN_API enum firn_status firn_read_open(struct firn_node *node,
                                         const char *what,
                                         const struct firn_get_options *options,
                                         struct firn_reader **reader,
                                         struct firn_error *error);
FIRN_API uint64_t firn_read_size(const struct firn_reader *reader);

/* Read `len` bytes from `offset` on. `got` is less than `len` only at the end of the blob.
 * After an error the reader can be tried again. */
FIRN_API enum firn_status firn_read(struct firn_reader *reader, uint64_t offset,
                                    void *bytes, size_t len, size_t *got,
                                    struct firn_error *error);
FIRN_API void firn_read_close(struct firn_reader *reader); /* may be NULL */

/* ---- documents -------------------------------------------------------------*/

/* Each `doc` is the id of a document or the name that it has on this node. Keys are texts
 * of 1 to 1024 bytes, values are 1 byte or more. Of several values that nodes write for one
 * key the newest counts. */

#define FIRN_ID_SIZE 65

/* Make a document, or find the one of this name. `name` "" or NULL: none. `id` may be
 * NULL. */
FIRN_API enum firn_status firn_doc_create(struct firn_node *node,
                                          const char *name,
                                          char id[FIRN_ID_SIZE],
                                          struct firn_error *error);

/* Get a document of another node by its ticket, under a name of your choice. Its entries
 * arrive in the background; firn_doc_sync() waits for them. */
FIRN_API enum firn_status firn_doc_join(struct firn_node *node,
                                        const char *ticket, const char *name,
                                        char id[FIRN_ID_SIZE],
                                        struct firn_error *error);

/* Exchange entries with the other nodes of the document now, and return when one of them
 * is equal with this node, and has got the values that were written here, or has had two
 * seconds for that. Nodes that are connected do this by themselves.
 *   FIRN_UNREACHABLE  no other node is known or answers */
FIRN_API enum firn_status firn_doc_sync(struct firn_node *node, const char *doc,
                                        struct firn_error *error);

/* A ticket to join the document. With `may_write` whoever has it can also write. This
 * creates a share, as firn_ticket() does. */
FIRN_API enum firn_status firn_doc_share(struct firn_node *node,
                                         const char *doc, int may_write,
                                         char **ticket,
                                         struct firn_error *error);

/* Set the value of a key. It is on disk when the function returns.
 *   FIRN_ACCESS    this node may only read the document */
FIRN_API enum firn_status firn_doc_put(struct firn_node *node, const char *doc,
                                       const char *key, const void *value,
                                       size_t len, struct firn_error *error);

/* The value of a key, with a NUL behind it that `len` does not count. A value that is not
 * here yet is fetched. `len` may be NULL. FIRN_NOT_FOUND: no such key. */
FIRN_API enum firn_status firn_doc_get(struct firn_node *node, const char *doc,
                                       const char *key, void **value,
                                       size_t *len, struct firn_error *error);

/* Delete a key, on all nodes. Longer keys that begin with it remain. */
FIRN_API enum firn_status firn_doc_delete(struct firn_node *node,
                                          const char *doc, const char *key,
                                          struct firn_error *error);

struct firn_entry {
    const char *key;  /* with a NUL behind it */
    size_t key_len;   /* keys of other programs may have NULs inside */
    uint64_t size;    /* of the value */
    uint64_t time_us; /* when it was written: microseconds since 1970 */
    char hash[FIRN_HASH_SIZE]; /* of the value, which is a blob */
    char author[FIRN_ID_SIZE];
};

/* Call `entry` for all keys that begin with `prefix`, in order; "" means all. It returns 0
 * to go on, and any other value to stop, which is no error. The entry is valid during the
 * call. */
typedef int firn_entry_fn(const struct firn_entry *entry, void *arg);
FIRN_API enum firn_status firn_doc_list(struct firn_node *node, const char *doc,
                                        const char *prefix,
                                        firn_entry_fn *entry, void *arg,
                                        struct firn_error *error);

/* Forget the document on this node; others keep theirs. */
FIRN_API enum firn_status firn_doc_leave(struct firn_node *node,
                                         const char *doc,
                                         struct firn_error *error);

/* ---- changes of a document -------------------------------------------------*/

enum firn_event_type {
    FIRN_EVENT_LOCAL = 1,  /* this node has written the entry */
    FIRN_EVENT_REMOTE = 2, /* the entry has come from another node */
    FIRN_EVENT_VALUE = 3,  /* a value has arrived; entry.hash alone is set */
    FIRN_EVENT_MISSED =
        4 /* events were lost, since nobody took them; list again */
};

struct firn_event {
    enum firn_event_type type;
    struct firn_entry entry; /* a key of size 0 was deleted */
};

/* Watch a document from now on. */
struct firn_watch;
FIRN_API enum firn_status firn_watch_open(struct firn_node *node,
                                          const char *doc,
                                          struct firn_watch **watch,
                                          struct firn_error *error);

/* The next event, which is valid until the next call. NULL: none came within `timeout_ms`
 * milliseconds (0: do not wait, -1: wait for ever), or firn_stop() was called. */
FIRN_API const struct firn_event *firn_watch_next(struct firn_watch *watch,
                                                  int timeout_ms);

/* For poll() and the like: readable while there are events. Do not read or close it. */
FIRN_API int firn_watch_fd(const struct firn_watch *watch);
FIRN_API void firn_watch_close(struct firn_watch *watch); /* may be NULL */

/* ---- the log ---------------------------------------------------------------*/

/* Set the lowest level that the nodes of the process log; at first they log nothing. `line`
 * NULL: to standard error, as firnd. Else `line` is called for each line, by threads of the nodes,
 * never by two at once; it must return soon, and not call this library. */
enum firn_log_level {
    FIRN_LOG_DEBUG = 0,
    FIRN_LOG_INFO = 1,
    FIRN_LOG_WARN = 2,
    FIRN_LOG_ERROR = 3,
    FIRN_LOG_OFF = 4
};
typedef void firn_log_fn(enum firn_log_level level, const char *line,
                         void *arg);
FIRN_API void firn_log(enum firn_log_level from, firn_log_fn *line, void *arg);

/* A failing disk, or a stored file that somebody cuts short, raises SIGBUS and so ends the
 * process. After this call libfirn handles the signal for its own files, as damage that is
 * fetched again; all others go to the handler that was there before. */
FIRN_API void firn_handle_sigbus(void);

#ifdef __cplusplus
}
#endif
