#include "unpack/convert.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "base/units.h"
#include "images/image_format.h"

#define POLL_MS 100
/* Bytes of heap and stacks. The stacks of qemu's 64 I/O threads alone count 512 MiB. */
#define CHILD_DATA_MAX ((rlim_t)2 << 30)
#define COMPLAINT_SIZE 1024

static enum err find_qemu_img(char out[static PATH_MAX], struct errmsg *em)
{
    const char *dirs = getenv("PATH");

    for (dirs = dirs != NULL ? dirs : "/usr/bin"; *dirs != '\0';) {
        size_t len = strcspn(dirs, ":");

        snprintf(out, PATH_MAX, "%.*s/qemu-img", (int)len, dirs);
        if (len > 0 && access(out, X_OK) == 0)
            return ERR_OK;
        dirs += len + (dirs[len] == ':');
    }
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

/* Runs between fork() and exec, so every call is async-signal-safe. `fds` become the
 * descriptors 0 to 2. */
static _Noreturn void exec_child(const char *const argv[], int fds[static 3],
                                 pid_t parent)
{
    static char *const no_environment[] = {NULL};
    sigset_t none;

    /* posix_spawn() cannot request this signal. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(127);
    for (int i = 0; i < 3; i++)
        fds[i] = fcntl(fds[i], F_DUPFD, 3);
    for (int i = 0; i < 3; i++) {
        if (dup2(fds[i], i) < 0)
            _exit(127);
    }
    closefrom(3);
    setrlimit(RLIMIT_DATA, &(struct rlimit){CHILD_DATA_MAX, CHILD_DATA_MAX});
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    execve(argv[0], (char *const *)argv, no_environment);
    _exit(127);
}

/* Keep the beginning of the child's standard error until the child closes it. */
static enum err watch_child(const struct convert_config *cfg, int errors,
                            char complaint[static COMPLAINT_SIZE])
{
    size_t len = 0;
    enum err e;

    while ((e = cfg->poll(cfg->arg)) == ERR_OK) {
        char bytes[COMPLAINT_SIZE];
        ssize_t n;

        if (poll(&(struct pollfd){errors, POLLIN, 0}, 1, POLL_MS) <= 0)
            continue;
        n = read(errors, bytes, sizeof bytes);
        if (n == 0)
            break;
        for (ssize_t i = 0; i < n && len < COMPLAINT_SIZE - 1; i++)
            complaint[len++] = bytes[i];
    }
    return e;
}

static enum err explain_failure(const char *complaint, struct errmsg *em)
{
    /* Under a system call filter, warnings of libnuma come first. */
    const char *line = strstr(complaint, "qemu-img: ");
    char text[COMPLAINT_SIZE];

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
    char program[PATH_MAX], complaint[COMPLAINT_SIZE] = "";
    /* The files may have no names. */
    const char *const argv[] = {
        program,           "convert",         "-q", "-f", format, "-O", "raw",
        "/proc/self/fd/0", "/proc/self/fd/1", NULL};
    enum err e = find_qemu_img(program, em);
    pid_t parent = getpid(), child;
    int errors[2], status = -1;

    if (e != ERR_OK)
        return e;
    if (pipe2(errors, O_CLOEXEC) != 0)
        return err_from_errno(errno);
    child = fork();
    if (child == 0)
        exec_child(argv, (int[]){cfg->in, cfg->out, errors[1]}, parent);
    close(errors[1]);
    e = child > 0 ? watch_child(cfg, errors[0], complaint) : ERR_LIMIT;
    if (child > 0 && e != ERR_OK)
        kill(child, SIGKILL);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        continue;
    close(errors[0]);
    return e == ERR_OK && status != 0 ? explain_failure(complaint, em) : e;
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
