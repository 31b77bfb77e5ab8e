/* The work that the client does for a node that is too old to do it.
 *
 * Thread: main. */
#pragma once

#include "cli/cmd/cmd.h"

struct doctor;

/* ---- up to 0.4.0: no GET /findings ---- */

/* Run the checks of `firn doctor` in the client. */
void legacy_run_checks(struct doctor *d);
/* The caller owns `*problems`, as in `firn status --json`. Unless `rollout` is NULL, it receives a
 * shortage of replicas that nodes are fetching. The errors are those of api_call(). */
ERR_RESULT enum err legacy_read_problems(struct cli *c, const json_t *node,
                                         json_t **problems, json_t **rollout,
                                         struct errmsg *em);
/* Read a sample of GET /metrics, as in "firn_peers{state=\"connected\"}", or the sum over all labels
 * of a name. The result is false if there is no such number. */
bool metrics_find(const char *text, const char *sample, double *out);
bool metrics_sum(const char *text, const char *name, double *out);

/* ---- up to 0.3.0 ---- */

/* Replace `*doc` by a page whose `items` are the log lines of all members after `cursors`. That
 * object is empty at first, and each call advances it. */
ERR_RESULT enum err legacy_merge_logs(struct cli *c, const struct opts *o,
                                      unsigned lines, json_t *cursors,
                                      json_t **doc, struct errmsg *em);

/* Count the configurations whose current revision no other online member has, and print their
 * names below `heading`, unless that is NULL. A node of 0.2.0 has none. */
ERR_RESULT enum err legacy_check_configs(struct cli *c, const char *id,
                                         const char *heading, size_t *count,
                                         struct errmsg *em);

/* Wait until that count is zero. In 0.3.0, the state of a drain covers only images. */
ERR_RESULT enum err legacy_wait_for_configs(struct cli *c, const char *name,
                                            const char *id, struct errmsg *em);

/* Returns ERR_UNSUPPORTED if the node knows no name rules, and otherwise as api_call(). */
ERR_RESULT enum err legacy_check_rules(struct cli *c, struct errmsg *em);

/* ---- up to 0.2.0 ---- */

/* Rewrite the settings in `values` in the forms that the node reads. Returns true if any has changed. */
bool legacy_make_plain(struct cli *c, json_t *values);
