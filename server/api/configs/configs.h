/* Types and functions that the routes below /configs share.
 *
 * Thread: as each function says. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "server/fleet/configurations/followers.h"
#include "server/fleet/kv/receipts.h"
#include "server/http/call.h"

struct configuration_job;
typedef void config_found_fn(struct configuration_job *j,
                             const struct config_revision *r);

/* The beginning of every job about one configuration. */
struct configuration_job {
    struct http_job job;
    char name[IMAGE_NAME_SIZE];
    uint64_t revision;         /* that the request names; 0: none */
    struct kv_receipt receipt; /* of a change */
    /* ---- */
    bool is_unconfirmed; /* config_job_find() has not reached the leader */
    json_t *result;
    struct config_refusal refusal; /* explains ERR_NOT_FOUND */
    json_t *delivery; /* NULL, or that member of the refusal's problem */
    /* From config_job_tally(): the followers of the newest revision. */
    struct {
        uint64_t revision, applied, failed;
        bool can_retry; /* one that has failed would try again */
        struct follower_list list;
    } tally;
    config_found_fn *found; /* private, as are the following */
    struct follower_walk reports;
    enum err tally_err;
    configs_done_fn *tallied;
    bool accepts_refused;
};

/* [http] Create the job for the name in the path. `size` is that of a struct that begins with a
 * struct configuration_job. The job has no timeout, because each of its steps has one. NULL: replied. */
void *config_job_new(struct call *c, size_t size, job_fn *run);

/* [loop] Run `then` with the job's revision, or with the current one if the request names none.
 * The job fails with ERR_NOT_FOUND if there is no such revision. */
void config_job_find(struct configuration_job *j, config_found_fn *then);

/* [loop] Like config_job_find() for the current revision, but if the node serves none, `then` gets
 * the refused one. It must use only the number. */
void config_job_find_status(struct configuration_job *j, config_found_fn *then);

/* [loop] Count the reports about the newest revision in this node's copy, and call `then` with the job.
 * The errors are those of kv/walk.h. */
void config_job_tally(struct configuration_job *j, configs_done_fn *then);

/* [loop] Why the absence of a name from this node's copy proves nothing, or ERR_OK.
 *   ERR_UNSUPPORTED  the node is in no cluster
 *   ERR_UNREACHABLE  the node has no leader, and may have lost its keys */
enum err config_copy_fault(const struct daemon *d);

/* [loop] Finish the job with a result of consensus.h, and explain it. */
void config_job_finish(struct configuration_job *j, enum err e);

/* [http] Reply with the error of the job, if it has one. False: replied. */
bool config_job_succeeded(struct call *c);

/* [loop] The schema Configuration of openapi.yaml. `c` must not be deleted. Call
 * config_replicas_survey() first. */
json_t *json_configuration(struct daemon *d, const struct configuration *c);
/* [loop] The same, but the fields of the revision are those of `r`. */
json_t *json_configuration_at(struct daemon *d, const struct configuration *c,
                              const struct config_revision *r);

/* [any] Take the job's result, for a reply. */
json_t *config_job_take(struct configuration_job *j);

/* [any] Revision 0 becomes null. */
json_t *json_revision_number(uint64_t number);
