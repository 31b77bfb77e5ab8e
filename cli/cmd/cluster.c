/* firn cluster and firn access: membership, invitations, and read access to
 * this node. */
#include <inttypes.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "base/units.h"
#include "cli/client/peer.h"
#include "cli/cmd/clones.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/drain.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/home_relay.h"
#include "cli/cmd/nodes.h"
#include "cli/util/confirm.h"
#include "cli/util/secret.h"
#include "cli/util/table.h"
#include "cli/util/when.h"
#include "crypto/invitation.h"

#define CLUSTER_PATH "/api/v1/cluster"
#define EXPIRES_MAX_S (365 * 86400) /* the limit of the node */
#define CODES_PATH CLUSTER_PATH "/invitations"
#define ACCESS_PATH "/api/v1/access"
#define DEFAULT_NAME "firn" /* of a cluster */
#define MAX_ADDRESSES 3     /* in an invitation */
#define MAX_NAMESAKES 3     /* that a join names */
#define MAX_DISPLACED 20    /* files; likewise */

/* The code cluster_not_found also covers unknown members and invitations, so
 * the node's state decides the message. Returns `e`. */
static enum err explain_no_cluster(struct cli *c, enum err e, struct errmsg *em)
{
    json_auto_t *cluster = NULL;

    if (strcmp(c->problem, "cluster_not_found") != 0)
        return e;
    cluster = api_hint(c, CLUSTER_PATH);
    if (strcmp(api_str(cluster, "state"), "none") == 0 &&
        api_waiting_reason(cluster) == NULL)
        err_set(em, "This node is not in a cluster.\n`firn cluster new` "
                    "creates one, and `firn cluster join` joins one.");
    else if (strcmp(api_str(cluster, "state"), "removed") == 0)
        err_set(em, "This node was removed from its cluster.\nTo rejoin, run "
                    "`firn cluster invite` on a member.");
    return e;
}

/* ---- invitations --------------------------------------------------------*/

/* "90s", "30m", "1h", "7d"; a number alone is seconds. */
static enum err read_time(const struct opts *o, uint64_t *seconds,
                          struct errmsg *em)
{
    const char *text = opts_value(o, "expires");

    if (text == NULL ||
        (units_parse_seconds(text, seconds) && *seconds <= EXPIRES_MAX_S))
        return ERR_OK;
    err_set(em, "--expires takes a time like 30m, 1h or 7d, at most 365d");
    return ERR_INVALID;
}

/* Resolves "HOST" or "HOST:PORT" to one address, IPv4 if the name has one. */
static enum err resolve_address(const char *text, struct addr *out,
                                struct errmsg *em)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM,
                                   .ai_flags = AI_NUMERICSERV};
    const char *colon = strchr(text, ':');
    char host[NI_MAXHOST];
    struct addrinfo *all, *best;
    enum err e;
    int rc;

    snprintf(host, sizeof host, "%.*s", (int)strcspn(text, ":"), text);
    rc = getaddrinfo(host, colon != NULL ? colon + 1 : NULL, &hints, &all);
    if (rc != 0) {
        err_set(em, "cannot resolve \"%.100s\": %s", text, gai_strerror(rc));
        return ERR_INVALID;
    }
    best = all;
    for (struct addrinfo *i = all->ai_next; i != NULL; i = i->ai_next)
        if (i->ai_family == AF_INET && best->ai_family != AF_INET)
            best = i;
    e = addr_from_sockaddr(best->ai_addr, out);
    freeaddrinfo(all);
    /* Debian maps the machine's own name to 127.0.1.1. */
    if (e == ERR_OK && addr_is_loopback(out) &&
        strcmp(host, "localhost") != 0) {
        err_set(
            em,
            "\"%.100s\" resolves to a loopback address, which other machines "
            "cannot reach; give the IP address",
            host);
        return ERR_INVALID;
    }
    return e;
}

static bool is_host_name(const char *text)
{
    const char *port = text + strcspn(text, ":");
    unsigned number;
    char rest;

    if (text[0] == '[' || text + strspn(text, "0123456789.") == port)
        return false;
    return *port == '\0' || (sscanf(port, ":%6u%c", &number, &rest) == 1 &&
                             number > 0 && number <= UINT16_MAX);
}

/* Puts the values of --address into a request. */
static enum err add_addresses(const struct opts *o, json_t *body,
                              struct errmsg *em)
{
    const char *text;
    enum err e;

    if (!opts_has(o, "address"))
        return ERR_OK;
    if (opts_nth(o, "address", MAX_ADDRESSES) != NULL) {
        err_set(em, "--address can be given at most %d times", MAX_ADDRESSES);
        return ERR_INVALID;
    }
    if (json_object_set_new(body, "addresses", json_array()) != 0)
        return ERR_NOMEM;
    for (size_t i = 0; (text = opts_nth(o, "address", i)) != NULL; i++) {
        char ip[ADDR_TEXT_SIZE];
        struct addr a;

        e = is_host_name(text) ? resolve_address(text, &a, em)
                               : addr_parse_dialable(text, &a, em);
        if (e != ERR_OK) {
            err_wrap(em, "--address");
            return ERR_INVALID;
        }
        addr_format(&a, ip);
        if (addr_port(&a) == 0)
            *strrchr(ip, ':') = '\0';
        if (json_array_append_new(json_object_get(body, "addresses"),
                                  json_string(ip)) != 0)
            return ERR_NOMEM;
    }
    return ERR_OK;
}

enum err cluster_check_replace(const struct opts *o, struct errmsg *em)
{
    if (!opts_has(o, "replace") || opts_has(o, "consumer"))
        return ERR_OK;
    err_set(
        em,
        "--replace needs --consumer, because only consumers can be replaced.");
    return ERR_INVALID;
}

/* The request for an invitation. The caller frees *out, also after an error. */
static enum err read_invitation(const struct opts *o, json_t **out,
                                struct errmsg *em)
{
    uint64_t seconds = 3600;
    enum err e = read_time(o, &seconds, em);

    *out = json_pack(
        "{s:I, s:b, s:b, s:b, s:b}", "expires_s", (json_int_t)seconds,
        "reusable", (int)opts_has(o, "reusable"), "ephemeral",
        (int)opts_has(o, "ephemeral"), "consumer", (int)opts_has(o, "consumer"),
        "replace", (int)opts_has(o, "replace"));
    if (*out == NULL)
        return ERR_NOMEM;
    if (e == ERR_OK)
        e = cluster_check_replace(o, em);
    return e == ERR_OK ? add_addresses(o, *out, em) : e;
}

