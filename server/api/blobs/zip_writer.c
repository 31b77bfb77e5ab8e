/* The records are those of PKWARE's APPNOTE.TXT, section 4.3; the blocks are those of
 * RFC 1951, section 3.2.4. */
#include "server/api/blobs/zip_writer.h"

#include <assert.h>
#include <pthread.h>
#include <sys/stat.h>

#define LOCAL_HEADER 0x04034b50
#define DATA_DESCRIPTOR 0x08074b50
#define CENTRAL_HEADER 0x02014b50
#define END_64 0x06064b50
#define END_64_LOCATOR 0x07064b50
#define END 0x06054b50

#define EXTRA_64 0x0001
#define EXTRA_TIME 0x5455
#define EXTRA_TIME_BYTES 9

#define VERSION_DEFLATE 20
#define VERSION_64 45
#define MADE_ON_UNIX (3 << 8)
#define FLAG_DESCRIPTOR 0x0008
#define FLAG_UTF8 0x0800
#define METHOD_STORE 0
#define METHOD_DEFLATE 8

#define BLOCK_MAX 65535
#define BLOCK_HEADER 5

/* ---- CRC-32, eight bytes at a time --------------------------------------- */

/* [k][b]: the remainder of the byte b, followed by k zero bytes. */
static uint32_t crc_tables[8][256];

static void make_crc_tables(void)
{
    for (uint32_t b = 0; b < 256; b++) {
        uint32_t crc = b;

        for (size_t k = 0; k < 8; k++) {
            for (int bit = 0; bit < 8; bit++)
                crc = crc >> 1 ^ (crc & 1 ? 0xedb88320 : 0);
            crc_tables[k][b] = crc;
        }
    }
}

static uint32_t update_crc(uint32_t crc, const uint8_t *p, size_t len)
{
    crc = ~crc;
    for (; len >= 8; p += 8, len -= 8)
        crc = crc_tables[7][(crc ^ p[0]) & 0xff] ^
              crc_tables[6][(crc >> 8 ^ p[1]) & 0xff] ^
              crc_tables[5][(crc >> 16 ^ p[2]) & 0xff] ^
              crc_tables[4][crc >> 24 ^ p[3]] ^ crc_tables[3][p[4]] ^
              crc_tables[2][p[5]] ^ crc_tables[1][p[6]] ^ crc_tables[0][p[7]];
    for (; len > 0; p++, len--)
        crc = crc >> 8 ^ crc_tables[0][(crc ^ *p) & 0xff];
    return ~crc;
}

/* ---- fields -------------------------------------------------------------- */

static void put_bytes(struct zip_writer *z, struct buf *to, const void *bytes,
                      size_t len)
{
    if (z->err == ERR_OK)
        z->err = buf_add(to, bytes, len);
    if (to == z->out)
        z->offset += len;
}

/* A value that is too large for its field becomes all ones, which refers the reader to
 * a zip64 record. */
static void put_number(struct zip_writer *z, struct buf *to, size_t len,
                       uint64_t value)
{
    uint8_t bytes[8];

    if (len < sizeof bytes && value >> (8 * len) != 0)
        value = UINT64_MAX;
    for (size_t i = 0; i < len; i++)
        bytes[i] = (uint8_t)(value >> (8 * i));
    put_bytes(z, to, bytes, len);
}

/* Local time in steps of two seconds, from 1980 to 2107. */
static uint32_t dos_time(time_t time)
{
    struct tm t;

    if (localtime_r(&time, &t) == NULL || t.tm_year < 80 || t.tm_year > 207)
        t = (struct tm){.tm_year = 80, .tm_mday = 1};
    return (uint32_t)(t.tm_year - 80) << 25 |
           (uint32_t)((t.tm_mon + 1) << 21 | t.tm_mday << 16 | t.tm_hour << 11 |
                      t.tm_min << 5 | t.tm_sec / 2);
}

/* ---- entries ------------------------------------------------------------- */

