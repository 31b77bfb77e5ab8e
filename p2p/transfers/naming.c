/* The file name of what a transfer fetches, so that a file keeps its name on its way.
 *
 * The store may know the blob. If not, a member of the cluster that has it is asked, and the
 * blob gets that name: a file with its first bytes, a collection when it is complete. Nothing waits for the answer. */
#include <stdlib.h>
#include <string.h>

#include "transfers/transfer_int.h"

/* Outlives the transfer: answers come in any case. */
struct naming {
    struct transfer *transfer; /* NULL: it is gone */
    struct store *store;
    struct store_naming blob;
    bool is_asking;
    bool is_here; /* the blob, and the name is to be stored when it comes */
    char name[STORE_NAME_MAX + 1];
};

static void on_named(enum err e, void *arg)
{
    /* It is only a name: without it the blob is known by its hash. */
    (void)e;
    free(arg);
}

static void store_name(struct naming *n)
{
    n->blob.name = slice_of_string(n->name);
    store_add_names(n->store, &n->blob, 1, on_named, n);
}

static void on_found(const char *name, void *arg)
{
    struct naming *n = arg;

    n->is_asking = false;
    if (name != NULL)
        memcpy(n->name, name, strlen(name) + 1);
    if (n->transfer != NULL)
        memcpy(n->transfer->name, n->name, sizeof n->name);
    else if (n->is_here && name != NULL)
        store_name(n);
    else
        free(n);
}

static void on_row(enum err e, const struct store_item *items, size_t len,
                   bool more, void *arg)
{
    struct naming *n = arg;
    struct transfer *t = n->transfer;

    (void)more;
    if (e == ERR_OK && len == 1 && items[0].names_len > 0 && t != NULL) {
        memcpy(t->name, items[0].names[0].ptr, items[0].names[0].len);
        t->name[items[0].names[0].len] = '\0';
    }
    if (t == NULL || t->name[0] != '\0' || t->transfers->peers.name == NULL) {
        on_found(NULL, n);
        return;
    }
    t->transfers->peers.name(&t->hash, t->is_sequence, on_found, n,
                             t->transfers->peers.arg);
}

void transfer_find_name(struct transfer *t)
{
    struct naming *n;

    if (t->naming != NULL || t->name[0] != '\0' || t->import != NULL)
        return;
    n = calloc(1, sizeof *n);
    if (n == NULL)
        return;
    n->transfer = t;
    n->store = t->transfers->cfg.store;
    n->blob.hash = t->hash;
    n->blob.is_copy = true;
    n->is_asking = true;
    t->naming = n;
    store_stat(n->store, &t->hash, on_row, n);
}

void transfer_save_name(struct transfer *t)
{
    /* A named sequence without its files would be taken for a file. */
    bool is_found =
        t->naming != NULL && t->naming->name[0] != '\0' && !t->is_sequence;
    struct naming *n;

    /* Without a first byte the blob may have no row yet. */
    if (!(t->is_name_due || is_found) || t->is_name_saved || t->shown == 0 ||
        transfer_lacks_hash(t))
        return;
    n = calloc(1, sizeof *n);
    if (n == NULL)
        return;
    t->is_name_saved = true;
    n->store = t->transfers->cfg.store;
    n->blob.hash = t->hash;
    n->blob.is_copy = t->import == NULL;
    memcpy(n->name, t->name, sizeof n->name);
    store_name(n);
}

void transfer_end_naming(struct transfer *t, bool is_here)
{
    struct naming *n = t->naming;

    t->naming = NULL;
    if (n == NULL)
        return;
    n->transfer = NULL;
    n->is_here = is_here;
    if (n->is_asking)
        return;
    if (is_here && n->name[0] != '\0') {
        store_name(n);
    } else if (is_here && t->is_restored && t->name[0] == '\0' &&
               t->transfers->peers.name != NULL) {
        /* The first query ran at the start of the node, when no member was connected. */
        n->is_asking = true;
        t->transfers->peers.name(&t->hash, t->is_sequence, on_found, n,
                                 t->transfers->peers.arg);
    } else {
        free(n);
    }
}
