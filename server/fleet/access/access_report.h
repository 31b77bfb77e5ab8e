/* A node's report on its logins. Every member can read it, so it contains no secret.
 *
 * Thread: the loop. */
#pragma once

#include "base/addr.h"
#include "base/buf.h"

#define ACCESS_REPORT_MAX 512 /* encoded bytes */

struct api;

struct access_report {
    uint64_t digest;     /* see credentials_digest() */
    bool requires_login; /* a password is set here, or for the cluster */
    bool trusts_local;   /* http.local_trust */
    struct addr remote;  /* where it serves TLS; zeroed: nowhere */
    uint64_t anonymous;  /* the number of tokens with TOKEN_BY_ANONYMOUS */
    /* The names of those tokens and of those with TOKEN_BY_UNKNOWN, for people; may be shortened. */
    char tokens[256];
};

/* Set all fields but `digest` and `remote`. */
void access_report_read_logins(struct access_report *r, struct api *api);
/* Set `remote`. This lists the machine's interfaces. */
void access_report_read_address(struct access_report *r, struct api *api);

/* ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err access_report_write(const struct access_report *r,
                                        struct buf *out);
/* Returns false if the input is malformed. */
bool access_report_parse(struct cursor *c, struct access_report *out);
