#include "store/backup_names.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/text.h"
#include "formats/collection.h"
#include "store/db.h"
#include "store/files.h"
#include "store/pack/pack_file.h"
#include "store/pack/record.h"

#define NAME_SIZE 256
#define LIST_BYTES_MAX ((size_t)64 << 20) /* of a folder's hashes or names */

void backup_note_omission(struct backup_omissions *o, const char *name)
{
    if (o->count < BACKUP_NAMED_MAX)
        utf8_copy_text(o->names[o->count], sizeof *o->names, name,
                       strlen(name));
    o->count++;
}

/* Returns the statement on its first row, which the caller finalizes, or NULL. `h` is the parameter.
 * An error only costs a name, and old layouts lack some of the tables. */
static sqlite3_stmt *find_row(sqlite3 *db, const char *sql,
                              const struct hash *h)
{
    sqlite3_stmt *st = NULL;

    if (sqlite3_prepare_v2(db, sql, -1, &st, NULL) == SQLITE_OK &&
        sqlite3_bind_blob(st, 1, h->b, HASH_SIZE, SQLITE_TRANSIENT) ==
            SQLITE_OK &&
        sqlite3_step(st) == SQLITE_ROW)
        return st;
    sqlite3_finalize(st);
    return NULL;
}

static bool find_text(sqlite3 *db, const char *sql, const struct hash *h,
                      char out[static NAME_SIZE])
{
    sqlite3_stmt *st = find_row(db, sql, h);
    const unsigned char *text = st != NULL ? sqlite3_column_text(st, 0) : NULL;
    bool is_found = text != NULL;

    if (is_found)
        snprintf(out, NAME_SIZE, "%s", (const char *)text);
    sqlite3_finalize(st);
    return is_found;
}

/* Without a file, a name or a tag, `out` is the hash, and the result is false. */
static bool find_own_name(sqlite3 *db, const struct hash *h,
                          char out[static NAME_SIZE])
{
    hash_format(h, out);
    return find_text(db, "SELECT min(name) FROM file_rows WHERE hash = ?1", h,
                     out) ||
           find_text(db,
                     "SELECT name FROM names WHERE hash = ?1 "
                     "ORDER BY added_ms DESC",
                     h, out) ||
           find_text(db, "SELECT min(name) FROM tags WHERE hash = ?1", h, out);
}

/* ---- the files of folders -------------------------------------------------*/

/* `location` is that of a record in a pack, or 0 if the blob has its own file. */
static bool read_stored(int blobs, const struct hash *h, int64_t location,
                        size_t size, struct buf *out)
{
    char name[FILES_NAME_SIZE];
    size_t offset = location < 0 ? pack_offset_of(location) + PACK_HEADER : 0;
    bool is_read;
    int fd;

    if (location < 0)
        pack_name(pack_id_of(location), PACK_RECORDS, name);
    else
        files_name(h, FILE_DATA, name);
    fd = openat(blobs, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0)
        return false;
    is_read = buf_reserve(out, size) == ERR_OK &&
              pread(fd, out->ptr, size, (off_t)offset) == (ssize_t)size;
    out->len = is_read ? size : 0;
    close(fd);
    return is_read;
}

/* Read and verify a blob into the empty `out`. */
static bool read_blob(sqlite3 *db, int blobs, const struct hash *h,
                      struct buf *out)
{
    sqlite3_stmt *st = find_row(
        db,
        "SELECT size, ifnull(content, 0), bytes FROM blobs LEFT JOIN content c "
        "ON c.id = content WHERE hash = ?1 AND state > 0 AND size > 0",
        h);
    struct hash found;
    int64_t content;
    bool is_read;

    if (st == NULL)
        return false;
    content = sqlite3_column_int64(st, 1);
    if (content > 0) {
        const void *bytes = sqlite3_column_blob(st, 2);

        is_read =
            bytes != NULL &&
            buf_add(out, bytes, (size_t)sqlite3_column_bytes(st, 2)) == ERR_OK;
    } else {
        is_read = read_stored(blobs, h, content, db_column_u64(st, 0), out);
    }
    sqlite3_finalize(st);
    if (is_read)
        hash_bytes(out->ptr, out->len, &found);
    return is_read && hash_equal(&found, h);
}

