#include "server/api/cluster/displaced.h"

#include "server/api/files/file_item.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/http/json.h"

#define LISTED_MAX 1000

void displaced_prepare(struct displaced_files *f, const struct daemon *d)
{
    f->home = file_list_home(d->files);
    f->rows = store_files_totals(d->node->store).rows;
}

/* A member that only reconnects keeps its list. */
static bool has_brought_files(const struct displaced_files *f,
                              const struct daemon *d)
{
    return f->rows > 0 && file_list_home(d->files) != f->home;
}

static bool is_consumer(const struct daemon *d)
{
    return node_is_consumer(d->node, &d->node->key.id);
}

bool displaced_is_ready(const struct displaced_files *f, const struct daemon *d)
{
    return !has_brought_files(f, d) || is_consumer(d) ||
           file_list_has_compared(d->files);
}

void displaced_list(struct displaced_files *f, const struct daemon *d)
{
    const struct file_list_displaced all = file_list_get_displaced(d->files);
    struct file_entry entry;
    struct file_item item;
    struct cursor c;

    f->items = json_array();
    f->is_compared = displaced_is_ready(f, d);
    if (!has_brought_files(f, d))
        return;
    f->count = is_consumer(d) ? f->rows : all.count;
    cursor_init(&c, all.entries.ptr, all.entries.len);
    for (size_t i = 0; i < LISTED_MAX && file_entry_read(&c, &entry); i++) {
        file_item_set(&item, d, &entry);
        f->items = json_push(f->items, json_file_item(&item));
    }
}

void displaced_clear(struct displaced_files *f)
{
    json_decref(f->items);
}
