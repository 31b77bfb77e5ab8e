/* The node's own registrations are held in memory and in the file "overlays", one per line:
 *
 *     KEY VALUE
 *
 * These are the key and the value of the catalogue's entry. In the file, the value also has the
 * fields of struct overlay_file. One idempotent pass runs after each change, and periodically while
 * the node has registrations:
 *
 *     apply the latest check of the files -> start the next check -> save -> answer waiting calls
 *     -> reconcile the node's entries overlay/NAME/VERSION/HASH/NODE/ID/ with the registrations
 *
 * Any member ends a registration by setting "unregistered" in its entry. The node of the
 * registration then drops it from its file, and deletes the entry.
 *
 * A consumer may not write such entries, so its leases report its overlays (leases.c). After a
 * demotion, the members delete each entry of the node as soon as a lease has taken its place. */
#include "images/overlays.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "base/array.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/statefile.h"
#include "base/text.h"
#include "base/workers.h"
#include "images/catalogue_int.h"
#include "images/overlay_file.h"

#define CHECK_MS 3000 /* the interval of checks */
/* A file must be missing for this long, because a program may be replacing it. */
#define MISSING_MS 2000
/* A new registration waits this long for its first check. */
#define FIRST_CHECK_MS 5000
/* Events start a check at most this often, plus 1 ms for each registration. */
#define EVENT_GAP_MS 20
#define RETRY_FIRST_MS 50
#define RETRY_MAX_MS 60000
#define NO_HEADER 2 /* differs from every fingerprint, which is odd */
#define MOVED_SUFFIX " (moved)"

struct own_overlay {
    struct registered_overlay r;
    struct overlay_file file;
    uint64_t missing_ms; /* since when, by the loop's clock; 0: not missing */
    bool is_checked;
    bool is_new;         /* a client has just stated the base */
    bool was_renamed;    /* according to the latest check */
    bool is_displaced;   /* the running check still has the earlier path */
    bool was_replaced;   /* likewise: another file has taken over its id */
    bool is_overwritten; /* another overlay was renamed to this path */
    bool
        is_stranded; /* this consumer cannot delete the entry, which still counts */
};

/* One check of all files. A file system can block for ever, so the check has a detached thread,
 * which neither occupies a worker nor delays the node's exit. */
struct overlay_check {
    atomic_int owners; /* the loop, and the thread until it has finished */
    uint64_t started_ms;
    int inotify; /* its own descriptor, or -1 */
    size_t len;
    char (*ids)[OVERLAY_ID_SIZE]; /* of the registrations; follows `files` */
    struct checked_file files[];
};

/* A call of overlays_register() or overlays_refresh() that has not completed. */
struct overlay_waiter {
    struct list list;
    char id[OVERLAY_ID_SIZE];
    bool replaces;
    uint64_t check; /* the number of the check that a refresh awaits, or 0 */
    uint64_t deadline_ms; /* of the first check */
    uint64_t change;      /* that must be saved; 0 until the check has ended */
    catalogue_done_fn *done;
    void *arg;
};

struct overlays {
    struct overlays_config cfg;
    char path[PATH_MAX + 16];
    struct own_overlay *own; /* the oldest first */
    size_t len, cap;
    struct list waiters;

    struct overlay_check *check; /* NULL unless one is running */
    uint64_t check_due_ms, checked_ms;
    uint64_t checks;       /* how many have been applied */
    struct poller *events; /* of `inotify`; may be NULL */
    int inotify;           /* -1 until a check needs it */

    uint64_t changes; /* counter of changes to `own` */
    uint64_t saving;  /* value of `changes` when `text` was built */
    /* Value of `changes` that the last finished save covered, even if it failed. */
    uint64_t attempted;
    struct work save;
    struct buf text;   /* the worker owns this and `save_err` during a save */
    enum err save_err; /* result of the latest save */
    struct backoff save_backoff;
    uint64_t save_due_ms; /* of the retry of a failed save */

    size_t calls; /* running calls to the catalogue */
    struct backoff publish_backoff;
    uint64_t publish_due_ms;

    struct timer *timer;
    struct defer defer;
    bool is_closing;
};

bool overlay_path_is_valid(const char *path)
{
    size_t len = strlen(path);

    return *path == '/' && len < OVERLAY_PATH_SIZE && utf8_is_text(path, len);
}

void overlays_reconcile(struct overlays *o)
{
    if (!o->is_closing)
        loop_defer(o->cfg.loop, &o->defer);
}

/* ---- the node's own registrations ---------------------------------------- */

static struct own_overlay *find_own(const struct overlays *o, const char *id)
{
    for (size_t i = 0; i < o->len; i++)
        if (strcmp(o->own[i].r.id, id) == 0)
            return &o->own[i];
    return NULL;
}

