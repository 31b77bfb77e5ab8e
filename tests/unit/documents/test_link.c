#include "two_writers.h"

TEST(link, another_node_reads_all_ranks_of_an_author_without_further_events)
{
    open_owner();
    set(&owner, "k", "1");
    set(&owner, "k12", "1");
    set(&owner, "k1", "2");
    set(&owner, "k", "3");
    join_other();
    CHECK(reads(&other, &owner.author.id, "k", "3"));
    CHECK(reads(&other, &owner.author.id, "k1", "2"));
    restart(&owner);
    set(&owner, "k", NULL);
    sync_both();
    CHECK(reads(&other, &owner.author.id, "k", NULL));
    RUN_UNTIL(world.loop, other.node.news[DOC_INSERT_REMOTE] == 5);
    close_all();
}

TEST(link, a_write_of_the_empty_key_keeps_the_links)
{
    open_owner();
    set(&owner, "k", "1");
    for (int i = 0; i < 3; i++)
        set(&owner, "", "2");
    CHECK_EQ_U64(live_sum(&owner.node, owner.doc).entries, 3);
    join_other();
    CHECK(reads(&other, &owner.author.id, "", "2"));
    close_all();
}

TEST(link, a_link_does_not_affect_the_author_that_it_names)
{
    open_owner();
    set(&owner, "k", "true");
    join_other();
    claim(&other, &owner.author.id);
    set(&other, "k", "false");
    CHECK(reads(&other, &owner.author.id, "k", "true"));
    /* Only the owner can consent, which closes a cycle. */
    claim(&owner, &other.author.id);
    sync_both();
    CHECK(reads(&other, &owner.author.id, "k", "false"));
    close_all();
}

TEST(link, deleting_the_key_of_another_writer_creates_no_link)
{
    char key[LINK_KEY_LEN + 1];

    open_owner();
    set(&owner, "k", "true");
    join_other();
    link_format_key(&other.author, &other.author.id, key);
    set(&other, key, "bait");
    set(&other, "k", "false");
    sync_both();
    set(&owner, key, NULL);
    sync_both();
    CHECK(reads(&other, &owner.author.id, "k", "true"));
    close_all();
}

TEST(link, an_internal_document_gets_no_links)
{
    open_owner();
    owner.doc = docs_shared(owner.node.docs, "catalogue");
    set(&owner, "k1", "1");
    set(&owner, "k", "1");
    CHECK_EQ_U64(live_sum(&owner.node, owner.doc).tombstones, 0);
    close_all();
}
