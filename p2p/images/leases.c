/* The node's own leases are held in memory and in the file "disk-leases", one per line:
 *
 *     NAME VERSION HASH ADDRESS [USE] READ_MS
 *
 * ADDRESS is "hash" or "name". USE stands for the five numbers of struct use_saved. The line of a lease
 * with a doubt begins with DOUBT_LINE. The file also has the lines of signed_disks.h.
 *
 * One idempotent pass derives all other state from these leases and from the catalogue. The
 * pass runs after each change and every RECONCILE_MS:
 *
 *     drop expired leases -> save the file -> raise doubts for the overlays that the node has lost
 *     -> publish the leases as entries lease/NAME/VERSION/HASH/NODE/
 *     -> turn the doubts of leases, and the orphans, into entries (lifecycle/doubts.h, orphans.h)
 *     -> of the leased blobs and the bases of overlays that are no longer in the catalogue, tag
 *        the former replicas and those that are in use here; remove the tags of all other blobs */
#include "images/leases.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "base/statefile.h"
#include "base/workers.h"
#include "images/catalogue_int.h"
#include "images/lifecycle/doubts.h"
#include "images/lifecycle/orphans.h"
#include "images/removed_bases.h"
#include "images/signed_disks.h"
#include "store/named/hold_kinds.h"
#include "store/store.h"

/* A lease's timestamp is updated at most once per RENEW_MS, so that reads seldom cause writes.
 * To compensate, a lease lasts RENEW_MS longer than LEASE_MS. */
#define RENEW_MS (UINT64_C(3600) * 1000)
#define RECONCILE_MS 60000
#define QUIET_MS 1000
#define VALUE_WAIT_MS                                                          \
    30000 /* after the first sync, for the values of the node's own entries */
#define TAGS_MAX 256 /* lease tags checked in one pass */
#define LINE_SIZE 400
#define DOUBT_LINE "doubt: "
#define NEVER_READ 1 /* a read_ms that is valid, but not current */

struct lease {
    struct disk_address address; /* `hash` is set even if `has_hash` is false */
    uint64_t read_ms;            /* wall clock */
    uint64_t change;             /* leases.changes when the lease was created */
    /* Earliest time to publish the lease again, by the loop's clock. */
    uint64_t quiet_ms;
    bool has_warned;
    bool has_doubt; /* that the catalogue lacks; see leases_raise_doubt() */
    struct disk_use use;
    bool
        has_new_use; /* `use` has changed, and update_use() has not acted yet */
};

/* A read that waits until its lease is saved. */
struct lease_waiter {
    struct list list;
    uint64_t change;
    catalogue_done_fn *done;
    void *arg;
};

struct leases {
    struct leases_config cfg;
    char path[PATH_MAX + 16];
    struct map own; /* address_id() -> struct lease */
    struct removed_bases bases;
    struct doubts doubts;
    struct orphans orphans;
    uint64_t doubts_quiet_ms; /* like lease.quiet_ms, for new doubts */
    struct signed_disks signed_disks;
    /* The replicas that this process released because their versions were removed. A lease may
     * arrive after the removal. Maps a hash to the wall-clock time of the release. */
    struct map former_replicas;
    struct store_watcher watcher;
    /* The bases whose overlays this process has known, as a set of address_id(). It tells a
     * registration that has ended from one that was lost; see doubt_lost_overlays(). */
    struct map familiar_bases;
    /* The loop time of the first pass after a sync of the catalogue, or 0. */
    uint64_t synced_ms;

    uint64_t changes; /* counter of changes to `own` */
    uint64_t saving;  /* value of `changes` when `text` was built */
    /* Value of `changes` that the last finished save covered, even if it failed. */
    uint64_t attempted;
    struct list waiters; /* struct lease_waiter */
    struct work save;
    struct buf text;   /* the worker owns this and `save_err` during a save */
    enum err save_err; /* result of the latest save */

    struct timer *timer;
    struct timer *use_timer; /* runs while a use or a publication is due */
    uint64_t use_timer_ms;   /* when it fires, by the loop's clock */
    bool is_publication_due; /* publish_lease() had to wait */
    bool is_stopping;        /* see leases_stop() */
    struct defer defer;
    size_t calls;      /* running calls to the catalogue and the store */
    bool is_due;       /* another pass follows the running one */
    bool is_sweep_due; /* the next pass deletes expired entries */
    bool is_closing;
};

/* A timestamp far in the future does not count as current. Otherwise, a wrong clock could make
 * a lease permanent. */
static bool is_current(uint64_t read_ms)
{
    uint64_t now = clock_wall_ms();

    return read_ms < now + LEASE_MS && now < read_ms + LEASE_MS + RENEW_MS;
}

static struct disk_address make_address(const char *name, const char *version,
                                        const struct hash *hash)
{
    struct disk_address a = {.has_hash = true, .hash = *hash};

    snprintf(a.name, sizeof a.name, "%s", name);
    snprintf(a.version, sizeof a.version, "%s", version);
    return a;
}

static void address_id(const struct disk_address *a, struct hash *out)
{
    char text[LINE_SIZE], hash[HASH_TEXT_SIZE] = "";
    int len;

    if (a->has_hash)
        hash_format(&a->hash, hash);
    len = snprintf(text, sizeof text, "%s/%s/%s", a->name, a->version, hash);
    hash_bytes(text, (size_t)len, out);
}

static struct lease *find_lease(const struct leases *l,
                                const struct disk_address *a)
{
    struct hash id;

    address_id(a, &id);
    return map_get(&l->own, &id);
}

/* Returns NULL if memory runs out. */
static struct lease *add_lease(struct leases *l, const struct disk_address *a,
                               uint64_t read_ms)
{
    struct lease *lease = malloc(sizeof *lease);
    struct hash id;

    address_id(a, &id);
    if (lease == NULL || map_set(&l->own, &id, lease) != ERR_OK) {
        free(lease);
        return NULL;
    }
    *lease = (struct lease){.address = *a, .read_ms = read_ms};
    return lease;
}

static void drop_lease(struct leases *l, const struct lease *lease)
{
    struct hash id;

    address_id(&lease->address, &id);
    free(map_remove(&l->own, &id));
    l->changes++;
}

/* ---- the file ------------------------------------------------------------ */

/* The numbers at the end of a line: READ_MS alone, or USE and READ_MS. */
static bool parse_numbers(char *line, struct use_saved *use, uint64_t *read_ms)
{
    uint64_t n[6];
    size_t len = 0;

    for (char *end; line != NULL && len < sizeof n / sizeof *n;) {
        n[len++] = strtoull(strsep(&line, " "), &end, 10);
        if (*end != '\0')
            return false;
    }
    if (len == 6)
        *use = (struct use_saved){n[0], n[1], n[2], n[3], n[4]};
    if (line != NULL || (len != 1 && len != 6))
        return false;
    *read_ms = n[len - 1];
    return true;
}

