#include "images/image_format.h"

#include <assert.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/byte_order.h"
#include "base/minmax.h"
#include "images/image_compression.h"

#define SECTOR 512
#define DESCRIPTOR_MAX                                                         \
    (64u << 10) /* bytes of a VMDK descriptor, which usually has about 1,500 */

struct image_file {
    image_read_fn *read;
    void *arg;
    uint64_t size;
    uint64_t table_bytes; /* bytes read by table_next() so far */
    bool skips_tables, has_compressed_clusters;
    struct errmsg *em;
};

const char *image_format_text(enum image_format f)
{
    static const char *const texts[] = {
#define IMAGE_FORMAT_TEXT(name, text, title) text,
        IMAGE_FORMATS(IMAGE_FORMAT_TEXT)
#undef IMAGE_FORMAT_TEXT
    };

    return texts[f];
}

enum image_format image_format_parse(const char *text)
{
    enum image_format f = 0;

    while (f < IMAGE_FORMAT_COUNT && strcmp(text, image_format_text(f)) != 0)
        f++;
    return f;
}

/* ---- reading --------------------------------------------------------------*/

static uint64_t divide_up(uint64_t a, uint64_t b)
{
    return a / b + (a % b != 0);
}

static bool begins_with(const void *bytes, const char *text)
{
    return strncmp(bytes, text, strlen(text)) == 0;
}

static enum err refuse(const struct image_file *f, const char *why)
{
    err_set(f->em, "%s", why);
    return ERR_INVALID;
}

static enum err refuse_damaged(const struct image_file *f)
{
    return refuse(
        f, "the file is truncated or damaged; copy or download it again");
}

/* Refuse the file unless it contains this range. */
static enum err check_range(const struct image_file *f, uint64_t at,
                            uint64_t len)
{
    if (at > f->size || len > f->size - at)
        return refuse(f, "the file is truncated; copy or download it again");
    return ERR_OK;
}

/* Read these bytes, or refuse the file if it is too short. */
static enum err read_required(const struct image_file *f, uint64_t at,
                              void *out, size_t len)
{
    enum err e = check_range(f, at, len);

    return e == ERR_OK ? f->read(f->arg, at, out, len) : e;
}

/* Read these bytes. Any part beyond the end of the file is filled with zeros. */
static enum err read_padded(const struct image_file *f, uint64_t at, void *out,
                            size_t len)
{
    memset(out, 0, len);
    if (at >= f->size)
        return ERR_OK;
    if (len > f->size - at)
        len = (size_t)(f->size - at);
    return f->read(f->arg, at, out, len);
}

/* Read the string at `at`, up to a NUL, `max` bytes or the end of the file. The caller frees
 * `*out`, even after an error. */
static enum err read_string(const struct image_file *f, uint64_t at, size_t max,
                            char **out)
{
    *out = calloc(1, max + 1);
    return *out != NULL ? read_padded(f, at, *out, max) : ERR_NOMEM;
}

/* A cursor over an allocation table. */
struct image_table {
    uint64_t at, left; /* bytes that were not read yet */
    size_t entry_size; /* a power of two */
    size_t pos, len;   /* in `bytes` */
    uint8_t bytes[4096];
};

static void table_start(struct image_table *t, uint64_t at, uint64_t entries,
                        size_t entry_size)
{
    t->at = at;
    t->left = entries * entry_size;
    t->entry_size = entry_size;
    t->pos = t->len = 0;
}

/* Read the next entry, which must exist. The tables of a valid file do not overlap, so together
 * they are smaller than the file. Enforcing that limit bounds the work that a crafted file can
 * cause. */
static enum err table_next(struct image_file *f, struct image_table *t,
                           const uint8_t **out)
{
    if (t->pos == t->len) {
        size_t len = (size_t)min_u64(t->left, sizeof t->bytes);
        enum err e = read_required(f, t->at, t->bytes, len);

        assert(len >= t->entry_size);
        if (e != ERR_OK)
            return e;
        f->table_bytes += len;
        if (f->table_bytes > f->size)
            return refuse_damaged(f);
        t->at += len;
        t->left -= len;
        t->pos = 0;
        t->len = len;
    }
    *out = t->bytes + t->pos;
    t->pos += t->entry_size;
    return ERR_OK;
}

/* A disk whose data are stored in blocks of one size. */
struct block_layout {
    uint64_t disk_bytes, block_bytes;
};

static uint64_t count_blocks(struct block_layout b)
{
    return divide_up(b.disk_bytes, b.block_bytes);
}

