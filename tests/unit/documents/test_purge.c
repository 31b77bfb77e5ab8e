/* The entries that describe a removed node: "copy/NAME/ID/" in the catalogue of live_nodes.h. */
#include "documents/documents_int.h"
#include "live_nodes.h"

#define COPIES 300 /* more than one step of a purge reads */

static struct world world;
static struct live_node gone, near, far;

static struct doc *catalogue_of(const struct live_node *n)
{
    return docs_shared(n->docs, "catalogue");
}

static uint64_t count_entries(struct live_node *n)
{
    return live_sum(n, catalogue_of(n)).entries;
}

static void write_copies(const char *id)
{
    static struct doc_write writes[COPIES];
    static char keys[COPIES][96];

    for (size_t i = 0; i < COPIES; i++) {
        snprintf(keys[i], sizeof keys[i], "copy/%zu/%s/", i, id);
        writes[i] = (struct doc_write){.key = slice_of(keys[i]),
                                       .content = DOC_BYTES,
                                       .bytes = slice_of("{}")};
    }
    CHECK_OK(live_write(&gone, catalogue_of(&gone), writes, COPIES));
}

/* Keys that resemble the pattern. Returns their number. */
static size_t write_others(const char *id)
{
    static const char *const around[][2] = {
        {"image/a/", "/"}, {"copy/", "/"},    {"copy/a/b/", "/"},
        {"copy/c/", ""},   {"copy/d/", "0/"}, {"copy/e/0", "/"}};
    size_t len = sizeof around / sizeof *around;
    char key[96];

    for (size_t i = 0; i < len; i++) {
        snprintf(key, sizeof key, "%s%s%s", around[i][0], id, around[i][1]);
        live_put_text(&gone, catalogue_of(&gone), key, "{}");
    }
    return len;
}

static bool is_quiet(const struct live_node *n)
{
    const struct doc *doc = catalogue_of(n);
    const struct partner *p;
    size_t it = 0;

    while ((p = map_next(&doc->partners.by_id, &it, NULL)) != NULL)
        if (p->retry_ms != 0)
            return false;
    return n->docs->syncing == 0 && !doc->purge.is_running;
}

static void sync_from_gone(void)
{
    uint64_t before = gone.docs->stats.syncs_ok;

    partners_sync(catalogue_of(&gone), &near.key.id);
    RUN_UNTIL(world.loop,
              gone.docs->stats.syncs_ok > before && near.docs->syncing == 0);
}

TEST(purge, entries_leave_with_their_node_and_return_with_it)
{
    char id[NODE_ID_HEX_SIZE];
    size_t others;

    world_open(&world);
    live_node_open(&gone, &world, 1, "ours");
    live_node_open(&near, &world, 2, "ours");
    live_node_open(&far, &world, 3, "ours");
    docs_member(near.docs, &far.at, true);
    docs_member(far.docs, &near.at, true);
    node_id_hex(&gone.key.id, id);
    write_copies(id);
    others = write_others(id);
    sync_from_gone();
    RUN_UNTIL(world.loop, count_entries(&far) == COPIES + others);
    RUN_UNTIL(world.loop, is_quiet(&near) && is_quiet(&far));

    world.removed = gone.key.id;
    purge_start(catalogue_of(&gone));
    purge_start(catalogue_of(&near));
    purge_start(catalogue_of(&far));
    RUN_UNTIL(world.loop,
              count_entries(&near) == others && count_entries(&far) == others);
    sync_from_gone();
    CHECK_EQ_U64(count_entries(&near), others);
    CHECK_EQ_U64(near.docs->stats.refused, 0);
    /* A node keeps its own entries. */
    CHECK_EQ_U64(count_entries(&gone), COPIES + others);

    /* `far` has no connection to the node, and knows the dates of its entries. */
    world.removed = (struct node_id){0};
    world.rejoined = gone.key.id;
    sync_from_gone();
    RUN_UNTIL(world.loop, count_entries(&far) == COPIES + others);

    live_node_close(&gone);
    live_node_close(&near);
    live_node_close(&far);
    world_close(&world);
}
