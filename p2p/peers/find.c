/* Finds the members that have a blob with a given name.
 *
 * The core sends queries only to members and accepts them only from members. A
 * complete blob is found by its hash, a tag or a file name, as in
 * store_resolve_seen(). */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "peers/newest.h"
#include "peers/peers_int.h"
#include "store/store.h"
#include "store/versions.h"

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
    uint64_t asked_ms; /* wall clock */
    peers_offer_fn *offer;
    peers_removal_fn *removal;
    peers_matches_fn *done;
};

static void report_offer(const struct name_question *q, const struct finding *f)
{
    struct name_offer offer = {.node = f->peer,
                               .place = f->place,
                               .hash = f->match.hash,
                               .is_sequence = f->match.is_sequence,
                               .size = f->match.size,
                               .version = f->match.version};

    q->offer(&offer, q->question.arg);
}

static void report_removal(const struct name_question *q,
                           const struct core_action *a)
{
    struct name_removal removal = {.node = a->id, .hash = a->removal.hash};

    if (a->removal.added_ms != 0)
        removal.added_ms =
            newest_convert_time(a->removal.added_ms, a->removal.now_ms,
                                q->asked_ms, clock_wall_ms());
    q->removal(&removal, q->question.arg);
}

void find_heard(struct peers *p, const struct core_action *a)
{
    struct name_question *q = (void *)question_answered(p, NODE_MSG_FIND, a);

    if (q != NULL && q->removal != NULL && a->removal.is_reported)
        report_removal(q, a);
    for (size_t i = 0; q != NULL && i < a->len; i++) {
        const struct node_match *m = &a->matches[i];
        struct finding *f;

        /* Without the versions, an outdated alias would look like a rival. */
        if (m->is_alias && q->offer == NULL)
            continue;
        if (ARRAY_GROW(q->at, q->len, q->cap) != ERR_OK)
            return;
        f = &q->at[q->len++];
        *f = (struct finding){.peer = a->id, .place = i, .match = *m};
        if (m->name.len > 0)
            memcpy(f->name, m->name.ptr, m->name.len);
        f->match.name = (struct slice){0};
        if (m->version.origin != NAME_UNKNOWN)
            f->match.version.added_ms = newest_convert_time(
                m->version.added_ms, m->now_ms, q->asked_ms, clock_wall_ms());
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

    if (m == NULL || m->peers_len == PEERS_MATCH_MAX_PEERS)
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
    for (size_t i = 0; q->offer != NULL && i < q->len; i++)
        report_offer(q, &q->at[i]);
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
        q->asked_ms = clock_wall_ms();
        q->offer = search->offer;
        q->removal = search->removal;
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
    struct node_match tagged; /* while the store checks its files */
    char file_name[NODE_FILE_NAME_MAX];
    struct store_seen removed; /* all zero: none */
};

static bool may_see(const struct peers *p, const struct link *l,
                    const struct hash *h)
{
    return p->cfg.may_see_blob == NULL ||
           p->cfg.may_see_blob(&l->id, h, p->cfg.may_arg) == ERR_OK;
}

static void send_answer(const struct find_answer *an,
                        const struct node_match *matches, size_t len)
{
    struct peers *p = an->peers;
    struct link *l = link_find(p, an->conn);
    struct node_match visible[NODE_MATCHES_MAX];
    struct node_removal removal = {.is_reported = true,
                                   .now_ms = clock_wall_ms()};
    size_t count = 0;
    struct buf frame;

    if (l == NULL)
        return;
    for (size_t i = 0; i < len; i++)
        if (may_see(p, l, &matches[i].hash))
            visible[count++] = matches[i];
    if (an->removed.version.added_ms != 0 && may_see(p, l, &an->removed.hash)) {
        removal.hash = an->removed.hash;
        removal.added_ms = an->removed.version.added_ms;
    }
    buf_init(&frame, NODE_FRAME_MAX + 16);
    /* If memory runs out, the peer gets no response and may repeat its query. */
    if (node_write_found_removal(&frame, an->request, visible, count,
                                 &removal) == ERR_OK)
        link_send(l, frame.ptr, frame.len);
    buf_clear(&frame);
}

static bool has_name(const struct store_item *item, const char *name)
{
    size_t len = strlen(name);

    for (size_t i = 0; i < item->names_len; i++)
        if (item->names[i].len == len &&
            memcmp(item->names[i].ptr, name, len) == 0)
            return true;
    return false;
}

static size_t read_matches(const struct store_match *from, size_t from_len,
                           const char *name, struct node_match *out)
{
    size_t len = 0;

    for (size_t i = 0; i < from_len && len < NODE_MATCHES_MAX; i++) {
        const struct store_item *item = &from[i].item;

        if (!from[i].is_here || !item->complete)
            continue;
        out[len] = (struct node_match){.hash = item->hash,
                                       .is_sequence = item->is_sequence,
                                       .size = item->size,
                                       .version = from[i].version,
                                       .now_ms = clock_wall_ms()};
        if (item->names_len > 0)
            out[len].name = item->names[0];
        /* The store appends the one match that lacks the name. */
        out[len].is_alias = i + 1 == from_len &&
                            from[i].version.origin == NAME_SEEN &&
                            !has_name(item, name);
        len++;
    }
    return len;
}

static void end_answer(struct find_answer *an, const struct node_match *matches,
                       size_t len)
{
    if (an->peers != NULL) {
        send_answer(an, matches, len);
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

    end_answer(an, &an->tagged, is_offered ? 1 : 0);
}

static void on_resolved(enum err e, enum store_level level,
                        const struct store_match *matches, size_t len,
                        void *arg)
{
    struct find_answer *an = arg;
    struct node_match out[NODE_MATCHES_MAX];
    bool is_known = level == STORE_LEVEL_HASH || level == STORE_LEVEL_TAG ||
                    level == STORE_LEVEL_NAME;

    len =
        e == ERR_OK && is_known ? read_matches(matches, len, an->name, out) : 0;
    if (an->peers == NULL || len == 0 || level != STORE_LEVEL_TAG) {
        end_answer(an, out, len);
        return;
    }
    /* The member may delete its own copy because of this response. */
    an->tagged = out[0];
    if (out[0].name.len > 0)
        an->tagged.name.ptr =
            memcpy(an->file_name, out[0].name.ptr, out[0].name.len);
    store_probe(an->peers->cfg.store, &an->tagged.hash, on_probed, an);
}

static void on_removed(const struct store_seen *removed, void *arg)
{
    struct find_answer *an = arg;

    if (removed != NULL && removed->version.added_ms <= clock_wall_ms())
        an->removed = *removed;
    if (an->peers != NULL)
        store_resolve_seen(an->peers->cfg.store, an->name, on_resolved, an);
    else
        end_answer(an, NULL, 0);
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
    store_get_removed(p->cfg.store, an->name, on_removed, an);
}

void find_close(struct peers *p)
{
    LIST_FOREACH (it, tmp, &p->find.answers) {
        LIST_ENTRY(it, struct find_answer, node)->peers = NULL;
        list_remove(it);
    }
    p->find.answers_len = 0;
}