/* Check that the file contains block `index` of the disk at offset `at`. The last block may be
 * shorter than the others. */
static enum err check_block(const struct image_file *f, struct block_layout b,
                            uint64_t index, uint64_t at)
{
    if (index >= count_blocks(b))
        return ERR_OK;
    return check_range(
        f, at, min_u64(b.block_bytes, b.disk_bytes - index * b.block_bytes));
}

/* ---- qcow2 ------------------------------------------------------------------*/

#define QCOW2_CORRUPT 2       /* incompatible-feature bit */
#define QCOW2_EXTERNAL_DATA 4 /* incompatible-feature bit */
#define QCOW2_LARGE_ENTRIES 16
/* This constant and the next two are bit masks for a table entry. */
#define QCOW2_ZERO 1
#define QCOW2_OFFSET UINT64_C(0x00fffffffffffe00)
#define QCOW2_COMPRESSED (UINT64_C(1) << 62)
#define QCOW2_SUBCLUSTERS 32

struct qcow2_layout {
    struct block_layout clusters;
    unsigned bits; /* log2 of the cluster size */
    /* Bytes per entry of a second-level table: 16 if the image has subclusters, otherwise 8. */
    size_t entry_size;
};

static enum err check_cluster(struct image_file *f,
                              const struct qcow2_layout *q, uint64_t index,
                              const uint8_t *entry)
{
    uint64_t word = get_be(entry, 8), at = word & QCOW2_OFFSET;

    if (word & QCOW2_COMPRESSED) {
        /* The length is given in sectors, and the last sector may be incomplete. */
        unsigned shift = 62 - (q->bits - 8);
        uint64_t more = (word & (QCOW2_COMPRESSED - 1)) >> shift;

        f->has_compressed_clusters = true;
        at = word & ((UINT64_C(1) << shift) - 1);
        return check_range(f, more > 0 ? (at / SECTOR + more) * SECTOR : at, 1);
    }
    if (at == 0 || (word & QCOW2_ZERO))
        return ERR_OK;
    if (q->entry_size == 16) {
        struct block_layout sub = {q->clusters.disk_bytes,
                                   q->clusters.block_bytes / QCOW2_SUBCLUSTERS};
        uint32_t allocated = (uint32_t)get_be(entry + 12, 4);
        unsigned last = 0;

        if (allocated == 0)
            return ERR_OK;
        while ((allocated >>= 1) != 0)
            last++;
        return check_block(f, sub, index * QCOW2_SUBCLUSTERS + last,
                           at + last * sub.block_bytes);
    }
    return check_block(f, q->clusters, index, at);
}

static enum err check_clusters(struct image_file *f, const uint8_t *h,
                               size_t entry_size)
{
    unsigned bits = (unsigned)get_be(h + 20, 4);
    struct qcow2_layout q = {
        {get_be(h + 24, 8), UINT64_C(1) << bits}, bits, entry_size};
    uint64_t tables = get_be(h + 36, 4);
    uint64_t per_table = q.clusters.block_bytes / entry_size;
    struct image_table l1, l2;
    enum err e = ERR_OK;

    table_start(&l1, get_be(h + 40, 8), tables, 8);
    for (uint64_t i = 0; i < tables && e == ERR_OK; i++) {
        const uint8_t *entry;

        e = table_next(f, &l1, &entry);
        if (e != ERR_OK || (get_be(entry, 8) & QCOW2_OFFSET) == 0)
            continue;
        table_start(&l2, get_be(entry, 8) & QCOW2_OFFSET, per_table,
                    entry_size);
        for (uint64_t k = 0; k < per_table && e == ERR_OK; k++) {
            e = table_next(f, &l2, &entry);
            if (e == ERR_OK)
                e = check_cluster(f, &q, i * per_table + k, entry);
        }
    }
    return e;
}

static enum err read_qcow2(struct image_file *f, uint64_t *virtual_size)
{
    uint8_t h[104];
    uint64_t version, features, bits, l1_end;
    enum err e = read_required(f, 0, h, 72);