static void note_terms(const struct cli *c, const json_t *code)
{
    const char *expires = api_str(code, "expires"),
               *time = strchr(expires, 'T');
    bool is_reusable = api_flag(code, "reusable");

    cli_note(
        c, "The invitation admits %s%s%s%s, and expires on %.10s at %.5s UTC.",
        is_reusable ? "" : "one ",
        api_flag(code, "ephemeral") ? "ephemeral " : "",
        api_flag(code, "consumer") ? "consumer" : "full member",
        is_reusable ? "s" : "", expires, time != NULL ? time + 1 : "");
    if (api_flag(code, "replace"))
        cli_note(
            c,
            "A node that joins replaces an offline consumer of the same name.");
    if (api_flag(code, "single_member"))
        cli_note(c, "Warning: the invitation has only this node's addresses, "
                    "so it can fail while this node is down. Create it again "
                    "when a second full member has joined.");
}

/* `created` is added to the JSON output, and may be NULL. */
static enum err invite(struct cli *c, const json_t *body, json_t *created,
                       struct errmsg *em)
{
    bool is_reusable = api_flag(body, "reusable");
    json_auto_t *code = NULL;
    enum err e = api_call(c, "POST", CODES_PATH, body, &code, em);

    if (e == ERR_OK && created != NULL &&
        json_object_set(code, "created", created) != 0)
        e = ERR_NOMEM;
    if (e == ERR_OK && c->json) {
        e = cli_print_json(code);
    } else if (e == ERR_OK) {
        printf("%s%s\n", c->quiet ? "" : "firn cluster join ",
               api_str(code, "code"));
        cli_note(
            c, "%s",
            is_reusable
                ? "Run this command on each node that should join."
                : "Run this command on the other node. The invitation works "
                  "once; `firn cluster invite` creates another invitation.");
        note_terms(c, code);
        home_relay_warn(c, api_str(code, "code"));
    }
    return explain_no_cluster(c, e, em);
}

static enum err cmd_cluster_invite(struct cli *c, const struct opts *o,
                                   struct errmsg *em)
{
    json_auto_t *invitation = NULL;
    enum err e = read_invitation(o, &invitation, em);

    return e == ERR_OK ? invite(c, invitation, NULL, em) : e;
}

/* `firn access anyone` outlasts a change of cluster. */
static void warn_if_open(struct cli *c)
{
    json_auto_t *access = api_hint(c, ACCESS_PATH);

    if (strcmp(api_str(access, "peers"), "anyone") == 0)
        fputs("Warning: non-members can still download the files of this node. "
              "`firn access members` prevents that.\n",
              stderr);
}

/* Until it entered the cluster, the node served only what it had shared. */
static void note_files_open_to_members(struct cli *c)
{
    json_auto_t *files = api_hint(c, "/api/v1/files?here=true&limit=1");

    if (json_array_size(json_object_get(files, "items")) > 0)
        cli_note(c, "Every member can download all files of this node; `firn "
                    "ls --here` lists them.");
}

static enum err cmd_cluster_new(struct cli *c, const struct opts *o,
                                struct errmsg *em)
{
    json_auto_t *body = json_object(), *invitation = NULL, *result = NULL;
    /* A wrong command line must not leave a cluster behind. */
    enum err e = read_invitation(o, &invitation, em);
    bool may_exist = opts_has(o, "if-needed");
    bool exists;

    if (opts_arg(o, 0) != NULL)
        json_object_set_new(body, "name", json_string(opts_arg(o, 0)));
    if (may_exist)
        json_object_set_new(body, "if_needed", json_true());
    if (e == ERR_OK)
        e = api_call(c, "POST", CLUSTER_PATH, body, &result, em);
    exists = json_is_false(json_object_get(result, "created"));
    if (exists)
        cli_note(c, "This node is already a member of the cluster.");
    if (e == ERR_OK)
        e = invite(c, invitation, may_exist ? json_boolean(!exists) : NULL, em);
    if (e == ERR_OK && !exists)
        note_files_open_to_members(c);
    if (e == ERR_OK)
        warn_if_open(c);
    return e;
}

static const char *format_limits(const json_t *invitation)
{
    bool is_ephemeral = api_flag(invitation, "ephemeral");

    if (api_flag(invitation, "replace"))
        return is_ephemeral ? ", ephemeral, consumer, replace"
                            : ", consumer, replace";
    if (api_flag(invitation, "consumer"))
        return is_ephemeral ? ", ephemeral, consumer" : ", consumer";
    return is_ephemeral ? ", ephemeral" : "";
}

static enum err print_codes(const json_t *items)
{
    static const struct table_column columns[] = {
        {"ID"}, {"EXPIRES"}, {"FOR"}, {"USED BY"}};
    bool is_tty = term_is_tty(stdout);
    table_auto_t t = {0};
    const json_t *code;
    size_t i;

    table_init(&t, columns, 4, is_tty, stdout);
    json_array_foreach(items, i, code)
    {
        const char *used = api_str(code, "used_by");
        bool is_reusable = api_flag(code, "reusable");

        table_cell(&t, api_str(code, "id"));
        table_cell(&t, api_str(code, "expires"));
        table_cellf(&t, "%s%s", is_reusable ? "any number" : "one machine",
                    is_tty ? format_limits(code) : "");
        /* The member list records only the first node that used an invitation. */
        if (is_tty && is_reusable && *used != '\0')
            table_cellf(&t, "%.10s, maybe more", used);
        else
            table_cell(&t, *used != '\0' ? used : "-");
    }
    return table_print(&t);
}

static enum err cmd_cluster_codes(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    json_auto_t *list = NULL;
    enum err e = api_call(c, "GET", CODES_PATH, NULL, &list, em);

    if (e == ERR_OK && c->json)
        e = cli_print_items(json_object_get(list, "items"));
    else if (e == ERR_OK)
        e = print_codes(json_object_get(list, "items"));
    return e;
}

static enum err revoke_one(struct cli *c, const struct opts *o, const char *id,
                           struct errmsg *em)
{
    struct thing t = {.method = "DELETE", .prefix = CODES_PATH "/", .name = id};

    return explain_no_cluster(c, thing_call(c, &t, NULL, NULL, em), em);
}

static enum err cmd_cluster_withdraw(struct cli *c, const struct opts *o,
                                     struct errmsg *em)
{
    return cli_each(c, o, 0, "cluster withdraw", revoke_one);
}

/* ---- members ------------------------------------------------------------*/

static const json_t *find_self(const json_t *cluster)
{
    const json_t *m;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, m)
    {
        if (api_flag(m, "self"))
            return m;
    }
    return NULL;
}

