/* links: firn_store */
/* How fast documents are on disk, printed as one line a figure.
 *
 *     bench_docstore DIR [ENTRIES]   DIR must not exist; 1000000
 *
 * Of puts three figures are told: time in all, with commits and the way to the
 * loop and back; processor time of the steps alone; bytes written. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/loop.h"
#include "base/workers.h"
#include "store/doc.h"

#define AUTHORS 10
#define STEP 500
#define CONTENT 100 /* bytes */
#define SPANS 200
#define PLACES 16
#define PAGE 100

struct bench {
    struct loop *loop;
    struct workers *workers;
    struct store *store;
    const char *dir;
    struct doc_row doc;
    uint64_t entries, at, len; /* being put: at .. at + len */
    uint64_t stride;           /* 1: in order */
    bool with_content;
    uint64_t step_ns;
    bool is_done, is_gone;
    enum err err;
};

static void must(enum err e, const char *what)
{
    if (e == ERR_OK)
        return;
    fprintf(stderr, "%s: %s\n", what, err_text(e));
    exit(1);
}

static uint64_t mix(uint64_t x)
{
    x += UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return x ^ x >> 31;
}

static void fill(void *to, size_t len, uint64_t seed)
{
    for (size_t i = 0; i < len; i += 8) {
        uint64_t x = mix(seed + i);

        memcpy((uint8_t *)to + i, &x, len - i < 8 ? len - i : 8);
    }
}

static void on_done(enum err e, void *arg)
{
    struct bench *b = arg;

    b->is_done = true;
    b->err = e;
}

static void run(struct bench *b, enum store_access access, store_step_fn *step)
{
    b->is_done = false;
    store_step(b->store, access, step, on_done, b);
    while (!b->is_done)
        loop_run_once(b->loop, 1000);
    must(b->err, "step");
}

static double ask_proc(const char *path, const char *format)
{
    unsigned long n = 0;
    FILE *f = fopen(path, "r");

    if (f == NULL || fscanf(f, format, &n) != 1)
        must(ERR_IO, path);
    fclose(f);
    return (double)n;
}

static double rss_mib(void)
{
    return ask_proc("/proc/self/statm", "%*u %lu") *
           (double)sysconf(_SC_PAGESIZE) / 1048576;
}

static double bytes_written(void)
{
    return ask_proc("/proc/self/io", "rchar: %*u wchar: %lu");
}

static uint64_t thread_ns(void)
{
    struct timespec ts;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &ts);
    return (uint64_t)ts.tv_sec * 1000000000 + (uint64_t)ts.tv_nsec;
}

/* ---- entries --------------------------------------------------------------*/

static void author_of(uint64_t n, struct node_id *out)
{
    fill(out->b, NODE_ID_LEN, n);
    out->b[0] = (uint8_t)(n + 1);
}

/* Number `i` in the order of places. */
static void make_entry(const struct bench *b, uint64_t i, struct doc_entry *e,
                       char key[64])
{
    uint64_t per_author = b->entries / AUTHORS + 1;

    author_of(i / per_author, &e->author);
    e->key.len = (size_t)snprintf(key, 64, "files/%03u/entry-%07u",
                                  (unsigned)(i % per_author / 1000),
                                  (unsigned)(i % per_author));
    e->key.ptr = (const uint8_t *)key;
    e->timestamp = UINT64_C(1700000000000000) + i;
    e->size = CONTENT;
    fill(e->hash.b, HASH_SIZE, mix(i) + (uint64_t)b->doc.number);
    fill(e->mark.b, HASH_SIZE, i * 3);
    fill(e->author_sig, KEY_SIG_LEN, i * 5);
    fill(e->doc_sig, KEY_SIG_LEN, i * 7);
}

static enum err put_content(struct db *db, struct doc_entry *e, uint64_t i)
{
    uint8_t bytes[CONTENT];

    fill(bytes, CONTENT, ~i);
    hash_bytes(bytes, CONTENT, &e->hash);
    return doc_put_content(db, &e->hash, bytes, CONTENT, false);
}

static enum err put_step(struct db *db, void *arg)
{
    struct bench *b = arg;
    uint64_t begin = thread_ns();
    struct doc_put put;
    enum err e = ERR_OK;

