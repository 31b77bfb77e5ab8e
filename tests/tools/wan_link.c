/* A link of a wide area network between two network namespaces:
 *
 *     wan_link [OPTION...] NETNS:DEVICE NETNS:DEVICE
 *
 *     --delay=MS         each way
 *     --jitter=MS        up to so much more delay; the order stays
 *     --rate=MBIT        each way; without it the link has no queue
 *     --buffer=PACKETS   of 1500 bytes that may wait for the rate (1000)
 *     --loss=PERCENT     at random
 *     --reorder=PERCENT  of packets that arrive a little later than the next ones
 *     --seed=NUMBER      of what is random (1)
 *
 * Makes a TUN device in each namespace and prints "ready"; the caller gives them
 * addresses. Kernels without netem need this, and it delays every packet by itself,
 * however many the sender handed over at once. Needs root. Ends with SIGTERM.
 *
 * SIGUSR1 applies --later-delay=MS and --later-jitter=MS, which add to the above. */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_MS 1e6
#define PACKET_MAX 65536
#define PACKET_USUAL 1500
#define READ_LOT 64 /* packets of one side before the other has its turn */
#define LATE_NS 2000000
#define TOGETHER_NS 100000

struct packet {
    struct packet *next;
    uint64_t due_ns;
    size_t len;
    uint8_t bytes[];
};

/* In the order in which they are due. */
struct queue {
    struct packet *first, **end;
};

struct settings {
    double delay_ms, jitter_ms, rate_mbit, loss, reorder;
    double later_delay_ms, later_jitter_ms;
    double buffer;
    uint64_t seed;
};

/* The packets from one end to the other. */
struct direction {
    int from, to;
    uint64_t free_ns;            /* when the last packet has left at the rate */
    uint64_t last_ns;            /* when the last one in order is due */
    struct queue in_order, late; /* two, so that each is sorted */
};

static struct settings set = {.buffer = 1000, .seed = 1};
static volatile sig_atomic_t is_later;

static void on_signal(int number)
{
    (void)number;
    is_later = 1;
}

static void fail(const char *what)
{
    perror(what);
    exit(1);
}

static uint64_t now_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000000000 + (uint64_t)t.tv_nsec;
}

/* Below 1. */
static double chance(void)
{
    set.seed = set.seed * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (double)(set.seed >> 11) / 9007199254740992.0;
}

static void push(struct queue *q, struct packet *p)
{
    p->next = NULL;
    *q->end = p;
    q->end = &p->next;
}

/* When the packet has passed the rate, or 0: there is no room to wait. */
static uint64_t transmit(struct direction *d, size_t len, uint64_t now)
{
    double ns_per_byte = 8000 / set.rate_mbit;
    uint64_t start = d->free_ns > now ? d->free_ns : now;

    if (set.rate_mbit <= 0)
        return now;
    if ((double)(start - now) > set.buffer * PACKET_USUAL * ns_per_byte)
        return 0;
    d->free_ns = start + (uint64_t)((double)len * ns_per_byte);
    return d->free_ns;
}

static double draw_delay_ms(void)
{
    return set.delay_ms + is_later * set.later_delay_ms +
           (set.jitter_ms + is_later * set.later_jitter_ms) * chance();
}

static void take(struct direction *d, const uint8_t *bytes, size_t len,
                 uint64_t now)
{
    uint64_t due = transmit(d, len, now);
    bool is_late = chance() * 100 < set.reorder;
    struct packet *p;

    if (due == 0 || chance() * 100 < set.loss)
        return;
    due += (uint64_t)(draw_delay_ms() * NS_PER_MS);
    if (due < d->last_ns)
        due = d->last_ns;
    d->last_ns = due;
    p = malloc(sizeof *p + len);
    if (p == NULL)
        return;
    p->due_ns = due + (is_late ? LATE_NS : 0);
    p->len = len;
    memcpy(p->bytes, bytes, len);
    push(is_late ? &d->late : &d->in_order, p);
}

static bool read_some(struct direction *d)
{
    static uint8_t bytes[PACKET_MAX];
    uint64_t now = now_ns();

    for (int i = 0; i < READ_LOT; i++) {
        ssize_t n = read(d->from, bytes, sizeof bytes);

        if (n <= 0)
            return false;
        take(d, bytes, (size_t)n, now);
    }
    return true;
}

static void deliver(struct queue *q, int to, uint64_t now)
{
    while (q->first != NULL && q->first->due_ns <= now) {
        struct packet *p = q->first;

        /* A packet that the device refuses is lost, as on any link. */
        (void)!write(to, p->bytes, p->len);
        q->first = p->next;
        if (q->first == NULL)
            q->end = &q->first;
        free(p);
    }
}

