/* Speed limits and their schedule. Both are one state, saved together, with one
 * ETag. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/units.h"
#include "base/week.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "server/node/limits.h"
#include "transfers/transfers.h"

/* A number of a patch: unchanged, this value, or the value of the settings. */
enum patch_kind { PATCH_KEEP, PATCH_SET, PATCH_RESET };

struct patch_u64 {
    enum patch_kind kind;
    uint64_t value; /* 0 unless PATCH_SET */
};

struct limits_patch {
    struct patch_u64 total[LIMIT_DIRS];
    struct patch_u64 per_peer[LIMIT_DIRS];
    struct patch_u64 per_priority[PRIORITIES][LIMIT_DIRS];
    struct patch_u64 is_local_exempt; /* 0, 1 */
    struct patch_u64 is_slow;         /* 0, 1 */
    struct patch_u64 slow_limits[LIMIT_DIRS];
};

enum limits_verb { LIMITS_GET, LIMITS_PATCH, LIMITS_SCHEDULE };

/* A new state is in force before it is saved; ERR_IO and similar errors: it is in force
 * but not saved. */
struct limits_job {
    struct http_job job;
    enum limits_verb verb;
    struct limits_patch patch; /* PATCH */
    struct schedule schedule;  /* SCHEDULE; checked */
    /* ---- */
    struct saved_limits state;
    uint64_t now[LIMIT_DIRS]; /* totals in force */
    char tag[ETAG_MAX];
    struct limits_wish wish; /* private */
};

/* ---- on the loop --------------------------------------------------------*/

static enum err write_tag(const struct saved_limits *s,
                          char out[static ETAG_MAX])
{
    struct buf text;
    enum err e;

    buf_init(&text, 1 << 20);
    e = limits_format(s, &text);
    /* The text lacks this value while it is inherited. */
    if (e == ERR_OK)
        e = buf_add_u8(&text, s->limits.is_local_exempt);
    if (e == ERR_OK)
        etag_of_bytes(text.ptr, text.len, out);
    buf_clear(&text);
    return e;
}

static enum err read_state(struct limits_job *l)
{
    const struct node *n = l->job.node;

    node_limits_get(n, &l->state);
    limits_now(transfers_limits(n->transfers), l->now);
    return write_tag(&l->state, l->tag);
}

static void patch_one(const struct patch_u64 *p, uint64_t *v,
                      bool *is_inherited)
{
    if (p->kind != PATCH_KEEP)
        *is_inherited = p->kind == PATCH_RESET;
    if (p->kind == PATCH_SET)
        *v = p->value;
}

static void apply_patch(const struct limits_patch *p, struct saved_limits *s)
{
    struct limits_config *l = &s->limits;
    struct limits_inherited *inherited = &s->inherited;
    uint64_t exempt = l->is_local_exempt;

    for (int d = 0; d < LIMIT_DIRS; d++) {
        patch_one(&p->total[d], &l->total[d], &inherited->total[d]);
        patch_one(&p->per_peer[d], &l->per_peer[d], &inherited->per_peer[d]);
        for (int i = 0; i < PRIORITIES; i++)
            if (p->per_priority[i][d].kind != PATCH_KEEP)
                l->per_priority[i][d] = p->per_priority[i][d].value;
        if (p->slow_limits[d].kind != PATCH_KEEP)
            s->slow_mode.total[d] = p->slow_limits[d].kind == PATCH_SET
                                        ? p->slow_limits[d].value
                                        : SLOW_MODE_BYTES_PER_S;
    }
    if (p->is_slow.kind != PATCH_KEEP)
        s->slow_mode.is_on = p->is_slow.value != 0;
    patch_one(&p->is_local_exempt, &exempt, &inherited->is_local_exempt);
    l->is_local_exempt = exempt != 0;
}

/* The answer is the state of this moment: another client may have changed it while
 * this change was written. */
static void on_saved(struct limits_wish *w, enum err e)
{
    struct limits_job *l = LIST_ENTRY(w, struct limits_job, wish);

    if (e == ERR_OK && job_is_open(&l->job))
        e = read_state(l);
    else if (job_is_open(&l->job))
        err_set(&l->job.em,
                "the limits are in effect, but could not be saved: %s",
                err_text(e));
    job_finish(&l->job, e);
}

