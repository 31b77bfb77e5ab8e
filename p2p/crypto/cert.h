/* Self-signed TLS certificates for the HTTPS and relay listeners.
 *
 * Thread: any. */
#pragma once

#include <gnutls/x509.h>

#include "base/addr.h"
#include "base/err.h"

#define CERT_FINGERPRINT_SIZE 44

/* The names under which clients reach a machine. */
struct cert_names {
    /* The host name, which also gives LABEL.local for its first label. A name that is not
     * valid in DNS is omitted. */
    const char *host;
    const struct addr *addrs; /* the ports are ignored */
    size_t addrs_len;
};

/* Generate a P-256 key, which the caller frees with gnutls_x509_privkey_deinit().
 *   ERR_INTERNAL  GnuTLS failed */
ERR_RESULT enum err cert_generate_key(gnutls_x509_privkey_t *out);

/* Generate a certificate of `key` for the name "firn" that is valid for 20 years. No two
 * certificates have the same subject. Unless `names` is NULL, the certificate lists "firn"
 * and `names` as alternative names. The caller frees it with gnutls_x509_crt_deinit().
 *   ERR_INTERNAL  GnuTLS failed */
ERR_RESULT enum err cert_generate(const struct cert_names *names,
                                  gnutls_x509_privkey_t key,
                                  gnutls_x509_crt_t *out);

/* The SHA-256 of the public key of the first certificate in `pem`, in base64.
 *   ERR_INVALID  `pem` is not a certificate
 *   ERR_NOMEM    out of memory */
ERR_RESULT enum err cert_fingerprint(const char *pem,
                                     char out[static CERT_FINGERPRINT_SIZE]);
