/* The state of members, in the words that all commands use.
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

/* `member` is an item of GET /nodes, or one of the members in GET /cluster. */
bool nodes_is_offline(const json_t *member);

/* "online", "draining" or "offline, last seen 3 min ago". The text is shorter on a narrow
 * terminal. */
#define NODES_STATE_SIZE 64
void nodes_format_state(const json_t *member,
                        char out[static NODES_STATE_SIZE]);

/* The role of a member as a terminal shows it, such as "ephemeral consumer". */
const char *nodes_role(const json_t *member);

/* Write a list such as "atlas, birch and 3 more" for the items of GET /nodes. Returns the number of
 * offline members. */
#define NODES_NAMES_SIZE 320
size_t nodes_name_offline(const json_t *items,
                          char out[static NODES_NAMES_SIZE]);

/* Print a line such as "4 online, 2 offline: atlas, birch" for the items of GET /nodes. */
void nodes_print_summary(const json_t *items);

/* Does the member report that its disk is not responding? */
bool nodes_is_stalled(const json_t *member);
