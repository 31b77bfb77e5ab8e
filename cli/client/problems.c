/* Turns a problem document of the node into an error code and a message:
 *
 *     The title, with the detail if that helps a user.
 *     Advice in terms of this program.
 *     Details: the hidden detail, with --verbose.
 *
 * The node's `hint` addresses callers of the REST API, so it is shown only for
 * a code that this program does not know. */
#include "cli/client/problems.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cli/client/api.h"
#include "cli/client/logins.h"
#include "cli/util/table.h"

#define DETAILS "\nDetails: "
#define TOO_OLD                                                                \
    "The node is too old for this command or one of its options.\n"            \
    "Upgrade the node; `firn version` shows both versions."

/* HIDE: the detail repeats the title or an argument, or consists of addresses
 * and protocol names. Only --verbose shows it. */
enum detail_use { HIDE, SHOW };

static const struct advice {
    const char *code;
    enum detail_use detail;
    const char *text;
} advice_table[] = {
    {"bad_request", SHOW, "Check that --url points to a Firn node."},
    {"invalid_request", SHOW,
     "Correct the command; `firn help COMMAND` describes its arguments."},
    {"partial_upload", HIDE,
     "Run the command again to upload the complete file."},
    {"invalid_hash", HIDE,
     "A hash has 64 hexadecimal digits; `firn ls` and `firn tags` list "
     "hashes."},
    {"invalid_ticket", SHOW,
     "Copy the complete ticket. It begins with \"blob\"."},
    {"invalid_address", SHOW,
     "Write ID@IP:PORT, ID@[IP]:PORT, or the ID alone."},
    {"invalid_peer_id", SHOW, "`firn peers` lists the ids of the peers."},
    {"peer_is_self", HIDE, "Specify a different node."},
    {"invalid_doc_ticket", SHOW,
     "Copy the complete ticket. It begins with \"doc\"."},
    {"doc_value_empty", HIDE, "To delete a key, run `firn docs rm`."},
    {"peer_banned", HIDE, "`firn unban PEER` lifts the ban."},
    {"doc_read_only", HIDE,
     "Join the document again with a ticket from `firn docs share --write`."},
    {"origin_not_allowed", HIDE,
     "Check that --url points directly to the node."},
    {"route_not_found", HIDE,
     "The node runs an older or newer version than this program; see `firn "
     "version`."},
    {"blob_not_found", HIDE,
     "Store the file with `firn add`, or fetch it with `firn get TICKET` or "
     "`firn get HASH --peer ID@IP:PORT`."},
    {"collection_not_found", HIDE, "Fetch it with `firn get TICKET`."},
    {"file_not_found", SHOW,
     "`firn ls` lists the files, and `firn ls FOLDER` lists a folder."},
    {"foreign_file", SHOW, "Choose another name, or add --force."},
    {"folder_conflict", SHOW,
     "Choose another name, or replace or remove the complete folder."},
    {"wrong_owner", SHOW, "Add the file again on the owner, or omit --owner."},
    {"list_unavailable", SHOW,
     "`firn get --local` and `firn ls --local` use this node's own list, "
     "which may be outdated."},
    {"file_clock", SHOW,
     "Correct the wrong clock; `firn doctor` checks the clocks."},
    {"file_unavailable", SHOW,
     "Start a member that has a copy, or add the file again."},
    {"copies_refused", SHOW,
     "Keep this node running. The copies follow when another member is online "
     "and has space; `firn doctor` checks the members."},
    {"copies_pending", SHOW,
     "Keep this node running. To continue waiting, run the command again."},
    {"tag_not_found", HIDE, "`firn tags` lists the tags."},
    {"image_not_found", SHOW, "`firn images ls` lists the images."},
    {"image_exists", HIDE,
     "The content of a version never changes. Add a new version."},
    {"overlay_not_found", HIDE,
     "`firn images ls --overlays` lists the overlays."},
    {"too_many_overlays", SHOW,
     "Unregister deleted overlays with `firn images overlay --unregister`."},
    {"signature_rejected", SHOW,
     "Use a trusted key with --sign KEYFILE. `firn publisher ls` lists them."},
    {"import_refused", SHOW,
     "An administrator can add the host to the node's import.allowed_hosts."},
    {"image_word_taken", HIDE, "Choose another name."},
    {"channel_unresolved", SHOW,
     "Check the version with `firn images ls`, and run `firn images promote` "
     "again."},
    {"channel_moved", SHOW, "`firn images history NAME` lists its moves."},
    {"no_previous_version", SHOW,
     "Choose a version from `firn images history NAME`, and promote it."},
    {"image_promoted", SHOW,
     "Move the channel with `firn images promote` or `firn images rollback`, "
     "or delete it with `firn images rm NAME:CHANNEL`."},
    {"image_changes", SHOW, "Specify the version instead of the channel."},
    {"image_needs_cluster", HIDE,
     "Form a cluster with a node that has the image (`firn cluster new`), or "
     "add the file again. `firn images rm` deletes the version."},
    {"tag_reserved", SHOW,
     "The node manages this tag. `firn images rm` deletes an image, and `firn "
     "ls --why TAG` shows what keeps the file."},
    {"last_replica", SHOW, "`firn images rm` deletes the image."},
    {"image_refused", SHOW, "See `firn help images add`."},
    {"transfer_not_found", HIDE,
     "`firn transfers` lists the transfers. Name one by its ID."},
    {"peer_not_found", HIDE, "`firn peers` lists the peers."},
    {"doc_not_found", HIDE, "`firn docs ls` lists the documents."},
    {"doc_key_not_found", HIDE,
     "`firn docs ls DOC` lists the keys of the document."},
    {"author_not_found", HIDE,
     "`firn docs authors` lists the authors of this node."},
    {"asset_not_found", HIDE, "Check that --url points directly to the node."},
    {"token_required", SHOW,
     "Run `firn login`. On the node's machine, you can also use sudo or set "
     "FIRN_DATA_DIR."},
    {"login_failed", HIDE,
     "To set a new password, run `sudo firn passwd` on the node's machine."},
    {"too_many_failures", HIDE, "Wait a moment, then try again."},
    {"no_password", HIDE, "Run `sudo firn passwd` on the node's machine."},
    {"page_header_missing", HIDE, "Run `firn login`, or set FIRN_TOKEN."},
    {"owner_required", HIDE,
     "Run `sudo firn passwd`, or run the command as root or the node's "
     "account, "
     "with FIRN_DATA_DIR set to the node's data directory."},
    {"user_not_found", HIDE, "`firn user ls` lists the users."},
    {"scope_missing", SHOW, "`firn help token` lists the scopes."},
    {"service_not_found", SHOW, "`firn services ls` lists the services."},
    {"rollout_not_found", SHOW,
     "`firn images rollout --status` lists the rollouts."},
    {"rollout_refused", SHOW,
     "`firn images rollout --status` and `firn publish --status NAME` show the "
     "state of a rollout."},
    {"rollout_failed", SHOW,
     "`firn images rollout --status` and `firn publish --status NAME` give the "
     "reason for each target."},
    {"config_not_found", SHOW,
     "`firn publish --list` lists the configurations."},
    {"config_limit", SHOW,
     "`firn publish --delete` deletes a configuration, and `firn publish "
     "--forget` a follower."},
    {"config_in_use", SHOW,
     "The file is released when its revision leaves the history, or after "
     "`firn publish --delete NAME`."},
    {"config_followed", SHOW,
     "Stop the followers first, or repeat the command with --force."},
    {"config_unavailable", SHOW,
     "Start a node that has a replica, or publish the content again."},
    {"config_unreplicated", SHOW,
     "Keep this node running until `firn publish --list` shows a second "
     "replica. `firn doctor` checks the other members."},
    {"token_not_found", HIDE, "`firn token ls` lists the tokens."},
    {"token_name_taken", HIDE,
     "Choose another name, or delete the old token with `firn token rm`."},
    {"cluster_not_found", HIDE,
     "`firn cluster ls` lists the members, and `firn cluster codes` lists the "
     "invitations."},
    {"cluster_exists", HIDE,
     "To add a node, run `firn cluster invite`. To change clusters, run `firn "
     "cluster leave` first."},
    {"cluster_secret", SHOW, "`firn cluster ls` shows the state of this node."},
    {"cluster_refused", SHOW,
     "To create a new invitation, run `firn cluster invite` on a member. Add "
     "--consumer if the node is to be a consumer."},
    {"cluster_ephemeral", SHOW,
     "Run the command on a permanent member. `firn nodes` shows the roles."},
    {"cluster_consumer", SHOW,
     "Run the command on a member that is not a consumer. `firn nodes` shows "
     "the roles."},
    {"cluster_access", SHOW,
     "`firn remote status --cluster` shows the state of each node."},
    {"cluster_majority", SHOW,
     "Start the offline members or add a permanent full member, and repeat the "
     "command. To accept the loss, add --yes."},
    {"cluster_not_drained", SHOW,
     "`firn cluster drain NAME --status` shows what depends on the node."},
    {"ticket_not_found", SHOW, "`firn shares` lists the shares."},
    {"login_ends_here", HIDE,
     "As root or the node's account, set FIRN_DATA_DIR to the node's data "
     "directory. Other users need sudo, `firn login`, or FIRN_TOKEN from "
     "`firn token new NAME`."},
    {"cannot_listen", SHOW, "See `firn help remote enable`."},
    {"setting_refused", SHOW,
     "Nothing was changed. `firn config ls` shows a node's values and their "
     "sources."},
    {"no_cluster", HIDE, "`firn cluster new` creates one."},
    {"kv_not_found", HIDE, "See `firn kv ls`."},
    {"kv_no_majority", SHOW,
     "Nothing was written. Start the missing nodes. If they are lost "
     "permanently, run `firn cluster recover`."},
    {"kv_unknown", HIDE,
     "The change may have been applied. Check it with `firn kv get`."},
    {"kv_full", SHOW,
     "Delete keys with `firn kv rm` or `firn kv rm --prefix`, or store large "
     "values as files."},
    {"kv_has_majority", HIDE, "No recovery is needed."},
    {"kv_newer_keys", SHOW, "Run `firn cluster recover` on that member."},
    {"kv_recovery_unknown", SHOW,
     "If `firn cluster ls` still shows no majority once that member is online, "
     "repeat the command."},
    {"only_here", SHOW, "Run the command on that machine."},
    {"node_not_found", HIDE, "`firn nodes` lists the members."},
    {"node_ambiguous", HIDE,
     "Use the node's id instead; `firn nodes` lists the ids."},
    {"node_refused", SHOW,
     "Both nodes must be in the same cluster. On the other node, check the "
     "setting access.calls and `firn access`."},
    {"node_unreachable", HIDE,
     "Check that the node is running; `firn nodes` shows which members are "
     "online."},
    {"not_delivered", SHOW,
     "The service has received nothing. `firn services ls` shows which nodes "
     "offer it."},
    {"outcome_unknown", SHOW,
     "The service may have received the request. Check its effect before you "
     "repeat the call."},
    {"blob_tagged", SHOW, "`firn ls --why` lists what needs the file."},
    {"blob_partial", HIDE,
     "Fetch the rest with `firn get TICKET`, or with `firn get HASH --peer "
     "ID@IP:PORT`."},
    {"file_missing", SHOW, "Run the command again to add the missing file."},
    {"unsafe_entries", SHOW, "`firn get` writes the other entries."},
    {"blob_busy", HIDE,
     "Wait for the file's transfer to end, or stop the transfer with `firn "
     "cancel`."},
    {"name_moved", HIDE, "Delete the partial file, and run the command again."},
    {"range_not_held", HIDE,
     "Fetch the rest with `firn get TICKET`, or with `firn get HASH --peer "
     "ID@IP:PORT`."},
    {"bandwidth_test_runs", HIDE,
     "Try again when the running bandwidth test has ended."},
    {"transfer_ended", HIDE,
     "`firn transfers` shows the result of the transfer."},
    {"transfer_cancelled", HIDE, "Run the command again to resume."},
    {"peer_denied", SHOW,
     "Ask the sender to share the file with `firn send`, or form a cluster "
     "with that node.\n"
     "A ticket stops working when its share expires or is revoked."},
    {"transfer_failed", SHOW,
     "`firn transfers` shows the result of the transfer."},
    {"wait_timeout", SHOW,
     "The work continues on the node; `firn transfers` shows its progress."},
    {"peer_not_connected", SHOW,
     "Check that the peer is running. `firn peer PEER` shows the latest error, "
     "and `firn connect PEER` retries."},
    {"doc_name_taken", HIDE, "Choose another name."},
    {"doc_not_shareable", SHOW,
     "Create a document with `firn docs new` and share that one, or form a "
     "cluster with the other node."},
    {"doc_sync_refused", SHOW,
     "Run `firn docs share` on one node and `firn docs join` on the other, or "
     "form a cluster.\n"
     "A ticket stops working when its share expires or is revoked."},
    {"doc_shared", HIDE,
     "`firn docs rm DOC KEY` deletes keys from the document."},
    {"doc_clock", SHOW,
     "Compare `date -u` on both machines and correct the wrong clock. `firn "
     "doctor` checks the clocks."},
    {"too_many_docs", SHOW, "Remove a document with `firn docs rm --forget`."},
    {"upload_not_found", HIDE,
     "Run the command again to upload the complete file."},
    {"upload_conflict", HIDE,
     "Wait for the other upload of this file, then run the command again."},
    {"upload_version", HIDE, "Use the same version of `firn` and `firnd`."},
    {"too_many_uploads", SHOW,
     "Finish the interrupted uploads, or delete them with `firn uploads rm`."},
    {"condition_unsupported", HIDE,
     "Use the same version of `firn` and `firnd`."},
    {"precondition_failed", SHOW, "Read the current value, then try again."},
    {"too_large", SHOW,
     "`firnd --help-settings` lists the limits that can be raised."},
    {"uri_too_long", SHOW, "Use a shorter name or key."},
    {"unsupported_media_type", HIDE,
     "Check that no proxy changes the requests to the node."},
    {"range_not_satisfiable", SHOW, "`firn ls` shows the size of the file."},
    {"host_not_allowed", HIDE,
     "With a forwarded port (`ssh -L`), use the node's own port number at both "
     "ends. "
     "Otherwise add the name in --url, even localhost, to the node's "
     "http.allowed_hosts, and restart the node."},
    {"wrong_node", HIDE,
     "Configure the load balancer to keep each client on one member."},
    {"digest_mismatch", HIDE,
     "Check that no proxy changes the requests to the node."},
    {"hash_mismatch", HIDE,
     "Nothing was stored. Check that the file is not changing, then try "
     "again."},
    {"peer_wrong_identity", HIDE,
     "Ask the peer's operator for its current id and address."},
    {"doc_lines_failed", SHOW, "Correct those lines and import them again."},
    {"peer_refused", HIDE,
     "The peer may have banned this node or reached its peer limit."},
    {"headers_too_large", SHOW,
     "Check FIRN_TOKEN, and any proxy in front of the node."},
    {"blob_damaged", HIDE,
     "`firn verify` finds the damaged parts; then fetch the file again."},
    {"database_damaged", SHOW,
     "Check the disk that holds data_dir, then restore firn.db from a backup."},
    {"internal", SHOW, "Please report this error."},
    {"fetch_failed", HIDE, "`firn peers` lists the connected peers."},
    {"too_busy", SHOW, "Try again in a moment."},
    {"p2p_stopped", HIDE,
     "Start peer-to-peer networking in the dashboard, or restart the node."},
    {"p2p_disabled", HIDE, "Set p2p.enabled=true and restart the node."},
    {"p2p_not_listening", HIDE,
     "`firn node` on that node shows its addresses."},
    {"p2p_cannot_start", SHOW, "Fix the cause, then restart the node."},
    {"shutting_down", HIDE, "Try again after the node has restarted."},
    {"fetch_timeout", HIDE,
     "Connect to a node that has the file with `firn connect`, or add --peer "
     "ID@IP:PORT."},
    {"timeout", HIDE, "Try again, or raise the node's http.request_timeout."},
    {"peer_unreachable", HIDE,
     "Give the peer's address with `firn connect ID@IP:PORT`."},
    {"peer_timeout", HIDE,
     "Check that the peer is running and that UDP traffic reaches it."},
    {"doc_value_missing", SHOW,
     "Check this node with `firn doctor`, or use --timeout to wait longer."},
    {"no_space", SHOW,
     "`firn prune` deletes cached files, and `firn rm` deletes the files that "
     "you name. `firn uploads ls` lists unfinished uploads, which also take "
     "space. `firn status` shows how much space VMs use."},
    {"storage_failed", SHOW, "Check the disk that holds data_dir."},
};

