#include "server/holds/kinds.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "images/copies.h"
#include "images/leases.h"
#include "images/pins.h"
#include "server/published/replicas.h"
#include "server/rollout/deliveries.h"

const struct hold_kind_row hold_kinds[HOLD_KIND_COUNT] = {
#define HOLD_KIND_ROW(name, text, drain, scope, release)                       \
    {text, DRAIN_##drain, SCOPE_##scope, release},
    HOLD_KINDS(HOLD_KIND_ROW)
#undef HOLD_KIND_ROW
};

static enum hold_kind kind_of_tag(const char *tag, struct hold_subject *s)
{
    if (copies_parse_tag(tag, s->name, s->version))
        return HOLD_IMAGE;
    if (pins_parse_tag(tag, s->name, s->version))
        return HOLD_PIN;
    if (deliveries_parse_tag(tag, s->name, s->version))
        return HOLD_ROLLOUT;
    *s = (struct hold_subject){0};
    if (config_parse_replica_tag(tag, s->name))
        return HOLD_CONFIGURATION;
    return strncmp(tag, LEASE_TAG, strlen(LEASE_TAG)) == 0 ? HOLD_BASE
                                                           : HOLD_TAG;
}

enum hold_kind hold_kind_of(const struct store_reason *r,
                            struct hold_subject *subject)
{
    *subject = (struct hold_subject){0};
    switch (r->kind) {
    case REASON_TAG:
        return kind_of_tag(r->name, subject);
    case REASON_VALUE:
        return HOLD_DOCUMENT;
    case REASON_CACHED:
        return HOLD_CACHE;
    default:
        return r->is_sequence ? HOLD_FOLDER : HOLD_FILE;
    }
}

void hold_format_name(const struct store_reason *r,
                      const struct hold_subject *subject,
                      char out[static HOLD_NAME_SIZE])
{
    if (*subject->name != '\0')
        snprintf(out, HOLD_NAME_SIZE, "%.127s%s%.127s", subject->name,
                 *subject->version != '\0' ? ":" : "", subject->version);
    else if (*r->name != '\0')
        utf8_copy_text(out, HOLD_NAME_SIZE, r->name, strlen(r->name));
    else if (r->kind == REASON_VALUE)
        node_id_short(&r->doc, out);
    else
        hash_format_short(&r->hash, out);
}
