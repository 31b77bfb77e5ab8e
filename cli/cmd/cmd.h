/* The definition of a command. The parser, the help and the completion scripts
 * all read the same tables.
 *
 * Each file in cmd/ ends with a table of its commands, their options and their
 * help. A new file also needs a line below and one in cli/commands.c. A command
 * prints its results; on failure it fills `em`, which main() prints.
 *
 * Thread: main. */
#pragma once

#include "cli/client/api.h"
#include "cli/util/opts.h"

typedef enum err cmd_fn(struct cli *c, const struct opts *o, struct errmsg *em);

struct cmd {
    const char *name;     /* all words: "docs ls" */
    const char *synopsis; /* arguments as help shows them */
    const char *summary;  /* one line */
    const char *help;     /* paragraphs, lines of at most 78 columns */
    const struct opt *options;
    size_t min_args;
    size_t max_args;
    enum opt_complete complete; /* what its arguments are */
    bool is_local;              /* needs no node: exec gets http NULL */
    bool is_hidden;
    bool can_fail_over; /* any member can serve each request; see failover.h */
    cmd_fn *exec;
    const struct cmd *group; /* the commands of a group, else NULL */
};

#define CMD_MANY ((size_t)-1)

/* Each table ends with an entry whose name is NULL. */
extern const struct cmd add_commands[];
extern const struct cmd audit_commands[];
extern const struct cmd backup_commands[];
extern const struct cmd blobs_commands[];
extern const struct cmd cluster_commands[];
extern const struct cmd demo_commands[];
extern const struct cmd diag_commands[];
extern const struct cmd discovery_commands[];
extern const struct cmd doctor_commands[];
extern const struct cmd documents_commands[];
extern const struct cmd events_commands[];
extern const struct cmd follow_commands[];
extern const struct cmd get_commands[];
extern const struct cmd images_commands[];
extern const struct cmd kv_commands[];
extern const struct cmd limits_commands[];
extern const struct cmd login_commands[];
extern const struct cmd mount_commands[];
extern const struct cmd node_commands[];
extern const struct cmd nodes_commands[];
extern const struct cmd owner_commands[];
extern const struct cmd peers_commands[];
extern const struct cmd publish_commands[];
extern const struct cmd publisher_commands[];
extern const struct cmd remove_commands[];
extern const struct cmd restore_commands[];
extern const struct cmd send_commands[];
extern const struct cmd services_commands[];
extern const struct cmd settings_commands[];
extern const struct cmd shares_commands[];
extern const struct cmd status_commands[];
extern const struct cmd tags_commands[];
extern const struct cmd tokens_commands[];
extern const struct cmd topology_commands[];
extern const struct cmd transfers_commands[];
extern const struct cmd uploads_commands[];

/* These commands are outside the file that has their table. */
cmd_fn cmd_cluster_label;
cmd_fn cmd_cluster_prepare;
/* Returns ERR_INVALID for --replace without --consumer. */
ERR_RESULT enum err cluster_check_replace(const struct opts *o,
                                          struct errmsg *em);
cmd_fn cmd_docs_export;
cmd_fn cmd_docs_import;
