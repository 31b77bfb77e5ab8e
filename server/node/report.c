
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

/* A change of these facts is reported at once. */
static enum err add_facts(struct buf *b, const struct node *n)
{
    enum err e = buf_printf(b, ",\"p2p\":\"%s\",\"peers_connected\":%zu",
                            p2p_state_name(node_p2p_state(n)), connected(n));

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
                      s.blobs_complete, s.blobs_partial,
                      s.bytes_complete + s.bytes_partial, s.disk_free,
                      s.disk_total);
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
        e = add_facts(b, n);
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
    buf_clear(&r->write.below);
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

/* ---- the timer ----------------------------------------------------------*/

/* The id of the document is included, because a new cluster has no report yet. */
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
    if (add_facts(&b, n) == ERR_OK &&
        buf_add(&b, info.id.b, sizeof info.id.b) == ERR_OK)
        hash_bytes(b.ptr, b.len, &h);
    buf_clear(&b);
    memcpy(&out, h.b, sizeof out);
    return out;
}

static void on_look(struct timer *t, void *arg)
{
    struct node *n = arg;
    struct node_report *r = &n->report;
    uint64_t now = loop_now_ms(n->loop), facts = hash_facts(n);
    enum err e;

    timer_start(t, LOOK_MS);
    if (r->is_writing || docs_is_changing(n->docs) ||
        (facts == r->facts && now < r->due_ms))
        return;
    r->facts = facts;
    r->due_ms = now + n->config->docs_report_interval_ms;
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
