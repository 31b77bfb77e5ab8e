#include "server/api/status/event_feed.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "images/catalogue.h"
#include "server/api/blobs/blobs.h"
#include "server/api/network/peers.h"
#include "server/api/network/transfers.h"
#include "server/api/trust.h"
#include "server/findings/tasks.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "store/cache_stats.h"
#include "store/store.h"
#include "transfers/transfer.h"

#define DOC_HISTORY_BYTES (4u << 20) /* about 15,000 entries */

/* ---- an event as JSON ---------------------------------------------------*/

static json_t *json_hash_of(const struct event_facts *f)
{
    return f->hash != NULL ? json_hash(f->hash) : json_null();
}

/* The name is deleted with the blob, so a client cannot look it up afterwards. */
static json_t *json_removed(const struct event_facts *f)
{
    json_t *name = f->tag != NULL
                       ? json_file_name(&(struct slice){(const uint8_t *)f->tag,
                                                        strlen(f->tag)})
                       : NULL;

    return json_pack("{s:o, s:o*}", "hash", json_hash_of(f), "file_name", name);
}

static json_t *json_event(const struct event_facts *f, const char *tag)
{
    switch (f->type) {
    case EVENT_BLOB_REMOVED:
        return json_removed(f);
    case EVENT_TAG:
        return json_pack("{s:s, s:o}", "name", f->tag, "hash", json_hash_of(f));
    case EVENT_TRANSFER:
        return json_transfer(f->transfer, tag);
    case EVENT_PEER:
        return json_peer_event(f->peer, f->news);
    case EVENT_DISCOVERY:
        return json_pack("{s:s, s:s, s:s?}", "source", f->name, "state",
                         f->state, "error", f->text);
    case EVENT_P2P:
        return json_pack("{s:s, s:s?}", "state", f->state, "error", f->text);
    case EVENT_DOC:
        return json_doc_news(f->doc, f->name);
    case EVENT_ACCESS:
        return json_pack("{s:o, s:s, s:o}", "peer", json_node_id(f->refused),
                         "kind", f->name, "id", json_hash_of(f));
    case EVENT_TASK_ERROR:
        return json_pack("{s:s, s:s}", "task", f->name, "text", f->text);
    case EVENT_FILE:
    case EVENT_IMAGE:
    case EVENT_CHANNEL:
    case EVENT_REPLICAS:
    case EVENT_CONFIG:
    case EVENT_ROLLOUT:
    case EVENT_MEMBER:
    case EVENT_LABELS:
    case EVENT_DRAIN:
    case EVENT_SERVICE:
    case EVENT_REFUSAL:
    case EVENT_REQUEST_FAILED:
        return json_incref(f->data);
    case EVENT_BLOB_ADDED: /* format_blob_event() */
    case EVENT_BLOB_STATE:
    case EVENT_TYPE_COUNT:
        break;
    }
    return NULL;
}

/* Formatted without jansson, because a collection can produce tens of thousands of
 * these events per second. No field needs escaping. */
static char *format_blob_event(const struct event_facts *f)
{
    const char *quote = f->hash != NULL ? "\"" : "";
    char hash[HASH_TEXT_SIZE] = "null", size[24] = "null", text[160];

    if (f->hash != NULL)
        hash_format(f->hash, hash);
    if (f->is_complete || f->size > 0)
        snprintf(size, sizeof size, "%" PRIu64, f->size);
    snprintf(text, sizeof text,
             "{\"hash\":%s%s%s,\"size\":%s,\"state\":\"%s\"}", quote, hash,
             quote, size, f->is_complete ? "complete" : "partial");
    return strdup(text);
}

char *event_json(const struct event_facts *facts, const char *transfer_tag)
{
    if (facts->type == EVENT_BLOB_ADDED || facts->type == EVENT_BLOB_STATE)
        return format_blob_event(facts);
    return json_format(json_event(facts, transfer_tag));
}

/* ---- events of single documents -----------------------------------------*/

/* `json` is NULL if memory ran out. The stream then ends rather than skip an event. */
static void send_record(struct doc_events *de, struct event_sink *sink,
                        const struct doc_record *r, const char *json)
{
    struct event_view view = {
        .number = r->head.number, .type = doc_news_name(r->news), .json = json};

    if (json == NULL)
        sinks_end(de->sinks, sink);
    else
        sinks_send(de->sinks, sink, &view);
    if (r->news == DOC_DELETED)
        sinks_end(de->sinks, sink);
}

