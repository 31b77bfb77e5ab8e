/* Documents through firn.h, on one node and between two. */
#include <poll.h>

#include "two_nodes.h"

#define WAIT_MS 20000

static void check_value(struct firn_node *node, const char *doc,
                        const char *key, const char *want, size_t want_len)
{
    void *value;
    size_t len;

    CHECK_FIRN(firn_doc_get(node, doc, key, &value, &len, &error));
    CHECK_MEM(value, len, want, want_len);
    CHECK(((char *)value)[len] == '\0');
    firn_free(value);
}

static int add_key(const struct firn_entry *entry, void *arg)
{
    char *all = arg;

    snprintf(all + strlen(all), 200 - strlen(all), "%s:%zu ", entry->key,
             (size_t)entry->size);
    return strcmp(entry->key, "app/stop") == 0;
}

TEST(lib_documents, keys_are_written_read_listed_and_deleted)
{
    struct firn_node *node = open_test_node("a");
    char id[FIRN_ID_SIZE], again[FIRN_ID_SIZE], all[200] = "";
    char *large = make_bytes(100000);
    void *value;

    CHECK_FIRN(firn_doc_create(node, "settings", id, &error));
    CHECK_FIRN(firn_doc_create(node, "settings", again, &error));
    CHECK_STR(again, id);
    CHECK_FIRN(firn_doc_put(node, "settings", "app/b", "two", 3, &error));
    CHECK_FIRN(firn_doc_put(node, id, "app/a", "1", 1, &error));
    CHECK_FIRN(firn_doc_put(node, id, "other", "x", 1, &error));
    CHECK_FIRN(firn_doc_put(node, id, "large", large, 100000, &error));
    check_value(node, id, "app/b", "two", 3);
    check_value(node, "settings", "large", large, 100000);

    CHECK_FIRN(firn_doc_list(node, id, "app/", add_key, all, &error));
    CHECK_STR(all, "app/a:1 app/b:3 ");
    CHECK_FIRN(firn_doc_put(node, id, "app/stop", "1", 1, &error));
    CHECK_FIRN(firn_doc_put(node, id, "app/t", "1", 1, &error));
    all[0] = '\0';
    CHECK_FIRN(firn_doc_list(node, id, "app", add_key, all, &error));
    CHECK_STR(all, "app/a:1 app/b:3 app/stop:1 ");

    CHECK_FIRN(firn_doc_delete(node, id, "app/b", &error));
    CHECK_REFUSED(firn_doc_get(node, id, "app/b", &value, NULL, &error),
                  FIRN_NOT_FOUND);
    CHECK_FIRN(firn_doc_put(node, id, "app", "x", 1, &error));
    check_value(node, id, "app", "x", 1);
    CHECK_FIRN(firn_doc_delete(node, id, "app", &error));
    check_value(node, id, "app/a", "1", 1);
    CHECK_FIRN(firn_doc_leave(node, id, &error));
    CHECK_REFUSED(firn_doc_put(node, id, "k", "x", 1, &error), FIRN_NOT_FOUND);
    firn_close(node);
    free(large);
}

static int count_key(const struct firn_entry *entry, void *arg)
{
    int *n = arg;
    char key[16];

    snprintf(key, sizeof key, "%04d", (*n)++);
    CHECK_STR(entry->key, key);
    return 0;
}

TEST(lib_documents, more_keys_than_a_page_are_listed_in_order)
{
    struct firn_node *node = open_test_node("a");
    char key[16];
    int n = 0;

    CHECK_FIRN(firn_doc_create(node, "d", NULL, &error));
    for (int i = 0; i < 600; i++) {
        snprintf(key, sizeof key, "%04d", i);
        CHECK_FIRN(firn_doc_put(node, "d", key, "x", 1, &error));
    }
    CHECK_FIRN(firn_doc_list(node, "d", "", count_key, &n, &error));
    CHECK_EQ_U64((uint64_t)n, 600);
    firn_close(node);
}

static const struct firn_event *next_event(struct firn_watch *watch,
                                           enum firn_event_type type)
{
    const struct firn_event *event;

    do
        event = firn_watch_next(watch, WAIT_MS);
    while (event != NULL && event->type != type);
    CHECK(event != NULL);
    return event;
}

TEST(lib_documents, a_document_is_the_same_on_two_nodes)
{
    struct firn_node *a = open_test_node("a"), *b = open_test_node("b");
    const struct firn_event *event;
    char *ticket, *read_only;
    struct firn_watch *watch;
    struct pollfd fd;

    CHECK_FIRN(firn_doc_create(a, "settings", NULL, &error));
    CHECK_FIRN(firn_doc_put(a, "settings", "motd", "hello", 5, &error));
    CHECK_FIRN(firn_doc_share(a, "settings", 1, &ticket, &error));
    CHECK_FIRN(firn_doc_join(b, ticket, "theirs", NULL, &error));
    CHECK_FIRN(firn_doc_sync(b, "theirs", &error));
    check_value(b, "theirs", "motd", "hello", 5);

    CHECK_FIRN(firn_watch_open(a, "settings", &watch, &error));
    CHECK(firn_watch_next(watch, 0) == NULL);
    fd = (struct pollfd){.fd = firn_watch_fd(watch), .events = POLLIN};
    CHECK(poll(&fd, 1, 0) == 0);
    CHECK_FIRN(firn_doc_put(b, "theirs", "motd", "good bye", 8, &error));
    CHECK(poll(&fd, 1, WAIT_MS) == 1);
    event = next_event(watch, FIRN_EVENT_REMOTE);
    CHECK_STR(event->entry.key, "motd");
    CHECK_EQ_U64(event->entry.size, 8);
    check_value(a, "settings", "motd", "good bye", 8);
    firn_watch_close(watch);

    /* The second deletion withdraws the superseded value of `a`. */
    CHECK_FIRN(firn_doc_delete(b, "theirs", "motd", &error));
    CHECK_FIRN(firn_doc_sync(b, "theirs", &error));
    CHECK_FIRN(firn_doc_delete(a, "settings", "motd", &error));
    CHECK_REFUSED(firn_doc_delete(a, "settings", "motd", &error),
                  FIRN_NOT_FOUND);

    /* Who may only read cannot write, and cannot let others write. */
    CHECK_FIRN(firn_doc_share(a, "settings", 0, &read_only, &error));
    CHECK_FIRN(firn_doc_leave(b, "theirs", &error));
    CHECK_FIRN(firn_doc_join(b, read_only, "r", NULL, &error));
    CHECK_REFUSED(firn_doc_put(b, "r", "k", "x", 1, &error), FIRN_ACCESS);
    firn_free(read_only);
    CHECK_REFUSED(firn_doc_share(b, "r", 1, &read_only, &error), FIRN_ACCESS);
    firn_free(ticket);
    firn_close(b);
    firn_close(a);
}
