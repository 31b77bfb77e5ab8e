/* The file has one line for each registration without a lease:
 *
 *     firn-services 1
 *     NAME ADDRESS
 *
 * A change edits a copy of the table, saves the copy, and then replaces the table. Readers
 * therefore never wait for the disk, and never see a change that could not be saved. */
#include "server/services/registry.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/addr.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/statefile.h"
#include "server/config/config.h"

/* Sorted by name. */
struct registrations {
    struct registration *at;
    size_t len;
};

struct registry {
    struct registry_config cfg;
    pthread_mutex_t change_lock; /* held for a complete change; taken first */
    pthread_mutex_t lock;        /* for the fields below */
    struct registrations table;
    uint64_t expired;
};

#define PATH_SIZE (PATH_MAX + 16)

/* ---- the table ------------------------------------------------------------*/

static bool has_ended(const struct registration *entry, uint64_t now_ms)
{
    return entry->ttl_ms > 0 && entry->expires_ms <= now_ms;
}

static struct registration *find_entry(const struct registrations *t,
                                       const char *name)
{
    for (size_t i = 0; i < t->len; i++)
        if (strcmp(t->at[i].name, name) == 0)
            return &t->at[i];
    return NULL;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct registration *)a)->name,
                  ((const struct registration *)b)->name);
}

/* Copy `from` without `name`, and add `entry` unless it is NULL. ERR_LIMIT, ERR_NOMEM */
static enum err copy_with(const struct registrations *from, const char *name,
                          const struct registration *entry,
                          struct registrations *out)
{
    struct registrations t = {calloc(from->len + 1, sizeof *t.at), 0};

    if (t.at == NULL)
        return ERR_NOMEM;
    for (size_t i = 0; i < from->len; i++)
        if (strcmp(from->at[i].name, name) != 0)
            t.at[t.len++] = from->at[i];
    if (entry != NULL)
        t.at[t.len++] = *entry;
    if (t.len > SERVICES_MAX) {
        free(t.at);
        return ERR_LIMIT;
    }
    qsort(t.at, t.len, sizeof *t.at, by_name);
    *out = t;
    return ERR_OK;
}

/* ---- the file -------------------------------------------------------------*/

static enum err parse_line(char *line, void *arg)
{
    struct registrations *table = arg, longer;
    struct registration entry = {0};
    const char *name = strsep(&line, " ");
    enum err e;

    if (line == NULL || !service_name_is_valid(name) ||
        service_target_parse(line, &entry.target, NULL) != ERR_OK)
        return ERR_CORRUPT;
    snprintf(entry.name, sizeof entry.name, "%s", name);
    e = copy_with(table, name, &entry, &longer);
    if (e != ERR_OK)
        return e == ERR_LIMIT ? ERR_CORRUPT : e;
    free(table->at);
    *table = longer;
    return ERR_OK;
}

/* A truncated address could name another port, so the last line needs its newline. */
static const struct statefile services_file = {.magic = "firn-services",
                                               .version = 1,
                                               .parse_line = parse_line,
                                               .needs_final_newline = true,
                                               .skips_damage = true};

static void format_path(const struct registry *r, char out[static PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s/services", r->cfg.data_dir);
}

static enum err save_table(const struct registry *r,
                           const struct registrations *t)
{
    char path[PATH_SIZE], address[SERVICE_TARGET_SIZE];
    struct buf text;
    enum err e;

    buf_init(&text, SIZE_MAX);
    e = statefile_header(&services_file, &text);
    for (size_t i = 0; i < t->len && e == ERR_OK; i++) {
        service_target_format(&t->at[i].target, address);
        if (t->at[i].ttl_ms == 0)
            e = buf_printf(&text, "%s %s\n", t->at[i].name, address);
    }
    format_path(r, path);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    buf_clear(&text);
    return e;
}

enum err registry_new(const struct registry_config *cfg, struct registry **out,
                      struct errmsg *em)
{
    struct registry *r = calloc(1, sizeof *r);
    struct errmsg why = {0};
    char path[PATH_SIZE];
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    r->cfg = *cfg;
    pthread_mutex_init(&r->change_lock, NULL);
    pthread_mutex_init(&r->lock, NULL);
    format_path(r, path);
    e = statefile_read(&services_file, path, &r->table, &why);
    if (e == ERR_CORRUPT) {
        log_warn(LOG_NODE, "%s; register the missing services again", why.text);
    } else if (e != ERR_OK && e != ERR_NOT_FOUND) {
        err_set(em, "%s", why.text);
        registry_free(r);
        return e;
    }
    *out = r;
    return ERR_OK;
}

void registry_free(struct registry *r)
{
    if (r == NULL)
        return;
    pthread_mutex_destroy(&r->change_lock);
    pthread_mutex_destroy(&r->lock);
    free(r->table.at);
    free(r);
}

/* ---- reading --------------------------------------------------------------*/

bool registry_find(struct registry *r, const char *name,
                   struct registration *out)
{
    const struct registration *entry;
    bool is_found;

    pthread_mutex_lock(&r->lock);
    entry = find_entry(&r->table, name);
    is_found = entry != NULL && !has_ended(entry, clock_mono_ms());
    if (is_found)
        *out = *entry;
    pthread_mutex_unlock(&r->lock);
    return is_found;
}

size_t registry_copy(struct registry *r,
                     struct registration out[static SERVICES_MAX])
{
    uint64_t now_ms = clock_mono_ms();
    size_t len = 0;

    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < r->table.len; i++)
        if (!has_ended(&r->table.at[i], now_ms))
            out[len++] = r->table.at[i];
    pthread_mutex_unlock(&r->lock);
    return len;
}

