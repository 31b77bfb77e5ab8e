#include "server/fleet/image_modules.h"

#include "base/minmax.h"
#include "images/boot_profiles.h"
#include "images/copies.h"
#include "images/holders.h"
#include "images/leases.h"
#include "images/overlays.h"
#include "server/api/long_poll.h"
#include "server/api/status/fleet_events.h"
#include "server/daemon.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/hosts/placement_inputs.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/progress_queries.h"
#include "server/fleet/rollout/rollouts.h"

static void on_overlays_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->leases != NULL)
        leases_note_overlays(d->leases);
}

static void on_images_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->overlays != NULL)
        overlays_reconcile(d->overlays);
    if (d->leases != NULL)
        leases_reconcile(d->leases);
    if (d->copies != NULL)
        copies_reconcile(d->copies);
    if (d->channels != NULL)
        node_channels_reconcile(d->channels);
    if (d->rollouts != NULL)
        rollouts_note_images(d->rollouts);
    long_polls_notify(d, LONG_POLL_IMAGES);
}

static void on_image_news(const struct image_news *news, void *arg)
{
    struct daemon *d = arg;

    fleet_events_note_image(d->fleet_events, news);
    if (news->kind == NEWS_IMAGE_DELETED)
        holds_note_deletion(d->holds);
}

/* Without a member list, any node that can write to the catalogue counts as a member. */
static bool is_member(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct daemon *)arg)->node;

    return n->cluster.now == NULL || node_is_member(n, id);
}

static bool is_online(const struct node_id *id, void *arg)
{
    return hosts_is_online(((struct daemon *)arg)->hosts, id);
}

/* A cancelled admission has no date, and counts as the earliest departure. */
static uint64_t get_departure_ms(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct daemon *)arg)->node;
    const struct members *m;

    if (n->cluster.now == NULL || n->cluster.is_changing)
        return 0;
    m = n->cluster.now->members;
    if (!members_was_removed(m, id) || members_is_ephemeral(m, id) ||
        !members_has(m, &n->key.id))
        return 0;
    return max_u64(members_removed_ms(m, id), 1);
}

static void raise_doubt(const struct registered_overlay *r, void *arg)
{
    struct leases *l = ((struct daemon *)arg)->leases;

    if (l != NULL)
        leases_raise_doubt(l, r->name, r->version, &r->hash);
}

/* Other content under the same name would corrupt the disk of an overlay that has no hash. */
static bool is_version_reserved(const char *name, const char *version,
                                const struct hash *hash, void *arg)
{
    const struct overlays *o = ((struct daemon *)arg)->overlays;
    const struct overlay_filter f = {
        .name = name, .version = version, .is_trusted = true};
    const struct registered_overlay *r;

    for (size_t it = 0; o != NULL && (r = overlays_next(o, &f, &it)) != NULL;)
        if (r->is_by_name && !hash_equal(&r->hash, hash))
            return true;
    return false;
}

static bool trusts_writers(void *arg)
{
    return node_trusts_image_writers(((struct daemon *)arg)->node);
}

static void get_cluster(struct hash *out, void *arg)
{
    node_trust_cluster(((struct daemon *)arg)->node, out);
}

static enum err accept_statement(const struct statement *s,
                                 const char *signature, const char *note,
                                 struct errmsg *em, void *arg)
{
    return node_trust_accept(((struct daemon *)arg)->node, s, signature, note,
                             NULL, em);
}

static void on_unverified(const struct statement *s, const char *signature,
                          void *arg)
{
    node_trust_note_unverified(((struct daemon *)arg)->node, s, signature);
}

static bool has_own_overlay(const char *name, const char *version,
                            const struct hash *hash, void *arg)
{
    const struct overlays *o = ((struct daemon *)arg)->overlays;
    const struct overlay_filter f = {
        .name = name, .version = version, .hash = hash, .is_own = true};

    return o != NULL && overlays_next(o, &f, &(size_t){0}) != NULL;
}

static void on_image_refused(enum statement_kind kind, const char *name,
                             const char *word, const char *reason,
                             const struct node_id *writer, void *arg)
{
    struct node *n = ((struct daemon *)arg)->node;

    if (reason != NULL)
        node_trust_refuse(n, kind, name, word, reason, writer);
    else
        node_trust_withdraw(n, kind, name, word);
}

static void on_members_changed(void *arg)
{
    struct daemon *d = arg;

    if (d->access != NULL)
        cluster_access_note_members(d->access);
    if (d->copies != NULL)
        copies_note_members(d->copies);
    if (d->leases != NULL)
        leases_note_members(d->leases);
    if (d->fleet_events != NULL)
        fleet_events_note_members(d->fleet_events);
}

static void on_tag_found(const struct peers_match *at, size_t len, void *arg)
{
    for (const struct peers_match *m = at; m < at + len; m++)
        for (size_t i = 0; i < m->peers_len; i++)
            copies_note_response(arg, &m->peers[i].id, &m->hash);
    copies_end_query(arg);
}

static bool is_other(const struct node_id *id, void *arg)
{
    return !node_id_equal(id, &((struct daemon *)arg)->node->key.id);
}

static bool is_source(const struct node_id *id, void *arg)
{
    return is_other(id, arg) && is_online(id, arg);
}

static size_t list_holders(const struct hash *h, struct node_id *out,
                           size_t max, void *arg)
{
    return image_holders(((struct daemon *)arg)->images, h, is_other, arg, out,
                         max);
}

