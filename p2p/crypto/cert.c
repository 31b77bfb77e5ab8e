#include "crypto/cert.h"

#include <string.h>
#include <time.h>

#include "base/base64.h"
#include "base/rng.h"

#define YEARS 20

static int fill_cert(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key,
                     const char *host)
{
    uint8_t serial[16];
    time_t now = time(NULL);
    int rc = gnutls_x509_crt_set_version(crt, 3);

    rng_bytes(serial, sizeof serial);
    serial[0] &= 0x7f; /* positive */
    if (rc == 0)
        rc = gnutls_x509_crt_set_serial(crt, serial, sizeof serial);
    /* Valid from 1970, in case the clock is wrong now. */
    if (rc == 0)
        rc = gnutls_x509_crt_set_activation_time(crt, 0);
    if (rc == 0)
        rc = gnutls_x509_crt_set_expiration_time(
            crt, now + (time_t)YEARS * 365 * 24 * 3600);
    if (rc == 0)
        rc = gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0,
                                           "firn", 4);
    if (rc == 0 && host != NULL)
        rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME,
                                                  "firn", 4, GNUTLS_FSAN_SET);
    if (rc == 0 && host != NULL)
        rc = gnutls_x509_crt_set_subject_alt_name(crt, GNUTLS_SAN_DNSNAME, host,
                                                  (unsigned)strlen(host),
                                                  GNUTLS_FSAN_APPEND);
    if (rc == 0)
        rc = gnutls_x509_crt_set_key(crt, key);
    return rc == 0 ? gnutls_x509_crt_sign2(crt, crt, key, GNUTLS_DIG_SHA256, 0)
                   : rc;
}

enum err cert_generate(const char *host, gnutls_x509_crt_t *crt_out,
                       gnutls_x509_privkey_t *key_out)
{
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t crt = NULL;
    int rc = gnutls_x509_privkey_init(&key);

    if (rc == 0)
        rc = gnutls_x509_privkey_generate(
            key, GNUTLS_PK_ECDSA,
            GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    if (rc == 0)
        rc = gnutls_x509_crt_init(&crt);
    if (rc == 0)
        rc = fill_cert(crt, key, host);
    if (rc != 0) {
        gnutls_x509_crt_deinit(crt);
        gnutls_x509_privkey_deinit(key);
        return ERR_INTERNAL;
    }
    *crt_out = crt;
    *key_out = key;
    return ERR_OK;
}

enum err cert_fingerprint(const char *pem,
                          char out[static CERT_FINGERPRINT_SIZE])
{
    gnutls_datum_t cert = {(unsigned char *)pem, (unsigned)strlen(pem)};
    gnutls_x509_crt_t crt;
    uint8_t id[32];
    size_t len = sizeof id;
    int rc;

    if (gnutls_x509_crt_init(&crt) != 0)
        return ERR_NOMEM;
    rc = gnutls_x509_crt_import(crt, &cert, GNUTLS_X509_FMT_PEM);
    if (rc == 0)
        rc = gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA256, id, &len);
    gnutls_x509_crt_deinit(crt);
    if (rc != 0)
        return ERR_INVALID;
    base64_format(id, sizeof id, out);
    return ERR_OK;
}
