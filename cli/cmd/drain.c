/* firn cluster drain, and the check for images and configurations that a leaving member would take
 * with it. */
#include "cli/cmd/drain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/util/human.h"
#include "cli/util/table.h"

#define CLUSTER_PATH "/api/v1/cluster"
#define POLL_MS 500
/* A drain counts as blocked only after this many polls in a row, because the nodes learn of each
 * other's replicas and free space with a delay. */
#define BLOCKED_POLLS 5
/* The longest wait for the replicas of configurations. */
#define CONFIG_POLLS 120
#define UNCOPIED_CONFIGS "No other member has copied these configurations:"

static enum err call_drain(struct cli *c, const char *method, const char *id,
                           json_t **out, struct errmsg *em)
{
    struct thing t = {.method = method,
                      .prefix = CLUSTER_PATH "/members/",
                      .name = id,
                      .suffix = "/drain"};
    enum err e = thing_call(c, &t, NULL, out, em);

    if (strcmp(c->problem, "route_not_found") == 0)
        err_set(em, "The node runs an older release, which cannot drain "
                    "members.\nUpgrade all members first.");
    return e;
}

static bool has_state(const json_t *v, const char *state)
{
    return strcmp(api_str(v, "state"), state) == 0;
}

/* Print "  NAME:VERSION (SIZE): REMARK". `remark` may be "". */
static void print_image(FILE *f, const json_t *item, const char *remark)
{
    char size[HUMAN_SIZE], line[512];

    human_size(api_u64(item, "size", 0), size);
    snprintf(line, sizeof line, "  %s:%s (%s)%s%s", api_str(item, "name"),
             api_str(item, "version"), size, *remark != '\0' ? ": " : "",
             remark);
    term_line(f, line);
}

static void print_omitted(FILE *f, uint64_t all, size_t listed)
{
    if (all > listed)
        fprintf(f, "  and %" PRIu64 " more\n", all - listed);
}

static bool is_stale(const json_t *drain)
{
    return json_is_true(json_object_get(drain, "stale"));
}

/* This line is not a note: --quiet and --json must not hide it. */
static void warn_if_stale(const json_t *drain)
{
    if (is_stale(drain))
        fputs("Warning: this node has no leader or has not caught up with the "
              "other members, so it may not know all images and "
              "configurations.\n",
              stderr);
}

/* ---- configurations -----------------------------------------------------*/

static bool is_only_holder(const json_t *configuration, const char *id)
{
    const json_t *holder;
    bool holds = false;
    size_t i;

    json_array_foreach(json_object_get(configuration, "holders"), i, holder)
    {
        if (strcmp(api_str(holder, "node"), id) == 0)
            holds = true;
        else if (json_is_true(json_object_get(holder, "online")))
            return false;
    }
    return holds;
}

/* Count the configurations whose current revision no other online member has, and print their
 * names below `heading`, unless that is NULL. An older node has none. */
static enum err check_configs(struct cli *c, const char *id,
                              const char *heading, size_t *count,
                              struct errmsg *em)
{
    const json_t *item;
    json_t *list = NULL;
    size_t i;
    enum err e =
        api_call(c, "GET", "/api/v1/configs?allow_stale=true", NULL, &list, em);

    *count = 0;
    if (e != ERR_OK)
        return strcmp(c->problem, "route_not_found") == 0 ? ERR_OK : e;
    json_array_foreach(json_object_get(list, "items"), i, item)
    {
        if (!is_only_holder(item, id))
            continue;
        if ((*count)++ == 0 && heading != NULL)
            term_line(stderr, heading);
        if (heading != NULL) {
            fputs("  ", stderr);
            term_line(stderr, api_str(item, "name"));
        }
    }
    json_decref(list);
    return ERR_OK;
}

/* Like check_configs(), but a failure is only a warning. */
static bool has_last_configs(struct cli *c, const char *id, const char *heading)
{
    size_t count;

    if (check_configs(c, id, heading, &count, NULL) != ERR_OK)
        fputs("Warning: could not check whether the cluster loses "
              "configurations.\n",
              stderr);
    return count > 0;
}

static enum err fail_for_configs(const char *name, struct errmsg *em)
{
    err_set(em,
            "The drain of %.64s has not finished.\nIt resumes by itself when "
            "you start or add a node, or free space. A majority of the voters "
            "must be online.",
            name);
    return ERR_CONFLICT;
}

