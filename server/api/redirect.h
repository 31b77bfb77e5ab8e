/* Redirects from a name that can move, a tag or a channel, to the immutable address of its content.
 *
 * `curl -C -`, `wget -c` and each connection of aria2c request the name again, with a Range but
 * without If-Range. If the name has moved meanwhile, they would join the parts of two versions. The
 * node therefore remembers the target of each client's latest download from the first byte, and
 * sends that client's requests for later bytes to the same target. /files follows the same rules, but serves
 * the target itself.
 *
 * In a cluster, the client may have begun a later download on another member. A range without an
 * end is therefore refused if the remembered target is not the current one.
 *
 * qemu-img and rclone begin a new download with HEAD, and then request ranges with an end, in any
 * order. After a HEAD that saw another target, such ranges therefore get the current one. The
 * remembered download stays for open ranges, because `curl -I` can precede `curl -C -`.
 *
 * Thread: as each function says. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "crypto/hash.h"
#include "server/api/begun_downloads.h"
#include "server/http/call.h"

enum redirect_role {
    REDIRECT_VALIDATES,  /* with If-Range, the target detects other content */
    REDIRECT_INSPECTS,   /* HEAD */
    REDIRECT_BEGINS,     /* requests the first byte */
    REDIRECT_READS_PART, /* a later range with an end, or a suffix */
    REDIRECT_RESUMES     /* a later range without an end */
};

/* A request as a step of its client's download. */
struct followed_download {
    struct hash id; /* identifies the client and the requested path */
    /* The same without the caller's name. Up to 0.9.0, a node without a password ignored tokens. */
    struct hash nameless;
    enum redirect_role role;
    /* ---- */
    /* Not empty if the request is refused: the other target that it may continue. */
    char remembered[DOWNLOAD_TARGET_SIZE];
    /* If the request begins a download: the target of the client's previous one, or "". */
    char previous[DOWNLOAD_TARGET_SIZE];
};

/* [http] */
void download_identify(const struct call *c, struct followed_download *out);
/* [loop] Replace the name's current `target` by that of the download that the request continues, or
 * refuse the request. ERR_NOMEM */
ERR_RESULT enum err download_follow(struct daemon *daemon,
                                    struct followed_download *f,
                                    char target[static DOWNLOAD_TARGET_SIZE]);
static inline bool download_is_refused(const struct followed_download *f)
{
    return f->remembered[0] != '\0';
}
/* [http] Reply with that refusal. `path` follows both targets, and may be NULL. */
void reply_name_moved(struct call *c, const struct followed_download *f,
                      const char *target, const char *path);

/* Begins the struct of a handler's job. */
struct redirect_job {
    struct http_job job;
    struct followed_download download;
    /* ---- */
    /* Below /api/v1/, encoded, and possibly with a query: "blobs/HASH". */
    char target[DOWNLOAD_TARGET_SIZE];
};

/* [http] As call_job(), for a struct that begins with a struct redirect_job. */
void *redirect_job_new(struct call *c, size_t size, job_fn *run);

/* [loop] Finish the job with the name's current target, or with the target of the download that
 * the request continues. */
void redirect_finish(struct redirect_job *r, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* [http] Reply with the redirect, or with the refusal to resume. The query of the request is kept,
 * and so is `path`, which is not decoded, is appended after a slash, and may be NULL. */
void reply_redirect(struct call *c, const char *path);
/* [http] The same with another query, which is encoded and may be "". */
void reply_redirect_with(struct call *c, const char *path, const char *query);
