/* The kinds of hold: the reasons for which a node keeps content.
 *
 * A new reason needs a row here. The row says how the hold is stored, how users see and release it,
 * and what a drain does about it. Only a cached file is evicted under a quota.
 *
 * Thread: any; no state. */
#pragma once

#include "images/image_name.h"
#include "store/named/inventory.h"

enum hold_drain {
    DRAIN_BY_HANDOVER, /* the node hands the content to a successor (handover.h) */
    DRAIN_BY_PLACEMENT, /* the other nodes choose themselves as holders */
    DRAIN_NEVER         /* the hold concerns only this node */
};

/* X(NAME, text, prefix of the tag, whether clients may not set that tag, drain, scope that may see
 * the name, command that releases the hold). The numbers are part of /firn/drain/1. */
#define HOLD_KINDS(X)                                                          \
    X(FILE, "file", NULL, false, BY_HANDOVER, BLOBS, "firn rm")                \
    X(FOLDER, "folder", NULL, false, BY_HANDOVER, BLOBS, "firn rm")            \
    X(TAG, "tag", NULL, false, BY_HANDOVER, BLOBS, "firn untag")               \
    X(DOCUMENT, "document", NULL, false, BY_HANDOVER, DOCS, "firn docs rm")    \
    X(PIN, "pin", "pinned:", false, BY_HANDOVER, IMAGES, "firn images unpin")  \
    X(BASE, "base", "image-lease:", true, BY_HANDOVER, IMAGES, NULL)           \
    X(IMAGE, "image", "image:", true, BY_PLACEMENT, IMAGES, "firn images rm")  \
    X(CONFIGURATION, "configuration", "config:", true, BY_PLACEMENT, CONFIGS,  \
      "firn publish --delete")                                                 \
    X(OVERLAY, "overlay", NULL, false, NEVER, IMAGES,                          \
      "firn images overlay --unregister")                                      \
    X(USE, "use", NULL, false, NEVER, IMAGES, NULL)                            \
    X(CACHE, "cache", NULL, false, NEVER, BLOBS, "firn rm")                    \
    X(ROLLOUT, "rollout", "image-rollout:", true, NEVER, IMAGES,               \
      "firn images rollout --remove")

enum hold_kind {
#define HOLD_KIND_ENUM(name, ...) HOLD_##name,
    HOLD_KINDS(HOLD_KIND_ENUM)
#undef HOLD_KIND_ENUM
        HOLD_KIND_COUNT
};

struct hold_kind_row {
    const char *text, *prefix;
    bool is_reserved;
    enum hold_drain drain;
    const char *release; /* NULL: the hold ends by itself */
};
extern const struct hold_kind_row hold_kinds[HOLD_KIND_COUNT];

/* The last part of a rollout's tag. */
enum hold_slot { SLOT_CURRENT, SLOT_PREVIOUS, SLOT_PRELOAD, HOLD_SLOTS };

/* The image or configuration that a reserved tag refers to. Unknown parts are "". */
struct hold_subject {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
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
