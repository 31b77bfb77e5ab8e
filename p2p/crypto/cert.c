#include "crypto/cert.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/base64.h"
#include "base/hex.h"
#include "base/rng.h"

#define YEARS 20
#define SERIAL_LEN 16
#define OID_SERIAL_NUMBER "2.5.4.5"
#define LABEL_MAX 63
#define LABEL_CHARS                                                            \
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

static bool is_dns_name(const char *name)
{
    for (;;) {
        size_t len = strspn(name, LABEL_CHARS);

        if (len == 0 || len > LABEL_MAX)
            return false;
        if (name[len] != '.')
            return name[len] == '\0';
        name += len + 1;
    }
}

/* Linux accepts any bytes as a host name, but GnuTLS and clients refuse a certificate with some
 * of them. */
static int add_dns_name(gnutls_x509_crt_t crt, const char *name)
{
    return is_dns_name(name) ? gnutls_x509_crt_set_subject_alt_name(
                                   crt, GNUTLS_SAN_DNSNAME, name,
                                   (unsigned)strlen(name), GNUTLS_FSAN_APPEND)
                             : 0;
}

static int add_address(gnutls_x509_crt_t crt, const struct addr *a)
{
    bool is_v6 = addr_is_v6(a);

    return gnutls_x509_crt_set_subject_alt_name(
        crt, GNUTLS_SAN_IPADDRESS,
        is_v6 ? (const void *)&a->in6.sin6_addr : &a->in.sin_addr,
        is_v6 ? sizeof a->in6.sin6_addr : sizeof a->in.sin_addr,
        GNUTLS_FSAN_APPEND);
}

static int add_names(gnutls_x509_crt_t crt, const struct cert_names *names)
{
    size_t label_len = strcspn(names->host, ".");
    char local[LABEL_MAX + sizeof ".local"] = "";
    int rc = add_dns_name(crt, "firn");

    if (label_len <= LABEL_MAX)
        snprintf(local, sizeof local, "%.*s.local", (int)label_len,
                 names->host);
    if (rc == 0)
        rc = add_dns_name(crt, names->host);
    if (rc == 0 && strcmp(local, names->host) != 0)
        rc = add_dns_name(crt, local);
    for (size_t i = 0; i < names->addrs_len && rc == 0; i++)
        rc = add_address(crt, &names->addrs[i]);
    return rc;
}

/* OpenSSL finds a trusted certificate by its subject and key identifier, and tries only the first
 * match. The subject therefore repeats the serial number, which also distinguishes two certificates
 * of one key. */
static int set_subject(gnutls_x509_crt_t crt,
                       const uint8_t serial[static SERIAL_LEN])
{
    char text[2 * SERIAL_LEN + 1];
    int rc = gnutls_x509_crt_set_dn_by_oid(crt, GNUTLS_OID_X520_COMMON_NAME, 0,
                                           "firn", 4);

    hex_format(serial, SERIAL_LEN, text);
    return rc == 0 ? gnutls_x509_crt_set_dn_by_oid(crt, OID_SERIAL_NUMBER, 0,
                                                   text, 2 * SERIAL_LEN)
                   : rc;
}

/* The certificate is its own issuer, so both identifiers are those of its key. */
static int set_key(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key)
{
    uint8_t id[32];
    size_t len = sizeof id;
    int rc = gnutls_x509_crt_set_key(crt, key);

    if (rc == 0)
        rc = gnutls_x509_crt_get_key_id(crt, GNUTLS_KEYID_USE_SHA1, id, &len);
    if (rc == 0)
        rc = gnutls_x509_crt_set_subject_key_id(crt, id, len);
    return rc == 0 ? gnutls_x509_crt_set_authority_key_id(crt, id, len) : rc;
}

static int fill_cert(gnutls_x509_crt_t crt, gnutls_x509_privkey_t key,
                     const struct cert_names *names)
{
    uint8_t serial[SERIAL_LEN];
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
        rc = set_subject(crt, serial);
    if (rc == 0 && names != NULL)
        rc = add_names(crt, names);
    if (rc == 0)
        rc = set_key(crt, key);
    return rc == 0 ? gnutls_x509_crt_sign2(crt, crt, key, GNUTLS_DIG_SHA256, 0)
                   : rc;
}

enum err cert_generate_key(gnutls_x509_privkey_t *out)
{
    gnutls_x509_privkey_t key = NULL;
    int rc = gnutls_x509_privkey_init(&key);

    if (rc == 0)
        rc = gnutls_x509_privkey_generate(
            key, GNUTLS_PK_ECDSA,
            GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1), 0);
    if (rc != 0) {
        gnutls_x509_privkey_deinit(key);
        return ERR_INTERNAL;
    }
    *out = key;
    return ERR_OK;
}

enum err cert_generate(const struct cert_names *names,
                       gnutls_x509_privkey_t key, gnutls_x509_crt_t *out)
{
    gnutls_x509_crt_t crt = NULL;
    int rc = gnutls_x509_crt_init(&crt);

    if (rc == 0)
        rc = fill_cert(crt, key, names);
    if (rc != 0) {
        gnutls_x509_crt_deinit(crt);
        return ERR_INTERNAL;
    }
    *out = crt;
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
