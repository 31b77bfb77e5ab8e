#include "store/named/predecessors.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/named/named_sql.h"
#include "store/store_int.h"

#define SAMPLES 16 /* children that are looked up in each collection */

/* If the store has fewer large blobs, they are looked up in a collection instead of reading its files. */
#define FEW_LARGE "500"
_Static_assert(PREDECESSOR_MIN_BYTES == 262144, "see NAMED_IS_LARGE");

/* The parameters of both queries: ?1 hash, ?2 name, ?3 tag, ?4 PREDECESSOR_MIN_BYTES. */
#define NAMESAKES                                                              \
    "own(name) AS (SELECT ?2 UNION SELECT name FROM names WHERE hash = ?1 "    \
    "UNION SELECT CAST(substr(name, 72) AS BLOB) FROM meta "                   \
    "WHERE name > 'seen:/' || lower(hex(?1)) || ':' "                          \
    "AND name < 'seen:/' || lower(hex(?1)) || ';' "                            \
    "UNION SELECT * FROM (SELECT name FROM file_entries WHERE hash = ?1 "      \
    "LIMIT 16) UNION SELECT * FROM (SELECT base_name(name, file_name) "        \
    "FROM file_entries WHERE hash = ?1 LIMIT 16)), "                           \
    "listed(name) AS (SELECT name FROM own UNION SELECT CAST(?3 AS BLOB)), "   \
    "namesakes(hash) AS (SELECT hash FROM names WHERE name IN own "            \
    "UNION SELECT hash FROM tags WHERE name = ?3 "                             \
    "UNION SELECT hash FROM file_rows WHERE name IN listed "                   \
    "UNION SELECT hash FROM file_former WHERE name IN listed) "

/* A collection of two children stands for its only file. ?5 is the new file. */
#define OLDER_BLOB                                                             \
    "WITH " NAMESAKES ", files(hash) AS (SELECT hash FROM namesakes "          \
    "UNION SELECT child FROM namesakes n CROSS JOIN blobs p "                  \
    "ON p.hash = n.hash AND p.size = 64 "                                      \
    "CROSS JOIN children ON parent = p.hash) "                                 \
    "SELECT b.hash FROM files s CROSS JOIN blobs b ON b.hash = s.hash "        \
    "WHERE b.state > 0 AND b.size > ?4 AND NOT EXISTS "                        \
    "(SELECT 1 FROM blobs WHERE hash = ?5 AND state > 0) "                     \
    "ORDER BY b.added_ms DESC LIMIT 1"

/* ?5 is the samples and ?6 the versions, each concatenated. Only the 16 best collections are searched for a large file,
 * because that may read all their rows. A collection that only a tag identifies has no such rows. */
#define OLDER_COLLECTIONS                                                      \
    NAMED_WITH_PARENTS                                                         \
    ", " NAMESAKES ", samples(at) AS (SELECT 1 UNION ALL SELECT at + 32 "      \
    "FROM samples WHERE at + 32 < length(?5)), "                               \
    "places(at) AS (SELECT 1 UNION ALL SELECT at + 32 FROM places "            \
    "WHERE at + 32 < length(?6)), versions AS MATERIALIZED "                   \
    "(SELECT hash FROM places CROSS JOIN blobs ON hash = substr(?6, at, 32) "  \
    "WHERE state > 0), "                                                       \
    "large AS MATERIALIZED (SELECT hash FROM blobs "                           \
    "WHERE " NAMED_IS_LARGE " LIMIT " FEW_LARGE "), "                          \
    "best AS MATERIALIZED (SELECT b.hash, b.added_ms, "                        \
    "b.hash IN namesakes OR ifnull(f.name IN own, 0) AS is_namesake, "         \
    "(SELECT count(*) FROM samples CROSS JOIN children "                       \
    "ON parent = b.hash AND child = substr(?5, at, 32)) AS shared "            \
    "FROM (SELECT hash FROM versions UNION SELECT hash FROM (SELECT hash "     \
    "FROM parents "                                                            \
    "UNION SELECT hash FROM tags WHERE sequence "                              \
    "LIMIT iif(EXISTS (SELECT 1 FROM versions), 0, -1))) s "                   \
    "CROSS JOIN blobs b ON b.hash = s.hash" NAMED_JOIN                         \
    "WHERE b.state > 0 AND b.hash <> ?1 "                                      \
    "ORDER BY is_namesake DESC, shared DESC, b.added_ms DESC LIMIT 16) "       \
    "SELECT hash FROM best b WHERE NOT " NAMED_HAS_CHILDREN " OR "             \
    "iif((SELECT count(*) FROM large) < " FEW_LARGE ", EXISTS "                \
    "(SELECT 1 FROM children WHERE parent = b.hash AND child IN large), "      \
    "EXISTS "                                                                  \
    "(SELECT 1 FROM children CROSS JOIN blobs c ON c.hash = child "            \
    "WHERE parent = b.hash AND c.size > ?4)) "                                 \
    "ORDER BY is_namesake DESC, shared DESC, added_ms DESC"

