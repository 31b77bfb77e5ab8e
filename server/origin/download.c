#include "server/origin/download.h"

#include <ctype.h>
#include <gnutls/crypto.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/slow_source.h"
#include "base/units.h"
#include "server/origin/request.h"
#include "server/origin/spool.h"
#include "server/origin/url.h"
#include "unpack/unpack.h"

#define ATTEMPTS 3      /* in a row without a new byte */
#define OUTAGE_MS 60000 /* of an origin that has sent a part of the file */
#define SAVE_MS 30000   /* a power failure loses this much of a download */
#define POLL_MS 50      /* interval between checks of `must_stop` */
#define SNIFF_BYTES 512 /* that are searched for the beginning of HTML */
#define DELAYS_MAX 10   /* in a row that an origin requests with Retry-After */
#define DELAY_MAX_MS (15 * 60000) /* of one of them */
#define TRIAL_MS 4000 /* over which the rate of a connection is measured */
#define SUMS_MAX (8u << 20)
#define PIECE 65536

/* ---- retries ------------------------------------------------------------------*/

struct download_retry {
    struct backoff backoff;
    uint64_t since_ms; /* of the latest progress */
    unsigned failures; /* that count against ATTEMPTS */
    unsigned delays;   /* that count against DELAYS_MAX */
};

static void reset_retry(struct download_retry *r)
{
    *r = (struct download_retry){.since_ms = clock_mono_ms()};
    backoff_init(&r->backoff, 200, 8000);
}

/* Returns false with the final error in `*e` if the origin demands too much. */
static bool accept_delay(struct download_retry *r, uint64_t ms, enum err *e,
                         struct errmsg *em)
{
    const struct errmsg reason = *em;

    if (ms <= DELAY_MAX_MS && ++r->delays <= DELAYS_MAX) {
        log_info(LOG_BLOBS, "import: %s; retrying in %" PRIu64 " s", em->text,
                 ms / 1000);
        r->since_ms = clock_mono_ms() + ms;
        return true;
    }
    err_set(em, "%s, and asks to retry in %" PRIu64 " seconds", reason.text,
            ms / 1000);
    /* After ERR_UNREACHABLE, the transfer could retry sooner than that. */
    *e = ERR_REFUSED;
    return false;
}

/* Wait before another attempt, and return true; or return false with the final error in `*e`.
 * A URL that has never worked fails soon, since it is probably mistyped. Each attempt begins
 * at the first URL, which gives it a new signature for the target of a redirect. */
static bool wait_to_retry(struct download_retry *r,
                          const struct origin_request *rq, enum err *e,
                          bool has_bytes, struct errmsg *em)
{
    const atomic_bool *must_stop = rq->must_stop;
    uint64_t until_ms = clock_mono_ms();

    if (*e != ERR_UNREACHABLE && *e != ERR_TRUNCATED &&
        !(has_bytes && rq->is_target_denied))
        return false;
    if (rq->retry_after_ms > 0) {
        if (!accept_delay(r, rq->retry_after_ms, e, em))
            return false;
    } else {
        r->failures += *e != ERR_UNREACHABLE || !has_bytes;
        if (r->failures >= ATTEMPTS || until_ms > r->since_ms + OUTAGE_MS)
            return false;
    }
    until_ms +=
        max_u64(rq->retry_after_ms, backoff_fail(&r->backoff, rng_u64()));
    while (!atomic_load(must_stop)) {
        if (clock_mono_ms() >= until_ms)
            return true;
        poll(NULL, 0, POLL_MS);
    }
    *e = ERR_CANCELLED;
    return false;
}

static enum err send_request(const struct download_config *cfg,
                             struct origin_request *r, struct errmsg *em)
{
    return cfg->send != NULL ? cfg->send(cfg->send_arg, r, em)
                             : request_run(r, em);
}

/* ---- HTML -----------------------------------------------------------------------*/

