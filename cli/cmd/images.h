/* Images: versions of named files, usually disks of virtual machines.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>

#include "base/err.h"
#include "cli/util/cli.h"

struct get_source;

#define IMAGES_PATH "/api/v1/images/"
#define IMAGE_REF_SIZE 256 /* of each part; the node has a lower limit */

/* An image as people name it: "debian:12.4". */
struct image_ref {
    char name[IMAGE_REF_SIZE];
    char version[IMAGE_REF_SIZE]; /* or a channel, or "latest"; "": not named */
};

/* Read "NAME" or "NAME:VERSION", also with white space around it or a slash at the
 * end. `version`: an argument after it that has the version, or NULL.
 *   ERR_INVALID  a part is empty or too long, or there are two versions */
ERR_RESULT enum err image_ref_read(const char *text, const char *version,
                                   struct image_ref *out, struct errmsg *em);

/* The same. A name in upper or lower case that nothing has is replaced in `ref` by the
 * one that there is.
 *   ERR_NOT_FOUND  `em` names what is similar */
ERR_RESULT enum err image_find(struct cli *c, struct image_ref *ref,
                               json_t **out, struct errmsg *em);

/* The name of an image that is most like `name`; "": none is. Differences of upper and
 * lower case alone count as none. */
void image_nearest(struct cli *c, const char *name,
                   char out[static IMAGE_REF_SIZE]);

/* The URL of the node for programs that know only HTTP, such as qemu.
 *   ERR_REFUSED  the node listens only on a Unix socket; or as api_call() */
#define IMAGE_BASE_SIZE 1024
ERR_RESULT enum err image_base_url(struct cli *c,
                                   char out[static IMAGE_BASE_SIZE],
                                   struct errmsg *em);

/* The address of the disk of an image from image_find(), for the caller to clear. It
 * contains the hash, so it never serves other bytes. A read waits `timeout` seconds for
 * peers; NULL: 600. */
void image_disk_url(struct path *p, const char *base, const json_t *image,
                    const char *timeout);

/* Prints a warning if the node has found that the image is an archive, or if the name
 * of its `file` says so. `file` may be "". */
void image_warn_if_archive(const struct cli *c, const json_t *image,
                           const char *file);

/* As image_find(), for `firn get`: a file like "debian-12.4.qcow2". */
ERR_RESULT enum err image_source(struct cli *c, struct image_ref *ref,
                                 struct get_source *out, struct errmsg *em);
