#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/holes.h"
#include "base/io.h"
#include "base/log.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "store/blob_int.h"
#include "store/db_check.h"
#include "store/pack/pack_file.h"
#include "store/pack/recover.h"
#include "store/store_int.h"
#include "store/sweep.h"

/* The check of files and rows after the start, and blobs whose row is lost.
 *
 *     for each of the 256 directories: compare its files with the rows that name them
 *       a file without a row -> adopt_files()
 *       a row without a file -> open the blob, which finds the damage
 *     for each blob whose held groups are not known: open it, which scans it
 *
 *     adopt_files(): enter the gate -> no row, no handle -> open the files as those of
 *       an unsure blob -> scan; if groups are missing, maybe only the tree is damaged
 *       -> flush -> row
 *
 * An add renames its files before its row is committed, so a file without a row may
 * be a new blob: adopt_files() looks for the row again within the gate.
 *
 * An adopted partial blob gets no set of held groups: it is scanned when it is next
 * opened, as after a crash. An adopted blob does not belong to documents (ROW_ASKED):
 * its owner is lost with the row, and keeping a blob too many does less harm than
 * deleting one that is needed. */
#define FANS 256
#define UNSURE_PAGE 64
#define ADOPTED_AT_ONCE 4 /* so that they share commits */

enum adoption {
    ADOPT_NONE,   /* no content, or a row that names it, or an error */
    ADOPT_WHOLE,  /* the blob is complete */
    ADOPT_PART,   /* some groups are valid: the blob is partial */
    ADOPT_DAMAGED /* no group is valid: the files are left alone */
};

struct hashes {
    struct hash *at;
    size_t len, cap;
};

struct sweep {
    struct job job;
    int fan;               /* directory being looked at; FANS: scanning */
    struct hashes data;    /* blobs with a file of this kind in it */
    struct hashes trees;   /* the same */
    struct hashes orphans; /* of all these: without a row */
    struct hashes to_open; /* rows without a file, or unsure ones */
    size_t at;             /* in orphans, then in to_open */
    size_t running;        /* orphans being looked at */
    bool is_starting;      /* more of them: one can end from within the call */
    struct hash last;      /* unsure blob found last */
    bool has_last;
    uint64_t found[ADOPT_DAMAGED + 1]; /* blobs, by enum adoption */
    uint64_t found_bytes;              /* of whole ones */
};

static void continue_sweep(struct sweep *sw);

static struct sweep *to_sweep(struct job *j)
{
    return LIST_ENTRY(j, struct sweep, job);
}

static enum err hashes_add(struct hashes *hs, const struct hash *h)
{
    enum err e = ARRAY_GROW(hs->at, hs->len, hs->cap);

    if (e == ERR_OK)
        hs->at[hs->len++] = *h;
    return e;
}

static void hashes_sort(struct hashes *hs)
{
    if (hs->len > 0)
        qsort(hs->at, hs->len, sizeof *hs->at, hash_order);
}

static bool hashes_has(const struct hashes *hs, const struct hash *h)
{
    return hs->len > 0 &&
           bsearch(h, hs->at, hs->len, sizeof *hs->at, hash_order) != NULL;
}

static struct hashes *hashes_of(struct sweep *sw, enum file_kind kind)
{
    return kind == FILE_DATA ? &sw->data : &sw->trees;
}

static enum err read_names(struct sweep *sw, DIR *d)
{
    const struct dirent *ent;
    struct hash h;
    enum file_kind kind;
    enum err e = ERR_OK;

    while ((ent = io_read_folder(d, &e)) != NULL) {
        if (files_parse(ent->d_name, &h, &kind))
            e = hashes_add(hashes_of(sw, kind), &h);
    }
    for (int k = FILE_DATA; k <= FILE_TREE; k++)
        hashes_sort(hashes_of(sw, (enum file_kind)k));
    return e;
}

static enum err list_dir(struct job *j)
{
    struct sweep *sw = to_sweep(j);
    char name[3];
    enum err e;
    DIR *d;