/* A node that has just joined knows only of a few members that they are running. */
static void report_namesakes(const struct cli *c, const json_t *cluster)
{
    const json_t *self = find_self(cluster), *m;
    const char *name = api_str(self, "name");
    size_t i, named = 0;

    json_array_foreach(json_object_get(cluster, "members"), i, m)
    {
        const char *id = api_str(m, "id");

        if (m == self || *name == '\0' ||
            strcmp(api_str(m, "name"), name) != 0 || api_flag(m, "linked") ||
            strcmp(id, api_str(self, "added_by")) == 0 ||
            ++named > MAX_NAMESAKES)
            continue;
        if (api_flag(self, "replace") && api_flag(m, "consumer"))
            cli_note(c,
                     "This node replaces the earlier %s (%.10s), unless that "
                     "node is still running.",
                     name, id);
        else
            cli_note(c,
                     "The member %.10s is also named %s. If this host was "
                     "reinstalled, run `firn cluster remove --keep-invitations "
                     "%.10s` on a full member.",
                     id, name, id);
    }
}

static void report_join(struct cli *c, bool was_member)
{
    json_auto_t *cluster = api_hint(c, CLUSTER_PATH);
    const json_t *members = json_object_get(cluster, "members"), *m;
    size_t i, connected = 0, len = json_array_size(members);
    const char *name = api_str(cluster, "name"), *founder = "";

    json_array_foreach(members, i, m)
    {
        connected += api_flag(m, "connected");
        if (strcmp(api_str(m, "id"), api_str(cluster, "founder")) == 0)
            founder = api_str(m, "name");
    }
    if (cluster == NULL)
        cli_note(c, was_member ? "This node is already a member of the cluster."
                               : "Joined the cluster.");
    else if (!was_member && *founder != '\0' && strcmp(name, DEFAULT_NAME) == 0)
        cli_note(c, "Joined the cluster of %s (%zu nodes).", founder, len);
    else if (!was_member)
        cli_note(c, "Joined the cluster %s (%zu nodes).", name, len);
    else if (connected == 0 && len > 1)
        cli_note(c,
                 "This node is already a member of %s, but no other member "
                 "responds. Give the address of a member with --address, or "
                 "with `firn connect ID@IP:PORT`.",
                 name);
    else
        cli_note(c,
                 "This node is already a member of %s, and is connected to %zu "
                 "of its other nodes.",
                 name, connected);
    if (!was_member)
        report_namesakes(c, cluster);
}

static void report_unlisted(const struct cli *c, const json_t *report)
{
    const json_t *images = json_object_get(report, "unlisted_images"), *im;
    char size[HUMAN_SIZE];
    size_t i;

    if (c->quiet || c->json || json_array_size(images) == 0)
        return;
    cli_note(c, "The cluster does not list these images, which still take "
                "space on this node:");
    json_array_foreach(images, i, im)
    {
        human_size(api_u64(im, "size", 0), size);
        cli_note(c, "  %s:%s (%s)%s", api_str(im, "name"),
                 api_str(im, "version"), size,
                 api_flag(im, "conflict")
                     ? "; the cluster has other content as this version"
                     : "");
        /* A note would truncate a long command. */
        fputs("    add:     ", stderr);
        term_line(stderr, api_str(im, "add"));
        cli_note(c, "    release: %s", api_str(im, "release"));
    }
    cli_note(c,
             "Add each image again%s, or release it on this node and run `firn "
             "prune`.",
             api_flag(report, "consumer") ? " on a full member" : "");
}

static void list_displaced(const struct cli *c, const json_t *files,
                           uint64_t count)
{
    size_t len = min_u64(json_array_size(files), MAX_DISPLACED);
    char size[HUMAN_SIZE];

    cli_note(c, "The cluster has or had files with these names, so this node "
                "keeps its own versions as blobs:");
    for (size_t i = 0; i < len; i++) {
        const json_t *file = json_array_get(files, i);

        human_size(api_u64(file, "size", 0), size);
        cli_note(c, "  %s (%s)", api_str(file, "name"), size);
        cli_note(c, "    firn add --name NEW_NAME --hash %s",
                 api_str(file, "hash"));
    }
    if (count > len)
        cli_note(c, "  and %" PRIu64 " more, which `firn ls --here` lists",
                 count - len);
    cli_note(c, "Run such a command to give a version a new name, or delete "
                "it with `firn rm HASH`.");
}

static void report_displaced(const struct cli *c, const json_t *report)
{
    uint64_t count = api_u64(report, "displaced_count", 0);

    if (count > 0 && api_flag(report, "consumer"))
        cli_note(c,
                 "A consumer has no list of files, so this node keeps its "
                 "files as blobs (%" PRIu64 "). `firn ls --here` lists them.",
                 count);
    else if (count > 0)
        list_displaced(c, json_object_get(report, "displaced_files"), count);
    if (json_is_false(json_object_get(report, "files_compared")))
        cli_note(c, "This node is still comparing its files with those of the "
                    "cluster. If the cluster has a name, the node keeps its "
                    "own version as a blob, and `firn logs` reports that.");
}

/* The input may also be the complete command that `firn cluster invite` prints. */
static enum err read_code(const struct opts *o, json_t **body,
                          struct errmsg *em)
{
    static const char command[] =
        "firnclusterjoin"; /* white space is removed */
    const char *file = opts_value(o, "code-file"), *arg = opts_arg(o, 0);
    char code[SECRET_SIZE];
    size_t skip;
    enum err e;

    if ((file != NULL) == (arg != NULL)) {
        err_set(em, "Give either CODE or --code-file. `firn cluster invite` on "
                    "a member prints a code.");
        return ERR_INVALID;
    }
    e = secret_read_invitation(file, arg, code, em);
    if (e != ERR_OK)
        return e;
    skip = strncmp(code, command, strlen(command)) == 0 ? strlen(command) : 0;
    *body = json_pack("{s:s}", "code", code + skip);
    if (*body != NULL)
        return add_addresses(o, *body, em);
    err_set(em, "The code is not text. Copy it again.");
    return ERR_INVALID;
}

/* A membership that is older than the join suggests that another machine has obtained it. */
static bool was_admitted_before(const json_t *cluster, uint64_t wall_ms)
{
    const char *since = api_str(find_self(cluster), "since");
    char time[CLOCK_RFC3339_SIZE];

    clock_rfc3339(wall_ms, time);
    return *since != '\0' && strcmp(since, time) < 0;
}

/* The check after a join that began at `start_ms`, on the wall clock. */
static enum err check_identity(struct cli *c, bool was_member,
                               uint64_t start_ms, struct errmsg *em)
{
    json_auto_t *cluster = NULL;
    enum err e = was_member
                     ? ERR_OK
                     : api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);

    if (e == ERR_OK)
        e = clones_refuse(c, was_admitted_before(cluster, start_ms), em);
    /* The logins of the cluster end the access of a caller without a token. */
    if (api_is_absent(c, e, API_ABSENT("token_required"), em))
        return ERR_OK;
    if (e != ERR_OK && e != ERR_CONFLICT)
        err_append(em, "\nThis node has joined the cluster, but its identity "
                       "was not checked for "
                       "a copy on another machine. `firn doctor` checks that.");
    return e;
}