static enum err add_own(struct overlays *o, const struct own_overlay *v)
{
    if (o->len >= OVERLAYS_MAX)
        return ERR_LIMIT;
    if (ARRAY_GROW(o->own, o->len, o->cap) != ERR_OK)
        return ERR_NOMEM;
    o->own[o->len++] = *v;
    return ERR_OK;
}

static void note_change(struct overlays *o)
{
    o->changes++;
    backoff_reset(&o->publish_backoff);
    o->publish_due_ms = 0;
    overlays_reconcile(o);
    o->cfg.changed(o->cfg.arg);
}

/* The registration stays in `own` until its entry is deleted. */
static void end_own(struct overlays *o, struct own_overlay *v, const char *why)
{
    if (v->r.is_ended)
        return;
    log_info(LOG_IMAGES, "the overlay %s no longer keeps %s:%s: %s", v->r.path,
             v->r.name, v->r.version, why);
    v->r.is_ended = true;
    note_change(o);
}

/* Another overlay has the path of `v` now. If the file of `v` may have been moved away, its
 * registration stays, under a path that no client takes for that other overlay. */
static void displace_own(struct overlays *o, struct own_overlay *v,
                         const char *why)
{
    size_t len = strlen(v->r.path);

    if (v->r.is_ended || !v->file.may_be_elsewhere) {
        end_own(o, v, why);
        return;
    }
    if (len + sizeof MOVED_SUFFIX > sizeof v->r.path)
        return;
    memcpy(v->r.path + len, MOVED_SUFFIX, sizeof MOVED_SUFFIX);
    v->r.is_visible = false;
    v->is_overwritten = false;
    v->is_displaced = true;
    note_change(o);
}

/* ---- keys and values ----------------------------------------------------- */

static void format_key(const struct registered_overlay *r,
                       char out[static CATALOGUE_KEY_MAX + 1])
{
    char hash[HASH_TEXT_SIZE], node[NODE_ID_HEX_SIZE];

    hash_format(&r->hash, hash);
    node_id_hex(&r->node, node);
    snprintf(out, CATALOGUE_KEY_MAX + 1, OVERLAY_KEY "%s/%s/%s/%s/%s/", r->name,
             r->version, hash, node, r->id);
}

/* `f` may be NULL. Returns NULL if memory runs out. */
static char *format_value(const struct registered_overlay *r,
                          const struct overlay_file *f)
{
    json_t *v = json_pack(
        "{s:s, s:s, s:I, s:I, s:b, s:b, s:b, s:s, s:o*}", "host", r->host,
        "path", r->path, "size", (json_int_t)r->size, "registered_ms",
        (json_int_t)r->registered_ms, "by_name", (int)r->is_by_name, "visible",
        (int)r->is_visible, "unregistered", (int)r->is_ended, "base",
        overlay_base_names[r->base], "temporary",
        r->is_temporary ? json_true() : NULL);
    json_t *dirs = f != NULL ? json_array() : NULL;
    int failed = v == NULL;
    char *text;

    for (size_t i = 0; f != NULL && i < OVERLAY_FILE_DIRS; i++)
        failed |=
            json_array_append_new(dirs, json_integer((json_int_t)f->dirs[i]));
    if (f != NULL)
        failed |=
            json_object_set_new(v, "dirs", dirs) |
            json_object_set_new(v, "header",
                                json_integer((json_int_t)f->followed)) |
            json_object_set_new(v, "detached", json_boolean(r->is_detached)) |
            json_object_set_new(v, "file_id", json_string(f->id)) |
            json_object_set_new(v, "deleted", json_boolean(f->was_deleted));
    text = failed ? NULL : json_dumps(v, JSON_COMPACT);
    json_decref(v);
    return text;
}

/* ---- the file ------------------------------------------------------------ */

static void parse_file(const json_t *value, struct overlay_file *f)
{
    const char *id = json_string_value(json_object_get(value, "file_id"));

    if (id != NULL)
        utf8_copy_text(f->id, sizeof f->id, id, strlen(id));
    f->followed =
        (uint64_t)json_integer_value(json_object_get(value, "header"));
    f->was_deleted = json_is_true(json_object_get(value, "deleted"));
    for (size_t i = 0; i < OVERLAY_FILE_DIRS; i++)
        f->dirs[i] = (uint64_t)json_integer_value(
            json_array_get(json_object_get(value, "dirs"), i));
}

static enum err load_line(char *line, void *arg)
{
    struct overlays *o = arg;
    struct catalogue_record *entry = calloc(1, sizeof *entry);
    const char *key = strsep(&line, " ");
    json_t *value = json_loads(line != NULL ? line : "", 0, NULL);
    struct own_overlay v = {0};
    enum err e = entry != NULL ? ERR_CORRUPT : ERR_NOMEM;

