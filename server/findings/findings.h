/* Findings: the problems of the node and its cluster, each with its remedy.
 *
 * Thread: the loop. A completed job belongs to its HTTP thread. */
#pragma once

#include <jansson.h>

#include "server/auth/tokens.h"
#include "server/findings/stats.h"
#include "server/fleet/configurations/followers.h"

/* A notice describes a state that may be intended or temporary. */
enum severity {
    SEVERITY_NOTICE,
    SEVERITY_WARNING,
    SEVERITY_ERROR,
    SEVERITY_CRITICAL /* `firn doctor` fails */
};
const char *severity_name(enum severity s);

struct finding_code {
    const char *code;
    enum severity severity;
    const char *check;  /* the name that `firn doctor` prints */
    const char *title;  /* a statement without names or a full stop */
    const char *remedy; /* suits every client */
    /* The other fields are optional. */
    const char *cli;       /* replaces `remedy` on the command line */
    const char *command;   /* completes `remedy` */
    const char *page;      /* of the dashboard */
    const char *component; /* of /readyz, which is then degraded */
    bool is_unready;       /* the component has failed instead */
    enum scope scope;      /* that a caller needs for more than the title */
};

enum finding {
#define FINDING(name, ...) FINDING_##name,
#include "server/findings/codes.inc.h"
#undef FINDING
    FINDING_CODES
};
extern const struct finding_code finding_codes[FINDING_CODES];

/* A scrape omits the checks that every member would repeat for the whole cluster. /readyz runs only
 * the checks of FINDINGS_READINESS, so a finding of another check cannot degrade its component. */
enum findings_depth { FINDINGS_READINESS, FINDINGS_SCRAPE, FINDINGS_ALL };

struct findings {
    struct stats_job stats;
    enum findings_depth depth;
    bool lists_passed;
    int64_t clock_lead_ms; /* of the node over the client */
    bool has_client_clock;
    /* ---- */
    json_t *items; /* schema Finding; NULL until the job has run */
    uint64_t counts[FINDING_CODES], omitted;
    json_t *vanished; /* like an item, but only for the verdict; NULL: none */
    bool is_starting; /* members may still be connecting, and none was lost */
    unsigned pending; /* see findings_resume() */
    struct follower_walk walk;
    job_fn *run;       /* see findings_refresh() */
    json_t *followers; /* the tally of `walk`, by configuration */
    /* This light consumer reaches no full member, so its state of other nodes is stale. */
    bool reaches_no_full_member;
};

job_fn findings_run, findings_release;

/* Call `run` with the job as soon as the states of rollouts are current, also on a consumer. */
void findings_refresh(struct findings *f, job_fn *run);

/* A check that continues later increments `pending`, and calls this function at its end. It may add
 * findings only while job_is_open(). */
void findings_resume(struct findings *f);

/* `subject` names what the finding is about, and may be NULL. Returns the borrowed item, or NULL if
 * the finding is only counted or is hidden from the caller. */
json_t *findings_add(struct findings *f, enum finding code, const char *subject,
                     const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));
/* Replace a string of an item, which may be NULL. */
void finding_set(json_t *item, const char *field, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Replace each `placeholder` in the remedy for the command line by `name`, quoted for a shell. `item`
 * may be NULL. */
void finding_fill_remedy(json_t *item, const char *placeholder,
                         const char *name);
/* Adapt the remedy for a clone if this node has no cluster that the copy could join. Returns `item`. */
json_t *finding_set_clone_remedy(const struct findings *f, json_t *item);
/* Record that a check has found no problem. */
void findings_pass(struct findings *f, const char *check, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool findings_may_show(const struct findings *f, enum scope scope);

/* "a, b, c, d and 2 more". Start with a zeroed struct, and call name_list_end() once. */
struct name_list {
    struct errmsg names;
    size_t len;
};
void name_list_add(struct name_list *l, const char *name);
const char *name_list_end(struct name_list *l);

typedef void findings_check_fn(struct findings *f);
findings_check_fn check_replicas, check_components, check_http, check_sockets,
    check_members, check_addresses, check_discovery, check_peers, check_node,
    check_content, check_logins, check_sites;

/* Returns a new array with the cost of losing each site, or NULL without memory. */
json_t *sites_describe(struct daemon *d);
