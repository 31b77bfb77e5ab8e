#include "cli/client/proof.h"

#include <stdio.h>
#include <string.h>

#include "cli/client/api.h"
#include "cli/util/opts.h"
#include "crypto/cert.h"
#include "crypto/token_proof.h"

void proof_path(const char *token, char out[static PROOF_PATH_SIZE])
{
    char text[HASH_TEXT_SIZE];
    struct hash secret, id;

    hash_bytes(token, strlen(token), &secret);
    token_proof_id(&secret, &id);
    hash_format(&id, text);
    snprintf(out, PROOF_PATH_SIZE, "/api/v1/session?token_id=%s", text);
}

static bool is_valid_proof(const char *token, const json_t *proof)
{
    struct hash secret, given, expected;

    hash_bytes(token, strlen(token), &secret);
    token_proof_make(&secret, api_str(proof, "fingerprint"), &expected);
    return hash_parse(api_str(proof, "proof"), &given) == ERR_OK &&
           hash_equal_secret(&given, &expected);
}

enum proof_result proof_check(const char *token, const struct http_reply *reply,
                              const char *cert, struct http_member *out)
{
    json_auto_t *session = NULL;
    const json_t *proof = api_parse(reply, &session, NULL) == ERR_OK
                              ? json_object_get(session, "token_proof")
                              : NULL;
    const char *covered = api_str(proof, "fingerprint");
    const char *node = api_str(proof, "node");
    char actual[CERT_FINGERPRINT_SIZE];

    if (!is_valid_proof(token, proof) || !text_is_hash(node))
        return PROOF_NONE;
    *out = (struct http_member){0};
    snprintf(out->id, sizeof out->id, "%s", node);
    if (cert == NULL)
        return PROOF_DIRECT;
    if (cert_fingerprint(cert, actual) != ERR_OK ||
        login_pin(actual, out->pin) != ERR_OK)
        return PROOF_NONE;
    return strcmp(actual, covered) == 0 ? PROOF_DIRECT
           : *covered == '\0'           ? PROOF_KEYLESS
                                        : PROOF_RELAYED;
}
