/* Contents of entries: whose they are, and when they go. */
#include "docs.h"

#include <sqlite3.h>
#include <sys/stat.h>

#include "crypto/tree.h"

struct writing {
    int64_t doc;
    struct item item;
    const char *text; /* NULL: the content is not brought along */
    bool owns;
    struct doc_put out;
};

static enum err write_step(struct db *db, void *arg)
{
    struct writing *w = arg;
    struct doc_entry entry = entry_of(&w->item);
    enum err e = ERR_OK;

    if (w->text != NULL)
        e = doc_put_content(db, &entry.hash, w->text, strlen(w->text), false);
    return e == ERR_OK ? doc_put(db, w->doc, &entry, w->owns, &w->out) : e;
}

/* An entry by author 1, and its content with it. */
static struct hash write_text(struct fixture *f, int64_t doc, const char *key,
                              uint64_t timestamp, const char *text)
{
    struct writing w = {
        doc, text_item(1, key, timestamp, text), text, true, {0}};

    CHECK_OK(step(f, STORE_WRITE, write_step, &w));
    CHECK(w.out.outcome != DOC_STORED || w.out.has_content);
    return w.item.e.hash;
}

static bool is_held(struct fixture *f, const struct hash *h)
{
    struct answer a;
    enum err e = stat_blob(f, h, &a);

    CHECK(e == ERR_OK || e == ERR_NOT_FOUND);
    return e == ERR_OK;
}

static void check_text(struct fixture *f, const struct hash *h,
                       const char *text)
{
    check_content(f, h, (const uint8_t *)text, strlen(text));
}

static uint64_t blobs_of(struct fixture *f)
{
    struct store_stats st;

    store_get_stats(f->store, &st);
    return st.blobs_complete + st.blobs_partial + st.contents;
}

/* ---- they come and go with entries ---------------------------------------------*/

TEST(doc_content, goes_after_the_last_entry_that_names_it)
{
    struct fixture f;
    struct hash old, new;
    int64_t a, b;

    fixture_open(&f);
    a = make_doc(&f, 1);
    b = make_doc(&f, 2);
    old = write_text(&f, a, "k", 1, "old");
    write_text(&f, a, "other", 1, "old");
    write_text(&f, b, "k", 1, "old");
    new = write_text(&f, a, "k", 2, "new");
    put_item(&f, a, text_item(1, "other", 2, ""));
    /* Whatever was to go has been looked at when this one has gone. */
    write_text(&f, a, "last", 1, "passing");
    put_item(&f, a, text_item(1, "last", 2, ""));
    WAIT_UNTIL(&f, blobs_of(&f) == 2);
    check_text(&f, &old, "old");
    check_text(&f, &new, "new");
    fixture_reopen(&f);
    put_item(&f, b, text_item(1, "k", 2, ""));
    WAIT_UNTIL(&f, !is_held(&f, &old));
    check_text(&f, &new, "new");
    check_doc(&f, a);
    CHECK_EQ_U64(blobs_of(&f), 1);
    fixture_close(&f);
}

#define RESERVE_VALUES (STORE_SYSTEM_RESERVE / STORE_INLINE_MAX)

struct flood {
    int64_t doc;
    uint64_t next, end;
};

static enum err flood_step(struct db *db, void *arg)
{
    static char text[STORE_INLINE_MAX + 1];
    struct flood *fl = arg;
    enum err e = ERR_OK;

    for (; fl->next < fl->end && e == ERR_OK; fl->next++) {
        char key[32];
        struct item it;
        struct doc_entry entry;

        snprintf(key, sizeof key, "%08u", (unsigned)fl->next);
        snprintf(text, sizeof text, "%*s", STORE_INLINE_MAX, key);
        it = text_item(1, key, 1, text);
        entry = entry_of(&it);
        e = doc_put_content(db, &entry.hash, text, STORE_INLINE_MAX, true);
        if (e == ERR_OK)
            e = doc_put(db, fl->doc, &entry, true, &(struct doc_put){0});
    }
    return e;
}

