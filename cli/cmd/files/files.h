/* Named files and folders, as GET /files reports them.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "cli/cmd/cmd.h"
#include "cli/util/human.h"

#define FILE_SIZE_UNKNOWN UINT64_MAX
#define FILE_HASH_DIGITS 12 /* shown; enough to identify a file */

/* ---- list.c ---- */

cmd_fn cmd_ls;

/* ---- here.c ---- */

/* `firn ls --here`, with the options --long, --state and --tag. */
cmd_fn here_list;

/* Write what a tag of the node stands for, such as "rollout of web:stable". Returns false, and writes
 * nothing, for the tag of a user. */
#define FILE_HOLD_SIZE 320
bool file_describe_hold(const char *tag, char out[static FILE_HOLD_SIZE]);

/* The name of a file or transfer for a terminal, without the prefix that the node gives to a pin or to
 * the revision of a configuration. The result is borrowed from `item`. */
const char *file_shown_name(const json_t *item);

/* Write "photos (41 files)" or "disk.qcow2". The result is not cleaned. */
#define FILE_LABEL_SIZE 800
void file_label(const json_t *file, char out[static FILE_LABEL_SIZE]);

/* Like human_size() for the field `size`; "?" if it is unknown. */
void file_format_size(const json_t *file, char out[static HUMAN_SIZE]);

/* Write "2 files and 1 folder". `folders` is a part of `items`. */
#define FILES_COUNT_SIZE 80
void files_format_count(uint64_t items, uint64_t folders,
                        char out[static FILES_COUNT_SIZE]);

/* ---- folder.c ---- */

/* `firn ls FOLDER`. `path` is `name`, which is a folder of the cluster, or a directory inside it. */
ERR_RESULT enum err folder_list_in_cluster(struct cli *c, const char *name,
                                           const char *path, bool is_local,
                                           struct errmsg *em);

/* The same for a folder that only this node knows. `word` is a hash or a name, optionally followed by a
 * path. */
ERR_RESULT enum err folder_list(struct cli *c, const char *word,
                                struct errmsg *em);

/* ---- why.c ---- */

/* `firn ls --why`. `word` names a file, a folder or a version of an image. */
ERR_RESULT enum err why_list(struct cli *c, const char *word,
                             struct errmsg *em);

/* Follow a list of `count` names of one content with a note, if the node may have omitted some. */
void why_note_name_limit(const struct cli *c, size_t count);

/* ---- send_to.c ---- */

/* Returns an error unless each value of --to is a member that responds to this login. */
ERR_RESULT enum err send_to_check(struct cli *c, const struct opts *o,
                                  struct errmsg *em);

/* Make these members download and keep `ticket`, and wait for them. `sent` is the response of POST
 * /collections. Failures are printed; the first one is returned. */
ERR_RESULT enum err send_to_nodes(struct cli *c, const struct opts *o,
                                  const json_t *sent, const char *ticket);

/* ---- shares.c ---- */

/* GET the ticket at `path`, for a share of these files. A NUL follows each name. The caller releases
 * `*out`. */
ERR_RESULT enum err shares_request(struct cli *c, const struct path *path,
                                   struct slice names, json_t **out,
                                   struct errmsg *em);
/* Add a label (crypto/ticket.h) to the field `ticket` of a node's response. The
 * response stays as it is if `name` cannot be a label. */
void label_ticket(json_t *response, const char *name, uint64_t bytes);
/* cli_note_share() for the ticket of a file or folder. */
void shares_note(const struct cli *c, const json_t *response, const char *hash);
/* Is the node known to serve any node, with or without a share? */
bool shares_hint_is_open(const struct cli *c);

/* The items of GET /shares. The caller releases `*out`. */
ERR_RESULT enum err shares_load(struct cli *c, json_t **out, struct errmsg *em);
/* Print them as a table for a terminal. */
ERR_RESULT enum err shares_print_table(const json_t *shares);
/* Revoke the share with this name, id or id prefix. */
ERR_RESULT enum err shares_revoke(struct cli *c, const char *word,
                                  struct errmsg *em);
