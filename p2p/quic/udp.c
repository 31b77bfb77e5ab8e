#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <linux/filter.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <uv.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/log.h"
#include "base/loop.h"
#include "base/minmax.h"
#include "quic/endpoint_int.h"
#include "quic/overload.h"
#include "quic/udp.h"

/* The inside of a socket, shared by its life (libuv) and the system calls. */
#define UDP_RUN_MAX 65536 /* the most that one receive brings */

/* A run that found the send buffer full. */
struct udp_pending {
    uint8_t *bytes; /* UDP_RUN_MAX, allocated at first need */
    size_t len;
    size_t segment;
    struct addr remote;
    struct addr local;
    bool has_local;
    uint8_t ecn;
};

struct udp_io {
    int fd;
    struct addr bound;
    bool gso;    /* the kernel still takes UDP_SEGMENT */
    uint8_t *rx; /* QUIC_RX_MSGS * UDP_RUN_MAX */
    uint64_t
        behind_ms; /* since when the socket has not been empty; 0: it was */
    uint64_t backlog_runs; /* delivered since then */
    bool blocked;
    struct udp_pending pending;
};

/* Socket with all options set and bound. As udp_open(). */
static enum err udp_io_open(struct udp_io *io, const struct addr *bind_to,
                            enum udp_port port, size_t buffer,
                            struct errmsg *em);
static void udp_io_clear(struct udp_io *io);

static void set_delay(struct udp_run *run, uint64_t delay_ms,
                      uint64_t backlog_ms)
{
    run->queued_ms = min_u64(delay_ms, backlog_ms);
    run->delay_ms = backlog_ms >= OVERLOAD_BACKLOG_MS ? delay_ms : 0;
}

/* One receive call; hands each run to `fn`. False when nothing was there. */
typedef void udp_run_fn(const struct udp_run *run, void *arg);
static bool udp_io_receive(struct udp_io *io, udp_run_fn *fn, void *arg);

/* ERR_AGAIN: the send buffer is full, nothing was kept. */
static enum err udp_io_send(struct udp_io *io, const struct udp_out *o);

/* Keep a copy for later. ERR_NOMEM. */
static enum err udp_io_keep(struct udp_io *io, const struct udp_out *o);
/* Send what was kept. ERR_AGAIN: still no room. */
static enum err udp_io_resume(struct udp_io *io);

/* The socket's life and its place on the loop. The only file of this folder
 * that speaks libuv.
 *
 * A wake-up receives at most QUIC_RX_CALLS times, so that a fast sender does
 * not starve the rest of the loop; libuv polls level-triggered and comes back
 * for what is left.
 *
 * Reading a datagram costs far less than handling it. A backlog is therefore moved from the
 * kernel into `held`, so that the urgent runs in it can be handled first. */
struct udp {
    uv_poll_t poll;
    struct udp_io io;
    struct udp_events ev;
    struct loop *loop;
    struct list held; /* struct held_run, oldest first */
    size_t held_bytes, held_max;
    size_t buffer;       /* as requested */
    struct defer resume; /* pending while runs are held */
    unsigned delivered;  /* runs in this wake-up */
    uint64_t yielded_ms; /* the end of the previous turn of held runs */
    bool closing;
    udp_closed_fn *closed;
    void *closed_arg;
};

struct held_run {
    struct list node;
    struct udp_run run;
    uint64_t arrived_ms;
    uint8_t bytes[];
};

#define TURN_RUNS (QUIC_RX_CALLS * QUIC_RX_MSGS)
#define TURN_MAX_MS 250  /* see give_held_runs() */
#define LONG_HEADER 0x80 /* in the first byte of a handshake packet */
#define SORT_CALLS 256   /* replaces QUIC_RX_CALLS while runs are held */

static void watch(struct udp *u);

static void give_run(struct udp *u, const struct udp_run *run)
{
    u->delivered++;
    u->io.backlog_runs++;
    if (!u->closing)
        u->ev.received(u, run, u->ev.arg);
}

