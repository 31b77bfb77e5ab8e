/* kv_follow and kv_walk over a scripted consensus module: each page has one of the keys "a" and
 * "b", and the test completes each read by hand. */
#include "server/fleet/kv/follow.h"

#include <string.h>

#include "server/fleet/kv/kv.h"
#include "until.h"

static struct loop *loop;
static struct kv_watcher *watcher;
static consensus_done_fn *pending;
static void *pending_arg;
static char next_key;
static char seen[32]; /* "(" for begin, the keys, ")" for end */

/* These definitions replace those of server/fleet/kv/kv.c and p2p/raft. */
bool node_kv_is_current(struct node_kv *kv)
{
    return true;
}

void consensus_read(struct consensus *c, const struct consensus_query *r,
                    struct slice key, struct slice after, uint64_t timeout_ms,
                    consensus_done_fn *done, void *arg)
{
    CHECK(pending == NULL);
    next_key = (char)(after.len == 0 ? 'a' : after.ptr[0] + 1);
    pending = done;
    pending_arg = arg;
}

bool consensus_next_entry(struct slice *entries, struct kv_entry *out)
{
    if (entries->len == 0)
        return false;
    *out = (struct kv_entry){.key = *entries};
    entries->len = 0;
    return true;
}

void consensus_write(struct consensus *c, const struct kv_command *command,
                     uint64_t timeout_ms, consensus_done_fn *done, void *arg)
{
    test_fail(__FILE__, __LINE__, "a follower must not write");
}

void consensus_get_info(const struct consensus *c, struct consensus_info *out)
{
    *out = (struct consensus_info){0};
}

const struct kv_change *node_kv_after(const struct node_kv *kv,
                                      uint64_t revision, bool *is_lost)
{
    *is_lost = true;
    return NULL;
}

/* clang-format off */
const struct kv_change *node_kv_next(const struct node_kv *kv, const struct kv_change *c) { return NULL; }
struct consensus *node_kv_consensus(struct node_kv *kv) { return NULL; }
struct loop *node_kv_loop(const struct node_kv *kv) { return loop; }
uint64_t node_kv_revision(const struct node_kv *kv) { return 0; }
uint64_t node_kv_resets(const struct node_kv *kv) { return 0; }
void node_kv_watch(struct node_kv *kv, struct kv_watcher *w) { watcher = w; }
void node_kv_unwatch(struct kv_watcher *w) { watcher = NULL; }

static void begin(void *arg) { seen[strlen(seen)] = '('; }
static void take(const struct kv_entry *e, void *arg) { seen[strlen(seen)] = (char)*e->key.ptr; }
static void end(void *arg) { seen[strlen(seen)] = ')'; }
/* clang-format on */

static void complete_read(enum err e)
{
    consensus_done_fn *done;
    uint8_t key;

    RUN_UNTIL(loop, pending != NULL);
    done = pending;
    pending = NULL;
    key = (uint8_t)next_key;
    done(e, &(struct consensus_result){.has_more = key == 'a'},
         (struct slice){&key, e == ERR_OK}, pending_arg);
}

TEST(follow, a_failed_read_is_repeated_until_the_keys_are_complete)
{
    struct kv_follow_config cfg = {
        .prefix = "", .begin = begin, .take = take, .end = end};
    struct kv_follow *f;

    CHECK_OK(loop_new(&loop));
    CHECK_OK(kv_follow_new(&cfg, &f));
    complete_read(ERR_UNREACHABLE);
    complete_read(ERR_OK);
    complete_read(ERR_LIMIT);
    CHECK_STR(seen, "(a");
    complete_read(ERR_OK);
    CHECK_STR(seen, "(ab)");

    /* A change during the backoff, or during a read, starts from the first key again. */
    watcher->fn(watcher);
    complete_read(ERR_OK);
    complete_read(ERR_UNREACHABLE);
    watcher->fn(watcher);
    watcher->fn(watcher);
    complete_read(ERR_OK);
    complete_read(ERR_OK);
    complete_read(ERR_OK);
    CHECK_STR(seen, "(ab)(a((ab)");

    /* A node outside a cluster has no keys. */
    watcher->fn(watcher);
    complete_read(ERR_UNSUPPORTED);
    CHECK_STR(seen, "(ab)(a((ab)()");

    /* The follower can be freed during the backoff. */
    watcher->fn(watcher);
    complete_read(ERR_UNREACHABLE);
    kv_follow_free(f);
    CHECK(pending == NULL);
    loop_free(loop);
}
