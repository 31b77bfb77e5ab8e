#include "server/fleet/access/inventory_wire.h"

#include <limits.h>
#include <string.h>

#include "server/auth/credentials.h"

/* A set has the id of its cluster in this place, so zeros distinguish a request from a set. */
static const struct hash request_mark;

bool inventory_is_request(struct slice message)
{
    return message.len >= sizeof request_mark &&
           memcmp(message.ptr, &request_mark, sizeof request_mark) == 0;
}

enum err inventory_write_request(const struct inventory_request *r,
                                 struct buf *out)
{
    const struct hash ids[] = {request_mark, r->id};
    const uint64_t numbers[] = {r->action, r->expires_ms};
    enum err e = buf_add(out, ids, sizeof ids);

    if (e == ERR_OK)
        e = buf_add_varints(out, numbers, 2);
    if (e == ERR_OK)
        e = credentials_write_strings(
            out, (const char *[]){r->created_by, r->caller, NULL});
    return e;
}

enum err inventory_write_item(const struct inventory_item *item,
                              struct buf *out)
{
    const struct access_token *t = &item->token;
    const uint64_t numbers[] = {item->obstacle,      t->creator,    t->scopes,
                                item->is_invitation, t->is_cluster, t->is_login,
                                t->created_ms,       t->expires_ms, t->used_ms};
    enum err e = buf_add(out, &item->id, sizeof item->id);

    if (e == ERR_OK)
        e = buf_add_varints(out, numbers, sizeof numbers / sizeof *numbers);
    if (e == ERR_OK)
        e = credentials_write_strings(
            out, (const char *[]){t->name, t->rules.text, t->created_by, NULL});
    return e;
}

static bool read_time(struct cursor *c, uint64_t *out_ms)
{
    return cursor_varint(c, out_ms) && *out_ms < CREDENTIAL_TIME_MAX_MS;
}

static bool read_creator(struct cursor *c, char out[static ACCESS_CREATOR_SIZE])
{
    return credentials_read_string(c, out, ACCESS_CREATOR_SIZE) &&
           access_is_creator(out);
}

bool inventory_parse_request(struct slice message,
                             struct inventory_request *out)
{
    struct cursor c;
    uint8_t action;

    *out = (struct inventory_request){0};
    if (!inventory_is_request(message))
        return false;
    cursor_init(&c, message.ptr + sizeof request_mark,
                message.len - sizeof request_mark);
    if (!cursor_bytes(&c, &out->id, sizeof out->id) ||
        !cursor_u8(&c, &action) || action > INVENTORY_RENEW)
        return false;
    out->action = action;
    return read_time(&c, &out->expires_ms) &&
           read_creator(&c, out->created_by) &&
           credentials_read_string(&c, out->caller, sizeof out->caller) &&
           cursor_left(&c) == 0;
}

bool inventory_parse_item(struct cursor *c, struct inventory_item *out)
{
    struct access_token *t = &out->token;
    uint8_t obstacle, creator;
    uint64_t scopes;

    *out = (struct inventory_item){0};
    if (!cursor_bytes(c, &out->id, sizeof out->id) ||
        !cursor_u8(c, &obstacle) || obstacle >= INVENTORY_OBSTACLES ||
        !cursor_u8(c, &creator) || creator > TOKEN_BY_ANONYMOUS ||
        !cursor_varint(c, &scopes) || scopes > UINT_MAX)
        return false;
    out->obstacle = obstacle;
    t->creator = creator;
    t->scopes = (unsigned)scopes;
    return cursor_bool(c, &out->is_invitation) &&
           cursor_bool(c, &t->is_cluster) && cursor_bool(c, &t->is_login) &&
           read_time(c, &t->created_ms) && read_time(c, &t->expires_ms) &&
           read_time(c, &t->used_ms) &&
           credentials_read_string(c, t->name, sizeof t->name) &&
           access_is_name(t->name) && credentials_read_rules(c, &t->rules) &&
           read_creator(c, t->created_by);
}
