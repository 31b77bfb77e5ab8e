/* Responding to the requests of other members. */
#include <stdlib.h>

#include "base/clock.h"
#include "server/files/files_int.h"
#include "server/files/list_wire.h"
#include "server/node/exchange.h"

struct list_serving {
    struct exchange *exchange;
    struct file_select select;
    struct file_selector *selectors;
    struct hash fingerprints[];
};

static void free_serving(struct list_serving *s)
{
    for (size_t i = 0; i < s->select.len; i++)
        buf_clear(&s->select.selections[i].entries);
    free(s->select.selections);
    free(s->selectors);
    free(s);
}

static enum err write_response(const struct list_serving *s, struct buf *out)
{
    enum err e = buf_add_varint(out, clock_wall_ms());

    for (size_t i = 0; i < s->select.answered && e == ERR_OK; i++) {
        const struct file_selection *ours = &s->select.selections[i];
        struct hash fingerprint;

        list_fingerprint(ours, &fingerprint);
        e = list_answer_write(
            hash_equal(&fingerprint, &s->fingerprints[i]) ? NULL : ours, out);
    }
    return e;
}

static void on_selected(enum err e, void *arg)
{
    struct list_serving *s = arg;
    struct buf response;

    buf_init(&response, FILES_RESPONSE_MAX);
    if (e == ERR_OK)
        e = write_response(s, &response);
    exchange_reply(s->exchange, e, &response);
    free_serving(s);
}

/* 0: the request is malformed. */
static size_t count_questions(struct cursor c)
{
    struct file_selector selector;
    struct hash fingerprint;
    size_t len = 0;

    while (cursor_left(&c) > 0)
        if (++len > LIST_BATCH ||
            !list_question_read(&c, &selector, &fingerprint))
            return 0;
    return len;
}

static enum err serve_list(struct cluster_files *f, struct exchange *x,
                           struct cursor c)
{
    const size_t len = count_questions(c);
    struct list_serving *s;

    if (len == 0)
        return ERR_PROTO;
    s = calloc(1, sizeof *s + len * sizeof *s->fingerprints);
    if (s == NULL)
        return ERR_NOMEM;
    s->exchange = x;
    s->select.selectors = s->selectors = malloc(len * sizeof *s->selectors);
    s->select.selections = malloc(len * sizeof *s->select.selections);
    if (s->selectors == NULL || s->select.selections == NULL) {
        free_serving(s);
        return ERR_NOMEM;
    }
    s->select.len = len;
    for (size_t i = 0; i < len; i++) {
        file_selection_init(&s->select.selections[i]);
        (void)list_question_read(&c, &s->selectors[i], &s->fingerprints[i]);
    }
    store_files_select(f->node->store, &s->select, on_selected, s);
    return ERR_OK;
}

void file_list_serve(struct exchange *x, const struct node_id *peer,
                     struct slice request, void *arg)
{
    struct cluster_files *f = arg;
    enum err e = ERR_REFUSED;
    uint8_t kind = 0;
    struct cursor c;

    cursor_init(&c, request.ptr, request.len);
    if (f->is_closing || file_list_home(f) == 0 || !cursor_u8(&c, &kind)) {
        exchange_reply(x, e, NULL);
        return;
    }
    if (kind == FILES_LIST) {
        responders_note_request(f, peer);
        e = serve_list(f, x, c);
    } else if (kind == FILES_KEEP && node_is_consumer(f->node, peer)) {
        node_refuse_consumer(f->node, peer, CONSUMER_PEERS, "KEEP");
    } else if (kind == FILES_KEEP && f->serve_keep != NULL) {
        f->serve_keep(x, peer, (struct slice){c.ptr, cursor_left(&c)},
                      f->serve_keep_arg);
        return;
    }
    if (e != ERR_OK)
        exchange_reply(x, e, NULL);
}
