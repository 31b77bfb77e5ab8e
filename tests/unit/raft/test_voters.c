/* The choice of voters: the changes that lead from one server list to the next. */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "raft/voters.h"
#include "test.h"

#define MOST 9

static struct voters_config cfg;
static struct voter_view members[MOST];
static size_t members_len;
static struct consensus_server servers[MOST];
static size_t servers_len;
static struct node_id leader;

static struct node_id node(char name)
{
    return (struct node_id){{(uint8_t)name}};
}

/* Each letter is an online member. The first is the leader, and the only server so far. */
static void begin(const char *names)
{
    cfg = (struct voters_config){.max = 3, .replace_after_ms = 1000};
    members_len = servers_len = 0;
    for (const char *n = names; *n != '\0'; n++)
        members[members_len++] =
            (struct voter_view){.node = node(*n), .id = (uint64_t)*n};
    servers[servers_len++] = (struct consensus_server){.id = (uint64_t)names[0],
                                                       .node = node(names[0]),
                                                       .role = CONSENSUS_VOTER};
    leader = node(names[0]);
}

static struct voter_view *member(char name)
{
    for (size_t i = 0; i < members_len; i++)
        if (members[i].node.b[0] == (uint8_t)name)
            return &members[i];
    return NULL;
}

static void forget(char name)
{
    *member(name) = members[members_len - 1];
    members_len--;
}

static void apply_change(const struct server_change *m)
{
    size_t i = 0;

    while (i < servers_len && servers[i].id != m->server.id)
        i++;
    if (m->what == SERVER_HAND_OVER)
        leader = m->server.node;
    else if (m->what == SERVER_REMOVE)
        servers[i] = servers[--servers_len];
    else
        servers[i] = m->server;
    servers_len += m->what == SERVER_ADD;
}

/* Without a majority, the change could not be committed. */
static void check_majority(void)
{
    size_t voters = 0, online = 0;

    for (size_t i = 0; i < servers_len; i++) {
        const struct voter_view *m = member((char)servers[i].node.b[0]);

        voters += servers[i].role == CONSENSUS_VOTER;
        online += servers[i].role == CONSENSUS_VOTER && m != NULL &&
                  m->offline_ms == 0;
    }
    CHECK(2 * online > voters);
}

/* Apply all changes, and return the voters' letters in order, the leader's in upper case. */
static const char *settle(void)
{
    static char out[MOST + 1];
    struct server_change m;
    size_t len = 0;

    for (int i = 0; voters_next(&cfg, &leader, members, members_len, servers,
                                servers_len, &m);
         i++) {
        CHECK(i < 50);
        apply_change(&m);
        check_majority();
    }
    for (const char *c = "abcdefghijklmnopqrstuvwxyz"; *c != '\0'; c++)
        for (size_t i = 0; i < servers_len; i++) {
            if (servers[i].node.b[0] != (uint8_t)*c ||
                servers[i].role != CONSENSUS_VOTER)
                continue;
            out[len] = *c;
            if (node_id_equal(&servers[i].node, &leader))
                out[len] = (char)toupper(*c);
            len++;
        }
    out[len] = '\0';
    return out;
}

TEST(voters, two_members_have_one_voter_and_more_have_three)
{
    begin("a");
    CHECK_STR(settle(), "A");
    begin("ab");
    CHECK_STR(settle(), "A");
    CHECK_EQ_U64(servers_len, 2);
    begin("abc");
    CHECK_STR(settle(), "Abc");
    begin("abcde");
    CHECK_STR(settle(), "Abc");
    CHECK_EQ_U64(servers_len, 5);
}

TEST(voters, a_consumer_receives_the_log_but_never_votes)
{
    begin("abcd");
    member('b')->is_consumer = member('c')->is_consumer = true;
    CHECK_STR(settle(), "A");
    CHECK_EQ_U64(servers_len, 4);
    for (size_t i = 1; i < servers_len; i++)
        CHECK(servers[i].role == CONSENSUS_STANDBY);
}

