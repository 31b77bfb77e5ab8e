/* The table of commands, and the help made from it. */
#include <string.h>

#include "base/text.h"
#include "cli/commands.h"
#include "cli/util/cli.h"

const struct opt cmd_options[] = {
    {"url", 0, "URL", OPT_NOTHING,
     "the node (FIRN_URL, else http://127.0.0.1:8420)"},
    {"node", 0, "NAME", OPT_NODES,
     "another machine of the cluster, reached through it"},
    {"json", 0, NULL, OPT_NOTHING,
     "print JSON, one object a line, sizes in bytes"},
    {"quiet", 'q', NULL, OPT_NOTHING,
     "print only names (hashes, ids), no notes, no bars"},
    {"verbose", 0, NULL, OPT_NOTHING,
     "add addresses and attempts to error messages"},
    {"help", 'h', NULL, OPT_NOTHING, "print help and exit"},
    {0},
};

static const struct opt login_options[] = {
    {"user", 'u', "NAME", OPT_NOTHING, "who logs in (admin)"},
    {"fingerprint", 0, "TEXT", OPT_NOTHING,
     "accept only this certificate, without a question"},
    {0},
};

static const struct opt passwd_options[] = {
    {"role", 0, "ROLE", OPT_NOTHING, "viewer, operator or admin"},
    {0},
};

static const struct opt add_options[] = {
    {"tag", 't', "NAME", OPT_TAGS, "give it this tag; one PATH only"},
    {"exclude", 0, "PATTERN", OPT_FILES,
     "leave out what matches; can be repeated"},
    {"skip-unreadable", 0, NULL, OPT_NOTHING,
     "leave out what cannot be read, and continue"},
    {"times", 0, NULL, OPT_NOTHING,
     "keep modification times; a file becomes a collection"},
    {0},
};

static const struct opt send_options[] = {
    {"tag", 't', "NAME", OPT_TAGS, "give the collection this tag"},
    {"exclude", 0, "PATTERN", OPT_FILES,
     "leave out what matches; can be repeated"},
    {"skip-unreadable", 0, NULL, OPT_NOTHING,
     "leave out what cannot be read, and continue"},
    {"times", 0, NULL, OPT_NOTHING, "keep modification times"},
    {0},
};

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write the bytes to FILE, \"-\" for standard output"},
    {"peer", 'p', "ID@IP:PORT", OPT_NOTHING,
     "a node that may have it; can be repeated"},
    {"base", 'b', "WHAT", OPT_THINGS,
     "an older version: fetch only what changed"},
    {"tag", 't', "NAME", OPT_TAGS, "tag the blob on the node when it is there"},
    {"sequence", 's', NULL, OPT_NOTHING,
     "HASH is a list of hashes: fetch those too"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "cancel the transfer after this time"},
    {"priority", 0, "LEVEL", OPT_NOTHING, "low, normal, high or critical"},
    {"max-rate", 0, "RATE", OPT_NOTHING,
     "speed limit, like 10MB/s or 500KiB/s"},
    {"deadline", 0, "SECONDS", OPT_NOTHING,
     "the node stops the transfer after this time"},
    {"detach", 'd', NULL, OPT_NOTHING,
     "start the transfer, print its id and do not wait"},
    {"force", 'f', NULL, OPT_NOTHING, "replace files that are different"},
    {"keep", 'k', NULL, OPT_NOTHING, "fetch it to the node, write no file"},
    {0},
};

static const struct opt access_options[] = {
    {"withdraw", 0, "ID", OPT_NOTHING,
     "end the tickets for this blob or document"},
    {0},
};

static const struct opt ls_options[] = {
    {"state", 's', "STATE", OPT_NOTHING, "only complete or only partial blobs"},
    {"tag", 't', "NAME", OPT_TAGS, "only the blob with this tag"},
    {0},
};

static const struct opt audit_options[] = {
    {"follow", 'f', NULL, OPT_NOTHING,
     "go on, and print new lines as they come"},
    {"lines", 'n', "N", OPT_NOTHING, "only the last N (100)"},
    {"since", 0, "TIME", OPT_NOTHING,
     "since 2026-11-20, or 2026-11-20T10:11:12Z"},
    {"name", 0, "NAME", OPT_NOTHING, "only this token or user"},
    {"from", 0, "IP", OPT_NOTHING, "only this address"},
    {"target", 0, "TEXT", OPT_NOTHING, "only what has this text in its path"},
    {"refused", 0, NULL, OPT_NOTHING, "only what was refused"},
    {0},
};

static const struct opt logs_options[] = {
    {"all", 'a', NULL, OPT_NOTHING, "of all machines of the cluster"},
    {"follow", 'f', NULL, OPT_NOTHING,
     "go on, and print new lines as they come"},
    {"level", 'l', "LEVEL", OPT_NOTHING,
     "only debug, info, warn or error, and what is above"},
    {"lines", 'n', "N", OPT_NOTHING, "only the last N (100, at most 1000)"},
    {0},
};

