/* Self-signed TLS certificates for the HTTPS and relay listeners.
 *
 * Thread: any. */
#pragma once

#include <gnutls/x509.h>

#include "base/err.h"

#define CERT_FINGERPRINT_SIZE 44

/* Generate a P-256 key and a certificate for the name "firn" that is valid for 20
 * years. Unless `host` is NULL, the certificate lists "firn" and `host` as DNS
 * names. The caller frees both results with GnuTLS's deinit functions.
 *   ERR_INTERNAL  GnuTLS failed */
ERR_RESULT enum err cert_generate(const char *host, gnutls_x509_crt_t *crt_out,
                                  gnutls_x509_privkey_t *key_out);

/* The SHA-256 of the public key of the first certificate in `pem`, in base64.
 *   ERR_INVALID  `pem` is not a certificate
 *   ERR_NOMEM    out of memory */
ERR_RESULT enum err cert_fingerprint(const char *pem,
                                     char out[static CERT_FINGERPRINT_SIZE]);