struct older_op {
    struct job job;
    struct hash hash;
    char name[STORE_NAME_MAX + 1], tag[STORE_TAG_MAX + 1];
    struct hash samples[SAMPLES];
    size_t samples_len;
    struct hash versions[SUCCESSOR_VERSIONS_MAX];
    size_t versions_len;
    struct hash found[PREDECESSORS_MAX];
    size_t len;
    store_hashes_fn *done;
    void *arg;
};

static struct older_op *to_older(struct job *j)
{
    return LIST_ENTRY(j, struct older_op, job);
}

static enum err query_older(struct older_op *op, sqlite3 *sql,
                            const char *query)
{
    sqlite3_stmt *st = NULL;
    enum err e = ERR_OK;
    int rc = sqlite3_prepare_v2(sql, query, -1, &st, NULL);

    if (rc != SQLITE_OK)
        return ERR_IO;
    db_bind_hash(st, 1, &op->hash);
    sqlite3_bind_blob(st, 2, op->name, (int)strlen(op->name), SQLITE_STATIC);
    db_bind_text(st, 3, op->tag);
    db_bind_u64(st, 4, PREDECESSOR_MIN_BYTES);
    if (op->samples_len > 0)
        sqlite3_bind_blob(st, 5, op->samples,
                          (int)(op->samples_len * HASH_SIZE), SQLITE_STATIC);
    if (op->versions_len > 0)
        sqlite3_bind_blob(st, 6, op->versions,
                          (int)(op->versions_len * HASH_SIZE), SQLITE_STATIC);
    while (e == ERR_OK && op->len < PREDECESSORS_MAX &&
           (rc = sqlite3_step(st)) == SQLITE_ROW)
        e = db_column_hash(st, 0, &op->found[op->len++]);
    sqlite3_finalize(st);
    return rc == SQLITE_ROW || rc == SQLITE_DONE ? e : ERR_IO;
}

/* On the store thread, so that it follows the note of a request that has just been made. */
static enum err query_blob(struct job *j, struct db *db)
{
    return query_older(to_older(j), db->sql, OLDER_BLOB);
}

/* On a worker. */
static enum err query_collections(struct job *j)
{
    sqlite3 *sql = NULL;
    enum err e = db_open_reader(j->store->db_file, &sql);

    if (e == ERR_OK)
        e = query_older(to_older(j), sql, OLDER_COLLECTIONS);
    sqlite3_close(sql);
    return e;
}

static void answer_older(struct job *j)
{
    struct older_op *op = to_older(j);

    op->done(j->err, op->found, j->err == ERR_OK ? op->len : 0, op->arg);
    job_end(j);
    free(op);
}

/* Returns NULL if `done` has run or will run with an error. */
static struct older_op *new_older_op(struct store *s,
                                     const struct store_successor *of,
                                     store_hashes_fn *done, void *arg)
{
    struct older_op *op = calloc(1, sizeof *op);

    if (op == NULL) {
        done(ERR_NOMEM, NULL, 0, arg);
        return NULL;
    }
    *op = (struct older_op){.hash = of->hash, .done = done, .arg = arg};
    snprintf(op->name, sizeof op->name, "%s", of->name != NULL ? of->name : "");
    snprintf(op->tag, sizeof op->tag, "%s", of->tag != NULL ? of->tag : "");
    job_init(&op->job, s);
    if (!atomic_load(&s->is_closing))
        return op;
    op->job.err = ERR_CLOSED;
    job_later(&op->job, answer_older);
    return NULL;
}

void store_find_older_blob(struct store *s, const struct store_successor *of,
                           store_hashes_fn *done, void *arg)
{
    struct older_op *op = new_older_op(s, of, done, arg);

    if (op == NULL)
        return;
    op->samples[op->samples_len++] =
        of->children_len > 0 ? of->children[of->children_len - 1] : of->hash;
    job_db_read(&op->job, query_blob, answer_older);
}

void store_find_older_collections(struct store *s,
                                  const struct store_successor *of,
                                  store_hashes_fn *done, void *arg)
{
    struct older_op *op = new_older_op(s, of, done, arg);

    if (op == NULL)
        return;
    op->samples_len = of->children_len < SAMPLES ? of->children_len : SAMPLES;
    for (size_t i = 0; i < op->samples_len; i++)
        op->samples[i] = of->children[i * of->children_len / op->samples_len];
    assert(of->versions_len <= SUCCESSOR_VERSIONS_MAX);
    for (; op->versions_len < of->versions_len; op->versions_len++)
        op->versions[op->versions_len] = of->versions[op->versions_len];
    job_work(&op->job, query_collections, answer_older);
}