    if (entry != NULL) {
        snprintf(entry->key, sizeof entry->key, "%s", key);
        entry_parse_key(entry);
        if (entry->kind == ENTRY_OVERLAY &&
            entry_parse_overlay(value, entry->overlay)) {
            v.r = *entry->overlay;
            v.r.node = o->cfg.self; /* the node may have a new key */
            v.r.is_detached = json_is_true(json_object_get(value, "detached"));
            parse_file(value, &v.file);
            e = find_own(o, v.r.id) == NULL ? add_own(o, &v) : ERR_OK;
        }
        entry_free(entry);
    }
    json_decref(value);
    return e;
}

static const struct statefile overlays_file = {
    .magic = "firn overlays",
    .version = 1,
    .parse_line = load_line,
    .skips_damage = true,
};

static enum err format_file(const struct overlays *o, struct buf *out)
{
    enum err e = statefile_header(&overlays_file, out);

    for (size_t i = 0; i < o->len && e == ERR_OK; i++) {
        char key[CATALOGUE_KEY_MAX + 1];
        char *value = format_value(&o->own[i].r, &o->own[i].file);

        format_key(&o->own[i].r, key);
        e = value != NULL ? buf_printf(out, "%s %s\n", key, value) : ERR_NOMEM;
        free(value);
    }
    return e;
}

static void write_file(struct work *w)
{
    struct overlays *o = LIST_ENTRY(w, struct overlays, save);

    if (o->save_err == ERR_OK)
        o->save_err = buf_save(&o->text, o->path);
}

static bool is_saved(const struct overlays *o)
{
    return o->attempted == o->changes && o->save_err == ERR_OK;
}

static void start_save(struct overlays *o, uint64_t now_ms)
{
    if (o->saving != o->attempted || is_saved(o) ||
        (o->attempted == o->changes && now_ms < o->save_due_ms))
        return;
    o->changes += o->attempted == o->changes;
    o->saving = o->changes;
    o->save_err = format_file(o, &o->text);
    workers_submit(o->cfg.workers, &o->save);
}

static void finish_waiter(struct overlay_waiter *w, enum err e)
{
    list_remove(&w->list);
    w->done(e, w->arg);
    free(w);
}

static void finish_save(struct work *work)
{
    struct overlays *o = LIST_ENTRY(work, struct overlays, save);

    buf_clear(&o->text);
    o->attempted = o->saving;
    if (o->save_err == ERR_OK) {
        backoff_reset(&o->save_backoff);
    } else {
        log_warn(LOG_IMAGES, "cannot save the overlays to %s: %s", o->path,
                 err_text(o->save_err));
        o->save_due_ms =
            loop_now_ms(o->cfg.loop) + backoff_fail(&o->save_backoff, 0);
    }
    LIST_FOREACH (it, tmp, &o->waiters) {
        struct overlay_waiter *w = LIST_ENTRY(it, struct overlay_waiter, list);

        if (w->change != 0 && w->change <= o->attempted)
            finish_waiter(w, o->save_err);
    }
    overlays_reconcile(o);
}

/* ---- checking the files -------------------------------------------------- */

static void release_check(struct overlay_check *check)
{
    if (check == NULL || atomic_fetch_sub(&check->owners, 1) > 1)
        return;
    if (check->inotify >= 0)
        close(check->inotify);
    free(check);
}

static void *run_check(void *arg)
{
    struct overlay_check *check = arg;

    overlay_files_check(check->inotify, check->files, check->len);
    release_check(check);
    return NULL;
}

/* The other nodes must learn of a rebase before they delete the new base. */
static void on_file_event(struct poller *p, void *arg)
{
    struct overlays *o = arg;

    poller_want(p, false, false);
    o->check_due_ms =
        min_u64(o->check_due_ms, o->checked_ms + EVENT_GAP_MS + o->len);
    overlays_reconcile(o);
}

