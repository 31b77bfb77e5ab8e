/* The mount's requests to the node. They run concurrently, and each is repeated until the node
 * gives a final response:
 *
 *     WAITING --due--> RUNNING --final response--> done
 *     RUNNING --no connection, or a temporary error--> WAITING
 *     any --deadline, or a signal to the calling process--> done
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"
#include "cli/client/api.h"
#include "cli/cmd/mount/libfuse.h"

#define REQUEST_FOREVER UINT64_MAX
#define REQUEST_SUBJECT_SIZE 208

struct requests;
struct fs_request;

/* The end of a request. The callback may free `r`, or send it again. `errnum` is:
 *   0          the status is 2xx, and `r->reply` has the response
 *   ENOENT     the node does not know the image
 *   EACCES     the node refuses the login
 *   EHOSTDOWN  the deadline has passed, or the node is down and `is_optional` is set
 *   EINTR      the calling process has received a signal
 *   ENOTCONN   the mount is ending
 *   EIO, ENOMEM */
typedef void request_done_fn(struct fs_request *r, int errnum);

struct fs_request {
    /* The caller sets these fields before request_send(). */
    const char *method; /* NULL: GET */
    struct path path;   /* owned */
    uint64_t offset;    /* of the byte range */
    size_t len;         /* of the byte range; 0: the request has no range */
    /* Counts the running requests of one open file, to limit them. May be NULL. */
    unsigned *running;
    bool is_optional; /* the request does not wait for a node that is down */
    char
        subject[REQUEST_SUBJECT_SIZE]; /* for messages, as "debian:13"; or "" */

    fuse_req_t req; /* the kernel's request that waits for this one, or NULL */
    struct http_reply reply;

    struct requests *owner; /* private, as all that follow */
    struct list node;
    request_done_fn *done;
    struct http *http; /* NULL unless RUNNING */
    void *curl;
    struct http_request rq;
    char range[48];
    uint64_t due_ms, deadline_ms;
    struct backoff backoff;
    bool is_interrupted;
    bool has_renewed_login;
};

/* `node` is borrowed, and is the model for all connections. May fail with ERR_NOMEM. */
ERR_RESULT enum err requests_new(struct http *node, struct requests **out);
/* No request may be pending. `rs` may be NULL. */
void requests_free(struct requests *rs);

/* Start, advance and finish requests. Then sleep until one of them needs attention, or until one
 * of the two descriptors is readable. A descriptor may be -1. Returns whether the first one is
 * readable. */
bool requests_run(struct requests *rs, const int fds[static 2]);

bool requests_has_pending(const struct requests *rs);

/* Cancel the running attempts, which requests_run() then repeats. Call this before fork(), because
 * libcurl resolves host names in threads. */
void requests_suspend(struct requests *rs);

/* End all requests for which the kernel waits, with ENOTCONN. */
void requests_abort(struct requests *rs);

/* Prepare a zeroed or cleared request. `timeout_ms` covers all later calls of request_send(). */
void request_init(struct fs_request *r, struct requests *rs, fuse_req_t req,
                  uint64_t timeout_ms, request_done_fn *done);

/* Queue the request. `done` never runs inside this call. */
void request_send(struct fs_request *r, uint64_t delay_ms);

/* Queue a request that sends nothing. It ends with EHOSTDOWN at its deadline or after
 * request_wake(), or earlier with EINTR or ENOTCONN. `done` runs inside neither call. */
void request_sleep(struct fs_request *r);
void request_wake(struct fs_request *r);

/* Returns the JSON object in the response, which the caller releases. Returns NULL if the
 * response is something else. */
json_t *request_parse(const struct fs_request *r);

/* Print that the response is not what the API specifies. Returns EIO. */
int request_reject(struct fs_request *r);

/* Release the memory of the request. A pending request is cancelled without a call of `done`. */
void request_clear(struct fs_request *r);
