#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

/* Every way to say no: one table of code, status, title and hint, and the
 * document made from it (RFC 9457).
 *
 * Thread: any; no state. */
/* X(NAME, code, status, retryable, title, hint) */
#define PROBLEM_LIST(X)                                                        \
    X(BAD_REQUEST, "bad_request", 400, false, "The request is malformed",      \
      "Send a well-formed HTTP/1.1 request.")                                  \
    X(INVALID_REQUEST, "invalid_request", 400, false,                          \
      "The request asks for something that does not exist or cannot be",       \
      "Correct what `pointer` names; /openapi.json tells what is taken.")      \
    X(PARTIAL_UPLOAD, "partial_upload", 400, false,                            \
      "A part is not taken for the whole",                                     \
      "Send all of the content again: an upload cannot be taken up where it "  \
      "broke off.")                                                            \
    X(INVALID_HASH, "invalid_hash", 400, false, "That is not a hash",          \
      "A hash has 64 hex digits or 52 base32 letters.")                        \
    X(INVALID_TICKET, "invalid_ticket", 400, false,                            \
      "That is not a ticket "                                                  \
      "for a blob",                                                            \
      "Copy the whole ticket; it begins with \"blob\".")                       \
    X(INVALID_ADDRESS, "invalid_address", 400, false,                          \
      "That is not the address of a peer",                                     \
      "Write ID@ip:port, or ID@[ip]:port, or the ID alone.")                   \
    X(INVALID_PEER_ID, "invalid_peer_id", 400, false,                          \
      "That does not name one peer",                                           \
      "An id has 64 hex digits, lower case, or 52 base32 letters; of a known " \
      "peer the first digits do, 8 at least.")                                 \
    X(PEER_IS_SELF, "peer_is_self", 400, false, "That is this node",           \
      "Give the address of another node.")                                     \
    X(INVALID_DOC_TICKET, "invalid_doc_ticket", 400, false,                    \
      "That is not a ticket for a document",                                   \
      "Copy the whole ticket; it begins with \"doc\".")                        \
    X(DOC_VALUE_EMPTY, "doc_value_empty", 400, false,                          \
      "A value has at least one byte",                                         \
      "In documents an empty value means that the key is deleted: DELETE it "  \
      "if that is wanted.")                                                    \
    X(PEER_BANNED, "peer_banned", 403, false, "This peer is banned",           \
      "POST /api/v1/peers/{id}/unban first.")                                  \
    X(DOC_READ_ONLY, "doc_read_only", 403, false,                              \
      "This node may only read that document",                                 \
      "Join it again with a ticket for writing (POST /api/v1/docs/join).")     \
    X(ORIGIN_NOT_ALLOWED, "origin_not_allowed", 403, false,                    \
      "Pages from elsewhere may not call this node",                           \
      "Add the page's origin to http.allowed_origins if it should.")           \
    X(ROUTE_NOT_FOUND, "route_not_found", 404, false, "There is no such path", \
      "/openapi.json lists all paths.")                                        \
    X(BLOB_NOT_FOUND, "blob_not_found", 404, false, "There is no such blob",   \
      "Add it, or fetch it from a node that has it with POST "                 \
      "/api/v1/transfers.")                                                    \
    X(COLLECTION_NOT_FOUND, "collection_not_found", 404, false,                \
      "There is no such collection",                                           \
      "Fetch it from a node that has it with POST /api/v1/transfers; a blob "  \
      "that is no collection is at /api/v1/blobs/{hash}.")                     \
    X(FILE_NOT_FOUND, "file_not_found", 404, false,                            \
      "The collection has no such file",                                       \
      "GET /api/v1/collections/{hash} lists its files.")                       \
    X(TAG_NOT_FOUND, "tag_not_found", 404, false, "There is no such tag",      \
      "GET /api/v1/tags lists all tags.")                                      \
    X(IMAGE_NOT_FOUND, "image_not_found", 404, false,                          \
      "There is no such image, version or channel",                            \
      "GET /api/v1/images lists all.")                                         \
    X(IMAGE_EXISTS, "image_exists", 409, false,                                \
      "This version has other content", "Choose another version.")             \
    X(IMAGE_WORD_TAKEN, "image_word_taken", 409, false,                        \
      "A version and a channel cannot have the same name",                     \
      "Choose another word, or delete the other one first.")                   \
    X(IMAGE_CHANGES, "image_changes", 409, false,                              \
      "A channel may mean another version at any time",                        \
      "Name the version, so that a running machine never changes its disk.")   \
    X(TAG_RESERVED, "tag_reserved", 409, false,                                \
      "This tag belongs to an image",                                          \
      "Only the node changes the tags image:NAME:VERSION and "                 \
      "image-lease:HASH.")                                                     \
    X(LAST_REPLICA, "last_replica", 409, false,                                \
      "This blob is the last replica of an image",                             \
      "Delete the image instead.")                                             \
    X(IMAGE_REFUSED, "image_refused", 422, false,                              \
      "This file cannot be an image", "`detail` has the reason.")              \
    X(TRANSFER_NOT_FOUND, "transfer_not_found", 404, false,                    \
      "There is no such transfer",                                             \
      "GET /api/v1/transfers lists those of this process; old ones are "       \
      "forgotten.")                                                            \
    X(PEER_NOT_FOUND, "peer_not_found", 404, false, "There is no such peer",   \
      "GET /api/v1/peers lists all that are known.")                           \
    X(DOC_NOT_FOUND, "doc_not_found", 404, false, "There is no such document", \
      "GET /api/v1/docs lists all; POST there creates one.")                   \
    X(DOC_KEY_NOT_FOUND, "doc_key_not_found", 404, false,                      \
      "The document has no such key",                                          \
      "GET /api/v1/docs/{doc}/entries lists the keys; it may not have "        \
      "arrived "                                                               \
      "yet.")                                                                  \
    X(AUTHOR_NOT_FOUND, "author_not_found", 404, false,                        \
      "This node has no such author",                                          \
      "GET /api/v1/authors lists those it can write as.")                      \
    X(ASSET_NOT_FOUND, "asset_not_found", 404, false, "There is no such file", \
      "Load the page anew.")                                                   \
    X(TOKEN_REQUIRED, "token_required", 401, false, "A login is needed",       \
      "Log in with `firn login URL` or in a browser; or send `Authorization: " \
      "Bearer TOKEN`, or the token as password. `firn token new NAME` on the " \
      "machine of the node makes one.")                                        \
    X(LOGIN_FAILED, "login_failed", 401, false,                                \
      "The name or the password is wrong",                                     \
      "`firn passwd` on the machine of the node sets a new password.")         \
    X(TOO_MANY_FAILURES, "too_many_failures", 429, true,                       \
      "There were too many wrong attempts",                                    \
      "Wait for as long as Retry-After says.")                                 \
    X(NO_PASSWORD, "no_password", 409, false, "There is no password yet",      \
      "Set one with `firn passwd` on the machine of the node, or with the "    \
      "code in its log.")                                                      \
    X(PAGE_HEADER_MISSING, "page_header_missing", 403, false,                  \
      "A page of another site may have sent this",                             \
      "Send the header X-Firn-Page: 1 too, or a token instead of the cookie.") \
    X(OWNER_REQUIRED, "owner_required", 403, false,                            \
      "Not everybody on this machine may set passwords",                       \
      "Use `firn passwd` as root, or as the user of the node.")                \
    X(USER_NOT_FOUND, "user_not_found", 404, false, "There is no such user",   \
      "GET /api/v1/users lists all.")                                          \
    X(SCOPE_MISSING, "scope_missing", 403, false,                              \
      "This login may not do that",                                            \
      "Use one that has the scope which `detail` names.")                      \
    X(TOKEN_NOT_FOUND, "token_not_found", 404, false,                          \
      "There is no such token", "GET /api/v1/tokens lists all.")               \
    X(TOKEN_NAME_TAKEN, "token_name_taken", 409, false,                        \
      "Another token has this name",                                           \
      "Choose another name, or delete the old token first.")                   \
    X(CLUSTER_NOT_FOUND, "cluster_not_found", 404, false,                      \
      "There is no such cluster, member or code",                              \
      "GET /api/v1/cluster says to which cluster the node belongs; POST "      \
      "there makes one.")                                                      \
    X(CLUSTER_EXISTS, "cluster_exists", 409, false,                            \
      "This node belongs to a cluster already",                                \
      "DELETE /api/v1/cluster leaves it.")                                     \
    X(CLUSTER_SECRET, "cluster_secret", 409, false,                            \
      "The cluster of this node follows from its settings",                    \
      "Remove the setting cluster.secret and restart the node.")               \
    X(CLUSTER_REFUSED, "cluster_refused", 403, false,                          \
      "The cluster does not allow that",                                       \
      "`detail` has the reason. A member makes a new code with `firn cluster " \
      "invite`.")                                                              \
    X(TICKET_NOT_FOUND, "ticket_not_found", 404, false,                        \
      "No ticket opens that", "GET /api/v1/access lists all.")                 \
    X(LOGIN_ENDS_HERE, "login_ends_here", 403, false,                          \
      "Other machines need a login",                                           \
      "Who is on this machine may do everything here, but not elsewhere. Log " \
      "in by a password (`sudo firn passwd` sets it) or a token (`firn token " \
      "new NAME`).")                                                           \
    X(NO_CLUSTER, "no_cluster", 409, false,                                    \
      "Only members of a closed cluster can be called",                        \
      "`firn cluster new` makes one, and prints what to type on the others.")  \
    X(KV_NOT_FOUND, "kv_not_found", 404, false, "There is no such key",        \
      "GET /api/v1/cluster/kv lists all.")                                     \
    X(KV_NO_MAJORITY, "kv_no_majority", 503, true,                             \
      "Most voters of the cluster are missing",                                \
      "Nothing was written. Start the missing nodes. If they are lost "        \
      "permanently, `firn cluster recover` continues without them.")           \
    X(KV_UNKNOWN, "kv_unknown", 504, false,                                    \
      "Nobody confirmed the change in time",                                   \
      "It may have been made, or not: read the key again.")                    \
    X(KV_FULL, "kv_full", 507, false,                                          \
      "The cluster has as many keys as it may",                                \
      "Delete some, or add large values as blobs.")                            \
    X(KV_HAS_MAJORITY, "kv_has_majority", 409, false,                          \
      "The cluster has a majority", "There is nothing to recover.")            \
    X(ONLY_HERE, "only_here", 403, false,                                      \
      "This is only possible at the machine itself",                           \
      "Call that node directly, or log in to its machine.")                    \
    X(NODE_NOT_FOUND, "node_not_found", 404, false,                            \
      "The cluster has no such node", "GET /api/v1/nodes lists all.")          \
    X(NODE_AMBIGUOUS, "node_ambiguous", 409, false,                            \
      "Several nodes have this name", "Use the id of one; `nodes` has them.")  \
    X(NODE_REFUSED, "node_refused", 502, false, "That node refused the call",  \
      "Both nodes must be members of the same cluster, and have a version "    \
      "that knows such calls.")                                                \
    X(NODE_UNREACHABLE, "node_unreachable", 504, true,                         \
      "That node does not answer",                                             \
      "See that it runs; GET /api/v1/peers tells more about the connection.")  \
    X(METHOD_NOT_ALLOWED, "method_not_allowed", 405, false,                    \
      "This path does not take that method",                                   \
      "The Allow header lists those it takes.")                                \
    X(BLOB_TAGGED, "blob_tagged", 409, false,                                  \
      "Tags or documents keep this blob",                                      \
      "Remove its tags and the entries that name it first, or repeat with "    \
      "?force=true.")                                                          \
    X(BLOB_PARTIAL, "blob_partial", 409, true,                                 \
      "Only parts of this blob are here",                                      \
      "Ask for a range that is held (see its status), or fetch the rest with " \
      "POST /api/v1/transfers.")                                               \
    X(FILE_MISSING, "file_missing", 409, true,                                 \
      "A file of this collection is not here",                                 \
      "Add the file that `detail` names with POST /api/v1/blobs, then send "   \
      "the list again.")                                                       \
    X(BLOB_BUSY, "blob_busy", 409, true, "This blob is being written",         \
      "Wait for its transfer to end, or cancel it.")                           \
    X(RANGE_NOT_HELD, "range_not_held", 409, true,                             \
      "That part of the blob is not here",                                     \
      "GET the blob's status for the ranges that are held, or fetch the rest " \
      "with POST /api/v1/transfers.")                                          \
    X(BANDWIDTH_TEST_RUNS, "bandwidth_test_runs", 409, true,                   \
      "Another bandwidth test is running", "Try again when it has ended.")     \
    X(TRANSFER_ENDED, "transfer_ended", 409, false,                            \
      "That transfer has ended already", "There is nothing left to cancel.")   \
    X(PEER_NOT_CONNECTED, "peer_not_connected", 409, true,                     \
      "This peer is not connected",                                            \
      "GET it for the reason, or connect with POST /api/v1/peers.")            \
    X(DOC_NAME_TAKEN, "doc_name_taken", 409, false,                            \
      "Another document has this name", "Choose another name.")                \
    X(DOC_SHARED, "doc_shared", 409, false,                                    \
      "This document belongs to the cluster", "Delete its keys instead.")      \
    X(DOC_REMOVES_KEYS, "doc_removes_keys", 409, false,                        \
      "That would remove other keys, which begin like this one",               \
      "Choose another key, or repeat with ?prefix=true to remove the `keys`.") \
    X(DOC_CLOCK, "doc_clock", 409, true,                                       \
      "The clock of this node, or of another, is wrong",                       \
      "Compare `date -u` on both and correct the wrong one, then try again; "  \
      "`firn doctor` tells more.")                                             \
    X(TOO_MANY_DOCS, "too_many_docs", 409, false,                              \
      "This node has as many documents as it may",                             \
      "Delete one that is not needed.")                                        \
    X(PRECONDITION_FAILED, "precondition_failed", 412, false,                  \
      "It was changed meanwhile",                                              \
      "GET it again, and repeat the change with the new ETag in If-Match.")    \
    X(TOO_LARGE, "too_large", 413, false, "The body is too large",             \
      "Send less, or raise the limit that `detail` names.")                    \
    X(URI_TOO_LONG, "uri_too_long", 414, false, "The target is too long",      \
      "Shorten it.")                                                           \
    X(UNSUPPORTED_MEDIA_TYPE, "unsupported_media_type", 415, false,            \
      "The body is of the wrong type",                                         \
      "Send JSON with Content-Type: application/json (curl --json), blobs as " \
      "they are (curl -T FILE).")                                              \
    X(RANGE_NOT_SATISFIABLE, "range_not_satisfiable", 416, false,              \
      "The blob ends before that range", "Content-Range tells the size.")      \
    X(HOST_NOT_ALLOWED, "host_not_allowed", 421, false,                        \
      "This node does not answer to that name",                                \
      "Use localhost with the right port, or add the name to "                 \
      "http.allowed_hosts.")                                                   \
    X(HASH_MISMATCH, "hash_mismatch", 422, false,                              \
      "The content is not what its name says",                                 \
      "Nothing was kept. Send the right bytes, or POST them to "               \
      "/api/v1/blobs.")                                                        \
    X(PEER_WRONG_IDENTITY, "peer_wrong_identity", 422, false,                  \
      "Another node answered at that address",                                 \
      "Ask the peer's operator for its id and address; somebody else has it "  \
      "now.")                                                                  \
    X(DOC_LINES_FAILED, "doc_lines_failed", 422, false,                        \
      "Some lines were not written",                                           \
      "All others were. Correct those that `errors` names and send them "      \
      "again.")                                                                \
    X(PEER_REFUSED, "peer_refused", 424, true, "The peer refused",             \
      "`detail` has its reason; it may have banned this node, have enough "    \
      "peers, or be another program.")                                         \
    X(HEADERS_TOO_LARGE, "headers_too_large", 431, false,                      \
      "There are too many header fields, or they are too long", "Send fewer.") \
    X(BLOB_DAMAGED, "blob_damaged", 500, false,                                \
      "The stored bytes of this blob are damaged",                             \
      "Fetch it again with POST /api/v1/transfers; check the disk.")           \
    X(DATABASE_DAMAGED, "database_damaged", 500, false,                        \
      "The database of this node is damaged: what it should have is missing",  \
      "Check the disk of data_dir, then restore firn.db from a backup.")       \
    X(INTERNAL, "internal", 500, false, "The node made a mistake",             \
      "The log has more under the request id; please report it.")              \
    X(FETCH_FAILED, "fetch_failed", 502, true,                                 \
      "No peer could bring this blob",                                         \
      "`detail` says what each did; its transfer has more.")                   \
    X(TOO_BUSY, "too_busy", 503, true, "The node has too much to do",          \
      "Try again in a moment.")                                                \
    X(P2P_STOPPED, "p2p_stopped", 503, true, "The p2p engine is off",          \
      "POST /api/v1/p2p/start, then try again.")                               \
    X(P2P_DISABLED, "p2p_disabled", 503, false, "This node has no p2p",        \
      "Set p2p.enabled=true and restart it.")                                  \
    X(P2P_CANNOT_START, "p2p_cannot_start", 503, true,                         \
      "The p2p engine cannot be started",                                      \
      "Remove the cause that `detail` names, then POST /api/v1/p2p/start "     \
      "again; blobs and tags are served meanwhile.")                           \
    X(SHUTTING_DOWN, "shutting_down", 503, true, "The node is stopping",       \
      "Try again when it runs.")                                               \
    X(FETCH_TIMEOUT, "fetch_timeout", 504, true,                               \
      "No peer brought this blob in time",                                     \
      "See which peers are connected (GET /api/v1/peers), or wait longer "     \
      "with ?timeout; asking again takes up what has arrived.")                \
    X(TIMEOUT, "timeout", 504, true, "The node took too long",                 \
      "Try again; http.request_timeout is the limit.")                         \
    X(PEER_UNREACHABLE, "peer_unreachable", 504, true,                         \
      "No way leads to this peer",                                             \
      "Give an address at which it can be reached; `detail` has what was "     \
      "tried.")                                                                \
    X(PEER_TIMEOUT, "peer_timeout", 504, true, "The peer did not answer",      \
      "See that it runs and that UDP reaches it; a longer timeout_s may "      \
      "help.")                                                                 \
    X(DOC_VALUE_MISSING, "doc_value_missing", 504, true,                       \
      "The value has not arrived yet",                                         \
      "See which peers are connected (GET /api/v1/peers), or wait longer "     \
      "with ?timeout.")                                                        \
    X(NO_SPACE, "no_space", 507, true, "The disk is full",                     \
      "Delete blobs, make room on the disk of data_dir, or raise "             \
      "store.quota.")                                                          \
    X(STORAGE_FAILED, "storage_failed", 500, false,                            \
      "The disk does not do what it should",                                   \
      "The log has more under the request id; check the disk of data_dir.")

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
/* What the request was about: says which "not found" and "conflict" it is. */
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

/* What to reply when a job about `s` ended with `e`, not ERR_OK. */
enum problem problem_from_err(enum err e, enum subject s);