static bool is_verbose, has_user_fields;

void problem_set_verbose(bool is_on)
{
    is_verbose = is_on;
}

void problem_add_details(struct errmsg *em, const char *details)
{
    char clean[ERRMSG_MAX];

    if (!is_verbose || em == NULL || *details == '\0')
        return;
    term_clean(details, clean, sizeof clean);
    err_append(em, DETAILS "%s", clean);
}

void problem_reword(struct errmsg *em, const char *text)
{
    const struct errmsg old = *em;
    const char *details = strstr(old.text, DETAILS);

    err_set(em, "%s%s", text, details != NULL ? details : "");
}

static const struct advice *find_advice(const char *code)
{
    for (size_t i = 0; i < sizeof advice_table / sizeof *advice_table; i++)
        if (strcmp(advice_table[i].code, code) == 0)
            return &advice_table[i];
    return NULL;
}

/* The node marks an unconfirmed read as retryable. */
static const struct advice *choose_advice(const json_t *doc)
{
    static const struct advice for_read = {"kv_unknown", SHOW,
                                           "Try again, or run `firn doctor`."};
    const char *code = api_str(doc, "code");

    return strcmp(code, for_read.code) == 0 && api_flag(doc, "retryable")
               ? &for_read
               : find_advice(code);
}

static bool has_full_stop(const char *text)
{
    return *text != '\0' && strchr(".?", text[strlen(text) - 1]) != NULL;
}

