/* firn mount: the images of a node as files.
 *
 *   1. check the options, the directory and the login
 *   2. mount, and notify systemd
 *   3. serve the kernel's requests until a signal arrives or the directory is unmounted
 *   4. after a signal, detach the mount; if it is still in use, serve it in the background
 *   5. fail the requests that still wait, and remove the marks of open files */
#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "cli/client/fleet_view.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/mount/fs.h"
#include "cli/cmd/mount/mount_point.h"
#include "cli/cmd/mount/proxmox.h"

#define READ_TIMEOUT_S 600
#define PROBE_MS 10000
#define BATCH_MAX                                                              \
    64 /* requests of the kernel between two passes over the connections */

static void fs_init(void *arg, struct fuse_conn_info *conn)
{
    /* Otherwise io_submit() blocks until the read ends, and with it the main loop of qemu. */
    conn->want |= conn->capable & FUSE_CAP_ASYNC_DIO;
    /* Read-ahead shares this limit among all files, so one file that waits could block the rest. */
    conn->max_background = conn->congestion_threshold = UINT16_MAX;
}

static const struct fuse_lowlevel_ops fs_ops = {
    .init = fs_init,
    .lookup = fs_lookup,
    .forget = fs_forget,
    .getattr = fs_getattr,
    .readlink = fs_readlink,
    .opendir = fs_opendir,
    .readdir = fs_readdir,
    .releasedir = fs_releasedir,
    .open = fs_open,
    .read = fs_read,
    .lseek = fs_lseek,
    .release = fs_release,
};

/* ---- before mounting ---- */

/* A number is accepted even if it has no name, as is usual for a jailed hypervisor. */
static enum err find_id(const char *text, bool is_group, id_t *out,
                        struct errmsg *em)
{
    const struct group *group = is_group ? getgrnam(text) : NULL;
    const struct passwd *user = is_group ? NULL : getpwnam(text);
    char *end;
    unsigned long long id = strtoull(text, &end, 10);

    if (group != NULL || user != NULL) {
        id = group != NULL ? group->gr_gid : user->pw_uid;
    } else if (end == text || *end != '\0' || id >= (id_t)-1) {
        err_set(em, "There is no %s \"%s\" on this machine.",
                is_group ? "group" : "user", text);
        return ERR_INVALID;
    }
    *out = (id_t)id;
    return ERR_OK;
}

static enum err read_options(const struct opts *o, struct fs *fs,
                             struct errmsg *em)
{
    const char *owner = opts_value(o, "owner"), *group = opts_value(o, "group");
    struct stat *root = &fs->root.attr;
    unsigned timeout_s = READ_TIMEOUT_S;
    enum err e = opts_seconds(o, "timeout", &timeout_s, em);

    fs->read_timeout_ms = (uint64_t)timeout_s * 1000;
    *root = (struct stat){.st_ino = FUSE_ROOT_ID,
                          .st_mode = S_IFDIR | 0500,
                          .st_nlink = 1,
                          .st_uid = getuid(),
                          .st_gid = getgid(),
                          .st_mtim = {.tv_sec = time(NULL)}};
    root->st_atim = root->st_ctim = root->st_mtim;
    if (group != NULL)
        root->st_mode |= 0050;
    if (opts_has(o, "allow-other"))
        root->st_mode |= 0055;
    if (e == ERR_OK && owner != NULL)
        e = find_id(owner, false, &root->st_uid, em);
    if (e == ERR_OK && group != NULL)
        e = find_id(group, true, &root->st_gid, em);
    return e;
}

static enum err read_layout(const struct opts *o, bool *is_proxmox,
                            struct errmsg *em)
{
    const char *layout = opts_value(o, "layout");

    *is_proxmox = layout != NULL && strcmp(layout, "proxmox") == 0;
    if (layout == NULL || *is_proxmox || strcmp(layout, "default") == 0)
        return ERR_OK;
    err_set(em, "There is no layout \"%s\". Use default or proxmox.", layout);
    return ERR_INVALID;
}

