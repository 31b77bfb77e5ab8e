/* The kinds of hold: the reasons for which a node keeps content.
 *
 * A new reason needs a row here. The row says how users see and release the hold, and what a drain
 * does about it. Only a cached file is evicted under a quota.
 *
 * Thread: any; no state. */
#pragma once

#include "images/image_name.h"
#include "server/auth/tokens.h"
#include "store/named/inventory.h"

enum hold_drain {
    DRAIN_BY_HANDOVER, /* the node hands the content to a successor (handover.h) */
    DRAIN_BY_PLACEMENT, /* the other nodes choose themselves as holders */
    DRAIN_NEVER         /* the hold concerns only this node */
};

/* X(NAME, text, drain, scope that may see the name, command that releases the hold). The numbers
 * are part of /firn/drain/1. */
#define HOLD_KINDS(X)                                                          \
    X(FILE, "file", BY_HANDOVER, BLOBS_READ, "firn rm")                        \
    X(FOLDER, "folder", BY_HANDOVER, BLOBS_READ, "firn rm")                    \
    X(TAG, "tag", BY_HANDOVER, BLOBS_READ, "firn untag")                       \
    X(DOCUMENT, "document", BY_HANDOVER, DOCS_READ, "firn docs rm")            \
    X(PIN, "pin", BY_HANDOVER, IMAGES_READ, "firn images unpin")               \
    X(BASE, "base", BY_HANDOVER, IMAGES_READ, NULL)                            \
    X(IMAGE, "image", BY_PLACEMENT, IMAGES_READ, "firn images rm")             \
    X(CONFIGURATION, "configuration", BY_PLACEMENT, CONFIGS_READ,              \
      "firn publish --delete")                                                 \
    X(OVERLAY, "overlay", NEVER, IMAGES_READ,                                  \
      "firn images overlay --unregister")                                      \
    X(USE, "use", NEVER, IMAGES_READ, NULL)                                    \
    X(CACHE, "cache", NEVER, BLOBS_READ, "firn rm")                            \
    X(ROLLOUT, "rollout", NEVER, IMAGES_READ, "firn images rollout --remove")

enum hold_kind {
#define HOLD_KIND_ENUM(name, text, drain, scope, release) HOLD_##name,
    HOLD_KINDS(HOLD_KIND_ENUM)
#undef HOLD_KIND_ENUM
        HOLD_KIND_COUNT
};

struct hold_kind_row {
    const char *text;
    enum hold_drain drain;
    enum scope scope;
    const char *release; /* NULL: the hold ends by itself */
};
extern const struct hold_kind_row hold_kinds[HOLD_KIND_COUNT];

/* The image or configuration that a reserved tag refers to. Unknown parts are "". */
struct hold_subject {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
};

/* Classify a reason of the store, and fill in `subject`. */
enum hold_kind hold_kind_of(const struct store_reason *r,
                            struct hold_subject *subject);

/* Write the name under which users know a hold, as valid UTF-8. A nameless file gets its short hash,
 * and a nameless document its short id. */
#define HOLD_NAME_SIZE (STORE_NAME_MAX + 1)
void hold_format_name(const struct store_reason *r,
                      const struct hold_subject *subject,
                      char out[static HOLD_NAME_SIZE]);
