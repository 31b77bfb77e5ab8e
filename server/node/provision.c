#include "server/node/provision.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/secret_file.h"
#include "server/node/iroh_consent.h"
#include "server/node/join_targets.h"
#include "server/node/node.h"

#define POLL_MS 1000 /* of the membership and of cluster.join_file */
#define RETRY_FIRST_MS 500
#define RETRY_MAX_MS 15000
/* The timeout grows with each round, because the members may be busy admitting other nodes. */
#define DIAL_MS 4000
#define DIAL_MAX_MS 10000
#define DIAL_STEP_MS UINT64_C(2000)
/* Many waiting nodes may have discovered each other, so a round tries only this many of the
 * addresses that are not in the invitation. A founder tries all of them. */
#define ROUND_OTHERS 32
/* A founder creates the cluster after this many rounds. The pauses between the rounds give
 * discovery time to find the members of an existing cluster. */
#define BOOTSTRAP_ROUNDS 3
#define FILE_SIZE 8192 /* with comments */

struct provision {
    struct node *node;
    struct provision_status status;
    struct timer *timer;
    struct backoff backoff;
    uint64_t next_ms; /* the start of the next round */

    bool has_code, is_founder;
    struct join_code code;
    struct errmsg code_error; /* why `has_code` is false */
    struct founder_secret founder;
    bool
        has_list; /* as of the latest check; `firn cluster leave` drops the list */
    bool had_list;      /* the node has had a member list since it started */
    bool cluster_found; /* a member of the invitation's cluster has responded */
    bool has_bootstrap_warning; /* it has been logged */

    /* The current round. */
    struct join_targets targets;
    size_t tried;
    bool is_relay_due;         /* the invitation's relay has yet to be tried */
    struct errmsg relay_error; /* the outcome of that attempt */
    enum join_refusal refusal; /* the most informative one */
    struct errmsg refusal_text;
    struct node_addr refused_by;
};

const char *provision_state_name(enum provision_state s)
{
    static const char *const names[] = {[PROVISION_OFF] = "off",
                                        [PROVISION_JOINING] = "joining",
                                        [PROVISION_JOINED] = "joined",
                                        [PROVISION_IGNORED] = "ignored",
                                        [PROVISION_STOPPED] = "stopped"};

    return names[s];
}

/* A different non-member may respond first in each round. */
static const char *skip_address(const char *reason)
{
    const char *rest = strstr(reason, " belongs to ");

    return rest != NULL ? rest : reason;
}

/* A reason is logged once, however often it recurs in a row. */
static void set_status(struct provision *p, enum provision_state state,
                       const char *reason)
{
    bool is_new =
        state != p->status.state ||
        strcmp(skip_address(reason), skip_address(p->status.reason.text)) != 0;

    p->status.state = state;
    err_set(&p->status.reason, "%s", reason);
    if (!is_new || *reason == '\0')
        return;
    if (state == PROVISION_STOPPED && !p->status.has_left)
        log_error(LOG_NODE, "cannot join the cluster: %s", reason);
    else if (state == PROVISION_JOINING)
        log_warn(LOG_NODE, "this node has not joined its cluster yet: %s",
                 reason);
    else
        log_warn(LOG_NODE, "%s", reason);
}

/* ---- the settings -------------------------------------------------------*/

/* O_NONBLOCK keeps a named pipe from blocking the loop. */
static enum err read_secret_file(const char *path, char out[static FILE_SIZE],
                                 struct errmsg *em)
{
    struct errmsg why = {0};
    enum err e = secret_file_load(path, O_NONBLOCK, out, FILE_SIZE, &why);

    if (e != ERR_OK)
        err_set(em, "The file %s", why.text);
    return e;
}

static enum err read_code(const struct config *c, struct join_code *out,
                          struct errmsg *em)
{
    char text[FILE_SIZE];
    enum err e;

    if (*c->cluster_join != '\0')
        return join_code_parse(c->cluster_join, out, em);
    if (*c->cluster_join_file == '\0')
        return ERR_NOT_FOUND;
    e = read_secret_file(c->cluster_join_file, text, em);
    if (e == ERR_OK)
        e = join_code_parse(text, out, em);
    if (e != ERR_OK)
        err_wrap(em, "Cannot read an invitation from %.200s",
                 c->cluster_join_file);
    explicit_bzero(text, sizeof text);
    return e;
}