    if (e != ERR_OK)
        return e;
    version = get_be(h + 4, 4);
    if (version != 2 && version != 3)
        return refuse(f, "this version of qcow is not supported; convert it: "
                         "qemu-img convert -O qcow2 OLD NEW");
    if (get_be(h + 8, 8) != 0)
        return refuse(f,
                      "the image has a backing file, which other nodes do not "
                      "have; merge both into one file: qemu-img convert -O "
                      "qcow2 OLD NEW");
    bits = get_be(h + 20, 4);
    l1_end = get_be(h + 40, 8);
    if (bits < 9 || bits > 21 || l1_end > f->size ||
        get_be(h + 36, 4) * 8 > f->size - l1_end)
        return refuse_damaged(f);
    *virtual_size = get_be(h + 24, 8);
    if (f->skips_tables)
        return ERR_OK;
    if (version == 2)
        return check_clusters(f, h, 8);
    e = read_required(f, 72, h + 72, sizeof h - 72);
    if (e != ERR_OK)
        return e;
    features = get_be(h + 72, 8);
    if (features & QCOW2_EXTERNAL_DATA)
        return refuse(f,
                      "the image keeps its data in another file; merge "
                      "both into one file: qemu-img convert -O qcow2 OLD NEW");
    if (features & QCOW2_CORRUPT)
        return refuse(
            f, "the image is marked as corrupt; try qemu-img check -r all");
    return check_clusters(f, h, features & QCOW2_LARGE_ENTRIES ? 16 : 8);
}

/* ---- VMDK -------------------------------------------------------------------*/

#define VMDK_COMPRESSED (UINT32_C(1) << 16) /* a flag of the header */
#define VMDK_TABLES_AT_END UINT64_MAX
#define VMDK_MARKER 12 /* bytes before a compressed grain: sector, length */
#define VMDK_FOOTER_MARKER 3
/* qemu searches this many bytes after the header for the name of a parent disk, even if the
 * header places the descriptor elsewhere. */
#define VMDK_USUAL_DESCRIPTOR (20 * (size_t)SECTOR)
/* Qemu reads at most this many bytes of a descriptor file. */
#define VMDK_TEXT_MAX (1u << 20)

static const char vmdk_others[] =
    "the image refers to other files, which other nodes do not have; merge "
    "them into one file: qemu-img convert -O vmdk OLD NEW";

/* The value of a line NAME=VALUE, without quotes; "" when there is none. */
static void find_value(const char *text, const char *name, char *out,
                       size_t size)
{
    size_t name_len = strlen(name), len;

    *out = '\0';
    for (const char *line = text; *line != '\0';) {
        const char *end = line + strcspn(line, "\r\n");

        if ((size_t)(end - line) > name_len &&
            strncmp(line, name, name_len) == 0) {
            line += name_len;
            line += strspn(line, " =\"");
            len = strcspn(line, "\"\r\n");
            snprintf(out, size, "%.*s", (int)(len < size ? len : size - 1),
                     line);
            return;
        }
        line = end + strspn(end, "\r\n");
    }
}

/* Is there exactly one line like `RW 4192256 SPARSE "disk.vmdk"`? A SPARSE extent refers to the
 * file itself. An extent of any other type is another file or a device. */
static bool has_own_extent_only(const char *text)
{
    size_t extents = 0, sparse = 0;

    for (const char *line = text; *line != '\0';) {
        char copy[80], access[16], type[16];

        line += strspn(line, " \t\v\f\r\n");
        snprintf(copy, sizeof copy, "%.*s", (int)strcspn(line, "\r\n"), line);
        line += strcspn(line, "\r\n");
        *access = *type = '\0';
        (void)sscanf(copy, "%15s %*s %15s", access, type);
        if (strcasecmp(access, "RW") != 0 &&
            strcasecmp(access, "RDONLY") != 0 &&
            strcasecmp(access, "NOACCESS") != 0)
            continue;
        extents++;
        sparse += strcmp(type, "SPARSE") == 0;
    }
    return extents == 1 && sparse == 1;
}

/* qemu follows parentFileNameHint regardless of parentCID, even if the hint is inside a
 * comment. */
static bool names_parent(const char *text)
{
    return strcasestr(text, "parentFileNameHint") != NULL;
}

static bool is_self_contained(const char *text)
{
    char type[40], parent[16];

    find_value(text, "createType", type, sizeof type);
    find_value(text, "parentCID", parent, sizeof parent);
    return (strcmp(type, "monolithicSparse") == 0 ||
            strcmp(type, "streamOptimized") == 0) &&
           (parent[0] == '\0' || strcasecmp(parent, "ffffffff") == 0) &&
           !names_parent(text) && has_own_extent_only(text);
}

static enum err check_descriptor(const struct image_file *f, const uint8_t *h)
{
    uint64_t at = get_le(h + 28, 8), len = get_le(h + 36, 8);
    char *text = NULL, *usual = NULL;
    enum err e;

