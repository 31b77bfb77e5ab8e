/* links: firn_daemon */
/* An import from an origin or a registry that sends arbitrary responses. The import ends and leaves
 * no file. With a checksum, only the right content is accepted. Credentials go to no other host and
 * appear in no message.
 *
 * Input: a line with the letters of run_import(), then the responses in order, each ended by a form
 * feed. The connection closes after each response, and all further requests get 404. */
#include <curl/curl.h>
#include <dirent.h>
#include <jansson.h>
#include <poll.h>

#include "mock_clock.inc.h"
#include "no_network.inc.h"
#include "real_node.inc.h"

#define INPUT_MAX 8192 /* fits into the buffer of a socket */
#define HOST "origin.test"
#define SECRET "s3cr3t"
#define LOGIN "user:" SECRET "@"
#define CONTENT "the content of the file\n"
#define CHECKSUM                                                               \
    "sha256:c02bcaceb71e56fdf4d6f4adf671504d72f7db5be4aaef2376b1fc3037411c08"

const size_t fuzz_mutations = 25;

/* One thread of a download at a time uses this, and the main thread between imports. */
static struct mock_origin {
    int listener, client;
    struct slice responses;
    bool is_registry;
    struct curl_slist *route;
} origin = {.client = -1};

/* ---- the origin -----------------------------------------------------------*/

static void open_origin(void)
{
    struct addr at;

    REQUIRE_OK(addr_parse("127.0.0.1:8000", &at, NULL));
    origin.listener =
        socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    REQUIRE(bind(origin.listener, &at.sa, sizeof at.in) == 0);
    REQUIRE(listen(origin.listener, 1) == 0);
    origin.route = curl_slist_append(NULL, "::127.0.0.1:8000");
    REQUIRE(setenv("no_proxy", "*", 1) == 0);
}

/* Every host and port leads to the mock, and no name is resolved. */
MOCK(curl_multi_add_handle);
CURLMcode __wrap_curl_multi_add_handle(CURLM *multi, CURL *curl)
{
    curl_easy_setopt(curl, CURLOPT_CONNECT_TO, origin.route);
    /* A TLS handshake fails anyway, and loading the authorities is slow. */
    curl_easy_setopt(curl, CURLOPT_CAINFO, NULL);
    curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    return __real_curl_multi_add_handle(multi, curl);
}

/* A redirect can name the same text, but not as a header. A token service gets the login. */
static void check_request(const char *request)
{
    if (strstr(request, "\r\nX-Key: " SECRET) != NULL ||
        (!origin.is_registry &&
         strstr(request, "\r\nAuthorization: Basic dXNlcjpzM2NyM3Q=") != NULL))
        REQUIRE(strcasestr(request, "\r\nHost: " HOST "\r\n") != NULL);
}

static void send_response(void)
{
    struct slice next = origin.responses;
    const uint8_t *end = next.len > 0 ? memchr(next.ptr, '\f', next.len) : NULL;

    if (end != NULL)
        next.len = (size_t)(end - next.ptr);
    origin.responses = fuzz_after(origin.responses, next.len + (end != NULL));
    if (next.len == 0 && end == NULL)
        next = slice_of_string("HTTP/1.1 404 Not Found\r\n\r\n");
    (void)!send(origin.client, next.ptr, next.len, MSG_NOSIGNAL);
}

/* The origin works whenever the download waits for it. */
MOCK(curl_multi_poll);
CURLMcode __wrap_curl_multi_poll(CURLM *multi, struct curl_waitfd fds[],
                                 unsigned len, int timeout_ms, int *ready)
{
    static const char no_head[] = "HTTP/1.1 405 Method Not Allowed\r\n\r\n";
    char request[4 * INPUT_MAX];
    ssize_t got;

    if (origin.client < 0)
        origin.client = accept4(origin.listener, NULL, NULL, SOCK_CLOEXEC);
    got = recv(origin.client, request, sizeof request - 1, MSG_DONTWAIT);
    if (got > 0) {
        request[got] = '\0';
        check_request(request);
        /* The responses of an input are meant for GET. */
        if (strncmp(request, "HEAD ", 5) == 0)
            (void)!send(origin.client, no_head, strlen(no_head), MSG_NOSIGNAL);
        else
            send_response();
    }
    if (got >= 0) {
        close(origin.client);
        origin.client = -1;
    }
    return CURLM_OK;
}

