/* A real daemon without peers, services or HTTP server. */
#pragma once

#include <stdio.h>
#include <stdlib.h>

#include "base/loop.h"
#include "server/api/status/events.h"
#include "server/daemon.h"
#include "server/node/node.h"
#include "test.h"

struct daemon_fixture {
    struct config config;
    struct node *node;
    struct daemon *daemon;
};

/* `flag`: one more, or NULL. */
static inline void fixture_open(struct daemon_fixture *f, const char *flag)
{
    static const char *const flags[] = {
        "--p2p.listen=127.0.0.1:0",      "--discovery.mdns.enabled=false",
        "--discovery.lan.enabled=false", "--events.history=64",
        "--events.max_clients=2",        "--events.backlog=16KiB",
        "--workers.threads=1",
    };
    struct errmsg em = {0};
    char dir[300];

    CHECK_OK(config_init(&f->config));
    snprintf(dir, sizeof dir, "--data_dir=%s/node", test_dir());
    CHECK_OK(config_read_flag(&f->config, dir, &em));
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++)
        CHECK_OK(config_read_flag(&f->config, flags[i], &em));
    if (flag != NULL)
        CHECK_OK(config_read_flag(&f->config, flag, &em));
    CHECK_OK(daemon_new(&f->config, &f->daemon, &em));
    f->node = f->daemon->node;
}

static inline void fixture_close(struct daemon_fixture *f)
{
    daemon_free(f->daemon);
    config_clear(&f->config);
}

static inline void fixture_publish(struct daemon_fixture *f,
                                   enum event_type type)
{
    events_publish(f->daemon->events,
                   &(struct event_facts){.type = type, .tag = "t"});
}
