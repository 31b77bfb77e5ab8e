/* The formats of OCI registries: references, authentication challenges, tokens, indexes and
 * manifests. All input is untrusted, and no message repeats a reference or a token.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "server/origin/checksum.h"
#include "server/origin/url.h"

#define OCI_MANIFEST_MAX (4u << 20) /* bytes, as the specification recommends */
#define OCI_LAYERS_MAX 128
#define OCI_TOKEN_SIZE 16384
#define OCI_DISK_FOLDER "disk" /* of a containerDisk */

/* Does the text begin with "oci://", or with "oci+http://" for a registry without TLS? */
bool oci_is_reference(const char *text);

struct oci_reference {
    char repository[256];
    char tag[129];          /* "latest" if the reference has none */
    struct checksum digest; /* takes precedence over the tag; may be none */
};

/* Parse oci://[USER:PASSWORD@]REGISTRY/REPOSITORY[:TAG][@DIGEST]. `registry` receives the host
 * and the credentials; its `redacted` is the reference without the credentials.
 *   ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err oci_parse_reference(const char *text, struct url *registry,
                                        struct oci_reference *out,
                                        struct errmsg *em);

enum oci_scheme { OCI_SCHEME_NONE, OCI_SCHEME_BASIC, OCI_SCHEME_BEARER };

/* The strings are set only for OCI_SCHEME_BEARER, and are "" if they are absent or too long. */
struct oci_challenge {
    enum oci_scheme scheme;
    char realm[1024], service[256], scope[512];
};

/* Choose among the challenges of a WWW-Authenticate header. Bearer is preferred. */
void oci_parse_challenge(const char *header, struct oci_challenge *out);

/* Read the response of a token service. The token is safe to put into a header. ERR_PARSE */
ERR_RESULT enum err oci_parse_token(struct slice json,
                                    char out[static OCI_TOKEN_SIZE]);

enum oci_kind {
    OCI_INDEX, /* the manifests for the architecture, or that with the digest `member` */
    OCI_ARTIFACT, /* one digest: the file */
    OCI_IMAGE     /* the digests of all layers, from the top to the bottom */
};

struct oci_manifest {
    enum oci_kind kind;
    bool has_member; /* `member` names a file of the artifact */
    /* The end of `member` that remains to be extracted from a layer; may be NULL. */
    const char *inner_member;
    char name[128]; /* of the chosen file of an artifact, as valid text */
    char note[ERRMSG_MAX]; /* names the chosen file and the others; may be "" */
    size_t len;            /* at least 1 */
    struct checksum digests[OCI_LAYERS_MAX];
};

/* Read an index or a manifest, in the format of OCI or of Docker. `arch` may also have the
 * spelling of uname. `member` may be NULL.
 *   ERR_PARSE    the manifest is invalid, or exceeds a limit
 *   ERR_INVALID  the architecture is absent, or no file can be chosen; `em` lists the choices */
ERR_RESULT enum err oci_parse_manifest(struct slice json, const char *arch,
                                       const char *member,
                                       struct oci_manifest *out,
                                       struct errmsg *em);