TEST(voters, a_demoted_voter_is_replaced)
{
    begin("abcd");
    CHECK_STR(settle(), "Abc");
    member('b')->is_consumer = true;
    CHECK_STR(settle(), "Acd");
    member('c')->is_consumer = true;
    CHECK_STR(settle(), "A");
    CHECK_EQ_U64(servers_len, 4);
}

TEST(voters, a_consumer_cannot_take_the_id_of_a_joining_member)
{
    begin("abc");
    member('b')->is_consumer = true;
    member('b')->id = member('c')->id;
    CHECK_STR(settle(), "A");
    CHECK_EQ_U64(servers_len, 2);
    CHECK(servers[1].node.b[0] == 'c');
}

TEST(voters, voters_are_spread_over_sites)
{
    begin("abcde");
    for (size_t i = 0; i < members_len; i++)
        members[i].site = i < 3 ? 1 : i - 1;
    CHECK_STR(settle(), "Ade");
}

/* One digit for each member. All members have been present for long enough. */
static void set_sites(const char *sites)
{
    for (size_t i = 0; i < members_len; i++) {
        members[i].site = (uint32_t)(sites[i] - '0');
        members[i].present_ms = cfg.replace_after_ms;
    }
}

TEST(voters, votes_move_to_later_sites_whose_members_are_steady)
{
    begin("abcde");
    CHECK_STR(settle(), "Abc");
    set_sites("11123");
    member('d')->present_ms = member('e')->present_ms = 999;
    CHECK_STR(settle(), "Abc");
    member('d')->present_ms = 1000;
    member('c')->offline_ms = 1;
    CHECK_STR(settle(), "Abc");
    member('c')->offline_ms = 0;
    CHECK_STR(settle(), "Acd");
    member('e')->present_ms = 1000;
    CHECK_STR(settle(), "Ade");
}

TEST(voters, no_vote_moves_to_a_member_without_a_site_or_that_may_not_vote)
{
    begin("abcdefg");
    settle();
    set_sites("1110234");
    member('e')->is_ephemeral = member('f')->is_consumer = true;
    member('g')->is_unfit = true;
    CHECK_STR(settle(), "Abc");
}

TEST(voters, the_replacement_of_a_voter_keeps_the_spread)
{
    begin("abcde");
    set_sites("12313");
    CHECK_STR(settle(), "Abc");
    member('d')->present_ms = member('e')->present_ms = 0;
    member('c')->offline_ms = 1000;
    CHECK_STR(settle(), "Abe");
}

/* The voters at one site, or all voters for site 0. */
static size_t count_voters(uint32_t site)
{
    size_t len = 0;

    for (size_t i = 0; i < servers_len; i++)
        len += servers[i].role == CONSENSUS_VOTER &&
               (site == 0 || member((char)servers[i].node.b[0])->site == site);
    return len;
}

/* A set of bits: the sites whose loss leaves a majority. */
static unsigned dispensable_sites(void)
{
    unsigned bits = 0;

    for (uint32_t site = 1; site <= 3; site++)
        bits |= (unsigned)(2 * count_voters(site) < count_voters(0)) << site;
    return bits;
}

TEST(voters, every_layout_of_sites_converges_without_losing_tolerance)
{
    for (unsigned layout = 0; layout < 2 * 2187; layout++) {
        struct server_change change;
        char sites[8] = "";
        unsigned before;

        begin("abcdefg");
        cfg.max = layout % 2 == 0 ? 3 : 5;
        settle();
        for (unsigned i = 0, rest = layout / 2; i < 7; i++, rest /= 3)
            sites[i] = (char)('1' + rest % 3);
        set_sites(sites);
        before = dispensable_sites();
        for (int i = 0; voters_next(&cfg, &leader, members, members_len,
                                    servers, servers_len, &change);
             i++) {
            CHECK(i < 6);
            apply_change(&change);
            CHECK(count_voters(0) >= cfg.max);
            CHECK_EQ_U64(dispensable_sites() & before, before);
            before = dispensable_sites();
        }
        CHECK_EQ_U64(count_voters(0), cfg.max);
        for (size_t i = 0; i < servers_len; i++)
            for (uint32_t site = 1; site <= 3; site++)
                CHECK(servers[i].role == CONSENSUS_VOTER ||
                      count_voters(member((char)servers[i].node.b[0])->site) +
                              2 >
                          count_voters(site));
    }
}