/* The media type alone proves nothing: some servers declare every file as HTML. */
static bool is_html(const void *bytes, size_t len, bool is_declared)
{
    char head[SNIFF_BYTES + 1] = "";
    const char *at = head;

    if (len > 0)
        memcpy(head, bytes, len < SNIFF_BYTES ? len : SNIFF_BYTES);
    at += strspn(at, "\xef\xbb\xbf \t\r\n");
    return *at == '<' &&
           (is_declared || strcasestr(at, "<!doctype html") != NULL ||
            strcasestr(at, "<html") != NULL);
}

static bool names_html(const struct url *url)
{
    const char *dot = strrchr(url->path, '.');

    return dot != NULL && strchr(dot, '/') == NULL &&
           strcasestr(dot, "htm") != NULL;
}

static enum err refuse_html(const struct url *url, struct errmsg *em)
{
    err_set(em,
            "%s sent an HTML page instead of the file; the URL may be wrong, "
            "or need a login",
            url->host);
    return ERR_PARSE;
}

/* ---- a file ---------------------------------------------------------------------*/

struct response_version {
    char etag[SPOOL_HEADER_SIZE], last_modified[SPOOL_HEADER_SIZE];
    uint64_t resource;
};

struct connection_trial {
    uint64_t since_ms, bytes;
    uint64_t own_ms; /* spent on this node's disk and speed limits */
};

struct origin_download {
    const struct download_config *cfg;
    struct spool *spool;
    struct errmsg *em;
    gnutls_hash_hd_t hash; /* of all bytes in the spool */
    uint64_t at;           /* the offset of the next byte of the response */
    uint64_t saved_ms;
    struct connection_trial trial;
    uint64_t expected_rate; /* of a new connection, in bytes per second */
    struct addr remote;
    struct response_version version; /* of a response with status 200 */
    bool is_version_pending;         /* the spool does not have it yet */
    bool is_declared_html;
    bool has_other_version; /* a response had other validators than the first */
    bool
        may_be_truncated; /* nothing but the connection marks the end of the body */
    char known_etag[SPOOL_HEADER_SIZE]; /* of `if_none_match`; "": none */
    uint64_t known_resource;            /* to which it belongs */
    uint8_t piece[PIECE];
};

static bool has_checksum(const struct origin_download *d)
{
    return d->cfg->expected.type != CHECKSUM_NONE;
}

static enum err refuse_change(const struct origin_download *d)
{
    err_set(d->em,
            "the file changed on %s during the download; import it again",
            d->cfg->url->host);
    return ERR_CONFLICT;
}

static enum err check_size(const struct origin_download *d, uint64_t size)
{
    char limit[UNITS_TEXT_SIZE];

    if (size <= d->cfg->max_bytes)
        return ERR_OK;
    units_format_size(d->cfg->max_bytes, limit);
    err_set(d->em, "the file is larger than the limit of %s", limit);
    return ERR_TOO_LARGE;
}

/* A value that cannot be stored and sent back unchanged counts as absent. */
static void copy_validator(char out[static SPOOL_HEADER_SIZE], const char *text)
{
    size_t len = 0;

    while (text[len] >= ' ' && text[len] <= '~')
        len++;
    snprintf(out, SPOOL_HEADER_SIZE, "%s",
             text[len] == '\0' && len < SPOOL_HEADER_SIZE ? text : "");
}

static bool differs(const char *a, const char *b)
{
    return *a != '\0' && *b != '\0' && strcmp(a, b) != 0;
}

/* Mirrors have different ETags for the same file. With a checksum, the download therefore
 * continues, and its content decides. Validators of different URLs are not comparable; without
 * a checksum, all bytes are then compared. */
static enum err check_version(struct origin_download *d,
                              const struct response_head *head, uint64_t total)
{
    const struct spool *s = d->spool;
    bool is_other = differs(s->etag, head->etag) ||
                    differs(s->last_modified, head->last_modified);

    d->has_other_version |= is_other;
    if ((is_other && !has_checksum(d) && head->resource == s->resource) ||
        (head->status != 416 && head->is_coded != s->is_coded) ||
        (total != 0 && (s->total != 0 ? total != s->total : total < s->len)))
        return refuse_change(d);
    return ERR_OK;
}

