#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "crypto/cluster.h"
#include "gossip/gossip.h"
#include "server/files/files_int.h"

/* The pause between two NEWS, each of which costs every member a commit. */
#define NEWS_PAUSE_MS 20
#define INBOX_MAX (1u << 20)   /* bytes */
#define ANNOUNCE_BUSY_MS 60000 /* while the list keeps changing */
#define ANNOUNCE_IDLE_MS 300000

/* ---- sending --------------------------------------------------------------------*/

static void send_news(struct cluster_files *f)
{
    struct list_spread *s = &f->spread;

    if (s->topic != NULL && s->outbox.len > 1)
        (void)!gossip_send(s->topic, GOSSIP_SWARM, s->outbox.ptr,
                           s->outbox.len);
    s->outbox.len = 0;
    s->sent_ms = loop_now_ms(f->node->loop);
}

static void on_timer(struct timer *t, void *arg)
{
    send_news(arg);
}

/* An entry that is not sent arrives with the next comparison. */
void spread_entry(struct cluster_files *f, const struct file_entry *entry)
{
    struct list_spread *s = &f->spread;

    if (s->topic == NULL)
        return;
    if (s->outbox.len > 0 && file_entry_write(entry, &s->outbox) == ERR_OK)
        return;
    if (s->outbox.len > 0)
        send_news(f);
    if (buf_add_u8(&s->outbox, SPREAD_NEWS) == ERR_OK)
        (void)!file_entry_write(entry, &s->outbox);
    timer_start(s->timer, sub_or_zero(s->sent_ms + NEWS_PAUSE_MS,
                                      loop_now_ms(f->node->loop)));
}

static void announce_digest(struct cluster_files *f)
{
    struct list_spread *s = &f->spread;
    const struct hash digest = store_files_totals(f->node->store).digest;
    uint8_t message[1 + HASH_SIZE] = {SPREAD_DIGEST};

    memcpy(message + 1, digest.b, HASH_SIZE);
    if (gossip_send(s->topic, GOSSIP_NEIGHBORS, message, sizeof message) !=
        ERR_OK) {
        s->announced_ms = 0; /* the next tick tries again */
        return;
    }
    s->announced = digest;
    s->announced_ms = loop_now_ms(f->node->loop);
}

static void greet_neighbors(struct defer *d)
{
    announce_digest(LIST_ENTRY(d, struct cluster_files, spread.greeting));
}

/* While entries are on their way, the digests differ without a need for a comparison. A changed digest
 * is therefore announced only when it has lasted for a tick. */
void spread_tick(struct cluster_files *f)
{
    struct list_spread *s = &f->spread;
    const struct hash digest = store_files_totals(f->node->store).digest;
    const uint64_t age_ms = loop_now_ms(f->node->loop) - s->announced_ms;
    const bool is_quiet = hash_equal(&digest, &s->latest);

    s->latest = digest;
    if (s->topic != NULL &&
        (s->announced_ms == 0 || age_ms >= ANNOUNCE_IDLE_MS ||
         (!hash_equal(&digest, &s->announced) &&
          (is_quiet || age_ms >= ANNOUNCE_BUSY_MS))))
        announce_digest(f);
}

/* ---- receiving ------------------------------------------------------------------*/

bool spread_is_message(struct slice message)
{
    struct file_entry entry;
    uint8_t kind = 0;
    struct cursor c;

    cursor_init(&c, message.ptr, message.len);
    if (cursor_u8(&c, &kind) && kind == SPREAD_DIGEST)
        return cursor_left(&c) == HASH_SIZE;
    while (file_entry_read(&c, &entry))
        continue;
    return kind == SPREAD_NEWS && message.len > 1 && !c.failed;
}

static bool is_good(const uint8_t *bytes, size_t len, void *arg)
{
    return spread_is_message((struct slice){bytes, len});
}

static void merge_inbox(enum err e, void *arg)
{
    struct cluster_files *f = arg;
    struct list_spread *s = &f->spread;

    s->is_merging = s->inbox.len > 0;
    if (s->is_merging)
        file_list_merge(f, &s->inbox, merge_inbox, f);
}

static void on_received(struct gossip_topic *t, const struct gossip_message *m,
                        void *arg)
{
    struct cluster_files *f = arg;
    struct hash digest;

    if (m->bytes[0] == SPREAD_DIGEST) {
        memcpy(digest.b, m->bytes + 1, HASH_SIZE);
        if (m->is_publisher)
            comparison_note_digest(f, m->from, &digest);
    } else if (buf_add(&f->spread.inbox, m->bytes + 1, m->len - 1) == ERR_OK &&
               !f->spread.is_merging) {
        merge_inbox(ERR_OK, f);
    }
}

