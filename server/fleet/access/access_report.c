#include "server/fleet/access/access_report.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "peers/peers.h"
#include "server/auth/remote.h"
#include "server/http/server.h"

#define MORE ", ..."

void access_report_read_logins(struct access_report *r, struct api *api)
{
    size_t len, used = 0;
    struct access_token *all = access_list(api_access(api), &len);
    bool is_full = false;

    r->requires_login = users_require_login(access_users(api_access(api)));
    r->trusts_local = api_config(api)->http_local_trust;
    r->anonymous = 0;
    r->tokens[0] = '\0';
    for (size_t i = 0; i < len; i++) {
        const struct access_token *t = &all[i];

        r->anonymous += t->creator == TOKEN_BY_ANONYMOUS;
        if (t->is_login || t->creator == TOKEN_BY_LOGIN || is_full)
            continue;
        is_full = used + strlen(t->name) + 2 * sizeof MORE > sizeof r->tokens;
        used += (size_t)snprintf(r->tokens + used, sizeof r->tokens - used,
                                 "%s%s", used > 0 && !is_full ? ", " : "",
                                 is_full ? MORE : t->name);
    }
    free(all);
}

static bool is_seen_by_member(const struct node *n, struct addr a)
{
    const struct peer *p;

    for (size_t it = 0;
         n->peers != NULL && (p = peers_next(n->peers, &it)) != NULL;) {
        if (!p->is_member || !p->has_observed)
            continue;
        addr_set_port(&a, addr_port(&p->observed));
        if (addr_equal(&a, &p->observed))
            return true;
    }
    return false;
}

/* An address that the members use is preferred to that of a local bridge. */
void access_report_read_address(struct access_report *r, struct api *api)
{
    struct addr listen[CONFIG_MAX_ADDRS], all[REMOTE_ADDRS_MAX];
    size_t len = 0;

    if (!api_config(api)->http_insecure &&
        (api_remote(api, listen, NULL) || api_external(api, listen) > 0))
        len = remote_expand(listen, all);
    r->remote = len > 0 ? all[0] : (struct addr){0};
    while (len-- > 0)
        if (is_seen_by_member(api_context(api)->node, all[len]))
            r->remote = all[len];
}

enum err access_report_write(const struct access_report *r, struct buf *out)
{
    const uint64_t numbers[] = {r->digest, r->requires_login, r->trusts_local,
                                r->anonymous};
    char remote[ADDR_TEXT_SIZE] = "";
    enum err e = buf_add_varints(out, numbers, 4);

    if (r->remote.sa.sa_family != AF_UNSPEC)
        addr_format(&r->remote, remote);
    if (e == ERR_OK)
        e = buf_add_sized(out, remote, strlen(remote));
    return e == ERR_OK ? buf_add_sized(out, r->tokens, strlen(r->tokens)) : e;
}

bool access_report_parse(struct cursor *c, struct access_report *out)
{
    char text[ADDR_TEXT_SIZE] = "";
    struct slice remote, tokens;

    *out = (struct access_report){0};
    if (!cursor_varint(c, &out->digest) ||
        !cursor_bool(c, &out->requires_login) ||
        !cursor_bool(c, &out->trusts_local) ||
        !cursor_varint(c, &out->anonymous) ||
        !cursor_sized(c, sizeof text - 1, &remote) ||
        !cursor_sized(c, sizeof out->tokens - 1, &tokens))
        return false;
    utf8_copy_text(out->tokens, sizeof out->tokens, (const char *)tokens.ptr,
                   tokens.len);
    memcpy(text, remote.ptr, remote.len);
    return *text == '\0' || addr_parse(text, &out->remote, NULL) == ERR_OK;
}
