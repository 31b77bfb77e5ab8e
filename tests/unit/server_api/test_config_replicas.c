/* When a member gives up its replica of an earlier revision. The store is real; the other member and
 * the state of Raft are simulated. */
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "daemon_fixture.h"
#include "images/catalogue_int.h"
#include "images/survey.h"
#include "raft/consensus_int.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/kv/kv.h"
#include "store/named/hold_kinds.h"
#include "until.h"

#define EXCEEDS_ANY_DISK (UINT64_C(1) << 52)
#define OUTAGE_S 120 /* longer than a replica waits for its record */

/* Without any flag, the node lacks space, both members have both revisions, and the peer ranks first. */
enum situation {
    HAS_SPACE = 1 << 0,
    LACKS_LEADER = 1 << 1,
    LACKS_CURRENT = 1 << 2, /* although the node's own report still lists it */
    RANKS_FIRST = 1 << 3,
    IS_ROLLBACK = 1 << 4,
    PEER_IS_EPHEMERAL = 1 << 5,
    PEER_LACKS_CURRENT = 1 << 6,
    PEER_LACKS_EARLIER = 1 << 7,
    LACKS_RECORD = 1 << 8,
    FINDS_LEADER_LATE = 1 << 9,
    IS_DRAINING = 1 << 10
};

static struct {
    unsigned situation;
    struct daemon_fixture f;
    struct key peer;
    struct survey survey;
    struct node_kv *kv;
    struct configs *configs;
    char name[IMAGE_NAME_SIZE];
    struct hash earlier, current;
    bool has_surveyed, is_done;
    enum err err;
} rig;

static atomic_int skipped_s;

int clock_gettime(clockid_t id, struct timespec *out)
{
    if (syscall(SYS_clock_gettime, id, out) != 0)
        return -1;
    if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE)
        out->tv_sec += atomic_load(&skipped_s);
    return 0;
}

static void on_done(enum err e, void *arg)
{
    rig.is_done = true;
    rig.err = e;
}

static enum err await_result(void)
{
    RUN_UNTIL(rig.f.node->loop, rig.is_done);
    rig.is_done = false;
    return rig.err;
}

/* ---- the members ----------------------------------------------------------*/

static bool is_online(const struct node_id *id, void *arg)
{
    return true;
}

static bool is_full(const struct node_id *id, void *arg)
{
    return false;
}

static bool get_member(const struct node_id *id, struct survey_member *out,
                       void *arg)
{
    out->is_ephemeral =
        rig.situation & PEER_IS_EPHEMERAL && node_id_equal(id, &rig.peer.id);
    return true;
}

static size_t count_members(bool with_ephemeral, void *arg)
{
    rig.has_surveyed = true;
    return 2;
}

static void add_member(const struct node_id *id)
{
    char key[CATALOGUE_NODE_KEY_SIZE];

    catalogue_node_key(NODE_KEY, id, key);
    catalogue_write(rig.survey.catalogue, key,
                    "{\"day\":\"9999-01-01\",\"weight\":1,\"auto\":true}",
                    on_done, NULL);
    CHECK_OK(await_result());
}

static void drain_member(const struct node_id *id)
{
    char key[CATALOGUE_NODE_KEY_SIZE];

    catalogue_node_key(DRAIN_KEY, id, key);
    catalogue_write(rig.survey.catalogue, key, "{\"epoch\":0}", on_done, NULL);
    CHECK_OK(await_result());
}

static void open_survey(struct node *n)
{
    const struct catalogue_config cfg = {
        .loop = n->loop, .docs = n->docs, .document = NODE_DOC_IMAGES};

    rig.survey = (struct survey){
        .loop = n->loop,
        .cluster = {is_online, is_full, get_member, count_members, NULL},
        .self_id = n->key.id};
    CHECK_OK(catalogue_new(&cfg, &rig.survey.catalogue));
    catalogue_sync(rig.survey.catalogue, on_done, NULL);
    CHECK_OK(await_result());
    key_from_seed((uint8_t[KEY_SEED_LEN]){1}, &rig.peer);
    add_member(&n->key.id);
    add_member(&rig.peer.id);
}

