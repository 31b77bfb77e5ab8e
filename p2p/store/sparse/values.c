#include "store/sparse/values.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/holes.h"
#include "base/io.h"
#include "crypto/zeros.h"
#include "store/files.h"
#include "store/store_int.h"

/* 8 MiB are enough for a blob of 4 GiB; a larger one writes and reads one
 * five-hundredth of its size once more. */
#define FIRST 64
#define IN_MEMORY ((size_t)(8 << 20) / sizeof(struct hash))

#define RUN 32            /* groups hashed at once */
#define SUBTREE_GROUPS 64 /* the smallest subtree of zeros that is left out */

void values_init(struct values *v, int dir_fd)
{
    *v = (struct values){.dir_fd = dir_fd, .fd = -1};
}

void values_clear(struct values *v)
{
    mapping_free(v->map);
    if (v->fd >= 0)
        close(v->fd);
    free(v->at);
    free(v->subtrees);
    ranges_clear(&v->zeros.groups);
    values_init(v, v->dir_fd);
}

/* ---- the values of groups -----------------------------------------------*/

static enum err write_values(struct values *v)
{
    enum err e = v->fd < 0 ? io_open_temp(v->dir_fd, ".", &v->fd) : ERR_OK;

    if (e == ERR_OK)
        e = io_write_at(v->fd, v->at, v->len * sizeof *v->at,
                        v->in_file * sizeof *v->at);
    if (e != ERR_OK)
        return e;
    v->in_file += v->len;
    v->len = 0;
    return ERR_OK;
}

static enum err grow_values(struct values *v)
{
    size_t cap = v->cap > 0 ? 2 * v->cap : FIRST;
    struct hash *bigger;

    if (v->len < v->cap)
        return ERR_OK;
    if (v->cap >= IN_MEMORY)
        return write_values(v);
    bigger = realloc(v->at, cap * sizeof *bigger);
    if (bigger == NULL)
        return ERR_NOMEM;
    v->at = bigger;
    v->cap = cap;
    return ERR_OK;
}

static enum err add_values(struct values *v, const struct hash *values,
                           size_t n)
{
    while (n > 0) {
        enum err e = grow_values(v);
        size_t part;

        if (e != ERR_OK)
            return e;
        part = n < v->cap - v->len ? n : v->cap - v->len;
        memcpy(v->at + v->len, values, part * sizeof *values);
        v->len += part;
        values += part;
        n -= part;
    }
    return ERR_OK;
}

static enum err map_values(struct values *v, const struct hash **out)
{
    enum err e = ERR_OK;

    if (v->fd < 0) {
        *out = v->at;
        return ERR_OK;
    }
    if (v->len > 0)
        e = write_values(v);
    if (e == ERR_OK && v->map == NULL)
        e = mapping_new(v->fd, v->in_file * sizeof(struct hash), &v->map);
    if (e != ERR_OK)
        return e;
    *out = (const struct hash *)(const void *)mapping_at(v->map);
    return ERR_OK;
}

/* ---- taking content in --------------------------------------------------*/

/* The groups of the largest subtree that begins at `first` and ends by `end`. */
static uint64_t largest_subtree(uint64_t first, uint64_t end)
{
    uint64_t groups = ZEROS_MAX_GROUPS;

    while (first % groups != 0 || groups > end - first)
        groups /= 2;
    return groups;
}

static enum err add_subtree(struct values *v, uint64_t first, uint64_t groups)
{
    enum err e = ARRAY_GROW(v->subtrees, v->subtrees_len, v->subtrees_cap);

    if (e == ERR_OK)
        v->subtrees[v->subtrees_len++] =
            (struct zero_subtree){.first = first, .groups = groups};
    return e;
}

static enum err add_zero_group(struct values *v, uint64_t group)
{
    struct hash value;

    tree_group_cvs(ZEROS_GROUP, 1, group, &value);
    return add_values(v, &value, 1);
}

static enum err add_pending(struct values *v)
{
    uint64_t end = v->size / TREE_GROUP, at = end - v->pending;
    enum err e = ERR_OK;

    zero_list_add(&v->zeros, at, end);
    v->pending = 0;
    while (at < end && e == ERR_OK) {
        uint64_t groups = largest_subtree(at, end);

        if (groups < SUBTREE_GROUPS) {
            e = add_zero_group(v, at++);
        } else {
            e = add_subtree(v, at, groups);
            at += groups;
        }
    }
    return e;
}

void values_skip(struct values *v, uint64_t groups)
{
    assert(v->size % TREE_GROUP == 0);
    v->pending += groups;
    v->size += groups * TREE_GROUP;
}

/* Hash `len` bytes: up to RUN whole groups, or the short last group. */
static enum err add_data(struct values *v, const uint8_t *bytes, size_t len)
{
    uint64_t first = v->size / TREE_GROUP;
    struct hash values[RUN];
    enum err e = add_pending(v);

    if (len >= TREE_GROUP) {
        tree_group_cvs(bytes, len / TREE_GROUP, first, values);
    } else {
        tree_subtree(bytes, len, first * TREE_GROUP_CHUNKS, false, values);
        if (holes_is_zero(bytes, len))
            zero_list_add(&v->zeros, first, first + 1);
    }
    v->size += len;
    return e == ERR_OK ? add_values(v, values, (size_t)tree_groups(len)) : e;
}

