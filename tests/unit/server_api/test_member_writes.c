#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "test.h"

/* Set `.forwarded` in server/api/routes.inc.h for each new write that a member can forward. */
TEST(member_writes, exactly_the_forwardable_writes_have_a_decision)
{
    const struct caller member = {.kind = CALLER_MEMBER,
                                  .scopes = SCOPE_ALL | SCOPE_DERIVED,
                                  .peer = {.cluster = ACL_CLUSTER_LIST,
                                           .rule = ACCESS_MEMBERS,
                                           .standing = ACL_MEMBER}};

    for (size_t i = 0; i < routes.len; i++) {
        const struct route *r = &routes.at[i];
        bool needs_decision =
            route_is_write(r) &&
            caller_decide_route(&member, r).verdict == ACL_ALLOWED;
        bool has_decision = r->forwarded != WRITE_UNDECIDED;

        CHECK_STR(has_decision ? r->id : "none",
                  needs_decision ? r->id : "none");
    }
}