/* ---- the configuration ----------------------------------------------------*/

/* The ranks of the members depend on the name. */
static void choose_name(bool ranks_first)
{
    static const struct placement_policy policy = {CONFIG_REPLICAS, "", ""};
    struct placement_pool *pool;
    struct hash hash;
    unsigned number = 0;

    survey_nodes(&rig.survey);
    pool = roster_pool(&rig.survey.roster, &policy);
    CHECK_EQ_U64(pool->len, 2);
    do {
        CHECK(number < 1000);
        snprintf(rig.name, sizeof rig.name, "app%u", number++);
        hash = config_name_hash(rig.name);
        placement_start(pool, &hash);
    } while ((placement_next(pool) == rig.survey.self) != ranks_first);
}

static struct store_tag make_tag(const struct hash *hash)
{
    char text[HASH_TEXT_SIZE];
    struct store_tag tag;

    hash_format(hash, text);
    tag = hold_make_tag(HOLD_CONFIGURATION, rig.name, text, 0);
    tag.hash = *hash;
    return tag;
}

static struct hash make_content(const char *bytes, bool is_held)
{
    struct store_tag tag;
    struct hash hash;

    hash_bytes(bytes, strlen(bytes), &hash);
    if (!is_held)
        return hash;
    store_put_small(rig.f.node->store, &hash, bytes, strlen(bytes), on_done,
                    NULL);
    CHECK_OK(await_result());
    tag = make_tag(&hash);
    store_tag_set(rig.f.node->store, &tag, on_done, NULL);
    CHECK_OK(await_result());
    return hash;
}

static void add_revision(struct config_record *record, const struct hash *hash)
{
    const struct config_revision revision = {
        .hash = *hash,
        .bytes = rig.situation & HAS_SPACE ? 0 : EXCEEDS_ANY_DISK,
        .node = rig.peer.id};

    config_record_add(record, &revision, &(struct release_plan){0});
}

static void publish_revisions(void)
{
    struct config_record record = {0};
    char key[CONFIG_KEY_SIZE], *value;

    if (rig.situation & IS_ROLLBACK)
        add_revision(&record, &rig.current);
    add_revision(&record, &rig.earlier);
    add_revision(&record, &rig.current);
    value = config_record_format(&record);
    configs_take_key(rig.configs,
                     &(struct kv_entry){.key = config_key(rig.name, NULL, key),
                                        .value = slice_of_string(value),
                                        .revision = 1});
    free(value);
    CHECK_EQ_U64(configs_find(rig.configs, rig.name)->record.len, record.len);
}

static void report_holdings(void)
{
    struct config_holding own = {{rig.earlier, rig.current}, 2}, other = {0};

    if (!(rig.situation & PEER_LACKS_EARLIER))
        other.hashes[other.len++] = rig.earlier;
    if (!(rig.situation & PEER_LACKS_CURRENT))
        other.hashes[other.len++] = rig.current;
    configs_note_holding(rig.configs, rig.name, &rig.f.node->key.id, &own);
    configs_note_holding(rig.configs, rig.name, &rig.peer.id, &other);
}

static void ignore_change(void *arg)
{
}

static void open_configs(struct node *n)
{
    CHECK_OK(node_kv_new(n, &rig.kv));
    CHECK_OK(configs_new(&(struct configs_config){.node = n,
                                                  .kv = rig.kv,
                                                  .changed = ignore_change},
                         &rig.configs));
    RUN_UNTIL(n->loop, configs_is_loaded(rig.configs));
}

/* ---- a pass ---------------------------------------------------------------*/

static void run_pass(struct config_replicas *k)
{
    rig.has_surveyed = false;
    config_replicas_reconcile(k);
    RUN_UNTIL(rig.f.node->loop, rig.has_surveyed);
}

