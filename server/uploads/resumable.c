/* A request runs in these steps:
 *
 *     loop          begin_request: copies the state of the upload into the request
 *     disk thread   run_action: changes the files and that copy
 *     store         only after the last byte: store_add_finish()
 *     disk thread   record_outcome
 *     loop          end_request: copies the state back
 *
 * The add belongs to the writer while it holds the lock, and otherwise to the running request.
 * A request takes the add by dismissing the writer, or runs on behalf of that writer. Therefore
 * nobody holds the lock during a flush. */
#include "server/uploads/resumable.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "store/staging.h"

/* An upload that continues after this time must read its content again at the end. */
#define SLEEP_AFTER_MS (UINT64_C(10) * 60 * 1000)

/* Hashing the holes of a complete upload outlasts its clients by this time, because a client that
 * has lost its connection returns, and would have to start the hashing again. */
#define RETURN_MS 15000

struct resumables {
    struct store *store;
    struct loop *loop;
    char *dir;
    uint64_t expiry_ms;
    struct list all; /* struct resumable; the list holds a reference */
    size_t steps;    /* running on disk threads */
    bool is_closed;
};

struct resumable {
    struct list node; /* not linked: the upload is deleted */
    struct resumables *table;
    atomic_uint refs;
    atomic_bool is_abandoned;
    struct upload_spec spec;
    struct upload_state state;
    struct list queue; /* struct upload_request; the first one is running */
    struct upload_request upkeep; /* of the table itself */
    uint64_t used_ms;             /* monotonic clock */
    uint64_t
        awaited_ms; /* when a client last waited for a request; monotonic clock */
    atomic_bool is_cancelled; /* see store_add_cancel_on() */

    pthread_mutex_t lock;
    atomic_uint_least64_t writer; /* changed under the lock; 0: none */
    struct store_add *add;        /* NULL: asleep or stored */
    bool is_full;                 /* the add has all bytes */
    uint64_t counted;             /* bytes given to staging_count() */
};

struct resumable *resumable_ref(struct resumable *u)
{
    atomic_fetch_add(&u->refs, 1);
    return u;
}

void resumable_unref(struct resumable *u)
{
    if (u == NULL || atomic_fetch_sub(&u->refs, 1) > 1)
        return;
    assert(u->add == NULL);
    pthread_mutex_destroy(&u->lock);
    upload_spec_clear(&u->spec);
    free(u->state.result);
    free(u);
}

const struct upload_spec *resumable_spec(const struct resumable *u)
{
    return &u->spec;
}

void resumable_abandon(struct resumable *u)
{
    atomic_store(&u->is_abandoned, true);
}

struct upload_state resumable_state(const struct resumable *u)
{
    return u->state;
}

uint64_t resumable_next_offset(const struct upload_spec *spec,
                               const struct upload_state *state)
{
    return state->offset - (state->result == NULL && state->offset > 0 &&
                            state->offset == spec->length);
}

/* ---- the writer ---------------------------------------------------------*/

bool resumable_lock(struct resumable *u, uint64_t writer,
                    struct store_add **add)
{
    pthread_mutex_lock(&u->lock);
    if (atomic_load(&u->writer) == writer) {
        *add = u->is_full ? NULL : u->add;
        return true;
    }
    pthread_mutex_unlock(&u->lock);
    return false;
}

void resumable_unlock(struct resumable *u)
{
    pthread_mutex_unlock(&u->lock);
}

/* An upload without a writer reserves no space. */
void resumable_leave(struct resumable *u, uint64_t writer)
{
    struct store_add *add;

    if (writer == 0 || !resumable_lock(u, writer, &add))
        return;
    if (add != NULL)
        (void)!store_add_expect(add, 0);
    atomic_store(&u->writer, 0);
    resumable_unlock(u);
}

static void dismiss_writer(struct resumable *u)
{
    resumable_leave(u, atomic_load(&u->writer));
}