/* A run that does not fit is lost, as in a full socket buffer. */
static void hold_run(struct udp *u, const struct udp_run *run)
{
    size_t size = sizeof(struct held_run) + run->len;
    struct held_run *h = u->held_bytes < u->held_max ? malloc(size) : NULL;

    if (h == NULL)
        return;
    *h = (struct held_run){
        .run = *run,
        .arrived_ms = sub_or_zero(clock_mono_ms(),
                                  max_u64(run->queued_ms, run->delay_ms))};
    h->run.bytes = memcpy(h->bytes, run->bytes, run->len);
    if (u->held_bytes == 0)
        u->yielded_ms = clock_mono_ms();
    list_push_back(&u->held, &h->node);
    u->held_bytes += size;
}

static void give_held_run(struct udp *u)
{
    struct held_run *h =
        LIST_ENTRY(list_pop_front(&u->held), struct held_run, node);
    uint64_t now_ms = clock_mono_ms();

    u->held_bytes -= sizeof *h + h->run.len;
    set_delay(&h->run, now_ms - h->arrived_ms, now_ms - u->io.behind_ms);
    h->run.is_backlog_short = u->io.backlog_runs < OVERLOAD_BACKLOG_RUNS;
    give_run(u, &h->run);
    free(h);
}

/* The backlog gets as much time as the rest of the loop has just taken. With a fixed number of runs,
 * timers and tunnels would starve it, and would retransmit what it has acknowledged long ago. */
static void give_held_runs(struct udp *u)
{
    uint64_t now_ms = clock_mono_ms();
    uint64_t end_ms = now_ms + min_u64(now_ms - u->yielded_ms, TURN_MAX_MS);

    for (int i = 0;
         u->held_bytes > 0 && (i < TURN_RUNS || clock_mono_ms() < end_ms); i++)
        give_held_run(u);
    u->yielded_ms = clock_mono_ms();
}

uint64_t udp_held_ms(const struct udp *u)
{
    return u->held_bytes > 0
               ? clock_mono_ms() -
                     LIST_ENTRY(u->held.next, struct held_run, node)->arrived_ms
               : 0;
}

/* A handshake is admitted or deferred at once, according to the backlog that it overtakes. A client
 * without any response would take this node for unreachable. */
static void give_handshake(struct udp *u, struct udp_run run)
{
    run.queued_ms = max_u64(run.queued_ms, udp_held_ms(u));
    if (!u->closing)
        u->ev.received(u, &run, u->ev.arg);
}

static void sort_run(const struct udp_run *run, void *arg)
{
    struct udp *u = arg;

    if ((u->held_bytes == 0 && run->queued_ms <= OVERLOAD_PACE_MS) ||
        u->ev.is_urgent == NULL || !u->ev.is_urgent(NULL, u->ev.arg) ||
        u->ev.is_urgent(&run->remote, u->ev.arg))
        give_run(u, run);
    else if (run->len > 0 && (run->bytes[0] & LONG_HEADER) != 0)
        give_handshake(u, *run);
    else
        hold_run(u, run);
}

static void receive_some(struct udp *u)
{
    bool has_more = true;

    u->delivered = 0;
    for (int i = 0; has_more && !u->closing && u->delivered < TURN_RUNS &&
                    i < (u->held_bytes > 0 ? SORT_CALLS : QUIC_RX_CALLS);
         i++)
        has_more = udp_io_receive(&u->io, sort_run, u);
    if (u->held_bytes > 0)
        give_held_runs(u);
    if (u->closing)
        return;
    if (u->held_bytes > 0)
        loop_defer(u->loop, &u->resume);
    else if (!has_more)
        u->io.behind_ms = u->io.backlog_runs = 0;
    u->ev.drained(u, u->ev.arg);
}

static void on_resume(struct defer *d)
{
    receive_some(LIST_ENTRY(d, struct udp, resume));
}