/* Returns true if the invitation names an iroh relay. */
static bool note_relay(const struct cli *c, const char *invitation)
{
    struct join_code code;
    bool has_relay = join_code_parse(invitation, &code, NULL) == ERR_OK &&
                     *code.relay != '\0';

    if (has_relay)
        cli_note_relay(c, "invitation", code.relay);
    explicit_bzero(&code, sizeof code);
    return has_relay;
}

static enum err join(struct cli *c, const struct opts *o, const json_t *body,
                     struct errmsg *em)
{
    uint64_t start_ms = clock_wall_ms();
    json_auto_t *report = NULL;
    bool has_relay = note_relay(c, api_str(body, "code"));
    enum err e = api_call_slow(c, "POST", CLUSTER_PATH "/join?report=true",
                               body, &report, em);
    bool was_member = api_flag(report, "already_member");

    if (!has_relay && (strcmp(c->problem, "peer_unreachable") == 0 ||
                       strcmp(c->problem, "peer_timeout") == 0))
        problem_reword(
            em, "No member responds at the addresses in the invitation.\nIf a "
                "member has another address, give it with --address.");
    if (e == ERR_OK)
        e = check_identity(c, was_member, start_ms, em);
    if (e == ERR_OK) {
        report_join(c, was_member);
        if (!was_member)
            note_files_open_to_members(c);
        report_displaced(c, report);
        report_unlisted(c, report);
        warn_if_open(c);
    }
    return e;
}

static enum err cmd_cluster_join(struct cli *c, const struct opts *o,
                                 struct errmsg *em)
{
    json_auto_t *body = NULL;
    enum err e = read_code(o, &body, em);

    if (e == ERR_OK && opts_has(o, "new-identity"))
        e = clones_renew_identity(c, api_str(body, "code"), em);
    return e == ERR_OK ? join(c, o, body, em) : e;
}

/* Not a note: --quiet and --json must not hide it. */
static void warn_about_rejoin(const json_t *join)
{
    char line[400];

    if (!json_is_object(join))
        return;
    fputs("Warning: at its next start, this node tries to join with its "
          "configured invitation.\n",
          stderr);
    snprintf(line, sizeof line, "To prevent that, remove %s.",
             api_str(join, "source"));
    term_line(stderr, line);
}

static enum err cmd_cluster_leave(struct cli *c, const struct opts *o,
                                  struct errmsg *em)
{
    json_auto_t *cluster = NULL, *images = NULL, *response = NULL;
    /* A login of the cluster ends with the membership, so these requests come first. */
    enum err e = api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);
    path_auto_t p = {0};

    if (e != ERR_OK)
        return e;
    images = api_hint(c, "/api/v1/images?limit=1");
    path_start(&p, CLUSTER_PATH);
    path_query(&p, "report", "true");
    path_query(&p, "stay_closed", opts_has(o, "stay-closed") ? "true" : NULL);
    e = drain_depart(c, o, cluster, NULL, &p, &response, em);
    if (e != ERR_OK)
        return explain_no_cluster(c, e, em);
    cli_note(c, "Left the cluster.");
    if (json_array_size(json_object_get(images, "items")) > 0)
        cli_note(c, "This node does not list the cluster's images, but keeps "
                    "its replicas; see `firn tags`.\n"
                    "  list one again: firn images add NAME:VERSION "
                    "image:NAME:VERSION\n"
                    "  release one:    firn untag image:NAME:VERSION");
    warn_about_rejoin(json_object_get(cluster, "join"));
    return ERR_OK;
}

/* In a pipe, the state says only whether this node is connected to the member. */
static void put_member(struct table *t, const json_t *m)
{
    const char *name = api_str(m, "name"), *since = api_str(m, "since");
    bool is_self = api_flag(m, "self");
    char state[NODES_STATE_SIZE];

    table_cell(t, *name != '\0' ? name : "-");
    if (t->is_tty) {
        nodes_format_state(m, state);
        table_cellf(t, "%s%s", state, is_self ? " (this node)" : "");
        table_cell(t, nodes_role(m));
    } else {
        table_cell(t, api_flag(m, "connected") ? "connected"
                      : is_self                ? "this machine"
                                               : "-");
    }
    table_cell(t, *since != '\0' ? since : "-");
    table_cell(t, api_str(m, "id"));
}

static enum err print_members(const struct cli *c, const json_t *cluster)
{
    static const struct table_column columns[] = {{"NAME"},
                                                  {"STATE"},
                                                  {"ROLE", .spare = 1},
                                                  {"SINCE", .spare = 2},
                                                  {"ID"}};
    bool is_tty = term_is_tty(stdout);
    const char *state = api_str(cluster, "state");
    const char *reason = api_str(json_object_get(cluster, "join"), "reason");
    const json_t *members = json_object_get(cluster, "members"), *m;
    table_auto_t t = {0};
    size_t i;

    if (*reason != '\0')
        cli_note(c, "%s%s", strcmp(state, "member") != 0 ? "Not joined: " : "",
                 reason);
    if (strcmp(state, "none") == 0 && *reason != '\0')
        return ERR_OK;
    if (strcmp(state, "none") == 0) {
        cli_note(c, "This node is not in a cluster. `firn cluster new` creates "
                    "one.");
        return ERR_OK;
    }
    if (strcmp(state, "removed") == 0)
        cli_note(c, "This node was removed from the cluster.");
    table_init(&t, columns, is_tty ? 5 : 4, is_tty, stdout);
    json_array_foreach(members, i, m) put_member(&t, m);
    return table_print(&t);
}

static enum err cmd_cluster_ls(struct cli *c, const struct opts *o,
                               struct errmsg *em)
{
    json_auto_t *cluster = NULL;
    enum err e = api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);

    if (e == ERR_OK && c->json)
        e = cli_print_json(cluster);
    else if (e == ERR_OK)
        e = print_members(c, cluster);
    return e;
}

enum err cluster_find_member(const json_t *members, const char *text,
                             const char **id, struct errmsg *em)
{
    const json_t *m;
    size_t i, len = strlen(text), found = 0;

    json_array_foreach(members, i, m)
    {
        if (strcmp(api_str(m, "name"), text) != 0 &&
            (len < 6 || strncmp(api_str(m, "id"), text, len) != 0))
            continue;
        *id = api_str(m, "id");
        found++;
    }
    if (found == 1)
        return ERR_OK;
    if (found == 0) {
        err_set(em, "no member has that name or id; `firn cluster ls` lists "
                    "the members");
        return ERR_NOT_FOUND;
    }
    err_set(em, "%zu members have that name; use the member's id instead",
            found);
    return ERR_INVALID;
}

