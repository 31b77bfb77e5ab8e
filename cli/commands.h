/* The list of all commands, the search in it, and the help output.
 *
 * Thread: main. */
#pragma once

#include <stdio.h>

#include "cli/cmd/cmd.h"

/* Options that every command takes. */
extern const struct opt cmd_options[];

/* The table of completion.c. */
extern const struct cmd completion_commands[];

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