static bool parse_address(char **line, struct disk_address *a)
{
    char *words[4];

    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if ((words[i] = strsep(line, " ")) == NULL)
            return false;
    snprintf(a->name, sizeof a->name, "%s", words[0]);
    snprintf(a->version, sizeof a->version, "%s", words[1]);
    a->has_hash = strcmp(words[3], "hash") == 0;
    return image_name_is_valid(words[0]) && image_name_is_valid(words[1]) &&
           hash_parse(words[2], &a->hash) == ERR_OK;
}

static enum err load_lease(char *line, void *arg)
{
    struct leases *l = arg;
    struct disk_address a;
    struct use_saved use = {0};
    bool has_doubt = strncmp(line, DOUBT_LINE, strlen(DOUBT_LINE)) == 0;
    struct lease *lease;
    uint64_t read_ms;

    if (strncmp(line, SIGNED_DISK_LINE, strlen(SIGNED_DISK_LINE)) == 0)
        return signed_disks_parse(&l->signed_disks,
                                  line + strlen(SIGNED_DISK_LINE));
    if (has_doubt)
        line += strlen(DOUBT_LINE);
    if (!parse_address(&line, &a) || !parse_numbers(line, &use, &read_ms))
        return ERR_CORRUPT;
    if (find_lease(l, &a) != NULL)
        return ERR_OK;
    lease = add_lease(l, &a, read_ms);
    if (lease == NULL)
        return ERR_NOMEM;
    lease->has_doubt = has_doubt;
    if (is_current(read_ms)) {
        lease->use.saved = use;
        disk_use_resume(&lease->use, clock_wall_ms());
        lease->has_new_use = disk_use_update(&lease->use, clock_wall_ms());
    }
    return ERR_OK;
}

static const struct statefile leases_file = {
    .magic = "firn disk leases",
    .version = 1,
    .parse_line = load_lease,
    .skips_damage = true,
};

static enum err load_leases(struct leases *l)
{
    enum err e = statefile_read(&leases_file, l->path, l, NULL);

    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err format_leases(const struct leases *l, struct buf *out)
{
    const struct lease *lease;
    size_t it = 0;
    enum err e = statefile_header(&leases_file, out);

    while (e == ERR_OK && (lease = map_next(&l->own, &it, NULL)) != NULL) {
        const struct disk_address *a = &lease->address;
        const struct use_saved *u = &lease->use.saved;
        char hash[HASH_TEXT_SIZE];

        hash_format(&a->hash, hash);
        e = buf_printf(out,
                       "%s%s %s %s %s %" PRIu64 " %" PRIu64 " %" PRIu64
                       " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
                       lease->has_doubt ? DOUBT_LINE : "", a->name, a->version,
                       hash, a->has_hash ? "hash" : "name", u->connections,
                       u->has_handles, u->lost, u->lost_ms, u->read_ms,
                       lease->read_ms);
    }
    return e == ERR_OK ? signed_disks_format(&l->signed_disks, out) : e;
}

/* Runs on a worker thread, because flushing the file can take seconds while the node is
 * fetching a disk. */
static void write_file(struct work *w)
{
    struct leases *l = LIST_ENTRY(w, struct leases, save);

    if (l->save_err == ERR_OK)
        l->save_err = buf_save(&l->text, l->path);
}

static void start_save(struct leases *l)
{
    if (l->saving != l->attempted || l->saving == l->changes)
        return;
    l->saving = l->changes;
    l->save_err = format_leases(l, &l->text);
    workers_submit(l->cfg.workers, &l->save);
}

static void finish_save(struct work *w)
{
    struct leases *l = LIST_ENTRY(w, struct leases, save);

    if (l->save_err != ERR_OK)
        log_warn(LOG_IMAGES, "cannot save the leases to %s: %s", l->path,
                 err_text(l->save_err));
    buf_clear(&l->text);
    l->attempted = l->saving;
    LIST_FOREACH (it, tmp, &l->waiters) {
        struct lease_waiter *waiter = LIST_ENTRY(it, struct lease_waiter, list);

        if (waiter->change > l->attempted)
            continue;
        list_remove(it);
        waiter->done(ERR_OK, waiter->arg);
        free(waiter);
    }
    start_save(l);
}

/* ---- the use of disks ---------------------------------------------------- */

static void schedule_update(struct leases *l, uint64_t wait_ms)
{
    uint64_t now = loop_now_ms(l->cfg.loop);

    if (wait_ms == UINT64_MAX || l->is_closing ||
        (timer_is_active(l->use_timer) && l->use_timer_ms <= now + wait_ms))
        return;
    l->use_timer_ms = now + wait_ms;
    timer_start(l->use_timer, wait_ms);
}

/* Save and publish a change of the disk's use. The use also renews the lease. */
static void update_use(struct leases *l, struct lease *lease)
{
    const struct use_report *report = &lease->use.report;
    uint64_t now = clock_wall_ms();

    if (l->is_stopping)
        return;
    lease->has_new_use |= disk_use_update(&lease->use, now);
    schedule_update(l, disk_use_wait(&lease->use, now));
    if (!lease->has_new_use)
        return;
    lease->has_new_use = false;
    if (report->used_ms > lease->read_ms ||
        (report->kind == USE_OPEN && !is_current(lease->read_ms)))
        lease->read_ms = report->used_ms;
    l->changes++;
    start_save(l);
    leases_reconcile(l);
}

static void update_uses(struct timer *t, void *arg)
{
    struct leases *l = arg;
    struct lease *lease;

    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;)
        update_use(l, lease);
    if (l->is_publication_due)
        leases_reconcile(l);
    l->is_publication_due = false;
}

/* A lease whose disk is open stays, whatever the clock does. So does a lease whose timestamp is in
 * the future, because the clock may not be set yet. */
static bool has_expired(const struct lease *lease)
{
    return lease->use.report.kind != USE_OPEN && !is_current(lease->read_ms) &&
           lease->read_ms < clock_wall_ms() && !lease->has_doubt;
}

/* The lease has expired since leases_acquire() only if the clock has jumped. Returns NULL if memory
 * runs out. */
static struct lease *get_lease(struct leases *l, const struct disk_address *a)
{
    struct lease *lease = find_lease(l, a);

    return lease != NULL ? lease : add_lease(l, a, clock_wall_ms());
}

