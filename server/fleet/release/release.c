#include "server/fleet/release/release.h"

#include <string.h>

#include "base/byte_order.h"
#include "base/json_fields.h"
#include "base/minmax.h"

static const char *const state_names[RELEASE_STATES] = {
    [RELEASE_NONE] = "none",       [RELEASE_RUNNING] = "running",
    [RELEASE_PAUSED] = "paused",   [RELEASE_HALTED] = "halted",
    [RELEASE_WAITING] = "waiting", [RELEASE_COMPLETED] = "completed"};

const char *release_state_name(enum release_state s)
{
    return state_names[s];
}

enum release_state release_state_parse(const char *name)
{
    for (enum release_state s = 0; s < RELEASE_STATES; s++)
        if (strcmp(name, state_names[s]) == 0)
            return s;
    return RELEASE_NONE;
}

/* ---- hosts ----------------------------------------------------------------*/

uint32_t release_host_id(const struct node_id *node, const char *path)
{
    struct hash h = {0};

    if (path != NULL)
        hash_bytes(path, strlen(path), &h);
    return (uint32_t)(get_be(node->b, 4) ^ get_be(h.b, 4));
}

/* Returns `len` if the id is absent. */
static size_t find_host(const struct release_hosts *l, uint32_t id)
{
    size_t i = 0;

    while (i < l->len && l->at[i].id != id)
        i++;
    return i;
}

unsigned release_hosts_get(const struct release_hosts *l, uint32_t id)
{
    size_t i = find_host(l, id);

    return i < l->len ? l->at[i].value : 0;
}

void release_hosts_set(struct release_hosts *l, uint32_t id, unsigned value)
{
    size_t i = find_host(l, id);

    if (value == 0 && i < l->len) {
        l->at[i] = l->at[--l->len];
    } else if (value != 0 && i < RELEASE_NODES_MAX) {
        l->at[i] = (struct release_host){id, value};
        l->len += i == l->len;
    }
}

/* ---- the record -----------------------------------------------------------*/

void release_begin(struct release *r, uint64_t id, const struct hash *hash,
                   const struct release_plan *plan)
{
    *r = (struct release){.id = id,
                          .hash = *hash,
                          .plan = *plan,
                          .state = RELEASE_RUNNING,
                          .is_staged = *plan->stages != '\0'};
}

void release_resume(struct release *r)
{
    r->state = RELEASE_RUNNING;
    r->cause[0] = '\0';
    for (size_t i = r->skipped.len; i-- > 0;)
        if (r->skipped.at[i].value == SKIP_LOST)
            release_hosts_set(&r->skipped, r->skipped.at[i].id, SKIP_NONE);
}

void release_withdraw(struct release *r, uint32_t id)
{
    release_hosts_set(&r->admitted, id, 0);
    release_hosts_set(&r->skipped, id, SKIP_WITHDRAWN);
}

unsigned release_stage_of(const struct release *r, const struct node_id *node)
{
    return release_hosts_get(&r->admitted, release_host_id(node, NULL));
}

bool release_has_forgotten(const struct release *r, const struct node_id *node,
                           const char *path)
{
    return r->skipped.len > 0 &&
           release_hosts_get(&r->skipped, release_host_id(node, path)) ==
               SKIP_FORGOTTEN;
}

bool release_is_offered(const struct release *r, const struct node_id *node)
{
    return r->state != RELEASE_HALTED && release_stage_of(r, node) > 0;
}

bool release_is_watched(const struct release *r)
{
    return r->is_staged || r->state == RELEASE_RUNNING;
}

bool release_has_lost_hosts(const struct release *r)
{
    for (size_t i = 0; i < r->skipped.len; i++)
        if (r->skipped.at[i].value == SKIP_LOST)
            return true;
    return false;
}

/* ---- encoding -------------------------------------------------------------*/

/* The array alternates between an id and its value. */
static bool parse_hosts(const json_t *list, json_int_t max,
                        struct release_hosts *out)
{
    for (size_t i = 0; i < json_array_size(list); i += 2) {
        json_int_t id = json_integer_value(json_array_get(list, i));
        json_int_t value = json_integer_value(json_array_get(list, i + 1));

        if (i / 2 == RELEASE_NODES_MAX || value < 1 || value > max)
            return false;
        release_hosts_set(out, (uint32_t)id, (unsigned)value);
    }
    return true;
}

/* Stages that 0.5.0 stored have no identity and no tolerance. */
bool release_parse(const json_t *v, bool is_staged, struct release *out)
{
    const uint64_t max_ms = PLAN_TIME_MAX_S * UINT64_C(1000);
    const char *stages = stored_string(v, "plan");

    *out = (struct release){
        .id = stored_number(v, "id"),
        .plan.settle_ms = min_u64(stored_number(v, "settle"), max_ms),
        .plan.timeout_ms = min_u64(stored_number(v, "timeout"), max_ms),
        .state = release_state_parse(stored_string(v, "state")),
        .is_staged = is_staged,
        .stage = (unsigned)min_u64(stored_number(v, "stage"), UINT16_MAX)};
    if (is_staged && out->state != RELEASE_RUNNING &&
        out->state != RELEASE_PAUSED)
        out->state = RELEASE_HALTED;
    stored_line(v, "cause", out->cause, sizeof out->cause);
    (void)host_count_parse(stored_string(v, "tolerate"), &out->plan.tolerance);
    if ((hash_parse(stored_string(v, "hash"), &out->hash) == ERR_OK ||
         is_staged) &&
        ((*stages == '\0' && !is_staged) ||
         plan_set_stages(&out->plan, stages, NULL) == ERR_OK) &&
        parse_hosts(json_object_get(v, "admitted"), UINT16_MAX,
                    &out->admitted) &&
        parse_hosts(json_object_get(v, "skipped"), SKIP_LOST, &out->skipped))
        return true;
    memset(out, 0, sizeof *out);
    return false;
}

static json_t *format_hosts(const struct release_hosts *l)
{
    json_auto_t *list = json_array();

    for (size_t i = 0; i < l->len; i++)
        if (json_array_append_new(list, json_integer(l->at[i].id)) != 0 ||
            json_array_append_new(list, json_integer(l->at[i].value)) != 0)
            return NULL;
    return json_incref(list);
}

json_t *release_format(const struct release *r)
{
    char hash[HASH_TEXT_SIZE], tolerance[HOST_COUNT_SIZE];

    hash_format(&r->hash, hash);
    return json_pack("{s:I, s:s, s:s, s:I, s:I, s:s, s:s, s:i, s:s, s:o, s:o}",
                     "id", (json_int_t)r->id, "hash", hash, "plan",
                     r->plan.stages, "settle", (json_int_t)r->plan.settle_ms,
                     "timeout", (json_int_t)r->plan.timeout_ms, "tolerate",
                     host_count_format(r->plan.tolerance, tolerance), "state",
                     release_state_name(r->state), "stage", (int)r->stage,
                     "cause", r->cause, "admitted", format_hosts(&r->admitted),
                     "skipped", format_hosts(&r->skipped));
}