/* A node that has nothing specific to say sends "[ARGUMENT: ]err_text()". */
static bool is_generic(const char *detail)
{
    const char *blank = strchr(detail, ' ');

    if (blank != NULL && blank > detail && blank[-1] == ':')
        detail = blank + 1;
    for (int e = ERR_OK; e < ERR_COUNT; e++)
        if (strcmp(detail, err_text((enum err)e)) == 0)
            return true;
    return *detail == '\0';
}

const char *problem_advice(const char *code)
{
    const struct advice *a = find_advice(code);

    return a != NULL ? a->text : NULL;
}

/* A detail that is a sentence replaces the title; a clause follows it. */
static void write_statement(const char *title, const char *detail,
                            struct errmsg *em)
{
    if (*detail == '\0')
        err_set(em, "%s.", title);
    else if (has_full_stop(detail))
        err_set(em, "%s", detail);
    else
        err_set(em, "%s: %s.", title, detail);
}

/* The least privileged role that has `scope`. */
static const char *role_with_scope(const char *scope)
{
    if (strstr(scope, ":read") != NULL)
        return "viewer";
    return strstr(scope, ":write") != NULL ? "operator" : "admin";
}

/* Has the node already named a command? */
static bool has_advice(const char *text)
{
    return strstr(text, "`firn ") != NULL ||
           strstr(text, "`sudo firn ") != NULL;
}

