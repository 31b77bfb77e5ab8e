/* links: firn_server_origin */
/* The URL of an import or a redirect, and the list of allowed hosts. An input is a URL, a
 * newline, and a list. The string that goes to libcurl has the host that was checked, and the
 * redacted form has neither credentials nor a query. No socket is opened. */
#include "fuzz.h"
#include "server/origin/host_rule.h"
#include "server/origin/url.h"

static struct url base, parsed, again;

static void check_url(const char *text, const struct url *from,
                      const char *list)
{
    struct host_target target = {parsed.host};

    if (url_parse(text, from, &parsed, NULL) != ERR_OK)
        return;
    if (url_parse(parsed.text, NULL, &again, NULL) == ERR_OK)
        REQUIRE(strcmp(parsed.host, again.host) == 0 &&
                parsed.port == again.port && !again.has_login);
    REQUIRE(strpbrk(parsed.redacted, "?#") == NULL);
    target.port = parsed.port;
    if (host_rule_check(&(struct host_policy){list, true}, &target, NULL) ==
        ERR_OK)
        REQUIRE_OK(
            host_rule_check(&(struct host_policy){list, false}, &target, NULL));
    (void)host_bypasses_proxy(list, parsed.host);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    char *text = strndup(len > 0 ? (const char *)data : "", len), *list;

    REQUIRE(text != NULL);
    list = strchr(text, '\n');
    if (list != NULL)
        *list++ = '\0';
    (void)!host_list_check(list, NULL);
    REQUIRE_OK(url_parse("https://u:p@a.test/x/y?q", NULL, &base, NULL));
    check_url(text, NULL, list);
    check_url(text, &base, list);
    free(text);
    return 0;
}
