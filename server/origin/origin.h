/* Reads one URL into the store.
 *
 *     download thread:  origin --> checksum --> spool
 *     unpack thread:    spool --> decoder [--> extraction] [--> qemu-img] --> an add of the store
 *
 * The URL may also be a reference to an image in an OCI registry (oci.h). Its checksum is the
 * digest of its manifest, and the download is the layer that has the disk.
 *
 * The spool keeps the bytes as they were downloaded, so that a later read of the same URL
 * continues where this one stopped. A dropped connection is resumed without the caller.
 * No message or result contains the credentials or the query of a URL, or a header.
 *
 * Thread: the loop, for every function and callback that is not marked [any]. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "limits/limits.h"
#include "server/origin/checksum.h"
#include "server/origin/gpgv.h"
#include "server/origin/host_rule.h"

struct loop;
struct origin;
struct store;
struct store_add;

#define ORIGIN_URL_SIZE 8192 /* bytes of the longest URL, with its NUL */
#define ORIGIN_ETAG_SIZE 256
#define ORIGIN_NAME_SIZE 256

struct origin_url {
    char
        redacted[ORIGIN_URL_SIZE]; /* without credentials, query and fragment */
    char name
        [ORIGIN_NAME_SIZE]; /* the last part of the path, decoded; may be "" */
};

/* [any] Check a URL as far as that is possible without the network. `policy` and `out` may
 * be NULL.
 *   ERR_INVALID  it is neither an http or https URL nor an OCI reference
 *   ERR_ACCESS   the policy refuses its host */
ERR_RESULT enum err origin_check_url(const char *url,
                                     const struct host_policy *policy,
                                     struct origin_url *out, struct errmsg *em);

/* [any] Does the path of this URL end in the name of a disk, such as "debian.raw.xz"? */
bool origin_names_disk(const char *url);

/* [any] Check a header for origin_config. `em` repeats no part of it.
 *   ERR_INVALID  it is malformed, or the node sets this header itself */
ERR_RESULT enum err origin_check_header(const char *name, const char *value,
                                        struct errmsg *em);

/* [any] Check the form of a keyring for origin_config.
 *   ERR_PARSE  it is empty, or not base64
 *   ERR_TOO_LARGE, ERR_NOMEM */
#define ORIGIN_KEYRING_MAX (256u << 10) /* bytes after decoding */
ERR_RESULT enum err origin_check_keyring(const char *keyring);

/* [any] The length of the origin's own ETag at the beginning of a result's `etag`. */
size_t origin_etag_len(const char *etag);

struct origin_result {
    /* All content, verified but not yet finished. The callee must pass it to
     * store_add_finish() or store_add_abort(). NULL after origin_resolve(). */
    struct store_add *add;
    /* Of the bytes as downloaded: the expected checksum, or else their SHA-256. */
    struct checksum checksum;
    /* The key that has signed the sums file; "" without a keyring. */
    char signer[GPGV_FINGERPRINT_SIZE];
    /* The ETag, followed after a redirect by an id of the final URL. Printable ASCII; "": none */
    char etag[ORIGIN_ETAG_SIZE];
    char note[ERRMSG_MAX];      /* sentences for the user, as valid text */
    const char *compression;    /* as of unpack_run() */
    const char *converted_from; /* as of convert_to_raw() */
    uint64_t size;              /* of the content of `add` */
};

/* Runs once, never inside another function of this header. `result` is NULL after an error,
 * and `message` is then a sentence for the user. Both are borrowed for the call, and the
 * read is freed when the callback returns.
 *   ERR_CANCELLED    origin_stop() was called; the spool stays
 *   ERR_UNREACHABLE  the origin does not respond, or fails with 5xx; the spool stays
 * All other errors remove the spool, unless origin_has_expired():
 *   ERR_EXISTS       the origin confirms `if_none_match`
 *   ERR_ACCESS       the policy refuses a host or a redirect
 *   ERR_NOT_FOUND    404 or 410, or the sums file does not list the file
 *   ERR_REFUSED      another status, too many redirects, or an invalid certificate
 *   ERR_MISMATCH     the checksum is wrong, or the keyring does not verify the sums file
 *   ERR_CONFLICT     the file changed at the origin during the download
 *   ERR_TRUNCATED    the response or the compressed stream ends early
 *   ERR_PARSE        an HTML page, a damaged stream, an invalid sums file
 *   ERR_INVALID      the image cannot be converted, or no member, layer or platform can be chosen
 *   ERR_UNSUPPORTED  qemu-img or gpgv is not installed
 *   ERR_TOO_LARGE, ERR_NO_SPACE, ERR_IO, ERR_NOMEM */
