/* The commands of firn. The parser, the help and the completion scripts all
 * read the same tables.
 *
 * Each file in cmd/ ends with a table of its commands, their options and their
 * help. A new file also needs a line below and one in commands.c. A command
 * prints its results; on failure it fills `em`, which main() prints.
 *
 * Thread: main. */
#pragma once

#include <stdio.h>

#include "base/err.h"
#include "cli/util/cli.h"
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
    cmd_fn *exec;
    const struct cmd *group; /* the commands of a group, else NULL */
};

#define CMD_MANY ((size_t)-1)

/* Options that every command takes. */
extern const struct opt cmd_options[];

/* Each table ends with an entry whose name is NULL. */
extern const struct cmd audit_commands[];
extern const struct cmd backup_commands[];
extern const struct cmd blobs_commands[];
extern const struct cmd cluster_commands[];
extern const struct cmd collections_commands[];
extern const struct cmd completion_commands[];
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
extern const struct cmd services_commands[];
extern const struct cmd settings_commands[];
extern const struct cmd shares_commands[];
extern const struct cmd status_commands[];
extern const struct cmd tokens_commands[];
extern const struct cmd topology_commands[];
extern const struct cmd transfers_commands[];
extern const struct cmd uploads_commands[];

/* These commands are outside the file that has their table. */
cmd_fn cmd_cluster_prepare;
cmd_fn cmd_docs_export;
cmd_fn cmd_docs_import;

/* In the next three functions, a NULL `group` means the top level. */

/* The command at index `n` of a group, or NULL if `n` is their number. */
const struct cmd *cmd_child(const struct cmd *group, size_t n);

/* The command whose name ends with `word`, or NULL. */
const struct cmd *cmd_find(const struct cmd *group, const char *word);

/* The command most similar to an unknown word, or NULL. */
const struct cmd *cmd_nearest(const struct cmd *group, const char *word);

/* The last word of the command's name. */
const char *cmd_word(const struct cmd *c);

/* The command at index `n` of all visible commands, where each group precedes
 * its subcommands. Returns NULL after the last one. */
const struct cmd *cmd_nth(size_t n);

/* Print the most common commands, or with `is_complete` all of them. */
void help_overview(FILE *f, bool is_complete);

/* Print the help of one command. */
void help_command(FILE *f, const struct cmd *cmd);
