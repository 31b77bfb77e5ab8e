#include "server/node/acl.h"

#include "test.h"

#define LEN(array) (sizeof(array) / sizeof *(array))

/* A row of a table is a string with one letter for each request, in this order. */
static const struct {
    enum acl_action action;
    struct acl_object object;
} requests[] = {
    {ACL_READ, {.kind = ACL_BLOB}},
    {ACL_READ, {.kind = ACL_BLOB, .has_ticket = true}},
    {ACL_WRITE, {.kind = ACL_BLOB}},
    {ACL_SHARE, {.kind = ACL_BLOB}},

    {ACL_READ, {.kind = ACL_DOCUMENT}},
    {ACL_READ, {.kind = ACL_DOCUMENT, .has_ticket = true}},
    {ACL_WRITE, {.kind = ACL_DOCUMENT}},
    {ACL_GET_KEY, {.kind = ACL_DOCUMENT}},

    {ACL_READ, {.kind = ACL_SYSTEM_DOCUMENT, .has_ticket = true}},
    {ACL_WRITE, {.kind = ACL_SYSTEM_DOCUMENT, .has_ticket = true}},
    {ACL_READ, {.kind = ACL_IMAGE}},
    {ACL_WRITE, {.kind = ACL_IMAGE}},

    {ACL_READ, {.kind = ACL_CLUSTER}},
    {ACL_JOIN, {.kind = ACL_CLUSTER}},
    {ACL_CALL, {.kind = ACL_ROUTE, .scope = SCOPE_NODE_WRITE}},
    {ACL_CALL,
     {.kind = ACL_ROUTE, .scope = SCOPE_NODE_WRITE, .is_local_only = true}},
};

/* "+": allowed. Denied: "x" removed, "n" non-member, "r" rule, "s" scope, "f" forwarded,
 * "c" consumer. */
static void check_row(const struct acl_who *who, const char *expected)
{
    static const char letters[] = {
        [ACL_ALLOWED] = '+',           [ACL_DENIED_REMOVED] = 'x',
        [ACL_DENIED_NON_MEMBER] = 'n', [ACL_DENIED_RULE] = 'r',
        [ACL_DENIED_SCOPE] = 's',      [ACL_DENIED_FORWARDED] = 'f',
        [ACL_DENIED_CONSUMER] = 'c'};
    char row[2 * LEN(requests)] = "";
    size_t len = 0;

    for (size_t i = 0; i < LEN(requests); i++) {
        if (i > 0 && i % 4 == 0)
            row[len++] = ' ';
        row[len++] =
            letters[acl_check(who, requests[i].action, &requests[i].object)];
    }
    CHECK_STR(row, expected);
}

