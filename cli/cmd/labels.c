/* firn cluster label. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/cmd/cmd.h"

/* `text` is KEY=VALUE, or KEY- to remove the label. */
static enum err add_change(json_t *labels, const char *text, struct errmsg *em)
{
    char *key = strdup(text), *end;
    enum err e = ERR_INVALID;

    if (key == NULL)
        return ERR_NOMEM;
    label_trim(key);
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
    json_auto_t *result = NULL;
    enum err e = body != NULL ? ERR_OK : ERR_NOMEM;

    if (opts_args(o) < 2 && !opts_has(o, "reset")) {
        err_set(em,
                "The labels are missing, as in `firn cluster label %s "
                "role=hv`. `firn nodes` shows the current labels.",
                opts_arg(o, 0));
        return ERR_INVALID;
    }
    for (size_t i = 1; e == ERR_OK && i < opts_args(o); i++)
        e = add_change(json_object_get(body, "labels"), opts_arg(o, i), em);
    if (e == ERR_OK)
        e = thing_call(c, &t, body, &result, em);
    if (e != ERR_OK)
        return e;
    if (c->json)
        return cli_print_json(result);
    note_labels(c, result);
    return ERR_OK;
}