/* The checksum of a folder, a link or an empty file is known in advance. */
static bool is_deflated(const struct zip_writer *z)
{
    return z->entry->kind == MANIFEST_FILE && z->size > 0;
}

static uint64_t stored_size(const struct zip_writer *z)
{
    uint64_t blocks = (z->size + BLOCK_MAX - 1) / BLOCK_MAX;

    return z->size + (is_deflated(z) ? blocks * BLOCK_HEADER : 0);
}

/* Streaming readers expect 64-bit sizes in the descriptor exactly when this is true. */
static bool is_large(const struct zip_writer *z)
{
    return stored_size(z) > UINT32_MAX;
}

/* Write the fields from the version to the lengths, which are the same in both headers
 * of an entry. `extra_64` is the size of the header's zip64 field, or 0. */
static void put_common(struct zip_writer *z, struct buf *to, size_t extra_64)
{
    const struct slice *path = &z->entry->path;
    bool is_deferred = to == z->out && is_deflated(z);

    put_number(z, to, 2,
               extra_64 > 0 || z->header_at >= UINT32_MAX ? VERSION_64
                                                          : VERSION_DEFLATE);
    put_number(z, to, 2,
               (is_deflated(z) ? FLAG_DESCRIPTOR : 0) |
                   (manifest_is_utf8(path) ? FLAG_UTF8 : 0));
    put_number(z, to, 2, is_deflated(z) ? METHOD_DEFLATE : METHOD_STORE);
    put_number(z, to, 4, dos_time(z->time));
    put_number(z, to, 4, z->crc);
    if (extra_64 > 0) {
        put_number(z, to, 8, UINT64_MAX); /* both sizes */
    } else {
        put_number(z, to, 4, is_deferred ? 0 : stored_size(z));
        put_number(z, to, 4, is_deferred ? 0 : z->size);
    }
    put_number(z, to, 2, path->len + (z->entry->kind == MANIFEST_FOLDER));
    put_number(z, to, 2, EXTRA_TIME_BYTES + extra_64);
}

static void put_name_and_time(struct zip_writer *z, struct buf *to)
{
    put_bytes(z, to, z->entry->path.ptr, z->entry->path.len);
    if (z->entry->kind == MANIFEST_FOLDER)
        put_bytes(z, to, "/", 1);
    put_number(z, to, 2, EXTRA_TIME);
    put_number(z, to, 2, EXTRA_TIME_BYTES - 4);
    /* Bit 0: the time of modification follows. It must fit into 32 bits. */
    put_number(z, to, 1, z->time >= INT32_MIN && z->time <= UINT32_MAX);
    put_number(z, to, 4, (uint32_t)z->time);
}

enum err zip_begin(struct zip_writer *z, const struct manifest_entry *entry,
                   uint64_t size, time_t time)
{
    const struct slice *target = &entry->target;
    bool is_link = entry->kind == MANIFEST_LINK;

    assert(z->entry == NULL && (size == 0 || entry->kind == MANIFEST_FILE));
    z->entry = entry;
    z->time = time;
    z->header_at = z->offset;
    z->done = is_link ? target->len : 0;
    z->size = z->done + size;
    z->crc = is_link ? update_crc(0, target->ptr, target->len) : 0;
    put_number(z, z->out, 4, LOCAL_HEADER);
    put_common(z, z->out, is_large(z) ? 20 : 0);
    put_name_and_time(z, z->out);
    if (is_large(z)) {
        put_number(z, z->out, 2, EXTRA_64);
        put_number(z, z->out, 2, 16);
        put_number(z, z->out, 8, z->size);
        put_number(z, z->out, 8, stored_size(z));
    }
    if (is_link)
        put_bytes(z, z->out, target->ptr, target->len);
    return z->err;
}

