#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

/* The errors of the REST API, and their problem documents (RFC 9457).
 *
 * A title is a complete statement without a full stop. Every client shows it,
 * so it uses no terms of HTTP unless the error is about HTTP. A hint addresses
 * a caller of the API; cli/client/problems.c has the advice for `firn`.
 *
 * Thread: any; no state. */
/* X(NAME, code, status, retryable, title, hint) */
#define PROBLEM_LIST(X)                                                        \
    X(BAD_REQUEST, "bad_request", 400, false, "The request is malformed",      \
      "Send a well-formed HTTP/1.1 request.")                                  \
    X(INVALID_REQUEST, "invalid_request", 400, false,                          \
      "The request contains an invalid value",                                 \
      "Correct the field that `pointer` names. /openapi.json lists the valid " \
      "values.")                                                               \
    X(PARTIAL_UPLOAD, "partial_upload", 400, false,                            \
      "The node does not accept partial uploads",                              \
      "Send the complete content again, or use the resumable uploads of "      \
      "/api/v1/uploads.")                                                      \
    X(DIGEST_MISMATCH, "digest_mismatch", 400, false,                          \
      "The request body does not match its digest",                            \
      "The request had no effect. Compute the digest of the body exactly as "  \
      "it is sent, and send the request again.")                               \
    X(INVALID_HASH, "invalid_hash", 400, false, "The hash is not valid",       \
      "A hash has 64 hex digits or 52 base32 letters.")                        \
    X(INVALID_TICKET, "invalid_ticket", 400, false,                            \
      "The ticket is not valid for a file or folder",                          \
      "Copy the complete ticket. It begins with \"blob\".")                    \
    X(INVALID_ADDRESS, "invalid_address", 400, false,                          \
      "The peer address is not valid",                                         \
      "Write ID@ip:port, ID@[ip]:port, or the ID alone.")                      \
    X(INVALID_PEER_ID, "invalid_peer_id", 400, false,                          \
      "The id does not identify exactly one peer",                             \
      "An id has 64 lower-case hex digits or 52 base32 letters. If the node "  \
      "already knows the peer, a prefix of at least 8 digits is enough.")      \
    X(PEER_IS_SELF, "peer_is_self", 400, false,                                \
      "The peer is this node itself", "Give the address of another node.")     \
    X(INVALID_DOC_TICKET, "invalid_doc_ticket", 400, false,                    \
      "The ticket is not valid for a document",                                \
      "Copy the complete ticket. It begins with \"doc\".")                     \
    X(DOC_VALUE_EMPTY, "doc_value_empty", 400, false,                          \
      "A value in a document must not be empty",                               \
      "An empty value marks a deleted key. To delete the key, send DELETE.")   \
    X(PEER_BANNED, "peer_banned", 403, false, "The peer is banned",            \
      "Lift the ban with POST /api/v1/peers/{id}/unban.")                      \
    X(PEER_DENIED, "peer_denied", 403, false,                                  \
      "Another node does not allow this node to download the file",            \
      "Share the file on the node that `detail` names, or form a cluster "     \
      "with that node.")                                                       \
    X(DOC_READ_ONLY, "doc_read_only", 403, false,                              \
      "The document is read-only on this node",                                \
      "Join the document again with a write ticket (POST /api/v1/docs/join).") \
    X(ORIGIN_NOT_ALLOWED, "origin_not_allowed", 403, false,                    \
      "The node does not accept requests from this web origin",                \
      "To allow the page, add its origin to http.allowed_origins.")            \
    X(ROUTE_NOT_FOUND, "route_not_found", 404, false,                          \
      "The node does not support this request",                                \
      "/openapi.json lists all paths.")                                        \
    X(BLOB_NOT_FOUND, "blob_not_found", 404, false,                            \
      "The file is not on this node",                                          \
      "Add the blob, or fetch it from another node with POST "                 \
      "/api/v1/transfers.")                                                    \
    X(COLLECTION_NOT_FOUND, "collection_not_found", 404, false,                \
      "The folder is not on this node",                                        \
      "Fetch the collection with POST /api/v1/transfers. If the blob is not "  \
      "a collection, read it from /api/v1/blobs/{hash}.")                      \
    X(FILE_NOT_FOUND, "file_not_found", 404, false, "The file does not exist", \
      "GET /api/v1/files lists the files, and format=json lists a folder.")    \
    X(FOREIGN_FILE, "foreign_file", 409, false,                                \
      "Another member wrote the current version of the file",                  \
      "Choose another name, or repeat the request without only_own=true.")     \
    X(FOLDER_CONFLICT, "folder_conflict", 409, false,                          \
      "The name conflicts with a folder",                                      \
      "Choose another name, or replace or delete the complete folder.")        \
    X(WRONG_OWNER, "wrong_owner", 409, false,                                  \
      "The file was not written by its expected owner",                        \
      "Write the file again on the owner, or read it without `owner`.")        \
    X(LIST_UNAVAILABLE, "list_unavailable", 503, true,                         \
      "The node cannot determine the current files of the cluster",            \
      "Start the members that `detail` refers to. On a full member, "          \
      "local=true uses the node's own list, which may be outdated.")           \
    X(FILE_CLOCK, "file_clock", 503, true,                                     \
      "The clocks of the members differ too much",                             \
      "Compare `date -u` on the members, correct the wrong clock, and try "    \
      "again. `firn doctor` checks the clocks.")                               \
    X(FILE_UNAVAILABLE, "file_unavailable", 503, true,                         \
      "No reachable member has the content of the file",                       \
      "Start a member that has a copy, or write the file again.")              \
    X(COPIES_REFUSED, "copies_refused", 424, false,                            \
      "The file is stored, but too few members take a copy",                   \
      "Keep this node running. Start the offline members, or free space on "   \
      "them; the copies then follow automatically.")                           \
    X(COPIES_PENDING, "copies_pending", 504, true,                             \
      "The file is stored, but its copies are not complete yet",               \
      "Keep this node running. To continue waiting, repeat the request, or "   \
      "send only its `hash`.")                                                 \
    X(TAG_NOT_FOUND, "tag_not_found", 404, false, "The tag does not exist",    \
      "GET /api/v1/tags lists all tags.")                                      \
    X(IMAGE_NOT_FOUND, "image_not_found", 404, false,                          \
      "The image, version or channel does not exist",                          \
      "GET /api/v1/images lists all images. Only the members of a cluster "    \
      "see each other's images.")                                              \
    X(IMAGE_EXISTS, "image_exists", 409, false,                                \
      "This version already exists with different content",                    \
      "Choose another version.")                                               \
    X(IMAGE_WORD_TAKEN, "image_word_taken", 409, false,                        \
      "A version and a channel cannot have the same name",                     \
      "Choose another name, or delete the existing version or channel first.") \
    X(IMAGE_PROMOTED, "image_promoted", 409, false,                            \
      "A channel points to this version",                                      \
      "Promote another version to the channel, or delete the channel first.")  \
    X(IMAGE_CHANGES, "image_changes", 409, false,                              \
      "A disk cannot be opened by channel, because a channel can move",        \
      "Specify a version instead of a channel, so that the disk of a "         \
      "running VM never changes.")                                             \
    X(IMAGE_NEEDS_CLUSTER, "image_needs_cluster", 409, false,                  \
      "This node lacks the image, and has no cluster to fetch it from",        \
      "Form a cluster with a node that has the image, add the file again, "    \
      "or delete the version.")                                                \
    X(CHANNEL_UNRESOLVED, "channel_unresolved", 404, false,                    \
      "The promoted content of the channel is not available",                  \
      "Check the version, and set the channel again.")                         \
    X(CHANNEL_MOVED, "channel_moved", 409, false,                              \
      "The channel is not in the expected state",                              \
      "`version` has the version that the channel points at.")                 \
    X(NO_PREVIOUS_VERSION, "no_previous_version", 409, false,                  \
      "The channel cannot be rolled back",                                     \
      "Choose a version, and point the channel at it.")                        \
    X(OVERLAY_NOT_FOUND, "overlay_not_found", 404, false,                      \
      "The overlay is not registered",                                         \
      "GET /api/v1/overlays lists all overlays.")                              \
    X(TOO_MANY_OVERLAYS, "too_many_overlays", 409, false,                      \
      "The node has too many registered overlays",                             \
      "Unregister the overlays that were deleted.")                            \
    X(TAG_RESERVED, "tag_reserved", 409, false,                                \
      "The tag is reserved for images",                                        \
      "The tags image:NAME:VERSION and image-lease:HASH are managed by the "   \
      "node and cannot be changed directly.")                                  \
    X(LAST_REPLICA, "last_replica", 409, false,                                \
      "The file is the last replica of an image", "Delete the image instead.") \
    X(IMAGE_REFUSED, "image_refused", 422, false,                              \
      "The file cannot be used as an image",                                   \
      "Correct the problem that `detail` describes, then add the file again.") \
    X(SIGNATURE_REJECTED, "signature_rejected", 403, false,                    \
      "The name requires a valid signature of a trusted publisher",            \
      "Sign the text in `statement` with a key that GET /api/v1/trust lists "  \
      "for this name.")                                                        \
    X(IMPORT_REFUSED, "import_refused", 403, false,                            \
      "The node may not import from this host",                                \
      "Add the host to import.allowed_hosts in the node's configuration.")     \
    X(TRANSFER_NOT_FOUND, "transfer_not_found", 404, false,                    \
      "The transfer does not exist",                                           \
      "GET /api/v1/transfers lists the current and recent transfers.")         \
    X(PEER_NOT_FOUND, "peer_not_found", 404, false,                            \
      "The peer is not known to this node",                                    \
      "GET /api/v1/peers lists all known peers.")                              \
    X(DOC_NOT_FOUND, "doc_not_found", 404, false,                              \
      "The document does not exist on this node",                              \
      "GET /api/v1/docs lists all documents, and POST /api/v1/docs creates "   \
      "one.")                                                                  \
    X(DOC_KEY_NOT_FOUND, "doc_key_not_found", 404, false,                      \
      "The document does not contain this key",                                \
      "GET /api/v1/docs/{doc}/entries lists the keys. A new key may not have " \
      "been replicated yet.")                                                  \
    X(AUTHOR_NOT_FOUND, "author_not_found", 404, false,                        \
      "The author does not exist on this node",                                \
      "GET /api/v1/authors lists the authors of this node.")                   \
    X(ASSET_NOT_FOUND, "asset_not_found", 404, false,                          \
      "The dashboard file does not exist", "Reload the page.")                 \
    X(TOKEN_REQUIRED, "token_required", 401, false, "A login is required",     \
      "Log in with `firn login URL` or in a browser. Alternatively, send a "   \
      "token, either as `Authorization: Bearer TOKEN` or in place of the "     \
      "password. On the node's machine, `sudo firn dashboard` prints a login " \
      "link, and `sudo firn token new NAME` creates a token.")                 \
    X(LOGIN_FAILED, "login_failed", 401, false,                                \
      "The user name or password is wrong",                                    \
      "To set a new password, run `firn passwd` on the node's machine.")       \
    X(TOO_MANY_FAILURES, "too_many_failures", 429, true,                       \
      "Too many login attempts have failed",                                   \
      "Wait for the number of seconds in Retry-After, then try again.")        \
    X(NO_PASSWORD, "no_password", 409, false, "No password has been set yet",  \
      "Set a password with `firn passwd` on the node's machine, or use the "   \
      "setup code from the node's log.")                                       \
    X(PAGE_HEADER_MISSING, "page_header_missing", 403, false,                  \
      "The request may have come from another web site",                       \
      "If you log in with a cookie, also send the header X-Firn-Page: 1. "     \
      "Otherwise, send a token.")                                              \
    X(OWNER_REQUIRED, "owner_required", 403, false,                            \
      "This operation requires root",                                          \
      "Run `firn` as root, or as the user that runs the node.")                \
    X(USER_NOT_FOUND, "user_not_found", 404, false, "The user does not exist", \
      "GET /api/v1/users lists all users.")                                    \
    X(SCOPE_MISSING, "scope_missing", 403, false,                              \
      "This login does not have the required permission",                      \
      "Use a login or token with the scope that `detail` names.")              \
    X(SERVICE_NOT_FOUND, "service_not_found", 404, false,                      \
      "The service is not registered",                                         \
      "GET /api/v1/services lists which nodes offer which services.")          \
    X(TOKEN_NOT_FOUND, "token_not_found", 404, false,                          \
      "The token does not exist", "GET /api/v1/tokens lists all tokens.")      \
    X(TOKEN_NAME_TAKEN, "token_name_taken", 409, false,                        \
      "A token with this name already exists",                                 \
      "Choose another name, or delete the existing token first.")              \
    X(CLUSTER_NOT_FOUND, "cluster_not_found", 404, false,                      \
      "The cluster, member or invitation does not exist",                      \
      "GET /api/v1/cluster shows the node's cluster and its members.")         \
    X(CLUSTER_EXISTS, "cluster_exists", 409, false,                            \
      "This node is already in a cluster",                                     \
      "To leave the cluster, send DELETE /api/v1/cluster.")                    \
    X(CLUSTER_SECRET, "cluster_secret", 409, false,                            \
      "The setting cluster.secret defines this node's cluster",                \
      "See `detail`. POST /api/v1/cluster gives the cluster a member list "    \
      "and invitations, and keeps its content.")                               \
    X(CLUSTER_REFUSED, "cluster_refused", 403, false,                          \
      "The cluster refused the request",                                       \
      "See `detail` for the reason. To create a new invitation, run `firn "    \
      "cluster invite` on a member.")                                          \
    X(CLUSTER_EPHEMERAL, "cluster_ephemeral", 403, false,                      \
      "An ephemeral member cannot change the cluster",                         \
      "Send the request to a permanent member. GET /api/v1/nodes shows the "   \
      "role of each member.")                                                  \
    X(CLUSTER_CONSUMER, "cluster_consumer", 403, false,                        \
      "A consumer cannot serve this request",                                  \
      "Send the request to a member that is not a consumer. GET "              \
      "/api/v1/nodes shows which members are consumers.")                      \
    X(CLUSTER_ACCESS, "cluster_access", 409, false,                            \
      "The cluster's users, tokens and remote access were not changed",        \
      "See `detail` for the reason.")                                          \
    X(CLUSTER_MAJORITY, "cluster_majority", 409, false,                        \
      "The cluster would lose its majority",                                   \
      "Start the offline members or add a permanent full member, and repeat "  \
      "the request. To accept the loss, add `lose_majority=true`.")            \
    X(CLUSTER_NOT_DRAINED, "cluster_not_drained", 409, false,                  \
      "The removal could lose content",                                        \
      "`loss` has the loss report. Drain the member with PUT "                 \
      "/api/v1/cluster/members/{id}/drain, or accept the loss with "           \
      "`force=true`.")                                                         \
    X(TICKET_NOT_FOUND, "ticket_not_found", 404, false,                        \
      "The share does not exist", "GET /api/v1/access lists all shares.")      \
    X(LOGIN_ENDS_HERE, "login_ends_here", 403, false,                          \
      "Access to other nodes requires a login",                                \
      "Access without a login applies only to this node, not to other "        \
      "nodes. Use the Unix socket, the owner token, a password or a token "    \
      "(`firn token new NAME`).")                                              \
    X(CANNOT_LISTEN, "cannot_listen", 409, false,                              \
      "The node cannot open the port",                                         \
      "Fix the cause that `detail` names, or choose another address.")         \
    X(SETTING_REFUSED, "setting_refused", 409, false,                          \
      "The setting would not take effect, so nothing was changed",             \
      "See `detail` for the reason. Change dependent settings in one "         \
      "request.")                                                              \
    X(NO_CLUSTER, "no_cluster", 409, false,                                    \
      "This operation requires a cluster with a member list",                  \
      "Run `firn cluster new`. It prints the command that adds other nodes.")  \
    X(ROLLOUT_NOT_FOUND, "rollout_not_found", 404, false,                      \
      "The channel has no rollout",                                            \
      "GET /api/v1/rollouts lists all rollouts of images.")                    \
    X(ROLLOUT_REFUSED, "rollout_refused", 409, false,                          \
      "The rollout cannot be changed in this way", "`detail` has the reason.") \
    X(ROLLOUT_FAILED, "rollout_failed", 424, false,                            \
      "The rollout cannot reach all targets",                                  \
      "`rollout.targets` has the reason for each target.")                     \
    X(CONFIG_NOT_FOUND, "config_not_found", 404, false,                        \
      "The configuration, revision or follower does not exist",                \
      "GET /api/v1/configs lists all configurations.")                         \
    X(CONFIG_LIMIT, "config_limit", 409, false,                                \
      "There are too many configurations or followers",                        \
      "Delete one that is no longer needed.")                                  \
    X(CONFIG_IN_USE, "config_in_use", 409, false,                              \
      "The file belongs to a configuration",                                   \
      "The file is released when its revision leaves the history, or when "    \
      "the configuration is deleted.")                                         \
    X(CONFIG_FOLLOWED, "config_followed", 409, false,                          \
      "The configuration has running followers",                               \
      "Stop the followers first, or repeat the request with force=true.")      \
    X(CONFIG_UNAVAILABLE, "config_unavailable", 503, true,                     \
      "The node cannot fetch the content of the revision",                     \
      "Start a node that has a replica, or publish the content again.")        \
    X(CONFIG_UNREPLICATED, "config_unreplicated", 504, true,                   \
      "The revision has no replica on another node yet",                       \
      "Keep this node running. To continue waiting, publish the same content " \
      "again.")                                                                \
    X(KV_NOT_FOUND, "kv_not_found", 404, false, "The key does not exist",      \
      "GET /api/v1/cluster/kv lists all keys.")                                \
    X(KV_NO_MAJORITY, "kv_no_majority", 503, true,                             \
      "A majority of the cluster's voters is not reachable",                   \
      "Nothing was written. Unless `detail` names another cause, start the "   \
      "missing nodes. If they are lost "                                       \
      "permanently, run `firn cluster recover` to continue without them.")     \
    X(KV_UNKNOWN, "kv_unknown", 504, false,                                    \
      "The cluster did not confirm the request in time",                       \
      "The change may have been applied. Read the key again to find out.")     \
    X(KV_FULL, "kv_full", 507, false, "The cluster's key store is full",       \
      "Delete some keys, or store large values as blobs.")                     \
    X(KV_HAS_MAJORITY, "kv_has_majority", 409, false,                          \
      "The cluster still has a majority", "No recovery is needed.")            \
    X(KV_NEWER_KEYS, "kv_newer_keys", 409, false,                              \
      "Another member has newer keys than this node",                          \
      "The detail names the member. `force=true` skips members that cannot "   \
      "lead a recovery.")                                                      \
    X(KV_RECOVERY_UNKNOWN, "kv_recovery_unknown", 504, false,                  \
      "The outcome of the recovery is unknown",                                \
      "Check whether the cluster has a leader before you repeat the "          \
      "recovery.")                                                             \
    X(ONLY_HERE, "only_here", 403, false,                                      \
      "The node does not accept this request through another node",            \
      "Send the request to that node directly, or log in to its machine.")     \
    X(NODE_NOT_FOUND, "node_not_found", 404, false,                            \
      "The node is not a member of this cluster",                              \
      "GET /api/v1/nodes lists all members.")                                  \
    X(NODE_AMBIGUOUS, "node_ambiguous", 409, false,                            \
      "Several nodes have this name", "Use one of the ids in `nodes`.")        \
    X(NODE_REFUSED, "node_refused", 502, false,                                \
      "The other node refused the request",                                    \
      "Both nodes must be members of the same cluster, and run firnd.")        \
    X(NODE_UNREACHABLE, "node_unreachable", 504, true,                         \
      "The other node is not responding",                                      \
      "Check that the node is running. GET /api/v1/peers shows the state of "  \
      "the connection.")                                                       \
    X(NOT_DELIVERED, "not_delivered", 503, true, "The call was not delivered", \
      "The service has received nothing, so the call can be repeated. Check "  \
      "that the service and its node are running.")                            \
    X(OUTCOME_UNKNOWN, "outcome_unknown", 504, false,                          \
      "The outcome of the call is unknown",                                    \
      "The service may have received the request. Check its effect before "    \
      "you repeat the call.")                                                  \
    X(METHOD_NOT_ALLOWED, "method_not_allowed", 405, false,                    \
      "The path does not support this method",                                 \
      "The Allow header lists the supported methods.")                         \
    X(BLOB_TAGGED, "blob_tagged", 409, false, "The file is still in use",      \
      "GET /api/v1/blobs/{hash}/holds lists what needs the blob.")             \
    X(BLOB_PARTIAL, "blob_partial", 409, true,                                 \
      "The file is incomplete on this node",                                   \
      "Request a byte range that the blob's status lists as present, or "      \
      "fetch the rest with POST /api/v1/transfers.")                           \
    X(FILE_MISSING, "file_missing", 409, true,                                 \
      "A file of the folder is not on this node",                              \
      "Add the file that `detail` names with POST /api/v1/blobs, then send "   \
      "the list again.")                                                       \
    X(UNSAFE_ENTRIES, "unsafe_entries", 409, false,                            \
      "The folder has entries that are not safe to extract",                   \
      "Add unsafe=skip for an archive without them. With format=tar, "         \
      "unsafe=keep includes links that point outside the folder.")             \
    X(BLOB_BUSY, "blob_busy", 409, true, "The file is being written",          \
      "Wait for its transfer to end, or cancel the transfer.")                 \
    X(NAME_MOVED, "name_moved", 409, false,                                    \
      "The download cannot be resumed by name, because the name has moved",    \
      "Delete the partial file and start again, or resume at the immutable "   \
      "address of the version that the file has.")                             \
    X(RANGE_NOT_HELD, "range_not_held", 409, true,                             \
      "The requested part of the file is not on this node",                    \
      "Request a byte range that the blob's status lists as present, or "      \
      "fetch the rest with POST /api/v1/transfers.")                           \
    X(BANDWIDTH_TEST_RUNS, "bandwidth_test_runs", 409, true,                   \
      "Another bandwidth test is running",                                     \
      "Try again when that test has ended.")                                   \
    X(TRANSFER_ENDED, "transfer_ended", 409, false,                            \
      "The transfer has already ended",                                        \
      "An ended transfer cannot be changed or cancelled.")                     \
    X(TRANSFER_CANCELLED, "transfer_cancelled", 409, false,                    \
      "The transfer was cancelled",                                            \
      "To continue the download, start the transfer again.")                   \
    X(TRANSFER_FAILED, "transfer_failed", 424, false, "The transfer failed",   \
      "Fix the cause that `detail` names, then start the transfer again.")     \
    X(WAIT_TIMEOUT, "wait_timeout", 504, true,                                 \
      "The work did not finish within the wait time",                          \
      "The work continues. To wait longer, send GET with ?wait= for the "      \
      "transfer, the placement, the rollout or the drain.")                    \
    X(PEER_NOT_CONNECTED, "peer_not_connected", 409, true,                     \
      "The peer is not connected",                                             \
      "GET /api/v1/peers/{id} shows the reason. To connect to the peer, "      \
      "send POST /api/v1/peers.")                                              \
    X(DOC_NAME_TAKEN, "doc_name_taken", 409, false,                            \
      "A document with this name already exists", "Choose another name.")      \
    X(DOC_SHARED, "doc_shared", 409, false,                                    \
      "The document belongs to the cluster and cannot be removed",             \
      "Delete its keys instead.")                                              \
    X(DOC_NOT_SHAREABLE, "doc_not_shareable", 409, false,                      \
      "The document cannot be shared in this way",                             \
      "Create a new document and share that one, or form a cluster with the "  \
      "other node.")                                                           \
    X(DOC_SYNC_REFUSED, "doc_sync_refused", 424, false,                        \
      "The sync was refused",                                                  \
      "Share the document on one node and join it on the other, or form a "    \
      "cluster. A ticket stops working when its share expires or is revoked.") \
    X(DOC_CLOCK, "doc_clock", 409, true,                                       \
      "The clock of this node or of another node is wrong",                    \
      "Compare `date -u` on both machines, correct the wrong clock, and try "  \
      "again. `firn doctor` checks the clocks.")                               \
    X(TOO_MANY_DOCS, "too_many_docs", 409, false,                              \
      "The node has reached its limit of documents",                           \
      "Delete a document that is no longer needed.")                           \
    X(UPLOAD_NOT_FOUND, "upload_not_found", 404, false,                        \
      "The upload does not exist",                                             \
      "Create a new upload, and send the content from its beginning.")         \
    X(UPLOAD_CONFLICT, "upload_conflict", 409, true,                           \
      "The upload was continued by another request",                           \
      "Read the current offset with HEAD, and continue from there.")           \
    X(UPLOAD_VERSION, "upload_version", 412, false,                            \
      "The node does not support this version of the upload protocol",         \
      "Send the header Tus-Resumable: 1.0.0.")                                 \
    X(TOO_MANY_UPLOADS, "too_many_uploads", 409, false,                        \
      "The node has reached its limit of unfinished uploads",                  \
      "Finish or delete an upload. GET /api/v1/uploads and "                   \
      "/api/v1/image-uploads list them.")                                      \
    X(CONDITION_UNSUPPORTED, "condition_unsupported", 400, false,              \
      "The operation cannot check this condition",                             \
      "Nothing was changed. /openapi.json shows which operations take "        \
      "If-Match and If-None-Match.")                                           \
    X(PRECONDITION_FAILED, "precondition_failed", 412, false,                  \
      "The item is not in the expected state",                                 \
      "Read the item again, then repeat the change with the new ETag in "      \
      "If-Match.")                                                             \
    X(TOO_LARGE, "too_large", 413, false, "The request exceeds a limit",       \
      "Send less data, or raise the limit that `detail` names.")               \
    X(URI_TOO_LONG, "uri_too_long", 414, false, "The URL is too long",         \
      "Shorten the path or the query.")                                        \
    X(UNSUPPORTED_MEDIA_TYPE, "unsupported_media_type", 415, false,            \
      "The request body has an unsupported type",                              \
      "Send JSON with Content-Type: application/json (curl --json). Send a "   \
      "blob as raw bytes (curl -T FILE).")                                     \
    X(RANGE_NOT_SATISFIABLE, "range_not_satisfiable", 416, false,              \
      "The requested range begins after the end of the file",                  \
      "The Content-Range header contains the size.")                           \
    X(HOST_NOT_ALLOWED, "host_not_allowed", 421, false,                        \
      "The node does not accept this host name",                               \
      "With a forwarded port (ssh -L), use the node's own port number at "     \
      "both ends. Otherwise add the name, even localhost, to "                 \
      "http.allowed_hosts, and restart the node.")                             \
    X(WRONG_NODE, "wrong_node", 421, true,                                     \
      "The request was meant for another node",                                \
      "Nothing was changed. Repeat the request on a new connection, or "       \
      "without X-Firn-If-Node.")                                               \
    X(HASH_MISMATCH, "hash_mismatch", 422, false,                              \
      "The content does not match its hash",                                   \
      "Nothing was stored. Send the content that matches the hash, or POST "   \
      "the content to /api/v1/blobs without a hash.")                          \
    X(PEER_WRONG_IDENTITY, "peer_wrong_identity", 422, false,                  \
      "A different node responded at that address",                            \
      "Ask the peer's operator for its current id and address.")               \
    X(DOC_LINES_FAILED, "doc_lines_failed", 422, false,                        \
      "Some lines were not written",                                           \
      "All other lines were written. Correct the lines in `errors` and send "  \
      "them again.")                                                           \
    X(PEER_REFUSED, "peer_refused", 424, true,                                 \
      "The peer refused the connection",                                       \
      "See `detail` for the reason. The peer may have banned this node or "    \
      "reached its peer limit, or a different program may be listening at "    \
      "that address.")                                                         \
    X(HEADERS_TOO_LARGE, "headers_too_large", 431, false,                      \
      "The request headers are too large",                                     \
      "Send fewer or shorter header fields.")                                  \
    X(BLOB_DAMAGED, "blob_damaged", 500, false, "The stored file is damaged",  \
      "Check the disk, then fetch the blob again with POST "                   \
      "/api/v1/transfers.")                                                    \
    X(DATABASE_DAMAGED, "database_damaged", 500, false,                        \
      "The node's database is damaged",                                        \
      "Check the disk of data_dir, then restore firn.db from a backup.")       \
    X(INTERNAL, "internal", 500, false, "The node had an internal error",      \
      "Search the node's log for the request id, and please report the "       \
      "error.")                                                                \
    X(FETCH_FAILED, "fetch_failed", 502, true,                                 \
      "No peer could provide the file",                                        \
      "See `detail` or the transfer for the error of each peer.")              \
    X(TOO_BUSY, "too_busy", 503, true, "The node is too busy",                 \
      "Try again in a moment.")                                                \
    X(P2P_STOPPED, "p2p_stopped", 503, true,                                   \
      "Peer-to-peer networking is stopped",                                    \
      "Start it with POST /api/v1/p2p/start, then try again.")                 \
    X(P2P_DISABLED, "p2p_disabled", 503, false,                                \
      "Peer-to-peer networking is disabled on this node",                      \
      "Set p2p.enabled=true and restart the node.")                            \
    X(P2P_NOT_LISTENING, "p2p_not_listening", 503, true,                       \
      "The node accepts no peers at this address",                             \
      "Use an address in the node's p2p.listen, or try again when its "        \
      "peer-to-peer networking is running.")                                   \
    X(P2P_CANNOT_START, "p2p_cannot_start", 503, true,                         \
      "Peer-to-peer networking cannot start",                                  \
      "Fix the cause that `detail` names, then send POST /api/v1/p2p/start "   \
      "again. The node still serves blobs and tags.")                          \
    X(SHUTTING_DOWN, "shutting_down", 503, true, "The node is shutting down",  \
      "Try again after the node has restarted.")                               \
    X(FETCH_TIMEOUT, "fetch_timeout", 504, true,                               \
      "No peer provided the file in time",                                     \
      "Check the connections with GET /api/v1/peers, or raise ?timeout. A "    \
      "repeated request resumes the download.")                                \
    X(TIMEOUT, "timeout", 504, true, "The request timed out on the node",      \
      "Try again, or raise http.request_timeout.")                             \
    X(PEER_UNREACHABLE, "peer_unreachable", 504, true,                         \
      "The peer is not reachable",                                             \
      "Give an address at which the peer can be reached. `detail` lists the "  \
      "attempts.")                                                             \
    X(PEER_TIMEOUT, "peer_timeout", 504, true, "The peer did not respond",     \
      "Check that the peer is running and that UDP traffic reaches it. If "    \
      "the peer is only slow, raise timeout_s.")                               \
    X(DOC_VALUE_MISSING, "doc_value_missing", 504, true,                       \
      "The value has not reached this node yet",                               \
      "Fix the cause that `detail` names, or raise ?timeout.")                 \
    X(NO_SPACE, "no_space", 507, true, "The node is out of storage space",     \
      "Delete blobs or unfinished uploads, free space on the disk of "         \
      "data_dir, or raise store.quota.")                                       \
    X(STORAGE_FAILED, "storage_failed", 500, false,                            \
      "The node cannot read or write its storage",                             \
      "Search the node's log for the request id, and check the disk of "       \
      "data_dir.")

