/* The lifetime of an import: its files, and the order of its attempts. */
#include "server/fleet/import/imports.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/statefile.h"
#include "server/fleet/import/import_int.h"
#include "server/fleet/import/import_lock.h"
#include "server/origin/origin.h"
#include "server/origin/url.h"
#include "transfers/transfers.h"

#define REQUEST_MAX (1u << 20) /* bytes of the file */
#define KEEP_SPOOL_MS 3600000  /* after a signed URL has expired */

static struct import *import_of(struct transfer_importer *i)
{
    return LIST_ENTRY(i, struct import, importer);
}

static void import_free(struct import *im)
{
    list_remove(&im->node);
    loop_defer_cancel(&im->wake);
    timer_free(im->expiry);
    json_decref(im->request.root);
    free(im->text);
    free(im->path);
    free(im);
}

void import_path(const struct import *im, const char *extension,
                 char out[static IMPORT_PATH_SIZE])
{
    snprintf(out, IMPORT_PATH_SIZE, "%s/%" PRIu64 ".%s", im->path, im->id,
             extension);
}

static void submit(struct import *im, void (*run)(struct work *w),
                   void (*done)(struct work *w))
{
    im->is_busy = true;
    im->work = (struct work){.run = run, .done = done};
    im->all->works++;
    workers_submit(im->all->cfg.node->workers, &im->work);
}

/* ---- ending -------------------------------------------------------------*/

static void remove_files(struct work *w)
{
    const struct import *im = LIST_ENTRY(w, struct import, work);
    char path[IMPORT_PATH_SIZE];

    import_path(im, "request", path);
    (void)unlink(path);
    import_path(im, "spool", path);
    if (!im->keeps_spool)
        origin_remove_spool(path);
}

static void wake(struct import *im);

static void on_spool_expired(struct timer *t, void *arg)
{
    struct import *im = arg;

    im->keeps_spool = false;
    wake(im);
}

static void on_removed(struct work *w)
{
    struct import *im = LIST_ENTRY(w, struct import, work);

    im->all->works--;
    if (!im->keeps_spool) {
        import_free(im);
        return;
    }
    im->is_busy = false;
    if (timer_new(im->all->cfg.node->loop, on_spool_expired, im, &im->expiry) ==
        ERR_OK)
        timer_start(im->expiry, KEEP_SPOOL_MS);
    else
        on_spool_expired(NULL, im);
}

static enum err do_nothing(struct db *db, void *arg)
{
    return ERR_OK;
}

static void on_end_saved(enum err e, void *arg)
{
    struct import *im = arg;

    if (im->all == NULL)
        import_free(im);
    else
        submit(im, remove_files, on_removed);
}

/* ---- attempts -----------------------------------------------------------*/

static void on_wake(struct defer *d)
{
    struct import *im = LIST_ENTRY(d, struct import, wake);

    if (im->is_busy || (im->has_ended && im->is_amending))
        return;
    if (im->has_ended) {
        /* The store commits in order, so the files outlive the unfinished row. */
        im->is_busy = true;
        store_step(im->all->cfg.node->store, STORE_WRITE, do_nothing,
                   on_end_saved, im);
    } else if (im->is_running) {
        import_attempt(im);
    }
}

static void wake(struct import *im)
{
    loop_defer(im->all->cfg.node->loop, &im->wake);
}

bool import_end_step(struct import *im)
{
    bool is_stale = im->is_stale;

    im->is_busy = im->is_stale = false;
    if (im->all == NULL) {
        import_free(im);
        return false;
    }
    if (is_stale)
        wake(im);
    return !is_stale;
}

static void on_run(struct transfer_importer *i)
{
    import_of(i)->is_running = true;
    wake(import_of(i));
}

static void on_limit(struct transfer_importer *i, const struct limit_own *own)
{
    struct import *im = import_of(i);

    limit_own_set(transfers_limits(im->all->cfg.node->transfers), &im->limit,
                  own->priority, own->bytes_per_s);
}

static void on_stop(struct transfer_importer *i)
{
    struct import *im = import_of(i);

    im->is_running = im->awaits_turn = false;
    im->is_stale = im->is_busy;
    if (im->origin != NULL)
        origin_stop(im->origin);
    import_lock_release(im->lock);
    im->lock = NULL;
    if (!im->has_turn)
        return;
    im->has_turn = false;
    LIST_FOREACH (it, tmp, &im->all->imports) {
        struct import *other = LIST_ENTRY(it, struct import, node);

        if (other->awaits_turn)
            wake(other);
    }
}

static void on_ended(struct transfer_importer *i)
{
    import_of(i)->has_ended = true;
    wake(import_of(i));
}

static enum err import_new(struct imports *all, const char *text,
                           struct import **out)
{
    struct import *im = calloc(1, sizeof *im);
    enum err e = ERR_NOMEM;

