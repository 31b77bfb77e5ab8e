#include "server/fleet/image_modules.h"

#include "base/minmax.h"
#include "images/boot_profiles.h"
#include "images/copies.h"
#include "images/holders.h"
#include "images/leases.h"
#include "images/overlays.h"
#include "server/fleet/access/cluster_access.h"
#include "server/fleet/fleet.h"
#include "server/fleet/holds/holds.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/hosts/placement_inputs.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/channels.h"
#include "server/fleet/rollout/progress_queries.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/node/node.h"

static void on_overlays_changed(void *arg)
{
    struct fleet *f = arg;

    if (f->leases != NULL)
        leases_note_overlays(f->leases);
}

static void on_images_changed(void *arg)
{
    struct fleet *f = arg;

    if (f->overlays != NULL)
        overlays_reconcile(f->overlays);
    if (f->leases != NULL)
        leases_reconcile(f->leases);
    if (f->copies != NULL)
        copies_reconcile(f->copies);
    if (f->channels != NULL)
        node_channels_reconcile(f->channels);
    if (f->rollouts != NULL)
        rollouts_note_images(f->rollouts);
    f->listener->images_changed(f->listener_arg);
}

static void on_image_news(const struct image_news *news, void *arg)
{
    struct fleet *f = arg;

    f->listener->image_news(news, f->listener_arg);
    if (news->kind == NEWS_IMAGE_DELETED)
        holds_note_deletion(f->holds);
}

/* Without a member list, any node that can write to the catalogue counts as a member. */
static bool is_member(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct fleet *)arg)->node;

    return n->cluster.now == NULL || node_is_member(n, id);
}

static bool is_online(const struct node_id *id, void *arg)
{
    return hosts_is_online(((struct fleet *)arg)->hosts, id);
}

/* A cancelled admission has no date, and counts as the earliest departure. */
static uint64_t get_departure_ms(const struct node_id *id, void *arg)
{
    const struct node *n = ((struct fleet *)arg)->node;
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
    struct leases *l = ((struct fleet *)arg)->leases;

    if (l != NULL)
        leases_raise_doubt(l, r->name, r->version, &r->hash);
}

/* Other content under the same name would corrupt the disk of an overlay that has no hash. */
static bool is_version_reserved(const char *name, const char *version,
                                const struct hash *hash, void *arg)
{
    const struct overlays *o = ((struct fleet *)arg)->overlays;
    const struct overlay_filter filter = {.name = name, .version = version};
    const struct registered_overlay *r;

    for (size_t it = 0;
         o != NULL && (r = overlays_next(o, &filter, &it)) != NULL;)
        if (r->is_by_name && !hash_equal(&r->hash, hash))
            return true;
    return false;
}

static void get_cluster(struct hash *out, void *arg)
{
    node_trust_cluster(((struct fleet *)arg)->node, out);
}

static enum err accept_statement(const struct statement *s,
                                 const char *signature, const char *note,
                                 struct errmsg *em, void *arg)
{
    return node_trust_accept(((struct fleet *)arg)->node, s, signature, note,
                             NULL, em);
}

static void on_unverified(const struct statement *s, const char *signature,
                          void *arg)
{
    node_trust_note_unverified(((struct fleet *)arg)->node, s, signature);
}

static bool has_own_overlay(const char *name, const char *version,
                            const struct hash *hash, void *arg)
{
    const struct overlays *o = ((struct fleet *)arg)->overlays;
    const struct overlay_filter filter = {
        .name = name, .version = version, .hash = hash, .is_own = true};

    return o != NULL && overlays_next(o, &filter, &(size_t){0}) != NULL;
}

static void on_image_refused(enum statement_kind kind, const char *name,
                             const char *word, const char *reason,
                             const struct node_id *writer, void *arg)
{
    struct node *n = ((struct fleet *)arg)->node;

    if (reason != NULL)
        node_trust_refuse(n, kind, name, word, reason, writer);
    else
        node_trust_withdraw(n, kind, name, word);
}

static void on_members_changed(void *arg)
{
    struct fleet *f = arg;

    if (f->access != NULL)
        cluster_access_note_members(f->access);
    if (f->copies != NULL)
        copies_note_members(f->copies);
    if (f->leases != NULL)
        leases_note_members(f->leases);
    f->listener->members_changed(f->listener_arg);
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
    return !node_id_equal(id, &((struct fleet *)arg)->node->key.id);
}

static bool is_source(const struct node_id *id, void *arg)
{
    return is_other(id, arg) && is_online(id, arg);
}

static size_t list_holders(const struct hash *h, struct node_id *out,
                           size_t max, void *arg)
{
    return image_holders(((struct fleet *)arg)->images, h, is_other, arg, out,
                         max);
}

static uint64_t space_needed(const struct hash *h, void *arg)
{
    const struct image *im =
        catalogue_find_hash(((struct fleet *)arg)->images, h);

    if (im == NULL)
        return 0;
    return im->allocated > 0 ? im->allocated : 1;
}

