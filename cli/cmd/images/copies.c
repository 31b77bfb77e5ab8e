/* firn images copies. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/units.h"
#include "cli/cmd/images/images.h"
#include "cli/cmd/labels.h"
#include "cli/util/table.h"

#define NAMED_MAX 5
#define DAY_S UINT64_C(86400)

bool image_has_source(const json_t *placement)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        const char *state = api_str(place, "state");

        if (api_flag(place, "connected") &&
            (strcmp(state, "kept") == 0 || strcmp(state, "surplus") == 0 ||
             api_flag(place, "pinned")))
            return true;
    }
    return false;
}

static const char *replica_text(const json_t *place, const json_t *placement)
{
    const char *state = api_str(place, "state");

    if (strcmp(state, "none") == 0)
        return api_flag(place, "pinned") && api_flag(place, "connected")
                   ? "pinned"
                   : "no";
    if (!api_flag(place, "connected"))
        return "offline";
    if (api_flag(place, "refused"))
        return "refused";
    if (strcmp(state, "wanted") == 0)
        return image_has_source(placement) ? "coming" : "missing";
    /* A replica is not shown as surplus while the policy is unmet. */
    return strcmp(state, "kept") == 0 || *api_str(placement, "warning") != '\0'
               ? "yes"
               : "too many";
}

static enum err print_places(struct cli *c, const json_t *placement)
{
    static const struct table_column columns[] = {
        {"NODE", false, 0}, {"COPY", false, 0}, {"WHY", false, 0}};
    const json_t *place;
    struct table t;
    enum err e;
    size_t i;

    if (c->json)
        return cli_print_json(placement);
    table_init(&t, columns, 3, term_is_tty(stdout), stdout);
    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        const char *name = api_str(place, "name");

        if (c->quiet && strcmp(api_str(place, "state"), "kept") != 0)
            continue;
        if (c->quiet) {
            term_line(stdout, *name != '\0' ? name : api_str(place, "node"));
            continue;
        }
        table_cell(&t, *name != '\0' ? name : api_str(place, "node"));
        table_cell(&t, replica_text(place, placement));
        table_cell(&t, api_str(place, "reason"));
    }
    e = table_print(&t);
    table_clear(&t);
    return e;
}

/* Returns whether the missing replicas will arrive without intervention. */
static bool are_replicas_coming(const json_t *placement)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        if ((strcmp(api_str(place, "state"), "none") != 0 &&
             !api_flag(place, "connected")) ||
            api_flag(place, "refused"))
            return false;
    }
    return api_flag(placement, "satisfiable");
}

static bool has_any_label(const json_t *placement, const char *key)
{
    const json_t *place;
    size_t i;

    json_array_foreach(json_object_get(placement, "items"), i, place)
    {
        if (json_object_get(json_object_get(place, "labels"), key) != NULL)
            return true;
    }
    return false;
}

void image_warn_about_policy(const json_t *placement, bool is_new)
{
    const char *warning = api_str(placement, "warning");
    const char *spread = api_str(placement, "spread");

    fflush(stdout);
    if (*warning != '\0' && !(is_new && are_replicas_coming(placement)))
        cli_warn("%s.", warning);
    if (*spread != '\0' && !has_any_label(placement, spread))
        cli_warn("--spread has no effect, because none of these nodes "
                 "has the label \"%s\". Set the label in node.labels.",
                 spread);
}

enum err image_read_where(const struct opts *o, json_t *where,
                          struct errmsg *em)
{
    const char *text;