static void replay_doc_events(struct doc_events *de, struct event_sink *sink,
                              uint64_t since)
{
    const struct doc_record *r;

    while (list_is_linked(&sink->of_doc) &&
           (r = replay_after(&de->history, since)) != NULL) {
        char *json;

        since = r->head.number;
        if (!node_id_equal(&r->doc, &sink->doc_id))
            continue;
        json = doc_json_record(r);
        send_record(de, sink, r, json);
        free(json);
    }
}

void doc_events_join(struct doc_events *de, struct event_sink *sink,
                     const struct event_since *since)
{
    list_push_back(&de->listening, &sink->of_doc);
    if (sinks_can_resume(de->sinks, sink, &de->history, since))
        replay_doc_events(de, sink, since->number);
}

static struct doc_record record_of(const struct doc_event *e)
{
    struct doc_record r = {.doc = *e->doc, .news = e->news};

    r.has_peer = e->peer != NULL;
    if (e->peer != NULL)
        r.peer = *e->peer;
    if (e->hash != NULL)
        r.hash = *e->hash;
    if (e->entry != NULL) {
        r.author = e->entry->author;
        r.hash = e->entry->hash;
        r.size = e->entry->size;
        r.timestamp = e->entry->timestamp;
        r.text = e->entry->key;
    }
    if (e->sync != NULL) {
        r.entries_in = e->sync->entries_rx;
        r.entries_out = e->sync->entries_tx;
        r.text = (struct slice){(const uint8_t *)e->sync->error,
                                strlen(e->sync->error)};
    }
    return r;
}

/* Assigns the next number to `r` and keeps a copy. */
static void keep_record(struct doc_events *de, struct doc_record *r)
{
    size_t size = sizeof *r + r->text.len;
    struct doc_record *copy = malloc(size);

    r->head.number = de->history.newest + 1;
    if (copy != NULL) {
        *copy = *r;
        copy->text.ptr = (uint8_t *)(copy + 1);
        if (r->text.len > 0)
            memcpy(copy + 1, r->text.ptr, r->text.len);
    }
    replay_add(&de->history, r->head.number, copy, size);
}

/* Record the event and send it. JSON is rendered only if a client is subscribed. */
static void doc_events_publish(struct doc_events *de, const struct doc_event *e)
{
    struct doc_record r = record_of(e);
    bool is_rendered = false;
    char *json = NULL;

    keep_record(de, &r);
    LIST_FOREACH (it, tmp, &de->listening) {
        struct event_sink *sink = LIST_ENTRY(it, struct event_sink, of_doc);

        if (!node_id_equal(&r.doc, &sink->doc_id))
            continue;
        if (!is_rendered)
            json = doc_json_record(&r);
        is_rendered = true;
        send_record(de, sink, &r, json);
    }
    free(json);
}

enum err doc_events_init(struct doc_events *de, struct sinks *sinks)
{
    de->sinks = sinks;
    list_init(&de->listening);
    de->history.max_bytes = DOC_HISTORY_BYTES;
    de->history.max_len = DOC_HISTORY_BYTES / sizeof(struct doc_record);
    de->history.slots =
        calloc(de->history.max_len, sizeof(struct replay_record *));
    return de->history.slots != NULL ? ERR_OK : ERR_NOMEM;
}

void doc_events_clear(struct doc_events *de)
{
    replay_reset(&de->history, 0);
    free(de->history.slots);
}

/* ---- the store ----------------------------------------------------------*/

/* A blob counts as complete unless an open handle shows that it is partial. */
static bool is_complete(struct daemon *daemon, const struct hash *h)
{
    struct blob *b = store_inspect(daemon->node->store, h);
    bool complete = b == NULL || blob_is_complete(b);

    blob_unref(b);
    return complete;
}

/* For a blob that is added complete, the store reports both STORE_ADDED and
 * STORE_COMPLETED. One event covers both, so the second report is redundant. */
static bool is_redundant_change(struct event_feed *f, enum store_change change,
                                const struct hash *h)
{
    bool is_redundant =
        change == STORE_COMPLETED && f->is_fresh && hash_equal(&f->fresh, h);

    f->is_fresh = false;
    return is_redundant;
}

static void describe_added_blob(struct event_feed *f, struct event_facts *e)
{
    e->type = EVENT_BLOB_ADDED;
    e->is_complete = is_complete(f->daemon, e->hash);
    f->is_fresh = e->is_complete;
    f->fresh = *e->hash;
}

/* Announce to peers whether this node has the blob. */
static void announce_blob(struct daemon *daemon, enum store_change change,
                          const struct hash *h, uint64_t size)
{
    struct peers *p = daemon->node->peers;

    if (p == NULL)
        return;
    switch (change) {
    case STORE_ADDED:
        peers_have(p, h, size,
                   is_complete(daemon, h) ? NODE_HAVE_WHOLE
                                          : NODE_HAVE_PARTIAL);
        break;
    case STORE_COMPLETED:
        peers_have(p, h, size, NODE_HAVE_WHOLE);
        break;
    case STORE_DAMAGED:
        peers_have(p, h, size, NODE_HAVE_PARTIAL);
        break;
    case STORE_REMOVED:
        peers_have(p, h, 0, NODE_HAVE_NOT);
        break;
    case STORE_TAGGED:
    case STORE_UNTAGGED:
        break;
    }
}

