/* The speed limits of a node: the state, and the file that keeps it. */
#include "server/node/limits.h"

#include <assert.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/loop.h"
#include "base/statefile.h"
#include "server/node/node.h"
#include "transfers/transfers.h"

static enum err parse_line(char *line, void *arg);

static const struct statefile limits_file = {
    .magic = "firn-limits", .version = 1, .parse_line = parse_line};

/* ---- the state as text --------------------------------------------------*/

static enum err put_pair(struct buf *out, const char *name,
                         const uint64_t v[LIMIT_DIRS],
                         const bool inherited[LIMIT_DIRS])
{
    return buf_printf(out, "%s %s%" PRIu64 " %s%" PRIu64 "\n", name,
                      inherited[LIMIT_UP] ? "+" : "", v[LIMIT_UP],
                      inherited[LIMIT_DOWN] ? "+" : "", v[LIMIT_DOWN]);
}

static enum err put_entry(struct buf *out, const struct schedule_entry *e)
{
    return buf_printf(out, "schedule %u %u %u %" PRIu64 " %" PRIu64 "\n",
                      e->days, e->from_min, e->to_min, e->total[LIMIT_UP],
                      e->total[LIMIT_DOWN]);
}

/* Versions without slow mode reject its line, so the default is not written. */
static enum err put_slow_mode(struct buf *out, const struct slow_mode *m)
{
    if (!m->is_on && m->total[LIMIT_UP] == SLOW_MODE_BYTES_PER_S &&
        m->total[LIMIT_DOWN] == SLOW_MODE_BYTES_PER_S)
        return ERR_OK;
    return put_pair(out, m->is_on ? "slow_mode on" : "slow_mode off", m->total,
                    (const bool[LIMIT_DIRS]){false});
}

enum err limits_format(const struct saved_limits *s, struct buf *out)
{
    const struct limits_config *l = &s->limits;
    enum err e = statefile_header(&limits_file, out);

    if (e == ERR_OK)
        e = put_pair(out, "total", l->total, s->inherited.total);
    if (e == ERR_OK)
        e = put_pair(out, "per_peer", l->per_peer, s->inherited.per_peer);
    for (int p = 0; p < PRIORITIES && e == ERR_OK; p++)
        e = put_pair(out, priority_name((enum priority)p), l->per_priority[p],
                     (const bool[LIMIT_DIRS]){false});
    if (e == ERR_OK && !s->inherited.is_local_exempt)
        e = buf_printf(out, "exempt_local %d\n", l->is_local_exempt);
    if (e == ERR_OK)
        e = put_slow_mode(out, &s->slow_mode);
    for (size_t i = 0; i < s->schedule.len && e == ERR_OK; i++)
        e = put_entry(out, &s->schedule.at[i]);
    return e;
}

/* ---- the state from text ------------------------------------------------*/

static bool read_pair(const char *text, uint64_t v[LIMIT_DIRS])
{
    char rest;

    if (sscanf(text, "%" SCNu64 " %" SCNu64 " %c", &v[LIMIT_UP], &v[LIMIT_DOWN],
               &rest) != 2)
        return false;
    return v[LIMIT_UP] <= BUCKET_MAX_RATE && v[LIMIT_DOWN] <= BUCKET_MAX_RATE;
}

static bool read_limits(const char *text, uint64_t v[LIMIT_DIRS],
                        bool inherited[LIMIT_DIRS])
{
    uint64_t saved[LIMIT_DIRS];

    if (!read_pair(text, saved))
        return false;
    inherited[LIMIT_UP] = text[0] == '+';
    inherited[LIMIT_DOWN] = strstr(text, " +") != NULL;
    for (int d = 0; d < LIMIT_DIRS; d++)
        if (!inherited[d])
            v[d] = saved[d];
    return true;
}

static bool read_entry(const char *text, struct schedule *s)
{
    struct schedule_entry *e = &s->at[s->len];
    unsigned days, from, to;
    int used = 0;

    if (s->len == SCHEDULE_MAX ||
        sscanf(text, "%u %u %u %n", &days, &from, &to, &used) != 3 ||
        days > UINT8_MAX || from > UINT16_MAX || to > UINT16_MAX ||
        !read_pair(text + used, e->total))
        return false;
    e->days = (uint8_t)days;
    e->from_min = (uint16_t)from;
    e->to_min = (uint16_t)to;
    s->len++;
    return schedule_check(s, NULL) == ERR_OK;
}

