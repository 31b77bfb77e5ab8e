/* The state of one history, and the services, whose truth the invariants read. */
#pragma once

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "cli/cmd/configs/follow_core.h"
#include "server/fleet/configurations/report.h"
#include "server/fleet/release/stages.h"

#define HOSTS 8
#define JOBS 4
#define CONTENTS 32
#define TICK_MS 250
#define DEAD_MS 6000 /* after which the leader takes a node for offline */
#define NEVER UINT64_MAX

/* Commands; from ELECTION on, faults; from SUCCESS on, results, which are not drawn. */
#define EVENTS(X)                                                              \
    X(PUBLISH)                                                                 \
    X(ROLLBACK)                                                                \
    X(TWIN)                                                                    \
    X(OTHER_PLAN)                                                              \
    X(KILL_JOB)                                                                \
    X(PAUSE)                                                                   \
    X(RESUME)                                                                  \
    X(FORGET)                                                                  \
    X(ELECTION)                                                                \
    X(OUTAGE)                                                                  \
    X(CRASH)                                                                   \
    X(REBOOT)                                                                  \
    X(VANISH)                                                                  \
    X(JOIN)                                                                    \
    X(FILL)                                                                    \
    X(PARTITION)                                                               \
    X(HANG_NODE)                                                               \
    X(RESTART_NODE)                                                            \
    X(KILL_FOLLOWER)                                                           \
    X(STOP_FOLLOWER)                                                           \
    X(SUSPEND_FOLLOWER)                                                        \
    X(SUCCESS)                                                                 \
    X(LATE_SUCCESS)                                                            \
    X(TOLERATED)                                                               \
    X(FAILURE)                                                                 \
    X(NEXT_STAGE)                                                              \
    X(RETURN)                                                                  \
    X(RETURN_ALONE)                                                            \
    X(DOWN_BEFORE)                                                             \
    X(SLOW_START)                                                              \
    X(LATE_FAILURE)                                                            \
    X(CONVERGED)                                                               \
    X(MISLED)
#define AS_ENUM(name) EV_##name,
#define AS_NAME(name) #name,
enum event { EVENTS(AS_ENUM) EVENT_KINDS };
static const char *const event_names[] = {EVENTS(AS_NAME)};
static uint64_t event_counts[EVENT_KINDS];

enum defect { NO_DEFECT, FAILS_CHECK, FAILS_EXEC, FAILS_HEALTH, FAILS_LATE };

/* A content is known by its index, which is the first byte of its hash; 0: none. */
struct sim_content {
    enum defect defect;
    unsigned hosts; /* a bit for each host that the defect affects */
    uint64_t late_ms;
    uint64_t rejected_at; /* the sequence of the rollback; 0: none */
};

struct sim_service {
    unsigned loaded;
    uint64_t start_ms; /* how long it takes to load a content */
    uint64_t up_ms, outage_end_ms;
    bool refuses_exec; /* during the outage */
    bool has_crashed;  /* until the next --exec */
};

/* What the invariants have observed of a host. */
struct sim_evidence {
    uint64_t
        good_ms[CONTENTS]; /* when it last had the content, and was healthy */
    bool has_tried[CONTENTS];
    uint64_t sequence; /* the newest that a follower has received */
    uint64_t cut_ms;   /* when the follower was last out of touch */
    uint64_t checked_ms,
        passed_ms; /* the run of passed probes: its length, and its end or 0 */
    bool is_rollback; /* the content at the path */
    bool was_healthy; /* before the latest change */
    int64_t left;     /* the revision of the latest return */
    unsigned returns; /* from that revision */
    uint64_t
        returned_ms; /* the first --exec after that; NEVER: it has not run */
    enum { RECOVERY_OPEN, RECOVERY_PROMPT, RECOVERY_LATE } recovery;
    /* The follower started without unfinished work, and has since neither changed the revision nor
     * run a command with success. */
    bool is_idle;
    bool has_retry;        /* the attempt has changed since that start */
    uint64_t forgotten_in; /* a release */
};

