#include "server/api/redirect.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "peers/membership/members.h"
#include "server/api/auth/login.h"
#include "server/daemon.h"
#include "server/http/reply.h"
#include "server/node/membership.h"

#define API_ROOT "/api/v1/"

/* ---- on the loop --------------------------------------------------------*/

static bool continues_download(const struct followed_download *f,
                               const struct begun_download *d)
{
    return f->role == REDIRECT_RESUMES ||
           (f->role == REDIRECT_READS_PART && !d->is_outdated);
}

static bool may_have_other_members(const struct node *n)
{
    return n->cluster.now != NULL ? members_len(n->cluster.now->members) > 1
                                  : node_has_cluster(n);
}

/* The row must not expire while the client retries, or the client would get a mixture. */
static enum err note_refusal(struct begun_downloads *all,
                             struct followed_download *f,
                             const struct begun_download *d, const char *target)
{
    bool is_outdated = d->is_outdated;
    enum err e;

    memcpy(f->remembered, d->target, sizeof f->remembered);
    e = begun_downloads_begin(all, &f->id, f->remembered);
    if (is_outdated)
        begun_downloads_inspect(all, &f->id, target);
    return e;
}

enum err download_follow(struct daemon *daemon, struct followed_download *f,
                         char target[static DOWNLOAD_TARGET_SIZE])
{
    struct begun_downloads *all = daemon->downloads;
    const struct begun_download *d = begun_downloads_find(all, &f->id);

    if (f->role == REDIRECT_BEGINS) {
        if (d != NULL)
            memcpy(f->previous, d->target, sizeof f->previous);
        return begun_downloads_begin(all, &f->id, target);
    }
    if (d == NULL && f->role == REDIRECT_RESUMES)
        d = begun_downloads_find(all, &f->nameless);
    if (d != NULL && f->role == REDIRECT_RESUMES &&
        strcmp(d->target, target) != 0 && may_have_other_members(daemon->node))
        return note_refusal(all, f, d, target);
    if (d != NULL && continues_download(f, d))
        memcpy(target, d->target, DOWNLOAD_TARGET_SIZE);
    if (f->role == REDIRECT_INSPECTS)
        begun_downloads_inspect(all, &f->id, target);
    return ERR_OK;
}

void redirect_finish(struct redirect_job *r, const char *fmt, ...)
{
    va_list args;

    if (job_finish_early(&r->job, ERR_OK))
        return;
    va_start(args, fmt);
    vsnprintf(r->target, sizeof r->target, fmt, args);
    va_end(args);
    job_finish(&r->job,
               download_follow(r->job.daemon, &r->download, r->target));
}

/* ---- http ---------------------------------------------------------------*/

static enum redirect_role role_of(const struct call *c)
{
    const char *range = call_header(c, "Range");
    struct byte_ranges r;

    if (c->is_head)
        return REDIRECT_INSPECTS;
    if (call_header(c, "If-Range") != NULL)
        return REDIRECT_VALIDATES;
    if (byte_ranges_parse(range, INT64_MAX, &r) != BYTE_RANGES_SOME ||
        r.at[0].begin == 0)
        return REDIRECT_BEGINS;
    /* The parsed form does not distinguish "N-" from the suffix "-N". */
    return isdigit((unsigned char)strrchr(range, '-')[1]) ? REDIRECT_READS_PART
                                                          : REDIRECT_RESUMES;
}

static void hash_download(const struct call *c, const char *caller,
                          struct hash *out)
{
    const char *agent = call_header(c, "User-Agent");
    char client[CALL_CLIENT_SIZE], text[URI_MAX + 1024];

    call_client(c, client);
    snprintf(text, sizeof text, "%s\n%s\n%s\n%.256s\n%.*s", client,
             c->caller.node, caller, agent != NULL ? agent : "",
             (int)strcspn(c->target, "?"), c->target);
    hash_bytes(text, strlen(text), out);
}

void download_identify(const struct call *c, struct followed_download *out)
{
    out->role = role_of(c);
    hash_download(c, c->caller.name, &out->id);
    if (out->role == REDIRECT_RESUMES)
        hash_download(c, "", &out->nameless);
}

void *redirect_job_new(struct call *c, size_t size, job_fn *run)
{
    struct redirect_job *r = call_job(c, size, run, NULL);

    if (r != NULL)
        download_identify(c, &r->download);
    return r;
}

/* Append a part of the request target. Bytes that a URL must not contain are encoded. */
static enum err add_encoded(struct buf *out, char separator, const char *text)
{
    enum err e = buf_add_u8(out, (uint8_t)separator);

    for (; *text != '\0' && e == ERR_OK; text++) {
        uint8_t byte = (uint8_t)*text;

        e = byte <= ' ' || byte >= 0x7f || strchr("#\\", byte) != NULL
                ? buf_printf(out, "%%%02X", byte)
                : buf_add_u8(out, byte);
    }
    return e;
}

/* A relative address stays correct under the path prefix of a proxy. A node that forwards the
 * response accepts only an absolute path, to which it adds its own prefix. */
static enum err add_root(struct buf *out, const struct call *c)
{
    size_t depth = c->uri.segments_len - 3; /* below API_ROOT */
    enum err e = ERR_OK;

    if (c->is_forwarded)
        return buf_printf(out, API_ROOT);
    depth += c->uri.rest != NULL;
    for (const char *p = c->uri.rest; p != NULL && *p != '\0'; p++)
        depth += *p == '/';
    while (depth-- > 0 && e == ERR_OK)
        e = buf_printf(out, "../");
    return e;
}

void reply_name_moved(struct call *c, const struct followed_download *f,
                      const char *target, const char *path)
{
    const char *slash = path != NULL ? "/" : "";

    path = path != NULL ? path : "";
    reply_problem(c, PROBLEM_NAME_MOVED,
                  "this client's latest download from this node was " API_ROOT
                  "%s%s%s, but the name now means " API_ROOT "%s%s%s",
                  f->remembered, slash, path, target, slash, path);
}

void reply_redirect(struct call *c, const char *path)
{
    const char *query = strchr(c->target, '?');

    reply_redirect_with(c, path, query != NULL ? query + 1 : "");
}

void reply_redirect_with(struct call *c, const char *path, const char *query)
{
    const struct redirect_job *r = c->job;
    struct buf location;
    enum err e;

    if (download_is_refused(&r->download)) {
        reply_name_moved(c, &r->download, r->target, path);
        return;
    }
    buf_init(&location, URI_MAX);
    e = add_root(&location, c);
    if (e == ERR_OK)
        e = buf_printf(&location, "%s", r->target);
    if (e == ERR_OK && path != NULL)
        e = add_encoded(&location, '/', path);
    if (e == ERR_OK && *query != '\0')
        e = add_encoded(&location, strchr(r->target, '?') != NULL ? '&' : '?',
                        query);
    if (e == ERR_OK)
        e = buf_add_u8(&location, '\0');
    if (e == ERR_OK) {
        reply_empty(c, 307);
        reply_header(c, "Location", (const char *)location.ptr);
        reply_header(c, "Cache-Control", "no-store");
    } else if (e == ERR_NOMEM) {
        reply_err(c, e, SUBJECT_NODE, NULL);
    } else {
        reply_problem(c, PROBLEM_URI_TOO_LONG,
                      "the address of the content would exceed %d bytes",
                      URI_MAX);
    }
    buf_clear(&location);
}
