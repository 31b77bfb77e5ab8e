/* One attempt of an import. It takes the first of these sources that has the result:
 *
 *     check_catalogue()  the version exists, with the same origin
 *     check_history()    this node has imported the same content
 *     on_lock()          another member downloads it, or has done so
 *     download()         the origin
 *
 * A first-hand import uses only this node's own downloads.
 *
 * The transfer then fetches what is missing from peers, and import_publish() follows. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/image_name.h"
#include "raft/kv.h"
#include "server/fleet/import/import_int.h"
#include "server/fleet/import/import_lock.h"
#include "server/node/membership.h"
#include "server/origin/origin.h"
#include "store/eviction.h"
#include "transfers/transfers.h"

static struct import *import_of(struct transfer_importer *i)
{
    return LIST_ENTRY(i, struct import, importer);
}

static struct store_import *known(const struct import *im)
{
    return &im->importer.shown->saved;
}

static bool is_image(const struct import *im)
{
    return *im->request.image != '\0';
}

/* Without a checksum, a URL identifies content only for the time of one download. The
 * checksum of an OCI reference is the digest of its manifest. */
static bool has_checksum(const struct import *im)
{
    return *im->request.checksum != '\0' || im->request.is_registry;
}

static bool has_keyring(const struct import *im)
{
    return *im->request.keyring != '\0';
}

static const struct image *find_image(const struct import *im, const char *word,
                                      bool *is_version)
{
    return is_image(im) ? catalogue_find(im->all->cfg.catalogue,
                                         im->request.image, word, is_version)
                        : NULL;
}

static void fail(struct import *im, enum err e, const char *message)
{
    struct errmsg em = {0};

    err_set(&em, "%s", *message != '\0' ? message : err_text(e));
    transfer_import_fail(&im->importer, e, &em);
}

static void set_note(const struct import *im, const char *note)
{
    struct transfer_import *shown = im->importer.shown;

    snprintf(shown->note, sizeof shown->note, "%s", note);
}

static void use_earlier(struct import *im, enum import_source found)
{
    import_adopt(known(im), im->earlier.saved.url, im->earlier.saved.checksum,
                 im->earlier.saved.etag);
    set_note(im, im->earlier.note);
    im->found = found;
    transfer_import_found(&im->importer, &im->hash, NULL, NULL);
}

/* ---- fetching from peers --------------------------------------------------*/

static void on_base(enum err e, const struct hash *base, bool is_local,
                    void *arg)
{
    struct import *im = arg;

    if (import_end_step(im))
        transfer_import_found(&im->importer, &im->hash,
                              im->has_source ? &im->source : NULL, base);
}

/* The new version may not be in this node's catalogue yet, so the latest one is a base too. */
static void fetch(struct import *im)
{
    bool is_version;
    const struct image *near = find_image(im, im->request.version, &is_version);

    if (near == NULL)
        near = find_image(im, IMAGE_LATEST, &is_version);
    im->is_busy = true;
    if (near == NULL)
        on_base(ERR_OK, NULL, false, im);
    else
        catalogue_find_base(im->all->cfg.catalogue, im->all->cfg.node->store,
                            &im->hash, near, on_base, im);
}

/* A member that this import has waited for gets one lease to come back. */
bool import_unavailable(struct transfer_importer *i, bool is_temporary)
{
    struct import *im = import_of(i);
    const struct node *n = im->all->cfg.node;
    uint64_t now = loop_now_ms(n->loop);

    if (im->missing_ms == 0)
        im->missing_ms = now;
    if (is_temporary && im->has_waited &&
        now < im->missing_ms + n->config->import_lease_ms)
        return true;
    im->missing_ms = 0;
    im->skips_catalogue |= im->found == FROM_CATALOGUE;
    if (im->found == FROM_MEMBER)
        im->rejected_revision = im->revision;
    return im->found != FROM_ORIGIN;
}

/* ---- the origin -----------------------------------------------------------*/

static struct origin_config configure(struct import *im, origin_done_fn *done)
{
    return (struct origin_config){
        .loop = im->all->cfg.node->loop,
        .url = im->request.url,
        .policy = {im->all->allowed_hosts, im->request.is_listed_only},
        .headers = im->request.headers,
        .member = *im->request.member != '\0' ? im->request.member : NULL,
        .done = done,
        .arg = im};
}

