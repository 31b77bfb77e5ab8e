/* Batches and the rewriting of packs under power cuts and failed allocations. */
#include "power.h"

#include "../../unit/store/batch.h"
#include "fault.h"
#include "store/pack/record.h"

#define SIZE 20000
#define BLOBS 6
#define DELETED 4
#define CUTS_MAX 24

struct cut {
    char dir[500];
    bool is_late; /* the batch and the deletions were acknowledged */
};

static struct cut cuts[CUTS_MAX], now;
static size_t cuts_len;

/* Cut the power after each commit, and when a file appears or goes. */
static void run_and_cut(struct fixture *f)
{
    static uint64_t last;
    struct store_stats st;
    uint64_t state;

    loop_run_once(f->loop, 5);
    store_get_stats(f->store, &st);
    state = st.commits * 100 + count_files(f, "blobs/packs");
    if (state == last || cuts_len == CUTS_MAX)
        return;
    last = state;
    cuts[cuts_len] = now;
    snprintf(cuts[cuts_len].dir, sizeof now.dir, "%s/cut%zu", test_dir(),
             cuts_len);
    power_cut(f->dir, cuts[cuts_len++].dir);
}

static void check_cut(const struct cut *c, const struct batch *b)
{
    struct fixture f;

    fixture_open_at(&f, c->dir);
    for (size_t i = 0; i < b->len; i++) {
        struct blob *blob;
        enum err e = get_blob(&f, &b->items[i].hash, &blob);

        blob_unref(blob);
        if (i < DELETED && c->is_late)
            CHECK_ERR(e, ERR_NOT_FOUND);
        else if (e != ERR_NOT_FOUND || c->is_late)
            batch_check(&f, b, i, i + 1);
    }
    fixture_close(&f);
}

TEST(pack_faults, a_power_cut_loses_no_blob_and_brings_no_deleted_one_back)
{
    struct fixture f;
    struct batch b;
    struct answer a = {0};
    char packs[600];

    power_watch(true);
    fixture_open(&f);
    snprintf(packs, sizeof packs, "%s/blobs/packs", f.dir);
    CHECK(mkdir(packs, 0700) == 0);
    batch_make(&b, BLOBS, SIZE, 1);
    store_add_batch(f.store, b.items, b.len, STORE_KEEP, got_done, &a);
    while (!a.is_there)
        run_and_cut(&f);
    CHECK_OK(a.e);
    batch_delete(&f, &b, 0, DELETED);
    now.is_late = true;
    while (find_packs(f.dir).bytes != (BLOBS - DELETED) * (PACK_HEADER + SIZE))
        run_and_cut(&f);
    run_and_cut(&f);
    fixture_close(&f);
    power_rest();
    for (size_t i = 0; i < cuts_len; i++)
        check_cut(&cuts[i], &b);
    batch_clear(&b);
}

TEST(pack_faults, a_batch_survives_every_failed_allocation)
{
    struct fixture f;
    bool has_failed = true;

    fixture_open(&f);
    for (unsigned n = 1; has_failed; n++) {
        struct batch b;
        struct blob *blob = NULL;
        enum err e;

        batch_make(&b, 2, SIZE, n);
        batch_append(&b, 100, n);
        fault_alloc_fail_at(n);
        e = batch_store(&f, &b);
        if (e == ERR_OK)
            e = get_blob(&f, &b.items[0].hash, &blob);
        has_failed = fault_alloc_stop();
        blob_unref(blob);
        CHECK(e == ERR_OK || (e == ERR_NOMEM && has_failed));
        CHECK_OK(batch_store(&f, &b));
        batch_check(&f, &b, 0, b.len);
        CHECK_EQ_U64(count_files(&f, "blobs"), n);
        batch_clear(&b);
    }
    fixture_close(&f);
}
