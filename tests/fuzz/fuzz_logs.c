/* links: firn_server_logs */
/* Log lines and the messages of /firn/logs/1. A decoded line survives encoding. A holder answers
 * every well-formed request with a well-formed response. Both directions of a walk find the lines
 * that end with a newline.
 *
 * Input: a message, and also the content of a file of lines. */
#include "fuzz.h"
#include "server/logs/held.h"

static bool check_line(uint64_t id, struct slice line, void *arg)
{
    struct log_entry first, second;
    char text[LINE_FILE_LINE_MAX];
    size_t len;

    ++*(size_t *)arg;
    if (!log_entry_decode(line, LOG_DEBUG, &first) ||
        first.subject == LOG_SUBJECT_COUNT)
        return true;
    len = log_entry_encode(&first, text);
    REQUIRE(memchr(text, '\n', len) == text + len - 1);
    REQUIRE(log_entry_decode((struct slice){(uint8_t *)text, len - 1},
                             LOG_DEBUG, &second));
    REQUIRE(second.number == id && second.level == first.level &&
            second.subject == first.subject);
    REQUIRE(len > LINE_FILE_LINE_MAX - 8 ||
            strlen(second.text) == strlen(first.text));
    return true;
}

static void check_file(struct slice in)
{
    size_t forward = 0, backward = 0;
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/lines", fuzz_dir());
    (void)unlink(path); /* some file systems flush a file that is truncated */
    fuzz_write_file(path, in);
    REQUIRE_OK(line_file_walk(path, (struct line_range){.is_forward = true},
                              check_line, &forward));
    REQUIRE_OK(line_file_walk(path, LINES_NEWEST_FIRST, check_line, &backward));
    REQUIRE(in.len > LINE_FILE_LINE_MAX || backward - forward <= 1);
}

/* Flushes would take most of the time. */
MOCK(fsync);
int __wrap_fsync(int fd)
{
    return 0;
}

MOCK(fdatasync);
int __wrap_fdatasync(int fd)
{
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct held_logs held = {
        .data_dir = fuzz_dir(), .cluster = "0123456789", .max_bytes = 32768};
    struct slice in = {data, len};
    struct log_message m;
    bool is_request = log_message_read(in, &m) && m.type < LOG_MSG_STORED;
    struct buf out;

    check_file(in);
    buf_init(&out, LOG_RESPONSE_MAX);
    REQUIRE(held_serve(&held, &fuzz_key(FUZZ_PEER)->id, in, &out) ==
            (is_request ? ERR_OK : ERR_PROTO));
    REQUIRE(!is_request || (log_message_read(fuzz_bytes(&out), &m) &&
                            m.type >= LOG_MSG_STORED));
    buf_clear(&out);
    return 0;
}
