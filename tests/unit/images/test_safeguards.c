/* Short-lived states in which a single condition prevents the deletion of a copy. */
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../documents/live_nodes.h"
#include "images/catalogue_int.h"
#include "images/lifecycle/doubts.h"
#include "images/lifecycle/leftovers.h"
#include "images/overlay_file.h"
#include "store/db.h"
#include "store/named/automatic.h"

#define TWO_DAYS_US (INT64_C(2) * 86400 * 1000000)
#define REPLACEMENT_MS 2000 /* for which an overlay may be missing */

static struct world world;
static struct live_node node, peer;
static struct catalogue *catalogue;
static struct answer result;

static void on_done(enum err e, void *arg)
{
    result = (struct answer){.is_there = true, .e = e};
}

static enum err await_result(void)
{
    RUN_UNTIL(world.loop, result.is_there);
    result.is_there = false;
    return result.e;
}

static struct catalogue *new_catalogue(const char *document)
{
    const struct catalogue_config cfg = {
        .loop = world.loop, .docs = node.docs, .document = document};
    struct catalogue *c;

    CHECK_OK(catalogue_new(&cfg, &c));
    return c;
}

static struct catalogue *read_catalogue(const char *document)
{
    struct catalogue *c = new_catalogue(document);

    catalogue_sync(c, on_done, NULL);
    CHECK_OK(await_result());
    RUN_UNTIL(world.loop, catalogue_has_caught_up(c));
    return c;
}

static void open_cluster(void)
{
    world_open(&world);
    live_node_open(&node, &world, 1, "ours");
    live_node_open(&peer, &world, 2, "ours");
    docs_member(node.docs, &peer.at, true);
    docs_member(peer.docs, &node.at, true);
    catalogue = read_catalogue("catalogue");
}

static void close_cluster(void)
{
    catalogue_free(catalogue);
    live_node_close(&node);
    live_node_close(&peer);
    world_close(&world);
}

/* ---- leftovers ------------------------------------------------------------*/

static struct leftovers leftovers;
static struct hash copy;

static enum err backdate_uses(struct db *db, void *arg)
{
    return db_exec(db, "UPDATE blobs SET used_ms = 1", NULL);
}

/* An automatic copy of os:1. The node dates its entries two days back. */
static void open_with_old_copy(void)
{
    static const char bytes[] = "a disk";

    open_cluster();
    node.ahead_us = -TWO_DAYS_US;
    hash_bytes(bytes, sizeof bytes, &copy);
    store_mark_automatic(node.store, &copy);
    catalogue_put(catalogue, "os", "1", &copy,
                  "{\"size\":7,\"format\":\"raw\"}", on_done, NULL);
    CHECK_OK(await_result());
    store_put_small_cached(node.store, &copy, bytes, sizeof bytes, on_done,
                           NULL);
    CHECK_OK(await_result());
    store_step(node.store, STORE_WRITE, backdate_uses, on_done, NULL);
    CHECK_OK(await_result());
}

static void delete_version(struct catalogue *c)
{
    catalogue_delete(c, "os", "1", &copy, on_done, NULL);
    CHECK_OK(await_result());
}

static bool is_never_needed(const struct hash *h, void *arg)
{
    return false;
}

/* Returns whether a pass has started. */
static bool start_pass(struct catalogue *c)
{
    leftovers = (struct leftovers){
        .catalogue = c, .store = node.store, .is_needed = is_never_needed};
    leftovers_tick(&leftovers);
    return leftovers.pass != NULL;
}

static bool survives_pass(void)
{
    struct store_presence presence;

    RUN_UNTIL(world.loop, leftovers.pass == NULL);
    store_look_up(node.store, &copy, 1, &presence, on_done, NULL);
    CHECK_OK(await_result());
    return presence.is_complete;
}

/* A pass meets this state if the version is added again after the pass has read its tombstone. */
TEST(leftovers, a_listed_version_overrides_a_tombstone)
{
    struct catalogue *listing;

    open_with_old_copy();
    listing = read_catalogue("catalogue");
    docs_unlisten(&listing->listener);
    delete_version(catalogue);
    CHECK(start_pass(listing));
    CHECK(survives_pass());

    CHECK(start_pass(catalogue));
    CHECK(!survives_pass());
    catalogue_free(listing);
    close_cluster();
}

TEST(leftovers, a_pass_ends_when_the_catalogue_has_another_document)
{
    struct catalogue *other;

    open_with_old_copy();
    other = read_catalogue("metadata");
    delete_version(catalogue);
    CHECK(start_pass(catalogue));
    /* As if the node had changed clusters and caught up during one step. */
    leftovers.catalogue = other;
    CHECK(survives_pass());

    CHECK(start_pass(catalogue));
    CHECK(!survives_pass());
    catalogue_free(other);
    close_cluster();
}