static void earliest(const struct queue *q, uint64_t *ns)
{
    if (q->first != NULL && q->first->due_ns < *ns)
        *ns = q->first->due_ns;
}

/* While packets are due soon, new ones are not waited for, but taken together after
 * TOGETHER_NS, as network cards do. Otherwise a fast link needs a processor for itself,
 * which the programs at its ends then lack. */
static void wait_for_packets(const struct direction d[static 2])
{
    struct pollfd fds[2] = {{.fd = d[0].from, .events = POLLIN},
                            {.fd = d[1].from, .events = POLLIN}};
    uint64_t due = UINT64_MAX, now = now_ns();
    struct timespec t;
    bool is_busy;

    for (int i = 0; i < 2; i++) {
        earliest(&d[i].in_order, &due);
        earliest(&d[i].late, &due);
    }
    is_busy = due < now + TOGETHER_NS;
    due = is_busy ? TOGETHER_NS : due - now;
    t = (struct timespec){(time_t)(due / 1000000000), (long)(due % 1000000000)};
    if (ppoll(fds, is_busy ? 0 : 2, due > 3600000000000 ? NULL : &t, NULL) <
            0 &&
        errno != EINTR)
        fail("ppoll");
}

static void run(struct direction d[static 2])
{
    for (;;) {
        bool has_more = false;

        for (int i = 0; i < 2; i++) {
            has_more |= read_some(&d[i]);
            deliver(&d[i].in_order, d[i].to, now_ns());
            deliver(&d[i].late, d[i].to, now_ns());
        }
        if (!has_more)
            wait_for_packets(d);
    }
}

/* `where` is NETNS:DEVICE. */
static int open_end(const char *where)
{
    const char *colon = strchr(where, ':');
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    char path[300];
    int ns, fd;

    if (colon == NULL) {
        fprintf(stderr, "wan_link: '%s' is not NETNS:DEVICE\n", where);
        exit(2);
    }
    snprintf(path, sizeof path, "/run/netns/%.*s", (int)(colon - where), where);
    snprintf(request.ifr_name, sizeof request.ifr_name, "%s", colon + 1);
    ns = open(path, O_RDONLY | O_CLOEXEC);
    if (ns < 0 || setns(ns, CLONE_NEWNET) != 0)
        fail(path);
    close(ns);
    fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0)
        fail("/dev/net/tun");
    return fd;
}

static void read_options(int argc, char **argv)
{
    static const struct option options[] = {
        {"delay", 1, NULL, 'd'},        {"jitter", 1, NULL, 'j'},
        {"rate", 1, NULL, 'r'},         {"buffer", 1, NULL, 'b'},
        {"loss", 1, NULL, 'l'},         {"reorder", 1, NULL, 'o'},
        {"seed", 1, NULL, 's'},         {"later-delay", 1, NULL, 'D'},
        {"later-jitter", 1, NULL, 'J'}, {0}};
    int c;

    while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
        double *const to[] = {
            ['d'] = &set.delay_ms,       ['j'] = &set.jitter_ms,
            ['r'] = &set.rate_mbit,      ['b'] = &set.buffer,
            ['l'] = &set.loss,           ['o'] = &set.reorder,
            ['D'] = &set.later_delay_ms, ['J'] = &set.later_jitter_ms};

        if (c == '?')
            exit(2);
        if (c == 's')
            set.seed = strtoull(optarg, NULL, 10);
        else
            *to[c] = strtod(optarg, NULL);
    }
}

int main(int argc, char **argv)
{
    struct direction d[2] = {0};

    read_options(argc, argv);
    if (argc - optind != 2) {
        fprintf(stderr,
                "usage: wan_link [OPTION...] NETNS:DEVICE NETNS:DEVICE\n");
        return 2;
    }
    d[0].from = d[1].to = open_end(argv[optind]);
    d[1].from = d[0].to = open_end(argv[optind + 1]);
    for (int i = 0; i < 2; i++) {
        d[i].in_order.end = &d[i].in_order.first;
        d[i].late.end = &d[i].late.first;
    }
    /* The delay is to be that of the link and not that of a busy machine. */
    (void)!setpriority(PRIO_PROCESS, 0, -10);
    prctl(PR_SET_TIMERSLACK, 1UL, 0UL, 0UL, 0UL);
    signal(SIGUSR1, on_signal);
    puts("ready");
    fflush(stdout);
    run(d);
}
