/* links: firn_daemon */
/* Every write of the route table, on a node that has one resource of each kind, and whose only
 * fellow member is offline. No request gets status 500, a JSON response is well-formed, and whatever
 * was written can be read and listed. The node then stops cleanly, and starts again with its data.
 *
 * Input: requests, separated by lines of "---". The empty input calls each write once.
 *
 *     OPERATION [PATH-ARGUMENT...][?QUERY]
 *     [HEADER: VALUE]...
 *     [empty line, then the body]
 *
 * An unknown operation selects some write. $NAME is the latest string field of that name in a
 * response, or the id that POST .../NAME has returned. An omitted path argument names a resource
 * of `fixtures`. FUZZ_TRACE=1 prints each request and response. */
#include <jansson.h>
#include <sys/mount.h>
#include <sys/wait.h>

#include "base/minmax.h"
#include "crypto/password.h"
#include "no_network.inc.h"
#include "real_node.inc.h"
#include "server/api/routes.h"

#define SEPARATOR "\n---\n"
#define TUS_HEADERS "\nTus-Resumable: 1.0.0\nUpload-Length: 4"
#define LOWERCASE "abcdefghijklmnopqrstuvwxyz"
#define INPUT_MAX 8192
#define REQUESTS_MAX 8
/* The client then disconnects, because the call probably waits for a peer. */
#define WAIT_MS 40
/* Successful or abandoned writes, after which the node is replaced. */
#define CHANGES_MAX 400

const size_t fuzz_mutations = 1;

static const char *const fixtures[] = {
    "newCluster\n\n{}",
    "addAuthor\n\n{}",
    "createDoc\n\n{\"name\":\"a\"}",
    "putDocValue\n\nvalue",
    "putKey?ttl=3600\n\nvalue",
    "publishConfiguration?kind=file&wait=0\n\nfirst",
    "publishConfiguration?kind=file&wait=0\n\nsecond",
    "putImage a 1\n\ndisk",
    "putImage a stable\n\n{\"version\":\"1\"}",
    "registerOverlay\n\n{\"name\":\"a\",\"version\":\"1\",\"path\":\"/a\"}",
    ("createUpload" TUS_HEADERS),
    ("createImageUpload?image=b&version=1" TUS_HEADERS),
    "addToken\n\n{\"name\":\"a\",\"scopes\":[\"viewer\"]}",
    "putUser admin\n\n{\"password\":\"password\"}",
    "putUser\n\n{\"password\":\"password\",\"role\":\"viewer\"}",
    "putService\n\n{\"address\":\"127.0.0.1:9\"}",
    "addInvitation\n\n{}",
    "startTransfer\n\n{\"hash\":\"$peers\",\"peers\":[\"$peers@127.0.0.1:9\"]}",
    "addBlob?tag=a\n\ndisk",
    "getBlobTicket",
};

static json_t *fixture_values, *values; /* of $NAME */
static char cluster_secret[128];
static unsigned changes;

/* ---- confinement --------------------------------------------------------*/

/* Make all files read-only, except the build folder, where crashes are saved, and a private /run.
 * That also hides the sockets through which the C library would resolve names. */
static void leave_file_system(void)
{
    struct mount_attr lock = {.attr_set = MOUNT_ATTR_RDONLY};
    struct mount_attr unlock = {.attr_clr = MOUNT_ATTR_RDONLY};
    char build[PATH_MAX], cwd[PATH_MAX];

    REQUIRE(realpath("/proc/self/exe", build) != NULL &&
            getcwd(cwd, sizeof cwd) != NULL);
    *strrchr(build, '/') = '\0';
    *strrchr(build, '/') = '\0';
    if (unshare(CLONE_NEWNS) != 0 ||
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 ||
        mount(build, build, NULL, MS_BIND, NULL) != 0 ||
        mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &lock, sizeof lock) != 0 ||
        mount_setattr(AT_FDCWD, build, 0, &unlock, sizeof unlock) != 0 ||
        mount("tmpfs", "/run", "tmpfs", 0, "size=256m") != 0) {
        perror("This target needs a mount namespace");
        _exit(77);
    }
    REQUIRE(chdir(cwd) == 0 && setenv("TMPDIR", "/run", 1) == 0);
}

/* A service can name any Unix socket, which no namespace would protect. */
MOCK(connect);
int __wrap_connect(int fd, __CONST_SOCKADDR_ARG to, socklen_t len)
{
    if (to.__sockaddr__->sa_family != AF_UNIX ||
        strncmp(to.__sockaddr_un__->sun_path, api_socket(real.api),
                sizeof to.__sockaddr_un__->sun_path) == 0)
        return __real_connect(fd, to, len);
    errno = ENOENT;
    return -1;
}

/* ---- other replacements -------------------------------------------------*/