/* "bytes FIRST-LAST/TOTAL"; each number that is absent becomes 0. */
static void parse_content_range(const char *text, uint64_t *first,
                                uint64_t *total)
{
    const char *slash = strchr(text, '/');

    *first =
        strncasecmp(text, "bytes ", 6) == 0 && isdigit((unsigned char)text[6])
            ? strtoull(text + 6, NULL, 10)
            : 0;
    if (slash == NULL || !units_parse_count(slash + 1, total))
        *total = 0;
}

/* The validators of a response describe the spool only after all its bytes have been compared. */
static enum err adopt_version(struct origin_download *d)
{
    struct spool *s = d->spool;

    if (!d->is_version_pending || d->at < s->len)
        return ERR_OK;
    d->is_version_pending = false;
    memcpy(s->etag, d->version.etag, sizeof s->etag);
    memcpy(s->last_modified, d->version.last_modified, sizeof s->last_modified);
    s->resource = d->version.resource;
    return spool_save(s);
}

static enum err on_file_head(void *arg, const struct response_head *head)
{
    struct origin_download *d = arg;
    struct spool *s = d->spool;
    uint64_t total = head->length > 0 ? (uint64_t)head->length : 0;
    enum err e;

    d->at = 0;
    d->trial = (struct connection_trial){.since_ms = clock_mono_ms()};
    d->is_version_pending = head->status == 200;
    d->remote = head->remote;
    d->is_declared_html = strncasecmp(head->content_type, "text/html", 9) == 0;
    if (head->status != 200)
        parse_content_range(head->content_range, &d->at, &total);
    d->may_be_truncated =
        head->status == 200 ? !head->is_delimited : head->status == 206;
    /* The earlier response had no length, and lacked only its end mark. */
    if (head->status == 416) {
        d->at = s->len;
        return total == s->len || (total == 0 && s->total == 0)
                   ? check_version(d, head, total)
                   : refuse_change(d);
    }
    if (d->at > s->len) {
        err_set(d->em, "%s sent another range of the file than was requested",
                d->cfg->url->host);
        return ERR_REFUSED;
    }
    e = s->len > 0 ? check_version(d, head, total) : ERR_OK;
    if (e == ERR_OK)
        e = check_size(d, total);
    if (e != ERR_OK)
        return e;
    if (total != 0 || s->len == 0)
        s->total = total;
    s->is_coded = head->is_coded;
    copy_validator(d->version.etag, head->etag);
    copy_validator(d->version.last_modified, head->last_modified);
    d->version.resource = head->resource;
    d->saved_ms = clock_mono_ms();
    return s->len == 0 ? adopt_version(d) : spool_save(s);
}

/* An origin that ignores the range sends the known bytes again. They must be equal. */
static enum err compare_known(struct origin_download *d, const uint8_t *bytes,
                              size_t len)
{
    for (size_t n; len > 0; bytes += n, len -= n, d->at += n) {
        enum err e;

        n = len < PIECE ? len : PIECE;
        e = spool_read(d->spool, d->at, d->piece, n);
        if (e != ERR_OK)
            return e;
        if (memcmp(bytes, d->piece, n) != 0)
            return refuse_change(d);
    }
    return ERR_OK;
}

static enum err append_new(struct origin_download *d, const uint8_t *bytes,
                           size_t len)
{
    struct spool *s = d->spool;
    enum err e = check_size(d, s->len + len);

    if (e == ERR_OK && s->total != 0 && s->len + len > s->total)
        e = refuse_change(d);
    if (e == ERR_OK)
        e = spool_append(s, bytes, len);
    if (e != ERR_OK)
        return e;
    d->at += len;
    if (gnutls_hash(d->hash, bytes, len) != 0)
        return ERR_INTERNAL;
    if (clock_mono_ms() - d->saved_ms < SAVE_MS)
        return ERR_OK;
    e = spool_save(s);
    d->saved_ms = clock_mono_ms();
    return e;
}

