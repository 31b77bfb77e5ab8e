/* The catalogue of a cluster's images: names and versions for files, usually VM disks.
 *
 * The catalogue is a document that every node of the cluster replicates. When an author writes a
 * key to a document, the write removes that author's longer keys that start with the written key.
 * To prevent this removal, all catalogue keys end with "/", which cannot occur in a name:
 *
 *     image/NAME/VERSION/HASH/    JSON: size, format, os ...
 *     channel/NAME/CHANNEL/       JSON: see channel_target.h
 *
 * The hash is part of the key. If two nodes concurrently add the same version with different
 * content, the result is two entries, which are shown as a conflict. Content that was promoted to
 * a channel wins; otherwise the entry that was added first wins. A channel resolves only to the
 * content that was promoted.
 *
 * The catalogue of a node without a cluster is "lone": only that node writes to it. Up to 0.9.0, every
 * node on the local network could, so the document can still have "foreign" entries. Of those, only
 * versions and channels are read. They neither replace nor delete an entry of this node, nor win a
 * conflict against one.
 *
 * If a name is protected (trust/publishers.h), an entry without a valid signature is "refused". Only
 * the functions that say so find a refused entry; for all others it does not exist. Unsigned
 * metadata must not decide between signed entries, so in their conflicts the lower hash wins. A
 * refused channel keeps the target that this node accepted last.
 *
 * This module keeps all entries in memory, sorted. When the node founds, joins or
 * leaves a cluster, the module reads the document of the new cluster.
 *
 * Thread: the loop. Callbacks run from the loop, unless a function says that they may
 * run inside the call. A pointer to an image is valid until the next loop iteration. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "images/channel_target.h"
#include "images/image_format.h"
#include "images/image_name.h"
#include "images/image_news.h"
#include "trust/counters.h"
#include "trust/publishers.h"

struct catalogue;
struct docs;
struct loop;
struct store;

#define IMAGE_JSON_MAX 8192 /* bytes of an image's metadata */
#define IMAGE_WORD_SIZE 65
#define IMAGE_SIGNATURES_MAX 4

struct image_signature {
    char *text;
    char key_id[MINISIGN_ID_SIZE];
    const struct publisher *verified_by; /* NULL: `key_id` is only a claim */
};

/* The version from which another version was derived. It is unsigned metadata, and may have been
 * deleted, so it serves only as information and as the base of a verified transfer. */
struct image_parent {
    char name[IMAGE_NAME_SIZE]; /* "": there is none */
    char version[IMAGE_NAME_SIZE];
    struct hash hash;
};

/* [any] Returns false, and zeroes `*out`, unless `json` is an object with exactly a valid name,
 * version and hash. `json` may be NULL. */
bool image_parent_parse(json_t *json, struct image_parent *out);

struct image {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
    struct hash hash;
    uint64_t size;
    /* The bytes that a copy occupies, which excludes holes; at most `size`. It equals `size` if the
     * entry has no such figure. */
    uint64_t allocated;
    enum image_format format;
    /* When the version was added, by the clock of the node that added it; "" if unknown. */
    char added[CLOCK_RFC3339_SIZE];
    char os[IMAGE_WORD_SIZE], arch[IMAGE_WORD_SIZE]; /* "" if unknown */
    const char *description;                         /* "" if there is none */
    const char *labels; /* one "KEY=VALUE\n" line per label */
    struct image_parent parent;
    /* Another entry has the same version but different content. */
    bool is_conflict;
    /* Without a policy, it gets the default replicas of assignment.h. The versions that 0.9.0 or an
     * earlier release has written lack this mark. */
    bool has_default;
    /* A JSON object with all metadata, including the fields above except the two flags. */
    const char *json;
    const struct image_signature *signatures; /* the oldest first */
    size_t signatures_len;
    /* Under a protected name, exactly one of these is set: the publisher of the newest verified
     * signature, or a clause such as "it is not signed". */
    const struct publisher *signer;
    const char *refusal;
};

struct image_channel {
    /* Under a protected name, what the node serves, without a revision; it may be empty. */
    struct channel_target target;
    /* The other fields are set only under a protected name. */
    const struct publisher *signer; /* of `target` */
    char refusal[160]; /* why the stored target is refused, or "" */
    /* The versions that the members have stored and that this node accepted last, or "". */
    char stored[IMAGE_NAME_SIZE], accepted[IMAGE_NAME_SIZE];
    bool can_expire;
};

