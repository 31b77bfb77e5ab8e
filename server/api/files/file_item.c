#include "server/api/files/file_item.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "server/api/blobs/blobs.h"
#include "server/daemon.h"
#include "server/fleet/hosts/hosts.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* ---- an entry ---------------------------------------------------------------*/

void file_item_set(struct file_item *out, const struct daemon *d,
                   const struct file_entry *entry)
{
    const char *name = hosts_name(d->hosts, &entry->writer);

    out->entry = *entry;
    utf8_copy_text(out->writer_name, sizeof out->writer_name, name,
                   strlen(name));
}

json_t *json_put_name(json_t *object, const char *key, const char *name)
{
    const struct slice bytes = slice_of_string(name);
    char key_b64[32];

    object = json_put(object, key,
                      bytes.len > 0 ? json_file_name(&bytes) : json_null());
    if (manifest_is_utf8(&bytes))
        return object;
    snprintf(key_b64, sizeof key_b64, "%s_b64", key);
    return json_put_bytes(object, key, key_b64, &bytes);
}

json_t *json_file_item(const struct file_item *item)
{
    static const char *const kinds[] = {
        [FILE_DELETED] = NULL, [FILE_PLAIN] = "file", [FILE_FOLDER] = "folder"};
    const struct file_entry *e = &item->entry;
    const bool has_content = e->kind != FILE_DELETED;
    char mode[8], mtime[MANIFEST_TIME_SIZE];
    json_t *v = json_put_name(json_object(), "name", e->name);

    snprintf(mode, sizeof mode, "%04o", e->mode);
    if (e->mtime.is_known)
        manifest_time_format(&e->mtime, mtime);
    v = json_merge(v, json_pack("{s:o, s:s?, s:o, s:s?, s:s?}", "hash",
                                has_content ? json_hash(&e->hash) : json_null(),
                                "kind", kinds[e->kind], "size",
                                has_content ? json_u64(e->size) : json_null(),
                                "mode", e->has_mode ? mode : NULL, "mtime",
                                e->mtime.is_known ? mtime : NULL));
    v = json_put_name(v, "file_name", e->file_name);
    v = json_put(v, "writer", json_node_id(&e->writer));
    v = json_put(v, "writer_name", json_text(item->writer_name));
    return json_put(v, "time", json_time(e->time_ms));
}

/* ---- names ------------------------------------------------------------------*/

static bool refuse_name(struct call *c, const char *fault)
{
    reply_invalid(c, "?name", "The name %s.", fault);
    return false;
}

bool read_file_path(struct call *c, char out[static URI_MAX + 1])
{
    size_t len;

    if (uri_bytes(c->args[0], (uint8_t *)out, &len) != ERR_OK)
        return refuse_name(c, "has a percent sign without two hex digits");
    out[len] = '\0';
    return strlen(out) == len || refuse_name(c, "contains a NUL byte");
}

bool check_file_name(struct call *c, const char *name)
{
    const char *fault = file_name_fault(slice_of_string(name));

    return fault == NULL || refuse_name(c, fault);
}

const char *file_last_segment(const char *name)
{
    const char *slash = strrchr(name, '/');

    return slash != NULL ? slash + 1 : name;
}

/* ---- errors -----------------------------------------------------------------*/

void reply_no_file(struct call *c, const char *name, bool is_deleted)
{
    reply_problem_with(c, PROBLEM_FILE_NOT_FOUND,
                       json_pack("{s:b}", "deleted", (int)is_deleted),
                       is_deleted ? "%s was deleted." : "No file is named %s.",
                       manifest_show(slice_of_string(name)).text);
}

void reply_file_list_err(struct call *c)
{
    reply_file_list_err_about(c, SUBJECT_NODE);
}

void reply_file_list_err_about(struct call *c, enum subject subject)
{
    const struct http_job *job = c->job;
    const char *why = job->em.text;

    /* The list explains each of its own errors, unlike the store. */
    if (*why != '\0' && job->err == ERR_UNREACHABLE)
        reply_problem(c, PROBLEM_LIST_UNAVAILABLE, "%s", why);
    else if (*why != '\0' && job->err == ERR_CLOCK)
        reply_problem(c, PROBLEM_FILE_CLOCK, "%s", why);
    else if (*why != '\0' && job->err == ERR_ACCESS)
        reply_problem(c, PROBLEM_CLUSTER_CONSUMER, "%s", why);
    else if (*why != '\0' && job->err == ERR_CONFLICT)
        reply_problem(c, PROBLEM_FOLDER_CONFLICT, "%s", why);
    else
        reply_err(c, job->err, subject, &job->em);
}