static enum err store_body(struct origin_download *d, const void *bytes,
                           size_t len)
{
    uint64_t ahead = d->spool->len - d->at;
    size_t known = ahead < len ? (size_t)ahead : len;
    enum err e = compare_known(d, bytes, known);

    atomic_store(d->cfg->is_writing, true);
    if (e == ERR_OK)
        e = adopt_version(d);
    if (e == ERR_OK && known < len)
        e = append_new(d, (const uint8_t *)bytes + known, len - known);
    atomic_store(d->cfg->is_writing, false);
    return e == ERR_OK ? d->cfg->on_received(d->cfg->arg, len, &d->remote) : e;
}

/* If-Range permits neither a weak ETag, nor a date in place of one. */
static const char *choose_validator(const struct spool *s)
{
    if (*s->etag != '\0')
        return strncmp(s->etag, "W/", 2) != 0 ? s->etag : NULL;
    return *s->last_modified != '\0' ? s->last_modified : NULL;
}

/* A validator belongs to the URL that sent it: nginx gives all files of one size and time the
 * same ETag. Without a validator or a checksum, only a comparison of all bytes can detect a
 * change. */
static struct request_condition get_condition(void *arg, uint64_t resource)
{
    const struct origin_download *d = arg;
    const struct spool *s = d->spool;
    const char *validator =
        resource == s->resource ? choose_validator(s) : NULL;
    bool is_known =
        s->len == 0 && *d->known_etag != '\0' && resource == d->known_resource;

    return (struct request_condition){
        .offset = validator != NULL || has_checksum(d) ? s->len : 0,
        .if_range = validator,
        .if_none_match = is_known ? d->known_etag : NULL};
}

static struct origin_request describe_request(struct origin_download *d)
{
    return (struct origin_request){.url = d->cfg->url,
                                   .policy = d->cfg->policy,
                                   .must_stop = d->cfg->must_stop,
                                   .headers = d->cfg->headers,
                                   .may_leave_https = has_checksum(d),
                                   .get_condition = get_condition,
                                   .arg = d};
}

/* Ends the request before its body. ERR_AGAIN: the response continues the spool. */
static enum err on_probe_head(void *arg, const struct response_head *head)
{
    struct origin_download *d = arg;
    uint64_t first, total;

    parse_content_range(head->content_range, &first, &total);
    return head->status == 206 && first == d->spool->len &&
                   check_version(d, head, total) == ERR_OK
               ? ERR_AGAIN
               : ERR_UNSUPPORTED;
}

/* Only a request can tell: Accept-Ranges is optional, a signed URL expires, and a file may have
 * been replaced. The slow connection stays open meanwhile. */
static bool can_resume(struct origin_download *d)
{
    struct origin_request r = describe_request(d);
    struct errmsg ignored = {0};
    enum err e;

    if (get_condition(d, d->spool->resource).offset == 0)
        return false;
    r.on_head = on_probe_head;
    e = send_request(d->cfg, &r, &ignored);
    err_set(d->em, "%s", "");
    return e == ERR_AGAIN;
}

/* Each attempt lowers the expectation, so a link that has become slow costs only a few requests. */
static enum err end_trial(struct origin_download *d, uint64_t ms)
{
    const struct connection_trial *t = &d->trial;
    bool ends_soon =
        d->spool->total != 0 && d->spool->total - d->at <= t->bytes;

    if (!ends_soon && source_is_too_slow(t->bytes, ms - t->own_ms, TRIAL_MS / 2,
                                         d->expected_rate)) {
        d->expected_rate /= 4;
        if (can_resume(d)) {
            err_set(d->em, "the connection to %s has become slow",
                    d->cfg->url->host);
            log_info(LOG_BLOBS, "import: %s; resuming on a new one",
                     d->em->text);
            return ERR_TRUNCATED;
        }
    }
    d->expected_rate = max_u64(d->expected_rate, t->bytes * 1000 / ms);
    d->trial = (struct connection_trial){.since_ms = clock_mono_ms()};
    return ERR_OK;
}

