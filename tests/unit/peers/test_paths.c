#include "peers/paths.h"

#include <string.h>

#include "test.h"

/* A graph of nodes 'a' to 'f'. */
static struct topology_node nodes[6];
static struct topology_link links[16];
static struct topology graph = {.nodes = nodes, .links = links};

static struct node_id id_of(char name)
{
    return (struct node_id){{(uint8_t)name}};
}

static void begin(void)
{
    graph.nodes_len = 6;
    graph.links_len = 0;
    for (size_t i = 0; i < 6; i++)
        nodes[i].id = id_of("abcdef"[i]);
}

static void join(char from, char to, uint64_t rtt_ms, uint8_t path)
{
    links[graph.links_len++] = (struct topology_link){.from = id_of(from),
                                                      .to = id_of(to),
                                                      .rtt_us = rtt_ms * 1000,
                                                      .path = path};
}

/* The name of the next hop, or '-' if there is no path. */
static char next(char from, char to, const char *avoid, bool must_detour)
{
    struct node_id avoided[6], a = id_of(from), b = id_of(to), out;
    size_t len = strlen(avoid);

    for (size_t i = 0; i < len; i++)
        avoided[i] = id_of(avoid[i]);
    if (!paths_next_hop(&graph, &a, &b, avoided, len, must_detour, &out))
        return '-';
    return (char)out.b[0];
}

TEST(paths, the_fastest_path_wins_with_a_penalty_for_each_hop)
{
    begin();
    join('a', 'b', 10, RECORD_PATH_IPV4);
    join('b', 'd', 10, RECORD_PATH_IPV4);
    join('a', 'c', 30, RECORD_PATH_IPV4);
    join('c', 'd', 30, RECORD_PATH_IPV4);
    CHECK(next('a', 'd', "", false) == 'b');
    CHECK(next('d', 'a', "", false) == 'b');
    CHECK(next('a', 'd', "b", false) == 'c');
    CHECK(next('a', 'd', "bc", false) == '-');
    CHECK(next('a', 'f', "", false) == '-');
    /* 20 ms in two steps, or 35 ms in one. */
    join('a', 'd', 35, RECORD_PATH_IPV4);
    CHECK(next('a', 'd', "", false) == 'd');
    CHECK(next('a', 'd', "", true) == 'b');
}

TEST(paths, a_relayed_link_is_not_used_in_a_path)
{
    begin();
    join('a', 'b', 1, RECORD_PATH_RELAY);
    join('b', 'd', 1, RECORD_PATH_IPV4);
    CHECK(next('a', 'd', "", false) == '-');
    join('a', 'c', 0, RECORD_PATH_UNKNOWN); /* never measured */
    join('c', 'd', 900, RECORD_PATH_IPV6);
    CHECK(next('a', 'd', "", false) == 'c');
}

TEST(paths, a_node_outside_the_graph_has_no_path)
{
    begin();
    join('a', 'b', 1, RECORD_PATH_IPV4);
    CHECK(next('a', 'x', "", false) == '-');
    CHECK(next('x', 'b', "", false) == '-');
    CHECK(next('a', 'a', "", false) == '-');
    graph.nodes_len = 0;
    CHECK(next('a', 'b', "", false) == '-');
}