static const struct opt status_options[] = {
    {"all", 'a', NULL, OPT_NOTHING, "a line for each machine"},
    {0},
};

static const struct opt prune_options[] = {
    {"dry-run", 'n', NULL, OPT_NOTHING, "only print what would be deleted"},
    {"untagged", 0, NULL, OPT_NOTHING,
     "also delete what was added and has no tag"},
    {0},
};

static const struct opt peers_options[] = {
    {"state", 's', "STATE", OPT_PEER_STATES,
     "only these, with commas; \"closed\": not connected"},
    {"sort", 0, "ORDER", OPT_PEER_ORDERS,
     "id, name, score, rtt, goodput or since"},
    {0},
};

static const struct opt connect_options[] = {
    {"timeout", 0, "SECONDS", OPT_NOTHING, "give up after this time"},
    {0},
};

static const struct opt ping_options[] = {
    {"count", 'c', "N", OPT_NOTHING, "number of pings (5)"},
    {"size", 's', "BYTES", OPT_NOTHING, "size of each ping (32, at most 1024)"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "give up after this time (5, plus 1 for each ping)"},
    {"bandwidth", 'b', NULL, OPT_NOTHING,
     "measure the speed in both directions instead"},
    {0},
};

static const struct opt limits_options[] = {
    {"upload", 0, "SPEED", OPT_NOTHING, "limit of all that the node sends"},
    {"download", 0, "SPEED", OPT_NOTHING, "limit of all that it receives"},
    {"priority", 0, "PRIORITY", OPT_NOTHING,
     "the two limits are for transfers of this priority"},
    {"peer-upload", 0, "SPEED", OPT_NOTHING, "limit of sending to each peer"},
    {"peer-download", 0, "SPEED", OPT_NOTHING,
     "limit of receiving from each peer"},
    {"exempt-local", 0, "yes|no", OPT_NOTHING,
     "no limit for private and loopback addresses"},
    {0},
};

static const struct opt schedule_options[] = {
    {"days", 0, "DAYS", OPT_NOTHING,
     "days on which it begins, like mon-fri or sat,sun"},
    {"upload", 0, "SPEED", OPT_NOTHING, "limit of all that the node sends"},
    {"download", 0, "SPEED", OPT_NOTHING, "limit of all that it receives"},
    {"remove", 0, "N", OPT_NOTHING, "remove the entry with this number"},
    {0},
};

static const struct opt topology_options[] = {
    {"dot", 0, NULL, OPT_NOTHING, "print the graph for Graphviz"},
    {0},
};

static const struct opt providers_options[] = {
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "wait for answers for this time (2, at most 30)"},
    {0},
};

static const struct opt events_options[] = {
    {"types", 0, "TYPES", OPT_EVENT_TYPES,
     "only these, with commas; \"reset\" is always printed"},
    {"since", 0, "ID", OPT_NOTHING, "begin after the event with this id"},
    {0},
};

static const struct opt doctor_options[] = {
    {"data-dir", 0, "DIR", OPT_FILES,
     "data directory of a node that does not answer"},
    {0},
};

static const struct opt backup_options[] = {
    {"data-dir", 0, "DIR", OPT_FILES,
     "data directory of a node that does not run"},
    {0},
};

static const struct opt rm_options[] = {
    {"force", 'f', NULL, OPT_NOTHING,
     "also a blob with tags; they are removed"},
    {0},
};

static const struct opt ticket_options[] = {
    {"named", 0, NULL, OPT_NOTHING,
     "include the file name (default on a terminal)"},
    {"endpoint", 'e', NULL, OPT_NOTHING,
     "for iroh 1.x: the ticket of this node alone"},
    {"sequence", 's', NULL, OPT_NOTHING,
     "WHAT is a list of hashes: include those blobs"},
    {0},
};