/* Lists the data that a removed node still has, since its machine may have
 * been stolen. */
static void report_removal(const struct cli *c, const char *name,
                           const json_t *response)
{
    const json_t *documents = json_object_get(response, "documents"), *one;
    char text[400] = "";
    size_t i, len = 0;

    json_array_foreach(documents, i, one)
    {
        int n = snprintf(text + len, sizeof text - len, "%s%s",
                         i > 0 ? ", " : "", json_string_value(one));

        if (n < 0 || (size_t)n >= sizeof text - len)
            break;
        len += (size_t)n;
    }
    cli_note(c, "%s was removed. It still has:", name);
    cli_note(c, "  the current content of the documents %s", text);
    cli_note(c, "  the files that it has stored");
    cli_note(
        c,
        "  the tokens and logins that were stored on it; see `firn token ls`");
}

/* Leaves `out` empty for the default lifetime of an hour. */
static void suggest_lifetime(const json_t *invitation, struct errmsg *out)
{
    uint64_t from_ms, to_ms, minutes;

    if (!when_parse(api_str(invitation, "created"), &from_ms) ||
        !when_parse(api_str(invitation, "expires"), &to_ms) || to_ms < from_ms)
        return;
    minutes = (to_ms - from_ms + 30000) / 60000;
    if (minutes != 0 && minutes != 60)
        err_set(out, "; add `--expires %llu%c` for the same lifetime",
                (unsigned long long)(minutes % 1440 == 0 ? minutes / 1440
                                                         : minutes),
                minutes % 1440 == 0 ? 'd' : 'm');
}

static void note_invitation(const struct cli *c, const json_t *invitation)
{
    static const char *const flags[] = {"reusable", "ephemeral", "consumer",
                                        "replace"};
    struct errmsg options = {0}, lifetime = {0};

    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        if (api_flag(invitation, flags[i]))
            err_append(&options, " --%s", flags[i]);
    suggest_lifetime(invitation, &lifetime);
    cli_note(c, "  %.10s, created %.10s%s", api_str(invitation, "id"),
             api_str(invitation, "created"), format_limits(invitation));
    cli_note(c, "    `firn cluster invite%s` creates a new one%s.",
             options.text, lifetime.text);
}

static void report_revoked(const struct cli *c, const char *name,
                           bool keeps_others, const json_t *response)
{
    const json_t *revoked = json_object_get(response, "revoked_invitations");
    uint64_t reusable = api_u64(response, "withdrawn_codes", 0);
    const json_t *one;
    size_t i;

    if (json_array_size(revoked) == 0)
        return;
    cli_note(c, "These %sinvitations were revoked, because %s %s them:",
             json_array_size(revoked) == reusable ? "reusable " : "", name,
             keeps_others ? "created" : "may know");
    json_array_foreach(revoked, i, one) note_invitation(c, one);
    if (reusable > 0 && !keeps_others)
        cli_note(c, "`firn cluster remove --keep-invitations` removes a node "
                    "without revoking them.");
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const char *name, struct errmsg *em)
{
    json_auto_t *cluster = NULL, *response = NULL;
    enum err e = api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);
    path_auto_t p = {0};
    const char *id = NULL;

    if (e == ERR_OK)
        e = cluster_find_member(json_object_get(cluster, "members"), name, &id,
                                em);
    if (e != ERR_OK)
        return e;
    path_start(&p, CLUSTER_PATH "/members/");
    path_segment(&p, id);
    path_query(&p, "keep_invitations",
               opts_has(o, "keep-invitations") ? "true" : NULL);
    e = opts_has(o, "drain")
            ? drain_and_remove(c, o, name, id, &p, &response, em)
            : drain_depart(c, o, cluster, id, &p, &response, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(response);
    else if (e == ERR_OK)
        report_removal(c, name, response);
    if (e == ERR_OK)
        report_revoked(c, name, opts_has(o, "keep-invitations"), response);
    return e;
}

static enum err cmd_cluster_remove(struct cli *c, const struct opts *o,
                                   struct errmsg *em)
{
    return cli_each(c, o, 0, "cluster remove", remove_one);
}

static void report_demotion(const struct cli *c, const char *name,
                            const json_t *response)
{
    const json_t *revoked = json_object_get(response, "revoked_invitations");
    const json_t *one;
    size_t i;

    cli_note(c, "%s is a consumer.", name);
    if (json_array_size(revoked) > 0)
        cli_note(c, "These invitations were revoked, because %s may know them:",
                 name);
    json_array_foreach(revoked, i, one) note_invitation(c, one);
}

static enum err demote_one(struct cli *c, const struct opts *o,
                           const char *name, struct errmsg *em)
{
    json_auto_t *cluster = NULL, *response = NULL;
    enum err e = api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);
    const char *id = NULL;

    if (e == ERR_OK)
        e = cluster_find_member(json_object_get(cluster, "members"), name, &id,
                                em);
    if (e == ERR_OK)
        e = drain_demote(c, o, cluster, id, &response, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(response);
    else if (e == ERR_OK)
        report_demotion(c, name, response);
    return e;
}

static enum err cmd_cluster_demote(struct cli *c, const struct opts *o,
                                   struct errmsg *em)
{
    return cli_each(c, o, 0, "cluster demote", demote_one);
}

/* ---- after the loss of a majority ---------------------------------------*/

/* Prints the full members that are offline. A restored node does not know which of them vote. */
static void print_lost(const json_t *cluster)
{
    const json_t *m;
    size_t i;

    json_array_foreach(json_object_get(cluster, "members"), i, m)
    {
        if (api_flag(m, "consumer") || !nodes_is_offline(m))
            continue;
        fputs("  ", stderr);
        term_put(stderr, api_str(m, "name"));
        fputs("  ", stderr);
        term_put(stderr, api_str(m, "id"));
        fputc('\n', stderr);
    }
}

static enum err confirm_recovery(const json_t *cluster, bool is_forced,
                                 struct errmsg *em)
{
    fputs(
        is_forced
            ? "The cluster will continue with the newest keys of a member that "
              "can lead the\nrecovery, even if another member has newer ones.\n"
            : "The cluster will continue with the newest keys that this node "
              "or a connected\nmember has. ",
        stderr);
    fputs("Changes that only these nodes have will be lost:\n", stderr);
    print_lost(cluster);
    fputs("  any consumer; hosts may return to earlier images and "
          "configurations\n",
          stderr);
    if (confirm_ask("Continue?"))
        return ERR_OK;
    err_set(em,
            "Nothing was changed. To recover without confirmation, use --yes.");
    return ERR_CANCELLED;
}

