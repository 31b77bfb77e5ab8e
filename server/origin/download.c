#include "server/origin/download.h"

#include <ctype.h>
#include <gnutls/crypto.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/rng.h"
#include "base/units.h"
#include "server/origin/request.h"
#include "server/origin/spool.h"
#include "server/origin/url.h"

#define ATTEMPTS 3      /* in a row without a new byte */
#define OUTAGE_MS 60000 /* of an origin that has sent a part of the file */
#define SAVE_MS 30000   /* a power failure loses this much of a download */
#define POLL_MS 50      /* interval between checks of `must_stop` */
#define SNIFF_BYTES 512 /* that are searched for the beginning of HTML */
#define SUMS_MAX (8u << 20)
#define PIECE 65536

/* ---- retries ------------------------------------------------------------------*/

struct download_retry {
    struct backoff backoff;
    uint64_t since_ms; /* of the latest progress */
    unsigned failures; /* that count against ATTEMPTS */
};

static void reset_retry(struct download_retry *r)
{
    *r = (struct download_retry){.since_ms = clock_mono_ms()};
    backoff_init(&r->backoff, 200, 8000);
}

/* Wait before another attempt, and return true; or return false with the final error in `*e`.
 * A URL that has never worked fails soon, since it is probably mistyped. */
static bool wait_to_retry(struct download_retry *r, enum err *e, bool has_bytes,
                          const atomic_bool *must_stop)
{
    uint64_t until_ms = clock_mono_ms();

    if (*e != ERR_UNREACHABLE && *e != ERR_TRUNCATED)
        return false;
    r->failures += *e == ERR_TRUNCATED || !has_bytes;
    if (r->failures >= ATTEMPTS || until_ms - r->since_ms > OUTAGE_MS)
        return false;
    until_ms += backoff_fail(&r->backoff, rng_u64());
    while (!atomic_load(must_stop)) {
        if (clock_mono_ms() >= until_ms)
            return true;
        poll(NULL, 0, POLL_MS);
    }
    *e = ERR_CANCELLED;
    return false;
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

struct origin_download {
    const struct download_config *cfg;
    struct spool *spool;
    struct errmsg *em;
    gnutls_hash_hd_t hash; /* of all bytes in the spool */
    uint64_t at;           /* the offset of the next byte of the response */
    uint64_t saved_ms;
    struct addr remote;
    bool is_declared_html;
    bool has_other_version; /* a response had other validators than the first */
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
 * continues, and its content decides. */
static enum err check_version(struct origin_download *d,
                              const struct response_head *head, uint64_t total)
{
    const struct spool *s = d->spool;

    d->has_other_version |= differs(s->etag, head->etag) ||
                            differs(s->last_modified, head->last_modified);
    if ((d->has_other_version && !has_checksum(d)) ||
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

static enum err on_file_head(void *arg, const struct response_head *head)
{
    struct origin_download *d = arg;
    struct spool *s = d->spool;
    uint64_t total = head->length > 0 ? (uint64_t)head->length : 0;
    enum err e;

    d->at = 0;
    d->remote = head->remote;
    d->is_declared_html = strncasecmp(head->content_type, "text/html", 9) == 0;
    if (head->status != 200)
        parse_content_range(head->content_range, &d->at, &total);
    /* The earlier response had no length, and lacked only its end mark. */
    if (head->status == 416) {
        d->at = s->len;
        return total == s->len ? check_version(d, head, total)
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
    if (head->status == 200) {
        copy_validator(s->etag, head->etag);
        copy_validator(s->last_modified, head->last_modified);
    }
    d->saved_ms = clock_mono_ms();
    return spool_save(s);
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

static enum err on_file_body(void *arg, const void *bytes, size_t len)
{
    struct origin_download *d = arg;
    uint64_t ahead = d->spool->len - d->at;
    size_t known = ahead < len ? (size_t)ahead : len;
    enum err e = compare_known(d, bytes, known);

    atomic_store(d->cfg->is_writing, true);
    if (e == ERR_OK && known < len)
        e = append_new(d, (const uint8_t *)bytes + known, len - known);
    atomic_store(d->cfg->is_writing, false);
    return e == ERR_OK ? d->cfg->on_received(d->cfg->arg, len, &d->remote) : e;
}

/* If-Range does not permit a weak ETag. */
static const char *choose_validator(const struct spool *s)
{
    if (*s->etag != '\0' && strncmp(s->etag, "W/", 2) != 0)
        return s->etag;
    return *s->last_modified != '\0' ? s->last_modified : NULL;
}

/* Without a validator or a checksum, only a comparison of all bytes can detect a change. */
static enum err request_rest(struct origin_download *d)
{
    const struct spool *s = d->spool;
    const char *validator = choose_validator(s);
    char known[SPOOL_HEADER_SIZE] = "";
    struct origin_request r = {
        .url = d->cfg->url,
        .policy = d->cfg->policy,
        .must_stop = d->cfg->must_stop,
        .may_leave_https = has_checksum(d),
        .offset = validator != NULL || has_checksum(d) ? s->len : 0,
        .if_range = validator,
        .on_head = on_file_head,
        .on_body = on_file_body,
        .arg = d};
    enum err e;

    if (s->len == 0 && d->cfg->if_none_match != NULL)
        copy_validator(known, d->cfg->if_none_match);
    r.if_none_match = *known != '\0' ? known : NULL;
    e = request_run(&r, d->em);
    if (e == ERR_OK && (d->at < s->len || s->len < s->total)) {
        err_set(d->em, "the download from %s is truncated", r.url->host);
        return ERR_TRUNCATED;
    }
    return e;
}

static enum err complete_spool(struct origin_download *d)
{
    struct spool *s = d->spool;
    struct download_retry retry;
    enum err e = ERR_OK;

    reset_retry(&retry);
    while (s->total == 0 || s->len < s->total) {
        uint64_t before = s->len;

        err_set(d->em, "%s", "");
        e = request_rest(d);
        if (s->len > before)
            reset_retry(&retry);
        if (!wait_to_retry(&retry, &e, s->len > 0, d->cfg->must_stop))
            break;
        e = ERR_OK;
    }
    if (e != ERR_OK || s->total == s->len)
        return e;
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

enum err download_run(const struct download_config *cfg, struct checksum *out,
                      struct errmsg *em)
{
    bool is_long = cfg->expected.type == CHECKSUM_SHA512;
    struct checksum actual = {is_long ? CHECKSUM_SHA512 : CHECKSUM_SHA256};
    struct origin_download *d = calloc(1, sizeof *d);
    enum err e;

    if (d == NULL ||
        gnutls_hash_init(&d->hash, is_long ? GNUTLS_DIG_SHA512
                                           : GNUTLS_DIG_SHA256) != 0) {
        free(d);
        return ERR_NOMEM;
    }
    d->cfg = cfg;
    d->spool = cfg->spool;
    d->em = em;
    e = hash_known(d);
    if (e == ERR_OK)
        e = complete_spool(d);
    gnutls_hash_deinit(d->hash, actual.digest);
    if (e == ERR_OK)
        e = verify_spool(d, &actual);
    if (e == ERR_OK)
        *out = actual;
    free(d);
    return e;
}

/* ---- a sums file ----------------------------------------------------------------*/

static enum err on_sums_body(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

enum err download_checksum(const struct download_config *cfg,
                           const struct url *sums, struct checksum *out,
                           struct errmsg *em)
{
    struct buf text;
    struct origin_request r = {.url = sums,
                               .policy = cfg->policy,
                               .must_stop = cfg->must_stop,
                               .on_body = on_sums_body,
                               .arg = &text};
    struct download_retry retry;
    enum err e;

    buf_init(&text, SUMS_MAX);
    reset_retry(&retry);
    do {
        text.len = 0;
        e = request_run(&r, em);
    } while (wait_to_retry(&retry, &e, false, cfg->must_stop));
    if (e == ERR_OK && is_html(text.ptr, text.len, false))
        e = refuse_html(sums, em);
    if (e == ERR_OK)
        e = checksum_find(text.len > 0 ? (const char *)text.ptr : "", text.len,
                          cfg->url->path, out, em);
    else if (e == ERR_TOO_LARGE)
        err_set(em, "the sums file is larger than %u MiB", SUMS_MAX >> 20);
    else if (e != ERR_CANCELLED && e != ERR_NOMEM)
        err_wrap(em, "the sums file cannot be read");
    buf_clear(&text);
    return e;
}