/* A refused login ends the command, but a node that is not running yet does not. */
static enum err probe_node(struct cli *c, struct errmsg *em)
{
    const struct http_request rq = {.method = "GET",
                                    .path = "/api/v1/images?limit=1",
                                    .deadline_ms = clock_mono_ms() + PROBE_MS};
    reply_auto_t reply = {0};
    bool is_down;
    enum err e;

    http_skip_fleet_view(c->http, true);
    e = http_send(c->http, &rq, &reply, em);
    is_down = e == ERR_UNREACHABLE || e == ERR_TIMEOUT || e == ERR_RESET ||
              (e == ERR_OK && reply.status >= 500);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    if (!is_down)
        return e;
    cli_note(c, "The images will appear when the node responds: %s", em->text);
    err_set(em, "%s", "");
    return ERR_OK;
}

/* Returns a descriptor that becomes readable when the mount is to end, or -1. */
static int watch_signals(void)
{
    sigset_t set;

    /* A closed log must not take the disks from running VMs. */
    signal(SIGPIPE, SIG_IGN);
    sigemptyset(&set);
    sigaddset(&set, SIGINT);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGHUP);
    sigprocmask(SIG_BLOCK, &set, NULL);
    return signalfd(-1, &set, SFD_CLOEXEC);
}

/* ---- serving ---- */

/* The protocol of sd_notify(). Linking libsystemd would slow the start of every command. The
 * package's postinst script restarts only a mount that has reported this status. */
static void notify_ready(void)
{
    static const char message[] =
        "READY=1\nSTATUS=Open files survive a restart.";
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un un = {.sun_family = AF_UNIX};
    size_t len = path != NULL ? strlen(path) : 0;
    int fd;

    if (len == 0 || len >= sizeof un.sun_path)
        return;
    memcpy(un.sun_path, path, len);
    if (*path == '@')
        un.sun_path[0] = '\0';
    fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return;
    (void)sendto(fd, message, strlen(message), 0, (struct sockaddr *)&un,
                 (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len));
    close(fd);
}

/* Returns an error number. If the directory was unmounted, the session has exited afterwards. */
static int receive_requests(struct fuse_session *session, struct fuse_buf *buf)
{
    for (unsigned i = 0; i < BATCH_MAX && !fuse_session_exited(session); i++) {
        int len = fuse_session_receive_buf(session, buf);

        if (len <= 0)
            return len == -EAGAIN || len == -EINTR ? 0 : -len;
        fuse_session_process_buf(session, buf);
    }
    return 0;
}

/* Serve until `signals` is readable or the session has exited. Returns an error number. */
static int serve_requests(struct fs *fs, struct fuse_session *session,
                          int signals, struct fuse_buf *buf)
{
    const int fds[2] = {signals, fuse_session_fd(session)};
    int errnum = 0;

    while (errnum == 0 && !fuse_session_exited(session) && !interrupt_seen() &&
           !requests_run(fs->requests, fds))
        errnum = receive_requests(session, buf);
    return errnum;
}

/* The command ends, because a service manager starts the next mount only after that. A child
 * process returns from this function, and the next SIGTERM kills it. If no process can be created,
 * the command itself returns. */
static void continue_in_background(struct cli *c, struct fs *fs)
{
    sigset_t set;
    pid_t pid;

    requests_suspend(fs->requests);
    pid = fork();
    if (pid > 0) {
        cli_note(c,
                 "The directory is unmounted. Process %d serves the files "
                 "that are still in use, and then ends.",
                 (int)pid);
        /* The connections and the marks now belong to the child. */
        _exit(EXIT_SUCCESS);
    }
    /* Ctrl-C and the end of the terminal must not reach the child. */
    (void)setsid();
    signal(SIGTERM, SIG_DFL);
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    if (pid == 0)
        sigprocmask(SIG_UNBLOCK, &set, NULL);
}

