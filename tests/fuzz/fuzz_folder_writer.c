/* links: firn_cli */
/* `firn get` and `firn follow` against a mock node that lists arbitrary entries. Nothing around the
 * target is created, deleted or modified, and a command that succeeds has written every entry.
 *
 * Input: lines of up to four words. In a path, a leading "/" stands for the top of the canary tree.
 *
 *     f|d|l MODE PATH [CONTENT|TARGET]    list a file, folder or link; "t" in MODE adds a time
 *     F|D|L|H|P MODE PATH [...]           create one in the target; H: a hard link to a canary; P: a pipe
 *     g|w LETTERS                         run `get` or `follow` for the entries since the last command
 */
#include <curl/curl.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "base/base64.h"
#include "cli/cmd/cmd.h"
#include "cli/cmd/configs/follow_inventory.h"
#include "cli/cmd/get.h"
#include "cli/commands.h"
#include "cli/util/opts.h"
#include "formats/batch.h"
#include "formats/manifest.h"
#include "no_network.inc.h"

#define INPUT_MAX 1024
#define PATH_SIZE (INPUT_MAX + 128)
#define COMMANDS_MAX 4
/* The levels of the canary tree. An input may have that many "..", so that even a faulty writer
 * stays inside the tree. */
#define DEPTH 8
#define TARGET "target"
#define PRIVATE_FOLDER "." TARGET ".firn" /* of a follower */

const size_t fuzz_mutations = 60;

/* The threads of a command only read this. */
static struct mock_node {
    json_t *items;
    json_t *contents; /* by hash */
    char configuration[256];
} node;

static char top[64], parent[sizeof top + 2 * DEPTH];

/* ---- the node -------------------------------------------------------------*/

static void add_content(struct buf *body, const char *hash, bool has_head)
{
    const json_t *v = json_object_getn(node.contents, hash, HASH_TEXT_SIZE - 1);
    size_t len = json_string_length(v);

    if (has_head)
        REQUIRE_OK(batch_add_head(
            body, v != NULL ? BATCH_CONTENT : BATCH_ABSENT, len));
    REQUIRE_OK(buf_add(body, json_string_value(v), len));
}

MOCK(http_send);
enum err __wrap_http_send(struct http *h, const struct http_request *rq,
                          struct http_reply *out, struct errmsg *em)
{
    const char *hashes = strstr(rq->path, "hashes=");
    const char *blob = strstr(rq->path, "/blobs/");

    *out = (struct http_reply){.status = 200, .type = "application/json"};
    buf_init(&out->body, SIZE_MAX);
    if (hashes != NULL) {
        for (const char *at = strchr(hashes, '='); at != NULL;
             at = strchr(at + 1, ','))
            add_content(&out->body, at + 1, true);
    } else if (blob != NULL && rq->write != NULL) {
        add_content(&out->body, blob + strlen("/blobs/"), false);
        if (rq->on_size != NULL)
            rq->on_size(rq->arg, out->body.len);
        if (out->body.len > 0)
            return rq->write(rq->arg, out->body.ptr, out->body.len);
    } else {
        REQUIRE(strstr(rq->path, "/configs/") != NULL);
        REQUIRE_OK(buf_printf(&out->body, "%s", node.configuration));
    }
    return ERR_OK;
}

MOCK(api_call);
enum err __wrap_api_call(struct cli *c, const char *method, const char *path,
                         const json_t *body, json_t **out, struct errmsg *em)
{
    if (strstr(path, "/collections/") == NULL &&
        strstr(path, "/content") == NULL)
        return ERR_NOT_FOUND;
    *out = json_pack("{s:o}", "items", json_deep_copy(node.items));
    return ERR_OK;
}

/* Only the report of a follower needs no response. */
MOCK(thing_call);
enum err __wrap_thing_call(struct cli *c, const struct thing *t,
                           const json_t *body, json_t **out, struct errmsg *em)
{
    return out == NULL ? ERR_OK : ERR_NOT_FOUND;
}

