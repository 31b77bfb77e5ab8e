#include "server/fleet/holds/holds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "images/drain.h"
#include "images/leases.h"
#include "server/fleet/holds/holds_int.h"
#include "server/fleet/rollout/histories.h"
#include "server/node/node.h"

#define ITEMS_MAX 1000

/* ---- the holds on one blob ------------------------------------------------*/

struct hold_listing {
    struct holds *holds;
    struct hash hash;
    bool with_versions;
    struct hold_item *at;
    size_t len, cap;
    char image[IMAGE_NAME_SIZE]; /* whose histories are being read */
    json_t *histories;
    enum err err;
    holds_list_fn *done;
    void *arg;
};

static void add_item(struct hold_listing *l, enum hold_kind kind,
                     const struct hash *hash, const char *name,
                     const char *first, const char *second)
{
    struct hold_item *item;

    /* The revisions of a configuration share files. */
    for (size_t i = 0; kind == HOLD_CONFIGURATION && i < l->len; i++)
        if (l->at[i].kind == kind && strcmp(l->at[i].name, name) == 0)
            return;
    if (l->err != ERR_OK || l->len == ITEMS_MAX ||
        (l->err = ARRAY_GROW(l->at, l->len, l->cap)) != ERR_OK)
        return;
    item = &l->at[l->len++];
    *item = (struct hold_item){.kind = kind, .hash = *hash};
    snprintf(item->name, sizeof item->name, "%s", name);
    snprintf(item->arguments[0], HOLD_NAME_SIZE, "%s", first);
    snprintf(item->arguments[1], HOLD_NAME_SIZE, "%s", second);
}

static bool is_file_or_folder(enum hold_kind kind)
{
    return kind == HOLD_FILE || kind == HOLD_FOLDER;
}

/* The tag and the file that this node has written under its name end together, and are one hold. */
static bool is_file_of_tag(const struct hold_listing *l,
                           const struct store_reason *r)
{
    if (!r->is_current ||
        !node_id_equal(&r->writer, &l->holds->cfg.node->key.id))
        return false;
    for (size_t i = 0; i < l->len; i++)
        if (l->at[i].kind == HOLD_TAG && strcmp(l->at[i].name, r->name) == 0)
            return true;
    return false;
}

/* A row is released by its name. That would delete another version if the row is outdated, and the client
 * would take a name of 64 digits for a hash. A name that is not text cannot be part of a command. */
static void add_row(struct hold_listing *l, const struct store_reason *r,
                    enum hold_kind kind, const char *name)
{
    bool has_command = r->is_current && strcmp(name, r->name) == 0 &&
                       hash_parse(name, &(struct hash){0}) != ERR_OK;
    size_t at = l->len;

    if (!is_file_of_tag(l, r))
        add_item(l, kind, &r->hash, name, has_command ? name : "", "");
    if (l->len > at)
        l->at[at].is_row = true;
}

static void add_reason(struct hold_listing *l, const struct store_reason *r)
{
    char name[HOLD_NAME_SIZE], id[HASH_TEXT_SIZE];
    struct hold_subject subject;
    enum hold_kind kind = hold_kind_of(r, &subject);
    size_t at = l->len;

    if (kind == HOLD_BASE)
        (void)drain_find_reader(l->holds->cfg.survey, &r->hash, NULL,
                                subject.name, subject.version);
    hold_format_name(r, &subject, name);
    hash_format_short(&r->hash, id);
    if (r->kind == REASON_FILE) {
        add_row(l, r, kind, name);
        return;
    }
    if (kind != HOLD_DOCUMENT) {
        add_item(l, kind, &r->hash, name, r->kind == REASON_TAG ? name : id,
                 "");
        if (l->len > at && kind == HOLD_IMAGE)
            l->at[at].is_unlisted =
                catalogue_entry(l->holds->cfg.survey->catalogue, subject.name,
                                subject.version, &r->hash) == NULL;
        return;
    }
    node_id_hex(&r->doc, id);
    if (*r->key == '\0')
        add_item(l, kind, &r->hash, name, "", "");
    else
        add_item(l, kind, &r->hash, name, *r->name != '\0' ? name : id, r->key);
    if (l->len > at)
        l->at[at].is_superseded = r->is_superseded;
}

static void add_computed(const struct hold_query *q, const char *name,
                         const char *argument)
{
    add_item(q->arg, q->kind, q->hash, name, argument, "");
}

static void add_version_hold(const struct hold_query *q, const char *name,
                             const char *argument)
{
    struct hold_listing *l = q->arg;
    char ref[2 * IMAGE_NAME_SIZE];
    size_t at = l->len;

    snprintf(ref, sizeof ref, "%s:%s", q->name, q->version);
    if (!(q->kinds & 1u << q->kind))
        add_item(l, q->kind, &l->hash, ref, "", "");
    if (l->len > at)
        l->at[at].is_on_version = true;
}

