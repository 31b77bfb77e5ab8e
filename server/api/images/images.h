/* The jobs and checks that the image routes share.
 *
 * Thread: as each function says. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/buf.h"
#include "crypto/hash.h"
#include "images/catalogue.h"
#include "server/fleet/kv/receipts.h"
#include "server/fleet/rollout/channels.h"
#include "server/http/call.h"
#include "store/store.h"

struct disk;
struct json_in;

/* A job about one image, identified by its name and a word: a version, a channel or
 * "latest". */
struct image_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE], word[IMAGE_NAME_SIZE];
    bool has_hash; /* delete, put */
    struct hash hash;
    bool is_addition; /* put, get: the request adds `hash` as this version */
    char version[IMAGE_NAME_SIZE]; /* patch: the channel's target */
    struct channel_target wanted;  /* put, delete: of a channel */
    struct channel_mover mover;    /* put, delete */
    struct kv_receipt receipt;     /* put: of a channel */
    /* rollback: completes `wanted` once `channel` is known, and calls image_write_channel() */
    void (*choose_target)(struct image_job *job);
    char *json;                  /* put, patch */
    char moved[IMAGE_NAME_SIZE]; /* get: the channel of `warnings`, or "" */
    bool has_moved;              /* get: a PUT has moved that channel */
    bool allows_fallback;        /* get: see image_find_fallback() */
    /* put, patch: the signature of a version, or "" */
    char signature[MINISIGN_SIGNATURE_SIZE];
    /* ---- */
    bool is_signature_rejected; /* job.em has the reason */
    struct statement expected;
    struct image image; /* get, put; its string pointers must not be used */
    bool is_fixed, is_new, is_channel;
    bool is_stale;                 /* see image_catalogue_is_stale() */
    bool is_unconfirmed;           /* `channel` may be outdated */
    struct channel_target channel; /* if is_channel */
    struct channel_target before;  /* the channel's target before a move */
    char etag[ETAG_MAX];
    struct buf text;
    struct store_presence presence;
};

/* [http] Create a job for the image named in the request URL. Returns NULL if an error response
 * has already been sent. */
struct image_job *image_job_new(struct call *c, job_fn *run);

/* [http] Like image_job_new(), but allocates a struct of `size` bytes that begins with a struct
 * image_job. The `release` function must call image_job_release(). */
void *image_job_open(struct call *c, size_t size, job_fn *run, job_fn *release);
job_fn image_job_release;

/* [any] The ETag of a version covers its content and metadata. That of a channel covers the version
 * that it points to. */
void image_version_etag(const struct image *im, char out[static ETAG_MAX]);
void image_channel_etag(const struct channel_target *s,
                        char out[static ETAG_MAX]);
/* [loop] Call these two from catalogue_take_turn(). The first checks the request's condition before
 * a write of a version, and returns false after finishing the job. The second points the channel to
 * job->wanted, or deletes it if that is empty, provided that the condition holds; it finishes the job. */
bool image_check_version(struct image_job *job);
void image_set_channel(struct image_job *job);
/* [loop] The last step of image_set_channel(), for job->choose_target. */
void image_write_channel(struct image_job *job);

/* [loop] The schema PreviousTarget, or JSON null if `t` is NULL. NULL: out of memory. */
json_t *image_json_previous(const struct node *n, const char *name,
                            const char *channel,
                            const struct channel_target *t);

/* [http] Record the caller in the job of a request that may move a channel. */
void image_identify_caller(const struct call *c, struct channel_mover *out);
/* [loop] Complete job->mover with the node at which the caller has logged in, and return it. */
const struct channel_mover *image_get_mover(struct image_job *job);

/* [loop] Append the nodes on which VMs use the image to the array `users`, as json_push() does. The
 * caller must first call survey_nodes(). For `is_cautious`, see struct image_user. */
json_t *image_push_users(json_t *users, const struct http_job *job,
                         const struct image *im, bool is_cautious);
/* [loop] The registered overlays of a version as an array, or NULL if memory runs out. If `hash` is
 * NULL, those of all its contents. */
json_t *image_list_overlays(const struct http_job *job, const char *name,
                            const char *version, const struct hash *hash);
/* [loop] Does the catalogue lack changes because the disk was full? Only a version that it lists
 * is then certain. */
bool image_catalogue_is_stale(const struct http_job *job);
/* [http] If `is_stale`, add the header that says so to the reply. */
void image_flag_stale(struct call *c, bool is_stale);
/* [http] The same for channels that a majority of the cluster has not confirmed. */
void image_flag_unconfirmed(struct call *c, bool is_unconfirmed);
/* [http] Refuse a request that needs a current catalogue. `outcome` begins the message. */
void image_refuse_stale(struct call *c, const char *outcome);
/* [http] Reply with the error of a failed job about an image. */
void image_reply_err(struct call *c, const struct http_job *job);
/* [http] The same for a job that may have failed in image_resolve(). */
void image_reply_unresolved(struct call *c, const struct http_job *job);

