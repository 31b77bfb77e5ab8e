/* Parses the keys and values of catalogue entries. Any member can write entries, so this input is
 * untrusted. */
#include "images/catalogue_int.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/minmax.h"
#include "base/text.h"
#include "crypto/tree.h"
#include "images/channel_history.h"
#include "images/labels.h"
#include "images/lifecycle/doubts.h"
#include "images/placement.h"
#include "images/usage.h"

const char *const lease_use_names[] = {
    [USE_NONE] = "none", [USE_RECENT] = "recent", [USE_OPEN] = "open"};

const char *const overlay_base_names[] = {[BASE_PENDING] = "pending",
                                          [BASE_COMPLETE] = "complete",
                                          [BASE_STALLED] = "stalled",
                                          [BASE_UNAVAILABLE] = "unavailable"};

static void clear_signatures(struct catalogue_record *r)
{
    for (size_t i = 0; i < r->image.signatures_len; i++)
        free(r->signatures[i].text);
    free(r->signatures);
    r->image.signatures = r->signatures = NULL;
    r->image.signatures_len = 0;
}

void entry_free(struct catalogue_record *r)
{
    list_remove(&r->shortage);
    list_remove(&r->anticipated);
    clear_signatures(r);
    free(r->refusal);
    free(r->json);
    free(r->description);
    free(r->labels);
    free(r->progress);
    free(r->overlay);
    free(r->doubt);
    free(r->state);
    ranges_clear(&r->boot);
    free(r);
}

/* Copy the next component of a key. Returns false if it is missing or too long. */
static bool take_part(const char **at, char *out, size_t size)
{
    const char *end = strchr(*at, '/');
    size_t len = end != NULL ? (size_t)(end - *at) : size;

    if (len >= size)
        return false;
    memcpy(out, *at, len);
    out[len] = '\0';
    *at = end + 1;
    return true;
}

static bool take_name(const char **at, char out[static IMAGE_NAME_SIZE])
{
    return take_part(at, out, IMAGE_NAME_SIZE) && image_name_is_valid(out);
}

/* Only one spelling of an id is accepted, so that a node cannot be counted twice. */
static bool take_node(const char **at, struct node_id *out)
{
    char hex[NODE_ID_HEX_SIZE], canonical[NODE_ID_HEX_SIZE];

    if (!take_part(at, hex, sizeof hex) ||
        node_id_parse(hex, out, NULL) != ERR_OK)
        return false;
    node_id_hex(out, canonical);
    return strcmp(hex, canonical) == 0;
}

static bool parse_image_key(const char **at, struct catalogue_record *r)
{
    char hash[HASH_TEXT_SIZE];

    return take_name(at, r->image.name) && take_name(at, r->image.version) &&
           take_part(at, hash, sizeof hash) &&
           hash_parse(hash, &r->image.hash) == ERR_OK;
}

static bool parse_channel_key(const char **at, struct catalogue_record *r)
{
    return take_name(at, r->image.name) && take_name(at, r->channel);
}

static bool parse_node_key(const char **at, struct catalogue_record *r)
{
    return take_node(at, &r->node);
}

static bool parse_name_key(const char **at, struct catalogue_record *r)
{
    return take_name(at, r->image.name);
}

static bool parse_version_key(const char **at, struct catalogue_record *r)
{
    return take_name(at, r->image.name) && take_name(at, r->image.version);
}

static bool parse_copy_key(const char **at, struct catalogue_record *r)
{
    return parse_version_key(at, r) && take_node(at, &r->node);
}

static bool parse_lease_key(const char **at, struct catalogue_record *r)
{
    return parse_image_key(at, r) && take_node(at, &r->node);
}

/* The key alone keeps the base, because the value may arrive later. */
static bool parse_overlay_key(const char **at, struct catalogue_record *r)
{
    struct registered_overlay v = {0};

    if (!parse_lease_key(at, r) || !take_part(at, v.id, sizeof v.id) ||
        strspn(v.id, "0123456789abcdef") != OVERLAY_ID_SIZE - 1 ||
        (r->overlay = malloc(sizeof v)) == NULL)
        return false;
    memcpy(v.name, r->image.name, sizeof v.name);
    memcpy(v.version, r->image.version, sizeof v.version);
    v.hash = r->image.hash;
    v.node = r->node;
    *r->overlay = v;
    return true;
}