static void change_state(struct limits_job *l)
{
    struct node *n = l->job.node;
    struct saved_limits next = l->state;

    if (l->verb == LIMITS_PATCH)
        apply_patch(&l->patch, &next);
    else
        next.schedule = l->schedule;
    l->wish.done = on_saved;
    node_limits_set(n, &next, &l->wish);
}

static void run(void *arg)
{
    struct limits_job *l = arg;
    enum err e = read_state(l);

    if (e == ERR_OK && !job_check(&l->job, l->tag))
        e = ERR_CONFLICT;
    if (e != ERR_OK || l->verb == LIMITS_GET)
        job_finish(&l->job, e);
    else
        change_state(l);
}

/* ---- http: both resources -----------------------------------------------*/

static const char *const rate_names[LIMIT_DIRS] = {
    [LIMIT_UP] = "upload_bytes_per_s",
    [LIMIT_DOWN] = "download_bytes_per_s",
};

/* NULL: replied. */
static struct limits_job *make_job(struct call *c, enum limits_verb verb)
{
    struct limits_job *l = call_job(c, sizeof *l, run, NULL);

    if (l == NULL)
        return NULL;
    l->verb = verb;
    return l;
}

/* Reply with the state, which `json` formats, and its ETag. */
static void reply_state(struct call *c,
                        json_t *(*json)(const struct limits_job *),
                        enum etag_cover cover)
{
    const struct limits_job *l = c->job;

    if (l->job.err != ERR_OK) {
        reply_err(c, l->job.err, SUBJECT_NODE, &l->job.em);
    } else {
        reply_json(c, 200, json(l));
        reply_etag(c, l->tag, cover);
    }
}

/* An integer of bytes per second, or a string with a unit, at `pointer`; false: replied. */
static bool read_rate(struct json_in *in, const char *pointer, const json_t *v,
                      uint64_t *out)
{
    json_int_t n = json_integer_value(v);
    const char *text = json_string_value(v);
    uint64_t rate;
    char what[128];

    if (text != NULL && !units_is_bare(text) && units_parse_rate(text, &rate) &&
        rate <= BUCKET_MAX_RATE) {
        *out = rate;
        return true;
    }
    if (json_is_integer(v) && n >= 0 && n <= (json_int_t)BUCKET_MAX_RATE) {
        *out = (uint64_t)n;
        return true;
    }
    snprintf(what, sizeof what,
             "the value must be a speed such as 10 MiB/s or 80 Mbit/s, of at "
             "most %" PRIu64 " GiB/s",
             BUCKET_MAX_RATE >> 30);
    json_in_refuse_at(in, pointer, what);
    return false;
}

/* ---- http: limits -------------------------------------------------------*/

static json_t *json_pair(const uint64_t v[LIMIT_DIRS])
{
    return json_pack("{s:I, s:I}", rate_names[LIMIT_UP],
                     (json_int_t)v[LIMIT_UP], rate_names[LIMIT_DOWN],
                     (json_int_t)v[LIMIT_DOWN]);
}

/* The time by which the schedule applies, such as "Mon 14:05 CET". */
static json_t *json_clock(void)
{
    time_t now = time(NULL);
    char text[64] = "";
    struct tm local;

    if (localtime_r(&now, &local) != NULL)
        strftime(text, sizeof text, "%a %H:%M %Z", &local);
    return json_string(text);
}

static json_t *json_limits(const struct limits_job *job)
{
    const struct limits_config *l = &job->state.limits;
    json_t *priorities = json_object();

    for (int p = 0; p < PRIORITIES; p++)
        priorities = json_put(priorities, priority_name((enum priority)p),
                              json_pair(l->per_priority[p]));
    return json_merge(
        json_pair(l->total),
        json_pack("{s:o, s:o, s:b, s:b, s:o, s:o, s:o}", "per_peer",
                  json_pair(l->per_peer), "per_priority", priorities,
                  "exempt_local", (int)l->is_local_exempt, "slow_mode",
                  (int)job->state.slow_mode.is_on, "slow_mode_limits",
                  json_pair(job->state.slow_mode.total), "now",
                  json_pair(job->now), "clock", json_clock()));
}

static void limits_answered(struct call *c)
{
    reply_state(c, json_limits, ETAG_PARTIAL);
}

void handle_limits_get(struct call *c)
{
    if (make_job(c, LIMITS_GET) != NULL)
        call_run_any(c, limits_answered);
}

