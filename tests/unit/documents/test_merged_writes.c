/* Single writes of many callers, which share a batch. */
#include "live_nodes.h"

#include "documents/documents_int.h"

#define CALLERS 20

struct callers {
    struct world world;
    struct live_node node;
    struct doc *doc;
    char names[CALLERS][8];
    struct doc_write writes[CALLERS];
    struct answer answers[CALLERS];
};

/* Each caller will write its name under its name. */
static void open_callers(struct callers *c)
{
    memset(c, 0, sizeof *c);
    world_open(&c->world);
    live_node_open(&c->node, &c->world, 1, "");
    c->doc = live_create(&c->node, "notes").doc;
    live_put_text(&c->node, c->doc, "first", "1");
    for (int i = 0; i < CALLERS; i++) {
        snprintf(c->names[i], sizeof c->names[i], "k%d", i);
        c->writes[i] = (struct doc_write){.key = slice_of(c->names[i]),
                                          .content = DOC_BYTES,
                                          .bytes = slice_of(c->names[i]),
                                          .asks_new = true,
                                          .is_unordered = true};
    }
}

static void start_writes(struct callers *c)
{
    for (int i = 0; i < CALLERS; i++)
        doc_write(c->doc, NULL, &c->writes[i], 1, on_err, &c->answers[i]);
}

static void await_writes(struct callers *c)
{
    for (int i = 0; i < CALLERS; i++)
        RUN_UNTIL(c->world.loop, c->answers[i].is_there);
}

static void check_written(struct callers *c, int i)
{
    CHECK_OK(c->answers[i].e);
    CHECK_OK(c->writes[i].err);
    CHECK(c->writes[i].is_new);
    CHECK(live_has(&c->node, c->doc, c->names[i], c->names[i]));
    CHECK_EQ_U64(live_value(&c->node, c->doc, c->names[i]).timestamp,
                 c->writes[i].written.timestamp);
}

static void close_callers(struct callers *c)
{
    live_node_close(&c->node);
    world_close(&c->world);
}

TEST(merged_writes, callers_share_a_batch_and_get_their_own_versions)
{
    struct callers c;

    open_callers(&c);
    start_writes(&c);
    await_writes(&c);
    CHECK(c.doc->writer.batches < CALLERS / 2);
    for (int i = 0; i < CALLERS; i++)
        check_written(&c, i);
    close_callers(&c);
}

TEST(merged_writes, only_one_conditional_write_of_a_key_succeeds)
{
    struct callers c;

    open_callers(&c);
    for (int i = 5; i < CALLERS; i++) {
        c.writes[i].key = slice_of(c.names[5]);
        c.writes[i].only_if = DOC_IF_ABSENT;
    }
    start_writes(&c);
    await_writes(&c);
    check_written(&c, 5);
    for (int i = 6; i < CALLERS; i++)
        CHECK_ERR(c.writes[i].err, ERR_MISMATCH);
    close_callers(&c);
}

TEST(merged_writes, a_value_beyond_the_quota_fails_no_other_write)
{
    static const uint8_t large[STORE_INLINE_MAX] = {1};
    struct callers c;

    open_callers(&c);
    store_set_room(c.node.store, sizeof large / 2, 0, 0);
    c.writes[9].bytes = (struct slice){large, sizeof large};
    start_writes(&c);
    await_writes(&c);
    CHECK_ERR(c.answers[9].e, ERR_NO_SPACE);
    CHECK(live_has(&c.node, c.doc, c.names[9], NULL));
    for (int i = 0; i < CALLERS; i++)
        if (i != 9)
            check_written(&c, i);
    close_callers(&c);
}

TEST(merged_writes, every_caller_gets_a_result_if_the_document_is_deleted)
{
    struct answer deleted = {0};
    struct callers c;

    open_callers(&c);
    start_writes(&c);
    RUN_UNTIL(c.world.loop, list_is_empty(&c.doc->writer.jobs));
    docs_delete(c.node.docs, c.doc, on_err, &deleted);
    await_writes(&c);
    RUN_UNTIL(c.world.loop, deleted.is_there);
    CHECK_OK(deleted.e);
    for (int i = 0; i < CALLERS; i++)
        CHECK_ERR(c.writes[i].err, c.answers[i].e);
    close_callers(&c);
}
