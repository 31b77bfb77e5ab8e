/* Images: versions of named files, usually disks of virtual machines.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>

#include "base/err.h"
#include "cli/cmd/cmd.h"
#include "crypto/hash.h"
#include "trust/minisign.h"

struct get_source;
struct infile;
struct signer;

#define IMAGES_PATH "/api/v1/images/"
#define IMAGE_LATEST "latest"
#define IMAGE_PIN_TAG                                                          \
    "pinned:"              /* and NAME:VERSION; see TagName in openapi.yaml */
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

/* Returns ERR_INVALID for "latest", which cannot be added, set or deleted. */
ERR_RESULT enum err image_ref_check(const char *version, struct errmsg *em);

/* Build the API path of an image. The caller clears `p`. */
void image_path(struct path *p, const char *name, const char *version,
                const char *suffix);

/* Query the image with exactly this name; without a version, the latest. The
 * caller releases *out. Errors are those of api_call(). */
ERR_RESULT enum err image_query(struct cli *c, const struct image_ref *ref,
                                json_t **out, struct errmsg *em);

/* Query the node for an image; without a version, for the latest. The caller
 * releases *out. If the name differs from an existing one only in case, `ref`
 * is corrected.
 *   ERR_NOT_FOUND  `em` suggests a similar image */
ERR_RESULT enum err image_find(struct cli *c, struct image_ref *ref,
                               json_t **out, struct errmsg *em);

/* image_find() for a word that may mean something else. `*out` is NULL if it names no image. */
ERR_RESULT enum err image_find_word(struct cli *c, const char *word,
                                    json_t **out, struct errmsg *em);

/* Does the node refuse this channel? If so, `em` says why. */
ERR_RESULT enum err image_check_refusal(struct cli *c,
                                        const struct image_ref *ref,
                                        bool *is_refused, struct errmsg *em);

/* Find the only content of a version whose hash begins with `digits`, including content that the
 * node refuses. Errors are those of api_call(), ERR_NOT_FOUND, and ERR_CONFLICT if several match. */
ERR_RESULT enum err image_find_content(struct cli *c,
                                       const struct image_ref *ref,
                                       const char *digits,
                                       char out[static HASH_TEXT_SIZE],
                                       struct errmsg *em);

struct image_signed {
    char hash[HASH_TEXT_SIZE];
    char signature[MINISIGN_SIGNATURE_SIZE];
};

/* Sign a file that was just opened; it can be uploaded afterwards. Errors are those of
 * infile_make_regular() and signer_sign(), and ERR_PARSE if the file cannot be an image. */
ERR_RESULT enum err image_sign_file(const struct cli *c,
                                    const struct signer *signer,
                                    const struct image_ref *ref,
                                    struct infile *f, struct image_signed *out,
                                    struct errmsg *em);
/* Sign a blob that the node has, or the content of an existing version. Errors are those of
 * api_call() and signer_sign(). */
ERR_RESULT enum err image_sign_hash(struct cli *c, const struct signer *signer,
                                    const struct image_ref *ref,
                                    const char *hash, struct image_signed *out,
                                    struct errmsg *em);

/* A version whose content the node builds from another version. */
struct image_derived {
    struct image_ref ref;
    const char *file; /* the overlay, for messages */
    /* `name`, `version` and `hash`. Its `os`, `arch` and `labels`, if any, are inherited. */
    const json_t *parent;
    uint64_t size;
    /* Create the blob on the node. Runs after the options and the version have been checked. */
    enum err (*make_blob)(void *arg, char hash[static HASH_TEXT_SIZE]);
    void *arg;
};

/* Publish, sign and print the version as `firn images add` does, with its options in `o`. Errors
 * are those of that command and of `make_blob`. */
ERR_RESULT enum err image_add_derived(struct cli *c, const struct opts *o,
                                      const struct image_derived *d,
                                      struct errmsg *em);

/* Find the image in the first argument, and store its exact version in
 * `ref`. */
ERR_RESULT enum err image_from_arg(struct cli *c, const struct opts *o,
                                   struct image_ref *ref, json_t **out,
                                   struct errmsg *em);

/* List the nodes that have read this version in the past day, joined by commas
 * and truncated to `size`. If `hash` is not NULL, only the readers of that
 * content are listed or, with `is_other`, only those of other content. Returns
 * false if the list is empty. */
bool image_readers(const json_t *image, const char *hash, bool is_other,
                   char *out, size_t size);
/* The same for the consumers that have an overlay of the content. */
bool image_overlay_consumers(const json_t *image, const char *hash, char *out,
                             size_t size);

/* The names of the nodes that use the image or have an overlay of it, each once, as the keys of an
 * object. The caller releases the result, which is NULL if memory runs out. */
enum image_use { IMAGE_OPEN, IMAGE_IN_USE, IMAGE_IN_USE_OR_OVERLAY };
json_t *image_user_names(const json_t *image, enum image_use use);
/* The same list, joined by commas. Names that do not fit are counted,
 * as in "a, b +3". `size` must be at least 32. Returns false if the list is empty. */
bool image_users(const json_t *image, enum image_use use, char *out,
                 size_t size);
/* List the channels of the image, joined by commas and truncated to `size`. */
void image_channels(const json_t *image, char *out, size_t size);

/* Does an online node have a replica? `placement` is a response of .../placement. */
bool image_has_source(const json_t *placement);

/* Print the node's warning about a placement. A policy that `is_new` always starts with too few
 * replicas, so that alone causes no warning. */