/* clang-format off */
static const struct {
    struct acl_peer peer;
    const char *expected;
} peers[] = {
    /*                                                             blob doc  sys  cluster */
    {{ACL_CLUSTER_NONE,   ACCESS_ANYONE,  ACL_NON_MEMBER, false}, "++++ ++++ +n+n n+nn"},
    {{ACL_CLUSTER_NONE,   ACCESS_MEMBERS, ACL_NON_MEMBER, false}, "r+rr r+rr +nrn n+nn"},
    {{ACL_CLUSTER_NONE,   ACCESS_LIST,    ACL_NON_MEMBER, false}, "r+rr r+rr +nrn n+nn"},
    {{ACL_CLUSTER_NONE,   ACCESS_LIST,    ACL_NON_MEMBER, true},  "++++ ++++ +n+n n+nn"},
    {{ACL_CLUSTER_SECRET, ACCESS_ANYONE,  ACL_MEMBER,     false}, "++++ ++++ ++++ ++++"},
    {{ACL_CLUSTER_SECRET, ACCESS_ANYONE,  ACL_NON_MEMBER, false}, "++++ ++++ +n+n n+nn"},
    {{ACL_CLUSTER_SECRET, ACCESS_MEMBERS, ACL_MEMBER,     false}, "++++ ++++ ++++ ++++"},
    {{ACL_CLUSTER_SECRET, ACCESS_MEMBERS, ACL_NON_MEMBER, false}, "r+rr r+rr +nrn n+nn"},
    {{ACL_CLUSTER_SECRET, ACCESS_LIST,    ACL_MEMBER,     false}, "r+rr r+rr ++rr ++++"},
    {{ACL_CLUSTER_SECRET, ACCESS_LIST,    ACL_NON_MEMBER, true},  "++++ ++++ +n+n n+nn"},
    {{ACL_CLUSTER_LIST,   ACCESS_MEMBERS, ACL_MEMBER,     false}, "++++ ++++ ++++ ++++"},
    {{ACL_CLUSTER_LIST,   ACCESS_MEMBERS, ACL_NON_MEMBER, false}, "r+rr r+rr +nrn n+nn"},
    {{ACL_CLUSTER_LIST,   ACCESS_MEMBERS, ACL_REMOVED,    false}, "xxxx xxxx xxxx xxxx"},
    {{ACL_CLUSTER_LIST,   ACCESS_ANYONE,  ACL_MEMBER,     false}, "++++ ++++ ++++ ++++"},
    {{ACL_CLUSTER_LIST,   ACCESS_ANYONE,  ACL_NON_MEMBER, false}, "++++ ++++ +n+n n+nn"},
    {{ACL_CLUSTER_LIST,   ACCESS_ANYONE,  ACL_REMOVED,    false}, "xxxx xxxx xxxx xxxx"},
    {{ACL_CLUSTER_LIST,   ACCESS_LIST,    ACL_MEMBER,     false}, "r+rr r+rr ++rr ++++"},
    {{ACL_CLUSTER_LIST,   ACCESS_LIST,    ACL_MEMBER,     true},  "++++ ++++ ++++ ++++"},
    {{ACL_CLUSTER_LIST,   ACCESS_LIST,    ACL_NON_MEMBER, true},  "++++ ++++ +n+n n+nn"},
    {{ACL_CLUSTER_LIST,   ACCESS_LIST,    ACL_REMOVED,    true},  "xxxx xxxx xxxx xxxx"},
};

static const struct {
    const char *scope;
    const char *direct, *forwarded;
} callers[] = {
    {"admin",        "++++ ++++ ++++ ++++", "++++ +++f +f++ +f+f"},
    {"operator",     "++++ ++++ +s++ +s++", "++++ +++f +f++ +f+f"},
    {"viewer",       "++ss ++ss +s+s +sss", "++ss ++sf +f+s +fsf"},
    {"metrics:read", "ssss ssss ssss ssss", "ssss sssf sfss sfsf"},
    {"node:read",    "ssss ssss ssss +sss", "ssss sssf sfss +fsf"},
    {"node:write",   "ssss ssss ssss ss++", "ssss sssf sfss sf+f"},
    {"blobs:read",   "++ss ssss ssss ssss", "++ss sssf sfss sfsf"},
    {"blobs:write",  "ss++ ssss ssss ssss", "ss++ sssf sfss sfsf"},
    {"docs:read",    "ssss ++ss +sss ssss", "ssss ++sf +fss sfsf"},
    {"docs:write",   "ssss ss++ ssss ssss", "ssss ss+f sfss sfsf"},
    {"images:read",  "ssss ssss ss+s ssss", "ssss sssf sf+s sfsf"},
    {"images:write", "ssss ssss sss+ ssss", "ssss sssf sfs+ sfsf"},
};
/* clang-format on */

TEST(acl, peers_in_every_mode)
{
    for (size_t i = 0; i < LEN(peers); i++)
        check_row(&(struct acl_who){.peer = &peers[i].peer}, peers[i].expected);
}

TEST(acl, callers_with_every_role_and_scope)
{
    const struct acl_peer member = {ACL_CLUSTER_LIST, ACCESS_MEMBERS,
                                    ACL_MEMBER, false};

    for (size_t i = 0; i < LEN(callers); i++) {
        struct acl_who who = {.is_caller = true,
                              .scopes = scope_parse(callers[i].scope)};

        check_row(&who, callers[i].direct);
        who.peer = &member;
        check_row(&who, callers[i].forwarded);
    }
}

