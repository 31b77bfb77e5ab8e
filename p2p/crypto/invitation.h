/* Invitations and founder secrets as strings. docs/internals/protocol.md, "Clusters", specifies both.
 *
 * An invitation ("code") names the founder by its public key and contains the seed of a key that
 * members accept. A founder secret contains the founder's private key and the invitations that
 * the founder announces when it creates the cluster. Neither contains the cluster secret.
 *
 * Both structs are secret; the owner wipes them.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/key.h"

#define JOIN_SEED_LEN 16
#define JOIN_ADDRS 3
#define CLUSTER_NAME_MAX 63

/* These sizes include the NUL. */
#define JOIN_CODE_SIZE 512
#define JOIN_RELAY_SIZE 128
#define JOIN_HOST_SIZE 100
#define FOUNDER_SECRET_SIZE 512

struct join_host {
    char name[JOIN_HOST_SIZE]; /* accepted by join_host_is_valid() */
    uint16_t port;
};

struct join_code {
    struct node_id founder; /* the node that created the cluster */
    uint8_t seed[JOIN_SEED_LEN];
    struct addr addrs[JOIN_ADDRS]; /* addresses of members */
    size_t addrs_len;
    struct join_host hosts[JOIN_ADDRS]; /* host names of members */
    size_t hosts_len;
    /* The URL of the iroh relay of the member `inviter`, in printable ASCII; "": none. */
    char relay[JOIN_RELAY_SIZE];
    struct node_id inviter;
};

/* True for a non-empty string of letters, digits, '-', '_' and '.' that fits a join_host. */
bool join_host_is_valid(const char *name, size_t len);

/* Returns false if the host names make the code too long; `out` is then incomplete. */
bool join_code_format(const struct join_code *c,
                      char out[static JOIN_CODE_SIZE]);
/* Parse a code, ignoring case and any white space added by pasting. The complete output of
 * `firn cluster invite` is accepted too. Returns ERR_PARSE if the code is malformed;
 * `em` never quotes `text`. */
ERR_RESULT enum err join_code_parse(const char *text, struct join_code *out,
                                    struct errmsg *em);
/* Derive the code's key pair. The public key is the code's id. */
void join_code_key(const struct join_code *c, struct key *out);

struct founder_secret {
    uint8_t key_seed[KEY_SEED_LEN]; /* of the node `code.founder` */
    struct join_code code;          /* admits permanent members */
    bool has_ephemeral;
    bool has_consumer, consumer_replaces;
    uint8_t ephemeral_seed[JOIN_SEED_LEN], consumer_seed[JOIN_SEED_LEN];
    uint64_t expires_ms; /* of all invitations; wall clock */
    char name[CLUSTER_NAME_MAX + 1];
};

/* Fill in the random keys and `code.founder`. The caller sets the other fields. */
void founder_secret_generate(struct founder_secret *f);
/* The invitation for ephemeral members. */
void founder_secret_ephemeral_code(const struct founder_secret *f,
                                   struct join_code *out);
/* The invitation for consumers. */
void founder_secret_consumer_code(const struct founder_secret *f,
                                  struct join_code *out);
/* These behave like their counterparts for a code. */
bool founder_secret_format(const struct founder_secret *f,
                           char out[static FOUNDER_SECRET_SIZE]);
ERR_RESULT enum err founder_secret_parse(const char *text,
                                         struct founder_secret *out,
                                         struct errmsg *em);