void leases_open(struct leases *l, const struct disk_address *a)
{
    struct lease *lease = get_lease(l, a);

    if (lease == NULL)
        return;
    disk_use_connect(&lease->use);
    update_use(l, lease);
}

void leases_close(struct leases *l, const struct disk_address *a)
{
    struct lease *lease = get_lease(l, a);

    if (lease == NULL)
        return;
    disk_use_disconnect(&lease->use, clock_wall_ms());
    update_use(l, lease);
}

static uint64_t client_number(const char *client)
{
    struct hash h;
    uint64_t n;

    hash_bytes(client, strlen(client), &h);
    memcpy(&n, h.b, sizeof n);
    return n | 1;
}

void leases_renew(struct leases *l, const struct disk_address *a,
                  const char *client)
{
    struct lease *lease = get_lease(l, a);

    if (lease == NULL)
        return;
    disk_use_renew(&lease->use, client_number(client), clock_wall_ms());
    update_use(l, lease);
}

/* The handle may be under another version with this content; see resolve_hash(). */
static bool may_select(const struct disk_address *a, const char *name)
{
    return !a->keeps_name || strcmp(a->name, name) == 0;
}

void leases_release(struct leases *l, const struct disk_address *a,
                    const char *client)
{
    struct lease *own = find_lease(l, a), *lease;

    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;) {
        if (own != NULL ? lease != own
                        : !hash_equal(&lease->address.hash, &a->hash) ||
                              !may_select(a, lease->address.name))
            continue;
        disk_use_release(&lease->use, client_number(client), clock_wall_ms());
        update_use(l, lease);
    }
}

void leases_note_read(struct leases *l, const struct disk_address *a)
{
    struct lease *lease = get_lease(l, a);

    if (lease == NULL)
        return;
    disk_use_read(&lease->use, clock_wall_ms());
    update_use(l, lease);
}

bool leases_has_unread_handle(const struct leases *l,
                              const struct disk_address *a)
{
    const struct lease *lease = find_lease(l, a);

    return lease != NULL && lease->use.has_unread_handle;
}

void leases_stop(struct leases *l)
{
    struct lease *lease;

    if (l == NULL)
        return;
    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;) {
        disk_use_settle(&lease->use);
        update_use(l, lease);
    }
    l->is_stopping = true;
}

/* A version can be leased under two addresses: with its hash and without. Returns the lease of the
 * same content under the other address, or NULL. */
static const struct lease *find_twin(const struct leases *l,
                                     const struct lease *lease)
{
    struct disk_address other = lease->address;
    const struct lease *twin;

    other.has_hash = !other.has_hash;
    twin = find_lease(l, &other);
    return twin != NULL && hash_equal(&twin->address.hash, &other.hash) ? twin
                                                                        : NULL;
}

static struct use_report joint_report(const struct lease *lease,
                                      const struct lease *twin)
{
    struct use_report r = lease->use.report;

    if (twin != NULL && twin->use.report.kind > r.kind)
        r.kind = twin->use.report.kind;
    if (twin != NULL && twin->use.report.used_ms > r.used_ms)
        r.used_ms = twin->use.report.used_ms;
    return r;
}

struct use_report leases_get_use(const struct leases *l,
                                 const struct disk_address *a)
{
    struct lease unused = {.address = *a};
    const struct lease *lease;

    unused.address.has_hash = true;
    lease = find_lease(l, &unused.address);
    if (lease == NULL)
        lease = &unused;
    return joint_report(lease, find_twin(l, lease));
}

bool leases_use_has_ended(const struct leases *l, const struct disk_address *a)
{
    const struct lease *lease = find_lease(l, a), *twin;
    uint64_t now = clock_wall_ms();

    assert(lease != NULL);
    twin = find_twin(l, lease);
    return disk_use_has_ended(&lease->use, now) &&
           (twin == NULL || disk_use_has_ended(&twin->use, now));
}

const struct disk_address *leases_next_use(const struct leases *l, size_t *it,
                                           struct use_report *out)
{
    const struct lease *lease;

    while ((lease = map_next(&l->own, it, NULL)) != NULL) {
        const struct lease *twin = find_twin(l, lease);

        *out = joint_report(lease, twin);
        if (out->kind != USE_NONE && (twin == NULL || lease->address.has_hash))
            return &lease->address;
    }
    return NULL;
}

static const struct registered_overlay *
next_overlay(const struct leases *l, struct overlay_filter f, size_t *it)
{
    f.includes_stranded = true;
    return l->cfg.overlays != NULL ? overlays_next(l->cfg.overlays, &f, it)
                                   : NULL;
}

static bool is_in_use(const struct leases *l, const struct hash *hash)
{
    const struct lease *lease;

    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;)
        if (lease->use.report.kind != USE_NONE &&
            hash_equal(&lease->address.hash, hash))
            return true;
    return next_overlay(l,
                        (struct overlay_filter){.hash = hash,
                                                .is_own = true,
                                                .needs_local_copy = true},
                        &(size_t){0}) != NULL;
}

/* ---- the leases of the cluster ------------------------------------------- */

static const struct catalogue_record *next_entry(const struct leases *l,
                                                 size_t *it)
{
    const struct record_index *leases = &l->cfg.catalogue->leases;

    return *it < leases->len ? leases->at[(*it)++] : NULL;
}

bool leases_next_reader(const struct leases *l, const char *name,
                        const char *version, size_t *it,
                        struct lease_reader *out)
{
    const struct catalogue_record *r;

    if (*it == 0)
        *it = index_find_leases(l->cfg.catalogue, name, version);
    while ((r = next_entry(l, it)) != NULL &&
           strcmp(r->image.name, name) == 0 &&
           strcmp(r->image.version, version) == 0) {
        if (is_current(r->read_ms)) {
            *out = (struct lease_reader){r->node, r->image.hash, r->read_ms,
                                         r->has_overlay};
            return true;
        }
    }
    return false;
}

static void end_call(enum err e, void *arg)
{
    struct leases *l = arg;

    (void)e; /* the next pass tries again */
    if (--l->calls == 0 && l->is_due)
        leases_reconcile(l);
}

static void write_entry(struct leases *l, const char *key, const char *json)
{
    l->calls++;
    catalogue_write(l->cfg.catalogue, key, json, end_call, l);
}

static bool has_registration(const struct leases *l,
                             const struct disk_address *a)
{
    const struct overlay_filter f = {.name = a->name,
                                     .version = a->version,
                                     .hash = &a->hash,
                                     .is_own = true};

    return next_overlay(l, f, &(size_t){0}) != NULL;
}

