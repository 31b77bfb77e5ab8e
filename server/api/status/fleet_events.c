#include "server/api/status/fleet_events.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/copies.h"
#include "images/labels.h"
#include "images/survey.h"
#include "peers/membership/members.h"
#include "server/api/configs/configs.h"
#include "server/api/files/file_item.h"
#include "server/api/status/events.h"
#include "server/api/status/lost_members.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/modules.h"
#include "server/fleet/rollout/rollouts.h"
#include "server/http/json.h"

/* A flood ends after a second with at most this many changes. */
#define CALM_PER_S 20
/* A check visits every member. From this many members on, a change causes a check at most once between
 * two ticks. */
#define CROWD_MEMBERS 64

struct rate_limit {
    unsigned changes; /* in this second */
    unsigned omitted; /* of those */
    bool is_flooded;
};

/* The last reported state of a member. */
struct known_member {
    char name[NODE_NAME_MAX + 1];
    bool is_online, is_draining;
    char *labels; /* as in images/labels.h; NULL: none */
};

struct fleet_events {
    struct daemon *daemon;
    struct rate_limit limits[EVENT_TYPE_COUNT];
    struct map members; /* node id -> struct known_member; without this node */
    struct known_member self; /* only its drain and labels */
    bool is_member;      /* this node was on a member list at the last check */
    struct hash cluster; /* of the secret at the last check */
    struct defer check;
    bool has_checked, is_check_due; /* since the last tick; at the next one */
    struct lost_members *lost;
    struct file_list_listener files;
};

/* ---- the rate limit -----------------------------------------------------*/

/* Count a change. Returns false if it gets no event of its own. */
static bool admit(struct fleet_events *f, enum event_type type)
{
    struct rate_limit *l = &f->limits[type];

    l->is_flooded |= ++l->changes > FLEET_EVENTS_PER_S;
    l->omitted += l->is_flooded;
    return !l->is_flooded;
}

static void publish_many(struct fleet_events *f, enum event_type type,
                         json_t *count)
{
    events_publish_json(
        f->daemon->events, type,
        json_pack("{s:s, s:o}", "news", "many", "count", count));
}

static void end_second(struct fleet_events *f, enum event_type type)
{
    struct rate_limit *l = &f->limits[type];

    if (l->omitted > 0)
        publish_many(f, type, json_u64(l->omitted));
    *l = (struct rate_limit){.is_flooded =
                                 l->is_flooded && l->changes > CALM_PER_S};
}

/* ---- files --------------------------------------------------------------*/

static void note_file(const struct file_entry *entry, void *arg)
{
    struct fleet_events *f = arg;
    const bool is_deleted = entry->kind == FILE_DELETED;
    struct file_item item;

    if (!admit(f, EVENT_FILE))
        return;
    file_item_set(&item, f->daemon, entry);
    events_publish_json(f->daemon->events, EVENT_FILE,
                        json_merge(json_pack("{s:s, s:b}", "news",
                                             is_deleted ? "deleted" : "written",
                                             "deleted", (int)is_deleted),
                                   json_file_item(&item)));
}

static void note_other_files(void *arg)
{
    publish_many(arg, EVENT_FILE, json_null());
}

/* ---- images -------------------------------------------------------------*/

static json_t *json_news(const char *word, const struct image_news *n)
{
    json_t *out = json_pack("{s:s, s:s, s:s?}", "news", word, "name", n->name,
                            "version", n->version);

    if (n->channel != NULL)
        return json_merge(out, json_pack("{s:s, s:s?}", "channel", n->channel,
                                         "previous", n->previous));
    out = json_put(out, "hash", json_hash(n->hash));
    if (n->count == NULL)
        return out;
    return json_merge(out, json_pack("{s:o, s:o, s:b}", "wanted",
                                     json_u64(n->count->wanted), "online",
                                     json_u64(n->count->online), "short",
                                     (int)n->count->is_short));
}