typedef void origin_done_fn(enum err e, const struct origin_result *result,
                            const char *message, void *arg);

/* Strings are copied. Other pointers are borrowed until the read has ended. */
struct origin_config {
    struct loop *loop;
    const char *url;
    struct host_policy policy;
    /* Lines "NAME: VALUE\n" that origin_check_header() has accepted; may be NULL. They are sent
     * only to the scheme, host and port of `url`. */
    const char *headers;
    origin_done_fn *done;
    void *arg;

    const char *member; /* the file to extract; NULL: the only disk */

    /* Only for origin_resolve(): the architecture to choose from an index; NULL: the node's. */
    const char *arch;
    /* Only for origin_resolve(): OpenPGP public keys in base64; may be NULL. */
    const char *keyring;

    /* Only for origin_start(): */
    struct store *store;
    struct checksum checksum; /* of the bytes as downloaded; may be none */
    /* A file in an existing folder on the disk of the store, which is always used for the
     * same URL. The files SPOOL.state and SPOOL.state.new belong to it. */
    const char *spool;
    /* The `etag` of a result that the caller has already; may be NULL. */
    const char *if_none_match;
    bool unpacks;            /* decompress if the magic bytes are known */
    bool extracts;           /* the disk of an archive; needs `unpacks` */
    bool converts;           /* to a raw image; this implies `unpacks` */
    uint64_t max_bytes;      /* of the download and of the result; not 0 */
    struct limits *limits;   /* the node's speed limits; may be NULL */
    struct limit_own *limit; /* the transfer's priority and rate; may be NULL */
};

/* Start a read. After an error `done` does not run.
 *   errors of origin_check_url(), ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err origin_start(const struct origin_config *cfg,
                                 struct origin **out, struct errmsg *em);

/* Only look up the checksum of `cfg->url` in the sums file at `sums_url`. For an OCI
 * reference, `sums_url` is NULL, and the checksum comes from the registry. The result has
 * nothing but `checksum`, `signer` and `note`. Errors as of origin_start(), and those of
 * origin_check_keyring(). */
ERR_RESULT enum err origin_resolve(const struct origin_config *cfg,
                                   const char *sums_url, struct origin **out,
                                   struct errmsg *em);

enum origin_phase {
    ORIGIN_DOWNLOADING, /* and unpacking */
    ORIGIN_UNPACKING,   /* the download is complete */
    ORIGIN_CONVERTING
};

struct origin_progress {
    enum origin_phase phase;
    uint64_t total_bytes;    /* at the origin; 0: not known */
    uint64_t spooled_bytes;  /* of them downloaded, also by earlier reads */
    uint64_t consumed_bytes; /* of them unpacked */
    uint64_t received_bytes; /* from the network, by this read */
    /* The current bottleneck of the download: */
    struct limit_binding limit; /* zeroed: no limit */
    bool is_writing, is_receiving;
};

/* Cheap. There is no notification: poll it. */
void origin_get_progress(const struct origin *o, struct origin_progress *out);

/* Pause or cancel: `done` runs soon, with ERR_CANCELLED unless the read had failed. To
 * continue, start another read with the same spool after that. */
void origin_stop(struct origin *o);

/* For shutdown: stop, wait for the threads, and free the read. `done` does not run, and the
 * spool stays. Not from within `done`. May be NULL. */
void origin_close(struct origin *o);

/* From within `done`: has the origin denied a signed URL after a part of the file? A read of the
 * same URL with a new signature can then continue the spool. */
bool origin_has_expired(const struct origin *o);

/* [any] Append to a note, as far as the sentences fit. */
void origin_add_note(char note[static ERRMSG_MAX], const char *sentences);

/* [any that may block] Rename a spool that no read uses. After a failure, `to` counts as empty. */
void origin_move_spool(const char *from, const char *to);

/* [any that may block] Remove a spool that no read uses. A successful read leaves its
 * spool, so that a crash before the result is recorded costs no download. */
void origin_remove_spool(const char *spool);