/* After a failure, the next check is due as usual. */
static void start_check(struct overlays *o, uint64_t now_ms)
{
    struct overlay_check *check;
    pthread_t thread;

    if (o->check != NULL || o->len == 0 || now_ms < o->check_due_ms)
        return;
    o->check_due_ms = now_ms + CHECK_MS;
    check = calloc(1, sizeof *check +
                          o->len * (sizeof *check->files + OVERLAY_ID_SIZE));
    if (check == NULL)
        return;
    atomic_init(&check->owners, 2);
    check->started_ms = now_ms;
    check->len = o->len;
    check->ids = (void *)(check->files + o->len);
    /* Without inotify, no overlay counts as deleted. */
    if (o->inotify < 0)
        o->inotify = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    if (o->inotify >= 0 && o->events == NULL)
        (void)!poller_new(o->cfg.loop, o->inotify, on_file_event, o,
                          &o->events);
    check->inotify = fcntl(o->inotify, F_DUPFD_CLOEXEC, 0);
    for (size_t i = 0; i < o->len; i++) {
        o->own[i].is_displaced = false;
        memcpy(check->ids[i], o->own[i].r.id, OVERLAY_ID_SIZE);
        memcpy(check->files[i].path, o->own[i].r.path, OVERLAY_PATH_SIZE);
        check->files[i].file = o->own[i].file;
    }
    if (pthread_create(&thread, NULL, run_check, check) != 0) {
        atomic_store(&check->owners, 1);
        release_check(check);
        return;
    }
    pthread_detach(thread);
    o->check = check;
}

static void apply_result(struct overlays *o, struct own_overlay *v,
                         const struct checked_file *f, uint64_t at_ms)
{
    const struct overlay_file old = v->file;
    bool is_visible = f->presence != OVERLAY_HIDDEN;

    v->file = f->file;
    /* A crash can follow the check that saw the deletion. */
    if ((f->saw_deletion || (old.was_deleted && !v->is_checked)) &&
        !v->r.is_ended && !v->r.is_detached && !v->r.is_temporary)
        o->cfg.may_have_moved(&v->r, o->cfg.arg);
    if (v->is_displaced)
        return;
    v->is_checked = true;
    v->was_renamed = strcmp(f->path, v->r.path) != 0;
    v->was_replaced = strcmp(old.id, v->file.id) != 0;
    if (v->is_overwritten && !v->was_renamed &&
        f->presence == OVERLAY_PRESENT) {
        displace_own(o, v, "another overlay has replaced the file");
        return;
    }
    v->is_overwritten = false;
    if (f->presence != OVERLAY_DELETED)
        v->missing_ms = 0;
    else if (v->missing_ms == 0)
        v->missing_ms = at_ms;
    else if (at_ms - v->missing_ms >= MISSING_MS)
        end_own(o, v, "the file was deleted");
    if (is_visible == v->r.is_visible && !v->was_renamed && !v->was_replaced &&
        old.was_deleted == v->file.was_deleted &&
        memcmp(old.dirs, v->file.dirs, sizeof old.dirs) == 0)
        return;
    v->r.is_visible = is_visible;
    memcpy(v->r.path, f->path, sizeof v->r.path);
    note_change(o);
}

/* The next check ends these registrations, unless it finds that their files were renamed too. */
static void mark_overwritten(struct overlays *o, const struct own_overlay *by)
{
    for (struct own_overlay *v = o->own; v < o->own + o->len; v++)
        v->is_overwritten |=
            strcmp(v->r.path, by->r.path) == 0 &&
            strcmp(v->r.host, by->r.host) == 0 &&
            (v->was_replaced || strcmp(v->file.id, by->file.id) != 0) &&
            v->is_checked && !v->was_renamed;
}

static bool has_same_base(const struct registered_overlay *a,
                          const struct registered_overlay *b)
{
    return hash_equal(&a->hash, &b->hash) && strcmp(a->name, b->name) == 0 &&
           strcmp(a->version, b->version) == 0 &&
           a->is_by_name == b->is_by_name;
}

/* Only a listed version qualifies, so a header cannot make another blob readable as an image. */
static const struct image *find_named_base(struct catalogue *c,
                                           const struct own_overlay *v)
{
    const struct overlay_header *h = &v->file.header;
    const struct image *im;

    if (!h->has_hash)
        return catalogue_version(c, h->name, h->version);
    im = catalogue_content(c, h->name, h->version, &h->hash);
    return im != NULL || hash_equal(&h->hash, &v->r.hash)
               ? im
               : catalogue_find_hash(c, &h->hash);
}

/* The base is part of the entry's key, so another base needs another registration. */
static void change_base(struct overlays *o, size_t index,
                        const struct image *im)
{
    struct own_overlay new = o->own[index];
    bool exists = false;

    memcpy(new.r.name, im->name, sizeof new.r.name);
    memcpy(new.r.version, im->version, sizeof new.r.version);
    new.r.hash = im->hash;
    new.r.size = im->size;
    new.r.base = BASE_PENDING;
    new.r.is_by_name = !new.file.header.has_hash;
    new.file.followed = new.file.header.fingerprint;
    if (has_same_base(&new.r, &o->own[index].r)) {
        o->own[index].file = new.file;
        note_change(o);
        return;
    }
    snprintf(new.r.id, sizeof new.r.id, "%016" PRIx64, rng_u64());
    for (const struct own_overlay *v = o->own; v < o->own + o->len; v++)
        exists |= !v->r.is_ended && has_same_base(&v->r, &new.r) &&
                  strcmp(v->r.path, new.r.path) == 0 &&
                  strcmp(v->r.host, new.r.host) == 0 &&
                  strcmp(v->file.id, new.file.id) == 0;
    if (exists || add_own(o, &new) == ERR_OK)
        end_own(o, &o->own[index], "the file has another base");
}

