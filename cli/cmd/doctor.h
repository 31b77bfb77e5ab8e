/* firn doctor, inside: what is known of the node, and how findings are printed.
 * Each check is a function that prints at least one finding, or nothing when it
 * does not apply.
 *
 *     doctor.c          questions to the node, output, checks of the node
 *     doctor_net.c      checks of its network and of its peers
 *     doctor_machine.c  checks of this machine, and why no node runs
 *
 * Thread: main. */
#pragma once

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "cli/util/cli.h"

struct opts;

enum doctor_verdict { DOCTOR_OK, DOCTOR_WARN, DOCTOR_FAIL, DOCTOR_VERDICTS };

struct doctor {
    struct cli *c;
    const struct opts *o;
    bool is_here;         /* the node is, or would be, on this machine */
    struct addr http;     /* is_here: where the URL leads */
    json_t *node;         /* GET /api/v1/node; NULL: no node answers */
    enum err answer;      /* why not */
    json_t *settings;     /* name: setting; NULL: not known */
    char *metrics;        /* Prometheus' text; NULL: not known */
    uint64_t asked_ms;    /* wall clock before and after the node said */
    uint64_t answered_ms; /* its own time, `date` */
    char date[40];
    char data_dir[1024]; /* "" not known */
    size_t counts[DOCTOR_VERDICTS];
    enum err failed; /* of writing */
};

/* Print one finding. `hint` says what to do; NULL or "": nothing. */
void doctor_say(struct doctor *d, enum doctor_verdict v, const char *check,
                const char *hint, const char *fmt, ...)
    __attribute__((format(printf, 5, 6)));

/* A setting of the node as it is written in the file; "" when not known. */
const char *doctor_setting(const struct doctor *d, const char *name);

/* The same as a number; `otherwise` when not known. */
double doctor_number(const struct doctor *d, const char *name,
                     double otherwise);

/* ---- checks: doctor_net.c ---- */
void doctor_cluster(struct doctor *d);
void doctor_p2p(struct doctor *d);
void doctor_addresses(struct doctor *d); /* own ones, and as others see us */
void doctor_discovery(struct doctor *d);
void doctor_peers(struct doctor *d);

/* ---- checks: doctor_machine.c ---- */

/* When is_here. */
void doctor_time(struct doctor *d); /* does anything keep the clock? */
void doctor_buffers(struct doctor *d);
void doctor_multicast(struct doctor *d);
void doctor_space(struct doctor *d); /* inodes; without a node also bytes */

/* When is_here and no node answers. */
void doctor_config(struct doctor *d); /* is there a file of settings? */
void doctor_lock(struct doctor *d);
void doctor_ports(struct doctor *d);
void doctor_avahi(struct doctor *d);
void doctor_limits(struct doctor *d); /* of this shell */

/* ---- values in the text of GET /metrics -------------------------------------*/

/* The value of the sample that begins so: "process_max_fds", or with all its
 * labels as the node writes them: "firn_peers{state=\"connected\"}". `text` is
 * NUL-terminated. False when there is none, or it is no number. */
bool metrics_find(const char *text, const char *sample, double *out);

/* The sum over all samples of that name, whatever their labels; false when
 * there is none. */
bool metrics_sum(const char *text, const char *name, double *out);