void fleet_events_note_image(struct fleet_events *f,
                             const struct image_news *news)
{
    static const struct {
        enum event_type type;
        const char *word;
    } kinds[] = {[NEWS_IMAGE_ADDED] = {EVENT_IMAGE, "added"},
                 [NEWS_IMAGE_CHANGED] = {EVENT_IMAGE, "changed"},
                 [NEWS_IMAGE_DELETED] = {EVENT_IMAGE, "deleted"},
                 [NEWS_CHANNEL_MOVED] = {EVENT_CHANNEL, "moved"},
                 [NEWS_CHANNEL_DELETED] = {EVENT_CHANNEL, "deleted"},
                 [NEWS_REPLICAS_CHANGED] = {EVENT_REPLICAS, "changed"},
                 [NEWS_REPLICAS_REACHED] = {EVENT_REPLICAS, "reached"},
                 [NEWS_REPLICAS_TOO_FEW] = {EVENT_REPLICAS, "too_few"}};

    if (news->kind == NEWS_CATALOGUE_REPLACED)
        publish_many(f, EVENT_IMAGE, json_null());
    else if (admit(f, kinds[news->kind].type))
        events_publish_json(f->daemon->events, kinds[news->kind].type,
                            json_news(kinds[news->kind].word, news));
}

/* ---- services -----------------------------------------------------------*/

void fleet_events_note_service(const struct node_id *node, const char *name,
                               bool is_offered, void *arg)
{
    struct fleet_events *f = arg;
    const char *node_name = hosts_name(f->daemon->hosts, node);

    if (admit(f, EVENT_SERVICE))
        events_publish_json(f->daemon->events, EVENT_SERVICE,
                            json_pack("{s:s, s:s, s:o, s:s}", "news",
                                      is_offered ? "added" : "removed", "name",
                                      name, "node", json_node_id(node),
                                      "node_name", node_name));
}

/* ---- configurations -----------------------------------------------------*/

void fleet_events_note_config(struct fleet_events *f, enum config_news news,
                              const char *name, uint64_t revision,
                              const struct node_id *node)
{
    static const char *const words[] = {[CONFIG_PUBLISHED] = "published",
                                        [CONFIG_DELETED] = "deleted",
                                        [CONFIG_APPLIED] = "applied",
                                        [CONFIG_FAILED] = "failed"};

    /* A consumer polls the reports, and those on this revision will replace the previous ones. */
    if (news == CONFIG_PUBLISHED)
        events_request_view(f->daemon->events);
    if (admit(f, EVENT_CONFIG))
        events_publish_json(
            f->daemon->events, EVENT_CONFIG,
            json_pack(
                "{s:s, s:s, s:o, s:o, s:o}", "news", words[news], "name", name,
                "revision", json_u64(revision), "node",
                node != NULL ? json_node_id(node) : json_null(), "node_name",
                json_text(node != NULL ? hosts_name(f->daemon->hosts, node)
                                       : "")));
}

void fleet_events_note_rollout(struct fleet_events *f,
                               const struct rollout_news *news)
{
    if (admit(f, EVENT_ROLLOUT))
        events_publish_json(
            f->daemon->events, EVENT_ROLLOUT,
            json_pack(
                "{s:s, s:s, s:s?, s:s?, s:b, s:o, s:s}", "news", news->word,
                "name", news->name, "channel", news->channel, "version",
                news->version, "preloading", (int)news->is_preload, "revision",
                json_revision_number(news->revision), "text", news->text));
}

/* ---- members ------------------------------------------------------------*/

static json_t *json_member_news(const char *news, const struct node_id *id,
                                const char *name)
{
    return json_pack("{s:s, s:o, s:o}", "news", news, "id", json_node_id(id),
                     "name", json_text(name));
}

static void publish_member(struct fleet_events *f, const char *news,
                           const struct node_id *id, const char *name)
{
    if (admit(f, EVENT_MEMBER))
        events_publish_json(f->daemon->events, EVENT_MEMBER,
                            json_member_news(news, id, name));
}

static void check_drain(struct fleet_events *f, const struct node_id *id,
                        struct known_member *known)
{
    struct daemon *d = f->daemon;

