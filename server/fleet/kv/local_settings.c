#include "server/fleet/kv/local_settings.h"

#include <string.h>

#include "server/fleet/kv/shared_settings.h"
#include "server/node/node.h"

#define LIMIT_SOURCE "limits"
#define LINE_SIZE 1024

static const char *const source_names[] = {
    [CONFIG_FILE] = "file", [CONFIG_ENV] = "env", [CONFIG_FLAG] = "flag"};

static enum err write_value(const struct config *c, size_t at, struct buf *out)
{
    enum err e = buf_printf(out, "%s %s ", config_settings[at].name,
                            source_names[c->origin[at].source]);

    if (e == ERR_OK)
        e = config_format(c, at, out);
    return e == ERR_OK ? buf_add_u8(out, '\n') : e;
}

enum err local_settings_write(const struct node *n, struct buf *out)
{
    struct limits_inherited inherited = n->limits.inherited;
    enum err e = ERR_OK;

    for (size_t i = 0; i < config_settings_len && e == ERR_OK; i++) {
        const struct setting *s = &config_settings[i];
        const bool *is_inherited = limits_find_inherited(&inherited, s->name);

        if (setting_is_shared(s) &&
            n->config->origin[i].source > CONFIG_CLUSTER)
            e = write_value(n->config, i, out);
        if (e == ERR_OK && is_inherited != NULL && !*is_inherited)
            e = buf_printf(out, "%s " LIMIT_SOURCE "\n", s->name);
    }
    /* An empty value would delete the report. */
    return e == ERR_OK ? buf_add_u8(out, '\n') : e;
}

/* Settings that can be shared own no memory, so setting one in a shallow copy is safe. */
static void read_line(char *line, struct local_settings *out)
{
    const char *name = strsep(&line, " "), *source = strsep(&line, " ");
    size_t at = config_find(name);

    if (source == NULL || at == config_settings_len ||
        !setting_is_shared(&config_settings[at]))
        return;
    if (strcmp(source, LIMIT_SOURCE) == 0)
        out->has_limit[at] = true;
    for (enum config_source s = CONFIG_FILE; s <= CONFIG_FLAG; s++)
        if (line != NULL && strcmp(source, source_names[s]) == 0)
            (void)!config_set(&out->config, name, line, s, NULL, NULL);
}

void local_settings_read(struct slice report, const struct config *defaults,
                         struct local_settings *out)
{
    const uint8_t *end;

    *out = (struct local_settings){.config = *defaults};
    while (report.len > 0 &&
           (end = memchr(report.ptr, '\n', report.len)) != NULL) {
        size_t len = (size_t)(end - report.ptr);
        char line[LINE_SIZE];

        if (len < sizeof line) {
            memcpy(line, report.ptr, len);
            line[len] = '\0';
            read_line(line, out);
        }
        report = (struct slice){end + 1, report.len - len - 1};
    }
}
