/* A node and its thread; calls; results; the log. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/thread.h"
#include "lib/firn_int.h"
#include "store/files.h"

/* ---- results ---------------------------------------------------------------*/

const char *firn_version(void)
{
    return FIRN_VERSION;
}

void firn_free(void *memory)
{
    free(memory);
}

static enum firn_status status_of(enum err e)
{
    static const enum firn_status table[ERR_COUNT] = {
        [ERR_OK] = FIRN_OK,
        [ERR_INVALID] = FIRN_INVALID,
        [ERR_NOMEM] = FIRN_NO_MEMORY,
        [ERR_NOT_FOUND] = FIRN_NOT_FOUND,
        [ERR_EXISTS] = FIRN_CONFLICT,
        [ERR_CONFLICT] = FIRN_CONFLICT,
        [ERR_IO] = FIRN_IO,
        [ERR_NO_SPACE] = FIRN_NO_SPACE,
        [ERR_ACCESS] = FIRN_ACCESS,
        [ERR_READ_ONLY] = FIRN_ACCESS,
        [ERR_LOCKED] = FIRN_BUSY,
        [ERR_CORRUPT] = FIRN_CORRUPT,
        [ERR_NEWER] = FIRN_UNSUPPORTED,
        [ERR_MISMATCH] = FIRN_PEER,
        [ERR_PARSE] = FIRN_INVALID,
        [ERR_RANGE] = FIRN_INVALID,
        [ERR_TOO_LARGE] = FIRN_LIMIT,
        [ERR_LIMIT] = FIRN_LIMIT,
        [ERR_TRUNCATED] = FIRN_UNREACHABLE,
        [ERR_PROTO] = FIRN_PEER,
        [ERR_AUTH] = FIRN_PEER,
        [ERR_REFUSED] = FIRN_PEER,
        [ERR_RESET] = FIRN_UNREACHABLE,
        [ERR_UNREACHABLE] = FIRN_UNREACHABLE,
        [ERR_TIMEOUT] = FIRN_TIMEOUT,
        [ERR_CANCELLED] = FIRN_CANCELLED,
        [ERR_CLOSED] = FIRN_CLOSED,
        [ERR_BUSY] = FIRN_BUSY,
        [ERR_AGAIN] = FIRN_INTERNAL,
        [ERR_UNSUPPORTED] = FIRN_UNSUPPORTED,
        [ERR_CLOCK] = FIRN_CONFLICT,
        [ERR_INTERNAL] = FIRN_INTERNAL,
    };

    return table[e];
}

_Static_assert(sizeof((struct firn_error *)0)->text == ERRMSG_MAX, "as long");

enum firn_status report(struct firn_error *error, enum err e,
                        const struct errmsg *em, const char *what)
{
    struct errmsg full = {0};

    if (error == NULL)
        return status_of(e);
    if (e != ERR_OK) {
        if (em != NULL)
            full = *em;
        if (full.text[0] == '\0')
            err_set(&full, "%s", err_text(e));
        err_wrap(&full, "%s", what);
    }
    error->status = status_of(e);
    memcpy(error->text, full.text, sizeof error->text);
    return error->status;
}

enum err check_node(const struct firn_node *node, struct errmsg *em)
{
    if (node->pid != getpid()) {
        err_set(em, "the node belongs to the parent of this process");
        return ERR_INVALID;
    }
    return atomic_load(&node->is_stopping) ? ERR_CLOSED : ERR_OK;
}

/* ---- calls -----------------------------------------------------------------*/

static void init_wait(struct node_call *c)
{
    pthread_condattr_t attr;

    c->is_finished = false;
    pthread_mutex_init(&c->lock, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&c->changed, &attr);
    pthread_condattr_destroy(&attr);
}

void call_start(struct node_call *c)
{
    init_wait(c);
    mailbox_post(c->node->mailbox, &c->mail);
}

bool call_wait(struct node_call *c, unsigned max_ms)
{
    struct timespec until = thread_deadline(CLOCK_MONOTONIC, max_ms);
    bool is_finished;
    int rc = 0;

    pthread_mutex_lock(&c->lock);
    while (!c->is_finished && rc != ETIMEDOUT)
        rc = pthread_cond_timedwait(&c->changed, &c->lock, &until);
    is_finished = c->is_finished;
    pthread_mutex_unlock(&c->lock);
    if (is_finished) {
        pthread_cond_destroy(&c->changed);
        pthread_mutex_destroy(&c->lock);
    }
    return is_finished;
}

#define MINUTE_MS 60000

enum err call_run(struct node_call *c)
{
    enum err e = check_node(c->node, &c->em);

    if (e != ERR_OK && !(e == ERR_CLOSED && c->is_cleanup))
        return e;
    call_start(c);
    while (!call_wait(c, MINUTE_MS))
        continue;
    return c->err;
}

void call_finish(struct node_call *c, enum err e)
{
    list_remove(&c->waiting);
    c->err = e;
    /* The caller may return as soon as the lock is free. */
    pthread_mutex_lock(&c->lock);
    c->is_finished = true;
    pthread_cond_signal(&c->changed);
    pthread_mutex_unlock(&c->lock);
}

