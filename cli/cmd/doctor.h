/* What `firn doctor` shares with the checks of older nodes in legacy.c.
 *
 * Thread: the main thread. */
#pragma once

#include "base/addr.h"
#include "cli/cmd/cmd.h"

/* DOCTOR_NOTE occurs only on a terminal. Elsewhere, and with --strict, most notices are warnings. */
enum doctor_verdict {
    DOCTOR_OK,
    DOCTOR_NOTE,
    DOCTOR_WARN,
    DOCTOR_FAIL,
    DOCTOR_VERDICTS
};

struct doctor {
    struct cli *c;
    const struct opts *o;
    bool is_here;         /* the node is, or would be, on this machine */
    struct addr http;     /* is_here: where the URL leads */
    json_t *node;         /* GET /api/v1/node; NULL: no node answers */
    enum err answer;      /* why not */
    bool is_refused;      /* a node responds, but not to this caller */
    json_t *settings;     /* name: setting; NULL: not known */
    json_t *findings;     /* GET /api/v1/findings; NULL: not known */
    char *metrics;        /* of an older node; NULL: not known */
    uint64_t asked_ms;    /* wall clock before and after the node said */
    uint64_t answered_ms; /* its own time, `date` */
    char date[40];
    /* The reason why the shared settings do not apply, or "". */
    char settings_error[ERRMSG_MAX];
    char data_dir[1024]; /* "" not known */
    bool has_broken_service;
    bool has_networks_finding;
    size_t counts[DOCTOR_VERDICTS];
    enum err failed; /* of writing */
};

typedef void doctor_check_fn(struct doctor *d);

/* Print one finding. `hint` says what to do; NULL or "": nothing. */
void doctor_say(struct doctor *d, enum doctor_verdict v, const char *check,
                const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));
/* A GET, and pages_walk_all(), for a check. After a failure, the result is NULL or false. Unless the
 * node has refused the request, the failure is reported. */
json_t *doctor_query(struct doctor *d, const char *path);
bool doctor_walk(struct doctor *d, const char *list, pages_fn *fn, void *arg);
/* The errors are those of http_send(). The caller clears `reply`. */
ERR_RESULT enum err doctor_get(struct doctor *d, const char *path,
                               struct http_reply *reply, struct errmsg *em);
/* A setting of the node as it is written in the file; "" when not known. */
const char *doctor_setting(const struct doctor *d, const char *name);
bool doctor_has_p2p(const struct doctor *d);