TEST(acl, bans_and_the_keys_of_authors_need_a_direct_caller)
{
    const struct acl_peer member = {ACL_CLUSTER_LIST, ACCESS_MEMBERS,
                                    ACL_MEMBER, false};
    const struct acl_object ban = {.kind = ACL_BAN},
                            author = {.kind = ACL_AUTHOR};
    struct acl_who who = {.is_caller = true, .scopes = SCOPE_NODE_WRITE};

    CHECK(acl_check(&who, ACL_WRITE, &ban) == ACL_ALLOWED);
    who.scopes = scope_parse("viewer");
    CHECK(acl_check(&who, ACL_WRITE, &ban) == ACL_DENIED_SCOPE);
    who.scopes = scope_parse("operator");
    CHECK(acl_check(&who, ACL_GET_KEY, &author) == ACL_DENIED_SCOPE);
    who.scopes = SCOPE_ALL;
    CHECK(acl_check(&who, ACL_GET_KEY, &author) == ACL_ALLOWED);
    who.peer = &member;
    CHECK(acl_check(&who, ACL_WRITE, &ban) == ACL_DENIED_FORWARDED);
    CHECK(acl_check(&who, ACL_GET_KEY, &author) == ACL_DENIED_FORWARDED);
}

TEST(acl, imports_need_their_scope_or_a_listed_host)
{
    /* Direct to any host, direct to a listed host, and both forwarded. */
    static const struct {
        const char *scope;
        bool is_allowed[4];
    } rows[] = {
        {"admin", {true, true, false, true}},
        {"import", {true, true, false, true}},
        {"operator", {false, true, false, true}},
        {"viewer", {false, false, false, false}},
        {"images:write", {false, false, false, false}},
    };
    const struct acl_peer member = {ACL_CLUSTER_LIST, ACCESS_MEMBERS,
                                    ACL_MEMBER, false};
    const struct acl_peer outsider = {ACL_CLUSTER_LIST, ACCESS_ANYONE,
                                      ACL_NON_MEMBER, false};

    for (size_t i = 0; i < LEN(rows); i++) {
        for (size_t k = 0; k < 4; k++) {
            const struct acl_object url = {.kind = ACL_URL,
                                           .is_listed_host = k % 2 == 1};
            struct acl_who who = {k >= 2 ? &member : NULL, true,
                                  scope_parse(rows[i].scope)};

            CHECK((acl_check(&who, ACL_READ, &url) == ACL_ALLOWED) ==
                  rows[i].is_allowed[k]);
            who.peer = &outsider;
            CHECK(acl_check(&who, ACL_READ, &url) == ACL_DENIED_NON_MEMBER);
        }
    }
}

TEST(acl, only_admitted_members_call_services)
{
    static const struct {
        struct acl_peer peer;
        enum acl_verdict verdict;
    } rows[] = {
        {{ACL_CLUSTER_LIST, ACCESS_MEMBERS, ACL_MEMBER, false}, ACL_ALLOWED},
        {{ACL_CLUSTER_SECRET, ACCESS_LIST, ACL_MEMBER, true}, ACL_ALLOWED},
        {{ACL_CLUSTER_LIST, ACCESS_LIST, ACL_MEMBER, false}, ACL_DENIED_RULE},
        {{ACL_CLUSTER_LIST, ACCESS_LIST, ACL_REMOVED, true},
         ACL_DENIED_REMOVED},
        {{ACL_CLUSTER_LIST, ACCESS_LIST, ACL_NON_MEMBER, true},
         ACL_DENIED_NON_MEMBER},
        {{ACL_CLUSTER_SECRET, ACCESS_ANYONE, ACL_NON_MEMBER, false},
         ACL_DENIED_NON_MEMBER},
        {{ACL_CLUSTER_NONE, ACCESS_ANYONE, ACL_NON_MEMBER, false},
         ACL_DENIED_NON_MEMBER},
    };
    const struct acl_object service = {.kind = ACL_SERVICE};

    for (size_t i = 0; i < LEN(rows); i++)
        CHECK(acl_check(&(struct acl_who){.peer = &rows[i].peer}, ACL_CALL,
                        &service) == rows[i].verdict);
}