/* Argon2 would take most of the time. */
MOCK(password_hash);
enum err __wrap_password_hash(const char *password,
                              char out[static PASSWORD_HASH_SIZE])
{
    snprintf(out, PASSWORD_HASH_SIZE, "$argon2id$%zu", strlen(password));
    return ERR_OK;
}

MOCK(password_check);
enum err __wrap_password_check(const char *password, const char *hash)
{
    char expected[PASSWORD_HASH_SIZE];

    REQUIRE_OK(__wrap_password_hash(password, expected));
    return strcmp(hash, expected) == 0 ? ERR_OK : ERR_AUTH;
}

/* The node would restart a crashed Raft process silently. */
MOCK(waitpid);
pid_t __wrap_waitpid(pid_t pid, int *out, int options)
{
    int status = 0;

    pid = __real_waitpid(pid, &status, options);
    REQUIRE(WIFSIGNALED(status) ? WTERMSIG(status) == SIGKILL
                                : WEXITSTATUS(status) != PROCESS_FAILED);
    if (out != NULL)
        *out = status;
    return pid;
}

/* A running node retains memory, so that libFuzzer would search for leaks after most inputs. */
int __lsan_is_turned_off(void);
int __lsan_is_turned_off(void)
{
    return values != NULL;
}

/* ---- requests -----------------------------------------------------------*/

static struct slice slice_of(const char *text)
{
    return (struct slice){(const uint8_t *)text, strlen(text)};
}

/* Remove and return the part of `*s` before `mark`, or all of it. */
static struct slice cut(struct slice *s, const char *mark)
{
    const uint8_t *at =
        s->len > 0 ? memmem(s->ptr, s->len, mark, strlen(mark)) : NULL;
    struct slice part = {s->ptr, at != NULL ? (size_t)(at - s->ptr) : s->len};

    *s = fuzz_after(*s, at != NULL ? part.len + strlen(mark) : part.len);
    return part;
}

static const char *find_value(struct slice name)
{
    return json_string_value(
        json_object_getn(values, (const char *)name.ptr, name.len));
}

static void expand_values(struct slice text, struct buf *out)
{
    while (text.len > 0) {
        struct slice part = cut(&text, "$"), name = {text.ptr, 0};

        REQUIRE_OK(buf_add(out, part.ptr, part.len));
        while (name.len < text.len && name.ptr[name.len] != '\0' &&
               strchr(LOWERCASE, name.ptr[name.len]) != NULL)
            name.len++;
        if (name.len > 0 && find_value(name) != NULL) {
            REQUIRE_OK(buf_printf(out, "%s", find_value(name)));
            text = fuzz_after(text, name.len);
        }
    }
}

static const struct route *select_route(struct slice id)
{
    size_t at = 0;

    for (size_t i = 0; i < routes.len; i++)
        if (fuzz_equal(id, slice_of(routes.at[i].id)))
            return &routes.at[i];
    for (size_t i = 0; i < id.len; i++)
        at = (at * 31 + id.ptr[i]) % routes.len;
    while (!route_is_write(&routes.at[at]))
        at = (at + 1) % routes.len;
    return &routes.at[at];
}

static void add_escaped(struct buf *out, struct slice s)
{
    for (size_t i = 0; i < s.len; i++)
        REQUIRE_OK(
            buf_printf(out, s.ptr[i] > ' ' && s.ptr[i] < 0x7f ? "%c" : "%%%02x",
                       s.ptr[i]));
}

/* For /uploads/{id}, the default is $uploads; for /blobs/{hash}, it is $hash. */
static void add_path(struct buf *out, const struct route *r, struct slice args)
{
    struct slice path = slice_of(r->path + 1), previous = slice_of("");

    while (path.len > 0) {
        struct slice segment = cut(&path, "/"), text = segment;

        if (fuzz_starts_with(segment, "{")) {
            const char *value = fuzz_starts_with(segment, "{hash}")
                                    ? find_value(slice_of("hash"))
                                    : find_value(previous);

            if (fuzz_starts_with(segment, "{version}"))
                value = "1";
            else if (fuzz_starts_with(segment, "{doc}") || value == NULL ||
                     memmem(segment.ptr, segment.len, "name}", 5) != NULL)
                value = "a";
            text = args.len > 0 ? cut(&args, " ") : slice_of(value);
        }
        REQUIRE_OK(buf_add_u8(out, '/'));
        add_escaped(out, text);
        previous = segment;
    }
}

static void build_request(const struct route *r, struct slice args,
                          struct slice query, struct slice headers,
                          struct slice body)
{
    struct buf *out = &real.request;