const struct cmd cmd_table[] = {
    {"send", "PATH...", "give files and folders to another machine",
     "Store the files and folders in the node and print the command that gets\n"
     "them on another machine. The node serves them from now on, also after a\n"
     "restart, until `firn rm` removes them. In a cluster, non-members can\n"
     "download them for a week, or until `firn access --withdraw` revokes it.\n"
     "\n"
     "After an interruption the same command continues: files that the node\n"
     "has are not sent to it again.",
     send_options, 1, CMD_MANY, OPT_FILES, false, false, cmd_send},
    {"get", "WHAT", "get files and folders, from another machine or the node",
     "Write the file or folder into the current directory. WHAT is a ticket\n"
     "(`firn send` prints it), a tag, a file name, a hash, or an image like\n"
     "debian:12.4. Files that are there and equal are neither fetched nor\n"
     "written; a different file stays unless --force is given. A file has its\n"
     "name only when it is complete. Existing files and folders keep their\n"
     "modes unless --force is given.\n"
     "\n"
     "Without a cluster, any node on the local network can offer a name. The\n"
     "command then names that node, and writes only ./NAME.\n"
     "\n"
     "After an interruption the same command continues. Ctrl-C cancels the\n"
     "transfer.\n"
     "\n"
     "With --base a new version of a disk image costs what changed, if the "
     "image\n"
     "is raw and was written in place.\n"
     "\n"
     "In a script, when the output is not a terminal, a HASH goes to standard\n"
     "output, and a TICKET without a name only to the node: the hash is "
     "printed.\n"
     "With -o they are written to FILE. The node fetches missing parts of a\n"
     "HASH from the peers given by --peer, or from connected peers.",
     get_options, 1, 1, OPT_SOURCES, false, false, cmd_get},
    {"add", "PATH...", "store files and folders in the node",
     "Store each file in the node and print its hash and name. A folder "
     "becomes\n"
     "a collection, which has one hash. \"-\" reads standard input. Files are\n"
     "streamed: their size does not matter. Content that the node already has\n"
     "takes no more space.",
     add_options, 1, CMD_MANY, OPT_FILES, false, false, cmd_add},
    {"ls", "", "list the files and folders of the node",
     "List the blobs. On a terminal: size in binary units (1 KiB is 1024\n"
     "bytes), how much of it the node has, the first digits of the hash, "
     "name,\n"
     "tags; a folder is one line, with the size of its files. Into a pipe,\n"
     "separated by tabs: hash, bytes, bytes held, state, tags (joined by\n"
     "commas; a comma or backslash in a tag has a backslash before it).",
     ls_options, 0, 0, OPT_NOTHING, false, false, cmd_ls},
    {"rm", "WHAT...", "remove files and folders from the node",
     "Remove each of them. What has a tag is kept unless --force is given.",
     rm_options, 1, CMD_MANY, OPT_THINGS, false, false, cmd_rm},
    {"tag", "NAME WHAT", "give a file or folder a name of your choice",
     "Let the tag NAME point to WHAT. An existing tag is moved.", NULL, 2, 2,
     OPT_THINGS, false, false, cmd_tag},
    {"tags", "", "list tags",
     "List all tags. Into a pipe, separated by tabs: name, hash.", NULL, 0, 0,
     OPT_NOTHING, false, false, cmd_tags},
    {"untag", "NAME...", "remove tags; the blobs stay", "Remove each tag.",
     NULL, 1, CMD_MANY, OPT_TAGS, false, false, cmd_untag},
    {"ticket", "WHAT", "print a ticket for a file or folder",
     "Print the ticket with which another node fetches it from this one, by\n"
     "`firn get` or with iroh 0.35. In a cluster this opens it to anyone who\n"
     "has the ticket, for a week or until `firn access --withdraw` revokes "
     "it.\n"
     "Without the scope blobs:write the ticket opens nothing.\n"
     "\n"
     "In all commands WHAT is a tag, a file name, a hash, or the first 8 or\n"
     "more digits of a hash, tried in this order after a complete hash. When\n"
     "several things are called so they are listed and nothing is done.",
     ticket_options, 1, 1, OPT_THINGS, false, false, cmd_ticket},
    {"verify", "WHAT...", "check blobs against their hashes, from disk",
     "Read each blob from the disk and compare it with its hash. The exit\n"
     "code is 5 when a blob is damaged or incomplete.",
     NULL, 1, CMD_MANY, OPT_THINGS, false, false, cmd_verify},
    {"providers", "WHAT", "ask which peers have a blob",
     "Ask every connected firn node whether it has the blob, and list those\n"
     "that have it. Into a pipe, separated by tabs: id, complete or partial,\n"
     "size (empty while unknown), bytes held, time of the answer. The exit\n"
     "code is 4 when no peer has it.",
     providers_options, 1, 1, OPT_THINGS, false, false, cmd_providers},
    {"images", "COMMAND",
     "disks of virtual machines, and other files with versions",
     "An image is a file with a name and a version, usually the disk of a\n"
     "virtual machine. All machines of the cluster have the same list, and "
     "get\n"
     "the files from each other when they need them.\n"
     "\n"
     "  firn images add debian:12.4 debian.qcow2\n"
     "  firn images promote debian:12.4 stable\n"
     "  firn images get debian:stable                # on any machine\n"
     "  firn images overlay debian:stable web.qcow2  # a disk for a VM\n"
     "\n"
     "Without a version NAME is the newest one, as is NAME:latest. Unfinished\n"
     "versions like 2.0-rc1 count only when there are no others.",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, images_table},
    {"transfers", "", "list transfers",
     "List running, waiting and finished transfers. Into a pipe, separated\n"
     "by tabs: id, state, bytes done, size (empty while unknown), hash,\n"
     "error, priority, bytes a second, position in the queue, attempts, time\n"
     "of the next attempt.",
     NULL, 0, 0, OPT_NOTHING, false, false, cmd_transfers},
    {"watch", "[TRANSFER]", "follow a transfer, or print all events",
     "With TRANSFER: show its progress until it ends; the exit code is its\n"
     "result. Without: print each event of the node until interrupted. With\n"
     "--json each line is {\"event\":...,\"id\":...,\"data\":...}, or with\n"
     "TRANSFER the object of the transfer.",
     NULL, 0, 1, OPT_TRANSFERS, false, false, cmd_watch},
    {"cancel", "TRANSFER...", "cancel transfers",
     "Stop each transfer. The node keeps the verified part of the blob.", NULL,
     1, CMD_MANY, OPT_TRANSFERS, false, false, cmd_cancel},
    {"pause", "TRANSFER...", "pause transfers",
     "Pause each transfer. The node keeps the verified part of the blob, the\n"
     "next transfer in the queue can start, and the transfer stays paused\n"
     "when the node restarts.",
     NULL, 1, CMD_MANY, OPT_TRANSFERS, false, false, cmd_pause},
    {"resume", "TRANSFER...", "continue paused transfers",
     "Put each transfer back into the queue, at its old position. A transfer\n"
     "that waits for its next attempt starts it now.",
     NULL, 1, CMD_MANY, OPT_TRANSFERS, false, false, cmd_resume},
    {"priority", "TRANSFER LEVEL", "change the priority of a transfer",
     "LEVEL is low, normal, high or critical. Waiting transfers of a higher\n"
     "level start first; running transfers are not stopped for them.",
     NULL, 2, 2, OPT_TRANSFERS, false, false, cmd_priority},
    {"limits", "", "show or change speed limits",
     "Show the speed limits: of the whole node, as set and as in effect now,\n"
     "of each peer, of each priority of transfers, and of the schedule. With\n"
     "options: first change these limits, at once and permanently. SPEED is\n"
     "like 10MB/s or 500KiB/s, or \"none\" for no limit. These limits "
     "override\n"
     "the settings; the value \"default\" returns an option to its setting.\n"
     "Into a pipe, separated by tabs: name, bytes a second up and down, 0 for\n"
     "no limit.\n"
     "\n"
     "  firn limits --upload 10MB/s --download none\n"
     "  firn limits --priority low --download 1MB/s",
     limits_options, 0, 0, OPT_NOTHING, false, false, cmd_limits},
    {"schedule", "[WHEN]", "show or change speed limits by time of the week",
     "Show the times at which the node has other speed limits; with options\n"
     "add or remove an entry. WHEN is like 08:00-18:00, in the local time of\n"
     "the node; if the end is before the begin, the entry ends on the next\n"
     "day. If several entries match, the first one applies. SPEED is like\n"
     "10MB/s; \"none\", or no option, means no limit. Into a pipe, separated\n"
     "by tabs: number, time, bytes a second up and down, 0 for no limit.\n"
     "\n"
     "  firn schedule 08:00-18:00 --days mon-fri --upload 1MB/s\n"
     "  firn schedule --remove 1",
     schedule_options, 0, 1, OPT_NOTHING, false, false, cmd_schedule},
    {"status", "", "see how the node is, on one screen",
     "Show whether the node works, its storage, peers and transfers.\n"
     "\n"
     "With --all: a line for each machine that shares settings with this one,\n"
     "as each of them wrote it in the last minute. Into a pipe, separated by\n"
     "tabs: name, state, bytes used, bytes free on the disk, connected peers,\n"
     "version, id.",
     status_options, 0, 0, OPT_NOTHING, false, false, cmd_status},
    {"peers", "", "list other nodes that are connected or known",
     "List the peers. On a terminal: name, first digits of the id, state,\n"
     "kind (firn, or iroh for a stock iroh endpoint), round trip time, loss,\n"
     "bytes a second in and out, score from 0 to 1, time in this state,\n"
     "address, and last error; a narrow terminal shows fewer columns. Into a\n"
     "pipe, separated by tabs: the same fields with the complete id,\n"
     "milliseconds, loss from 0 to 1, bytes a second, and the time at which\n"
     "the state began; unknown values are empty.\n"
     "\n"
     "A PEER in a command is the name of a peer, its id, or the first digits\n"
     "of its id if no other peer matches.",
     peers_options, 0, 0, OPT_NOTHING, false, false, cmd_peers},
    {"peer", "PEER", "show all details of a peer",
     "Show one peer: its state and the reason, the address in use and why it\n"
     "was chosen, the quality of the connection, and for each known address\n"
     "its source and when it last worked.",
     NULL, 1, 1, OPT_PEERS, false, false, cmd_peer},
    {"connect", "ID@IP:PORT|TICKET|PEER...", "connect to other nodes",
     "Connect to each node, print its id, and stay connected: the node\n"
     "reconnects whenever the connection is lost. The command ends when the\n"
     "other node has proven its id. For an id or a name without address the\n"
     "node uses the addresses that it knows or discovers.",
     connect_options, 1, CMD_MANY, OPT_PEERS, false, false, cmd_connect},
    {"disconnect", "PEER...", "disconnect from peers and forget them",
     "Disconnect from each peer and forget it. The peer can connect again,\n"
     "or be discovered again; `firn ban` prevents that.",
     NULL, 1, CMD_MANY, OPT_PEERS, false, false, cmd_disconnect},
    {"ban", "PEER...", "disconnect from peers and refuse them",
     "Disconnect from each peer and refuse its connections from now on, also\n"
     "after a restart. The id of an unknown peer must be complete.",
     NULL, 1, CMD_MANY, OPT_PEERS, false, false, cmd_ban},
    {"unban", "PEER...", "accept banned peers again",
     "Remove the ban of each peer.", NULL, 1, CMD_MANY, OPT_PEERS, false, false,
     cmd_unban},
    {"ping", "PEER", "measure the round trip time to a peer",
     "Let the node ping a connected peer. Print the number of answers and the\n"
     "minimum, mean and maximum round trip time; with -q only the mean, in\n"
     "milliseconds. The exit code is 6 when no answer came.\n"
     "\n"
     "With --bandwidth the node sends to the peer and receives from it, three\n"
     "seconds each, as fast as the path allows. Both must be members of one\n"
     "cluster.",
     ping_options, 1, 1, OPT_PEERS, false, false, cmd_ping},
    {"discovery", "", "show the sources that discover peers",
     "Show each source: its state, whether it announces this node, how many\n"
     "nodes it sees now and has found in total, its errors and the last\n"
     "error text; then each node that it sees. Into a pipe each line begins\n"
     "with \"source\" or \"sighting\". With --json one source a line.\n"
     "\n"
     "  static    the list in the settings\n"
     "  mdns      Avahi, on the local network\n"
     "  lan       iroh's own multicast, on the local network\n"
     "  dns       TXT records at _iroh.<id>.<domain>\n"
     "  exchange  addresses that peers send to each other",
     NULL, 0, 0, OPT_NOTHING, false, false, cmd_discovery},
    {"topology", "", "show all nodes and the links between them",
     "Show the network as far as this node knows it: first the nodes, then\n"
     "each link once. In and out are bytes a second, measured by the first\n"
     "node of the link. Into a pipe, separated by tabs: \"node\", name, id,\n"
     "state, version, seconds up, blobs, bytes; and \"link\", two ids,\n"
     "milliseconds, loss, bytes a second in and out, path, since.\n"
     "\n"
     "  firn topology --dot | dot -Tsvg > firn.svg",
     topology_options, 0, 0, OPT_NOTHING, false, false, cmd_topology},
    {"docs", "COMMAND", "documents: keys and values that many nodes share",
     "A document is a set of keys with values. Every node that has joined it\n"
     "keeps a full copy and can write to it, also while it is offline; each\n"
     "change is sent to the other nodes at once.\n"
     "\n"
     "  firn docs new notes\n"
     "  firn docs set notes greeting hello\n"
     "  firn docs share notes --write       # prints a ticket\n"
     "  firn docs join TICKET notes         # on another machine\n"
     "  firn docs get notes greeting\n"
     "\n"
     "DOC is the name of a document on this node, or its id. A KEY is any\n"
     "text; \"/\" has no special meaning. In printed keys a backslash is \\\\\n"
     "and a character that could control the terminal is \\x0A or \\u{202E};\n"
     "with --escaped commands read keys in that form.",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, docs_table},
    {"kv", "COMMAND", "keys that all machines agree on, and locks",
     "Keys and values that are the same on all machines of the cluster, or "
     "not\n"
     "written at all: a change counts when most voters have it on disk. For "
     "what\n"
     "must never differ, like which version is the released one, or who does "
     "a\n"
     "job. Without a majority nothing can be written; documents (firn docs) "
     "can\n"
     "be written at any time, and become equal later.\n"
     "\n"
     "  firn kv set app/released v42\n"
     "  firn kv get app/released                   # on any machine\n"
     "  firn kv lock backup -- /usr/local/bin/backup   # on one at a time",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, kv_table},
    {"config", "COMMAND", "settings of this machine, or of all",
     "Settings of this machine, and those that the machines of the cluster "
     "share:\n"
     "\n"
     "  firn config ls                               # of this machine\n"
     "  firn config set --all log.level=debug\n"
     "  firn config set --label=site=berlin limits.upload=10MiB",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, config_table},
    {"cluster", "COMMAND", "which machines belong together",
     "Machines of a cluster share documents and find each other's files. "
     "Others\n"
     "see neither blobs nor documents. On the first machine:\n"
     "  firn cluster new\n"
     "and on each of the others the command that it prints.",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, cluster_table},
    {"access", "[members | anyone | ID...]",
     "which nodes may read blobs and documents",
     "Without arguments show who may read the blobs and documents of this "
     "node,\n"
     "and the tickets that open some of them to everybody. With an argument\n"
     "change it: members of the cluster, anyone who knows a hash, or the "
     "nodes\n"
     "with these ids. It takes effect at once. Without a cluster, the nodes "
     "on\n"
     "the local network count as members.",
     access_options, 0, CMD_MANY, OPT_NOTHING, false, false, cmd_access},
    {"login", "[URL]", "log in to a node with a password",
     "Log in to the node at URL, and store a token for it, so that later\n"
     "commands with --url URL or FIRN_URL need no password. The node's own\n"
     "certificate is known by its fingerprint, which the log of the node has:\n"
     "\n"
     "  firn login https://192.0.2.7:8420\n"
     "\n"
     "The password is asked for, or read from standard input. Tokens are in\n"
     "~/.config/firn/logins.",
     login_options, 0, 1, OPT_NOTHING, false, false, cmd_login},
    {"logout", "[URL]", "end a login",
     "End the login at URL, here and on the node.", NULL, 0, 1, OPT_NOTHING,
     false, false, cmd_logout},
    {"passwd", "[USER]", "set a password for browsers and `firn login`",
     "Set the password of USER (admin). It is asked for, or read from "
     "standard\n"
     "input. Whoever logged in with the old one is logged out. Another USER\n"
     "than admin is a viewer, unless --role says more.\n"
     "\n"
     "As long as nobody has a password, all on this machine may do everything\n"
     "without a login. The first one needs the rights of the node's user:\n"
     "\n"
     "  sudo firn passwd",
     passwd_options, 0, 1, OPT_NOTHING, false, false, cmd_passwd},
    {"user", "COMMAND", "users: who has a password",
     "Users log in to the dashboard, and by `firn login`, with the password\n"
     "that `firn passwd USER` sets.",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, users_table},
    {"token", "COMMAND", "tokens: who may use the node from elsewhere",
     "An address in http.listen that other machines can reach is served by "
     "TLS,\n"
     "and there each request needs a login or a token. Make a token on the\n"
     "machine of the node:\n"
     "\n"
     "  firn token new laptop                # prints the token, once\n"
     "  export FIRN_URL=https://HOST:8420 FIRN_TOKEN=...    # on the laptop\n"
     "  firn status\n"
     "\n"
     "FIRN_TOKEN_FILE names a file that contains the token instead.\n"
     "\n"
     "In a browser it is the password, with any user name. Scopes:\n"
     "\n"
     "  viewer        may read everything\n"
     "  operator      may write as well\n"
     "  admin         may do everything, also make tokens\n"
     "  metrics:read  node:read  node:write  blobs:read  blobs:write\n"
     "  docs:read  docs:write  images:read  images:write\n"
     "                one part each",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, false, NULL, tokens_table},
    {"node", "", "show the node: id, addresses, ticket",
     "Show the name and id of the node, its addresses, for how long it has\n"
     "been running, and the ticket with which other nodes connect to it.",
     NULL, 0, 0, OPT_NOTHING, false, false, cmd_node},
    {"nodes", "", "list the machines that --node can name",
     "Print the name and the id of each machine of the cluster, this one "
     "first.\n"
     "With --node NAME every command works on another machine, through the\n"
     "node that it would use otherwise:\n"
     "\n"
     "  export FIRN_TOKEN=$(firn token new -q me)\n"
     "  firn --node atlas ls\n"
     "  firn --node atlas get disk.qcow2 -o disk.qcow2\n"
     "\n"
     "That needs a token, also on the machine of the node: see `firn help\n"
     "token`. Tokens themselves are only managed on their own machine.",
     NULL, 0, 0, OPT_NOTHING, false, false, cmd_nodes},
    {"doctor", "", "find problems and their solutions",
     "Check the node and the machine. Each check prints a line: ok, warn or\n"
     "fail, and a solution. It checks versions, access to the HTTP interface,\n"
     "UDP sockets, addresses and address translation, the sources of peers,\n"
     "peers and their errors, clock, disk, limits and background tasks. When\n"
     "no node answers on this machine, it checks whether the data directory\n"
     "is in use and the ports are free; it takes the settings from the\n"
     "environment (like FIRN_DATA_DIR, FIRN_P2P_LISTEN), else the defaults.\n"
     "\n"
     "With --json each line is {\"check\",\"verdict\",\"text\",\"hint\"}. With "
     "-q\n"
     "only problems are printed. The exit code is 1 when a check failed.",
     doctor_options, 0, 0, OPT_NOTHING, false, false, cmd_doctor},
    {"diag", "", "print a report for whoever looks for the cause of a fault",
     "Print all that the node knows of itself as one JSON document: versions,\n"
     "settings, health, peers, storage, figures, and the last warnings of its\n"
     "log. Passwords, tokens and keys are not in it, but names and addresses\n"
     "of nodes are.\n"
     "\n"
     "  firn diag > report.json",
     NULL, 0, 0, OPT_NOTHING, false, false, cmd_diag},
    {"logs", "", "print the last lines of the node's log",
     "Print lines of the log, the newest last. The node keeps the last 2000 "
     "in\n"
     "memory. With --all those of all machines of the cluster, in the order "
     "of\n"
     "time; that needs a login (firn login).",
     logs_options, 0, 0, OPT_NOTHING, false, false, cmd_logs},
    {"events", "", "print events as they happen",
     "Print each event of the node on a line until interrupted. After a lost\n"
     "connection the command continues with the next event. With --json each\n"
     "line is {\"event\":...,\"id\":...,\"data\":...}. The event \"reset\" "
     "means\n"
     "that events were lost.",
     events_options, 0, 0, OPT_NOTHING, false, false, cmd_events},
    {"audit", "", "show who changed what, and who was refused",
     "Show each request that changed something on the node, and those that "
     "were\n"
     "refused, the newest last: time, token or user, address, HTTP status, "
     "and\n"
     "what was changed. \"local\" is whoever is on the machine of the node.\n"
     "Into a pipe the fields are separated by tabs, and times are in UTC. It\n"
     "needs a token with the scope admin, except on the machine of the node.",
     audit_options, 0, 0, OPT_NOTHING, false, false, cmd_audit},
    {"prune", "", "delete what the node need not keep",
     "Delete by-products: what the node fetched to write files, or to pass it\n"
     "on. The node deletes them itself when it needs the room. What was "
     "added,\n"
     "what has a tag, and what a document or a collection needs stays.",
     prune_options, 0, 0, OPT_NOTHING, false, false, cmd_prune},
    {"backup", "DIR", "copy all data of the node to a directory",
     "Copy the data of the node on this machine to DIR, as of one moment and\n"
     "while the node is running: blobs, tags, documents, settings changed at\n"
     "run time, and its secret keys. DIR is new, empty, or an earlier backup,\n"
     "to which only changes are copied. On the same file system blobs take\n"
     "no more space: they become reflinks or hard links.\n"
     "\n"
     "This command reads the data directory itself, so it needs the rights of\n"
     "the node's user, or sudo. To restore, copy DIR to the place of the data\n"
     "directory and start the node.\n"
     "\n"
     "  sudo firn backup /backup/firn",
     backup_options, 1, 1, OPT_FILES, false, false, cmd_backup},
    {"demo", "", "look around with three nodes that are deleted again",
     "Start three nodes on this machine, with sample files, shared settings\n"
     "and traffic, and print the address of their dashboard. Ctrl-C stops\n"
     "them and deletes all their data, some 250 MB in $TMPDIR or /tmp. A node\n"
     "that runs here already is left alone.",
     NULL, 0, 0, OPT_NOTHING, true, false, cmd_demo},
    {"help", "[COMMAND]", "explain a command", "Print help.", NULL, 0, 2,
     OPT_COMMANDS, true, false, cmd_help},
    {"version", "", "print the versions of firn and of the node",
     "Print the version of this program, and of the node if it answers.", NULL,
     0, 0, OPT_NOTHING, false, false, cmd_version},
    {"completion", "bash|zsh|fish", "print a completion script for a shell",
     "Print the script. It asks the node for hashes and ids.\n"
     "\n"
     "  bash:  source <(firn completion bash)\n"
     "  zsh:   firn completion zsh > \"${fpath[1]}/_firn\"\n"
     "  fish:  firn completion fish > ~/.config/fish/completions/firn.fish",
     NULL, 1, 1, OPT_SHELLS, true, false, cmd_completion},
    {"__complete", "KIND [ARGUMENT]... [WORD]",
     "print words for the completion of a shell",
     "KIND is things, sources, blobs, tags, images, transfers, peers, docs,\n"
     "doc-keys, peer-states, peer-orders or event-types; WORD is the beginning "
     "that was typed, after\n"
     "the ARGUMENTs before it.",
     NULL, 1, CMD_MANY, OPT_NOTHING, false, true, cmd_complete},
    {0},
};