static bool read_slow_mode(const char *text, struct slow_mode *m)
{
    m->is_on = strncmp(text, "on ", 3) == 0;
    return (m->is_on || strncmp(text, "off ", 4) == 0) &&
           read_pair(strchr(text, ' '), m->total);
}

static bool read_line(const char *name, const char *rest,
                      struct saved_limits *out)
{
    enum priority p;

    if (strcmp(name, "total") == 0)
        return read_limits(rest, out->limits.total, out->inherited.total);
    if (strcmp(name, "per_peer") == 0)
        return read_limits(rest, out->limits.per_peer, out->inherited.per_peer);
    if (priority_parse(name, &p))
        return read_pair(rest, out->limits.per_priority[p]);
    if (strcmp(name, "schedule") == 0)
        return read_entry(rest, &out->schedule);
    if (strcmp(name, "slow_mode") == 0)
        return read_slow_mode(rest, &out->slow_mode);
    if (strcmp(name, "exempt_local") != 0 ||
        (strcmp(rest, "0") != 0 && strcmp(rest, "1") != 0))
        return false;
    out->limits.is_local_exempt = *rest == '1';
    out->inherited.is_local_exempt = false;
    return true;
}

static enum err parse_line(char *line, void *arg)
{
    const char *name = strsep(&line, " ");

    return line != NULL && read_line(name, line, arg) ? ERR_OK : ERR_CORRUPT;
}

static void inherit_all(struct limits_inherited *out)
{
    for (int d = 0; d < LIMIT_DIRS; d++)
        out->total[d] = out->per_peer[d] = true;
    out->is_local_exempt = true;
}

enum err limits_read(const char *path, struct saved_limits *out,
                     struct errmsg *em)
{
    struct saved_limits s = {.limits = out->limits,
                             .slow_mode = SLOW_MODE_DEFAULT};
    enum err e;

    inherit_all(&s.inherited);
    e = statefile_read(&limits_file, path, &s, em);
    if (e == ERR_OK)
        *out = s;
    return e == ERR_CORRUPT ? ERR_PARSE : e;
}

/* ---- the limits in force ------------------------------------------------*/

static void path_of(const struct node *n, char out[static PATH_MAX + 16])
{
    snprintf(out, PATH_MAX + 16, "%s/limits", n->data_dir);
}

void node_limits_get(const struct node *n, struct saved_limits *out)
{
    const struct limits *l = transfers_limits(n->transfers);

    limits_get(l, &out->limits);
    out->inherited = n->limits.inherited;
    out->schedule = *limits_schedule(l);
    out->slow_mode = *limits_slow_mode(l);
}

bool *limits_find_inherited(struct limits_inherited *i, const char *name)
{
    const struct {
        const char *name;
        bool *flag;
    } settings[] = {
        {"limits.upload", &i->total[LIMIT_UP]},
        {"limits.download", &i->total[LIMIT_DOWN]},
        {"limits.per_peer_upload", &i->per_peer[LIMIT_UP]},
        {"limits.per_peer_download", &i->per_peer[LIMIT_DOWN]},
        {"limits.exempt_local", &i->is_local_exempt},
    };

    for (size_t k = 0; k < sizeof settings / sizeof *settings; k++)
        if (strcmp(name, settings[k].name) == 0)
            return settings[k].flag;
    return NULL;
}

void node_limits_show(const struct saved_limits *s, char *where,
                      struct config *c)
{
    struct limits_inherited inherited = s->inherited;

    c->limits = s->limits;
    for (size_t i = 0; i < config_settings_len; i++) {
        const bool *is_inherited =
            limits_find_inherited(&inherited, config_settings[i].name);

        if (is_inherited != NULL && !*is_inherited)
            c->origin[i] = (struct config_origin){CONFIG_FILE, where};
    }
}