struct catalogue_config {
    struct loop *loop; /* borrowed, as are `docs` and `document` */
    struct docs *docs;
    const char *document; /* see docs_shared() */
    /* Called when the catalogue has changed. The callback must not modify the catalogue. May be
     * NULL. */
    void (*changed)(void *arg);
    image_news_fn *news; /* may be NULL */
    /* Returns whether a removed version is still needed with other content than `hash`. May be
     * NULL. */
    bool (*is_reserved)(const char *name, const char *version,
                        const struct hash *hash, void *arg);
    /* Returns whether an overlay of this content is registered on this node. May be NULL. */
    bool (*has_own_overlay)(const char *name, const char *version,
                            const struct hash *hash, void *arg);
    /* Borrowed and constant. If it is NULL, so may be the fields up to `refused`. */
    const struct publishers *publishers;
    const struct counters *counters;                  /* borrowed */
    void (*get_cluster)(struct hash *out, void *arg); /* for statements */
    /* Check the statement of a channel as counters_check() does, and record it in `counters`. */
    enum err (*accept)(const struct statement *s, const char *signature,
                       const char *note, struct errmsg *em, void *arg);
    /* Reports the signed target of a channel whose name is not protected. May be NULL. */
    void (*unverified)(const struct statement *s, const char *signature,
                       void *arg);
    /* Reports that a version has a refused entry or that a channel is refused, or with `reason`
     * NULL the opposite. A report may be repeated. `writer` is the node that the entry names, or
     * NULL. The callback must not call the catalogue. */
    void (*refused)(enum statement_kind kind, const char *name,
                    const char *word, const char *reason,
                    const struct node_id *writer, void *arg);
    void *arg;
};

/* Starts reading the document; catalogue_sync() waits for the result. May fail with
 * ERR_NOMEM. */
ERR_RESULT enum err catalogue_new(const struct catalogue_config *cfg,
                                  struct catalogue **out);
/* Pending calls complete with ERR_CLOSED inside this call. The documents module must
 * still be open. `c` may be NULL. */
void catalogue_free(struct catalogue *c);

typedef void catalogue_done_fn(enum err e, void *arg);

/* Wait until every entry that this node has received is in memory. `done` may run inside the
 * call. The result is ERR_NOT_FOUND if this node does not have the document. */
void catalogue_sync(struct catalogue *c, catalogue_done_fn *done, void *arg);
/* Is every entry that this node has received in memory? */
bool catalogue_is_read(const struct catalogue *c);

/* Has this node synced the document with another node since it started? */
bool catalogue_has_synced(const struct catalogue *c);
/* Has this node synced the document with another node, and received the values of all versions and
 * replicas? Until then, it can lack the versions that were added while it was offline. A lone
 * catalogue lacks nothing. */
bool catalogue_has_caught_up(const struct catalogue *c);
/* The time since the node started or changed its cluster. */
uint64_t catalogue_age_ms(const struct catalogue *c);

/* ---- reading ------------------------------------------------------------*/

/* Iterate over the images by name, then from the oldest version to the newest. If two entries
 * conflict, the winning entry comes first. Start with *it = 0. Returns NULL at the end. */
const struct image *catalogue_next(struct catalogue *c, size_t *it);
size_t catalogue_len(struct catalogue *c);
/* The position of the first image after this name and version, for catalogue_next(). If `version` is
 * NULL, the position after all versions of the name. */
size_t catalogue_after(struct catalogue *c, const char *name,
                       const char *version);

/* Find an image by `word`, which is a version, a channel or "latest". *is_fixed is set to true
 * if `word` is a version, because the content of a version never changes. Returns NULL if there
 * is no match. */
const struct image *catalogue_find(struct catalogue *c, const char *name,
                                   const char *word, bool *is_fixed);

/* The content that was promoted with this target of a channel, or zero if no record names it. A
 * move that 0.3.0 stored has no record. */
struct hash catalogue_promoted_hash(const struct catalogue *c, const char *name,
                                    const char *channel,
                                    const struct channel_target *t);
/* The image of a channel that points to this version, or NULL if the version lacks the promoted
 * content. If `promoted` is zero, any content qualifies unless the version is in conflict. */