    if (at == 0 || len == 0 || get_le(h + 12, 8) == 0)
        return refuse(
            f, "the file is one of several parts of a disk; merge "
               "the parts into one file: qemu-img convert -O vmdk OLD NEW");
    if (at > f->size / SECTOR || len > DESCRIPTOR_MAX / SECTOR)
        return refuse_damaged(f);
    e = check_range(f, at * SECTOR, len * SECTOR);
    if (e == ERR_OK)
        e = read_string(f, at * SECTOR, len * SECTOR, &text);
    if (e == ERR_OK)
        e = read_string(f, SECTOR, VMDK_USUAL_DESCRIPTOR, &usual);
    if (e == ERR_OK && (!is_self_contained(text) || names_parent(usual)))
        e = refuse(f, vmdk_others);
    free(text);
    free(usual);
    return e;
}

/* A file that was written as a stream ends with three sectors: a marker, the final header, and
 * zeros. This function replaces `h` with the final header. */
static enum err read_footer(const struct image_file *f,
                            uint8_t h[static SECTOR])
{
    uint8_t end[3][SECTOR];
    enum err e = read_required(f, f->size - min_u64(f->size, sizeof end), end,
                               sizeof end);

    if (e != ERR_OK)
        return e;
    if (get_le(end[0] + 12, 4) != VMDK_FOOTER_MARKER ||
        !begins_with(end[1], "KDMV") || get_le(end[2] + 8, 8) != 0)
        return refuse_damaged(f);
    memcpy(h, end[1], SECTOR);
    return check_descriptor(f, h);
}

static enum err check_compressed_grain(const struct image_file *f, uint64_t at)
{
    uint8_t marker[VMDK_MARKER];
    enum err e = read_required(f, at, marker, sizeof marker);

    return e == ERR_OK
               ? check_range(f, at + sizeof marker, get_le(marker + 8, 4))
               : e;
}

/* Grains do not overlap, so only the grain with the highest offset can be incomplete. */
static enum err check_grains(struct image_file *f, const uint8_t *h)
{
    uint64_t sectors = get_le(h + 12, 8), grain = get_le(h + 20, 8);
    uint64_t per_table = get_le(h + 44, 4), directory_at = get_le(h + 56, 8);
    uint64_t tables, last_sector = 0, last_index = 0;
    struct block_layout grains = {sectors * SECTOR, grain * SECTOR};
    struct image_table directory, table;
    enum err e = ERR_OK;

    if (sectors > INT64_MAX / SECTOR || grain == 0 || grain > UINT32_MAX ||
        per_table == 0 || directory_at > f->size / SECTOR)
        return refuse_damaged(f);
    tables = divide_up(count_blocks(grains), per_table);
    table_start(&directory, directory_at * SECTOR, tables, 4);
    for (uint64_t i = 0; i < tables && e == ERR_OK; i++) {
        const uint8_t *entry;

        e = table_next(f, &directory, &entry);
        /* In both tables, an entry of 0 means "unallocated". An entry of 1 means "all zeros". */
        if (e != ERR_OK || get_le(entry, 4) <= 1)
            continue;
        table_start(&table, get_le(entry, 4) * SECTOR, per_table, 4);
        for (uint64_t k = 0; k < per_table && e == ERR_OK; k++) {
            e = table_next(f, &table, &entry);
            if (e == ERR_OK && get_le(entry, 4) > last_sector) {
                last_sector = get_le(entry, 4);
                last_index = i * per_table + k;
            }
        }
    }
    if (e != ERR_OK || last_sector <= 1)
        return e;
    return get_le(h + 8, 4) & VMDK_COMPRESSED
               ? check_compressed_grain(f, last_sector * SECTOR)
               : check_block(f, grains, last_index, last_sector * SECTOR);
}

static enum err read_vmdk(struct image_file *f, uint64_t *virtual_size)
{
    uint8_t h[SECTOR];
    enum err e = read_required(f, 0, h, sizeof h);

    if (e == ERR_OK)
        e = check_descriptor(f, h);
    if (e == ERR_OK && get_le(h + 56, 8) == VMDK_TABLES_AT_END)
        e = read_footer(f, h);
    if (e == ERR_OK && !f->skips_tables)
        e = check_grains(f, h);
    if (e == ERR_OK)
        *virtual_size = get_le(h + 12, 8) * SECTOR;
    return e;
}

