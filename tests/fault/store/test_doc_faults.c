/* Documents while memory, the disk or the database fails: a step is done or it
 * is not, and what is acknowledged stays. */
#include "../../unit/store/docs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/log.h"
#include "fault.h"

#define BATCH 40

static atomic_int fail_write_at; /* the n-th from now on; 0: none */
static atomic_llong room = INT64_MAX;

ssize_t pwrite(int fd, const void *bytes, size_t len, off_t at)
{
    bool is_due = atomic_load(&fail_write_at) > 0 &&
                  atomic_fetch_sub(&fail_write_at, 1) == 1;

    if (is_due || atomic_fetch_sub(&room, (long long)len) < (long long)len) {
        errno = is_due ? EIO : ENOSPC;
        return -1;
    }
    return syscall(SYS_pwrite64, fd, bytes, len, at);
}

/* SQLite's writes end after a page, so that a commit can fail at each of its pages. */
ssize_t pwrite64(int fd, const void *bytes, size_t len, off64_t at)
{
    return pwrite(fd, bytes, len < 4096 ? len : 4096, at);
}

/* Nothing need reach the real disk. */
int fdatasync(int fd)
{
    (void)fd;
    return 0;
}

int fsync(int fd)
{
    (void)fd;
    return 0;
}

static void heal(void)
{
    atomic_store(&fail_write_at, 0);
    atomic_store(&room, INT64_MAX);
}

/* ---- a life, of which any part may fail ----------------------------------------*/

struct life {
    struct doc_row row;
    uint64_t batch; /* being written; later ones displace some of the earlier */
    struct model acked;
    struct doc_span all;
    struct doc_sum sum;
    struct reading found;
    struct buf next;
    bool more, is_gone;
};

static struct item item_of(uint64_t batch, uint64_t i, char text[32])
{
    char key[KEY_ROOM];

    snprintf(key, sizeof key, "%u%s", (unsigned)i,
             i % 5 == batch % 5 ? "" : "/x");
    snprintf(text, 32, "%u of %u", (unsigned)i, (unsigned)batch);
    return text_item((uint8_t)(i % 3), key, batch, text);
}

static enum err save_step(struct db *db, void *arg)
{
    struct life *l = arg;

    return doc_save(db, &l->row);
}

static enum err batch_step(struct db *db, void *arg)
{
    struct life *l = arg;
    enum err e = ERR_OK;

    for (uint64_t i = 0; i < BATCH && e == ERR_OK; i++) {
        char text[32];
        struct item it = item_of(l->batch, i, text);
        struct doc_entry entry = entry_of(&it);
        struct doc_put out;

        e = doc_put_content(db, &entry.hash, text, strlen(text), false);
        if (e == ERR_OK)
            e = doc_put(db, l->row.number, &entry, true, &out);
    }
    return e;
}

static enum err look_step(struct db *db, void *arg)
{
    static struct item items[1000];
    struct life *l = arg;
    struct doc_query q = {.limit = 10, .max_looks = 100};
    struct errmsg em = {{0}};
    enum err e = doc_sum(db, l->row.number, &l->all, &l->sum);

    l->found = (struct reading){.items = items, .max = 1000};
    if (e == ERR_OK)
        e = doc_list(db, l->row.number, &q, read_one, &l->found, &l->next,
                     &l->more);
    return e == ERR_OK ? doc_check(db, l->row.number, &em) : e;
}

static enum err end_step(struct db *db, void *arg)
{
    struct life *l = arg;

    return doc_delete(db, l->row.number, 30, &l->is_gone);
}

static void write_batch(struct fixture *f, struct life *l, uint64_t number)
{
    l->batch = number;
    if (step(f, STORE_WRITE, batch_step, l) != ERR_OK)
        return;
    for (uint64_t i = 0; i < BATCH; i++) {
        char text[32];
        struct item it = item_of(number, i, text);

        model_put(&l->acked, &it);
    }
}

static struct life mine, other;

static void begin_life(struct life *l)
{
    static uint16_t ids;

    memset(l, 0, sizeof *l);
    l->row.created_ms = 1;
    memcpy(l->row.id.b, &(uint16_t){++ids}, sizeof ids);
    l->acked.cap = 1000;
    l->acked.at = calloc(1000, sizeof *l->acked.at);
    CHECK(l->acked.at != NULL);
}

/* What the test itself needs is there before anything fails. */
static void begin_lives(void)
{
    begin_life(&mine);
    begin_life(&other);
}

static void end_lives(void)
{
    free(mine.acked.at);
    free(other.acked.at);
}

/* Writes, reads, and has another document come and go. */
static void live(struct fixture *f, uint64_t batches)
{
    struct life *l = &mine;
    struct item it = text_item(1, "k", 1, "x");
    struct blob *b;

    buf_init(&l->next, DOC_KEY_MAX);
    if (l->row.number == 0 && step(f, STORE_WRITE, save_step, l) != ERR_OK) {
        l->row.number = 0;
        return;
    }
    if (get_blob(f, &it.e.hash, &b) == ERR_OK)
        blob_unref(b);
    for (uint64_t n = 1; n <= batches; n++)
        write_batch(f, l, n);
    (void)!step(f, STORE_READ, look_step, l);
    if (step(f, STORE_WRITE, save_step, &other) == ERR_OK)
        write_batch(f, &other, 1);
    for (int i = 0; i < 4 && !other.is_gone; i++)
        (void)!step(f, STORE_WRITE, end_step, &other);
    buf_clear(&l->next);
}