const struct image *catalogue_resolve(struct catalogue *c, const char *name,
                                      const char *version,
                                      const struct hash *promoted);

/* Iterate over the contents of a version: the winner of a conflict first, and the refused entries
 * last. Start with *it = 0. Returns NULL at the end. */
const struct image *catalogue_next_content(const struct catalogue *c,
                                           const char *name,
                                           const char *version, size_t *it);

/* Find the entry for this version that has exactly this content, even if the entry lost a
 * conflict. Returns NULL if there is none. */
const struct image *catalogue_content(struct catalogue *c, const char *name,
                                      const char *version,
                                      const struct hash *hash);

/* Like catalogue_content(), but also finds a refused entry. */
const struct image *catalogue_entry(const struct catalogue *c, const char *name,
                                    const char *version,
                                    const struct hash *hash);

/* Is there an entry with this name, version and hash? Unlike catalogue_entry(), this function
 * also finds an entry whose value has not arrived yet. That can happen just after an edit on
 * another node. */
bool catalogue_has_entry(const struct catalogue *c, const struct image *im);

/* Did another node write this entry to a lone catalogue? Its metadata then proves nothing. `im` must
 * be a current entry of the catalogue, not a copy of one. */
bool catalogue_is_foreign(const struct image *im);

/* A version whose content is this blob, or NULL. */
const struct image *catalogue_find_hash(struct catalogue *c,
                                        const struct hash *hash);

/* The labels that a node has published (labels.h), or NULL if the node has no entry. */
const char *catalogue_node_labels(const struct catalogue *c,
                                  const struct node_id *node);

/* `base` is borrowed, and NULL if there is none or after an error. `is_local`: the store has at
 * least a part of the content itself. */
typedef void catalogue_base_fn(enum err e, const struct hash *base,
                               bool is_local, void *arg);

/* Choose the base for a transfer of `content` among the versions around `near`, which may be NULL:
 * the first complete one, or else the first that is partly local, as after the reads of a VM. The
 * search begins with the ancestors of `near`, whatever their names. It continues with older versions
 * and then newer ones, because a version often shares most of its bytes with its predecessors.
 * `done` may run inside the call. The errors are ERR_NOMEM and those of store_look_up(). */
void catalogue_find_base(struct catalogue *c, struct store *store,
                         const struct hash *content, const struct image *near,
                         catalogue_base_fn *done, void *arg);

/* Iterate, in order of name, over the channels that resolve to this image. Start with
 * *it = 0. */
const char *catalogue_next_channel(struct catalogue *c, size_t *it,
                                   const struct image *image);

/* The same, but also over the refused and expired channels that name this version, and those that
 * fall back to it, on this node or on hosts that protect the name. */
const char *catalogue_next_needing_channel(struct catalogue *c, size_t *it,
                                           const struct image *image);
/* Find a channel, even if it is refused or its version does not exist; or NULL. Valid until the
 * next change of the catalogue. */
const struct image_channel *catalogue_get_channel(struct catalogue *c,
                                                  const char *name,
                                                  const char *channel);

/* Iterate, in order of name, over all channels of an image. Start with *it = 0. */
const char *catalogue_next_channel_name(struct catalogue *c, const char *name,
                                        size_t *it);
/* The history in the channel's entry (channel_history.h) as untrusted JSON, or "". */
const char *catalogue_channel_history(const struct catalogue *c,
                                      const char *name, const char *channel);

/* Is there a channel of this image whose entry has arrived without its value, and that is not
 * stored in Raft either? */
bool catalogue_lacks_channel(const struct catalogue *c, const char *name);

/* ---- signatures ---------------------------------------------------------*/

/* Do the versions of this name need a signature? */
bool catalogue_protects(const struct catalogue *c, const char *name);

/* Like catalogue_next() and catalogue_after(), for the refused entries. */
const struct image *catalogue_next_refused(const struct catalogue *c,
                                           size_t *it);
size_t catalogue_refused_after(const struct catalogue *c, const char *name,
                               const char *version);
/* A refused entry of this version, or of the highest version if `version` is NULL; or NULL. */
const struct image *catalogue_find_refused(const struct catalogue *c,
                                           const char *name,
                                           const char *version);

