/* Getting blobs: fetch, read while they are fetched, write to files. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/holes.h"
#include "base/io.h"
#include "crypto/ticket.h"
#include "formats/file_tree.h"
#include "lib/firn_int.h"
#include "store/read/blob_read.h"
#include "store/store.h"
#include "transfers/pull.h"
#include "transfers/transfer.h"
#include "transfers/transfers.h"

#define STEP_MS 250        /* between two calls of the progress callback */
#define READ_WAIT_MS 30000 /* for a piece of a blob, unless the caller says */
#define COPY_BYTES (1u << 20)

/* ---- what to get from whom -------------------------------------------------*/

struct blob_wish {
    struct transfer_request request;
    struct node_addr sources[TRANSFER_MAX_SOURCES];
    char name[TICKET_NAME_MAX + 1];
    uint64_t bytes; /* of all files, as the ticket claims; 0: unknown */
};

static enum err read_peer(const char *text, struct node_addr *out,
                          struct errmsg *em)
{
    struct ticket t;

    if (strncmp(text, "node", 4) != 0 && strncmp(text, "endpoint", 8) != 0)
        return node_addr_parse(text, out, em);
    if (ticket_parse_any(text, &t, em) != ERR_OK)
        return ERR_INVALID;
    *out = t.node;
    return ERR_OK;
}

static enum err read_peers(struct blob_wish *w, const char *const *peers,
                           struct errmsg *em)
{
    for (; peers != NULL && *peers != NULL; peers++) {
        enum err e;

        if (w->request.sources_len == TRANSFER_MAX_SOURCES) {
            err_set(em, "more than %d peers", TRANSFER_MAX_SOURCES);
            return ERR_INVALID;
        }
        e = read_peer(*peers, &w->sources[w->request.sources_len++], em);
        if (e != ERR_OK) {
            err_wrap(em, "peer %.80s", *peers);
            return e;
        }
    }
    return ERR_OK;
}

/* A hash is never the beginning of a ticket: those have letters from the first on. */
static enum err read_wanted(struct blob_wish *w, const char *what,
                            const struct firn_get_options *options,
                            struct errmsg *em)
{
    struct ticket t;

    *w = (struct blob_wish){
        .request = {.sources = w->sources, .is_bare_hash = true}};
    if (what == NULL || hash_parse(what, &w->request.hash) != ERR_OK) {
        enum err e =
            ticket_parse(what != NULL ? what : "", TICKET_BLOB, &t, em);

        if (e != ERR_OK)
            return e;
        w->request.hash = t.hash;
        w->request.is_sequence = t.is_hashseq;
        w->request.name = memcpy(w->name, t.name, sizeof w->name);
        w->bytes = t.bytes;
        if (t.is_hashseq)
            w->request.keep = TRANSFER_KEEP_COLLECTION;
        w->sources[w->request.sources_len++] = t.node;
    }
    return read_peers(w, options->peers, em);
}

/* ---- blobs that are here ---------------------------------------------------*/

struct open_call {
    struct node_call call;
    struct hash hash;
    struct blob *blob;
};

static void on_blob(enum err e, struct blob *b, void *arg)
{
    struct open_call *o = arg;

    if (e == ERR_OK && !blob_is_complete(b)) {
        blob_unref(b);
        b = NULL;
        e = ERR_NOT_FOUND;
    }
    o->blob = b;
    call_finish(&o->call, e);
}

static void open_run(struct node_call *c)
{
    struct open_call *o = (struct open_call *)c;

    store_get(c->node->engine->store, &o->hash, on_blob, o);
}

enum err open_blob(struct firn_node *node, const struct hash *h,
                   struct blob **out)
{
    struct open_call o = {.call = {.node = node, .run = open_run}, .hash = *h};
    enum err e = call_run(&o.call);

    if (e == ERR_OK)
        *out = o.blob;
    return e;
}

enum err read_blob(struct blob *b, uint64_t at, void *out, size_t len,
                   uint64_t *checked_to)
{
    uint64_t size = blob_size(b, NULL);

    while (len > 0) {
        size_t held = blob_held_from(b, at, len);
        enum err e =
            held == 0 ? ERR_CORRUPT
                      : blob_check_ahead(b, at, at + held,
                                         blob_is_complete(b) ? size : at + held,
                                         checked_to);

        if (e == ERR_OK)
            e = blob_read(b, at, out, held);
        if (e != ERR_OK)
            return e;
        at += held;
        out = (char *)out + held;
        len -= held;
    }
    return ERR_OK;
}