static enum err serve(struct cli *c, struct fs *fs, struct mount_point *point,
                      int signals, struct errmsg *em)
{
    struct fuse_session *session = point->session;
    struct fuse_buf buf = {0};
    int errnum = serve_requests(fs, session, signals, &buf);

    if (errnum == 0 && mount_point_detach(point) && !interrupt_seen()) {
        continue_in_background(c, fs);
        errnum = serve_requests(fs, session, -1, &buf);
    }
    free(buf.mem);
    requests_abort(fs->requests);
    proxmox_stop(fs);
    mount_point_close(point);
    fs_close_files(fs);
    while (requests_has_pending(fs->requests))
        (void)requests_run(fs->requests, (const int[]){-1, -1});
    if (errnum == 0)
        return ERR_OK;
    err_set(em, "The connection to the kernel has failed: %s.",
            strerror(errnum));
    return ERR_IO;
}

static enum err cmd_mount(struct cli *c, const struct opts *o,
                          struct errmsg *em)
{
    bool is_shared = opts_has(o, "owner") || opts_has(o, "group") ||
                     opts_has(o, "allow-other");
    bool is_proxmox = false;
    struct fuse_lowlevel_ops ops = fs_ops;
    struct mount_point point;
    struct fs fs = {0};
    int signals = -1;
    enum err e = read_options(o, &fs, em);

    map_init(&fs.inodes, sizeof fs.root.key, SIZE_MAX);
    list_init(&fs.dirs);
    list_init(&fs.files);
    if (e == ERR_OK)
        e = read_layout(o, &is_proxmox, em);
    if (e == ERR_OK)
        e = mount_point_prepare(opts_arg(o, 0), point.path, em);
    if (e == ERR_OK)
        e = probe_node(c, em);
    if (e == ERR_OK)
        e = requests_new(c->http, &fs.requests);
    if (e == ERR_OK && is_proxmox)
        e = proxmox_start(&fs, &ops);
    if (e == ERR_OK && (signals = watch_signals()) < 0)
        e = err_from_errno(errno);
    if (e == ERR_OK)
        e = mount_point_attach(&point, is_shared, &ops, &fs, em);
    if (e == ERR_OK) {
        cli_note(c, "The images are mounted at %s until this command ends.",
                 point.path);
        notify_ready();
        e = serve(c, &fs, &point, signals, em);
    }
    proxmox_stop(&fs);
    fs_clear_names(&fs);
    requests_free(fs.requests);
    if (signals >= 0)
        close(signals);
    return e;
}

/* ---- options and help ---- */

static const struct opt mount_options[] = {
    {"layout", 0, "LAYOUT", OPT_NOTHING,
     "arrange the files: default or proxmox"},
    {"owner", 0, "USER", OPT_NOTHING, "let this user read the images"},
    {"group", 0, "GROUP", OPT_NOTHING, "let this group read the images"},
    {"allow-other", 0, NULL, OPT_NOTHING,
     "let all local users read the images"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "fail a read that has waited this long (600)"},
    {0},
};

const struct cmd mount_commands[] = {
    {.name = "mount",
     .synopsis = "DIR",
     .summary = "show the images as read-only files",
     .help =
         "Mount the images at DIR with FUSE. Each version is a read-only "
         "sparse\n"
         "file DIR/NAME/VERSION, which the node downloads as it is read.\n"
         "Channels and `latest` are symbolic links. An open file keeps its\n"
         "content even if its version is removed, and reads wait while the "
         "node\n"
         "restarts. A token needs only the scope images:read.\n"
         "\n"
         "With `--layout proxmox`, DIR is a directory storage for Proxmox VE.\n"
         "Each version is a file NAME_VERSION.EXTENSION in import, "
         "template/iso\n"
         "or template/cache. This layout has no channels.\n"
         "\n"
         "By default, only the user who runs the command can read the files.\n"
         "The command runs until Ctrl-C, SIGTERM or `umount DIR`. If files "
         "are\n"
         "still open, a background process serves them until they are closed,\n"
         "so the command can be restarted while VMs run.",
     .options = mount_options,
     .min_args = 1,
     .max_args = 1,
     .complete = OPT_FILES,
     .exec = cmd_mount},
    {0},
};
