/* One replacement of the followed path: fetching a revision, and swapping it in.
 *
 * Thread: main, except for change_fetch(). */
#pragma once

#include "cli/cmd/configs/follow_core.h"
#include "cli/cmd/configs/follow_node.h"
#include "cli/cmd/configs/follow_stage.h"
#include "cli/cmd/configs/follow_target.h"

struct change_options {
    const char *name; /* of the configuration */
    bool is_forced, is_in_place;
    bool has_slash; /* the path was given as that of a folder */
    struct stage_options stage;
};

/* Starts zeroed, except for `options`. */
struct follow_change {
    struct change_options options;
    struct target target; /* a snapshot, because main may update the record */
    struct revision revision;
    bool is_return;
    json_t *fallback;   /* describes the replaced content, if that is kept */
    size_t downloaded;  /* files */
    bool is_unsuitable; /* the path was refused before anything was written */
};

/* Returns whether the follower has written the content of `r`, and the path still has it. */
bool change_is_needless(const struct target *t, const struct revision *r);

/* Prepare a change to `r`, whose list is not loaded, or to the trial's fallback if `r` is NULL.
 * ERR_NOMEM */
ERR_RESULT enum err change_begin(struct follow_change *ch,
                                 const struct target *t,
                                 const struct revision *r, bool keeps_copy);
void change_clear(struct follow_change *ch);

/* Write the revision beside the path. The caller calls target_prune() after a failure.
 *   ERR_CONFLICT  the change would lose a file of somebody else, or put a file in place of a folder
 * Other errors are those of revision_list() and stage_revision(). Thread: any. */
ERR_RESULT enum err change_fetch(struct follow_change *ch, struct cli *c,
                                 struct errmsg *em);

/* target_swap_in() with a record of `next`. `reason` is that of its blame. ERR_CONFLICT as above. */
ERR_RESULT enum err change_swap(const struct follow_change *ch,
                                struct target *t,
                                const struct follow_content *next,
                                const char *reason, struct errmsg *em);
