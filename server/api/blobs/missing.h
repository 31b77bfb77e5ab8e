/* The field `missing` of a response: the members that a query did not cover. */
#pragma once

#include <jansson.h>
#include <stddef.h>

#include "peers/lookup.h"

struct hosts;

/* [loop] A new array; NULL if memory runs out. */
json_t *json_missing(struct hosts *hosts, const struct lookup_missing *at,
                     size_t len);

/* Add the field to `body`, unless `missing` is NULL or empty. Takes `body`; borrows `missing`. */
json_t *json_put_missing(json_t *body, json_t *missing);