/* [http] Reply with the changed image. Pass this function to call_run_any() for a struct image_job
 * that changes an image. */
call_fn image_changed;

/* [http] Append the field `where` to `out` as a string of labels, which is "" if the field is absent. */
void image_read_where(struct json_in *in, struct buf *out);

/* [http] Read the query parameter "format". If it is absent, `*out` is IMAGE_FORMAT_COUNT.
 * Returns false if an error response has already been sent. */
bool image_read_format(struct call *c, enum image_format *out);
/* [http] The steps of a PUT of a file, for resumable uploads. c->args has the name and the
 * version. image_check_query() returns false after replying that a parameter is invalid.
 * image_check_first_bytes() is for `begun` of struct upload_job. image_put_stored() adds the
 * blob that the caller has uploaded, and replies. */
bool image_check_query(struct call *c);
void image_check_first_bytes(struct call *c, const char *bytes, size_t len);
void image_put_stored(struct call *c, const struct hash *h);

/* [loop] May the caller make this blob a version of `name`? A refusal is recorded in the job. */
bool image_may_add(struct http_job *job, const char *name,
                   const struct hash *hash);
/* [loop] Has one of the latest DERIVED_MAX patches made this blob for `name`? */
bool image_was_derived(const struct http_job *job, const char *name,
                       const struct hash *hash);

/* [http] Before any content is received: does the signature, which may be "", claim a key that may
 * sign the image c->args[0]? False: replied. */
bool image_check_signer(struct call *c, const char *signature);
/* [loop] catalogue_check_signature() for job->signature. Returns false after finishing the job. */
bool image_check_signature(struct image_job *job, const struct image *im);
/* [loop] Complete job->wanted with the version's hash, and check it if the name is protected.
 * Returns false after finishing the job. */
bool image_check_channel_signature(struct image_job *job);
/* [loop] The value of `signed_channels`, or NULL if it would be empty. */
json_t *image_json_signed_channels(struct catalogue *c, const struct image *im);
/* [loop] The value of `signatures`. */
json_t *image_json_signatures(const struct image *im);
/* [loop] Append that member for a list, which omits the signature files. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err image_add_signers(struct buf *out, const struct image *im);
/* [loop] If the image was not found because it is refused, say so in job->em. */
void image_explain_refusal(struct http_job *job, const char *name,
                           const char *word);
/* [loop] Find the image of a word. If the word is no version, `channel` must be from
 * node_channels_get(). The errors are explained in job->em:
 *   ERR_NOT_FOUND  there is no such image, or it is refused
 *   ERR_MISMATCH   the channel's version lacks the promoted content */
ERR_RESULT enum err image_resolve(struct http_job *job, const char *name,
                                  const char *word,
                                  const struct channel_target *channel,
                                  const struct image **out);
/* [loop] disk_resolve() for a disk that is part of `job`, and whose address is set. */
void image_resolve_disk(struct http_job *job, struct disk *disk,
                        void (*done)(enum err e, void *job));
/* [loop] Is the word neither a version nor "latest"? */
bool image_may_be_channel(const struct http_job *job, const char *name,
                          const char *word);
/* [loop] Is the tag or file name "NAME:VERSION" or "image:NAME:VERSION", with a protected name?
 * Other nodes must then not be asked for it. */
bool image_protects_word(const struct http_job *job, const char *word);
/* [loop] Would this local blob, if it were found by that word, pass for a signed image that is
 * missing or has other content? */
bool image_hides_blob(const struct http_job *job, const char *word,
                      const struct hash *hash);

/* [http] Validate a name, version or channel. Returns false if an error response has already
 * been sent. */
bool image_check_name(struct call *c, const char *pointer, const char *text);
/* [http] The same for the name and the version in the request's path. */
bool image_check_path(struct call *c);

/* [loop] The options of `firn images add` that set this metadata, each after a space. Returns a new
 * string, or NULL without memory. */
json_t *image_metadata_options(const struct image *im);

/* [http] Read the fields os, arch, description and labels as a patch for catalogue_put(). Returns
 * a new reference. */
json_t *image_metadata_of_body(struct json_in *in);
/* [http] The same with the field `signature`. */
json_t *image_signed_metadata_of_body(struct json_in *in);
/* [http] Read the field `replicas` of a placement. Returns true if it is "auto"; `*out` is then
 * unchanged. */
bool image_read_replicas(struct json_in *in, size_t *out);

/* [loop] Find the latest version of the job's channel of which this node has a complete copy. `current`
 * is the channel's version, or NULL if the node lacks its entry. `done` gets NULL if there is none.
 * After an error, the job is finished instead. */
typedef void image_fallback_fn(struct image_job *get, const struct image *im);
void image_find_fallback(struct image_job *get, const struct image *current,
                         image_fallback_fn *done);