/* Titles of the help, and the first command below each. */
static const struct section {
    const char *title, *first;
} sections[] = {
    {"Files", "send"},        {"Transfers", "transfers"},
    {"Machines", "status"},   {"Shared settings", "docs"},
    {"Access", "cluster"},    {"This node", "node"},
    {"This program", "demo"},
};

/* ---- finding commands ---- */

/* Words of other programs for what a command does. */
static const struct synonym {
    const char *word, *command;
} synonyms[] = {
    {"list", "ls"},      {"dir", "ls"},     {"find", "ls"},
    {"share", "send"},   {"push", "send"},  {"copy", "send"},
    {"download", "get"}, {"fetch", "get"},  {"receive", "get"},
    {"pull", "get"},     {"upload", "add"}, {"put", "add"},
    {"store", "add"},    {"import", "add"}, {"delete", "rm"},
    {"remove", "rm"},    {"del", "rm"},     {"info", "status"},
    {"check", "doctor"}, {"gc", "prune"},   {"clean", "prune"},
    {"stop", "cancel"},  {"name", "tag"},   {"log", "logs"},
    {"report", "diag"},  {"speed", "ping"},
};

const char *cmd_word(const struct cmd *c)
{
    const char *blank = strrchr(c->name, ' ');

    return blank != NULL ? blank + 1 : c->name;
}

