#include "server/fleet/rollout/target_report.h"

#include <stdio.h>
#include <string.h>

#include "server/fleet/release/reports.h"

static void make_key(const char *name, const char *channel,
                     char out[static HOST_REPORT_KEY_MAX + 1])
{
    snprintf(out, HOST_REPORT_KEY_MAX + 1, "image/%s/%s", name, channel);
}

static enum err write_goal(const struct goal_report *g, struct buf *out)
{
    const char *words[] = {g->version, progress_state_name(g->state),
                           g->refused};
    enum err e = buf_add(out, &g->hash, HASH_SIZE);

    for (size_t i = 0; e == ERR_OK && i < sizeof words / sizeof *words; i++)
        e = buf_add_sized(out, words[i], strlen(words[i]));
    return e;
}

static enum err write_fetched(const struct fetched_bytes *f, struct buf *out)
{
    enum err e = buf_add_varint(out, f->total);

    return e == ERR_OK ? buf_add_varint(out, f->from_consumers) : e;
}

void target_report_put(struct host_reports *k, const char *name,
                       const char *channel, const struct target_report *r)
{
    char key[HOST_REPORT_KEY_MAX + 1];
    enum err e = ERR_OK;
    struct buf value;

    make_key(name, channel, key);
    buf_init(&value, HOST_REPORT_VALUE_MAX);
    if (r != NULL)
        e = buf_add_varint(&value, r->channel_revision);
    for (size_t i = 0; r != NULL && e == ERR_OK && i < GOAL_KINDS; i++)
        e = write_goal(&r->goals[i], &value);
    for (size_t i = 0; r != NULL && e == ERR_OK && i < GOAL_KINDS; i++)
        e = write_fetched(&r->goals[i].fetched, &value);
    host_reports_update(k, key,
                        (struct slice){value.ptr, e == ERR_OK ? value.len : 0});
    buf_clear(&value);
}

static bool read_word(struct cursor *c, char out[static IMAGE_NAME_SIZE])
{
    struct slice word;

    if (!cursor_sized(c, IMAGE_NAME_SIZE - 1, &word))
        return false;
    memcpy(out, word.ptr, word.len);
    out[word.len] = '\0';
    return true;
}

/* A report that 0.6.0 saved (release/report_file.h) ends before these figures. */
static void read_fetched(struct cursor *c, struct fetched_bytes *out)
{
    if (!cursor_varint(c, &out->total) ||
        !cursor_varint(c, &out->from_consumers) ||
        out->total > PROGRESS_FIGURE_MAX || out->from_consumers > out->total)
        *out = (struct fetched_bytes){0};
}

bool target_report_parse(struct slice value, struct target_report *out)
{
    char state[IMAGE_NAME_SIZE];
    struct cursor c;

    cursor_init(&c, value.ptr, value.len);
    (void)cursor_varint(&c, &out->channel_revision); /* a failure persists */
    for (struct goal_report *g = out->goals; g < out->goals + GOAL_KINDS; g++) {
        if (!cursor_bytes(&c, &g->hash, HASH_SIZE) ||
            !read_word(&c, g->version) || !read_word(&c, state) ||
            !read_word(&c, g->refused)) {
            *out = (struct target_report){0};
            return false;
        }
        g->state = PROGRESS_RUNNING;
        for (enum progress_state s = 0; s < PROGRESS_STATES; s++)
            if (strcmp(state, progress_state_name(s)) == 0)
                g->state = s;
    }
    for (size_t i = 0; i < GOAL_KINDS; i++)
        read_fetched(&c, &out->goals[i].fetched);
    return true;
}

bool target_report_find(const struct host_reports *k,
                        const struct node_id *node,
                        const struct rollout_rule *rule,
                        struct target_report *out)
{
    char key[HOST_REPORT_KEY_MAX + 1];
    const struct host_report *r;

    make_key(rule->name, rule->channel, key);
    r = host_reports_find(k, node, key);
    return target_report_parse(r != NULL ? r->value : (struct slice){0}, out);
}

enum progress_state goal_report_state(const struct goal_report *r,
                                      const struct rollout_goal *goal)
{
    if (*r->refused != '\0' && strcmp(r->refused, goal->version) == 0)
        return PROGRESS_REFUSED;
    return goal->image != NULL && hash_equal(&r->hash, &goal->image->hash) &&
                   strcmp(r->version, goal->version) == 0
               ? r->state
               : PROGRESS_RUNNING;
}
