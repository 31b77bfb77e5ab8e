#include "server/fleet/hosts/host.h"

#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "images/labels.h"
#include "peers/membership/members.h"
#include "server/fleet/hosts/presence.h"
#include "server/node/labels.h"

enum err host_labels(const struct host *h, struct buf *out)
{
    return label_changes_apply(h->labels.published, h->labels.changes, false,
                               out);
}

enum err host_has_labels(const struct host *h, const char *where, bool *out)
{
    struct buf labels;
    enum err e;

    buf_init(&labels, SIZE_MAX);
    e = host_labels(h, &labels);
    *out = e == ERR_OK && labels_have((const char *)labels.ptr, where);
    buf_clear(&labels);
    return e;
}

const char *host_find_label(const struct host *h, const char *key, size_t *len)
{
    return labels_find(label_changes_has_key(h->labels.changes, key)
                           ? h->labels.changes
                           : h->labels.published,
                       key, len);
}

static enum host_role merge_role(const struct host_sources *s)
{
    if (s->member == NULL)
        return HOST_UNLISTED;
    return s->member->is_consumer ? HOST_CONSUMER : HOST_FULL_MEMBER;
}

const char *host_merge_name(const struct host_sources *s)
{
    /* A consumer could take the name of another member. */
    if (s->member != NULL && s->member->is_consumer)
        return s->member->name;
    if (s->own_name != NULL)
        return s->own_name;
    if (s->announced_name != NULL)
        return s->announced_name;
    return s->member != NULL ? s->member->name : "";
}

enum host_presence host_merge_presence(const struct host_sources *s)
{
    if (s->is_reachable)
        return HOST_ONLINE;
    if (!s->is_out_of_view)
        return HOST_OFFLINE;
    if (s->listing == LEAF_LISTS_ABSENT)
        return HOST_UNKNOWN;
    return s->listing == LEAF_LISTED ? HOST_ONLINE : HOST_OFFLINE;
}

/* NULL unless the report is a string of complete lines of text. */
static const char *parse_reported_labels(struct slice report)
{
    const char *text = (const char *)report.ptr;

    if (report.len == 0 || memchr(text, '\0', report.len) == NULL)
        return NULL;
    for (const char *line = text; *line != '\0';) {
        size_t len = strcspn(line, "\n");

        if (line[len] != '\n' || !utf8_is_text(line, len))
            return NULL;
        line += len + 1;
    }
    return text;
}

/* The report is the authority, because an entry of the catalogue depends on the host's disk and
 * clock. A stale copy of the report yields only to an entry that this node keeps current. */
static void merge_labels(const struct host_sources *s, struct host *h)
{
    bool has_current_entry = s->catalogue_labels != NULL && !s->is_out_of_view;
    const char *labels = s->own_labels;

    if (labels == NULL && !(s->are_reports_stale && has_current_entry))
        labels = parse_reported_labels(s->reported_labels);
    if (labels == NULL)
        labels = s->catalogue_labels;
    h->has_reported = labels != NULL;
    h->labels.published = labels != NULL ? labels : "";
    h->labels.changes = s->label_changes != NULL ? s->label_changes : "";
}

/* A node without a catalogue, such as one of libfirn, names its site only in its link record. */
static void merge_site(const struct presence_entry *record, struct host *h)
{
    size_t len = 0;
    const char *site = host_find_label(h, "site", &len);

    if (site == NULL)
        site = host_find_label(h, "rack", &len);
    if (site != NULL)
        utf8_copy_text(h->site, sizeof h->site, site, len);
    else if (!h->has_reported &&
             !label_changes_has_key(h->labels.changes, "site"))
        memcpy(h->site, record->site, sizeof h->site);
}

static enum host_storage merge_storage(const struct host_sources *s,
                                       const struct presence_entry *record)
{
    if (record->is_stalled)
        return HOST_STORAGE_STALLED;
    if (!record->has_free_bytes)
        return s->reports_full_disk && !s->are_reports_stale
                   ? HOST_STORAGE_FULL
                   : HOST_STORAGE_UNKNOWN;
    if (record->free_bytes == 0)
        return HOST_STORAGE_FULL;
    return record->is_almost_full ? HOST_STORAGE_LOW : HOST_STORAGE_OK;
}

/* A list of leaves gives the current presence. The values of a record from an earlier fleet view
 * would then appear current too. */
static const struct presence_entry *choose_record(const struct host_sources *s)
{
    static const struct presence_entry none;
    bool is_outdated = !s->is_reachable && s->is_out_of_view &&
                       s->listing != LEAF_LISTS_ABSENT;

    return s->record != NULL && !is_outdated ? s->record : &none;
}

struct host host_merge(const struct host_sources *s)
{
    const struct presence_entry *record = choose_record(s);
    const char *name = host_merge_name(s);
    struct host h = {.id = s->id,
                     .role = merge_role(s),
                     .is_self = s->own_name != NULL,
                     .is_ephemeral =
                         s->member != NULL && s->member->is_ephemeral,
                     .presence = host_merge_presence(s),
                     .is_reachable = s->is_reachable,
                     .last_seen_ms = record->last_seen_ms,
                     .cannot_write = s->reports_full_disk,
                     .has_free_bytes = record->has_free_bytes,
                     .free_bytes = record->free_bytes,
                     .has_cache = record->has_cache,
                     .cache = record->cache,
                     .cache_ms = record->cache_ms};

    assert(!h.is_self || h.presence == HOST_ONLINE); /* invariant 1 */
    assert(h.presence != HOST_UNKNOWN || h.role == HOST_CONSUMER);
    utf8_copy_text(h.name, sizeof h.name, name, strlen(name));
    memcpy(h.version, record->version, sizeof h.version);
    merge_labels(s, &h);
    merge_site(record, &h);
    if (h.presence == HOST_ONLINE)
        h.storage = merge_storage(s, record);
    return h;
}
