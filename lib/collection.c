/* A collection that is here, as files: one file by itself, or a folder of them. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "crypto/tree.h"
#include "formats/collection.h"
#include "formats/file_tree.h"
#include "lib/firn_int.h"
#include "store/read/blob_read.h"
#include "store/store.h"

#define COMPARE_BYTES (1u << 20)

struct folder {
    struct firn_node *node;
    const struct hash *children; /* the names, then each file */
    struct collection list;
    size_t left_out;
    struct errmsg first; /* why the first was */
};

static void note_left_out(void *arg, const char *path, const char *why)
{
    struct folder *f = arg;

    if (f->left_out++ == 0)
        err_set(&f->first, "%s: %s", path, why);
}

static enum err open_file(const struct folder *f, size_t i, struct blob **out)
{
    return open_blob(f->node, &f->children[i + 1], out);
}

static enum err write_file(void *arg, size_t i, int fd, struct errmsg *em)
{
    const struct folder *f = arg;
    struct blob *b;
    enum err e = open_file(f, i, &b);

    (void)em;
    if (e != ERR_OK)
        return e;
    e = copy_blob(b, fd);
    blob_unref(b);
    return e;
}

static enum err compare_bytes(struct blob *b, int fd, char *here, char *there,
                              bool *is_same)
{
    uint64_t size = blob_size(b, NULL), checked_to = 0;
    enum err e = ERR_OK;

    for (uint64_t at = 0; at < size && *is_same && e == ERR_OK;) {
        size_t len =
            size - at < COMPARE_BYTES ? (size_t)(size - at) : COMPARE_BYTES;

        e = read_blob(b, at, here, len, &checked_to);
        *is_same = pread(fd, there, len, (off_t)at) == (ssize_t)len &&
                   memcmp(here, there, len) == 0;
        at += len;
    }
    /* Nothing may follow. */
    *is_same = *is_same && pread(fd, there, 1, (off_t)size) == 0;
    return e;
}

/* A file that is there already is not written again. */
static enum err compare_file(void *arg, size_t i, int fd, bool *is_same,
                             struct errmsg *em)
{
    const struct folder *f = arg;
    char *bytes = malloc(2 * COMPARE_BYTES);
    struct blob *b = NULL;
    enum err e = bytes != NULL ? open_file(f, i, &b) : ERR_NOMEM;

    (void)em;
    *is_same = true;
    if (e == ERR_OK)
        e = compare_bytes(b, fd, bytes, bytes + COMPARE_BYTES, is_same);
    blob_unref(b);
    free(bytes);
    return e;
}

struct sizes_call {
    struct node_call call;
    const struct folder *folder;
    struct store_presence *held; /* of each file */
};

static void sizes_run(struct node_call *c)
{
    struct sizes_call *s = (struct sizes_call *)c;

    store_look_up(c->node->engine->store, s->folder->children + 1,
                  s->folder->list.files, s->held, call_done, c);
}

static enum err find_sizes(struct folder *f)
{
    struct sizes_call s = {.call = {.node = f->node, .run = sizes_run},
                           .folder = f,
                           .held = calloc(f->list.files + 1, sizeof *s.held)};
    enum err e = s.held != NULL ? call_run(&s.call) : ERR_NOMEM;

    for (size_t i = 0; e == ERR_OK && i < f->list.files; i++)
        f->list.entries[i].size =
            s.held[i].is_complete ? s.held[i].size : TREE_SIZE_UNKNOWN;
    free(s.held);
    return e;
}

static enum err write_folder(struct folder *f, const char *path,
                             struct errmsg *em)
{
    struct tree_config config = {.target = path,
                                 .entries = f->list.entries,
                                 .len = f->list.len,
                                 .force = true,
                                 .fetch = write_file,
                                 .compare = compare_file,
                                 .note = note_left_out,
                                 .arg = f};
    struct tree_writer w;
    enum err e = find_sizes(f);

    if (e == ERR_OK)
        e = tree_writer_open(&w, &config, em);
    if (e != ERR_OK)
        return e;
    e = check_space(w.root, w.wanted > w.replaced ? w.wanted - w.replaced : 0,
                    path, em);
    for (size_t i = 0; i < f->list.files && e == ERR_OK; i++)
        if (tree_writer_wants(&w, i))
            e = tree_writer_fetch(&w, i, f, em);
    if (e == ERR_OK)
        e = tree_writer_finish(&w, em);
    tree_writer_close(&w);
    if (e == ERR_OK && f->left_out > 0) {
        err_set(em, "%zu of %zu files cannot be written; the first is %s",
                f->left_out, f->list.len, f->first.text);
        e = ERR_CONFLICT;
    }
    return e;
}

/* A file that was sent alone has a name without a folder. */
static bool is_single(const struct collection *c)
{
    return c->len == 1 && c->files == 1 &&
           memchr(c->names[0].ptr, '/', c->names[0].len) == NULL;
}

/* Both blobs are whole and in memory. */
static enum err write_files(struct firn_node *node, struct blob *sequence,
                            struct blob *names, const char *path,
                            struct errmsg *em)
{
    uint64_t children = blob_size(sequence, NULL) / HASH_SIZE;
    struct folder f = {.node = node,
                       .children = (const struct hash *)blob_data(sequence)};
    enum err e = collection_parse(blob_data(names), blob_size(names, NULL),
                                  children, &f.list);

    if (e == ERR_PARSE) {
        err_set(em, "the ticket is for a list of blobs that have no names");
        return ERR_UNSUPPORTED;
    }
    if (e != ERR_OK)
        return e;
    e = is_single(&f.list) ? export_hash(node, &f.children[1], path, em)
                           : write_folder(&f, path, em);
    if (e == ERR_OK && is_single(&f.list))
        tree_set_time(path, &f.list.entries[0].mtime);
    collection_clear(&f.list);
    return e;
}

static enum err check_blob(struct blob *b)
{
    uint64_t groups = tree_groups(blob_size(b, NULL));

    return blob_recheck(b, 0, groups);
}

enum err export_collection(struct firn_node *node, const struct hash *h,
                           const char *path, struct errmsg *em)
{
    struct blob *sequence = NULL, *names = NULL;
    enum err e = open_blob(node, h, &sequence);

    if (e == ERR_OK)
        e = check_blob(sequence);
    if (e == ERR_OK && blob_size(sequence, NULL) < HASH_SIZE) {
        err_set(em, "the ticket is for an empty list");
        e = ERR_UNSUPPORTED;
    }
    if (e == ERR_OK)
        e = open_blob(node, (const struct hash *)blob_data(sequence), &names);
    if (e == ERR_OK)
        e = check_blob(names);
    if (e == ERR_OK)
        e = write_files(node, sequence, names, path, em);
    blob_unref(names);
    blob_unref(sequence);
    return e;
}