    for (int k = FILE_DATA; k <= FILE_TREE; k++)
        hashes_of(sw, (enum file_kind)k)->len = 0;
    snprintf(name, sizeof name, "%02x", (unsigned)sw->fan & 0xff);
    d = files_list(j->store->files.blobs, name);
    if (d == NULL)
        return ERR_IO;
    e = read_names(sw, d);
    closedir(d);
    return e;
}

/* Rows of this directory whose files are not both there. */
static enum err find_lost(struct sweep *sw, struct db *db)
{
    sqlite3_stmt *st = db_stmt(db, DB_ROW_FILES);
    struct hash first, last, h;
    enum err e;

    memset(&first, 0, sizeof first);
    memset(&last, 0xff, sizeof last);
    first.b[0] = last.b[0] = (uint8_t)sw->fan;
    db_bind_hash(st, 1, &first);
    db_bind_hash(st, 2, &last);
    while (db_next(db, st, &e)) {
        e = db_column_hash(st, 0, &h);
        if (e == ERR_OK &&
            (!hashes_has(&sw->data, &h) || !hashes_has(&sw->trees, &h)))
            e = hashes_add(&sw->to_open, &h);
        if (e != ERR_OK)
            break;
    }
    sqlite3_reset(st);
    return e;
}

static enum err find_orphans(struct sweep *sw, struct db *db,
                             const struct hashes *files)
{
    enum err e = ERR_OK;
    struct row row;

    for (size_t i = 0; i < files->len && e == ERR_OK; i++) {
        enum err found = row_get(db, &files->at[i], &row);

        if (found == ERR_NOT_FOUND || (found == ERR_OK && row.content < 0))
            e = hashes_add(&sw->orphans, &files->at[i]);
    }
    return e;
}

/* A blob with two files is checked once. */
static void orphans_unique(struct hashes *hs)
{
    size_t n = 0;

    hashes_sort(hs);
    for (size_t i = 0; i < hs->len; i++) {
        if (n == 0 || !hash_equal(&hs->at[n - 1], &hs->at[i]))
            hs->at[n++] = hs->at[i];
    }
    hs->len = n;
}

static enum err compare_rows(struct job *j, struct db *db)
{
    struct sweep *sw = to_sweep(j);
    enum err e = find_lost(sw, db);

    for (int k = FILE_DATA; k <= FILE_TREE && e == ERR_OK; k++)
        e = find_orphans(sw, db, hashes_of(sw, (enum file_kind)k));
    orphans_unique(&sw->orphans);
    return e;
}

static enum err find_unsure(struct job *j, struct db *db)
{
    struct sweep *sw = to_sweep(j);
    sqlite3_stmt *st = db_stmt(db, DB_ROW_UNSURE);
    enum err e;

    if (sw->has_last)
        db_bind_hash(st, 1, &sw->last);
    else
        sqlite3_bind_blob(st, 1, "", 0, SQLITE_STATIC);
    db_bind_u64(st, 2, UNSURE_PAGE);
    while (db_next(db, st, &e)) {
        e = db_column_hash(st, 0, &sw->last);
        if (e == ERR_OK)
            e = hashes_add(&sw->to_open, &sw->last);
        if (e != ERR_OK)
            break;
        sw->has_last = true;
    }
    sqlite3_reset(st);
    return e;
}

/* Count what was found, for the log. */
static void note_adoption(struct store *s, enum adoption what, uint64_t size)
{
    s->sweep->found[what]++;
    if (what == ADOPT_WHOLE)
        s->sweep->found_bytes += size;
}

void sweep_note_adopted(struct store *s, uint64_t size)
{
    if (s->sweep != NULL)
        note_adoption(s, ADOPT_WHOLE, size);
}

static void orphan_done(void *arg)
{
    struct sweep *sw = arg;

    sw->running--;
    if (!sw->is_starting)
        continue_sweep(sw);
}

