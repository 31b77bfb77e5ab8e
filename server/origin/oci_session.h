/* A session with one repository of an OCI registry: authentication, and verified manifests.
 *
 * The first request is anonymous. The credentials are sent only after a challenge, to the
 * registry or to the token service that the registry names.
 *
 * Thread: one at a time, which may block. */
#pragma once

#include "base/err.h"
#include "server/origin/download.h"
#include "server/origin/oci.h"

struct oci_session;

/* `headers` is as in struct origin_config. Its Authorization replaces the credentials of the
 * reference. No request is sent.
 *   errors of oci_parse_reference() */
ERR_RESULT enum err oci_session_new(const char *reference, const char *headers,
                                    struct oci_session **out,
                                    struct errmsg *em);
void oci_session_free(struct oci_session *s); /* may be NULL */

/* The `send` of a download_config, whose `send_arg` is the session. It replaces the headers
 * of the request, and responds to one challenge, so an expired token is renewed. */
request_send_fn oci_session_send;

/* Read the manifest with `*digest`, or that of the reference if `*digest` is none, and follow
 * indexes. `*digest` then identifies the manifest in `out`, which is not an index. `arch` NULL
 * means that of this machine. `cfg` must send through this session.
 * Errors are those of origin_done_fn. */
ERR_RESULT enum err oci_session_resolve(struct oci_session *s,
                                        const struct download_config *cfg,
                                        const char *arch, const char *member,
                                        struct checksum *digest,
                                        struct oci_manifest *out,
                                        struct errmsg *em);

/* A sentence about the entries of an index that oci_session_resolve() has not chosen, or "". */
void oci_session_note(const struct oci_session *s, char out[static ERRMSG_MAX]);

/* The URL of a layer. ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err oci_session_locate(const struct oci_session *s,
                                       const struct checksum *layer,
                                       struct url *out, struct errmsg *em);
