/* links: firn_fleet_access */
/* The messages of /firn/access/1. A merged set survives its file, its public view has only tokens for
 * metrics, and merging the message again undoes no revocation.
 *
 * Input: a response, which is a report and a set of the cluster with the id 0. */
#include "fuzz.h"
#include "server/auth/credentials.h"
#include "server/fleet/access/access_report.h"

static void check_public_view(const struct credentials *s)
{
    struct credentials copy = {0};
    struct cursor c;
    struct buf bytes;

    buf_init(&bytes, CREDENTIALS_ENCODED_MAX);
    REQUIRE_OK(credentials_write(s, VIEW_PUBLIC, &bytes));
    cursor_init(&c, bytes.ptr, bytes.len);
    REQUIRE_OK(credentials_merge(&copy, VIEW_ALL, &c));
    REQUIRE(credentials_digest(&copy, VIEW_ALL) ==
            credentials_digest(s, VIEW_PUBLIC));
    for (size_t i = 0; i < copy.len; i++) {
        const struct credential *v = copy.at[i].value;

        REQUIRE(v == NULL || (v->kind == CREDENTIAL_TOKEN &&
                              v->token.token.scopes == SCOPE_METRICS_READ &&
                              !rules_any(&v->token.token.rules)));
    }
    credentials_clear(&copy);
    buf_clear(&bytes);
}

static void revoke_all(struct credentials *s)
{
    for (size_t i = 0; i < s->len; i++) {
        struct credential v;

        if (s->at[i].value == NULL)
            continue;
        v = *s->at[i].value;
        REQUIRE(credentials_revoke(s, v.kind, credential_name(&v)));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct credentials s = {0}, saved = {0};
    struct access_report report;
    struct cursor c, again;

    cursor_init(&c, data, len);
    if (!access_report_parse(&c, &report))
        return 0;
    again = c;
    if (credentials_merge(&s, VIEW_ALL, &c) == ERR_OK) {
        REQUIRE_OK(credentials_save(&s, fuzz_dir()));
        REQUIRE_OK(credentials_load(&saved, fuzz_dir(), NULL));
        REQUIRE(credentials_digest(&saved, VIEW_ALL) ==
                credentials_digest(&s, VIEW_ALL));
        revoke_all(&saved);
        REQUIRE_OK(credentials_merge(&saved, VIEW_ALL, &again));
        REQUIRE(saved.valid == 0 && saved.requires_login == s.requires_login);
    }
    check_public_view(&s);
    credentials_clear(&s);
    credentials_clear(&saved);
    return 0;
}