bool import_poll(struct transfer_importer *i, struct import_progress *out)
{
    static const enum import_phase phases[] = {
        [ORIGIN_DOWNLOADING] = IMPORT_DOWNLOADING,
        [ORIGIN_UNPACKING] = IMPORT_UNPACKING,
        [ORIGIN_CONVERTING] = IMPORT_CONVERTING};
    struct import *im = import_of(i);
    struct origin_progress p;

    if (im->origin == NULL || im->is_resolving || im->is_stale)
        return false;
    origin_get_progress(im->origin, &p);
    *out = (struct import_progress){
        .total_bytes = p.total_bytes,
        .done_bytes = p.spooled_bytes,
        .received_bytes = p.received_bytes - im->received_bytes,
        .wait = {p.limit, p.is_writing, p.is_receiving}};
    im->received_bytes = p.received_bytes;
    i->shown->phase = phases[p.phase];
    i->shown->unpacked_bytes = p.consumed_bytes;
    return true;
}

static void on_added(enum err e, const struct store_added *added, void *arg)
{
    struct import *im = arg;
    struct errmsg em = {0};

    if (!import_end_step(im))
        return;
    if (e != ERR_OK) {
        err_set(&em, "the file cannot be stored: %s", err_text(e));
        fail(im, e, em.text);
        return;
    }
    im->hash = added->hash;
    im->found = FROM_ORIGIN;
    transfer_import_found(&im->importer, &im->hash, NULL, NULL);
}

static void download(struct import *im);

static void on_downloaded(enum err e, const struct origin_result *r,
                          const char *message, void *arg)
{
    struct import *im = arg;
    bool has_expired = origin_has_expired(im->origin);

    /* Count the last bytes while the read still exists. */
    if (!im->is_stale)
        transfer_import_set_phase(&im->importer, im->importer.shown->phase);
    im->origin = NULL;
    if (!import_end_step(im)) {
        store_add_abort(e == ERR_OK ? r->add : NULL);
        return;
    }
    if (e == ERR_EXISTS && im->is_conditional) {
        use_earlier(im, FROM_ORIGIN);
        return;
    }
    /* The file may have changed since the predecessor received its bytes. */
    if ((has_expired && im->is_renewed) ||
        (im->predecessor != 0 && (e == ERR_CONFLICT || e == ERR_MISMATCH))) {
        im->predecessor = has_expired ? im->predecessor : 0;
        download(im);
        return;
    }
    if (e != ERR_OK) {
        struct errmsg em = {0};

        im->keeps_spool = has_expired;
        err_set(&em, "%s%s", message,
                has_expired ? "; repeat the import with a new URL within an "
                              "hour to resume it"
                            : "");
        if (e == ERR_INVALID && *im->index_note != '\0')
            err_set(&em, "%s. %s", message, im->index_note);
        /* The next attempt continues the download, so other nodes must not begin one. */
        if (e == ERR_UNREACHABLE && im->importer.shown->unpacked_bytes > 0) {
            import_lock_suspend(im->lock);
            im->lock = NULL;
        }
        fail(im, e, em.text);
        return;
    }
    checksum_format(&r->checksum, known(im)->checksum);
    snprintf(known(im)->etag, sizeof known(im)->etag, "%s", r->etag);
    set_note(im, r->note);
    origin_add_note(im->importer.shown->note, im->index_note);
    if (is_image(im) || im->request.is_cached)
        store_add_keep(r->add, STORE_KEEP_CACHE);
    im->is_busy = true;
    store_add_finish(r->add, NULL, NULL, on_added, im);
}

static void download(struct import *im)
{
    const struct node *n = im->all->cfg.node;
    struct origin_config cfg = configure(im, on_downloaded);
    char spool[IMPORT_PATH_SIZE];
    struct errmsg em = {0};
    enum err e = ERR_OK;

    import_path(im, "spool", spool);
    cfg.store = n->store;
    cfg.spool = spool;
    cfg.unpacks = im->request.unpacks;
    cfg.extracts = im->request.extracts;
    cfg.converts = im->request.converts;
    cfg.max_bytes = n->config->import_max_bytes;
    cfg.limits = transfers_limits(n->transfers);
    cfg.limit = &im->limit;
    if (im->is_conditional && im->earlier.saved.etag[0] != '\0')
        cfg.if_none_match = im->earlier.saved.etag;
    if (has_checksum(im))
        e = checksum_parse(known(im)->checksum, &cfg.checksum, &em);
    if (e == ERR_OK)
        e = origin_start(&cfg, &im->origin, &em);
    if (e != ERR_OK) {
        fail(im, e, em.text);
        return;
    }
    im->is_busy = true;
    im->is_resolving = im->is_renewed = false;
    im->received_bytes = 0;
    transfer_import_set_phase(&im->importer, IMPORT_DOWNLOADING);
}

/* ---- other imports --------------------------------------------------------*/

