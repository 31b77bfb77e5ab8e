/* firn status: the state of the node on one screen. With --all, the figures of
 * the other nodes come from a shared document that every node writes to. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "cli/client/listeners.h"
#include "cli/client/peer.h"
#include "cli/cmd/documents.h"
#include "cli/cmd/files/files.h"
#include "cli/cmd/nodes.h"
#include "cli/cmd/transfers.h"
#include "cli/cmd/verdict.h"
#include "cli/util/human.h"
#include "cli/util/table.h"
#include "cli/util/when.h"

/* ---- health ---------------------------------------------------------------*/

static void print_verdict(const char *name, const json_t *verdict)
{
    bool has_problems =
        json_array_size(json_object_get(verdict, "problems")) > 0;

    verdict_print_state(verdict, name);
    puts(has_problems ? " (`firn doctor` says what to do)" : "");
    verdict_print_problems(verdict);
}

/* The first line in a pipe. */
static void print_components(const char *name, const json_t *problems)
{
    size_t len = json_array_size(problems), i;
    bool works = true;
    const json_t *v;

    json_array_foreach(problems, i, v) works &= api_flag(v, "works");
    term_put(stdout, name);
    fputs(!works ? " is failing" : len > 0 ? " is degraded" : " works", stdout);
    json_array_foreach(problems, i, v)
    {
        fputs(i == 0 ? ": " : "; ", stdout);
        term_put(stdout, api_str(v, "component"));
        fputs(": ", stdout);
        term_put(stdout, api_str(v, "problem"));
    }
    puts(len > 0 ? " (`firn doctor` explains it)" : "");
}

/* ---- transfers ------------------------------------------------------------*/

enum { SHOWN_MAX = 5 };

struct activity {
    json_t *running; /* at most SHOWN_MAX */
    uint64_t running_len, waiting, paused;
};

static enum err on_transfer(const json_t *v, void *arg)
{
    struct activity *a = arg;

    if (a->running_len++ < SHOWN_MAX)
        json_array_append(a->running, (json_t *)(uintptr_t)v);
    return ERR_OK;
}

static enum err read_activity(struct cli *c, const json_t *stats,
                              struct activity *a, struct errmsg *em)
{
    const json_t *counts = json_object_get(stats, "counts");
    path_auto_t p = {0};

    path_start(&p, "/api/v1/transfers");
    path_query(&p, "state", "running");
    a->waiting = api_u64(counts, "queued", 0);
    a->paused = api_u64(counts, "paused", 0);
    return pages_walk(c, &p, on_transfer, a, em);
}

/* The line in a pipe is fixed, and has "0%" for an unknown size. */
static void print_progress(const struct transfer_view *t)
{
    char done[HUMAN_SIZE], size[HUMAN_SIZE] = "?";
    char unsized[TRANSFER_UNSIZED_SIZE];
    unsigned percent = 0;

    if (t->size != TRANSFER_SIZE_UNKNOWN) {
        human_size(t->size, size);
        percent = human_percent(t->done, t->size);
    } else if (term_is_tty(stdout)) {
        transfer_unsized_text(t, unsized);
        fputs(unsized, stdout);
        return;
    }
    human_size(t->done, done);
    printf("%3u%%  %s of %s", percent, done, size);
}

static void print_running(const json_t *v)
{
    char rate[HUMAN_SIZE], left[HUMAN_SIZE] = "";
    struct transfer_view t;
    const char *image;
    uint64_t seconds;

    transfer_read(v, &t);
    if (term_is_tty(stdout))
        transfer_estimate_size(&t, t.expected);
    human_rate(t.rate, rate);
    if (transfer_left(&t, &seconds))
        human_duration(seconds, left);
    fputs("           ", stdout);
    print_progress(&t);
    printf("  %s%s%s  ", rate, *left != '\0' ? "  " : "", left);
    if (*t.name != '\0' && term_is_tty(stdout)) {
        term_line(stdout, t.name);
        return;
    }
    printf("%.12s", t.import == NULL ? t.hash : "");
    image = api_str(t.import, "image");
    term_line(stdout, *image != '\0' ? image : api_str(t.import, "url"));
}