static void resume_sending(struct udp *u)
{
    if (!u->io.blocked || udp_io_resume(&u->io) == ERR_AGAIN)
        return;
    u->io.blocked = false;
    watch(u);
    u->ev.writable(u, u->ev.arg);
}

static void on_poll(uv_poll_t *p, int status, int events)
{
    struct udp *u = p->data;

    (void)status; /* an error shows up at the next system call */
    if ((events & UV_WRITABLE) != 0)
        resume_sending(u);
    if ((events & UV_READABLE) != 0 && !u->closing && u->held_bytes == 0)
        receive_some(u);
}

static void watch(struct udp *u)
{
    int events = UV_READABLE | (u->io.blocked ? UV_WRITABLE : 0);
    int rc;

    if (u->closing)
        return;
    rc = uv_poll_start(&u->poll, events, on_poll);
    assert(rc == 0);
    (void)rc;
}

static enum err open_socket(struct loop *l, const struct addr *bind_to,
                            enum udp_port port, size_t buffer,
                            const struct udp_events *ev, struct udp **out,
                            struct errmsg *em)
{
    struct udp *u = calloc(1, sizeof(*u));
    enum err e;
    int rc;

    if (u == NULL)
        return ERR_NOMEM;
    u->ev = *ev;
    u->loop = l;
    u->buffer = buffer;
    u->held_max = 2 * buffer; /* as the kernel does */
    u->resume.fn = on_resume;
    list_init(&u->held);
    u->poll.data = u;
    e = udp_io_open(&u->io, bind_to, port, buffer, em);
    if (e != ERR_OK)
        goto fail;
    rc = uv_poll_init(loop_uv(l), &u->poll, u->io.fd);
    if (rc != 0) {
        e = err_from_uv(rc);
        goto fail;
    }
    watch(u);
    *out = u;
    return ERR_OK;

fail:
    udp_io_clear(&u->io);
    free(u);
    return e;
}

enum err udp_open(struct loop *l, const struct addr *bind_to, size_t buffer,
                  const struct udp_events *ev, struct udp **out,
                  struct errmsg *em)
{
    return open_socket(l, bind_to, UDP_EXCLUSIVE_PORT, buffer, ev, out, em);
}

static void on_closed(uv_handle_t *h)
{
    struct udp *u = h->data;
    udp_closed_fn *closed = u->closed;
    void *arg = u->closed_arg;

    LIST_FOREACH (it, tmp, &u->held)
        free(LIST_ENTRY(it, struct held_run, node));
    udp_io_clear(&u->io);
    free(u);
    closed(arg);
}

void udp_close(struct udp *u, udp_closed_fn *done, void *arg)
{
    loop_defer_cancel(&u->resume);
    u->closing = true;
    u->closed = done;
    u->closed_arg = arg;
    uv_close((uv_handle_t *)&u->poll, on_closed);
}

const struct addr *udp_bound(const struct udp *u)
{
    return &u->io.bound;
}

enum err udp_send(struct udp *u, const struct udp_out *o)
{
    enum err e;

    /* Overtaking what waits would only look like reordering; losing it is
     * simpler and as harmless. */
    if (u->closing || u->io.blocked)
        return ERR_IO;
    e = udp_io_send(&u->io, o);
    if (e != ERR_AGAIN)
        return e;
    e = udp_io_keep(&u->io, o);
    if (e != ERR_OK)
        return e;
    u->io.blocked = true;
    watch(u);
    return ERR_OK;
}

bool udp_is_blocked(const struct udp *u)
{
    return u->io.blocked;
}

struct udp_alarm {
    uv_poll_t poll;
    int fd;
    uint64_t at_ns; /* what the kernel was told */
    udp_alarm_fn *fn;
    void *arg;
    udp_closed_fn *closed;
    void *closed_arg;
};

