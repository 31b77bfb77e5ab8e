#include "raft/consumer_keys.h"

#include <assert.h>
#include <string.h>

#include "base/consumer_rules.h"

#define REPORT_PREFIX KV_OWN_PREFIX "followers/"
#define RECORD_PREFIX KV_OWN_PREFIX "configs/"
#define NODE_DIGITS (NODE_ID_HEX_SIZE - 1)
#define ID_DIGITS 16
#define SUFFIX_LEN (1 + NODE_DIGITS + 1 + ID_DIGITS) /* "/NODE/ID" */

struct report_key {
    struct slice name, node;
};

static bool is_hex(const uint8_t *digits, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (digits[i] == '\0' || strchr("0123456789abcdef", digits[i]) == NULL)
            return false;
    return true;
}

static bool parse_key(struct slice key, struct report_key *out)
{
    const size_t prefix_len = strlen(REPORT_PREFIX);
    const uint8_t *suffix;

    if (key.len <= prefix_len + SUFFIX_LEN ||
        !slice_has_prefix(key, slice_of_string(REPORT_PREFIX)))
        return false;
    suffix = key.ptr + key.len - SUFFIX_LEN;
    out->name =
        (struct slice){key.ptr + prefix_len, key.len - prefix_len - SUFFIX_LEN};
    out->node = (struct slice){suffix + 1, NODE_DIGITS};
    return memchr(out->name.ptr, '/', out->name.len + 1) == suffix &&
           suffix[1 + NODE_DIGITS] == '/' &&
           is_hex(key.ptr + key.len - ID_DIGITS, ID_DIGITS);
}

bool consumer_may_write(const struct node_id *consumer,
                        const struct kv_command *c)
{
    char id[NODE_ID_HEX_SIZE];
    struct report_key key;

    node_id_hex(consumer, id);
    return consumer_may_send(MESSAGES_RAFT_COMMAND, c->kind) &&
           c->ttl_ms == 0 && c->value.len <= CONSUMER_VALUE_MAX &&
           parse_key(c->key, &key) &&
           slice_compare(key.node, slice_of_string(id)) == 0;
}

struct node_id consumer_of_report(struct slice key)
{
    struct report_key parts;
    struct node_id id = {0};
    bool is_valid = parse_key(key, &parts) &&
                    node_id_parse_n((const char *)parts.node.ptr,
                                    parts.node.len, &id, NULL) == ERR_OK;

    assert(is_valid);
    return id;
}

/* The leader deletes the reports of a former member only if their names are valid. */
static bool has_record(const struct kv *kv, struct slice name)
{
    const size_t prefix_len = strlen(RECORD_PREFIX);
    uint8_t key[sizeof RECORD_PREFIX + KV_KEY_MAX] = RECORD_PREFIX;

    memcpy(key + prefix_len, name.ptr, name.len);
    return kv_get(kv, (struct slice){key, prefix_len + name.len}) != NULL;
}

static struct kv_amount count_reports(const struct kv *kv, struct slice node)
{
    const struct slice prefix = slice_of_string(REPORT_PREFIX);
    struct kv_amount sum = {0};
    struct report_key key;

    for (const struct kv_entry *e = kv_next(kv, prefix);
         e != NULL && slice_has_prefix(e->key, prefix); e = kv_next(kv, e->key))
        if (parse_key(e->key, &key) && slice_compare(key.node, node) == 0) {
            sum.keys++;
            sum.bytes += e->key.len + e->value.len;
        }
    return sum;
}

/* The last eighth of the reserve stays free for revisions, channels and settings. Well-behaved
 * nodes stop adding reports earlier. */
static bool is_reserve_low(const struct kv *kv)
{
    struct kv_amount own = kv_get_usage(kv).own;

    return own.keys >= KV_RESERVE_KEYS / 8 * 7 ||
           own.bytes >= KV_RESERVE_BYTES / 8 * 7;
}

enum err consumer_check_quota(const struct kv *kv, const struct kv_command *c)
{
    const struct kv_entry *old = kv_get(kv, c->key);
    struct report_key key = {0};
    bool is_report = parse_key(c->key, &key);
    struct kv_amount after;

    assert(is_report);
    if (c->kind == KV_DELETE || (old != NULL && c->value.len <= old->value.len))
        return ERR_OK;
    if (!has_record(kv, key.name))
        return ERR_NOT_FOUND;
    after = count_reports(kv, key.node);
    after.keys += old == NULL;
    after.bytes +=
        old == NULL ? c->key.len + c->value.len : c->value.len - old->value.len;
    return after.keys > CONSUMER_KEYS_MAX || after.bytes > CONSUMER_BYTES_MAX ||
                   is_reserve_low(kv)
               ? ERR_TOO_LARGE
               : ERR_OK;
}
