#include "server/api/auth/member_writes.h"

#include "server/api/auth/login.h"
#include "server/api/routes.h"
#include "test.h"

/* Add a row to server/api/auth/member_writes.c for each new write that a member can forward. */
TEST(member_writes, exactly_the_forwardable_writes_have_a_decision)
{
    const struct caller member = {.kind = CALLER_MEMBER,
                                  .scopes = SCOPE_ALL | SCOPE_DERIVED,
                                  .peer = {.cluster = ACL_CLUSTER_LIST,
                                           .rule = ACCESS_MEMBERS,
                                           .standing = ACL_MEMBER}};

    for (size_t i = 0; i < routes.len; i++) {
        const struct route *r = &routes.at[i];
        bool needs_row = route_is_write(r) &&
                         caller_decide_route(&member, r).verdict == ACL_ALLOWED;
        bool has_row = member_write_of(r) != MEMBER_WRITE_UNLISTED;

        CHECK_STR(has_row ? r->id : "no row", needs_row ? r->id : "no row");
    }
}