/* ---- disk thread: the files -----------------------------------------------*/

/* An open add counts its own bytes against the quota. */
static void count_file(struct resumable *u)
{
    char path[PATH_MAX];
    uint64_t bytes = 0;
    struct stat st;

    upload_file_path(u->table->dir, u->spec.id, ".data", path);
    if (u->add == NULL && stat(path, &st) == 0)
        bytes = (uint64_t)st.st_blocks * 512;
    staging_count(u->table->store, (int64_t)bytes - (int64_t)u->counted);
    u->counted = bytes;
}

static void close_add(struct resumable *u)
{
    dismiss_writer(u);
    store_add_abort(u->add);
    u->add = NULL;
    count_file(u);
}

static void remove_file(struct resumable *u, const char *suffix)
{
    char path[PATH_MAX];

    upload_file_path(u->table->dir, u->spec.id, suffix, path);
    (void)unlink(path);
}

static void remove_files(struct resumable *u)
{
    dismiss_writer(u);
    remove_file(u, ".json");
    remove_file(u, ".data");
    close_add(u);
}

static enum err write_record(struct resumable *u, struct upload_state *state)
{
    state->expires_ms = clock_wall_ms() + u->table->expiry_ms;
    return upload_record_write(u->table->dir, &u->spec, state);
}

static enum err open_add(struct resumable *u, const struct upload_state *state)
{
    char path[PATH_MAX];
    enum err e;

    upload_file_path(u->table->dir, u->spec.id, ".data", path);
    e = store_add_resume(u->table->store, path,
                         state->is_same_boot ? u->spec.length : state->offset,
                         &u->add);
    count_file(u);
    return e;
}

/* Flush the content, and record its length. `state` changes only if both succeed. */
static enum err save_add(struct resumable *u, struct upload_state *state)
{
    struct upload_state next = *state;
    enum err e = store_add_save(u->add, &next.offset);

    /* After an I/O error, the kernel may have dropped bytes that it had accepted. */
    if (e == ERR_IO) {
        state->is_same_boot = false;
        (void)!write_record(u, state);
    }
    next.is_same_boot = true;
    if (e == ERR_OK &&
        (next.offset != state->offset || !state->is_same_boot ||
         clock_wall_ms() + u->table->expiry_ms / 2 > state->expires_ms))
        e = write_record(u, &next);
    if (e == ERR_OK)
        *state = next;
    else
        close_add(u);
    return e;
}

/* An add stays failed, for example after the disk was full. A new add continues after the bytes
 * that reached the file. */
static enum err settle(struct resumable *u, struct upload_state *state)
{
    enum err e;

    dismiss_writer(u);
    if (state->is_stored || (u->add != NULL && save_add(u, state) == ERR_OK))
        return ERR_OK;
    e = open_add(u, state);
    return e == ERR_OK ? save_add(u, state) : e;
}

static enum err admit_writer(struct upload_request *r)
{
    struct resumable *u = r->upload;
    enum err e = settle(u, &r->state);

    if (e != ERR_OK)
        return e;
    if (r->offset != resumable_next_offset(&u->spec, &r->state))
        return ERR_RANGE;
    pthread_mutex_lock(&u->lock);
    u->is_full = r->state.offset == u->spec.length;
    atomic_store(&u->writer, r->writer);
    pthread_mutex_unlock(&u->lock);
    return ERR_OK;
}

static enum err save_for_writer(struct upload_request *r)
{
    struct resumable *u = r->upload;

    if (atomic_load(&u->writer) != r->writer)
        return ERR_CONFLICT;
    if (r->action == UPLOAD_END)
        dismiss_writer(u);
    return u->add != NULL ? save_add(u, &r->state) : ERR_OK;
}

static enum err conclude(struct upload_request *r)
{
    assert(r->state.is_stored);
    if (r->state.result != NULL)
        return ERR_OK;
    r->state.result = r->result;
    r->result = NULL;
    return write_record(r->upload, &r->state);
}