static bool parse_doubt_key(const char **at, struct catalogue_record *r)
{
    char digits[HASH_TEXT_SIZE];
    struct hash id;

    if (!parse_image_key(at, r) ||
        (r->doubt = calloc(1, sizeof *r->doubt)) == NULL)
        return false;
    hash_bytes(r->key, strlen(r->key), &id);
    hash_format(&id, digits);
    memcpy(r->doubt->id, digits, OVERLAY_ID_SIZE - 1);
    memcpy(r->doubt->name, r->image.name, IMAGE_NAME_SIZE);
    memcpy(r->doubt->version, r->image.version, IMAGE_NAME_SIZE);
    r->doubt->hash = r->image.hash;
    return true;
}

static bool parse_boot_key(const char **at, struct catalogue_record *r)
{
    char hash[HASH_TEXT_SIZE];

    return take_part(at, hash, sizeof hash) &&
           hash_parse(hash, &r->image.hash) == ERR_OK;
}

static const struct {
    const char *key;
    bool (*parse)(const char **at, struct catalogue_record *r);
} entry_keys[] = {[ENTRY_IMAGE] = {IMAGE_KEY, parse_image_key},
                  [ENTRY_CHANNEL] = {CHANNEL_KEY, parse_channel_key},
                  [ENTRY_NODE] = {NODE_KEY, parse_node_key},
                  [ENTRY_POLICY] = {POLICY_KEY, parse_version_key},
                  [ENTRY_COPY] = {COPY_KEY, parse_copy_key},
                  [ENTRY_LEASE] = {LEASE_KEY, parse_lease_key},
                  [ENTRY_DRAIN] = {DRAIN_KEY, parse_node_key},
                  [ENTRY_AUTO] = {AUTO_KEY, parse_name_key},
                  [ENTRY_LATER] = {LATER_KEY, parse_name_key},
                  [ENTRY_PROGRESS] = {PROGRESS_KEY, parse_node_key},
                  [ENTRY_OVERLAY] = {OVERLAY_KEY, parse_overlay_key},
                  [ENTRY_PIN] = {PIN_KEY, parse_lease_key},
                  [ENTRY_REMOVAL] = {REMOVAL_KEY, parse_image_key},
                  [ENTRY_DOUBT] = {DOUBT_KEY, parse_doubt_key},
                  [ENTRY_BOOT] = {BOOT_KEY, parse_boot_key}};

void entry_parse_key(struct catalogue_record *r)
{
    for (enum entry_kind k = ENTRY_IMAGE; k <= ENTRY_BOOT; k++) {
        size_t len = strlen(entry_keys[k].key);
        const char *at = r->key + len;

        if (strncmp(r->key, entry_keys[k].key, len) == 0 &&
            entry_keys[k].parse(&at, r) && *at == '\0')
            r->kind = k;
    }
}

struct catalogue_record *entry_ensure_channel(struct map *records,
                                              const char *key)
{
    struct catalogue_record *r;
    struct hash id;

    hash_map_key(key, strlen(key), &id);
    r = map_get(records, &id);
    if (r != NULL || (r = calloc(1, sizeof *r)) == NULL)
        return r;
    snprintf(r->key, sizeof r->key, "%s", key);
    entry_parse_key(r);
    r->is_read = true;
    r->state = calloc(1, sizeof *r->state);
    if (r->state != NULL && map_set(records, &id, r) == ERR_OK)
        return r;
    entry_free(r);
    return NULL;
}

/* Serialize the metadata again, so that clients never receive another node's raw JSON. */
static char *make_json(const struct image *im, json_t *metadata)
{
    char hash[HASH_TEXT_SIZE], *text = NULL;
    json_t *all;

    hash_format(&im->hash, hash);
    all = json_pack("{s:s, s:s, s:s}", "name", im->name, "version", im->version,
                    "hash", hash);
    if (all != NULL && json_object_update_missing(all, metadata) == 0)
        text = json_dumps(all, JSON_COMPACT);
    json_decref(all);
    return text;
}

