#include "store/pack/recover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/io.h"
#include "base/log.h"
#include "store/blob_int.h"
#include "store/doc_refs.h"
#include "store/pack/pack_file.h"
#include "store/pack/pack_rows.h"
#include "store/pack/reclaim.h"
#include "store/pack/record.h"
#include "store/store_int.h"
#include "store/sweep.h"

struct found_pack {
    uint64_t id;
    uint64_t bytes;    /* of the file; 0: there is only a marker */
    uint64_t mtime_ms; /* wall clock */
    bool has_marker;
    bool has_row;
};

struct adopted_record {
    struct pack_record record;
    enum row_change change;
    enum row_owner owner;
};

struct recovery {
    struct job job;
    struct list waiting;      /* struct job */
    struct found_pack *packs; /* by id */
    size_t packs_len, packs_cap;
    size_t at;         /* in `packs` */
    uint64_t *damaged; /* ids of rows whose file is missing or truncated */
    size_t damaged_len, damaged_cap;
    struct adopted_record *records; /* of packs[at] */
    size_t records_len, records_cap;
};

static struct recovery *to_recovery(struct job *j)
{
    return LIST_ENTRY(j, struct recovery, job);
}

/* ---- files and rows -------------------------------------------------------*/

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = ((const struct found_pack *)a)->id;
    uint64_t y = ((const struct found_pack *)b)->id;

    return (x > y) - (x < y);
}

static bool stat_pack(struct store *s, uint64_t id, enum pack_file_kind kind,
                      struct stat *st)
{
    char name[PACK_NAME_SIZE];

    pack_name(id, kind, name);
    return fstatat(s->files.blobs, name, st, AT_SYMLINK_NOFOLLOW) == 0;
}

static enum err note_file(struct recovery *r, const char *name)
{
    struct store *s = r->job.store;
    struct found_pack p = {0};
    enum pack_file_kind kind;
    struct stat st;
    enum err e;

    if (!pack_name_parse(name, &p.id, &kind))
        return ERR_OK;
    if (stat_pack(s, p.id, PACK_RECORDS, &st)) {
        if (kind == PACK_MARKER)
            return ERR_OK; /* it is noted with its pack */
        p.bytes = (uint64_t)st.st_size;
        p.mtime_ms = st.st_mtime > 0 ? (uint64_t)st.st_mtime * 1000 : 0;
    }
    p.has_marker = stat_pack(s, p.id, PACK_MARKER, &st);
    e = ARRAY_GROW(r->packs, r->packs_len, r->packs_cap);
    if (e == ERR_OK)
        r->packs[r->packs_len++] = p;
    return e;
}

static enum err list_packs(struct job *j)
{
    struct recovery *r = to_recovery(j);
    DIR *d = files_list(j->store->files.blobs, PACK_DIR);
    const struct dirent *ent;
    enum err e = ERR_OK;

    if (d == NULL)
        return errno == ENOENT ? ERR_OK : err_from_errno(errno);
    while ((ent = io_read_folder(d, &e)) != NULL)
        e = note_file(r, ent->d_name);
    closedir(d);
    if (r->packs_len > 0)
        qsort(r->packs, r->packs_len, sizeof *r->packs, compare_ids);
    return e;
}

static enum err compare_row(struct recovery *r, const struct pack_row *row)
{
    const struct found_pack key = {.id = row->id};
    struct found_pack *p = NULL;
    enum err e;

    if (r->packs_len > 0)
        p = bsearch(&key, r->packs, r->packs_len, sizeof key, compare_ids);
    if (p != NULL)
        p->has_row = true;
    if (p != NULL && p->bytes >= row->bytes)
        return ERR_OK;
    e = ARRAY_GROW(r->damaged, r->damaged_len, r->damaged_cap);
    if (e == ERR_OK)
        r->damaged[r->damaged_len++] = row->id;
    return e;
}

static enum err compare_rows(struct job *j, struct db *db)
{
    struct pack_row row = {0};
    enum err e = ERR_OK;

    while (e == ERR_OK && (e = pack_row_next(db, row.id, &row)) == ERR_OK)
        e = compare_row(to_recovery(j), &row);
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* ---- one pack -------------------------------------------------------------*/

static enum err read_records(struct recovery *r, struct found_pack *p)
{
    struct pack_parser parser;
    struct pack_record record;
    uint8_t *bytes = NULL;
    size_t len = 0;
    enum err e = pack_read_all(r->job.store, p->id, &bytes, &len);

    pack_parser_init(&parser, bytes, len);
    while (e == ERR_OK && pack_parser_next(&parser, &record)) {
        e = ARRAY_GROW(r->records, r->records_len, r->records_cap);
        if (e == ERR_OK)
            r->records[r->records_len++].record = record;
    }
    free(bytes);
    p->bytes = len;
    return e;
}

/* The removal of a marker is not flushed, so a power cut can bring it back. It is believed
 * only by a database that was in use at that time; a new one has lost the row. */
static enum err examine_pack(struct job *j)
{
    struct recovery *r = to_recovery(j);
    struct store *s = j->store;
    struct found_pack *p = &r->packs[r->at];
    bool is_interrupted = p->has_marker && !p->has_row && s->was_killed;
    enum err e = ERR_OK;

