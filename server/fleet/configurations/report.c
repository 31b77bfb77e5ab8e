#include "server/fleet/configurations/report.h"

#include <string.h>

#include "base/json_fields.h"
#include "base/minmax.h"
#include "server/fleet/release/stages.h"

static const char *const health_names[FOLLOWER_HEALTHS] = {
    [FOLLOWER_NO_CHECK] = "none",
    [FOLLOWER_UNKNOWN] = "unknown",
    [FOLLOWER_UP] = "up",
    [FOLLOWER_DOWN] = "down"};

const char *follower_health_name(enum follower_health h)
{
    return health_names[h];
}

enum follower_health follower_health_parse(const char *name)
{
    for (enum follower_health h = FOLLOWER_NO_CHECK;
         name != NULL && h < FOLLOWER_HEALTHS; h++)
        if (strcmp(name, health_names[h]) == 0)
            return h;
    return FOLLOWER_UNREPORTED;
}

/* ---- meaning --------------------------------------------------------------*/

bool config_report_is_live(const struct config_report *r)
{
    return r->health != FOLLOWER_UNREPORTED && !r->is_once;
}

bool config_report_names(const struct hash *hash)
{
    return !hash_equal(hash, &(struct hash){0});
}

bool config_report_can_retry(const struct config_report *r)
{
    return r->attempt > 0 && !r->is_once;
}

/* The first line of an error is the reason, and the others are the output of a command. */
bool config_report_repeats(const struct config_report *a,
                           const struct config_report *b)
{
    return a->applied == b->applied && a->failed == b->failed &&
           a->counter == b->counter && a->epoch == b->epoch &&
           (a->failed == 0 || a->attempt == b->attempt) &&
           strncmp(a->error, b->error, strcspn(a->error, "\n") + 1) == 0;
}

/* A number alone is ambiguous: a recovery can use it again. */
static bool reaches_goal(uint64_t number, const struct hash *hash,
                         const struct config_goal *goal)
{
    if (number < goal->revision || !config_report_names(hash))
        return number >= goal->revision;
    return number == goal->revision ? hash_equal(hash, &goal->hash)
                                    : number <= goal->last;
}

enum config_follower_state config_report_state(const struct config_report *r,
                                               struct config_goal goal)
{
    if (r->epoch != 0 && r->epoch < goal.epoch)
        return CONFIG_FOLLOWER_PENDING;
    if (max_u64(r->applied, r->failed) == goal.revision && r->counter != 0 &&
        r->counter < goal.counter)
        return CONFIG_FOLLOWER_PENDING;
    if (reaches_goal(r->failed, &r->failed_hash, &goal))
        return config_report_can_retry(r) && r->attempt < goal.attempt
                   ? CONFIG_FOLLOWER_PENDING
                   : CONFIG_FOLLOWER_FAILED;
    return reaches_goal(r->applied, &r->hash, &goal) ? CONFIG_FOLLOWER_APPLIED
                                                     : CONFIG_FOLLOWER_PENDING;
}

/* A host that was offline during the leader's round returns with a report from before the job. */
static bool lacks_health(const struct config_report *r,
                         const struct config_record *record)
{
    return config_report_is_live(r) &&
           (r->health == FOLLOWER_UNKNOWN ||
            (r->health == FOLLOWER_UP && config_report_can_retry(r) &&
             r->attempt < record->attempt));
}

static const char *explain_pending(const struct config_report *r,
                                   const struct config_record *record,
                                   const struct rollout_target *t)
{
    const struct config_revision *known =
        config_record_find(record, r->applied);
    bool is_staged = record->current > 0;

    if (!t->is_online)
        return t->is_on_trial ? "it went offline during its trial"
                              : "it is offline";
    if (r->is_stopped)
        return "its `firn follow` has stopped";
    if (is_staged && !r->knows_stages)
        return "its follower does not support stages, and gets the revision "
               "after the last stage";
    if (is_staged && release_stage_of(&record->release, &t->node) == 0)
        return "its stage has not started";
    if (t->is_stalled)
        return r->error;
    if (r->applied > 0 && !r->is_on_trial && config_report_names(&r->hash) &&
        (known != NULL ? !hash_equal(&known->hash, &r->hash)
                       : r->applied > record->last))
        return "it runs a revision that the cluster no longer has";
    if (t->is_on_trial && r->health == FOLLOWER_DOWN)
        return "it has the revision, and waits for its service";
    return is_staged || t->is_on_trial ||
                   (r->applied == record->last && lacks_health(r, record))
               ? "it is applying the revision or checking its health"
               : "it has not applied the revision; is `firn follow` running?";
}

bool config_report_target(const struct config_report *r,
                          const struct config_record *record, uint64_t epoch,
                          struct rollout_target *t)
{
    const struct config_revision *newest = &record->at[0];
    uint64_t current = record->at[record->current].number;
    enum config_follower_state state = config_report_state(
        r, (struct config_goal){record->last, record->attempt,
                                newest->signature.counter, epoch, newest->hash,
                                record->last});