/* Refuse a descriptor that is a separate file. The line "# Disk DescriptorFile" is only a
 * comment and may be missing. qemu recognizes a descriptor by its version line, and also
 * requires a createType. */
static enum err check_not_descriptor(const struct image_file *f,
                                     const char *head)
{
    char *text;
    enum err e;

    if (begins_with(head, "# Disk DescriptorFile"))
        return refuse(f, vmdk_others);
    if (!begins_with(head, "version=") && strstr(head, "\nversion=") == NULL)
        return ERR_OK;
    e = read_string(f, 0, VMDK_TEXT_MAX, &text);
    if (e == ERR_OK && strstr(text, "createType") != NULL)
        e = refuse(f, vmdk_others);
    free(text);
    return e;
}

/* ---- VHDX -------------------------------------------------------------------*/

/* Offset of the region table; a copy follows 64 KiB later. */
#define VHDX_REGIONS (192u << 10)
#define VHDX_ENTRY 32
#define VHDX_MAX_ENTRIES 32
#define VHDX_HAS_PARENT 2
#define VHDX_MIB (UINT64_C(1) << 20) /* the unit of offsets and of blocks */
#define VHDX_STATE 7                 /* state bits of a block table entry */
/* Blocks in this state or the next have data. */
#define VHDX_PRESENT 6
#define VHDX_BITMAP_SECTORS (UINT64_C(1) << 23)

/* GUIDs, in the byte order of the file. */
static const uint8_t vhdx_blocks[16] = {0x66, 0x77, 0xc2, 0x2d, 0x23, 0xf6,
                                        0x00, 0x42, 0x9d, 0x64, 0x11, 0x5e,
                                        0x9b, 0xfd, 0x4a, 0x08};
static const uint8_t vhdx_sector_size[16] = {0x1d, 0xbf, 0x41, 0x81, 0x6f, 0xa9,
                                             0x09, 0x47, 0xba, 0x47, 0xf2, 0x33,
                                             0xa8, 0xfa, 0xab, 0x5f};
static const uint8_t vhdx_metadata[16] = {0x06, 0xa2, 0x7c, 0x8b, 0x90, 0x47,
                                          0x9a, 0x4b, 0xb8, 0xfe, 0x57, 0x5f,
                                          0x05, 0x0f, 0x88, 0x6e};
static const uint8_t vhdx_parameters[16] = {0x37, 0x67, 0xa1, 0xca, 0x36, 0xfa,
                                            0x43, 0x4d, 0xb3, 0xb6, 0x33, 0xf0,
                                            0xaa, 0x44, 0xe7, 0x6b};
static const uint8_t vhdx_disk_size[16] = {0x24, 0x42, 0xa5, 0x2f, 0x1b, 0xcd,
                                           0x76, 0x48, 0xb2, 0x11, 0x5d, 0xbe,
                                           0xd8, 0x3b, 0xf4, 0xb8};

/* Find the entry with this GUID in the table at `at`. The table has a two-byte count of
 * entries at `count_at`, and its entries begin at `first`. */
static enum err find_vhdx(const struct image_file *f, uint64_t at,
                          size_t count_at, size_t first, const uint8_t *guid,
                          uint8_t out[static VHDX_ENTRY])
{
    uint8_t table[32 + VHDX_MAX_ENTRIES * VHDX_ENTRY];
    enum err e = read_required(f, at, table, sizeof table);
    uint64_t n;

    if (e != ERR_OK)
        return e;
    n = get_le(table + count_at, 2);
    for (uint64_t i = 0; i < n && i < VHDX_MAX_ENTRIES; i++) {
        const uint8_t *entry = table + first + i * VHDX_ENTRY;

        if (memcmp(entry, guid, 16) == 0) {
            memcpy(out, entry, VHDX_ENTRY);
            return ERR_OK;
        }
    }
    return refuse(f, "the file is damaged: part of its metadata is missing");
}

/* Find the offset of a region in the file. */
static enum err find_region(const struct image_file *f, const uint8_t *guid,
                            uint64_t *at)
{
    uint8_t region[VHDX_ENTRY];
    enum err e = find_vhdx(f, VHDX_REGIONS, 8, 16, guid, region);

    if (e != ERR_OK)
        return e;
    *at = get_le(region + 16, 8);
    return check_range(f, *at, get_le(region + 24, 4));
}

