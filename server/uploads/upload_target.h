/* How the content of an upload, plain or resumable, is stored.
 *
 * Thread: any. */
#pragma once

#include "store/store.h"

/* A zeroed struct specifies nothing. */
struct upload_target {
    bool has_expected;
    struct hash expected;
    char tag[STORE_TAG_MAX + 1]; /* "": none */
    uint8_t name[STORE_NAME_MAX];
    size_t name_len; /* 0: none */
    enum store_keep
        keep; /* STORE_KEEP_TAG only with a tag, and without a name */
};

/* Pass the name and `keep` to the add. */
void upload_target_apply(const struct upload_target *target,
                         struct store_add *add);

/* Apply the target, then call store_add_finish(). */
void upload_target_finish(const struct upload_target *target,
                          struct store_add *add, store_added_fn *done,
                          void *arg);
