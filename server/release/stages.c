#include "server/release/stages.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "base/text.h"
#include "base/units.h"
#include "images/labels.h"

#define COUNT_MAX 1000

/* One element of a plan. */
struct stage_size {
    uint64_t count; /* 0: all nodes with the label */
    bool is_percent;
    char label[STAGES_PLAN_MAX + 2]; /* as in images/labels.h; "": any node */
};

const char *stages_state_name(enum stages_state s)
{
    static const char *const names[] = {[STAGES_RUNNING] = "running",
                                        [STAGES_PAUSED] = "paused",
                                        [STAGES_HALTED] = "halted"};

    return names[s];
}

/* ---- the plan -------------------------------------------------------------*/

/* `word` is trimmed in place. */
static bool parse_size(char *word, struct stage_size *out)
{
    char number[STAGES_PLAN_MAX + 1];
    size_t len;

    label_trim(word);
    *out = (struct stage_size){0};
    if (strchr(word, '=') != NULL) {
        snprintf(out->label, sizeof out->label, "%s\n", word);
        return *word != '=';
    }
    len = strlen(word);
    out->is_percent = len > 0 && word[len - 1] == '%';
    snprintf(number, sizeof number, "%.*s", (int)len - out->is_percent, word);
    label_trim(number);
    return units_parse_count(number, &out->count) && out->count > 0 &&
           out->count <= (out->is_percent ? 100 : COUNT_MAX);
}

enum err stages_set_plan(struct stages *s, const char *plan, struct errmsg *em)
{
    char copy[STAGES_PLAN_MAX + 1], *rest = copy, *word;
    struct stage_size size;
    size_t len = 0;

    if (strlen(plan) > STAGES_PLAN_MAX || !utf8_is_text(plan, strlen(plan))) {
        err_set(em, "the stages must be one line of at most %d bytes",
                STAGES_PLAN_MAX);
        return ERR_INVALID;
    }
    memcpy(copy, plan, strlen(plan) + 1);
    while ((word = strsep(&rest, ",")) != NULL) {
        if (!parse_size(word, &size)) {
            err_set(em,
                    "the stage \"%s\" must be a number of hosts, a percentage "
                    "or a label, as in 1,25%%,100%% or role=canary,100%%",
                    word);
            return ERR_INVALID;
        }
        len += (size_t)snprintf(s->plan + len, sizeof s->plan - len, "%s%s",
                                word, rest != NULL ? "," : "");
    }
    return ERR_OK;
}

static struct stage_size size_of_stage(const struct stages *s, unsigned stage)
{
    char copy[sizeof s->plan], *rest = copy;
    struct stage_size size = {0};
    bool is_valid = true;

    memcpy(copy, s->plan, sizeof copy);
    for (; stage > 0 && rest != NULL; stage--)
        is_valid = parse_size(strsep(&rest, ","), &size);
    assert(is_valid);
    return stage > 0 && size.count == 0
               ? (struct stage_size){.count = 100, .is_percent = true}
               : size;
}

/* ---- admission ------------------------------------------------------------*/

uint32_t stages_node_id(const struct node_id *node)
{
    const uint8_t *b = node->b;

    return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 |
           b[3];
}

unsigned stages_find(const struct stages *s, const struct node_id *node)
{
    uint32_t id = stages_node_id(node);

    for (size_t i = 0; i < s->len; i++)
        if (s->admitted[i].id == id)
            return s->admitted[i].stage;
    return 0;
}

void stages_withdraw(struct stages *s, size_t index)
{
    assert(index < s->len);
    s->admitted[index] = s->admitted[--s->len];
}

void stages_resume(struct stages *s)
{
    s->state = STAGES_RUNNING;
    s->cause[0] = '\0';
}

/* The followers of one node are adjacent, because they come in the order of their keys. */
static size_t count_nodes(const struct stages_follower *at, size_t len)
{
    size_t count = 0;

    for (size_t i = 0; i < len; i++)
        count += i == 0 || !node_id_equal(&at[i].node, &at[i - 1].node);
    return count;
}

static bool is_candidate(const struct stages *s,
                         const struct stages_follower *f)
{
    return f->is_online && s->len < STAGES_NODES_MAX &&
           stages_find(s, &f->node) == 0;
}

static bool has_candidate(const struct stages *s,
                          const struct stages_follower *at, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (is_candidate(s, &at[i]))
            return true;
    return false;
}