/* The client's statement holds until the header changes. A header that identifies nothing keeps the
 * registered base, and is tried again after each check, because its version may be yet to arrive. */
static void follow_header(struct overlays *o, size_t index)
{
    struct own_overlay *v = &o->own[index];
    const struct overlay_header *h = &v->file.header;
    const struct image *im;
    bool is_new = v->is_new;

    v->is_new &= !v->is_checked;
    if (v->r.is_ended || h->fingerprint == 0 ||
        h->fingerprint == v->file.followed)
        return;
    if (is_new || h->is_standalone) {
        v->r.is_detached = v->file.followed != 0;
        v->file.followed = h->fingerprint;
        note_change(o);
        return;
    }
    if (v->r.is_detached) {
        v->r.is_detached = false;
        v->file.followed = NO_HEADER;
        note_change(o);
    }
    im = find_named_base(o->cfg.catalogue, v);
    if (im != NULL)
        change_base(o, index, im);
}

static void apply_check(struct overlays *o)
{
    struct overlay_check *check = o->check;

    if (check == NULL || atomic_load(&check->owners) > 1)
        return;
    /* `own` keeps its order, and only grows at its end. */
    for (size_t i = 0, k = 0; i < check->len && k < o->len; i++)
        if (strcmp(check->ids[i], o->own[k].r.id) == 0)
            apply_result(o, &o->own[k++], &check->files[i], check->started_ms);
    for (size_t i = 0; i < o->len; i++)
        if (o->own[i].was_renamed)
            mark_overwritten(o, &o->own[i]);
    for (size_t i = 0; i < o->len; i++)
        follow_header(o, i);
    if (o->events != NULL)
        poller_want(o->events, true, false);
    o->checks++;
    o->checked_ms = check->started_ms;
    o->check = NULL;
    release_check(check);
}

/* ---- publishing ---------------------------------------------------------- */

static void end_call(enum err e, void *arg)
{
    struct overlays *o = arg;

    (void)e; /* a later pass tries again */
    if (--o->calls == 0)
        overlays_reconcile(o);
}

static const struct registered_overlay *find_entry(const struct overlays *o,
                                                   const char *key)
{
    const struct catalogue *c = o->cfg.catalogue;
    size_t i = index_find_overlays(c, key);

    return i < c->overlays.len && strcmp(c->overlays.at[i]->key, key) == 0
               ? c->overlays.at[i]->overlay
               : NULL;
}

/* Restore the registrations that only the catalogue has, as after the loss of the file. Without a
 * file id, they last until a client ends them. */
static void adopt_entries(struct overlays *o)
{
    const struct catalogue *c = o->cfg.catalogue;

    for (size_t i = 0; i < c->overlays.len; i++) {
        const struct catalogue_record *r = c->overlays.at[i];

        if (r->is_read && node_id_equal(&r->node, &o->cfg.self) &&
            find_own(o, r->overlay->id) == NULL &&
            add_own(o, &(struct own_overlay){.r = *r->overlay}) == ERR_OK)
            note_change(o);
    }
}

/* Returns false once an ended registration has no entry any more. */
static bool publish_own(struct overlays *o, struct own_overlay *v)
{
    char key[CATALOGUE_KEY_MAX + 1], *value = NULL;
    bool is_consumer = catalogue_is_consumer(o->cfg.catalogue);
    const struct registered_overlay *entry;

    format_key(&v->r, key);
    entry = find_entry(o, key);
    if (entry != NULL && entry->is_ended)
        end_own(o, v, "it was unregistered");
    if (v->is_stranded != (is_consumer && entry != NULL && !entry->is_ended)) {
        v->is_stranded = !v->is_stranded;
        o->cfg.changed(o->cfg.arg);
    }
    /* An ended registration stays as long as its entry, which adopt_entries() would otherwise
     * restore. */
    if (is_consumer)
        return !v->r.is_ended || entry != NULL;
    if (v->r.is_ended || v->r.is_detached) {
        if (entry == NULL)
            return !v->r.is_ended;
        /* Otherwise a restart would publish the registration again. */
        if (!is_saved(o))
            return true;
    } else if ((entry != NULL && entry->is_visible == v->r.is_visible &&
                entry->base == v->r.base &&
                strcmp(entry->path, v->r.path) == 0) ||
               (value = format_value(&v->r, NULL)) == NULL) {
        return true;
    }
    o->calls++;
    catalogue_write(o->cfg.catalogue, key, value, end_call, o);
    free(value);
    return true;
}

