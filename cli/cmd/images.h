/* Images: versions of named files, usually disks of virtual machines.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>

#include "base/err.h"
#include "cli/util/cli.h"

struct get_source;

#define IMAGES_PATH "/api/v1/images/"
#define IMAGE_REF_SIZE 256 /* per part; the node enforces a lower limit */

/* A reference to an image, such as "debian:12.4". */
struct image_ref {
    char name[IMAGE_REF_SIZE];
    char version[IMAGE_REF_SIZE]; /* or a channel, "latest" or "" */
};

/* Parse "NAME" or "NAME:VERSION", ignoring surrounding white space and trailing
 * slashes. `version` is a separate argument with the version, or NULL.
 *   ERR_INVALID  a part is empty or too long, or there are two versions */
ERR_RESULT enum err image_ref_read(const char *text, const char *version,
                                   struct image_ref *out, struct errmsg *em);

/* Query the node for an image; without a version, for the latest. The caller
 * releases *out. If the name differs from an existing one only in case, `ref`
 * is corrected.
 *   ERR_NOT_FOUND  `em` suggests a similar image */
ERR_RESULT enum err image_find(struct cli *c, struct image_ref *ref,
                               json_t **out, struct errmsg *em);

/* Find the image name most similar to `name`, ignoring case. `out` is "" if no
 * name is similar. */
void image_nearest(struct cli *c, const char *name,
                   char out[static IMAGE_REF_SIZE]);

/* The URL of the node for programs that support only HTTP, such as qemu. Errors
 * are those of api_call(), and:
 *   ERR_REFUSED  the node listens only on a Unix socket */
#define IMAGE_BASE_SIZE 1024
ERR_RESULT enum err image_base_url(struct cli *c,
                                   char out[static IMAGE_BASE_SIZE],
                                   struct errmsg *em);

/* Build the disk URL of an image from image_find(). The caller clears `p`. The
 * URL contains the hash, so it always serves the same bytes. A read waits
 * `timeout` seconds for peers, or 600 if `timeout` is NULL. */
void image_disk_url(struct path *p, const char *base, const json_t *image,
                    const char *timeout);

/* Print a warning if the node has detected an archive, or if the name `file`
 * suggests one. `file` may be "". */
void image_warn_if_archive(const struct cli *c, const json_t *image,
                           const char *file);

/* Resolve an image as image_find() does, and describe it as a source for `firn
 * get`, with a file name such as "debian-12.4.qcow2". */
ERR_RESULT enum err image_source(struct cli *c, struct image_ref *ref,
                                 struct get_source *out, struct errmsg *em);