/* The node has no link to its leader, so it writes no report. */
static void run_replicas(struct node *n)
{
    struct consensus raft = {.is_in_cluster = true,
                             .member.id = 1,
                             .state.has_leader =
                                 !(rig.situation & LACKS_LEADER)};
    struct config_replicas *k;

    map_init(&raft.statuses, NODE_ID_LEN, 1);
    CHECK_OK(config_replicas_new(
        &(struct config_replicas_config){n, rig.f.daemon->hosts, &raft,
                                         rig.configs, &rig.survey},
        &k));
    run_pass(k);
    if (rig.situation & FINDS_LEADER_LATE) {
        atomic_fetch_add(&skipped_s, OUTAGE_S);
        loop_run_once(n->loop, 0); /* updates the loop's clock */
        run_pass(k);
        raft.state.has_leader = true;
        run_pass(k);
    }
    config_replicas_close(k); /* waits for the releases */
    config_replicas_free(k);
}

static void on_tag(enum err e, const struct store_tag *tags, size_t len,
                   bool more, void *arg)
{
    on_done(e, arg);
}

static bool has_tag(const struct hash *hash)
{
    store_tag_get(rig.f.node->store, make_tag(hash).name, on_tag, NULL);
    return await_result() == ERR_OK;
}

static bool keeps_earlier(unsigned situation)
{
    bool has_current = !(situation & LACKS_CURRENT), has_earlier;

    log_setup(LOG_OFF, LOG_TEXT);
    rig.situation = situation;
    fixture_open(&rig.f, NULL);
    open_survey(rig.f.node);
    open_configs(rig.f.node);
    choose_name(situation & RANKS_FIRST);
    if (situation & IS_DRAINING)
        drain_member(&rig.f.node->key.id);
    rig.earlier = make_content("earlier", true);
    rig.current = make_content("current", has_current);
    if (!(situation & LACKS_RECORD))
        publish_revisions();
    report_holdings();

    run_replicas(rig.f.node);
    CHECK(has_tag(&rig.current) == has_current);
    has_earlier = has_tag(&rig.earlier);

    configs_close(rig.configs);
    node_kv_free(rig.kv);
    configs_free(rig.configs);
    catalogue_free(rig.survey.catalogue);
    survey_clear(&rig.survey);
    fixture_close(&rig.f);
    return has_earlier;
}

TEST(earlier_revision, yields_if_a_higher_member_has_both_revisions)
{
    CHECK(!keeps_earlier(0));
}

TEST(earlier_revision, yields_to_a_missing_current_one_at_any_rank)
{
    CHECK(!keeps_earlier(LACKS_CURRENT | RANKS_FIRST));
}

TEST(earlier_revision, stays_without_a_leader)
{
    CHECK(keeps_earlier(LACKS_LEADER));
}

TEST(earlier_revision, stays_while_there_is_space)
{
    CHECK(keeps_earlier(HAS_SPACE));
}

TEST(earlier_revision, stays_on_a_draining_member_with_space)
{
    CHECK(keeps_earlier(HAS_SPACE | LACKS_CURRENT | IS_DRAINING));
}

TEST(earlier_revision, stays_after_a_rollback)
{
    CHECK(keeps_earlier(IS_ROLLBACK));
}

TEST(earlier_revision, stays_on_the_first_member)
{
    CHECK(keeps_earlier(RANKS_FIRST));
}

TEST(earlier_revision, stays_if_the_peer_lacks_it)
{
    CHECK(keeps_earlier(PEER_LACKS_EARLIER));
}

TEST(earlier_revision, stays_if_the_peer_lacks_the_current_one)
{
    CHECK(keeps_earlier(PEER_LACKS_CURRENT));
}

TEST(earlier_revision, stays_if_the_peer_is_ephemeral)
{
    CHECK(keeps_earlier(LACKS_CURRENT | RANKS_FIRST | PEER_IS_EPHEMERAL));
}

TEST(earlier_revision, stays_if_only_this_node_reports_it)
{
    CHECK(keeps_earlier(LACKS_CURRENT | PEER_LACKS_EARLIER));
}

TEST(earlier_revision, waits_for_its_record_after_a_long_time_without_a_leader)
{
    CHECK(keeps_earlier(LACKS_RECORD | LACKS_LEADER | FINDS_LEADER_LATE));
}
