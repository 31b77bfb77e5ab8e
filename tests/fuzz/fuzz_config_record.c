/* links: firn_fleet_configurations */
/* The keys of configurations and their values: each parser gets the complete input. An accepted
 * value survives being formatted and parsed again. */
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "server/fleet/configurations/report.h"
#include "server/fleet/release/stages.h"

static struct slice slice_of(const char *text)
{
    return (struct slice){(const uint8_t *)text, strlen(text)};
}

static void try_key(struct slice input)
{
    char text[CONFIG_KEY_SIZE];
    struct config_key key, again;
    struct slice made;

    if (config_key_parse(input, &key) != ERR_OK)
        return;
    made = key.kind == CONFIG_KEY_REPORT
               ? config_report_key(key.name, &key.node, "/path", text)
               : config_key(key.name,
                            key.kind == CONFIG_KEY_HOLDING ? &key.node : NULL,
                            text);
    REQUIRE(config_key_parse(made, &again) == ERR_OK);
    REQUIRE(again.kind == key.kind && strcmp(again.name, key.name) == 0);
}

static void try_record(struct slice input)
{
    struct config_record record, again;
    struct rollout_target t = {.name = "",
                               .labels = "",
                               .reason = "",
                               .is_online = true,
                               .takes_stages = true};
    char *text;

    if (config_record_parse(input, &record) != ERR_OK)
        return;
    for (size_t i = 0; i < record.len; i++)
        REQUIRE(config_record_find(&record, record.at[i].number) ==
                &record.at[i]);
    REQUIRE(config_record_find(&record, record.last + 1) == NULL);
    text = config_record_format(&record);
    REQUIRE(text != NULL && strlen(text) <= KV_VALUE_MAX);
    REQUIRE(config_record_parse(slice_of(text), &again) == ERR_OK);
    REQUIRE(again.last == record.last && again.len == record.len &&
            again.current == record.current &&
            again.release.admitted.len == record.release.admitted.len);
    (void)release_mark(&again.release, &t);
    (void)release_step(&again.release, &(struct release_timer){0}, &t, 1, 0, 1);
    for (size_t i = 0; i < record.len; i++)
        REQUIRE(strcmp(again.at[i].signature.text,
                       record.at[i].signature.text) == 0);
    free(text);
}

static void try_report(struct slice input)
{
    struct config_report report, again;
    char *text;

    if (config_report_parse(input, &report) != ERR_OK)
        return;
    text = config_report_format(&report);
    REQUIRE(text != NULL);
    REQUIRE(config_report_parse(slice_of(text), &again) == ERR_OK);
    REQUIRE(strcmp(again.path, report.path) == 0 &&
            strcmp(again.error, report.error) == 0);
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct slice input = {data, len};
    struct config_holding holding;

    try_key(input);
    try_record(input);
    try_report(input);
    if (config_holding_parse(input, &holding) == ERR_OK)
        REQUIRE(config_holding_has(&holding, &holding.hashes[holding.len - 1]));
    return 0;
}
