/* Adding, deleting and naming blobs. The thread of the caller hashes and writes new blobs. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file_change.h"
#include "base/holes.h"
#include "base/minmax.h"
#include "crypto/ticket.h"
#include "crypto/tree.h"
#include "lib/firn_int.h"
#include "store/store.h"

#define READ_BYTES (1u << 20)
#define READINGS_MAX 3          /* attempts to add a file that changes */
#define ROOM_AHEAD (256u << 10) /* the store writes so many bytes at once */

/* ---- piece by piece --------------------------------------------------------*/

struct firn_add {
    struct part part;
    struct store_add *add; /* NULL: the node is closed */
};

static void end_add(struct part *p)
{
    struct firn_add *add = (struct firn_add *)p;

    store_add_abort(add->add);
    add->add = NULL;
}

static enum err begin(struct firn_node *node, struct firn_add **out,
                      struct errmsg *em)
{
    struct firn_add *add;
    enum err e = check_node(node, em);

    if (e != ERR_OK)
        return e;
    add = calloc(1, sizeof *add);
    if (add == NULL)
        return ERR_NOMEM;
    e = store_add_begin(node->engine->store, &add->add);
    if (e != ERR_OK) {
        free(add);
        return e;
    }
    part_open(&add->part, node, end_add);
    *out = add;
    return ERR_OK;
}

struct room_call {
    struct node_call call;
    uint64_t bytes;
};

static void room_run(struct node_call *c)
{
    const struct room_call *r = (struct room_call *)c;

    store_make_room(c->node->engine->store, r->bytes, call_done, c);
}

/* By-products give way to what a program adds. */
static enum err make_room(struct firn_node *node, uint64_t bytes)
{
    struct room_call r = {.call = {.node = node, .run = room_run},
                          .bytes = bytes + ROOM_AHEAD};

    if (store_has_room(node->engine->store, r.bytes))
        return ERR_OK;
    return call_run(&r.call);
}

static enum err put(struct firn_node *node, struct store_add *add,
                    const void *bytes, size_t len)
{
    enum err e = make_room(node, len);

    return e == ERR_OK ? store_add_write(add, bytes, len) : e;
}

static enum err write_piece(struct firn_add *add, const void *bytes, size_t len,
                            struct errmsg *em)
{
    enum err e = add->add != NULL ? check_node(add->part.node, em) : ERR_CLOSED;

    return e == ERR_OK ? put(add->part.node, add->add, bytes, len) : e;
}

struct finish_call {
    struct node_call call;
    struct store_add *add;
    const struct hash *expected; /* may be NULL */
    struct hash hash;
};

static void on_added(enum err e, const struct store_added *added, void *arg)
{
    struct finish_call *f = arg;

    if (e == ERR_OK)
        f->hash = added->hash;
    call_finish(&f->call, e);
}

static void finish_run(struct node_call *c)
{
    struct finish_call *f = (struct finish_call *)c;

    store_add_finish(f->add, f->expected, NULL, on_added, f);
}

static enum err finish(struct firn_add *add, const struct hash *expected,
                       struct hash *hash, struct errmsg *em)
{
    struct finish_call f = {
        .call = {.node = add->part.node, .run = finish_run, .is_cleanup = true},
        .add = add->add,
        .expected = expected};
    enum err e = add->add != NULL ? check_node(add->part.node, em) : ERR_CLOSED;

    if (e == ERR_OK) {
        add->add = NULL;
        e = call_run(&f.call);
        *hash = f.hash;
        *em = f.call.em;
    }
    part_close(&add->part);
    free(add);
    return e;
}

enum firn_status firn_add_begin(struct firn_node *node, struct firn_add **add,
                                struct firn_error *error)
{
    struct errmsg em = {0};

    return report(error, begin(node, add, &em), &em, "add blob");
}

enum firn_status firn_add_write(struct firn_add *add, const void *bytes,
                                size_t len, struct firn_error *error)
{
    struct errmsg em = {0};

    return report(error, write_piece(add, bytes, len, &em), &em, "add blob");
}

enum firn_status firn_add_finish(struct firn_add *add,
                                 char hash[FIRN_HASH_SIZE],
                                 struct firn_error *error)
{
    struct errmsg em = {0};
    struct hash h;
    enum err e = finish(add, NULL, &h, &em);

    if (e == ERR_OK)
        hash_format(&h, hash);
    return report(error, e, &em, "add blob");
}

void firn_add_abort(struct firn_add *add)
{
    if (add == NULL)
        return;
    part_close(&add->part);
    free(add);
}

enum err store_bytes(struct firn_node *node, const void *bytes, size_t len,
                     struct store_add **out)
{
    enum err e = check_node(node, NULL);

    if (e == ERR_OK)
        e = store_add_begin(node->engine->store, out);
    if (e != ERR_OK)
        return e;
    store_add_for_docs(*out);
    e = put(node, *out, bytes, len);
    if (e != ERR_OK) {
        store_add_abort(*out);
        *out = NULL;
    }
    return e;
}