static enum err on_file_body(void *arg, const void *bytes, size_t len)
{
    struct origin_download *d = arg;
    uint64_t arrived_ms = clock_mono_ms();
    enum err e = store_body(d, bytes, len);
    uint64_t now_ms = clock_mono_ms(), ms = now_ms - d->trial.since_ms;

    d->trial.bytes += len;
    d->trial.own_ms += now_ms - arrived_ms;
    return e == ERR_OK && ms >= TRIAL_MS ? end_trial(d, ms) : e;
}

static bool has_expected_bytes(const struct origin_download *d)
{
    struct checksum actual = {d->cfg->expected.type};
    gnutls_hash_hd_t copy = has_checksum(d) ? gnutls_hash_copy(d->hash) : NULL;

    if (copy == NULL)
        return false;
    gnutls_hash_deinit(copy, actual.digest);
    return checksum_equal(&actual, &d->cfg->expected);
}

/* A body that ends with its connection may be incomplete (RFC 9112, section 6.3). It counts as
 * complete if it has the checksum, or if a further response adds no byte. */
static enum err request_rest(struct origin_download *d,
                             struct origin_request *r)
{
    const struct spool *s = d->spool;
    uint64_t before = s->len;
    bool is_confirming = d->may_be_truncated && s->total == 0;
    enum err e = send_request(d->cfg, r, d->em);

    if (is_confirming && (e == ERR_REFUSED || e == ERR_NOT_FOUND) &&
        !has_checksum(d))
        err_wrap(d->em, "the response had no length, so the import needs a "
                        "checksum or a second request");
    if (e == ERR_OK && (d->at < s->len || s->len < s->total ||
                        (d->may_be_truncated && s->total == 0 &&
                         (s->len > before || (s->len == 0 && !is_confirming)) &&
                         !has_expected_bytes(d)))) {
        err_set(d->em, "the download from %s is truncated", r->url->host);
        return ERR_TRUNCATED;
    }
    return e;
}

static enum err complete_spool(struct origin_download *d,
                               struct download_result *result)
{
    struct spool *s = d->spool;
    struct origin_request r = describe_request(d);
    struct download_retry retry;
    enum err e = ERR_OK;

    r.on_head = on_file_head;
    r.on_body = on_file_body;
    reset_retry(&retry);
    while (s->total == 0 || s->len < s->total) {
        uint64_t before = s->len;

        err_set(d->em, "%s", "");
        e = request_rest(d, &r);
        if (s->len > before)
            reset_retry(&retry);
        if (!wait_to_retry(&retry, &r, &e, s->len > 0, d->em))
            break;
        e = ERR_OK;
    }
    result->has_expired = e != ERR_OK && r.may_have_expired && s->len > 0;
    if (e != ERR_OK || s->total == s->len)
        return e;
    result->is_unconfirmed = !has_checksum(d);
    s->total = s->len;
    return spool_save(s);
}

static enum err hash_known(struct origin_download *d)
{
    enum err e = check_size(d, d->spool->len);

    for (uint64_t at = 0; at < d->spool->len && e == ERR_OK; at += PIECE) {
        uint64_t left = d->spool->len - at;
        size_t n = left < PIECE ? (size_t)left : PIECE;

        e = atomic_load(d->cfg->must_stop)
                ? ERR_CANCELLED
                : spool_read(d->spool, at, d->piece, n);
        if (e == ERR_OK && gnutls_hash(d->hash, d->piece, n) != 0)
            e = ERR_INTERNAL;
    }
    return e;
}