static enum err run_action(void *arg)
{
    struct upload_request *r = arg;
    struct resumable *u = r->upload;

    switch (r->action) {
    case UPLOAD_CREATE:
        return write_record(u, &r->state);
    case UPLOAD_SETTLE:
        return settle(u, &r->state);
    case UPLOAD_OPEN:
        return admit_writer(r);
    case UPLOAD_SAVE:
    case UPLOAD_END:
        return save_for_writer(r);
    case UPLOAD_CONCLUDE:
        return conclude(r);
    case UPLOAD_SLEEP:
        if (u->add != NULL && save_add(u, &r->state) == ERR_OK)
            close_add(u);
        return ERR_OK;
    case UPLOAD_DELETE:
        remove_files(u);
        return ERR_OK;
    }
    return ERR_INTERNAL;
}

/* The content stays until the record no longer needs it. */
static enum err record_outcome(void *arg)
{
    struct upload_request *r = arg;
    struct resumable *u = r->upload;
    enum err e = r->store_err;
    char path[PATH_MAX];

    upload_file_path(u->table->dir, u->spec.id, ".data", path);
    if (e == ERR_MISMATCH)
        remove_files(u);
    if (e == ERR_OK && write_record(u, &r->state) == ERR_OK)
        staging_unlink(r->stored, path);
    if (e != ERR_OK)
        count_file(u);
    blob_unref(r->stored);
    r->stored = NULL;
    return e;
}

/* ---- loop: requests -------------------------------------------------------*/

static void begin_request(struct resumable *u);

static void forget_upload(struct resumable *u)
{
    if (!list_is_linked(&u->node))
        return;
    list_remove(&u->node);
    resumable_unref(u);
}

static void end_request(struct upload_request *r, enum err e)
{
    struct resumable *u = r->upload;
    bool has_next;

    u->state = r->state;
    u->used_ms = clock_mono_ms();
    if (r->action == UPLOAD_CREATE && e != ERR_OK)
        forget_upload(u);
    list_remove(&r->queued);
    has_next = !list_is_empty(&u->queue);
    if (r->done != NULL)
        r->done(e, r->arg);
    if (has_next)
        begin_request(u);
    resumable_unref(u);
}

static void on_outcome_recorded(enum err e, void *arg)
{
    struct upload_request *r = arg;

    r->upload->table->steps--;
    end_request(r, e);
}

static char *format_added(const struct store_added *added)
{
    char hash[HASH_TEXT_SIZE], *text;

    hash_format(&added->hash, hash);
    return asprintf(&text,
                    "{\"hash\":\"%s\",\"size\":%" PRIu64 ",\"created\":%s}",
                    hash, added->size, added->created ? "true" : "false") >= 0
               ? text
               : NULL;
}

void resumable_conclude(struct upload_request *r, enum err e)
{
    const struct store_added *added = &r->added;
    struct resumable *u = r->upload;
    struct resumables *all = u->table;

    if (e == ERR_OK && !u->spec.is_image &&
        (r->state.result = format_added(added)) == NULL)
        e = ERR_NOMEM;
    r->store_err = e;
    r->state.is_stored = e == ERR_OK;
    if (e == ERR_OK && !all->is_closed)
        r->stored = store_peek(all->store, &added->hash);
    if (e == ERR_MISMATCH)
        forget_upload(u);
    if (!all->is_closed && staging_run(all->store, record_outcome,
                                       on_outcome_recorded, r) == ERR_OK)
        all->steps++;
    else
        end_request(r, record_outcome(r));
}

static void on_stored(enum err e, const struct store_added *added, void *arg)
{
    struct upload_request *r = arg;

    r->added = *added;
    r->state.hash = added->hash;
    if (e == ERR_OK)
        r->on_stored(r);
    else
        resumable_conclude(r, e);
}

