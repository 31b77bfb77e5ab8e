#include "vectors.h"

#include "documents/document_wire.h"

static struct key key_of(const json_t *o, const char *name)
{
    uint8_t seed[KEY_SEED_LEN];
    struct key key;

    vec_array(o, name, seed, sizeof seed);
    key_from_seed(seed, &key);
    return key;
}

/* The entry as it is described in words. */
static struct doc_entry described(const json_t *o, struct buf *key)
{
    struct doc_entry e = {0};

    *key = vec_bytes(o, "key_hex");
    e.key = (struct slice){key->ptr, key->len};
    e.size = strtoull(vec_text(o, "len"), NULL, 10);
    e.timestamp = strtoull(vec_text(o, "timestamp_us"), NULL, 10);
    vec_array(o, "hash", e.hash.b, HASH_SIZE);
    return e;
}

static void check_wire(const struct doc_entry *e, const struct node_id *doc,
                       const json_t *o)
{
    struct buf want = vec_bytes(o, "signed_entry"), got = {.max = SIZE_MAX};

    CHECK_OK(entry_write(e, doc, &got));
    CHECK_MEM(got.ptr, got.len, want.ptr, want.len);
    buf_clear(&got);
    buf_clear(&want);
}

TEST(entry, a_fixed_entry_is_signed_and_written_byte_for_byte)
{
    json_t *j = vec_load("fixed-entry.json");
    struct key doc = key_of(j, "namespace_seed");
    struct key author = key_of(j, "author_seed");
    struct buf key;
    struct doc_entry e = described(json_object_get(j, "entry"), &key);

    CHECK_OK(entry_sign(&e, &doc, &author));
    check_wire(&e, &doc.id, json_object_get(j, "entry"));
    buf_clear(&key);
    json_decref(j);
}

TEST(entry, those_of_a_stock_node_are_read_found_good_and_written_alike)
{
    json_t *j = vec_load("entries.json"), *one;
    size_t i;

    json_array_foreach(json_object_get(j, "entries"), i, one)
    {
        struct buf wire = vec_bytes(one, "signed_entry");
        struct hash mark;
        struct doc_entry e;
        struct node_id doc = vec_entry(&wire, &e);

        CHECK_EQ_U64(vec_check(&e, &doc), ENTRY_GOOD);
        vec_array(one, "entry_fingerprint", mark.b, HASH_SIZE);
        CHECK(hash_equal(&e.mark, &mark));
        check_wire(&e, &doc, one);
        buf_clear(&wire);
    }
    CHECK_EQ_U64(i, 7);
    json_decref(j);
}

/* ---- faults ---------------------------------------------------------------*/

struct made {
    struct key doc, author;
    struct doc_entry e;
    struct entry_rules rules;
};

static struct made make(void)
{
    static const uint8_t seeds[2][KEY_SEED_LEN] = {{1}, {2}};
    struct made m = {0};

    key_from_seed(seeds[0], &m.doc);
    key_from_seed(seeds[1], &m.author);
    m.e.key = (struct slice){(const uint8_t *)"key", 3};
    m.e.size = 4;
    m.e.timestamp = 1000;
    hash_bytes("text", 4, &m.e.hash);
    m.rules = (struct entry_rules){
        .doc = m.doc.id, .now_us = 900, .max_drift_us = 100};
    CHECK_OK(entry_sign(&m.e, &m.doc, &m.author));
    return m;
}

static enum entry_fault check(struct made *m)
{
    enum entry_fault f;

    CHECK_OK(entry_check(&m->e, &m->doc.id, &m->rules, &f));
    return f;
}

TEST(entry, whatever_is_signed_cannot_be_changed)
{
    struct made m = make();

    CHECK_EQ_U64(check(&m), ENTRY_GOOD);
    m.e.size++;
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
    m = make();
    m.e.timestamp--;
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
    m = make();
    m.e.hash.b[31] ^= 1;
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
    m = make();
    m.e.key.len--;
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
    m = make();
    m.e.author = m.doc.id;
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
}

TEST(entry, a_proof_is_for_one_entry_with_its_signatures)
{
    struct made m = make(), other;
    struct entry_proofs proofs;

    entry_proofs_init(&proofs);
    m.rules.proofs = &proofs;
    for (int i = 0; i < 2; i++)
        CHECK_EQ_U64(check(&m), ENTRY_GOOD);
    other = m;
    other.e.timestamp--;
    CHECK_EQ_U64(check(&other), ENTRY_FORGED);
    other = m;
    other.e.doc_sig[0] ^= 1;
    CHECK_EQ_U64(check(&other), ENTRY_FORGED);
    CHECK_EQ_U64(check(&other), ENTRY_FORGED);
    other = m;
    other.e.author_sig[63] ^= 1;
    CHECK_EQ_U64(check(&other), ENTRY_FORGED);
    other = m;
    other.e.author = m.doc.id;
    CHECK_EQ_U64(check(&other), ENTRY_FORGED);
    CHECK_EQ_U64(check(&m), ENTRY_GOOD);
    m.rules.now_us = 800;
    CHECK_EQ_U64(check(&m), ENTRY_FUTURE);
    entry_proofs_clear(&proofs);
}