static enum err start_hash(const struct checksum *expected,
                           gnutls_hash_hd_t *hash, struct checksum *sum)
{
    bool is_long = expected->type == CHECKSUM_SHA512;

    *sum = (struct checksum){is_long ? CHECKSUM_SHA512 : CHECKSUM_SHA256};
    return gnutls_hash_init(hash, is_long ? GNUTLS_DIG_SHA512
                                          : GNUTLS_DIG_SHA256) == 0
               ? ERR_OK
               : ERR_NOMEM;
}

/* ---- content codings --------------------------------------------------------------*/

struct spool_decoding {
    const struct origin_download *download;
    uint64_t at; /* in the spool */
    gnutls_hash_hd_t hash;
    bool is_compressed; /* also after decoding */
};

static enum err read_coded(void *arg, void *out, size_t max, size_t *got)
{
    struct spool_decoding *c = arg;
    const struct spool *s = c->download->spool;

    *got = (size_t)min_u64(max, s->len - c->at);
    c->at += *got;
    return spool_read(s, c->at - *got, out, *got);
}

static enum err hash_decoded(void *arg, const void *bytes, size_t len,
                             uint64_t offset)
{
    struct spool_decoding *c = arg;

    if (offset == 0)
        c->is_compressed = unpack_detect(bytes, len) != NULL;
    if (atomic_load(c->download->cfg->must_stop))
        return ERR_CANCELLED;
    return gnutls_hash(c->hash, bytes, len) == 0 ? ERR_OK : ERR_INTERNAL;
}

static bool names_compressed(const struct url *url)
{
    const char *dot = strrchr(url->path, '.');

    return dot != NULL && strchr(dot, '/') == NULL &&
           (strcasestr(dot, "gz") != NULL || strcasestr(dot, "zst") != NULL);
}

/* Some servers declare the compression of "disk.gz" as a content coding, although it is part
 * of the file. The checksum tells the two cases apart, or else the name. */
static enum err judge_coding(const struct origin_download *d,
                             struct download_result *result)
{
    const struct download_config *cfg = d->cfg;
    struct spool_decoding c = {.download = d};
    const struct unpack_config unpack = {.read = read_coded,
                                         .write = hash_decoded,
                                         .arg = &c,
                                         .max_bytes = cfg->max_bytes};
    struct unpack_result unpacked;
    struct checksum decoded;
    enum err e;

    if (!d->spool->is_coded ||
        checksum_equal(&result->checksum, &cfg->expected))
        return ERR_OK;
    e = start_hash(&cfg->expected, &c.hash, &decoded);
    if (e != ERR_OK)
        return e;
    e = unpack_run(&unpack, &unpacked, d->em);
    gnutls_hash_deinit(c.hash, decoded.digest);
    result->is_coded = checksum_equal(&decoded, &cfg->expected) ||
                       c.is_compressed || !names_compressed(cfg->url);
    if (result->is_coded)
        result->checksum = decoded;
    return e;
}

/* ---- the result -------------------------------------------------------------------*/

static void parse_known_etag(struct origin_download *d)
{
    const char *text = d->cfg->if_none_match;
    char *mark;

    copy_validator(d->known_etag, text != NULL ? text : "");
    mark = strstr(d->known_etag, ETAG_RESOURCE_MARK);
    d->known_resource =
        mark != NULL ? strtoull(mark + strlen(ETAG_RESOURCE_MARK), NULL, 16)
                     : url_resource_id(d->cfg->url);
    if (mark != NULL)
        *mark = '\0';
}

static void format_etag(const struct origin_download *d,
                        char out[static SPOOL_HEADER_SIZE])
{
    const struct spool *s = d->spool;

    if (*s->etag == '\0' || s->resource == url_resource_id(d->cfg->url))
        memcpy(out, s->etag, SPOOL_HEADER_SIZE);
    else if (snprintf(out, SPOOL_HEADER_SIZE,
                      "%s" ETAG_RESOURCE_MARK "%" PRIx64, s->etag,
                      s->resource) >= SPOOL_HEADER_SIZE)
        *out = '\0';
}

