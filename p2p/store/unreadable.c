#include "store/unreadable.h"

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/holes.h"
#include "base/minmax.h"
#include "store/blob_int.h"

/* The page cache may still have some pages of a damaged record, so each page is tried. */
bool unreadable_exists(int fd, uint64_t begin, uint64_t end)
{
    uint8_t byte;

    for (uint64_t at = begin; at < end; at += HOLES_BLOCK)
        if (pread(fd, &byte, 1, (off_t)at) < 0 && errno == EIO)
            return true;
    return false;
}

/* OpenZFS ends a hole at the end of the file, and would then change only a part of the last record.
 * That record is cut off instead. If the file stays too short, as after a crash, the blob is
 * scanned when it is next opened. The lock excludes a change of the blob's size. */
static bool cut_last_record(struct blob *b, int fd, uint64_t begin,
                            uint64_t end)
{
    struct stat st;
    bool is_cut;

    pthread_mutex_lock(&b->lock);
    is_cut = fstat(fd, &st) == 0 && (uint64_t)st.st_size <= end &&
             ftruncate(fd, (off_t)begin) == 0;
    if (is_cut)
        (void)!ftruncate(fd, st.st_size);
    pthread_mutex_unlock(&b->lock);
    return is_cut;
}

static bool discard_blocks(struct blob *b, int fd, struct range *bytes)
{
    bool has_discarded = false;
    uint64_t block;
    struct stat st;

    if (fstat(fd, &st) != 0)
        return false;
    /* Other file systems report a preferred size of writes here, such as a RAID stripe. */
    block = holes_is_on_zfs(fd) ? (uint64_t)st.st_blksize : HOLES_BLOCK;
    for (uint64_t at = bytes->begin / block * block; at < bytes->end;
         at += block) {
        uint64_t end = at + block;
        /* A run of zeros can divide the write to a larger block. */
        bool is_partial =
            block > HOLES_BLOCK || at < bytes->begin || end > bytes->end;

        if (is_partial && unreadable_exists(fd, at, end) &&
            (holes_punch(fd, at, end) || cut_last_record(b, fd, at, end))) {
            bytes->begin = min_u64(bytes->begin, at);
            bytes->end =
                max_u64(bytes->end, min_u64(end, (uint64_t)st.st_size));
            has_discarded = true;
        }
    }
    return has_discarded;
}

bool unreadable_discard(struct blob *b, enum file_kind kind,
                        struct range *bytes)
{
    bool has_discarded;

    /* Otherwise two threads could find the same block, and one would discard the other's repair. */
    pthread_mutex_lock(&b->write_lock);
    has_discarded =
        discard_blocks(b, kind == FILE_DATA ? b->data_fd : b->tree_fd, bytes);
    pthread_mutex_unlock(&b->write_lock);
    if (has_discarded) {
        pthread_mutex_lock(&b->lock);
        ranges_clear(&b->checked);
        pthread_mutex_unlock(&b->lock);
    }
    return has_discarded;
}
