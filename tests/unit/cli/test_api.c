/* Only the node's own problem means "absent". */
#include <string.h>

#include "cli/client/api.h"
#include "test.h"

#define PROBLEM(code) "{\"code\": \"" code "\"}"
#define UNKNOWN_PARAMETER "{\"code\": \"invalid_request\", \"unknown\": true}"

enum sender { NODE, PROXY };

static struct cli cli;

static bool is_absent(enum sender sender, long status, const char *body,
                      const char *const *absent)
{
    struct http_reply r = {.status = status, .is_foreign = sender == PROXY};
    struct errmsg em = {0};
    bool result;
    enum err e;

    buf_init(&r.body, SIZE_MAX);
    CHECK_OK(buf_add(&r.body, body, strlen(body)));
    e = api_check_reply(&cli, &r, &em);
    buf_clear(&r.body);
    result = api_is_absent(&cli, e, absent, &em);
    /* An error keeps its message, and an absence has none. */
    CHECK((*em.text != '\0') == (e != ERR_OK && !result));
    return result;
}

TEST(api, only_a_listed_problem_is_an_absence)
{
    const char *const *absent = API_ABSENT("kv_not_found", "image_not_found");

    CHECK(is_absent(NODE, 404, PROBLEM("kv_not_found"), absent));
    CHECK(is_absent(NODE, 404, PROBLEM("image_not_found"), absent));
    CHECK(!is_absent(NODE, 404, PROBLEM("blob_not_found"), absent));
    CHECK(!is_absent(NODE, 404, PROBLEM("route_not_found"), absent));
    CHECK(!is_absent(NODE, 400, UNKNOWN_PARAMETER, absent));
    CHECK(!is_absent(NODE, 500, PROBLEM("internal"), absent));
    CHECK(!is_absent(NODE, 200, PROBLEM("kv_not_found"), absent));
}

TEST(api, the_error_of_a_proxy_is_no_absence)
{
    static const long statuses[] = {400, 401, 403, 404, 405, 410,
                                    500, 501, 502, 503, 504};
    static const char *const bodies[] = {
        "<html></html>", "{}", PROBLEM("kv_not_found"),
        PROBLEM("route_not_found"), UNKNOWN_PARAMETER};
    const char *const *absent = API_ABSENT("kv_not_found");

    for (size_t i = 0; i < sizeof statuses / sizeof *statuses; i++) {
        for (size_t j = 0; j < sizeof bodies / sizeof *bodies; j++) {
            /* The problem of an earlier request must not remain. */
            CHECK(is_absent(NODE, 404, PROBLEM("kv_not_found"), absent));
            CHECK(!is_absent(PROXY, statuses[i], bodies[j], absent));
        }
    }
}

TEST(api, a_request_without_a_response_is_no_absence)
{
    for (int e = ERR_OK; e < ERR_COUNT; e++)
        CHECK(!api_is_absent(&(struct cli){0}, (enum err)e,
                             API_ABSENT("kv_not_found"), NULL));
}