/* A request that passes the mocks would fail, and the command would write nothing. */
MOCK(curl_easy_perform);
CURLcode __wrap_curl_easy_perform(CURL *curl)
{
    abort();
}

/* No input needs to survive a power cut. */
MOCK(syncfs);
int __wrap_syncfs(int fd)
{
    return 0;
}

MOCK(fsync);
int __wrap_fsync(int fd)
{
    return 0;
}

/* ---- the canary tree ------------------------------------------------------*/

static struct buf survey;

/* Commands change the time and the size of the target's parent, and the links of a canary. */
static int survey_entry(const char *path, const struct stat *st, int kind,
                        struct FTW *at)
{
    const char *name = path + at->base;
    bool is_parent = strcmp(path, parent) == 0;
    char content[16] = "";
    int fd;

    if (at->level == DEPTH + 1 &&
        (strcmp(name, TARGET) == 0 || strcmp(name, PRIVATE_FOLDER) == 0))
        return FTW_SKIP_SUBTREE;
    if (S_ISREG(st->st_mode) && (fd = open(path, O_RDONLY | O_CLOEXEC)) >= 0) {
        REQUIRE(read(fd, content, sizeof content - 1) >= 0);
        close(fd);
    }
    REQUIRE_OK(buf_printf(&survey, "%s %ju %o %u:%u %jd %s\n", path,
                          (uintmax_t)st->st_ino, st->st_mode, st->st_uid,
                          st->st_gid, is_parent ? 0 : (intmax_t)st->st_mtime,
                          content));
    return FTW_CONTINUE;
}

/* The first call records the tree. */
static void check_canaries(void)
{
    static struct buf expected;

    buf_init(&survey, SIZE_MAX);
    REQUIRE(nftw(top, survey_entry, 2 * DEPTH, FTW_PHYS | FTW_ACTIONRETVAL) ==
            0);
    if (expected.len == 0) {
        expected = survey;
        return;
    }
    if (!fuzz_equal(fuzz_bytes(&expected), fuzz_bytes(&survey))) {
        fprintf(stderr, "expected:\n%.*sfound:\n%.*s", (int)expected.len,
                (char *)expected.ptr, (int)survey.len, (char *)survey.ptr);
        abort();
    }
    buf_clear(&survey);
}

/* With an old time, every later change is visible, even an entry that is deleted again. */
static int backdate_entry(const char *path, const struct stat *st, int kind,
                          struct FTW *at)
{
    return utimensat(AT_FDCWD, path, (struct timespec[2]){{1}, {1}},
                     AT_SYMLINK_NOFOLLOW);
}

static void make_canaries(void)
{
    const struct slice content = slice_of_string("canary");

    REQUIRE(setenv("HOME", fuzz_dir(), 1) == 0);
    REQUIRE(setenv("XDG_CACHE_HOME", fuzz_dir(), 1) == 0);
    snprintf(top, sizeof top, "%s/top", fuzz_dir());
    REQUIRE(mkdir(top, 0755) == 0 && chdir(top) == 0);
    for (int i = 0; i < DEPTH; i++) {
        fuzz_write_file("file", content);
        REQUIRE(mkdir("a", 0755) == 0 && chdir("a") == 0);
    }
    fuzz_write_file("file", content);
    REQUIRE(mkdir("a", 0755) == 0 && symlink("file", "link") == 0);
    fuzz_write_file("a/file", content);
    REQUIRE(getcwd(parent, sizeof parent) != NULL);
    REQUIRE(nftw(top, backdate_entry, 2 * DEPTH, FTW_PHYS) == 0);
    check_canaries();
}

/* ---- entries --------------------------------------------------------------*/

static const char *confine_path(const char *path, char out[static PATH_SIZE])
{
    snprintf(out, PATH_SIZE, "%s%s", *path == '/' ? top : "", path);
    return out;
}

