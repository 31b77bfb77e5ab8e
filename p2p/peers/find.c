/* Finds the members that have a complete blob, by its hash or by a reserved tag. The first form reveals
 * the blob's file name and format, and the second confirms a replica.
 *
 * The core sends queries only to members and accepts them only from members. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "peers/peers_int.h"
#include "store/named/hold_kinds.h"
#include "store/store.h"

/* ---- outgoing queries ---------------------------------------------------*/

/* One match of one peer. */
struct finding {
    struct node_id peer;
    size_t place; /* position in the peer's response */
    struct node_match match;
    char name[NODE_FILE_NAME_MAX + 1];
};

struct name_question {
    struct question question;
    struct finding *at;
    size_t len, cap;
    bool has_hash; /* the query is for `hash` */
    struct hash hash;
    peers_matches_fn *done;
};

/* Other members can add only further holders, which a transfer finds by itself. */
static bool is_conclusive(const struct name_question *q,
                          const struct node_match *m)
{
    return q->has_hash && hash_equal(&m->hash, &q->hash) &&
           (m->is_sequence || m->name.len > 0);
}

void find_heard(struct peers *p, const struct core_action *a)
{
    struct name_question *q = (void *)question_answered(p, NODE_MSG_FIND, a);

    for (size_t i = 0; q != NULL && i < a->len; i++) {
        const struct node_match *m = &a->matches[i];
        struct finding *f;

        if (ARRAY_GROW(q->at, q->len, q->cap) != ERR_OK)
            return;
        f = &q->at[q->len++];
        *f = (struct finding){.peer = a->id, .place = i, .match = *m};
        if (m->name.len > 0)
            memcpy(f->name, m->name.ptr, m->name.len);
        f->match.name = (struct slice){0};
        if (is_conclusive(q, m))
            question_end_soon(&q->question);
    }
}

/* Find or add the match for this hash. Returns NULL if the list is full. */
static struct peers_match *find_match(struct peers_match *out, size_t *len,
                                      const struct finding *f)
{
    struct peers_match *m = out;

    for (; m < out + *len; m++)
        if (hash_equal(&m->hash, &f->match.hash))
            return m;
    if (*len == NODE_MATCHES_MAX)
        return NULL;
    *m = (struct peers_match){.hash = f->match.hash,
                              .is_sequence = f->match.is_sequence,
                              .size = f->match.size};
    memcpy(m->name, f->name, sizeof m->name);
    ++*len;
    return m;
}

static void add_finding(const struct peers *p, struct peers_match *out,
                        size_t *len, const struct finding *f)
{
    struct peers_match *m = find_match(out, len, f);
    const struct peer *peer = peers_get(p, &f->peer);

    if (m == NULL)
        return;
    /* A peer that has read only a part of a folder has its sequence as a plain blob. */
    m->is_sequence |= f->match.is_sequence;
    if (m->peers_len == PEERS_MATCH_MAX_PEERS)
        return;
    /* A peer may name a hash twice. */
    for (size_t i = 0; i < m->peers_len; i++)
        if (node_id_equal(&m->peers[i].id, &f->peer))
            return;
    m->peers[m->peers_len].id = f->peer;
    if (peer != NULL && peer->state == PEER_CONNECTED)
        m->peers[m->peers_len].at = peer->remote;
    m->peers_len++;
}

static void notify_matches(struct question *question, bool is_over)
{
    struct name_question *q = (void *)question;
    struct peers_match *out;
    size_t len = 0;

    if (!is_over)
        return;
    out = calloc(NODE_MATCHES_MAX, sizeof *out);
    for (size_t place = 0; out != NULL && place < NODE_MATCHES_MAX; place++)
        for (size_t i = 0; i < q->len; i++)
            if (q->at[i].place == place)
                add_finding(question->peers, out, &len, &q->at[i]);
    q->done(out, len, question->arg);
    free(out);
    free(q->at);
}

void peers_find_name(struct peers *p, const char *name, uint64_t timeout_ms,
                     peers_matches_fn *done, void *arg)
{
    static const struct peers_search links = {.options.reach = LOOKUP_LINKS};

    peers_search_name(p, name, &links, timeout_ms, done, arg);
}

