/* A pass visits the blobs in the order of their hashes. Hashes are spread evenly, so the
 * hash is also the schedule: a blob that is a third of the way through the range of hashes
 * is due a third of the way through the interval. A node that was stopped catches up, at a
 * limited speed.
 *
 *     timer -> find the next blob -> not due: save the position, wait
 *                                 -> hash one piece -> valid: advance, pause
 *                                                   -> invalid: store_verify()
 *
 * The scrub only reads, and it opens no handle: a check is no use of a cached file, and does
 * not keep a blob from being deleted. Therefore it can see the files of a blob that is being
 * deleted or replaced, and store_verify() decides whether there is damage.
 *
 * The position is in the table `meta`. */
#include "store/scrub.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/byte_order.h"
#include "base/clock.h"
#include "base/device.h"
#include "base/holes.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "crypto/bao_check.h"
#include "crypto/tree.h"
#include "crypto/zeros.h"
#include "store/blob_int.h"
#include "store/pack/pack_file.h"
#include "store/store_int.h"

#define PIECE_GROUPS 256 /* read at a time: 4 MiB */
#define HOLE_SPEEDUP 16  /* zeros are only hashed, and often cached */
/* The speed, unless the interval needs more. Not every I/O scheduler honours priorities. */
#define BYTES_PER_MS (UINT64_C(32) << 10)
#define BLOB_COST_BYTES (UINT64_C(64) << 10) /* stands for the seek to a blob */
#define WAIT_MIN_MS 100
#define WAIT_MAX_MS 600000
#define SAVE_MS 30000
#define DAMAGED_MAX 1024 /* reported at a time */

/* From linux/ioprio.h, for which the C library has no wrapper. */
#define IOPRIO_WHO_THREAD 1
#define IOPRIO_IDLE (3 << 13)

/* As saved. */
struct scrub_position {
    int64_t began_ms; /* of this pass; wall clock */
    int64_t ended_ms; /* of the pass before; 0: none */
    int64_t prefix;   /* the first 8 bytes of the hash of the last blob */
    int64_t group;    /* the next one of that blob; 0: it is finished */
};

struct scrub {
    struct job job;
    struct store *store;
    struct timer *timer;
    struct workers *thread; /* NULL until the first file is read */
    uint64_t interval_ms;
    bool is_running; /* `job` has begun */
    bool is_unsaved;
    uint64_t saved_ms; /* the loop's clock */
    struct scrub_position at;
    struct hash after; /* blobs up to this hash are finished */

    /* The current step's. */
    struct hash hash;
    struct row row;
    uint64_t first, groups; /* of the piece */
    size_t bytes;           /* of the piece */
    bool is_hole;           /* the piece is not read */
};

static struct scrub *to_scrub(struct job *j)
{
    return LIST_ENTRY(j, struct scrub, job);
}

/* ---- the position -----------------------------------------------------------*/

static uint64_t hash_prefix(const struct hash *h)
{
    return get_be(h->b, 8);
}

static enum err load_number(struct db *db, const char *name, int64_t *out)
{
    enum err e = db_meta_get(db, name, out);

    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err load_position(struct scrub *sc, struct db *db)
{
    enum err e = load_number(db, "scrub_began_ms", &sc->at.began_ms);

    if (e == ERR_OK)
        e = load_number(db, "scrub_ended_ms", &sc->at.ended_ms);
    if (e == ERR_OK)
        e = load_number(db, "scrub_prefix", &sc->at.prefix);
    if (e == ERR_OK)
        e = load_number(db, "scrub_group", &sc->at.group);
    /* An unfinished blob comes next; a finished one is skipped. */
    memset(&sc->after, sc->at.group == 0 && sc->at.prefix != 0 ? 0xff : 0,
           sizeof sc->after);
    for (size_t i = 0; i < sizeof sc->at.prefix; i++)
        sc->after.b[i] = (uint8_t)((uint64_t)sc->at.prefix >> (56 - 8 * i));
    return e;
}

static enum err save_position(const struct scrub *sc, struct db *db)
{
    enum err e = db_meta_set(db, "scrub_began_ms", sc->at.began_ms);