    for (size_t i = 0; (text = opts_nth(o, "where", i)) != NULL; i++) {
        const char *equals = strchr(text, '=');
        char key[IMAGE_REF_SIZE];
        const char *value;
        size_t len;

        if (equals == NULL || equals == text + strspn(text, " ") ||
            (size_t)(equals - text) >= sizeof key) {
            err_set(
                em,
                "--where %s: the value must be KEY=VALUE, such as site=berlin",
                text);
            return ERR_INVALID;
        }
        snprintf(key, sizeof key, "%.*s", (int)(equals - text), text);
        label_trim(key);
        len = strlen(equals + 1);
        value = text_trim(equals + 1, &len);
        if (json_object_get(where, key) != NULL) {
            err_set(em,
                    "--where repeats the key %s, but a node has only one value "
                    "of it; give all such nodes a common label",
                    key);
            return ERR_INVALID;
        }
        if (json_object_set_new(where, key, json_stringn(value, len)) != 0) {
            err_set(em, "--where %s: the value is not UTF-8 text", text);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

void image_warn_left_out(const char *name, const json_t *placement)
{
    struct errmsg names = {0};
    const json_t *node;
    size_t i, count = 0;

    json_array_foreach(json_object_get(placement, "left_out"), i, node)
    {
        if (strcmp(api_str(node, "reason"), "consumer") == 0 &&
            ++count <= NAMED_MAX)
            err_set(&names, "%s%s%.40s", names.text, count > 1 ? ", " : "",
                    api_str(node, "name"));
    }
    /* A number of replicas that the full members can hold needs no consumer. */
    if (count == 0 ||
        (json_is_integer(json_object_get(placement, "replicas")) &&
         api_flag(placement, "satisfiable")))
        return;
    if (count > NAMED_MAX)
        err_set(&names, "%s and %zu more", names.text, count - NAMED_MAX);
    cli_warn("consumers hold no replicas, so the policy leaves out %s.\n"
             "To deliver a channel to consumers too, use `firn images rollout "
             "%s:CHANNEL`.",
             names.text, name);
}

static enum err read_number(const char *text, json_t **out, struct errmsg *em)
{
    char *end;
    long n = strtol(text, &end, 10);

    if (strcmp(text, "all") == 0 || strcmp(text, "auto") == 0)
        *out = json_string(text);
    else if (*text != '\0' && *end == '\0' && n >= 1 && n <= 1000)
        *out = json_integer(n);
    else
        err_set(em,
                "%s: the number of replicas must be 1 to 1000, all or none, or "
                "auto",
                text);
    return *out != NULL ? ERR_OK : ERR_INVALID;
}

static enum err read_automatic(const struct opts *o, json_t *body,
                               struct errmsg *em)
{
    const char *time = opts_value(o, "unused-after");
    uint64_t seconds = 0;
    unsigned minimum = 0;
    enum err e = opts_number(o, "min", &minimum, em);

    if (e != ERR_OK)
        return e;
    if (minimum > 1000) {
        err_set(em, "--min takes a number from 1 to 1000");
        return ERR_INVALID;
    }
    if (time != NULL && strcmp(time, "0") != 0 &&
        (units_is_bare(time + strspn(time, " +")) ||
         !units_parse_seconds(time, &seconds) || seconds > 365 * DAY_S)) {
        err_set(em, "--unused-after takes a time with a unit, like 30m, 12h or "
                    "7d, at most 365d");
        return ERR_INVALID;
    }
    if (minimum > 0)
        json_object_set_new(body, "minimum", json_integer(minimum));
    if (time != NULL)
        json_object_set_new(body, "unused_after_s",
                            json_integer((json_int_t)seconds));
    return ERR_OK;
}

static bool names_version(const struct opts *o)
{
    return strchr(opts_arg(o, 0), ':') != NULL;
}

/* A policy without a version also applies to later versions. */
static void add_later(const struct opts *o, struct path *p)
{
    path_query(p, "later", names_version(o) ? NULL : "true");
}

static enum err set_copies(struct cli *c, const struct opts *o,
                           const struct path *p, const char *number,
                           json_t **out, struct errmsg *em)
{
    path_auto_t with_query = {0};
    json_t *replicas = NULL, *where = json_object(), *body;
    const char *spread = opts_value(o, "spread");
    enum err e = read_number(number, &replicas, em);

    if (e == ERR_OK)
        e = image_read_where(o, where, em);
    body = json_pack("{s:o*, s:o, s:s*}", "replicas", replicas, "where", where,
                     "spread", spread);
    if (e == ERR_OK)
        e = read_automatic(o, body, em);
    path_copy(&with_query, p);
    add_later(o, &with_query);
    if (e == ERR_OK)
        e = api_call(c, "PUT", path_text(&with_query), body, out, em);
    if (e == ERR_OK)
        labels_warn_unmatched(c, where);
    json_decref(body);
    return e;
}

/* Without a version, "none" also ends placement by usage. */
static enum err remove_policy(struct cli *c, const struct opts *o,
                              const struct path *p, struct errmsg *em)
{
    path_auto_t with_query = {0};

    path_copy(&with_query, p);
    add_later(o, &with_query);
    path_query(&with_query, "auto", names_version(o) ? NULL : "true");
    return api_call(c, "DELETE", path_text(&with_query), NULL, NULL, em);
}

static void note_automatic(const struct cli *c, const struct image_ref *ref,
                           const json_t *placement)
{
    const json_t *policy = json_object_get(placement, "auto");
    uint64_t seconds = api_u64(policy, "unused_after_s", 0);
    uint64_t unit = seconds % DAY_S == 0  ? DAY_S
                    : seconds % 3600 == 0 ? 3600
                    : seconds % 60 == 0   ? 60
                                          : 1;

    if (!json_is_object(policy))
        return;
    cli_note(c,
             "All versions of %s are placed by usage (--min %" PRIu64
             " --unused-after %" PRIu64 "%s).%s",
             ref->name, api_u64(policy, "minimum", 0), seconds / unit,
             unit == DAY_S  ? "d"
             : unit == 3600 ? "h"
             : unit == 60   ? "m"
                            : "s",
             strcmp(api_str(placement, "replicas"), "auto") == 0
                 ? ""
                 : "\nThe policy of this version replaces the minimum.");
}

static void note_channel(const struct cli *c, const struct opts *o,
                         const struct image_ref *ref)
{
    struct image_ref typed;

    if (image_ref_read(opts_arg(o, 0), NULL, &typed, NULL) != ERR_OK ||
        *typed.version == '\0' || strcmp(typed.version, ref->version) == 0)
        return;
    cli_note(c,
             "%s:%s is %s:%s now, and a policy applies only to that version.",
             ref->name, typed.version, ref->name, ref->version);
    if (strcmp(typed.version, IMAGE_LATEST) != 0)
        cli_note(c, "To follow the channel, use `firn images rollout %s:%s`.",
                 ref->name, typed.version);
}

static void note_later(const struct cli *c, const struct image_ref *ref,
                       const json_t *placement)
{
    const json_t *later = json_object_get(placement, "later");
    uint64_t count = api_u64(later, "replicas", 0);

    if (count > 0) {
        cli_note(c, "Later versions of %s get %" PRIu64 " replica%s.",
                 ref->name, count, count == 1 ? "" : "s");
    } else if (json_is_object(later)) {
        cli_note(c, "Later versions of %s get a replica on every node.",
                 ref->name);
    }
}

enum err cmd_images_copies(struct cli *c, const struct opts *o,
                           struct errmsg *em)
{
    const char *number = opts_arg(o, 1);
    bool is_auto = number != NULL && strcmp(number, "auto") == 0;
    json_auto_t *image = NULL, *placement = NULL;
    struct image_ref ref = {0};
    path_auto_t p = {0};
    enum err e = ERR_INVALID;

    if (!is_auto && (opts_has(o, "min") || opts_has(o, "unused-after")))
        err_set(em, "--min and --unused-after apply only to \"auto\"");
    else
        e = image_from_arg(c, o, &ref, &image, em);
    image_path(&p, ref.name, ref.version, "/placement");
    if (e == ERR_OK && number != NULL && strcmp(number, "none") == 0)
        e = remove_policy(c, o, &p, em);
    else if (e == ERR_OK && number != NULL)
        e = set_copies(c, o, &p, number, &placement, em);
    if (e == ERR_OK && placement == NULL)
        e = api_call(c, "GET", path_text(&p), NULL, &placement, em);
    if (e == ERR_OK)
        e = print_places(c, placement);
    if (e == ERR_OK) {
        image_warn_about_policy(placement, number != NULL);
        image_warn_left_out(ref.name, placement);
        note_channel(c, o, &ref);
        note_automatic(c, &ref, placement);
        note_later(c, &ref, placement);
    }
    return cli_result(e, em, "images copies %s", opts_arg(o, 0));
}