/* ---- to a file -------------------------------------------------------------*/

/* Give an empty regular file its length, so that zeros need not be written. */
static bool prepare_holes(int fd, uint64_t size)
{
    struct stat st;

    return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size == 0 &&
           ftruncate(fd, (off_t)size) == 0;
}

enum err copy_blob(struct blob *b, int fd)
{
    uint64_t size = blob_size(b, NULL), checked_to = 0;
    bool is_sparse = prepare_holes(fd, size);
    char *bytes = malloc(COPY_BYTES);
    enum err e = bytes != NULL ? ERR_OK : ERR_NOMEM;

    for (uint64_t at = 0; at < size && e == ERR_OK;) {
        size_t len = size - at < COPY_BYTES ? (size_t)(size - at) : COPY_BYTES;

        e = read_blob(b, at, bytes, len, &checked_to);
        if (e == ERR_OK)
            e = is_sparse ? holes_write_at(fd, bytes, len, at)
                          : io_write(fd, bytes, len);
        at += len;
    }
    free(bytes);
    return e;
}

enum err check_space(int fd, uint64_t bytes, const char *path,
                     struct errmsg *em)
{
    uint64_t free_bytes = tree_free_bytes(fd);

    if (bytes <= free_bytes)
        return ERR_OK;
    err_set(em,
            "%s needs %" PRIu64 " bytes in addition to the node's copy, and "
            "its disk has %" PRIu64 " free",
            path, bytes, free_bytes);
    return ERR_NO_SPACE;
}

/* A device, a pipe or a link is written to; it is not replaced. */
static bool is_special(const char *path)
{
    struct stat st;

    return lstat(path, &st) == 0 && !S_ISREG(st.st_mode);
}

struct blob_export {
    struct blob *blob;
    const char *path;
    struct errmsg *em;
};

static enum err fill_export(int fd, void *arg)
{
    const struct blob_export *x = arg;
    enum err e = check_space(fd, blob_allocated_bytes(x->blob), x->path, x->em);

    return e == ERR_OK ? copy_blob(x->blob, fd) : e;
}

static enum err write_special(struct blob *b, const char *path)
{
    int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    enum err e;

    if (fd < 0)
        return err_from_errno(errno);
    e = copy_blob(b, fd);
    return close(fd) != 0 && e == ERR_OK ? err_from_errno(errno) : e;
}

static enum err export_blob(struct blob *b, const char *path, struct errmsg *em)
{
    struct blob_export x = {b, path, em};
    enum err e = is_special(path) ? write_special(b, path)
                                  : io_save(path, IO_EXPORT, fill_export, &x);

    if (e != ERR_OK && em->text[0] == '\0')
        err_set(em, "write %s: %s", path, err_text(e));
    return e;
}

enum err export_hash(struct firn_node *node, const struct hash *h,
                     const char *path, struct errmsg *em)
{
    struct blob *b;
    enum err e = open_blob(node, h, &b);

    if (e != ERR_OK)
        return e;
    e = export_blob(b, path, em);
    blob_unref(b);
    return e;
}

