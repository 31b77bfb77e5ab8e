/* links: firn_crypto */
/* The bytes of an invitation. They are encoded here, so that mutations reach the fields. */
#include <assert.h>
#include <string.h>

#include "base/base64.h"
#include "crypto/invitation.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[2 * JOIN_CODE_SIZE] = "join";
    struct join_code code, back;
    enum err e;

    if (size > JOIN_CODE_SIZE)
        return 0;
    base32_encode(BASE32_RFC4648, data, size, text + strlen(text));
    if (join_code_parse(text, &code, NULL) != ERR_OK)
        return 0;
    assert(memchr(code.relay, '\0', sizeof code.relay) != NULL);
    assert(strpbrk(code.relay, " \n\x1b") == NULL);
    if (!join_code_format(&code, text))
        return 0;
    e = join_code_parse(text, &back, NULL);
    assert(e == ERR_OK && strcmp(back.relay, code.relay) == 0);
    assert(node_id_equal(&back.inviter, &code.inviter));
    return 0;
}
