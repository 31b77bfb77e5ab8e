/* The names and addresses of services, and their text forms.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/buf.h"
#include "base/err.h"

#define SERVICE_NAME_SIZE 64 /* with the NUL */
#define SERVICES_MAX 64      /* on one node */

/* A name has 1 to 63 lower-case letters, digits, ".", "_" and "-", and begins with a letter
 * or digit. */
bool service_name_is_valid(const char *name);

/* ---- targets --------------------------------------------------------------*/

/* Where a service listens: a loopback TCP address or a Unix socket. Pass `sa` and `len` to
 * connect(). */
struct service_target {
    union {
        struct sockaddr sa;
        struct sockaddr_un un;
        struct sockaddr_storage storage;
    };
    socklen_t len;
};

#define SERVICE_TARGET_SIZE 120 /* of the text form, with the NUL */

/* Parse "unix:/PATH" or "http://HOST:PORT", where "http://" is optional. HOST is a loopback
 * address, or "localhost" for 127.0.0.1. ERR_PARSE, with the reason in `em`. */
ERR_RESULT enum err service_target_parse(const char *text,
                                         struct service_target *out,
                                         struct errmsg *em);
void service_target_format(const struct service_target *t,
                           char out[static SERVICE_TARGET_SIZE]);

/* ---- lists of names -------------------------------------------------------
 *
 * The form in which a node announces its services: at most SERVICES_MAX valid names in
 * ascending order, each followed by a space. */

bool service_list_is_valid(struct slice list);

/* Remove the first name from `list`, and copy it to `out`. Returns false at the end, and at a
 * name that is too long or lacks its space. */
bool service_list_next(struct slice *list, char out[static SERVICE_NAME_SIZE]);

/* `list` must be valid. */
bool service_list_has(struct slice list, const char *name);
