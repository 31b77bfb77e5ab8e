#include "documents/scope.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "documents/documents_int.h"

struct sync_scope {
    struct node_id *authors; /* ascending */
    size_t len, cap;
    struct recon_set all;
};

/* ---- the authors of a document -----------------------------------------*/

struct authors_read {
    struct doc *doc;
    int64_t number;
    size_t len;
    struct doc_head heads[SCOPE_AUTHORS_MAX + 1];
};

void scope_note_author(struct doc *doc, const struct node_id *author)
{
    struct doc_authors *a = &doc->authors;

    if (a->state != DOC_AUTHORS_UNKNOWN && map_get(&a->ids, author) == NULL &&
        map_set(&a->ids, author, doc) != ERR_OK)
        a->state = DOC_AUTHORS_UNKNOWN;
}

static enum err read_authors_step(struct db *db, void *arg)
{
    struct authors_read *r = arg;

    return doc_heads(db, r->number, r->heads, SCOPE_AUTHORS_MAX + 1, &r->len);
}

static void on_authors_read(enum err e, void *arg)
{
    struct authors_read *r = arg;
    struct doc_authors *a = &r->doc->authors;

    for (size_t i = 0; e == ERR_OK && i < r->len; i++)
        scope_note_author(r->doc, &r->heads[i].author);
    if (a->state == DOC_AUTHORS_LOADING)
        a->state = e == ERR_OK ? DOC_AUTHORS_COMPLETE : DOC_AUTHORS_UNKNOWN;
    doc_drop(r->doc);
    free(r);
}

void scope_track_authors(struct doc *doc)
{
    struct authors_read *r;

    if (doc->authors.state != DOC_AUTHORS_UNKNOWN ||
        !authors_has_consumer_keys(doc) || (r = malloc(sizeof *r)) == NULL)
        return;
    r->doc = doc;
    r->number = doc->row.number;
    r->len = 0;
    doc->authors.state = DOC_AUTHORS_LOADING;
    doc_hold(doc);
    store_step(doc->docs->cfg.store, STORE_READ, read_authors_step,
               on_authors_read, r);
}

/* ---- choosing the scope ------------------------------------------------*/

enum err scope_add(struct sync_scope *s, const struct node_id *author)
{
    size_t i = 0;
    enum err e;

    while (i < s->len && memcmp(s->authors[i].b, author->b, NODE_ID_LEN) < 0)
        i++;
    if (i < s->len && node_id_equal(&s->authors[i], author))
        return ERR_OK;
    e = ARRAY_GROW(s->authors, s->len, s->cap);
    if (e != ERR_OK)
        return e;
    memmove(&s->authors[i + 1], &s->authors[i],
            (s->len++ - i) * sizeof *author);
    s->authors[i] = *author;
    return ERR_OK;
}

struct sync_scope *scope_new(const struct doc *doc, const struct node_id *peer)
{
    const struct docs *d = doc->docs;
    bool is_consumer = docs_is_consumer(d, NULL),
         is_peer_consumer = docs_is_consumer(d, peer);
    struct sync_scope *s;
    const void *author;
    enum err e = ERR_OK;
    size_t it = 0;

    if ((!is_consumer && !is_peer_consumer) || doc->shared == NULL ||
        doc->authors.state != DOC_AUTHORS_COMPLETE ||
        feeds_carries_fleet(d, peer) || (s = calloc(1, sizeof *s)) == NULL)
        return NULL;
    if (is_consumer != is_peer_consumer)
        e = scope_add(s, is_consumer ? &d->cfg.self : peer);
    while (e == ERR_OK && map_next(&doc->authors.ids, &it, &author) != NULL)
        if (!docs_is_consumer(d, author) && !purge_is_removed(d, author))
            e = scope_add(s, author);
    if (e == ERR_OK)
        return s;
    scope_free(s);
    return NULL;
}

void scope_free(struct sync_scope *s)
{
    if (s != NULL)
        free(s->authors);
    free(s);
}

/* ---- the entries within the scope --------------------------------------*/

/* Iterates over the parts of a span, one for each author. Zero it first. */
struct scope_part {
    size_t next;
    struct node_id end;
    struct doc_span span;
};

static bool next_part(const struct sync_scope *s, const struct doc_span *span,
                      struct scope_part *p)
{
    while (p->next < s->len) {
        const struct node_id *author = &s->authors[p->next++];
        struct slice begin = {author->b, NODE_ID_LEN},
                     end = {p->end.b, NODE_ID_LEN};
        bool has_end = false;

        /* The part ends at the author's id plus one, unless that overflows. */
        p->end = *author;
        for (size_t i = NODE_ID_LEN; !has_end && i-- > 0;)
            has_end = ++p->end.b[i] != 0;
        p->span = *span;
        if (id_compare(&begin, &span->begin) > 0)
            p->span.begin = begin;
        if (has_end && (!span->has_end || id_compare(&end, &span->end) < 0)) {
            p->span.end = end;
            p->span.has_end = true;
        }
        if (!p->span.has_end || id_compare(&p->span.begin, &p->span.end) < 0)
            return true;
    }
    return false;
}

static enum err scoped_sum(void *at, const struct doc_span *span,
                           struct doc_sum *out)
{
    const struct sync_scope *s = at;

    *out = (struct doc_sum){0};
    for (struct scope_part p = {0}; next_part(s, span, &p);) {
        struct doc_sum sum;
        enum err e = s->all.sum(s->all.at, &p.span, &sum);

        if (e != ERR_OK)
            return e;
        out->entries += sum.entries;
        out->tombstones += sum.tombstones;
        out->bytes += sum.bytes;
        for (size_t i = 0; i < HASH_SIZE; i++)
            out->marks.b[i] ^= sum.marks.b[i];
    }
    return ERR_OK;
}

static enum err scoped_places(void *at, const struct doc_span *span,
                              const uint64_t *pos, size_t len, struct buf *out,
                              size_t *lens)
{
    const struct sync_scope *s = at;
    uint64_t base = 0;
    size_t i = 0;

    for (struct scope_part p = {0}; i < len && next_part(s, span, &p);) {
        struct doc_sum sum;
        enum err e = s->all.sum(s->all.at, &p.span, &sum);

        for (; e == ERR_OK && i < len && pos[i] - base < sum.entries; i++)
            e = s->all.places(s->all.at, &p.span, &(uint64_t){pos[i] - base}, 1,
                              out, &lens[i]);
        if (e != ERR_OK)
            return e;
        base += sum.entries;
    }
    return i == len ? ERR_OK : ERR_RANGE;
}

static enum err scoped_walk(void *at, const struct doc_span *span,
                            doc_walk_fn *fn, void *arg)
{
    const struct sync_scope *s = at;
    enum err e = ERR_OK;

    for (struct scope_part p = {0}; e == ERR_OK && next_part(s, span, &p);)
        e = s->all.walk(s->all.at, &p.span, fn, arg);
    return e;
}

static enum err scoped_has_content(void *at, const struct doc_entry *e,
                                   bool *out)
{
    const struct sync_scope *s = at;

    return s->all.has_content(s->all.at, e, out);
}

struct recon_set scope_restrict(struct sync_scope *s, struct recon_set all)
{
    s->all = all;
    return (struct recon_set){.sum = scoped_sum,
                              .places = scoped_places,
                              .walk = scoped_walk,
                              .has_content = scoped_has_content,
                              .at = s};
}
