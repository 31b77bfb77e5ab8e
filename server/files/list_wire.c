#include "server/files/list_wire.h"

#include <stdio.h>
#include <string.h>

/* ---- messages -------------------------------------------------------------------*/

static enum err write_string(const char *text, struct buf *out)
{
    return buf_add_sized(out, text, strlen(text));
}

static bool read_string(struct cursor *c, char *out, size_t size)
{
    struct slice text;

    if (!cursor_sized(c, size - 1, &text))
        return false;
    if (text.len > 0)
        memcpy(out, text.ptr, text.len);
    out[text.len] = '\0';
    return strlen(out) == text.len;
}

void list_fingerprint(const struct file_selection *s, struct hash *out)
{
    uint8_t both[HASH_SIZE + FILE_POSITION_SIZE];
    size_t end_len = strlen(s->end);

    hash_bytes(s->entries.ptr, s->entries.len, out);
    memcpy(both, out->b, HASH_SIZE);
    memcpy(both + HASH_SIZE, s->end, end_len + 1);
    hash_bytes(both, HASH_SIZE + end_len, out);
}

enum err list_question_write(const struct file_selector *s,
                             const struct hash *fingerprint, struct buf *out)
{
    enum err e = buf_add(out, fingerprint->b, HASH_SIZE);

    if (e == ERR_OK)
        e = buf_add_varint(out, s->limit);
    if (e == ERR_OK)
        e = write_string(s->name, out);
    if (e != ERR_OK || s->limit == 0)
        return e;
    e = buf_add_u8(out, s->is_level);
    if (e == ERR_OK)
        e = write_string(s->from, out);
    return e == ERR_OK ? write_string(s->text, out) : e;
}

bool list_question_read(struct cursor *c, struct file_selector *s,
                        struct hash *fingerprint)
{
    uint64_t limit;

    if (!cursor_bytes(c, fingerprint->b, HASH_SIZE) ||
        !cursor_varint(c, &limit) || limit > FILE_PAGE_MAX ||
        !read_string(c, s->name, sizeof s->name))
        return false;
    s->limit = (size_t)limit;
    s->is_level = false;
    s->from[0] = s->text[0] = '\0';
    if (limit == 0)
        return file_name_fault(slice_of_string(s->name)) == NULL;
    return cursor_bool(c, &s->is_level) &&
           read_string(c, s->from, sizeof s->from) &&
           read_string(c, s->text, sizeof s->text);
}

enum err list_answer_write(const struct file_selection *s, struct buf *out)
{
    enum err e = buf_add_u8(out, s == NULL);

    if (e != ERR_OK || s == NULL)
        return e;
    e = buf_add_sized(out, s->entries.ptr, s->entries.len);
    return e == ERR_OK ? write_string(s->end, out) : e;
}

bool list_answer_read(struct cursor *c, struct list_answer *out)
{
    out->entries = (struct slice){0};
    out->end[0] = '\0';
    return cursor_bool(c, &out->is_same) &&
           (out->is_same ||
            (cursor_sized(c, FILE_SELECTION_MAX, &out->entries) &&
             read_string(c, out->end, sizeof out->end)));
}

/* ---- merging --------------------------------------------------------------------*/

static bool is_selected(const struct file_selector *s, const char *name)
{
    if (s->limit == 0)
        return strcmp(name, s->name) == 0 || file_name_is_below(s->name, name);
    return strncmp(name, s->name, strlen(s->name)) == 0 &&
           strcmp(name, s->from) >= 0;
}

/* An end that does not advance would make the requester repeat its page forever. */
static bool is_valid_answer(const struct file_selector *s,
                            const struct list_answer *a)
{
    char previous[FILE_NAME_SIZE] = "";
    struct file_entry entry;
    struct cursor c;

    if (a->end[0] != '\0' && (s->limit == 0 || strcmp(a->end, s->from) <= 0))
        return false;
    cursor_init(&c, a->entries.ptr, a->entries.len);
    while (file_entry_read(&c, &entry)) {
        if (strcmp(entry.name, previous) <= 0 || !is_selected(s, entry.name))
            return false;
        snprintf(previous, sizeof previous, "%s", entry.name);
    }
    return !c.failed;
}

/* One of the two sequences. */
struct merge_input {
    struct cursor rest;
    bool has_entry;
    struct file_entry entry;
};

static void advance_input(struct merge_input *in)
{
    in->has_entry = file_entry_read(&in->rest, &in->entry);
}

static void open_input(struct merge_input *in, struct slice entries)
{
    cursor_init(&in->rest, entries.ptr, entries.len);
    advance_input(in);
}

/* Negative if the name of `a` comes first. One of the two has an entry. */
static int compare_inputs(const struct merge_input *a,
                          const struct merge_input *b)
{
    if (!a->has_entry || !b->has_entry)
        return a->has_entry ? -1 : 1;
    return strcmp(a->entry.name, b->entry.name);
}

static void lower_end(char end[static FILE_POSITION_SIZE], const char *other)
{
    if (other[0] != '\0' && (end[0] == '\0' || strcmp(other, end) < 0))
        snprintf(end, FILE_POSITION_SIZE, "%s", other);
}

/* In a page of one level, a name stands for all that share its beginning, and its selection has skipped
 * those. If that name is in fact deleted, the selection therefore covers nothing after it. */
static void end_at_deleted_level(const struct file_selector *s,
                                 const struct file_entry *winner,
                                 const struct file_entry *loser,
                                 char end[static FILE_POSITION_SIZE])
{
    char after[FILE_POSITION_SIZE];

    if (!s->is_level || winner->kind != FILE_DELETED ||
        loser->kind == FILE_DELETED ||
        file_level_len(loser->name, strlen(s->name)) == 0)
        return;
    snprintf(after, sizeof after, "%s\1", loser->name);
    lower_end(end, after);
}

static enum err merge_entries(const struct file_selector *s, struct slice ours,
                              struct slice theirs, struct file_selection *out,
                              struct buf *news)
{
    struct merge_input a, b;
    enum err e = ERR_OK;

    open_input(&a, ours);
    open_input(&b, theirs);
    while (e == ERR_OK && (a.has_entry || b.has_entry)) {
        int order = compare_inputs(&a, &b);
        bool is_new = order > 0 || (order == 0 &&
                                    file_entry_compare(&b.entry, &a.entry) > 0);
        const struct file_entry *winner = is_new ? &b.entry : &a.entry;

        e = file_entry_write(winner, &out->entries);
        if (order == 0)
            end_at_deleted_level(s, winner, is_new ? &a.entry : &b.entry,
                                 out->end);
        if (e == ERR_OK && is_new)
            e = file_entry_write(&b.entry, news);
        if (order <= 0)
            advance_input(&a);
        if (order >= 0)
            advance_input(&b);
    }
    return e;
}

enum err list_merge(struct file_selection *merged,
                    const struct file_selector *s,
                    const struct list_answer *answer, struct buf *news)
{
    const struct slice ours = {merged->entries.ptr, merged->entries.len};
    const size_t news_len = news->len;
    struct file_selection out;
    enum err e;

    if (answer->is_same)
        return ERR_OK;
    if (!is_valid_answer(s, answer))
        return ERR_PROTO;
    buf_init(&out.entries, ours.len + FILE_SELECTION_MAX);
    memcpy(out.end, merged->end, sizeof out.end);
    lower_end(out.end, answer->end);
    e = merge_entries(s, ours, answer->entries, &out, news);
    if (e != ERR_OK) {
        buf_clear(&out.entries);
        news->len = news_len;
        return e;
    }
    buf_clear(&merged->entries);
    *merged = out;
    return ERR_OK;
}