/* Returns true if the invitation has changed. If its file becomes unreadable, the previous
 * invitation stays in use, so that an expired member can still rejoin. */
static bool refresh_code(struct provision *p)
{
    struct join_code code;
    bool is_new;

    if (read_code(p->node->config, &code, &p->code_error) != ERR_OK)
        return false;
    is_new =
        !p->has_code || memcmp(code.seed, p->code.seed, sizeof code.seed) != 0;
    p->code = code;
    p->has_code = true;
    explicit_bzero(&code, sizeof code);
    return is_new;
}

static enum err read_founder(const struct config *c, struct founder_secret *out,
                             struct errmsg *em)
{
    char text[FILE_SIZE];
    enum err e;

    if (*c->cluster_founder != '\0')
        return founder_secret_parse(c->cluster_founder, out, em);
    e = read_secret_file(c->cluster_founder_file, text, em);
    if (e == ERR_OK)
        e = founder_secret_parse(text, out, em);
    if (e != ERR_OK)
        err_wrap(em, "cluster.founder_file %.200s", c->cluster_founder_file);
    explicit_bzero(text, sizeof text);
    return e;
}

static bool has_founder(const struct config *c)
{
    return *c->cluster_founder != '\0' || *c->cluster_founder_file != '\0';
}

/* Append the setting or file that supplies `name`, which is "join" or "founder". systemd passes only
 * a copy of a credential, so the function names the path that Firn's own units load. */
static void add_source(struct provision_status *s, const char *name,
                       const char *value, const char *file)
{
    const char *credentials = getenv("CREDENTIALS_DIRECTORY");
    size_t len = strlen(s->source), space = sizeof s->source - len;
    const char *separator = len > 0 ? " and " : "";

    if (*value == '\0' && *file == '\0')
        return;
    if (credentials != NULL && *credentials != '\0' && *file != '\0' &&
        strncmp(file, credentials, strlen(credentials)) == 0)
        snprintf(s->source + len, space,
                 "%sthe file %s/%s (the systemd credential firn.%s)", separator,
                 strstr(credentials, "/run/user/") == credentials
                     ? "~/.config/firn"
                     : "/etc/firn",
                 name, name);
    else
        snprintf(s->source + len, space, "%sthe setting cluster.%s%s",
                 separator, name, *file != '\0' ? "_file" : "");
}

static enum err become_founder(struct provision *p, struct errmsg *em)
{
    struct key key;
    enum err e = read_founder(p->node->config, &p->founder, em);

    if (e != ERR_OK)
        return e;
    key_from_seed(p->founder.key_seed, &key);
    e = identity_adopt(p->node->data_dir, &key, em);
    key_wipe(&key);
    explicit_bzero(p->founder.key_seed, sizeof p->founder.key_seed);
    p->is_founder = e == ERR_OK;
    p->code = p->founder.code;
    p->has_code = true;
    if (e != ERR_EXISTS)
        return e;
    log_warn(LOG_NODE, "this node has a member list and a key of its own, so "
                       "it does not use the key in the founder secret");
    return ERR_OK;
}

/* ---- the end of a round -------------------------------------------------*/

static bool is_member(const struct node *n)
{
    return n->cluster.now != NULL && node_is_member(n, &n->key.id);
}

static bool has_just_left(const struct provision *p)
{
    return p->has_list && p->node->cluster.now == NULL;
}

static void retry_later(struct provision *p, const char *reason)
{
    uint64_t wait_ms = backoff_fail(&p->backoff, rng_u64());

    set_status(p, PROVISION_JOINING, reason);
    p->next_ms = loop_now_ms(p->node->loop) + wait_ms;
    timer_start(p->timer, wait_ms < POLL_MS ? wait_ms : POLL_MS);
}

