/* The names of members in Prometheus. Thread: any. */
#pragma once

#include <stddef.h>

#include "server/findings/member_status.h"

#define PROMETHEUS_INSTANCE_SIZE (NODE_NAME_MAX + 1 + NODE_ID_SHORT_SIZE)

/* The label `instance` of the member `m`, which is one of `all`. Prometheus would merge the
 * series of two targets with the same instance, so a name that is not unique gets a part of the
 * id. */
void prometheus_instance(const struct member_report *m,
                         const struct member_report *all, size_t len,
                         char out[static PROMETHEUS_INSTANCE_SIZE]);