/* Returns the number of nodes that the new stage admits. */
static size_t start_stage(struct stages *s, const struct stages_follower *at,
                          size_t len)
{
    struct stage_size size = size_of_stage(s, ++s->stage);
    uint64_t limit = size.count == 0 ? len
                     : size.is_percent
                         ? max_u64(count_nodes(at, len) * size.count / 100, 1)
                         : size.count;
    size_t count = 0;

    for (int round = 0; round < 2; round++) {
        for (const struct stages_follower *f = at; f < at + len; f++) {
            if (count == limit || (round == 0 && !f->is_affected) ||
                !is_candidate(s, f) || !labels_have(f->labels, size.label))
                continue;
            s->admitted[s->len++] =
                (struct stages_node){stages_node_id(&f->node), s->stage};
            count++;
        }
    }
    return count;
}

unsigned stages_count(const struct stages *s,
                      const struct stages_follower *followers, size_t len)
{
    struct stages rest = *s;

    while (has_candidate(&rest, followers, len))
        (void)start_stage(&rest, followers, len);
    return rest.stage;
}

/* ---- decisions ------------------------------------------------------------*/

__attribute__((format(printf, 2, 3))) static void halt(struct stages *s,
                                                       const char *fmt, ...)
{
    char text[2 * STAGES_CAUSE_MAX];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    s->state = STAGES_HALTED;
    utf8_copy_text(s->cause, sizeof s->cause, text, strcspn(text, "\n"));
}

/* A label may select only nodes that an earlier stage has admitted. */
static bool is_label_verified(const struct stages *s, const char *label,
                              const struct stages_follower *at, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (labels_have(at[i].labels, label) && stages_find(s, &at[i].node) > 0)
            return true;
    return false;
}

static void start_next_stage(struct stages *s, const struct stages_follower *at,
                             size_t len)
{
    while (start_stage(s, at, len) == 0) {
        struct stage_size size = size_of_stage(s, s->stage);

        if (!is_label_verified(s, size.label, at, len)) {
            s->stage--;
            size.label[strlen(size.label) - 1] = '\0';
            halt(s, "No online follower has the label %s.", size.label);
            return;
        }
    }
}

/* The state of the followers, as far as the next decision depends on it. */
struct stage_tally {
    const struct stages_follower *failed, *pending; /* the first of each */
    size_t admitted, left_out;
    unsigned stage; /* the latest that still has a follower */
};

static struct stage_tally tally_followers(const struct stages *s,
                                          const struct stages_follower *at,
                                          size_t len)
{
    struct stage_tally t = {0};

    for (const struct stages_follower *f = at; f < at + len; f++) {
        unsigned stage = stages_find(s, &f->node);

        if (t.failed == NULL && f->has_failed)
            t.failed = f;
        if (t.pending == NULL && stage > 0 && !f->has_applied)
            t.pending = f;
        t.admitted += stage > 0;
        t.left_out += stage == 0 && !f->is_online;
        t.stage = stage > t.stage ? stage : t.stage;
    }
    return t;
}

static void halt_for_timeout(struct stages *s, const struct stages_follower *f)
{
    halt(s, "%s has not applied the revision within %" PRIu64 " s%s%s", f->name,
         (s->settle_ms + s->timeout_ms) / 1000,
         !f->is_online       ? ", and is offline."
         : *f->error != '\0' ? ": "
                             : ".",
         f->is_online ? f->error : "");
}

bool stages_step(struct stages *s, const struct stages_follower *followers,
                 size_t len, size_t others, uint64_t elapsed_ms)
{
    struct stage_tally t = tally_followers(s, followers, len);
    bool is_late = elapsed_ms >= s->settle_ms + s->timeout_ms;

    if (s->state != STAGES_HALTED && t.failed != NULL)
        halt(s, "%s: %s", t.failed->name, t.failed->error);
    if (s->state != STAGES_RUNNING)
        return false;
    if (t.pending != NULL) {
        if (is_late)
            halt_for_timeout(s, t.pending);
    } else if (len == 0 && others > 0) {
        halt(s, "No follower can take part in stages, because each runs with "
                "--once or has an older version of Firn.");
    } else if (has_candidate(s, followers, len)) {
        /* A stage whose followers were all withdrawn has verified nothing, so it is repeated. */
        s->stage = t.stage;
        start_next_stage(s, followers, len);
    } else if (t.left_out <= t.admitted) {
        return true;
    } else if (is_late) {
        /* They would all get the revision at once when they return. */
        halt(s, "Most followers are offline (%zu of %zu).", t.left_out, len);
    }
    return false;
}
