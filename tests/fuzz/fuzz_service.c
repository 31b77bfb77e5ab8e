/* links: firn_server_services */
/* The input is read as the list of services in a link record, and as an address.
 *
 * A valid list yields a limited number of valid names. A valid address is local, and its text
 * form names the same address and fits on one line of the registry's file. */
#include <string.h>

#include "base/addr.h"
#include "fuzz.h"
#include "server/services/service.h"

static void check_list(struct slice list)
{
    bool is_valid = service_list_is_valid(list);
    char name[SERVICE_NAME_SIZE];
    struct slice rest = list;
    size_t count = 0;

    while (service_list_next(&rest, name))
        REQUIRE(!is_valid ||
                (++count <= SERVICES_MAX && service_name_is_valid(name) &&
                 service_list_has(list, name)));
    REQUIRE(!is_valid || rest.len == 0);
}

static void check_target(const char *text)
{
    char first[SERVICE_TARGET_SIZE], second[SERVICE_TARGET_SIZE];
    struct service_target t;
    struct addr a;

    if (service_target_parse(text, &t, NULL) != ERR_OK)
        return;
    if (addr_from_sockaddr(&t.sa, &a) == ERR_OK)
        REQUIRE(addr_is_loopback(&a) && addr_port(&a) != 0);
    else
        REQUIRE(t.sa.sa_family == AF_UNIX && t.un.sun_path[0] == '/');
    service_target_format(&t, first);
    REQUIRE(strchr(first, '\n') == NULL);
    REQUIRE_OK(service_target_parse(first, &t, NULL));
    service_target_format(&t, second);
    REQUIRE(strcmp(first, second) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    char text[256] = "";

    check_list((struct slice){bytes, len});
    if (len > 0)
        memcpy(text, bytes, len < sizeof text ? len : sizeof text - 1);
    check_target(text);
    return 0;
}