static void copy_word(const json_t *metadata, const char *name,
                      char out[static IMAGE_WORD_SIZE])
{
    const char *text = json_string_value(json_object_get(metadata, name));

    snprintf(out, IMAGE_WORD_SIZE, "%s", text != NULL ? text : "");
}

bool image_parent_parse(json_t *json, struct image_parent *out)
{
    const char *name, *version, *hash_text;
    struct hash hash;

    *out = (struct image_parent){0};
    if (json_unpack(json, "{s:s, s:s, s:s !}", "name", &name, "version",
                    &version, "hash", &hash_text) != 0 ||
        !image_name_is_valid(name) || !image_name_is_valid(version) ||
        hash_parse(hash_text, &hash) != ERR_OK)
        return false;
    snprintf(out->name, sizeof out->name, "%s", name);
    snprintf(out->version, sizeof out->version, "%s", version);
    out->hash = hash;
    return true;
}

static bool is_own_parent(const struct image *im)
{
    return strcmp(im->parent.name, im->name) == 0 &&
           strcmp(im->parent.version, im->version) == 0 &&
           hash_equal(&im->parent.hash, &im->hash);
}

static bool copy_strings(struct catalogue_record *r, json_t *metadata)
{
    const char *text =
        json_string_value(json_object_get(metadata, "description"));

    if (!image_parent_parse(json_object_get(metadata, "parent"),
                            &r->image.parent) ||
        is_own_parent(&r->image)) {
        r->image.parent = (struct image_parent){0};
        (void)json_object_del(metadata, "parent");
    }
    free(r->json);
    free(r->description);
    free(r->labels);
    r->image.json = r->json = make_json(&r->image, metadata);
    r->image.description = r->description = strdup(text != NULL ? text : "");
    r->image.labels = r->labels =
        labels_from_json(json_object_get(metadata, "labels"));
    return r->json != NULL && r->description != NULL && r->labels != NULL;
}

/* Malformed signatures are skipped, like those beyond the limit. */
static bool copy_signatures(struct catalogue_record *r, const json_t *all)
{
    size_t len = (size_t)min_u64(json_array_size(all), IMAGE_SIGNATURES_MAX);

    clear_signatures(r);
    if (len == 0)
        return true;
    r->image.signatures = r->signatures = calloc(len, sizeof *r->signatures);
    for (size_t i = 0; i < len && r->signatures != NULL; i++) {
        struct image_signature *s = &r->signatures[r->image.signatures_len];
        const char *text = json_string_value(
            json_object_get(json_array_get(all, i), "signature"));
        uint64_t id;

        if (text == NULL || minisign_signature_id(text, &id) != ERR_OK)
            continue;
        minisign_id_format(id, s->key_id);
        s->text = strdup(text);
        if (s->text == NULL)
            return false;
        r->image.signatures_len++;
    }
    return r->signatures != NULL;
}

/* A client believes that its own node has computed these fields of a response. */
static void drop_local_fields(const struct image *im, json_t *metadata)
{
    static const char *const fields[] = {
        "signatures",      "refused",         "nbd_socket",   "state",
        "conflict",        "channels",        "in_use",       "overlays",
        "readers",         "replicas",        "counter",      "expires",
        "signed_channels", "channel_refused", "fallback_for", "boot_profile"};

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        (void)json_object_del(metadata, fields[i]);
    /* A signature covers only the size. */
    if (im->format == IMAGE_RAW || im->format == IMAGE_ISO)
        (void)json_object_set_new(metadata, "virtual_size",
                                  json_integer((json_int_t)im->size));
}

/* The mark has the name of a local field, so no response shows it, even that of a member with 0.9.0.
 * Such a member would refuse an unknown field when a client sends the response back. */
bool entry_write_default(json_t *metadata, const struct image *im)
{
    return (im != NULL && !im->has_default) ||
           json_object_set_new(metadata, "replicas", json_string("default")) ==
               0;
}