    for (uint64_t i = b->at; i < b->at + b->len && e == ERR_OK; i++) {
        struct doc_entry entry;
        char key[64];

        make_entry(b, i * b->stride % b->entries, &entry, key);
        if (b->with_content)
            e = put_content(db, &entry, i);
        if (e == ERR_OK)
            e = doc_put(db, b->doc.number, &entry, true, &put);
    }
    b->step_ns += thread_ns() - begin;
    return e;
}

static enum err save_step(struct db *db, void *arg)
{
    struct bench *b = arg;

    return doc_save(db, &b->doc);
}

/* A new document with so many entries. */
static void bench_puts(struct bench *b, const char *what, uint64_t entries,
                       uint64_t stride, uint64_t len, bool with_content)
{
    double written = bytes_written();
    uint64_t begin;

    b->doc = (struct doc_row){.created_ms = 1};
    fill(b->doc.id.b, NODE_ID_LEN, clock_mono_ns());
    run(b, STORE_WRITE, save_step);
    b->entries = entries;
    b->stride = stride;
    b->with_content = with_content;
    b->step_ns = 0;
    begin = clock_mono_ns();
    for (b->at = 0; b->at < entries; b->at += len) {
        b->len = entries - b->at < len ? entries - b->at : len;
        run(b, STORE_WRITE, put_step);
    }
    printf("%-30s %7.1f us, steps %5.1f us, %6.0f bytes an entry\n", what,
           (double)(clock_mono_ns() - begin) / 1e3 / (double)entries,
           (double)b->step_ns / 1e3 / (double)entries,
           (bytes_written() - written) / (double)entries);
    fflush(stdout);
}

static enum err delete_step(struct db *db, void *arg)
{
    struct bench *b = arg;
    uint64_t begin = thread_ns();
    enum err e = doc_delete(db, b->doc.number, STEP, &b->is_gone);

    b->step_ns += thread_ns() - begin;
    return e;
}

/* Entries first, then the contents that were here for them alone. */
static void bench_delete(struct bench *b)
{
    uint64_t begin = clock_mono_ns();
    struct store_stats st;

    b->step_ns = 0;
    b->is_gone = false;
    while (!b->is_gone)
        run(b, STORE_WRITE, delete_step);
    printf("%-30s %7.1f us, steps %5.1f us an entry\n", "delete",
           (double)(clock_mono_ns() - begin) / 1e3 / (double)b->entries,
           (double)b->step_ns / 1e3 / (double)b->entries);
    do {
        loop_run_once(b->loop, 10);
        store_get_stats(b->store, &st);
    } while (st.blobs_complete > 0);
    printf("%-30s %7.1f us a content\n", "until contents are gone",
           (double)(clock_mono_ns() - begin) / 1e3 / (double)b->entries);
}

/* ---- ranges and pages -------------------------------------------------------*/

static void random_place(const struct bench *b, uint64_t seed, uint8_t to[128],
                         struct slice *out)
{
    struct doc_entry e;
    char key[64];

    make_entry(b, mix(seed) % b->entries, &e, key);
    memcpy(to, e.author.b, NODE_ID_LEN);
    memcpy(to + NODE_ID_LEN, key, e.key.len);
    *out = (struct slice){to, NODE_ID_LEN + e.key.len};
}

static enum err sum_all_step(struct db *db, void *arg)
{
    struct bench *b = arg;
    struct doc_span all = {.has_end = false};
    uint64_t begin = clock_mono_ns();
    struct doc_sum sum;
    enum err e = ERR_OK;

    for (int i = 0; i < SPANS && e == ERR_OK; i++)
        e = doc_sum(db, b->doc.number, &all, &sum);
    b->step_ns = (clock_mono_ns() - begin) / SPANS;
    return e == ERR_OK && sum.entries != b->entries ? ERR_INTERNAL : e;
}

static enum err sum_spans_step(struct db *db, void *arg)
{
    struct bench *b = arg;
    uint64_t begin = clock_mono_ns();
    struct doc_sum sum;
    enum err e = ERR_OK;

    for (uint64_t i = 0; i < SPANS && e == ERR_OK; i++) {
        struct doc_span span = {.has_end = true};
        uint8_t from[128], to[128];

        random_place(b, 2 * i, from, &span.begin);
        random_place(b, 2 * i + 1, to, &span.end);
        e = doc_sum(db, b->doc.number, &span, &sum);
    }
    b->step_ns = (clock_mono_ns() - begin) / SPANS;
    return e;
}

