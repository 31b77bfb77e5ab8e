#include "documents/link.h"

#include <stdlib.h>
#include <string.h>

#include "base/hex.h"

#define TARGET_AT (sizeof LINK_PREFIX - 1)
/* The signed part of the key is shorter than the signed part of any entry. */
#define SIGNATURE_AT (TARGET_AT + 2 * NODE_ID_LEN)
#define CANDIDATES_MAX 4 /* keys of one author that are examined */
#define VERIFY_COST 25   /* in lookups */
#define CACHED_MAX 4096  /* authors */

struct link_target {
    bool exists;
    struct node_id id;
    size_t candidates;
};

void link_format_key(const struct key *from, const struct node_id *to,
                     char out[static LINK_KEY_LEN + 1])
{
    uint8_t signature[KEY_SIG_LEN];

    memcpy(out, LINK_PREFIX, sizeof LINK_PREFIX);
    node_id_hex(to, out + TARGET_AT);
    key_sign(from, out, SIGNATURE_AT, signature);
    hex_format(signature, sizeof signature, out + SIGNATURE_AT);
}

bool entry_is_link(const struct doc_entry *e)
{
    return e->size == 0 && e->key.len == LINK_KEY_LEN &&
           slice_has_prefix(e->key, slice_of_string(LINK_PREFIX));
}

/* ERR_LIMIT ends the search. */
static enum err verify_candidate(const struct doc_entry *e, void *arg)
{
    struct link_target *t = arg;
    const char *key = (const char *)e->key.ptr;
    uint8_t signature[KEY_SIG_LEN];

    t->exists =
        entry_is_link(e) &&
        hex_parse(key + TARGET_AT, 2 * NODE_ID_LEN, t->id.b) == ERR_OK &&
        hex_parse(key + SIGNATURE_AT, 2 * KEY_SIG_LEN, signature) == ERR_OK &&
        key_verify(&e->author, e->key.ptr, SIGNATURE_AT, signature) == ERR_OK;
    return ++t->candidates == CANDIDATES_MAX || t->exists ? ERR_LIMIT : ERR_OK;
}

void link_reader_init(struct link_reader *r, int64_t doc)
{
    *r = (struct link_reader){.doc = doc};
    map_init(&r->successors, sizeof(struct node_id), CACHED_MAX);
}

void link_reader_clear(struct link_reader *r)
{
    struct link_target *t;

    for (size_t it = 0; (t = map_next(&r->successors, &it, NULL)) != NULL;)
        free(t);
    map_clear(&r->successors);
}

static enum err load_link(struct db *db, struct link_reader *r,
                          const struct node_id *author,
                          struct link_target **out)
{
    struct link_target *t = calloc(1, sizeof *t);
    enum err e;

    if (t == NULL)
        return ERR_NOMEM;
    if (r->successors.len == CACHED_MAX)
        link_reader_clear(r);
    e = doc_below(db, r->doc, author, slice_of_string(LINK_PREFIX),
                  verify_candidate, t);
    r->cost += 1 + t->candidates * VERIFY_COST;
    if (e == ERR_OK || e == ERR_LIMIT)
        e = map_set(&r->successors, author, t);
    if (e == ERR_OK)
        *out = t;
    else
        free(t);
    return e;
}

/* Replace `author` by the one that it names. ERR_NOT_FOUND: it has no link. */
static enum err follow_link(struct db *db, struct link_reader *r,
                            struct node_id *author)
{
    struct link_target *t = map_get(&r->successors, author);
    enum err e = t == NULL ? load_link(db, r, author, &t) : ERR_OK;

    if (e != ERR_OK)
        return e;
    *author = t->id;
    return t->exists ? ERR_OK : ERR_NOT_FOUND;
}

enum err link_list(struct db *db, struct link_reader *r,
                   const struct node_id *author, struct author_list *out)
{
    struct node_id next = *author;
    enum err e = ERR_OK;

    for (size_t i = 0; i < LINKS_FOLLOWED && e == ERR_OK; i++) {
        e = follow_link(db, r, &next);
        if (e == ERR_OK)
            e = author_list_add(out, &next);
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

static enum err copy_date(const struct doc_entry *e, void *arg)
{
    *(uint64_t *)arg = e->timestamp;
    return ERR_OK;
}

enum err link_is_replaced(struct db *db, struct link_reader *r,
                          const struct doc_entry *e, bool *out)
{
    struct node_id next = e->author;

    *out = false;
    r->cost++;
    for (size_t i = 0; i < LINKS_FOLLOWED && e->size > 0 && !*out; i++) {
        enum err err = follow_link(db, r, &next);
        uint64_t date = 0;

        if (err != ERR_OK)
            return err == ERR_NOT_FOUND ? ERR_OK : err;
        r->cost++;
        err = doc_newest(db, r->doc, e->key, &next, copy_date, &date);
        if (err != ERR_OK && err != ERR_NOT_FOUND)
            return err;
        *out = date > e->timestamp;
    }
    return ERR_OK;
}