/* A consumer cannot publish its registrations, so its lease reports them. */
static bool reports_overlay(const struct leases *l,
                            const struct disk_address *a)
{
    return catalogue_is_consumer(l->cfg.catalogue) && has_registration(l, a);
}

/* If memory runs out, the base may become doubtful without need. */
static void add_familiar_base(struct leases *l, struct disk_address a)
{
    struct hash id;

    a.has_hash = true;
    address_id(&a, &id);
    (void)!map_set(&l->familiar_bases, &id, l);
}

static bool reports_doubt(const struct leases *l, const struct lease *lease)
{
    return lease != NULL && lease->has_doubt &&
           catalogue_is_consumer(l->cfg.catalogue);
}

/* Returns false, and schedules another pass, if `*quiet_ms` has not come. */
static bool begin_publication(struct leases *l, uint64_t *quiet_ms)
{
    uint64_t now = loop_now_ms(l->cfg.loop);

    if (now < *quiet_ms) {
        l->is_publication_due = true;
        schedule_update(l, *quiet_ms - now);
        return false;
    }
    *quiet_ms = now + QUIET_MS;
    return true;
}

/* A restored consumer gets its later reports of overlays only from a sync. A write before that would
 * replace such a report unseen; see doubt_lost_overlays(). `r` is the node's own entry, or NULL. The
 * wait costs nothing, because no other node could receive the write earlier. */
static bool may_lack_report(const struct leases *l,
                            const struct catalogue_record *r)
{
    return catalogue_is_consumer(l->cfg.catalogue) &&
           (l->synced_ms == 0 ||
            (r != NULL && !r->is_read &&
             loop_now_ms(l->cfg.loop) < l->synced_ms + VALUE_WAIT_MS));
}

/* Twins share one catalogue entry. The entry's timestamps do not go back, so the entry remembers
 * the use under an earlier lease.
 *
 * Each write triggers another pass. A lease is therefore published at most once per QUIET_MS, so
 * that a write without effect does not repeat in a tight loop. */
static void publish_lease(struct leases *l, struct lease *lease)
{
    const struct disk_address *a = &lease->address;
    const struct lease *twin = find_twin(l, lease);
    struct use_report use = joint_report(lease, twin);
    const struct catalogue_record *r;
    char key[CATALOGUE_KEY_MAX + 1], json[128];
    bool has_overlay = reports_overlay(l, a);
    bool has_doubt = reports_doubt(l, lease) || reports_doubt(l, twin);
    char hash[HASH_TEXT_SIZE], self[NODE_ID_HEX_SIZE];
    struct hash id;

    /* The twin with the later timestamp publishes. */
    if (twin != NULL && is_current(twin->read_ms) &&
        twin->read_ms + !a->has_hash > lease->read_ms)
        return;
    hash_format(&a->hash, hash);
    node_id_hex(&l->cfg.self, self);
    snprintf(key, sizeof key, LEASE_KEY "%s/%s/%s/%s/", a->name, a->version,
             hash, self);
    hash_map_key(key, strlen(key), &id);
    r = map_get(&l->cfg.catalogue->by_key, &id);
    if (!has_overlay && !has_doubt && may_lack_report(l, r)) {
        l->is_publication_due = true;
        schedule_update(l, QUIET_MS);
        return;
    }
    if (r != NULL && !r->is_read)
        r = NULL;
    /* Without a current read, only this report keeps a removed base until its doubt is recorded. */
    has_overlay |=
        has_doubt && r != NULL && r->has_overlay && !is_current(lease->read_ms);
    if (has_overlay)
        add_familiar_base(l, *a);
    if (r != NULL && r->use.used_ms > use.used_ms &&
        r->use.used_ms <= clock_wall_ms())
        use.used_ms = r->use.used_ms;
    if (r != NULL && (is_current(r->read_ms) || r->read_ms == lease->read_ms) &&
        r->read_ms >= lease->read_ms && r->use.kind == use.kind &&
        r->use.used_ms == use.used_ms && r->has_overlay == has_overlay &&
        r->has_doubt == has_doubt)
        return;
    if (!begin_publication(l, &lease->quiet_ms))
        return;
    snprintf(json, sizeof json,
             "{\"read_ms\":%" PRIu64 ",\"used_ms\":%" PRIu64
             ",\"use\":\"%s\"%s%s}",
             lease->read_ms, use.used_ms, lease_use_names[use.kind],
             has_overlay ? ",\"overlay\":true" : "",
             has_doubt ? ",\"doubt\":true" : "");
    write_entry(l, key, json);
}

/* The entry of an expired lease still shows the node's demand for the image; see usage.h. */
static bool is_obsolete(const struct leases *l,
                        const struct catalogue_record *r)
{
    const struct catalogue_record *policy =
        catalogue_auto_policy(l->cfg.catalogue, r->image.name);
    struct disk_address a =
        make_address(r->image.name, r->image.version, &r->image.hash);

    return !is_current(r->read_ms) && !reports_doubt(l, find_lease(l, &a)) &&
           (policy == NULL || r->has_doubt ||
            use_report_demand(&r->use, policy->unused_after_ms,
                              clock_wall_ms()) == 0);
}

static void delete_entry(struct leases *l, const struct catalogue_record *r)
{
    struct disk_address a =
        make_address(r->image.name, r->image.version, &r->image.hash);
    struct hash id;

    address_id(&a, &id);
    map_remove(&l->familiar_bases, &id);
    write_entry(l, r->key, NULL);
}

/* Will a lease of this content be published, under either of its addresses? */
static bool has_current_lease(const struct leases *l, struct disk_address a)
{
    const struct lease unused = {.address = a};
    const struct lease *lease = find_lease(l, &a);
    const struct lease *twin = find_twin(l, &unused);

    return (lease != NULL && is_current(lease->read_ms)) ||
           (twin != NULL && is_current(twin->read_ms));
}

/* A consumer that was restored from a backup lacks its later registrations, although their overlays
 * may still exist. Only its own reports show them. Such a report protects the base until it expires
 * or a read replaces it, and a doubt must then take its place. */
static void doubt_lost_overlays(struct leases *l)
{
    const struct catalogue_record *r;

    for (size_t it = 0; (r = next_entry(l, &it)) != NULL;) {
        struct disk_address a;
        struct hash id;

        if (!r->has_overlay || r->has_doubt ||
            !node_id_equal(&r->node, &l->cfg.self))
            continue;
        a = make_address(r->image.name, r->image.version, &r->image.hash);
        address_id(&a, &id);
        if (map_get(&l->familiar_bases, &id) != NULL ||
            has_registration(l, &a) ||
            (is_current(r->read_ms) && !has_current_lease(l, a)))
            continue;
        log_warn(LOG_IMAGES,
                 "this node has lost the registration of an overlay of %s:%s, "
                 "as after a restore, so that base is doubtful; register the "
                 "overlay again with `firn images overlay --register`",
                 a.name, a.version);
        add_familiar_base(l, a);
        leases_raise_doubt(l, a.name, a.version, &a.hash);
    }
}

