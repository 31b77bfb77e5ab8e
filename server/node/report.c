/* Writes this node's entry in the document node-state; see "its report" in node.h. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/escape.h"
#include "base/log.h"
#include "base/loop.h"
#include "documents/documents.h"
#include "documents/write.h"
#include "server/node/node.h"
#include "store/store.h"

#define FIRST_MS 200
#define LOOK_MS 3000 /* has something changed? */
#define TEXT_MAX 8192

/* Every report costs each member two signature checks, a commit and a few datagrams. Above
 * this number of members the interval grows, so that the cost for each member stays the same. */
#define SMALL_CLUSTER 15

/* A change of the free space by this part of the disk is reported. */
#define DISK_PARTS 50

/* One value on its way. */
struct state_report {
    struct node *node;
    struct buf text;
    char key[NODE_ID_HEX_SIZE + 8];
    struct doc_write write;
};

/* ---- the text -----------------------------------------------------------*/

static enum err add_addresses(struct buf *b, const struct node *n)
{
    struct addr at[QUIC_MAX_SOCKETS * 4];
    size_t len = node_p2p_addresses(n, at, sizeof at / sizeof *at);
    char text[ADDR_TEXT_SIZE];
    enum err e = buf_printf(b, ",\"addresses\":[");

    for (size_t i = 0; i < len && e == ERR_OK; i++) {
        addr_format(&at[i], text);
        e = buf_printf(b, "%s\"%s\"", i > 0 ? "," : "", text);
    }
    return e == ERR_OK ? buf_printf(b, "]") : e;
}

static size_t connected(const struct node *n)
{
    struct core_stats s = {0};

    if (n->peers != NULL)
        core_get_stats(peers_core(n->peers), &s);
    return s.peers[PEER_CONNECTED];
}

static enum err add_facts(struct buf *b, const struct node *n, size_t peers)
{
    enum err e = buf_printf(b, ",\"p2p\":\"%s\",\"peers_connected\":%zu",
                            p2p_state_name(node_p2p_state(n)), peers);

    return e == ERR_OK ? add_addresses(b, n) : e;
}

static enum err add_store(struct buf *b, const struct node *n)
{
    struct store_stats s;

    store_get_stats(n->store, &s);
    return buf_printf(b,
                      ",\"blobs\":{\"complete\":%" PRIu64
                      ",\"partial\":%" PRIu64 ",\"bytes\":%" PRIu64 "}"
                      ",\"disk\":{\"free\":%" PRIu64 ",\"total\":%" PRIu64 "}",
                      s.blobs_complete, s.blobs_partial, s.bytes_allocated,
                      s.disk_free, s.disk_total);
}

static enum err add_ids(struct buf *b, const struct node *n)
{
    char id[NODE_ID_HEX_SIZE], author[NODE_ID_HEX_SIZE];
    char now[CLOCK_RFC3339_SIZE], started[CLOCK_RFC3339_SIZE];
    struct node_id a;

    docs_default_author(n->docs, &a);
    node_id_hex(&n->key.id, id);
    node_id_hex(&a, author);
    clock_rfc3339(clock_wall_ms(), now);
    clock_rfc3339(n->started_wall_ms, started);
    return buf_printf(b,
                      ",\"id\":\"%s\",\"author\":\"%s\",\"version\":\"%s\","
                      "\"time\":\"%s\",\"started\":\"%s\"",
                      id, author, FIRN_VERSION, now, started);
}

static enum err make_text(struct buf *b, const struct node *n)
{
    enum err e = buf_printf(b, "{\"name\":");

    if (e == ERR_OK)
        e = escape_json_string(
            b, (struct slice){(const uint8_t *)n->name, strlen(n->name)});
    if (e == ERR_OK)
        e = add_ids(b, n);
    if (e == ERR_OK)
        e = add_facts(b, n, connected(n));
    if (e == ERR_OK)
        e = add_store(b, n);
    return e == ERR_OK ? buf_printf(b, "}") : e;
}

/* ---- writing ------------------------------------------------------------*/

static void note_end(struct node_report *r, enum err e)
{
    r->is_writing = false;
    r->writes.runs++;
    r->writes.last_run_ms = clock_wall_ms();
    if (e == ERR_OK)
        return;
    r->writes.errors++;
    r->writes.last_error_ms = r->writes.last_run_ms;
    snprintf(r->writes.last_error, sizeof r->writes.last_error, "%s",
             err_text(e));
    log_warn(LOG_NODE, "cannot write the state of this node: %s", err_text(e));
}

static void on_written(enum err e, void *arg)
{
    struct state_report *r = arg;

    /* When the node stops, the result is not read. */
    if (e != ERR_CLOSED)
        note_end(&r->node->report, e == ERR_OK ? r->write.err : e);
    buf_clear(&r->text);
    free(r);
}

