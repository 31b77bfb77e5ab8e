#include "raft/raft_message.h"

#include <assert.h>
#include <string.h>

/* The version of libraft's encoding of a server list. */
#define CONFIGURATION_FORMAT 1

/* ---- writing --------------------------------------------------------------*/

#define PUT_NUMBERS(out, ...)                                                  \
    buf_add_varints(out, (const uint64_t[]){__VA_ARGS__},                      \
                    sizeof((const uint64_t[]){__VA_ARGS__}) /                  \
                        sizeof(uint64_t))

static enum err put_append(struct buf *out, const struct raft_append_entries *a)
{
    enum err e = PUT_NUMBERS(out, a->term, a->prev_log_index, a->prev_log_term,
                             a->leader_commit, a->n_entries);

    for (unsigned i = 0; i < a->n_entries && e == ERR_OK; i++) {
        const struct raft_entry *x = &a->entries[i];

        e = PUT_NUMBERS(out, x->term, x->type);
        if (e == ERR_OK)
            e = buf_add_sized(out, x->buf.base, x->buf.len);
    }
    return e;
}

static enum err put_snapshot(struct buf *out,
                             const struct raft_install_snapshot *s)
{
    enum err e = PUT_NUMBERS(out, s->term, s->last_index, s->last_term,
                             s->conf_index, s->conf.n);

    for (unsigned i = 0; i < s->conf.n && e == ERR_OK; i++) {
        const struct raft_server *x = &s->conf.servers[i];

        e = PUT_NUMBERS(out, x->id, (uint64_t)x->role);
        if (e == ERR_OK)
            e = buf_add_sized(out, x->address, strlen(x->address));
    }
    return e == ERR_OK ? buf_add_sized(out, s->data.base, s->data.len) : e;
}

enum err raft_put_message(struct buf *out, const struct raft_message *m)
{
    const struct raft_request_vote *v = &m->request_vote;
    const struct raft_request_vote_result *r = &m->request_vote_result;
    const struct raft_append_entries_result *a = &m->append_entries_result;
    const struct raft_timeout_now *t = &m->timeout_now;
    size_t begin = out->len;
    enum err e = buf_add_u8(out, (uint8_t)m->type);

    if (e != ERR_OK)
        return e;
    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        e = PUT_NUMBERS(out, v->term, v->candidate_id, v->last_log_index,
                        v->last_log_term, v->disrupt_leader, v->pre_vote);
        break;
    case RAFT_REQUEST_VOTE_RESULT:
        e = PUT_NUMBERS(out, r->term, r->vote_granted, r->pre_vote, r->features,
                        r->capacity);
        break;
    case RAFT_APPEND_ENTRIES:
        e = put_append(out, &m->append_entries);
        break;
    case RAFT_APPEND_ENTRIES_RESULT:
        e = PUT_NUMBERS(out, a->term, a->rejected, a->last_log_index,
                        a->features, a->capacity);
        break;
    case RAFT_INSTALL_SNAPSHOT:
        e = put_snapshot(out, &m->install_snapshot);
        break;
    case RAFT_TIMEOUT_NOW:
        e = PUT_NUMBERS(out, t->term, t->last_log_index, t->last_log_term);
        break;
    default:
        e = ERR_INVALID;
    }
    if (e != ERR_OK)
        out->len = begin;
    return e;
}

/* ---- reading --------------------------------------------------------------*/

/* Can libraft decode this server list without reading past the end of the list or rejecting a
 * server? */
static bool is_configuration(struct slice s)
{
    struct cursor c;
    uint8_t format, role;
    uint64_t len, id;

    cursor_init(&c, s.ptr, s.len);
    if (!cursor_u8(&c, &format) || format != CONFIGURATION_FORMAT ||
        !cursor_u64le(&c, &len) || len == 0 || len > RAFT_MAX_SERVERS)
        return false;
    for (uint64_t i = 0; i < len; i++) {
        const uint8_t *end;

        if (!cursor_u64le(&c, &id) || id == 0)
            return false;
        end = memchr(c.ptr, '\0', cursor_left(&c));
        if (end == NULL || end == c.ptr || end - c.ptr > RAFT_ADDRESS_MAX)
            return false;
        c.ptr = end + 1;
        if (!cursor_u8(&c, &role) || role > RAFT_SPARE)
            return false;
    }
    return true;
}

static bool read_entry(struct cursor *c, struct raft_entry *out,
                       struct slice *data)
{
    uint64_t v[3];