static bool parse_image(struct catalogue_record *r, json_t *metadata)
{
    struct image *im = &r->image;
    const json_t *size = json_object_get(metadata, "size");
    const json_t *allocated = json_object_get(metadata, "allocated_size");
    const char *format = json_string_value(json_object_get(metadata, "format"));
    const char *added = json_string_value(json_object_get(metadata, "added"));
    const char *node = json_string_value(json_object_get(metadata, "node"));
    const char *replicas =
        json_string_value(json_object_get(metadata, "replicas"));

    if (!json_is_integer(size) || json_integer_value(size) < 0 ||
        format == NULL || image_format_parse(format) == IMAGE_FORMAT_COUNT)
        return false;
    im->size = (uint64_t)json_integer_value(size);
    im->allocated = im->size;
    if (json_is_integer(allocated) &&
        (uint64_t)json_integer_value(allocated) <= im->size)
        im->allocated = (uint64_t)json_integer_value(allocated);
    else
        json_object_del(metadata, "allocated_size");
    im->format = image_format_parse(format);
    im->has_default = replicas != NULL && strcmp(replicas, "default") == 0;
    snprintf(im->added, sizeof im->added, "%s", added != NULL ? added : "");
    if (node == NULL || node_id_parse(node, &r->node, NULL) != ERR_OK)
        r->node = (struct node_id){0};
    copy_word(metadata, "os", im->os);
    copy_word(metadata, "arch", im->arch);
    if (!copy_signatures(r, json_object_get(metadata, "signatures")))
        return false;
    drop_local_fields(im, metadata);
    return copy_strings(r, metadata);
}

/* An entry that 0.4.0 wrote has the content of an unsigned channel only in the history. */
static void read_promoted_hash(const json_t *history, struct channel_target *t)
{
    struct channel_history h;

    if (!hash_equal(&t->hash, &(struct hash){0}))
        return;
    channel_history_parse(history, &h);
    if (h.len > 0 && strcmp(h.moves[0].to, t->version) == 0)
        t->hash = h.moves[0].hash;
}

static bool parse_channel(struct catalogue_record *r, json_t *metadata)
{
    if (r->state == NULL)
        r->state = calloc(1, sizeof *r->state);
    if (r->state == NULL || !channel_target_parse(metadata, &r->state->target))
        return false;
    read_promoted_hash(json_object_get(metadata, "history"), &r->state->target);
    memcpy(r->image.version, r->state->target.version, sizeof r->image.version);
    free(r->json);
    r->json = json_dumps(json_object_get(metadata, "history"), JSON_COMPACT);
    return true;
}

static bool take_labels(struct catalogue_record *r, const json_t *labels)
{
    free(r->labels);
    r->labels = labels_from_json(labels);
    return r->labels != NULL;
}

static bool parse_node(struct catalogue_record *r, json_t *metadata)
{
    const char *day = json_string_value(json_object_get(metadata, "day"));
    json_int_t full_from =
        json_integer_value(json_object_get(metadata, "full_from"));

    r->weight =
        (uint8_t)json_integer_value(json_object_get(metadata, "weight"));
    r->is_full = json_is_true(json_object_get(metadata, "full"));
    r->full_from = full_from > 0 ? (uint64_t)full_from : 0;
    snprintf(r->day, sizeof r->day, "%s", day != NULL ? day : "");
    return take_labels(r, json_object_get(metadata, "labels"));
}

static bool parse_drain(struct catalogue_record *r, json_t *metadata)
{
    const json_t *epoch = json_object_get(metadata, "epoch");

    r->epoch = (uint32_t)json_integer_value(epoch);
    return json_is_integer(epoch) && json_integer_value(epoch) == r->epoch;
}

static bool parse_policy(struct catalogue_record *r, json_t *metadata)
{
    const json_t *replicas = json_object_get(metadata, "replicas");

    copy_word(metadata, "spread", r->spread);
    r->replicas = json_is_integer(replicas) && json_integer_value(replicas) > 0
                      ? (size_t)json_integer_value(replicas)
                      : PLACEMENT_ALL;
    return (json_is_integer(replicas) || json_is_string(replicas)) &&
           take_labels(r, json_object_get(metadata, "where"));
}