    out->len = 0;
    REQUIRE_OK(buf_printf(out, "%s ", r->method));
    add_path(out, r, args);
    REQUIRE_OK(buf_printf(out, "%s", query.len > 0 ? "?" : ""));
    add_escaped(out, query);
    REQUIRE_OK(buf_printf(out,
                          " HTTP/1.1\r\nHost: localhost\r\nConnection: "
                          "close\r\nContent-Length: %zu\r\n",
                          body.len));
    while (headers.len > 0) {
        struct slice line = cut(&headers, "\n");

        REQUIRE_OK(buf_add(out, line.ptr, line.len));
        REQUIRE_OK(buf_printf(out, "\r\n"));
    }
    /* The node takes the first Content-Type. */
    if (fuzz_starts_with(body, "{"))
        REQUIRE_OK(buf_printf(out, "Content-Type: application/json\r\n"));
    REQUIRE_OK(buf_printf(out, "\r\n"));
    REQUIRE_OK(buf_add(out, body.ptr, body.len));
}

/* ---- responses ----------------------------------------------------------*/

static void print_exchange(void)
{
    fprintf(stderr, "%.*s\n%.*s\n\n", (int)real.request.len, real.request.ptr,
            (int)real.response.len, real.response.ptr);
}

static void keep_values(const struct route *r, struct slice head,
                        json_t *response)
{
    const char *name;
    json_t *value;

    json_object_foreach(response, name, value) if (json_is_string(value))
        json_object_set(values, name, value);
    value = json_incref(json_object_get(response, "id"));
    (void)cut(&head, "\r\nLocation: ");
    if (value == NULL && head.len > 0) {
        struct slice path = cut(&head, "\r\n"), id = path;

        while (path.len > 0)
            id = cut(&path, "/");
        value = json_stringn((const char *)id.ptr, id.len);
    }
    json_object_set_new(values, strrchr(r->path, '/') + 1, value);
}

