/* links: firn_cli */
/* The file of --keyring, with or without armor. The result is base64 of a public key packet, and
 * has at most the bytes of the file. */
#include <sys/mman.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/io.h"
#include "cli/util/keyring.h"
#include "formats/openpgp.h"
#include "fuzz.h"

static void check_keys(const json_t *keys, size_t file_len)
{
    size_t len = json_string_length(keys);
    uint8_t *bytes = malloc(len + 1);

    REQUIRE(bytes != NULL);
    REQUIRE_OK(base64_parse(json_string_value(keys), len, bytes, &len));
    REQUIRE(len > 0 && len <= file_len);
    REQUIRE((bytes[0] & 0xfc) == 0x98 || bytes[0] == 0xc6);
    free(bytes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    int fd = memfd_create("keyring", MFD_CLOEXEC);
    struct errmsg em = {0};
    json_t *keys = NULL;
    struct buf attached;
    char path[32];

    buf_init(&attached, 1 << 20);
    if (openpgp_attach_revocations((struct slice){data, len}, &attached) ==
        ERR_OK)
        REQUIRE(attached.len >= len);
    buf_clear(&attached);
    REQUIRE_OK(io_write(fd, data, len));
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (keyring_read(path, &keys, &em) == ERR_OK)
        check_keys(keys, len);
    else
        REQUIRE(*em.text != '\0');
    json_decref(keys);
    close(fd);
    return 0;
}
