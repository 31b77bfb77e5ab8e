/* firn cluster label, and the warnings about labels. */
#include "cli/cmd/labels.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/shell.h"
#include "base/text.h"
#include "cli/cmd/cmd.h"

/* ---- warnings ---- */

void labels_warn_joined(const char *label)
{
    if (!label_is_joined(label))
        return;
    cli_warn("\"%.100s\" is one label with the value \"%.100s\".", label,
             strchr(label, '=') + 1);
}

/* The items of GET /nodes, or NULL. The caller releases them. */
static json_t *hint_nodes(const struct cli *c)
{
    json_auto_t *list = api_hint(c, "/api/v1/nodes");

    return json_incref(json_object_get(list, "items"));
}

/* The key "id" selects a node for a shared setting. */
static bool has_labels(const json_t *node, json_t *where)
{
    const json_t *labels = json_object_get(node, "labels");
    const char *key;
    json_t *value;

    json_object_foreach(where, key, value)
    {
        if (!json_equal(value, json_object_get(labels, key)) &&
            !(strcmp(key, "id") == 0 &&
              json_equal(value, json_object_get(node, "id"))))
            return false;
    }
    return true;
}

/* Find a label of the nodes that differs from KEY=VALUE only in case. */
static bool find_other_case(const json_t *nodes, const char *key,
                            const char *value, struct errmsg *out)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *labels = json_object_get(json_array_get(nodes, i), "labels"),
               *v;
        const char *k;

        json_object_foreach(labels, k, v)
        {
            const char *text = api_str(labels, k);

            if (strcasecmp(k, key) != 0 || strcasecmp(text, value) != 0 ||
                (strcmp(k, key) == 0 && strcmp(text, value) == 0))
                continue;
            err_set(out, "%s=%s", k, text);
            return true;
        }
    }
    return false;
}

void labels_warn_unmatched(struct cli *c, json_t *where)
{
    json_auto_t *nodes = json_object_size(where) > 0 ? hint_nodes(c) : NULL;
    struct errmsg list = {0}, causes = {0}, other = {0};
    const char *key;
    json_t *value;

    if (nodes == NULL)
        return;
    for (size_t i = 0; i < json_array_size(nodes); i++)
        if (has_labels(json_array_get(nodes, i), where))
            return;
    json_object_foreach(where, key, value)
    {
        const char *text = api_str(where, key);

        err_append(&list, "%s%s=%s", *list.text != '\0' ? ", " : "", key, text);
        if (find_other_case(nodes, key, text, &other))
            err_append(&causes, "\nLabels are case-sensitive; did you mean %s?",
                       other.text);
        err_set(&other, "%s=%s", key, text);
        if (label_is_joined(other.text))
            err_append(&causes, "\nThis is one label with the value \"%s\".",
                       text);
    }
    cli_warn(
        "no node has %s yet: %s.%s",
        json_object_size(where) > 1 ? "these labels" : "this label", list.text,
        *causes.text != '\0' ? causes.text
                             : "\n`firn nodes` shows the labels, and `firn "
                               "cluster label` changes them.");
}

void labels_warn_unmatched_one(struct cli *c, const char *label)
{
    json_auto_t *where = json_object();
    char *key = strdup(label), *value = key;

    if (key == NULL)
        return;
    label_trim(key);
    strsep(&value, "=");
    if (value != NULL &&
        json_object_set_new(where, key, json_string(value)) == 0)
        labels_warn_unmatched(c, where);
    free(key);
}

void labels_warn_case(const json_t *nodes)
{
    struct errmsg other = {0};

    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *labels = json_object_get(json_array_get(nodes, i), "labels"),
               *v;
        const char *key;

        json_object_foreach(labels, key, v)
        {
            if (!find_other_case(nodes, key, api_str(labels, key), &other))
                continue;
            cli_warn("the labels %s=%s and %s differ only in case, and "
                     "a selector matches only one of them.",
                     key, api_str(labels, key), other.text);
            return;
        }
    }
}

/* ---- firn cluster label ---- */

/* `text` is KEY=VALUE, or KEY- to remove the label. */
static enum err add_change(json_t *labels, const char *text, struct errmsg *em)
{
    char *key = strdup(text), *end;
    enum err e = ERR_INVALID;

    if (key == NULL)
        return ERR_NOMEM;
    label_trim(key);
    labels_warn_joined(key);
    end = strchrnul(key, '=');
    if (*end == '\0' && end > key && end[-1] == '-')
        end--;
    if (end > key && *end != '\0') {
        json_t *value = *end == '=' ? json_string(end + 1) : json_null();

        *end = '\0';
        e = json_object_set_new(labels, key, value) == 0 ? ERR_OK : e;
    }
    if (e != ERR_OK)
        err_set(em,
                "\"%s\" must be KEY=VALUE, such as role=hv, or KEY- to remove "
                "a label.",
                text);
    free(key);
    return e;
}

static void note_labels(const struct cli *c, const json_t *result)
{
    json_t *labels = json_object_get(result, "labels"), *value;
    struct errmsg list = {0};
    const char *key;

    json_object_foreach(labels, key, value)
    {
        err_set(&list, "%s%s%s=%s", list.text, *list.text != '\0' ? ", " : "",
                key, json_string_value(value));
    }
    if (json_is_null(labels))
        cli_note(c, "Discarded the earlier changes to the labels of %s.",
                 api_str(result, "name"));
    else
        cli_note(c, "Labels of %s: %s.", api_str(result, "name"),
                 *list.text != '\0' ? list.text : "none");
    if (json_is_false(json_object_get(result, "online")))
        cli_note(c, "The node is offline, and applies them when it returns.");
}

enum err cmd_cluster_label(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const struct thing t = {.method = "POST",
                            .prefix = "/api/v1/cluster/members/",
                            .name = opts_arg(o, 0),
                            .suffix = "/labels"};
    json_auto_t *body =
        json_pack("{s:{}, s:b}", "labels", "reset", (int)opts_has(o, "reset"));
    json_auto_t *result = NULL, *nodes = NULL;
    enum err e = body != NULL ? ERR_OK : ERR_NOMEM;

    if (opts_args(o) < 2 && !opts_has(o, "reset")) {
        err_set(em,
                "The labels are missing, as in `firn cluster label %s "
                "role=hv`. `firn nodes` shows the current labels.",
                shell_word(opts_arg(o, 0)).text);
        return ERR_INVALID;
    }
    for (size_t i = 1; e == ERR_OK && i < opts_args(o); i++)
        e = add_change(json_object_get(body, "labels"), opts_arg(o, i), em);
    if (e == ERR_OK)
        e = thing_call(c, &t, body, &result, em);
    if (e != ERR_OK)
        return e;
    /* The list may not show the change yet. */
    nodes = hint_nodes(c);
    for (size_t i = json_array_size(nodes); i-- > 0;)
        if (strcmp(api_str(json_array_get(nodes, i), "name"),
                   api_str(result, "name")) == 0)
            json_array_remove(nodes, i);
    if (json_array_append(nodes, result) == 0)
        labels_warn_case(nodes);
    if (c->json)
        return cli_print_json(result);
    note_labels(c, result);
    return ERR_OK;
}