/* Add the holds on the versions of `l->image` that have this content, and continue with the next
 * image. Unreadable histories hide only the targets of rollbacks, so they are not an error. */
static void list_versions(enum err unused, void *arg)
{
    struct hold_listing *l = arg;
    const struct holds_config *cfg = &l->holds->cfg;
    const struct image *im;

    if (l->holds->is_closed)
        l->err = ERR_CLOSED;
    for (size_t it = 0;
         l->err == ERR_OK && l->with_versions &&
         (im = catalogue_next(cfg->survey->catalogue, &it)) != NULL;) {
        if (!hash_equal(&im->hash, &l->hash) || strcmp(im->name, l->image) < 0)
            continue;
        if (strcmp(im->name, l->image) > 0) {
            memcpy(l->image, im->name, sizeof l->image);
            json_object_clear(l->histories);
            histories_read(cfg->consensus, l->image, true, l->histories,
                           list_versions, l);
            return;
        }
        holds_query(l->holds, &(struct hold_query){.name = im->name,
                                                   .version = im->version,
                                                   .histories = l->histories,
                                                   .found = add_version_hold,
                                                   .arg = l});
    }
    l->done(l->err, l->at, l->len, l->arg);
    json_decref(l->histories);
    free(l->at);
    free(l);
}

/* `firn rm HASH` deletes the content itself. It is not offered while that would end another hold without
 * a refusal. Beside a file, a kept blob is shown by its hash, because both usually have the same name. */
static void withhold_unsafe_commands(struct hold_listing *l)
{
    for (struct hold_item *x = l->at; x < l->at + l->len; x++) {
        if (!is_file_or_folder(x->kind) || x->is_row)
            continue;
        for (const struct hold_item *y = l->at; y < l->at + l->len; y++) {
            if (!hash_equal(&y->hash, &x->hash))
                continue;
            if (y->is_row)
                hash_format_short(&x->hash, x->name);
            if (y->is_row || hold_is_for_vm(y->kind))
                *x->arguments[0] = '\0';
        }
    }
}

/* The later kinds can prevent the release of the earlier ones. */
static int compare_items(const void *a, const void *b)
{
    const struct hold_item *x = a, *y = b;

    if (x->kind != y->kind)
        return (int)y->kind - (int)x->kind;
    return x->is_row != y->is_row ? y->is_row - x->is_row
                                  : strcmp(x->name, y->name);
}

static void add_share(const struct hold_query *q, const char *name,
                      const char *argument)
{
    if (q->kind == HOLD_SHARE)
        add_computed(q, name, argument);
}

/* The share of a collection also holds its files. The collection is then not listed as a cached file. */
static void add_container_shares(struct hold_listing *l)
{
    for (size_t i = l->len; i-- > 0;) {
        const struct hash hash = l->at[i].hash;

        if (hash_equal(&hash, &l->hash) ||
            !node_access_holds(l->holds->cfg.node, &hash))
            continue;
        if (i == 0 || !hash_equal(&l->at[i - 1].hash, &hash))
            holds_query(l->holds, &(struct hold_query){.hash = &hash,
                                                       .found = add_share,
                                                       .arg = l});
        if (l->at[i].kind == HOLD_CACHE)
            l->at[i] = l->at[--l->len];
    }
}

static void on_reasons(enum err e, const struct store_reason *at, size_t len,
                       void *arg)
{
    struct hold_listing *l = arg;
    struct hold_query q = {.hash = &l->hash, .found = add_computed, .arg = l};

    l->err = l->holds->is_closed ? ERR_CLOSED : e;
    for (size_t i = 0; l->err == ERR_OK && i < len; i++)
        add_reason(l, &at[i]);
    for (size_t i = 0; i < l->len; i++)
        q.kinds |= 1u << l->at[i].kind;
    if (l->err == ERR_OK && l->len == 0)
        l->err = ERR_NOT_FOUND;
    if (l->err == ERR_OK) {
        add_container_shares(l);
        holds_query(l->holds, &q);
        /* A blob with another hold is not listed as a cached file. */
        if (l->len > 1 && l->at[0].kind == HOLD_CACHE &&
            hash_equal(&l->at[0].hash, &l->hash))
            l->at[0] = l->at[--l->len];
        withhold_unsafe_commands(l);
        qsort(l->at, l->len, sizeof *l->at, compare_items);
    }
    l->histories = json_object();
    list_versions(ERR_OK, l);
}

void holds_list(struct holds *h, const struct hash *hash, bool with_versions,
                const atomic_bool *is_cancelled, holds_list_fn *done, void *arg)
{
    struct hold_listing *l = malloc(sizeof *l);

    if (l == NULL) {
        done(ERR_NOMEM, NULL, 0, arg);
        return;
    }
    *l = (struct hold_listing){.holds = h,
                               .hash = *hash,
                               .with_versions = with_versions,
                               .done = done,
                               .arg = arg};
    store_find_reasons(h->cfg.node->store, hash, is_cancelled, on_reasons, l);
}