    if (im == NULL)
        return e;
    im->all = all;
    im->importer = (struct transfer_importer){.run = on_run,
                                              .poll = import_poll,
                                              .limit = on_limit,
                                              .unavailable = import_unavailable,
                                              .publish = import_publish,
                                              .stop = on_stop,
                                              .ended = on_ended};
    im->wake.fn = on_wake;
    limit_own_init(&im->limit, PRIORITY_NORMAL, 0);
    list_push_back(&all->imports, &im->node);
    im->text = strdup(text);
    if (asprintf(&im->path, "%s/imports", all->cfg.node->data_dir) < 0)
        im->path = NULL;
    if (im->text != NULL && im->path != NULL)
        e = import_request_parse(text, &im->request);
    if (e != ERR_OK) {
        import_free(im);
        return e;
    }
    *out = im;
    return ERR_OK;
}

static enum err attach(struct import *im)
{
    return transfer_import_attach(im->all->cfg.node->transfers, im->id,
                                  &im->importer, im->request.name);
}

/* ---- the file of a request ------------------------------------------------*/

static enum err parse_line(char *line, void *arg)
{
    char **text = arg;

    if (*text != NULL)
        return ERR_CORRUPT;
    *text = strdup(line);
    return *text != NULL ? ERR_OK : ERR_NOMEM;
}

static const struct statefile request_file = {.magic = "firn-import",
                                              .version = 1,
                                              .parse_line = parse_line,
                                              .needs_final_newline = true};

static void save_request(struct work *w)
{
    struct import *im = LIST_ENTRY(w, struct import, work);
    char path[IMPORT_PATH_SIZE];
    struct buf text;
    enum err e = ERR_OK;

    buf_init(&text, REQUEST_MAX);
    import_path(im, "request", path);
    if (mkdir(im->path, 0700) != 0 && errno != EEXIST)
        e = err_from_errno(errno);
    if (e == ERR_OK)
        e = statefile_header(&request_file, &text);
    if (e == ERR_OK)
        e = buf_printf(&text, "%s\n", im->text);
    im->err = e == ERR_OK ? buf_save(&text, path) : e;
    buf_clear(&text);
}

static void save_first_request(struct work *w)
{
    const struct import *im = LIST_ENTRY(w, struct import, work);
    char from[IMPORT_PATH_SIZE], to[IMPORT_PATH_SIZE];

    save_request(w);
    if (im->predecessor == 0)
        return;
    snprintf(from, sizeof from, "%s/%" PRIu64 ".spool", im->path,
             im->predecessor);
    import_path(im, "spool", to);
    origin_move_spool(from, to);
}

/* ---- starting -----------------------------------------------------------*/

static void on_request_saved(struct work *w)
{
    struct import *im = LIST_ENTRY(w, struct import, work);
    struct errmsg em = {0};

    im->all->works--;
    im->is_busy = false;
    if (attach(im) != ERR_OK) {
        on_ended(&im->importer); /* it was cancelled in the meantime */
    } else if (im->err != ERR_OK) {
        err_set(&em, "the request cannot be saved: %s", err_text(im->err));
        transfer_import_fail(&im->importer, im->err, &em);
    }
    im->started(im->err, im->id, im->started_arg);
}

static void on_row_saved(uint64_t id, void *arg)
{
    struct import *im = arg;

    if (im->all != NULL) {
        submit(im, save_first_request, on_request_saved);
        return;
    }
    im->started(ERR_CLOSED, id, im->started_arg);
    import_free(im);
}

static enum err describe(const struct import_request *rq,
                         struct store_import *out)
{
    struct origin_url *url = malloc(sizeof *url);
    struct checksum checksum;
    enum err e =
        url != NULL ? origin_check_url(rq->url, NULL, url, NULL) : ERR_NOMEM;

    if (e == ERR_OK && strlen(url->redacted) >= sizeof out->url)
        e = ERR_INVALID;
    if (e == ERR_OK)
        memcpy(out->url, url->redacted, strlen(url->redacted) + 1);
    if (*rq->image != '\0')
        snprintf(out->image, sizeof out->image, "%s:%s", rq->image,
                 rq->version);
    if (checksum_parse(rq->checksum, &checksum, NULL) == ERR_OK)
        checksum_format(&checksum, out->checksum);
    free(url);
    return e;
}

/* Replace a URL with a value that a new signature does not change. */
static void remove_signature(json_t *request, const char *name)
{
    const char *text = json_string_value(json_object_get(request, name));
    struct url *url = malloc(sizeof *url);

    if (text != NULL && url != NULL &&
        url_parse(text, NULL, url, NULL) == ERR_OK && !url->has_login)
        (void)json_object_set_new(request, name,
                                  json_pack("[s, I]", url->redacted,
                                            (json_int_t)url_resource_id(url)));
    free(url);
}

