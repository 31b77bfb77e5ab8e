/* Turns a complete local blob into a version of an image.
 *
 * Thread: as each function says. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/workers.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/image_format.h"
#include "server/fleet/import/version_claim.h"

struct blob;
struct catalogue;
struct copies;
struct import_request;
struct node;

/* [any that may block] Read verified bytes of the struct blob `arg`. */
image_read_fn image_read_blob;

/* [any] Explain that a file does not have the format that its sender declared. */
void image_explain_format(enum image_format declared,
                          enum image_format detected, struct errmsg *em);

/* [any that may block] Validate the file, and add its size, its format, the time and `node`
 * to `metadata`. `declared` is IMAGE_FORMAT_COUNT if any format is accepted.
 *   ERR_INVALID  the file cannot be an image; `em` has the reason
 * Other errors are those of reading the blob. */
ERR_RESULT enum err image_describe(struct blob *b, enum image_format declared,
                                   const struct node_id *node, json_t *metadata,
                                   struct errmsg *em);

/* In the caller's memory until `done` has run. */
struct image_publish {
    struct node *node; /* borrowed, like the next five */
    struct node_kv *kv;
    struct catalogue *catalogue;
    struct copies *copies;
    const struct import_request *request;
    size_t *works; /* counts the steps that hold a blob of the store */
    struct hash hash;
    json_t
        *origin; /* taken over; replaces an origin only if it has `signed_by` */
    /* ERR_EXISTS and ERR_CONFLICT as for catalogue_put(), or an error of image_describe().
     * `em` explains every error. */
    void (*done)(struct image_publish *p, enum err e);
    struct errmsg em;
    /* The caller sets this before it frees the modules. No further step begins then. */
    bool is_closed;

    struct work work; /* private, like the rest */
    struct blob *blob;
    json_t *metadata;
    struct version_claim claim;
    enum err err;
};

/* [loop] Write the catalogue, keep the blob as a replica, and set the placement policy. */
void image_publish_start(struct image_publish *p);

/* [any] The messages for ERR_EXISTS and ERR_CONFLICT. */
void image_explain_taken(const struct import_request *rq, enum err e,
                         struct errmsg *em);
