/* Verifies many Ed25519 signatures of few keys, such as those of a document.
 *
 * A key gets a table of its multiples after VERIFIER_WARM_UP valid signatures. With it
 * a check takes little more than a third of the time, and has the same result as
 * key_verify() for every input. The VERIFIER_KEYS keys that were used last are
 * remembered; their tables take at most 3 MiB. A failed allocation only slows checks.
 *
 * Thread: any, several at once. */
#pragma once

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/key.h"

#define VERIFIER_KEYS 7
/* A table costs as much as six checks, so short-lived keys add at most a fifth. */
#define VERIFIER_WARM_UP 32

struct multiples;

struct verifier_key {
    struct node_id id;
    struct multiples *table; /* NULL: none, or not yet */
    uint64_t right;          /* number of valid signatures */
    uint64_t last_check;     /* verifier.checks at its last use */
    unsigned users; /* checks under way; the key is not replaced meanwhile */
};

struct verifier {
    pthread_mutex_t lock;   /* guards all fields; tables are constant */
    struct multiples *base; /* of the base point; made with the first table */
    struct verifier_key keys[VERIFIER_KEYS];
    uint64_t checks;
    uint64_t checks_by_table;
};

void verifier_init(struct verifier *v);
void verifier_clear(struct verifier *v);

/* ERR_AUTH: the signature is not by `id` over these bytes. */
ERR_RESULT enum err verifier_check(struct verifier *v, const struct node_id *id,
                                   const void *msg, size_t len,
                                   const uint8_t sig[static KEY_SIG_LEN]);