static void note_membership(struct provision *p)
{
    const struct join_cluster *c = p->node->cluster.now;

    p->has_list = p->had_list = true;
    p->status.has_left = false;
    backoff_reset(&p->backoff);
    p->next_ms = 0;
    if (p->node->config->cluster_bootstrap && has_founder(p->node->config) &&
        !p->has_bootstrap_warning) {
        p->has_bootstrap_warning = true;
        log_warn(LOG_NODE,
                 "cluster.bootstrap is still set, although the cluster "
                 "exists; remove the setting, or this node may create a second "
                 "cluster if it loses its data");
    }
    if (p->has_code &&
        !node_id_equal(&p->code.founder, members_founder(c->members)))
        set_status(p, PROVISION_IGNORED,
                   "The invitation in the settings is ignored, because it is "
                   "for another cluster. To use it, run `firn cluster leave` "
                   "and restart this node.");
    else
        set_status(p, PROVISION_JOINED, "");
}

static void on_entered(enum err e, const struct errmsg *em, void *arg)
{
    struct provision *p = arg;
    struct errmsg why;

    if (is_member(p->node)) {
        note_membership(p);
        timer_start(p->timer, POLL_MS);
        return;
    }
    err_set(&why, "Cannot switch to the cluster: %.400s",
            em->text[0] != '\0' ? em->text : err_text(e));
    retry_later(p, why.text);
}

static bool is_new_founder(const struct provision *p)
{
    return p->is_founder && !p->had_list && !p->cluster_found &&
           node_id_equal(&p->code.founder, &p->node->key.id);
}

/* Only the daemon can begin the Raft log, so libfirn never founds a cluster. */
static void end_founder_round(struct provision *p)
{
    struct node *n = p->node;

    if (p->status.attempts < BOOTSTRAP_ROUNDS || n->raft.changed == NULL) {
        retry_later(p, "This founder is searching for existing members.");
    } else if (!n->config->cluster_bootstrap) {
        retry_later(p, "No member of this founder's cluster responds. If the "
                       "cluster does not exist yet, start this node once with "
                       "cluster.bootstrap=true.");
    } else {
        log_warn(LOG_NODE, "no member responds, so this node creates the "
                           "cluster; remove cluster.bootstrap from its "
                           "settings now");
        p->has_bootstrap_warning = true;
        if (p->founder.expires_ms <= clock_wall_ms())
            log_error(LOG_NODE, "the prepared invitations have expired; create "
                                "new ones with `firn cluster invite`");
        cluster_new_prepared(n, &p->founder, on_entered, p);
    }
}

/* Any node can send a refusal. The attempts therefore stop only if this node's own member list
 * confirms the removal, or contains the refusing node. */
static bool is_expelled(const struct provision *p)
{
    const struct node *n = p->node;

    return p->refusal == JOIN_EXPELLED && n->cluster.now != NULL &&
           (members_was_expelled(n->cluster.now->members, &n->key.id) ||
            members_has(n->cluster.now->members, &p->refused_by.id));
}

/* The result may point into `buffer`. */
static const char *explain_round(const struct provision *p,
                                 struct errmsg *buffer)
{
    char at[ADDR_TEXT_SIZE];

    if (p->refusal == JOIN_EXPELLED)
        return "This node was removed from the cluster. To admit it again, "
               "run `firn cluster invite` on a member and put the new "
               "invitation into cluster.join or cluster.join_file. Add "
               "--consumer if the node is to be a consumer.";
    if (p->refusal == JOIN_CANNOT_ADMIT)
        return "Only ephemeral members respond, or consumers. Neither can "
               "admit nodes, so this node must reach a permanent full member.";
    if (p->refusal >= JOIN_UNEXPLAINED && p->refusal_text.text[0] != '\0')
        return p->refusal_text.text;
    if ((p->refusal == JOIN_NO_CLUSTER || p->refusal == JOIN_OTHER_CLUSTER) &&
        p->refused_by.len > 0) {
        addr_format(&p->refused_by.addrs[0], at);
        err_set(buffer,
                "The node at %s belongs to %s cluster, and no member of "
                "the invitation's cluster responds.",
                at, p->refusal == JOIN_NO_CLUSTER ? "no" : "another");
        return buffer->text;
    }
    if (p->relay_error.text[0] != '\0') {
        err_set(buffer, "No member of the cluster responds: %.400s",
                p->relay_error.text);
        return buffer->text;
    }
    if (p->targets.len == 0)
        return "No address of a member is known. Set discovery.static, and "
               "check that its host names resolve.";
    return "No member of the cluster responds at the addresses in the "
           "invitation or at those from discovery.";
}