static enum err places_step(struct db *db, void *arg)
{
    struct bench *b = arg;
    struct doc_span all = {.has_end = false};
    uint64_t begin = clock_mono_ns(), at[PLACES];
    size_t lens[PLACES];
    struct buf out;
    enum err e = ERR_OK;

    buf_init(&out, 100000);
    for (uint64_t i = 0; i < PLACES; i++)
        at[i] = b->entries / PLACES * i + mix(i) % 400;
    for (int i = 0; i < SPANS && e == ERR_OK; i++) {
        out.len = 0;
        e = doc_places(db, b->doc.number, &all, at, PLACES, &out, lens);
    }
    buf_clear(&out);
    b->step_ns = (clock_mono_ns() - begin) / SPANS;
    return e;
}

static enum err see(const struct doc_entry *e, void *arg)
{
    *(uint64_t *)arg += e->size;
    return ERR_OK;
}

static enum err list_step(struct db *db, void *arg)
{
    struct bench *b = arg;
    uint64_t begin = clock_mono_ns(), bytes = 0;
    struct buf next;
    enum err e = ERR_OK;

    buf_init(&next, DOC_KEY_MAX);
    for (uint64_t i = 0; i < SPANS && e == ERR_OK; i++) {
        char prefix[32];
        int len = snprintf(prefix, sizeof prefix, "files/%03u/",
                           (unsigned)(mix(i) % (b->entries / AUTHORS / 1000)));
        struct doc_query q = {.prefix = {(uint8_t *)prefix, (size_t)len},
                              .limit = PAGE,
                              .max_looks = 10000};
        bool more;

        e = doc_list(db, b->doc.number, &q, see, &bytes, &next, &more);
    }
    buf_clear(&next);
    b->step_ns = (clock_mono_ns() - begin) / SPANS;
    return e == ERR_OK && bytes != (uint64_t)SPANS * PAGE * CONTENT
               ? ERR_INTERNAL
               : e;
}

static void bench_read(struct bench *b, const char *what, store_step_fn *step)
{
    run(b, STORE_READ, step);
    printf("%-30s %7.0f us\n", what, (double)b->step_ns / 1e3);
}

/* ---- all ----------------------------------------------------------------------*/

static void open_store(struct bench *b)
{
    struct store_config cfg = {.dir = b->dir,
                               .loop = b->loop,
                               .workers = b->workers,
                               .max_open = 1024};
    struct errmsg em = {{0}};
    uint64_t begin = clock_mono_ns();
    enum err e = store_open(&cfg, &b->store, &em);

    if (e != ERR_OK)
        fprintf(stderr, "%s\n", em.text);
    must(e, "open");
    printf("%-30s %7.1f ms\n", "open", (double)(clock_mono_ns() - begin) / 1e6);
}

int main(int argc, char **argv)
{
    uint64_t entries = argc > 2 ? strtoull(argv[2], NULL, 10) : 1000000;
    static struct bench b;
    double rss;

    b.dir = argc > 1 ? argv[1] : NULL;
    if (b.dir == NULL || entries < 50000) {
        fprintf(stderr, "usage: bench_docstore DIR [ENTRIES >= 50000]\n");
        return 2;
    }
    must(loop_new(&b.loop), "loop");
    must(workers_new(b.loop, 2, &b.workers), "workers");
    open_store(&b);
    rss = rss_mib();
    bench_puts(&b, "put one, with content", 1000, 1, 1, true);
    bench_delete(&b);
    bench_puts(&b, "put in order, with content", entries / 5, 1, 2000, true);
    bench_delete(&b);
    bench_puts(&b, "put at random", entries / 5, 7919, STEP, false);
    bench_puts(&b, "put in order", entries, 1, STEP, false);
    bench_read(&b, "sum of all", sum_all_step);
    bench_read(&b, "sum of a random span", sum_spans_step);
    bench_read(&b, "16 places", places_step);
    bench_read(&b, "page of 100 by prefix", list_step);
    printf("%-30s %7.1f MiB\n", "memory grew by", rss_mib() - rss);
    store_close(b.store);
    open_store(&b);
    store_close(b.store);
    workers_free(b.workers);
    loop_free(b.loop);
    return 0;
}
