#include "cli/cmd/verdict.h"

#include <stdio.h>
#include <string.h>

#include "cli/util/table.h"

enum { PROBLEMS_MAX = 8 };

static bool is_for_terminal(const struct cli *c)
{
    return term_is_tty(stdout) && !c->json;
}

const json_t *verdict_for_terminal(const struct cli *c, const json_t *findings)
{
    return is_for_terminal(c) ? json_object_get(findings, "verdict") : NULL;
}

enum err verdict_read_findings(struct cli *c, const char *path, json_t **out,
                               struct errmsg *em)
{
    json_auto_t *v = NULL;
    enum err e = api_call(c, "GET", path, NULL, &v, em);

    if (e != ERR_OK)
        return e;
    /* A missing list must not pass for a healthy node. */
    if (!json_is_array(json_object_get(v, "items")) ||
        (is_for_terminal(c) && verdict_for_terminal(c, v) == NULL)) {
        err_set(em, "The node sent an incomplete list of its findings.");
        return ERR_PROTO;
    }
    *out = json_incref(v);
    return ERR_OK;
}

bool verdict_is_healthy(const json_t *verdict)
{
    return strcmp(api_str(verdict, "state"), "healthy") == 0;
}

const char *verdict_problem_text(const json_t *problem)
{
    const char *text =
        json_string_value(json_array_get(json_object_get(problem, "texts"), 0));

    return text != NULL ? text : "";
}

void verdict_print_state(const json_t *verdict, const char *name)
{
    size_t len = json_array_size(json_object_get(verdict, "problems"));

    term_put(stdout, name);
    if (verdict_is_healthy(verdict)) {
        fputs(" is healthy", stdout);
    } else if (strcmp(api_str(verdict, "state"), "needs_attention") == 0) {
        printf(" needs attention: %zu problem%s", len, len == 1 ? "" : "s");
    } else {
        fputs(" has an unknown status: ", stdout);
        term_put(stdout, api_str(verdict, "reason"));
    }
}

static void print_problem(const json_t *problem)
{
    size_t len = json_array_size(json_object_get(problem, "texts"));
    const char *component = api_str(problem, "component");

    term_put(stdout,
             *component != '\0' ? component : api_str(problem, "check"));
    fputs(": ", stdout);
    term_put(stdout, verdict_problem_text(problem));
    if (len > 1)
        printf(" (and %zu similar)", len - 1);
    putchar('\n');
}

void verdict_print_problems(const json_t *verdict)
{
    const json_t *problems = json_object_get(verdict, "problems");
    size_t len = json_array_size(problems);

    for (size_t i = 0; i < len && i < PROBLEMS_MAX; i++) {
        printf("%-11s", i == 0 ? "problems" : "");
        print_problem(json_array_get(problems, i));
    }
    if (len > PROBLEMS_MAX)
        printf("           and %zu more\n", len - PROBLEMS_MAX);
}