static void end_round(struct provision *p)
{
    struct errmsg buffer;

    p->cluster_found |= p->refusal >= JOIN_CANNOT_ADMIT;
    if (is_new_founder(p)) {
        end_founder_round(p);
    } else if (is_expelled(p)) {
        set_status(p, PROVISION_STOPPED, explain_round(p, &buffer));
        timer_start(p->timer, POLL_MS);
    } else {
        retry_later(p, explain_round(p, &buffer));
    }
}

/* ---- a round ------------------------------------------------------------*/

static void dial_next(void *arg);

static void on_response(const struct join_result *r, void *arg)
{
    struct provision *p = arg;

    if (r->err == ERR_OK) {
        p->cluster_found = true;
        cluster_enter(p->node, r, on_entered, p);
        return;
    }
    if (p->code.relay[0] != '\0' && p->relay_error.text[0] == '\0')
        p->relay_error = r->em;
    if (r->refusal > p->refusal &&
        !node_id_equal(&r->from->id, &p->node->key.id)) {
        p->refusal = r->refusal;
        p->refusal_text = r->em;
        p->refused_by = *r->from;
    }
    dial_next(p);
}

/* A founder expects no response, and would only create the cluster later. */
static uint64_t dial_timeout_ms(const struct provision *p)
{
    return is_new_founder(p)
               ? DIAL_MS
               : min_u64(DIAL_MS + DIAL_STEP_MS * p->backoff.failures,
                         DIAL_MAX_MS);
}

static void dial_targets(struct provision *p, const struct addr *at, size_t len)
{
    struct node *n = p->node;
    struct join_code code = p->code;

    if (p->is_relay_due)
        iroh_consent_add_invitation(n, &code, &p->relay_error);
    else
        code.relay[0] = '\0';
    p->is_relay_due = false;
    join_start(n->cluster.join, n->quic, &code, at, len, n->name,
               dial_timeout_ms(p), on_response, p);
    explicit_bzero(&code, sizeof code);
}

/* The addresses of the invitation are dialled before the others, and not together with them. */
static void dial_next(void *arg)
{
    struct provision *p = arg;
    struct node *n = p->node;
    const struct join_targets *t = &p->targets;
    size_t first = p->tried, end = first < t->invited ? t->invited : t->len;

    if (n->quic == NULL || is_member(n) || has_just_left(p)) {
        timer_start(p->timer, POLL_MS);
        return;
    }
    if ((first == t->len && !p->is_relay_due) ||
        (!p->is_founder && first >= t->invited + ROUND_OTHERS)) {
        p->status.attempts++;
        end_round(p);
        return;
    }
    p->tried = end - first < JOIN_DIAL_ADDRS ? end : first + JOIN_DIAL_ADDRS;
    dial_targets(p, t->at + first, p->tried - first);
}

/* Returns true if the node should try to join. */
static bool check_non_member(struct provision *p)
{
    struct node *n = p->node;
    bool is_new_code = refresh_code(p);

    if (has_just_left(p)) {
        p->has_list = false;
        p->status.has_left = true;
        set_status(p, PROVISION_STOPPED,
                   "This node has left its cluster. Unless the invitation is "
                   "removed from its settings, it joins again when it "
                   "restarts.");
    } else if (is_new_code) {
        backoff_reset(&p->backoff);
        p->next_ms = 0;
        p->status.has_left = false;
        set_status(p, PROVISION_JOINING, "");
    }
    if (p->status.state == PROVISION_STOPPED)
        return false;
    if (!p->has_code)
        set_status(p, PROVISION_JOINING, p->code_error.text);
    else if (n->quic == NULL)
        set_status(p, PROVISION_JOINING,
                   "Peer-to-peer networking (p2p) is off on this node.");
    else if (p->status.state != PROVISION_JOINING)
        set_status(p, PROVISION_JOINING, "");
    return p->has_code && n->quic != NULL;
}