const struct cmd *cmd_find(const struct cmd *table, const char *word)
{
    for (const struct cmd *c = table; c->name != NULL; c++) {
        if (strcmp(cmd_word(c), word) == 0)
            return c;
    }
    return NULL;
}

const struct cmd *cmd_nearest(const struct cmd *table, const char *word)
{
    const struct cmd *nearest = NULL;
    unsigned best = 3;

    for (size_t i = 0; i < sizeof synonyms / sizeof *synonyms; i++)
        if (strcmp(word, synonyms[i].word) == 0 &&
            (nearest = cmd_find(table, synonyms[i].command)) != NULL)
            return nearest;

    for (const struct cmd *c = table; c->name != NULL; c++) {
        unsigned d = word_distance(word, cmd_word(c));

        /* In a short word two wrong letters are no typing error. */
        if (c->is_hidden || d >= best || d * 2 >= strlen(word))
            continue;
        best = d;
        nearest = c;
    }
    return nearest;
}

/* Counts *n down to 0 at the wanted command. */
static const struct cmd *find_nth(const struct cmd *table, size_t *n)
{
    for (const struct cmd *c = table; c->name != NULL; c++) {
        const struct cmd *found = NULL;

        if (!c->is_hidden && (*n)-- == 0)
            return c;
        if (c->group != NULL)
            found = find_nth(c->group, n);
        if (found != NULL)
            return found;
    }
    return NULL;
}