static void inherit_pair(uint64_t v[LIMIT_DIRS],
                         const bool inherited[LIMIT_DIRS],
                         const uint64_t settings[LIMIT_DIRS])
{
    for (int d = 0; d < LIMIT_DIRS; d++)
        if (inherited[d])
            v[d] = settings[d];
}

static void apply_limits(struct node *n, const struct saved_limits *s)
{
    const struct limits_config *settings = &n->limits.settings;
    struct limits *l = transfers_limits(n->transfers);
    struct limits_config now = s->limits;

    inherit_pair(now.total, s->inherited.total, settings->total);
    inherit_pair(now.per_peer, s->inherited.per_peer, settings->per_peer);
    if (s->inherited.is_local_exempt)
        now.is_local_exempt = settings->is_local_exempt;
    n->limits.inherited = s->inherited;
    limits_set(l, &now);
    limits_set_schedule(l, &s->schedule);
    limits_set_slow_mode(l, &s->slow_mode);
}

void node_limits_configure(struct node *n, const struct limits_config *settings)
{
    struct saved_limits s;

    node_limits_get(n, &s);
    n->limits.settings = *settings;
    apply_limits(n, &s);
}

/* ---- saving them --------------------------------------------------------*/

static void save(struct node *n);

static struct node *node_of(struct work *w)
{
    return LIST_ENTRY(w, struct node, limits.work);
}

static void on_write(struct work *w)
{
    struct node *n = node_of(w);
    char path[PATH_MAX + 16];

    path_of(n, path);
    n->limits.result = buf_save(&n->limits.text, path);
}

static void answer(struct list *wishes, enum err e)
{
    struct list *node;

    while ((node = list_pop_front(wishes)) != NULL) {
        struct limits_wish *w = LIST_ENTRY(node, struct limits_wish, node);

        w->done(w, e);
    }
}

static void on_written(struct work *w)
{
    struct node *n = node_of(w);
    struct list saved;

    if (n->limits.result != ERR_OK)
        log_error(LOG_NODE, "save the limits in %s: %s", n->data_dir,
                  err_text(n->limits.result));
    list_init(&saved);
    list_splice_back(&saved, &n->limits.saving);
    answer(&saved, n->limits.result);
    save(n);
}

/* One write at a time; it answers all wishes that were made before it. */
static void save(struct node *n)
{
    struct node_limits *nl = &n->limits;
    struct saved_limits now;
    enum err e;

    if (list_is_empty(&nl->wishes) || !list_is_empty(&nl->saving))
        return;
    node_limits_get(n, &now);
    nl->text.len = 0;
    e = limits_format(&now, &nl->text);
    list_splice_back(&nl->saving, &nl->wishes);
    if (e == ERR_OK)
        workers_submit(n->workers, &nl->work);
    else
        answer(&nl->saving, e);
}

void node_limits_set(struct node *n, const struct saved_limits *s,
                     struct limits_wish *w)
{
    apply_limits(n, s);
    list_push_back(&n->limits.wishes, &w->node);
    save(n);
}

/* ---- start and end ------------------------------------------------------*/

enum err node_limits_open(struct node *n, struct errmsg *em)
{
    struct saved_limits s = {.slow_mode = SLOW_MODE_DEFAULT};
    char path[PATH_MAX + 16];
    enum err e;

    list_init(&n->limits.wishes);
    list_init(&n->limits.saving);
    buf_init(&n->limits.text, 1 << 20);
    n->limits.work.run = on_write;
    n->limits.work.done = on_written;
    path_of(n, path);
    n->limits.settings = n->config->limits;
    inherit_all(&s.inherited);
    e = limits_read(path, &s, em);
    if (e == ERR_NOT_FOUND)
        e = ERR_OK;
    if (e == ERR_OK) {
        apply_limits(n, &s);
        return ERR_OK;
    }
    err_wrap(em, "load the saved limits (remove the file to use the limits "
                 "from the settings instead)");
    return e;
}

void node_limits_close(struct node *n)
{
    if (n->limits.wishes.next == NULL)
        return;
    while (!list_is_empty(&n->limits.saving))
        loop_run_once(n->loop, 100);
    assert(list_is_empty(&n->limits.wishes));
    buf_clear(&n->limits.text);
}
