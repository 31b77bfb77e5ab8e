#include "server/origin/oci_session.h"

#include <curl/curl.h>
#include <gnutls/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/utsname.h>

#include "server/origin/manifest_cache.h"
#include "server/origin/request.h"
#include "unpack/disk_choice.h"

#define INDEXES_MAX 4            /* that lead to one manifest */
#define HEADERS_MAX (64u << 10)  /* bytes of a request */
#define RESPONSE_MAX (64u << 10) /* bytes from a token service */
#define AUTHORIZATION "Authorization: "

/* Without these types, a registry converts a manifest or reports it as missing. */
static const char accept_header[] =
    "Accept: application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.oci.image.index.v1+json, "
    "application/vnd.docker.distribution.manifest.v2+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, */*\n";

struct oci_session {
    struct url root;
    struct oci_reference ref;
    struct buf
        login; /* the line with Basic credentials, and a NUL; may be empty */
    struct buf headers; /* for the registry; a NUL follows `len` */
    size_t
        common_len; /* of `headers` without its last line, the Authorization */
    char content_digest[CHECKSUM_TEXT_SIZE]; /* of the latest response */
    struct path_list alternatives; /* of the latest oci_session_resolve() */
    struct url target, realm;      /* of the current requests */
};

/* ---- headers ------------------------------------------------------------------*/

static enum err terminate(struct buf *text)
{
    enum err e = buf_add_u8(text, '\0');

    text->len -= e == ERR_OK;
    return e;
}

static enum err set_authorization(struct oci_session *s, const char *scheme,
                                  const char *value)
{
    enum err e;

    s->headers.len = s->common_len;
    e = buf_printf(&s->headers, AUTHORIZATION "%s%.*s\n", scheme,
                   (int)strcspn(value, "\n"), value);
    return e == ERR_OK ? terminate(&s->headers) : e;
}

static enum err encode_login(struct oci_session *s)
{
    char pair[2 * URL_SIZE];
    int len =
        snprintf(pair, sizeof pair, "%s:%s", s->root.user, s->root.password);
    gnutls_datum_t plain = {(unsigned char *)pair, (unsigned)len}, encoded;
    enum err e;

    if (gnutls_base64_encode2(&plain, &encoded) != 0)
        return ERR_NOMEM;
    e = buf_printf(&s->login, AUTHORIZATION "Basic %.*s\n", (int)encoded.size,
                   (const char *)encoded.data);
    gnutls_free(encoded.data);
    return e;
}

/* A token of the caller is meant for the registry itself, and is sent at once. */
static enum err take_headers(struct oci_session *s, const char *lines)
{
    const char *given = NULL;
    enum err e = buf_printf(&s->headers, "%s", accept_header);

    for (; e == ERR_OK && *lines != '\0'; lines = strchr(lines, '\n') + 1) {
        if (strncasecmp(lines, AUTHORIZATION, strlen(AUTHORIZATION)) == 0)
            given = lines + strlen(AUTHORIZATION);
        else
            e = buf_add(&s->headers, lines, strcspn(lines, "\n") + 1);
    }
    s->common_len = s->headers.len;
    if (e == ERR_OK)
        e = terminate(&s->headers);
    if (e != ERR_OK || (given == NULL && !s->root.has_login))
        return e;
    if (given == NULL)
        e = encode_login(s);
    else if (strncasecmp(given, "Basic ", strlen("Basic ")) == 0)
        e = buf_printf(&s->login, AUTHORIZATION "%.*s\n",
                       (int)strcspn(given, "\n"), given);
    else
        return set_authorization(s, "", given);
    return e == ERR_OK ? terminate(&s->login) : e;
}

enum err oci_session_new(const char *reference, const char *headers,
                         struct oci_session **out, struct errmsg *em)
{
    struct oci_session *s = calloc(1, sizeof *s);
    enum err e;

    if (s == NULL)
        return ERR_NOMEM;
    buf_init(&s->login, HEADERS_MAX);
    buf_init(&s->headers, HEADERS_MAX);
    e = oci_parse_reference(reference, &s->root, &s->ref, em);
    if (e == ERR_OK)
        e = take_headers(s, headers != NULL ? headers : "");
    if (e != ERR_OK) {
        oci_session_free(s);
        return e;
    }
    *out = s;
    return ERR_OK;
}