static void print_transfers(const struct activity *a, const json_t *stats)
{
    const json_t *rates = json_object_get(stats, "rates"), *v;
    char in[HUMAN_SIZE], out[HUMAN_SIZE];
    size_t i;

    human_rate(api_u64(rates, "in_bps", 0), in);
    human_rate(api_u64(rates, "out_bps", 0), out);
    printf("transfers  %" PRIu64 " running, %" PRIu64 " waiting",
           a->running_len, a->waiting);
    if (a->paused > 0)
        printf(", %" PRIu64 " paused", a->paused);
    printf("; %s in, %s out\n", in, out);
    json_array_foreach(a->running, i, v) print_running(v);
}

/* ---- the dashboard --------------------------------------------------------*/

enum { DASHBOARD_SIZE = 1024 };

/* With --node, the node at the URL serves the page, and forwards its requests. */
static enum err read_serving_node(struct cli *c, json_t *node, json_t **out)
{
    enum err e;

    if (c->node == NULL) {
        *out = json_incref(node);
        return ERR_OK;
    }
    e = http_choose_node(c->http, NULL);
    if (e != ERR_OK)
        return e;
    *out = api_hint(c, "/api/v1/node");
    return http_choose_node(c->http, c->node);
}

/* The URL in use is known to work from here, even behind a proxy, but a browser cannot open a Unix
 * socket. *out is left alone if the node has no other listener; the caller frees it. */
static enum err find_dashboard(struct cli *c, json_t *node, char **out)
{
    char base[DASHBOARD_SIZE];
    path_auto_t url = {0};
    json_auto_t *serving = NULL;

    if (strncmp(http_base(c->http), "unix:", strlen("unix:")) != 0) {
        cli_redact_url(http_base(c->http), base, sizeof base);
    } else {
        enum err e = read_serving_node(c, node, &serving);

        if (e != ERR_OK || !listeners_find_any(serving, base, sizeof base))
            return e;
    }
    path_start(&url, base);
    path_fixed(&url, "/");
    path_query(&url, "node", c->node);
    *out = path_text(&url) != NULL ? strdup(path_text(&url)) : NULL;
    return *out != NULL ? ERR_OK : ERR_NOMEM;
}

/* ---- this node ------------------------------------------------------------*/

struct status {
    json_t *node, *problems, *storage, *stats;
    json_t *files; /* GET /files; only for a terminal */
    json_t *cache; /* GET /cache; as `files`, and for --json */
    json_t
        *rollout; /* a shortage that nodes are fetching; only for a terminal */
    json_t *findings; /* GET /findings */
    json_t *members;  /* GET /nodes; NULL without a member list */
    struct activity activity;
    char *dashboard; /* its URL, or NULL; only for a terminal */
};

/* `problems` are the findings that affect a component of /readyz. */
static enum err read_problems(struct cli *c, struct status *s,
                              struct errmsg *em)
{
    bool is_tty = term_is_tty(stdout) && !c->json;
    char path[64] = "/api/v1/findings";
    json_t *f;
    size_t i;
    enum err e;

    /* The verdict covers the client's clock, as it does for `firn doctor` and the dashboard. */
    if (is_tty)
        snprintf(path, sizeof path, "/api/v1/findings?time=%" PRIu64,
                 clock_wall_ms());
    e = verdict_read_findings(c, path, &s->findings, em);
    if (e != ERR_OK)
        return e;
    s->problems = json_array();
    json_array_foreach(json_object_get(s->findings, "items"), i, f)
    {
        if (is_tty && s->rollout == NULL &&
            strcmp(api_str(f, "code"), "images_replicating") == 0)
            s->rollout = json_incref(f);
        else if (*api_str(f, "component") != '\0')
            json_array_append_new(s->problems,
                                  json_pack("{s:s, s:s, s:b}", "component",
                                            api_str(f, "component"), "problem",
                                            api_str(f, "problem"), "works",
                                            api_flag(f, "ready")));
    }
    return ERR_OK;
}

