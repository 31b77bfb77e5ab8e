#include "server/http/server.h"

#include <gnutls/abstract.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/io.h"
#include "base/log.h"
#include "crypto/cert.h"
#include "crypto/hash.h"
#include "server/auth/remote.h"
#include "server/config/config.h"

#define PEM_MAX (256u * 1024)
#define CERTS_MAX 10 /* including the issuers */
#define CHECK_MS 1000

/* A certificate and its key as strings. */
struct tls_identity {
    char *cert, *key; /* PEM */
};

/* A certificate and its key in the form of GnuTLS. Replaced keys are kept, because a
 * connection may still use them. */
struct tls_keys {
    struct tls_keys *older;
    gnutls_pcert_st certs[CERTS_MAX];
    unsigned certs_len;
    gnutls_privkey_t key;
    uint64_t expires_ms;
    char pin[HTTP_PIN_SIZE];
};

/* Identifies one version of the certificate file and the key file. */
struct tls_files {
    struct {
        struct timespec changed;
        off_t size;
        ino_t inode;
    } at[2];
};

struct http_tls {
    const struct config *config;
    char pin[HTTP_PIN_SIZE], digest[HASH_TEXT_SIZE];
    pthread_mutex_t lock; /* protects the fields below */
    struct tls_keys *keys;
    struct tls_files files;   /* the source of `keys` */
    struct tls_files refused; /* the latest invalid version */
    uint64_t checked_ms;      /* monotonic */
    uint64_t refused_ms;
    bool is_logged;
    struct errmsg problem;
};

/* ---- files --------------------------------------------------------------*/

static enum err read_file(const char *path, char **out, struct errmsg *em)
{
    gnutls_datum_t d = {0};
    int rc = gnutls_load_file(path, &d);

    if (rc == 0 && d.size <= PEM_MAX)
        *out = strndup((const char *)d.data, d.size);
    gnutls_free(d.data);
    if (rc == 0 && d.size <= PEM_MAX)
        return *out != NULL ? ERR_OK : ERR_NOMEM;
    err_set(em, "%s cannot be read", path);
    return access(path, F_OK) == 0 ? ERR_ACCESS : ERR_NOT_FOUND;
}

/* ---- the self-signed certificate ------------------------------------------*/

/* Copy `pem` to the string `*out`, which the caller frees, and write it to `path`. Frees `pem`. */
static enum err save_pem(const char *path, gnutls_datum_t pem, char **out)
{
    *out = strndup((const char *)pem.data, pem.size);
    explicit_bzero(pem.data, pem.size);
    gnutls_free(pem.data);
    return *out != NULL ? io_save_bytes(path, IO_REPLACE, *out, strlen(*out))
                        : ERR_NOMEM;
}

static enum err create_key(const char *path, char **out, struct errmsg *em)
{
    gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t pem;
    enum err e = cert_generate_key(&key);

    if (e == ERR_OK)
        e = gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &pem) == 0
                ? save_pem(path, pem, out)
                : ERR_INTERNAL;
    gnutls_x509_privkey_deinit(key);
    if (e != ERR_OK)
        err_set(em, "cannot create the certificate's key %s: %s", path,
                err_text(e));
    return e;
}

static enum err certify_listeners(const struct tls_listeners *listeners,
                                  gnutls_x509_privkey_t key,
                                  gnutls_x509_crt_t *out)
{
    struct addr addrs[TLS_LISTENERS_MAX * REMOTE_ADDRS_MAX];
    char host[HOST_NAME_MAX + 1] = "localhost";
    struct cert_names names = {.host = host, .addrs = addrs};

    (void)gethostname(host, sizeof host - 1);
    for (size_t i = 0; i < listeners->len; i++)
        names.addrs_len +=
            remote_expand(&listeners->at[i], addrs + names.addrs_len);
    return cert_generate(&names, key, out);
}

/* Set id->cert to a new certificate of id->key, and write it to `path`. */
static enum err create_certificate(const char *path,
                                   const struct tls_listeners *listeners,
                                   struct tls_identity *id, struct errmsg *em)
{
    gnutls_datum_t pem = {(unsigned char *)id->key, (unsigned)strlen(id->key)};
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t crt = NULL;
    enum err e = ERR_INVALID;

