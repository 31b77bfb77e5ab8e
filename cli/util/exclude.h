/* The rules of --exclude and --exclude-from, for senders and receivers. docs/reference/files.md
 * describes them. exclude_parse.c reads the rules, exclude_match.c compares one rule with one path,
 * and exclude.c decides for the whole list.
 *
 * Thread: main. */
#pragma once

#include <limits.h>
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
    bool is_from_file;
    bool
        is_git; /* its file is a .gitignore; `pattern` is then that of struct git_rule */
    /* Probably not meant as a pattern, like a comment, so messages omit it. */
    bool is_incidental;
    /* The *head* of a pattern such as "/srv/www/?/x" or "./a/x" names a local folder: "/srv/www/". */
    size_t head_len; /* 0: the pattern has no head */
    /* Without links or a trailing slash; NULL: no such folder. For a rule of Git, this is the folder to
     * which Git itself would apply it. */
    char *real_head;

    /* The matches of the paths so far set these fields. */
    bool is_used;
    /* A received folder contains a folder like the head. */
    bool has_head_inside;
    /* It matched only through the folders above the source. */
    bool needs_parents;
    /* Bytes of `text` that name folders above the source. */
    size_t local_prefix;
    char *missed; /* a full path that it matches without effect, or NULL */
    bool is_miss_specific; /* `missed` matters even if the rule is used */
    bool are_parents_reported;
};

/* The full paths of one top folder, which links can make differ. */
struct exclude_top {
    char local[PATH_MAX]; /* as the command names it */
    char paths[4][PATH_MAX];
    size_t len;
};

/* Starts zeroed. The rules of --exclude come first, and any of them excludes. Among those of
 * --exclude-from, the first match decides; Git's rules are therefore stored in reverse order. */
struct exclude_list {
    struct exclude_rule *rules;
    size_t len, cap;
    struct exclude_top top; /* of the latest path */
    bool lacks_memory;      /* a miss could not be recorded */
};

struct exclude_path {
    const char *source; /* the sender's local path, or the path in the list */
    size_t name_at;     /* where the path in the list begins in `source` */
    bool is_folder;
    /* Only for a receiver: the spellings of its target, and then NULL. */
    const char *const *targets;
    bool may_be_deleted; /* the receiver has found the path in its target */
};

/* Read both options. A file may be a pipe, so a command calls this once. The caller always clears `l`.
 *   ERR_INVALID  a file is unreadable, or a rule is unsupported
 *   ERR_NOMEM */
ERR_RESULT enum err exclude_load(struct exclude_list *l, const struct opts *o,
                                 struct errmsg *em);

/* Add one value of --exclude, before any file. ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err exclude_add_option(struct exclude_list *l,
                                       const char *value, struct errmsg *em);

/* Add `text`, the content of the file `path` of --exclude-from. It has Git's rules if the name ends in
 * ".gitignore", and otherwise those of rsync. ERR_INVALID, ERR_NOMEM */
ERR_RESULT enum err exclude_add_file(struct exclude_list *l, const char *path,
                                     struct slice text, struct errmsg *em);
void exclude_clear(struct exclude_list *l);

/* Does the value begin or end with white space, or have a line break or a byte order mark? */
bool exclude_has_stray_space(const char *value);

/* A receiver passes each path of its list before the first call of exclude_matches(). */
void exclude_note_received(struct exclude_list *l, struct slice path);

/* The caller judges the folders above the path separately. */
bool exclude_matches(struct exclude_list *l, const struct exclude_path *path);

/* Call this before anything is sent or deleted. It warns once of a rule that may match more than its
 * author means.
 *   ERR_INVALID  a rule seems to mean one of the paths so far, but does not apply to it
 *   ERR_NOMEM */
ERR_RESULT enum err exclude_check(struct exclude_list *l, struct errmsg *em);

/* Does the local folder `top` in `parent` have a subfolder of its own name? `parent` may be empty. */
bool exclude_has_namesake(struct slice parent, struct slice top);

/* For such a folder: ERR_INVALID if a rule of --exclude-from could mean either of the two. */
ERR_RESULT enum err exclude_check_namesake(const struct exclude_list *l,
                                           struct slice top, struct errmsg *em);