    if (e == ERR_OK)
        e = db_meta_set(db, "scrub_ended_ms", sc->at.ended_ms);
    if (e == ERR_OK)
        e = db_meta_set(db, "scrub_prefix", sc->at.prefix);
    return e == ERR_OK ? db_meta_set(db, "scrub_group", sc->at.group) : e;
}

/* Time since the pass began. A beginning in the future comes from a wrong clock. */
static uint64_t pass_age_ms(struct scrub *sc)
{
    uint64_t now = clock_wall_ms();

    if (sc->at.began_ms <= 0 || (uint64_t)sc->at.began_ms > now) {
        sc->at.began_ms = (int64_t)now;
        sc->is_unsaved = true;
    }
    return now - (uint64_t)sc->at.began_ms;
}

static bool is_blob_due(struct scrub *sc)
{
    unsigned __int128 share =
        (unsigned __int128)hash_prefix(&sc->hash) * sc->interval_ms;

    return pass_age_ms(sc) >= (uint64_t)(share >> 64);
}

/* ---- blobs that are still damaged ---------------------------------------------*/

struct damage_list {
    struct store *store;
    struct hash hashes[DAMAGED_MAX];
    size_t len;
};

static enum err list_damaged(struct db *db, void *arg)
{
    struct damage_list *list = arg;

    return rows_damaged(db, list->hashes, DAMAGED_MAX, &list->len);
}

static void damaged_listed(enum err e, void *arg)
{
    struct damage_list *list = arg;

    for (size_t i = 0; e == ERR_OK && i < list->len; i++)
        store_tell_lost(list->store, &list->hashes[i]);
    free(list);
}

/* After a failure the end of the next pass tries again. */
static void report_damaged(struct store *s)
{
    struct damage_list *list = malloc(sizeof *list);

    if (list == NULL)
        return;
    list->store = s;
    store_step(s, STORE_READ, list_damaged, damaged_listed, list);
}

/* ---- reading a piece: on the scrub's thread -------------------------------------*/

static enum err read_piece(const struct scrub *sc, uint8_t *out)
{
    uint64_t offset = sc->first * TREE_GROUP;
    char name[FILES_NAME_SIZE];
    struct device_reader r;
    enum err e;

    files_name(&sc->hash, FILE_DATA, name);
    e = device_open(&r, sc->store->files.blobs, name, offset + sc->bytes);
    if (e == ERR_OK && !device_read(&r, offset, out, sc->bytes))
        e = ERR_MISMATCH;
    device_close(&r);
    return e;
}

/* Hashing reads the tree through the page cache, so each piece compares an equal share of the tree
 * with the device. */
static bool is_tree_stored(const struct scrub *sc, int tree_fd)
{
    char name[FILES_NAME_SIZE];

    files_name(&sc->hash, FILE_TREE, name);
    return device_matches(sc->store->files.blobs, name, tree_fd,
                          sc->first * TREE_PARENT,
                          min_u64((sc->first + sc->groups) * TREE_PARENT,
                                  tree_outboard_size(sc->row.size)));
}

static enum err hash_piece(const struct scrub *sc, int tree_fd)
{
    uint8_t *data = malloc(sc->groups * TREE_GROUP);
    struct mapping *tree = NULL;
    uint64_t first_bad;
    enum err e = data != NULL ? read_piece(sc, data) : ERR_NOMEM;

    if (e == ERR_OK)
        e = mapping_new(tree_fd, tree_outboard_size(sc->row.size), &tree);
    if (e == ERR_OK)
        e = bao_verify_groups(&sc->hash, sc->row.size, mapping_at(tree),
                              sc->first, sc->groups, data, &first_bad);
    mapping_free(tree);
    free(data);
    return e;
}

/* The piece is `groups` groups from sc->first on, or the rest of the blob. */
static void size_piece(struct scrub *sc, uint64_t groups)
{
    uint64_t left = sc->row.size - sc->first * TREE_GROUP;

    sc->bytes = left < groups * TREE_GROUP ? left : groups * TREE_GROUP;
    sc->groups = tree_groups(sc->bytes);
}

/* If the piece is a hole, extend it to the end of the hole or of a subtree of zeros. */
static void find_hole(struct scrub *sc, int data_fd)
{
    uint64_t from = sc->first * TREE_GROUP;
    uint64_t groups = ZEROS_MAX_GROUPS - sc->first % ZEROS_MAX_GROUPS;
    struct range data;

    if (holes_next_data(data_fd, from, from + groups * TREE_GROUP, &data))
        groups = (data.begin - from) / TREE_GROUP;
    sc->is_hole = groups >= sc->groups;
    if (sc->is_hole)
        size_piece(sc, groups);
}

static enum err check_hole(const struct scrub *sc, int tree_fd)
{
    struct range piece = {sc->first, sc->first + sc->groups};
    const struct ranges holes = {.at = &piece, .len = 1};
    struct bao_source source = {.size = sc->row.size, .data = ZEROS_GROUP};
    struct ranges valid;
    struct mapping *tree;
    enum err e = mapping_new(tree_fd, tree_outboard_size(sc->row.size), &tree);