/* The lines in a pipe are fixed, and the first one covers only the components of /readyz. */
static void warn_of_full_disk(const json_t *findings)
{
    const json_t *f;
    size_t i;

    json_array_foreach(json_object_get(findings, "items"), i, f)
    {
        if (strcmp(api_str(f, "code"), "disk_full") == 0)
            cli_warn("the disk is full: %s", api_str(f, "text"));
    }
}

static bool waits_for_disk(const json_t *findings)
{
    const json_t *f;
    size_t i;

    json_array_foreach(json_object_get(findings, "items"), i, f)
    {
        if (strcmp(api_str(f, "code"), "disk_stalled") == 0 ||
            strcmp(api_str(f, "code"), "disk_slow") == 0)
            return true;
    }
    return false;
}

/* The storage figures need the disk, and are omitted if the node is waiting for it. The node notices
 * that only after some seconds, so the first attempts are short. */
static enum err read_problems_and_storage(struct cli *c, struct status *s,
                                          struct errmsg *em)
{
    enum { SHORT_ATTEMPTS = 4, SHORT_MS = 4000 };
    enum err e;

    for (int attempt = 0;; attempt++) {
        struct http_request rq = {.method = "GET", .path = "/api/v1/storage"};
        reply_auto_t reply = {0};

        e = read_problems(c, s, em);
        if (e != ERR_OK || waits_for_disk(s->findings))
            return e;
        if (attempt == SHORT_ATTEMPTS)
            return api_call(c, "GET", rq.path, NULL, &s->storage, em);
        rq.deadline_ms = clock_mono_ms() + SHORT_MS;
        e = http_send(c->http, &rq, &reply, em);
        if (e == ERR_OK)
            e = api_check_reply(c, &reply, em);
        if (e == ERR_OK)
            e = api_parse(&reply, &s->storage, em);
        if (e != ERR_TIMEOUT)
            return e;
        json_decref(s->findings);
        json_decref(s->problems);
        json_decref(s->rollout);
        s->findings = s->problems = s->rollout = NULL;
    }
}

static enum err read_status(struct cli *c, struct status *s, struct errmsg *em)
{
    enum err e = api_call(c, "GET", "/api/v1/node", NULL, &s->node, em);

    s->activity.running = json_array();
    if (e == ERR_OK)
        e = read_problems_and_storage(c, s, em);
    if (s->storage != NULL && (c->json || (term_is_tty(stdout) && !c->quiet)))
        s->cache = api_hint(c, "/api/v1/cache");
    if (s->storage != NULL && term_is_tty(stdout) && !c->json && !c->quiet)
        s->files = api_hint(c, "/api/v1/files?here=true&sort=hash&limit=1");
    if (e == ERR_OK)
        e = api_call(c, "GET", "/api/v1/transfers/stats", NULL, &s->stats, em);
    if (e == ERR_OK)
        e = read_activity(c, s->stats, &s->activity, em);
    if (e == ERR_OK &&
        strcmp(api_str(json_object_get(s->node, "cluster"), "state"),
               "member") == 0)
        e = api_call(c, "GET", "/api/v1/nodes", NULL, &s->members, em);
    if (e == ERR_OK && term_is_tty(stdout) && !c->json && !c->quiet)
        e = find_dashboard(c, s->node, &s->dashboard);
    return e;
}

static void clear_status(struct status *s)
{
    json_decref(s->node);
    json_decref(s->problems);
    json_decref(s->storage);
    json_decref(s->cache);
    json_decref(s->stats);
    json_decref(s->files);
    json_decref(s->rollout);
    json_decref(s->findings);
    json_decref(s->members);
    json_decref(s->activity.running);
    free(s->dashboard);
}