static void find_holders(const struct hash *h, struct lookup_options *out,
                         void *arg)
{
    out->hints_len = image_holders(((struct fleet *)arg)->images, h, is_source,
                                   arg, out->hints, LOOKUP_HINTS_MAX);
}

static void find_tag(const char *tag, struct copies_query *q, void *arg)
{
    const struct fleet *f = arg;
    struct peers_search search = {.options.reach = LOOKUP_MEMBERS};
    struct hold_subject s;
    const struct image *im = NULL;
    bool is_fixed;

    if (hold_parse_tag(tag, &s) == HOLD_IMAGE)
        im = catalogue_find(f->images, s.name, s.version, &is_fixed);
    if (im != NULL)
        find_holders(&im->hash, &search.options, arg);
    if (f->node->peers != NULL)
        peers_search_name(f->node->peers, tag, &search, COPIES_CONFIRM_MS,
                          on_tag_found, q);
    else
        copies_end_query(q);
}

/* A node that is stopping confirms no replica. */
static bool offers_tag(const char *tag, void *arg)
{
    const struct copies *k = ((struct fleet *)arg)->copies;

    return k != NULL && copies_offers_tag(k, tag);
}

static const struct progress_report *
find_progress(const struct node_id *node, const struct hash *h, void *arg)
{
    const struct rollouts *r = ((struct fleet *)arg)->rollouts;

    return r != NULL && r->progress != NULL
               ? progress_queries_find(r->progress, node, h)
               : NULL;
}

/* The modules that keep the disks of VMs readable. */
static enum err open_disks(struct fleet *f)
{
    enum err e =
        overlays_new(&(struct overlays_config){.loop = f->node->loop,
                                               .workers = f->node->workers,
                                               .catalogue = f->images,
                                               .data_dir = f->node->data_dir,
                                               .self = f->node->key.id,
                                               .is_member = is_member,
                                               .is_online = is_online,
                                               .may_have_moved = raise_doubt,
                                               .changed = on_overlays_changed,
                                               .arg = f},
                     &f->overlays);

    if (e == ERR_OK)
        e = leases_new(
            &(struct leases_config){.loop = f->node->loop,
                                    .workers = f->node->workers,
                                    .store = f->node->store,
                                    .catalogue = f->images,
                                    .overlays = f->overlays,
                                    .survey = copies_survey(f->copies),
                                    .transfers = f->node->transfers,
                                    .data_dir = f->node->data_dir,
                                    .self = f->node->key.id,
                                    .get_departure_ms = get_departure_ms,
                                    .arg = f},
            &f->leases);
    return e;
}

enum err image_modules_open(struct fleet *f)
{
    struct catalogue_config cfg = {.loop = f->node->loop,
                                   .docs = f->node->docs,
                                   .document = NODE_DOC_IMAGES,
                                   .changed = on_images_changed,
                                   .news = on_image_news,
                                   .is_reserved = is_version_reserved,
                                   .has_own_overlay = has_own_overlay,
                                   .publishers = &f->node->trust.publishers,
                                   .counters = f->node->trust.counters,
                                   .get_cluster = get_cluster,
                                   .accept = accept_statement,
                                   .unverified = on_unverified,
                                   .refused = on_image_refused,
                                   .arg = f};
    struct copies_config copies = {.loop = f->node->loop,
                                   .store = f->node->store,
                                   .transfers = f->node->transfers,
                                   .self = f->node->key.id,
                                   .grace_ms = f->node->config->images_grace_ms,
                                   .cluster = hosts_placement_inputs(f->hosts),
                                   .find_tag = find_tag,
                                   .find_progress = find_progress,
                                   .arg = f};
    struct boot_profiles_config profiles = {
        .loop = f->node->loop,
        .workers = f->node->workers,
        .data_dir = f->node->data_dir,
        .prefetches = f->node->config->images_prefetch,
        .store = f->node->store,
        .transfers = f->node->transfers};
    enum err e = catalogue_new(&cfg, &f->images);

    if (e == ERR_OK)
        f->node->catalogue = (struct node_catalogue){find_holders, list_holders,
                                                     space_needed, f};
    profiles.catalogue = copies.catalogue = f->images;
    copies.labels = f->node->labels.text;
    if (e == ERR_OK)
        e = copies_new(&copies, &f->copies);
    f->node->images = (struct node_images){on_members_changed, f};
    if (f->node->peers != NULL)
        peers_filter_tags(f->node->peers, offers_tag, f);
    if (e == ERR_OK)
        e = open_disks(f);
    return e == ERR_OK ? boot_profiles_new(&profiles, &f->profiles) : e;
}

void image_modules_close(struct fleet *f)
{
    leases_free(f->leases);
    f->leases = NULL; /* the catalogue may still report changes */
    overlays_free(f->overlays);
    f->overlays = NULL;
    boot_profiles_free(f->profiles);
    copies_free(f->copies);
    f->copies = NULL; /* members may still query tags */
    if (f->node != NULL)
        f->node->catalogue = (struct node_catalogue){0};
    catalogue_free(f->images);
}