static void check_life(struct fixture *f)
{
    const struct life *l = &mine;

    if (l->row.number == 0)
        return;
    check_doc(f, l->row.number);
    check_same(f, l->row.number, &l->acked);
    for (size_t i = 0; i < l->acked.len; i += 7) {
        struct answer a;

        CHECK_OK(stat_blob(f, &l->acked.at[i].e.hash, &a));
        CHECK(a.item.complete);
    }
}

/* ---- memory ----------------------------------------------------------------------*/

static struct loop *loop;
static struct workers *workers;

static enum err open_store(struct fixture *f)
{
    struct store_config cfg = {
        .dir = f->dir, .loop = loop, .workers = workers, .max_open = 8};

    f->loop = loop;
    return store_open(&cfg, &f->store, &f->em);
}

static void start(struct fixture *f)
{
    log_setup(LOG_OFF, LOG_TEXT);
    *f = (struct fixture){0};
    CHECK_OK(loop_new(&loop));
    CHECK_OK(workers_new(loop, 1, &workers));
}

static void end(void)
{
    workers_free(workers);
    loop_free(loop);
}

TEST(doc_faults, any_failed_allocation_costs_a_step_at_most)
{
    struct fixture f;
    bool is_fired = true;
    unsigned n = 0;

    start(&f);
    while (is_fired) {

        begin_lives();
        snprintf(f.dir, sizeof f.dir, "%.400s/%u", test_dir(), n);
        fault_alloc_fail_at(++n);
        if (open_store(&f) == ERR_OK) {
            live(&f, 2);
            store_close(f.store);
        }
        is_fired = fault_alloc_stop();
        CHECK_OK(open_store(&f));
        check_life(&f);
        store_close(f.store);
        end_lives();
    }
    CHECK(n > 50);
    end();
}

/* ---- the disk -------------------------------------------------------------------*/

TEST(doc_faults, a_write_that_fails_anywhere_costs_a_step_at_most)
{
    struct fixture f;
    unsigned failed = 0;

    start(&f);
    for (int at = 1; at <= 60; at += 3) {
        begin_lives();
        snprintf(f.dir, sizeof f.dir, "%.400s/%d", test_dir(), at);
        CHECK_OK(open_store(&f));
        atomic_store(&fail_write_at, at);
        live(&f, 3);
        failed += atomic_load(&fail_write_at) <= 0;
        heal();
        check_life(&f);
        store_close(f.store);
        CHECK_OK(open_store(&f));
        check_life(&f);
        store_close(f.store);
        end_lives();
    }
    CHECK(failed > 10);
    end();
}

TEST(doc_faults, a_full_disk_refuses_and_recovers_by_itself)
{
    struct fixture f;

    start(&f);
    begin_lives();
    snprintf(f.dir, sizeof f.dir, "%.400s/data", test_dir());
    CHECK_OK(open_store(&f));
    live(&f, 2);
    atomic_store(&room, 20000);
    mine.batch = 50;
    CHECK_ERR(step(&f, STORE_WRITE, batch_step, &mine), ERR_NO_SPACE);
    check_life(&f);
    heal();
    write_batch(&f, &mine, 51);
    check_life(&f);
    store_close(f.store);
    end_lives();
    end();
}

/* ---- the database -------------------------------------------------------------------*/

static void damage(const char *dir)
{
    char path[600];
    off_t len;
    int fd;

    snprintf(path, sizeof path, "%s/firn.db", dir);
    fd = open(path, O_RDWR);
    CHECK(fd >= 0);
    len = lseek(fd, 0, SEEK_END);
    for (unsigned i = 0; i < 1u << dice(8); i++) {
        off_t at = (off_t)dice((uint64_t)len);
        uint8_t byte = (uint8_t)dice(256);

        if (dice(2) == 0)
            at = at / 4096 * 4096 + (off_t)dice(64);
        CHECK(syscall(SYS_pwrite64, fd, &byte, 1, at) == 1);
    }
    close(fd);
}

/* Whatever is answered: nothing dies, and nobody waits for ever. */
TEST(doc_faults, changed_bits_in_the_database_are_borne)
{
    struct fixture f;
    unsigned opened = 0;

    start(&f);
    for (unsigned round = 0; round < 30; round++) {
        begin_lives();
        snprintf(f.dir, sizeof f.dir, "%.400s/%u", test_dir(), round);
        CHECK_OK(open_store(&f));
        live(&f, 3);
        store_close(f.store);
        damage(f.dir);
        if (open_store(&f) == ERR_OK) {
            opened++;
            other.row.number = 0;
            other.is_gone = false;
            live(&f, 4);
            store_close(f.store);
        }
        end_lives();
    }
    CHECK(opened > 5);
    end();
}