static void print_files(const json_t *total)
{
    char count[FILES_COUNT_SIZE], size[HUMAN_SIZE];

    if (api_u64(total, "items", 0) == 0)
        return;
    files_format_count(api_u64(total, "items", 0), api_u64(total, "folders", 0),
                       count);
    human_size(api_u64(total, "bytes", 0), size);
    printf("files      %s, %s on this node\n", count, size);
}

static void print_storage(const json_t *storage)
{
    const json_t *by = json_object_get(storage, "by");
    const json_t *cached = json_object_get(by, "cache");
    const json_t *uploads = json_object_get(storage, "uploads");
    const json_t *in_use = json_object_get(storage, "in_use");
    uint64_t for_vms =
        api_u64(in_use, "cache", 0) + api_u64(in_use, "partial", 0);
    uint64_t unfinished = api_u64(uploads, "count", 0);
    uint64_t cache = api_u64(cached, "allocated", 0);
    char used[HUMAN_SIZE], free_bytes[HUMAN_SIZE], text[HUMAN_SIZE];

    human_size(api_u64(storage, "allocated", 0), used);
    human_size(api_u64(storage, "free", 0), free_bytes);
    printf("storage    %s used, %s free\n", used, free_bytes);
    cache = sub_or_zero(cache, api_u64(in_use, "cache", 0));
    human_size(cache, text);
    if (cache > 0)
        printf("           %s of that is cache, evicted when space is needed\n",
               text);
    human_size(for_vms, text);
    if (for_vms > 0)
        printf("           %s of that is in use by VMs and overlays\n", text);
    human_size(api_u64(uploads, "allocated", 0), text);
    if (unfinished > 0)
        printf("           %s more in %" PRIu64
               " unfinished upload%s; see `firn uploads ls`\n",
               text, unfinished, unfinished == 1 ? "" : "s");
}

static void print_cache_figures(const json_t *figures)
{
    uint64_t hits = api_u64(figures, "hits", 0);
    uint64_t misses = api_u64(figures, "misses", 0);
    uint64_t evictions = api_u64(figures, "evictions", 0);
    char size[HUMAN_SIZE];

    human_size(api_u64(figures, "allocated", 0), size);
    printf("%s, %" PRIu64 " hit%s, %" PRIu64 " miss%s, %" PRIu64 " eviction%s",
           size, hits, hits == 1 ? "" : "s", misses, misses == 1 ? "" : "es",
           evictions, evictions == 1 ? "" : "s");
}

static void print_cache(const json_t *cache)
{
    const json_t *cluster = json_object_get(cache, "cluster");
    uint64_t reporting = api_u64(cluster, "reporting", 0);
    uint64_t all = reporting + api_u64(cluster, "not_reporting", 0);

    if (cache == NULL)
        return;
    fputs("cache      ", stdout);
    print_cache_figures(cache);
    fputs("; policy ", stdout);
    term_line(stdout, api_str(cache, "policy"));
    if (all < 2)
        return;
    fputs("           cluster: ", stdout);
    print_cache_figures(cluster);
    printf(" (from %" PRIu64 " of %" PRIu64 " nodes)\n", reporting, all);
}

static enum err print_json(const struct status *s)
{
    json_auto_t *v = json_pack(
        "{s:O, s:O, s:O, s:O?, s:O, s:{s:I, s:I, s:I, s:O?}, s:O?, s:O?, s:O?, "
        "s:O?, s:O?}",
        "name", json_object_get(s->node, "name"), "id",
        json_object_get(s->node, "id"), "problems", s->problems, "storage",
        s->storage, "peers", json_object_get(s->node, "peers"), "transfers",
        "running", (json_int_t)s->activity.running_len, "waiting",
        (json_int_t)s->activity.waiting, "paused",
        (json_int_t)s->activity.paused, "rates",
        json_object_get(s->stats, "rates"), "cluster",
        json_object_get(s->node, "cluster"), "nodes",
        json_object_get(s->members, "items"), "cache", s->cache, "findings",
        json_object_get(s->findings, "items"), "verdict",
        json_object_get(s->findings, "verdict"));
    enum err e = v != NULL ? cli_print_json(v) : ERR_PROTO;