/* Read an item of `len` bytes, at most 8, from the metadata region at `at`. */
static enum err read_item(const struct image_file *f, uint64_t at,
                          const uint8_t *guid, size_t len, uint64_t *out)
{
    uint8_t item[VHDX_ENTRY], value[8];
    enum err e = find_vhdx(f, at, 10, 32, guid, item);

    if (e == ERR_OK)
        e = read_required(f, at + get_le(item + 16, 4), value, len);
    if (e == ERR_OK)
        *out = get_le(value, len);
    return e;
}

/* After each chunk of blocks, the table has an entry for a sector bitmap. Only files that have a
 * parent use these bitmaps. */
static enum err check_vhdx_blocks(struct image_file *f,
                                  struct block_layout blocks, uint64_t sector)
{
    uint64_t at, count, per_chunk;
    struct image_table table;
    const uint8_t *entry;
    enum err e = find_region(f, vhdx_blocks, &at);

    if (e != ERR_OK)
        return e;
    if ((sector != SECTOR && sector != 4096) || blocks.block_bytes < VHDX_MIB)
        return refuse_damaged(f);
    count = count_blocks(blocks);
    per_chunk = VHDX_BITMAP_SECTORS * sector / blocks.block_bytes;
    table_start(&table, at, count + count / per_chunk, 8);
    for (uint64_t i = 0; i < count && e == ERR_OK; i++) {
        if (i > 0 && i % per_chunk == 0)
            e = table_next(f, &table, &entry);
        if (e == ERR_OK)
            e = table_next(f, &table, &entry);
        if (e == ERR_OK && (*entry & VHDX_STATE) >= VHDX_PRESENT)
            e = check_block(f, blocks, i, get_le(entry, 8) & ~(VHDX_MIB - 1));
    }
    return e;
}

static enum err read_vhdx(struct image_file *f, uint64_t *virtual_size)
{
    uint64_t at, parameters, sector;
    enum err e = find_region(f, vhdx_metadata, &at);

    if (e == ERR_OK)
        e = read_item(f, at, vhdx_parameters, 8, &parameters);
    if (e != ERR_OK)
        return e;
    if ((parameters >> 32) & VHDX_HAS_PARENT)
        return refuse(
            f,
            "the image has a parent disk, which other nodes do not "
            "have; merge both into one file: qemu-img convert -O vhdx OLD NEW");
    e = read_item(f, at, vhdx_disk_size, 8, virtual_size);
    if (e == ERR_OK)
        e = read_item(f, at, vhdx_sector_size, 4, &sector);
    if (e != ERR_OK || f->skips_tables)
        return e;
    return check_vhdx_blocks(
        f, (struct block_layout){*virtual_size, parameters & UINT32_MAX},
        sector);
}

/* ---- VHD --------------------------------------------------------------------*/

#define VHD_FIXED 2
#define VHD_DYNAMIC 3

/* Every VHD ends with its footer, so a truncated file has none. */
enum err image_format_read_vhd(image_read_fn *read, void *arg, uint64_t size,
                               uint64_t *virtual_size, struct errmsg *em)
{
    const struct image_file f = {
        .read = read, .arg = arg, .size = size, .em = em};
    uint8_t footer[SECTOR], first[SECTOR];
    enum err e = read_required(&f, 0, first, sizeof first);
    uint64_t type;

    if (e == ERR_OK)
        e = read_required(&f, size - sizeof footer, footer, sizeof footer);
    if (e != ERR_OK)
        return e;
    /* qemu prefers the copy of the footer at the beginning of the file. */
    if (!begins_with(footer, "conectix") ||
        (begins_with(first, "conectix") &&
         memcmp(first + 48, footer + 48, 16) != 0))
        return refuse_damaged(&f);
    *virtual_size = get_be(footer + 48, 8);
    type = get_be(footer + 60, 4);
    if (type == VHD_FIXED)
        return check_range(&f, sizeof footer, *virtual_size);
    return type == VHD_DYNAMIC
               ? ERR_OK
               : refuse(&f, "the image has a parent disk, which other nodes do "
                            "not have; merge both into one file");
}

/* ---- ISO 9660 -----------------------------------------------------------------*/

#define ISO_AT 32768
#define ISO_DESCRIPTOR 2048
#define ISO_MAX_DESCRIPTORS 32
#define ISO_PRIMARY 1

/* Leaves *format unchanged if the file has no volume descriptor. The file may be longer than
 * its volume, because installation media have partitions appended. */