    if (e != ERR_OK)
        return e;
    ranges_init(&valid);
    source.outboard = mapping_at(tree);
    e = bao_scan_sparse(&sc->hash, &source, &holes, sc->first, sc->groups,
                        &valid, NULL);
    if (e == ERR_OK && !ranges_equal(&valid, &holes))
        e = ERR_MISMATCH;
    ranges_clear(&valid);
    mapping_free(tree);
    return e;
}

/* ERR_MISMATCH: the files are wrong, unreadable or missing. */
static enum err check_files(struct job *j)
{
    struct scrub *sc = to_scrub(j);
    const struct files *f = &j->store->files;
    int data_fd = -1, tree_fd = -1;
    enum err e = files_fit(f, &sc->hash, sc->row.size) ? ERR_OK : ERR_MISMATCH;

    /* A sandbox may refuse the call; the speed limit still applies. */
    (void)syscall(SYS_ioprio_set, IOPRIO_WHO_THREAD, 0, IOPRIO_IDLE);
    if (e == ERR_OK)
        e = files_open_blob(f, &sc->hash, FILE_DATA, O_RDONLY, &data_fd);
    if (e == ERR_OK)
        e = files_open_blob(f, &sc->hash, FILE_TREE, O_RDONLY, &tree_fd);
    if (e == ERR_OK) {
        find_hole(sc, data_fd);
        e = sc->is_hole ? check_hole(sc, tree_fd) : hash_piece(sc, tree_fd);
    }
    if (e == ERR_OK && !is_tree_stored(sc, tree_fd))
        e = ERR_MISMATCH;
    if (data_fd >= 0)
        close(data_fd);
    if (tree_fd >= 0)
        close(tree_fd);
    return e;
}

/* The same for a blob in a pack. */
static enum err check_packed(struct job *j)
{
    const struct scrub *sc = to_scrub(j);
    enum err e;

    (void)syscall(SYS_ioprio_set, IOPRIO_WHO_THREAD, 0, IOPRIO_IDLE);
    pack_evict(j->store, sc->row.content);
    e = pack_check(j->store, sc->row.content, &sc->hash, sc->row.size);
    return e == ERR_CORRUPT ? ERR_MISMATCH : e;
}

/* The same for content that is in the database; on the store thread. */
static enum err check_inline(struct job *j, struct db *db)
{
    struct scrub *sc = to_scrub(j);
    uint8_t content[STORE_INLINE_MAX];
    struct hash found;
    enum err e = row_get(db, &sc->hash, &sc->row);

