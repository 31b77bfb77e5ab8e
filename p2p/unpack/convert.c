#include "unpack/convert.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/subprocess.h"
#include "base/text.h"
#include "base/units.h"
#include "images/image_format.h"

static enum err find_qemu_img(char out[static PATH_MAX], struct errmsg *em)
{
    if (subprocess_find("qemu-img", out))
        return ERR_OK;
    err_set(em, "the conversion needs qemu-img; install the package "
                "qemu-utils (Debian, Ubuntu), qemu-img (RHEL, Fedora) or "
                "qemu-tools (SUSE)");
    return ERR_UNSUPPORTED;
}

enum err convert_check_installed(struct errmsg *em)
{
    char program[PATH_MAX];

    return find_qemu_img(program, em);
}

/* ---- the input --------------------------------------------------------------*/

static enum err read_image(void *arg, uint64_t at, void *out, size_t len)
{
    const int *fd = arg;

    return pread(*fd, out, len, (off_t)at) == (ssize_t)len ? ERR_OK : ERR_IO;
}

static enum err check_input(const struct convert_config *cfg,
                            struct image_format_info *info, struct errmsg *em)
{
    char limit[UNITS_TEXT_SIZE];
    int fd = cfg->in;
    struct stat st;
    enum err e;

    if (fstat(fd, &st) != 0)
        return err_from_errno(errno);
    e = image_format_read(read_image, &fd, (uint64_t)st.st_size, info, em);
    if (e == ERR_INVALID && info->is_vhd) {
        err_set(em, "%s", "");
        e = image_format_read_vhd(read_image, &fd, (uint64_t)st.st_size,
                                  &info->virtual_size, em);
    }
    if (e != ERR_OK)
        return e;
    if (info->archive != NULL) {
        err_set(em, "the file is an archive (%s) in which no disk was found",
                info->archive);
        return ERR_INVALID;
    }
    if (info->virtual_size > cfg->max_bytes) {
        units_format_size(cfg->max_bytes, limit);
        err_set(em, "the raw image would be larger than the limit of %s",
                limit);
        return ERR_TOO_LARGE;
    }
    return ERR_OK;
}

/* ---- qemu-img -----------------------------------------------------------------*/

static enum err explain_failure(const char *complaint, struct errmsg *em)
{
    /* Under a system call filter, warnings of libnuma come first. */
    const char *line = strstr(complaint, "qemu-img: ");
    char text[sizeof em->text];

    if (strstr(complaint, "No space left") != NULL ||
        strstr(complaint, "quota exceeded") != NULL)
        return ERR_NO_SPACE;
    if (line == NULL)
        line = complaint;
    utf8_copy_text(text, sizeof text, line, strcspn(line, "\n"));
    err_set(em, "the conversion failed: %s",
            *text != '\0' ? text : "qemu-img ended without a message");
    return ERR_INVALID;
}

static enum err run_qemu_img(const struct convert_config *cfg,
                             const char *format, struct errmsg *em)
{
    char program[PATH_MAX];
    /* The files may have no names. */
    const char *const argv[] = {
        program,           "convert",         "-q", "-f", format, "-O", "raw",
        "/proc/self/fd/0", "/proc/self/fd/1", NULL};
    struct subprocess p = {.argv = argv,
                           .fds = {cfg->in, cfg->out},
                           .fds_len = 3,
                           .poll = cfg->poll,
                           .arg = cfg->arg};
    enum err e = find_qemu_img(program, em);

    if (e == ERR_OK)
        e = subprocess_run(&p);
    return e == ERR_OK && p.status != 0 ? explain_failure(p.errors, em) : e;
}

enum err convert_to_raw(const struct convert_config *cfg, const char **from,
                        struct errmsg *em)
{
    struct image_format_info info = {0};
    enum err e = check_input(cfg, &info, em);

    *from = NULL;
    if (e == ERR_OK && info.is_vhd) {
        *from = "vhd";
        return run_qemu_img(cfg, "vpc", em);
    }
    if (e != ERR_OK || info.format == IMAGE_RAW || info.format == IMAGE_ISO)
        return e;
    *from = image_format_text(info.format);
    return run_qemu_img(cfg, *from, em);
}