enum firn_status firn_export(struct firn_node *node, const char *hash,
                             const char *path, struct firn_error *error)
{
    struct errmsg em = {0};
    struct hash h;
    enum err e = check_node(node, &em);

    if (e == ERR_OK &&
        (path == NULL || hash == NULL || hash_parse(hash, &h) != ERR_OK)) {
        err_set(&em, "a hash of 64 hex digits and a path are required");
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = export_hash(node, &h, path, &em);
    return report(error, e, &em, "export blob");
}

/* ---- fetching --------------------------------------------------------------*/

struct get_call {
    struct node_call call;
    struct list node; /* firn_node.gets */
    const struct transfer_request *request;
    uint64_t id;
    pthread_mutex_t shown_lock;
    struct firn_progress shown; /* locked */
};

static void end_get(struct get_call *g, enum err e)
{
    list_remove(&g->node);
    call_finish(&g->call, e);
}

static void show(struct get_call *g, const struct transfer_info *info)
{
    pthread_mutex_lock(&g->shown_lock);
    g->shown = (struct firn_progress){.bytes = info->bytes_done,
                                      .size = info->size_known ? info->size : 0,
                                      .rate = info->rate_bps};
    pthread_mutex_unlock(&g->shown_lock);
}

static void on_transfer(const struct transfer_info *info, void *arg)
{
    struct firn_node *node = arg;

    LIST_FOREACH (it, tmp, &node->gets) {
        struct get_call *g = LIST_ENTRY(it, struct get_call, node);

        if (g->id != info->id)
            continue;
        show(g, info);
        if (info->state < TRANSFER_COMPLETED)
            continue;
        err_set(&g->call.em, "%s", info->error);
        end_get(g, info->state == TRANSFER_COMPLETED   ? ERR_OK
                   : info->state == TRANSFER_CANCELLED ? ERR_CANCELLED
                                                       : info->err);
    }
}

void gets_listen(struct firn_node *node)
{
    transfer_listen(node->engine->transfers, on_transfer, node);
}

/* Is there anybody to fetch from? Else a transfer would wait for peers that discovery
 * may find. */
static enum err check_peers(const struct node *n,
                            const struct transfer_request *rq,
                            struct errmsg *em)
{
    size_t it = 0;

    if (n->quic == NULL) {
        err_set(em, "the file is not complete on this node, and p2p is off");
        return ERR_UNREACHABLE;
    }
    if (rq->sources_len > 0 || peers_next(n->peers, &it) != NULL)
        return ERR_OK;
    for (int k = 0; k < DISCOVERY_KINDS; k++)
        if (node_discovery_is_on(n, (enum discovery_kind)k))
            return ERR_OK;
    err_set(em, "the file is not complete on this node, and no peer is known");
    return ERR_NOT_FOUND;
}

static void get_run(struct node_call *c)
{
    struct get_call *g = (struct get_call *)c;
    struct node *n = c->node->engine;
    enum err e = check_peers(n, g->request, &c->em);

    if (e == ERR_OK) {
        store_keep(n->store, &g->request->hash);
        e = transfer_start(n->transfers, g->request, NULL, NULL, &g->id);
    }
    if (e != ERR_OK)
        call_finish(c, e);
    else
        list_push_back(&c->node->gets, &g->node);
}

static void get_interrupt(struct node_call *c)
{
    end_get((struct get_call *)c, ERR_CLOSED);
}

struct cancel_call {
    struct node_call call;
    struct get_call *get;
};

/* The get may have ended meanwhile, but its memory is there. */
static void cancel_run(struct node_call *c)
{
    const struct cancel_call *cancel = (struct cancel_call *)c;

    (void)!transfer_cancel(c->node->engine->transfers, cancel->get->id);
    call_finish(c, ERR_OK);
}

static bool goes_on(struct get_call *g, const struct firn_get_options *options)
{
    struct firn_progress now;

    if (options->progress == NULL)
        return true;
    pthread_mutex_lock(&g->shown_lock);
    now = g->shown;
    pthread_mutex_unlock(&g->shown_lock);
    return options->progress(&now, options->arg) == 0;
}

static enum err fetch(struct firn_node *node, const struct blob_wish *w,
                      const struct firn_get_options *options, struct errmsg *em)
{
    struct get_call g = {
        .call = {.node = node, .run = get_run, .interrupt = get_interrupt},
        .request = &w->request,
        .shown_lock = PTHREAD_MUTEX_INITIALIZER};
    struct cancel_call cancel = {.call = {.node = node, .run = cancel_run},
                                 .get = &g};
    bool is_cancelled = false;

    call_start(&g.call);
    while (!call_wait(&g.call, STEP_MS)) {
        if (is_cancelled || goes_on(&g, options))
            continue;
        is_cancelled = true;
        (void)!call_run(&cancel.call);
    }
    if (g.call.err == ERR_OK)
        (void)goes_on(&g, options);
    *em = g.call.em;
    return g.call.err;
}

struct keep_call {
    struct node_call call;
    struct hash hash;
};

static void keep_run(struct node_call *c)
{
    store_keep(c->node->engine->store, &((struct keep_call *)c)->hash);
    call_finish(c, ERR_OK);
}

/* A blob that is here needs no transfer, but it is no by-product any more. */
static enum err get_local(struct firn_node *node, const struct blob_wish *w,
                          const struct firn_get_options *options)
{
    struct keep_call keep = {.call = {.node = node, .run = keep_run},
                             .hash = w->request.hash};
    struct firn_progress all;
    struct blob *b;
    enum err e = w->request.is_sequence ? ERR_NOT_FOUND
                                        : open_blob(node, &keep.hash, &b);

    if (e != ERR_OK)
        return e;
    all = (struct firn_progress){blob_size(b, NULL), blob_size(b, NULL), 0};
    blob_unref(b);
    if (options->progress != NULL)
        (void)options->progress(&all, options->arg);
    return call_run(&keep.call);
}

/* A target that exists may hold some of the files already, so it is checked later. */
static enum err check_new_target(const char *path, uint64_t bytes,
                                 struct errmsg *em)
{
    char *copy = path != NULL && access(path, F_OK) != 0 ? strdup(path) : NULL;
    int fd = copy != NULL ? open(dirname(copy), O_PATH | O_CLOEXEC) : -1;
    enum err e = fd >= 0 ? check_space(fd, bytes, path, em) : ERR_OK;

    if (fd >= 0)
        close(fd);
    free(copy);
    return e;
}

static enum err get_blob(struct firn_node *node, struct blob_wish *w,
                         const char *path,
                         const struct firn_get_options *options,
                         struct errmsg *em)
{
    const struct hash *h = &w->request.hash;
    enum err e = get_local(node, w, options);

    if (e == ERR_NOT_FOUND) {
        if (options->timeout_ms > 0)
            w->request.deadline_ms = clock_wall_ms() + options->timeout_ms;
        e = fetch(node, w, options, em);
    }
    if (e != ERR_OK || path == NULL)
        return e;
    return w->request.is_sequence ? export_collection(node, h, path, em)
                                  : export_hash(node, h, path, em);
}

static const struct firn_get_options no_options;

enum firn_status firn_get(struct firn_node *node, const char *what,
                          const char *path,
                          const struct firn_get_options *options,
                          struct firn_error *error)
{
    struct blob_wish *w = malloc(sizeof *w);
    struct errmsg em = {0};
    enum err e = w != NULL ? check_node(node, &em) : ERR_NOMEM;

    if (options == NULL)
        options = &no_options;
    if (e == ERR_OK)
        e = read_wanted(w, what, options, &em);
    if (e == ERR_OK)
        e = check_new_target(path, w->bytes, &em);
    if (e == ERR_OK)
        e = get_blob(node, w, path, options, &em);
    free(w);
    return report(error, e, &em, "get blob");
}

/* ---- reading while it is fetched -------------------------------------------*/

struct firn_reader {
    struct part part;
    struct blob_wish wanted;
    unsigned timeout_ms;
    struct pull *pull; /* the loop's; NULL: all is here, or nobody waited yet */
    struct blob *blob; /* NULL: not opened, or the node is closed */
    uint64_t size;
    uint64_t read_to;    /* where the last read ended */
    uint64_t checked_to; /* from there on */
};

struct read_call {
    struct node_call call;
    struct firn_reader *reader;
    uint64_t at; /* to wait for */
};

static void on_gone(void *arg)
{
    struct firn_reader *r = arg;

    r->pull = NULL;
}

static void end_pull(struct firn_reader *r)
{
    if (r->pull != NULL)
        pull_close(r->pull);
    r->pull = NULL;
}

/* A pull that has failed stays so; the next wait begins another. */
static void on_ready(enum err e, const struct errmsg *em, void *arg)
{
    struct read_call *c = arg;
    struct firn_reader *r = c->reader;

    if (e == ERR_OK && r->blob == NULL)
        r->blob = blob_ref(pull_blob(r->pull));
    if (e != ERR_OK) {
        c->call.em = *em;
        end_pull(r);
    }
    call_finish(&c->call, e);
}

static void read_interrupt(struct node_call *c)
{
    end_pull(((struct read_call *)c)->reader);
    call_finish(c, ERR_CLOSED);
}

/* The transfer begins with the sources that the program names, and the pull joins it. */
static enum err begin_pull(struct read_call *c)
{
    struct firn_reader *r = c->reader;
    const struct node *n = c->call.node->engine;
    struct pull_config cfg = {.transfers = n->transfers,
                              .hash = r->wanted.request.hash,
                              .timeout_ms = r->timeout_ms,
                              .is_bare_hash =
                                  r->wanted.request.sources_len == 0,
                              .gone = on_gone,
                              .arg = r};
    enum err e = check_peers(n, &r->wanted.request, &c->call.em);
    uint64_t id;

    if (e != ERR_OK)
        return e;
    if (c->at != PULL_SIZE)
        cfg.begin = c->at;
    if (r->wanted.request.sources_len > 0)
        e = transfer_start(n->transfers, &r->wanted.request, NULL, NULL, &id);
    return e == ERR_OK ? pull_open(&cfg, &r->pull) : e;
}

static void read_run(struct node_call *call)
{
    struct read_call *c = (struct read_call *)call;
    enum err e = c->reader->pull == NULL ? begin_pull(c) : ERR_OK;

    if (e == ERR_OK)
        pull_wait(c->reader->pull, c->at, on_ready, c);
    else
        call_finish(call, e);
}

/* Wait for a byte, or for PULL_SIZE. */
static enum err wait_for(struct firn_reader *r, uint64_t at, struct errmsg *em)
{
    struct read_call c = {.call = {.node = r->part.node,
                                   .run = read_run,
                                   .interrupt = read_interrupt},
                          .reader = r,
                          .at = at};
    enum err e = call_run(&c.call);

    *em = c.call.em;
    return e;
}

static void end_run(struct node_call *call)
{
    end_pull(((struct read_call *)call)->reader);
    call_finish(call, ERR_OK);
}

static void end_reader(struct part *p)
{
    struct firn_reader *r = (struct firn_reader *)p;
    struct read_call c = {
        .call = {.node = p->node, .run = end_run, .is_cleanup = true},
        .reader = r};

    (void)!call_run(&c.call);
    blob_unref(r->blob);
    r->blob = NULL;
}

static enum err open_reader(struct firn_reader *r, struct errmsg *em)
{
    enum err e = open_blob(r->part.node, &r->wanted.request.hash, &r->blob);

    if (e == ERR_NOT_FOUND)
        e = wait_for(r, PULL_SIZE, em);
    if (e == ERR_OK)
        r->size = blob_size(r->blob, NULL);
    return e;
}

enum firn_status firn_read_open(struct firn_node *node, const char *what,
                                const struct firn_get_options *options,
                                struct firn_reader **reader,
                                struct firn_error *error)
{
    struct firn_reader *r = calloc(1, sizeof *r);
    struct errmsg em = {0};
    enum err e = r != NULL ? check_node(node, &em) : ERR_NOMEM;

    if (options == NULL)
        options = &no_options;
    if (e == ERR_OK)
        e = read_wanted(&r->wanted, what, options, &em);
    if (e == ERR_OK && r->wanted.request.is_sequence) {
        err_set(&em, "the ticket is for a collection of files");
        e = ERR_UNSUPPORTED;
    }
    if (e != ERR_OK) {
        free(r);
        return report(error, e, &em, "read blob");
    }
    r->timeout_ms =
        options->timeout_ms > 0 ? options->timeout_ms : READ_WAIT_MS;
    r->wanted.request.keep = TRANSFER_KEEP_CACHE;
    part_open(&r->part, node, end_reader);
    e = open_reader(r, &em);
    if (e == ERR_OK)
        *reader = r;
    else
        firn_read_close(r);
    return report(error, e, &em, "read blob");
}

uint64_t firn_read_size(const struct firn_reader *reader)
{
    return reader->size;
}

static enum err read_piece(struct firn_reader *r, uint64_t at, char *out,
                           size_t len, struct errmsg *em)
{
    enum err e = ERR_OK;

    while (len > 0 && e == ERR_OK) {
        size_t held = blob_held_from(r->blob, at, len);

        if (held == 0) {
            e = wait_for(r, at, em);
            continue;
        }
        e = read_blob(r->blob, at, out, held, &r->checked_to);
        at += held;
        out += held;
        len -= held;
    }
    return e;
}

enum firn_status firn_read(struct firn_reader *r, uint64_t offset, void *bytes,
                           size_t len, size_t *got, struct firn_error *error)
{
    struct errmsg em = {0};
    enum err e = r->blob != NULL ? check_node(r->part.node, &em) : ERR_CLOSED;

    if (offset != r->read_to)
        r->checked_to = 0;
    if (offset >= r->size)
        len = 0;
    else if (len > r->size - offset)
        len = (size_t)(r->size - offset);
    if (e == ERR_OK)
        e = read_piece(r, offset, bytes, len, &em);
    r->read_to = e == ERR_OK ? offset + len : UINT64_MAX;
    if (e == ERR_OK)
        *got = len;
    return report(error, e, &em, "read blob");
}

void firn_read_close(struct firn_reader *reader)
{
    if (reader == NULL)
        return;
    part_close(&reader->part);
    free(reader);
}