const struct cmd *cmd_nth(size_t n)
{
    return find_nth(cmd_table, &n);
}

/* ---- help ---- */

enum { OPTION_COLUMN = 28 };

static void print_option(FILE *f, const struct opt *o)
{
    char left[64], letter[8] = "    ";

    if (o->letter != 0)
        snprintf(letter, sizeof letter, "-%c, ", o->letter);
    snprintf(left, sizeof left, "  %s--%s%s%s", letter, o->name,
             o->value != NULL ? " " : "", o->value != NULL ? o->value : "");
    fprintf(f, "%-*s%s\n", OPTION_COLUMN, left, o->help);
}

static void print_options(FILE *f, const char *title, const struct opt *o)
{
    fprintf(f, "\n%s:\n", title);
    for (; o->name != NULL; o++)
        print_option(f, o);
}

static void print_command(FILE *f, const struct cmd *c)
{
    if (!c->is_hidden)
        fprintf(f, "  %-12s%s\n", cmd_word(c), c->summary);
}

static void print_sections(FILE *f)
{
    const struct section *next = sections;

    for (const struct cmd *c = cmd_table; c->name != NULL; c++) {
        if (next < sections + sizeof sections / sizeof *sections &&
            strcmp(c->name, next->first) == 0)
            fprintf(f, "\n%s:\n", next++->title);
        print_command(f, c);
    }
}