static void publish_leases(struct leases *l)
{
    const struct catalogue_record *r;
    struct lease *lease;
    size_t it = 0;

    doubt_lost_overlays(l);
    /* Deletions come first, because a current lease may have the same key as an expired
     * entry. */
    while (l->is_sweep_due && (r = next_entry(l, &it)) != NULL)
        if (node_id_equal(&r->node, &l->cfg.self) && is_obsolete(l, r) &&
            !may_lack_report(l, r))
            delete_entry(l, r);
    l->is_sweep_due = false;
    for (it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;)
        if (is_current(lease->read_ms) || reports_doubt(l, lease))
            publish_lease(l, lease);
}

/* ---- doubts -------------------------------------------------------------- */

void leases_raise_doubt(struct leases *l, const char *name, const char *version,
                        const struct hash *hash)
{
    struct disk_address a = make_address(name, version, hash);
    struct lease *lease = find_lease(l, &a);

    if (lease == NULL && (lease = add_lease(l, &a, NEVER_READ)) == NULL) {
        log_warn(LOG_IMAGES, "cannot keep the base of a deleted overlay: %s",
                 err_text(ERR_NOMEM));
        return;
    }
    lease->has_doubt = true;
    l->changes++;
    start_save(l);
    leases_reconcile(l);
}

static void clear_doubt(struct leases *l, struct lease *lease)
{
    lease->has_doubt = false;
    l->changes++;
    start_save(l);
    leases_reconcile(l);
}

bool leases_release_doubts(struct leases *l, const char *name,
                           const char *version, const struct hash *hash)
{
    const struct doubt_filter f = {.name = name,
                                   .version = version,
                                   .hash = hash,
                                   .includes_listed = true};
    const struct doubt *d;
    struct lease *lease;
    bool has_released = false;

    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;)
        if (lease->has_doubt && strcmp(lease->address.name, name) == 0 &&
            strcmp(lease->address.version, version) == 0 &&
            (hash == NULL || hash_equal(hash, &lease->address.hash)))
            clear_doubt(l, lease);
    for (size_t it = 0; (d = doubts_next(l->cfg.catalogue, &f, &it)) != NULL;) {
        has_released = true;
        l->calls++;
        doubt_release(l->cfg.catalogue, d, end_call, l);
    }
    return has_released;
}

/* `a` has a hash, and may lack a name. */
static const struct doubt *find_doubt(const struct leases *l,
                                      const struct disk_address *a)
{
    bool has_name = *a->name != '\0';

    return doubts_find(
        l->cfg.catalogue,
        &(struct doubt_filter){.name = has_name ? a->name : NULL,
                               .version = has_name ? a->version : NULL,
                               .hash = &a->hash,
                               .includes_listed = true});
}

static bool holds_doubt(const struct leases *l, const struct hash *hash)
{
    const struct doubt_filter f = {.hash = hash};
    const struct doubt *d;

    for (size_t it = 0; (d = doubts_next(l->cfg.catalogue, &f, &it)) != NULL;)
        if (node_id_equal(&d->holder, &l->cfg.self))
            return true;
    return false;
}

/* `*has_begun` is true once the pass may write. */
static void record_doubt(struct leases *l, const struct disk_address *a,
                         const struct node_id *node, bool *has_begun)
{
    struct doubt d = {.hash = a->hash, .node = *node};

    if (catalogue_is_consumer(l->cfg.catalogue) ||
        (!*has_begun && !begin_publication(l, &l->doubts_quiet_ms)))
        return;
    *has_begun = true;
    memcpy(d.name, a->name, sizeof d.name);
    memcpy(d.version, a->version, sizeof d.version);
    l->calls++;
    doubt_write(l->cfg.catalogue, &d, end_call, l);
}

struct known_bases {
    struct catalogue *catalogue;
    const struct store_tag
        *tags; /* of the removed versions that this node keeps */
    size_t len;
};

/* A doubt makes its blob readable as an image, and a consumer could report any hash. */
static bool is_known_base(const struct image *im, const void *arg)
{
    const struct known_bases *known = arg;

    for (size_t i = 0; i < known->len; i++)
        if (hash_equal(&known->tags[i].hash, &im->hash) &&
            hold_parse_tag(known->tags[i].name, NULL) == HOLD_BASE)
            return true;
    return catalogue_has_entry(known->catalogue, im);
}

static void record_doubts(struct leases *l, const struct known_bases *known)
{
    const struct catalogue_record *r;
    struct lease *lease;
    bool has_begun = false;

    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;) {
        if (lease->has_doubt && find_doubt(l, &lease->address) != NULL)
            clear_doubt(l, lease);
        else if (lease->has_doubt)
            record_doubt(l, &lease->address, &l->cfg.self, &has_begun);
    }
    for (size_t it = 0; (r = next_entry(l, &it)) != NULL;) {
        struct disk_address a;

        if (!r->has_doubt)
            continue;
        a = make_address(r->image.name, r->image.version, &r->image.hash);
        if (find_doubt(l, &a) == NULL && is_known_base(&r->image, known))
            record_doubt(l, &a, &r->node, &has_begun);
    }
    (void)orphans_collect(&l->orphans);
    orphans_record(&l->orphans, is_known_base, known);
}

static uint64_t get_departure_ms(const struct node_id *node, void *arg)
{
    const struct leases_config *cfg = &((struct leases *)arg)->cfg;

    return cfg->get_departure_ms != NULL ? cfg->get_departure_ms(node, cfg->arg)
                                         : 0;
}

void leases_note_members(struct leases *l)
{
    if (orphans_collect(&l->orphans))
        leases_reconcile(l);
}

/* ---- keeping removed content that is leased ------------------------------ */

static bool has_removed_base(const struct leases *l,
                             const struct registered_overlay *r)
{
    return catalogue_entry(l->cfg.catalogue, r->name, r->version, &r->hash) ==
           NULL;
}

static bool leases_removed_content(const struct leases *l,
                                   const struct catalogue_record *r)
{
    return (is_current(r->read_ms) || r->has_overlay) &&
           catalogue_entry(l->cfg.catalogue, r->image.name, r->image.version,
                           &r->image.hash) == NULL;
}

static void tag_content(struct leases *l, const struct hash *hash);