/* A download sleeps like this before it retries. */
MOCK(poll);
int __wrap_poll(struct pollfd *fds, nfds_t len, int timeout_ms)
{
    if (len > 0)
        return __real_poll(fds, len, timeout_ms);
    mock_clock_skip((unsigned)timeout_ms);
    return 0;
}

/* ---- imports --------------------------------------------------------------*/

static bool has_files(void)
{
    char path[64];
    size_t count = 0;
    DIR *dir;

    snprintf(path, sizeof path, "%s/node/imports", fuzz_dir());
    dir = opendir(path);
    REQUIRE(dir != NULL);
    while (readdir(dir) != NULL)
        count++;
    closedir(dir);
    return count > 2;
}

/* Returns the newest transfer once it has ended and its files are removed. */
static const struct transfer_info *await_import(void)
{
    static struct transfer_info t;

    for (;;) {
        REQUIRE(transfer_list(real.node->transfers, 0, NULL, &t, 1) == 1);
        if (t.state >= TRANSFER_COMPLETED && !has_files())
            return &t;
        if (t.state == TRANSFER_QUEUED && t.next_attempt_ms != 0)
            mock_clock_skip(1000);
        loop_run_once(real.node->loop, 1);
    }
}

static bool is_image(const char *letters)
{
    return strpbrk(letters, "ir") != NULL;
}

/* r: from a registry; c: with a checksum; s: with a sums file; u: unpack; i: as an image. Returns
 * the hash of the result, or zeros. */
static struct hash run_import(const char *letters, unsigned number)
{
    bool has_checksum = !origin.is_registry && strchr(letters, 'c') != NULL;
    bool has_sums = !origin.is_registry && strchr(letters, 's') != NULL;
    const struct transfer_info *t;
    json_auto_t *request = NULL;
    char url[128], line[64], *body;
    struct hash expected;

    snprintf(url, sizeof url, "%s://" LOGIN HOST "/%u/disk",
             origin.is_registry ? "oci+http" : "http", number);
    snprintf(line, sizeof line, "POST /api/v1/%s",
             is_image(letters) ? "images/name/1/import" : "imports");
    request = json_pack("{s:s, s:s*, s:b, s:{s:s}}", "url", url, "checksum",
                        has_checksum ? CHECKSUM
                        : has_sums   ? "http://" HOST "/SHA256SUMS"
                                     : NULL,
                        "unpack", strpbrk(letters, "ur") != NULL, "headers",
                        "X-Key", SECRET);
    body = json_dumps(request, 0);
    REQUIRE(real_call(line, slice_of_string(body)) != 400);
    free(body);
    t = await_import();
    if (t->state != TRANSFER_COMPLETED) {
        REQUIRE(t->state == TRANSFER_FAILED && *t->error != '\0');
        REQUIRE(strstr(t->error, SECRET) == NULL);
        return (struct hash){0};
    }
    hash_bytes(CONTENT, strlen(CONTENT), &expected);
    REQUIRE(!has_checksum || hash_equal(&t->hash, &expected));
    return t->hash;
}

/* Otherwise the next input would find the result by its checksum. */
static void delete_result(const struct hash *h)
{
    char hash[HASH_TEXT_SIZE], line[128];

    hash_format(h, hash);
    snprintf(line, sizeof line, "DELETE /api/v1/blobs/%s?force=true", hash);
    if (!hash_equal(h, &(struct hash){0}))
        REQUIRE(real_call(line, (struct slice){0}) != 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    const uint8_t *end = len > 0 ? memchr(data, '\n', len) : NULL;
    struct hash first, second = {0};
    static unsigned number;
    char *letters;

    /* An origin may repeat what it has received. */
    if (end == NULL || len > INPUT_MAX ||
        memmem(data, len, SECRET, strlen(SECRET)) != NULL)
        return 0;
    if (number++ == 0) {
        open_origin();
        real_start((const char *const[]){"--import.allowed_hosts=127.0.0.1",
                                         "--import.max_size=1MiB", NULL},
                   true);
        REQUIRE(atexit(real_close) == 0);
    }
    letters = fuzz_string((struct slice){data, (size_t)(end - data)});
    origin.is_registry = strchr(letters, 'r') != NULL;
    origin.responses = (struct slice){end + 1, len - (size_t)(end + 1 - data)};
    first = run_import(letters, number);
    /* A repeated import sends the ETag of the first. */
    if (origin.responses.len > 0)
        second = run_import(letters, number);
    if (is_image(letters))
        real_call("DELETE /api/v1/images/name/1?force=true", (struct slice){0});
    delete_result(&first);
    delete_result(&second);
    free(letters);
    return 0;
}