/* ---- at once ---------------------------------------------------------------*/

enum firn_status firn_add(struct firn_node *node, const void *bytes, size_t len,
                          char hash[FIRN_HASH_SIZE], struct firn_error *error)
{
    struct firn_add *add;
    enum firn_status status = firn_add_begin(node, &add, error);

    if (status == FIRN_OK)
        status = firn_add_write(add, bytes, len, error);
    else
        return status;
    if (status == FIRN_OK)
        return firn_add_finish(add, hash, error);
    firn_add_abort(add);
    return status;
}

/* If the position of `fd` is in a hole that ends by `size`, add the hole and move on. */
static enum err skip_hole(struct firn_add *add, int fd, uint64_t size)
{
    off_t at = lseek(fd, 0, SEEK_CUR);
    struct range data;

    if (at < 0 || (uint64_t)at >= size)
        return ERR_OK;
    if (!holes_next_data(fd, (uint64_t)at, size, &data))
        data.begin = size;
    if (lseek(fd, (off_t)data.begin, SEEK_SET) < 0)
        return err_from_errno(errno);
    return add->add != NULL
               ? store_add_zeros(add->add, data.begin - (uint64_t)at)
               : ERR_CLOSED;
}

/* Copy up to `max` bytes. `sparse_size` is the size of a file with holes, or else 0. */
static enum err copy_file(struct firn_add *add, int fd, uint64_t max,
                          uint64_t sparse_size, struct errmsg *em)
{
    char *bytes = malloc(READ_BYTES);
    enum err e = bytes != NULL ? ERR_OK : ERR_NOMEM;
    ssize_t n = 1;

    while (e == ERR_OK && n > 0) {
        off_t at;

        e = sparse_size > 0 ? skip_hole(add, fd, sparse_size) : ERR_OK;
        if (e != ERR_OK)
            break;
        at = max != UINT64_MAX ? lseek(fd, 0, SEEK_CUR) : 0;
        n = at >= 0 ? read(fd, bytes, min_u64(READ_BYTES, max - (uint64_t)at))
                    : -1;
        if (n < 0 && errno == EINTR)
            n = 1;
        else if (n < 0)
            e = err_from_errno(errno);
        else if (n > 0)
            e = write_piece(add, bytes, (size_t)n, em);
    }
    free(bytes);
    return e;
}

/* Hash the first `size` bytes. ERR_MISMATCH: the file has become shorter. */
static enum err hash_prefix(int fd, uint64_t size, struct hash *out)
{
    char *bytes = malloc(READ_BYTES);
    enum err e = bytes != NULL ? ERR_OK : ERR_NOMEM;
    struct hasher h;

    hasher_init(&h, NULL, NULL);
    while (e == ERR_OK && h.size < size) {
        ssize_t n =
            pread(fd, bytes, min_u64(READ_BYTES, size - h.size), (off_t)h.size);

        if (n > 0)
            e = hasher_feed(&h, bytes, (size_t)n);
        else if (n == 0)
            e = ERR_MISMATCH;
        else if (errno != EINTR)
            e = err_from_errno(errno);
    }
    free(bytes);
    return e == ERR_OK ? hasher_finish(&h, out) : e;
}

/* Returns ERR_MISMATCH, and adds nothing, if a write may have torn the content. With `compares`, the
 * file is read twice, and only its initial bytes must stay the same, as in a growing log. */
static enum err add_open_file(struct firn_node *node, int fd, const char *name,
                              bool compares, struct hash *hash,
                              struct errmsg *em)
{
    struct firn_add *add;
    uint64_t size, sparse_size = 0;
    struct hash first;
    struct stat st;
    enum err e;

    if (file_watch(fd, &st) != 0 || (compares && lseek(fd, 0, SEEK_SET) != 0))
        return err_from_errno(errno);
    size = S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0;
    e = compares ? hash_prefix(fd, size, &first) : ERR_OK;
    if (e == ERR_OK)
        e = begin(node, &add, em);
    if (e != ERR_OK)
        return e;
    if (size > 0) {
        uint64_t data = holes_allocated(fd);

        sparse_size = data < size ? size : 0;
        e = store_add_expect(add->add, data);
    }
    if (e == ERR_OK && store_name_is_valid(name, strlen(name)))
        e = store_add_name(add->add, name, strlen(name));
    if (e == ERR_OK)
        e = copy_file(add, fd, compares ? size : UINT64_MAX, sparse_size, em);
    if (e == ERR_OK && !compares && file_has_changed(fd, &st))
        e = ERR_MISMATCH;
    if (e == ERR_OK)
        return finish(add, compares ? &first : NULL, hash, em);
    firn_add_abort(add);
    return e;
}