enum err values_feed(struct values *v, const uint8_t *bytes, size_t len)
{
    enum err e = ERR_OK;

    assert(v->size % TREE_GROUP == 0);
    while (len >= TREE_GROUP && e == ERR_OK) {
        size_t n = 0;

        while (n < RUN * TREE_GROUP && len - n >= TREE_GROUP &&
               !holes_is_zero(bytes + n, TREE_GROUP))
            n += TREE_GROUP;
        if (n > 0) {
            e = add_data(v, bytes, n);
        } else {
            values_skip(v, 1);
            n = TREE_GROUP;
        }
        bytes += n;
        len -= n;
    }
    return e == ERR_OK && len > 0 ? add_data(v, bytes, len) : e;
}

enum err values_reuse(struct values *v, const struct hash *values, size_t n)
{
    enum err e = add_pending(v);

    assert(v->size % TREE_GROUP == 0);
    v->size += n * TREE_GROUP;
    return e == ERR_OK ? add_values(v, values, n) : e;
}

enum err values_end(struct values *v)
{
    return add_pending(v);
}

/* ---- hashing the zeros --------------------------------------------------*/

struct zeros_helper {
    struct job job;
    struct values *values;
};

static enum err hash_subtrees(struct job *j)
{
    struct values *v = LIST_ENTRY(j, struct zeros_helper, job)->values;

    for (uint64_t groups = 0; groups < ZEROS_MAX_GROUPS / 8;) {
        size_t i = atomic_fetch_add(&v->next_subtree, 1);
        struct zero_subtree *z;

        if (i >= v->subtrees_len)
            break;
        z = &v->subtrees[i];
        zeros_value(v->size, z->first, z->groups, &z->value);
        groups += z->groups;
    }
    return ERR_OK;
}

static void continue_helper(struct job *j)
{
    struct zeros_helper *h = LIST_ENTRY(j, struct zeros_helper, job);
    struct values *v = h->values;
    bool is_done = atomic_load(&v->next_subtree) >= v->subtrees_len;
    bool is_closing = atomic_load(&j->store->is_closing);
    bool is_cancelled = v->is_cancelled != NULL && atomic_load(v->is_cancelled);

    if (!is_done && !is_closing && !is_cancelled) {
        job_work(j, hash_subtrees, continue_helper);
        return;
    }
    job_end(j);
    free(h);
    if (--v->helpers > 0)
        return;
    v->waiting->err = is_done      ? ERR_OK
                      : is_closing ? ERR_CLOSED
                                   : ERR_CANCELLED;
    job_later(v->waiting, v->then);
}

void values_hash_zeros(struct values *v, struct job *j, job_fn *next)
{
    size_t threads = workers_threads(j->store->workers);

    /* One worker stays free for reads and transfers, if there are enough. */
    threads -= threads > 2;
    v->waiting = j;
    v->then = next;
    while (v->helpers < threads && v->helpers <= v->subtrees_len) {
        struct zeros_helper *h = calloc(1, sizeof *h);

        if (h == NULL)
            break;
        h->values = v;
        v->helpers++;
        job_init(&h->job, j->store);
        job_work(&h->job, hash_subtrees, continue_helper);
    }
    if (v->helpers == 0) {
        j->err = ERR_NOMEM;
        job_later(j, next);
    }
}

/* ---- building the tree --------------------------------------------------*/

/* Values and subtrees are both used from left to right. */
struct sparse_builder {
    const struct values *values;
    const struct hash *next_value;
    size_t next_subtree;
    tree_sink_fn *sink;
    void *arg;
};

static enum err build_node(struct sparse_builder *b, uint64_t first,
                           uint64_t groups, uint64_t index, struct hash *out)
{
    const struct zero_subtree *z = b->next_subtree < b->values->subtrees_len
                                       ? &b->values->subtrees[b->next_subtree]
                                       : NULL;
    struct hash pair[2];
    uint64_t left;
    enum err e;

    if (z == NULL || z->first >= first + groups) {
        b->next_value += groups;
        return tree_build_subtree(b->next_value - groups, groups, index,
                                  b->sink, b->arg, out);
    }
    if (z->groups == groups) {
        b->next_subtree++;
        *out = z->value;
        return ERR_OK;
    }
    left = tree_left(groups);
    e = build_node(b, first, left, index + 1, &pair[0]);
    if (e == ERR_OK)
        e = build_node(b, first + left, groups - left, index + left, &pair[1]);
    if (e != ERR_OK)
        return e;
    tree_parent(&pair[0], &pair[1], index == 0, out);
    return b->sink == NULL ? ERR_OK : b->sink(b->arg, index, pair[0].b, 1);
}

enum err values_build(struct values *v, tree_sink_fn *sink, void *arg,
                      struct hash *root)
{
    struct sparse_builder b = {.values = v, .sink = sink, .arg = arg};
    enum err e = map_values(v, &b.next_value);

    assert(v->size > TREE_GROUP && v->pending == 0);
    assert(atomic_load(&v->next_subtree) >= v->subtrees_len);
    return e == ERR_OK ? build_node(&b, 0, tree_groups(v->size), 0, root) : e;
}
