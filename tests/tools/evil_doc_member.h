/* Sends arbitrary entries of a cluster's document, with all keys that a member holds.
 *
 *     evil_doc_peer member sync|gossip|feed DOCUMENT ID@IP:PORT DATA_DIR [AUTHOR_DIR]
 *
 * The node key and the cluster secret come from DATA_DIR, whose node must be stopped. The authors
 * come from AUTHOR_DIR, which defaults to DATA_DIR. Each line of the standard input is an entry:
 *
 *     AUTHOR tab KEY tab VALUE           an empty VALUE is a tombstone
 *
 * AUTHOR is `node` (the node key), `default` (the default author), `new`, or the id of an author
 * whose signature is then forged. After a sync, the program exits. With gossip, it sends the
 * entries with their values, and stays connected until it is terminated. On a feed, a malformed frame
 * follows the entries, and the program exits when the node ends the feed. */
#pragma once

/* The exit code if the node refuses a feed, or a sync, as it may while it dials the same member. */
#define EVIL_MEMBER_REFUSED 3

/* The arguments follow "member". Returns the exit code. */
int evil_member_main(int argc, char **argv);
