/* firn cluster drain, and the loss report of a member that leaves. */
#include "cli/cmd/drain.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/shell.h"
#include "cli/client/watch.h"
#include "cli/util/confirm.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

#define CLUSTER_PATH "/api/v1/cluster"
#define PROGRESS_WAIT "5" /* seconds between two lines of progress */
#define STALLED_MS 120000 /* the longest wait without progress */
#define UNCOPIED_CONFIGS "No other member has copied these configurations:"

static enum err call_drain(struct cli *c, const char *method, const char *id,
                           json_t **out, struct errmsg *em)
{
    struct thing t = {.method = method,
                      .prefix = CLUSTER_PATH "/members/",
                      .name = id,
                      .suffix = "/drain"};

    return thing_call(c, &t, NULL, out, em);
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

/* This line is not a note: --quiet and --json must not hide it. */
static void warn_if_stale(const json_t *drain)
{
    if (api_flag(drain, "stale"))
        fputs("Warning: this node has no leader or has not caught up with the "
              "other members, so it may not know all images and "
              "configurations.\n",
              stderr);
}

/* Count the configurations whose current revision is at risk, and print them below
 * `heading`. The list omits the names that the caller may not read. */
static uint64_t print_configs(FILE *f, const json_t *drain, const char *heading)
{
    const json_t *names = json_object_get(drain, "configurations"), *name;
    uint64_t count = api_u64(drain, "configurations_at_risk", 0);
    size_t i;

    if (count == 0)
        return count;
    term_line(f, heading);
    json_array_foreach(names, i, name)
    {
        fputs("  ", f);
        term_line(f, json_is_string(name) ? json_string_value(name) : "");
    }
    print_omitted(f, count, json_array_size(names));
    return count;
}

static bool has_field(const json_t *v, const char *name, const char *value)
{
    return strcmp(api_str(v, name), value) == 0;
}

/* The fields `items` and `configurations` repeat some of the losses. */
static bool is_listed_elsewhere(const json_t *drain, const json_t *loss)
{
    const json_t *v;
    char ref[256];
    size_t i;

    json_array_foreach(json_object_get(drain, "items"), i, v)
    {
        snprintf(ref, sizeof ref, "%s:%s", api_str(v, "name"),
                 api_str(v, "version"));
        if ((has_field(loss, "kind", "image") ||
             has_field(loss, "kind", "base")) &&
            has_field(loss, "name", ref) && !has_state(loss, "damaged"))
            return true;
    }
    json_array_foreach(
        json_object_get(drain, "configurations"), i,
        v) if (has_field(loss, "kind", "configuration") &&
               json_equal(json_object_get(loss, "name"), v)) return true;
    return false;
}

/* Print "  KIND NAME (SIZE): REASON". */
static void print_other_loss(FILE *f, const json_t *loss, bool with_reason)
{
    uint64_t count = api_u64(loss, "count", 1);
    char size[HUMAN_SIZE], parts[48] = "", line[600];

    human_size(api_u64(loss, "size", 0), size);
    if (has_field(loss, "kind", "document") ||
        has_field(loss, "kind", "configuration"))
        snprintf(parts, sizeof parts, "%" PRIu64 " %s%s, ", count,
                 has_field(loss, "kind", "document") ? "value"
                                                     : "earlier revision",
                 count == 1 ? "" : "s");
    with_reason = with_reason && !has_state(loss, "copying");
    snprintf(line, sizeof line, "  %s %s (%s%s)%s%s", api_str(loss, "kind"),
             api_str(loss, "name"), parts, size, with_reason ? ": " : "",
             with_reason ? api_str(loss, "reason") : "");
    term_line(f, line);
}

/* Count the losses that those fields omit. Unless `f` is NULL, print them below `heading`. */
static uint64_t print_other_losses(FILE *f, const json_t *drain,
                                   const char *heading, bool with_reasons)
{
    const json_t *losses = json_object_get(drain, "losses"), *loss;
    uint64_t all = api_u64(drain, "loss_count", 0), count = 0;
    size_t i;

    json_array_foreach(losses, i, loss)
    {
        if (is_listed_elsewhere(drain, loss))
            continue;
        if (count++ == 0 && f != NULL)
            term_line(f, heading);
        if (f != NULL)
            print_other_loss(f, loss,
                             with_reasons || has_state(loss, "damaged"));
    }
    if (f != NULL && count > 0)
        print_omitted(f, all, json_array_size(losses));
    return count +
           (all > json_array_size(losses) ? all - json_array_size(losses) : 0);
}

/* This line is not a note either. */
static void warn_if_uninspected(const json_t *drain, const char *name)
{
    const char *cause =
        has_field(drain, "inventory", "offline") ? "is offline"
        : has_field(drain, "inventory", "unsupported")
            ? "cannot list its content"
        : has_field(drain, "inventory", "pending") ? "has not responded in time"
        : has_field(drain, "inventory", "consumer") ? "is a consumer"
                                                    : NULL;
    char line[240];

    snprintf(
        line, sizeof line,
        "Warning: %.64s %s, so its files, tags and documents were not checked.",
        name, cause != NULL ? cause : "");
    if (cause != NULL)
        term_line(stderr, line);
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

/* ---- before a removal ---------------------------------------------------*/

static bool was_refused(const struct cli *c)
{
    return strcmp(c->problem, "cluster_not_drained") == 0;
}

static bool has_timed_out(const struct cli *c)
{
    return strcmp(c->problem, "wait_timeout") == 0;
}

/* Returns NULL for the only member, because no cluster remains that could lose an image. */
static const json_t *find_leaver(const json_t *cluster, const char *id)
{
    const json_t *members = json_object_get(cluster, "members"), *m;
    size_t i;

    if (!has_state(cluster, "member") || json_array_size(members) < 2)
        return NULL;
    json_array_foreach(members, i, m)
    {
        if (id != NULL ? strcmp(api_str(m, "id"), id) == 0
                       : api_flag(m, "self"))
            return m;
    }
    return NULL;
}

/* These lines are not notes: --quiet and --json must not hide them. */
static void print_lost_images(const json_t *drain, const char *name)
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
}

static void warn_about_overlays(const json_t *loss, const char *name)
{
    const json_t *overlays = json_object_get(loss, "overlays"), *v;
    char line[1400];
    size_t i;

    if (json_array_size(overlays) == 0)
        return;
    snprintf(
        line, sizeof line,
        "Warning: without %.64s, its overlays no longer protect these bases:",
        name);
    term_line(stderr, line);
    json_array_foreach(overlays, i, v)
    {
        snprintf(line, sizeof line, "  %s:%s%s%s", api_str(v, "name"),
                 api_str(v, "version"), *api_str(v, "path") != '\0' ? "  " : "",
                 api_str(v, "path"));
        term_line(stderr, line);
    }
    print_omitted(stderr, api_u64(loss, "overlay_count", 0),
                  json_array_size(overlays));
    fputs("If such a version is deleted, the cluster keeps it only until it "
          "needs the space.\n"
          "Register each overlay that you still need on a member, with `firn "
          "images overlay --register`.\n"
          "Outside the cluster, the node's VMs cannot fetch missing blocks. To "
          "keep such a VM\n"
          "running, first run `firn images pin` for its base on that node, and "
          "wait for the download.\n",
          stderr);
}

/* A member must remain removable when the node cannot assess the loss, so the node's own refusal is
 * only a warning, and leaves `*out` NULL. */
static enum err read_loss(struct cli *c, const char *id, json_t **out,
                          struct errmsg *em)
{
    enum err e = call_drain(c, "GET", id, out, em);

    if (e == ERR_OK || *c->problem == '\0')
        return e;
    fputs("Warning: could not check whether the cluster loses images or "
          "configurations.\n",
          stderr);
    err_set(em, "%s", "");
    return ERR_OK;
}

static void name_member(const json_t *member, char *out, size_t size)
{
    term_clean(api_str(member, *api_str(member, "name") ? "name" : "id"), out,
               size);
}

/* Returns the question to ask after the warnings, or NULL if the cluster loses nothing. */
static const char *print_loss(const json_t *drain, const char *name)
{
    const char *question =
        api_flag(drain, "stale") || has_field(drain, "inventory", "pending")
            ? "Continue anyway?"
            : NULL;
    bool loses_images = api_u64(drain, "at_risk", 0) > 0;
    char heading[160];

    if (loses_images)
        print_lost_images(drain, name);
    snprintf(
        heading, sizeof heading,
        "Warning: without %.64s, no online member has these configurations:",
        name);
    if (print_configs(stderr, drain, heading) > 0)
        question = "Continue without these configurations?";
    snprintf(heading, sizeof heading,
             "Warning: without %.64s, the cluster loses these items:", name);
    if (print_other_losses(stderr, drain, heading, false) > 0)
        question = "Continue without these items?";
    return loses_images ? "Continue without these images?" : question;
}

/* Returns the question of print_loss(). */
static const char *warn_about_loss(const json_t *drain, const char *name)
{
    const char *question = print_loss(drain, name);

    warn_about_overlays(drain, name);
    warn_if_stale(drain);
    warn_if_uninspected(drain, name);
    return question;
}

/* Show the report at the terminal. `*accepted` is the number of losses that the user has accepted.
 * ERR_CANCELLED: the user has declined. */
static enum err ask_about_loss(struct cli *c, const char *id, const char *name,
                               uint64_t *accepted, struct errmsg *em)
{
    json_auto_t *drain = NULL;
    enum err e = read_loss(c, id, &drain, em);
    const char *question = warn_about_loss(drain, name);

    if (e != ERR_OK || question == NULL)
        return e;
    *accepted = api_u64(drain, "loss_count", 0);
    if (*accepted > 0)
        fprintf(stderr,
                "While %s is an online member, `firn cluster drain %s` copies "
                "them to other nodes.\n",
                name, shell_word(name).text);
    if (confirm_ask(question))
        return ERR_OK;
    err_set(em, "%s is still a member of the cluster.", name);
    return ERR_CANCELLED;
}

/* As api_call(), but `*out` is also set after the problems that have `loss`. */
static enum err call_with_loss(struct cli *c, const char *method,
                               struct path *p, json_t **out, struct errmsg *em)
{
    struct http_request rq = {
        .method = method, .path = path_text(p), .stall_s = API_STALL_S};
    struct http_reply reply = {0};
    enum err e = http_send(c->http, &rq, &reply, em);

    *c->problem = '\0';
    if (e == ERR_OK)
        e = api_check_reply(c, &reply, em);
    if (e == ERR_OK || was_refused(c) || has_timed_out(c)) {
        enum err parsed = api_parse(&reply, out, em);

        e = parsed != ERR_OK ? parsed : e;
    }
    http_reply_clear(&reply);
    return e;
}

/* Send the request of a removal, a leave or a demotion. If it would cost the majority, the node refuses
 * it, and a terminal asks. */
static enum err send_departure(struct cli *c, const struct opts *o,
                               const char *method, struct path *p, json_t **out,
                               struct errmsg *em)
{
    enum err e;

    path_query(p, "lose_majority", opts_has(o, "yes") ? "true" : NULL);
    e = call_with_loss(c, method, p, out, em);
    if (strcmp(c->problem, "cluster_majority") == 0 && confirm_is_needed(o)) {
        em->text[strcspn(em->text, "\n")] = '\0';
        term_line(stderr, em->text);
        if (!confirm_ask("Continue without a majority?")) {
            err_set(em, "Nothing was changed.");
            return ERR_CANCELLED;
        }
        path_query(p, "lose_majority", "true");
        e = call_with_loss(c, method, p, out, em);
    }
    if (e == ERR_OK && *api_str(*out, "warning") != '\0') {
        fputs("Warning: ", stderr);
        term_line(stderr, api_str(*out, "warning"));
    }
    return e;
}

/* Keep the statement of the node's refusal, and replace its general advice. */
static void advise_drain(const json_t *loss, const char *name,
                         struct errmsg *em)
{
    struct errmsg text;

    err_set(
        &text,
        "%.*s\n%s`firn cluster drain %s` copies its content to other members. "
        "To accept the loss, add --yes.",
        (int)strcspn(em->text, "\n"), em->text,
        has_field(loss, "inventory", "offline") ? "When the node is online, "
                                                : "",
        shell_word(name).text);
    problem_reword(em, text.text);
}

enum err drain_depart(struct cli *c, const struct opts *o,
                      const json_t *cluster, const char *id, struct path *p,
                      json_t **out, struct errmsg *em)
{
    const json_t *member = find_leaver(cluster, id), *loss;
    bool asks = member != NULL && confirm_is_needed(o);
    uint64_t accepted = 0;
    char name[80];
    enum err e = ERR_OK;

    name_member(member, name, sizeof name);
    if (asks)
        e = ask_about_loss(c, api_str(member, "id"), name, &accepted, em);
    if (e != ERR_OK)
        return e;
    path_query(p, "force", opts_has(o, "yes") || accepted > 0 ? "true" : NULL);
    e = send_departure(c, o, "DELETE", p, out, em);
    loss = json_object_get(*out, "loss");
    if (was_refused(c)) {
        (void)print_loss(loss, name);
        advise_drain(loss, name, em);
    } else if (member != NULL && !asks) {
        (void)warn_about_loss(loss, name);
    } else if (member != NULL && api_u64(loss, "loss_count", 0) > accepted) {
        (void)print_loss(loss, name);
    }
    return e;
}

/* ---- before a demotion --------------------------------------------------*/

#define VOTERS_MIN 3 /* with fewer possible voters, a cluster has one */

static bool may_vote(const json_t *member)
{
    return !api_flag(member, "consumer") &&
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

/* A consumer still serves its files, so the members copy them after the demotion. Returns true after
 * a warning. */
static bool note_copying(struct cli *c, const json_t *drain, const char *name)
{
    char heading[160 + SHELL_WORD_SIZE];

    if (api_u64(drain, "at_risk", 0) > 0 ||
        api_u64(drain, "configurations_at_risk", 0) > 0)
        cli_note(c,
                 "Some images or configurations are only on %s. Keep it "
                 "running until the other members have copied them.",
                 name);
    snprintf(
        heading, sizeof heading,
        "Warning: the members do not copy these items from a consumer. "
        "Before a demotion, `firn cluster drain %s` copies them; after it, "
        "fetch each by its hash:",
        shell_word(name).text);
    return print_other_losses(stderr, drain, heading, false) > 0;
}

/* Returns true after a warning. */
static bool warn_about_demotion(struct cli *c, const json_t *cluster,
                                const json_t *member, const json_t *drain,
                                const char *name)
{
    bool has_warned = warn_about_voters(cluster, member, name);

    if (!has_state(member, "offline"))
        return note_copying(c, drain, name) || has_warned;
    fprintf(stderr,
            "Warning: %s is offline. Its changes that have not reached "
            "another member will stay on that node.\n",
            name);
    (void)warn_about_loss(drain, name);
    return true;
}

enum err drain_demote(struct cli *c, const struct opts *o,
                      const json_t *cluster, const char *id, json_t **out,
                      struct errmsg *em)
{
    const json_t *member = find_leaver(cluster, id);
    bool is_forced = opts_has(o, "yes");
    json_auto_t *drain = NULL;
    path_auto_t p = {0};
    enum err e = ERR_OK;
    char name[80];

    name_member(member, name, sizeof name);
    /* The node refuses to demote itself, and a consumer stays as it is. */
    if (member != NULL && !api_flag(member, "self") &&
        !api_flag(member, "consumer")) {
        e = read_loss(c, id, &drain, em);
        if (e == ERR_OK &&
            warn_about_demotion(c, cluster, member, drain, name) &&
            confirm_is_needed(o)) {
            is_forced = confirm_ask("Continue?");
            e = is_forced ? ERR_OK : ERR_CANCELLED;
            if (!is_forced)
                err_set(em, "%s was not demoted.", name);
        }
    }
    if (e != ERR_OK)
        return e;
    path_start(&p, CLUSTER_PATH "/members/");
    path_segment(&p, id);
    path_fixed(&p, "/demote");
    path_query(&p, "force", is_forced ? "true" : NULL);
    e = send_departure(c, o, "POST", &p, out, em);
    if (was_refused(c))
        advise_drain(drain, name, em);
    return e;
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

static void append_count(char *out, size_t size, uint64_t count,
                         const char *noun)
{
    size_t len = strlen(out);

    if (count > 0)
        snprintf(out + len, size - len, " and %" PRIu64 " %s%s", count, noun,
                 count == 1 ? "" : "s");
}

static void describe_remaining(const json_t *drain, char *out, size_t size)
{
    uint64_t remaining = api_u64(drain, "remaining", 0);
    uint64_t configs = api_u64(drain, "configurations_at_risk", 0);
    uint64_t others = print_other_losses(NULL, drain, NULL, false);
    bool has_only_others = remaining + configs == 0 && others > 0;
    char bytes[HUMAN_SIZE];

    human_size(
        api_u64(drain, has_only_others ? "loss_bytes" : "remaining_bytes", 0),
        bytes);
    if (has_only_others) {
        snprintf(out, size, "%" PRIu64 " item%s (%s)", others,
                 others == 1 ? "" : "s", bytes);
        return;
    }
    snprintf(out, size, "%" PRIu64 " image%s (%s)", remaining,
             remaining == 1 ? "" : "s", bytes);
    append_count(out, size, configs, "configuration");
    append_count(out, size, others, "other item");
}

static enum err show_status(struct cli *c, const char *name,
                            const json_t *drain)
{
    char remaining[128];

    warn_if_stale(drain);
    warn_if_uninspected(drain, name);
    if (c->json)
        return cli_print_json(drain);
    describe_remaining(drain, remaining, sizeof remaining);
    term_put(stdout, name);
    if (has_state(drain, "done"))
        puts(api_flag(drain, "safe") ? " is drained."
                                     : " has nothing known left to copy, but "
                                       "its drain is unconfirmed.");
    else if (has_state(drain, "none"))
        printf(" is not draining. A drain would copy %s.\n", remaining);
    else
        printf(" is draining, with %s left to copy.\n", remaining);
    print_remaining(stdout, drain);
    (void)print_configs(stdout, drain, UNCOPIED_CONFIGS);
    (void)print_other_losses(stdout, drain,
                             "No other member has these items:", true);
    if (has_state(drain, "none") && *api_str(drain, "obstacle") != '\0')
        term_line(stdout, api_str(drain, "obstacle"));
    return ERR_OK;
}

static bool is_running(const json_t *drain)
{
    return has_state(drain, "copying") || has_state(drain, "blocked");
}

/* Any change of the result counts as progress. */
static uint64_t sum_progress(const json_t *drain)
{
    return api_u64(drain, "copied_bytes", 0) + api_u64(drain, "loss_bytes", 0) +
           api_u64(drain, "loss_count", 0) + api_u64(drain, "remaining", 0);
}

/* One wait of the node, which replaces `*drain`. `*has_ended` is false if the wait has timed out. */
static enum err wait_once(struct cli *c, const char *id, json_t **drain,
                          bool *has_ended, struct errmsg *em)
{
    json_auto_t *response = NULL;
    path_auto_t p = {0};
    json_t *latest;
    enum err e;

    path_start(&p, CLUSTER_PATH "/members/");
    path_segment(&p, id);
    path_fixed(&p, "/drain");
    path_query(&p, "wait", PROGRESS_WAIT);
    e = call_with_loss(c, "GET", &p, &response, em);
    latest = e == ERR_OK ? response : json_object_get(response, "loss");
    if (latest == NULL)
        return e;
    json_decref(*drain);
    *drain = json_incref(latest);
    *has_ended = !has_timed_out(c) || !is_running(latest);
    return ERR_OK;
}

/* Show the progress until the drain is done, blocked, undone or stalled. `*drain` is the latest report. */
static enum err follow_drain(struct cli *c, const char *name, const char *id,
                             json_t **drain, struct errmsg *em)
{
    char shown[128] = "", remaining[128];
    uint64_t progress_ms = clock_mono_ms();
    struct watch w = {.c = c, .limit = WATCH_FIRST_ERROR};
    bool has_ended = !is_running(*drain);
    enum err e = ERR_OK;

    while (!has_ended && clock_mono_ms() - progress_ms < STALLED_MS) {
        uint64_t progress = sum_progress(*drain);
        const char *obstacle = api_str(*drain, "obstacle");

        describe_remaining(*drain, remaining, sizeof remaining);
        if (strcmp(remaining, shown) != 0)
            cli_note(c, "Draining %s: %s left to copy.%s%s", name, remaining,
                     *obstacle != '\0' ? " " : "", obstacle);
        memcpy(shown, remaining, sizeof shown);
        if (!watch_next(&w, &e, em))
            break;
        e = wait_once(c, id, drain, &has_ended, em);
        /* An outage has its own limit. */
        if (e != ERR_OK || sum_progress(*drain) != progress)
            progress_ms = clock_mono_ms();
    }
    if (e == ERR_CANCELLED)
        err_set(em,
                "Stopped waiting, but the drain continues. To end it, run "
                "`firn cluster drain %s --undo`.",
                shell_word(name).text);
    return e;
}

static enum err explain_unfinished(const char *name, const json_t *drain,
                                   struct errmsg *em)
{
    bool has_images = api_u64(drain, "remaining", 0) > 0, has_others;
    bool is_blocked = has_state(drain, "blocked");

    warn_if_stale(drain);
    warn_if_uninspected(drain, name);
    if (has_state(drain, "none")) {
        err_set(em, "The drain of %.64s was undone.", name);
        return ERR_CANCELLED;
    }
    (void)print_configs(stderr, drain, UNCOPIED_CONFIGS);
    if (has_images)
        fputs(is_blocked ? "These images cannot be copied:\n"
                         : "These images were not copied:\n",
              stderr);
    print_remaining(stderr, drain);
    has_others = print_other_losses(stderr, drain,
                                    "These items were not copied:", true) > 0;
    if (!has_images && !has_others)
        return fail_for_configs(name, em);
    err_set(em,
            "The drain of %.64s %s.\nIt resumes by itself when %s. To end it, "
            "run `firn cluster drain %s --undo`.",
            name,
            is_blocked ? "cannot finish"
                       : "has made no progress for two minutes",
            has_images ? "you start or add a node, free space, or change the "
                         "policy with `firn images copies`"
                       : "you resolve these causes or delete the items; "
                         "docs/reference/images.md has the remedies",
            shell_word(name).text);
    return ERR_CONFLICT;
}

static enum err explain_unconfirmed(const char *name, const json_t *drain,
                                    struct errmsg *em)
{
    const char *remedy = api_flag(drain, "stale")
                             ? "Repeat the command when this node reaches a "
                               "majority of the voters"
                         : has_field(drain, "inventory", "offline")
                             ? "Start it, and repeat the command"
                             : "Copy its files yourself";

    warn_if_stale(drain);
    warn_if_uninspected(drain, name);
    err_set(em,
            "The drain of %.64s is unconfirmed, so content may remain on that "
            "node.\n"
            "%s. `firn cluster remove %s` removes the node without that "
            "confirmation.",
            name, remedy, shell_word(name).text);
    return ERR_CONFLICT;
}

/* `*drain` is the response that has started the drain, and afterwards the latest one. */
static enum err wait_for_drain(struct cli *c, const char *name, const char *id,
                               json_t **drain, struct errmsg *em)
{
    enum err e = follow_drain(c, name, id, drain, em);

    if (e != ERR_OK)
        return e;
    if (!has_state(*drain, "done"))
        return explain_unfinished(name, *drain, em);
    return api_flag(*drain, "safe") ? ERR_OK
                                    : explain_unconfirmed(name, *drain, em);
}

static enum err finish_drain(struct cli *c, const char *name, const char *id,
                             json_t **drain, struct errmsg *em)
{
    enum err e = wait_for_drain(c, name, id, drain, em);
    enum err printed =
        c->json && *drain != NULL ? cli_print_json(*drain) : ERR_OK;

    if (e != ERR_OK)
        return e;
    warn_if_uninspected(*drain, name);
    cli_note(c, "%s is drained, and can be removed without losing an image%s.",
             name,
             has_field(*drain, "inventory", "complete") ? " or a file" : "");
    return printed;
}

enum err drain_and_remove(struct cli *c, const struct opts *o, const char *name,
                          const char *id, struct path *p, json_t **out,
                          struct errmsg *em)
{
    json_auto_t *drain = NULL;
    enum err e = call_drain(c, "PUT", id, &drain, em);

    if (e == ERR_OK)
        e = wait_for_drain(c, name, id, &drain, em);
    if (e != ERR_OK)
        return e;
    path_query(p, "drained", "true");
    e = send_departure(c, o, "DELETE", p, out, em);
    if (e == ERR_OK)
        warn_about_overlays(json_object_get(*out, "loss"), name);
    return e;
}

static bool is_consumer(const json_t *members, const char *id)
{
    for (size_t i = 0; i < json_array_size(members); i++)
        if (has_field(json_array_get(members, i), "id", id))
            return api_flag(json_array_get(members, i), "consumer");
    return false;
}

static enum err drain_member(struct cli *c, const struct opts *o,
                             const json_t *members, const char *name,
                             const char *id, struct errmsg *em)
{
    const char *method = opts_has(o, "undo")     ? "DELETE"
                         : opts_has(o, "status") ? "GET"
                                                 : "PUT";
    json_auto_t *drain = NULL;
    enum err e = call_drain(c, method, id, &drain, em);

    if (e == ERR_OK && opts_has(o, "undo")) {
        cli_note(c, "%s %s.", name,
                 is_consumer(members, id) ? "is no longer draining"
                                          : "takes replicas again");
    } else if (e == ERR_OK &&
               (opts_has(o, "status") || opts_has(o, "no-wait"))) {
        e = show_status(c, name, drain);
    } else if (e == ERR_OK) {
        e = finish_drain(c, name, id, &drain, em);
    }
    return e;
}

/* A cluster with a secret has no member list, so its nodes are looked up among the peers. */
static enum err list_members(struct cli *c, json_t **out, struct errmsg *em)
{
    json_auto_t *cluster = NULL, *nodes = NULL;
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
    return e;
}

enum err cmd_cluster_drain(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *name = opts_arg(o, 0), *id = NULL;
    json_auto_t *members = NULL;
    enum err e;

    if (opts_has(o, "undo") + opts_has(o, "status") + opts_has(o, "no-wait") >
        1) {
        err_set(em, "Give only one of --undo, --status and --no-wait.");
        return ERR_INVALID;
    }
    e = list_members(c, &members, em);
    if (e == ERR_OK)
        e = cluster_find_member(members, name, &id, em);
    return e == ERR_OK ? drain_member(c, o, members, name, id, em) : e;
}

/* ---- options ---- */

const struct opt drain_options[] = {
    {"no-wait", 0, NULL, OPT_NOTHING,
     "start the drain, but do not wait for it"},
    {"status", 0, NULL, OPT_NOTHING, "only show what depends on the node"},
    {"undo", 0, NULL, OPT_NOTHING, "let the node take replicas again"},
    {0},
};