/* In version 0.3.0, the state of a drain covers only images. */
static enum err wait_for_configs(struct cli *c, const char *name,
                                 const char *id, struct errmsg *em)
{
    size_t count;
    enum err e;

    for (unsigned i = 0; i < CONFIG_POLLS && !interrupt_seen(); i++) {
        e = check_configs(c, id, NULL, &count, em);
        if (e != ERR_OK || count == 0)
            return e;
        if (i == 0)
            cli_note(c,
                     "Draining %s: waiting for the replicas of configurations.",
                     name);
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
    }
    if (interrupt_seen())
        return ERR_CANCELLED;
    e = check_configs(c, id, UNCOPIED_CONFIGS, &count, em);
    return e != ERR_OK || count == 0 ? e : fail_for_configs(name, em);
}

/* ---- before a removal ---------------------------------------------------*/

/* Returns NULL for the only member, because no cluster remains that could lose an image. */
static const json_t *find_leaver(const json_t *cluster, const char *id)
{
    const json_t *members = json_object_get(cluster, "members"), *m;
    size_t i;

    if (json_array_size(members) < 2)
        return NULL;
    json_array_foreach(members, i, m)
    {
        if (id != NULL ? strcmp(api_str(m, "id"), id) == 0
                       : json_is_true(json_object_get(m, "self")))
            return m;
    }
    return NULL;
}

/* These lines are not notes: --quiet and --json must not hide them. */
static void print_loss(const json_t *drain, const char *name)
{
    const json_t *item;
    size_t i, listed = 0;

    fprintf(stderr,
            "Warning: without %s, the cluster has no replica of these "
            "images:\n",
            name);
    json_array_foreach(json_object_get(drain, "items"), i, item)
    {
        if (api_u64(item, "online_elsewhere", 0) > 0)
            continue;
        print_image(stderr, item,
                    api_u64(item, "elsewhere", 0) > 0
                        ? "its other replicas are on offline nodes"
                        : "");
        listed++;
    }
    print_omitted(stderr, api_u64(drain, "at_risk", 0), listed);
    fprintf(stderr,
            "While %s is an online member, `firn cluster drain %s` copies "
            "them to other nodes.\n",
            name, name);
}

static void warn_unchecked(const struct cli *c)
{
    fprintf(stderr,
            "Warning: could not check whether the cluster loses images%s.\n",
            strcmp(c->problem, "route_not_found") == 0
                ? ", because the node runs an older release"
                : "");
}

static void name_member(const json_t *member, char *out, size_t size)
{
    term_clean(api_str(member, *api_str(member, "name") ? "name" : "id"), out,
               size);
}

static bool is_interactive(const struct opts *o)
{
    return !opts_has(o, "yes") && term_is_tty(stdin) && term_is_tty(stderr);
}

/* Returns the question to ask after the warnings, or NULL if the cluster loses nothing. */
static const char *warn_about_loss(struct cli *c, const char *id,
                                   const char *name)
{
    json_t *drain = NULL;
    char heading[160];
    const char *question;
    bool loses_images;

    if (call_drain(c, "GET", id, &drain, NULL) != ERR_OK)
        warn_unchecked(c);
    loses_images = api_u64(drain, "at_risk", 0) > 0;
    if (loses_images)
        print_loss(drain, name);
    warn_if_stale(drain);
    question = is_stale(drain) ? "Continue anyway?" : NULL;
    json_decref(drain);
    snprintf(heading, sizeof heading,
             "Warning: without %s, no online member has these configurations:",
             name);
    if (has_last_configs(c, id, heading))
        question = "Continue without these configurations?";
    return loses_images ? "Continue without these images?" : question;
}

enum err drain_confirm_loss(struct cli *c, const struct opts *o, const char *id,
                            struct errmsg *em)
{
    json_t *cluster = NULL;
    const json_t *member = NULL;
    const char *question = NULL;
    char name[80];
    enum err e = ERR_OK;

    if (api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, NULL) == ERR_OK &&
        has_state(cluster, "member"))
        member = find_leaver(cluster, id);
    name_member(member, name, sizeof name);
    if (member != NULL)
        question = warn_about_loss(c, api_str(member, "id"), name);
    if (question != NULL && is_interactive(o) && !cluster_confirm(question)) {
        err_set(em, "%s is still a member of the cluster.", name);
        e = ERR_CANCELLED;
    }
    json_decref(cluster);
    return e;
}

/* ---- before a demotion --------------------------------------------------*/

#define VOTERS_MIN 3 /* with fewer possible voters, a cluster has one */

static bool may_vote(const json_t *member)
{
    return !json_is_true(json_object_get(member, "consumer")) &&
           strcmp(api_str(member, "role"), "ephemeral") != 0;
}

/* Returns true after a warning. */
static bool warn_about_voters(const json_t *cluster, const json_t *member,
                              const char *name)
{
    const json_t *m;
    size_t i, count = 0;

    json_array_foreach(json_object_get(cluster, "members"), i, m) count +=
        may_vote(m);
    if (!may_vote(member) || count > VOTERS_MIN)
        return false;
    fprintf(stderr,
            "Warning: with %s as a consumer, the cluster has only one voter. "
            "While that\nvoter is offline, no key, channel, configuration or "
            "shared setting can be changed.\n",
            name);
    return true;
}

