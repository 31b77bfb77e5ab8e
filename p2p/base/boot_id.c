#include "base/boot_id.h"

#include <fcntl.h>
#include <unistd.h>

void boot_id_read(char out[static BOOT_ID_SIZE])
{
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, out, BOOT_ID_SIZE - 1) : -1;

    if (fd >= 0)
        close(fd);
    out[len > 0 ? len : 0] = '\0';
}