static bool is_reported_by_lease(const struct catalogue *c,
                                 const struct registered_overlay *r)
{
    for (size_t i = index_find_leases(c, r->name, r->version);
         i < c->leases.len; i++) {
        const struct catalogue_record *lease = c->leases.at[i];

        if (strcmp(lease->image.name, r->name) != 0 ||
            strcmp(lease->image.version, r->version) != 0)
            break;
        if (lease->has_overlay && node_id_equal(&lease->node, &r->node) &&
            hash_equal(&lease->image.hash, &r->hash))
            return true;
    }
    return false;
}

/* An entry that a member has ended stays, because it is the only message to the consumer. */
static void delete_demoted_entries(struct overlays *o)
{
    struct catalogue *c = o->cfg.catalogue;

    for (size_t i = 0; i < c->overlays.len && !catalogue_is_consumer(c); i++) {
        const struct catalogue_record *r = c->overlays.at[i];

        if (!r->is_read || r->overlay->is_ended ||
            !docs_is_consumer(c->cfg.docs, &r->node) ||
            !is_reported_by_lease(c, r->overlay))
            continue;
        o->calls++;
        catalogue_delete_known(c, r->key, end_call, o);
    }
}

/* Registrations of one file, or of unreadable files in one directory, share a watch. */
static void drop_watch(struct overlays *o, int watch)
{
    for (size_t i = 0; i < o->len; i++)
        if (o->own[i].file.watch == watch && !o->own[i].r.is_ended)
            return;
    if (watch != 0)
        (void)inotify_rm_watch(o->inotify, watch);
}

/* Each write triggers another pass. The backoff keeps a write that fails, or that loses against a
 * later timestamp, from repeating in a tight loop. */
static void publish(enum err e, void *arg)
{
    struct overlays *o = arg;
    size_t kept = 0;

    if (e == ERR_OK && !o->is_closing) {
        adopt_entries(o);
        delete_demoted_entries(o);
        for (size_t i = 0; i < o->len; i++)
            if (publish_own(o, &o->own[i]))
                o->own[kept++] = o->own[i];
            else
                drop_watch(o, o->own[i].file.watch);
        if (kept < o->len) {
            o->len = kept;
            note_change(o);
        }
    }
    if (--o->calls > 0 || e != ERR_OK)
        o->publish_due_ms =
            loop_now_ms(o->cfg.loop) + backoff_fail(&o->publish_backoff, 0);
}

/* ---- the pass ------------------------------------------------------------ */

/* This runs after the check, which has moved the registrations of renamed files out of the way. */
static void end_replaced(struct overlays *o, const struct own_overlay *new,
                         bool replaces)
{
    for (struct own_overlay *v = o->own; v < new; v++) {
        bool is_weaker = !has_same_base(&v->r, &new->r) ||
                         (new->r.is_temporary && !v->r.is_temporary);

        if ((!replaces && is_weaker) || strcmp(v->r.host, new->r.host) != 0)
            continue;
        if (strcmp(v->r.path, new->r.path) == 0)
            displace_own(o, v, "the path was registered again");
        /* The new registration must be able to see the file, or a client could guess its id. */
        else if (v->file.may_be_elsewhere && new->r.is_visible &&
                 strcmp(v->file.id, new->file.id) == 0 &&
                 has_same_base(&v->r, &new->r))
            end_own(o, v, "the file was registered under its new path");
    }
}

static void advance_waiters(struct overlays *o, uint64_t now_ms)
{
    LIST_FOREACH (it, tmp, &o->waiters) {
        struct overlay_waiter *w = LIST_ENTRY(it, struct overlay_waiter, list);
        const struct own_overlay *v = find_own(o, w->id);

        if (w->check != 0) {
            if (o->checks >= w->check || o->len == 0 ||
                now_ms >= w->deadline_ms)
                finish_waiter(w, ERR_OK);
            continue;
        }
        if (w->change != 0 ||
            (v != NULL && !v->is_checked && now_ms < w->deadline_ms))
            continue;
        if (v != NULL)
            end_replaced(o, v, w->replaces);
        w->change = ++o->changes;
    }
}

/* A running check is polled, at intervals that double. */
static void schedule_pass(struct overlays *o, uint64_t now_ms)
{
    uint64_t due_ms = o->check_due_ms;

    if (o->check != NULL)
        due_ms = now_ms + min_u64(now_ms - o->check->started_ms + 2, CHECK_MS);
    if (o->publish_due_ms > now_ms)
        due_ms = min_u64(due_ms, o->publish_due_ms);
    if (o->len > 0)
        timer_start(o->timer, due_ms > now_ms ? due_ms - now_ms : 0);
    else if (o->publish_due_ms > now_ms)
        timer_start(o->timer, o->publish_due_ms - now_ms);
}