void call_done(enum err e, void *call)
{
    call_finish(call, e);
}

struct patient *patient_new(struct node_call *c)
{
    struct patient *p = malloc(sizeof *p);

    if (p == NULL)
        call_finish(c, ERR_NOMEM);
    else
        p->call = c;
    return p;
}

struct node_call *patient_end(struct patient *p)
{
    struct node_call *c = p->call;

    free(p);
    return c;
}

static void on_mail(struct mail *m, void *arg)
{
    struct node_call *c = LIST_ENTRY(m, struct node_call, mail);

    if (atomic_load(&c->node->is_stopping) && !c->is_cleanup) {
        call_finish(c, ERR_CLOSED);
        return;
    }
    if (c->interrupt != NULL)
        list_push_back(&c->node->waiting, &c->waiting);
    c->run(c);
}

/* ---- what a program opens --------------------------------------------------*/

void part_open(struct part *p, struct firn_node *node,
               void (*end)(struct part *p))
{
    p->node = node;
    p->end = end;
    pthread_mutex_lock(&node->lock);
    list_push_back(&node->parts, &p->list);
    pthread_mutex_unlock(&node->lock);
}

void part_close(struct part *p)
{
    struct firn_node *node = p->node;

    if (node == NULL || node->pid != getpid())
        return;
    pthread_mutex_lock(&node->lock);
    list_remove(&p->list);
    pthread_mutex_unlock(&node->lock);
    p->end(p);
    p->node = NULL;
}

/* ---- the port --------------------------------------------------------------*/

/* Where the system may choose a port, the node asks for the same one each time: peers that
 * it has spoken to go on sending there for some seconds, stock iroh for one. Ports from here
 * on are not given to outgoing connections. */
#define PORT_FIRST 61000
#define PORT_COUNT 4500

static bool ask_for_port(struct config *c)
{
    bool is_asked = false;
    struct hash h;
    uint32_t n;

    hash_bytes(c->data_dir, strlen(c->data_dir), &h);
    memcpy(&n, h.b, sizeof n);
    for (size_t i = 0; i < c->p2p_listen.len; i++) {
        struct addr *a = &c->p2p_listen.at[i];

        if (addr_port(a) != 0)
            continue;
        addr_set_port(a, (uint16_t)(PORT_FIRST + n % PORT_COUNT));
        is_asked = true;
    }
    return is_asked;
}

/* ---- the thread of a node --------------------------------------------------*/

/* firn_open() waits for it as for a call. */
struct node_opening {
    struct node_call call;
    pthread_t thread;
};

static enum err start_engine(struct firn_node *node, struct errmsg *em)
{
    enum err e = node_open(&node->config, &node->engine, em);

    if (e == ERR_OK && node_p2p_state(node->engine) == P2P_FAILED) {
        err_set(em, "%s", node_p2p_error(node->engine));
        e = ERR_BUSY;
    }
    if (e == ERR_OK)
        e = mailbox_new_loop(node->engine->loop, on_mail, node, &node->mailbox);
    if (e != ERR_OK)
        return e;
    node_id_hex(&node->engine->key.id, node->id);
    log_info(LOG_NODE, "libfirn %s: node %s, data in %s", FIRN_VERSION,
             node->id, node->engine->data_dir);
    gets_listen(node);
    watches_listen(node);
    return ERR_OK;
}

static void *run_node(void *arg)
{
    struct node_opening *o = arg;
    struct firn_node *node = o->call.node;
    enum err e = start_engine(node, &o->call.em);

    call_finish(&o->call, e);
    if (e == ERR_OK)
        loop_run(node->engine->loop);
    mailbox_free(node->mailbox);
    node->mailbox = NULL;
    node_close(node->engine);
    node->engine = NULL;
    return NULL;
}

/* Signals are for the program's threads, but for those that a fault of the thread itself
 * causes. */
static int start_thread(struct node_opening *o)
{
    static const int faults[] = {SIGBUS, SIGSEGV, SIGFPE, SIGILL, SIGABRT};
    sigset_t most, old;
    int rc;

    sigfillset(&most);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++)
        sigdelset(&most, faults[i]);
    pthread_sigmask(SIG_SETMASK, &most, &old);
    rc = pthread_create(&o->call.node->thread, NULL, run_node, o);
    pthread_sigmask(SIG_SETMASK, &old, NULL);
    return rc;
}

static void free_node(struct firn_node *node)
{
    config_clear(&node->config);
    pthread_mutex_destroy(&node->lock);
    free(node);
}

static pthread_once_t quiet_once = PTHREAD_ONCE_INIT;

static void be_quiet(void)
{
    log_setup(LOG_OFF, LOG_TEXT);
}

/* ---- opening and closing ---------------------------------------------------*/

static enum err open_once(struct firn_node *node, struct errmsg *em)
{
    struct node_opening o = {.call = {.node = node}};
    enum err e;

