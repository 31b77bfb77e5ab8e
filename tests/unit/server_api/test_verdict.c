/* Which findings the verdict calls problems, and in which order. */
#include <stdio.h>
#include <string.h>

#include "server/findings/findings.h"
#include "server/findings/order.h"
#include "server/findings/verdict.h"
#include "test.h"

struct found {
    enum finding code;
    const char *subject; /* NULL ends a list */
};

/* Appends " CODE(SUBJECT SUBJECT)" for each entry. */
static void describe_entries(const json_t *entries, struct errmsg *out)
{
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const json_t *entry = json_array_get(entries, i);
        const json_t *subjects = json_object_get(entry, "subjects");

        err_append(out, " %s(",
                   json_string_value(json_object_get(entry, "code")));
        for (size_t k = 0; k < json_array_size(subjects); k++)
            err_append(out, "%s%s", k > 0 ? " " : "",
                       json_string_value(json_array_get(subjects, k)));
        err_append(out, ")");
    }
}

static json_t *new_item(const char *code, enum severity severity,
                        const char *subject)
{
    return json_pack("{s:s, s:s, s:s, s:s}", "code", code, "severity",
                     severity_name(severity), "subject", subject, "text",
                     subject);
}

TEST(verdict, has_one_problem_for_each_code_and_causes_first)
{
    static const struct {
        struct found found[5];
        const char *vanished, *doubt;
        const char *verdict; /* the state, the problems, "|" and the notices */
    } cases[] = {
        {.verdict = "healthy |"},
        {{{FINDING_PEERS_RELAYED, "a"}},
         .verdict = "healthy | peers_relayed(a)"},
        {.vanished = "b", .verdict = "needs_attention neighbours_lost(b) |"},
        {.doubt = "starting", .verdict = "unknown |"},
        {{{FINDING_QUOTA_LOW, "a"}},
         .doubt = "starting",
         .verdict = "needs_attention quota_low(a) |"},
        {{{FINDING_IMAGE_CONFLICT, "x:1"},
          {FINDING_MEMBERS_OFFLINE, "a"},
          {FINDING_IMAGE_CONFLICT, "x:2"},
          {FINDING_DISK_FULL, "d"}},
         .vanished = "b",
         .verdict = "needs_attention disk_full(d) members_offline(a) "
                    "neighbours_lost(b) image_conflict(x:1 x:2) |"},
        {{{FINDING_CONFIG_ROLLOUT_STUCK, "web"},
          {FINDING_FOLLOWER_FAILED, "web"},
          {FINDING_FOLLOWER_FAILED, "db"}},
         .verdict =
             "needs_attention config_rollout_stuck(web) follower_failed(db) |"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_auto_t *items =
            json_pack("[{s:s, s:s}]", "code", "passed", "severity", "ok");
        json_auto_t *vanished = NULL, *ranked = NULL, *verdict = NULL;
        struct errmsg got = {0};

        for (const struct found *f = cases[i].found; f->subject != NULL; f++)
            CHECK(json_array_append_new(
                      items, new_item(finding_codes[f->code].code,
                                      finding_codes[f->code].severity,
                                      f->subject)) == 0);
        if (cases[i].vanished != NULL)
            vanished = new_item("neighbours_lost", SEVERITY_WARNING,
                                cases[i].vanished);
        ranked = findings_rank(items);
        verdict = verdict_make(ranked, vanished, cases[i].doubt);
        err_set(&got, "%s",
                json_string_value(json_object_get(verdict, "state")));
        describe_entries(json_object_get(verdict, "problems"), &got);
        err_append(&got, " |");
        describe_entries(json_object_get(verdict, "notices"), &got);
        CHECK_STR(got.text, cases[i].verdict);
    }
}