struct placement_policy entry_policy(const struct catalogue_record *r)
{
    return (struct placement_policy){
        .replicas = r->replicas, .where = r->labels, .spread = r->spread};
}

json_t *entry_format_policy(const struct placement_policy *policy)
{
    return json_pack("{s:o, s:s, s:o}", "replicas",
                     policy->replicas == PLACEMENT_ALL
                         ? json_string("all")
                         : json_integer((json_int_t)policy->replicas),
                     "spread", policy->spread, "where",
                     labels_to_json(policy->where));
}

static bool parse_later(struct catalogue_record *r, json_t *metadata)
{
    const char *since = json_string_value(json_object_get(metadata, "since"));

    if (since == NULL || strlen(since) >= sizeof r->since)
        return false;
    memcpy(r->since, since, strlen(since) + 1);
    return parse_policy(r, metadata);
}

static bool parse_auto(struct catalogue_record *r, json_t *metadata)
{
    json_int_t seconds =
        json_integer_value(json_object_get(metadata, "unused_after_s"));

    r->unused_after_ms = (uint64_t)seconds * 1000;
    return seconds >= 0 && seconds <= USAGE_UNUSED_AFTER_MAX_S &&
           parse_policy(r, metadata) && r->replicas != PLACEMENT_ALL;
}

static bool parse_copy(struct catalogue_record *r, json_t *metadata)
{
    const char *hash = json_string_value(json_object_get(metadata, "hash"));

    r->is_inherited = json_is_true(json_object_get(metadata, "inherited"));
    return hash != NULL && hash_parse(hash, &r->image.hash) == ERR_OK;
}

static bool parse_lease(struct catalogue_record *r, json_t *metadata)
{
    json_int_t read_ms =
        json_integer_value(json_object_get(metadata, "read_ms"));
    json_int_t used_ms =
        json_integer_value(json_object_get(metadata, "used_ms"));
    const char *use = json_string_value(json_object_get(metadata, "use"));

    r->read_ms = (uint64_t)read_ms;
    r->has_overlay = json_is_true(json_object_get(metadata, "overlay"));
    r->has_doubt = json_is_true(json_object_get(metadata, "doubt"));
    r->use =
        (struct use_report){.used_ms = used_ms > 0 ? (uint64_t)used_ms : 0};
    for (enum use_kind k = USE_RECENT; k <= USE_OPEN && use != NULL; k++)
        if (strcmp(use, lease_use_names[k]) == 0)
            r->use.kind = k;
    return read_ms > 0;
}

static bool parse_progress(struct catalogue_record *r, json_t *metadata)
{
    if (r->progress == NULL)
        r->progress = malloc(sizeof *r->progress);
    if (r->progress != NULL)
        progress_parse(metadata, r->progress);
    return r->progress != NULL;
}

bool entry_parse_overlay(const json_t *value, struct registered_overlay *out)
{
    const char *host = json_string_value(json_object_get(value, "host"));
    const char *path = json_string_value(json_object_get(value, "path"));
    const char *base = json_string_value(json_object_get(value, "base"));
    json_int_t size = json_integer_value(json_object_get(value, "size"));
    json_int_t registered_ms =
        json_integer_value(json_object_get(value, "registered_ms"));

    if (host == NULL || path == NULL || size < 0 || registered_ms < 0)
        return false;
    utf8_copy_text(out->host, sizeof out->host, host, strlen(host));
    utf8_copy_text(out->path, sizeof out->path, path, strlen(path));
    out->size = (uint64_t)size;
    out->registered_ms = (uint64_t)registered_ms;
    out->is_by_name = json_is_true(json_object_get(value, "by_name"));
    out->is_temporary = json_is_true(json_object_get(value, "temporary"));
    out->is_visible = json_is_true(json_object_get(value, "visible"));
    out->is_ended = json_is_true(json_object_get(value, "unregistered"));
    out->base = BASE_PENDING;
    for (enum base_state s = BASE_COMPLETE;
         s <= BASE_UNAVAILABLE && base != NULL; s++)
        if (strcmp(base, overlay_base_names[s]) == 0)
            out->base = s;
    return true;
}

