/* links: firn_peers */
/* Records of members, as another member sends them, and codes and founder secrets as people
 * paste them. */
#include <stdlib.h>
#include <string.h>

#include "peers/membership/join.h"
#include "peers/membership/members.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_code(const uint8_t *data, size_t size)
{
    char *text = malloc(size + 1);
    struct join_code code;
    struct founder_secret founder;
    struct errmsg em = {0};

    if (text == NULL)
        return;
    memcpy(text, data, size);
    text[size] = '\0';
    (void)!join_code_parse(text, &code, &em);
    (void)!founder_secret_parse(text, &founder, &em);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const uint8_t seed[KEY_SEED_LEN] = {1};
    struct members *m;
    struct key founder;
    size_t added;

    key_from_seed(seed, &founder);
    if (members_new(&(struct hash){{1}}, &founder.id, &m) != ERR_OK)
        return 0;
    (void)!members_read(m, data, size, &added);
    (void)members_would_have(m, &founder.id, data, size);
    members_free(m);
    read_code(data, size);
    return 0;
}