static enum err add_untorn(struct firn_node *node, int fd, const char *name,
                           struct hash *hash, struct errmsg *em)
{
    for (unsigned i = 0; i < READINGS_MAX; i++) {
        enum err e = add_open_file(node, fd, name, i > 0, hash, em);

        if (e != ERR_MISMATCH)
            return e;
        *em = (struct errmsg){0};
    }
    err_set(em, "the file changed while it was read");
    return ERR_CONFLICT;
}

enum firn_status firn_add_file(struct firn_node *node, const char *path,
                               char hash[FIRN_HASH_SIZE],
                               struct firn_error *error)
{
    const char *slash = strrchr(path, '/');
    struct errmsg em = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct hash h;
    enum err e = fd < 0 ? err_from_errno(errno) : ERR_OK;

    if (e == ERR_OK) {
        e = add_untorn(node, fd, slash != NULL ? slash + 1 : path, &h, &em);
        close(fd);
    }
    if (e == ERR_OK)
        hash_format(&h, hash);
    else if (em.text[0] == '\0')
        err_set(&em, "%s", err_text(e));
    err_wrap(&em, "%s", path);
    return report(error, e, &em, "add file");
}

/* ---- blobs that are here ---------------------------------------------------*/

struct hash_call {
    struct node_call call;
    struct hash hash;
    uint64_t size;
    struct node_addr self;
    bool opens_share;
};

/* Without a member list, a ticket must not widen the program's own access.peers. */
enum err library_open_share(struct firn_node *node, const struct hash *id,
                            bool is_doc)
{
    struct node *n = node->engine;
    struct access_ticket t = {
        .id = *id, .is_doc = is_doc, .made_ms = clock_wall_ms()};

    if (node_has_lasting_shares(n))
        t.expires_ms = ACCESS_NEVER_MS;
    else if (n->cluster.now != NULL)
        t.expires_ms = t.made_ms + ACCESS_TICKET_MS;
    else
        return ERR_OK;
    return node_access_add_ticket(n, &t);
}

/* Run it for the blob of this text. */
static enum err run_hash(struct hash_call *h, const char *text)
{
    enum err e = text != NULL ? hash_parse(text, &h->hash) : ERR_PARSE;

    if (e != ERR_OK) {
        err_set(&h->call.em, "the hash must have 64 hex digits");
        return e;
    }
    return call_run(&h->call);
}

static void delete_run(struct node_call *c)
{
    struct hash_call *h = (struct hash_call *)c;

    store_delete(c->node->engine->store, &h->hash, false, call_done, c);
}

enum firn_status firn_delete(struct firn_node *node, const char *hash,
                             struct firn_error *error)
{
    struct hash_call h = {.call = {.node = node, .run = delete_run}};

    return report(error, run_hash(&h, hash), &h.call.em, "delete blob");
}

static void on_row(enum err e, const struct store_item *items, size_t len,
                   bool more, void *arg)
{
    struct hash_call *h = arg;

    (void)len;
    (void)more;
    if (e == ERR_OK && !items->complete)
        e = ERR_NOT_FOUND;
    if (e == ERR_OK) {
        h->size = items->size;
        e = node_p2p_own(h->call.node->engine, &h->self);
    }
    if (e == ERR_OK && h->opens_share)
        e = library_open_share(h->call.node, &h->hash, false);
    call_finish(&h->call, e);
}

static void stat_run(struct node_call *c)
{
    struct hash_call *h = (struct hash_call *)c;

    store_stat(c->node->engine->store, &h->hash, on_row, h);
}

enum firn_status firn_size(struct firn_node *node, const char *hash,
                           uint64_t *size, struct firn_error *error)
{
    struct hash_call h = {.call = {.node = node, .run = stat_run}};
    enum err e = run_hash(&h, hash);

    if (e == ERR_OK)
        *size = h.size;
    return report(error, e, &h.call.em, "look up blob");
}

enum firn_status firn_ticket_hash(const char *ticket, char hash[FIRN_HASH_SIZE],
                                  struct firn_error *error)
{
    struct errmsg em = {0};
    struct ticket t;
    enum err e =
        ticket_parse(ticket != NULL ? ticket : "", TICKET_BLOB, &t, &em);

    if (e == ERR_OK)
        hash_format(&t.hash, hash);
    return report(error, e, &em, "read ticket");
}

static enum err make_ticket(const struct hash_call *h, char **out)
{
    struct ticket t = {.kind = TICKET_BLOB, .node = h->self, .hash = h->hash};

    *out = malloc(TICKET_TEXT_SIZE);
    if (*out == NULL)
        return ERR_NOMEM;
    ticket_format(&t, *out);
    return ERR_OK;
}

enum firn_status firn_ticket(struct firn_node *node, const char *hash,
                             char **ticket, struct firn_error *error)
{
    struct hash_call h = {.call = {.node = node, .run = stat_run},
                          .opens_share = true};
    enum err e = run_hash(&h, hash);

    if (e == ERR_OK)
        e = make_ticket(&h, ticket);
    return report(error, e, &h.call.em, "make ticket");
}
