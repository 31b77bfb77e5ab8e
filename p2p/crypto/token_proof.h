/* How a node proves that it knows a cluster token, before a client sends that token.
 *
 * Both sides know the token's hash. The client sends the id, which reveals nothing about that hash.
 * The proof covers the fingerprint of the node's TLS key, so it is useless to a node with another key.
 *
 * Thread: any; no state. */
#pragma once

#include "crypto/hash.h"

#define CLUSTER_TOKEN_PREFIX "firn_cluster_"

/* `token` is the hash of the complete token. */
void token_proof_id(const struct hash *token, struct hash *out);

/* `fingerprint` is "" for a connection without TLS. */
void token_proof_make(const struct hash *token, const char *fingerprint,
                      struct hash *out);