static void print_unresponsive(const struct cli *c, const json_t *report)
{
    const json_t *members = json_object_get(report, "unresponsive"), *item;
    size_t i;

    if (json_array_size(members) == 0)
        return;
    cli_note(c, "These voters or other full members did not respond:");
    json_array_foreach(members, i, item)
    {
        cli_note(c, "  %s  %s", api_str(item, "name"), api_str(item, "id"));
    }
    cli_note(c, "If they still run, stop writing to them. When they reconnect, "
                "they discard the");
    cli_note(c, "changes that only they have; `firn doctor` there names a file "
                "with those changes.");
}

static void print_losses(const struct cli *c, const json_t *report)
{
    const json_t *item;
    const json_t *discarded = json_object_get(report, "discarded");
    const json_t *lost = json_object_get(report, "lost");
    size_t i;

    cli_note(
        c, "%s",
        json_array_size(discarded) > 0
            ? "These nodes had later or different keys, which are discarded:"
            : "No connected node has reported later changes.");
    json_array_foreach(discarded, i, item)
    {
        cli_note(c, "  %s, at revision %" PRIu64, api_str(item, "name"),
                 api_u64(item, "revision", 0));
    }
    if (json_array_size(lost) > 0)
        cli_note(c, "The latest lost changes were to these keys. Repeat the "
                    "releases and writes:");
    json_array_foreach(lost, i, item)
    {
        const char *key = api_str(item, "key");

        cli_note(c, "  %s%s", key,
                 strstr(key, "firn/rollouts/") == key
                     ? " (a preload, or a change by `firn images rollout`)"
                     : "");
    }
    if (api_flag(report, "split")) {
        cli_note(c, "The cluster was split; the part with the highest revision "
                    "has kept its keys.");
        cli_note(c, "On the other members, `firn doctor` names a file with any "
                    "changes that they lost.");
    } else if (json_array_size(discarded) > 0) {
        cli_note(c, "This list can be incomplete. On each of those nodes, "
                    "`firn doctor` names a");
        cli_note(c, "file with its lost changes; on a consumer, it does so for "
                    "an hour.");
        cli_note(c, "Before any new release, repeat the last one from before "
                    "the restore.");
        cli_note(c, "Otherwise a rollback skips that version, and `firn images "
                    "keep` can delete it.");
        cli_note(c, "On a host that verifies signatures, `firn images show "
                    "NAME:CHANNEL` names it.");
        cli_note(c, "Until then, such hosts can appear as failed or pending, "
                    "and report refusals.");
    }
}

static void print_recovery(const struct cli *c, const json_t *report)
{
    const json_t *source = json_object_get(report, "source");

    cli_note(c, "Recovered the keys of %s, at revision %" PRIu64 ".",
             api_str(source, "name"), api_u64(source, "revision", 0));
    if (api_flag(report, "merged"))
        cli_note(c, "Another command has just started this recovery, and "
                    "prints its losses.");
    else
        print_losses(c, report);
    print_unresponsive(c, report);
}

static enum err cmd_cluster_recover(struct cli *c, const struct opts *o,
                                    struct errmsg *em)
{
    json_auto_t *cluster = NULL, *report = NULL;
    enum err e = api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);
    path_auto_t p = {0};

    path_start(&p, CLUSTER_PATH "/recover");
    path_query(&p, "force", opts_has(o, "force") ? "true" : NULL);
    path_query(&p, "report", "true");
    if (e == ERR_OK && !opts_has(o, "yes"))
        e = confirm_recovery(cluster, opts_has(o, "force"), em);
    if (e == ERR_OK)
        e = api_call(c, "POST", path_text(&p), NULL, &report, em);
    if (e == ERR_OK)
        print_recovery(c, report);
    return e;
}

/* ---- access -------------------------------------------------------------*/

static enum err set_access(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *first = opts_arg(o, 0);
    json_t *peers, *body;
    enum err e;

    if (strcmp(first, "members") == 0 || strcmp(first, "anyone") == 0) {
        peers = json_string(first);
    } else {
        peers = json_array();
        for (size_t i = 0; i < opts_args(o); i++)
            json_array_append_new(peers, json_string(opts_arg(o, i)));
    }
    body = json_pack("{s:o}", "peers", peers);
    e = api_call(c, "PUT", ACCESS_PATH, body, NULL, em);
    if (e == ERR_OK && json_is_array(peers))
        cli_note(c, "Only these nodes can read files and documents now. "
                    "Members that are not listed "
                    "no longer\nsync with this node.");
    json_decref(body);
    return e;
}

/* A terminal shows the names of nodes and shares. */
static enum err print_access(struct cli *c, const json_t *access,
                             struct errmsg *em)
{
    const json_t *peers = json_object_get(access, "peers"), *one;
    bool is_tty = term_is_tty(stdout);
    json_auto_t *names =
        is_tty && json_array_size(peers) > 0 ? peer_hint_names(c) : NULL;
    json_t *shares = NULL;
    table_auto_t t = {0};
    enum err e;
    size_t i;

    if (json_is_string(peers))
        puts(json_string_value(peers));
    else if (json_array_size(peers) == 0)
        cli_note(c, "Other nodes can read only what this node shares.");
    if (is_tty && strcmp(api_str(access, "peers"), "members") == 0 &&
        api_hint_lacks_cluster(c))
        cli_note(c, "This node is not in a cluster, so other nodes can read "
                    "only what it shares.");
    json_array_foreach(peers, i, one)
    {
        const char *name = api_str(names, json_string_value(one));

        printf("%s%s", json_string_value(one), *name != '\0' ? "  " : "");
        term_line(stdout, name);
    }
    if (is_tty) {
        e = shares_load(c, &shares, em);
        if (e == ERR_OK)
            e = shares_print_table(shares);
        json_decref(shares);
        return e;
    }
    table_init(&t, NULL, 3, false, stdout);
    json_array_foreach(json_object_get(access, "tickets"), i, one)
    {
        table_cell(&t, api_str(one, "kind"));
        table_cell(&t, api_str(one, "expires"));
        table_cell(&t, api_str(one, "id"));
    }
    return table_print(&t);
}

static enum err cmd_access(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *ticket = opts_value(o, "withdraw");
    json_auto_t *access = NULL;
    enum err e;

    if (ticket != NULL)
        return shares_revoke(c, ticket, em);
    if (opts_args(o) > 0)
        return set_access(c, o, em);
    e = api_call(c, "GET", ACCESS_PATH, NULL, &access, em);
    if (e == ERR_OK && c->json)
        e = cli_print_json(access);
    else if (e == ERR_OK)
        e = print_access(c, access, em);
    return e;
}