static enum err verify_spool(struct origin_download *d,
                             const struct checksum *actual)
{
    const struct download_config *cfg = d->cfg;
    size_t len = d->spool->len < SNIFF_BYTES ? d->spool->len : SNIFF_BYTES;
    char want[CHECKSUM_TEXT_SIZE], got[CHECKSUM_TEXT_SIZE];
    enum err e = spool_read(d->spool, 0, d->piece, len);

    if (e != ERR_OK || checksum_equal(actual, &cfg->expected))
        return e;
    if (is_html(d->piece, len, d->is_declared_html) && !names_html(cfg->url))
        return refuse_html(cfg->url, d->em);
    if (!has_checksum(d))
        return ERR_OK;
    if (d->has_other_version)
        return refuse_change(d);
    checksum_format(&cfg->expected, want);
    checksum_format(actual, got);
    err_set(d->em, "the checksum does not match: expected %s, downloaded %s",
            want, got);
    return ERR_MISMATCH;
}

enum err download_run(const struct download_config *cfg,
                      struct download_result *out, struct errmsg *em)
{
    struct download_result result = {0};
    struct origin_download *d = calloc(1, sizeof *d);
    enum err e = d != NULL
                     ? start_hash(&cfg->expected, &d->hash, &result.checksum)
                     : ERR_NOMEM;

    if (e != ERR_OK) {
        free(d);
        return e;
    }
    d->cfg = cfg;
    d->spool = cfg->spool;
    d->em = em;
    parse_known_etag(d);
    e = hash_known(d);
    if (e == ERR_OK)
        e = complete_spool(d, &result);
    gnutls_hash_deinit(d->hash, result.checksum.digest);
    if (e == ERR_OK)
        e = judge_coding(d, &result);
    if (e == ERR_OK)
        e = verify_spool(d, &result.checksum);
    format_etag(d, result.etag);
    if (e == ERR_OK)
        *out = result;
    out->has_expired = result.has_expired;
    free(d);
    return e;
}

/* ---- a sums file ----------------------------------------------------------------*/

static enum err on_sums_body(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

struct sums_decoding {
    struct slice input;
    struct buf text;
};

static enum err read_sums(void *arg, void *out, size_t max, size_t *got)
{
    struct slice *input = &((struct sums_decoding *)arg)->input;

    *got = (size_t)min_u64(max, input->len);
    memcpy(out, input->ptr, *got);
    *input = (struct slice){input->ptr + *got, input->len - *got};
    return ERR_OK;
}

static enum err write_sums(void *arg, const void *bytes, size_t len,
                           uint64_t offset)
{
    return buf_add(&((struct sums_decoding *)arg)->text, bytes, len);
}

/* Replace a compressed `text` with its content. */
static enum err decode_sums(struct buf *text, struct errmsg *em)
{
    struct sums_decoding c = {.input = {text->ptr, text->len}};
    const struct unpack_config cfg = {.read = read_sums,
                                      .write = write_sums,
                                      .arg = &c,
                                      .max_bytes = SUMS_MAX};
    struct unpack_result result;
    enum err e;

    if (unpack_detect(text->ptr, text->len) == NULL)
        return ERR_OK;
    buf_init(&c.text, SUMS_MAX);
    e = unpack_run(&cfg, &result, em);
    buf_clear(text);
    *text = c.text;
    return e;
}

enum err download_text(const struct download_config *cfg, const struct url *url,
                       struct buf *text, struct errmsg *em)
{
    struct origin_request r = {
        .url = url,
        .policy = cfg->policy,
        .must_stop = cfg->must_stop,
        .headers = url_shares_login(cfg->url, url) ? cfg->headers : NULL,
        .on_body = on_sums_body,
        .arg = text};
    struct download_retry retry;
    enum err e;

    reset_retry(&retry);
    do {
        text->len = 0;
        err_set(em, "%s", "");
        e = send_request(cfg, &r, em);
    } while (wait_to_retry(&retry, &r, &e, false, em));
    if (e == ERR_OK)
        e = decode_sums(text, em);
    if (e == ERR_OK && is_html(text->ptr, text->len, false))
        e = refuse_html(url, em);
    return e;
}

/* The URL of `sums` with `suffix` after its path, and the same credentials. */
static bool add_suffix(const struct url *sums, const char *suffix,
                       struct url *out)
{
    int len = (int)strcspn(sums->text, "?");

    *out = *sums;
    return snprintf(out->text, sizeof out->text, "%.*s%s%s", len, sums->text,
                    suffix, sums->text + len) < (int)sizeof out->text;
}

/* Servers report a missing file with 404, with 403, or with an HTML page. */
static enum err read_signature(const struct download_config *cfg,
                               const struct url *sums, struct buf *out,
                               struct errmsg *em)
{
    static const char *const suffixes[] = {".gpg", ".sign", ".asc", ".sig"};
    struct url url;

    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        enum err e = add_suffix(sums, suffixes[i], &url)
                         ? download_text(cfg, &url, out, em)
                         : ERR_NOT_FOUND;

        if (e == ERR_OK && out->len > 0)
            return e;
        if (e != ERR_OK && e != ERR_NOT_FOUND && e != ERR_REFUSED &&
            e != ERR_PARSE)
            return e;
        err_set(em, "%s", "");
    }
    err_set(em, "it is not clear-signed, and the server has no signature with "
                "the same name and the suffix .gpg, .sign, .asc or .sig");
    return ERR_MISMATCH;
}

