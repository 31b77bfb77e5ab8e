#include "cli/cmd/configs/follow_drift.h"

#include "cli/cmd/configs/follow_inventory.h"

void drift_clear(struct follow_drift *d)
{
    json_decref(d->cache);
    json_decref(d->present);
    json_decref(d->loaded);
    *d = (struct follow_drift){0};
}

bool drift_scan(struct follow_drift *d, const char *path, json_t *files)
{
    json_auto_t *known = json_pack("[O?]", files), *now = NULL;

    if (d->cache == NULL)
        d->cache = json_object();
    if (known == NULL ||
        inventory_rescan(path, known, d->cache, &now, NULL) != ERR_OK ||
        json_equal(now, d->present))
        return false;
    json_decref(d->present);
    d->present = json_incref(now);
    return true;
}

void drift_reset(struct follow_drift *d, const char *path, json_t *files)
{
    drift_clear(d);
    (void)drift_scan(d, path, files);
    d->loaded = json_incref(d->present);
}

const char *drift_find(const struct follow_drift *d, json_t *files,
                       bool allows_edits)
{
    const char *key;
    json_t *value;

    json_object_foreach(d->present != NULL ? files : NULL, key, value)
    {
        const json_t *now = json_object_get(d->present, key);

        if ((now == NULL || (!allows_edits && !json_equal(now, value))) &&
            (d->loaded == NULL ||
             json_equal(json_object_get(d->loaded, key), value)))
            return key;
    }
    return NULL;
}

bool drift_is_restorable(const struct follow_drift *d, const json_t *files)
{
    const char *key;
    json_t *value;

    json_object_foreach(d->present, key, value)
    {
        if (!json_equal(json_object_get(files, key), value))
            return false;
    }
    return true;
}