static void run_pass(struct defer *d)
{
    struct overlays *o = LIST_ENTRY(d, struct overlays, defer);
    uint64_t now = loop_now_ms(o->cfg.loop);

    apply_check(o);
    start_check(o, now);
    advance_waiters(o, now);
    start_save(o, now);
    if (o->calls == 0 && now >= o->publish_due_ms) {
        o->calls++;
        catalogue_sync(o->cfg.catalogue, publish, o);
    }
    schedule_pass(o, now);
}

static void on_timer(struct timer *t, void *arg)
{
    overlays_reconcile(arg);
}

/* ---- queries and changes ------------------------------------------------- */

static bool matches_word(const char *wanted, const char *word)
{
    return wanted == NULL || strcmp(wanted, word) == 0;
}

static bool matches(const struct overlay_filter *f,
                    const struct registered_overlay *r)
{
    return (!r->is_detached || f->includes_detached) &&
           matches_word(f->name, r->name) &&
           matches_word(f->version, r->version) && matches_word(f->id, r->id) &&
           matches_word(f->path, r->path) &&
           (f->hash == NULL || hash_equal(f->hash, &r->hash));
}

static bool yields_local_copy(const struct overlays *o,
                              const struct own_overlay *v)
{
    const struct catalogue *c = o->cfg.catalogue;
    const struct catalogue_record *copy = NULL;
    const struct image *im;
    bool has_vanished = !v->r.is_visible && v->file.may_be_elsewhere;

    /* After a deletion, the next VM may need the space before MISSING_MS has passed. */
    if (!has_vanished && v->missing_ms == 0)
        return false;
    im = catalogue_entry(c, v->r.name, v->r.version, &v->r.hash);
    while (im != NULL && (copy = catalogue_next_copy(c, im, copy)) != NULL)
        if (!node_id_equal(&copy->node, &o->cfg.self) &&
            !docs_is_consumer(c->cfg.docs, &copy->node) &&
            o->cfg.is_online(&copy->node, o->cfg.arg))
            return true;
    return false;
}

/* `*it` is a position in `own`, or `len` plus a position in the catalogue's index. */
const struct registered_overlay *overlays_next(const struct overlays *o,
                                               const struct overlay_filter *f,
                                               size_t *it)
{
    const struct catalogue *c = o->cfg.catalogue;
    char prefix[CATALOGUE_KEY_MAX + 1] = "";

    while (*it < o->len) {
        const struct own_overlay *v = &o->own[(*it)++];

        if ((!v->r.is_ended || (v->is_stranded && f->includes_stranded)) &&
            matches(f, &v->r) &&
            !(f->needs_local_copy && yields_local_copy(o, v)))
            return &v->r;
    }
    if (f->is_own)
        return NULL;
    if (f->name != NULL)
        snprintf(prefix, sizeof prefix, OVERLAY_KEY "%s/%s", f->name,
                 f->version != NULL ? f->version : "");
    if (*it == o->len)
        *it += index_find_overlays(c, prefix);
    while (*it - o->len < c->overlays.len) {
        const struct catalogue_record *r = c->overlays.at[(*it)++ - o->len];

        if (strncmp(r->key, prefix, strlen(prefix)) != 0)
            break;
        if (!r->overlay->is_ended && matches(f, r->overlay) &&
            !node_id_equal(&r->node, &o->cfg.self) &&
            o->cfg.is_member(&r->node, o->cfg.arg))
            return r->overlay;
    }
    return NULL;
}

void overlays_set_base(struct overlays *o, const struct registered_overlay *r,
                       enum base_state state)
{
    if (r->base == state)
        return;
    find_own(o, r->id)->r.base = state;
    note_change(o);
}

void overlays_register(struct overlays *o, struct registered_overlay *r,
                       const char *file_id, bool replaces,
                       catalogue_done_fn *done, void *arg)
{
    struct overlay_waiter *w = malloc(sizeof *w);
    struct own_overlay v = {.is_new = true};
    enum err e;

    snprintf(r->id, sizeof r->id, "%016" PRIx64, rng_u64());
    r->node = o->cfg.self;
    r->registered_ms = clock_wall_ms();
    v.r = *r;
    snprintf(v.file.id, sizeof v.file.id, "%s", file_id);
    e = w != NULL ? add_own(o, &v) : ERR_NOMEM;
    if (e != ERR_OK) {
        free(w);
        done(e, arg);
        return;
    }
    *w = (struct overlay_waiter){.replaces = replaces,
                                 .deadline_ms =
                                     loop_now_ms(o->cfg.loop) + FIRST_CHECK_MS,
                                 .done = done,
                                 .arg = arg};
    memcpy(w->id, r->id, sizeof w->id);
    list_push_back(&o->waiters, &w->list);
    o->check_due_ms = 0;
    note_change(o);
}