/* ---- options and help ---- */

/* `cluster invite` takes all but the first. */
static const struct opt code_options[] = {
    {"if-needed", 0, NULL, OPT_NOTHING,
     "only invite if the cluster exists already"},
    {"reusable", 'r', NULL, OPT_NOTHING,
     "admit any number of nodes, through any member"},
    {"ephemeral", 0, NULL, OPT_NOTHING,
     "admit nodes that expire when they stay offline"},
    {"consumer", 0, NULL, OPT_NOTHING,
     "admit nodes that cannot change the cluster"},
    {"replace", 0, NULL, OPT_NOTHING,
     "replace offline consumers of the same name"},
    {"expires", 0, "TIME", OPT_NOTHING,
     "lifetime of the invitation (default 1h)"},
    {"address", 0, "HOST[:PORT]", OPT_NOTHING,
     "address to store, as an IP address; up to three"},
    {0},
};

static const struct opt join_options[] = {
    {"address", 0, "HOST[:PORT]", OPT_NOTHING,
     "use this address instead of the invitation's"},
    {"code-file", 0, "FILE", OPT_FILES, "read the invitation from FILE"},
    {"new-identity", 0, NULL, OPT_NOTHING,
     "first give a cloned machine its own node key"},
    {0},
};

static const struct opt prepare_options[] = {
    {"name", 0, "NAME", OPT_NOTHING, "name of the cluster (default firn)"},
    {"address", 0, "HOST[:PORT]", OPT_NOTHING,
     "address or host name of members; up to three"},
    {"expires", 0, "TIME", OPT_NOTHING,
     "lifetime of the invitations (default 365d)"},
    {"ephemeral", 0, NULL, OPT_NOTHING,
     "also write an invitation for ephemeral members"},
    {"consumer", 0, NULL, OPT_NOTHING,
     "also write an invitation for consumers"},
    {"replace", 0, NULL, OPT_NOTHING,
     "replace offline consumers of the same name"},
    {0},
};

static const struct opt remove_options[] = {
    {"drain", 0, NULL, OPT_NOTHING,
     "drain first, and fail rather than lose content"},
    {"keep-invitations", 0, NULL, OPT_NOTHING,
     "do not revoke the reusable invitations"},
    {"yes", 'y', NULL, OPT_NOTHING,
     "accept a loss of content or of the majority"},
    {0},
};

static const struct opt label_options[] = {
    {"reset", 0, NULL, OPT_NOTHING, "first return to the setting node.labels"},
    {0},
};

static const struct opt confirm_options[] = {
    {"yes", 'y', NULL, OPT_NOTHING,
     "accept a loss of content or of the majority"},
    {0},
};

static const struct opt recover_options[] = {
    {"yes", 'y', NULL, OPT_NOTHING, "do not ask for confirmation"},
    {"force", 0, NULL, OPT_NOTHING, "discard newer keys that cannot be used"},
    {0},
};

static const struct opt leave_options[] = {
    {"stay-closed", 0, NULL, OPT_NOTHING,
     "replace the access rule \"anyone\" with \"members\""},
    {"yes", 'y', NULL, OPT_NOTHING,
     "accept a loss of content or of the majority"},
    {0},
};

static const struct opt access_options[] = {
    {"withdraw", 0, "ID", OPT_NOTHING,
     "revoke the share of this file or document"},
    {0},
};