    t->path = r->path;
    t->report = r;
    t->takes_stages = r->knows_stages;
    t->is_affected = r->applied > current || r->failed > current ||
                     (r->is_on_trial && record->current > 0 &&
                      !hash_equal(&r->hash, &record->at[record->current].hash));
    t->is_on_trial = r->is_on_trial && hash_equal(&r->hash, &newest->hash);
    t->is_stopped = r->is_stopped;
    t->is_live = config_report_is_live(r);
    t->is_watched =
        t->is_live && (r->health != FOLLOWER_NO_CHECK || record->current > 0);
    /* An earlier attempt may have had a shorter time to settle. */
    t->is_checked = r->is_checked && r->attempt >= record->attempt;
    t->seen_ms = r->seen_ms;
    if (state == CONFIG_FOLLOWER_APPLIED && lacks_health(r, record))
        state = CONFIG_FOLLOWER_PENDING;
    if (state == CONFIG_FOLLOWER_APPLIED) {
        t->state = TARGET_DONE;
        t->reason = "";
    } else if (state == CONFIG_FOLLOWER_FAILED) {
        t->state = TARGET_FAILED;
        t->reason = r->error;
    } else {
        t->state = t->is_online ? TARGET_PENDING : TARGET_OFFLINE;
        t->is_stalled = t->is_online && (r->is_stopped ||
                                         (r->failed == 0 && *r->error != '\0'));
        t->reason = explain_pending(r, record, t);
    }
    return release_mark(&record->release, t);
}

/* ---- encoding -------------------------------------------------------------*/

void config_report_set_error(struct config_report *r, const char *text)
{
    size_t len = 0;

    for (;; text++) {
        size_t line = strcspn(text, "\n");

        utf8_copy_text(r->error + len, sizeof r->error - len, text, line);
        len += strlen(r->error + len);
        text += line;
        if (*text == '\0' || len == CONFIG_ERROR_MAX)
            return;
        r->error[len++] = '\n';
    }
}

static struct hash parse_hash(const json_t *root, const char *name)
{
    struct hash h;

    return hash_parse(stored_string(root, name), &h) == ERR_OK
               ? h
               : (struct hash){0};
}

enum err config_report_parse(struct slice value, struct config_report *out)
{
    json_auto_t *root = stored_load(value);

    *out = (struct config_report){
        .is_once = stored_flag(root, "once"),
        .knows_stages = stored_flag(root, "stages"),
        .applied = stored_number(root, "applied"),
        .failed = stored_number(root, "failed"),
        .hash = parse_hash(root, "hash"),
        .failed_hash = parse_hash(root, "failed_hash"),
        .attempt = stored_number(root, "attempt"),
        .counter = stored_number(root, "counter"),
        .epoch = stored_number(root, "epoch"),
        .health = follower_health_parse(stored_string(root, "health")),
        .is_on_trial = stored_flag(root, "trial"),
        .is_checked = stored_flag(root, "checked"),
        .is_stopped = stored_flag(root, "stopped"),
        .has_presence = stored_flag(root, "presence"),
        .is_outdated = stored_flag(root, "outdated"),
        .is_legacy = json_object_get(root, "outdated") == NULL,
        .is_quiet = stored_flag(root, "quiet"),
        .reported_ms = stored_number(root, "time"),
        .announced_ms = stored_number(root, "announced")};
    /* A follower that was restarted since then would have replaced the key. */
    out->is_outdated |= out->is_legacy && !out->is_once;
    stored_line(root, "path", out->path, sizeof out->path);
    config_report_set_error(out, stored_string(root, "error"));
    return out->path[0] != '\0' ? ERR_OK : ERR_PARSE;
}

static const char *format_hash(const struct hash *h,
                               char out[static HASH_TEXT_SIZE])
{
    hash_format(h, out);
    return config_report_names(h) ? out : NULL;
}

static json_t *format_flag(bool is_set)
{
    return is_set ? json_true() : NULL;
}

char *config_report_format(const struct config_report *r)
{
    char hash[HASH_TEXT_SIZE], failed_hash[HASH_TEXT_SIZE];

    return stored_dump(json_pack(
        "{s:s, s:b, s:b, s:I, s:I, s:I, s:I, s:I, s:s, s:I, s:s*, s:s*, s:s*, "
        "s:o*, s:o*, s:o*, s:o*, s:o*, s:o*, s:o*}",
        "path", r->path, "stages", (int)r->knows_stages, "once",
        (int)r->is_once, "applied", (json_int_t)r->applied, "failed",
        (json_int_t)r->failed, "attempt", (json_int_t)r->attempt, "counter",
        (json_int_t)r->counter, "epoch", (json_int_t)r->epoch, "error",
        r->error, "time", (json_int_t)r->reported_ms, "hash",
        format_hash(&r->hash, hash), "failed_hash",
        format_hash(&r->failed_hash, failed_hash), "health",
        follower_health_name(r->health), "trial", format_flag(r->is_on_trial),
        "checked", format_flag(r->is_checked), "stopped",
        format_flag(r->is_stopped), "quiet", format_flag(r->is_quiet),
        "presence", format_flag(r->has_presence), "outdated",
        json_boolean(r->is_outdated), "announced",
        r->announced_ms != 0 ? json_integer((json_int_t)r->announced_ms)
                             : NULL));
}