/* The log cannot say what is lost: an older database does not know that. */
static void log_found(const struct sweep *sw)
{
    const uint64_t *n = sw->found;

    if (n[ADOPT_WHOLE] + n[ADOPT_PART] + n[ADOPT_DAMAGED] == 0)
        return;
    log_warn(LOG_STORE,
             "recovered blobs from blobs/ that were missing in firn.db: "
             "%" PRIu64 " complete (%" PRIu64 " bytes), %" PRIu64
             " partial; skipped as damaged: %" PRIu64,
             n[ADOPT_WHOLE], sw->found_bytes, n[ADOPT_PART], n[ADOPT_DAMAGED]);
    log_warn(LOG_STORE, "tags, documents and blobs of at most 16 KiB "
                        "are stored only in firn.db; if that file was lost or "
                        "replaced, restore them from a backup or from peers");
}

static void blob_opened(enum err e, struct blob *b, void *arg)
{
    struct sweep *sw = arg;

    (void)e;
    blob_unref(b);
    sw->at++;
    continue_sweep(sw);
}

/* false: this lot is finished. */
static bool start_next(struct sweep *sw)
{
    struct store *s = sw->job.store;
    size_t n = sw->orphans.len;

    sw->is_starting = true;
    while (sw->at < n && sw->running < ADOPTED_AT_ONCE) {
        sw->running++;
        adopt_files(s, &sw->orphans.at[sw->at++], orphan_done, sw);
    }
    sw->is_starting = false;
    if (sw->running > 0)
        return true;
    if (sw->at < n + sw->to_open.len) {
        store_get(s, &sw->to_open.at[sw->at - n], blob_opened, sw);
        return true;
    }
    return false;
}

static void lot_found(struct job *j)
{
    struct sweep *sw = to_sweep(j);

    if (j->err != ERR_OK)
        log_warn(LOG_STORE, "cannot check the files in blobs/: %s",
                 err_text(j->err));
    job_end(j);
    if (sw->fan == FANS && sw->to_open.len == 0)
        return;
    continue_sweep(sw);
}

static void dir_listed(struct job *j)
{
    if (j->err != ERR_OK)
        lot_found(j);
    else
        job_db_read(j, compare_rows, lot_found);
}

static void next_lot(struct sweep *sw, struct store *s)
{
    sw->at = 0;
    sw->orphans.len = 0;
    sw->to_open.len = 0;
    if (sw->fan < FANS && ++sw->fan == FANS) {
        log_found(sw);
        deleted_forget_old(s);
        integrity_start(s);
    }
    job_init(&sw->job, s);
    if (sw->fan < FANS)
        job_background(&sw->job, list_dir, dir_listed);
    else
        job_db_read(&sw->job, find_unsure, lot_found);
}

static void continue_sweep(struct sweep *sw)
{
    struct store *s = sw->job.store;

    if (atomic_load(&s->is_closing) || start_next(sw))
        return;
    next_lot(sw, s);
}

static void packs_recovered(struct job *j)
{
    job_end(j);
    continue_sweep(to_sweep(j));
}

enum err sweep_start(struct store *s)
{
    struct sweep *sw = calloc(1, sizeof *sw);

    if (sw == NULL)
        return ERR_NOMEM;
    s->sweep = sw;
    sw->fan = -1;
    job_init(&sw->job, s);
    recovery_await(&sw->job, packs_recovered);
    return ERR_OK;
}

bool sweep_has_passed(const struct store *s, const struct hash *h)
{
    return s->sweep == NULL || s->sweep->fan > h->b[0];
}

void sweep_free(struct store *s)
{
    struct sweep *sw = s->sweep;

    if (sw == NULL)
        return;
    for (int k = FILE_DATA; k <= FILE_TREE; k++)
        free(hashes_of(sw, (enum file_kind)k)->at);
    free(sw->orphans.at);
    free(sw->to_open.at);
    free(sw);
    s->sweep = NULL;
}

/* ---- adopting files -----------------------------------------------------------*/

struct adopt_op {
    struct job job;
    struct hash hash;
    enum adoption what;
    bool has_row;
    bool is_blank;     /* the data file is one hole */
    bool is_deleted;   /* or packed: the files are not needed */
    struct blob *blob; /* nobody else's */
    struct scan scan;
    struct row row;
    adopt_fn *done;
    void *arg;
};

static struct adopt_op *to_adopt(struct job *j)
{
    return LIST_ENTRY(j, struct adopt_op, job);
}