void oci_session_free(struct oci_session *s)
{
    if (s == NULL)
        return;
    buf_clear(&s->login);
    buf_clear(&s->headers);
    free(s);
}

/* ---- authentication -----------------------------------------------------------*/

static enum err add_parameter(struct buf *url, const char *name,
                              const char *value)
{
    char *escaped = curl_easy_escape(NULL, value, 0);
    enum err e = escaped != NULL ? ERR_OK : ERR_NOMEM;

    if (e == ERR_OK && *value != '\0')
        e = buf_printf(url, "%c%s=%s",
                       memchr(url->ptr, '?', url->len) != NULL ? '&' : '?',
                       name, escaped);
    curl_free(escaped);
    return e;
}

static enum err locate_realm(struct oci_session *s,
                             const struct oci_challenge *c, struct errmsg *em)
{
    char scope[sizeof c->scope];
    struct buf url;
    enum err e;

    snprintf(scope, sizeof scope, "repository:%s:pull", s->ref.repository);
    buf_init(&url, URL_SIZE);
    e = strstr(c->realm, "://") != NULL ? buf_printf(&url, "%s", c->realm)
                                        : ERR_INVALID;
    if (e == ERR_OK)
        e = add_parameter(&url, "service", c->service);
    if (e == ERR_OK)
        e = add_parameter(&url, "scope", *c->scope != '\0' ? c->scope : scope);
    if (e == ERR_OK)
        e = terminate(&url);
    if (e == ERR_OK)
        e = url_parse((const char *)url.ptr, NULL, &s->realm, NULL);
    buf_clear(&url);
    if (e == ERR_OK && (s->realm.is_https || !s->root.is_https))
        return ERR_OK;
    err_set(em, "%s names a token service that does not have a valid %s URL",
            s->root.host, s->root.is_https ? "https" : "http or https");
    return e == ERR_NOMEM ? e : ERR_REFUSED;
}

static enum err refuse_login(const struct oci_session *s, struct errmsg *em)
{
    err_set(em, "%s denies access to %s: the repository does not exist, or %s",
            s->root.host, s->ref.repository,
            s->login.len > 0 ? "the credentials are wrong or insufficient"
                             : "it needs valid credentials");
    return ERR_REFUSED;
}

static bool is_denial(const struct origin_request *r)
{
    return (r->status == 401 || r->status == 403) && !r->is_target_denied;
}

