/* A backup of a data directory:
 *
 *     keys and settings -> the database as of now -> the files that its rows name
 *       -> was a file deleted meanwhile? then repeat, which copies only new files
 *     -> all of it is flushed -> firn.db is replaced -> unused and deleted files are removed
 *
 * Packs and files of whole blobs never change, so each can be copied at any time. Rows are read
 * from the copy of the database, so that the node's log can be restarted.
 *
 * The backup may have the last good copy of a blob. A blob's files are therefore replaced only by
 * files that are complete and have the right hash. Likewise, an intact firn.db is replaced only by an
 * intact later state of the same database. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <sqlite3.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "base/io.h"
#include "crypto/id.h"
#include "crypto/key.h"
#include "store/backup.h"
#include "store/backup_db.h"
#include "store/backup_files.h"
#include "store/backup_names.h"
#include "store/clone.h"
#include "store/data_files.h"
#include "store/db.h"
#include "store/db_check.h"
#include "store/file_hasher.h"
#include "store/files.h"
#include "store/lock.h"
#include "store/pack/pack_file.h"
#include "store/pack/record.h"

#define DB_NEW "firn.db.new"
#define DOC_KEY_PREFIX "keys/doc-"
#define AUTHOR_KEY "keys/author"
#define STEP_PAGES 1024
#define STEP_INSTRUCTIONS                                                      \
    10000 /* of SQLite, between two calls of is_stopped() */
#define BUSY_MS 10000
#define ROUNDS_MAX 20
#define SAVE_WAIT_MS 30000
#define SAVE_POLL_US 50000
#define NAME_SIZE 128
#define FOLDER_LEVELS 2 /* below the top of a backup, as in blobs/00 */
#define UID_NOBODY 65534

static bool is_dots(const char *name)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

struct backup_work {
    struct backup *b;
    struct cloner cloner;
    struct errmsg *em;
    struct stat owner;        /* for all files; see choose_owner() */
    int from, to;             /* directories */
    int from_blobs, to_blobs; /* blobs/ in them */
    sqlite3 *db;              /* the copy */
    sqlite3 *earlier_db;      /* of the earlier backup, or NULL */
    uint64_t missing;         /* rows without files */
    uint64_t missing_mark;    /* which: XOR of their first bytes */
    struct buf deleted;       /* see find_deleted(); paths, each with its NUL */
};

static bool is_stopped(void *arg)
{
    const struct backup_work *w = arg;

    return w->b->is_stopped != NULL && w->b->is_stopped();
}

static enum err failed(struct backup_work *w, const char *what,
                       const char *name)
{
    int why = errno;

    err_set(w->em, "%s %s: %s", what, name, strerror(why));
    return err_from_errno(why);
}

/* ---- the two directories ------------------------------------------------*/

static enum err open_dir(struct backup_work *w, int at, const char *name,
                         int *out)
{
    *out = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return *out >= 0 ? ERR_OK : failed(w, "open", name);
}

static enum err make_dir(struct backup_work *w, int at, const char *name)
{
    if (mkdirat(at, name, 0700) != 0)
        return errno == EEXIST ? ERR_OK : failed(w, "create", name);
    if (!clone_owner(at, name, &w->owner))
        return failed(w, "change the owner of", name);
    return ERR_OK;
}

/* May this name be in a backup? Files of an interrupted backup may, too. */
static bool is_ours(const char *name)
{
    enum data_file_kind kind = data_file_kind(name);

    return (kind != DATA_UNLISTED && kind != DATA_DISPOSABLE) ||
           is_dots(name) || strcmp(name, "lost+found") == 0 ||
           strcmp(name, DB_NEW) == 0 || strstr(name, CLONE_TEMP_SUFFIX) != NULL;
}

/* Refuse a directory with other files, and one that a node has used as its data
 * directory: its data are newer than the backup. */
static enum err check_contents(struct backup_work *w)
{
    DIR *d = files_list(w->to, ".");
    const struct dirent *ent;
    enum err e = ERR_OK;

    if (d == NULL)
        return failed(w, "list", w->b->to);
    while ((ent = io_read_folder(d, &e)) != NULL) {
        if (is_ours(ent->d_name))
            continue;
        e = ERR_INVALID;
        if (faccessat(w->to, "lock", F_OK, 0) == 0 ||
            faccessat(w->to, "reserve", F_OK, 0) == 0)
            err_set(w->em,
                    "a node has used %s as its data directory; choose another "
                    "directory",
                    w->b->to);
        else
            err_set(w->em,
                    "%s contains other files (%.80s); choose a new or empty "
                    "directory",
                    w->b->to, ent->d_name);
    }
    closedir(d);
    return e;
}

