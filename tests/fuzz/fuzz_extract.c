/* links: firn_unpack */
/* A file that may be an archive. The result is bounded, and every refusal has a reason. */
#include <sys/mman.h>

#include "fuzz.h"
#include "unpack/extract.h"

#define RESULT_MAX (1u << 20)

/* libarchive allocates the size that a header claims. Firn stops the read long before that memory is
 * used, but the sanitizer would touch all of it. */
/* NOLINTNEXTLINE(bugprone-reserved-identifier): the sanitizer calls it */
const char *__asan_default_options(void);
const char *__asan_default_options(void)
{
    return "allocator_may_return_null=1:max_allocation_size_mb=256";
}

static enum err keep_running(void *arg)
{
    return ERR_OK;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const struct extract_config cfg = {.opens_archives = true,
                                       .temp_dir = fuzz_dir(),
                                       .max_bytes = RESULT_MAX,
                                       .poll = keep_running};
    int in = memfd_create("input", MFD_CLOEXEC);
    struct extract_result result;
    struct errmsg em = {0};

    REQUIRE(in >= 0 && (len == 0 || write(in, data, len) == (ssize_t)len));
    if (extract_run(&cfg, in, &result, &em) != ERR_OK)
        REQUIRE(result.fd < 0 && em.text[0] != '\0');
    if (result.fd >= 0) {
        REQUIRE(extract_is_needed(&cfg, data, len));
        REQUIRE(lseek(result.fd, 0, SEEK_END) <= RESULT_MAX);
        close(result.fd);
    }
    close(in);
    return 0;
}
