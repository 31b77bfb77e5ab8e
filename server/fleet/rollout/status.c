#include "server/fleet/rollout/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/minmax.h"
#include "base/text.h"

#define NAMED_MAX 3
#define REASON_SIZE 200

const char *target_state_name(enum target_state s)
{
    static const char *const names[] = {[TARGET_DONE] = "done",
                                        [TARGET_PENDING] = "pending",
                                        [TARGET_OFFLINE] = "offline",
                                        [TARGET_FAILED] = "failed"};

    return names[s];
}

const char *rollout_state_name(enum rollout_state s)
{
    static const char *const names[] = {
        [ROLLOUT_IDLE] = "idle",       [ROLLOUT_RUNNING] = "running",
        [ROLLOUT_PAUSED] = "paused",   [ROLLOUT_FAILED] = "failed",
        [ROLLOUT_WAITING] = "waiting", [ROLLOUT_COMPLETED] = "completed"};

    return names[s];
}

void rollout_status_clear(struct rollout_status *s)
{
    for (size_t i = 0; i < s->len; i++) {
        free((char *)s->targets[i].labels);
        free(s->targets[i].own_reason);
    }
    free(s->targets);
    memset(s, 0, sizeof *s);
}

/* The position after all targets whose names do not sort after `name`. */
static size_t find_position(const struct rollout_status *s, const char *name)
{
    size_t low = 0, high = s->len;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (strverscmp(s->targets[middle].name, name) > 0)
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

enum err rollout_status_add(struct rollout_status *s,
                            const struct rollout_target *t)
{
    enum err e = ARRAY_GROW(s->targets, s->len, s->cap);
    size_t at = find_position(s, t->name);
    char *labels = NULL;

    if (e != ERR_OK ||
        (t->labels != NULL && (labels = strdup(t->labels)) == NULL)) {
        free(t->own_reason);
        return ERR_NOMEM;
    }
    memmove(s->targets + at + 1, s->targets + at, (s->len - at) * sizeof *t);
    s->targets[at] = *t;
    s->targets[at].labels = labels;
    s->len++;
    s->counts[t->state]++;
    s->stalled += t->is_stalled;
    s->unconfirmed += t->is_unconfirmed && t->state != TARGET_FAILED;
    return ERR_OK;
}

enum rollout_state rollout_status_state(const struct rollout_status *s)
{
    if (s->is_halted)
        return ROLLOUT_FAILED;
    if (s->release.is_staged)
        return s->is_paused ? ROLLOUT_PAUSED : ROLLOUT_RUNNING;
    if (s->len == 0 || (*s->version == '\0' && s->revision == 0))
        return ROLLOUT_IDLE;
    if (s->counts[TARGET_PENDING] > 0)
        return s->is_paused ? ROLLOUT_PAUSED : ROLLOUT_RUNNING;
    if (s->counts[TARGET_FAILED] > 0)
        return ROLLOUT_FAILED;
    return s->counts[TARGET_OFFLINE] > 0 ? ROLLOUT_WAITING : ROLLOUT_COMPLETED;
}

const char *rollout_phase(const struct rollout_status *s,
                          enum rollout_outcome outcome)
{
    enum rollout_state state = rollout_status_state(s);

    /* The release has tolerated the targets that lack the content. */
    if (s->release.state == RELEASE_COMPLETED && outcome == OUTCOME_SUCCESS)
        state = ROLLOUT_COMPLETED;
    return state == ROLLOUT_FAILED && s->release.state == RELEASE_HALTED
               ? "halted"
               : rollout_state_name(state);
}

bool target_is_skipped(const struct rollout_status *s,
                       const struct rollout_target *t)
{
    return t->skip == SKIP_FORGOTTEN ||
           (t->skip == SKIP_LOST && s->release.state != RELEASE_HALTED);
}

const char *target_phase(const struct rollout_status *s,
                         const struct rollout_target *t)
{
    if (t->state != TARGET_DONE && target_is_skipped(s, t))
        return "skipped";
    if (t->state != TARGET_PENDING)
        return target_state_name(t->state);
    if (t->is_stalled)
        return "stalled";
    if (t->is_unconfirmed)
        return "confirming";
    if (s->release.is_staged
            ? t->stage == 0
            : s->is_paused || rollout_status_state(s) == ROLLOUT_IDLE)
        return "waiting";
    if (t->is_on_trial)
        return "testing";
    /* A follower does not report whether it is fetching or applying its revision. */
    return t->path == NULL ? "downloading" : "pending";
}

uint64_t target_bytes_done(const struct rollout_status *s,
                           const struct rollout_target *t)
{
    if (t->state == TARGET_DONE || t->is_unconfirmed)
        return s->bytes;
    return t->has_progress ? min_u64(t->progress.done, s->bytes) : 0;
}

struct rollout_progress rollout_measure(const struct rollout_status *s)
{
    struct rollout_progress sum = {0};
    double done = 0, total = 0;

    for (const struct rollout_target *t = s->targets; t < s->targets + s->len;
         t++) {
        if (t->state != TARGET_DONE && target_is_skipped(s, t))
            continue;
        total++;
        if (t->path != NULL || s->bytes == 0) {
            done += t->state == TARGET_DONE;
            continue;
        }
        done += (double)target_bytes_done(s, t) / (double)s->bytes;
        /* Any member can write the size of a version. */
        sum.bytes_done += min_u64(target_bytes_done(s, t), PROGRESS_FIGURE_MAX);
        sum.bytes_total += min_u64(s->bytes, PROGRESS_FIGURE_MAX);
    }
    sum.percent = total > 0 ? (unsigned)(100 * done / total) : 0;
    return sum;
}

bool rollout_is_stuck(const struct rollout_status *s)
{
    return s->is_halted ||
           (!s->is_paused && s->counts[TARGET_FAILED] + s->stalled > 0);
}

static enum rollout_outcome find_outcome(const struct rollout_status *s,
                                         struct release_terms terms)
{
    bool awaits_labels =
        s->joining != NULL &&
        (terms.tolerance.number == 0 || s->release.state != RELEASE_COMPLETED);
    enum rollout_outcome outcome;

    if (s->is_unconfirmed)
        return OUTCOME_OPEN;
    if (s->earlier == RELEASE_COMPLETED ||
        (s->earlier == RELEASE_WAITING && terms.allows_offline))
        return OUTCOME_SUCCESS;
    if (*s->obstacle != '\0')
        return OUTCOME_IMPOSSIBLE;
    outcome = release_judge(&s->release, terms, s->targets, s->len);
    return outcome == OUTCOME_SUCCESS && (s->is_early || awaits_labels)
               ? OUTCOME_OPEN
               : outcome;
}

static void append(char message[static ROLLOUT_MESSAGE_SIZE], const char *text)
{
    size_t len = strlen(message);

    utf8_copy_text(message + len, ROLLOUT_MESSAGE_SIZE - len, text,
                   strlen(text));
}

static bool ends_sentence(const char *text)
{
    return *text != '\0' && text[strlen(text) - 1] == '.';
}

static void name_targets(const struct rollout_status *s,
                         char message[static ROLLOUT_MESSAGE_SIZE])
{
    char reason[REASON_SIZE], text[2 * REASON_SIZE + 8];
    size_t named = 0, missing = s->len - s->counts[TARGET_DONE];

    for (enum target_state state = TARGET_FAILED; state > TARGET_DONE;
         state--) {
        for (size_t i = 0; i < s->len && named < NAMED_MAX; i++) {
            const struct rollout_target *t = &s->targets[i];

            if (t->state != state)
                continue;
            utf8_copy_text(reason, sizeof reason, t->reason,
                           strcspn(t->reason, "\n"));
            snprintf(text, sizeof text, " %.*s: %s%s", REASON_SIZE, t->name,
                     reason, ends_sentence(reason) ? "" : ".");
            append(message, text);
            named++;
        }
    }
    snprintf(text, sizeof text, " %zu more %s not done.", missing - named,
             missing - named == 1 ? "target is" : "targets are");
    if (missing > named)
        append(message, text);
}

void rollout_summarize(const struct rollout_status *s,
                       char out[static ROLLOUT_MESSAGE_SIZE])
{
    if (s->is_unknown && !s->is_halted) {
        snprintf(out, ROLLOUT_MESSAGE_SIZE,
                 "The progress of %s is unknown, because this node reaches no "
                 "full member.",
                 s->title);
        return;
    }
    if (*s->obstacle != '\0')
        snprintf(out, ROLLOUT_MESSAGE_SIZE, "%s", s->obstacle);
    else
        snprintf(out, ROLLOUT_MESSAGE_SIZE, "%zu of %zu %s %s.",
                 s->counts[TARGET_DONE] + s->unconfirmed, s->len,
                 s->len == 1 ? "target has" : "targets have", s->title);
    if (*s->obstacle == '\0' && s->unconfirmed > 0) {
        char text[REASON_SIZE];

        snprintf(text, sizeof text,
                 " %zu %s not confirmed the move of the channel yet.",
                 s->unconfirmed, s->unconfirmed == 1 ? "has" : "have");
        append(out, text);
    }
    if (s->is_unconfirmed)
        append(out, " This node cannot confirm that, because it does not reach "
                    "a majority of the voters.");
}

enum rollout_outcome rollout_judge(const struct rollout_status *s,
                                   struct release_terms terms,
                                   char message[static ROLLOUT_MESSAGE_SIZE])
{
    rollout_summarize(s, message);
    if (*s->obstacle == '\0')
        name_targets(s, message);
    if (*s->obstacle == '\0' && s->joining != NULL) {
        append(message, " ");
        append(message, s->joining);
        append(message, " has not reported its labels yet.");
    }
    return find_outcome(s, terms);
}