/* The request without the members that matter only when the version is published. */
static json_t *download_of(const char *request, bool ignores_signatures)
{
    json_t *root = json_loads(request, 0, NULL);

    json_object_del(root, "replicas");
    json_object_del(root, "metadata");
    if (ignores_signatures) {
        remove_signature(root, "url");
        remove_signature(root, "checksum");
    }
    return root;
}

static bool is_same_download(const struct import *im, const char *request,
                             bool ignores_signatures)
{
    json_auto_t *old = download_of(im->text, ignores_signatures);
    json_auto_t *new = download_of(request, ignores_signatures);

    return json_equal(old, new);
}

/* A parameter such as "token" may also select the file, so a version or a checksum must show that
 * both URLs mean the same content. The origin may never see the new URL, so the caller must be
 * allowed to read the result anyway. */
static bool may_amend(const struct import *im, const char *request)
{
    const struct import_request *rq = &im->request;
    bool may_renew =
        rq->may_read_blobs && (*rq->image != '\0' || *rq->checksum != '\0');

    return !im->is_amending && im->publish.done == NULL &&
           is_same_download(im, request, may_renew);
}

/* Returns the id of an import that has kept a spool for this request, or 0. That spool is
 * incomplete, so the origin must accept the new URL. */
static uint64_t claim_spool(const struct imports *all, const char *request)
{
    LIST_FOREACH (it, tmp, &all->imports) {
        struct import *im = LIST_ENTRY(it, struct import, node);

        if (im->keeps_spool && !im->has_successor &&
            is_same_download(im, request, true)) {
            im->has_successor = true;
            return im->id;
        }
    }
    return 0;
}

static struct import *find_same(const struct imports *all, const char *request)
{
    LIST_FOREACH (it, tmp, &all->imports) {
        struct import *im = LIST_ENTRY(it, struct import, node);

        if (im->importer.transfer != NULL &&
            (strcmp(im->text, request) == 0 || may_amend(im, request)))
            return im;
    }
    return NULL;
}

static void on_amended(struct work *w)
{
    struct import *im = LIST_ENTRY(w, struct import, work);

    im->all->works--;
    im->is_amending = false;
    if (im->has_ended)
        wake(im);
    im->started(im->err, im->id, im->started_arg);
}

/* Merge `request` into that of the import, and save the result. */
static void amend(struct import *im, const char *request,
                  import_started_fn *done, void *arg)
{
    json_t *merged = json_loads(im->text, 0, NULL),
           *more = json_loads(request, 0, NULL);
    char *text = json_object_update_recursive(merged, more) == 0
                     ? json_dumps(merged, JSON_COMPACT)
                     : NULL;
    struct import_request rq;

    json_decref(merged);
    json_decref(more);
    if (text == NULL || import_request_parse(text, &rq) != ERR_OK) {
        free(text);
        done(ERR_NOMEM, 0, arg);
        return;
    }
    json_decref(im->request.root);
    free(im->text);
    im->request = rq;
    im->is_renewed = true;
    im->text = text;
    im->started = done;
    im->started_arg = arg;
    im->is_amending = true;
    im->work = (struct work){.run = save_request, .done = on_amended};
    im->all->works++;
    workers_submit(im->all->cfg.node->workers, &im->work);
}

/* A request for a cached file can also follow an import that keeps its result. */
static struct import *find_kept(const struct imports *all, const char *request)
{
    json_auto_t *wanted = json_loads(request, 0, NULL);

    if (json_object_del(wanted, "cached") != 0)
        return NULL;
    LIST_FOREACH (it, tmp, &all->imports) {
        struct import *im = LIST_ENTRY(it, struct import, node);

        if (im->importer.transfer != NULL &&
            json_equal(im->request.root, wanted))
            return im;
    }
    return NULL;
}

void import_start(struct imports *all, const char *request,
                  const struct transfer_request *options,
                  import_started_fn *done, void *arg)
{
    struct transfers *ts = all->cfg.node->transfers;
    struct import *kept = find_kept(all, request);
    struct import *same = kept != NULL ? kept : find_same(all, request);
    struct transfer_request rq = *options;
    struct store_import shown = {0};
    struct import *im = NULL;
    enum err e;

    if (same != NULL) {
        uint64_t id = same->id;

        /* This fails only if the import is about to complete. */
        (void)!transfer_patch(
            ts, id,
            &(struct transfer_patch){.has_paused = true,
                                     .has_priority = rq.has_priority,
                                     .priority = rq.priority,
                                     .has_max_bps = true,
                                     .max_bps = rq.max_bps});
        if (same == kept || strcmp(same->text, request) == 0)
            done(ERR_OK, id, arg);
        else
            amend(same, request, done, arg);
        return;
    }
    e = import_new(all, request, &im);
    if (e == ERR_OK)
        e = describe(&im->request, &shown);
    if (e == ERR_OK) {
        /* An image is a cached file until it has been accepted. */
        rq.keep = *shown.image != '\0' || im->request.is_cached
                      ? TRANSFER_KEEP_CACHE
                      : TRANSFER_KEEP_BLOBS;
        rq.import = &shown;
        im->predecessor = claim_spool(all, request);
        im->started = done;
        im->started_arg = arg;
        im->is_busy = true;
        e = transfer_start(ts, &rq, on_row_saved, im, &im->id);
    }
    if (e == ERR_OK)
        return;
    if (im != NULL)
        import_free(im);
    done(e, 0, arg);
}