    if (gnutls_x509_privkey_init(&key) == 0 &&
        gnutls_x509_privkey_import(key, &pem, GNUTLS_X509_FMT_PEM) == 0)
        e = certify_listeners(listeners, key, &crt);
    if (e == ERR_OK)
        e = gnutls_x509_crt_export2(crt, GNUTLS_X509_FMT_PEM, &pem) == 0
                ? save_pem(path, pem, &id->cert)
                : ERR_INTERNAL;
    gnutls_x509_crt_deinit(crt);
    gnutls_x509_privkey_deinit(key);
    if (e != ERR_OK)
        err_set(
            em, "cannot create the certificate %s: %s", path,
            e == ERR_INVALID
                ? "http.key is not a private key; restore or delete that file"
                : err_text(e));
    return e;
}

/* Only a missing file is created. Tokens and logins pin the key, so it outlasts its certificate.
 * The caller frees the strings in `out`, also after an error. */
static enum err open_self_signed(const char *data_dir,
                                 const struct tls_listeners *listeners,
                                 struct tls_identity *out, struct errmsg *em)
{
    char cert[PATH_MAX + 16], key[PATH_MAX + 16];
    bool has_cert;
    enum err e;

    snprintf(cert, sizeof cert, "%s/http.crt", data_dir);
    snprintf(key, sizeof key, "%s/http.key", data_dir);
    has_cert = access(cert, F_OK) == 0;
    e = has_cert || access(key, F_OK) == 0 ? read_file(key, &out->key, em)
                                           : create_key(key, &out->key, em);
    if (e != ERR_OK)
        return e;
    return has_cert ? read_file(cert, &out->cert, em)
                    : create_certificate(cert, listeners, out, em);
}

/* ---- checks -------------------------------------------------------------*/

/* Check that the key matches the certificate. */
static enum err check_pair(const struct tls_identity *t, struct errmsg *em)
{
    gnutls_datum_t cert = {(unsigned char *)t->cert, (unsigned)strlen(t->cert)};
    gnutls_datum_t key = {(unsigned char *)t->key, (unsigned)strlen(t->key)};
    gnutls_certificate_credentials_t cred;
    int rc;

    if (gnutls_certificate_allocate_credentials(&cred) != 0)
        return ERR_NOMEM;
    rc = gnutls_certificate_set_x509_key_mem(cred, &cert, &key,
                                             GNUTLS_X509_FMT_PEM);
    gnutls_certificate_free_credentials(cred);
    if (rc >= 0)
        return ERR_OK;
    err_set(em, "the certificate or its key is invalid: %s",
            gnutls_strerror(rc));
    return ERR_INVALID;
}

static void clear_identity(struct tls_identity *t)
{
    if (t->key != NULL)
        explicit_bzero(t->key, strlen(t->key));
    free(t->cert);
    free(t->key);
    *t = (struct tls_identity){0};
}

/* ---- keys for GnuTLS ------------------------------------------------------*/

static void free_keys(struct tls_keys *k)
{
    for (unsigned i = 0; i < k->certs_len; i++)
        gnutls_pcert_deinit(&k->certs[i]);
    if (k->key != NULL)
        gnutls_privkey_deinit(k->key);
    free(k);
}

static int import_keys(struct tls_keys *k, const struct tls_identity *from)
{
    gnutls_datum_t cert = {(unsigned char *)from->cert,
                           (unsigned)strlen(from->cert)};
    gnutls_datum_t key = {(unsigned char *)from->key,
                          (unsigned)strlen(from->key)};
    unsigned len = CERTS_MAX;
    gnutls_x509_crt_t crt;
    int rc = gnutls_pcert_list_import_x509_raw(k->certs, &len, &cert,
                                               GNUTLS_X509_FMT_PEM, 0);

    if (rc < 0)
        return rc;
    k->certs_len = len;
    rc = gnutls_privkey_init(&k->key);
    if (rc == 0)
        rc = gnutls_privkey_import_x509_raw(k->key, &key, GNUTLS_X509_FMT_PEM,
                                            NULL, 0);
    if (rc == 0)
        rc = gnutls_pcert_export_x509(&k->certs[0], &crt);
    if (rc != 0)
        return rc;
    k->expires_ms = (uint64_t)gnutls_x509_crt_get_expiration_time(crt) * 1000;
    gnutls_x509_crt_deinit(crt);
    return 0;
}

