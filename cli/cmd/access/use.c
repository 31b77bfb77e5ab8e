/* firn use: the node to which commands go without --url. */
#include <stdlib.h>
#include <string.h>

#include "base/redact.h"
#include "base/shell.h"
#include "cli/client/logins.h"
#include "cli/cmd/access/login.h"
#include "cli/util/table.h"

#define LOCAL "local"

struct node_choices {
    char chosen[LOGIN_LINE_SIZE];
    json_t *items;
};

static void add_choice(const char *base, void *arg)
{
    struct node_choices *all = arg;
    char shown[LOGIN_LINE_SIZE];

    snprintf(shown, sizeof shown, "%s", base);
    redact_logins(shown, sizeof shown);
    json_array_append_new(all->items,
                          json_pack("{s:s, s:b}", "node", shown, "default",
                                    strcmp(base, all->chosen) == 0));
}

static enum err print_choices(const json_t *items)
{
    static const struct table_column columns[] = {{"NODE"}, {"DEFAULT"}};
    const json_t *item;
    table_auto_t t = {0};
    size_t i;

    table_init(&t, columns, 2, term_is_tty(stdout), stdout);
    json_array_foreach(items, i, item)
    {
        table_cell(&t, api_str(item, "node"));
        table_cell(&t, api_flag(item, "default") ? "yes" : "no");
    }
    return table_print(&t);
}

static enum err list_choices(const struct cli *c)
{
    struct node_choices all = {.items = json_array()};
    enum err e;

    if (!default_node_find(all.chosen))
        snprintf(all.chosen, sizeof all.chosen, LOCAL);
    add_choice(LOCAL, &all);
    logins_each(add_choice, &all);
    e = c->json ? cli_print_items(all.items) : print_choices(all.items);
    json_decref(all.items);
    return e;
}

static enum err choose_default(const struct cli *c, const char *url,
                               struct errmsg *em)
{
    char token[LOGIN_LINE_SIZE];
    struct http *h;
    enum err e = http_new(url, &h, em); /* normalizes the URL */

    if (e != ERR_OK)
        return e;
    if (logins_find(http_base(h), token)) {
        e = default_node_store(http_base(h), em);
    } else {
        const char *base = http_base(h);
        struct addr here;
        /* A password is never sent to another machine without TLS. */
        bool needs_tls =
            strncmp(base, "http:", 5) == 0 && !http_is_here(h, &here);

        err_set(em,
                "No login is stored for %s.\nRun `firn login --default %s%s`.",
                base, needs_tls ? "https:" : "",
                shell_word(needs_tls ? base + 5 : base).text);
        e = ERR_NOT_FOUND;
    }
    explicit_bzero(token, sizeof token);
    if (e == ERR_OK)
        cli_note(c, "Commands now go to %s.", http_base(h));
    http_free(h);
    return e;
}

enum err cmd_use(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *url = opts_arg(o, 0), *variable = getenv("FIRN_URL");
    enum err e;

    if (url == NULL) {
        e = list_choices(c);
    } else if (strcmp(url, LOCAL) != 0) {
        e = choose_default(c, url, em);
    } else {
        e = default_node_store(NULL, em);
        if (e == ERR_OK)
            cli_note(c, "Commands now go to the node on this machine.");
    }
    if (e == ERR_OK && variable != NULL && *variable != '\0')
        cli_note(c, "FIRN_URL is set, and takes precedence over the default.");
    return e;
}