/* The paths in a folder usually begin with its name. */
static void format_path(const char *folder, struct slice path,
                        char out[static NAME_SIZE])
{
    bool has_folder = slice_equal(manifest_top(&path), slice_of_string(folder));

    snprintf(out, NAME_SIZE, "%.*s%s%.100s", (int)path.len,
             (const char *)path.ptr, has_folder ? "" : " in ",
             has_folder ? "" : folder);
}

/* `hashes` is the hash sequence of `folder`, and `names` its first child. */
static bool search_folder(const char *folder, const struct buf *hashes,
                          const struct buf *names, const struct hash *file,
                          char out[static NAME_SIZE])
{
    size_t i = 0;
    struct collection c;
    bool is_found;

    if (collection_parse(names->ptr, names->len, hashes->len / HASH_SIZE, &c) !=
        ERR_OK)
        return false;
    while (i < c.files &&
           memcmp(hashes->ptr + (i + 1) * HASH_SIZE, file->b, HASH_SIZE) != 0)
        i++;
    is_found = i < c.files;
    if (is_found)
        format_path(folder, c.names[i], out);
    collection_clear(&c);
    return is_found;
}

static bool find_folder(sqlite3 *db, const struct hash *file, struct hash *out)
{
    sqlite3_stmt *st =
        find_row(db,
                 "SELECT parent FROM children WHERE child = ?1 "
                 "ORDER BY parent NOT IN (SELECT hash FROM names)",
                 file);
    bool is_found = st != NULL && db_column_hash(st, 0, out) == ERR_OK;

    sqlite3_finalize(st);
    return is_found;
}

static bool find_path(sqlite3 *db, int blobs, const struct hash *file,
                      char out[static NAME_SIZE])
{
    char name[NAME_SIZE];
    struct hash folder, first;
    struct buf hashes, names;
    bool is_found;

    buf_init(&hashes, LIST_BYTES_MAX);
    buf_init(&names, LIST_BYTES_MAX);
    is_found = find_folder(db, file, &folder) &&
               read_blob(db, blobs, &folder, &hashes) &&
               hashes.len >= HASH_SIZE;
    if (is_found) {
        memcpy(first.b, hashes.ptr, HASH_SIZE);
        (void)find_own_name(db, &folder, name);
        is_found = read_blob(db, blobs, &first, &names) &&
                   search_folder(name, &hashes, &names, file, out);
    }
    buf_clear(&hashes);
    buf_clear(&names);
    return is_found;
}

/* ---- blobs ----------------------------------------------------------------*/

void backup_note_blob(struct backup_omissions *o, sqlite3 *db, int blobs,
                      const struct hash *h)
{
    char name[NAME_SIZE] = "";

    if (o->count < BACKUP_NAMED_MAX && !find_own_name(db, h, name) &&
        !find_path(db, blobs, h, name))
        hash_format(h, name);
    backup_note_omission(o, name);
}

/* The partial blobs that the node keeps. A blob counts if it is damaged, or if it was requested
 * for itself (owner 0) and no transfer is fetching it. Disks that are read on demand are partial by
 * design, and cached files (owner 3) are not kept. */
#define INCOMPLETE_BLOBS                                                       \
    "SELECT hash FROM blobs b WHERE state = 0 AND "                            \
    "owner <> 3 AND (EXISTS (SELECT 1 FROM meta WHERE name = 'damaged:' || "   \
    "lower(hex(b.hash))) OR (owner = 0 AND lower(hex(hash)) NOT IN "           \
    "(SELECT hash FROM transfers WHERE ended_ms = 0))) ORDER BY hash"

int backup_list_incomplete(sqlite3 *db, int blobs, struct backup_omissions *out)
{
    sqlite3_stmt *st;
    struct hash h;
    int rc = sqlite3_prepare_v2(db, INCOMPLETE_BLOBS, -1, &st, NULL);

    if (rc != SQLITE_OK)
        return rc;
    while (sqlite3_step(st) == SQLITE_ROW)
        if (db_column_hash(st, 0, &h) == ERR_OK)
            backup_note_blob(out, db, blobs, &h);
    return sqlite3_finalize(st);
}
