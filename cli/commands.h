/* The table of commands, from which the command line is parsed and help and
 * completion are made.
 *
 * A new command is a function cmd_<name>() in the file of its subject, a line
 * below, and an entry in commands.c. It prints its results; on failure it fills
 * `em`, which main prints. The commands of a group ("docs ls") have a table of
 * their own with their complete names, in documents.c.
 *
 * Thread: main. */
#pragma once

#include <stdio.h>

#include "base/err.h"
#include "cli/util/cli.h"
#include "cli/util/opts.h"

typedef enum err cmd_fn(struct cli *c, const struct opts *o, struct errmsg *em);

struct cmd {
    const char *name;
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

/* The table, ended by an entry without a name. */
extern const struct cmd cmd_table[];

/* Options that every command takes. */
extern const struct opt cmd_options[];

extern const struct cmd docs_table[];
extern const struct cmd tokens_table[];
extern const struct cmd cluster_table[];
extern const struct cmd kv_table[];
extern const struct cmd config_table[];
extern const struct cmd images_table[];
extern const struct cmd users_table[];

/* The command whose name ends with `word`, or NULL. */
const struct cmd *cmd_find(const struct cmd *table, const char *word);

/* The command most similar to an unknown word, or NULL. */
const struct cmd *cmd_nearest(const struct cmd *table, const char *word);

/* The last word of its name. */
const char *cmd_word(const struct cmd *c);

/* The command at position `n` of all that help shows, each group before its
 * commands; NULL beyond the last. */
const struct cmd *cmd_nth(size_t n);

/* The list of all commands, and the help of one command and its subcommands. */
void help_overview(FILE *f);
void help_command(FILE *f, const struct cmd *cmd);

cmd_fn cmd_access;
cmd_fn cmd_add;
cmd_fn cmd_audit;
cmd_fn cmd_ban;
cmd_fn cmd_cancel;
cmd_fn cmd_pause;
cmd_fn cmd_resume;
cmd_fn cmd_priority;
cmd_fn cmd_backup;
cmd_fn cmd_demo;
cmd_fn cmd_diag;
cmd_fn cmd_logs;
cmd_fn cmd_cluster_codes;
cmd_fn cmd_cluster_invite;
cmd_fn cmd_cluster_join;
cmd_fn cmd_cluster_leave;
cmd_fn cmd_cluster_ls;
cmd_fn cmd_cluster_new;
cmd_fn cmd_cluster_recover;
cmd_fn cmd_cluster_remove;
cmd_fn cmd_cluster_withdraw;
cmd_fn cmd_complete;
cmd_fn cmd_completion;
cmd_fn cmd_connect;
cmd_fn cmd_disconnect;
cmd_fn cmd_discovery;
cmd_fn cmd_docs_authors;
cmd_fn cmd_docs_export;
cmd_fn cmd_docs_get;
cmd_fn cmd_docs_import;
cmd_fn cmd_docs_join;
cmd_fn cmd_docs_ls;
cmd_fn cmd_docs_new;
cmd_fn cmd_docs_policy;
cmd_fn cmd_docs_rm;
cmd_fn cmd_docs_set;
cmd_fn cmd_docs_share;
cmd_fn cmd_docs_sync;
cmd_fn cmd_docs_watch;
cmd_fn cmd_doctor;
cmd_fn cmd_events;
cmd_fn cmd_get;
cmd_fn cmd_help;
cmd_fn cmd_images_add;
cmd_fn cmd_images_copies;
cmd_fn cmd_images_pin;
cmd_fn cmd_images_prefetch;
cmd_fn cmd_images_unpin;
cmd_fn cmd_images_get;
cmd_fn cmd_images_ls;
cmd_fn cmd_images_overlay;
cmd_fn cmd_images_promote;
cmd_fn cmd_images_rm;
cmd_fn cmd_images_url;
cmd_fn cmd_kv_get;
cmd_fn cmd_kv_lock;
cmd_fn cmd_kv_ls;
cmd_fn cmd_kv_rm;
cmd_fn cmd_kv_set;
cmd_fn cmd_kv_watch;
cmd_fn cmd_limits;
cmd_fn cmd_login;
cmd_fn cmd_logout;
cmd_fn cmd_ls;
cmd_fn cmd_node;
cmd_fn cmd_nodes;
cmd_fn cmd_passwd;
cmd_fn cmd_peer;
cmd_fn cmd_peers;
cmd_fn cmd_ping;
cmd_fn cmd_providers;
cmd_fn cmd_prune;
cmd_fn cmd_rm;
cmd_fn cmd_schedule;
cmd_fn cmd_send;
cmd_fn cmd_status;
cmd_fn cmd_tag;
cmd_fn cmd_tags;
cmd_fn cmd_ticket;
cmd_fn cmd_token_ls;
cmd_fn cmd_token_new;
cmd_fn cmd_token_rm;
cmd_fn cmd_topology;
cmd_fn cmd_transfers;
cmd_fn cmd_unban;
cmd_fn cmd_untag;
cmd_fn cmd_user_ls;
cmd_fn cmd_user_rm;
cmd_fn cmd_verify;
cmd_fn cmd_version;
cmd_fn cmd_watch;