TEST(acl, only_admin_implies_the_scopes_that_act_on_other_machines)
{
    static const enum scope needed[] = {
        SCOPE_CONFIGS_READ, SCOPE_CONFIGS_FOLLOW, SCOPE_CONFIGS_PUBLISH,
        SCOPE_SERVICES_CALL};
    static const struct {
        const char *scope;
        bool is_allowed[LEN(needed)];
    } rows[] = {
        {"admin", {true, true, true, true}},
        {"operator", {true, true, false, false}},
        {"viewer", {true, false, false, false}},
        {"node:read", {false, false, false, false}},
        {"configs:follow", {true, true, false, false}},
        {"configs:publish", {true, false, true, false}},
        {"services:call", {false, false, false, true}},
    };
    const struct acl_peer member = {ACL_CLUSTER_LIST, ACCESS_MEMBERS,
                                    ACL_MEMBER, false};

    for (size_t i = 0; i < LEN(rows); i++) {
        for (size_t k = 0; k < LEN(needed); k++) {
            const struct acl_object route = {.kind = ACL_ROUTE,
                                             .scope = needed[k]};
            struct acl_who who = {NULL, true, scope_parse(rows[i].scope)};

            CHECK((acl_check(&who, ACL_READ, &route) == ACL_ALLOWED) ==
                  rows[i].is_allowed[k]);
            who.peer = &member;
            CHECK((acl_check(&who, ACL_READ, &route) == ACL_DENIED_FORWARDED) ==
                  (needed[k] != SCOPE_CONFIGS_READ));
        }
    }
}

TEST(acl, a_forwarded_caller_never_exceeds_its_peer)
{
    for (size_t i = 0; i < LEN(peers); i++) {
        const struct acl_who alone = {.peer = &peers[i].peer};
        const struct acl_who caller = {&peers[i].peer, true, SCOPE_ALL};

        for (size_t k = 0; k < LEN(requests); k++)
            CHECK(acl_check(&alone, requests[k].action, &requests[k].object) ==
                      ACL_ALLOWED ||
                  acl_check(&caller, requests[k].action, &requests[k].object) !=
                      ACL_ALLOWED);
    }
}

TEST(acl, inputs_that_only_peer_protocols_supply_affect_the_verdict)
{
    /* clang-format off */
    static const struct {
        enum acl_cluster cluster;
        enum acl_standing standing;
        enum acl_action action;
        struct acl_object object;
        enum acl_verdict expected;
    } rows[] = {
        {ACL_CLUSTER_LIST,   ACL_REMOVED,    ACL_JOIN, {.kind = ACL_CLUSTER, .is_newer_than_removal = true}, ACL_ALLOWED},
        {ACL_CLUSTER_LIST,   ACL_REMOVED,    ACL_LINK, {.kind = ACL_CLUSTER}, ACL_DENIED_REMOVED},
        {ACL_CLUSTER_LIST,   ACL_NON_MEMBER, ACL_LINK, {.kind = ACL_CLUSTER}, ACL_DENIED_NON_MEMBER},
        {ACL_CLUSTER_LIST,   ACL_MEMBER,     ACL_LINK, {.kind = ACL_CLUSTER}, ACL_ALLOWED},
        {ACL_CLUSTER_SECRET, ACL_NON_MEMBER, ACL_LINK, {.kind = ACL_CLUSTER}, ACL_ALLOWED},
        {ACL_CLUSTER_SECRET, ACL_NON_MEMBER, ACL_READ, {.kind = ACL_BLOB, .is_value = true}, ACL_DENIED_NON_MEMBER},
        {ACL_CLUSTER_SECRET, ACL_NON_MEMBER, ACL_READ, {.kind = ACL_BLOB, .is_value = true, .has_ticket = true}, ACL_ALLOWED},
        {ACL_CLUSTER_SECRET, ACL_MEMBER,     ACL_READ, {.kind = ACL_BLOB, .is_value = true}, ACL_ALLOWED},
        {ACL_CLUSTER_NONE,   ACL_NON_MEMBER, ACL_READ, {.kind = ACL_BLOB, .is_value = true}, ACL_ALLOWED},
    };
    /* clang-format on */

    for (size_t i = 0; i < LEN(rows); i++) {
        const struct acl_peer peer = {.cluster = rows[i].cluster,
                                      .rule = ACCESS_ANYONE,
                                      .standing = rows[i].standing};

        CHECK(acl_check(&(struct acl_who){.peer = &peer}, rows[i].action,
                        &rows[i].object) == rows[i].expected);
    }
}

TEST(acl, a_consumer_reads_but_forwards_no_call)
{
    const struct acl_peer peer = {ACL_CLUSTER_LIST, ACCESS_MEMBERS,
                                  ACL_CONSUMER, false};

    check_row(&(struct acl_who){.peer = &peer}, "++cc +++c +++c ++cc");
    check_row(&(struct acl_who){&peer, true, ~0u}, "cccc cccc cccc cccc");
}