static uint64_t space_needed(const struct hash *h, void *arg)
{
    const struct image *im =
        catalogue_find_hash(((struct daemon *)arg)->images, h);

    if (im == NULL)
        return 0;
    return im->allocated > 0 ? im->allocated : 1;
}

static void find_holders(const struct hash *h, struct lookup_options *out,
                         void *arg)
{
    out->hints_len = image_holders(((struct daemon *)arg)->images, h, is_source,
                                   arg, out->hints, LOOKUP_HINTS_MAX);
}

static void find_tag(const char *tag, struct copies_query *q, void *arg)
{
    const struct daemon *d = arg;
    struct peers_search search = {.options.reach = LOOKUP_MEMBERS};
    struct hold_subject s;
    const struct image *im = NULL;
    bool is_fixed;

    if (hold_parse_tag(tag, &s) == HOLD_IMAGE)
        im = catalogue_find(d->images, s.name, s.version, &is_fixed);
    if (im != NULL)
        find_holders(&im->hash, &search.options, arg);
    if (d->node->peers != NULL)
        peers_search_name(d->node->peers, tag, &search, COPIES_CONFIRM_MS,
                          on_tag_found, q);
    else
        copies_end_query(q);
}

/* A node that is stopping confirms no replica. */
static bool offers_tag(const char *tag, void *arg)
{
    const struct copies *k = ((struct daemon *)arg)->copies;

    return k != NULL && copies_offers_tag(k, tag);
}

static const struct progress_report *
find_progress(const struct node_id *node, const struct hash *h, void *arg)
{
    const struct rollouts *r = ((struct daemon *)arg)->rollouts;

    return r != NULL && r->progress != NULL
               ? progress_queries_find(r->progress, node, h)
               : NULL;
}

/* The modules that keep the disks of VMs readable. */
static enum err open_disks(struct daemon *d)
{
    enum err e =
        overlays_new(&(struct overlays_config){.loop = d->node->loop,
                                               .workers = d->node->workers,
                                               .catalogue = d->images,
                                               .data_dir = d->node->data_dir,
                                               .self = d->node->key.id,
                                               .is_member = is_member,
                                               .is_online = is_online,
                                               .may_have_moved = raise_doubt,
                                               .changed = on_overlays_changed,
                                               .arg = d},
                     &d->overlays);

    if (e == ERR_OK)
        e = leases_new(
            &(struct leases_config){.loop = d->node->loop,
                                    .workers = d->node->workers,
                                    .store = d->node->store,
                                    .catalogue = d->images,
                                    .overlays = d->overlays,
                                    .survey = copies_survey(d->copies),
                                    .transfers = d->node->transfers,
                                    .data_dir = d->node->data_dir,
                                    .self = d->node->key.id,
                                    .get_departure_ms = get_departure_ms,
                                    .arg = d},
            &d->leases);
    return e;
}

enum err image_modules_open(struct daemon *d)
{
    struct catalogue_config cfg = {.loop = d->node->loop,
                                   .docs = d->node->docs,
                                   .document = NODE_DOC_IMAGES,
                                   .changed = on_images_changed,
                                   .news = on_image_news,
                                   .trusts_writers = trusts_writers,
                                   .is_reserved = is_version_reserved,
                                   .has_own_overlay = has_own_overlay,
                                   .publishers = &d->node->trust.publishers,
                                   .counters = d->node->trust.counters,
                                   .get_cluster = get_cluster,
                                   .accept = accept_statement,
                                   .unverified = on_unverified,
                                   .refused = on_image_refused,
                                   .arg = d};
    struct copies_config copies = {.loop = d->node->loop,
                                   .store = d->node->store,
                                   .transfers = d->node->transfers,
                                   .self = d->node->key.id,
                                   .grace_ms = d->node->config->images_grace_ms,
                                   .cluster = hosts_placement_inputs(d->hosts),
                                   .find_tag = find_tag,
                                   .find_progress = find_progress,
                                   .arg = d};
    struct boot_profiles_config profiles = {
        .loop = d->node->loop,
        .workers = d->node->workers,
        .data_dir = d->node->data_dir,
        .prefetches = d->node->config->images_prefetch,
        .store = d->node->store,
        .transfers = d->node->transfers};
    enum err e = catalogue_new(&cfg, &d->images);

    if (e == ERR_OK)
        d->node->catalogue = (struct node_catalogue){find_holders, list_holders,
                                                     space_needed, d};
    profiles.catalogue = copies.catalogue = d->images;
    copies.labels = d->node->labels.text;
    if (e == ERR_OK)
        e = copies_new(&copies, &d->copies);
    d->node->images = (struct node_images){on_members_changed, d};
    if (d->node->peers != NULL)
        peers_filter_tags(d->node->peers, offers_tag, d);
    if (e == ERR_OK)
        e = open_disks(d);
    return e == ERR_OK ? boot_profiles_new(&profiles, &d->profiles) : e;
}

void image_modules_close(struct daemon *d)
{
    leases_free(d->leases);
    d->leases = NULL; /* the catalogue may still report changes */
    overlays_free(d->overlays);
    d->overlays = NULL;
    boot_profiles_free(d->profiles);
    copies_free(d->copies);
    d->copies = NULL; /* members may still query tags */
    if (d->node != NULL)
        d->node->catalogue = (struct node_catalogue){0};
    catalogue_free(d->images);
}
