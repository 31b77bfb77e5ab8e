/* The audit: who changed what, from where, and who was refused.
 *
 * Each entry is a line of JSON in the file "audit" of the data directory:
 *
 *     {"id":1798063811123,"time":"2026-12-23T22:10:11.123Z","by":"token","name":"laptop",
 *      "address":"192.0.2.7","status":204,"method":"DELETE","action":"deleteTag",
 *      "target":"/api/v1/tags/base","request":"3fa2c1-88"}
 *
 * Half of the space belongs to the file "audit.old", which has the lines before. A line
 * is with the system when audit_add() returns, so it survives the end of this process.
 * When a line cannot be written, the log tells it and the node goes on; the next line
 * that can be written says how many are missing.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct audit;

/* Texts are borrowed for the call; NULL or "" is left out. They may have any bytes; a
 * long one is cut. None may be a secret. */
struct audit_entry {
    const char *by;   /* how it was recognised: "local" (whoever is on this
                            machine), "token", "user", "peer", "node" (itself),
                            "member" (has a login at another node) */
    const char *name; /* of the token or the user; the id of the peer */
    const char
        *address;    /* IP address, without a port; the id of that other node */
    unsigned status; /* of HTTP; 0: none */
    const char *method;  /* of HTTP */
    const char *action;  /* operationId, or in the same form: "removeMember" */
    const char *target;  /* what was changed, as its user wrote it */
    const char *request; /* X-Request-Id */
    const char *reason;  /* in words */

    /* Nothing was changed, because this caller may not. Of many such entries with the same
     * `by`, `name`, `address` and `status` only the first gets a line at once; the others
     * are counted, and now and then a line has their number. */
    bool is_refused;
    bool is_login; /* refused logins are counted apart from other refusals */
};

/* `data_dir` belongs to this process alone; `max_bytes` is the size of both files. The
 * first entry makes the file. A file that cannot be opened is told in the log. ERR_NOMEM */
ERR_RESULT enum err audit_open(const char *data_dir, uint64_t max_bytes,
                               struct audit **out);
void audit_close(struct audit *a); /* may be NULL */

/* May be called with NULL, and then does nothing. */
void audit_add(struct audit *a, const struct audit_entry *e);

/* Call `fn` for each line with an id below `before` (0: for all), the newest first, until
 * it returns false. The line has no line end and no NUL. Ids rise; one is the time in
 * milliseconds since 1970, or a little more.
 *   ERR_IO, ERR_NOMEM, ERR_ACCESS */
typedef bool audit_line_fn(uint64_t id, const char *line, size_t len,
                           void *arg);
ERR_RESULT enum err audit_walk(struct audit *a, uint64_t before,
                               audit_line_fn *fn, void *arg);
