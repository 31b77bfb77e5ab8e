/* The rules of --exclude and --exclude-from, for senders and receivers. docs/files-reference.md
 * describes them. exclude_parse.c reads the rules, and exclude.c applies them.
 *
 * Thread: main. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"

struct opts;

struct exclude_rule {
    char *text;    /* as given, but without "+ " or "- " */
    char *pattern; /* `text` without its trailing slashes */
    bool needs_folder;
    bool is_include;
    /* Probably not meant as a pattern, like a comment, so messages omit it. */
    bool is_incidental;

    /* exclude_matches() sets these for --exclude. */
    bool is_used;
    bool needs_parents; /* it matched only as a local path */
    size_t
        local_prefix; /* bytes of `text` that name folders above the source */
};

struct exclude_rules {
    struct exclude_rule *at;
    size_t len, cap;
};

/* Starts zeroed. */
struct exclude_list {
    struct exclude_rules patterns; /* of --exclude: any match excludes */
    struct exclude_rules
        filters; /* of --exclude-from: the first match decides */
};

struct exclude_path {
    const char *source; /* the sender's local path, or the path in the list */
    size_t name_at;     /* where the path in the list begins in `source` */
    bool is_folder;
    /* Only for a receiver: the spellings of its target, and then NULL. */
    const char *const *targets;
};

/* Read both options, and warn about doubtful patterns. A file may be a pipe, so a command calls this
 * once. The caller always clears `l`.
 *   ERR_INVALID  a file is unreadable, or has an unsupported rule
 *   ERR_NOMEM */
ERR_RESULT enum err exclude_load(struct exclude_list *l, const struct opts *o,
                                 struct errmsg *em);

/* Add one value of --exclude. `warning` is set if a line is an unsupported rule. ERR_NOMEM */
ERR_RESULT enum err exclude_add_option(struct exclude_list *l,
                                       const char *value,
                                       struct errmsg *warning);

/* Add the content of one file of --exclude-from. ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err exclude_add_file(struct exclude_list *l, struct slice text,
                                     struct errmsg *em);
void exclude_clear(struct exclude_list *l);

/* Does the value begin or end with white space, or have a line break or a byte order mark? */
bool exclude_has_stray_space(const char *value);

/* The caller judges the folders above the path separately. */
bool exclude_matches(struct exclude_list *l, const struct exclude_path *path);

/* Does the local folder `top` in `parent` have a subfolder of its own name? `parent` may be empty. */
bool exclude_has_namesake(struct slice parent, struct slice top);

/* For such a folder: ERR_INVALID if a rule of --exclude-from could mean either of the two. */
ERR_RESULT enum err exclude_check_namesake(const struct exclude_list *l,
                                           struct slice top, struct errmsg *em);