void peers_search_name(struct peers *p, const char *name,
                       const struct peers_search *search, uint64_t timeout_ms,
                       peers_matches_fn *done, void *arg)
{
    struct name_question *q = calloc(1, sizeof *q);
    struct core_event e = {.kind = CORE_FIND,
                           .file_name = slice_of_string(name)};

    if (q != NULL) {
        q->question.type = NODE_MSG_FIND;
        q->question.notify = notify_matches;
        q->has_hash = hash_parse(name, &q->hash) == ERR_OK;
        q->done = done;
        q->question.arg = arg;
    }
    if (q == NULL ||
        question_ask(p, &q->question, &e, search, timeout_ms) != ERR_OK) {
        free(q);
        done(NULL, 0, arg);
    }
}

/* ---- incoming queries ---------------------------------------------------*/

struct find_answer {
    struct list node;    /* find.answers; unlinked when cancelled */
    struct peers *peers; /* NULL: cancelled */
    uint64_t conn, request;
    char name[NODE_FILE_NAME_MAX + 1];
    struct node_match match; /* its name is in `file_name` */
    char file_name[NODE_FILE_NAME_MAX];
};

static bool may_see(const struct peers *p, const struct link *l,
                    const struct hash *h)
{
    return p->cfg.may_see_blob == NULL ||
           p->cfg.may_see_blob(&l->id, h, p->cfg.may_arg) == ERR_OK;
}

static void send_answer(const struct find_answer *an, bool has_match)
{
    struct peers *p = an->peers;
    struct link *l = link_find(p, an->conn);
    struct buf frame;

    if (l == NULL)
        return;
    has_match = has_match && may_see(p, l, &an->match.hash);
    buf_init(&frame, NODE_FRAME_MAX + 16);
    /* If memory runs out, the peer gets no response and may repeat its query. */
    if (node_write_found(&frame, an->request, &an->match, has_match) == ERR_OK)
        link_send(l, frame.ptr, frame.len);
    buf_clear(&frame);
}

bool find_is_offered(const char *word, enum store_level level)
{
    return level == STORE_LEVEL_HASH ||
           (level == STORE_LEVEL_TAG &&
            hold_kinds[hold_parse_tag(word, NULL)].is_reserved);
}

static void end_answer(struct find_answer *an, bool has_match)
{
    if (an->peers != NULL) {
        send_answer(an, has_match);
        list_remove(&an->node);
        an->peers->find.answers_len--;
    }
    free(an);
}

static void on_probed(enum err e, void *arg)
{
    struct find_answer *an = arg;
    const struct peers *p = an->peers;
    bool is_offered =
        e == ERR_OK && p != NULL &&
        (p->find.offers == NULL || p->find.offers(an->name, p->find.arg));

    end_answer(an, is_offered);
}

static void on_resolved(enum err e, enum store_level level,
                        const struct store_match *matches, size_t len,
                        void *arg)
{
    struct find_answer *an = arg;
    const struct store_item *item;

    if (an->peers == NULL || e != ERR_OK || len == 0 || !matches->is_here ||
        !matches->item.complete || !find_is_offered(an->name, level)) {
        end_answer(an, false);
        return;
    }
    item = &matches->item;
    an->match = (struct node_match){.hash = item->hash,
                                    .is_sequence = item->is_sequence,
                                    .size = item->size};
    if (item->names_len > 0)
        an->match.name = (struct slice){
            memcpy(an->file_name, item->names->ptr, item->names->len),
            item->names->len};
    /* The member may delete its own copy because of a response for a tag. */
    if (level == STORE_LEVEL_TAG)
        store_probe(an->peers->cfg.store, &item->hash, on_probed, an);
    else
        end_answer(an, true);
}

void peers_filter_tags(struct peers *p, peers_offers_fn *offers, void *arg)
{
    p->find.offers = offers;
    p->find.arg = arg;
}

void find_asked(struct peers *p, const struct core_action *a)
{
    struct find_answer *an;

    if (p->find.answers_len >= FIND_MAX_ANSWERS)
        return;
    an = malloc(sizeof *an);
    if (an == NULL)
        return;
    *an = (struct find_answer){
        .peers = p, .conn = a->conn, .request = a->request};
    list_push_back(&p->find.answers, &an->node);
    p->find.answers_len++;
    if (a->file_name.len > 0)
        memcpy(an->name, a->file_name.ptr, a->file_name.len);
    store_resolve(p->cfg.store, an->name, on_resolved, an);
}

void find_close(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->find.answers) {
        LIST_ENTRY(it, struct find_answer, node)->peers = NULL;
        list_remove(it);
    }
    p->find.answers_len = 0;
}