    if (!cursor_varints(c, v, 3) || v[0] == 0 || v[1] < RAFT_COMMAND ||
        v[1] > RAFT_CHANGE || v[2] == 0 || v[2] > RAFT_ENTRY_MAX ||
        v[2] % 8 != 0 || !cursor_slice(c, (size_t)v[2], data) ||
        (v[1] == RAFT_CHANGE && !is_configuration(*data)))
        return false;
    *out = (struct raft_entry){.term = v[0],
                               .type = (enum raft_entry_type)v[1],
                               .buf.len = (size_t)v[2]};
    return true;
}

/* All entries share one block of data, and libraft frees that block together with the last
 * entry. */
static enum err read_entries(struct cursor *c, struct raft_append_entries *a)
{
    struct cursor begin = *c;
    struct slice data;
    size_t bytes = 0;
    uint8_t *batch;

    a->entries = raft_calloc(a->n_entries, sizeof *a->entries);
    if (a->entries == NULL)
        return ERR_NOMEM;
    for (unsigned i = 0; i < a->n_entries; i++) {
        if (!read_entry(c, &a->entries[i], &data))
            return ERR_PROTO;
        bytes += data.len;
    }
    batch = raft_malloc(bytes);
    if (batch == NULL)
        return ERR_NOMEM;
    *c = begin;
    for (unsigned i = 0, at = 0; i < a->n_entries; i++) {
        struct raft_entry *x = &a->entries[i];

        (void)read_entry(c, x, &data);
        memcpy(batch + at, data.ptr, data.len);
        x->buf.base = batch + at;
        x->batch = batch;
        at += (unsigned)data.len;
    }
    return ERR_OK;
}

static enum err read_append(struct cursor *c, struct raft_append_entries *a)
{
    uint64_t v[5];

    if (!cursor_varints(c, v, 5) || v[0] == 0 || v[4] > RAFT_MAX_ENTRIES ||
        (v[1] == 0) != (v[2] == 0) || v[1] > INT64_MAX)
        return ERR_PROTO;
    a->term = v[0];
    a->prev_log_index = v[1];
    a->prev_log_term = v[2];
    a->leader_commit = v[3];
    a->n_entries = (unsigned)v[4];
    return a->n_entries > 0 ? read_entries(c, a) : ERR_OK;
}

static enum err read_server(struct cursor *c, struct raft_configuration *conf)
{
    char address[RAFT_ADDRESS_MAX + 1] = "";
    uint64_t v[3];
    int rc;

    if (!cursor_varints(c, v, 3) || v[0] == 0 || v[1] > RAFT_SPARE ||
        v[2] == 0 || v[2] > RAFT_ADDRESS_MAX ||
        !cursor_bytes(c, address, (size_t)v[2]) || strlen(address) != v[2])
        return ERR_PROTO;
    rc = raft_configuration_add(conf, v[0], address, (int)v[1]);
    return rc == 0 ? ERR_OK : rc == RAFT_NOMEM ? ERR_NOMEM : ERR_PROTO;
}

static enum err read_snapshot(struct cursor *c, struct raft_install_snapshot *s)
{
    uint64_t v[5], len;
    enum err e = ERR_OK;

    raft_configuration_init(&s->conf);
    if (!cursor_varints(c, v, 5) || v[0] == 0 || v[1] == 0 || v[2] == 0 ||
        v[3] > v[1] || v[4] == 0 || v[4] > RAFT_MAX_SERVERS)
        return ERR_PROTO;
    s->term = v[0];
    s->last_index = v[1];
    s->last_term = v[2];
    s->conf_index = v[3];
    for (uint64_t i = 0; i < v[4] && e == ERR_OK; i++)
        e = read_server(c, &s->conf);
    if (e != ERR_OK)
        return e;
    if (!cursor_varint(c, &len) || len == 0 || len != cursor_left(c))
        return ERR_PROTO;
    s->data.base = raft_malloc((size_t)len);
    if (s->data.base == NULL)
        return ERR_NOMEM;
    s->data.len = (size_t)len;
    return cursor_bytes(c, s->data.base, s->data.len) ? ERR_OK : ERR_PROTO;
}

static enum err read_small(struct cursor *c, struct raft_message *m)
{
    uint64_t v[6];