static bool parse_overlay(struct catalogue_record *r, json_t *metadata)
{
    return entry_parse_overlay(metadata, r->overlay);
}

static bool parse_doubt(struct catalogue_record *r, json_t *metadata)
{
    struct doubt *d = r->doubt;
    const char *node, *holder;
    json_int_t size, allocated;

    if (json_unpack(metadata, "{s:s, s:s, s:I, s:I}", "node", &node, "holder",
                    &holder, "size", &size, "allocated_size",
                    &allocated) != 0 ||
        size < 0 || allocated < 0)
        return false;
    d->size = (uint64_t)size;
    d->allocated = (uint64_t)allocated;
    if (node_id_parse(holder, &d->holder, NULL) != ERR_OK)
        d->holder = (struct node_id){0};
    return node_id_parse(node, &d->node, NULL) == ERR_OK;
}

/* The key says everything. */
static bool parse_pin(struct catalogue_record *r, json_t *metadata)
{
    return true;
}

static bool parse_removal(struct catalogue_record *r, json_t *metadata)
{
    const char *node = json_string_value(json_object_get(metadata, "node"));

    if (node == NULL || node_id_parse(node, &r->node, NULL) != ERR_OK)
        r->node = (struct node_id){0};
    free(r->json);
    r->json = json_dumps(metadata, JSON_COMPACT);
    return r->json != NULL;
}

/* The "groups" array consists of pairs: the number of groups that the VM skipped, followed by
 * the number that it read. A group is TREE_GROUP bytes. */
static bool parse_boot(struct catalogue_record *r, json_t *metadata)
{
    const json_t *groups = json_object_get(metadata, "groups");
    uint64_t end = 0;

    ranges_clear(&r->boot);
    for (size_t i = 0; i + 1 < json_array_size(groups); i += 2) {
        json_int_t skip = json_integer_value(json_array_get(groups, i));
        json_int_t read = json_integer_value(json_array_get(groups, i + 1));
        uint64_t begin = end + (uint64_t)skip * TREE_GROUP;

        if (skip < 0 || skip > INT32_MAX || read < 1 || read > INT32_MAX)
            return false;
        end = begin + (uint64_t)read * TREE_GROUP;
        if (ranges_add(&r->boot, begin, end) != ERR_OK)
            return false;
    }
    return r->boot.len > 0;
}

bool entry_parse_value(struct catalogue_record *r, const struct slice *value)
{
    static bool (*const parse[])(struct catalogue_record *r,
                                 json_t *metadata) = {
        [ENTRY_IMAGE] = parse_image,     [ENTRY_CHANNEL] = parse_channel,
        [ENTRY_NODE] = parse_node,       [ENTRY_POLICY] = parse_policy,
        [ENTRY_COPY] = parse_copy,       [ENTRY_BOOT] = parse_boot,
        [ENTRY_LEASE] = parse_lease,     [ENTRY_DRAIN] = parse_drain,
        [ENTRY_AUTO] = parse_auto,       [ENTRY_PROGRESS] = parse_progress,
        [ENTRY_OVERLAY] = parse_overlay, [ENTRY_LATER] = parse_later,
        [ENTRY_PIN] = parse_pin,         [ENTRY_REMOVAL] = parse_removal,
        [ENTRY_DOUBT] = parse_doubt};
    /* A removal contains the value of an image. */
    size_t max_len =
        r->kind == ENTRY_REMOVAL ? 2 * IMAGE_JSON_MAX : IMAGE_JSON_MAX;
    json_t *metadata = value->len > 0 && value->len <= max_len
                           ? json_loadb((const char *)value->ptr, value->len,
                                        JSON_REJECT_DUPLICATES, NULL)
                           : NULL;
    bool is_valid = json_is_object(metadata) && parse[r->kind](r, metadata);

    json_decref(metadata);
    return is_valid;
}