static bool add_former_replica(struct leases *l, const struct hash *h)
{
    return map_set(&l->former_replicas, h,
                   (void *)(uintptr_t)clock_wall_ms()) == ERR_OK;
}

/* The store sets the tag before it deletes the entry that reports the replica. */
static void note_former_replica(enum store_change change, const struct hash *h,
                                uint64_t size, const char *tag, void *arg)
{
    struct leases *l = arg;
    struct hold_subject s;

    if (change != STORE_UNTAGGED || hold_parse_tag(tag, &s) != HOLD_IMAGE ||
        catalogue_entry(l->cfg.catalogue, s.name, s.version, h) != NULL ||
        !add_former_replica(l, h))
        return;
    if (leases_need_base(l, h) || is_in_use(l, h))
        tag_content(l, h);
    leases_reconcile(l);
}

/* After a crash that directly followed the release of a replica, only its entry remains. */
static void note_reported_replicas(struct leases *l)
{
    const struct catalogue_record *r;

    for (size_t it = 0; (r = next_entry(l, &it)) != NULL;)
        if (leases_removed_content(l, r) &&
            catalogue_copy(l->cfg.catalogue, &r->image, &l->cfg.self) != NULL)
            (void)add_former_replica(l, &r->image.hash);
}

static void forget_former_replicas(struct leases *l)
{
    const void *key, *ms;
    struct hash hash;

    for (size_t it = 0;
         (ms = map_next(&l->former_replicas, &it, &key)) != NULL;) {
        memcpy(&hash, key, sizeof hash);
        if (!is_current((uintptr_t)ms))
            map_remove(&l->former_replicas, &hash);
    }
}

bool leases_need_base(const struct leases *l, const struct hash *hash)
{
    const struct overlay_filter f = {.hash = hash};
    bool is_former = map_get(&l->former_replicas, hash) != NULL;
    const struct registered_overlay *overlay;
    const struct catalogue_record *r;

    for (size_t it = 0; is_former && (r = next_entry(l, &it)) != NULL;)
        if (hash_equal(&r->image.hash, hash) && leases_removed_content(l, r))
            return true;
    for (size_t it = 0; (overlay = next_overlay(l, f, &it)) != NULL;)
        if (is_former && has_removed_base(l, overlay))
            return true;
    return false;
}

/* Collect the leased blobs and the bases that are no longer in the catalogue, as the keys of `out`. */
static enum err find_removed(struct leases *l, struct map *out)
{
    const struct registered_overlay *overlay;
    const struct catalogue_record *r;
    size_t it = 0;
    enum err e = ERR_OK;

    while (e == ERR_OK && (r = next_entry(l, &it)) != NULL)
        if (leases_removed_content(l, r))
            e = map_set(out, &r->image.hash, l);
    for (it = 0;
         e == ERR_OK &&
         (overlay = next_overlay(l, (struct overlay_filter){0}, &it)) != NULL;)
        if (has_removed_base(l, overlay))
            e = map_set(out, &overlay->hash, l);
    return e;
}

/* The store refuses to set the tag if the blob is incomplete on this node. */
static void tag_content(struct leases *l, const struct hash *hash)
{
    struct store_tag tag = {.hash = *hash};
    char text[HASH_TEXT_SIZE];

    hash_format(hash, text);
    snprintf(tag.name, sizeof tag.name, "%s%s", hold_kinds[HOLD_BASE].prefix,
             text);
    l->calls++;
    store_tag_hold(l->cfg.store, &tag, end_call, l);
}

static void update_tags(enum err e, const struct store_tag *tags, size_t len,
                        bool more, void *arg)
{
    struct leases *l = arg;
    struct map untagged;
    const void *hash;
    size_t it = 0;

    record_doubts(l, &(struct known_bases){l->cfg.catalogue, tags, len});
    map_init(&untagged, HASH_SIZE, SIZE_MAX);
    if (e == ERR_OK)
        e = find_removed(l, &untagged);
    for (size_t i = 0; i < len && e == ERR_OK; i++)
        if (hold_parse_tag(tags[i].name, NULL) == HOLD_BASE &&
            map_remove(&untagged, &tags[i].hash) == NULL &&
            !orphans_await_doubt(&l->orphans, &tags[i].hash))
            store_tag_delete(l->cfg.store, tags[i].name, NULL, NULL);
    while (map_next(&untagged, &it, &hash) != NULL)
        if (map_get(&l->former_replicas, hash) != NULL || is_in_use(l, hash) ||
            holds_doubt(l, hash))
            tag_content(l, hash);
    map_clear(&untagged);
    end_call(e, l);
}

/* ---- signatures ---------------------------------------------------------- */

bool leases_allow_overlay(const struct leases *l, const char *name,
                          const char *version, const struct hash *hash)
{
    struct disk_address a = make_address(name, version, hash);

    return signed_disks_trust(&l->signed_disks, &a);
}

/* The overlay of a doubtful base may be on any node, such as a reinstalled host. */
static void note_signers(struct leases *l)
{
    const struct doubt_filter any = {.includes_listed = true};
    const struct overlay_filter own = {.is_own = true};
    const struct registered_overlay *r;
    const struct lease *lease;
    const struct doubt *d;

    for (size_t it = 0;
         (d = doubts_next(l->cfg.catalogue, &any, &it)) != NULL;) {
        struct disk_address a = make_address(d->name, d->version, &d->hash);

        l->changes += signed_disks_note(&l->signed_disks, &a);
    }
    for (size_t it = 0; (lease = map_next(&l->own, &it, NULL)) != NULL;)
        l->changes += signed_disks_note(&l->signed_disks, &lease->address);
    for (size_t it = 0; (r = next_overlay(l, own, &it)) != NULL;) {
        struct disk_address a = make_address(r->name, r->version, &r->hash);

        l->changes += signed_disks_note(&l->signed_disks, &a);
    }
    start_save(l);
}

static bool needs_signer(const struct disk_address *a, void *arg)
{
    const struct leases *l = arg;
    struct disk_address leased = *a;

    for (int has_hash = 0; has_hash <= 1; has_hash++) {
        const struct lease *lease;

        leased.has_hash = has_hash;
        lease = find_lease(l, &leased);
        if (lease != NULL && hash_equal(&lease->address.hash, &a->hash))
            return true;
    }
    return find_doubt(l, a) != NULL ||
           next_overlay(l,
                        (struct overlay_filter){.name = a->name,
                                                .version = a->version,
                                                .hash = &a->hash,
                                                .is_own = true},
                        &(size_t){0}) != NULL;
}

/* ---- the pass ------------------------------------------------------------ */