static enum err write_report(struct node *n)
{
    struct doc *doc = docs_shared(n->docs, NODE_DOC_STATE);
    struct state_report *r = doc != NULL ? calloc(1, sizeof *r) : NULL;
    char id[NODE_ID_HEX_SIZE];
    enum err e;

    if (r == NULL)
        return ERR_NOMEM;
    buf_init(&r->text, TEXT_MAX);
    e = make_text(&r->text, n);
    if (e != ERR_OK) {
        buf_clear(&r->text);
        free(r);
        return e;
    }
    node_id_hex(&n->key.id, id);
    r->node = n;
    snprintf(r->key, sizeof r->key, "%s/state", id);
    r->write = (struct doc_write){
        .key = {(const uint8_t *)r->key, strlen(r->key)},
        .content = DOC_BYTES,
        .bytes = {r->text.ptr, r->text.len},
    };
    n->report.is_writing = true;
    doc_write(doc, NULL, &r->write, 1, on_written, r);
    return ERR_OK;
}

/* ---- the interval -------------------------------------------------------*/

/* Without a member list, the nodes that publish link records are counted. */
static uint64_t count_readers(const struct node *n)
{
    const struct records_entry *r;
    uint64_t count = 0;
    size_t it = 0;

    if (n->cluster.now != NULL)
        return members_len(n->cluster.now->members);
    while (n->peers != NULL &&
           (r = records_next(core_records(peers_core(n->peers)), &it)) != NULL)
        count += r->key.kind == RECORD_LINKS;
    return count;
}

uint64_t node_report_interval_ms(uint64_t setting_ms, uint64_t members)
{
    uint64_t ms = setting_ms * members / SMALL_CLUSTER;

    return ms > setting_ms ? ms : setting_ms;
}

/* The least time between reports of changed counters. A joining node changes the counters of
 * many members, so the pause grows to one second for each member. */
static uint64_t counters_pause_ms(uint64_t members)
{
    return members < SMALL_CLUSTER ? members * members * 1000 / SMALL_CLUSTER
                                   : members * 1000;
}

/* ---- the timer ----------------------------------------------------------*/

/* A change of these facts is reported at once. The id of the document is included, because
 * a new cluster has no report yet. */
static uint64_t hash_facts(const struct node *n)
{
    const struct doc *doc = docs_shared(n->docs, NODE_DOC_STATE);
    struct doc_info info = {0};
    struct buf b;
    struct hash h = {0};
    uint64_t out;

    buf_init(&b, TEXT_MAX);
    if (doc != NULL)
        doc_get_info(doc, &info);
    if (add_facts(&b, n, 0) == ERR_OK &&
        buf_add(&b, info.id.b, sizeof info.id.b) == ERR_OK)
        hash_bytes(b.ptr, b.len, &h);
    buf_clear(&b);
    memcpy(&out, h.b, sizeof out);
    return out;
}

static bool have_counters_changed(const struct node *n,
                                  const struct store_stats *s)
{
    const struct node_report *r = &n->report;
    uint64_t change = s->disk_free > r->disk_free ? s->disk_free - r->disk_free
                                                  : r->disk_free - s->disk_free;

    return connected(n) != r->peers || change > s->disk_total / DISK_PARTS;
}

/* The cluster may have changed since the last report, so the interval is computed each time. */
static bool is_report_due(const struct node *n, const struct store_stats *s)
{
    uint64_t setting_ms = n->config->docs_report_interval_ms;
    uint64_t age_ms = loop_now_ms(n->loop) - n->report.written_ms;
    bool has_changed = have_counters_changed(n, s);
    uint64_t readers;

    if (!has_changed && age_ms < setting_ms)
        return false;
    readers = count_readers(n);
    return (has_changed && age_ms >= counters_pause_ms(readers)) ||
           age_ms >= node_report_interval_ms(setting_ms, readers);
}

static void on_look(struct timer *t, void *arg)
{
    struct node *n = arg;
    struct node_report *r = &n->report;
    uint64_t facts = hash_facts(n);
    struct store_stats s;
    enum err e;

    timer_start_repeat(t, LOOK_MS);
    store_get_stats(n->store, &s);
    if (r->is_writing || docs_is_changing(n->docs) ||
        (facts == r->facts && !is_report_due(n, &s)))
        return;
    r->facts = facts;
    r->peers = connected(n);
    r->disk_free = s.disk_free;
    r->written_ms = loop_now_ms(n->loop);
    e = write_report(n);
    if (e != ERR_OK)
        note_end(r, e);
}

enum err node_report_open(struct node *n)
{
    enum err e = timer_new(n->loop, on_look, n, &n->report.timer);

    if (e == ERR_OK)
        timer_start(n->report.timer, FIRST_MS);
    return e;
}

void node_report_close(struct node *n)
{
    timer_free(n->report.timer);
    n->report.timer = NULL;
}