    /* The fleet opens after this module, and closes before it. */
    if (d->fleet->copies == NULL ||
        known->is_draining ==
            survey_is_draining(copies_survey(d->fleet->copies), id))
        return;
    known->is_draining = !known->is_draining;
    if (admit(f, EVENT_DRAIN))
        events_publish_json(
            d->events, EVENT_DRAIN,
            json_member_news(known->is_draining ? "started" : "ended", id,
                             hosts_name(d->hosts, id)));
}

/* The order of the labels can change when the member applies an administrator's change. */
static bool are_labels_equal(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || (labels_have(a, b) && labels_have(b, a));
}

/* If memory runs out, the next check reports the change. */
static void check_labels(struct fleet_events *f, const struct node_id *id,
                         struct known_member *known)
{
    struct host h = hosts_get(f->daemon->hosts, id);
    struct buf labels;
    char *copy = NULL;

    buf_init(&labels, SIZE_MAX);
    if (host_labels(&h, &labels) == ERR_OK &&
        !are_labels_equal((const char *)labels.ptr,
                          known->labels != NULL ? known->labels : ""))
        copy = strdup((const char *)labels.ptr);
    buf_clear(&labels);
    if (copy == NULL)
        return;
    free(known->labels);
    known->labels = copy;
    if (admit(f, EVENT_LABELS))
        events_publish_json(f->daemon->events, EVENT_LABELS,
                            json_put(json_member_news("changed", id, h.name),
                                     "labels", labels_to_json(copy)));
}

static void free_member(struct known_member *known)
{
    free(known->labels);
    free(known);
}

static const char *departure_of(const struct node *n, const struct node_id *id)
{
    const struct members *list =
        n->cluster.now != NULL ? n->cluster.now->members : NULL;

    return list != NULL && (members_was_expelled(list, id) ||
                            members_was_expired(list, id))
               ? "removed"
               : "left";
}

static void forget_members(struct fleet_events *f)
{
    void *known;

    for (size_t it = 0; (known = map_next(&f->members, &it, NULL)) != NULL;)
        free_member(known);
    map_clear(&f->members);
}

/* `has_joined` applies if the member is not known yet. */
static void check_member(struct fleet_events *f, const struct node_id *id,
                         bool has_joined)
{
    struct node *n = f->daemon->node;
    struct known_member *known = map_get(&f->members, id);
    bool is_new = known == NULL;
    const char *name = hosts_name(f->daemon->hosts, id);

    if (is_new) {
        known = calloc(1, sizeof *known);
        if (known == NULL || map_set(&f->members, id, known) != ERR_OK) {
            free(known);
            return;
        }
    }
    if (*name != '\0' && strcmp(name, known->name) != 0)
        snprintf(known->name, sizeof known->name, "%s", name);
    if (is_new && has_joined)
        publish_member(f, "joined", id, known->name);
    check_drain(f, id, known);
    /* Such a consumer is presumed online. If it is not, the event follows when the view opens. */
    if (node_is_light(n, id) && !hosts_knows_fleet(f->daemon->hosts)) {
        known->is_online |= is_new && !n->view.is_open;
        return;
    }
    check_labels(f, id, known);
    if (known->is_online == hosts_is_online(f->daemon->hosts, id))
        return;
    known->is_online = !known->is_online;
    lost_members_note(f->lost, id, known->is_online);
    publish_member(f, known->is_online ? "online" : "offline", id, known->name);
}

/* Without a member list, a node is a member only while it is connected. */
static void check_departures(struct fleet_events *f)
{
    const struct node *n = f->daemon->node;
    struct known_member *known;
    const void *key;

    for (size_t it = 0; (known = map_next(&f->members, &it, &key)) != NULL;) {
        struct node_id id = *(const struct node_id *)key;

        if (node_is_member(n, &id))
            continue;
        if (f->is_member || known->is_online)
            publish_member(f, f->is_member ? departure_of(n, &id) : "offline",
                           &id, known->name);
        free_member(map_remove(&f->members, &id));
    }
}