static void on_action_done(enum err e, void *arg)
{
    struct upload_request *r = arg;
    struct resumable *u = r->upload;
    struct store_add *add;

    u->table->steps--;
    if (e != ERR_OK || r->action != UPLOAD_END || r->state.is_stored ||
        r->state.offset < u->spec.length) {
        end_request(r, e);
        return;
    }
    u->state = r->state;
    add = u->add;
    u->add = NULL;
    u->awaited_ms = clock_mono_ms();
    atomic_store(&u->is_cancelled, false);
    store_add_cancel_on(add, &u->is_cancelled);
    upload_target_finish(&r->target, add, on_stored, r);
}

static void begin_request(struct resumable *u)
{
    struct upload_request *r =
        LIST_ENTRY(u->queue.next, struct upload_request, queued);
    struct resumables *all = u->table;
    enum err e = all->is_closed ? ERR_CLOSED : ERR_NOT_FOUND;

    r->state = u->state;
    if (!all->is_closed && list_is_linked(&u->node))
        e = staging_run(all->store, run_action, on_action_done, r);
    if (e != ERR_OK) {
        end_request(r, e);
        return;
    }
    all->steps++;
    if (r->action == UPLOAD_DELETE)
        forget_upload(u);
}

void resumable_submit(struct upload_request *r)
{
    struct resumable *u = resumable_ref(r->upload);
    bool is_first = list_is_empty(&u->queue);

    list_push_back(&u->queue, &r->queued);
    if (is_first)
        begin_request(u);
}

/* ---- loop: the table ------------------------------------------------------*/

uint64_t resumables_allocated(const struct resumables *all)
{
    return upload_files_allocated(all->dir);
}

uint64_t resumable_received(const struct resumable *u)
{
    char path[PATH_MAX];
    struct stat st;

    upload_file_path(u->table->dir, u->spec.id, ".data", path);
    if (!u->state.is_same_boot || stat(path, &st) != 0)
        return u->state.offset;
    return max_u64(u->state.offset,
                   min_u64((uint64_t)st.st_size, u->spec.length));
}

static struct resumable *next_upload(struct resumables *all,
                                     struct resumable *u)
{
    struct list *next = u != NULL ? u->node.next : all->all.next;

    return next != &all->all ? LIST_ENTRY(next, struct resumable, node) : NULL;
}

struct resumable *resumables_next(struct resumables *all, struct resumable *u)
{
    do
        u = next_upload(all, u);
    while (u != NULL && atomic_load(&u->is_abandoned));
    return u;
}

size_t resumables_unfinished(struct resumables *all)
{
    size_t len = 0;

    for (struct resumable *u = NULL; (u = resumables_next(all, u)) != NULL;)
        len += u->state.result == NULL;
    return len;
}

static bool is_idle(const struct resumable *u)
{
    return list_is_empty(&u->queue) && atomic_load(&u->writer) == 0;
}

static void start_upkeep(struct resumable *u, enum upload_action action)
{
    u->upkeep = (struct upload_request){.upload = u, .action = action};
    resumable_submit(&u->upkeep);
}

/* Takes over the strings of `spec` on success. */
static struct resumable *insert_upload(struct resumables *all,
                                       struct upload_spec *spec)
{
    struct resumable *u = calloc(1, sizeof *u);

    if (u == NULL)
        return NULL;
    u->table = all;
    u->spec = *spec;
    *spec = (struct upload_spec){0};
    atomic_init(&u->refs, 1);
    list_init(&u->queue);
    pthread_mutex_init(&u->lock, NULL);
    list_push_back(&all->all, &u->node);
    return u;
}

static enum err make_place(struct resumables *all, const char *creator)
{
    struct resumable *oldest = NULL;
    size_t len = 0, own = 0;

