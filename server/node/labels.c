#include "server/node/labels.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/statefile.h"
#include "base/text.h"
#include "server/node/node.h"

/* Bytes, as in node.labels. */
#define LABEL_KEY_MAX 64
#define LABEL_MAX 299
#define TEXT_MAX 65536
#define PATH_SIZE (PATH_MAX + 16)

/* ---- lists of changes -----------------------------------------------------*/

static size_t line_len(const char *line)
{
    return strcspn(line, "\n") + 1;
}

static size_t key_len(const char *line)
{
    return strcspn(line, "=\n");
}

bool label_changes_are_valid(struct slice changes)
{
    if (changes.len > LABEL_CHANGES_MAX)
        return false;
    while (changes.len > 0) {
        const char *line = (const char *)changes.ptr;
        const char *end = memchr(line, '\n', changes.len);
        size_t len = end != NULL ? (size_t)(end - line) : 0;

        if (len == 0 || len > LABEL_MAX || !utf8_is_text(line, len) ||
            key_len(line) == 0 || key_len(line) > LABEL_KEY_MAX)
            return false;
        changes = (struct slice){changes.ptr + len + 1, changes.len - len - 1};
    }
    return true;
}

bool label_changes_has_key(const char *changes, const char *key)
{
    size_t len = key_len(key);

    for (const char *at = changes; *at != '\0'; at += line_len(at))
        if (key_len(at) == len && memcmp(at, key, len) == 0)
            return true;
    return false;
}

static enum err add_unless_listed(const char *labels, const char *changes,
                                  struct buf *out)
{
    enum err e = ERR_OK;

    for (const char *at = labels; e == ERR_OK && *at != '\0';
         at += line_len(at))
        if (!label_changes_has_key(changes, at))
            e = buf_add(out, at, line_len(at));
    return e;
}

enum err label_changes_apply(const char *labels, const char *changes,
                             bool keeps_removals, struct buf *out)
{
    enum err e = add_unless_listed(labels, changes, out);

    for (const char *at = changes; e == ERR_OK && *at != '\0';
         at += line_len(at))
        if (keeps_removals || at[key_len(at)] == '=')
            e = buf_add(out, at, line_len(at));
    return e == ERR_OK ? buf_add_u8(out, '\0') : e;
}

enum err labels_subtract(const char *labels, const char *others,
                         struct buf *out)
{
    enum err e = add_unless_listed(labels, others, out);

    return e == ERR_OK ? buf_add_u8(out, '\0') : e;
}

/* ---- the labels in effect -------------------------------------------------*/

/* The caller frees the result. NULL: out of memory. */
static char *merge_labels(const struct config_texts *own, const char *changes)
{
    struct buf joined, merged;
    enum err e = ERR_OK;

    buf_init(&joined, TEXT_MAX);
    buf_init(&merged, TEXT_MAX);
    for (size_t i = 0; e == ERR_OK && i < own->len; i++)
        e = buf_printf(&joined, "%s\n", own->at[i]);
    if (e != ERR_OK || buf_add_u8(&joined, '\0') != ERR_OK ||
        label_changes_apply((const char *)joined.ptr, changes, false,
                            &merged) != ERR_OK)
        buf_clear(&merged);
    buf_clear(&joined);
    return (char *)merged.ptr;
}

static enum err set_labels(struct node *n, const char *changes)
{
    struct node_labels *l = &n->labels;
    char *text = merge_labels(&n->config->node_labels, changes);
    char *lines = text != NULL ? strdup(text) : NULL;

    if (lines == NULL) {
        free(text);
        return ERR_NOMEM;
    }
    node_labels_close(n);
    *l = (struct node_labels){.text = text, .lines = lines};
    snprintf(l->changes, sizeof l->changes, "%s", changes);
    while (*lines != '\0' && l->list.len < CONFIG_MAX_TEXTS)
        l->list.at[l->list.len++] = strsep(&lines, "\n");
    return ERR_OK;
}

const char *node_labels_site(const struct node *n)
{
    static const char *const keys[] = {"site=", "rack="};
    const struct config_texts *labels = &n->labels.list;

    for (size_t k = 0; k < sizeof keys / sizeof *keys; k++)
        for (size_t i = 0; i < labels->len; i++)
            if (strncmp(labels->at[i], keys[k], strlen(keys[k])) == 0)
                return labels->at[i] + strlen(keys[k]);
    return NULL;
}

/* ---- the file -------------------------------------------------------------*/

static enum err parse_change(char *line, void *arg)
{
    struct buf *changes = arg;

    return buf_printf(changes, "%s\n", line) == ERR_OK &&
                   label_changes_are_valid(
                       (struct slice){changes->ptr, changes->len})
               ? ERR_OK
               : ERR_CORRUPT;
}

static const struct statefile labels_file = {.magic = "firn-labels",
                                             .version = 1,
                                             .parse_line = parse_change,
                                             .needs_final_newline = true};

static void save_changes(const struct node *n)
{
    char path[PATH_SIZE];
    struct buf text;
    enum err e;

    snprintf(path, sizeof path, "%s/labels", n->data_dir);
    buf_init(&text, TEXT_MAX);
    e = statefile_header(&labels_file, &text);
    if (e == ERR_OK)
        e = buf_printf(&text, "%s", n->labels.changes);
    if (e == ERR_OK)
        e = buf_save(&text, path);
    if (e != ERR_OK)
        log_warn(LOG_NODE, "cannot write %s: %s", path, err_text(e));
    buf_clear(&text);
}

enum err node_labels_open(struct node *n)
{
    char path[PATH_SIZE];
    struct errmsg em = {0};
    struct buf changes;
    enum err e;

    snprintf(path, sizeof path, "%s/labels", n->data_dir);
    buf_init(&changes, TEXT_MAX);
    e = statefile_read(&labels_file, path, &changes, &em);
    if (e == ERR_OK)
        e = buf_add_u8(&changes, '\0');
    else if (e != ERR_NOT_FOUND)
        log_warn(LOG_NODE, "ignoring the saved labels: %s", em.text);
    e = set_labels(n, e == ERR_OK ? (const char *)changes.ptr : "");
    buf_clear(&changes);
    return e;
}

void node_labels_close(struct node *n)
{
    free(n->labels.text);
    free(n->labels.lines);
}

enum err node_labels_change(struct node *n, const char *changes)
{
    char line[LABEL_CHANGES_MAX];
    enum err e;

    assert(label_changes_are_valid(slice_of_string(changes)));
    e = set_labels(n, changes);
    if (e != ERR_OK)
        return e;
    save_changes(n);
    if (n->peers != NULL)
        peers_set_site(n->peers, node_labels_site(n));
    utf8_copy_text(line, sizeof line, n->labels.text, strlen(n->labels.text));
    log_info(LOG_NODE, "the labels of this node have changed to: %s",
             *line != '\0' ? line : "none");
    return ERR_OK;
}