/* The timer is stopped during a round. */
static void on_timer(struct timer *t, void *arg)
{
    struct provision *p = arg;
    struct node *n = p->node;
    uint64_t now_ms = loop_now_ms(n->loop);

    timer_start_repeat(t, POLL_MS);
    if (n->cluster.is_changing || n->p2p.is_ending)
        return;
    if (is_member(n)) {
        note_membership(p);
        return;
    }
    if (!check_non_member(p))
        return;
    if (now_ms < p->next_ms) {
        if (p->next_ms - now_ms < POLL_MS)
            timer_start(t, p->next_ms - now_ms);
        return;
    }
    timer_stop(t);
    p->tried = 0;
    p->is_relay_due = p->code.relay[0] != '\0';
    p->relay_error.text[0] = '\0';
    p->refusal = JOIN_NOT_REFUSED;
    join_targets_collect(&p->targets, n, &p->code, dial_next, p);
}

/* ---- interface ----------------------------------------------------------*/

/* cluster.bootstrap is not an error here, because all nodes may share their settings. */
void node_provision_warn(const struct config *c, struct config_warnings *w)
{
    if (c->cluster_bootstrap && !has_founder(c) && w->len < CONFIG_MAX_WARNINGS)
        err_set(&w->at[w->len++], "cluster.bootstrap has no effect without "
                                  "cluster.founder or cluster.founder_file");
}

enum err node_provision_check(const struct config *c, struct config_warnings *w,
                              struct errmsg *em)
{
    struct founder_secret f;
    enum err e = has_founder(c) ? read_founder(c, &f, em) : ERR_OK;

    if (*c->cluster_join_file != '\0' && w->len < CONFIG_MAX_WARNINGS &&
        read_code(c, &f.code, &w->at[w->len]) != ERR_OK)
        w->len++;
    explicit_bzero(&f, sizeof f);
    return e;
}

enum err node_provision_open(struct node *n, struct errmsg *em)
{
    const struct config *c = n->config;
    struct provision *p;

    if (!has_founder(c) && *c->cluster_join == '\0' &&
        *c->cluster_join_file == '\0')
        return ERR_OK;
    p = calloc(1, sizeof *p);
    if (p == NULL)
        return ERR_NOMEM;
    n->cluster.provision = p;
    p->node = n;
    p->status.state = PROVISION_JOINING;
    add_source(&p->status, "join", c->cluster_join, c->cluster_join_file);
    add_source(&p->status, "founder", c->cluster_founder,
               c->cluster_founder_file);
    backoff_init(&p->backoff, RETRY_FIRST_MS, RETRY_MAX_MS);
    return has_founder(c) ? become_founder(p, em) : ERR_OK;
}

enum err node_provision_start(struct node *n)
{
    struct provision *p = n->cluster.provision;
    enum err e;

    if (p == NULL)
        return ERR_OK;
    e = timer_new(n->loop, on_timer, p, &p->timer);
    if (e != ERR_OK)
        return e;
    (void)refresh_code(p);
    p->has_list = p->had_list = n->cluster.now != NULL;
    if (is_member(n))
        note_membership(p);
    timer_start(p->timer, 0);
    return ERR_OK;
}

void node_provision_close(struct node *n)
{
    struct provision *p = n->cluster.provision;

    if (p == NULL)
        return;
    join_targets_clear(&p->targets);
    timer_free(p->timer);
    explicit_bzero(p, sizeof *p);
    free(p);
    n->cluster.provision = NULL;
}

void node_provision_status(const struct node *n, struct provision_status *out)
{
    const struct provision *p = n->cluster.provision;

    *out = p != NULL ? p->status : (struct provision_status){0};
    if (out->state == PROVISION_JOINING && out->reason.text[0] == '\0')
        err_set(&out->reason, "This node is contacting the members.");
}

bool node_awaits_cluster(const struct node *n)
{
    return n->cluster.provision != NULL && !n->cluster.provision->had_list &&
           n->cluster.now == NULL;
}

bool node_is_outside_its_cluster(const struct node *n)
{
    const struct provision *p = n->cluster.provision;
    const struct join_cluster *c = n->cluster.now;

    if (p == NULL)
        return false;
    return c == NULL ||
           (p->has_code &&
            !node_id_equal(&p->code.founder, members_founder(c->members)));
}