static void continue_pass(enum err e, void *arg)
{
    struct leases *l = arg;

    if (e != ERR_OK) {
        end_call(e, l);
        return;
    }
    note_reported_replicas(l);
    store_tag_list(l->cfg.store, hold_kinds[HOLD_BASE].prefix, TAGS_MAX,
                   update_tags, l);
    publish_leases(l);
    note_signers(l);
    doubts_reconcile(&l->doubts);
    if (l->cfg.overlays != NULL && !l->is_closing)
        removed_bases_update(&l->bases);
}

static void start_pass(struct defer *d)
{
    struct leases *l = LIST_ENTRY(d, struct leases, defer);

    l->is_due = l->calls > 0;
    if (l->is_due)
        return;
    /* catalogue_sync() then waits for the entries of that sync. */
    if (l->synced_ms == 0 && catalogue_has_synced(l->cfg.catalogue))
        l->synced_ms = max_u64(loop_now_ms(l->cfg.loop), 1);
    l->calls++;
    catalogue_sync(l->cfg.catalogue, continue_pass, l);
}

void leases_reconcile(struct leases *l)
{
    if (!l->is_closing)
        loop_defer(l->cfg.loop, &l->defer);
}

static void on_bases_changed(void *arg)
{
    leases_reconcile(arg);
}

static void ignore_result(enum err e, void *arg)
{
}

/* No holder knows the overlays of a consumer, which therefore leases their bases. */
static void lease_bases(struct leases *l)
{
    const struct overlay_filter own = {.is_own = true};
    const struct registered_overlay *r;

    if (!catalogue_is_consumer(l->cfg.catalogue))
        return;
    for (size_t it = 0; (r = next_overlay(l, own, &it)) != NULL;) {
        struct disk_address a = make_address(r->name, r->version, &r->hash);

        (void)!leases_acquire(l, &a, ignore_result, NULL);
    }
}

void leases_note_overlays(struct leases *l)
{
    if (!l->is_stopping && !l->is_closing)
        lease_bases(l);
    leases_reconcile(l);
}

static void expire_leases(struct timer *t, void *arg)
{
    struct leases *l = arg;
    const struct lease *lease;
    size_t it = 0;

    if (l->is_stopping)
        return;
    update_uses(t, l);
    lease_bases(l);
    forget_former_replicas(l);
    while ((lease = map_next(&l->own, &it, NULL)) != NULL)
        if (has_expired(lease))
            drop_lease(l, lease);
    l->changes += signed_disks_prune(&l->signed_disks, needs_signer, l);
    if (l->saving == l->attempted && l->save_err != ERR_OK)
        l->changes++;
    start_save(l);
    l->is_sweep_due = true;
    leases_reconcile(l);
}

/* ---- reads --------------------------------------------------------------- */

/* A registered overlay whose base has this address, which has a hash; or NULL. */
static const struct registered_overlay *
find_overlay(const struct leases *l, const struct disk_address *a)
{
    bool has_name = *a->name != '\0';

    return next_overlay(
        l,
        (struct overlay_filter){.name = has_name ? a->name : NULL,
                                .version = has_name ? a->version : NULL,
                                .hash = &a->hash},
        &(size_t){0});
}

/* If the version has had several contents, an overlay whose address has no hash decides. */
static enum err resolve_removed_name(struct leases *l, struct disk_address *a)
{
    const struct overlay_filter f = {.name = a->name, .version = a->version};
    const struct registered_overlay *r;
    const struct doubt *d = doubts_find(
        l->cfg.catalogue,
        &(struct doubt_filter){.name = a->name, .version = a->version});
    enum err e = ERR_NOT_FOUND;

    for (size_t it = 0; (r = next_overlay(l, f, &it)) != NULL;) {
        struct disk_address base = make_address(r->name, r->version, &r->hash);

        if (!signed_disks_allow(&l->signed_disks, &base))
            continue;
        if (e != ERR_OK || r->is_by_name)
            a->hash = r->hash;
        e = ERR_OK;
    }
    if (e == ERR_OK || d == NULL)
        return e;
    a->hash = d->hash;
    return ERR_OK;
}

static enum err resolve_name(struct leases *l, struct disk_address *a)
{
    bool is_version;
    const struct image *im =
        catalogue_find(l->cfg.catalogue, a->name, a->version, &is_version);

    if (im == NULL)
        return resolve_removed_name(l, a);
    a->hash = im->hash;
    return is_version ? ERR_OK : ERR_CONFLICT;
}

/* The hash must belong to an image. Otherwise, a client with permission to read images could read
 * any file whose hash it knows. If the content belongs only to another version, `a` is changed to
 * that version's address. This prevents clients from creating leases for arbitrary names. */
static enum err resolve_hash(struct leases *l, struct disk_address *a)
{
    struct catalogue *c = l->cfg.catalogue;
    struct lease_reader reader;
    const struct registered_overlay *overlay;
    const struct lease *own;
    const struct doubt *doubt;
    const struct image *im;
    size_t it = 0;

    if (catalogue_content(c, a->name, a->version, &a->hash) != NULL)
        return ERR_OK;
    if (catalogue_protects(c, a->name))
        return signed_disks_allow(&l->signed_disks, a) ? ERR_OK : ERR_NOT_FOUND;
    /* A consumer could lease any hash under any name. */
    while (leases_next_reader(l, a->name, a->version, &it, &reader))
        if (hash_equal(&reader.hash, &a->hash) &&
            (node_id_equal(&reader.node, &l->cfg.self) ||
             !docs_is_consumer(c->cfg.docs, &reader.node)))
            return ERR_OK;
    im = catalogue_find_hash(c, &a->hash);
    if (im != NULL && may_select(a, im->name)) {
        memcpy(a->name, im->name, sizeof a->name);
        memcpy(a->version, im->version, sizeof a->version);
        return ERR_OK;
    }
    overlay = find_overlay(l, a);
    if (overlay != NULL) {
        memcpy(a->name, overlay->name, sizeof a->name);
        memcpy(a->version, overlay->version, sizeof a->version);
        return ERR_OK;
    }
    doubt = find_doubt(l, a);
    if (doubt != NULL) {
        memcpy(a->name, doubt->name, sizeof a->name);
        memcpy(a->version, doubt->version, sizeof a->version);
        return ERR_OK;
    }
    /* An address without a name must also survive the removal of its version. */
    for (it = 0;
         *a->name == '\0' && (own = map_next(&l->own, &it, NULL)) != NULL;) {
        if (hash_equal(&own->address.hash, &a->hash) &&
            is_current(own->read_ms)) {
            *a = own->address;
            a->has_hash = true;
            return ERR_OK;
        }
    }
    return ERR_NOT_FOUND;
}