    if (is_interrupted || (!p->has_row && p->bytes == 0))
        e = pack_unlink(s, p->id, PACK_RECORDS);
    if (e == ERR_OK && is_interrupted)
        e = pack_flush_dir(s);
    if (e == ERR_OK)
        e = pack_unlink(s, p->id, PACK_MARKER);
    if (e != ERR_OK || is_interrupted || p->has_row || p->bytes == 0)
        return e;
    e = read_records(r, p);
    if (e == ERR_OK && r->records_len == 0)
        return ERR_CORRUPT;
    return e == ERR_OK ? pack_flush_dir(s) : e;
}

/* A row that refers to another pack is moved as well: an older database does not know that
 * the other pack was rewritten. The sweep removes the files of a row that was partial. */
static enum err adopt_record(struct db *db, const struct found_pack *p,
                             struct adopted_record *a, uint64_t *live)
{
    const struct hash *h = &a->record.hash;
    struct row old = {.added_ms = p->mtime_ms, .owner = ROW_ASKED}, new;
    enum err e = row_get(db, h, &old);
    bool has_row = e == ERR_OK;

    a->change = ROW_SAME;
    if (e == ERR_NOT_FOUND)
        e = refs_adopt(db, h, &old.owner);
    if (e != ERR_OK || (old.state != ROW_PARTIAL && old.content >= 0) ||
        (old.content < 0 && pack_id_of(old.content) == p->id))
        return e;
    if (old.state == ROW_PARTIAL)
        a->change = has_row ? ROW_FILLED : ROW_MADE;
    a->owner = old.owner;
    new = (struct row){.size = a->record.size,
                       .is_proven = true,
                       .state = ROW_COMPLETE,
                       .held_bytes = a->record.size,
                       .content = pack_location(p->id, a->record.offset),
                       .added_ms = old.added_ms,
                       .owner = old.owner,
                       .used_ms = old.used_ms};
    *live += PACK_HEADER + new.size;
    e = row_put(db, h, has_row ? &old : NULL, &new);
    return e == ERR_OK ? row_forget_held(db, h) : e;
}

static enum err adopt_pack(struct job *j, struct db *db)
{
    struct recovery *r = to_recovery(j);
    const struct found_pack *p = &r->packs[r->at];
    struct pack_row row = {.id = p->id, .bytes = p->bytes};
    enum err e = ERR_OK;

    for (size_t i = 0; i < r->records_len && e == ERR_OK; i++)
        e = adopt_record(db, p, &r->records[i], &row.live);
    return e == ERR_OK ? pack_row_add(db, &row) : e;
}

static void announce_record(struct store *s, const struct adopted_record *a)
{
    struct small sm = {.hash = a->record.hash,
                       .len = a->record.size,
                       .owner = a->owner,
                       .change = a->change};

    if (a->change != ROW_SAME)
        sweep_note_adopted(s, sm.len);
    small_announce(s, &sm);
}

static void next_pack(struct job *j);

static void pack_finished(struct job *j)
{
    struct recovery *r = to_recovery(j);
    char name[PACK_NAME_SIZE];

    pack_name(r->packs[r->at++].id, PACK_RECORDS, name);
    if (j->err != ERR_OK)
        log_warn(LOG_STORE, "cannot recover blobs/%s: %s", name,
                 err_text(j->err));
    for (size_t i = 0; i < r->records_len && j->err == ERR_OK; i++)
        announce_record(j->store, &r->records[i]);
    r->records_len = 0;
    j->err = ERR_OK;
    next_pack(j);
}

static void pack_examined(struct job *j)
{
    if (j->err == ERR_OK && to_recovery(j)->records_len > 0)
        job_db_write(j, adopt_pack, pack_finished);
    else
        pack_finished(j);
}

/* ---- all packs ------------------------------------------------------------*/

static void end_recovery(struct job *j)
{
    struct recovery *r = to_recovery(j);
    struct store *s = j->store;
    struct list *node;

    for (size_t i = 0; i < r->damaged_len && j->err == ERR_OK; i++)
        j->err = reclaim_salvage(s, r->damaged[i]);
    if (j->err != ERR_OK)
        log_warn(LOG_STORE, "cannot check the files in blobs/packs/: %s",
                 err_text(j->err));
    s->recovery = NULL;
    reclaim_wake(s);
    while ((node = list_pop_front(&r->waiting)) != NULL)
        store_post(s, &LIST_ENTRY(node, struct job, node)->letter);
    job_end(j);
    free(r->packs);
    free(r->damaged);
    free(r->records);
    free(r);
}

static void next_pack(struct job *j)
{
    struct recovery *r = to_recovery(j);

    while (r->at < r->packs_len && r->packs[r->at].has_row &&
           !r->packs[r->at].has_marker)
        r->at++;
    if (j->err != ERR_OK || r->at == r->packs_len ||
        atomic_load(&j->store->is_closing))
        end_recovery(j);
    else
        job_background(j, examine_pack, pack_examined);
}

static void packs_listed(struct job *j)
{
    if (j->err != ERR_OK)
        end_recovery(j);
    else
        job_db_read(j, compare_rows, next_pack);
}

enum err recovery_start(struct store *s)
{
    struct recovery *r = calloc(1, sizeof *r);

    if (r == NULL)
        return ERR_NOMEM;
    s->recovery = r;
    list_init(&r->waiting);
    job_init(&r->job, s);
    job_background(&r->job, list_packs, packs_listed);
    return ERR_OK;
}

bool recovery_is_running(const struct store *s)
{
    return s->recovery != NULL;
}

void recovery_await(struct job *j, job_fn *next)
{
    if (!recovery_is_running(j->store)) {
        next(j);
        return;
    }
    j->next = next;
    list_push_back(&j->store->recovery->waiting, &j->node);
}