TEST(doc_content, of_system_documents_exceeds_the_quota_only_by_the_reserve)
{
    struct flood fl = {0};
    struct fixture f;

    fixture_open(&f);
    fl.doc = make_doc(&f, 1);
    store_set_room(f.store, 1, 0, STORE_LRU);
    while (fl.end < RESERVE_VALUES) {
        fl.end += RESERVE_VALUES / 16;
        CHECK_OK(step(&f, STORE_WRITE, flood_step, &fl));
    }
    fl.end++;
    CHECK_ERR(step(&f, STORE_WRITE, flood_step, &fl), ERR_NO_SPACE);
    fixture_close(&f);
}

TEST(doc_content, goes_when_no_entry_came_to_name_it)
{
    struct fixture f;
    struct hash h;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    put_item(&f, doc, text_item(1, "k", 9, ""));
    h = write_text(&f, doc, "k", 1, "too old");
    WAIT_UNTIL(&f, !is_held(&f, &h));
    fixture_close(&f);
}

TEST(doc_content, that_is_to_go_goes_after_a_restart)
{
    struct fixture f;
    struct hash h;
    struct blob *b;
    struct item it = text_item(1, "k", 1, "wanted");
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    put_item(&f, doc, it);
    h = it.e.hash;
    b = want_blob(&f, &h);
    put_item(&f, doc, text_item(1, "k", 2, ""));
    write_text(&f, doc, "last", 1, "passing");
    put_item(&f, doc, text_item(1, "last", 2, ""));
    WAIT_UNTIL(&f, blobs_of(&f) == 1);
    CHECK(is_held(&f, &h)); /* somebody is filling it */
    blob_unref(b);
    fixture_reopen(&f);
    WAIT_UNTIL(&f, !is_held(&f, &h));
    fixture_close(&f);
}

TEST(doc_content, of_a_document_that_is_deleted_goes)
{
    struct fixture f;
    struct store_stats st;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    for (uint64_t i = 0; i < 300; i++) {
        char text[16];

        snprintf(text, sizeof text, "%03u", (unsigned)i);
        write_text(&f, doc, text, 1, text);
    }
    CHECK_EQ_U64(blobs_of(&f), 300);
    put_item(&f, doc, text_item(1, "", 2, ""));
    WAIT_UNTIL(&f, blobs_of(&f) == 0);
    store_get_stats(f.store, &st);
    CHECK_EQ_U64(st.bytes_complete, 0);
    fixture_close(&f);
}

/* ---- unless somebody else has a use for them --------------------------------------*/