void image_warn_about_policy(const json_t *placement, bool is_new);

/* Warn of the consumers that have the labels of the policy, but do not get the image `name`. */
void image_warn_left_out(const char *name, const json_t *placement);
/* Add the KEY=VALUE of each --where to the object `where`. ERR_INVALID */
ERR_RESULT enum err image_read_where(const struct opts *o, json_t *where,
                                     struct errmsg *em);

/* Print one line of `firn images show`, unless `text` is "". */
void image_print_field(const char *title, const char *text);
/* Print the lines about replicas, running downloads and saved bytes. */
void image_print_rollout(const json_t *image, const json_t *placement);

/* Suggest a version to follow the latest version of `ref->name`. */
void image_suggest_version(struct cli *c, const struct image_ref *ref,
                           char out[static IMAGE_REF_SIZE]);

/* Find the image name most similar to `name`, ignoring case. `out` is "" if no
 * name is similar. */
ERR_RESULT enum err image_nearest(struct cli *c, const char *name,
                                  char out[static IMAGE_REF_SIZE],
                                  struct errmsg *em);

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

/* Where the node exports an image through NBD. */
struct image_nbd {
    const char *socket; /* borrowed from the image */
    char export[3 * IMAGE_REF_SIZE];
};

/* Returns ERR_UNSUPPORTED if the node has no NBD server. */
ERR_RESULT enum err image_nbd_find(const json_t *image, struct image_nbd *out,
                                   struct errmsg *em);
/* Build the nbd+unix URL. The caller clears `p`. */
void image_nbd_url(struct path *p, const struct image_nbd *nbd);
/* Check that this user can open the export on this host. The errors are
 * ERR_ACCESS and ERR_UNREACHABLE. */
ERR_RESULT enum err image_nbd_check(const struct image_nbd *nbd,
                                    struct errmsg *em);

/* Like image_find(), for the start of a VM. If the node has no space for the version of a channel,
 * the result can be an earlier version, and a warning is printed. */
ERR_RESULT enum err image_find_for_vm(struct cli *c, struct image_ref *ref,
                                      json_t **out, struct errmsg *em);

/* Register `file` as an overlay of exactly this version. `hash` is the hash in the overlay's backing
 * address, or NULL. The caller releases *out. Errors are those of api_call() and of the file. */
ERR_RESULT enum err image_register_overlay(struct cli *c,
                                           const struct image_ref *base,
                                           const char *hash, const char *file,
                                           bool is_temporary, json_t **out,
                                           struct errmsg *em);
/* Find the registration of `file`, whose header has the backing file name `backing`. `is_raw`:
 * the header gives that file a raw format. The caller releases *out. Errors are those of api_call(), and:
 *   ERR_NOT_FOUND  the file is not registered, or `backing` is not its registered base
 *   ERR_CONFLICT   `backing` is another overlay */
ERR_RESULT enum err image_find_registration(struct cli *c, const char *file,
                                            const char *backing, bool is_raw,
                                            json_t **out, struct errmsg *em);
/* Print a note if the node will not notice the deletion of this overlay. */
void image_note_if_hidden(const struct cli *c, const json_t *overlay);
/* The name of an overlay's node, or else its id. */
const char *image_overlay_node(const json_t *overlay);
/* `overlay --register`, `overlay --unregister`, `ls --overlays` and `ls --doubtful`. */
ERR_RESULT enum err image_register_existing(struct cli *c,
                                            const struct image_ref *base,
                                            const char *file, bool is_temporary,
                                            struct errmsg *em);
ERR_RESULT enum err image_unregister_overlay(struct cli *c,
                                             const char *file_or_id,
                                             struct errmsg *em);
ERR_RESULT enum err image_print_overlays(struct cli *c,
                                         const struct image_ref *base,
                                         bool is_doubtful, struct errmsg *em);

/* The item of `signed_channels` for this channel, or NULL. `image` may be NULL. */
const json_t *image_signed_channel(const json_t *image, const char *channel);

/* Read the history of the channels of an image that exists. The caller releases *out. Errors are
 * those of api_call(). */
ERR_RESULT enum err image_read_history(struct cli *c, const char *name,
                                       json_t **out, struct errmsg *em);

/* The format for people: that of the disk, or the type of an archive, which the API reports
 * as raw. */
const char *image_kind(const json_t *image);

/* Print a warning if the node has detected an archive, or if the name `file`
 * suggests one. `file` may be "". */
void image_warn_if_archive(const struct cli *c, const json_t *image,
                           const char *file);

/* Resolve an image as image_find() does, and describe it as a source for `firn
 * get`, with a file name such as "debian-12.4.qcow2". */
ERR_RESULT enum err image_source(struct cli *c, struct image_ref *ref,
                                 struct get_source *out, struct errmsg *em);

/* The commands that commands.c lists. */
cmd_fn cmd_images_add;
cmd_fn cmd_images_commit;
cmd_fn cmd_images_copies;
cmd_fn cmd_images_get;
cmd_fn cmd_images_history;
cmd_fn cmd_images_keep;
cmd_fn cmd_images_ls;
cmd_fn cmd_images_overlay;
cmd_fn cmd_images_pin;
cmd_fn cmd_images_prefetch;
cmd_fn cmd_images_promote;
cmd_fn cmd_images_rm;
cmd_fn cmd_images_rollback;
cmd_fn cmd_images_rollout;
cmd_fn cmd_images_show;
cmd_fn cmd_images_sign;
cmd_fn cmd_images_unpin;
cmd_fn cmd_images_url;