static void publish_removed_tag(struct defer *d)
{
    struct event_feed *f = LIST_ENTRY(d, struct event_feed, untagged);

    events_publish(
        f->daemon->events,
        &(struct event_facts){.type = EVENT_TAG, .tag = f->untagged_name});
    f->untagged_name[0] = '\0';
}

/* The store reports a moved tag as STORE_UNTAGGED and then STORE_TAGGED. A removal is therefore held back
 * until the next change, or the end of the present callback. */
static void settle_removed_tag(struct event_feed *f, enum store_change change,
                               const char *tag)
{
    loop_defer_cancel(&f->untagged);
    if (change == STORE_TAGGED && strcmp(tag, f->untagged_name) == 0)
        f->untagged_name[0] = '\0';
    if (f->untagged_name[0] != '\0')
        publish_removed_tag(&f->untagged);
}

static void on_store_change(enum store_change change, const struct hash *h,
                            uint64_t size, const char *tag, void *arg)
{
    struct event_feed *f = arg;
    struct event_facts e = {.hash = h, .size = size, .tag = tag};

    announce_blob(f->daemon, change, h, size);
    settle_removed_tag(f, change, tag);
    if (is_redundant_change(f, change, h))
        return;
    switch (change) {
    case STORE_ADDED:
        describe_added_blob(f, &e);
        break;
    case STORE_COMPLETED:
        e.type = EVENT_BLOB_STATE;
        e.is_complete = true;
        break;
    case STORE_DAMAGED:
        e.type = EVENT_BLOB_STATE;
        break;
    case STORE_REMOVED:
        e.type = EVENT_BLOB_REMOVED;
        break;
    case STORE_TAGGED:
        e.type = EVENT_TAG;
        break;
    case STORE_UNTAGGED:
        snprintf(f->untagged_name, sizeof f->untagged_name, "%s", tag);
        loop_defer(f->daemon->node->loop, &f->untagged);
        return;
    }
    events_publish(f->daemon->events, &e);
}

/* ---- the other modules --------------------------------------------------*/

/* A tentative transfer came too early, or a client has tried to read a hash that no node knows. Neither
 * is a fault of this node. The downloads of holds also fill the cache, but have a lower priority or a deadline. */
static bool is_miss(const struct daemon *d, const struct transfer_info *t)
{
    if (t->err != ERR_NOT_FOUND)
        return false;
    if (t->is_tentative)
        return true;
    return t->keep == TRANSFER_KEEP_CACHE && t->priority == PRIORITY_HIGH &&
           t->deadline_ms == 0 && t->import == NULL && !t->size_known &&
           d->fleet->images != NULL &&
           catalogue_find_hash(d->fleet->images, &t->hash) == NULL;
}

static void on_transfer(const struct transfer_info *info, void *arg)
{
    struct event_feed *f = arg;

    events_publish(f->daemon->events, &(struct event_facts){
                                          .type = EVENT_TRANSFER,
                                          .hash = &info->hash,
                                          .transfer = info,
                                      });
    if (info->state >= TRANSFER_COMPLETED)
        long_polls_notify(f->daemon, LONG_POLL_TRANSFERS);
    if (info->state == TRANSFER_FAILED && !is_miss(f->daemon, info))
        diag_told(f->daemon->diag, DIAG_TRANSFERS,
                  info->error[0] != '\0' ? info->error : err_text(info->err));
}

static void on_peer(enum core_news news, const struct peer *peer, void *arg)
{
    struct event_feed *f = arg;

    events_publish(f->daemon->events, &(struct event_facts){
                                          .type = EVENT_PEER,
                                          .peer = peer,
                                          .news = news,
                                      });
}

/* A discovery source also calls back when only a counter changed. Such calls are
 * ignored, so that malformed packets cannot flood the history. */
static void on_discovery(enum discovery_kind k, void *arg)
{
    struct event_feed *f = arg;
    struct discovery_status s;

    node_discovery_status(f->daemon->node, k, &s);
    if (s.state == f->sources[k].state &&
        strcmp(s.error, f->sources[k].error) == 0)
        return;
    f->sources[k].state = s.state;
    snprintf(f->sources[k].error, sizeof f->sources[k].error, "%s", s.error);
    events_publish(f->daemon->events,
                   &(struct event_facts){
                       .type = EVENT_DISCOVERY,
                       .name = discovery_kind_name(k),
                       .state = discovery_state_name(s.state),
                       .text = s.error[0] != '\0' ? s.error : NULL,
                   });
}