/* The rest reads a merge patch (RFC 7396): null stands for the value of the
 * settings. */
static void read_number(struct json_in *in, const char *at, const char *name,
                        const json_t *v, struct patch_u64 *out)
{
    char pointer[96];

    if (v == NULL)
        return;
    snprintf(pointer, sizeof pointer, "%s/%s", at, name);
    if (json_is_null(v))
        out->kind = PATCH_RESET;
    else if (read_rate(in, pointer, v, &out->value))
        out->kind = PATCH_SET;
}

/* An object of both directions, or null for both of them. */
static void read_pair(struct json_in *in, const char *at, const json_t *v,
                      struct patch_u64 out[LIMIT_DIRS])
{
    size_t found = 0;

    if (v == NULL)
        return;
    if (!json_is_object(v) && !json_is_null(v)) {
        json_in_refuse_at(in, at, "the value must be an object");
        return;
    }
    for (int d = 0; d < LIMIT_DIRS; d++) {
        const json_t *n =
            json_is_null(v) ? v : json_object_get(v, rate_names[d]);

        found += n != NULL;
        read_number(in, at, rate_names[d], n, &out[d]);
    }
    if (json_is_object(v) && json_object_size(v) != found)
        json_in_refuse_at(in, at,
                          "only the fields upload_bytes_per_s and "
                          "download_bytes_per_s are allowed");
}

static void read_priorities(struct json_in *in, json_t *v,
                            struct patch_u64 out[PRIORITIES][LIMIT_DIRS])
{
    const char *at = "/per_priority";
    size_t found = 0;

    if (v == NULL)
        return;
    if (!json_is_object(v) && !json_is_null(v)) {
        json_in_refuse_at(in, at, "the value must be an object");
        return;
    }
    for (int p = 0; p < PRIORITIES; p++) {
        const char *name = priority_name((enum priority)p);
        const json_t *one = json_is_null(v) ? v : json_object_get(v, name);
        char pointer[64];

        found += one != NULL;
        snprintf(pointer, sizeof pointer, "%s/%s", at, name);
        read_pair(in, pointer, one, out[p]);
    }
    if (json_is_object(v) && json_object_size(v) != found)
        json_in_refuse_at(
            in, at,
            "only the fields low, normal, high and critical are allowed");
}

static void read_switch(struct json_in *in, const char *name,
                        struct patch_u64 *out)
{
    const json_t *v = json_in_any(in, name);

    if (v == NULL)
        return;
    if (!json_is_boolean(v) && !json_is_null(v)) {
        json_in_refuse(in, name, "the value must be true or false");
        return;
    }
    out->kind = json_is_null(v) ? PATCH_RESET : PATCH_SET;
    out->value = json_is_true(v);
}

void handle_limits_patch(struct call *c)
{
    struct limits_job *l = make_job(c, LIMITS_PATCH);
    struct limits_patch *patch;
    struct json_in in;

    if (l == NULL || !json_in_open(&in, c))
        return;
    patch = &l->patch;
    for (int d = 0; d < LIMIT_DIRS; d++)
        read_number(&in, "", rate_names[d], json_in_any(&in, rate_names[d]),
                    &patch->total[d]);
    read_pair(&in, "/per_peer", json_in_any(&in, "per_peer"), patch->per_peer);
    read_priorities(&in, json_in_any(&in, "per_priority"), patch->per_priority);
    read_switch(&in, "exempt_local", &patch->is_local_exempt);
    read_switch(&in, "slow_mode", &patch->is_slow);
    read_pair(&in, "/slow_mode_limits", json_in_any(&in, "slow_mode_limits"),
              patch->slow_limits);
    if (json_in_end(&in))
        call_run_any(c, limits_answered);
}

/* ---- http: schedules ----------------------------------------------------*/

static json_t *json_entry(const struct schedule_entry *e)
{
    json_t *days = json_array();

    for (unsigned i = 0; i < WEEK_DAYS; i++) {
        if ((e->days >> i & 1) != 0)
            days = json_push(days, json_string(week_day_name(i)));
    }
    return json_merge(
        json_pack(
            "{s:o, s:o, s:o}", "days", days, "from",
            json_sprintf("%02u:%02u", e->from_min / 60u, e->from_min % 60u),
            "to", json_sprintf("%02u:%02u", e->to_min / 60u, e->to_min % 60u)),
        json_pair(e->total));
}