/* A consumer still serves its files, so the members copy them after the demotion. */
static void note_copying(struct cli *c, const char *id, const char *name)
{
    json_t *drain = NULL;

    if (call_drain(c, "GET", id, &drain, NULL) != ERR_OK)
        warn_unchecked(c);
    if (api_u64(drain, "at_risk", 0) > 0 || has_last_configs(c, id, NULL))
        cli_note(c,
                 "Some images or configurations are only on %s. Keep it "
                 "running until the other members have copied them.",
                 name);
    json_decref(drain);
}

enum err drain_confirm_demotion(struct cli *c, const struct opts *o,
                                const json_t *cluster, const char *id,
                                struct errmsg *em)
{
    const json_t *member = find_leaver(cluster, id);
    bool has_warned;
    char name[80];

    /* The node refuses to demote itself, and a consumer stays as it is. */
    if (member == NULL || json_is_true(json_object_get(member, "self")) ||
        json_is_true(json_object_get(member, "consumer")))
        return ERR_OK;
    name_member(member, name, sizeof name);
    has_warned = warn_about_voters(cluster, member, name);
    if (!has_state(member, "offline")) {
        note_copying(c, id, name);
    } else {
        fprintf(stderr,
                "Warning: %s is offline. Its changes that have not reached "
                "another member will stay on that node.\n",
                name);
        (void)warn_about_loss(c, id, name);
        has_warned = true;
    }
    if (!has_warned || !is_interactive(o) || cluster_confirm("Continue?"))
        return ERR_OK;
    err_set(em, "%s was not demoted.", name);
    return ERR_CANCELLED;
}

/* ---- the command --------------------------------------------------------*/

static void print_remaining(FILE *f, const json_t *drain)
{
    const json_t *items = json_object_get(drain, "items"), *item;
    size_t i;

    json_array_foreach(items, i, item)
        print_image(f, item, api_str(item, "reason"));
    print_omitted(f, api_u64(drain, "remaining", 0), json_array_size(items));
}

/* The list omits the names that the caller may not read. */
static void print_configs(FILE *f, const json_t *drain)
{
    const json_t *names = json_object_get(drain, "configurations"), *name;
    uint64_t count = api_u64(drain, "configurations_at_risk", 0);
    size_t i;

    if (count > 0)
        term_line(f, UNCOPIED_CONFIGS);
    json_array_foreach(names, i, name)
    {
        fputs("  ", f);
        term_line(f, json_is_string(name) ? json_string_value(name) : "");
    }
    print_omitted(f, count, json_array_size(names));
}

static void describe_remaining(const json_t *drain, char *out, size_t size)
{
    uint64_t remaining = api_u64(drain, "remaining", 0);
    uint64_t configs = api_u64(drain, "configurations_at_risk", 0);
    char bytes[HUMAN_SIZE], more[48] = "";

    human_size(api_u64(drain, "remaining_bytes", 0), bytes);
    if (configs > 0)
        snprintf(more, sizeof more, " and %" PRIu64 " configuration%s", configs,
                 configs == 1 ? "" : "s");
    snprintf(out, size, "%" PRIu64 " image%s (%s)%s", remaining,
             remaining == 1 ? "" : "s", bytes, more);
}

static enum err show_status(struct cli *c, const char *name,
                            const json_t *drain)
{
    char remaining[128];

    warn_if_stale(drain);
    if (c->json)
        return cli_print_json(drain);
    describe_remaining(drain, remaining, sizeof remaining);
    term_put(stdout, name);
    if (has_state(drain, "done"))
        puts(" is drained.");
    else if (has_state(drain, "none"))
        printf(" is not draining. A drain would copy %s.\n", remaining);
    else
        printf(" is draining, with %s left to copy.\n", remaining);
    print_remaining(stdout, drain);
    print_configs(stdout, drain);
    return ERR_OK;
}

static bool has_only_configs_left(const json_t *drain)
{
    return (has_state(drain, "copying") || has_state(drain, "blocked")) &&
           api_u64(drain, "remaining", 0) == 0;
}

/* Poll until the drain is done, blocked or undone, or configurations have delayed it too long.
 * `*drain` is the latest response. */