static void on_refused(const struct node_id *peer, const struct hash *id,
                       bool is_doc, void *arg)
{
    struct event_feed *f = arg;

    events_publish(f->daemon->events,
                   &(struct event_facts){.type = EVENT_ACCESS,
                                         .refused = peer,
                                         .hash = id,
                                         .name = is_doc ? "document" : "blob"});
}

static void on_untrusted(const struct trust_refusal *r, void *arg)
{
    struct event_feed *f = arg;

    events_publish_json(f->daemon->events, EVENT_REFUSAL, json_refusal(r));
}

static void on_p2p(void *arg)
{
    struct event_feed *f = arg;
    const struct node *n = f->daemon->node;
    const char *error = node_p2p_error(n);

    events_publish(f->daemon->events,
                   &(struct event_facts){
                       .type = EVENT_P2P,
                       .state = p2p_state_name(node_p2p_state(n)),
                       .text = *error != '\0' ? error : NULL,
                   });
}

/* Only infrequent document events become node events; inserted entries do not. */
static bool is_node_event(const struct doc_event *e)
{
    switch (e->news) {
    case DOC_CREATED:
    case DOC_DELETED:
    case DOC_NEIGHBOR_UP:
    case DOC_NEIGHBOR_DOWN:
        return true;
    case DOC_SYNC_FINISHED:
        return e->sync->error[0] != '\0' ||
               e->sync->last_rx + e->sync->last_tx > 0;
    default:
        return false;
    }
}

/* It is no fault that this node withholds a document from a peer without access. */
static bool is_sync_fault(const struct doc_sync_peer *sync)
{
    return sync->error[0] != '\0' && !sync->was_withheld;
}

/* The errors of former system documents do not matter. `doc` may be NULL. */
static void note_sync_fault(struct event_feed *f, const struct doc_event *e,
                            const struct doc *doc, const struct doc_info *info)
{
    bool is_changing = docs_is_changing(f->daemon->node->docs);

    if (e->news != DOC_SYNC_FINISHED || !is_sync_fault(e->sync) ||
        (is_changing && info->is_shared) ||
        (doc != NULL && doc_is_of_former_cluster(doc)))
        return;
    f->is_sync_fault_shared = info->is_shared;
    diag_told(f->daemon->diag, DIAG_DOC_SYNCS, e->sync->error);
}

/* The syncs of the former system documents have ended. */
static void on_cluster_changed(void *arg)
{
    struct event_feed *f = arg;

    if (f->is_sync_fault_shared)
        diag_forget(f->daemon->diag, DIAG_DOC_SYNCS);
}

static void on_doc(const struct doc_event *e, void *arg)
{
    struct event_feed *f = arg;
    char id[NODE_ID_HEX_SIZE];
    struct doc_info info = {0};
    struct doc *doc;

    doc_events_publish(f->docs, e);
    if (!is_node_event(e))
        return;
    node_id_hex(e->doc, id);
    doc = docs_find(f->daemon->node->docs, id);
    if (doc != NULL)
        doc_get_info(doc, &info);
    note_sync_fault(f, e, doc, &info);
    events_publish(
        f->daemon->events,
        &(struct event_facts){.type = EVENT_DOC, .doc = e, .name = info.name});
}

void event_feed_start(struct event_feed *f, struct daemon *daemon,
                      struct doc_events *docs)
{
    struct node *n = daemon->node;

    f->daemon = daemon;
    f->docs = docs;
    f->untagged.fn = publish_removed_tag;
    store_listen(n->store, on_store_change, f);
    transfer_listen(n->transfers, on_transfer, f);
    f->listener = (struct docs_listener){
        .fn = on_doc, .cluster_changed = on_cluster_changed, .arg = f};
    docs_listen(n->docs, &f->listener);
    if (n->peers != NULL)
        peers_listen(n->peers, on_peer, f);
    n->watch = (struct node_watch){.p2p = on_p2p,
                                   .discovery = on_discovery,
                                   .refused = on_refused,
                                   .untrusted = on_untrusted,
                                   .arg = f};
}

void event_feed_stop(struct event_feed *f)
{
    struct node *n = f->daemon->node;

    store_listen(n->store, NULL, NULL);
    loop_defer_cancel(&f->untagged);
    transfer_listen(n->transfers, NULL, NULL);
    docs_unlisten(&f->listener);
    if (n->peers != NULL)
        peers_listen(n->peers, NULL, NULL);
    n->watch = (struct node_watch){0};
}
