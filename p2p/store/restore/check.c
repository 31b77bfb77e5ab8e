/* Verifying RESTORE_COPY. The copy is checked instead of the backup, because SQLite must be able to
 * write beside a database that has a log.
 *
 * Hash trees are not checked, because a node rebuilds them from the content. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/io.h"
#include "base/minmax.h"
#include "crypto/key.h"
#include "store/backup_db.h"
#include "store/backup_files.h"
#include "store/backup_names.h"
#include "store/data_files.h"
#include "store/db.h"
#include "store/db_check.h"
#include "store/file_hasher.h"
#include "store/files.h"
#include "store/lock.h"
#include "store/pack/pack_file.h"
#include "store/restore/restore_int.h"
#include "store/store.h"

#define NAME_SIZE (NAME_MAX + 16) /* of a small file, with its folder */
#define PATH_SIZE (PATH_MAX + sizeof RESTORE_COPY + NAME_SIZE)
#define STEP_INSTRUCTIONS                                                      \
    10000 /* of SQLite, between two calls of is_stopped() */
/* A crash can truncate the last line of a longer state file; see appends_from in statefile.h. */
#define STATE_CHECKED_BYTES (64u << 10)

static void format_path(const struct restore_work *w, const char *name,
                        char out[static PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s/" RESTORE_COPY "/%s", w->target.path, name);
}

/* ---- small files ----------------------------------------------------------*/

/* The record of the small files is outdated once a node has run on the source. A node leaves its lock
 * and its reserve; the former data of an earlier restore has only the reserve. */
static bool has_record(const struct restore_work *w)
{
    return w->from_lock < 0 && faccessat(w->from, "reserve", F_OK, 0) != 0;
}

static enum err check_hash(const struct restore_work *w, const char *name)
{
    return has_record(w) ? backup_files_check(w->db, w->from, w->copy, name)
                         : ERR_OK;
}

/* Without a recorded hash, only gross damage is found, such as truncation or zeros. */
static enum err check_state_file(const struct restore_work *w, const char *name)
{
    int fd = openat(w->copy, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    char text[STATE_CHECKED_BYTES];
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text) : -1;
    enum err e = n >= 0 ? ERR_OK : err_from_errno(errno);
    size_t len = n > 0 ? (size_t)n : 0;

    if (fd >= 0)
        close(fd);
    if (e == ERR_OK &&
        (len < strlen("firn") || memcmp(text, "firn", strlen("firn")) != 0 ||
         memchr(text, '\0', len) != NULL ||
         (len < sizeof text && text[len - 1] != '\n')))
        e = ERR_MISMATCH;
    explicit_bzero(text, len);
    return e;
}

static enum err read_key(const struct restore_work *w, const char *name,
                         struct node_id *out)
{
    char path[PATH_SIZE];
    struct key key;
    enum err e;

    format_path(w, name, path);
    e = key_load(path, &key, NULL);
    if (e == ERR_OK)
        *out = key.id;
    key_wipe(&key);
    return e == ERR_PARSE || e == ERR_INVALID ? ERR_MISMATCH : e;
}

static enum err check_format(const struct restore_work *w, const char *name)
{
    char path[PATH_SIZE];
    struct node_id id;

    format_path(w, name, path);
    switch (data_file_format(name)) {
    case FORMAT_STATE:
        return check_state_file(w, name);
    case FORMAT_KEY:
        return read_key(w, name, &id);
    case FORMAT_DUMP:
        return w->r->check_dump(path);
    case FORMAT_OTHER:
        break;
    }
    return ERR_OK;
}

static enum err check_small_file(struct restore_work *w, const char *name)
{
    enum err e = check_hash(w, name);

    if (e == ERR_OK)
        e = check_format(w, name);
    if (e == ERR_MISMATCH)
        backup_note_omission(&w->r->damaged, name);
    else if (e != ERR_OK)
        err_set(w->em, "check %s: %s", name, err_text(e));
    return e == ERR_MISMATCH ? ERR_OK : e;
}

/* `prefix` is the path of a folder with its slash, or "". */
static enum err check_small_files(struct restore_work *w, const char *prefix)
{
    char name[NAME_SIZE];
    const struct dirent *ent;
    enum err e = ERR_OK, listed = ERR_OK;
    DIR *d;

    snprintf(name, sizeof name, "%s.", prefix); /* follows a volume's link */
    d = files_list(w->copy, name);
    if (d == NULL)
        return errno == ENOENT ? ERR_OK
                               : restore_failed(w->em, "list", RESTORE_COPY);
    while (e == ERR_OK && (ent = io_read_folder(d, &listed)) != NULL) {
        snprintf(name, sizeof name, "%s%s", prefix, ent->d_name);
        e = check_small_file(w, name);
    }
    if (listed != ERR_OK)
        e = restore_failed(w->em, "list", RESTORE_COPY);
    closedir(d);
    return e;
}

/* Any bytes make a key, so a changed one would give another node. */
static enum err check_identity(struct restore_work *w)
{
    if (read_key(w, "key", &w->r->id) == ERR_OK &&
        check_hash(w, "key") == ERR_OK)
        return ERR_OK;
    err_set(
        w->em,
        "%s is damaged: the node's identity, the file key, has changed or is "
        "unreadable; use another backup",
        w->r->from);
    return ERR_MISMATCH;
}

/* ---- the database ---------------------------------------------------------*/

static enum err db_failed(struct restore_work *w)
{
    enum err e = backup_db_error(w->db, "check firn.db", w->em);

    if (w->r->is_stopped())
        return ERR_CANCELLED;
    if (e != ERR_CORRUPT && sqlite3_errcode(w->db) != SQLITE_ERROR)
        return e;
    err_set(w->em,
            "%s is damaged: firn.db cannot be read (%.80s); use another backup",
            w->r->from, sqlite3_errmsg(w->db));
    return ERR_MISMATCH;
}

static enum err check_layout(struct restore_work *w)
{
    sqlite3_stmt *st = NULL;
    bool is_read = sqlite3_prepare_v2(w->db, "PRAGMA user_version", -1, &st,
                                      NULL) == SQLITE_OK &&
                   sqlite3_step(st) == SQLITE_ROW;
    enum err e = is_read ? ERR_OK : db_failed(w);
    int layout = is_read ? sqlite3_column_int(st, 0) : 0;

    sqlite3_finalize(st);
    if (e != ERR_OK || (layout > 0 && layout <= DB_LAYOUT))
        return e;
    if (layout <= 0) {
        err_set(w->em, "%s is damaged: firn.db is empty; use another backup",
                w->r->from);
        return ERR_MISMATCH;
    }
    err_set(w->em,
            "%s was written by a newer version (database layout %d); restore "
            "it with that version",
            w->r->from, layout);
    return ERR_NEWER;
}

static int is_interrupted(void *arg)
{
    const struct restore_work *w = arg;

    return w->r->is_stopped();
}

static enum err check_db(struct restore_work *w)
{
    char path[PATH_SIZE], fault[DB_FAULT_SIZE];
    enum err e;
    int rc;

    format_path(w, "firn.db", path);
    if (sqlite3_open_v2(path, &w->db,
                        SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX,
                        NULL) != SQLITE_OK)
        return w->db != NULL ? db_failed(w) : ERR_NOMEM;
    sqlite3_progress_handler(w->db, STEP_INSTRUCTIONS, is_interrupted, w);
    e = check_layout(w);
    if (e != ERR_OK)
        return e;
    rc = db_find_fault(w->db, fault);
    if (rc == SQLITE_CORRUPT)
        backup_note_omission(&w->r->damaged, "firn.db");
    if (rc == SQLITE_OK && has_record(w))
        rc = backup_files_list_missing(w->db, w->copy, &w->r->damaged);
    if (rc == SQLITE_OK)
        rc = backup_db_note_restore(w->db, (int64_t)(w->r->backup_ms / 1000));
    return rc == SQLITE_OK || rc == SQLITE_CORRUPT ? ERR_OK : db_failed(w);
}

enum err restore_check_state(struct restore_work *w)
{
    enum err e = check_db(w);

    if (e == ERR_OK)
        e = check_identity(w);
    if (e == ERR_OK)
        e = check_small_files(w, "");
    for (size_t i = 0; e == ERR_OK && i < DATA_FOLDERS; i++) {
        char prefix[16];

        snprintf(prefix, sizeof prefix, "%s/", data_folders[i]);
        e = check_small_files(w, prefix);
    }
    if (e == ERR_OK) {
        int rc = backup_files_forget(w->db);

        if (rc != SQLITE_OK && rc != SQLITE_CORRUPT)
            e = db_failed(w);
    }
    w->r->is_member = faccessat(w->copy, "cluster", F_OK, 0) == 0;
    return e;
}

/* ---- blobs ----------------------------------------------------------------*/

struct verifier {
    struct restore_work *w;
    int blobs;
    struct file_hasher hasher;
    struct buf marked; /* hashes of the damaged blobs outside packs */
};

static bool report_and_poll(void *arg)
{
    const struct verifier *v = arg;
    const struct restore *r = v->w->r;

    r->on_progress(r->arg, RESTORE_VERIFYING,
                   min_u64(v->hasher.read_bytes, v->w->blob_bytes),
                   v->w->blob_bytes);
    return r->is_stopped();
}

/* The next three functions return ERR_MISMATCH for missing content. */
static enum err open_blob_file(const struct verifier *v, const char *name,
                               int *fd)
{
    *fd = openat(v->blobs, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (*fd >= 0)
        return ERR_OK;
    return errno == ENOENT ? ERR_MISMATCH : err_from_errno(errno);
}

static enum err hash_file(struct verifier *v, const struct hash *h,
                          uint64_t size, struct hash *out)
{
    char name[FILES_NAME_SIZE];
    struct stat st;
    enum err e;
    int fd;

    files_name(h, FILE_DATA, name);
    e = open_blob_file(v, name, &fd);
    if (e != ERR_OK)
        return e;
    e = fstat(fd, &st) == 0 && (uint64_t)st.st_size != size
            ? ERR_MISMATCH
            : file_hasher_run(&v->hasher, fd, out);
    close(fd);
    return e;
}

static enum err hash_record(struct verifier *v, int64_t location, uint64_t size,
                            struct hash *out)
{
    char name[PACK_NAME_SIZE];
    enum err e;
    int fd;

    pack_name(pack_id_of(location), PACK_RECORDS, name);
    e = open_blob_file(v, name, &fd);
    if (e != ERR_OK)
        return e;
    e = pack_hash_record(fd, location, size, out);
    close(fd);
    if (e == ERR_OK)
        v->hasher.read_bytes += size;
    return e;
}

#define COMPLETE_BLOBS                                                         \
    "SELECT hash, size, ifnull(content, 0), bytes FROM blobs LEFT JOIN "       \
    "content c ON c.id = content WHERE state > 0 AND size > 0"

/* `row` has the columns of COMPLETE_BLOBS. */
static enum err verify_blob(struct verifier *v, sqlite3_stmt *row)
{
    uint64_t size = db_column_u64(row, 1);
    int64_t content = sqlite3_column_int64(row, 2);
    const void *bytes = sqlite3_column_blob(row, 3);
    struct hash h, found;
    enum err e = ERR_OK;

    if (db_column_hash(row, 0, &h) != ERR_OK)
        return ERR_OK;
    if (content > 0)
        hash_bytes(bytes != NULL ? bytes : "",
                   (size_t)sqlite3_column_bytes(row, 3), &found);
    else if (content < 0 && content != INT64_MIN)
        e = hash_record(v, content, size, &found);
    else
        e = hash_file(v, &h, size, &found);
    if (e == ERR_OK && hash_equal(&found, &h))
        return ERR_OK;
    if (e != ERR_OK && e != ERR_MISMATCH) {
        err_set(v->w->em, "verify the copied blobs: %s", err_text(e));
        return e;
    }
    backup_note_blob(&v->w->r->damaged, v->w->db, v->blobs, &h);
    /* A node verifies a record of a pack whenever it reads it. */
    return content >= 0 ? buf_add(&v->marked, &h, sizeof h) : ERR_OK;
}

static enum err verify_blobs(struct verifier *v)
{
    sqlite3_stmt *st;
    enum err e = ERR_OK;
    int rc = sqlite3_prepare_v2(v->w->db, COMPLETE_BLOBS, -1, &st, NULL);

    if (rc != SQLITE_OK)
        return db_failed(v->w);
    while (e == ERR_OK && (rc = sqlite3_step(st)) == SQLITE_ROW)
        e = report_and_poll(v) ? ERR_CANCELLED : verify_blob(v, st);
    if (e == ERR_OK && rc != SQLITE_DONE)
        e = db_failed(v->w);
    sqlite3_finalize(st);
    return e;
}

/* The node then uses the intact groups of these blobs, and fetches the others. */
static enum err mark_damaged(const struct verifier *v)
{
    int rc =
        sqlite3_exec(v->w->db, "BEGIN; REPLACE INTO meta VALUES ('clean', 0)",
                     NULL, NULL, NULL);
    struct hash h;

    for (size_t at = 0; rc == SQLITE_OK && at < v->marked.len; at += sizeof h) {
        memcpy(&h, v->marked.ptr + at, sizeof h);
        rc = backup_db_mark_damaged(v->w->db, &h);
    }
    if (rc == SQLITE_OK)
        rc = sqlite3_exec(v->w->db, "COMMIT", NULL, NULL, NULL);
    return rc == SQLITE_OK ? ERR_OK : db_failed(v->w);
}

enum err restore_check_blobs(struct restore_work *w)
{
    struct verifier v = {.w = w,
                         .blobs = -1,
                         .hasher = {.is_stopped = report_and_poll, .arg = &v}};
    struct restore *r = w->r;
    enum err e = restore_open_folder(w->copy, "blobs", &v.blobs, w->em);

    buf_init(&v.marked, SIZE_MAX / 2);
    if (e == ERR_OK &&
        backup_list_incomplete(w->db, v.blobs, &r->incomplete) != SQLITE_OK)
        e = db_failed(w);
    if (e == ERR_OK)
        e = verify_blobs(&v);
    if (e == ERR_OK && v.marked.len > 0 && r->accepts_damage)
        e = mark_damaged(&v);
    if (e == ERR_OK &&
        backup_db_count_blobs(w->db, &r->blobs, &r->bytes) != SQLITE_OK)
        e = db_failed(w);
    buf_clear(&v.marked);
    if (v.blobs >= 0)
        close(v.blobs);
    return e;
}
