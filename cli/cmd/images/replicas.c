/* The replicas of a version and their downloads, for `firn images show` and the health. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cli/cmd/images/images.h"
#include "cli/util/human.h"
#include "cli/util/table.h"

static void print_count(const json_t *placement)
{
    const json_t *policy = json_object_get(placement, "replicas");
    uint64_t online = api_u64(placement, "online", 0);
    char text[80];

    if (json_is_null(policy) && api_u64(placement, "wanted", 0) < 2)
        snprintf(text, sizeof text, "%" PRIu64 ", without a policy", online);
    else
        snprintf(text, sizeof text, "%" PRIu64 " of %s%" PRIu64, online,
                 strcmp(api_str(placement, "replicas"), "auto") == 0
                     ? "at least "
                     : "",
                 api_u64(placement, "wanted", 0));
    image_print_field("replicas", text);
}

/* The name of the node `id`, or the id itself if the placement has no name for it. */
static const char *name_of(const json_t *places, const char *id)
{
    const json_t *place;
    size_t i;

    json_array_foreach(places, i, place)
    {
        if (strcmp(api_str(place, "node"), id) == 0 &&
            *api_str(place, "name") != '\0')
            return api_str(place, "name");
    }
    return id;
}

static void append_sources(const json_t *places, const json_t *progress,
                           char *text, size_t size)
{
    const json_t *id;
    size_t i;

    json_array_foreach(json_object_get(progress, "sources"), i, id)
    {
        size_t len = strlen(text);

        if (json_is_string(id))
            snprintf(text + len, size - len, ", %s%.64s", i == 0 ? "from " : "",
                     name_of(places, json_string_value(id)));
    }
}

/* Describe a node that should have a replica, but does not have it yet. */
static void print_wanted(const json_t *places, const json_t *place,
                         uint64_t size, bool has_source)
{
    const json_t *progress = json_object_get(place, "progress");
    const char *name = name_of(places, api_str(place, "node"));
    const char *state = api_str(progress, "state");
    const char *problem = api_str(progress, "error");
    char text[400];

    if (!has_source || !api_flag(place, "connected"))
        problem = api_str(place, "reason");
    if (*problem != '\0')
        snprintf(text, sizeof text, "%.64s: %s", name, problem);
    else if (*state == '\0')
        snprintf(text, sizeof text, "%.64s: no progress reported", name);
    else
        snprintf(text, sizeof text, "%.64s: %u %%, %s", name,
                 human_percent(api_u64(progress, "bytes_done", 0), size),
                 state);
    if (*problem == '\0' && term_is_tty(stdout))
        append_sources(places, progress, text, sizeof text);
    image_print_field(*problem != '\0' ? "missing" : "fetching", text);
}

static uint64_t sum_of(const json_t *places, const char *field)
{
    const json_t *place;
    uint64_t sum = 0;
    size_t i;

    json_array_foreach(places, i, place)
    {
        sum += api_u64(json_object_get(place, "progress"), field, 0);
    }
    return sum;
}

static void print_savings(const json_t *places)
{
    uint64_t copied = sum_of(places, "bytes_copied");
    uint64_t zeros = sum_of(places, "saved_zeros");
    uint64_t compression = sum_of(places, "saved_compression");
    uint64_t wire = sum_of(places, "bytes_wire");
    char sizes[4][HUMAN_SIZE], text[200];

    if (wire == 0)
        return;
    human_size(wire, sizes[0]);
    image_print_field("transferred", sizes[0]);
    human_size(copied + zeros + compression, sizes[0]);
    human_size(copied, sizes[1]);
    human_size(zeros, sizes[2]);
    human_size(compression, sizes[3]);
    snprintf(text, sizeof text,
             "%s (%s from other versions, %s of zeros, %s by compression)",
             sizes[0], sizes[1], sizes[2], sizes[3]);
    image_print_field("saved", text);
}

void image_print_rollout(const json_t *image, const json_t *placement)
{
    const json_t *places = json_object_get(placement, "items"), *place;
    bool has_source = image_has_source(placement);
    size_t i;

    print_count(placement);
    json_array_foreach(places, i, place)
    {
        if (strcmp(api_str(place, "state"), "wanted") == 0)
            print_wanted(places, place, api_u64(image, "size", 0), has_source);
    }
    print_savings(places);
}
