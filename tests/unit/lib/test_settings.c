/* The defaults that depend on the settings of the program. */
#include "lib/firn_int.h"
#include "two_nodes.h"

static bool reconnects(const char *first, const char *second)
{
    const char *const settings[] = {first, second, NULL};
    struct errmsg em = {0};
    struct config c;
    char path[512];
    bool is_on;

    CHECK(library_read_settings(&c, path_in_test("a", path), settings, &em) ==
          ERR_OK);
    is_on = c.peers.is_reconnect_on;
    config_clear(&c);
    return is_on;
}

TEST(lib_settings, only_a_secret_of_the_program_enables_reconnection)
{
    CHECK(!reconnects(NULL, NULL));
    CHECK(!reconnects("cluster.secret=", NULL));
    CHECK(reconnects("cluster.secret=ours", NULL));
    CHECK(!reconnects("peers.reconnect=false", "cluster.secret=ours"));
    CHECK(reconnects("peers.reconnect=true", NULL));
}
