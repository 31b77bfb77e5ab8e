/* The writes that other members may forward to a node with trust.publishers.
 *
 * Such a node assumes that any member may be compromised, and the forwarding member chooses the
 * caller's role. No forwarded request may therefore run a program, name a local path, or weaken the
 * check of signatures. Reads change nothing but the cache, and need no decision.
 *
 * Thread: any. */
#pragma once

#include <stdbool.h>

struct call;
struct route;

enum member_write {
    MEMBER_WRITE_UNLISTED, /* denied; a test fails if the route can be forwarded */
    MEMBER_WRITE_ALLOWED,
    MEMBER_WRITE_DENIED
};

/* The decision for a route that is a write. */
enum member_write member_write_of(const struct route *r);

/* [http] May the call proceed? False: replied. */
bool call_check_member_write(struct call *c);
