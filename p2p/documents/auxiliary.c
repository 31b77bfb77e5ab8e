#include "documents/auxiliary.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "crypto/cluster.h"
#include "store/doc.h"

void auxiliary_derive(const struct key *author, size_t rank, struct key *out)
{
    char secret[HASH_TEXT_SIZE], name[24];
    struct hash seed;

    assert(rank <= AUXILIARY_MAX);
    if (rank == 0) {
        *out = *author;
        return;
    }
    memcpy(seed.b, author->secret, KEY_SEED_LEN);
    hash_format(&seed, secret);
    snprintf(name, sizeof name, "%zu", rank);
    cluster_key(secret, "auxiliary author", name, &seed);
    key_from_seed(seed.b, out);
    explicit_bzero(&seed, sizeof seed);
    explicit_bzero(secret, sizeof secret);
}

struct node_id auxiliary_id(const struct key *author, size_t rank)
{
    struct node_id id;
    struct key key;

    auxiliary_derive(author, rank, &key);
    id = key.id;
    key_wipe(&key);
    return id;
}

enum err author_list_add(struct author_list *l, const struct node_id *id)
{
    enum err e = ARRAY_GROW(l->at, l->len, l->cap);

    if (e == ERR_OK)
        l->at[l->len++] = *id;
    return e;
}

enum err auxiliary_list(struct db *db, int64_t doc, const struct key *author,
                        struct author_list *out)
{
    enum err e = ERR_OK;

    for (size_t rank = 1; rank <= AUXILIARY_MAX && e == ERR_OK; rank++) {
        struct node_id id = auxiliary_id(author, rank);
        uint64_t newest;

        e = doc_head(db, doc, &id, &newest);
        if (e == ERR_OK)
            e = author_list_add(out, &id);
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}