static bool is_clear_signed(const struct buf *text)
{
    static const char header[] = "-----BEGIN PGP SIGNED MESSAGE-----";

    return text->len > 0 &&
           memmem(text->ptr, text->len, header, strlen(header)) != NULL;
}

/* Replace `text` with its signed part. */
static enum err verify_sums(const struct download_config *cfg,
                            const struct url *sums, struct buf *text,
                            char signer[static GPGV_FINGERPRINT_SIZE],
                            struct errmsg *em)
{
    struct gpgv_config gpgv = {.keyring = cfg->keyring,
                               .must_stop = cfg->must_stop};
    struct buf signature;
    enum err e = ERR_OK;

    buf_init(&signature, SUMS_MAX);
    if (!is_clear_signed(text))
        e = read_signature(cfg, sums, &signature, em);
    /* Some vendors publish a clear-signed copy instead of a detached signature. */
    if (e == ERR_OK && is_clear_signed(&signature)) {
        buf_clear(text);
        *text = signature;
        buf_init(&signature, SUMS_MAX);
    }
    gpgv.signature = (struct slice){signature.ptr, signature.len};
    if (e == ERR_OK)
        e = gpgv_verify(&gpgv, text, signer, em);
    if (e != ERR_OK && *em->text == '\0')
        err_set(em, "%s", err_text(e));
    if (e != ERR_OK)
        err_wrap(em, "the sums file is not verified");
    buf_clear(&signature);
    return e;
}

enum err download_checksum(const struct download_config *cfg,
                           const struct url *sums, struct checksum *out,
                           char signer[static GPGV_FINGERPRINT_SIZE],
                           struct errmsg *em)
{
    struct buf text;
    enum err e;

    buf_init(&text, SUMS_MAX);
    e = download_text(cfg, sums, &text, em);
    if (e == ERR_TOO_LARGE)
        err_set(em, "the sums file is larger than %u MiB", SUMS_MAX >> 20);
    else if (e != ERR_OK && e != ERR_CANCELLED && e != ERR_NOMEM)
        err_wrap(em, "the sums file cannot be read");
    if (e == ERR_OK && cfg->keyring.len > 0)
        e = verify_sums(cfg, sums, &text, signer, em);
    if (e == ERR_OK)
        e = checksum_find(text.len > 0 ? (const char *)text.ptr : "", text.len,
                          cfg->url->path, out, em);
    buf_clear(&text);
    return e;
}