static void write_advice(const struct http_reply *r, const struct advice *a,
                         const json_t *doc, struct errmsg *em)
{
    bool lacks_scope = strcmp(a->code, "scope_missing") == 0;

    if (r->status == 429 && r->retry_after_s > 0)
        err_append(em, "\nTry again in %u s.", r->retry_after_s);
    else if (lacks_scope && !api_flag(doc, "has_rules"))
        err_append(em, "\nThe role %s has this scope. %s",
                   role_with_scope(api_str(doc, "scope")), a->text);
    else if (!has_advice(em->text))
        err_append(em, "\n%s", a->text);
    if (r->used_stored_login &&
        (lacks_scope || strcmp(a->code, "token_required") == 0 ||
         strcmp(a->code, "login_ends_here") == 0))
        err_append(em, "\nThe command used a stored login; `firn logout` "
                       "removes it.");
}

void problem_expect_user_fields(void)
{
    has_user_fields = true;
}

/* This program chooses the method, and usually the names of fields and parameters, so only an older
 * node rejects them. */
static bool is_node_too_old(const json_t *doc)
{
    const char *code = api_str(doc, "code");

    return strcmp(code, "method_not_allowed") == 0 ||
           (!has_user_fields && strcmp(code, "invalid_request") == 0 &&
            api_flag(doc, "unknown"));
}