    if (e != ERR_OK || sc->row.size > sizeof content)
        return e;
    e = row_get_content(db, sc->row.content, content, sc->row.size);
    if (e != ERR_OK)
        return e == ERR_NOT_FOUND || e == ERR_CORRUPT ? ERR_MISMATCH : e;
    hash_bytes(content, sc->row.size, &found);
    return hash_equal(&found, &sc->hash) ? ERR_OK : ERR_MISMATCH;
}

/* ---- steps ------------------------------------------------------------------------*/

/* Time between two checks for blobs that are due. */
static uint64_t wait_ms(const struct scrub *sc)
{
    uint64_t ms = sc->interval_ms / 64;

    return ms < WAIT_MIN_MS ? WAIT_MIN_MS : ms > WAIT_MAX_MS ? WAIT_MAX_MS : ms;
}

/* The pause after a piece. The speed is at least twice what the interval needs. */
static uint64_t pause_ms(const struct scrub *sc)
{
    struct store *s = sc->store;
    const struct tally *t = &s->tally;
    uint64_t total, speed;

    pthread_mutex_lock(&s->stats_lock);
    total = t->bytes_complete + t->bytes_contents +
            (t->complete + t->contents) * BLOB_COST_BYTES;
    pthread_mutex_unlock(&s->stats_lock);
    speed = sc->interval_ms > 0 ? 2 * total / sc->interval_ms : 0;
    return (sc->bytes / (sc->is_hole ? HOLE_SPEEDUP : 1) + BLOB_COST_BYTES) /
           (speed > BYTES_PER_MS ? speed : BYTES_PER_MS);
}

static void schedule_step(struct scrub *sc, uint64_t after_ms)
{
    if (sc->interval_ms > 0 && !atomic_load(&sc->store->is_closing))
        timer_start(sc->timer, after_ms);
}

static void end_step(struct scrub *sc, uint64_t next_ms)
{
    sc->is_running = false;
    job_end(&sc->job);
    schedule_step(sc, next_ms);
}

static enum err write_position(struct job *j, struct db *db)
{
    return save_position(to_scrub(j), db);
}

static void position_written(struct job *j)
{
    struct scrub *sc = to_scrub(j);

    sc->is_unsaved = j->err != ERR_OK;
    sc->saved_ms = loop_now_ms(j->store->loop);
    end_step(sc, 0);
}

static void end_pass(struct scrub *sc)
{
    struct store *s = sc->store;
    int64_t now = (int64_t)clock_wall_ms();

    sc->at = (struct scrub_position){.began_ms = now, .ended_ms = now};
    sc->after = (struct hash){0};
    sc->is_unsaved = true;
    pthread_mutex_lock(&s->stats_lock);
    s->scrubbed.passes++;
    s->scrubbed.ended_ms = (uint64_t)now;
    pthread_mutex_unlock(&s->stats_lock);
    report_damaged(s);
}

static void advance_position(struct scrub *sc, bool is_finished,
                             bool is_damaged)
{
    struct store *s = sc->store;

    sc->at.prefix = (int64_t)hash_prefix(&sc->hash);
    sc->at.group = is_finished ? 0 : (int64_t)(sc->first + sc->groups);
    if (is_finished)
        sc->after = sc->hash;
    sc->is_unsaved = true;
    pthread_mutex_lock(&s->stats_lock);
    s->scrubbed.bytes += sc->bytes;
    s->scrubbed.blobs += is_finished;
    s->scrubbed.damaged_blobs += is_damaged;
    pthread_mutex_unlock(&s->stats_lock);
    end_step(sc, pause_ms(sc));
}

/* A blob that cannot be checked is skipped, so that it does not hold up all others. */
static void skip_blob(struct scrub *sc, enum err e)
{
    char name[HASH_SHORT_SIZE];

    if (atomic_load(&sc->store->is_closing)) {
        end_step(sc, 0);
        return;
    }
    hash_format_short(&sc->hash, name);
    if (e != ERR_NOT_FOUND)
        log_warn(LOG_STORE, "blob %s: skipped by the scrub: %s", name,
                 err_text(e));
    sc->bytes = 0;
    advance_position(sc, true, false);
}

static void blob_verified(enum err e, const struct store_verified *v, void *arg)
{
    if (e == ERR_OK)
        advance_position(arg, true, !v->is_whole);
    else
        skip_blob(arg, e);
}

/* The handle of a small blob has a sound copy in memory, which store_verify() would check
 * instead of the database. */
static void close_small_handle(const struct scrub *sc)
{
    struct blob *b = table_peek(sc->store, &sc->hash);

    if (b != NULL && sc->row.size <= STORE_INLINE_MAX && blob_is_complete(b) &&
        !b->is_kept && !b->is_leaving)
        table_detach(b);
}

static void piece_checked(struct job *j)
{
    struct scrub *sc = to_scrub(j);

    if (j->err == ERR_OK) {
        advance_position(
            sc, sc->first + sc->groups == tree_groups(sc->row.size), false);
    } else if (j->err == ERR_MISMATCH) {
        close_small_handle(sc);
        store_verify(j->store, &sc->hash, blob_verified, sc);
    } else {
        skip_blob(sc, j->err);
    }
}

static void release_mapped_piece(const struct scrub *sc)
{
    struct blob *b = table_peek(sc->store, &sc->hash);

    if (b == NULL)
        return;
    blob_release_pages(b, FILE_DATA, sc->first, sc->groups);
    blob_release_pages(b, FILE_TREE, sc->first, sc->groups);
}

static void check_piece(struct scrub *sc)
{
    struct job *j = &sc->job;
    uint64_t size = sc->row.size, groups = tree_groups(size);
    bool is_begun = (uint64_t)sc->at.prefix == hash_prefix(&sc->hash) &&
                    (uint64_t)sc->at.group < groups;

    sc->first = is_begun ? (uint64_t)sc->at.group : 0;
    sc->is_hole = false;
    size_piece(sc, PIECE_GROUPS);
    if (size <= STORE_INLINE_MAX) {
        job_db_read(j, check_inline, piece_checked);
        return;
    }
    release_mapped_piece(sc);
    if (sc->thread == NULL)
        j->err = workers_new(j->store->loop, 1, &sc->thread);
    if (j->err == ERR_OK)
        job_in_pool(j, sc->thread,
                    sc->row.content < 0 ? check_packed : check_files,
                    piece_checked);
    else
        end_step(sc, wait_ms(sc));
}

/* ERR_NOT_FOUND: no blob is left in this pass. ERR_PARSE: the row of `hash` is damaged. */
static enum err find_next_blob(struct job *j, struct db *db)
{
    struct scrub *sc = to_scrub(j);
    sqlite3_stmt *st = db_stmt(db, DB_ROW_NEXT_WHOLE);
    enum err e;