    for (struct resumable *u = NULL; (u = next_upload(all, u)) != NULL; len++) {
        if (!u->state.is_stored)
            own += strcmp(u->spec.creator, creator) == 0;
        else if (is_idle(u) && (oldest == NULL ||
                                u->state.expires_ms < oldest->state.expires_ms))
            oldest = u;
    }
    if (own >= RESUMABLES_PER_CREATOR ||
        (len >= RESUMABLES_MAX && oldest == NULL))
        return ERR_LIMIT;
    if (len >= RESUMABLES_MAX)
        start_upkeep(oldest, UPLOAD_DELETE);
    return ERR_OK;
}

enum err resumables_add(struct resumables *all, struct upload_spec *spec,
                        struct resumable **out)
{
    enum err e = make_place(all, spec->creator);
    struct resumable *u = e == ERR_OK ? insert_upload(all, spec) : NULL;

    if (u == NULL)
        return e == ERR_OK ? ERR_NOMEM : e;
    snprintf(u->spec.id, sizeof u->spec.id, "%016" PRIx64 "%016" PRIx64,
             rng_u64(), rng_u64());
    u->state.is_same_boot = true;
    *out = resumable_ref(u);
    return ERR_OK;
}

/* Stop hashing an upload that is to be deleted, or that nobody awaits. It stays resumable. */
static void cancel_if_unwanted(struct resumable *u)
{
    bool is_deleted = false;

    LIST_FOREACH (it, tmp, &u->queue) {
        const struct upload_request *r =
            LIST_ENTRY(it, struct upload_request, queued);

        is_deleted |= r->action == UPLOAD_DELETE;
        if (r->has_client_left != NULL && !atomic_load(r->has_client_left))
            u->awaited_ms = clock_mono_ms();
    }
    if (is_deleted || clock_mono_ms() >= u->awaited_ms + RETURN_MS)
        atomic_store(&u->is_cancelled, true);
}

void resumables_tick(struct resumables *all)
{
    LIST_FOREACH (it, tmp, &all->all) {
        struct resumable *u = LIST_ENTRY(it, struct resumable, node);

        cancel_if_unwanted(u);
        if (!is_idle(u))
            continue;
        if (atomic_load(&u->is_abandoned) ||
            clock_wall_ms() >= u->state.expires_ms)
            start_upkeep(u, UPLOAD_DELETE);
        else if (u->add != NULL &&
                 clock_mono_ms() >= u->used_ms + SLEEP_AFTER_MS)
            start_upkeep(u, UPLOAD_SLEEP);
    }
}

static void on_record(struct upload_spec *spec, struct upload_state *state,
                      void *arg)
{
    struct resumable *u = insert_upload(arg, spec);

    if (u == NULL) {
        upload_spec_clear(spec);
        free(state->result);
        return;
    }
    u->state = *state;
    count_file(u);
}

enum err resumables_new(struct store *store, struct loop *loop,
                        const char *store_dir, uint64_t expiry_ms,
                        struct resumables **out)
{
    struct resumables *all = malloc(sizeof *all);

    if (all == NULL)
        return ERR_NOMEM;
    *all = (struct resumables){
        .store = store, .loop = loop, .expiry_ms = expiry_ms};
    list_init(&all->all);
    if (asprintf(&all->dir, "%s/" STAGING_DIR, store_dir) < 0) {
        free(all);
        return ERR_NOMEM;
    }
    upload_records_load(all->dir, on_record, all);
    *out = all;
    return ERR_OK;
}

void resumables_close(struct resumables *all)
{
    if (all == NULL)
        return;
    all->is_closed = true;
    while (all->steps > 0)
        loop_run_once(all->loop, 10);
    for (struct resumable *u = NULL; (u = next_upload(all, u)) != NULL;)
        if (u->add != NULL && save_add(u, &u->state) == ERR_OK)
            close_add(u);
}

void resumables_free(struct resumables *all)
{
    if (all == NULL)
        return;
    LIST_FOREACH (it, tmp, &all->all)
        forget_upload(LIST_ENTRY(it, struct resumable, node));
    free(all->dir);
    free(all);
}