static void write_request(const char *id, struct errmsg *em)
{
    char clean[41];

    term_clean(id, clean, sizeof clean);
    if (*clean != '\0')
        err_append(em, "\nThe node's log has details under request %s.", clean);
}

void problem_add_request(struct errmsg *em, const char *id)
{
    if (is_verbose)
        write_request(id, em);
}

/* Each string is cleaned separately, so that the line breaks survive. */
static void write_message(const struct http_reply *r, const json_t *doc,
                          struct errmsg *em)
{
    const struct advice *a = choose_advice(doc);
    char title[100], detail[256], hint[200];
    bool shows_detail;

    /* The node has the same code for its own address and for that of its clone. */
    if (strcmp(api_str(doc, "code"), "peer_is_self") == 0 &&
        api_flag(doc, "clone")) {
        term_clean(api_str(doc, "detail"), detail, sizeof detail);
        write_statement("The key of this node is not unique", detail, em);
        return;
    }
    if (*api_str(doc, "relay_error") != '\0') {
        term_clean(api_str(doc, "relay_error"), detail, sizeof detail);
        err_set(em, "%s", detail);
        problem_add_details(em, api_str(doc, "detail"));
        return;
    }
    if (is_node_too_old(doc)) {
        err_set(em, TOO_OLD);
        problem_add_details(em, api_str(doc, "detail"));
        return;
    }
    term_clean(api_str(doc, "title"), title, sizeof title);
    term_clean(api_str(doc, "detail"), detail, sizeof detail);
    term_clean(api_str(doc, "hint"), hint, sizeof hint);
    if (*title == '\0')
        snprintf(title, sizeof title, "The node responded with HTTP status %ld",
                 r->status);
    shows_detail = (a == NULL || a->detail == SHOW) && !is_generic(detail) &&
                   strstr(detail, "/api/v1") == NULL;
    write_statement(title, shows_detail ? detail : "", em);
    if (a != NULL)
        write_advice(r, a, doc, em);
    else if (*hint != '\0' && strstr(hint, "/api/v1") == NULL)
        err_append(em, "\n%s", hint);
    /* The node does not log a missing item or a missing login. */
    if (r->status == 500)
        write_request(api_str(doc, "request_id"), em);
    else if (r->status != 401 && r->status != 404)
        problem_add_request(em, api_str(doc, "request_id"));
    if (!shows_detail)
        problem_add_details(em, api_str(doc, "detail"));
}