static enum err start_lease(struct leases *l, struct disk_address *a,
                            struct lease **out)
{
    enum err e = a->has_hash ? resolve_hash(l, a) : resolve_name(l, a);

    if (e != ERR_OK)
        return e;
    if (!signed_disks_allow(&l->signed_disks, a))
        return ERR_NOT_FOUND;
    *out = find_lease(l, a);
    if (*out != NULL)
        return ERR_OK;
    *out = add_lease(l, a, 0);
    if (*out == NULL)
        return ERR_NOMEM;
    (*out)->change = l->changes + 1;
    return ERR_OK;
}

static void warn_if_replaced(struct leases *l, struct lease *lease)
{
    const struct disk_address *a = &lease->address;
    const struct image *im =
        catalogue_version(l->cfg.catalogue, a->name, a->version);

    if (a->has_hash || lease->has_warned || im == NULL ||
        hash_equal(&im->hash, &a->hash))
        return;
    lease->has_warned = true;
    log_warn(
        LOG_IMAGES,
        "%s:%s has new content, but its URL without a hash still serves "
        "the earlier content, because that content was read within the last "
        "day; `firn images url` prints the URL of the new content",
        a->name, a->version);
}

enum err leases_acquire(struct leases *l, struct disk_address *a,
                        catalogue_done_fn *done, void *arg)
{
    uint64_t now = clock_wall_ms();
    struct lease *lease = find_lease(l, a);
    struct lease_waiter *waiter;
    enum err e;

    if (lease != NULL && !l->is_stopping && has_expired(lease)) {
        drop_lease(l, lease);
        lease = NULL;
    }
    if (lease != NULL && !signed_disks_allow(&l->signed_disks, &lease->address))
        return ERR_NOT_FOUND;
    if (lease == NULL && (e = start_lease(l, a, &lease)) != ERR_OK)
        return e;
    /* Invariant 2. */
    assert(!a->has_hash || hash_equal(&a->hash, &lease->address.hash));
    a->hash = lease->address.hash;
    warn_if_replaced(l, lease);
    if (signed_disks_note(&l->signed_disks, &lease->address) ||
        now >= lease->read_ms + RENEW_MS || !is_current(lease->read_ms)) {
        lease->read_ms = now;
        l->changes++;
        start_save(l);
        leases_reconcile(l);
    }
    if (lease->change <= l->attempted) {
        done(ERR_OK, arg);
        return ERR_OK;
    }
    waiter = malloc(sizeof *waiter);
    if (waiter == NULL)
        return ERR_NOMEM;
    *waiter = (struct lease_waiter){
        .change = lease->change, .done = done, .arg = arg};
    list_push_back(&l->waiters, &waiter->list);
    return ERR_OK;
}

/* ---- opening, closing ---------------------------------------------------- */

/* A registration can end before the first pass, for example if its file was deleted while the node
 * was off. */
static void add_registered_bases(struct leases *l)
{
    const struct overlay_filter own = {.is_own = true};
    const struct registered_overlay *r;

    for (size_t it = 0; (r = next_overlay(l, own, &it)) != NULL;)
        add_familiar_base(l, make_address(r->name, r->version, &r->hash));
}

enum err leases_new(const struct leases_config *cfg, struct leases **out)
{
    struct leases *l = calloc(1, sizeof *l);
    enum err e;

    if (l == NULL)
        return ERR_NOMEM;
    l->cfg = *cfg;
    snprintf(l->path, sizeof l->path, "%s/disk-leases", cfg->data_dir);
    map_init(&l->own, HASH_SIZE, SIZE_MAX);
    map_init(&l->former_replicas, HASH_SIZE, SIZE_MAX);
    map_init(&l->familiar_bases, HASH_SIZE, SIZE_MAX);
    add_registered_bases(l);
    signed_disks_init(&l->signed_disks, cfg->catalogue);
    list_init(&l->waiters);
    l->bases = (struct removed_bases){.table = {.loop = cfg->loop,
                                                .store = cfg->store,
                                                .transfers = cfg->transfers},
                                      .catalogue = cfg->catalogue,
                                      .overlays = cfg->overlays,
                                      .changed = on_bases_changed,
                                      .arg = l};
    l->doubts = (struct doubts){.table = l->bases.table, .survey = cfg->survey};
    l->orphans = (struct orphans){.catalogue = cfg->catalogue,
                                  .store = cfg->store,
                                  .get_departure_ms = get_departure_ms,
                                  .settled = on_bases_changed,
                                  .arg = l};
    orphans_init(&l->orphans);
    buf_init(&l->text, SIZE_MAX);
    l->save = (struct work){.run = write_file, .done = finish_save};
    l->defer.fn = start_pass;
    e = timer_new(cfg->loop, expire_leases, l, &l->timer);
    if (e == ERR_OK)
        e = timer_new(cfg->loop, update_uses, l, &l->use_timer);
    if (e == ERR_OK && cfg->store != NULL)
        e = removed_bases_open(&l->bases);
    if (e == ERR_OK && cfg->overlays != NULL)
        e = doubts_open(&l->doubts);
    if (e == ERR_OK)
        e = load_leases(l);
    if (e == ERR_NOMEM) {
        leases_free(l);
        return e;
    }
    if (e != ERR_OK)
        log_warn(LOG_IMAGES, "cannot read %s: %s; some leases are lost",
                 l->path, err_text(e));
    timer_start_repeat(l->timer, RECONCILE_MS);
    if (l->own.len > 0)
        schedule_update(l, 0);
    if (cfg->store != NULL) {
        l->watcher =
            (struct store_watcher){.fn = note_former_replica, .arg = l};
        store_watch(cfg->store, &l->watcher);
    }
    *out = l;
    return ERR_OK;
}

void leases_free(struct leases *l)
{
    struct lease *lease;
    size_t it = 0;

    if (l == NULL)
        return;
    l->is_closing = true;
    if (l->watcher.fn != NULL)
        store_unwatch(&l->watcher);
    timer_free(l->timer);
    timer_free(l->use_timer);
    loop_defer_cancel(&l->defer);
    hold_table_close(&l->bases.table, false);
    doubts_close(&l->doubts);
    while (l->calls > 0 || l->saving != l->attempted)
        loop_run_once(l->cfg.loop, 100);
    orphans_close(&l->orphans);
    while ((lease = map_next(&l->own, &it, NULL)) != NULL)
        free(lease);
    map_clear(&l->own);
    map_clear(&l->former_replicas);
    map_clear(&l->familiar_bases);
    signed_disks_clear(&l->signed_disks);
    free(l);
}