/* The next two functions read only the name, version, hash, size and format of `im`. */
void catalogue_statement(const struct catalogue *c, const struct image *im,
                         struct statement *out);
/* Would this node accept the version after a write with this signature, which may be ""?
 *   ERR_AUTH  it would not; `em` has a clause with the reason */
ERR_RESULT enum err catalogue_check_signature(struct catalogue *c,
                                              const struct image *im,
                                              const char *signature,
                                              struct errmsg *em);

/* ---- writing: `done` runs when the change is on disk and in memory --------*/

/* Like catalogue_sync(), but also waits for all earlier writes. A write that `done` starts is
 * the next one, and applies to the state that `done` has seen. */
void catalogue_take_turn(struct catalogue *c, catalogue_done_fn *done,
                         void *arg);

/* Add a version, or change its metadata. `json` is a merge patch (RFC 7396): its members
 * replace the existing ones, and null removes a member. The function copies `json`. If `hash`
 * is NULL, the version must already exist.
 *
 * The member "signature" of the patch is added to the version's signatures, without verification.
 * It replaces one by the same key or else, if the list is full, the oldest unverified one or the
 * oldest one. With `hash`, a refused entry or the loser of a conflict can be signed too.
 *   ERR_NOT_FOUND  there is no such version
 *   ERR_EXISTS     the version already exists, or is reserved, with different content
 *   ERR_CONFLICT   a channel has the same name as the version
 *   ERR_TOO_LARGE  the metadata exceeds IMAGE_JSON_MAX bytes
 * Other errors are those of doc_write(). */
void catalogue_put(struct catalogue *c, const char *name, const char *version,
                   const struct hash *hash, const char *json,
                   catalogue_done_fn *done, void *arg);

/* Delete the version with this content. If `hash` is NULL, delete all entries of the version,
 * including conflicting and refused ones, and its policy. The channels stay, because only the
 * caller can know whether they are current. Returns ERR_NOT_FOUND or an error of doc_write(). */
void catalogue_delete(struct catalogue *c, const char *name,
                      const char *version, const struct hash *hash,
                      catalogue_done_fn *done, void *arg);

/* Report a channel that is stored in Raft; it overrides the document's entry. The caller must
 * report every Raft channel before it calls catalogue_agreed(). That function drops the Raft
 * channels that were not reported again. An empty version means that the channel was deleted. May
 * fail with ERR_INVALID or ERR_NOMEM. */
ERR_RESULT enum err catalogue_agree(struct catalogue *c, const char *name,
                                    const char *channel,
                                    const struct channel_target *target);
void catalogue_agreed(struct catalogue *c);
/* Make the next catalogue_agreed() ignore the reports so far, because all keys were replaced. */
void catalogue_restart_agreeing(struct catalogue *c);
/* The same three steps for the histories in Raft (channel_history.h). `value` is untrusted, and is
 * ignored unless its key is newer than at the last report. */
ERR_RESULT enum err catalogue_agree_history(struct catalogue *c,
                                            const char *name,
                                            const char *channel,
                                            uint64_t key_revision,
                                            struct slice value);
void catalogue_agreed_histories(struct catalogue *c);
void catalogue_restart_histories(struct catalogue *c);
/* The revision that was last reported for the channel, or 0. */
uint64_t catalogue_agreed_revision(const struct catalogue *c, const char *name,
                                   const char *channel);

/* Check whether the channel can point to this version. The errors are those of
 * catalogue_set_channel(). */
ERR_RESULT enum err catalogue_check_channel(struct catalogue *c,
                                            const char *name,
                                            const char *channel,
                                            const char *version);
/* Store the target, without verification, or delete the channel if its version is "".
 *   ERR_NOT_FOUND  there is no such version, or no such channel
 *   ERR_CONFLICT   the channel has the same name as a version, or is named "latest"
 * Other errors are those of doc_write(). */
void catalogue_set_channel(struct catalogue *c, const char *name,
                           const char *channel,
                           const struct channel_target *target,
                           catalogue_done_fn *done, void *arg);
/* The same, and store `history` (channel_history.h) in the entry. It may be NULL. */
void catalogue_move_channel(struct catalogue *c, const char *name,
                            const char *channel,
                            const struct channel_target *target,
                            json_t *history, catalogue_done_fn *done,
                            void *arg);