static void answer_adopt(struct job *j)
{
    struct adopt_op *op = to_adopt(j);
    enum adoption what = j->err == ERR_OK ? op->what : ADOPT_NONE;
    adopt_fn *done = op->done;
    void *arg = op->arg;
    char name[HASH_SHORT_SIZE];

    hash_format_short(&op->hash, name);
    if (j->err != ERR_OK && j->err != ERR_CLOSED)
        log_warn(LOG_STORE,
                 "blob %s: cannot recover files that firn.db does not list: %s",
                 name, err_text(j->err));
    note_adoption(j->store, what, op->row.size);
    ranges_clear(&op->scan.valid);
    blob_free(op->blob);
    op_free(op);
    done(arg);
}

static void row_put_done(struct job *j)
{
    struct adopt_op *op = to_adopt(j);

    if (j->err == ERR_OK)
        store_tell(j->store, STORE_ADDED, &op->hash, 0, NULL);
    if (j->err == ERR_OK && op->what == ADOPT_WHOLE)
        store_tell(j->store, STORE_COMPLETED, &op->hash, op->row.size, NULL);
    answer_adopt(j);
}

static enum err put_row(struct job *j, struct db *db)
{
    struct adopt_op *op = to_adopt(j);

    return row_put(db, &op->hash, NULL, &op->row);
}

static void files_flushed(struct job *j)
{
    if (j->err != ERR_OK)
        answer_adopt(j);
    else
        job_db_write(j, put_row, row_put_done);
}

/* After a crash of the process alone the files may not be files_flushed yet. */
static enum err flush_files(struct job *j)
{
    struct adopt_op *op = to_adopt(j);
    enum err e = store_flush(j->store, op->blob->data_fd);

    if (e == ERR_OK)
        e = store_flush(j->store, op->blob->tree_fd);
    op->row.hole_bytes =
        measure_holes(op->blob->data_fd, op->row.held_bytes, op->row.size);
    /* Unmapping is too slow for the loop. */
    blob_free(op->blob);
    op->blob = NULL;
    return e == ERR_OK ? store_flush_dir(j->store, &op->hash) : e;
}

static enum err remove_files(struct job *j)
{
    return files_unlink(&j->store->files, &to_adopt(j)->hash);
}

static void decide_adoption(struct adopt_op *op)
{
    struct job *j = &op->job;
    const struct ranges *valid = &op->scan.valid;

    if (ranges_is_empty(valid) && op->is_blank) {
        job_background(j, remove_files, answer_adopt);
        return;
    }
    if (ranges_is_empty(valid)) {
        op->what = ADOPT_DAMAGED;
        answer_adopt(j);
        return;
    }
    op->what = ADOPT_PART;
    if (ranges_has_all(valid, 0, op->scan.groups)) {
        op->what = ADOPT_WHOLE;
        op->row.state = ROW_COMPLETE;
        op->row.is_proven = true;
        op->row.held_bytes = op->row.size;
    }
    job_background(j, flush_files, files_flushed);
}

static void adopt_healed(bool is_healed, void *arg)
{
    struct adopt_op *op = arg;

    if (is_healed)
        op->job.err = ranges_add(&op->scan.valid, 0, op->scan.groups);
    decide_adoption(op);
}

static void adopt_scanned(struct scan *sc)
{
    struct adopt_op *op = LIST_ENTRY(sc, struct adopt_op, scan);

    op->job.err = sc->job.err;
    if (op->job.err != ERR_OK)
        answer_adopt(&op->job);
    else if (ranges_has_all(&sc->valid, 0, sc->groups) ||
             heal_start(op->job.store, op->blob, adopt_healed, op) != ERR_OK)
        decide_adoption(op);
}

static void files_opened(struct job *j)
{
    struct adopt_op *op = to_adopt(j);

    if (j->err != ERR_OK || op->blob == NULL)
        answer_adopt(j);
    else
        scan_find(&op->scan, j->store, op->blob, adopt_scanned);
}

/* The block count proves nothing: ZFS counts a block for an empty file, and other file systems
 * count none for data that they have not yet allocated. */
