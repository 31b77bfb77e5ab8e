/* Documents after a power cut: what was acknowledged is there, and all that is
 * derived from entries agrees with them. */
#include "../../unit/store/docs.h"
#include "power.h"

#define CUTS 8
#define BATCH 200
#define BATCHES 40

struct cut {
    char dir[500];
    uint64_t acked; /* batches */
};

static struct cut cuts[CUTS];
static size_t cuts_len;

/* Number `i` of a batch: later ones replace some of the earlier. */
static struct item item_of(uint64_t batch, uint64_t i, char text[32])
{
    char key[KEY_ROOM];

    snprintf(key, sizeof key, "%03u/%u", (unsigned)i,
             (unsigned)(batch % (1 + i % 9)));
    snprintf(text, 32, "%u of %u", (unsigned)i, (unsigned)batch);
    return text_item((uint8_t)(1 + i % 3), key, batch + 1, text);
}

struct batch {
    int64_t doc;
    uint64_t number;
};

static enum err write_batch(struct db *db, void *arg)
{
    const struct batch *b = arg;
    enum err e = ERR_OK;

    for (uint64_t i = 0; i < BATCH && e == ERR_OK; i++) {
        char text[32];
        struct item it = item_of(b->number, i, text);
        struct doc_entry entry = entry_of(&it);
        struct doc_put out;

        e = doc_put_content(db, &entry.hash, text, strlen(text), false);
        if (e == ERR_OK)
            e = doc_put(db, b->doc, &entry, true, &out);
    }
    return e;
}

static void cut_power(const struct fixture *f, uint64_t acked)
{
    struct cut *c = &cuts[cuts_len];

    if (cuts_len == CUTS)
        return;
    snprintf(c->dir, sizeof c->dir, "%s/cut%zu", test_dir(), cuts_len++);
    c->acked = acked;
    power_cut(f->dir, c->dir);
}

static void live(struct fixture *f)
{
    struct batch b = {.doc = make_doc(f, 1)};

    for (; b.number < BATCHES; b.number++) {
        struct stepping s = {.fn = write_batch, .arg = &b};
        uint64_t rounds = rng_below(12);

        store_step(f->store, STORE_WRITE, run_step, step_done, &s);
        while (!s.answer.is_there && rounds-- > 0)
            loop_run_once(f->loop, 1);
        if (b.number % (BATCHES / (CUTS - 1) + 1) == 0)
            cut_power(f, b.number + s.answer.is_there);
        wait_for(f, &s.answer);
        CHECK_OK(s.answer.e);
    }
    cut_power(f, b.number);
}

/* The newest entry of each key that was acknowledged, or one of the batch that
 * was under way, and its content. */
static void check_entry(struct fixture *f, const struct model *m, size_t at,
                        uint64_t acked)
{
    const struct item *it = &m->at[at];
    struct answer a;

    CHECK(it->e.timestamp <= acked + 1);
    CHECK_OK(stat_blob(f, &it->e.hash, &a));
    CHECK(a.item.complete);
}

static void check_cut(const struct cut *c)
{
    static struct item items[10000];
    struct model want = {0}, got = {.at = items};
    struct fixture f;

    fixture_open_at(&f, c->dir);
    check_doc(&f, 1);
    got.len = read_items(&f, 1, items, 10000);
    for (uint64_t n = 0; n < c->acked * BATCH; n++) {
        char text[32];
        struct item it = item_of(n / BATCH, n % BATCH, text);

        model_put(&want, &it);
    }
    /* One more batch may be there, or not; but all of it or nothing. */
    if (got.len > 0 && got.at[0].e.timestamp == c->acked + 1) {
        for (uint64_t i = 0; i < BATCH; i++) {
            char text[32];
            struct item it = item_of(c->acked, i, text);

            model_put(&want, &it);
        }
    }
    check_same(&f, 1, &want);
    for (size_t i = 0; i < got.len; i += 1 + rng_below(40))
        check_entry(&f, &got, i, c->acked);
    fixture_close(&f);
    free(want.at);
}

static void cut_and_check(bool torn)
{
    struct fixture f;

    cuts_len = 0;
    power_watch(torn);
    fixture_open(&f);
    live(&f);
    fixture_close(&f);
    power_rest();
    CHECK_EQ_U64(cuts_len, CUTS);
    for (size_t i = 0; i < cuts_len; i++)
        check_cut(&cuts[i]);
}

TEST(doc_power, nothing_acknowledged_is_lost_when_files_are_old_or_new)
{
    cut_and_check(false);
}

TEST(doc_power, nothing_acknowledged_is_lost_when_files_are_torn)
{
    cut_and_check(true);
}
