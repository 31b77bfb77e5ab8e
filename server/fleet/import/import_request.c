#include "server/fleet/import/import_request.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_fields.h"
#include "base/text.h"
#include "crypto/cluster.h"
#include "server/origin/oci.h"
#include "server/origin/origin.h"

enum err import_request_parse(const char *text, struct import_request *out)
{
    struct import_request rq = {.root = json_loads(text, 0, NULL),
                                .checksum = "",
                                .keyring = "",
                                .headers = "",
                                .member = "",
                                .arch = "",
                                .name = "",
                                .image = "",
                                .version = "",
                                .format = ""};
    int unpacks, converts, is_listed_only, may_read_blobs;
    const char *hash;

    if (json_unpack(
            rq.root,
            "{s:s, s?s, s?s, s?s, s:b, s:b, s:b, s:b, s?s, s?s, s?s, "
            "s?s, s?o, s?o, s?s, s?s}",
            "url", &rq.url, "headers", &rq.headers, "member", &rq.member,
            "checksum", &rq.checksum, "unpack", &unpacks, "convert", &converts,
            "listed_only", &is_listed_only, "may_read_blobs", &may_read_blobs,
            "name", &rq.name, "image", &rq.image, "version", &rq.version,
            "format", &rq.format, "metadata", &rq.metadata, "replicas",
            &rq.replicas, "keyring", &rq.keyring, "arch", &rq.arch) != 0) {
        json_decref(rq.root);
        return ERR_PARSE;
    }
    rq.unpacks = unpacks || converts;
    rq.converts = converts;
    rq.is_registry = oci_is_reference(rq.url);
    rq.extracts =
        rq.unpacks && (converts || *rq.image != '\0' || *rq.member != '\0' ||
                       origin_names_disk(rq.url));
    rq.is_listed_only = is_listed_only;
    rq.may_read_blobs = may_read_blobs;
    hash = json_string_value(json_object_get(rq.root, "hash"));
    rq.has_hash = hash != NULL && hash_parse(hash, &rq.hash) == ERR_OK;
    rq.is_cached = json_is_true(json_object_get(rq.root, "cached"));
    rq.is_unpublished = json_is_false(json_object_get(rq.root, "publish"));
    rq.is_first_hand = rq.has_hash || rq.is_unpublished || *rq.keyring != '\0';
    *out = rq;
    return ERR_OK;
}

bool import_is_sums_url(const char *checksum)
{
    return strstr(checksum, "://") != NULL;
}

/* Mirrors keep the name of a file. Another name with the same checksum is probably a
 * mistake, which only a download reveals. The digest of a manifest was verified when it was
 * resolved, so all references to that manifest share a result.
 *
 * Knowing a checksum must not give access to content. A caller that cannot read blobs
 * therefore shares only the result of a request that it could have made itself: the same
 * URL, with its credentials and headers, under the same rule for hosts.
 *
 * An import that may extract a disk must not share the archive that a plain file or an import
 * by 0.3.0 keeps. A file that is named like a disk needs no such distinction, because every
 * import that unpacks it also extracts.
 *
 * The history of a node includes results that it took from other members. First-hand imports
 * therefore have keys of their own. */
enum err import_key(const struct import_request *rq,
                    const struct store_import *known, const char *allowed_hosts,
                    const char *secret, char out[static HASH_TEXT_SIZE])
{
    const char *checksum = known->checksum;
    bool by_checksum = rq->may_read_blobs && *checksum != '\0';
    const char *name = rq->is_registry ? "oci://" : path_last_part(known->url);
    json_t *parts =
        json_pack("[s, s, b, b, s?, b]", checksum, by_checksum ? name : rq->url,
                  (int)rq->unpacks, (int)rq->converts,
                  rq->may_read_blobs ? NULL : allowed_hosts,
                  (int)(!rq->may_read_blobs && rq->is_listed_only));
    const char *headers = by_checksum ? "" : rq->headers;
    bool is_distinct = *rq->member != '\0' || rq->is_registry ||
                       (rq->extracts && !origin_names_disk(rq->url));
    char *text = NULL;
    struct hash key;

    if ((!is_distinct && *headers == '\0') ||
        json_array_append_new(parts, json_pack("[b, s, s]", (int)rq->extracts,
                                               rq->member, headers)) == 0)
        text = json_dumps(parts, JSON_COMPACT);
    json_decref(parts);
    if (text == NULL)
        return ERR_NOMEM;
    cluster_key(secret, rq->is_first_hand ? "first-hand import" : "import",
                text, &key);
    hash_format(&key, out);
    free(text);
    return ERR_OK;
}

/* ---- the origin of a version ----------------------------------------------*/