enum problem {
#define PROBLEM_ENUM(name, code, status, retryable, title, hint) PROBLEM_##name,
    PROBLEM_LIST(PROBLEM_ENUM)
#undef PROBLEM_ENUM
        PROBLEM_COUNT
};

/* "blob_not_found": stable, for programs. */
const char *problem_code(enum problem p);
/* The HTTP status. */
unsigned problem_status(enum problem p);
bool problem_is_retryable(enum problem p);

/* The document as JSON text, allocated; NULL when memory ran out. `pointer`
 * may be NULL, and `more`, an object of further members. */
char *problem_document(enum problem p, const char *detail, const char *pointer,
                       const char *request_id, json_t *more);

/* From an error of the node to a problem of HTTP; the only place where the
 * two meet.
 *
 * Thread: any; no state. */
/* The subject of a request selects the problem for "not found" and "conflict". */
enum subject {
    SUBJECT_NODE,
    SUBJECT_BLOB,
    SUBJECT_TAG,
    SUBJECT_TRANSFER,
    SUBJECT_P2P,
    SUBJECT_PEER,
    SUBJECT_DOC,
    SUBJECT_DOC_KEY,
    SUBJECT_AUTHOR
};

/* The problem to report when a job about `s` has failed with `e`. */
enum problem problem_from_err(enum err e, enum subject s);