TEST(leftovers, no_pass_starts_before_the_catalogue_has_its_document)
{
    open_cluster();
    catalogue_free(catalogue);
    catalogue = new_catalogue("catalogue");
    CHECK(catalogue_has_caught_up(catalogue));
    CHECK(!start_pass(catalogue));
    close_cluster();
}

static void on_cluster_changed(enum err e, const struct errmsg *em, void *arg)
{
    on_done(e, arg);
}

TEST(leftovers, no_pass_starts_during_a_change_of_cluster)
{
    open_cluster();
    docs_change_cluster(node.docs, "theirs", false, on_cluster_changed, NULL);
    CHECK(catalogue_has_caught_up(catalogue));
    CHECK(!start_pass(catalogue));
    CHECK_OK(await_result());
    close_cluster();
}

/* ---- doubts ---------------------------------------------------------------*/

static bool get_permanent_member(const struct node_id *id,
                                 struct survey_member *out, void *arg)
{
    *out = (struct survey_member){0};
    return true;
}

/* Does the node spare a base whose holder is the peer? */
static bool spares_copy(void)
{
    const struct survey s = {.catalogue = catalogue,
                             .cluster.get_member = get_permanent_member,
                             .self_id = node.key.id};

    return doubt_needs_local_copy(&s, &(struct doubt){.holder = peer.key.id});
}

static void note_sparing(enum err e, void *is_spared)
{
    *(bool *)is_spared = spares_copy();
}

TEST(doubts, a_member_spares_its_copy_while_its_claim_is_queued)
{
    struct doubt d = {.name = "os", .version = "1"};
    bool is_spared_between_writes = false, is_spared_during_turn = false;

    open_cluster();
    CHECK(!spares_copy());
    d.node = d.holder = peer.key.id;
    doubt_write(catalogue, &d, note_sparing, &is_spared_between_writes);
    catalogue_take_turn(catalogue, note_sparing, &is_spared_during_turn);
    d.holder = node.key.id;
    doubt_write(catalogue, &d, on_done, NULL);
    CHECK_OK(await_result());
    CHECK(is_spared_between_writes);
    CHECK(is_spared_during_turn);
    close_cluster();
}

TEST(doubts, a_member_spares_its_copy_while_entries_are_unread)
{
    open_cluster();
    catalogue_free(catalogue);
    catalogue = new_catalogue("catalogue");
    catalogue_sync(catalogue, on_done, NULL);
    CHECK(spares_copy());
    CHECK_OK(await_result());
    CHECK(!spares_copy());
    close_cluster();
}

/* ---- overlays -------------------------------------------------------------*/

static void create_file(const char *path, char id[static OVERLAY_FILE_ID_SIZE])
{
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    struct statx st;

    CHECK(fd >= 0 && close(fd) == 0);
    CHECK(statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) == 0);
    if ((st.stx_mask & STATX_BTIME) == 0)
        st.stx_btime = (struct statx_timestamp){0};
    snprintf(id, OVERLAY_FILE_ID_SIZE, "%llu:%lld.%09u", st.stx_ino,
             st.stx_btime.tv_sec, st.stx_btime.tv_nsec);
}

static void ignore_change(void *arg)
{
}

static const struct registered_overlay *check_overlay(struct overlays *o)
{
    overlays_refresh(o, on_done, NULL);
    CHECK_OK(await_result());
    return overlays_next(o, &(struct overlay_filter){.is_own = true},
                         &(size_t){0});
}

TEST(overlays, repeated_checks_leave_time_to_replace_a_deleted_file)
{
    struct registered_overlay r = {
        .name = "os", .version = "1", .host = "host", .is_temporary = true};
    char id[OVERLAY_FILE_ID_SIZE];
    struct overlays *o;
    uint64_t start_ms;

    open_cluster();
    CHECK_OK(overlays_new(&(struct overlays_config){.loop = world.loop,
                                                    .workers = world.workers,
                                                    .catalogue = catalogue,
                                                    .data_dir = node.dir,
                                                    .self = node.key.id,
                                                    .changed = ignore_change},
                          &o));
    snprintf(r.path, sizeof r.path, "%s/vm", test_dir());
    create_file(r.path, id);
    start_ms = loop_now_ms(world.loop);
    overlays_register(o, &r, id, false, on_done, NULL);
    CHECK_OK(await_result());
    RUN_UNTIL(world.loop, check_overlay(o)->is_visible);
    CHECK(unlink(r.path) == 0);
    for (int i = 0; i < 3; i++)
        CHECK(check_overlay(o) != NULL ||
              loop_now_ms(world.loop) >= start_ms + REPLACEMENT_MS);
    overlays_free(o);
    close_cluster();
}
