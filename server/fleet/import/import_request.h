/* What an import is asked to do, and how that is compared with earlier imports.
 *
 * A request is a JSON object with the members that import_request_parse() names. The node
 * keeps it in a file until the import ends, because it may contain credentials.
 *
 * Thread: any; no state. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"
#include "images/catalogue.h"
#include "server/origin/checksum.h"
#include "store/store.h"

/* All pointers are borrowed from `root`, and no string is NULL. */
struct import_request {
    json_t *root;
    const char *url;
    const char *checksum; /* a value, the URL of a sums file, or "" */
    const char *
        keyring; /* in base64; its keys must have signed the sums file; or "" */
    const char *headers; /* lines "NAME: VALUE\n", which are secret; or "" */
    const char *member;  /* of an archive, or "" */
    bool is_registry;    /* `url` is an OCI reference */
    const char *arch;    /* to choose from its index; "": the node's */
    bool unpacks, converts;
    bool extracts;       /* the disk of an archive */
    bool is_listed_only; /* see struct host_policy */
    bool may_read_blobs; /* the caller may read every blob */
    const char *name;    /* of a plain file, or "" */
    bool is_cached;      /* the plain file is stored as cache */
    /* The rest is set only for an image. */
    const char *image, *version;
    const char *format; /* that the file must have; "": any */
    json_t *metadata;   /* a patch for catalogue_put(); may be NULL */
    json_t *replicas;   /* as in a placement; NULL: keep the policy */
    bool has_hash;
    struct hash hash; /* that the result must have */
    /* The result is only downloaded, so that it can be signed. */
    bool is_unpublished;
    /* A publisher or a vendor vouches for the result. No other node may then say which content the
     * URL has. */
    bool is_first_hand;
};

/* Parse a request. On success, the caller releases `out->root`. ERR_PARSE, ERR_NOMEM */
ERR_RESULT enum err import_request_parse(const char *text,
                                         struct import_request *out);

/* Is `checksum` the URL of a sums file? */
bool import_is_sums_url(const char *checksum);

/* Compute the name under which imports share a result. `known` has the public URL, and the
 * resolved checksum or "". The key does not reveal the URL to anyone who lacks the cluster's
 * `secret`.
 * ERR_NOMEM */
ERR_RESULT enum err import_key(const struct import_request *rq,
                               const struct store_import *known,
                               const char *allowed_hosts, const char *secret,
                               char out[static HASH_TEXT_SIZE]);

/* The member `origin` of a version's metadata, or NULL if out of memory. `signer` is the
 * fingerprint of the key that has signed the sums file, or "". `note` is that of the transfer. */
json_t *import_origin_json(const struct import_request *rq,
                           const struct store_import *result,
                           const char *signer, const char *note);

enum import_match {
    IMPORT_UNKNOWN, /* only a download can show whether the content is the same */
    IMPORT_SAME,
    IMPORT_DIFFERENT
};

/* Compare a request with the recorded origin of a version. `known` has the request's public
 * URL and, if it is known, its checksum. For IMPORT_SAME, `known` receives the recorded
 * checksum and ETag. */
enum import_match import_compare(const struct import_request *rq,
                                 const struct image *im,
                                 struct store_import *known);

/* Copy the checksum of an earlier result, and its ETag if the URL is the same. */
void import_adopt(struct store_import *to, const char *url,
                  const char *checksum, const char *etag);
