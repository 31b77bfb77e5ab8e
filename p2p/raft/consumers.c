/* The checks of everything that a consumer sends to this node's Raft.
 *
 * A consumer receives the log as a non-voter. It may acknowledge entries under its own Raft id, read
 * keys, and write the reports of its followers. This node sends it no request, so no decision depends
 * on a consumer's response. */
#include "base/consumer_rules.h"
#include "base/loop.h"
#include "raft/consensus_int.h"
#include "raft/consumer_keys.h"
#include "raft/raft_message.h"

/* Each new Raft id costs three changes of the server list, and each write reaches all members. */
#define NEW_ID_EVERY_MS 2000
#define WRITE_EVERY_MS 20
/* A deposed leader steps down within this many election timeouts. */
#define DEPOSED_ELECTIONS 3

bool status_is_consumer(const struct member_status *s)
{
    return s != NULL && s->member.is_consumer;
}

void consumers_refuse(const struct consensus *c, const struct member_status *s,
                      const char *what)
{
    const struct consensus_members *m = &c->cfg.members;

    if (m->refused != NULL)
        m->refused(&s->node, what, m->arg);
}

static const struct consensus_server *find_server(const struct consensus *c,
                                                  uint64_t id)
{
    for (size_t i = 0; i < c->state.servers_len; i++)
        if (c->servers[i].id == id)
            return &c->servers[i];
    return NULL;
}

bool consumers_take_id(struct consensus *c, struct member_status *s,
                       uint64_t id)
{
    const struct consensus_server *server = find_server(c, id);
    uint64_t now = loop_now_ms(c->cfg.loop);

    if (server != NULL && !node_id_equal(&server->node, &s->node)) {
        consumers_refuse(c, s, "foreign_id");
        return false;
    }
    if (id != s->id && now >= s->consumer.next_id_ms) {
        s->id = id;
        s->consumer.next_id_ms = now + NEW_ID_EVERY_MS;
    }
    return true;
}

/* A consumer may rightly know of a newer leader, in which case this node is about to step down. If
 * this node stays the leader, no voter has that term, and the consumer would reject entries forever. */
static enum consumer_verdict check_higher_term(const struct consensus *c,
                                               struct member_status *s)
{
    uint64_t now = loop_now_ms(c->cfg.loop);

    if (s->consumer.ahead_of_term != c->state.term) {
        s->consumer.ahead_of_term = c->state.term;
        s->consumer.ahead_ms = now;
    }
    if (now - s->consumer.ahead_ms < DEPOSED_ELECTIONS * c->election_ms)
        return CONSUMER_DROP;
    consumers_refuse(c, s, "higher_term");
    return CONSUMER_MUST_REJOIN;
}

enum consumer_verdict consumers_check_message(struct consensus *c,
                                              struct member_status *s,
                                              uint64_t id, struct slice message)
{
    const struct consensus_server *server = find_server(c, id);
    struct cursor in;
    uint64_t term;
    uint8_t type = 0;

    cursor_init(&in, message.ptr, message.len);
    if (!cursor_u8(&in, &type) || !consumer_may_send(MESSAGES_RAFT, type)) {
        consumers_refuse(c, s, message_type_name(MESSAGES_RAFT, type));
        return CONSUMER_DROP;
    }
    /* A demoted member is a voter until the leader has changed the server list. */
    if (!c->state.is_leader || server == NULL ||
        !node_id_equal(&server->node, &s->node) ||
        server->role == CONSENSUS_VOTER || !cursor_varint(&in, &term))
        return CONSUMER_DROP;
    return term > c->state.term ? check_higher_term(c, s) : CONSUMER_DELIVER;
}

enum err consumers_check_write(struct consensus *c, struct member_status *s,
                               struct slice command, struct buf *out)
{
    uint64_t now = loop_now_ms(c->cfg.loop);
    struct kv_command x = {0};

    if (kv_read_command(command.ptr, command.len, &x) != ERR_OK ||
        !consumer_may_write(&s->node, &x)) {
        consumers_refuse(c, s,
                         message_type_name(MESSAGES_RAFT_COMMAND, x.kind));
        return ERR_ACCESS;
    }
    if (now < s->consumer.next_write_ms)
        return ERR_BUSY;
    s->consumer.next_write_ms = now + WRITE_EVERY_MS;
    /* The log reveals all sessions. Under the session of another member, a command could make that
     * member's next write look like a repetition. Repeating a report is harmless. */
    x.session = x.number = x.answered = 0;
    return kv_put_command(out, &x) == ERR_OK ? ERR_OK : ERR_BUSY;
}