void overlays_refresh(struct overlays *o, catalogue_done_fn *done, void *arg)
{
    struct overlay_waiter *w = o->len > 0 ? malloc(sizeof *w) : NULL;
    uint64_t since_ms =
        o->check != NULL ? o->check->started_ms : loop_now_ms(o->cfg.loop);

    if (w == NULL) {
        done(o->len > 0 ? ERR_NOMEM : ERR_OK, arg);
        return;
    }
    *w = (struct overlay_waiter){.check = o->checks + 1 + (o->check != NULL),
                                 .deadline_ms = since_ms + FIRST_CHECK_MS,
                                 .done = done,
                                 .arg = arg};
    list_push_back(&o->waiters, &w->list);
    o->check_due_ms = 0;
    overlays_reconcile(o);
}

/* A call of overlays_unregister() that has not completed. */
struct unregistration {
    size_t pending;
    enum err err;
    catalogue_done_fn *done;
    void *arg;
};

static void on_unregistered(enum err e, void *arg)
{
    struct unregistration *u = arg;

    if (e != ERR_OK)
        u->err = e;
    if (--u->pending > 0)
        return;
    u->done(u->err, u->arg);
    free(u);
}

void overlays_unregister(struct overlays *o, const struct overlay_filter *f,
                         catalogue_done_fn *done, void *arg)
{
    struct unregistration *u = malloc(sizeof *u);
    const struct registered_overlay *r;
    enum err e = ERR_NOT_FOUND;

    if (u == NULL) {
        done(ERR_NOMEM, arg);
        return;
    }
    /* `pending` starts at 1 on behalf of this function. */
    *u = (struct unregistration){.pending = 1, .done = done, .arg = arg};
    for (size_t it = 0; (r = overlays_next(o, f, &it)) != NULL;) {
        struct registered_overlay ended = *r;
        char key[CATALOGUE_KEY_MAX + 1], *value;
        bool is_own = node_id_equal(&r->node, &o->cfg.self);

        ended.is_ended = true;
        format_key(&ended, key);
        value = format_value(&ended, NULL);
        e = value != NULL ? ERR_OK : ERR_NOMEM;
        if (e != ERR_OK)
            break;
        if (is_own)
            end_own(o, find_own(o, r->id), "it was unregistered");
        if (!is_own || !catalogue_is_consumer(o->cfg.catalogue)) {
            u->pending++;
            catalogue_write(o->cfg.catalogue, key, value, on_unregistered, u);
        }
        free(value);
    }
    on_unregistered(e, u);
}

/* ---- opening, closing ---------------------------------------------------- */

enum err overlays_new(const struct overlays_config *cfg, struct overlays **out)
{
    struct overlays *o = calloc(1, sizeof *o);
    enum err e;

    if (o == NULL)
        return ERR_NOMEM;
    o->cfg = *cfg;
    snprintf(o->path, sizeof o->path, "%s/overlays", cfg->data_dir);
    list_init(&o->waiters);
    o->inotify = -1;
    buf_init(&o->text, SIZE_MAX);
    backoff_init(&o->save_backoff, CHECK_MS, RETRY_MAX_MS);
    backoff_init(&o->publish_backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    o->save = (struct work){.run = write_file, .done = finish_save};
    o->defer.fn = run_pass;
    e = timer_new(cfg->loop, on_timer, o, &o->timer);
    if (e == ERR_OK)
        e = statefile_read(&overlays_file, o->path, o, NULL);
    if (e == ERR_NOMEM) {
        overlays_free(o);
        return e;
    }
    if (e != ERR_OK && e != ERR_NOT_FOUND)
        log_warn(LOG_IMAGES,
                 "cannot read %s: %s; the registered overlays are restored "
                 "from the catalogue",
                 o->path, err_text(e));
    overlays_reconcile(o);
    *out = o;
    return ERR_OK;
}

void overlays_free(struct overlays *o)
{
    if (o == NULL)
        return;
    o->is_closing = true;
    timer_free(o->timer);
    poller_free(o->events);
    loop_defer_cancel(&o->defer);
    while (o->calls > 0 || o->saving != o->attempted)
        loop_run_once(o->cfg.loop, 100);
    LIST_FOREACH (it, tmp, &o->waiters)
        finish_waiter(LIST_ENTRY(it, struct overlay_waiter, list), ERR_CLOSED);
    release_check(o->check);
    if (o->inotify >= 0)
        close(o->inotify);
    free(o->own);
    free(o);
}
