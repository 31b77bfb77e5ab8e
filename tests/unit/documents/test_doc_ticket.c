#include "documents/ticket.h"

#include "base/base64.h"
#include "crypto/node_addr.h"
#include "vectors.h"

static struct doc_ticket parse(const char *text)
{
    struct errmsg em = {0};
    struct doc_ticket t;

    if (doc_ticket_parse(text, &t, &em) != ERR_OK)
        test_fail(__FILE__, __LINE__, "%s", em.text);
    return t;
}

TEST(doc_ticket, those_of_a_stock_node_are_read_and_written_letter_for_letter)
{
    char again[DOC_TICKET_TEXT_SIZE];
    json_t *j = vec_load("tickets.json"), *keys = vec_load("keys.json"), *one;
    struct node_id doc;
    size_t i;

    vec_array(json_object_get(json_object_get(keys, "keys"), "namespace"), "id",
              doc.b, NODE_ID_LEN);
    json_array_foreach(json_object_get(j, "tickets"), i, one)
    {
        struct doc_ticket t = parse(vec_text(one, "text"));

        CHECK(node_id_equal(&t.doc, &doc));
        CHECK(t.can_write == (strncmp(vec_text(one, "name"), "write", 5) == 0));
        CHECK_EQ_U64(t.len, 1);
        doc_ticket_format(&t, again);
        CHECK_STR(again, vec_text(one, "text"));
    }
    CHECK_EQ_U64(i, 4);
    json_decref(keys);
    json_decref(j);
}

/* A ticket as iroh 0.94 and later write it. */
static void newer_text(const struct doc_ticket *t, char *out)
{
    struct buf b = {.max = SIZE_MAX};

    CHECK_OK(buf_add(&b, "\0\1", 2));
    CHECK_OK(buf_add(&b, t->doc.b, NODE_ID_LEN));
    CHECK_OK(buf_add_varint(&b, t->len));
    for (size_t i = 0; i < t->len; i++) {
        CHECK_OK(buf_add(&b, t->nodes[i].id.b, NODE_ID_LEN));
        CHECK_OK(node_addr_put_hints(&b, NODE_ADDR_1_X, &t->nodes[i]));
    }
    memcpy(out, "doc", 3);
    base32_encode(BASE32_RFC4648, b.ptr, b.len, out + 3);
    buf_clear(&b);
}

TEST(doc_ticket, the_newer_layout_is_read_and_written_as_well)
{
    char text[DOC_TICKET_TEXT_SIZE], again[DOC_TICKET_TEXT_SIZE];
    json_t *j = vec_load("tickets.json");
    json_t *all = json_object_get(j, "tickets"), *one;
    size_t i;

    json_array_foreach(all, i, one)
    {
        struct doc_ticket t = parse(vec_text(one, "text")), back;

        newer_text(&t, text);
        back = parse(text);
        CHECK(node_id_equal(&back.doc, &t.doc));
        CHECK(!back.can_write);
        CHECK_EQ_U64(back.len, 1);
        CHECK_EQ_U64(back.nodes[0].len, t.nodes[0].len);
        CHECK_STR(back.nodes[0].relay, t.nodes[0].relay);
        /* One without addresses is the same in both. */
        CHECK(back.layout == NODE_ADDR_1_X || t.nodes[0].len == 0);
        back.layout = NODE_ADDR_1_X;
        doc_ticket_format(&back, again);
        CHECK_STR(again, text);
    }
    json_decref(j);
}

static void fill(struct doc_ticket *t, size_t nodes)
{
    struct key key;

    *t = (struct doc_ticket){.can_write = true, .len = nodes};
    memset(t->seed, 7, sizeof t->seed);
    for (size_t i = 0; i < nodes; i++) {
        uint8_t seed[KEY_SEED_LEN] = {(uint8_t)i};
        struct addr a = {0};

        key_from_seed(seed, &key);
        node_addr_init(&t->nodes[i], &key.id);
        memset(t->nodes[i].relay, 'r', NODE_ADDR_RELAY_SIZE - 1);
        for (uint8_t k = 0; k < NODE_ADDR_MAX; k++) {
            a.in6.sin6_family = AF_INET6;
            a.in6.sin6_port = htons(60000);
            memset(&a.in6.sin6_addr, k + 1, 16);
            CHECK_OK(node_addr_add(&t->nodes[i], &a));
        }
    }
}

TEST(doc_ticket, the_largest_fits_and_comes_back)
{
    char text[DOC_TICKET_TEXT_SIZE];
    struct doc_ticket t, back;

    fill(&t, DOC_TICKET_NODES);
    doc_ticket_format(&t, text);
    back = parse(text);
    CHECK_EQ_U64(back.len, DOC_TICKET_NODES);
    CHECK_MEM(back.seed, KEY_SEED_LEN, t.seed, KEY_SEED_LEN);
    CHECK_EQ_U64(back.nodes[7].len, NODE_ADDR_MAX);
    doc_ticket_wipe(&back);
    CHECK(back.seed[0] == 0);
}

static void check_refused(const char *text, enum err want, const char *says)
{
    struct errmsg em = {0};
    struct doc_ticket t;

    CHECK_ERR(doc_ticket_parse(text, &t, &em), want);
    if (strstr(em.text, says) == NULL)
        test_fail(__FILE__, __LINE__, "\"%s\" does not say \"%s\"", em.text,
                  says);
}

TEST(doc_ticket, what_is_none_is_refused_with_a_reason)
{
    char text[DOC_TICKET_TEXT_SIZE], long_text[DOC_TICKET_PARSE_MAX + 2];
    struct doc_ticket t;

    fill(&t, 1);
    doc_ticket_format(&t, text);
    check_refused("blobaaaa", ERR_PARSE, "must begin with");
    check_refused("doc", ERR_PARSE, "truncated");
    check_refused("doc0000", ERR_PARSE, "invalid character");
    check_refused("docaebq", ERR_UNSUPPORTED, "newer");
    text[strlen(text) - 8] = '\0';
    check_refused(text, ERR_PARSE, "nodes");
    memset(long_text, 'a', sizeof long_text);
    long_text[sizeof long_text - 1] = '\0';
    check_refused(long_text, ERR_TOO_LARGE, "longer");
}

TEST(doc_ticket, a_copy_in_capitals_and_with_line_breaks_is_read)
{
    char text[DOC_TICKET_TEXT_SIZE], copy[2 * DOC_TICKET_TEXT_SIZE];
    struct doc_ticket t, back;
    size_t len = 0;

    fill(&t, 2);
    doc_ticket_format(&t, text);
    for (const char *p = text; *p != '\0'; p++) {
        copy[len++] = (char)(*p >= 'a' ? *p - 'a' + 'A' : *p);
        if ((p - text) % 64 == 63)
            copy[len++] = '\n';
    }
    copy[len] = '\0';
    back = parse(copy);
    CHECK_EQ_U64(back.len, 2);
    CHECK_MEM(back.seed, KEY_SEED_LEN, t.seed, KEY_SEED_LEN);
}