static enum err read_iso(const struct image_file *f, enum image_format *format)
{
    for (uint64_t i = 0; i < ISO_MAX_DESCRIPTORS; i++) {
        uint64_t at = ISO_AT + i * ISO_DESCRIPTOR;
        uint8_t d[132];
        enum err e = read_padded(f, at, d, sizeof d);

        if (e != ERR_OK)
            return e;
        if (!begins_with(d + 1, "CD001"))
            return i > 0 ? check_range(f, at, 0) : ERR_OK;
        *format = IMAGE_ISO;
        if (d[0] == ISO_PRIMARY)
            return check_range(f, 0, get_le(d + 80, 4) * get_le(d + 128, 2));
    }
    return ERR_OK;
}

/* ---- detecting the format -------------------------------------------------*/

struct image_magic {
    size_t at, len;
    const char *bytes, *name;
};

#define MAGIC(at, bytes, name) {at, sizeof(bytes) - 1, bytes, name}

/* These formats are refused. If they were treated as raw, a VM would read their headers as part
 * of its disk. */
static const struct image_magic unsupported[] = {
    MAGIC(64, "\x7f\x10\xda\xbe", "VDI"),
    MAGIC(0, "conectix", "VHD"),
    MAGIC(0, "QED\0", "QED"),
    MAGIC(0, "WithoutFreeSpace", "Parallels"),
    MAGIC(0, "WithouFreSpacExt", "Parallels"),
    MAGIC(0, "Bochs Virtual HD Image", "Bochs"),
    {0}};

static const struct image_magic supported[] = {MAGIC(0, "QFI\xfb", "qcow2"),
                                               MAGIC(0, "KDMV", "VMDK"),
                                               MAGIC(0, "vhdxfile", "VHDX"),
                                               {0}};

static const struct image_magic archives[] = {
    MAGIC(257, "ustar", "tar"),
    MAGIC(0, "PK\3\4", "zip"),
    MAGIC(0, "7z\xbc\xaf\x27\x1c", "7z"),
    MAGIC(0, "070701", "cpio"),
    MAGIC(0, "070702", "cpio"),
    MAGIC(0, "070707", "cpio"),
    MAGIC(0, "070727", "cpio"), /* of afio, for large files */
    MAGIC(0, "Rar!\x1a\x07", "rar"),
    MAGIC(0, "\x1f\x8b\x08", "gzip"),
    MAGIC(4, "1AY&SY", "bzip2"),
    MAGIC(0, "\3757zXZ\0", "xz"),
    MAGIC(0, "\x28\xb5\x2f\xfd", "zstd"),
    MAGIC(0, "\x50\x2a\x4d\x18", "zstd"), /* of pzstd */
    MAGIC(0, "\x04\x22\x4d\x18", "lz4"),
    MAGIC(0, "\x02\x21\x4c\x18", "lz4"), /* the legacy frame */
    MAGIC(0, "LZIP\1", "lzip"),
    MAGIC(0, "\x5d\0\0", "lzma"),
    MAGIC(0, "\x89LZO\0\r\n", "lzop"),
    MAGIC(0, "LRZI\0", "lrzip"),
    MAGIC(0, "GRZipII\0", "grzip"),
    MAGIC(0, "\x1f\x9d\x90", "compress"),
    {0}};

/* The name of the first entry in `m` that matches `head`, or NULL. */
static const char *match_magic(const struct image_magic *m, const char *head)
{
    while (m->name != NULL && memcmp(head + m->at, m->bytes, m->len) != 0)
        m++;
    return m->name;
}

static void pad_head(char out[static IMAGE_MAGIC_BYTES + 1], const void *head,
                     size_t len)
{
    memset(out, 0, IMAGE_MAGIC_BYTES + 1);
    if (len > 0)
        memcpy(out, head, (size_t)min_u64(len, IMAGE_MAGIC_BYTES));
}

/* The oldest tar format has no magic. Its checksum counts its own field as spaces. */
static bool has_tar_checksum(const char *head)
{
    const size_t at = 148, len = 8;
    unsigned long sum = 0;

    for (size_t i = 0; i < SECTOR; i++)
        sum += i >= at && i < at + len ? ' ' : (uint8_t)head[i];
    return strtoul(head + at, NULL, 8) == sum;
}

/* The magic of binary cpio has only two bytes, in either order. The length of the first name must
 * therefore match too. */