    db_bind_hash(st, 1, &sc->after);
    e = db_find(db, st);
    if (e != ERR_OK)
        return e;
    e = db_column_hash(st, 0, &sc->hash);
    sqlite3_reset(st);
    if (e != ERR_OK)
        return e;
    return row_get(db, &sc->hash, &sc->row) == ERR_OK ? ERR_OK : ERR_PARSE;
}

static void next_blob_found(struct job *j)
{
    struct scrub *sc = to_scrub(j);

    if (sc->interval_ms == 0 || atomic_load(&j->store->is_closing)) {
        end_step(sc, 0);
    } else if (j->err == ERR_OK && is_blob_due(sc)) {
        check_piece(sc);
    } else if (j->err == ERR_PARSE) {
        skip_blob(sc, ERR_CORRUPT);
    } else {
        if (j->err == ERR_NOT_FOUND && pass_age_ms(sc) >= sc->interval_ms)
            end_pass(sc);
        else if (j->err != ERR_OK && j->err != ERR_NOT_FOUND)
            log_warn(LOG_STORE, "the scrub cannot list blobs: %s",
                     err_text(j->err));
        end_step(sc, wait_ms(sc));
    }
}

static void begin_step(struct timer *t, void *arg)
{
    struct scrub *sc = arg;

    sc->is_running = true;
    job_init(&sc->job, sc->store);
    if (sc->is_unsaved &&
        loop_now_ms(sc->store->loop) - sc->saved_ms >= SAVE_MS)
        job_db_write(&sc->job, write_position, position_written);
    else
        job_db_read(&sc->job, find_next_blob, next_blob_found);
}

/* ---- opening, closing -----------------------------------------------------------------*/

enum err scrub_new(struct store *s, uint64_t interval_ms)
{
    struct scrub *sc = calloc(1, sizeof *sc);
    enum err e;

    if (sc == NULL)
        return ERR_NOMEM;
    s->scrub = sc;
    sc->store = s;
    sc->interval_ms = interval_ms;
    sc->saved_ms = loop_now_ms(s->loop);
    e = load_position(sc, &s->db);
    s->scrubbed.ended_ms = (uint64_t)sc->at.ended_ms;
    return e == ERR_OK ? timer_new(s->loop, begin_step, sc, &sc->timer) : e;
}

/* The first step comes soon, because a node may never run for as long as wait_ms(). */
static void schedule_first_step(struct scrub *sc)
{
    if (sc->interval_ms > 0)
        (void)pass_age_ms(sc);
    schedule_step(sc, wait_ms(sc) < SAVE_MS ? wait_ms(sc) : SAVE_MS);
}

void scrub_start(struct store *s)
{
    report_damaged(s);
    schedule_first_step(s->scrub);
}

void store_set_scrub_interval(struct store *s, uint64_t ms)
{
    struct scrub *sc = s->scrub;

    if (ms == sc->interval_ms)
        return;
    sc->interval_ms = ms;
    timer_stop(sc->timer);
    if (!sc->is_running)
        schedule_first_step(sc);
}

void scrub_stop(struct store *s)
{
    timer_stop(s->scrub->timer);
}

void scrub_save(struct store *s)
{
    enum err e;

    if (!s->scrub->is_unsaved || store_may_write(s) != ERR_OK)
        return;
    e = db_begin(&s->db);
    if (e == ERR_OK)
        e = save_position(s->scrub, &s->db);
    if (e == ERR_OK)
        e = db_commit(&s->db);
    if (e != ERR_OK)
        log_warn(LOG_STORE, "cannot save the position of the scrub: %s",
                 err_text(e));
}

void scrub_free(struct store *s)
{
    if (s->scrub == NULL)
        return;
    workers_free(s->scrub->thread);
    timer_free(s->scrub->timer);
    free(s->scrub);
    s->scrub = NULL;
}