static void on_alarm(uv_poll_t *p, int status, int events)
{
    struct udp_alarm *a = p->data;
    uint64_t fired;

    (void)status;
    (void)events;
    if (read(a->fd, &fired, sizeof(fired)) != (ssize_t)sizeof(fired))
        return;
    a->at_ns = UINT64_MAX;
    a->fn(a->arg);
}

enum err udp_alarm_new(struct loop *l, udp_alarm_fn *fn, void *arg,
                       struct udp_alarm **out)
{
    struct udp_alarm *a = calloc(1, sizeof(*a));
    int rc;

    if (a == NULL)
        return ERR_NOMEM;
    a->fn = fn;
    a->arg = arg;
    a->at_ns = UINT64_MAX;
    a->poll.data = a;
    a->fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    if (a->fd < 0) {
        free(a);
        return ERR_LIMIT;
    }
    rc = uv_poll_init(loop_uv(l), &a->poll, a->fd);
    if (rc == 0)
        rc = uv_poll_start(&a->poll, UV_READABLE, on_alarm);
    if (rc != 0) {
        close(a->fd);
        free(a);
        return err_from_uv(rc);
    }
    *out = a;
    return ERR_OK;
}

void udp_alarm_set(struct udp_alarm *a, uint64_t at_ns)
{
    struct itimerspec ts = {0};
    int rc;

    if (a->at_ns <= at_ns)
        return;
    a->at_ns = at_ns;
    /* Zero would disarm. */
    at_ns = at_ns != 0 ? at_ns : 1;
    ts.it_value.tv_sec = (time_t)(at_ns / CLOCK_NS_PER_S);
    ts.it_value.tv_nsec = (long)(at_ns % CLOCK_NS_PER_S);
    rc = timerfd_settime(a->fd, TFD_TIMER_ABSTIME, &ts, NULL);
    assert(rc == 0);
    (void)rc;
}

void udp_alarm_postpone(struct udp_alarm *a, uint64_t at_ns)
{
    a->at_ns = UINT64_MAX;
    udp_alarm_set(a, at_ns);
}

static void on_alarm_closed(uv_handle_t *h)
{
    struct udp_alarm *a = h->data;
    udp_closed_fn *closed = a->closed;
    void *arg = a->closed_arg;

    close(a->fd);
    free(a);
    closed(arg);
}

void udp_alarm_free(struct udp_alarm *a, udp_closed_fn *done, void *arg)
{
    a->closed = done;
    a->closed_arg = arg;
    uv_close((uv_handle_t *)&a->poll, on_alarm_closed);
}

/* The system calls of a socket.
 *
 * Receiving: recvmmsg with UDP_GRO; control messages tell the segment size,
 * the address the datagram was sent to and its ECN bits. Sending: sendmsg
 * with UDP_SEGMENT, the source address and the ECN bits in control messages.
 *
 * What can go wrong: a device cannot segment (EIO) or the segment is larger
 * than its MTU (EINVAL): then the run goes out datagram by datagram. */
#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif
#ifndef UDP_GRO
#define UDP_GRO 104
#endif

#define ECN_MASK 3

static enum err set_int(int fd, int level, int name, int value)
{
    return setsockopt(fd, level, name, &value, sizeof(value)) == 0
               ? ERR_OK
               : err_from_errno(errno);
}

/* The first socket gets SO_REUSEPORT only after its bind(), which therefore fails on a port in use. */
enum err udp_open_beside(struct loop *l, const struct udp *first,
                         enum udp_port port, const struct udp_events *ev,
                         struct udp **out)
{
    struct addr at = first->io.bound;
    enum err e = ERR_OK;

    if (port == UDP_SHARED_PORT)
        e = set_int(first->io.fd, SOL_SOCKET, SO_REUSEPORT, 1);
    else
        addr_set_port(&at, 0);
    return e == ERR_OK ? open_socket(l, &at, port, first->buffer, ev, out, NULL)
                       : e;
}