/* [lock] */
static enum err use_identity(struct http_tls *t,
                             const struct tls_identity *from, struct errmsg *em)
{
    struct tls_keys *k = calloc(1, sizeof *k);
    int rc;

    if (k == NULL)
        return ERR_NOMEM;
    rc = import_keys(k, from);
    if (rc == 0 && cert_fingerprint(from->cert, k->pin) != ERR_OK)
        rc = GNUTLS_E_CERTIFICATE_ERROR;
    if (rc != 0) {
        free_keys(k);
        err_set(em, "the certificate is invalid: %s", gnutls_strerror(rc));
        return ERR_INVALID;
    }
    k->older = t->keys;
    t->keys = k;
    return ERR_OK;
}

/* ---- configured files -----------------------------------------------------*/

static const char *key_path(const struct config *c)
{
    return *c->http_tls_key != '\0' ? c->http_tls_key : c->http_tls_cert;
}

static struct tls_files stat_files(const struct config *c)
{
    const char *const paths[] = {c->http_tls_cert, key_path(c)};
    struct tls_files f;
    struct stat st;

    memset(&f, 0, sizeof f);
    for (size_t i = 0; i < 2; i++) {
        if (stat(paths[i], &st) != 0)
            continue;
        f.at[i].changed = st.st_mtim;
        f.at[i].size = st.st_size;
        f.at[i].inode = st.st_ino;
    }
    return f;
}

