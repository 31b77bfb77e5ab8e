/* The keys that a consumer may write: the reports of its own followers,
 *
 *     firn/followers/NAME/NODE/ID
 *
 * where NODE is the consumer's id. The leader checks a command before it appends the command to the
 * log, so the state machine treats all commands alike.
 *
 * Thread: any; no state. */
#pragma once

#include "crypto/id.h"
#include "raft/kv.h"

#define CONSUMER_VALUE_MAX (8u << 10) /* bytes of one report */
/* The limits of all reports of one consumer. Bytes count keys and values. */
#define CONSUMER_KEYS_MAX 256
#define CONSUMER_BYTES_MAX (128u << 10)

/* Does the command store or delete a report of this consumer? */
bool consumer_may_write(const struct node_id *consumer,
                        const struct kv_command *c);

/* The consumer that a key names. Its command must have passed consumer_may_write(). */
struct node_id consumer_of_report(struct slice key);

/* Check a command that has passed consumer_may_write() against the current keys. A command that
 * does not enlarge the consumer's reports always fits.
 *   ERR_NOT_FOUND  no configuration has ever had the name NAME
 *   ERR_TOO_LARGE  the consumer would exceed its limits, or the reserve is nearly used up */
ERR_RESULT enum err consumer_check_quota(const struct kv *kv,
                                         const struct kv_command *c);