    return e;
}

static void print_cluster(const json_t *cluster)
{
    const char *state = api_str(cluster, "state");
    const json_t *join = json_object_get(cluster, "join");

    if (strcmp(state, "member") != 0 && *api_str(join, "reason") != '\0') {
        fputs("cluster    not joined: ", stdout);
        term_line(stdout, api_str(join, "reason"));
    } else if (strcmp(state, "none") == 0) {
        puts("cluster    none (`firn cluster new` creates a cluster)");
    } else if (strcmp(state, "removed") == 0) {
        puts("cluster    this node was removed from the cluster");
    } else if (strcmp(state, "member") == 0) {
        fputs("cluster    ", stdout);
        term_line(stdout, api_str(cluster, "name"));
        if (api_flag(cluster, "consumer"))
            puts("           this node is a consumer, so it cannot change the "
                 "cluster");
        if (*api_str(cluster, "split") != '\0') {
            fputs("           warning: ", stdout);
            term_line(stdout, api_str(cluster, "split"));
        }
    }
}

/* Without the verdict, a member that is refused for its version would only seem offline. */
static void print_outdated(const json_t *findings)
{
    const json_t *f;
    size_t i;

    json_array_foreach(json_object_get(findings, "items"), i, f)
    {
        if (strcmp(api_str(f, "code"), "members_outdated") != 0)
            continue;
        fputs("           warning: ", stdout);
        term_line(stdout, api_str(f, "text"));
    }
}

static enum err print_status(const struct cli *c, const struct status *s)
{
    const json_t *peers = json_object_get(s->node, "peers");
    const json_t *verdict = verdict_for_terminal(c, s->findings);

    if (c->json)
        return print_json(s);
    if (verdict != NULL)
        print_verdict(api_str(s->node, "name"), verdict);
    else
        print_components(api_str(s->node, "name"), s->problems);
    if (c->quiet)
        return ERR_OK;
    if (!term_is_tty(stdout))
        warn_of_full_disk(s->findings);
    if (s->dashboard != NULL) {
        fputs("dashboard  ", stdout);
        term_line(stdout, s->dashboard);
    }
    print_files(json_object_get(s->files, "total"));
    if (s->storage != NULL)
        print_storage(s->storage);
    else
        puts("storage    unknown, because the disk is not responding");
    print_cache(s->cache);
    printf("peers      %" PRIu64 " connected, %" PRIu64 " known\n",
           api_u64(peers, "connected", 0), api_u64(peers, "known", 0));
    print_cluster(json_object_get(s->node, "cluster"));
    if (s->members != NULL) {
        fputs("nodes      ", stdout);
        nodes_print_summary(json_object_get(s->members, "items"));
    }
    if (verdict == NULL)
        print_outdated(s->findings);
    if (s->rollout != NULL) {
        fputs("rollout    ", stdout);
        term_line(stdout, api_str(s->rollout, "problem"));
    }
    print_transfers(&s->activity, s->stats);
    return ERR_OK;
}

/* ---- all machines ---------------------------------------------------------*/

#define STATE_DOC "node-state"
#define STATE_MAX 65536
/* Used only if the request for the states has failed. */
#define SILENT_MS (UINT64_C(3) * 60 * 1000)

static const struct table_column columns[] = {
    {"NAME", false, 0}, {"STATE", false, 0}, {"USED", true, 0},
    {"FREE", true, 0},  {"PEERS", true, 2},  {"VERSION", false, 3},
    {"ID", false, 1},
};

enum { COLUMNS = sizeof columns / sizeof *columns };

