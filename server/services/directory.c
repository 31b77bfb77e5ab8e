/* The directory copies each list that is not empty. The copy outlives the record of an offline
 * member, and shows what a new record has changed. */
#include "server/services/directory.h"

#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "peers/peers.h"
#include "peers/records.h"
#include "server/node/node.h"
#include "server/services/registry.h"

_Static_assert(SERVICES_MAX *SERVICE_NAME_SIZE <= RECORD_SERVICES_MAX,
               "the longest list fits a link record");

struct service_names {
    size_t len;
    uint8_t list[];
};

struct directory {
    struct node *node;
    struct registry *registry;
    directory_news_fn *news;
    void *arg;
    struct map lists; /* node id -> struct service_names; includes this node */
};

static struct slice list_of(const struct service_names *names)
{
    return names != NULL ? (struct slice){names->list, names->len}
                         : (struct slice){0};
}

/* Report each name of `list` that `other` lacks. */
static void report_difference(const struct directory *d,
                              const struct node_id *id, struct slice list,
                              struct slice other, bool is_offered)
{
    char name[SERVICE_NAME_SIZE];

    while (service_list_next(&list, name))
        if (!service_list_has(other, name))
            d->news(id, name, is_offered, d->arg);
}

/* Without memory, the old list remains until a later update. */
static void set_list(struct directory *d, const struct node_id *id,
                     struct slice list)
{
    struct service_names *old = map_get(&d->lists, id), *names;
    struct slice before = list_of(old);

    if (list.len == before.len &&
        (list.len == 0 || memcmp(list.ptr, before.ptr, list.len) == 0))
        return;
    if (list.len == 0 || !service_list_is_valid(list)) {
        list.len = 0;
        (void)map_remove(&d->lists, id);
    } else {
        names = malloc(sizeof *names + list.len);
        if (names == NULL || map_set(&d->lists, id, names) != ERR_OK) {
            free(names);
            return;
        }
        names->len = list.len;
        memcpy(names->list, list.ptr, list.len);
    }
    report_difference(d, id, before, list, false);
    report_difference(d, id, list, before, true);
    free(old);
}

static bool is_self(const struct directory *d, const struct node_id *id)
{
    return node_id_equal(id, &d->node->key.id);
}

/* Without a cluster, every nearby node would count as a member; and a removed node keeps the
 * member list. Neither node can exchange calls with others. */
static bool is_in_cluster(const struct node *n)
{
    return node_has_cluster(n) && node_is_member(n, &n->key.id);
}

/* A consumer could otherwise receive and answer the calls of any service. */
static bool may_offer(const struct directory *d, const struct node_id *id)
{
    return !is_self(d, id) && is_in_cluster(d->node) &&
           node_is_member(d->node, id) && !node_is_consumer(d->node, id);
}

/* The members would ignore the names of a consumer, and each change would cost a link record. */
static bool should_announce(const struct node *n)
{
    return is_in_cluster(n) && !node_is_consumer(n, &n->key.id);
}

static void read_records(struct directory *d)
{
    const struct records *all = core_records(peers_core(d->node->peers));
    const struct records_entry *r;

    for (size_t it = 0; (r = records_next(all, &it)) != NULL;) {
        const struct node_id *id = &r->key.origin;

        if (r->key.kind == RECORD_LINKS &&
            (r->services.len > 0 || map_get(&d->lists, id) != NULL) &&
            may_offer(d, id))
            set_list(d, id, r->services);
    }
}

static void forget_non_members(struct directory *d)
{
    const void *key;

    for (size_t it = 0; map_next(&d->lists, &it, &key) != NULL;) {
        struct node_id id = *(const struct node_id *)key;

        if (!is_self(d, &id) && !may_offer(d, &id))
            set_list(d, &id, (struct slice){0});
    }
}

void directory_update(struct directory *d)
{
    uint8_t bytes[SERVICES_MAX * SERVICE_NAME_SIZE];
    struct slice own = {bytes, registry_list(d->registry, bytes)};

    (void)registry_expire(d->registry);
    set_list(d, &d->node->key.id, own);
    forget_non_members(d);
    if (d->node->peers == NULL)
        return;
    peers_set_services(d->node->peers,
                       should_announce(d->node) ? own : (struct slice){0});
    read_records(d);
}

static enum err append_offers(const struct directory *d,
                              const struct node_id *id, const char *name,
                              struct buf *out)
{
    struct slice list = list_of(map_get(&d->lists, id));
    struct service_offer offer = {.node = *id, .is_self = is_self(d, id)};
    enum err e = ERR_OK;

    offer.is_online = offer.is_self || node_is_online(d->node, id);
    while (e == ERR_OK && service_list_next(&list, offer.name))
        if (name == NULL || strcmp(name, offer.name) == 0)
            e = buf_add(out, &offer, sizeof offer);
    return e;
}

enum err directory_list(struct directory *d, const char *name,
                        struct service_offer **out, size_t *len)
{
    struct buf offers;
    const void *id;
    enum err e;

    directory_update(d);
    buf_init(&offers, SIZE_MAX);
    e = append_offers(d, &d->node->key.id, name, &offers);
    for (size_t it = 0; e == ERR_OK && map_next(&d->lists, &it, &id) != NULL;)
        if (!is_self(d, id))
            e = append_offers(d, id, name, &offers);
    if (e != ERR_OK) {
        buf_clear(&offers);
        return e;
    }
    *out = (void *)offers.ptr;
    *len = offers.len / sizeof **out;
    return ERR_OK;
}

enum err directory_new(struct node *n, struct registry *r,
                       directory_news_fn *news, void *arg,
                       struct directory **out)
{
    struct directory *d = malloc(sizeof *d);

    if (d == NULL)
        return ERR_NOMEM;
    *d = (struct directory){.node = n, .registry = r, .news = news, .arg = arg};
    map_init(&d->lists, NODE_ID_LEN, RECORDS_MAX);
    /* The first link record must have the stored names, or members would see them vanish. */
    directory_update(d);
    *out = d;
    return ERR_OK;
}

void directory_free(struct directory *d)
{
    void *names;

    if (d == NULL)
        return;
    for (size_t it = 0; (names = map_next(&d->lists, &it, NULL)) != NULL;)
        free(names);
    map_clear(&d->lists);
    free(d);
}