static enum err on_token_body(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

/* `denied` is the request that has received the challenge. */
static enum err fetch_token(struct oci_session *s,
                            struct origin_request *denied, struct errmsg *em)
{
    struct buf body;
    struct origin_request r = {.url = &s->realm,
                               .policy = denied->policy,
                               .must_stop = denied->must_stop,
                               .headers = (const char *)s->login.ptr,
                               .on_body = on_token_body,
                               .arg = &body};
    char token[OCI_TOKEN_SIZE];
    enum err e;

    buf_init(&body, RESPONSE_MAX);
    e = request_run(&r, em);
    denied->retry_after_ms = r.retry_after_ms;
    if (e == ERR_OK)
        e = oci_parse_token((struct slice){body.ptr, body.len}, token);
    buf_clear(&body);
    if (e == ERR_OK)
        return set_authorization(s, "Bearer ", token);
    if (is_denial(&r))
        return refuse_login(s, em);
    if (e == ERR_PARSE || e == ERR_TOO_LARGE)
        err_set(em, "%s does not respond with a valid token", s->realm.host);
    err_wrap(em, "the token service cannot be used");
    return e;
}

static enum err authenticate(struct oci_session *s,
                             struct origin_request *denied, struct errmsg *em)
{
    struct oci_challenge c;
    enum err e;

    oci_parse_challenge(denied->challenge, &c);
    if (c.scheme == OCI_SCHEME_BASIC && s->login.len > 0)
        return set_authorization(
            s, "", (const char *)s->login.ptr + strlen(AUTHORIZATION));
    if (c.scheme != OCI_SCHEME_BEARER)
        return refuse_login(s, em);
    e = locate_realm(s, &c, em);
    return e == ERR_OK ? fetch_token(s, denied, em) : e;
}

enum err oci_session_send(void *arg, struct origin_request *r,
                          struct errmsg *em)
{
    struct oci_session *s = arg;
    enum err e;

    r->headers = (const char *)s->headers.ptr;
    e = request_run(r, em);
    if (e == ERR_REFUSED && *r->challenge != '\0') {
        err_set(em, "%s", "");
        e = authenticate(s, r, em);
        if (e != ERR_OK)
            return e;
        r->headers = (const char *)s->headers.ptr;
        e = request_run(r, em);
    }
    memcpy(s->content_digest, r->content_digest, sizeof s->content_digest);
    return is_denial(r) ? refuse_login(s, em) : e;
}

/* ---- manifests and layers -----------------------------------------------------*/

static enum err locate(const struct oci_session *s, const char *kind,
                       const struct checksum *digest, struct url *out,
                       struct errmsg *em)
{
    char name[CHECKSUM_TEXT_SIZE], path[sizeof s->ref + sizeof name];

    checksum_format(digest, name);
    snprintf(path, sizeof path, "/v2/%s/%s/%s", s->ref.repository, kind,
             *name != '\0' ? name : s->ref.tag);
    return url_parse(path, &s->root, out, em);
}

enum err oci_session_locate(const struct oci_session *s,
                            const struct checksum *layer, struct url *out,
                            struct errmsg *em)
{
    return locate(s, "blobs", layer, out, em);
}

/* The manifest of a tag is compared with the digest that the registry states, if there is one. */
static enum err verify_manifest(const struct oci_session *s, struct slice text,
                                struct checksum *digest, struct errmsg *em)
{
    char want[CHECKSUM_TEXT_SIZE];
    struct checksum actual = {CHECKSUM_SHA256};

    if (digest->type == CHECKSUM_NONE &&
        checksum_parse(s->content_digest, &actual, NULL) == ERR_OK)
        *digest = actual;
    actual = (struct checksum){
        digest->type == CHECKSUM_SHA512 ? CHECKSUM_SHA512 : CHECKSUM_SHA256};
    if (gnutls_hash_fast(actual.type == CHECKSUM_SHA512 ? GNUTLS_DIG_SHA512
                                                        : GNUTLS_DIG_SHA256,
                         text.ptr, text.len, actual.digest) != 0)
        return ERR_INTERNAL;
    if (digest->type == CHECKSUM_NONE || checksum_equal(digest, &actual)) {
        *digest = actual;
        return ERR_OK;
    }
    checksum_format(digest, want);
    err_set(em, "the manifest from %s does not match its digest %s",
            s->root.host, want);
    return ERR_MISMATCH;
}

static enum err ignore_body(void *arg, const void *bytes, size_t len)
{
    return ERR_OK;
}

/* HEAD resolves a tag, and shows that the credentials permit reading the manifest.
 *   ERR_NOT_FOUND  a GET is needed, also because some registries do not support HEAD */
static enum err find_cached(struct oci_session *s,
                            const struct download_config *cfg,
                            struct checksum *digest, struct buf *text,
                            struct errmsg *em)
{
    struct origin_request r = {.url = &s->target,
                               .policy = cfg->policy,
                               .must_stop = cfg->must_stop,
                               .is_head = true,
                               .on_body = ignore_body};
    struct checksum current = *digest;
    enum err e = locate(s, "manifests", digest, &s->target, em);

    if (e == ERR_OK)
        e = oci_session_send(s, &r, em);
    /* A second failed login could lock the account. */
    if (e == ERR_CANCELLED || (e == ERR_REFUSED && r.status == 401))
        return e;
    if (e == ERR_OK && current.type == CHECKSUM_NONE)
        e = checksum_parse(r.content_digest, &current, NULL);
    if (e == ERR_OK)
        e = locate(s, "manifests", &current, &s->target, em);
    if (e != ERR_OK || !manifest_cache_get(s->target.text, text))
        return ERR_NOT_FOUND;
    *digest = current;
    return ERR_OK;
}

static enum err read_manifest(struct oci_session *s,
                              const struct download_config *cfg,
                              struct checksum *digest, struct buf *text,
                              struct errmsg *em)
{
    enum err e = find_cached(s, cfg, digest, text, em);

    if (e == ERR_OK)
        return e;
    if (e == ERR_NOT_FOUND)
        e = locate(s, "manifests", digest, &s->target, em);
    if (e == ERR_OK)
        e = download_text(cfg, &s->target, text, em);
    if (e == ERR_OK) {
        e = verify_manifest(s, (struct slice){text->ptr, text->len}, digest,
                            em);
        if (e == ERR_OK)
            e = locate(s, "manifests", digest, &s->target, em);
        if (e == ERR_OK)
            manifest_cache_put(s->target.text,
                               (struct slice){text->ptr, text->len});
        return e;
    }
    if (e == ERR_TOO_LARGE && *em->text == '\0')
        err_set(em, "it is larger than %u MiB", OCI_MANIFEST_MAX >> 20);
    if (e != ERR_CANCELLED && e != ERR_NOMEM)
        err_wrap(em, "the manifest cannot be read");
    return e;
}

/* A `member` with the digest of the manifest has served its purpose. */
static enum err load_manifest(struct oci_session *s,
                              const struct download_config *cfg,
                              const char *arch, const char *member,
                              struct checksum *digest, struct oci_manifest *out,
                              struct errmsg *em)
{
    char name[CHECKSUM_TEXT_SIZE];
    struct buf text;
    enum err e;

    *out = (struct oci_manifest){0};
    buf_init(&text, OCI_MANIFEST_MAX);
    e = read_manifest(s, cfg, digest, &text, em);
    checksum_format(digest, name);
    if (member != NULL && strcmp(member, name) == 0)
        member = NULL;
    if (e == ERR_OK)
        e = oci_parse_manifest((struct slice){text.ptr, text.len}, arch, member,
                               out, em);
    buf_clear(&text);
    return e;
}

/* An index may offer a disk in several formats. The first entry counts, as in the specification,
 * unless another entry has the file `member`. A faulty alternative does not fail the import. */
static enum err choose_entry(struct oci_session *s,
                             const struct download_config *cfg,
                             const char *arch, const char *member,
                             const struct oci_manifest *index,
                             struct checksum *out)
{
    *out = index->digests[0];
    for (size_t i = member != NULL ? 0 : 1; i < index->len && index->len > 1;
         i++) {
        struct checksum digest = index->digests[i];
        char name[CHECKSUM_TEXT_SIZE];
        struct oci_manifest m;
        struct errmsg em = {0};
        enum err e = load_manifest(s, cfg, arch, member, &digest, &m, &em);

        if (e == ERR_CANCELLED || e == ERR_NOMEM)
            return e;
        if (e == ERR_OK && m.has_member) {
            *out = digest;
            s->alternatives = (struct path_list){0};
            break;
        }
        checksum_format(&digest, name);
        if (i > 0)
            path_list_add(&s->alternatives,
                          e == ERR_OK && *m.name != '\0' ? m.name : name);
    }
    return ERR_OK;
}

void oci_session_note(const struct oci_session *s, char out[static ERRMSG_MAX])
{
    *out = '\0';
    if (s->alternatives.len > 0)
        snprintf(out, ERRMSG_MAX,
                 "The index has other entries for this architecture; choose "
                 "one with --member: %s.",
                 s->alternatives.text);
}

enum err oci_session_resolve(struct oci_session *s,
                             const struct download_config *cfg,
                             const char *arch, const char *member,
                             struct checksum *digest, struct oci_manifest *out,
                             struct errmsg *em)
{
    struct utsname own = {0};

    (void)uname(&own);
    arch = arch != NULL ? arch : own.machine;
    s->alternatives = (struct path_list){0};
    if (digest->type == CHECKSUM_NONE)
        *digest = s->ref.digest;
    for (int i = 0; i <= INDEXES_MAX; i++) {
        enum err e = load_manifest(s, cfg, arch, member, digest, out, em);

        if (e != ERR_OK || out->kind != OCI_INDEX)
            return e;
        e = choose_entry(s, cfg, arch, member, out, digest);
        if (e != ERR_OK)
            return e;
    }
    err_set(em, "the image has more than %d nested indexes", INDEXES_MAX);
    return ERR_PARSE;
}