struct machines {
    struct cli *c;
    struct table table;
    bool is_tty;
    /* The nodes by id, each with `state`. NULL: the request has failed. */
    json_t *states;
    bool has_list; /* `states` contains all members, also the offline ones */
};

static void read_member_states(struct machines *m, json_t *members)
{
    json_t *member;
    size_t i;

    m->states = json_object();
    m->has_list = true;
    json_array_foreach(members, i, member)
        json_object_set(m->states, api_str(member, "id"), member);
}

static void mark_online(struct machines *m, const char *id)
{
    json_object_set_new(m->states, id, json_pack("{s:s}", "state", "online"));
}

static enum err on_peer(const json_t *peer, void *arg)
{
    if (strcmp(api_str(peer, "state"), "connected") == 0)
        mark_online(arg, api_str(peer, "id"));
    return ERR_OK;
}

static enum err read_graph_states(struct machines *m, struct errmsg *em)
{
    json_auto_t *graph = NULL;
    json_t *node;
    enum err e = peer_read_graph(m->c, &graph, em);
    size_t i;

    if (e != ERR_OK)
        return e;
    m->states = json_object();
    json_array_foreach(json_object_get(graph, "nodes"), i, node)
    {
        if (strcmp(api_str(node, "state"), "lost") != 0)
            mark_online(m, api_str(node, "id"));
    }
    /* A new link appears in the graph only with the next link record. */
    return pages_walk_all(m->c, "/api/v1/peers", on_peer, m, em);
}

/* After a failure, the table shows no states. */
static void hint_states(struct machines *m)
{
    json_auto_t *cluster = api_hint(m->c, "/api/v1/cluster");

    if (strcmp(api_str(cluster, "state"), "member") == 0) {
        read_member_states(m, json_object_get(cluster, "members"));
    } else if (cluster != NULL && read_graph_states(m, NULL) != ERR_OK) {
        json_decref(m->states);
        m->states = NULL;
    }
}

/* Add `state` and `last_seen` to the report of a node. Returns false if the node was removed. */
static bool add_state(struct machines *m, json_t *report)
{
    json_t *known = json_object_get(m->states, api_str(report, "id"));
    json_t *seen = json_object_get(known, "last_seen");
    const char *state = known != NULL ? api_str(known, "state") : "offline";
    uint64_t time_ms;

    if (m->has_list && known == NULL)
        return false;
    if (m->states == NULL && !(when_parse(api_str(report, "time"), &time_ms) &&
                               clock_wall_ms() > time_ms + SILENT_MS))
        state = "online";
    if (!json_is_string(seen) && strcmp(state, "offline") == 0)
        seen = json_object_get(report, "time");
    json_object_set_new(report, "state", json_string(state));
    json_object_set(report, "last_seen", seen != NULL ? seen : json_null());
    json_object_del(report, "storage_problem");
    json_object_set(report, "storage_problem",
                    json_object_get(known, "storage_problem"));
    json_object_set(known, "has_report", json_true());
    return true;
}

static enum err take_state(void *arg, const void *bytes, size_t len)
{
    return buf_add(arg, bytes, len);
}

/* A pipe gets "works" for an online node, and "silent for TIME" for an offline one. */
static void put_state(struct table *t, const json_t *v)
{
    const char *p2p = api_str(v, "p2p");
    char text[NODES_STATE_SIZE];

    if (nodes_is_stalled(v)) {
        table_cell(t, "disk stalled");
    } else if (!nodes_is_offline(v) && *p2p != '\0' &&
               strcmp(p2p, "running") != 0) {
        table_cell(t, p2p);
    } else if (t->is_tty) {
        nodes_format_state(v, text);
        table_cell(t, text);
    } else if (nodes_is_offline(v)) {
        when_ago(api_str(v, "last_seen"), text);
        table_cellf(t, "silent for %s", text);
    } else {
        table_cell(t, "works");
    }
}