static enum err wait_for_drain(struct cli *c, const char *name, const char *id,
                               json_t **drain, struct errmsg *em)
{
    char shown[128] = "", remaining[128];
    unsigned blocked = 0, config_polls = 0;
    enum err e = ERR_OK;

    while (e == ERR_OK && blocked < BLOCKED_POLLS &&
           config_polls < CONFIG_POLLS &&
           (has_state(*drain, "copying") || has_state(*drain, "blocked"))) {
        describe_remaining(*drain, remaining, sizeof remaining);
        if (strcmp(remaining, shown) != 0)
            cli_note(c, "Draining %s: %s left to copy.", name, remaining);
        memcpy(shown, remaining, sizeof shown);
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
        json_decref(*drain);
        *drain = NULL;
        e = interrupt_seen() ? ERR_CANCELLED
                             : call_drain(c, "GET", id, drain, em);
        blocked = has_state(*drain, "blocked") ? blocked + 1 : 0;
        config_polls += has_only_configs_left(*drain);
    }
    if (e == ERR_CANCELLED)
        err_set(em, "Stopped waiting, but the drain continues. To end it, add "
                    "--undo.");
    return e;
}

static enum err report_end(struct cli *c, const char *name, const json_t *drain,
                           struct errmsg *em)
{
    enum err e = c->json ? cli_print_json(drain) : ERR_OK;

    warn_if_stale(drain);
    if (has_state(drain, "done")) {
        cli_note(c,
                 "%s is drained, and can be removed without losing an image.",
                 name);
        return e;
    }
    if (has_state(drain, "none")) {
        err_set(em, "The drain of %.64s was undone.", name);
        return ERR_CANCELLED;
    }
    print_configs(stderr, drain);
    if (has_only_configs_left(drain))
        return fail_for_configs(name, em);
    fputs("These images cannot be copied:\n", stderr);
    print_remaining(stderr, drain);
    err_set(em,
            "The drain of %.64s cannot finish.\nIt resumes by itself when you "
            "start or add a node, free space, or change the policy with `firn "
            "images copies`. To end it, add --undo.",
            name);
    return ERR_CONFLICT;
}

static enum err drain_member(struct cli *c, const struct opts *o,
                             const char *name, const char *id,
                             struct errmsg *em)
{
    const char *method = opts_has(o, "undo")     ? "DELETE"
                         : opts_has(o, "status") ? "GET"
                                                 : "PUT";
    json_t *drain = NULL;
    enum err e = call_drain(c, method, id, &drain, em);

    if (e == ERR_OK && opts_has(o, "undo")) {
        cli_note(c, "%s takes replicas again.", name);
    } else if (e == ERR_OK &&
               (opts_has(o, "status") || opts_has(o, "no-wait"))) {
        e = show_status(c, name, drain);
    } else if (e == ERR_OK) {
        e = wait_for_drain(c, name, id, &drain, em);
        if (e == ERR_OK && has_state(drain, "done"))
            e = wait_for_configs(c, name, id, em);
        if (e == ERR_OK)
            e = report_end(c, name, drain, em);
    }
    json_decref(drain);
    return e;
}

/* A cluster with a secret has no member list, so its nodes are looked up among the peers. */
static enum err list_members(struct cli *c, json_t **out, struct errmsg *em)
{
    json_t *cluster = NULL, *nodes = NULL;
    enum err e = api_call(c, "GET", CLUSTER_PATH, NULL, &cluster, em);

    if (e == ERR_OK && has_state(cluster, "secret")) {
        e = api_call(c, "GET", "/api/v1/nodes", NULL, &nodes, em);
        *out = json_incref(json_object_get(nodes, "items"));
    } else if (e == ERR_OK && has_state(cluster, "member")) {
        *out = json_incref(json_object_get(cluster, "members"));
    } else if (e == ERR_OK) {
        err_set(em, "This node is not in a cluster, so no other node can take "
                    "its images.");
        e = ERR_NOT_FOUND;
    }
    json_decref(nodes);
    json_decref(cluster);
    return e;
}

enum err cmd_cluster_drain(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *name = opts_arg(o, 0), *id = NULL;
    json_t *members = NULL;
    enum err e;

    if (opts_has(o, "undo") + opts_has(o, "status") + opts_has(o, "no-wait") >
        1) {
        err_set(em, "Give only one of --undo, --status and --no-wait.");
        return ERR_INVALID;
    }
    e = list_members(c, &members, em);
    if (e == ERR_OK)
        e = cluster_find_member(members, name, &id, em);
    if (e == ERR_OK)
        e = drain_member(c, o, name, id, em);
    json_decref(members);
    return e;
}

/* ---- options ---- */

const struct opt drain_options[] = {
    {"no-wait", 0, NULL, OPT_NOTHING,
     "start the drain, but do not wait for it"},
    {"status", 0, NULL, OPT_NOTHING, "only show what depends on the node"},
    {"undo", 0, NULL, OPT_NOTHING, "let the node take replicas again"},
    {0},
};