static ssize_t read_key(int dir, char out[static 128])
{
    int fd = openat(dir, "key", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    ssize_t n = fd >= 0 ? read(fd, out, 128) : -1;

    if (fd >= 0)
        close(fd);
    return n;
}

static enum err check_node(struct backup_work *w)
{
    char ours[128], theirs[128];
    ssize_t len = read_key(w->from, ours), there = read_key(w->to, theirs);
    bool is_same = there < 0 || (there == len && len > 0 &&
                                 memcmp(ours, theirs, (size_t)len) == 0);

    explicit_bzero(ours, sizeof ours);
    explicit_bzero(theirs, sizeof theirs);
    if (is_same)
        return ERR_OK;
    err_set(w->em,
            "%s holds the backup of another node; choose another directory",
            w->b->to);
    return ERR_INVALID;
}

/* A backup belongs to the owner of the data directory, unless that is `nobody`, an account that
 * unrelated services share. systemd can give it a directory that only /var/lib/private protects. */
static enum err choose_owner(struct backup_work *w)
{
    if (fstat(w->from, &w->owner) != 0)
        return failed(w, "read", w->b->from);
    if (w->owner.st_uid == UID_NOBODY) {
        w->owner.st_uid = geteuid();
        w->owner.st_gid = getegid();
    }
    return ERR_OK;
}

static enum err open_from(struct backup_work *w)
{
    enum err e = open_dir(w, AT_FDCWD, w->b->from, &w->from);

    if (e == ERR_OK)
        e = choose_owner(w);
    if (e != ERR_OK)
        return e;
    e = store_check_restore(w->from, w->em);
    if (e != ERR_OK) {
        err_wrap(w->em, "%s", w->b->from);
        return e;
    }
    if (faccessat(w->from, "firn.db", R_OK, 0) != 0) {
        e = failed(w, "read", "firn.db");
        if (e == ERR_NOT_FOUND) {
            err_set(w->em, "%s is not a data directory: it has no firn.db",
                    w->b->from);
            e = ERR_INVALID;
        }
        return e;
    }
    return open_dir(w, w->from, "blobs", &w->from_blobs);
}

/* Is `st` the node's own file at `path`, as after a hard link? */
static bool is_file_of_node(const struct backup_work *w, const char *path,
                            const struct stat *st)
{
    struct stat theirs;

    return fstatat(w->from, path, &theirs, AT_SYMLINK_NOFOLLOW) == 0 &&
           st->st_dev == theirs.st_dev && st->st_ino == theirs.st_ino;
}

/* Take the entry `name` of `at`, and all that it contains, from `nobody`. `path` is relative to the
 * backup. A directory precedes its content, so that `nobody` cannot change it meanwhile. The node's
 * own files keep their owner, because the node would lose access to them.
 *   ERR_UNSUPPORTED  the file system keeps the owner, as NFS does with root_squash */
static enum err reclaim_entry(struct backup_work *w, int at, const char *name,
                              const char *path, int levels)
{
    const struct dirent *ent;
    enum err e = ERR_OK, listed = ERR_OK;
    struct stat st;
    DIR *d;
    int fd;

    if (fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return failed(w, "read", path);
    if (st.st_uid == UID_NOBODY && !is_file_of_node(w, path, &st)) {
        if (!clone_owner(at, name, &w->owner) ||
            fstatat(at, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
            return failed(w, "change the owner of", path);
        if (st.st_uid == UID_NOBODY)
            return ERR_UNSUPPORTED;
    }
    if (!S_ISDIR(st.st_mode) || levels < 0)
        return ERR_OK;
    if (is_stopped(w))
        return ERR_CANCELLED;
    fd = openat(at, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    d = fd >= 0 ? fdopendir(fd) : NULL;
    if (d == NULL) {
        e = failed(w, "list", path);
        if (fd >= 0)
            close(fd);
        return e;
    }
    while (e == ERR_OK && (ent = io_read_folder(d, &listed)) != NULL) {
        char child[(FOLDER_LEVELS + 2) * (NAME_MAX + 1)];

        snprintf(child, sizeof child, "%s/%s", path, ent->d_name);
        if (!is_dots(ent->d_name) && strcmp(ent->d_name, "lost+found") != 0)
            e = reclaim_entry(w, fd, ent->d_name, child, levels - 1);
    }
    if (listed != ERR_OK)
        e = failed(w, "list", path);
    closedir(d);
    return e;
}

/* Backups of 0.9.0 and earlier can belong to `nobody`, and unchanged files are not copied again. */
static enum err reclaim_backup(struct backup_work *w)
{
    enum err e = geteuid() == 0
                     ? reclaim_entry(w, w->to, ".", ".", FOLDER_LEVELS)
                     : ERR_OK;

    return e == ERR_UNSUPPORTED ? ERR_OK : e;
}

static enum err open_to(struct backup_work *w)
{
    char name[3];
    enum err e = make_dir(w, AT_FDCWD, w->b->to);

    if (e == ERR_OK)
        e = open_dir(w, AT_FDCWD, w->b->to, &w->to);
    if (e == ERR_OK && flock(w->to, LOCK_EX | LOCK_NB) != 0) {
        err_set(
            w->em,
            "another backup is being written to %s, or a restore is reading it",
            w->b->to);
        return ERR_BUSY;
    }
    if (e == ERR_OK)
        e = check_contents(w);
    if (e == ERR_OK)
        e = check_node(w);
    if (e == ERR_OK)
        e = reclaim_backup(w);
    if (e == ERR_OK)
        e = make_dir(w, w->to, "blobs");
    if (e == ERR_OK)
        e = open_dir(w, w->to, "blobs", &w->to_blobs);
    for (unsigned i = 0; i < 256 && e == ERR_OK; i++) {
        snprintf(name, sizeof name, "%02x", i);
        e = make_dir(w, w->to_blobs, name);
    }
    return e;
}

/* ---- the database -------------------------------------------------------*/

static enum err db_failed(struct backup_work *w, sqlite3 *db, const char *what)
{
    return backup_db_error(db, what, w->em);
}

static enum err open_db(struct backup_work *w, const char *dir,
                        const char *name, int flags, sqlite3 **out)
{
    char path[PATH_MAX];

    if (snprintf(path, sizeof path, "%s/%s", dir, name) >= (int)sizeof path) {
        err_set(w->em, "the name of the directory is too long");
        return ERR_INVALID;
    }
    if (sqlite3_open_v2(path, out, flags | SQLITE_OPEN_NOMUTEX, NULL) !=
        SQLITE_OK)
        return *out != NULL ? db_failed(w, *out, path) : ERR_NOMEM;
    sqlite3_busy_timeout(*out, BUSY_MS);
    return ERR_OK;
}

/* The transaction keeps one state of the database while the node continues to write.
 * The copy is flushed once, with all other files. */
static enum err copy_pages(struct backup_work *w, sqlite3 *from)
{
    sqlite3_backup *copy;
    int rc = sqlite3_exec(from, "BEGIN; SELECT count(*) FROM sqlite_schema",
                          NULL, NULL, NULL);

    if (rc != SQLITE_OK)
        return db_failed(w, from, "read firn.db");
    if (sqlite3_exec(w->db, "PRAGMA synchronous = OFF", NULL, NULL, NULL) !=
        SQLITE_OK)
        return db_failed(w, w->db, "create firn.db");
    copy = sqlite3_backup_init(w->db, "main", from, "main");
    if (copy == NULL)
        return db_failed(w, w->db, "copy firn.db");
    do
        rc = sqlite3_backup_step(copy, STEP_PAGES);
    while (rc == SQLITE_OK && !is_stopped(w));
    (void)sqlite3_backup_finish(copy);
    if (rc == SQLITE_OK)
        return ERR_CANCELLED;
    return rc == SQLITE_DONE ? ERR_OK : db_failed(w, w->db, "copy firn.db");
}

/* One file without a log. It is marked as not clean, so that the saved sets of held
 * groups are not used. */
static enum err finish_db(struct backup_work *w)
{
    if (sqlite3_exec(w->db,
                     "PRAGMA journal_mode = DELETE;"
                     "REPLACE INTO meta VALUES ('clean', 0)",
                     NULL, NULL, NULL) != SQLITE_OK)
        return db_failed(w, w->db, "copy firn.db");
    return ERR_OK;
}

/* A later layout may have files that this program would omit. */
static enum err check_layout(struct backup_work *w)
{
    sqlite3_stmt *st = NULL;
    bool is_read = sqlite3_prepare_v2(w->db, "PRAGMA user_version", -1, &st,
                                      NULL) == SQLITE_OK &&
                   sqlite3_step(st) == SQLITE_ROW;
    enum err e = is_read ? ERR_OK : db_failed(w, w->db, "read firn.db");
    int layout = is_read ? sqlite3_column_int(st, 0) : 0;

    sqlite3_finalize(st);
    if (layout <= DB_LAYOUT)
        return e;
    err_set(w->em,
            "%s was written by a newer version (database layout %d); make the "
            "backup with that version",
            w->b->from, layout);
    return ERR_NEWER;
}

/* A node that crashes does not save its keys. A node that stops saves only the writes that it has
 * applied, and leaves the file raft/unsaved if its log has others. */
static bool has_unsaved_keys(const struct backup_work *w)
{
    sqlite3_stmt *st = NULL;
    bool is_open =
        sqlite3_prepare_v2(
            w->db, "SELECT 1 FROM meta WHERE name = 'clean' AND value = 0", -1,
            &st, NULL) == SQLITE_OK &&
        sqlite3_step(st) == SQLITE_ROW;

    sqlite3_finalize(st);
    return faccessat(w->from, "raft/metadata1", F_OK, 0) == 0 &&
           (is_open || faccessat(w->from, "raft/unsaved", F_OK, 0) == 0);
}

/* A node that has lost firn.db starts with an empty one, and a node can be restored from an older
 * backup. This check precedes every change. */
static enum err check_same_db(struct backup_work *w)
{
    sqlite3 *from = NULL;
    struct stat earlier;
    enum err e = open_db(w, w->b->from, "firn.db", SQLITE_OPEN_READONLY, &from);

    if (e == ERR_OK && fstatat(w->to, "firn.db", &earlier, 0) == 0 &&
        backup_db_is_rolled_back(from, w->earlier_db, earlier.st_mtim.tv_sec)) {
        err_set(w->em,
                "the node was restored to an older state than the backup in %s "
                "has; restore that backup, or move it away if you have chosen "
                "the older state",
                w->b->to);
        e = ERR_INVALID;
    }
    if (e == ERR_OK && backup_db_is_recreated(from, w->earlier_db)) {
        err_set(w->em,
                "the node has lost the firn.db that %s has, with its tags, "
                "documents and small files; restore that backup, or choose "
                "another directory",
                w->b->to);
        e = ERR_INVALID;
    }
    sqlite3_close(from);
    return e;
}

static int is_interrupted(void *arg)
{
    return is_stopped(arg);
}

static int find_fault(struct backup_work *w, sqlite3 *db,
                      char fault[static DB_FAULT_SIZE])
{
    int rc;

    sqlite3_progress_handler(db, STEP_INSTRUCTIONS, is_interrupted, w);
    rc = db_find_fault(db, fault);
    sqlite3_progress_handler(db, 0, NULL, NULL);
    return rc;
}

/* A damaged database is still better than no backup, or than another damaged one. */
static enum err verify_db(struct backup_work *w)
{
    char fault[DB_FAULT_SIZE], ignored[DB_FAULT_SIZE];
    int rc = find_fault(w, w->db, fault);

    w->b->is_db_damaged = rc == SQLITE_CORRUPT;
    if (w->b->is_db_damaged && w->earlier_db != NULL &&
        find_fault(w, w->earlier_db, ignored) == SQLITE_OK) {
        err_set(
            w->em,
            "the node's firn.db is damaged (%.80s), so %s keeps its earlier "
            "one; restore that backup, or choose another directory",
            fault, w->b->to);
        return ERR_CORRUPT;
    }
    if (is_stopped(w))
        return ERR_CANCELLED;
    if (w->b->is_db_damaged)
        return ERR_OK;
    if (rc == SQLITE_OK)
        rc = backup_db_repair_blobs(w->db, w->earlier_db, &w->b->kept);
    return rc == SQLITE_OK ? ERR_OK : db_failed(w, w->db, "check firn.db");
}

static enum err copy_db(struct backup_work *w)
{
    static const char *const left[] = {DB_NEW, DB_NEW "-journal", DB_NEW "-wal",
                                       DB_NEW "-shm"};
    sqlite3 *from = NULL;
    enum err e;

    sqlite3_close(w->db);
    w->db = NULL;
    for (size_t i = 0; i < sizeof left / sizeof *left; i++)
        (void)unlinkat(w->to, left[i], 0);
    e = open_db(w, w->b->from, "firn.db", SQLITE_OPEN_READONLY, &from);
    if (e == ERR_OK)
        e = open_db(w, w->b->to, DB_NEW,
                    SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, &w->db);
    if (e == ERR_OK && fchmodat(w->to, DB_NEW, 0600, 0) != 0)
        e = failed(w, "create", DB_NEW);
    if (e == ERR_OK)
        e = copy_pages(w, from);
    if (e == ERR_OK)
        e = check_layout(w);
    if (e == ERR_OK && !w->b->is_running && has_unsaved_keys(w))
        w->b->may_lack_writes = true;
    if (e == ERR_OK)
        e = finish_db(w);
    sqlite3_close(from);
    return e;
}

/* ---- the consistent keys ------------------------------------------------*/

/* A record of raft/state (raft/dump.h) ends with its revision, a hash and a mark. Returns false if
 * the file does not end with a record. */
static bool read_record_revision(int fd, uint64_t *out)
{
    static const uint8_t mark[8] = {'f', 'i', 'r', 'n', 'k', 'r', 0x01, 0xff};
    uint8_t bytes[sizeof *out + HASH_SIZE + sizeof mark];
    struct cursor in;

    if (lseek(fd, -(off_t)sizeof bytes, SEEK_END) < 0 ||
        read(fd, bytes, sizeof bytes) != (ssize_t)sizeof bytes ||
        memcmp(bytes + sizeof bytes - sizeof mark, mark, sizeof mark) != 0)
        return false;
    cursor_init(&in, bytes, sizeof bytes);
    return cursor_u64le(&in, out);
}

/* In the base, the revision follows a hash, a log index and a magic number. */
static bool read_base_revision(int fd, uint64_t *out)
{
    uint8_t bytes[10];
    ssize_t n = pread(fd, bytes, sizeof bytes, HASH_SIZE + 2 * sizeof *out);
    struct cursor in;

    cursor_init(&in, bytes, n > 0 ? (size_t)n : 0);
    return cursor_varint(&in, out);
}

/* The result is too low while the node appends a record, and 0 after an error. */
static uint64_t read_saved_revision(const struct backup_work *w)
{
    int fd = openat(w->from, "raft/state", O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    uint64_t revision;

    if (fd < 0)
        return 0;
    if (!read_record_revision(fd, &revision) &&
        !read_base_revision(fd, &revision))
        revision = 0;
    close(fd);
    return revision;
}

/* A backup omits the Raft log, and the node saves its keys only every few seconds. */
static enum err await_saved_keys(struct backup_work *w)
{
    uint64_t until_ms = clock_mono_ms() + SAVE_WAIT_MS;

    while (read_saved_revision(w) < w->b->revision) {
        if (is_stopped(w))
            return ERR_CANCELLED;
        if (clock_mono_ms() >= until_ms) {
            w->b->may_lack_writes = true;
            break;
        }
        usleep(SAVE_POLL_US);
    }
    return ERR_OK;
}

/* ---- small files --------------------------------------------------------*/

static enum err allow_copy(void *arg, int fd)
{
    const struct backup_work *w = arg;

    return backup_files_allow(w->to, fd, &w->owner);
}

/* With another time, clone_file() does not keep the copy. */
static bool mark_outdated(int dir, const char *name)
{
    static const struct timespec never[2];

    return utimensat(dir, name, never, AT_SYMLINK_NOFOLLOW) == 0;
}

/* A damaged copy is replaced, or the new database would record its hash. */
static enum err copy_small(struct backup_work *w, int from, int to,
                           const char *name, const char *path)
{
    enum err e = backup_files_check(w->earlier_db, w->to, w->to, path);

    if (e != ERR_OK && e != ERR_NOT_FOUND && !mark_outdated(to, name))
        return failed(w, "change the time of", path);
    if (backup_files_has_hash(w->earlier_db, path))
        w->cloner.on_copied = allow_copy;
    e = clone_file(&w->cloner, from, to, name, CLONE_CHANGING);
    w->cloner.on_copied = NULL;
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        err_set(w->em, "copy %.80s: %s", name, err_text(e));
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* `prefix` is the path of the two directories, with its slash. */
static enum err copy_listed(struct backup_work *w, int from, int to,
                            const char *prefix)
{
    DIR *d = files_list(from, ".");
    const struct dirent *ent;
    enum err e = ERR_OK, listed = ERR_OK;

    if (d == NULL)
        return failed(w, "list", w->b->from);
    while (e == ERR_OK && (ent = io_read_folder(d, &listed)) != NULL) {
        char path[NAME_SIZE + NAME_MAX + 1];
        enum data_file_kind kind;

        snprintf(path, sizeof path, "%s%s", prefix, ent->d_name);
        kind = is_dots(ent->d_name) ? DATA_DISPOSABLE : data_file_kind(path);
        if (kind == DATA_COPIED)
            e = copy_small(w, from, to, ent->d_name, path);
        else if (kind == DATA_UNLISTED)
            backup_note_omission(&w->b->unlisted, path);
    }
    if (listed != ERR_OK)
        e = failed(w, "list", w->b->from);
    closedir(d);
    return e;
}

/* Files of a folder, if there is one. */
static enum err copy_folder(struct backup_work *w, const char *name)
{
    char prefix[NAME_SIZE];
    int from = -1, to = -1;
    enum err e;

    if (faccessat(w->from, name, F_OK, 0) != 0 && errno == ENOENT)
        return ERR_OK;
    snprintf(prefix, sizeof prefix, "%s/", name);
    e = open_dir(w, w->from, name, &from);
    if (e == ERR_OK)
        e = make_dir(w, w->to, name);
    if (e == ERR_OK)
        e = open_dir(w, w->to, name, &to);
    if (e == ERR_OK)
        e = copy_listed(w, from, to, prefix);
    if (from >= 0)
        close(from);
    if (to >= 0)
        close(to);
    return e;
}

static bool is_absent(const struct backup_work *w, const char *path)
{
    return faccessat(w->from, path, F_OK, 0) != 0 && errno == ENOENT;
}

static enum err read_author(const char *dir, struct node_id *out)
{
    char path[PATH_MAX + sizeof AUTHOR_KEY];
    struct key key;
    enum err e;

    snprintf(path, sizeof path, "%s/" AUTHOR_KEY, dir);
    e = key_load(path, &key, NULL);
    if (e == ERR_OK)
        *out = key.id;
    key_wipe(&key);
    return e;
}

/* A node that has lost the key of its default author creates another one. The saved key then gets the
 * name of an additional author, under which a restored node can still use it. A file that is no
 * key is replaced. */
static enum err preserve_author(struct backup_work *w)
{
    char hex[NODE_ID_HEX_SIZE], path[sizeof AUTHOR_KEY + NODE_ID_HEX_SIZE];
    struct node_id saved, current;

    if (read_author(w->b->to, &saved) != ERR_OK || is_absent(w, AUTHOR_KEY) ||
        (read_author(w->b->from, &current) == ERR_OK &&
         node_id_equal(&saved, &current)))
        return ERR_OK;
    node_id_hex(&saved, hex);
    snprintf(path, sizeof path, AUTHOR_KEY "-%s", hex);
    return renameat(w->to, AUTHOR_KEY, w->to, path) == 0
               ? ERR_OK
               : failed(w, "rename", AUTHOR_KEY);
}

/* Called before and after the copy of the database, so that a document that is made
 * or deleted meanwhile has its key. */
static enum err copy_keys(struct backup_work *w)
{
    enum err e;

    w->b->unlisted.count = 0;
    e = copy_listed(w, w->from, w->to, "");
    for (size_t i = 0; e == ERR_OK && i < DATA_FOLDERS; i++)
        e = copy_folder(w, data_folders[i]);
    return e;
}

/* `prefix` is the path of a folder of the backup, with its slash. */
static enum err list_folder(struct backup_work *w, const char *folder,
                            const char *prefix, bool wants_absent,
                            struct buf *out)
{
    DIR *d = files_list(w->to, folder);
    const struct dirent *ent;
    enum err e = ERR_OK, listed = ERR_OK;

    if (d == NULL)
        return errno == ENOENT ? ERR_OK : failed(w, "list", w->b->to);
    while (e == ERR_OK && (ent = io_read_folder(d, &listed)) != NULL) {
        char path[NAME_SIZE + NAME_MAX + 1];

        snprintf(path, sizeof path, "%s%s", prefix, ent->d_name);
        if (data_file_kind(path) == DATA_COPIED &&
            is_absent(w, path) == wants_absent)
            e = buf_add(out, path, strlen(path) + 1);
    }
    if (listed != ERR_OK)
        e = failed(w, "list", w->b->to);
    closedir(d);
    return e;
}

/* List the small files of the backup that the node lacks, or those that it has, each with its NUL. */
static enum err list_small_files(struct backup_work *w, bool wants_absent,
                                 struct buf *out)
{
    enum err e = list_folder(w, ".", "", wants_absent, out);
    char prefix[NAME_SIZE];

    for (size_t i = 0; e == ERR_OK && i < DATA_FOLDERS; i++) {
        snprintf(prefix, sizeof prefix, "%s/", data_folders[i]);
        e = list_folder(w, data_folders[i], prefix, wants_absent, out);
    }
    return e;
}

/* List the small files of an earlier backup that the node no longer has. This precedes the copy of
 * the database, because that copy may need the key of a document that is deleted later. */
static enum err find_deleted(struct backup_work *w)
{
    return list_small_files(w, true, &w->deleted);
}

static enum err record_small_files(struct backup_work *w)
{
    struct buf paths;
    enum err e;

    buf_init(&paths, SIZE_MAX / 2);
    e = list_small_files(w, false, &paths);
    if (e == ERR_OK)
        e = backup_files_record(w->db, w->to, &paths, w->em);
    buf_clear(&paths);
    return e;
}

/* False after an error, so that an error removes no key. */
static bool lacks_document(const struct backup_work *w, const char *hex)
{
    struct node_id id;
    sqlite3_stmt *st;
    bool is_lacking;

    if (node_id_parse(hex, &id, NULL) != ERR_OK ||
        sqlite3_prepare_v2(w->db, "SELECT 1 FROM docs WHERE id = ?1", -1, &st,
                           NULL) != SQLITE_OK)
        return false;
    sqlite3_bind_blob(st, 1, id.b, sizeof id.b, SQLITE_STATIC);
    is_lacking = sqlite3_step(st) == SQLITE_DONE;
    sqlite3_finalize(st);
    return is_lacking;
}

/* Can a command have deleted this absent file? Otherwise the node has lost it. A change of
 * membership deletes or moves the files of Raft, but never their folder. */
static bool is_deleted(const struct backup_work *w, const char *path)
{
    if (fnmatch(DOC_KEY_PREFIX "*", path, 0) == 0)
        return lacks_document(w, path + strlen(DOC_KEY_PREFIX));
    if (fnmatch("raft/*", path, 0) == 0)
        return !is_absent(w, "raft");
    return strcmp(path, "cluster") == 0;
}

/* The earlier database may need these files, so it must have been replaced. Lost files are kept. */
static enum err remove_deleted(struct backup_work *w)
{
    for (size_t at = 0; at < w->deleted.len;) {
        const char *path = (const char *)w->deleted.ptr + at;

        at += strlen(path) + 1;
        if (!is_absent(w, path))
            continue;
        if (!is_deleted(w, path))
            backup_note_omission(&w->b->kept_files, path);
        else if (unlinkat(w->to, path, 0) != 0 && errno != ENOENT)
            return failed(w, "remove", path);
    }
    if (w->deleted.len > 0 && syncfs(w->to) != 0)
        return failed(w, "flush", w->b->to);
    return ERR_OK;
}

/* ---- blobs --------------------------------------------------------------*/

static uint64_t first_bytes(const struct hash *h)
{
    uint64_t v;

    memcpy(&v, h->b, sizeof v);
    return v;
}

/* A complete blob of the earlier backup. */
struct earlier_blob {
    int64_t size;     /* bytes */
    int64_t location; /* in a pack; 0: the blob has its own files */
};

/* Errors count as no row: a damaged database must not prevent the backup that replaces it. */
static bool find_earlier_blob(struct backup_work *w, const struct hash *h,
                              struct earlier_blob *out)
{
    sqlite3_stmt *st;
    bool is_found;

    if (w->earlier_db == NULL ||
        sqlite3_prepare_v2(w->earlier_db,
                           "SELECT size, content FROM blobs WHERE hash = ?1 "
                           "AND state > 0 AND ifnull(content, 0) <= 0",
                           -1, &st, NULL) != SQLITE_OK)
        return false;
    sqlite3_bind_blob(st, 1, h->b, HASH_SIZE, SQLITE_STATIC);
    is_found = sqlite3_step(st) == SQLITE_ROW;
    *out = (struct earlier_blob){.size = sqlite3_column_int64(st, 0),
                                 .location = sqlite3_column_int64(st, 1)};
    sqlite3_finalize(st);
    return is_found;
}

/* The size in bytes of a pack that the earlier backup has in full, or 0. */
static int64_t find_earlier_pack(struct backup_work *w, uint64_t id)
{
    char name[PACK_NAME_SIZE];
    struct stat file;
    sqlite3_stmt *st;
    bool is_complete;

    pack_name(id, PACK_RECORDS, name);
    if (w->earlier_db == NULL ||
        fstatat(w->to_blobs, name, &file, AT_SYMLINK_NOFOLLOW) != 0 ||
        sqlite3_prepare_v2(w->earlier_db,
                           "SELECT bytes FROM packs WHERE id = ?1", -1, &st,
                           NULL) != SQLITE_OK)
        return 0;
    db_bind_u64(st, 1, id);
    is_complete = sqlite3_step(st) == SQLITE_ROW &&
                  sqlite3_column_int64(st, 0) == file.st_size;
    sqlite3_finalize(st);
    return is_complete ? file.st_size : 0;
}

/* A hard link shares all damage with the node's file. */
static bool is_linked(struct backup_work *w, const char *name)
{
    struct stat ours, theirs;

    return fstatat(w->to_blobs, name, &ours, AT_SYMLINK_NOFOLLOW) == 0 &&
           fstatat(w->from_blobs, name, &theirs, AT_SYMLINK_NOFOLLOW) == 0 &&
           ours.st_dev == theirs.st_dev && ours.st_ino == theirs.st_ino;
}

/* Does the file `name` in `dir` have this hash? False after an error or an interrupt. */
static bool has_hash(struct backup_work *w, int dir, const char *name,
                     const struct hash *h)
{
    int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    struct file_hasher hasher = {.is_stopped = is_stopped, .arg = w};
    struct hash found;
    enum err e;

    if (fd < 0)
        return false;
    e = file_hasher_run(&hasher, fd, &found);
    close(fd);
    return e == ERR_OK && hash_equal(&found, h);
}

/* The earlier pack may have been a hard link to one that the node has since removed. A read error
 * proves nothing, and must not cost the only copy. */
static bool has_wrong_record(struct backup_work *w, const char *pack,
                             const struct hash *h,
                             const struct earlier_blob *blob)
{
    int fd = openat(w->to_blobs, pack, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    struct hash found;
    enum err e;

    if (fd < 0)
        return false;
    e = pack_hash_record(fd, blob->location, (uint64_t)blob->size, &found);
    close(fd);
    return e == ERR_MISMATCH || (e == ERR_OK && !hash_equal(&found, h));
}

/* Does the earlier backup have a complete copy, while the node does not? A complete blob without a
 * file may have been deleted just now, which copy_until_whole() finds out. */
static bool has_better_copy(struct backup_work *w, const struct hash *h,
                            bool is_whole, struct earlier_blob *out)
{
    char name[FILES_NAME_SIZE], pack[PACK_NAME_SIZE];
    struct stat ours, theirs;
    bool has_file;

    files_name(h, FILE_DATA, name);
    has_file = fstatat(w->to_blobs, name, &ours, AT_SYMLINK_NOFOLLOW) == 0;
    if (is_whole &&
        (!has_file ||
         fstatat(w->from_blobs, name, &theirs, AT_SYMLINK_NOFOLLOW) != 0 ||
         (clone_is_same(&ours, &theirs) &&
          !clone_is_unfinished(&w->cloner, &ours))))
        return false;
    if (!find_earlier_blob(w, h, out) ||
        (is_whole && has_hash(w, w->from_blobs, name, h)))
        return false;
    if (out->location == 0)
        return has_file && ours.st_size == out->size && !is_linked(w, name);
    pack_name(pack_id_of(out->location), PACK_RECORDS, pack);
    return find_earlier_pack(w, pack_id_of(out->location)) > 0 &&
           !is_linked(w, pack) && !has_wrong_record(w, pack, h, out);
}

/* State 1 makes a restored node verify the blob's files. A record of a pack is verified whenever
 * it is read. */
static enum err keep_earlier_copy(struct backup_work *w, const struct hash *h,
                                  const struct earlier_blob *blob)
{
    uint64_t pack = pack_id_of(blob->location);
    char hex[HASH_TEXT_SIZE], sql[512];
    int len;

    hash_format(h, hex);
    len = snprintf(sql, sizeof sql,
                   "UPDATE blobs SET state = %d, proven = 1, size = %" PRId64
                   ", held = %" PRId64 ", content = nullif(%" PRId64
                   ", 0) WHERE hash = x'%s';",
                   blob->location != 0 ? 2 : 1, blob->size, blob->size,
                   blob->location, hex);
    if (blob->location != 0)
        snprintf(sql + len, sizeof sql - (size_t)len,
                 "UPDATE blobs SET holes = 0 WHERE hash = x'%s';"
                 "INSERT INTO packs VALUES (%" PRIu64 ", %" PRId64 ", %" PRId64
                 ") ON CONFLICT DO UPDATE SET live = live + excluded.live",
                 hex, pack, find_earlier_pack(w, pack),
                 PACK_HEADER + blob->size);
    w->b->kept++;
    return sqlite3_exec(w->db, sql, NULL, NULL, NULL) == SQLITE_OK
               ? ERR_OK
               : db_failed(w, w->db, "write firn.db");
}

/* Hash a blob that was just copied. A damaged copy is recorded as partial, so that
 * backup_list_incomplete() names it and a restored node uses only its intact groups. */
static enum err verify_copy(struct backup_work *w, const struct hash *h)
{
    char name[FILES_NAME_SIZE];

    files_name(h, FILE_DATA, name);
    if (is_linked(w, name) || has_hash(w, w->to_blobs, name, h))
        return ERR_OK;
    /* The next backup copies and verifies the file again. */
    if (!mark_outdated(w->to_blobs, name))
        return failed(w, "change the time of", name);
    if (is_stopped(w))
        return ERR_CANCELLED;
    return backup_db_mark_damaged(w->db, h) == SQLITE_OK
               ? ERR_OK
               : db_failed(w, w->db, "write firn.db");
}

static enum err copy_blob(struct backup_work *w, const struct hash *h,
                          bool is_whole)
{
    enum clone_kind kind = is_whole ? CLONE_IMMUTABLE : CLONE_CHANGING;
    struct earlier_blob earlier;
    bool is_kept = has_better_copy(w, h, is_whole, &earlier);
    uint64_t before = w->cloner.copied_bytes;
    char name[FILES_NAME_SIZE];
    enum err e = ERR_OK;

    if (is_stopped(w))
        return ERR_CANCELLED;
    if (is_kept)
        return keep_earlier_copy(w, h, &earlier);
    for (int which = FILE_DATA; which <= FILE_TREE && e == ERR_OK; which++) {
        files_name(h, (enum file_kind)which, name);
        e = clone_file(&w->cloner, w->from_blobs, w->to_blobs, name, kind);
    }
    if (e == ERR_OK && is_whole && w->cloner.copied_bytes > before)
        return verify_copy(w, h);
    if (e == ERR_NOT_FOUND) {
        if (is_whole) {
            w->missing++;
            w->missing_mark ^= first_bytes(h);
        }
        return ERR_OK;
    }
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_set(w->em, "copy blobs/%s: %s", name, err_text(e));
    return e;
}

static enum err copy_blobs(struct backup_work *w)
{
    sqlite3_stmt *st;
    struct hash h;
    enum err e = ERR_OK;
    int rc;

    if (sqlite3_prepare_v2(w->db,
                           "SELECT hash, state > 0 FROM blobs "
                           "WHERE content IS NULL AND (size > 0 OR state = 0) "
                           "ORDER BY hash",
                           -1, &st, NULL) != SQLITE_OK)
        return db_failed(w, w->db, "read firn.db");
    while ((rc = sqlite3_step(st)) == SQLITE_ROW && e == ERR_OK) {
        if (sqlite3_column_bytes(st, 0) != HASH_SIZE)
            continue;
        memcpy(h.b, sqlite3_column_blob(st, 0), HASH_SIZE);
        e = copy_blob(w, &h, sqlite3_column_int(st, 1) != 0);
    }
    if (e == ERR_OK && rc != SQLITE_DONE)
        e = db_failed(w, w->db, "read firn.db");
    sqlite3_finalize(st);
    return e;
}

/* ---- packs --------------------------------------------------------------*/

/* The id of each pack that has blobs, and their number. */
#define USED_PACKS                                                             \
    "SELECT -content / ?1, count(*) FROM blobs WHERE content < 0 GROUP BY 1"

static enum err copy_pack(struct backup_work *w, uint64_t id, uint64_t blobs)
{
    char name[PACK_NAME_SIZE];
    enum err e = make_dir(w, w->to_blobs, PACK_DIR);

    if (e != ERR_OK)
        return e;
    pack_name(id, PACK_RECORDS, name);
    /* A pack never changes, so a difference from the earlier copy is damage. */
    if (find_earlier_pack(w, id) > 0 &&
        faccessat(w->from_blobs, name, F_OK, 0) == 0)
        return ERR_OK;
    e = clone_file(&w->cloner, w->from_blobs, w->to_blobs, name,
                   CLONE_IMMUTABLE);
    if (e == ERR_NOT_FOUND) {
        w->missing += blobs;
        w->missing_mark ^= id;
        return ERR_OK;
    }
    if (e != ERR_OK && e != ERR_CANCELLED)
        err_set(w->em, "copy blobs/%s: %s", name, err_text(e));
    return e;
}

static enum err copy_packs(struct backup_work *w)
{
    sqlite3_stmt *st;
    enum err e = ERR_OK;
    int rc;

    if (sqlite3_prepare_v2(w->db, USED_PACKS, -1, &st, NULL) != SQLITE_OK)
        return db_failed(w, w->db, "read firn.db");
    db_bind_u64(st, 1, PACK_MAX_BYTES);
    while ((rc = sqlite3_step(st)) == SQLITE_ROW && e == ERR_OK)
        e = is_stopped(w)
                ? ERR_CANCELLED
                : copy_pack(w, db_column_u64(st, 0), db_column_u64(st, 1));
    if (e == ERR_OK && rc != SQLITE_DONE)
        e = db_failed(w, w->db, "read firn.db");
    sqlite3_finalize(st);
    return e;
}

/* Repeat until all files of the copied database are there. Blobs that are missing
 * twice were not deleted meanwhile: the node has lost them. */
static enum err copy_until_whole(struct backup_work *w)
{
    uint64_t before = 0;
    enum err e = ERR_OK;

    for (int round = 0; round < ROUNDS_MAX && e == ERR_OK; round++) {
        e = copy_keys(w);
        if (e == ERR_OK)
            e = copy_db(w);
        if (e == ERR_OK)
            e = copy_keys(w);
        w->missing = w->missing_mark = w->b->kept = 0;
        /* Packs come first, because the node rewrites them after deletions. */
        if (e == ERR_OK)
            e = copy_packs(w);
        if (e == ERR_OK)
            e = copy_blobs(w);
        if (e == ERR_OK && (w->missing == 0 || w->missing_mark == before)) {
            w->b->lost = w->missing;
            return ERR_OK;
        }
        before = w->missing_mark;
    }
    if (e == ERR_OK) {
        err_set(w->em, "blobs are deleted faster than they can be copied; try "
                       "again later");
        e = ERR_BUSY;
    }
    return e;
}

/* ---- finishing ------------------------------------------------------------*/

static enum err summarize(struct backup_work *w)
{
    struct backup *b = w->b;
    int rc = backup_db_count_blobs(w->db, &b->blobs, &b->bytes);

    if (rc == SQLITE_OK)
        rc = backup_list_incomplete(w->db, w->to_blobs, &b->incomplete);
    b->copied_bytes = w->cloner.copied_bytes;
    return rc == SQLITE_OK ? ERR_OK : db_failed(w, w->db, "read firn.db");
}

static enum err replace_db(struct backup_work *w)
{
    /* These exist if an earlier backup was opened with sqlite3. */
    (void)unlinkat(w->to, "firn.db-wal", 0);
    (void)unlinkat(w->to, "firn.db-shm", 0);
    if (!clone_owner(w->to, DB_NEW, &w->owner))
        return failed(w, "change the owner of", DB_NEW);
    if (syncfs(w->to) != 0)
        return failed(w, "flush", w->b->to);
    if (renameat(w->to, DB_NEW, w->to, "firn.db") != 0)
        return failed(w, "create", "firn.db");
    if (fsync(w->to) != 0)
        return failed(w, "flush", w->b->to);
    (void)unlinkat(w->to, BACKUP_PENDING_HASHES, 0);
    return ERR_OK;
}

static bool is_named(sqlite3_stmt *st, const char *name)
{
    enum file_kind kind;
    struct hash h;
    bool found;

    if (!files_parse(name, &h, &kind))
        return false;
    sqlite3_bind_blob(st, 1, h.b, HASH_SIZE, SQLITE_STATIC);
    /* An error deletes nothing. */
    found = sqlite3_step(st) != SQLITE_DONE;
    sqlite3_reset(st);
    return found;
}

static bool is_used_pack(sqlite3_stmt *st, const char *name)
{
    enum pack_file_kind kind;
    uint64_t id;
    bool found;

    if (!pack_name_parse(name, &id, &kind) || kind != PACK_RECORDS)
        return false;
    sqlite3_bind_int64(st, 1, pack_location(id, PACK_MAX_BYTES - 1));
    sqlite3_bind_int64(st, 2, pack_location(id, 0));
    found = sqlite3_step(st) != SQLITE_DONE;
    sqlite3_reset(st);
    return found;
}

static void clean_dir(int at, const char *name, sqlite3_stmt *st,
                      bool (*is_used)(sqlite3_stmt *st, const char *name))
{
    DIR *d = files_list(at, name);
    const struct dirent *ent;

    if (d == NULL)
        return;
    while ((ent = readdir(d)) != NULL) {
        if (ent->d_name[0] != '.' && !is_used(st, ent->d_name))
            (void)unlinkat(dirfd(d), ent->d_name, 0);
    }
    closedir(d);
}

/* Remove the files of blobs that were deleted since an earlier backup. */
static void clean_blobs(struct backup_work *w)
{
    sqlite3_stmt *st;
    char name[3];

    if (sqlite3_prepare_v2(w->db,
                           "SELECT 1 FROM blobs WHERE hash = ?1 "
                           "AND content IS NULL",
                           -1, &st, NULL) != SQLITE_OK)
        return;
    for (unsigned i = 0; i < 256 && !is_stopped(w); i++) {
        snprintf(name, sizeof name, "%02x", i);
        clean_dir(w->to_blobs, name, st, is_named);
    }
    sqlite3_finalize(st);
}

static void clean_packs(struct backup_work *w)
{
    sqlite3_stmt *st;

    if (sqlite3_prepare_v2(w->db,
                           "SELECT 1 FROM blobs WHERE content < 0 "
                           "AND content BETWEEN ?1 AND ?2",
                           -1, &st, NULL) != SQLITE_OK)
        return;
    clean_dir(w->to_blobs, PACK_DIR, st, is_used_pack);
    sqlite3_finalize(st);
}

enum err backup_make(struct backup *b, struct errmsg *em)
{
    struct backup_work w = {
        .b = b,
        .cloner = {.is_stopped = is_stopped, .arg = &w, .owner = &w.owner},
        .em = em,
        .from = -1,
        .to = -1,
        .from_blobs = -1,
        .to_blobs = -1};
    const int *const fds[] = {&w.from, &w.to, &w.from_blobs, &w.to_blobs};
    enum err e = open_from(&w);

    buf_init(&w.deleted, SIZE_MAX / 2);
    if (e == ERR_OK)
        e = open_to(&w);
    if (e == ERR_OK) {
        /* A first backup has none. */
        if (open_db(&w, b->to, "firn.db", SQLITE_OPEN_READONLY,
                    &w.earlier_db) != ERR_OK) {
            sqlite3_close(w.earlier_db);
            w.earlier_db = NULL;
            err_set(em, "%s", "");
        }
        e = check_same_db(&w);
    }
    if (e == ERR_OK)
        e = await_saved_keys(&w);
    if (e == ERR_OK)
        e = preserve_author(&w);
    if (e == ERR_OK)
        e = find_deleted(&w);
    if (e == ERR_OK) {
        clone_find_unfinished(&w.cloner, w.to);
        e = copy_until_whole(&w);
    }
    if (e == ERR_OK)
        e = verify_db(&w);
    sqlite3_close(w.earlier_db);
    if (e == ERR_OK && !b->is_db_damaged)
        e = record_small_files(&w);
    if (e == ERR_OK)
        e = summarize(&w);
    if (e == ERR_OK)
        e = replace_db(&w);
    if (e == ERR_OK)
        e = remove_deleted(&w);
    if (e == ERR_OK) {
        clean_packs(&w);
        clean_blobs(&w);
    }
    sqlite3_close(w.db);
    buf_clear(&w.deleted);
    if (e != ERR_OK && w.to >= 0)
        (void)unlinkat(w.to, DB_NEW, 0);
    for (size_t i = 0; i < sizeof fds / sizeof *fds; i++) {
        if (*fds[i] >= 0)
            close(*fds[i]);
    }
    return e;
}
