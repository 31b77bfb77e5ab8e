/* The header Upload-Metadata of tus: pairs of a key and a base64 value, separated by commas.
 *
 * Thread: any; no state. */
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "server/http/routes.h"

#define TUS_METADATA_MAX 4096 /* bytes */

/* Append "&KEY=VALUE" to the query string `query` for each key that is a parameter of `route`,
 * unless the query has that parameter already. The key `filename` stands for the name of a
 * blob. Other keys and empty values are ignored.
 *   ERR_PARSE  the header is malformed or too long
 *   ERR_TOO_LARGE, ERR_NOMEM */
ERR_RESULT enum err tus_metadata_to_query(const char *header,
                                          const struct route *route,
                                          struct buf *query);