/* ---- the module -----------------------------------------------------------*/

enum store_hold holds_find_strongest(const struct holds *h,
                                     const struct hash *hash)
{
    struct hold_query q = {.hash = hash};
    unsigned blocks;

    if (h == NULL || h->is_closed)
        return STORE_HOLDS_UNKNOWN;
    blocks = holds_query(h, &q);
    if (q.kinds == 1u << HOLD_SHARE)
        return STORE_SHARED;
    if (blocks & BLOCKS_EVICTION)
        return STORE_HELD;
    return blocks & BLOCKS_PRUNE ? STORE_SPARED : STORE_UNHELD;
}

static enum err add_if_held(struct holds *h, const struct hash *hash,
                            struct map *held)
{
    enum store_hold hold = holds_find_strongest(h, hash);

    return hold == STORE_HELD || hold == STORE_SHARED ? map_set(held, hash, h)
                                                      : ERR_OK;
}

/* The overlays of other nodes hold a cached file only until those nodes have fetched it. */
void holds_measure_cache(struct holds *h, cache_sum_fn *done, void *arg)
{
    const struct overlay_filter own = {.is_own = true};
    const struct node_access *access = &h->cfg.node->access;
    enum err e = h->is_closed ? ERR_CLOSED : ERR_OK;
    const struct registered_overlay *r;
    const struct disk_address *a;
    struct use_report use;
    struct map held;

    map_init(&held, HASH_SIZE, SIZE_MAX);
    for (size_t it = 0; e == ERR_OK && (a = leases_next_use(h->cfg.leases, &it,
                                                            &use)) != NULL;)
        e = add_if_held(h, &a->hash, &held);
    for (size_t it = 0; e == ERR_OK && (r = overlays_next(h->cfg.overlays, &own,
                                                          &it)) != NULL;)
        e = add_if_held(h, &r->hash, &held);
    for (size_t i = 0; e == ERR_OK && i < access->tickets_len; i++)
        e = add_if_held(h, &access->tickets[i].id, &held);
    if (e == ERR_OK) {
        store_sum_cached(h->cfg.node->store, held, done, arg);
    } else {
        map_clear(&held);
        done(e, (struct cache_sum){0}, arg);
    }
}

static bool is_copy_needed(const struct hash *hash, void *arg)
{
    return holds_query(arg, &(struct hold_query){.hash = hash}) !=
           BLOCKS_NOTHING;
}

static void serve_request(struct exchange *x, const struct node_id *peer,
                          struct slice request, void *arg)
{
    struct holds *h = arg;

    if (h->is_closed || request.len == 0 || node_is_consumer(h->cfg.node, peer))
        exchange_reply(x, ERR_REFUSED, NULL);
    else if (request.ptr[0] == DRAIN_ASK_LOSSES)
        handover_serve(h, x, peer, request);
    else
        takeover_serve(h, x, peer, request);
}

enum err holds_new(const struct holds_config *cfg, struct holds **out)
{
    static const struct exchange_protocol protocol = {
        .alpn = NODE_DRAIN_ALPN,
        .request_max = DRAIN_MESSAGE_MAX,
        .response_max = DRAIN_MESSAGE_MAX,
        .timeout_ms = DRAIN_EXCHANGE_MS,
        .serve = serve_request};
    struct holds *h = calloc(1, sizeof *h);

    if (h == NULL || exchanges_new(cfg->node, &cfg->node->drains, &protocol, h,
                                   &h->exchanges) != ERR_OK) {
        free(h);
        return ERR_NOMEM;
    }
    h->cfg = *cfg;
    h->leftovers = (struct leftovers){.catalogue = cfg->survey->catalogue,
                                      .store = cfg->node->store,
                                      .is_needed = is_copy_needed,
                                      .arg = h};
    h->listener = (struct docs_listener){.fn = handover_note_entry, .arg = h};
    docs_listen(cfg->node->docs, &h->listener);
    list_init(&h->askers);
    list_init(&h->reports);
    *out = h;
    return takeover_open(h);
}

void holds_tick(struct holds *h)
{
    exchanges_tick(h->exchanges);
    handover_tick(h);
    takeover_tick(h);
    loss_tick(h);
    leftovers_tick(&h->leftovers);
}

void holds_note_deletion(struct holds *h)
{
    if (h != NULL)
        leftovers_note_deletion(&h->leftovers);
}

void holds_stop(struct holds *h)
{
    if (h == NULL)
        return;
    h->is_stopping = true;
    handover_tick(h);
    loss_tick(h);
}

void holds_close(struct holds *h)
{
    if (h == NULL)
        return;
    h->is_closed = true;
    docs_unlisten(&h->listener);
    holds_stop(h);
    leftovers_close(&h->leftovers);
    takeover_close(h);
    exchanges_close(h->exchanges);
}

void holds_free(struct holds *h)
{
    if (h == NULL)
        return;
    exchanges_free(h->exchanges);
    loss_list_clear(&h->latest);
    free(h);
}