size_t registry_list(struct registry *r,
                     uint8_t out[static SERVICES_MAX * SERVICE_NAME_SIZE])
{
    struct registration all[SERVICES_MAX];
    size_t count = registry_copy(r, all), len = 0;

    for (size_t i = 0; i < count; i++) {
        memcpy(out + len, all[i].name, strlen(all[i].name));
        len += strlen(all[i].name);
        out[len++] = ' ';
    }
    return len;
}

void registry_count_call(struct registry *r, const char *name,
                         bool is_delivered)
{
    struct registration *entry;

    pthread_mutex_lock(&r->lock);
    entry = find_entry(&r->table, name);
    if (entry != NULL) {
        entry->calls.delivered += is_delivered;
        entry->calls.not_delivered += !is_delivered;
    }
    pthread_mutex_unlock(&r->lock);
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat x, y;

    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev &&
           x.st_ino == y.st_ino;
}

bool registry_is_own_listener(const struct registry *r,
                              const struct service_target *t, int fd)
{
    struct ucred peer;
    socklen_t len = sizeof peer;
    struct addr a;

    if (addr_from_sockaddr(&t->sa, &a) == ERR_OK)
        return r->cfg.is_own_port(addr_port(&a), r->cfg.arg);
    if (fd >= 0)
        return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0 ||
               peer.pid == getpid();
    return is_same_file(t->un.sun_path, r->cfg.config->http_listen.socket) ||
           is_same_file(t->un.sun_path, config_nbd_socket(r->cfg.config));
}

/* ---- changes; the static functions need `change_lock` ----------------------*/

static void drop_ended(struct registry *r)
{
    uint64_t now_ms = clock_mono_ms();
    size_t kept = 0;

    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < r->table.len; i++) {
        if (!has_ended(&r->table.at[i], now_ms)) {
            r->table.at[kept++] = r->table.at[i];
            continue;
        }
        r->expired++;
        log_info(LOG_NODE, "service %s: the lease has expired",
                 r->table.at[i].name);
    }
    r->table.len = kept;
    pthread_mutex_unlock(&r->lock);
}

/* Calls may have been counted in `from` since it was copied. */
static void carry_counts(const struct registrations *from,
                         struct registrations *to)
{
    for (size_t i = 0; i < to->len; i++) {
        const struct registration *old = find_entry(from, to->at[i].name);

        to->at[i].calls = old != NULL ? old->calls : (struct service_calls){0};
    }
}

/* Replace the registration of `name` with `entry`, which may be NULL. */
static enum err replace_entry(struct registry *r, const char *name,
                              const struct registration *entry, bool saves)
{
    struct registrations next = {0}, unused;
    enum err e;

    pthread_mutex_lock(&r->lock);
    e = copy_with(&r->table, name, entry, &next);
    pthread_mutex_unlock(&r->lock);
    if (e == ERR_OK && saves)
        e = save_table(r, &next);
    unused = next;
    if (e == ERR_OK) {
        pthread_mutex_lock(&r->lock);
        carry_counts(&r->table, &next);
        unused = r->table;
        r->table = next;
        pthread_mutex_unlock(&r->lock);
    }
    free(unused.at);
    return e;
}

static bool is_stored(const struct registration *entry)
{
    return entry != NULL && entry->ttl_ms == 0;
}

static enum registry_change classify_change(const struct registration *present,
                                            const struct registration *entry)
{
    char before[SERVICE_TARGET_SIZE], after[SERVICE_TARGET_SIZE];

    if (present == NULL)
        return REGISTRY_CREATED;
    service_target_format(&present->target, before);
    service_target_format(&entry->target, after);
    return present->ttl_ms == entry->ttl_ms && strcmp(before, after) == 0
               ? REGISTRY_REPEATED
               : REGISTRY_REPLACED;
}

enum err registry_put(struct registry *r, struct registration *entry,
                      registry_test_fn *test, void *arg,
                      enum registry_change *out)
{
    const struct registration *present;
    enum registry_change change;
    enum err e = ERR_MISMATCH;

    if (registry_is_own_listener(r, &entry->target, -1))
        return ERR_INVALID;
    pthread_mutex_lock(&r->change_lock);
    drop_ended(r);
    present = find_entry(&r->table, entry->name);
    change = classify_change(present, entry);
    entry->expires_ms = entry->ttl_ms > 0 ? clock_mono_ms() + entry->ttl_ms : 0;
    if (test(present, arg))
        e = replace_entry(r, entry->name, entry,
                          change != REGISTRY_REPEATED &&
                              (is_stored(present) || is_stored(entry)));
    pthread_mutex_unlock(&r->change_lock);
    if (e == ERR_OK)
        *out = change;
    return e;
}

enum err registry_remove(struct registry *r, const char *name,
                         registry_test_fn *test, void *arg)
{
    const struct registration *present;
    enum err e;

    pthread_mutex_lock(&r->change_lock);
    drop_ended(r);
    present = find_entry(&r->table, name);
    if (!test(present, arg))
        e = ERR_MISMATCH;
    else if (present == NULL)
        e = ERR_NOT_FOUND;
    else
        e = replace_entry(r, name, NULL, is_stored(present));
    pthread_mutex_unlock(&r->change_lock);
    return e;
}

uint64_t registry_expire(struct registry *r)
{
    uint64_t expired;

    /* The loop must not wait for a change that is being saved. */
    if (pthread_mutex_trylock(&r->change_lock) == 0) {
        drop_ended(r);
        pthread_mutex_unlock(&r->change_lock);
    }
    pthread_mutex_lock(&r->lock);
    expired = r->expired;
    pthread_mutex_unlock(&r->lock);
    return expired;
}
