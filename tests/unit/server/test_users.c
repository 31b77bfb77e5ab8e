#include "server/auth/users.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

#define HOUR UINT64_C(3600000)

static struct users *open_users(void)
{
    struct errmsg em = {0};
    struct users *u = NULL;

    CHECK_OK(users_open(test_dir(), &u, &em));
    return u;
}

static const struct rules no_rules;

TEST(users, a_user_survives_a_restart)
{
    struct users *u = open_users();
    char hash[PASSWORD_HASH_SIZE], found[PASSWORD_HASH_SIZE];
    struct user user;

    CHECK(!users_any(u) && !users_exist(test_dir()));
    CHECK_OK(password_hash("correct horse", hash));
    CHECK_ERR(users_set(u, "a b", "admin", &no_rules, hash), ERR_INVALID);
    CHECK_ERR(users_set(u, "anna", "king", &no_rules, hash), ERR_INVALID);
    CHECK_OK(users_set(u, "anna", "viewer", &no_rules, hash));
    users_free(u);

    u = open_users();
    CHECK(users_any(u) && users_find(u, "anna", &user, found));
    CHECK_STR(user.role, "viewer");
    CHECK_OK(password_check("correct horse", found));
    CHECK_ERR(password_check("correct horses", found), ERR_AUTH);
    /* An unknown name also yields a hash to compare. */
    CHECK(!users_find(u, "bert", &user, found));
    CHECK_ERR(password_check("", found), ERR_AUTH);
    CHECK_OK(users_remove(u, "anna"));
    CHECK_ERR(users_remove(u, "anna"), ERR_NOT_FOUND);
    CHECK(!users_any(u));
    users_free(u);
}

TEST(users, a_damaged_file_is_refused)
{
    struct errmsg em = {0};
    struct users *u;
    char path[600];
    FILE *f;

    snprintf(path, sizeof path, "%s/users", test_dir());
    f = fopen(path, "w");
    fputs("firn-users 1\nanna viewer\n", f);
    fclose(f);
    CHECK_ERR(users_open(test_dir(), &u, &em), ERR_CORRUPT);
    CHECK(strstr(em.text, path) != NULL);
}

TEST(users, a_new_password_ends_the_sessions)
{
    struct users *u = open_users();
    char one[SESSION_ID_SIZE], two[SESSION_ID_SIZE];
    struct user user;

    CHECK_OK(users_set(u, "anna", "viewer", &no_rules, "x"));
    CHECK_OK(users_set(u, "bert", "admin", &no_rules, "y"));
    CHECK_ERR(session_new(u, "anna", "old", one), ERR_AUTH);
    CHECK_OK(session_new(u, "anna", "x", one));
    CHECK_OK(session_new(u, "bert", "y", two));
    CHECK(session_find(u, one, HOUR, true, &user));
    CHECK_STR(user.name, "anna");
    CHECK_OK(users_set(u, "anna", "viewer", &no_rules, "z"));
    CHECK(!session_find(u, one, HOUR, true, &user));
    CHECK(session_find(u, two, HOUR, true, &user));
    session_end(u, two);
    CHECK(!session_find(u, two, HOUR, true, &user));
    CHECK(!session_find(u, "", HOUR, true, &user));
    users_free(u);
}

TEST(users, the_setup_code_is_valid_until_a_password_is_set)
{
    struct users *u = open_users();
    char code[USERS_CODE_SIZE];

    CHECK(!users_code_matches(u, ""));
    users_make_code(u, code);
    CHECK_EQ_U64(strlen(code), USERS_CODE_SIZE - 1);
    CHECK(users_code_matches(u, code));
    CHECK(!users_code_matches(u, ""));
    CHECK_OK(users_set(u, "admin", "admin", &no_rules, "x"));
    CHECK(!users_code_matches(u, code) && !users_has_code(u));
    users_free(u);
}

TEST(users, a_login_link_works_once_and_expires)
{
    struct users *u = open_users();
    char early[LINK_CODE_SIZE], late[LINK_CODE_SIZE], id[SESSION_ID_SIZE];
    struct user user;

    CHECK(!login_link_redeem(u, "", 0, id));
    login_link_new(u, 0, early);
    login_link_new(u, 1, late);
    CHECK(!login_link_redeem(u, early, LINK_VALID_MS, id));
    CHECK(login_link_redeem(u, late, LINK_VALID_MS, id));
    CHECK(session_find(u, id, HOUR, true, &user));
    CHECK_STR(user.name, USERS_OWNER);
    CHECK(!login_link_redeem(u, late, LINK_VALID_MS, id));
    CHECK_ERR(users_set(u, USERS_OWNER, "viewer", &no_rules, "x"), ERR_INVALID);
    users_free(u);
}