/* Send the request. Returns its status; 0: none arrived in time. */
static unsigned exchange(const struct route *r, uint64_t wait_ms)
{
    struct slice rest, head;
    unsigned status;
    json_t *response = NULL;
    bool is_json;

    real_send((struct slice){real.request.ptr,
                             min_u64(real.request.len, REQUEST_MAX)});
    if (!real_wait(wait_ms)) {
        close(real.client);
        real.response.len = 0;
    }
    status = real.has_response ? real_finish() : 0;
    rest = fuzz_bytes(&real.response);
    head = cut(&rest, "\r\n\r\n");
    is_json = status >= 200 && memmem(head.ptr, head.len, "json\r\n", 6) &&
              !memmem(head.ptr, head.len, "ndjson", 6) &&
              !memmem(head.ptr, head.len, "chunked", 7);
    if (is_json)
        response = json_loadb((const char *)rest.ptr, rest.len,
                              JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
    if (getenv("FUZZ_TRACE") || status == 500 || (is_json && response == NULL))
        print_exchange();
    REQUIRE(status != 500 && (!is_json || response != NULL));
    if (status / 100 == 2)
        keep_values(r, head, response);
    json_decref(response);
    return status;
}

static void read_route(const struct route *r, struct slice args)
{
    const struct slice none = {0};

    build_request(r, args, none, none, none);
    (void)exchange(r, WAIT_MS);
}

/* Returns the status, as exchange() does. */
static unsigned run_request(struct slice text, uint64_t wait_ms)
{
    struct slice body, headers, query, args;
    const struct route *r;
    struct buf expanded;
    unsigned status;

    buf_init(&expanded, SIZE_MAX);
    expand_values(text, &expanded);
    body = fuzz_bytes(&expanded);
    headers = cut(&body, "\n\n");
    query = cut(&headers, "\n");
    args = cut(&query, "?");
    r = select_route(cut(&args, " "));
    build_request(r, args, query, headers, body);
    status = exchange(r, wait_ms);
    changes += status < 300;
    for (size_t i = 0; i < routes.len && status / 100 == 2; i++)
        if (&routes.at[i] != r && !route_is_write(&routes.at[i]) &&
            strcmp(routes.at[i].path, r->path) == 0 && wait_ms == WAIT_MS &&
            !route_takes(&routes.at[i], "seconds"))
            read_route(&routes.at[i], args);
    buf_clear(&expanded);
    return status;
}

/* ---- the node -----------------------------------------------------------*/

static void start_node(void)
{
    char id[NODE_ID_HEX_SIZE], peer[128];

    node_id_hex(&fuzz_key(FUZZ_PEER)->id, id);
    snprintf(peer, sizeof peer, "--discovery.static=%s@127.0.0.1:9", id);
    real_start((const char *const[]){peer, "--http.drain_timeout=0s",
                                     "--import.allowed_hosts=127.0.0.1",
                                     "--log.level=off", NULL},
               true);
}

static void create_node(void)
{
    char self[NODE_ID_HEX_SIZE], peer[NODE_ID_HEX_SIZE];

    start_node();
    node_id_hex(&real.node->key.id, self);
    node_id_hex(&fuzz_key(FUZZ_PEER)->id, peer);
    values = json_pack("{s:s, s:s, s:s, s:s}", "self", self, "members", peer,
                       "nodes", peer, "peers", peer);
    for (size_t i = 0; i < sizeof fixtures / sizeof *fixtures; i++) {
        bool is_created =
            run_request(slice_of(fixtures[i]), UINT64_MAX) / 100 == 2;

        if (!is_created)
            print_exchange();
        REQUIRE(is_created);
    }
    REQUIRE_OK(members_add(real.node->cluster.now->members, &real.node->key,
                           &fuzz_key(FUZZ_PEER)->id, NULL, "b",
                           clock_wall_ms()));
    REQUIRE_OK(cluster_publish(real.node));
    fixture_values = json_copy(values);
    snprintf(cluster_secret, sizeof cluster_secret, "%s",
             node_cluster_secret(real.node));
    changes = 0;
}

static void remove_node(void)
{
    char dir[PATH_MAX];

    if (values == NULL)
        return;
    for (size_t i = 0; i < routes.len; i++)
        if (strncmp(routes.at[i].id, "list", 4) == 0)
            read_route(&routes.at[i], (struct slice){0});
    real_close();
    start_node();
    real_close();
    snprintf(dir, sizeof dir, "%s/node", fuzz_dir());
    REQUIRE(nftw(dir, fuzz_remove_file, 8, FTW_DEPTH | FTW_PHYS) == 0);
    json_decref(values);
    json_decref(fixture_values);
    values = fixture_values = NULL;
}

static bool is_in_first_cluster(void)
{
    const struct node *n = real.node;

    return !n->cluster.is_changing &&
           strcmp(node_cluster_state(n), "member") == 0 &&
           strcmp(node_cluster_secret(n), cluster_secret) == 0;
}

static void run_input(struct slice input)
{
    if (values == NULL)
        create_node();
    REQUIRE(json_object_update(values, fixture_values) == 0);
    for (int i = 0; i < REQUESTS_MAX && input.len > 0; i++)
        (void)run_request(cut(&input, SEPARATOR), WAIT_MS);
    if (changes >= CHANGES_MAX || !is_in_first_cluster())
        remove_node();
    else if (real.node->quic == NULL)
        (void)run_request(slice_of("startP2p"), UINT64_MAX);
}

/* Deletions come last and in reverse order, so that each write finds its resource. */
static void call_all_writes(void)
{
    for (size_t i = 0; i < 2 * routes.len; i++) {
        bool deletes = i >= routes.len;
        const struct route *r =
            &routes.at[deletes ? 2 * routes.len - 1 - i : i];
        char text[128];

        snprintf(text, sizeof text, "%s\n\n{}", r->id);
        if (route_is_write(r) && deletes == (strcmp(r->method, "DELETE") == 0))
            run_input(slice_of(text));
    }
    remove_node();
}

/* Changes of single bytes rarely leave JSON valid, so half of the mutations replace one value of
 * the body, the query or a header. */
size_t LLVMFuzzerMutate(uint8_t *data, size_t len, size_t max)
    __attribute__((weak));
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t len, size_t max,
                               unsigned seed);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t len, size_t max,
                               unsigned seed)
{
    static const char odd[] =
        "null true false 0 1 -1 0.5 1e-9 1e308 65536 4294967296 [] {} [null] "
        "[[]] [\"\"] {\"\":\"\"} \"\" \"a\" \"/\" \"..\" \"\\u0000\" \"\\n\" "
        "\"\\u20ac\" \"$hash\" \"$members\" \"$self\" \"$ticket\" \"$code\" "
        "9223372036854775807 18446744073709551615 %00 %ff %e2%82%ac .. $hash";
    struct slice choices = slice_of(odd), value = {0};
    size_t begin = len > 0 ? (size_t)rand_r(&seed) % len : 0, end;

    for (int n = rand_r(&seed) % 36; n >= 0; n--)
        value = cut(&choices, " ");
    while (begin < len && strchr(":=[", data[begin]) == NULL)
        begin++;
    if (++begin > len || len + value.len > max || rand_r(&seed) % 2 == 0)
        return LLVMFuzzerMutate(data, len, max);
    for (end = begin; end < len && strchr(",]}&\n", data[end]) == NULL;)
        end++;
    memmove(data + begin + value.len, data + end, len - end);
    memcpy(data + begin, value.ptr, value.len);
    return len - (end - begin) + value.len;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    if (real.node == NULL) {
        leave_file_system();
        (void)fuzz_dir(); /* so that it is removed after the node */
        REQUIRE(atexit(remove_node) == 0);
    }
    if (len == 0)
        call_all_writes();
    else
        run_input((struct slice){data, min_u64(len, INPUT_MAX)});
    return 0;
}