    switch (m->type) {
    case RAFT_REQUEST_VOTE:
        if (!cursor_varints(c, v, 6) || v[0] == 0 || v[1] == 0)
            return ERR_PROTO;
        m->request_vote =
            (struct raft_request_vote){.version = 2,
                                       .term = v[0],
                                       .candidate_id = v[1],
                                       .last_log_index = v[2],
                                       .last_log_term = v[3],
                                       .disrupt_leader = v[4] != 0,
                                       .pre_vote = v[5] != 0};
        return ERR_OK;
    case RAFT_REQUEST_VOTE_RESULT:
        if (!cursor_varints(c, v, 5))
            return ERR_PROTO;
        m->request_vote_result =
            (struct raft_request_vote_result){.version = 2,
                                              .term = v[0],
                                              .vote_granted = v[1] != 0,
                                              .pre_vote = v[2] != 0,
                                              .features = (unsigned short)v[3],
                                              .capacity = (unsigned short)v[4]};
        return ERR_OK;
    case RAFT_APPEND_ENTRIES_RESULT:
        if (!cursor_varints(c, v, 5) || (v[1] > 0 && v[2] >= v[1]))
            return ERR_PROTO;
        m->append_entries_result = (struct raft_append_entries_result){
            .version = 2,
            .term = v[0],
            .rejected = v[1],
            .last_log_index = v[2],
            .features = (unsigned short)v[3],
            .capacity = (unsigned short)v[4]};
        return ERR_OK;
    case RAFT_TIMEOUT_NOW:
        if (!cursor_varints(c, v, 3))
            return ERR_PROTO;
        m->timeout_now = (struct raft_timeout_now){.version = 1,
                                                   .term = v[0],
                                                   .last_log_index = v[1],
                                                   .last_log_term = v[2]};
        return ERR_OK;
    default:
        return ERR_PROTO;
    }
}

enum err raft_read_message(const uint8_t *bytes, size_t len,
                           struct raft_message *out)
{
    struct raft_message m = {0};
    struct cursor c;
    uint8_t type;
    enum err e;

    cursor_init(&c, bytes, len);
    if (!cursor_u8(&c, &type))
        return ERR_PROTO;
    m.type = (enum raft_message_type)type;
    if (m.type == RAFT_APPEND_ENTRIES)
        e = read_append(&c, &m.append_entries);
    else if (m.type == RAFT_INSTALL_SNAPSHOT)
        e = read_snapshot(&c, &m.install_snapshot);
    else
        e = read_small(&c, &m);
    if (e != ERR_OK)
        raft_clear_message(&m);
    else
        *out = m;
    return e;
}

void raft_clear_message(struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES && m->append_entries.entries != NULL) {
        raft_free(m->append_entries.entries[0].batch);
        raft_free(m->append_entries.entries);
    } else if (m->type == RAFT_INSTALL_SNAPSHOT) {
        raft_configuration_close(&m->install_snapshot.conf);
        raft_free(m->install_snapshot.data.base);
    }
    *m = (struct raft_message){0};
}

void raft_skip_entries(struct raft_append_entries *a, raft_index index,
                       raft_term term)
{
    if (a->prev_log_index >= index)
        return;
    if (index - a->prev_log_index < a->n_entries) {
        unsigned len = (unsigned)(index - a->prev_log_index);

        a->n_entries -= len;
        memmove(a->entries, a->entries + len,
                a->n_entries * sizeof *a->entries);
    } else if (a->entries != NULL) {
        raft_free(a->entries[0].batch);
        raft_free(a->entries);
        a->entries = NULL;
        a->n_entries = 0;
    }
    a->prev_log_index = index;
    a->prev_log_term = term;
}

enum err raft_split_entries(struct raft_append_entries *a, unsigned len,
                            struct raft_append_entries *first)
{
    struct raft_entry *entries;
    const uint8_t *begin;
    uint8_t *batch;
    size_t bytes;

    assert(len > 0 && len < a->n_entries);
    /* read_entries() stores the data of the entries without gaps. */
    begin = a->entries[0].buf.base;
    bytes = (size_t)((const uint8_t *)a->entries[len].buf.base - begin);
    entries = raft_calloc(len, sizeof *entries);
    batch = raft_malloc(bytes);
    if (entries == NULL || batch == NULL) {
        raft_free(entries);
        raft_free(batch);
        return ERR_NOMEM;
    }
    memcpy(batch, begin, bytes);
    for (unsigned i = 0; i < len; i++) {
        entries[i] = a->entries[i];
        entries[i].buf.base =
            batch + ((const uint8_t *)a->entries[i].buf.base - begin);
        entries[i].batch = batch;
    }
    *first = *a;
    first->entries = entries;
    first->n_entries = len;
    a->prev_log_index += len;
    a->prev_log_term = entries[len - 1].term;
    a->n_entries -= len;
    memmove(a->entries, a->entries + len, a->n_entries * sizeof *a->entries);
    return ERR_OK;
}