/* Classic BPF needs no privilege. The program sees the UDP payload, and returns a socket's index. */
enum err udp_steer(struct udp *first, const struct udp_rule *rules, size_t len)
{
    struct sock_filter code[2 * UDP_MAX_RULES + 2] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 1)};
    struct sock_fprog program = {.len = 1, .filter = code};

    assert(len <= UDP_MAX_RULES);
    for (size_t i = 0; i < len; i++) {
        uint32_t prefix;

        memcpy(&prefix, rules[i].prefix, sizeof prefix);
        code[program.len++] = (struct sock_filter)BPF_JUMP(
            BPF_JMP | BPF_JEQ | BPF_K, ntohl(prefix), 0, 1);
        code[program.len++] =
            (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, rules[i].socket);
    }
    code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 0);
    return setsockopt(first->io.fd, SOL_SOCKET, SO_ATTACH_REUSEPORT_CBPF,
                      &program, sizeof program) == 0
               ? ERR_OK
               : err_from_errno(errno);
}

static int clamp_buffer(size_t size)
{
    return size > INT_MAX / 2 ? INT_MAX / 2 : (int)size;
}

/* Ask for a buffer beyond the system's limit first (needs CAP_NET_ADMIN),
 * then within it. */
static void ask_buffer(int fd, int force, int plain, size_t size)
{
    if (set_int(fd, SOL_SOCKET, force, clamp_buffer(size)) != ERR_OK)
        (void)!set_int(fd, SOL_SOCKET, plain, clamp_buffer(size));
}

static void check_buffer(const struct udp *u, int option, const char *what,
                         const char *limit)
{
    int want = clamp_buffer(u->buffer), got = 0;
    socklen_t len = sizeof(got);

    (void)getsockopt(u->io.fd, SOL_SOCKET, option, &got, &len);
    /* The kernel reports twice what may be used. */
    if (got / 2 < want)
        log_warn(LOG_QUIC,
                 "socket: the %s buffer has only %d of the requested %d bytes; "
                 "raise net.core.%s",
                 what, got / 2, want, limit);
}

void udp_check_buffers(const struct udp *u)
{
    check_buffer(u, SO_RCVBUF, "receive", "rmem_max");
    check_buffer(u, SO_SNDBUF, "send", "wmem_max");
}

static enum err set_v4_options(int fd)
{
    enum err e = set_int(fd, IPPROTO_IP, IP_PKTINFO, 1);

    if (e == ERR_OK)
        e = set_int(fd, IPPROTO_IP, IP_RECVTOS, 1);
    if (e == ERR_OK)
        e = set_int(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
    return e;
}

static enum err set_v6_options(int fd)
{
    enum err e = set_int(fd, IPPROTO_IPV6, IPV6_V6ONLY, 1);

