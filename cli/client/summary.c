#include "cli/client/summary.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/minmax.h"
#include "cli/client/api.h"
#include "cli/util/human.h"
#include "cli/util/when.h"

enum { POLL_MS = 20, END_TIMEOUT_MS = 5000 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct summary {
    uint64_t began_ms;
    uint64_t longest_ms; /* a transfer may be older than the command */
    uint64_t size, size_of_parts;
    uint64_t wire;
    uint64_t upload_data, upload_sent;
} total;

void summary_start(void)
{
    total = (struct summary){.began_ms = clock_mono_ms()};
}

void summary_add(const json_t *transfer, bool is_part)
{
    uint64_t size = api_u64(transfer, "bytes_done", 0);
    uint64_t started, ended;

    pthread_mutex_lock(&lock);
    if (when_parse(api_str(transfer, "started"), &started) &&
        when_parse(api_str(transfer, "ended"), &ended) && ended > started)
        total.longest_ms = max_u64(total.longest_ms, ended - started);
    total.wire += api_u64(transfer, "bytes_wire", 0);
    if (is_part)
        total.size_of_parts += size;
    else
        total.size = max_u64(total.size, size);
    pthread_mutex_unlock(&lock);
}

void summary_add_size(uint64_t size)
{
    total.size = max_u64(total.size, size);
}

void summary_add_upload(uint64_t data, uint64_t sent)
{
    pthread_mutex_lock(&lock);
    total.upload_data += data;
    total.upload_sent += sent;
    pthread_mutex_unlock(&lock);
}

bool summary_format_saving(uint64_t data, uint64_t sent,
                           char out[static SAVING_TEXT_SIZE])
{
    char data_text[HUMAN_SIZE], sent_text[HUMAN_SIZE];

    human_size(data, data_text);
    human_size(sent, sent_text);
    snprintf(out, SAVING_TEXT_SIZE, "Uploaded %s for %s of data.", sent_text,
             data_text);
    return sent < data - data / 10;
}

/* The newest transfer of this blob, or NULL. The caller releases it. */
static json_t *find_transfer(struct cli *c, const char *hash)
{
    json_auto_t *list = api_hint(c, "/api/v1/transfers?limit=50");
    json_t *transfer;
    size_t i;

    json_array_foreach(json_object_get(list, "items"), i, transfer)
    {
        if (strcmp(api_str(transfer, "hash"), hash) == 0)
            return json_incref(transfer);
    }
    return NULL;
}

/* A reader can receive the last bytes just before the transfer has counted them. */
void summary_add_read(struct cli *c, const char *hash)
{
    const struct timespec interval = {.tv_nsec = POLL_MS * 1000000L};
    uint64_t until_ms = clock_mono_ms() + END_TIMEOUT_MS;
    json_t *transfer = cli_shows_progress(c) ? find_transfer(c, hash) : NULL;

    while (strcmp(api_str(transfer, "state"), "running") == 0 &&
           clock_mono_ms() < until_ms) {
        nanosleep(&interval, NULL);
        json_decref(transfer);
        transfer = find_transfer(c, hash);
    }
    if (transfer != NULL)
        summary_add(transfer, false);
    json_decref(transfer);
}

/* "0.4 s", "12 s", "3 min 5 s", "2 h 10 min" */
static void format_elapsed(uint64_t ms, char out[static HUMAN_SIZE])
{
    unsigned s = (unsigned)(ms / 1000);

    if (s < 10)
        snprintf(out, HUMAN_SIZE, "%u.%u s", s, (unsigned)(ms % 1000 / 100));
    else if (s < 60)
        snprintf(out, HUMAN_SIZE, "%u s", s);
    else if (s < 3600)
        snprintf(out, HUMAN_SIZE, "%u min %u s", s / 60, s % 60);
    else
        snprintf(out, HUMAN_SIZE, "%u h %u min", s / 3600, s / 60 % 60);
}

void summary_print(const struct cli *c)
{
    char size[HUMAN_SIZE], elapsed[HUMAN_SIZE], wire[HUMAN_SIZE];
    char saving[SAVING_TEXT_SIZE];

    if (summary_format_saving(total.upload_data, total.upload_sent, saving))
        cli_note(c, "%s", saving);
    if (total.wire == 0 || !cli_shows_progress(c))
        return;
    human_size(max_u64(total.size, total.size_of_parts), size);
    format_elapsed(max_u64(clock_mono_ms() - total.began_ms, total.longest_ms),
                   elapsed);
    human_size(total.wire, wire);
    cli_note(c, "%s in %s: %s transferred", size, elapsed, wire);
}
