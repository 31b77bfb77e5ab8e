/* GET /files: a page of the cluster's names, or of their former versions.
 *
 * A cursor is a position in the order of names. For former versions, a version precedes the position. */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "server/api/auth/login.h"
#include "server/api/blobs/blobs.h"
#include "server/api/files/file_item.h"
#include "server/api/files/files.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/files/files.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* A search ends its page after this many former versions, so that it does not occupy the store. */
#define FORMER_SCAN_MAX 20000

struct file_position {
    uint64_t version_be; /* of a former version; the page continues below it */
    char name[FILE_POSITION_SIZE];
};

struct listed_file {
    struct file_item item;
    uint64_t ended_ms; /* of a former version */
};

struct file_page_job {
    struct http_job job;
    struct file_selector selector;
    struct file_lookup lookup;
    bool wants_former;
    uint64_t from_version;
    size_t scanned;
    /* ---- */
    struct listed_file *files; /* selector.limit elements */
    size_t len;
    struct file_position next; /* without a name: this is the last page */
    uint64_t names;            /* in this node's complete list */
};

/* ---- former versions ------------------------------------------------------------*/

static bool contains_text(const struct file_selector *s, const char *name)
{
    uint8_t text[NAME_FOLDED_MAX(FILE_TEXT_MAX)];
    uint8_t rest[NAME_FOLDED_MAX(FILE_NAME_MAX)];

    name += strlen(s->name);
    return memmem(rest, name_fold(name, strlen(name), rest), text,
                  name_fold(s->text, strlen(s->text), text)) != NULL;
}

/* Runs on the store thread. ERR_LIMIT ends the page. */
static enum err take_former(const struct file_entry *e, uint64_t ended_ms,
                            void *arg)
{
    struct file_page_job *p = arg;
    const struct file_selector *s = &p->selector;

    if (strncmp(e->name, s->name, strlen(s->name)) != 0)
        return ERR_NOT_FOUND;
    if (p->len == s->limit || p->scanned++ == FORMER_SCAN_MAX)
        return ERR_LIMIT;
    p->next.version_be = htobe64(e->version);
    memcpy(p->next.name, e->name, strlen(e->name) + 1);
    if (ended_ms + FILE_FORMER_MS > clock_wall_ms() &&
        contains_text(s, e->name))
        p->files[p->len++] = (struct listed_file){{.entry = *e}, ended_ms};
    return ERR_OK;
}

static enum err read_former(struct db *db, void *arg)
{
    struct file_page_job *p = arg;
    const struct file_selector *s = &p->selector;
    enum err e =
        strcmp(s->from, s->name) >= 0 && s->from[0] != '\0'
            ? file_former_walk(db, s->from, p->from_version, take_former, p)
            : file_former_walk(db, s->name, INT64_MAX, take_former, p);

    if (e != ERR_LIMIT)
        p->next.name[0] = '\0';
    return e == ERR_LIMIT || e == ERR_NOT_FOUND ? ERR_OK : e;
}

static void on_former(enum err e, void *arg)
{
    struct file_page_job *p = arg;

    for (size_t i = 0; e == ERR_OK && i < p->len; i++) {
        const struct file_entry entry = p->files[i].item.entry;

        file_item_set(&p->files[i].item, p->job.daemon, &entry);
    }
    job_finish(&p->job, e);
}

/* ---- on the loop ----------------------------------------------------------------*/

/* For former versions, the query has only stored the members' newer entries, which end versions. */
static void on_page(enum err e, const struct file_page *page,
                    const struct errmsg *em, void *arg)
{
    struct file_page_job *p = arg;
    struct file_entry entry;
    struct cursor c;

    if (e != ERR_OK && job_is_open(&p->job))
        p->job.em = *em;
    if (job_finish_early(&p->job, e))
        return;
    p->names = store_files_totals(p->job.node->store).names;
    if (p->wants_former) {
        store_step(p->job.node->store, STORE_READ, read_former, on_former, p);
        return;
    }
    cursor_init(&c, page->entries.ptr, page->entries.len);
    while (p->len < p->selector.limit && file_entry_read(&c, &entry))
        file_item_set(&p->files[p->len++].item, p->job.daemon, &entry);
    memcpy(p->next.name, page->next, strlen(page->next) + 1);
    job_finish(&p->job, ERR_OK);
}

static void page_run(void *arg)
{
    struct file_page_job *p = arg;

    file_list_page(p->job.daemon->files, &p->selector, &p->lookup, on_page, p);
}

static void page_release(void *arg)
{
    free(((struct file_page_job *)arg)->files);
}