void help_overview(FILE *f)
{
    fputs("usage: firn COMMAND [OPTION]... [ARGUMENT]...\n"
          "\n"
          "  firn send photos/    give a folder to another machine\n"
          "  firn get blobac...   get it there: `firn send` prints this line\n"
          "  firn add disk.img    store a file in the node\n"
          "  firn status          see how the node is\n",
          f);
    print_sections(f);
    print_options(f, "Options of every command", cmd_options);
    fputs("\nExit codes:\n", f);
#define EXIT_LINE(name, number, text) fprintf(f, "  %d  %s\n", number, text);
    EXIT_LIST(EXIT_LINE)
#undef EXIT_LINE
    fputs("\n`firn help COMMAND` explains a command.\n", f);
}

void help_command(FILE *f, const struct cmd *cmd)
{
    fprintf(f, "usage: firn %s%s%s%s\n\n%s\n", cmd->name,
            cmd->options != NULL ? " [OPTION]..." : "",
            *cmd->synopsis != '\0' ? " " : "", cmd->synopsis, cmd->help);
    if (cmd->group != NULL) {
        fputs("\nCommands:\n", f);
        for (const struct cmd *c = cmd->group; c->name != NULL; c++)
            print_command(f, c);
    }
    if (cmd->options != NULL)
        print_options(f, "Options", cmd->options);
    print_options(f, "Options of every command", cmd_options);
    if (cmd->group != NULL)
        fprintf(f, "\n`firn help %s COMMAND` explains a command.\n", cmd->name);
}

enum err cmd_help(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const struct cmd *table = cmd_table, *cmd;
    size_t i = 0;

    if (opts_args(o) == 0) {
        help_overview(stdout);
        return ERR_OK;
    }
    do {
        cmd = table != NULL ? cmd_find(table, opts_arg(o, i)) : NULL;
        if (cmd == NULL) {
            err_set(
                em, "there is no command \"%s%s%s\"; `firn help` lists them",
                opts_arg(o, 0), i > 0 ? " " : "", i > 0 ? opts_arg(o, i) : "");
            return ERR_INVALID;
        }
        table = cmd->group;
    } while (++i < opts_args(o));
    help_command(stdout, cmd);
    return ERR_OK;
}