static void set_path(json_t *item, const char *key, const char *given)
{
    char path[PATH_SIZE], text[BASE64_SIZE(PATH_SIZE)];

    confine_path(given, path);
    base64_format(path, strlen(path), text);
    REQUIRE(json_object_set_new(item, key, json_string(text)) == 0);
}

static void list_entry(char kind, const char *mode, const char *path,
                       const char *rest)
{
    char hash[HASH_TEXT_SIZE], bits[16];
    struct hash h;
    json_t *item;

    hash_bytes(rest, strlen(rest), &h);
    hash_format(&h, hash);
    snprintf(bits, sizeof bits, "%o", (unsigned)strtoul(mode, NULL, 8));
    item = json_pack("{s:s, s:s, s:s?, s:s, s:i, s:b}", "kind",
                     kind == 'd'   ? "folder"
                     : kind == 'l' ? "link"
                                   : "file",
                     "mode", bits, "mtime",
                     strchr(mode, 't') != NULL ? "2001-02-03T04:05:06Z" : NULL,
                     "hash", hash, "size", (int)strlen(rest), "held", 1);
    set_path(item, "path_b64", path);
    if (kind == 'l')
        set_path(item, "target_b64", rest);
    REQUIRE(json_array_append_new(node.items, item) == 0);
    REQUIRE(json_object_set_new(node.contents, hash,
                                json_string_nocheck(rest)) == 0);
}

/* The entry is omitted if it cannot be created without following a link. */
static void create_entry(char kind, mode_t mode, const char *name,
                         const char *rest)
{
    const struct slice checked = slice_of_string(name);
    char path[PATH_SIZE], to[PATH_SIZE];
    struct stat st;

    if (manifest_path_fault(&checked) != NULL)
        return;
    snprintf(path, sizeof path, TARGET "/%s", name);
    for (char *end = path; (end = strchr(end, '/')) != NULL; *end++ = '/') {
        *end = '\0';
        if (mkdir(path, 0755) != 0 &&
            (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode)))
            return;
    }
    if (kind == 'F' && mknod(path, S_IFREG | mode, 0) == 0)
        fuzz_write_file(path, slice_of_string(rest));
    else if (kind == 'D')
        (void)mkdir(path, mode);
    else if (kind == 'L')
        (void)!symlink(confine_path(rest, to), path);
    else if (kind == 'H')
        (void)!link(*rest != '\0' ? "link" : "file", path);
    else if (kind == 'P')
        (void)mkfifo(path, mode);
}

static void check_written(void)
{
    for (size_t i = 0; i < json_array_size(node.items); i++) {
        const json_t *item = json_array_get(node.items, i);
        const char *text = api_str(item, "path_b64");
        const char *kind = api_str(item, "kind");
        char path[2 * PATH_SIZE] = TARGET "/";
        struct stat st;

        REQUIRE_OK(base64_parse(text, strlen(text),
                                (uint8_t *)strchr(path, '\0'), &(size_t){0}));
        REQUIRE(lstat(path, &st) == 0);
        REQUIRE(S_ISLNK(st.st_mode) == (strcmp(kind, "link") == 0));
        REQUIRE(S_ISDIR(st.st_mode) == (strcmp(kind, "folder") == 0));
    }
}

/* ---- commands -------------------------------------------------------------*/

/* A command runs without capabilities, so that modes restrict it as they do a user. */
static void set_privileged(bool is_privileged)
{
    struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {0};

    REQUIRE(syscall(SYS_capget, &head, sets) == 0);
    sets[0].effective = is_privileged ? sets[0].permitted : 0;
    REQUIRE(syscall(SYS_capset, &head, sets) == 0);
}

/* Without `src`, the command is `follow`. */
static enum err run_silently(struct get_source *src, const struct opts *o)
{
    FILE *out = stdout, *err = stderr;
    struct errmsg em = {0};
    struct cli c = {0};
    enum err e;