    if (e == ERR_OK)
        e = set_int(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
    if (e == ERR_OK)
        e = set_int(fd, IPPROTO_IPV6, IPV6_RECVTCLASS, 1);
    if (e == ERR_OK)
        e = set_int(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
    return e;
}

static enum err bind_it(struct udp_io *io, const struct addr *to,
                        struct errmsg *em)
{
    struct sockaddr_storage ss;
    socklen_t len = sizeof(ss);
    char text[ADDR_TEXT_SIZE];

    if (bind(io->fd, &to->sa, addr_len(to)) != 0) {
        enum err e = errno == EADDRINUSE ? ERR_BUSY
                     : errno == EACCES   ? ERR_ACCESS
                                         : ERR_INVALID;

        addr_format(to, text);
        err_set(em, "bind UDP %s: %s", text, strerror(errno));
        return e;
    }
    if (getsockname(io->fd, (struct sockaddr *)&ss, &len) != 0)
        return ERR_IO;
    return addr_from_sockaddr((struct sockaddr *)&ss, &io->bound);
}

static enum err udp_io_open(struct udp_io *io, const struct addr *to,
                            enum udp_port port, size_t buffer,
                            struct errmsg *em)
{
    enum err e;

    *io = (struct udp_io){.gso = true};
    io->fd =
        socket(to->sa.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (io->fd < 0) {
        err_set(em, "open UDP socket: %s", strerror(errno));
        return err_from_errno(errno);
    }
    e = addr_is_v6(to) ? set_v6_options(io->fd) : set_v4_options(io->fd);
    if (e == ERR_OK && port == UDP_SHARED_PORT)
        e = set_int(io->fd, SOL_SOCKET, SO_REUSEPORT, 1);
    if (e != ERR_OK) {
        err_set(em, "set up UDP socket");
        return e;
    }
    /* An old kernel without it gives datagrams one by one. */
    (void)!set_int(io->fd, IPPROTO_UDP, UDP_GRO, 1);
    (void)!set_int(io->fd, SOL_SOCKET, SO_TIMESTAMP, 1);
    ask_buffer(io->fd, SO_RCVBUFFORCE, SO_RCVBUF, buffer);
    ask_buffer(io->fd, SO_SNDBUFFORCE, SO_SNDBUF, buffer);
    e = bind_it(io, to, em);
    if (e != ERR_OK)
        return e;
    io->rx = malloc((size_t)QUIC_RX_MSGS * UDP_RUN_MAX);
    return io->rx != NULL ? ERR_OK : ERR_NOMEM;
}

static void udp_io_clear(struct udp_io *io)
{
    if (io->fd >= 0)
        close(io->fd);
    io->fd = -1;
    free(io->rx);
    io->rx = NULL;
    free(io->pending.bytes);
    io->pending.bytes = NULL;
}

/* The kernel stamps datagrams with the wall clock. */
static uint64_t read_delay_ms(const void *data)
{
    uint64_t now_ms = clock_wall_ms(), at_ms;
    struct timeval at;

    memcpy(&at, data, sizeof(at));
    at_ms = (uint64_t)at.tv_sec * 1000 + (uint64_t)at.tv_usec / 1000;
    return now_ms > at_ms ? now_ms - at_ms : 0;
}

static void read_control(struct msghdr *mh, uint64_t backlog_ms,
                         struct udp_run *run)
{
    for (struct cmsghdr *c = CMSG_FIRSTHDR(mh); c != NULL;
         c = CMSG_NXTHDR(mh, c)) {
        const void *data = CMSG_DATA(c);

        if (c->cmsg_level == IPPROTO_UDP && c->cmsg_type == UDP_GRO) {
            int size;

            memcpy(&size, data, sizeof(size));
            if (size > 0)
                run->segment = (size_t)size;
        } else if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
            struct in_pktinfo info;

            memcpy(&info, data, sizeof(info));
            run->local.in.sin_addr = info.ipi_addr;
        } else if (c->cmsg_level == IPPROTO_IPV6 &&
                   c->cmsg_type == IPV6_PKTINFO) {
            struct in6_pktinfo info;

            memcpy(&info, data, sizeof(info));
            run->local.in6.sin6_addr = info.ipi6_addr;
            if (IN6_IS_ADDR_LINKLOCAL(&info.ipi6_addr))
                run->local.in6.sin6_scope_id = info.ipi6_ifindex;
        } else if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_TOS) {
            run->ecn = *(const uint8_t *)data & ECN_MASK;
        } else if (c->cmsg_level == IPPROTO_IPV6 &&
                   c->cmsg_type == IPV6_TCLASS) {
            int tclass;

            memcpy(&tclass, data, sizeof(tclass));
            run->ecn = (uint8_t)(tclass & ECN_MASK);
        } else if (backlog_ms > 0 && c->cmsg_level == SOL_SOCKET &&
                   c->cmsg_type == SCM_TIMESTAMP) {
            set_delay(run, read_delay_ms(data), backlog_ms);
        }
    }
}

#define CONTROL_SIZE 128

struct rx_slot {
    struct iovec iov;
    struct sockaddr_storage from;
    _Alignas(struct cmsghdr) uint8_t control[CONTROL_SIZE];
};

static void prepare(struct udp_io *io, struct rx_slot *slots,
                    struct mmsghdr *msgs)
{
    for (size_t i = 0; i < QUIC_RX_MSGS; i++) {
        slots[i].iov.iov_base = io->rx + i * UDP_RUN_MAX;
        slots[i].iov.iov_len = UDP_RUN_MAX;
        msgs[i].msg_hdr = (struct msghdr){.msg_name = &slots[i].from,
                                          .msg_namelen = sizeof(slots[i].from),
                                          .msg_iov = &slots[i].iov,
                                          .msg_iovlen = 1,
                                          .msg_control = slots[i].control,
                                          .msg_controllen = CONTROL_SIZE};
    }
}

static bool make_run(const struct udp_io *io, struct mmsghdr *m,
                     uint64_t backlog_ms, struct udp_run *run)
{
    *run = (struct udp_run){.bytes = m->msg_hdr.msg_iov->iov_base,
                            .len = m->msg_len,
                            .segment = m->msg_len,
                            .local = io->bound,
                            .is_backlog_short =
                                io->backlog_runs < OVERLOAD_BACKLOG_RUNS};
    if (m->msg_len == 0 || (m->msg_hdr.msg_flags & MSG_TRUNC) != 0)
        return false;
    if (addr_from_sockaddr(m->msg_hdr.msg_name, &run->remote) != ERR_OK)
        return false;
    read_control(&m->msg_hdr, backlog_ms, run);
    return true;
}

static bool udp_io_receive(struct udp_io *io, udp_run_fn *fn, void *arg)
{
    struct rx_slot slots[QUIC_RX_MSGS];
    struct mmsghdr msgs[QUIC_RX_MSGS];
    uint64_t now_ms = clock_mono_ms();
    uint64_t backlog_ms = io->behind_ms != 0 ? now_ms - io->behind_ms : 0;
    int n;

    prepare(io, slots, msgs);
    n = recvmmsg(io->fd, msgs, QUIC_RX_MSGS, 0, NULL);
    if (n == QUIC_RX_MSGS && io->behind_ms == 0)
        io->behind_ms = now_ms;
    for (int i = 0; i < n; i++) {
        struct udp_run run;

        if (make_run(io, &msgs[i], backlog_ms, &run))
            fn(&run, arg);
    }
    return n == QUIC_RX_MSGS;
}

static struct cmsghdr *add_control(struct msghdr *mh, int level, int type,
                                   const void *data, size_t len)
{
    struct cmsghdr *c =
        (struct cmsghdr *)((uint8_t *)mh->msg_control + mh->msg_controllen);

    c->cmsg_level = level;
    c->cmsg_type = type;
    c->cmsg_len = CMSG_LEN(len);
    memcpy(CMSG_DATA(c), data, len);
    mh->msg_controllen += CMSG_SPACE(len);
    return c;
}

static void add_source(struct msghdr *mh, const struct addr *local)
{
    if (addr_is_v6(local)) {
        struct in6_pktinfo info = {.ipi6_addr = local->in6.sin6_addr,
                                   .ipi6_ifindex = local->in6.sin6_scope_id};

        add_control(mh, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof(info));
    } else {
        struct in_pktinfo info = {.ipi_spec_dst = local->in.sin_addr};

        add_control(mh, IPPROTO_IP, IP_PKTINFO, &info, sizeof(info));
    }
}

static void add_ecn(struct msghdr *mh, bool v6, int ecn)
{
    if (v6)
        add_control(mh, IPPROTO_IPV6, IPV6_TCLASS, &ecn, sizeof(ecn));
    else
        add_control(mh, IPPROTO_IP, IP_TOS, &ecn, sizeof(ecn));
}

/* One sendmsg; 0 or errno. */
static int send_once(const struct udp_io *io, const struct udp_out *o)
{
    _Alignas(struct cmsghdr) uint8_t control[CONTROL_SIZE] = {0};
    struct iovec iov = {.iov_base = (void *)(uintptr_t)o->bytes,
                        .iov_len = o->len};
    struct msghdr mh = {.msg_name = (void *)(uintptr_t)&o->remote->sa,
                        .msg_namelen = addr_len(o->remote),
                        .msg_iov = &iov,
                        .msg_iovlen = 1,
                        .msg_control = control};
    uint16_t segment = (uint16_t)o->segment;
    ssize_t n;

    if (o->len > o->segment)
        add_control(&mh, IPPROTO_UDP, UDP_SEGMENT, &segment, sizeof(segment));
    if (o->local != NULL && !addr_is_wildcard(o->local))
        add_source(&mh, o->local);
    if (o->ecn != 0)
        add_ecn(&mh, addr_is_v6(o->remote), o->ecn);
    if (mh.msg_controllen == 0)
        mh.msg_control = NULL;
    do
        n = sendmsg(io->fd, &mh, MSG_DONTWAIT);
    while (n < 0 && errno == EINTR);
    return n < 0 ? errno : 0;
}

static enum err err_from_send(int errnum)
{
    switch (errnum) {
    case 0:
        return ERR_OK;
    case EAGAIN:
    case ENOBUFS:
        return ERR_AGAIN;
    case EMSGSIZE:
        return ERR_TOO_LARGE;
    case ENETUNREACH:
    case EHOSTUNREACH:
    case ENETDOWN:
    case EADDRNOTAVAIL:
    case EACCES:
    case EPERM:
    case EINVAL: /* e.g. from a loopback address to a foreign one */
    case EAFNOSUPPORT:
        return ERR_UNREACHABLE;
    default:
        return ERR_IO;
    }
}

static enum err send_singly(const struct udp_io *io, const struct udp_out *o)
{
    struct udp_out one = *o;
    enum err worst = ERR_OK;