/* Returns true if the catalogue has decided how the attempt continues. */
static bool check_catalogue(struct import *im)
{
    bool is_version;
    const struct image *image =
        find_image(im, im->request.version, &is_version);
    enum import_match match = IMPORT_UNKNOWN;
    struct errmsg em = {0};

    if (image == NULL)
        return false;
    if (!catalogue_is_foreign(image) && !im->request.is_first_hand)
        match = import_compare(&im->request, image, known(im));
    if (!is_version || match == IMPORT_DIFFERENT) {
        enum err e = is_version ? ERR_EXISTS : ERR_CONFLICT;

        image_explain_taken(&im->request, e, &em);
        fail(im, e, em.text);
        return true;
    }
    if (match != IMPORT_SAME || im->skips_catalogue)
        return false;
    import_lock_release(im->lock);
    im->lock = NULL;
    im->hash = image->hash;
    im->found = FROM_CATALOGUE;
    fetch(im);
    return true;
}

static void on_lock(const struct import_claim *claim, void *arg)
{
    struct import *im = arg;
    struct transfer_import *shown = im->importer.shown;

    if (claim == NULL) {
        /* The previous owner may have published the version before it stopped. */
        if (!check_catalogue(im))
            download(im);
    } else if (claim->is_complete) {
        import_adopt(known(im), claim->origin.url, claim->origin.checksum,
                     claim->origin.etag);
        set_note(im, claim->note);
        im->hash = claim->hash;
        im->found = FROM_MEMBER;
        im->revision = claim->revision;
        im->source = claim->node;
        im->has_source =
            !node_id_equal(&claim->node, &im->all->cfg.node->key.id);
        fetch(im);
    } else if (!shown->has_holder ||
               !node_id_equal(&shown->holder, &claim->node)) {
        im->has_waited = shown->has_holder = true;
        shown->holder = claim->node;
        transfer_import_set_phase(&im->importer, IMPORT_WAITING);
    }
}

static void take_lock(struct import *im)
{
    const struct node *n = im->all->cfg.node;
    enum err e = import_lock_new(
        &(struct import_lock_config){.loop = n->loop,
                                     .kv = im->all->cfg.kv,
                                     .self = n->key.id,
                                     .key = known(im)->key,
                                     .lease_ms = n->config->import_lease_ms,
                                     .accepts_earlier =
                                         has_checksum(im) || im->has_waited,
                                     .rejected_revision = im->rejected_revision,
                                     .changed = on_lock,
                                     .arg = im},
        &im->lock);

    if (e != ERR_OK)
        fail(im, e, "");
}

static void take_lock_or_download(struct import *im)
{
    if (im->request.is_first_hand)
        download(im);
    else
        take_lock(im);
}

static void on_probed(enum err e, void *arg)
{
    struct import *im = arg;

    if (!import_end_step(im))
        return;
    im->is_conditional &= e == ERR_OK;
    if (e == ERR_OK && !im->is_conditional)
        use_earlier(im, FROM_HISTORY);
    else
        take_lock_or_download(im);
}

/* Without a checksum, an earlier result is valid if it is the version or has the requested hash, or
 * if its import ended after this one was requested. Otherwise the origin must confirm its ETag. */
static void check_history(struct import *im)
{
    bool is_version;
    const struct image *image =
        find_image(im, im->request.version, &is_version);
    uint64_t ended_ms;
    const struct transfer_import *earlier = transfers_find_import(
        im->all->cfg.node->transfers, known(im)->key, &im->hash, &ended_ms);

    if (earlier == NULL ||
        (im->request.has_hash && !hash_equal(&im->request.hash, &im->hash))) {
        take_lock_or_download(im);
        return;
    }
    im->earlier = *earlier;
    im->is_conditional =
        !has_checksum(im) && !im->request.has_hash &&
        ended_ms <= im->importer.created_ms &&
        (image == NULL || !hash_equal(&image->hash, &im->hash));
    im->is_busy = true;
    store_probe(im->all->cfg.node->store, &im->hash, on_probed, im);
}

static bool has_rival(const struct import *im)
{
    LIST_FOREACH (it, tmp, &im->all->imports) {
        const struct import *other = LIST_ENTRY(it, struct import, node);

        if (other->has_turn && strcmp(known(other)->key, known(im)->key) == 0)
            return true;
    }
    return false;
}

static void take_turn(struct import *im)
{
    enum err e =
        import_key(&im->request, known(im), im->all->allowed_hosts,
                   node_cluster_secret(im->all->cfg.node), known(im)->key);

    if (e != ERR_OK) {
        fail(im, e, "");
    } else if (has_rival(im)) {
        im->awaits_turn = true;
        transfer_import_set_phase(&im->importer, IMPORT_WAITING);
    } else {
        im->has_turn = true;
        check_history(im);
    }
}

