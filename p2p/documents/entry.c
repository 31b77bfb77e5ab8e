/* Entries: signing, checking, and the wire format.
 *
 * The signed text and the text whose hash is the mark begin with the same
 * identifier, so they share a buffer. */
#include "documents/entry.h"

#include <stdlib.h>
#include <string.h>

#include "documents/document_wire.h"

#define TAIL (8 + HASH_SIZE + 8)
#define SIGS (2 * KEY_SIG_LEN)
#define SHORT_KEY 1024 /* longer ones are rare and may cost an allocation */

struct entry_text {
    uint8_t *ptr;
    size_t id_len; /* identifier at the front; room for TAIL and SIGS follows */
    uint8_t small[ENTRY_ID_HEAD + SHORT_KEY + TAIL + SIGS];
};

static enum err text_init(struct entry_text *t, const struct doc_entry *e,
                          const struct node_id *doc)
{
    t->id_len = ENTRY_ID_HEAD + e->key.len;
    t->ptr = t->small;
    if (e->key.len > SHORT_KEY)
        t->ptr = malloc(t->id_len + TAIL + SIGS);
    if (t->ptr == NULL)
        return ERR_NOMEM;
    memcpy(t->ptr, doc->b, NODE_ID_LEN);
    memcpy(t->ptr + NODE_ID_LEN, e->author.b, NODE_ID_LEN);
    if (e->key.len > 0)
        memcpy(t->ptr + ENTRY_ID_HEAD, e->key.ptr, e->key.len);
    return ERR_OK;
}

static void text_clear(struct entry_text *t)
{
    if (t->ptr != t->small)
        free(t->ptr);
}

static uint8_t *put_u64be(uint8_t *at, uint64_t v)
{
    for (int i = 0; i < 8; i++)
        at[i] = (uint8_t)(v >> (56 - 8 * i));
    return at + 8;
}

static uint8_t *put_hash(uint8_t *at, const struct hash *h)
{
    memcpy(at, h->b, HASH_SIZE);
    return at + HASH_SIZE;
}

/* What is signed; returns its length. */
static size_t text_signed(struct entry_text *t, const struct doc_entry *e)
{
    uint8_t *at = put_u64be(t->ptr + t->id_len, e->size);

    at = put_hash(at, &e->hash);
    at = put_u64be(at, e->timestamp);
    return (size_t)(at - t->ptr);
}

static void text_mark(struct entry_text *t, struct doc_entry *e)
{
    uint8_t *at = put_u64be(t->ptr + t->id_len, e->timestamp);

    at = put_hash(at, &e->hash);
    hash_bytes(t->ptr, (size_t)(at - t->ptr), &e->mark);
}

static bool is_well_formed(const struct doc_entry *e)
{
    return (e->size == 0) == hash_equal(&e->hash, &HASH_EMPTY);
}

enum err entry_sign(struct doc_entry *e, const struct key *doc,
                    const struct key *author)
{
    struct entry_text t;
    size_t len;

    if (!is_well_formed(e))
        return ERR_INVALID;
    if (e->key.len > DOC_KEY_MAX || e->timestamp > INT64_MAX)
        return ERR_RANGE;
    e->author = author->id;
    if (text_init(&t, e, &doc->id) != ERR_OK)
        return ERR_NOMEM;
    len = text_signed(&t, e);
    key_sign(doc, t.ptr, len, e->doc_sig);
    key_sign(author, t.ptr, len, e->author_sig);
    text_mark(&t, e);
    text_clear(&t);
    return ERR_OK;
}

const char *entry_fault_text(enum entry_fault f)
{
    static const char *const texts[ENTRY_FAULTS] = {
        [ENTRY_GOOD] = "",
        [ENTRY_FOREIGN] = "the entry belongs to another document",
        [ENTRY_FORGED] = "a signature is invalid",
        [ENTRY_FUTURE] = "the entry is dated in the future",
        [ENTRY_MALFORMED] = "the entry's size contradicts its hash",
        [ENTRY_LONG] = "the entry's key is too long",
        [ENTRY_DENIED] = "the peer may not write this document",
        [ENTRY_OBSOLETE] = "the entry describes a removed node",
        [ENTRY_UNBOUND] = "the entry's author is not bound to a member",
        [ENTRY_FORBIDDEN] = "a consumer may not write this entry",
        [ENTRY_EXCESS] = "a consumer has too many entries",
    };

    return texts[f];
}

/* ---- signatures that were checked before -------------------------------*/

#define PROOFS 16384 /* 512 KiB */

void entry_proofs_init(struct entry_proofs *p)
{
    pthread_mutex_init(&p->lock, NULL);
    p->at = calloc(PROOFS, sizeof *p->at);
}

void entry_proofs_clear(struct entry_proofs *p)
{
    free(p->at);
    pthread_mutex_destroy(&p->lock);
}

static struct hash *proof_place(const struct entry_proofs *p,
                                const struct hash *h)
{
    return &p->at[(h->b[0] | h->b[1] << 8) % PROOFS];
}

static bool is_proven(struct entry_proofs *p, const struct hash *h)
{
    bool found;

    pthread_mutex_lock(&p->lock);
    found = hash_equal(proof_place(p, h), h);
    pthread_mutex_unlock(&p->lock);
    return found;
}