static void put_bytes(struct machines *m, uint64_t bytes)
{
    char text[HUMAN_SIZE];

    human_size(bytes, text);
    if (m->is_tty)
        table_cell(&m->table, text);
    else
        table_cellf(&m->table, "%" PRIu64, bytes);
}

/* A node with a full disk cannot write a new report. A pipe still gets the reported free space,
 * which is correct if only the quota is reached. */
static void put_machine(struct machines *m, const json_t *v)
{
    bool is_full = strcmp(api_str(v, "storage_problem"), "full") == 0;

    table_cell(&m->table, api_str(v, "name"));
    put_state(&m->table, v);
    put_bytes(m, api_u64(json_object_get(v, "blobs"), "bytes", 0));
    put_bytes(m, is_full && m->is_tty
                     ? 0
                     : api_u64(json_object_get(v, "disk"), "free", 0));
    table_cellf(&m->table, "%" PRIu64, api_u64(v, "peers_connected", 0));
    table_cell(&m->table, api_str(v, "version"));
    table_cell(&m->table, api_str(v, "id"));
}

static enum err print_machine(struct machines *m, const json_t *v)
{
    if (m->c->json)
        return cli_print_json(v);
    if (m->c->quiet)
        term_line(stdout, api_str(v, "id"));
    else
        put_machine(m, v);
    return ERR_OK;
}

/* A member whose disk was full before its first report may have no row. */
static void note_full_members(const struct machines *m)
{
    const char *id;
    json_t *member;

    json_object_foreach(m->states, id, member)
    {
        if (strcmp(api_str(member, "storage_problem"), "full") == 0)
            cli_note(m->c,
                     "%s has no free space, so its figures may be outdated or "
                     "missing.",
                     api_str(member, "name"));
    }
}

/* Adds the members whose report has not arrived. */
static void put_unreported(struct machines *m)
{
    const char *id;
    json_t *member;

    json_object_foreach(m->states, id, member)
    {
        if (json_object_get(member, "has_report") != NULL)
            continue;
        table_cell(&m->table, api_str(member, "name"));
        put_state(&m->table, member);
        for (size_t i = 2; i < COLUMNS - 1; i++)
            table_cell(&m->table, "-");
        table_cell(&m->table, id);
    }
}

/* Handles an entry "ID/state". Other nodes wrote the value, so an invalid
 * one is skipped. */
static enum err on_entry(const json_t *entry, void *arg)
{
    struct machines *m = arg;
    const char *key = api_str(entry, "key"), *slash = strchr(key, '/');
    struct buf text;
    struct doc_value value = {.doc = STATE_DOC,
                              .key = slice_of_string(key),
                              .write = take_state,
                              .arg = &text};
    struct errmsg why = {0};
    json_auto_t *v = NULL;
    enum err e;

    if (slash == NULL || strcmp(slash, "/state") != 0)
        return ERR_OK;
    buf_init(&text, STATE_MAX);
    e = doc_value_read(m->c, &value, &why);
    if (e == ERR_OK)
        v = json_loadb((const char *)text.ptr, text.len, 0, NULL);
    buf_clear(&text);
    if (e == ERR_UNREACHABLE || e == ERR_CANCELLED)
        return e;
    if (e != ERR_OK && e != ERR_NOT_FOUND && e != ERR_TIMEOUT &&
        e != ERR_TOO_LARGE && *why.text != '\0')
        cli_warn("The report of the node %.10s is missing.\n%s", key, why.text);
    e = ERR_OK;
    /* The key identifies the node; a consumer could name another one in the value. */
    if (json_is_object(v) &&
        json_object_set_new(v, "id",
                            json_stringn(key, (size_t)(slash - key))) == 0 &&
        add_state(m, v))
        e = print_machine(m, v);
    return e;
}

static enum err print_machines(struct cli *c, struct errmsg *em)
{
    struct machines m = {.c = c, .is_tty = term_is_tty(stdout)};
    enum err e;