/* ---- the beginning --------------------------------------------------------*/

static void on_resolved(enum err e, const struct origin_result *r,
                        const char *message, void *arg)
{
    struct import *im = arg;

    im->origin = NULL;
    if (!import_end_step(im))
        return;
    if (e != ERR_OK) {
        /* A version outlives the origin that it was imported from. */
        bool is_gone = !im->request.is_registry || e == ERR_UNREACHABLE ||
                       e == ERR_NOT_FOUND;

        if (has_keyring(im) || !is_gone || !check_catalogue(im))
            fail(im, e, message);
        return;
    }
    memcpy(im->signer, r->signer, sizeof im->signer);
    memcpy(im->index_note, r->note, sizeof im->index_note);
    checksum_format(&r->checksum, known(im)->checksum);
    /* After a crash, the download continues even if the tag has moved. */
    if (im->request.is_registry)
        transfer_import_save(&im->importer);
    if (!check_catalogue(im))
        take_turn(im);
}

static void resolve_checksum(struct import *im)
{
    struct origin_config cfg = configure(im, on_resolved);
    struct errmsg em = {0};
    enum err e;

    cfg.keyring = has_keyring(im) ? im->request.keyring : NULL;
    cfg.arch = *im->request.arch != '\0' ? im->request.arch : NULL;
    e = origin_resolve(&cfg,
                       im->request.is_registry ? NULL : im->request.checksum,
                       &im->origin, &em);
    if (e == ERR_OK)
        im->is_busy = im->is_resolving = true;
    else
        fail(im, e, em.text);
}

static void on_synced(enum err e, void *arg)
{
    struct import *im = arg;
    struct errmsg em = {0};

    if (!import_end_step(im))
        return;
    if (e != ERR_OK) {
        err_set(&em, "the catalogue of images cannot be read: %s", err_text(e));
        fail(im, e, em.text);
    } else if (has_keyring(im)
                   ? *im->signer == '\0'
                   : has_checksum(im) && known(im)->checksum[0] == '\0') {
        resolve_checksum(im);
    } else if (!check_catalogue(im)) {
        /* check_catalogue() may have copied the checksum of a version. */
        if (!has_checksum(im))
            known(im)->checksum[0] = '\0';
        take_turn(im);
    }
}

void import_attempt(struct import *im)
{
    im->awaits_turn = im->has_source = im->is_conditional = false;
    if (!has_checksum(im))
        known(im)->checksum[0] = '\0';
    im->is_busy = true;
    if (is_image(im))
        catalogue_sync(im->all->cfg.catalogue, on_synced, im);
    else
        on_synced(ERR_OK, im);
}

/* ---- the end --------------------------------------------------------------*/

/* The result is shared even if the version was refused: others may use another name. */
static void finish(struct import *im, enum err e)
{
    uint64_t lease_ms = im->all->cfg.node->config->import_lease_ms;

    if (im->found == FROM_ORIGIN) {
        import_lock_complete(im->lock, &im->hash, known(im),
                             im->importer.shown->note,
                             has_checksum(im) ? KV_TTL_MAX_MS : 2 * lease_ms);
        im->lock = NULL;
    }
    if (e == ERR_OK) {
        transfer_import_complete(&im->importer);
        return;
    }
    /* No listed version needs the download, so it must not block its space. */
    if (catalogue_find_hash(im->all->cfg.catalogue, &im->hash) == NULL)
        store_end_protection(im->all->cfg.node->store, &im->hash, NULL, NULL);
    fail(im, e, im->publish.em.text);
}

static void on_published(struct image_publish *p, enum err e)
{
    struct import *im = LIST_ENTRY(p, struct import, publish);

    if (import_end_step(im))
        finish(im, e);
}

void import_publish(struct transfer_importer *i)
{
    struct import *im = import_of(i);

    if (!is_image(im)) {
        finish(im, ERR_OK);
        return;
    }
    im->publish = (struct image_publish){
        .node = im->all->cfg.node,
        .kv = im->all->cfg.kv,
        .catalogue = im->all->cfg.catalogue,
        .copies = im->all->cfg.copies,
        .request = &im->request,
        .works = &im->all->works,
        .hash = im->hash,
        .origin = import_origin_json(&im->request, known(im), im->signer,
                                     i->shown->note),
        .done = on_published};
    im->is_busy = true;
    image_publish_start(&im->publish);
}