static void note_proof(struct entry_proofs *p, const struct hash *h)
{
    pthread_mutex_lock(&p->lock);
    *proof_place(p, h) = *h;
    pthread_mutex_unlock(&p->lock);
}

/* The identifier in the text begins with both keys. */
static void hash_proof(struct entry_text *t, size_t len,
                       const struct doc_entry *e, struct hash *out)
{
    memcpy(t->ptr + len, e->doc_sig, KEY_SIG_LEN);
    memcpy(t->ptr + len + KEY_SIG_LEN, e->author_sig, KEY_SIG_LEN);
    hash_bytes(t->ptr, len + SIGS, out);
}

static bool is_signed(struct entry_text *t, const struct doc_entry *e,
                      const struct entry_rules *r)
{
    struct entry_proofs *p = r->proofs;
    size_t len = text_signed(t, e);
    bool has_cache = p != NULL && p->at != NULL;
    struct hash h;

    if (has_cache) {
        hash_proof(t, len, e, &h);
        if (is_proven(p, &h))
            return true;
    }
    if (key_verify(&r->doc, t->ptr, len, e->doc_sig) != ERR_OK ||
        key_verify(&e->author, t->ptr, len, e->author_sig) != ERR_OK)
        return false;
    if (has_cache)
        note_proof(p, &h);
    return true;
}

/* ---- checking ----------------------------------------------------------*/

static bool is_ahead(const struct doc_entry *e, const struct entry_rules *r)
{
    uint64_t last = r->now_us + r->max_drift_us;

    if (last < r->now_us || last > INT64_MAX)
        last = INT64_MAX;
    return e->timestamp > last;
}

enum err entry_check(struct doc_entry *e, const struct node_id *doc,
                     const struct entry_rules *rules, enum entry_fault *out)
{
    enum entry_fault f = ENTRY_GOOD;
    struct entry_text t;

    if (!node_id_equal(doc, &rules->doc)) {
        *out = ENTRY_FOREIGN;
        return ERR_OK;
    }
    if (text_init(&t, e, doc) != ERR_OK)
        return ERR_NOMEM;
    if (!is_signed(&t, e, rules))
        f = ENTRY_FORGED;
    else if (is_ahead(e, rules))
        f = ENTRY_FUTURE;
    else if (!is_well_formed(e))
        f = ENTRY_MALFORMED;
    else if (e->key.len > DOC_KEY_MAX)
        f = ENTRY_LONG;
    else
        text_mark(&t, e);
    text_clear(&t);
    *out = f;
    return ERR_OK;
}

/* The room was reserved. */
static void append(struct buf *b, const void *bytes, size_t len)
{
    if (len > 0)
        memcpy(b->ptr + b->len, bytes, len);
    b->len += len;
}

static void append_varint(struct buf *b, uint64_t v)
{
    for (; v >= 0x80; v >>= 7)
        b->ptr[b->len++] = (uint8_t)(v | 0x80);
    b->ptr[b->len++] = (uint8_t)v;
}

enum err entry_write(const struct doc_entry *e, const struct node_id *doc,
                     struct buf *out)
{
    enum err err = buf_reserve(out, ENTRY_WIRE_HEAD + e->key.len);

    if (err != ERR_OK)
        return err;
    append(out, e->author_sig, KEY_SIG_LEN);
    append(out, e->doc_sig, KEY_SIG_LEN);
    append_varint(out, ENTRY_ID_HEAD + e->key.len);
    append(out, doc->b, NODE_ID_LEN);
    append(out, e->author.b, NODE_ID_LEN);
    append(out, e->key.ptr, e->key.len);
    append_varint(out, e->size);
    append(out, e->hash.b, HASH_SIZE);
    append_varint(out, e->timestamp);
    return ERR_OK;
}

static enum err read_id(struct cursor *c, struct doc_entry *out,
                        struct node_id *doc)
{
    struct slice id;
    enum err e = postcard_bytes(c, ENTRY_ID_HEAD + DOC_KEY_MAX, &id);

    if (e != ERR_OK)
        return e;
    if (id.len < ENTRY_ID_HEAD)
        return ERR_PARSE;
    memcpy(doc->b, id.ptr, NODE_ID_LEN);
    memcpy(out->author.b, id.ptr + NODE_ID_LEN, NODE_ID_LEN);
    out->key = (struct slice){id.ptr + ENTRY_ID_HEAD, id.len - ENTRY_ID_HEAD};
    return ERR_OK;
}

enum err entry_read(struct cursor *c, struct doc_entry *out,
                    struct node_id *doc)
{
    enum err e = postcard_array(c, out->author_sig, KEY_SIG_LEN);

    if (e == ERR_OK)
        e = postcard_array(c, out->doc_sig, KEY_SIG_LEN);
    if (e == ERR_OK)
        e = read_id(c, out, doc);
    if (e == ERR_OK)
        e = postcard_varint(c, &out->size);
    if (e == ERR_OK)
        e = postcard_array(c, out->hash.b, HASH_SIZE);
    if (e == ERR_OK)
        e = postcard_varint(c, &out->timestamp);
    return e;
}