static const struct cmd cluster_subcommands[] = {
    {.name = "cluster new",
     .synopsis = "[NAME]",
     .summary = "create a cluster",
     .help =
         "Create a cluster with this node as its first member, and print the\n"
         "command that another node runs to join. The content of the shared\n"
         "documents is carried over into the new cluster.\n"
         "\n"
         "With the setting cluster.secret, the command gives that cluster a\n"
         "member list, and keeps its content. Run it on one node, and let all\n"
         "others join. Remove the setting only afterwards.",
     .options = code_options,
     .max_args = 1,
     .exec = cmd_cluster_new},
    {.name = "cluster join",
     .synopsis = "[CODE]",
     .summary = "join a cluster with an invitation",
     .help =
         "Join a cluster. CODE is the invitation that `firn cluster new` or\n"
         "`firn cluster invite` printed on a member. If this node is already\n"
         "a member, it reconnects to the addresses in the invitation. If\n"
         "--address has no PORT, the port in the invitation is used.\n"
         "\n"
         "The files of this node are added to the cluster, but replace none.\n"
         "If the cluster has a name, this node keeps its version as a blob.\n"
         "\n"
         "Other users of this machine can see command arguments. To keep the\n"
         "invitation private, give \"-\" as CODE; the invitation is then read\n"
         "from standard input.\n"
         "\n"
         "With --new-identity, the node first restarts with a new key. It "
         "keeps\n"
         "its data, and the machine from which it was cloned keeps the old id.",
     .options = join_options,
     .max_args = 1,
     .exec = cmd_cluster_join},
    {.name = "cluster invite",
     .synopsis = "",
     .summary = "create an invitation for another node",
     .help =
         "Create an invitation and print the command that another node runs\n"
         "to join. Unless --reusable is given, the invitation admits one node\n"
         "and works only while this node is running.\n"
         "\n"
         "With --ephemeral, the cluster removes each admitted node once that\n"
         "node has been offline for cluster.expire_after. Ephemeral members\n"
         "neither vote, invite, admit nor remove other nodes.\n"
         "\n"
         "With --consumer, each admitted node downloads, caches and serves\n"
         "files and follows configurations, but cannot publish or change\n"
         "anything in the cluster. Use both options for workers.\n"
         "\n"
         "With --consumer --replace, a reinstalled host takes the place and\n"
         "labels of the offline consumer that has its name. A running node or\n"
         "a full member is never replaced.\n"
         "\n"
         "A host name in --address is resolved once, and the invitation "
         "stores\n"
         "its IP address. Only `firn cluster prepare` stores the name itself.",
     .options = code_options + 1,
     .exec = cmd_cluster_invite},
    {.name = "cluster prepare",
     .synopsis = "FOLDER",
     .summary = "write the secrets for a cluster that starts from settings",
     .help =
         "Write the files \"founder\" and \"invitation\" to FOLDER. No node "
         "has\n"
         "to be running. The node that has the founder secret in\n"
         "cluster.founder_file creates the cluster when it is started with\n"
         "cluster.bootstrap=true. Any number of nodes then join with the\n"
         "invitation in cluster.join_file. The nodes resolve host names each\n"
         "time that they try to join.\n"
         "\n"
         "See also docs/clusters.md.",
     .options = prepare_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_FILES,
     .is_local = true,
     .exec = cmd_cluster_prepare},
    {.name = "cluster ls",
     .synopsis = "",
     .summary = "list the nodes of the cluster",
     .help =
         "List the members of the cluster with their state, role, time of\n"
         "admission and id. In a pipe, the role is omitted, and the state is\n"
         "\"connected\" for a member with a direct link to this node.",
     .exec = cmd_cluster_ls},
    {.name = "cluster drain",
     .synopsis = "NAME",
     .summary = "move the images of a node to other nodes",
     .help =
         "Prepare a node for its removal. The node takes no more replicas, "
         "and\n"
         "other nodes copy everything of which it has the last copy: images,\n"
         "revisions of configurations, files, folders, tags, pins and values "
         "of\n"
         "documents. They also copy the images that would have too few\n"
         "replicas. The command waits until that is done. It fails and names\n"
         "the items if they cannot be copied, or after two minutes without\n"
         "progress. It also fails if the result cannot be confirmed, as for "
         "an\n"
         "offline node.\n"
         "\n"
         "Run the command on any member. The drain continues without it, also\n"
         "across restarts, until the node is removed or --undo is given.",
     .options = drain_options,
     .min_args = 1,
     .max_args = 1,
     .exec = cmd_cluster_drain},
    {.name = "cluster remove",
     .synopsis = "NAME...",
     .summary = "remove nodes from the cluster",
     .help =
         "Remove nodes from the cluster, by name or id. The other members\n"
         "reject a removed node immediately, and that node needs a new\n"
         "invitation to rejoin. All reusable invitations are revoked, because\n"
         "the node may know them. If its machine was destroyed, keep them\n"
         "with --keep-invitations. The invitations that the removed node\n"
         "created end in either case.\n"
         "\n"
         "If the cluster would lose content, the command names it and fails;\n"
         "a terminal asks instead. With --drain, the command first copies "
         "that\n"
         "content, and removes the node only if the cluster confirms that\n"
         "nothing is lost. The command also fails or asks if the voters would\n"
         "lose their majority. For a lost or stolen node, give --yes.",
     .options = remove_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_cluster_remove},
    {.name = "cluster label",
     .synopsis = "NAME [KEY=VALUE|KEY-]...",
     .summary = "change the labels of a member",
     .help =
         "Set labels of the member NAME, or remove them with KEY-. The member\n"
         "applies the change without a restart. Labels select the targets of\n"
         "rollouts, replicas and shared settings; `firn nodes` shows them.\n"
         "\n"
         "A changed label takes precedence over the setting node.labels of "
         "the\n"
         "member, until --reset.",
     .options = label_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .complete = OPT_NODES,
     .exec = cmd_cluster_label},
    {.name = "cluster demote",
     .synopsis = "NAME...",
     .summary = "turn members into consumers",
     .help =
         "Turn members into consumers, by name or id. A consumer downloads,\n"
         "caches and serves files and follows configurations, but cannot\n"
         "change the cluster. The invitations that the node created or used\n"
         "are revoked, and so are the reusable invitations that admit more\n"
         "than consumers, because the node may know them. To undo a demotion,\n"
         "remove the node and invite it again.\n"
         "\n"
         "A consumer holds no replicas. The other members copy the images "
         "that\n"
         "only the node has, so keep it running. If it has the last copy of a\n"
         "file, run `firn cluster drain` first, or give --yes.",
     .options = confirm_options,
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_cluster_demote},
    {.name = "cluster codes",
     .synopsis = "",
     .summary = "list valid invitations",
     .help = "List the invitations that are still valid.",
     .exec = cmd_cluster_codes},
    {.name = "cluster withdraw",
     .synopsis = "ID...",
     .summary = "revoke invitations",
     .help = "Revoke invitations. `firn cluster codes` lists their ids.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .exec = cmd_cluster_withdraw},
    {.name = "cluster recover",
     .synopsis = "",
     .summary = "recover after a restore, or the loss of most nodes",
     .help =
         "Make the keys of `firn kv` writable again after a majority of the\n"
         "voters (the members that vote on each write) is permanently lost.\n"
         "The cluster continues from the newest keys that this node or a\n"
         "connected member has, so changes that only the lost nodes had are\n"
         "lost too. The other remaining nodes follow when they reconnect.\n"
         "\n"
         "Also run this command after you have restored members from backups\n"
         "or snapshots. It prints what was lost, and ends the wait of hosts\n"
         "that are ahead of the members. It refuses if nothing needs it.\n"
         "\n"
         "One member suffices; commands on several connected members share\n"
         "one recovery. Never run it for a temporary outage: both parts of\n"
         "the cluster would accept writes, and one part would lose its\n"
         "changes later. `firn doctor` then names a file that has them.",
     .options = recover_options,
     .exec = cmd_cluster_recover},
    {.name = "cluster leave",
     .synopsis = "",
     .summary = "leave the cluster",
     .help =
         "Leave the cluster. This node keeps its files, documents, shares and\n"
         "access rule; see `firn help access`. If the remaining members would\n"
         "lose content, the command names it and fails; a terminal asks\n"
         "instead. Copy the content with `firn cluster drain`, or give --yes.\n"
         "\n"
         "A node with an invitation in /etc/firn/join or in its settings "
         "tries\n"
         "to join again at its next start. The command names what to remove.",
     .options = leave_options,
     .exec = cmd_cluster_leave},
    {0},
};

const struct cmd cluster_commands[] = {
    {.name = "cluster",
     .synopsis = "COMMAND",
     .summary = "create or join a cluster, and manage its nodes",
     .help =
         "The nodes of a cluster trust each other, share documents and find\n"
         "each other's files. Non-members can see neither the files nor the\n"
         "documents. On the first node, run:\n"
         "  firn cluster new\n"
         "Then run the command that it prints on the next node.\n"
         "\n"
         "See also docs/clusters.md.",
     .min_args = 1,
     .max_args = CMD_MANY,
     .group = cluster_subcommands},
    {.name = "access",
     .synopsis = "[members | anyone | ID...]",
     .summary = "show or set which nodes may read, and revoke shares",
     .help =
         "Without arguments, show which nodes may read the files and\n"
         "documents of this node, and list the shares. An argument changes\n"
         "the access rule immediately: \"members\" admits the members of the\n"
         "cluster, \"anyone\" admits anyone who knows a hash, and a list of "
         "ids\n"
         "admits those nodes. The default is \"members\", which admits no "
         "node\n"
         "while this node is not in a cluster. Any other node needs a share.\n"
         "\n"
         "See also docs/access.md.",
     .options = access_options,
     .max_args = CMD_MANY,
     .exec = cmd_access},
    {0},
};
