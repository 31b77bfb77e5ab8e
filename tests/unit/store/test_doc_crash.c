/* A process that writes documents is killed, again and again. */
#include "docs.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/rng.h"

#define ROUNDS 12
#define KEYS 1500

/* Entry `n` of all that are ever written: by far not each has its own key. */
static struct item item_of(uint64_t n, char text[24])
{
    char key[16];

    snprintf(key, sizeof key, "%04u", (unsigned)(n * 7919 % KEYS));
    snprintf(text, 24, "text %u", (unsigned)n);
    return text_item(1, key, n + 1, text);
}

struct run {
    int64_t doc;
    uint64_t begin, end;
};

static enum err write_run(struct db *db, void *arg)
{
    const struct run *r = arg;
    enum err e = ERR_OK;

    for (uint64_t n = r->begin; n < r->end && e == ERR_OK; n++) {
        char text[24];
        struct item it = item_of(n, text);
        struct doc_entry entry = entry_of(&it);
        struct doc_put out;

        e = doc_put_content(db, &entry.hash, text, strlen(text), false);
        if (e == ERR_OK)
            e = doc_put(db, r->doc, &entry, true, &out);
    }
    return e;
}

/* Says up to which entry all are on disk. */
static void write_forever(const char *dir, int pipe_fd, uint64_t begin)
{
    struct run r = {.doc = 1, .begin = begin};
    struct fixture f;

    fixture_open_at(&f, dir);
    for (;; r.begin = r.end) {
        r.end = r.begin + 1 + rng_below(300);
        CHECK_OK(step(&f, STORE_WRITE, write_run, &r));
        if (write(pipe_fd, &r.end, sizeof r.end) != sizeof r.end)
            _exit(1);
    }
}

static pid_t start_child(const char *dir, int *fd, uint64_t begin)
{
    int ends[2];
    pid_t pid;

    CHECK(pipe(ends) == 0);
    fflush(stdout);
    pid = fork();
    CHECK(pid >= 0);
    if (pid == 0) {
        close(ends[0]);
        write_forever(dir, ends[1], begin);
        _exit(1);
    }
    close(ends[1]);
    *fd = ends[0];
    return pid;
}

/* Returns what was acknowledged last. */
static uint64_t write_and_kill(const char *dir, uint64_t begin)
{
    struct timespec ts = {.tv_nsec = (long)rng_below(4000000)};
    uint64_t acked = begin, acks = 1 + rng_below(8);
    struct pollfd pfd = {.events = POLLIN};
    pid_t pid = start_child(dir, &pfd.fd, begin);

    while (acks-- > 0)
        CHECK(read(pfd.fd, &acked, sizeof acked) == sizeof acked);
    ppoll(&pfd, 1, &ts, NULL);
    kill(pid, SIGKILL);
    waitpid(pid, NULL, 0);
    while (read(pfd.fd, &acked, sizeof acked) == sizeof acked)
        ;
    close(pfd.fd);
    return acked;
}

/* All up to `acked` are there; then up to 300 more, all or none. Returns the
 * number of the next. */
static uint64_t check_all(struct fixture *f, uint64_t acked)
{
    static struct item items[KEYS + 1];
    size_t len = read_items(f, 1, items, KEYS + 1);
    uint64_t newest = 0;

    check_doc(f, 1);
    for (size_t i = 0; i < len; i++)
        newest = items[i].e.timestamp > newest ? items[i].e.timestamp : newest;
    CHECK(newest >= acked && newest <= acked + 300);
    CHECK_EQ_U64(len, newest < KEYS ? newest : KEYS);
    for (uint64_t n = newest > KEYS ? newest - KEYS : 0; n < newest; n++) {
        char text[24];
        struct item want = item_of(n, text);
        struct item *got =
            bsearch(&want, items, len, sizeof items[0], compare_items);

        CHECK(got != NULL);
        check_same_item(got, &want);
        if (n % 97 == 0)
            check_content(f, &want.e.hash, (uint8_t *)text, strlen(text));
    }
    return newest;
}

TEST(doc_crash, nothing_acknowledged_is_lost_when_killed)
{
    char dir[500];
    struct fixture f;
    uint64_t next = 0;

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    fixture_open_at(&f, dir);
    CHECK(make_doc(&f, 1) == 1);
    fixture_close(&f);
    for (unsigned round = 0; round < ROUNDS; round++) {
        uint64_t acked = write_and_kill(dir, next);

        fixture_open_at(&f, dir);
        next = check_all(&f, acked);
        fixture_close(&f);
    }
    /* Of contents only those that are named stay. */
    fixture_open_at(&f, dir);
    WAIT_UNTIL(&f, ({
        struct store_stats st;
        store_get_stats(f.store, &st);
        st.blobs_complete + st.contents <= KEYS;
    }));
    fixture_close(&f);
}
