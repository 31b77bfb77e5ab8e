/* What tools that tests drive from outside have in common: commands come as
 * lines of standard input, whose end stops the loop; events go as lines of
 * JSON. */
#pragma once

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/loop.h"
#include "crypto/key.h"

struct lines {
    struct loop *loop;
    void (*take)(const char *line, void *arg);
    void *arg;
    uv_poll_t input;
    char text[32768];
    size_t len;
};

/* 64 hex digits, the secret of a key. */
static inline bool read_seed(const char *hex, struct key *out)
{
    uint8_t seed[KEY_SEED_LEN];

    if (strlen(hex) != 2 * sizeof seed)
        return false;
    for (size_t i = 0; i < sizeof seed; i++)
        if (sscanf(hex + 2 * i, "%2hhx", &seed[i]) != 1)
            return false;
    key_from_seed(seed, out);
    return true;
}

/* Prints and frees it. */
static inline void print_event(json_t *event)
{
    json_dumpf(event, stdout, JSON_COMPACT);
    putchar('\n');
    fflush(stdout);
    json_decref(event);
}

static inline void lines_on_input(uv_poll_t *h, int status, int events)
{
    struct lines *l = h->data;
    ssize_t n = read(0, l->text + l->len, sizeof l->text - 1 - l->len);
    char *end;

    (void)status;
    (void)events;
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n <= 0) {
        uv_poll_stop(h);
        loop_stop(l->loop);
        return;
    }
    l->len += (size_t)n;
    l->text[l->len] = '\0';
    while ((end = strchr(l->text, '\n')) != NULL) {
        *end = '\0';
        l->take(l->text, l->arg);
        l->len -= (size_t)(end + 1 - l->text);
        memmove(l->text, end + 1, l->len + 1);
    }
}

/* Take lines until there are no more. `take` and `arg` are set. */
static inline void lines_run(struct lines *l)
{
    uv_poll_init(loop_uv(l->loop), &l->input, 0);
    l->input.data = l;
    uv_poll_start(&l->input, UV_READABLE, lines_on_input);
    loop_run(l->loop);
    uv_close((uv_handle_t *)&l->input, NULL);
}