static bool is_binary_cpio(const char *head)
{
    const size_t size_at = 20, name_at = 26;
    const uint8_t *bytes = (const uint8_t *)head;
    size_t low = bytes[0] == 0x71, high = 1 - low;
    size_t name_size =
        (size_t)bytes[size_at + high] << 8 | bytes[size_at + low];

    return bytes[high] == 0x71 && bytes[low] == 0xc7 && name_size > 1 &&
           strlen(head + name_at) + 1 == name_size;
}

/* An OVA is a tar file whose first entry is an OVF descriptor. */
const char *image_archive_type(const void *head, size_t len)
{
    char padded[IMAGE_MAGIC_BYTES + 1];
    const char *name;

    pad_head(padded, head, len);
    name = match_magic(archives, padded);
    if (name == NULL && has_tar_checksum(padded))
        name = "tar";
    if (name == NULL && is_binary_cpio(padded))
        name = "cpio";
    len = strlen(padded);
    if (name != NULL && strcmp(name, "tar") == 0 && len > 4 &&
        strcasecmp(padded + len - 4, ".ovf") == 0)
        return "ova";
    return name;
}

bool image_has_disk_magic(const void *head, size_t len)
{
    char padded[IMAGE_MAGIC_BYTES + 1];

    pad_head(padded, head, len);
    return match_magic(supported, padded) != NULL ||
           match_magic(unsupported, padded) != NULL;
}

static enum err refuse_unsupported(const struct image_file *f, const char *name,
                                   struct image_format_info *out)
{
    out->is_vhd = strcmp(name, "VHD") == 0;
    err_set(f->em,
            "the format %s is not supported; convert it%s: qemu-img convert -O "
            "qcow2 OLD NEW",
            name, out->is_vhd ? " with --convert raw, or by hand" : "");
    return ERR_INVALID;
}

static enum err read_other(const struct image_file *f, const char *head,
                           struct image_format_info *out)
{
    const char *name = match_magic(unsupported, head);
    uint8_t footer[SECTOR];
    enum err e;

    if (name != NULL)
        return refuse_unsupported(f, name, out);
    if (begins_with(head, "COWD"))
        return refuse(f, vmdk_others);
    out->archive = image_archive_type(head, IMAGE_MAGIC_BYTES);
    e = check_not_descriptor(f, head);
    if (e == ERR_OK)
        e = read_iso(f, &out->format);
    if (e != ERR_OK || f->size <= sizeof footer)
        return e;
    e = read_required(f, f->size - sizeof footer, footer, sizeof footer);
    if (e == ERR_OK && begins_with(footer, "conectix"))
        return refuse_unsupported(f, "VHD", out); /* a fixed-size VHD */
    return e;
}

static enum err read_format(struct image_file *f, struct image_format_info *out)
{
    char head[IMAGE_MAGIC_BYTES + 1] = "";
    enum err e = read_padded(f, 0, head, IMAGE_MAGIC_BYTES);

    *out = (struct image_format_info){.format = IMAGE_RAW,
                                      .virtual_size = f->size};
    if (e != ERR_OK)
        return e;
    if (begins_with(head, "QFI\xfb")) {
        out->format = IMAGE_QCOW2;
        e = read_qcow2(f, &out->virtual_size);
    } else if (begins_with(head, "KDMV")) {
        out->format = IMAGE_VMDK;
        e = read_vmdk(f, &out->virtual_size);
    } else if (begins_with(head, "vhdxfile")) {
        out->format = IMAGE_VHDX;
        e = read_vhdx(f, &out->virtual_size);
    } else {
        e = read_other(f, head, out);
    }
    if (e == ERR_OK && out->virtual_size > INT64_MAX)
        e = refuse(
            f,
            "the file is damaged: the disk size that it states is too large");
    return e;
}

enum err image_format_read(image_read_fn *read, void *arg, uint64_t size,
                           struct image_format_info *out, struct errmsg *em)
{
    struct image_file f = {.read = read, .arg = arg, .size = size, .em = em};

    return read_format(&f, out);
}

enum err image_format_read_headers(image_read_fn *read, void *arg,
                                   uint64_t size, struct image_format_info *out,
                                   struct errmsg *em)
{
    struct image_file f = {
        .read = read, .arg = arg, .size = size, .skips_tables = true, .em = em};

    return read_format(&f, out);
}

bool image_has_compressed_clusters(image_read_fn *read, void *arg,
                                   uint64_t size)
{
    struct errmsg ignored = {0};
    struct image_file f = {
        .read = read, .arg = arg, .size = size, .em = &ignored};

    return read_format(&f, &(struct image_format_info){0}) == ERR_OK &&
           f.has_compressed_clusters;
}