static enum err err_from_problem(long status, const char *code)
{
    if (strcmp(code, "node_unreachable") == 0)
        return ERR_UNREACHABLE;
    switch (status) {
    case 400:
        return strncmp(code, "invalid_", 8) == 0 ? ERR_INVALID : ERR_REFUSED;
    case 404:
    case 410:
        return ERR_NOT_FOUND;
    case 408:
    case 504:
        return ERR_TIMEOUT;
    case 409:
    case 412:
        return ERR_CONFLICT;
    case 422:
        return strstr(code, "mismatch") != NULL ? ERR_MISMATCH : ERR_REFUSED;
    default:
        return ERR_REFUSED;
    }
}

static json_t *parse_problem(const struct http_reply *r)
{
    if (r->body.len == 0 || r->is_foreign ||
        (r->status >= 200 && r->status <= 299))
        return NULL;
    return json_loadb((const char *)r->body.ptr, r->body.len, 0, NULL);
}

void problem_read_code(const struct http_reply *r,
                       char out[static PROBLEM_CODE_SIZE])
{
    json_auto_t *doc = parse_problem(r);

    snprintf(out, PROBLEM_CODE_SIZE, "%s", api_str(doc, "code"));
}

/* A proxy's 404 or 409 says nothing about the node's resources. */
static enum err refuse_foreign(const struct http_reply *r, struct errmsg *em)
{
    err_set(
        em,
        "A proxy or another server responded with HTTP status %ld, in "
        "place of the node.\nCheck the URL, the proxy, and that the node is "
        "running.",
        r->status);
    return r->status == 408 || r->status == 504 ? ERR_TIMEOUT : ERR_REFUSED;
}

enum err api_problem(const struct http_reply *r, struct errmsg *em)
{
    json_auto_t *doc = NULL;
    enum err e;

    if (r->status >= 200 && r->status <= 299)
        return ERR_OK;
    if (r->is_foreign)
        return refuse_foreign(r, em);
    doc = parse_problem(r);
    e = err_from_problem(r->status, api_str(doc, "code"));
    if (em != NULL)
        write_message(r, doc, em);
    if (r->status == 401)
        login_mention_empty(em);
    return e;
}
