/* The audit log, which records changes and refused requests with their callers.
 *
 * Each entry is a line of JSON in the file "audit" of the data directory:
 *
 *     {"id":1798063811123,"time":"2026-12-23T22:10:11.123Z","by":"token","name":"laptop",
 *      "address":"192.0.2.7","status":204,"method":"DELETE","action":"deleteTag",
 *      "target":"/api/v1/tags/base","request":"3fa2c1-88"}
 *
 * The file "audit.old" holds the earlier lines and gets half of the space. A line
 * has reached the kernel when audit_add() returns, so it survives a crash of this
 * process. If a line cannot be written, a warning is logged and the node
 * continues. The next successful write records how many lines were lost.
 * While the disk is stalled, entries wait in memory. The next call after the stall
 * writes them, with its own time.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "server/node/line_file.h"

struct audit;

/* The strings are borrowed for the call and must not contain secrets. They may
 * contain any bytes. A NULL or empty string is omitted, and a long one is
 * truncated. */
struct audit_entry {
    /* The kind of caller: "local" (a process on this machine), "token", "user",
     * "peer", "node" (this node) or "member" (a login on another node). */
    const char *by;
    const char *name;    /* token name, user name or peer id */
    const char *address; /* IP address, or id of the forwarding node */
    unsigned status;     /* HTTP status; 0: none */
    const char *method;  /* HTTP method */
    const char *action;  /* operationId, or a name like "removeMember" */
    const char *target;  /* the changed object, as the caller named it */
    const char *object;  /* its name, if `target` lacks that */
    const char *change;  /* what was set, such as "version=1.1" */
    const char *request; /* X-Request-Id */
    const char *reason;  /* free text */

    /* The caller was refused, and nothing changed. Of repeated refusals with
     * the same `by`, `name`, `address` and `status`, only the first is written
     * at once. The others are counted, and the count is written periodically. */
    bool is_refused;
    bool is_login; /* refused logins are counted separately */
};

/* No other process may use `data_dir`. `max_bytes` limits both files together.
 * The first entry creates the file. A failure to open the file is only logged.
 * ERR_NOMEM */
ERR_RESULT enum err audit_open(const char *data_dir, uint64_t max_bytes,
                               struct audit **out);
void audit_close(struct audit *a); /* may be NULL */

/* Does nothing if `a` is NULL. */
void audit_add(struct audit *a, const struct audit_entry *e);

/* Call `fn` for each line with an id below `before` (0: all lines), newest
 * first, until it returns false. The line has no newline and no NUL. Ids
 * increase strictly; an id is the Unix time in milliseconds, or slightly more.
 *   ERR_IO, ERR_NOMEM, ERR_ACCESS */
ERR_RESULT enum err audit_walk(struct audit *a, uint64_t before, line_fn *fn,
                               void *arg);

/* The id of the newest line, or 0. Never blocks. */
uint64_t audit_last_id(const struct audit *a);