    REQUIRE_OK(http_new("http://node.invalid", &c.http, &em));
    stdout = stderr = fopen("/dev/null", "we");
    REQUIRE(stdout != NULL);
    set_privileged(false);
    e = src != NULL ? get_run(&c, o, src, &em)
                    : follow_commands->exec(&c, o, &em);
    set_privileged(true);
    fclose(stdout);
    stdout = out;
    stderr = err;
    http_free(c.http);
    return e;
}

/* One letter is not in the table: s, the revision is a single file. */
static void run_command(char command, const char *letters)
{
    static const char *const options[][2] = {
        {"gf", "--force"},    {"gd", "--delete"}, {"gn", "--dry-run"},
        {"gc", "--checksum"}, {"wf", "--force"},  {"wi", "--in-place"},
        {"wl", "--links"}};
    static int revision;
    struct get_source src = {
        .is_collection = true, .is_named = true, .name = TARGET};
    const char *argv[8] = {"--once", "name", TARGET};
    int argc = command == 'w' ? 3 : 0;
    struct stat st;
    struct opts *o;
    struct hash h;
    enum err e;

    if (command == 'g')
        argv[argc++] = "--output=" TARGET;
    for (size_t i = 0; i < sizeof options / sizeof *options; i++)
        if (options[i][0][0] == command &&
            strchr(letters, options[i][0][1]) != NULL)
            argv[argc++] = options[i][1];
    REQUIRE_OK(opts_parse(command == 'g' ? get_commands->options
                                         : follow_commands->options,
                          cmd_options, argc, argv, false, &o, NULL));
    revision++;
    hash_bytes(&revision, sizeof revision, &h);
    hash_format(&h, src.hash);
    snprintf(
        node.configuration, sizeof node.configuration,
        "{\"revision\":%d,\"hash\":\"%s\",\"confirmed\":true,\"kind\":\"%s\"}",
        revision, src.hash, strchr(letters, 's') != NULL ? "file" : "folder");
    e = run_silently(command == 'g' ? &src : NULL, o);
    check_canaries();
    /* The next command would take the destination of a link for its target. */
    if (lstat(TARGET, &st) == 0) {
        REQUIRE(!S_ISLNK(st.st_mode));
        if (e == ERR_OK && S_ISDIR(st.st_mode) && !opts_has(o, "dry-run"))
            check_written();
    }
    json_array_clear(node.items);
    opts_free(o);
}

static const char *next_word(char **line)
{
    return *line != NULL ? strsep(line, " ") : "";
}

static void run_lines(char *text)
{
    for (int commands = 0; text != NULL && commands < COMMANDS_MAX;) {
        char *line = strsep(&text, "\n");
        char kind = *next_word(&line);
        const char *mode = next_word(&line), *path = next_word(&line);
        const char *rest = next_word(&line);

        if (kind == 'g' || kind == 'w') {
            run_command(kind, mode);
            commands++;
        } else if (kind == 'f' || kind == 'd' || kind == 'l') {
            list_entry(kind, mode, path, rest);
        } else {
            create_entry(kind, strtoul(mode, NULL, 8) & 0777, path, rest);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    size_t climbs = 0;
    char *text;
    int cwd;

    for (size_t i = 1; i < len; i++)
        climbs += data[i - 1] == '.' && data[i] == '.';
    if (len > INPUT_MAX || climbs > DEPTH)
        return 0;
    cwd = open(".", O_PATH | O_CLOEXEC);
    if (*top == '\0')
        make_canaries();
    REQUIRE(chdir(parent) == 0);
    node = (struct mock_node){json_array(), json_object()};
    text = fuzz_string((struct slice){data, len});
    run_lines(text);
    free(text);
    json_decref(node.items);
    json_decref(node.contents);
    REQUIRE_OK(inventory_remove(TARGET, NULL, NULL));
    REQUIRE_OK(inventory_remove(PRIVATE_FOLDER, NULL, NULL));
    REQUIRE(fchdir(cwd) == 0);
    close(cwd);
    return 0;
}
