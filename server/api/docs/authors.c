/* The authors that this node can write as. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/key.h"
#include "documents/documents.h"
#include "server/api/routes.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

/* In each job the parameters stand above the line, the results below it. */
struct author_list_job {
    struct http_job job;
    /* ---- */
    struct node_id *ids; /* the default one first */
    size_t len;
};

/* Get an author, or add one. */
struct author_job {
    struct http_job job;
    struct node_id id; /* add: a result */
    bool has_secret;   /* get: it is wanted; add: it is given, else a new one */
    uint8_t secret[KEY_SEED_LEN]; /* wiped with the job */
    /* ---- */
    bool is_default;
    bool is_new;
};

/* ---- on the loop --------------------------------------------------------*/

static void list_run(void *arg)
{
    struct author_list_job *list = arg;
    const struct docs *d = list->job.node->docs;
    size_t it = 0, len = 0;

    while (docs_next_author(d, &it) != NULL)
        len++;
    list->ids = calloc(len + 1, sizeof *list->ids);
    it = 0;
    while (list->ids != NULL && list->len < len)
        list->ids[list->len++] = *docs_next_author(d, &it);
    job_finish(&list->job, list->ids != NULL ? ERR_OK : ERR_NOMEM);
}

static void list_release(void *arg)
{
    free(((struct author_list_job *)arg)->ids);
}

static bool is_default(const struct docs *d, const struct node_id *id)
{
    struct node_id first;

    docs_default_author(d, &first);
    return node_id_equal(&first, id);
}

static void get_run(void *arg)
{
    struct author_job *get = arg;
    const struct docs *d = get->job.node->docs;
    enum err e = docs_has_author(d, &get->id) ? ERR_OK : ERR_NOT_FOUND;

    get->is_default = is_default(d, &get->id);
    if (e == ERR_OK && get->has_secret)
        e = docs_author_seed(d, &get->id, get->secret);
    job_finish(&get->job, e);
}

static void add_run(void *arg)
{
    struct author_job *add = arg;
    struct docs *d = add->job.node->docs;
    struct key key;
    enum err e;

    add->is_new = true;
    if (add->has_secret) {
        key_from_seed(add->secret, &key);
        add->is_new = !docs_has_author(d, &key.id);
        key_wipe(&key);
    }
    e = docs_add_author(d, add->has_secret ? add->secret : NULL, &add->id,
                        &add->job.em);
    if (e == ERR_OK)
        add->is_default = is_default(d, &add->id);
    job_finish(&add->job, e);
}

static void author_release(void *arg)
{
    struct author_job *job = arg;

    explicit_bzero(job->secret, sizeof job->secret);
}

/* ---- http ---------------------------------------------------------------*/

static json_t *json_author(const struct node_id *id, bool is_first)
{
    return json_pack("{s:o, s:b}", "id", json_node_id(id), "default",
                     (int)is_first);
}

static void list_answered(struct call *c)
{
    const struct author_list_job *list = c->job;
    json_t *items = json_array();

    for (size_t i = 0; i < list->len; i++)
        items = json_push(items, json_author(&list->ids[i], i == 0));
    reply_items(c, items, ITEMS_BY_POSITION);
}

void handle_author_list(struct call *c)
{
    if (call_job(c, sizeof(struct author_list_job), list_run, list_release))
        call_run(c, SUBJECT_AUTHOR, list_answered);
}

static void get_answered(struct call *c)
{
    const struct author_job *get = c->job;
    json_t *doc = json_author(&get->id, get->is_default);
    char secret[HASH_TEXT_SIZE];
    struct hash seed;

    if (get->has_secret) {
        /* Hex like a hash. */
        memcpy(seed.b, get->secret, sizeof seed.b);
        hash_format(&seed, secret);
        doc = json_put(doc, "secret", json_string(secret));
        explicit_bzero(&seed, sizeof seed);
        explicit_bzero(secret, sizeof secret);
    }
    reply_json(c, 200, doc);
}

void handle_author_get(struct call *c)
{
    struct author_job *get = call_job(c, sizeof *get, get_run, author_release);
    struct errmsg em = {0};

    if (get == NULL || !read_flag(c, "secret", &get->has_secret))
        return;
    if (get->has_secret &&
        caller_decide(&c->caller, ACL_GET_KEY, ACL_AUTHOR).verdict !=
            ACL_ALLOWED) {
        reply_problem_with(
            c, PROBLEM_SCOPE_MISSING,
            json_pack("{s:s, s:b}", "scope", "admin", "has_rules", 0),
            "reading an author's secret key requires the scope admin");
        return;
    }
    if (node_id_parse(c->args[0], &get->id, &em) != ERR_OK)
        reply_invalid(c, "?id", "%s", em.text);
    else
        call_run(c, SUBJECT_AUTHOR, get_answered);
}

static void add_answered(struct call *c)
{
    const struct author_job *add = c->job;
    char location[96], id[NODE_ID_HEX_SIZE];

    node_id_hex(&add->id, id);
    snprintf(location, sizeof location, "/api/v1/authors/%s", id);
    reply_json(c, add->is_new ? 201 : 200,
               json_author(&add->id, add->is_default));
    reply_header(c, "Location", location);
}

void handle_author_add(struct call *c)
{
    struct author_job *add = call_job(c, sizeof *add, add_run, author_release);
    struct hash seed = {0};
    struct json_in in;
    const char *text;

    if (add == NULL || !json_in_open(&in, c))
        return;
    text = json_in_text(&in, "secret");
    if (text != NULL && hash_parse(text, &seed) != ERR_OK)
        json_in_refuse(&in, "secret", "the value must be 64 hex digits");
    add->has_secret = text != NULL;
    memcpy(add->secret, seed.b, sizeof add->secret);
    explicit_bzero(&seed, sizeof seed);
    if (json_in_end(&in))
        call_run(c, SUBJECT_AUTHOR, add_answered);
}