TEST(voters, a_voter_that_stays_offline_is_replaced)
{
    begin("abcd");
    settle();
    member('c')->offline_ms = 999;
    CHECK_STR(settle(), "Abc");
    member('c')->offline_ms = 1000;
    CHECK_STR(settle(), "Abd");
    member('c')->offline_ms = 0;
    CHECK_STR(settle(), "Abd");
}

TEST(voters, a_leaving_voter_transfers_its_vote_first)
{
    begin("ab");
    settle();
    member('a')->is_leaving = true;
    CHECK_STR(settle(), "B");
    CHECK_EQ_U64(servers_len, 1);

    begin("abcd");
    settle();
    member('b')->is_leaving = true;
    CHECK_STR(settle(), "Acd");
    forget('d');
    CHECK_STR(settle(), "A");
}

/* With c dead, b is needed until c has no vote any more. */
TEST(voters, a_leaving_voter_stays_while_the_others_lack_a_majority)
{
    begin("abc");
    settle();
    member('c')->offline_ms = 10;
    member('b')->is_leaving = true;
    CHECK_STR(settle(), "A");
}

TEST(voters, a_new_raft_id_replaces_the_old_one)
{
    begin("abc");
    settle();
    member('b')->id = 77;
    CHECK_STR(settle(), "Abc");
    for (size_t i = 0; i < servers_len; i++)
        CHECK(servers[i].id != 'b');
}

TEST(voters, an_unfit_member_votes_only_while_no_other_can)
{
    begin("a");
    member('a')->is_unfit = true;
    CHECK_STR(settle(), "A");

    begin("ab");
    member('a')->is_unfit = true;
    CHECK_STR(settle(), "B");

    begin("abcd");
    settle();
    member('a')->is_unfit = true;
    CHECK_STR(settle(), "Bcd");

    begin("abc");
    settle();
    member('a')->is_unfit = member('b')->is_unfit = true;
    CHECK_STR(settle(), "C");
}

TEST(voters, an_ephemeral_member_neither_votes_nor_leads)
{
    begin("abcde");
    member('b')->is_ephemeral = member('c')->is_ephemeral = true;
    CHECK_STR(settle(), "Ade");

    begin("abc");
    member('b')->is_ephemeral = member('c')->is_ephemeral = true;
    CHECK_STR(settle(), "A");
    CHECK_EQ_U64(servers_len, 3);
    member('a')->is_leaving = true;
    CHECK_STR(settle(), "A");
}

/* Begin with six new members that have not reported a Raft id yet. */
static void begin_crowd(void)
{
    begin("abcdefghi");
    for (const char *n = "defghi"; *n != '\0'; n++)
        *member(*n) = (struct voter_view){.node = node(*n), .is_new = true};
}

TEST(voters, a_sole_voter_adds_a_crowd_of_new_members_first)
{
    begin_crowd();
    CHECK_STR(settle(), "A");
    CHECK_EQ_U64(servers_len, 3);
    member('d')->id = 'd';
    member('e')->id = 'e';
    CHECK_STR(settle(), "Abc");
}

TEST(voters, a_crowd_delays_neither_for_long_nor_a_leader_that_leaves)
{
    begin_crowd();
    for (size_t i = 0; i < members_len; i++)
        members[i].is_new = false;
    CHECK_STR(settle(), "Abc");
    begin_crowd();
    member('a')->is_leaving = true;
    CHECK_STR(settle(), "B");
}
