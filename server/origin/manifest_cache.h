/* The most recent verified manifests of OCI registries, in the memory of the process. Docker Hub
 * counts each GET of a manifest as a pull, and limits the pulls of an address.
 *
 * The key is a URL that ends with the digest, so an entry never becomes outdated. The caller must
 * check that its credentials permit reading that URL.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"

/* Append the manifest to `out`, and return true; or return false. */
bool manifest_cache_get(const char *url, struct buf *out);

/* Copy a manifest, unless it is large or memory is short. */
void manifest_cache_put(const char *url, struct slice text);