static json_t *json_schedule(const struct limits_job *l)
{
    const struct schedule *s = &l->state.schedule;

    return json_pack("{s:o}", "items", json_list(s->at, s->len, json_entry));
}

static void schedules_answered(struct call *c)
{
    reply_state(c, json_schedule, ETAG_COMPLETE);
}

void handle_schedules_get(struct call *c)
{
    if (make_job(c, LIMITS_GET) != NULL)
        call_run_any(c, schedules_answered);
}

/* Returns 0 unless `v` is a string such as "mon" or "Mon-Fri". */
static unsigned day_bits(const json_t *v)
{
    unsigned days;

    return json_is_string(v) && week_parse_days(json_string_value(v), &days)
               ? days
               : 0;
}

/* Absent: every day. 0: wrong. */
static unsigned read_days(const json_t *v)
{
    unsigned days = 0;

    if (v == NULL)
        return SCHEDULE_ALL_DAYS;
    if (json_is_string(v))
        return day_bits(v);
    for (size_t i = 0; i < json_array_size(v); i++) {
        unsigned bit = day_bits(json_array_get(v, i));

        if (bit == 0)
            return 0;
        days |= bit;
    }
    return days;
}

static bool read_time(const json_t *v, unsigned max, uint16_t *out)
{
    unsigned minutes;

    if (!json_is_string(v) || !week_parse_time(json_string_value(v), &minutes))
        return false;
    *out = (uint16_t)minutes;
    return minutes <= max;
}

static void read_entry_rate(struct json_in *in, size_t i, const char *name,
                            const json_t *v, uint64_t *out)
{
    char pointer[64];

    snprintf(pointer, sizeof pointer, "/items/%zu/%s", i, name);
    if (v != NULL)
        (void)read_rate(in, pointer, v, out);
}

static const char *read_entry(struct json_in *in, size_t i, const json_t *v,
                              struct schedule_entry *e)
{
    const json_t *up = json_object_get(v, "upload_bytes_per_s");
    const json_t *down = json_object_get(v, "download_bytes_per_s");
    const json_t *days = json_object_get(v, "days");
    const size_t known =
        2 + (size_t)(up != NULL) + (size_t)(down != NULL) + (days != NULL);

    if (!json_is_object(v))
        return "a schedule entry must be an object";
    e->days = (uint8_t)read_days(days);
    if (e->days == 0)
        return "`days` must be a list of mon, tue, wed, thu, fri, sat, sun";
    if (!read_time(json_object_get(v, "from"), SCHEDULE_DAY_MIN - 1,
                   &e->from_min))
        return "`from` must be a time from 00:00 to 23:59";
    if (!read_time(json_object_get(v, "to"), SCHEDULE_DAY_MIN, &e->to_min))
        return "`to` must be a time from 00:00 to 24:00";
    /* Until midnight, that is: of this day. */
    if (e->to_min == 0)
        e->to_min = SCHEDULE_DAY_MIN;
    if (json_object_size(v) != known)
        return "the schedule entry has an unknown field";
    read_entry_rate(in, i, "upload_bytes_per_s", up, &e->total[LIMIT_UP]);
    read_entry_rate(in, i, "download_bytes_per_s", down, &e->total[LIMIT_DOWN]);
    return NULL;
}

static void read_items(struct json_in *in, json_t *items, struct schedule *out)
{
    if (items == NULL) {
        json_in_refuse(in, "items", "the schedule must be a list");
        return;
    }
    if (json_array_size(items) > SCHEDULE_MAX) {
        json_in_refuse(in, "items", "at most %d entries are allowed",
                       SCHEDULE_MAX);
        return;
    }
    for (size_t i = 0; i < json_array_size(items) && !in->failed; i++) {
        const char *wrong =
            read_entry(in, i, json_array_get(items, i), &out->at[i]);
        char pointer[64];

        snprintf(pointer, sizeof pointer, "/items/%zu", i);
        if (wrong != NULL)
            json_in_refuse_at(in, pointer, wrong);
    }
    out->len = json_array_size(items);
}

void handle_schedules_put(struct call *c)
{
    struct limits_job *l = make_job(c, LIMITS_SCHEDULE);
    struct json_in in;

    if (l == NULL || !json_in_open(&in, c))
        return;
    read_items(&in, json_in_array(&in, "items"), &l->schedule);
    if (json_in_end(&in))
        call_run_any(c, schedules_answered);
}
