/* Where this host keeps its trusted certificate authorities. Each distribution has its own
 * path, and the path that is compiled into libcurl is that of the build host.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/* Why a node cannot verify a certificate while ca_store_is_empty(). */
#define CA_STORE_MISSING                                                       \
    "this node has no CA certificates; install the package ca-certificates, "  \
    "or set SSL_CERT_FILE"

/* A certificate is trusted if either path has its authority. Pass both to libcurl, even if
 * they are NULL, because libcurl fails if one of its default paths is missing. */
struct ca_store {
    const char *file; /* a PEM bundle, or NULL */
    const char *dir;  /* a directory of PEM files, or NULL */
};

/* `file` and `dir` are the user's choice, and are borrowed by the result. Each may be NULL or
 * empty, which selects that of the system. Reads the file system on each call. */
struct ca_store ca_store_find(const char *file, const char *dir);

static inline bool ca_store_is_empty(struct ca_store store)
{
    return store.file == NULL && store.dir == NULL;
}
