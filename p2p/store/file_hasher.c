#include "store/file_hasher.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/minmax.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"

#define PIECE_GROUPS 64 /* 1 MiB */

struct hashed_file {
    struct file_hasher *hasher;
    int fd;
    uint64_t size;     /* bytes */
    struct range data; /* the next bytes that are not a hole */
    uint8_t *piece;
};

/* The ranges must ascend from call to call. */
static bool is_hole(struct hashed_file *f, uint64_t begin, uint64_t end)
{
    if (begin >= f->data.end &&
        !holes_next_data(f->fd, begin, f->size, &f->data))
        f->data = (struct range){f->size, UINT64_MAX};
    return end <= f->data.begin;
}

static enum err read_piece(struct hashed_file *f, uint64_t begin, size_t len)
{
    for (size_t done = 0; done < len;) {
        ssize_t n =
            pread(f->fd, f->piece + done, len - done, (off_t)(begin + done));

        if (n == 0 || (n < 0 && errno != EINTR))
            return ERR_IO;
        done += n > 0 ? (size_t)n : 0;
    }
    f->hasher->read_bytes += len;
    return ERR_OK;
}

static enum err hash_subtree(struct hashed_file *f, uint64_t first,
                             uint64_t groups, struct hash *out)
{
    uint64_t begin = first * TREE_GROUP, left;
    uint64_t end = min_u64(f->size, begin + groups * TREE_GROUP);
    bool is_root = groups == tree_groups(f->size);
    struct hash half[2];
    enum err e;

    if (f->hasher->is_stopped(f->hasher->arg))
        return ERR_CANCELLED;
    if (groups <= ZEROS_MAX_GROUPS && is_hole(f, begin, end)) {
        zeros_value(f->size, first, groups, out);
        return ERR_OK;
    }
    if (groups <= PIECE_GROUPS) {
        e = read_piece(f, begin, end - begin);
        if (e == ERR_OK)
            tree_subtree(f->piece, end - begin, first * TREE_GROUP_CHUNKS,
                         is_root, out);
        return e;
    }
    left = tree_left(groups);
    e = hash_subtree(f, first, left, &half[0]);
    if (e == ERR_OK)
        e = hash_subtree(f, first + left, groups - left, &half[1]);
    if (e == ERR_OK)
        tree_parent(&half[0], &half[1], is_root, out);
    return e;
}

enum err file_hasher_run(struct file_hasher *h, int fd, struct hash *out)
{
    struct hashed_file f = {.hasher = h, .fd = fd};
    struct stat st;
    enum err e;

    if (fstat(fd, &st) != 0)
        return ERR_IO;
    f.size = (uint64_t)st.st_size;
    f.piece = malloc((size_t)PIECE_GROUPS * TREE_GROUP);
    if (f.piece == NULL)
        return ERR_NOMEM;
    e = hash_subtree(&f, 0, tree_groups(f.size), out);
    free(f.piece);
    return e;
}