/* ---- http -----------------------------------------------------------------------*/

static bool is_consumer(const struct call *c)
{
    return atomic_load(&c->daemon->node->cluster.consumers.includes_self);
}

static json_t *json_listed(const struct file_page_job *p,
                           struct listed_file *file)
{
    char *name = file->item.entry.name;
    size_t level = p->selector.is_level
                       ? file_level_len(name, strlen(p->selector.name))
                       : 0;

    if (p->wants_former)
        return json_put(json_file_item(&file->item), "ended",
                        json_time(file->ended_ms));
    if (level == 0)
        return json_file_item(&file->item);
    name[level] = '\0';
    return json_put(json_put_name(json_object(), "name", name), "kind",
                    json_string("prefix"));
}

/* The offset of a cursor's bytes in struct file_position. */
static size_t cursor_offset(const struct file_page_job *p)
{
    return p->wants_former ? 0 : offsetof(struct file_position, name);
}

static void page_answered(struct call *c)
{
    const struct file_page_job *p = c->job;
    json_t *items;
    size_t end;

    if (p->job.err != ERR_OK) {
        reply_file_list_err(c);
        return;
    }
    items = json_array();
    for (size_t i = 0; i < p->len; i++)
        items = json_push(items, json_listed(p, &p->files[i]));
    end = offsetof(struct file_position, name) + strlen(p->next.name);
    reply_page_at(
        c,
        json_pack("{s:o, s:o}", "items", items, "names",
                  is_consumer(c) ? json_null() : json_u64(p->names)),
        (struct slice){(const uint8_t *)&p->next + cursor_offset(p),
                       p->next.name[0] != '\0' ? end - cursor_offset(p) : 0});
}

static bool read_position(struct call *c, struct file_page_job *p)
{
    const size_t name_at = offsetof(struct file_position, name);
    const size_t offset = cursor_offset(p);
    struct file_position from = {0};
    size_t len;

    if (!read_opaque_cursor(c, (uint8_t *)&from + offset,
                            name_at + FILE_POSITION_SIZE - 1 - offset, &len))
        return false;
    p->from_version = be64toh(from.version_be);
    if (len > 0 && (offset + len != name_at + strlen(from.name) ||
                    from.name[0] == '\0' || p->from_version > INT64_MAX)) {
        reply_bad_cursor(c);
        return false;
    }
    memcpy(p->selector.from, from.name, sizeof from.name);
    return true;
}

static bool read_selection(struct call *c, struct file_page_job *p)
{
    static const char *const delimiters[] = {"/"};
    struct file_selector *s = &p->selector;
    int delimiter;

    s->is_level = uri_param(&c->uri, "delimiter") != NULL;
    if (!read_limit(c, &s->limit) ||
        !read_text_param(c, "prefix", s->name, sizeof s->name) ||
        !read_text_param(c, "q", s->text, sizeof s->text) ||
        !read_enum(c, "delimiter", delimiters, 1, &delimiter) ||
        !read_flag(c, "local", &p->lookup.is_local) ||
        !read_flag(c, "former", &p->wants_former) || !read_position(c, p))
        return false;
    if (p->wants_former && s->is_level)
        return refuse_param(c, "delimiter",
                            "delimiter cannot be combined with former=true");
    if (p->wants_former && is_consumer(c)) {
        reply_consumer(c, "list former versions");
        return false;
    }
    return true;
}

/* Each of the two lists refuses the parameters of the other. False: replied. */
static bool check_params(struct call *c, bool is_here)
{
    static const char *const of_node[] = {"sort",   "order",   "state",
                                          "hashes", "holders", NULL};
    static const char *const of_cluster[] = {"prefix", "delimiter", "local",
                                             "former", NULL};

    for (const char *const *name = is_here ? of_cluster : of_node;
         *name != NULL; name++)
        if (uri_param(&c->uri, *name) != NULL)
            return refuse_param(c, *name, "this parameter %s here=true",
                                is_here ? "cannot be combined with" : "needs");
    return true;
}

void handle_file_list(struct call *c)
{
    struct file_page_job *p;
    bool is_here = false;

    if (!read_flag(c, "here", &is_here) || !check_params(c, is_here))
        return;
    if (is_here) {
        list_stored_files(c);
        return;
    }
    p = call_job(c, sizeof *p, page_run, page_release);
    if (p == NULL || !read_selection(c, p))
        return;
    p->files = malloc(p->selector.limit * sizeof *p->files);
    if (p->files != NULL)
        call_run_any(c, page_answered);
    else
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
}
