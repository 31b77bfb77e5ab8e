/* The kinds of hold: the reasons for which a node keeps content.
 *
 * A new reason needs a row here, and an owner: a table of tags (transfers/hold.h), or a
 * function in server/fleet/holds/owners.c. The row says how the hold is stored, what it blocks, how users
 * see and release it, and what a drain does about it.
 *
 * Thread: any; no state. */
#pragma once

#include "store/named/inventory.h"

enum hold_drain {
    DRAIN_BY_HANDOVER, /* the node hands the content to a successor (handover.h) */
    DRAIN_BY_PLACEMENT, /* the other nodes choose themselves as holders */
    DRAIN_NEVER         /* the hold concerns only this node */
};

/* No hold blocks `firn images rm`. Blobs that nothing blocks are evicted by store.eviction. */
enum hold_block {
    BLOCKS_EVICTION = 1, /* and `firn prune` */
    BLOCKS_RM = 2,       /* without --force */
    BLOCKS_KEEP = 4,     /* the deletion of the version by `firn images keep` */
    BLOCKS_PRUNE = 8,    /* and eviction while other cached files remain */
    BLOCKS_DELETION = BLOCKS_EVICTION | BLOCKS_RM,
    BLOCKS_CLEANUP = BLOCKS_EVICTION | BLOCKS_KEEP,
    BLOCKS_NOTHING = 0
};

/* X(NAME, text, what it blocks, reason in `firn images keep`, prefix of the tag, whether clients may
 * not set that tag, drain, scope that may see the name, command that releases the hold). The numbers
 * are part of /firn/drain/1.
 *
 * Three columns abbreviate constants: DELETION means BLOCKS_DELETION, NEVER means DRAIN_NEVER, and
 * BLOBS means SCOPE_BLOBS_READ. */
#define HOLD_KINDS(X)                                                          \
    X(FILE, "file", EVICTION, NULL, NULL, false, BY_HANDOVER, BLOBS,           \
      "firn rm")                                                               \
    X(FOLDER, "folder", EVICTION, NULL, NULL, false, BY_HANDOVER, BLOBS,       \
      "firn rm")                                                               \
    X(TAG, "tag", DELETION, NULL, NULL, false, BY_HANDOVER, BLOBS,             \
      "firn untag")                                                            \
    X(DOCUMENT, "document", DELETION, NULL, NULL, false, BY_HANDOVER, DOCS,    \
      "firn docs rm")                                                          \
    X(PIN, "pin", DELETION, NULL, "pinned:", false, BY_HANDOVER, IMAGES,       \
      "firn images unpin")                                                     \
    X(BASE, "base", DELETION, NULL, "image-lease:", true, BY_HANDOVER, IMAGES, \
      NULL)                                                                    \
    X(IMAGE, "image", DELETION, NULL, "image:", true, BY_PLACEMENT, IMAGES,    \
      "firn images rm")                                                        \
    X(CONFIGURATION, "configuration", DELETION, NULL, "config:", true,         \
      BY_PLACEMENT, CONFIGS, "firn publish --delete")                          \
    X(OVERLAY, "overlay", CLEANUP, "overlay", NULL, false, NEVER, IMAGES,      \
      "firn images overlay --unregister")                                      \
    X(USE, "use", CLEANUP, "in_use", NULL, false, NEVER, IMAGES, NULL)         \
    X(CACHE, "cache", NOTHING, NULL, NULL, false, NEVER, BLOBS, "firn rm")     \
    X(ROLLOUT, "rollout", DELETION, NULL, "image-rollout:", true, NEVER,       \
      IMAGES, "firn images rollout --remove")                                  \
    X(CHANNEL, "channel", KEEP, "channel", NULL, false, NEVER, IMAGES, NULL)   \
    X(PREVIOUS, "previous", KEEP, "previous", NULL, false, NEVER, IMAGES,      \
      NULL)                                                                    \
    X(PRELOAD, "preload", KEEP, "preload", NULL, false, NEVER, IMAGES, NULL)   \
    X(DOUBT, "doubt", PRUNE, NULL, NULL, false, NEVER, IMAGES,                 \
      "firn images overlay --unregister")                                      \
    X(SHARE, "share", EVICTION, NULL, NULL, false, NEVER, BLOBS,               \
      "firn shares --revoke")

enum hold_kind {
#define HOLD_KIND_ENUM(name, ...) HOLD_##name,
    HOLD_KINDS(HOLD_KIND_ENUM)
#undef HOLD_KIND_ENUM
        HOLD_KIND_COUNT
};

struct hold_kind_row {
    const char *text, *reason, *prefix;
    enum hold_block blocks;
    bool is_reserved;
    enum hold_drain drain;
    const char *release; /* NULL: the hold ends by itself */
};
extern const struct hold_kind_row hold_kinds[HOLD_KIND_COUNT];

/* Holds of these kinds do not prevent a deletion by hash, although a VM may need the content. */
static inline bool hold_is_for_vm(enum hold_kind kind)
{
    return kind == HOLD_OVERLAY || kind == HOLD_USE || kind == HOLD_DOUBT;
}

/* The last part of a rollout's tag. */
enum hold_slot { SLOT_CURRENT, SLOT_PREVIOUS, SLOT_PRELOAD, HOLD_SLOTS };

/* A reserved tag consists of its prefix and of parts that colons separate. */
#define HOLD_PART_MAX 100 /* bytes */
#define HOLD_PART_SIZE (HOLD_PART_MAX + 1)
/* A part has only the characters a-z A-Z 0-9 . _ - + ~ and begins with a letter or digit. */
bool hold_part_is_valid(const char *text);

/* The image or configuration that a reserved tag refers to. Unknown parts are "". */
struct hold_subject {
    char name[HOLD_PART_SIZE], version[HOLD_PART_SIZE];
    enum hold_slot slot;
};

/* Classify a tag, and fill in `subject` unless it is NULL. A malformed tag is a HOLD_TAG. */
enum hold_kind hold_parse_tag(const char *tag, struct hold_subject *subject);
/* The tag "PREFIX NAME:PART", with the slot for a rollout. Only its name is set. */
struct store_tag hold_make_tag(enum hold_kind kind, const char *name,
                               const char *part, enum hold_slot slot);

/* Classify a reason of the store, and fill in `subject`. */
enum hold_kind hold_kind_of(const struct store_reason *r,
                            struct hold_subject *subject);

/* Write the name under which users know a hold, as valid UTF-8. A nameless file gets its short hash,
 * and a nameless document its short id. */
#define HOLD_NAME_SIZE (STORE_NAME_MAX + 1)
void hold_format_name(const struct store_reason *r,
                      const struct hold_subject *subject,
                      char out[static HOLD_NAME_SIZE]);