    init_wait(&o.call);
    if (start_thread(&o) != 0) {
        err_set(em, "cannot start a thread");
        return ERR_LIMIT;
    }
    while (!call_wait(&o.call, MINUTE_MS))
        continue;
    e = o.call.err;
    if (e != ERR_OK) {
        *em = o.call.em;
        pthread_join(node->thread, NULL);
    }
    return e;
}

static enum err open_node(struct firn_node *node, struct errmsg *em)
{
    struct config_addrs wanted = node->config.p2p_listen;
    bool is_asked = ask_for_port(&node->config);
    enum err e = open_once(node, em);

    if (e != ERR_BUSY || !is_asked)
        return e;
    /* Another program has the port. */
    node->config.p2p_listen = wanted;
    return open_once(node, em);
}

enum firn_status firn_open(const char *data_dir, const char *const *settings,
                           struct firn_node **out, struct firn_error *error)
{
    struct firn_node *node = calloc(1, sizeof *node);
    struct errmsg em = {0};
    enum err e;

    *out = NULL;
    if (node == NULL)
        return report(error, ERR_NOMEM, NULL, "open node");
    pthread_once(&quiet_once, be_quiet);
    pthread_mutex_init(&node->lock, NULL);
    node->pid = getpid();
    list_init(&node->waiting);
    list_init(&node->gets);
    list_init(&node->watches);
    list_init(&node->parts);
    e = library_read_settings(&node->config, data_dir, settings, &em);
    if (e == ERR_OK)
        e = open_node(node, &em);
    if (e == ERR_OK)
        *out = node;
    else
        free_node(node);
    return report(error, e == ERR_NOT_FOUND ? ERR_INVALID : e, &em,
                  "open node");
}

static void stop_run(struct node_call *c)
{
    LIST_FOREACH (it, tmp, &c->node->waiting) {
        struct node_call *other = LIST_ENTRY(it, struct node_call, waiting);

        other->interrupt(other);
    }
    watches_stop(c->node);
    call_finish(c, ERR_OK);
}

void firn_stop(struct firn_node *node)
{
    struct node_call c = {.node = node, .run = stop_run, .is_cleanup = true};

    if (node->pid != getpid() || atomic_exchange(&node->is_stopping, true))
        return;
    (void)!call_run(&c);
}

static void close_run(struct node_call *c)
{
    loop_stop(c->node->engine->loop);
    call_finish(c, ERR_OK);
}

static void end_parts(struct firn_node *node)
{
    struct list *it;

    while ((it = node->parts.next) != &node->parts)
        part_close(LIST_ENTRY(it, struct part, list));
}

void firn_close(struct firn_node *node)
{
    struct node_call c = {.node = node, .run = close_run, .is_cleanup = true};

    if (node == NULL || node->pid != getpid())
        return;
    firn_stop(node);
    end_parts(node);
    (void)!call_run(&c);
    pthread_join(node->thread, NULL);
    free_node(node);
}

/* ---- who and where ---------------------------------------------------------*/

const char *firn_id(const struct firn_node *node)
{
    return node->id;
}

struct where_call {
    struct node_call call;
    struct node_addr addr;
};

static void where_run(struct node_call *c)
{
    struct where_call *w = (struct where_call *)c;

    call_finish(c, node_p2p_own(c->node->engine, &w->addr));
}

_Static_assert(FIRN_ADDRESS_SIZE >= NODE_ADDR_TEXT_SIZE, "too small");

size_t firn_addresses(struct firn_node *node,
                      char (*addresses)[FIRN_ADDRESS_SIZE], size_t max)
{
    struct where_call w = {.call = {.node = node, .run = where_run}};
    size_t len = 0;

    if (call_run(&w.call) != ERR_OK)
        return 0;
    for (; len < w.addr.len && len < max; len++)
        node_addr_format(&w.addr, len, addresses[len]);
    return len;
}

/* ---- the log ---------------------------------------------------------------*/

/* Who takes the lines. While one is in use, the other can be changed. */
struct line_taker {
    firn_log_fn *line;
    void *arg;
};
static struct line_taker takers[2];
static unsigned taker; /* locked, as both */
static pthread_mutex_t takers_lock = PTHREAD_MUTEX_INITIALIZER;

static void take_line(enum log_level level, const char *subject,
                      const char *message, void *arg)
{
    const struct line_taker *t = arg;
    char line[1024];

    snprintf(line, sizeof line, "%s: %s", subject, message);
    t->line((enum firn_log_level)level, line, t->arg);
}

void firn_log(enum firn_log_level from, firn_log_fn *line, void *arg)
{
    pthread_once(&quiet_once, be_quiet);
    pthread_mutex_lock(&takers_lock);
    taker ^= 1;
    takers[taker] = (struct line_taker){line, arg};
    log_divert(line != NULL ? take_line : NULL, &takers[taker]);
    log_setup((enum log_level)from, LOG_TEXT);
    pthread_mutex_unlock(&takers_lock);
}

void firn_handle_sigbus(void)
{
    mapping_catch_faults();
}