static bool may_have_secrets(const char *url)
{
    /* In the path of an OCI reference, "@" precedes the digest. */
    const char *rest = oci_is_reference(url) ? strstr(url, "://") + 3 : NULL;

    return rest != NULL ? rest[strcspn(rest, "@/")] == '@'
                        : strpbrk(url, "?@#") != NULL;
}

/* A query or a header may select the file, so the public URL does not identify it. */
static bool is_redacted(const struct import_request *rq)
{
    return may_have_secrets(rq->url) || *rq->headers != '\0';
}

static const char *or_null(const char *text)
{
    return *text != '\0' ? text : NULL;
}

static const char *public_sums_url(const struct import_request *rq)
{
    return import_is_sums_url(rq->checksum) &&
                   !may_have_secrets(rq->checksum) &&
                   strlen(rq->checksum) < STORE_IMPORT_URL_SIZE
               ? rq->checksum
               : NULL;
}

json_t *import_origin_json(const struct import_request *rq,
                           const struct store_import *result,
                           const char *signer, const char *note)
{
    char etag[sizeof result->etag];

    snprintf(etag, sizeof etag, "%.*s", (int)origin_etag_len(result->etag),
             result->etag);
    return json_pack(
        "{s:s, s:b, s:s*, s:s*, s:s*, s:b, s:s*, s:s*, s:s*, s:s*}", "url",
        result->url, "redacted", (int)is_redacted(rq), "etag", or_null(etag),
        "checksum", or_null(result->checksum), "checksum_url",
        public_sums_url(rq), "unpack", (int)rq->unpacks, "convert",
        rq->converts ? "raw" : NULL, "member", or_null(rq->member), "signed_by",
        or_null(signer), "note", or_null(note));
}

void import_adopt(struct store_import *to, const char *url,
                  const char *checksum, const char *etag)
{
    struct checksum parsed;
    bool is_valid = strcmp(url, to->url) == 0 && strlen(etag) < sizeof to->etag;

    if (to->checksum[0] == '\0' &&
        checksum_parse(checksum, &parsed, NULL) == ERR_OK)
        checksum_format(&parsed, to->checksum);
    for (const char *p = etag; *p != '\0'; p++)
        is_valid &= *p >= ' ' && *p <= '~';
    snprintf(to->etag, sizeof to->etag, "%s", is_valid ? etag : "");
}

static enum import_match compare_origin(const struct import_request *rq,
                                        const json_t *origin,
                                        const struct store_import *known)
{
    const char *checksum = stored_string(origin, "checksum");
    const char *sums = public_sums_url(rq);

    if (json_is_true(json_object_get(origin, "unpack")) != rq->unpacks ||
        (*stored_string(origin, "convert") != '\0') != rq->converts ||
        strcmp(stored_string(origin, "member"), rq->member) != 0)
        return IMPORT_UNKNOWN;
    if (known->checksum[0] != '\0') {
        if (strcmp(checksum, known->checksum) == 0)
            return strcmp(path_last_part(stored_string(origin, "url")),
                          path_last_part(known->url)) == 0
                       ? IMPORT_SAME
                       : IMPORT_UNKNOWN;
        return strncmp(checksum, known->checksum, strlen("sha256:")) == 0
                   ? IMPORT_DIFFERENT
                   : IMPORT_UNKNOWN;
    }
    if (is_redacted(rq) ||
        !json_is_false(json_object_get(origin, "redacted")) ||
        strcmp(stored_string(origin, "url"), known->url) != 0)
        return IMPORT_UNKNOWN;
    return *rq->checksum == '\0' ||
                   (sums != NULL &&
                    strcmp(stored_string(origin, "checksum_url"), sums) == 0)
               ? IMPORT_SAME
               : IMPORT_UNKNOWN;
}

/* Without the digest, only the architecture distinguishes the platforms of one reference. */
static bool may_be_other_platform(const struct import_request *rq,
                                  const json_t *metadata,
                                  const struct store_import *known)
{
    return known->checksum[0] == '\0' && *rq->arch != '\0' &&
           strcmp(rq->arch, stored_string(metadata, "arch")) != 0;
}

enum import_match import_compare(const struct import_request *rq,
                                 const struct image *im,
                                 struct store_import *known)
{
    json_t *metadata = json_loads(im->json, 0, NULL);
    const json_t *origin = json_object_get(metadata, "origin");
    enum import_match match = may_be_other_platform(rq, metadata, known)
                                  ? IMPORT_UNKNOWN
                                  : compare_origin(rq, origin, known);

    if (match == IMPORT_SAME)
        import_adopt(known, stored_string(origin, "url"),
                     stored_string(origin, "checksum"),
                     stored_string(origin, "etag"));
    json_decref(metadata);
    return match;
}