static void put_small(struct fixture *f, const char *text)
{
    struct answer a = {0};
    struct hash h;

    hash_bytes(text, strlen(text), &h);
    store_put_small(f->store, &h, text, strlen(text), got_done, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
}

TEST(doc_content, stays_for_who_added_tagged_or_kept_it)
{
    static const char *const texts[] = {"added", "added before", "tagged",
                                        "kept",  "not owned",    "doomed"};
    struct fixture f;
    struct hash h[6];
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    CHECK_OK(
        add_bytes(&f, (const uint8_t *)texts[1], strlen(texts[1]), NULL, NULL));
    for (size_t i = 0; i < 6; i++) {
        struct writing w = {
            doc, text_item(1, texts[i], 1, texts[i]), texts[i], i != 4, {0}};

        CHECK_OK(step(&f, STORE_WRITE, write_step, &w));
        h[i] = w.item.e.hash;
    }
    CHECK_OK(
        add_bytes(&f, (const uint8_t *)texts[0], strlen(texts[0]), NULL, NULL));
    CHECK_OK(set_tag(&f, "tag", &h[2]));
    store_keep(f.store, &h[3]);
    put_item(&f, doc, text_item(1, "", 2, ""));
    WAIT_UNTIL(&f, blobs_of(&f) == 5);
    for (size_t i = 0; i < 5; i++)
        check_text(&f, &h[i], texts[i]);
    CHECK(!is_held(&f, &h[5]));
    fixture_close(&f);
}

TEST(doc_content, that_comes_later_is_the_documents_unless_it_was_kept_before)
{
    struct fixture f;
    struct item owned = text_item(1, "a", 1, "owned");
    struct item kept = text_item(1, "b", 1, "kept");
    struct item none = text_item(1, "c", 1, "never named");
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    CHECK(!put_item(&f, doc, owned).has_content);
    CHECK(!put_item(&f, doc, kept).has_content);
    store_keep(f.store, &kept.e.hash);
    store_keep(f.store, &none.e.hash);
    put_small(&f, "owned");
    put_small(&f, "kept");
    put_small(&f, "never named");
    CHECK(put_item(&f, doc, text_item(1, "d", 1, "kept")).has_content);
    put_item(&f, doc, text_item(1, "", 2, ""));
    WAIT_UNTIL(&f, !is_held(&f, &owned.e.hash));
    check_text(&f, &kept.e.hash, "kept");
    check_text(&f, &none.e.hash, "never named");
    CHECK_EQ_U64(blobs_of(&f), 2);
    fixture_close(&f);
}

TEST(doc_content, that_came_too_late_goes_once_it_is_said_for_whom_it_came)
{
    struct fixture f;
    struct item late = text_item(1, "a", 1, "late");
    struct item kept = text_item(1, "b", 1, "kept");
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    put_item(&f, doc, late);
    put_item(&f, doc, kept);
    put_item(&f, doc, text_item(1, "", 2, ""));
    put_small(&f, "late");
    put_small(&f, "kept");
    store_keep(f.store, &kept.e.hash);
    CHECK(is_held(&f, &late.e.hash));
    store_fetched(f.store, &kept.e.hash);
    store_fetched(f.store, &late.e.hash);
    WAIT_UNTIL(&f, !is_held(&f, &late.e.hash));
    check_text(&f, &kept.e.hash, "kept");
    fixture_close(&f);
}

TEST(doc_content, that_an_entry_names_is_deleted_only_by_force)
{
    struct fixture f;
    struct hash h;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    h = write_text(&f, doc, "k", 1, "text");
    CHECK_ERR(delete_blob(&f, &h, false), ERR_CONFLICT);
    check_text(&f, &h, "text");
    CHECK_OK(delete_blob(&f, &h, true));
    CHECK(!is_held(&f, &h));
    CHECK(!put_item(&f, doc, text_item(1, "l", 1, "text")).has_content);
    check_doc(&f, doc);
    fixture_close(&f);
}

TEST(doc_content, larger_than_a_group_goes_with_its_files)
{
    struct fixture f;
    uint8_t *bytes = make_bytes(50000, 5);
    struct item it = text_item(1, "k", 1, "x");
    struct blob *b;
    struct hash values[4], root;
    uint8_t outboard[3 * TREE_PARENT];
    struct iovec iov = {bytes, 50000};
    int64_t doc;

    for (uint64_t g = 0; g < 4; g++)
        tree_subtree(bytes + g * TREE_GROUP, tree_group_len(50000, g),
                     g * TREE_GROUP_CHUNKS, false, &values[g]);
    CHECK_OK(tree_build_outboard(values, 4, tree_sink_memory, outboard, &root));
    fixture_open(&f);
    doc = make_doc(&f, 1);
    it.e.hash = root;
    it.e.size = 50000;
    put_item(&f, doc, it);
    b = want_blob(&f, &root);
    CHECK_OK(blob_set_size(b, 50000));
    CHECK_OK(blob_write_parents(b, 0, outboard, 3));
    CHECK_OK(blob_write_data(b, 0, &iov, 1));
    CHECK_OK(blob_mark_held(b, 0, 4));
    CHECK_EQ_U64(count_files(&f, "blobs"), 2);
    put_item(&f, doc, text_item(1, "k", 2, ""));
    WAIT_UNTIL(&f, !is_held(&f, &root));
    WAIT_UNTIL(&f, count_files(&f, "blobs") == 0);
    CHECK_MEM(blob_data(b), 50000, bytes, 50000); /* who reads, reads on */
    blob_unref(b);
    fixture_close(&f);
    free(bytes);
}

/* ---- from before there were documents ------------------------------------------*/

static void make_layout_3(const char *dir)
{
    size_t len;
    char *sql = (char *)test_read_file(
        FIRN_SOURCE "/tests/unit/store/version_3.sql", &len);
    char *text = strndup(sql, len), path[600];
    sqlite3 *db;

    CHECK(mkdir(dir, 0700) == 0);
    snprintf(path, sizeof path, "%s/firn.db", dir);
    CHECK(sqlite3_open(path, &db) == SQLITE_OK);
    CHECK(text != NULL &&
          sqlite3_exec(db, text, NULL, NULL, NULL) == SQLITE_OK);
    sqlite3_close(db);
    free(text);
    free(sql);
}

/* With no tag left either: it was somebody's before. */
TEST(doc_content, of_a_store_of_layout_3_is_nobodys_but_its_owners)
{
    static const char text[] = "peers come and go\n";
    struct fixture f;
    struct answer a = {0};
    struct hash h, passing;
    char dir[500];
    int64_t doc;

    snprintf(dir, sizeof dir, "%s/data", test_dir());
    make_layout_3(dir);
    fixture_open_at(&f, dir);
    doc = make_doc(&f, 1);
    h = write_text(&f, doc, "a", 1, text);
    store_tag_delete(f.store, "kept", got_done, &a);
    wait_for(&f, &a);
    CHECK_OK(a.e);
    passing = write_text(&f, doc, "b", 1, "passing");
    put_item(&f, doc, text_item(1, "", 2, ""));
    WAIT_UNTIL(&f, !is_held(&f, &passing));
    check_text(&f, &h, text);
    fixture_close(&f);
}

/* ---- blobs that are open ------------------------------------------------------------*/

TEST(doc_content, completes_a_blob_that_somebody_is_waiting_for)
{
    struct fixture f;
    struct item it = text_item(1, "k", 1, "text");
    struct blob *b;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    b = want_blob(&f, &it.e.hash);
    CHECK_OK(blob_set_size(b, 90000)); /* a claim, and a false one */
    write_text(&f, doc, "k", 1, "text");
    CHECK(blob_is_complete(b));
    CHECK_MEM(blob_data(b), (size_t)blob_size(b, NULL), "text", 4);
    blob_unref(b);
    check_text(&f, &it.e.hash, "text");
    fixture_reopen(&f);
    check_text(&f, &it.e.hash, "text");
    CHECK_EQ_U64(blobs_of(&f), 1);
    fixture_close(&f);
}

/* ---- what others hear ------------------------------------------------------------------*/

static void count_news(enum store_change change, const struct hash *h,
                       uint64_t size, const char *tag, void *arg)
{
    (void)change, (void)h, (void)size, (void)tag;
    ++*(unsigned *)arg;
}

TEST(doc_content, is_not_told_of_one_by_one)
{
    struct fixture f;
    struct hash h;
    struct blob *b;
    struct item it = text_item(1, "later", 1, "later"), other;
    unsigned news = 0;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    store_listen(f.store, count_news, &news);
    h = write_text(&f, doc, "k", 1, "text");
    put_item(&f, doc, it);
    put_small(&f, "later");
    other = text_item(1, "m", 1, "wanted");
    put_item(&f, doc, other);
    b = want_blob(&f, &other.e.hash);
    put_small(&f, "wanted");
    CHECK(blob_is_complete(b));
    blob_unref(b);
    put_item(&f, doc, text_item(1, "", 2, ""));
    WAIT_UNTIL(&f, blobs_of(&f) == 0);
    CHECK(!is_held(&f, &h));
    CHECK_EQ_U64(news, 0);
    put_small(&f, "somebody else's");
    CHECK_EQ_U64(news, 2);
    fixture_close(&f);
}

static size_t listed(struct fixture *f, enum store_state state)
{
    struct store_query q = {.limit = 10, .state = state};
    struct answer a = {0};

    store_list(f->store, &q, got_list, &a);
    wait_for(f, &a);
    CHECK_OK(a.e);
    return a.len;
}

TEST(doc_content, is_listed_only_when_somebody_wants_it)
{
    struct fixture f;
    struct hash h;
    int64_t doc;

    fixture_open(&f);
    doc = make_doc(&f, 1);
    h = write_text(&f, doc, "k", 1, "text");
    put_small(&f, "somebody else's");
    CHECK_EQ_U64(listed(&f, STORE_ANY), 1);
    CHECK_EQ_U64(listed(&f, STORE_COMPLETE), 1);
    CHECK_OK(set_tag(&f, "mine", &h));
    CHECK_EQ_U64(listed(&f, STORE_ANY), 2);
    CHECK_EQ_U64(listed(&f, STORE_PARTIAL), 0);
    fixture_close(&f);
}

/* ---- everything at once --------------------------------------------------------------*/

#define TEXTS 12
#define OPS 3000

struct mess {
    struct fixture *f;
    int64_t doc;
    struct writing writes[OPS];
    char texts[TEXTS][8];
    bool is_wanted[TEXTS]; /* added, kept or tagged: it must stay */
    size_t open;
};

static void one_less(enum err e, void *arg)
{
    struct mess *m = arg;

    CHECK(e == ERR_OK || e == ERR_NOT_FOUND || e == ERR_CONFLICT ||
          e == ERR_BUSY);
    m->open--;
}

static void added(enum err e, const struct store_added *a, void *arg)
{
    (void)a;
    one_less(e, arg);
}

static void got_handle(enum err e, struct blob *b, void *arg)
{
    blob_unref(b);
    one_less(e, arg);
}

static struct mess mess;

static enum err mess_step(struct db *db, void *arg)
{
    return write_step(db, arg);
}

static void mess_done(enum err e, void *arg)
{
    (void)arg;
    one_less(e, &mess);
}

static void fetched(enum err e, void *arg)
{
    const struct writing *w = arg;

    if (e == ERR_OK)
        store_fetched(mess.f->store, &w->item.e.hash);
    one_less(e, &mess);
}

static void add_text(struct mess *m, const char *text)
{
    struct store_add *a;

    CHECK_OK(store_add_begin(m->f->store, &a));
    CHECK_OK(store_add_write(a, text, strlen(text)));
    store_add_finish(a, NULL, NULL, added, m);
}

static void do_something(struct mess *m, size_t i)
{
    size_t n = dice(TEXTS);
    struct writing *w = &m->writes[i];
    const char *text = m->texts[n];
    char key[2] = {(char)('a' + (int)dice(8)), '\0'};

    m->open++;
    *w = (struct writing){m->doc,
                          text_item(1, key, i + 1, text),
                          dice(3) > 0 ? text : NULL,
                          true,
                          {0}};
    switch (dice(12)) {
    case 0:
        store_get(m->f->store, &w->item.e.hash, got_handle, m);
        break;
    case 1:
        store_put_small(m->f->store, &w->item.e.hash, text, strlen(text),
                        fetched, w);
        break;
    case 2:
        if (n < 3) {
            m->is_wanted[n] = true;
            add_text(m, text);
            break;
        }
        /* fall through */
    default:
        store_step(m->f->store, STORE_WRITE, mess_step, mess_done, w);
    }
}

static bool is_named(struct fixture *f, int64_t doc, const struct hash *h)
{
    static struct item items[16];
    size_t len = read_items(f, doc, items, 16);
    bool found = false;

    for (size_t i = 0; i < len; i++)
        found = found || hash_equal(&items[i].e.hash, h);
    return found;
}

/* Puts, adds, reads and disappearances of the same few blobs, all under way at
 * the same time. In the end exactly what somebody needs is there. */
TEST(doc_content, nothing_needed_goes_and_nothing_else_stays)
{
    struct fixture f;
    struct mess *m = &mess;

    fixture_open(&f);
    m->f = &f;
    m->doc = make_doc(&f, 1);
    for (size_t i = 0; i < TEXTS; i++)
        snprintf(m->texts[i], sizeof m->texts[i], "text%zu", i);
    for (size_t i = 0; i < OPS; i++) {
        do_something(m, i);
        if (dice(20) == 0)
            WAIT_UNTIL(&f, m->open <= dice(8));
    }
    WAIT_UNTIL(&f, m->open == 0);
    check_doc(&f, m->doc);
    for (size_t i = 0; i < TEXTS; i++) {
        struct hash h;

        hash_bytes(m->texts[i], strlen(m->texts[i]), &h);
        if (m->is_wanted[i])
            check_text(&f, &h, m->texts[i]);
        else if (!is_named(&f, m->doc, &h))
            WAIT_UNTIL(&f, !is_held(&f, &h));
    }
    fixture_close(&f);
}