enum err zip_write(struct zip_writer *z, const uint8_t *bytes, size_t len)
{
    assert(len <= z->size - z->done);
    z->crc = update_crc(z->crc, bytes, len);
    while (len > 0) {
        size_t part = BLOCK_MAX - z->done % BLOCK_MAX;

        if (part == BLOCK_MAX) {
            uint64_t left = z->size - z->done;
            uint64_t block = left < BLOCK_MAX ? left : BLOCK_MAX;

            put_number(z, z->out, 1, block == left); /* final-block flag */
            put_number(z, z->out, 2, block);
            put_number(z, z->out, 2, block ^ 0xffff);
        }
        if (part > len)
            part = len;
        put_bytes(z, z->out, bytes, part);
        z->done += part;
        bytes += part;
        len -= part;
    }
    return z->err;
}

static void put_central_header(struct zip_writer *z)
{
    static const uint32_t types[] = {[MANIFEST_FILE] = S_IFREG,
                                     [MANIFEST_FOLDER] = S_IFDIR,
                                     [MANIFEST_LINK] = S_IFLNK | 0777};
    bool is_64 = stored_size(z) >= UINT32_MAX || z->header_at >= UINT32_MAX;
    struct buf *to = &z->directory;

    put_number(z, to, 4, CENTRAL_HEADER);
    put_number(z, to, 2, MADE_ON_UNIX | VERSION_64);
    put_common(z, to, is_64 ? 28 : 0);
    put_number(z, to, 6, 0); /* comment, disk, internal attributes */
    put_number(z, to, 4, (types[z->entry->kind] | z->entry->mode) << 16);
    put_number(z, to, 4, is_64 ? UINT32_MAX : z->header_at);
    put_name_and_time(z, to);
    if (is_64) {
        put_number(z, to, 2, EXTRA_64);
        put_number(z, to, 2, 24);
        put_number(z, to, 8, z->size);
        put_number(z, to, 8, stored_size(z));
        put_number(z, to, 8, z->header_at);
    }
}

enum err zip_end(struct zip_writer *z)
{
    assert(z->done == z->size);
    if (is_deflated(z)) {
        put_number(z, z->out, 4, DATA_DESCRIPTOR);
        put_number(z, z->out, 4, z->crc);
        put_number(z, z->out, is_large(z) ? 8 : 4, stored_size(z));
        put_number(z, z->out, is_large(z) ? 8 : 4, z->size);
    }
    put_central_header(z);
    z->entries++;
    z->entry = NULL;
    return z->err;
}

/* ---- the file ------------------------------------------------------------ */

enum err zip_finish(struct zip_writer *z)
{
    uint64_t at = z->offset, len = z->directory.len;

    if (len > 0)
        put_bytes(z, z->out, z->directory.ptr, len);
    if (z->entries >= UINT16_MAX || at + len >= UINT32_MAX) {
        put_number(z, z->out, 4, END_64);
        put_number(z, z->out, 8, 44); /* the rest of this record */
        put_number(z, z->out, 2, MADE_ON_UNIX | VERSION_64);
        put_number(z, z->out, 2, VERSION_64);
        put_number(z, z->out, 8, 0); /* two numbers of disks */
        put_number(z, z->out, 8, z->entries);
        put_number(z, z->out, 8, z->entries);
        put_number(z, z->out, 8, len);
        put_number(z, z->out, 8, at);
        put_number(z, z->out, 4, END_64_LOCATOR);
        put_number(z, z->out, 4, 0); /* the disk of that record */
        put_number(z, z->out, 8, at + len);
        put_number(z, z->out, 4, 1); /* disks */
    }
    put_number(z, z->out, 4, END);
    put_number(z, z->out, 4, 0); /* two numbers of disks */
    put_number(z, z->out, 2, z->entries);
    put_number(z, z->out, 2, z->entries);
    put_number(z, z->out, 4, len);
    put_number(z, z->out, 4, at);
    put_number(z, z->out, 2, 0); /* comment */
    return z->err;
}

void zip_init(struct zip_writer *z, struct buf *out)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, make_crc_tables);
    *z = (struct zip_writer){.out = out};
    buf_init(&z->directory, SIZE_MAX);
}

void zip_clear(struct zip_writer *z)
{
    buf_clear(&z->directory);
}
