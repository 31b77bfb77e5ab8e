/* For commands that a whole fleet runs at once, and that show nothing about other hosts. */
#pragma once

#include <stdbool.h>

struct http;

/* With `skips`, requests of `h` do not make a consumer fetch the state of the other consumers. */
void http_skip_fleet_view(struct http *h, bool skips);