    for (size_t at = 0; at < o->len; at += o->segment) {
        enum err e;

        one.bytes = o->bytes + at;
        one.len = o->len - at < o->segment ? o->len - at : o->segment;
        one.segment = one.len;
        e = err_from_send(send_once(io, &one));
        /* In the middle of a run a full buffer is a loss like another. */
        if (e == ERR_AGAIN)
            return at == 0 ? ERR_AGAIN : ERR_OK;
        if (e != ERR_OK)
            worst = e;
    }
    return worst;
}

static enum err udp_io_send(struct udp_io *io, const struct udp_out *o)
{
    bool is_run = o->len > o->segment;
    int errnum;

    if (is_run && !io->gso)
        return send_singly(io, o);
    errnum = send_once(io, o);
    if (!is_run)
        return err_from_send(errnum);
    if (errnum == EIO) {
        log_warn(LOG_QUIC, "socket: the network device does not support UDP "
                           "segmentation offload");
        io->gso = false;
    }
    if (errnum == EIO || errnum == EINVAL || errnum == EMSGSIZE)
        return send_singly(io, o);
    return err_from_send(errnum);
}

static enum err udp_io_keep(struct udp_io *io, const struct udp_out *o)
{
    struct udp_pending *p = &io->pending;

    if (p->bytes == NULL)
        p->bytes = malloc(UDP_RUN_MAX);
    if (p->bytes == NULL || o->len > UDP_RUN_MAX)
        return ERR_NOMEM;
    memcpy(p->bytes, o->bytes, o->len);
    p->len = o->len;
    p->segment = o->segment;
    p->remote = *o->remote;
    p->has_local = o->local != NULL;
    if (p->has_local)
        p->local = *o->local;
    p->ecn = o->ecn;
    return ERR_OK;
}

static enum err udp_io_resume(struct udp_io *io)
{
    struct udp_pending *p = &io->pending;
    struct udp_out o = {.bytes = p->bytes,
                        .len = p->len,
                        .segment = p->segment,
                        .remote = &p->remote,
                        .local = p->has_local ? &p->local : NULL,
                        .ecn = p->ecn};

    return udp_io_send(io, &o);
}