/* ---- neighbours -----------------------------------------------------------------*/

static bool is_welcome(const struct node_id *peer, void *arg)
{
    return file_list_is_full_member(arg, peer);
}

static void on_neighbor(struct gossip_topic *t, const struct node_id *peer,
                        bool is_up, void *arg)
{
    struct cluster_files *f = arg;

    if (is_up) {
        loop_defer(f->node->loop, &f->spread.greeting);
        comparison_note_neighbor(f, peer);
    } else {
        comparison_forget_neighbor(f, peer);
    }
}

/* The first document of the cluster chooses the neighbours of all its topics. */
static struct doc *find_leader(const struct cluster_files *f)
{
    return docs_shared(f->node->docs, NODE_DOC_METADATA);
}

static bool is_neighbor_of_leader(const struct cluster_files *f,
                                  const struct node_id *id)
{
    const struct doc *leader = find_leader(f);

    return leader != NULL && doc_has_neighbor(leader, id);
}

static void on_document_event(const struct doc_event *e, void *arg)
{
    struct cluster_files *f = arg;
    const struct doc *leader;

    if ((e->news != DOC_NEIGHBOR_UP && e->news != DOC_NEIGHBOR_DOWN) ||
        f->spread.topic == NULL)
        return;
    leader = find_leader(f);
    if (leader != NULL && node_id_equal(e->doc, doc_get_id(leader)))
        gossip_prefer(f->spread.topic, e->peer,
                      e->news == DOC_NEIGHBOR_UP &&
                          file_list_is_full_member(f, e->peer));
}

void spread_note_link(struct cluster_files *f, const struct node_id *id,
                      bool is_up)
{
    struct gossip_topic *topic = f->spread.topic;
    struct node_addr at;

    if (topic == NULL)
        return;
    if (!is_up || !file_list_is_full_member(f, id)) {
        gossip_remove_peer(topic, id);
        return;
    }
    node_addr_init(&at, id);
    node_peers_find(&at, f->node);
    if (gossip_add_peer(topic, &at) == ERR_OK && is_neighbor_of_leader(f, id))
        gossip_prefer(topic, id, true);
}

static void add_linked_members(struct cluster_files *f)
{
    const struct peer *p;

    for (size_t it = 0; f->node->peers != NULL &&
                        (p = peers_next(f->node->peers, &it)) != NULL;)
        if (p->is_member)
            spread_note_link(f, &p->id, true);
}

void spread_check_access(struct cluster_files *f)
{
    if (f->spread.topic == NULL)
        return;
    gossip_check_neighbors(f->spread.topic);
    add_linked_members(f);
}

/* ---- life -----------------------------------------------------------------------*/

void spread_join(struct cluster_files *f)
{
    static const struct gossip_ops ops = {.is_welcome = is_welcome,
                                          .may_contact = is_welcome,
                                          .is_good = is_good,
                                          .received = on_received,
                                          .neighbor = on_neighbor};
    struct list_spread *s = &f->spread;
    struct hash id;
    enum err e;

    if (s->topic != NULL || file_list_home(f) == 0 ||
        !node_has_cluster(f->node))
        return;
    cluster_key(node_cluster_secret(f->node), "files", "topic", &id);
    e = gossip_join(f->node->gossip, id.b, &ops, f, &s->topic);
    if (e != ERR_OK) {
        log_warn(LOG_CLUSTER, "cannot receive the changes of files: %s",
                 err_text(e));
        return;
    }
    gossip_set_role(s->topic, GOSSIP_FOLLOWER);
    docs_listen(f->node->docs, &s->documents);
    add_linked_members(f);
}

void spread_leave(struct cluster_files *f)
{
    struct list_spread *s = &f->spread;

    send_news(f);
    docs_unlisten(&s->documents);
    loop_defer_cancel(&s->greeting);
    gossip_leave(s->topic);
    s->topic = NULL;
    s->inbox.len = 0;
}

enum err spread_init(struct cluster_files *f)
{
    struct list_spread *s = &f->spread;

    s->documents = (struct docs_listener){.fn = on_document_event, .arg = f};
    s->greeting.fn = greet_neighbors;
    buf_init(&s->outbox, GOSSIP_MAX_CONTENT);
    buf_init(&s->inbox, INBOX_MAX);
    return timer_new(f->node->loop, on_timer, f, &s->timer);
}

void spread_clear(struct cluster_files *f)
{
    timer_free(f->spread.timer);
    buf_clear(&f->spread.outbox);
    buf_clear(&f->spread.inbox);
}