TEST(entry, both_must_have_signed_and_each_in_its_place)
{
    struct made m = make();
    uint8_t sig[KEY_SIG_LEN];

    memcpy(sig, m.e.author_sig, sizeof sig);
    memcpy(m.e.author_sig, m.e.doc_sig, sizeof sig);
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
    memcpy(m.e.doc_sig, sig, sizeof sig);
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
}

TEST(entry, a_forged_one_is_found_after_many_right_ones)
{
    struct made m = make();
    struct entry_proofs proofs;

    entry_proofs_init(&proofs);
    m.rules.proofs = &proofs;
    for (size_t i = 0; i < 32; i++) {
        m.e.timestamp--;
        CHECK_OK(entry_sign(&m.e, &m.doc, &m.author));
        CHECK_EQ_U64(check(&m), ENTRY_GOOD);
    }
    for (size_t i = 0; i < 2 * KEY_SIG_LEN; i++) {
        uint8_t *sig = i % 2 == 0 ? m.e.doc_sig : m.e.author_sig;

        sig[i / 2] ^= 1;
        CHECK_EQ_U64(check(&m), ENTRY_FORGED);
        sig[i / 2] ^= 1;
    }
    entry_proofs_clear(&proofs);
}

TEST(entry, what_is_of_another_document_or_too_far_ahead_is_refused)
{
    struct made m = make();
    enum entry_fault f;

    CHECK_OK(entry_check(&m.e, &m.author.id, &m.rules, &f));
    CHECK_EQ_U64(f, ENTRY_FOREIGN);
    m.rules.now_us--;
    CHECK_EQ_U64(check(&m), ENTRY_FUTURE);
    m.rules.now_us = UINT64_MAX;
    CHECK_EQ_U64(check(&m), ENTRY_GOOD);
}

/* Signed as iroh would sign it, which does not look. */
TEST(entry, a_tombstone_has_no_size_and_nothing_else_has_none)
{
    struct made m = make();

    m.e.size = 0;
    CHECK_ERR(entry_sign(&m.e, &m.doc, &m.author), ERR_INVALID);
    m.e.hash = HASH_EMPTY;
    CHECK_OK(entry_sign(&m.e, &m.doc, &m.author));
    CHECK_EQ_U64(check(&m), ENTRY_GOOD);
    m.e.size = 1;
    CHECK_ERR(entry_sign(&m.e, &m.doc, &m.author), ERR_INVALID);
    CHECK_EQ_U64(check(&m), ENTRY_FORGED);
}

TEST(entry, a_key_may_have_any_length_up_to_the_ceiling)
{
    static const size_t lens[] = {0, 1, 1024, 1025, DOC_KEY_MAX};
    struct buf wire = {.max = SIZE_MAX};
    uint8_t *key = calloc(1, DOC_KEY_MAX + 1);
    struct made m = make();
    struct doc_entry back;

    for (size_t i = 0; i < sizeof lens / sizeof lens[0]; i++) {
        m.e.key = (struct slice){key, lens[i]};
        CHECK_OK(entry_sign(&m.e, &m.doc, &m.author));
        wire.len = 0;
        CHECK_OK(entry_write(&m.e, &m.doc.id, &wire));
        vec_entry(&wire, &back);
        CHECK_EQ_U64(back.key.len, lens[i]);
        CHECK_EQ_U64(vec_check(&back, &m.doc.id), ENTRY_GOOD);
        CHECK(hash_equal(&back.mark, &m.e.mark));
    }
    m.e.key.len++;
    CHECK_ERR(entry_sign(&m.e, &m.doc, &m.author), ERR_RANGE);
    buf_clear(&wire);
    free(key);
}

TEST(entry, what_is_cut_short_is_told_from_what_is_wrong)
{
    struct made m = make();
    struct buf wire = {.max = SIZE_MAX};
    struct doc_entry back;
    struct node_id doc;
    struct cursor c;

    CHECK_OK(entry_write(&m.e, &m.doc.id, &wire));
    for (size_t len = 0; len < wire.len; len++) {
        cursor_init(&c, wire.ptr, len);
        CHECK_ERR(entry_read(&c, &back, &doc), ERR_TRUNCATED);
    }
    wire.ptr[2 * KEY_SIG_LEN] = ENTRY_ID_HEAD - 1;
    cursor_init(&c, wire.ptr, wire.len);
    CHECK_ERR(entry_read(&c, &back, &doc), ERR_PARSE);
    memset(wire.ptr + 2 * KEY_SIG_LEN, 0xff, 3);
    wire.ptr[2 * KEY_SIG_LEN + 3] = 1;
    cursor_init(&c, wire.ptr, wire.len);
    CHECK_ERR(entry_read(&c, &back, &doc), ERR_TOO_LARGE);
    buf_clear(&wire);
}

TEST(entry, a_number_of_more_than_64_bits_is_never_right)
{
    static const uint8_t bytes[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                                    0xff, 0xff, 0xff, 0x02, 0};
    struct cursor c;
    uint64_t v;

    for (size_t len = 0; len < 10; len++) {
        cursor_init(&c, bytes, len);
        CHECK_ERR(postcard_varint(&c, &v), ERR_TRUNCATED);
    }
    cursor_init(&c, bytes, sizeof bytes);
    CHECK_ERR(postcard_varint(&c, &v), ERR_PARSE);
}