static bool is_same(const struct tls_files *a, const struct tls_files *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* [lock] */
static enum err read_files(struct http_tls *t, struct errmsg *em)
{
    struct tls_files files = stat_files(t->config);
    struct tls_identity id = {0};
    enum err e = read_file(t->config->http_tls_cert, &id.cert, em);

    if (e == ERR_OK)
        e = read_file(key_path(t->config), &id.key, em);
    if (e == ERR_OK)
        e = check_pair(&id, em);
    if (e == ERR_OK)
        e = use_identity(t, &id, em);
    if (e == ERR_OK)
        t->files = files;
    clear_identity(&id);
    return e;
}

/* [lock] Mismatched files may be in the middle of a replacement, so the warning waits
 * until a later check finds the same files. */
static void refuse_files(struct http_tls *t, const struct tls_files *files,
                         uint64_t now)
{
    if (!is_same(files, &t->refused)) {
        t->refused = *files;
        t->refused_ms = now;
        t->is_logged = false;
    } else if (!t->is_logged && now - t->refused_ms >= CHECK_MS) {
        t->is_logged = true;
        log_warn(LOG_HTTP,
                 "http.tls_cert has changed and cannot be used: %s; the old "
                 "certificate stays in use",
                 t->problem.text);
    }
}

/* [lock] */
static void reload_if_changed(struct http_tls *t)
{
    uint64_t now = clock_mono_ms();
    struct tls_files files;
    enum err e;

    if (*t->config->http_tls_cert == '\0' || now - t->checked_ms < CHECK_MS)
        return;
    t->checked_ms = now;
    files = stat_files(t->config);
    if (is_same(&files, &t->files)) {
        t->problem.text[0] = '\0';
        return;
    }
    e = read_files(t, &t->problem);
    if (e != ERR_OK) {
        if (t->problem.text[0] == '\0')
            err_set(&t->problem, "%s", err_text(e));
        refuse_files(t, &files, now);
        return;
    }
    t->problem.text[0] = '\0';
    log_info(LOG_HTTP,
             "http.tls_cert has changed; the new certificate is in use");
}

/* ---- for the listeners ----------------------------------------------------*/

static enum err format_digest(const gnutls_pcert_st *cert,
                              char out[static HASH_TEXT_SIZE])
{
    struct hash digest;
    size_t len = sizeof digest.b;

    if (gnutls_fingerprint(GNUTLS_DIG_SHA256, &cert->cert, digest.b, &len) != 0)
        return ERR_INTERNAL;
    hash_format(&digest, out);
    return ERR_OK;
}

static enum err open_identity(struct http_tls *t, const char *data_dir,
                              const struct tls_listeners *listeners,
                              struct errmsg *em)
{
    struct tls_identity id = {0};
    enum err e = open_self_signed(data_dir, listeners, &id, em);

    if (e == ERR_OK)
        e = check_pair(&id, em);
    if (e == ERR_OK)
        e = cert_fingerprint(id.cert, t->pin);
    if (e == ERR_OK)
        e = use_identity(t, &id, em);
    if (e == ERR_OK)
        e = format_digest(&t->keys->certs[0], t->digest);
    clear_identity(&id);
    return e;
}

enum err http_tls_open(const struct config *config, const char *data_dir,
                       const struct tls_listeners *listeners,
                       struct http_tls **out, struct errmsg *em)
{
    struct http_tls *t = calloc(1, sizeof *t);
    enum err e;

    if (t == NULL)
        return ERR_NOMEM;
    t->config = config;
    pthread_mutex_init(&t->lock, NULL);
    if (*config->http_tls_cert != '\0')
        e = read_files(t, em);
    else
        e = open_identity(t, data_dir, listeners, em);
    if (e != ERR_OK) {
        http_tls_free(t);
        return e;
    }
    *out = t;
    return ERR_OK;
}

void http_tls_free(struct http_tls *t)
{
    struct tls_keys *k, *older;

    if (t == NULL)
        return;
    for (k = t->keys; k != NULL; k = older) {
        older = k->older;
        free_keys(k);
    }
    pthread_mutex_destroy(&t->lock);
    free(t);
}

const char *http_tls_pin(const struct http_tls *t)
{
    return t->pin;
}

const char *http_tls_digest(const struct http_tls *t)
{
    return t->digest;
}

void http_tls_current_pin(struct http_tls *t, char out[static HTTP_PIN_SIZE])
{
    pthread_mutex_lock(&t->lock);
    memcpy(out, t->keys->pin, HTTP_PIN_SIZE);
    pthread_mutex_unlock(&t->lock);
}

void http_tls_state(struct http_tls *t, uint64_t *expires_ms,
                    struct errmsg *problem)
{
    pthread_mutex_lock(&t->lock);
    reload_if_changed(t);
    *expires_ms = t->keys->expires_ms;
    *problem = t->problem;
    pthread_mutex_unlock(&t->lock);
}

static int on_hello(gnutls_session_t session, const gnutls_datum_t *issuers,
                    int issuers_len, const gnutls_pk_algorithm_t *algorithms,
                    int algorithms_len, gnutls_pcert_st **certs,
                    unsigned *certs_len, gnutls_privkey_t *key)
{
    struct api *api = api_of_connection(gnutls_session_get_ptr(session));
    struct http_tls *t = api != NULL ? api_tls(api) : NULL;

    if (t == NULL)
        return -1;
    pthread_mutex_lock(&t->lock);
    reload_if_changed(t);
    *certs = t->keys->certs;
    *certs_len = t->keys->certs_len;
    *key = t->keys->key;
    pthread_mutex_unlock(&t->lock);
    return 0;
}

void *http_tls_callback(void)
{
    gnutls_certificate_retrieve_function2 *fn = on_hello;

    return (void *)(uintptr_t)fn;
}

void http_tls_send_last(struct MHD_Connection *conn, const uint8_t *bytes,
                        size_t len)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_GNUTLS_SESSION);

    if (info == NULL)
        return;
    /* Each call sends at most one record. */
    while (len > 0) {
        ssize_t sent = gnutls_record_send(info->tls_session, bytes, len);

        if (sent <= 0)
            return;
        bytes += sent;
        len -= (size_t)sent;
    }
    (void)gnutls_bye(info->tls_session, GNUTLS_SHUT_WR);
}