/* ---- the module ---------------------------------------------------------*/

static void restore(struct imports *all, const char *folder, const char *file)
{
    char path[IMPORT_PATH_SIZE + NAME_MAX + 1], *text = NULL, *end;
    uint64_t id = strtoull(file, &end, 10);
    struct import *im = NULL;

    snprintf(path, sizeof path, "%s/%s", folder, file);
    if (strcmp(end, ".request") == 0 &&
        statefile_read(&request_file, path, &text, NULL) == ERR_OK &&
        text != NULL && import_new(all, text, &im) == ERR_OK) {
        im->id = id;
        if (attach(im) != ERR_OK)
            import_free(im);
    }
    free(text);
}

static bool is_in_use(const struct imports *all, const char *file)
{
    uint64_t id = strtoull(file, NULL, 10);

    LIST_FOREACH (it, tmp, &all->imports)
        if (LIST_ENTRY(it, struct import, node)->id == id)
            return true;
    return false;
}

static void restore_all(struct imports *all)
{
    const struct errmsg lost = {
        .text = "the node no longer has the request of this import; start the "
                "import again"};
    char folder[IMPORT_PATH_SIZE];
    const struct dirent *entry;
    DIR *dir;

    snprintf(folder, sizeof folder, "%s/imports", all->cfg.node->data_dir);
    dir = opendir(folder);
    if (dir != NULL) {
        while ((entry = readdir(dir)) != NULL)
            restore(all, folder, entry->d_name);
        rewinddir(dir);
        while ((entry = readdir(dir)) != NULL)
            if (!is_in_use(all, entry->d_name))
                (void)unlinkat(dirfd(dir), entry->d_name, 0);
        closedir(dir);
    }
    transfers_fail_detached_imports(all->cfg.node->transfers, &lost);
}

enum err imports_check_config(const struct config *c, struct errmsg *em)
{
    enum err e = ERR_OK;

    for (size_t i = 0; i < c->import_allowed_hosts.len && e == ERR_OK; i++)
        e = host_list_check(c->import_allowed_hosts.at[i], em);
    if (e != ERR_OK)
        err_wrap(em, "import.allowed_hosts");
    return e;
}

static enum err join_hosts(struct imports *all)
{
    const struct config_texts *hosts =
        &all->cfg.node->config->import_allowed_hosts;
    struct buf text;
    enum err e = ERR_OK;

    buf_init(&text, SIZE_MAX);
    for (size_t i = 0; i < hosts->len && e == ERR_OK; i++)
        e = buf_printf(&text, "%s%s", i > 0 ? "," : "", hosts->at[i]);
    if (e == ERR_OK)
        e = buf_add_u8(&text, '\0');
    all->allowed_hosts = (char *)text.ptr;
    return e;
}

enum err imports_new(const struct imports_config *cfg, struct imports **out)
{
    struct imports *all = calloc(1, sizeof *all);
    enum err e;

    if (all == NULL)
        return ERR_NOMEM;
    all->cfg = *cfg;
    list_init(&all->imports);
    e = join_hosts(all);
    if (e != ERR_OK) {
        imports_free(all);
        return e;
    }
    restore_all(all);
    *out = all;
    return ERR_OK;
}

const char *imports_allowed_hosts(const struct imports *all)
{
    return all->allowed_hosts;
}

static void close_import(struct import *im)
{
    transfer_import_detach(&im->importer);
    import_lock_suspend(im->lock);
    im->publish.is_closed = true;
    im->all = NULL;
    list_remove(&im->node);
    loop_defer_cancel(&im->wake);
    timer_free(im->expiry);
    im->expiry = NULL;
    /* Unlike other steps, a download ends without its callback. */
    origin_close(im->origin);
    if (!im->is_busy || im->origin != NULL)
        import_free(im);
}

void imports_free(struct imports *all)
{
    if (all == NULL)
        return;
    while (all->works > 0)
        loop_run_once(all->cfg.node->loop, 10);
    LIST_FOREACH (it, tmp, &all->imports)
        close_import(LIST_ENTRY(it, struct import, node));
    free(all->allowed_hosts);
    free(all);
}
