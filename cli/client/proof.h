/* The client's side of crypto/token_proof.h: the request for a proof, and the check of its response.
 *
 * Thread: any; no state. */
#pragma once

#include "cli/client/http.h"

#define PROOF_PATH_SIZE 128

enum proof_result {
    PROOF_NONE, /* the node does not know the token */
    PROOF_DIRECT, /* the proof covers the key of the connection, or the connection has no TLS */
    PROOF_KEYLESS, /* a proxy has ended TLS, and has used the member's loopback address */
    PROOF_RELAYED /* a proxy has ended TLS, and has used the member's TLS port */
};

/* The path of the GET request. It does not reveal `token`. */
void proof_path(const char *token, char out[static PROOF_PATH_SIZE]);

/* `cert` is the certificate of the connection that has delivered `reply`, in PEM; NULL: no TLS.
 * `out` is valid unless the result is PROOF_NONE. The caller decides whether to trust a proxy. */
enum proof_result proof_check(const char *token, const struct http_reply *reply,
                              const char *cert, struct http_member *out);