    hint_states(&m);
    note_full_members(&m);
    table_init(&m.table, columns, COLUMNS, m.is_tty, stdout);
    e = pages_walk_all(c, "/api/v1/docs/" STATE_DOC "/entries", on_entry, &m,
                       em);
    if (m.has_list && m.is_tty && !c->json && !c->quiet)
        put_unreported(&m);
    if (e == ERR_OK)
        e = table_print(&m.table);
    json_decref(m.states);
    table_clear(&m.table);
    return e;
}

/* ---- the command ----------------------------------------------------------*/

enum { READY_STALL_S = 5 }; /* the node responds within two seconds */

/* The report of /readyz has a line "[-]COMPONENT failed: REASON" for each failure. */
static void name_failures(const struct buf *report, struct errmsg *em)
{
    const char *at = (const char *)report->ptr, *end = at + report->len;

    while ((at = memmem(at, (size_t)(end - at), "[-]", 3)) != NULL) {
        const char *line = at + 3;

        at = memchr(line, '\n', (size_t)(end - line));
        if (at == NULL)
            at = end;
        err_append(em, "\n%.*s", (int)(at - line), line);
    }
}

static enum err check_ready(struct cli *c, struct errmsg *em)
{
    const struct http_request rq = {.method = "GET",
                                    .path = "/readyz",
                                    .accept = "*/*",
                                    .stall_s = READY_STALL_S};
    reply_auto_t reply = {0};
    enum err e = http_send(c->http, &rq, &reply, em);

    if (e != ERR_OK)
        return e;
    if (reply.status != 503 || reply.body.len == 0)
        return api_check_reply(c, &reply, em);
    err_set(em, "the node is not ready; `firn doctor` says what to do");
    name_failures(&reply.body, em);
    return ERR_REFUSED;
}

static enum err cmd_status(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    struct status s = {0};
    enum err e;

    if (opts_has(o, "ready") && (opts_has(o, "all") || c->node != NULL)) {
        err_set(em, "--ready cannot be combined with --all or --node.");
        return ERR_INVALID;
    }
    if (opts_has(o, "ready"))
        return check_ready(c, em);
    if (opts_has(o, "all"))
        return print_machines(c, em);
    e = read_status(c, &s, em);
    if (e == ERR_OK)
        e = print_status(c, &s);
    clear_status(&s);
    return e;
}

/* ---- options and help ---- */

static const struct opt status_options[] = {
    {"all", 'a', NULL, OPT_NOTHING, "print one line for each node"},
    {"ready", 0, NULL, OPT_NOTHING, "only check that the node is ready"},
    {0},
};

const struct cmd status_commands[] = {
    {.name = "status",
     .synopsis = "",
     .summary = "show a summary of the node",
     .help =
         "Show the health, storage, peers and transfers of the node, and the\n"
         "members of its cluster that are offline. On a terminal, also show\n"
         "the address of the dashboard, and the hits and misses of the cache.\n"
         "\n"
         "On a terminal, the first line is the node's verdict, as in the\n"
         "dashboard. In a pipe, it covers only the components of /readyz; a\n"
         "script finds the verdict in the output of --json.\n"
         "\n"
         "With --ready, print nothing, and exit with 1 unless /readyz "
         "succeeds.\n"
         "This needs no login, and is the health check of the container "
         "image.\n"
         "\n"
         "With --all, print one line for each node that shares settings with\n"
         "this node, with its state and the figures that it last reported. In "
         "a\n"
         "pipe, the tab-separated fields are name, state (\"works\", or "
         "\"silent\n"
         "for TIME\" if the node is offline), used bytes, free bytes on the\n"
         "disk, connected peers, version and id. The state is \"disk "
         "stalled\"\n"
         "if the node's disk is not responding.\n"
         "\n"
         "See also docs/monitoring.md.",
     .options = status_options,
     .exec = cmd_status},
    {0},
};