static bool is_one_hole(const struct files *f, const struct hash *h,
                        enum file_kind kind)
{
    struct range data;
    bool is_hole;
    int fd = -1;
    enum err e = files_open_blob(f, h, kind, O_RDONLY | O_NONBLOCK, &fd);

    if (e != ERR_OK)
        return e == ERR_NOT_FOUND;
    is_hole = !holes_next_data(fd, 0, INT64_MAX, &data);
    close(fd);
    return is_hole;
}

/* A data file that is one hole is either a blob of zeros, or a download that had not begun.
 * A large blob of zeros has parents in its tree file. */
static bool may_be_zeros(const struct files *f, const struct hash *h,
                         uint64_t size)
{
    if (tree_groups(size) <= ZEROS_MAX_GROUPS)
        return size > STORE_INLINE_MAX;
    return !is_one_hole(f, h, FILE_TREE);
}

/* The store writes no file of at most one group: such content is in the database. */
static enum err open_files(struct job *j)
{
    struct adopt_op *op = to_adopt(j);
    const struct files *f = &j->store->files;
    struct stat st;
    char name[FILES_NAME_SIZE];
    enum err e;

    files_name(&op->hash, FILE_DATA, name);
    if (fstatat(f->blobs, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return errno == ENOENT ? files_unlink(f, &op->hash)
                               : err_from_errno(errno);
    op->is_blank = is_one_hole(f, &op->hash, FILE_DATA);
    if (op->is_blank && !may_be_zeros(f, &op->hash, (uint64_t)st.st_size))
        return files_unlink(f, &op->hash);
    if (!S_ISREG(st.st_mode) || st.st_size <= STORE_INLINE_MAX) {
        op->what = ADOPT_DAMAGED;
        return ERR_OK;
    }
    op->row = (struct row){.size = (uint64_t)st.st_size,
                           .added_ms = (uint64_t)st.st_mtim.tv_sec * 1000,
                           .owner = ROW_ASKED};
    e = blob_new(j->store, &op->hash, &op->blob);
    return e == ERR_OK ? blob_shape(op->blob, op->row.size) : e;
}

static void row_looked_up(struct job *j)
{
    if (j->err == ERR_OK && to_adopt(j)->is_deleted)
        job_background(j, remove_files, answer_adopt);
    else if (j->err != ERR_OK || to_adopt(j)->has_row)
        answer_adopt(j);
    else
        job_background(j, open_files, files_opened);
}

static bool has_surplus_files(struct store *s, const struct hash *h,
                              const struct row *row)
{
    uint64_t len;

    return row->content < 0 &&
           (files_len(&s->files, h, FILE_DATA, &len) == ERR_OK ||
            files_len(&s->files, h, FILE_TREE, &len) == ERR_OK) &&
           pack_check(s, row->content, h, row->size) == ERR_OK;
}

static enum err find_row(struct job *j, struct db *db)
{
    struct adopt_op *op = to_adopt(j);
    struct row row;
    enum err e = row_get(db, &op->hash, &row);

    op->has_row = e == ERR_OK;
    op->is_deleted =
        op->has_row && has_surplus_files(j->store, &op->hash, &row);
    return e == ERR_NOT_FOUND ? deleted_find(db, &op->hash, &op->is_deleted)
                              : e;
}

static void adopt_entered(struct job *j)
{
    if (j->err != ERR_OK || table_peek(j->store, &to_adopt(j)->hash) != NULL)
        job_later(j, answer_adopt);
    else
        job_db_read(j, find_row, row_looked_up);
}

static void enter_adoption(struct job *j)
{
    job_enter(j, &to_adopt(j)->hash, adopt_entered);
}

void adopt_files(struct store *s, const struct hash *h, adopt_fn *done,
                 void *arg)
{
    struct adopt_op *op = op_new(s, sizeof *op);

    if (op == NULL) {
        done(arg);
        return;
    }
    op->hash = *h;
    op->done = done;
    op->arg = arg;
    if (op->job.err != ERR_OK)
        job_later(&op->job, answer_adopt);
    else
        recovery_await(&op->job, enter_adoption);
}