struct sim_host {
    unsigned index;
    bool is_ephemeral, is_off;
    struct follow_options options;
    struct sim_service service;
    /* When each fault ends. */
    uint64_t off_ms, cut_ms, hung_ms, full_ms, dead_ms, suspended_ms;

    struct follow_content disk;
    bool has_copy; /* of the fallback */

    bool is_following;
    struct follow_core core;
    enum follow_action command;    /* that runs; FOLLOW_WAIT: none */
    uint64_t command_ms, fetch_ms; /* when they end */
    uint64_t polled;               /* the sequence in the long poll */

    struct follow_offer offer; /* the node's view */
    struct follow_status outbox;
    uint64_t outbox_ms; /* when the node received it; 0: it is empty */
    bool is_outbox_stopped;

    bool is_listed; /* by the leader, with `report` */
    struct config_report report;
    uint64_t contact_ms;

    struct sim_evidence seen;
};

struct sim_job {
    uint64_t release; /* 0: it has ended */
    struct release_terms terms;
    uint64_t deadline_ms;
};

struct sim_world {
    uint64_t random, now_ms;
    bool is_traced;
    const char *violation; /* the first */
    struct sim_content contents[CONTENTS];
    unsigned contents_len, hosts_len;
    struct sim_host hosts[HOSTS];
    struct sim_job jobs[JOBS];
    struct config_record record;
    uint64_t sequence;   /* of `record` */
    uint64_t decided_ms; /* when the leader last changed it */
    uint64_t attempt_ms; /* when its attempt began */
    struct release_timer timer;
    uint64_t election_ms; /* when the cluster has a leader again */
    uint64_t
        excess_ms; /* since when the leader knows of too many failures; 0: it does not */
    struct rollout_target targets[HOSTS];
    size_t targets_len;
};

#define TRACE(w, format, ...)                                                  \
    ((w)->is_traced ? printf("%7.2f " format "\n", (double)(w)->now_ms / 1000, \
                             __VA_ARGS__)                                      \
                    : 0)
#define EACH_HOST(w, h)                                                        \
    for (struct sim_host *h = (w)->hosts; h < (w)->hosts + (w)->hosts_len; h++)

static unsigned draw(struct sim_world *w, unsigned bound)
{
    w->random = w->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)((w->random >> 32) * bound >> 32);
}

static unsigned content_at(const struct sim_host *h)
{
    return h->disk.revision.hash.b[0];
}

static struct node_id node_of(const struct sim_host *h)
{
    return (struct node_id){.b = {(uint8_t)(h->index + 1)}};
}

static bool is_connected(const struct sim_world *w, const struct sim_host *h)
{
    return !h->is_off && w->now_ms >= h->cut_ms && w->now_ms >= h->hung_ms;
}

static bool seems_online(const struct sim_world *w, const struct sim_host *h)
{
    return w->now_ms < h->contact_ms + DEAD_MS;
}

static enum defect defect_on(const struct sim_world *w,
                             const struct sim_host *h, unsigned content)
{
    return (w->contents[content].hosts >> h->index & 1) != 0
               ? w->contents[content].defect
               : NO_DEFECT;
}

static bool is_healthy(const struct sim_world *w, const struct sim_host *h)
{
    const struct sim_service *s = &h->service;
    enum defect defect = defect_on(w, h, s->loaded);

    return !h->is_off && !s->has_crashed && w->now_ms >= s->up_ms &&
           w->now_ms >= s->outage_end_ms && defect != FAILS_HEALTH &&
           defect != FAILS_EXEC &&
           (defect != FAILS_LATE ||
            w->now_ms < s->up_ms + w->contents[s->loaded].late_ms);
}

/* As a restart does, each --exec interrupts a service that starts slowly. */
static bool reload_service(struct sim_world *w, struct sim_host *h)
{
    struct sim_service *s = &h->service;

    if (defect_on(w, h, content_at(h)) == FAILS_EXEC ||
        (s->refuses_exec && w->now_ms < s->outage_end_ms))
        return false;
    s->loaded = content_at(h);
    s->up_ms = w->now_ms + s->start_ms;
    s->has_crashed = false;
    event_counts[EV_SLOW_START] += s->start_ms > 0;
    return true;
}