/* Returns true if this node has entered or left a cluster since the last check. */
static bool check_cluster(struct fleet_events *f, bool reports)
{
    const struct node *n = f->daemon->node;
    const char *secret = node_cluster_secret(n);
    bool is_member = n->cluster.now != NULL && node_is_member(n, &n->key.id);
    struct hash cluster;

    hash_bytes(secret, strlen(secret), &cluster);
    if (is_member == f->is_member && hash_equal(&cluster, &f->cluster))
        return false;
    if (reports && f->is_member)
        publish_member(f, departure_of(n, &n->key.id), &n->key.id, n->name);
    if (reports && is_member)
        publish_member(f, "joined", &n->key.id, n->name);
    f->is_member = is_member;
    f->cluster = cluster;
    f->self.is_draining = false;
    forget_members(f);
    return true;
}

static void check_self(struct fleet_events *f)
{
    const struct node_id *id = &f->daemon->node->key.id;

    check_drain(f, id, &f->self);
    check_labels(f, id, &f->self);
}

static void check_members(struct fleet_events *f, bool is_first)
{
    const struct node *n = f->daemon->node;
    bool is_new_list = check_cluster(f, !is_first);
    const struct cluster_member *m;
    const struct peer *p;
    size_t it = 0;

    check_departures(f);
    check_self(f);
    while (f->is_member &&
           (m = members_next(n->cluster.now->members, &it)) != NULL)
        if (!node_id_equal(&m->id, &n->key.id))
            check_member(f, &m->id, !is_new_list);
    if (n->cluster.now != NULL || !node_has_cluster(n) || n->peers == NULL)
        return;
    while ((p = peers_next(n->peers, &it)) != NULL)
        if (p->is_member)
            check_member(f, &p->id, false);
}

/* Without the fleet view, only the state of full members changes while the list does not. */
static void check_full_members(struct fleet_events *f)
{
    const struct members *list = f->daemon->node->cluster.now->members;
    const struct cluster_member *m;

    check_self(f);
    for (size_t it = 0; (m = members_next(list, &it)) != NULL;)
        if (!m->is_consumer)
            check_member(f, &m->id, true);
}

static void on_check(struct defer *d)
{
    struct fleet_events *f = LIST_ENTRY(d, struct fleet_events, check);

    if (f->has_checked && f->members.len >= CROWD_MEMBERS)
        f->is_check_due = true;
    else
        check_members(f, false);
    f->has_checked = true;
}

void fleet_events_note_members(struct fleet_events *f)
{
    loop_defer(f->daemon->node->loop, &f->check);
}

/* ---- start and end ------------------------------------------------------*/

void fleet_events_tick(struct fleet_events *f)
{
    for (int type = 0; type < EVENT_TYPE_COUNT; type++)
        end_second(f, (enum event_type)type);
    events_request_view(f->daemon->events);
    if (f->is_member && !f->is_check_due &&
        !hosts_knows_fleet(f->daemon->hosts))
        check_full_members(f);
    else
        check_members(f, false);
    f->has_checked = f->is_check_due = false;
    lost_members_tick(f->lost);
}

enum err fleet_events_new(struct daemon *d, struct fleet_events **out)
{
    struct fleet_events *f = calloc(1, sizeof *f);

    if (f == NULL || lost_members_new(d, &f->lost) != ERR_OK) {
        free(f);
        return ERR_NOMEM;
    }
    f->daemon = d;
    f->check.fn = on_check;
    map_init(&f->members, NODE_ID_LEN, SIZE_MAX);
    check_members(f, true);
    f->files = (struct file_list_listener){
        .changed = note_file, .replaced = note_other_files, .arg = f};
    file_list_listen(d->files, &f->files);
    *out = f;
    return ERR_OK;
}

void fleet_events_free(struct fleet_events *f)
{
    if (f == NULL)
        return;
    file_list_unlisten(&f->files);
    loop_defer_cancel(&f->check);
    forget_members(f);
    free(f->self.labels);
    lost_members_free(f->lost);
    free(f);
}
