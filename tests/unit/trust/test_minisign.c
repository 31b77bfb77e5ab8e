#include "trust/minisign.h"

#include <string.h>

#include "test.h"

/* Written by minisign 0.11. The signatures are of MESSAGE. */
#define MESSAGE "hello\n"
static const char public_key[] =
    "RWQ6hmORFbiNNv/sUOXWW0RPudI8E41jxKXRYoK0EdjBmPx3+psPjjKW";
static const char secret_key[] =
    "untrusted comment: minisign encrypted secret key\n"
    "RWQAAEIyAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAOo"
    "ZjkRW4jTb6wuAVUOz7t2TafIlbBbBTDeWq3IJtqttw8ops7caHvP/"
    "sUOXWW0RPudI8E41jxKXRYoK0EdjBmPx3+"
    "psPjjKWAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=\n";
static const char prehashed[] =
    "untrusted comment: signature from minisign secret key\n"
    "RUQ6hmORFbiNNjAkU3sWP0icRo8GBBbodCG0T6+P1eANJNsytOE4gLCiLSeyc0j7iWK5VZ/"
    "yw17ZSHCqPq13gbRQ3ZFXmgqtawU=\n"
    "trusted comment: a\tb\n"
    "5s536+Lz9W8L53kwYYQJWn2xwDoUr18o51B1Is4UBK6jwsWaYlezBeH1x+"
    "WJjd0lIg9B3xaMZK+2NaOjWf++Dw==\n";
static const char legacy[] =
    "untrusted comment: signature from minisign secret key\n"
    "RWQ6hmORFbiNNs5ixvbwPqDB9jhLn6cyF8zALidIjshzm+BYEmM45PuH7ouH2jd/"
    "Qp2CmpvEHpfvxnRk2DJpKrr7thndkWgGogU=\n"
    "trusted comment: legacy\n"
    "fUo5cZJW0AoQt1IwFjJx3YAttgKQXhaJWEN6q9kzW5CfKoty2QK1068PHLtRdKq+"
    "DcHHGltm2Lc9caRAyfwqCw==\n";

static enum err verify(const char *message, const char *signature)
{
    struct minisign_public key;

    CHECK_OK(minisign_public_parse(public_key, &key));
    return minisign_verify(&key, slice_of_string(message), signature);
}

TEST(minisign, both_algorithms_verify_only_their_message)
{
    CHECK_OK(verify(MESSAGE, prehashed));
    CHECK_OK(verify(MESSAGE, legacy));
    CHECK_ERR(verify("hello", prehashed), ERR_AUTH);
    CHECK_ERR(verify("hello", legacy), ERR_AUTH);
}

TEST(minisign, everything_after_the_untrusted_comment_is_covered)
{
    size_t begin = strcspn(legacy, "\n");

    for (size_t i = begin; i < strlen(legacy); i++) {
        char changed[sizeof legacy];

        memcpy(changed, legacy, sizeof changed);
        changed[i] ^= 1;
        CHECK(verify(MESSAGE, changed) != ERR_OK);
    }
}

TEST(minisign, a_secret_key_survives_formatting_and_signs)
{
    char text[MINISIGN_SECRET_SIZE], signature[MINISIGN_SIGNATURE_SIZE];
    struct minisign_secret key;

    CHECK_OK(minisign_secret_parse(secret_key, NULL, &key));
    minisign_secret_format(&key, text);
    CHECK_OK(minisign_secret_parse(text, NULL, &key));
    minisign_sign(&key, slice_of_string(MESSAGE), signature);
    CHECK_OK(verify(MESSAGE, signature));

    text[strlen(text) - 20] ^= 1;
    CHECK_ERR(minisign_secret_parse(text, NULL, &key), ERR_PARSE);
    CHECK_ERR(minisign_secret_parse(public_key, NULL, &key), ERR_PARSE);
}

TEST(minisign, base64_has_only_ascii_characters)
{
    char changed[sizeof prehashed];
    uint64_t id;

    memcpy(changed, prehashed, sizeof changed);
    changed[strlen(changed) - 10] = '\xff';
    CHECK_ERR(minisign_signature_id(changed, &id), ERR_PARSE);
}

TEST(minisign, a_signature_has_a_size_limit)
{
    char padded[MINISIGN_SIGNATURE_SIZE + 1] = "";

    memset(padded, '\n', MINISIGN_SIGNATURE_SIZE - 1);
    memcpy(padded, legacy, strlen(legacy));
    CHECK_OK(verify(MESSAGE, padded));
    padded[MINISIGN_SIGNATURE_SIZE - 1] = '\n';
    CHECK_ERR(verify(MESSAGE, padded), ERR_PARSE);
}
