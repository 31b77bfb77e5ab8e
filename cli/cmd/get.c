/* firn get: what is meant, and where it goes.
 *
 *   a collection, a name, a ticket with a name, or on a terminal
 *                             get_files.c writes files and folders
 *   HASH, whole on the node   GET /blobs/{hash} to the output
 *   HASH                      the same; the node fetches missing parts from the
 *                             peers that have them while it answers
 *   HASH and --peer, TICKET   first POST /transfers, which is followed to its
 *                             end; also for a tag, a sequence, or without output
 *
 * In a pipe a HASH without -o goes to standard output as with `cat`; the blob of
 * a TICKET without a name stays on the node and its hash is printed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/clock.h"
#include "base/text.h"
#include "cli/client/resolve.h"
#include "cli/cmd/get.h"
#include "cli/cmd/images.h"
#include "cli/cmd/transfers.h"
#include "cli/commands.h"
#include "cli/util/cli.h"
#include "cli/util/files.h"
#include "cli/util/opts.h"
#include "cli/util/progress.h"
#include "cli/util/space.h"
#include "cli/util/table.h"
#include "crypto/ticket.h"

/* ---- the output ---- */

/* A sink that refuses the first byte if the blob does not fit. */
struct checked_sink {
    struct sink *sink;
    struct space space;
    uint64_t held; /* by the node, in bytes; UINT64_MAX: all */
};

static void checked_size(void *arg, uint64_t size)
{
    sink_size(((struct checked_sink *)arg)->sink, size);
}

static enum err checked_write(void *arg, const void *bytes, size_t len)
{
    struct checked_sink *cs = arg;
    struct sink *s = cs->sink;
    enum err e = ERR_OK;

    if (s->done == 0 && s->size != HTTP_SIZE_UNKNOWN) {
        struct space_need need = space_of_blob(s->size, cs->held);

        e = space_check(&cs->space, &need, s->em);
    }
    return e == ERR_OK ? sink_write(s, bytes, len) : e;
}

static enum err receive(struct cli *c, struct checked_sink *s, const char *hash,
                        bool is_held, struct errmsg *em)
{
    struct path p;
    struct http_reply reply;
    struct http_request rq = {.method = "GET",
                              .write = checked_write,
                              .on_size = checked_size,
                              .arg = s,
                              .accept = "*/*",
                              .stall_s = API_STALL_S};
    enum err e;

    path_start(&p, "/api/v1/blobs/");
    path_segment(&p, hash);
    if (!is_held)
        path_query(&p, "fetch", "peers");
    rq.path = path_text(&p);
    e = http_send(c->http, &rq, &reply, em);
    if (e == ERR_OK)
        e = api_problem(&reply, em);
    /* Only the whole is an answer to the question that was asked. */
    if (e == ERR_OK && reply.status != 200) {
        err_set(em, "the node does not have all of it");
        e = ERR_NOT_FOUND;
    }
    http_reply_clear(&reply);
    path_clear(&p);
    return e;
}

/* Write into an open file, and close it in any case. */
static enum err write_into(struct cli *c, const char *hash, bool is_held,
                           const char *to, struct sink *s, struct errmsg *em)
{
    bool has_bar = cli_shows_progress(c) &&
                   !(outfile_is_stdout(&s->out) && term_is_tty(stdout));
    struct checked_sink cs = {.sink = s, .held = UINT64_MAX};

    space_open(&cs.space, c, to);
    if (!is_held && cs.space.free != UINT64_MAX)
        cs.held = fetch_held_bytes(c, hash);
    sink_start(s, has_bar, to, em);
    return sink_end(s, receive(c, &cs, hash, is_held, em), em);
}

enum err get_write(struct cli *c, const char *hash, bool is_held,
                   const char *to, struct errmsg *em)
{
    struct sink s;
    enum err e = sink_open(&s, c, to, em);

    return e == ERR_OK ? write_into(c, hash, is_held, to, &s, em) : e;
}

/* ---- the command ---- */

static void tell_fetched(const struct cli *c, const json_t *transfer,
                         uint64_t ms)
{
    char size[HUMAN_SIZE], rate[HUMAN_SIZE], copied[HUMAN_SIZE];
    struct transfer_view t;
    uint64_t fetched;

    transfer_read(transfer, &t);
    fetched = t.done > t.copied ? t.done - t.copied : 0;
    human_size(fetched, size);
    human_size(t.copied, copied);
    human_rate(fetched * 1000 / (ms > 0 ? ms : 1), rate);
    if (t.copied > 0)
        cli_note(c, "%s from %zu peer%s in %.1f s, %s from the older version",
                 size, t.sources, t.sources == 1 ? "" : "s", (double)ms / 1000,
                 copied);
    else if (t.sources == 0)
        cli_note(c, "%s was on the node already", size);
    else
        cli_note(c, "%s from %zu peer%s in %.1f s (%s)", size, t.sources,
                 t.sources == 1 ? "" : "s", (double)ms / 1000, rate);
}

static enum err fetch(struct cli *c, const struct opts *o,
                      const struct get_source *src, const char *to,
                      json_t **transfer, struct errmsg *em)
{
    uint64_t began_ms = clock_mono_ms();
    bool is_folder = src->is_collection && !opts_has(o, "sequence");
    struct fetch_wish f = {.ticket = src->ticket,
                           .keep = is_folder ? "collection" : NULL,
                           .hash = src->hash,
                           .is_sequence = src->is_collection,
                           .peers = src->ticket == NULL ? src->peers : NULL,
                           .base = src->base[0] != '\0' ? src->base : NULL,
                           .label =
                               to != NULL && strcmp(to, "-") != 0 ? to : NULL};
    struct space space;
    enum err e;

    if (to != NULL && !src->is_collection) {
        space_open(&space, c, to);
        f.check = space_check_transfer;
        f.arg = &space;
    }
    e = fetch_start(c, o, &f, transfer, em);
    if (e != ERR_OK || opts_has(o, "detach"))
        return e;
    e = fetch_wait(c, o, &f, transfer, em);
    if (e == ERR_OK)
        tell_fetched(c, *transfer, clock_mono_ms() - began_ms);
    return e;
}

/* The hash, or with --detach the transfer's id, for a person or a script. */
static enum err print_result(const struct cli *c, const struct opts *o,
                             const json_t *transfer)
{
    struct transfer_view t;

    if (c->json)
        return cli_print_json(transfer);
    transfer_read(transfer, &t);
    term_line(stdout, opts_has(o, "detach") ? t.id : t.hash);
    return ERR_OK;
}

/* The file is opened first: that it cannot be written is to be known before
 * gigabytes have come. */
static enum err get_by_transfer(struct cli *c, const struct opts *o,
                                const struct get_source *src, const char *to,
                                struct errmsg *em)
{
    json_t *transfer = NULL;
    struct sink s;
    bool is_written = to != NULL && !opts_has(o, "detach");
    enum err e = is_written ? sink_open(&s, c, to, em) : ERR_OK;

    if (e != ERR_OK)
        return e;
    e = fetch(c, o, src, to, &transfer, em);
    if (e == ERR_OK && is_written)
        e = write_into(c, api_str(transfer, "hash"), true, to, &s, em);
    else if (is_written)
        outfile_abort(&s.out);
    /* Nothing but the blob may be on standard output when it goes there. */
    if (e == ERR_OK && (to == NULL || strcmp(to, "-") != 0))
        e = print_result(c, o, transfer);
    json_decref(transfer);
    return e;
}

enum err get_print_held(const struct cli *c, const char *hash)
{
    json_t *v = json_pack("{s:s, s:s}", "hash", hash, "state", "completed");
    enum err e = v == NULL ? ERR_NOMEM : cli_print_json(v);

    json_decref(v);
    return e;
}

/* The blob is on the node already, whole. */
static enum err get_held(struct cli *c, const char *hash, const char *to,
                         struct errmsg *em)
{
    enum err e = to != NULL ? get_write(c, hash, true, to, em) : ERR_OK;

    if (e == ERR_OK && c->json && (to == NULL || strcmp(to, "-") != 0))
        e = get_print_held(c, hash);
    return e;
}

/* Is it enough that the bytes pass by? */
static bool is_plain(const struct cli *c, const struct opts *o, const char *to)
{
    static const char *const transfers[] = {"peer",     "tag",      "sequence",
                                            "detach",   "priority", "max-rate",
                                            "deadline", "timeout",  "base"};

    for (size_t i = 0; i < sizeof transfers / sizeof *transfers; i++)
        if (opts_has(o, transfers[i]))
            return false;
    return to != NULL && !c->json;
}

/* One blob, to a file, to standard output, or only to the node. */
static enum err get_blob(struct cli *c, const struct opts *o,
                         const struct get_source *src, const char *to,
                         struct errmsg *em)
{
    bool held = false;
    enum err e = ERR_OK;

    if (src->ticket != NULL)
        return get_by_transfer(c, o, src, to, em);
    e = fetch_is_held(c, src->hash, &held, em);
    if (e != ERR_OK)
        return e;
    if (!held && src->peers == NULL && is_plain(c, o, to))
        return get_write(c, src->hash, false, to, em);
    /* A tag is set, and the children of a sequence are fetched, by a
     * transfer even when the bytes are there. */
    if (held && !opts_has(o, "detach") && !opts_has(o, "tag") &&
        !opts_has(o, "keep") && !src->is_collection)
        return get_held(c, src->hash, to, em);
    return get_by_transfer(c, o, src, to, em);
}

/* ---- what is meant --------------------------------------------------------*/

/* Explain a word that looks like something else. */
static void explain_word(const char *word, struct errmsg *em)
{
    size_t len = strlen(word);

    if (strncasecmp(word, "doc", 3) == 0 && len >= HASH_TEXT_SIZE)
        err_set(em, "this is the ticket of a document; use `firn docs join`");
    else if ((strncasecmp(word, "node", 4) == 0 ||
              strncasecmp(word, "endpoint", 8) == 0) &&
             len >= HASH_TEXT_SIZE)
        err_set(em, "this is the ticket of a node; use `firn connect`");
    else if (len >= 40 && strspn(word, "0123456789abcdefABCDEF") == len)
        err_set(em, "a hash has %d digits, this one has %zu",
                HASH_TEXT_SIZE - 1, len);
    else
        err_set(em, "nothing here or on connected machines has this name\n"
                    "To get it from another machine, run `firn send` there.");
}

static json_t *ticket_peers(const struct ticket *t)
{
    char text[NODE_ADDR_TEXT_SIZE];
    json_t *list = json_array();
    size_t i = 0;

    do {
        node_addr_format(&t->node, i, text);
        json_array_append_new(list, json_string(text));
    } while (++i < t->node.len);
    return list;
}

/* The node explains what is wrong with a damaged ticket. */
static void read_ticket(const char *word, struct get_source *out)
{
    struct ticket t;

    out->ticket = word;
    if (ticket_parse(word, TICKET_BLOB, &t, NULL) != ERR_OK)
        return;
    hash_format(&t.hash, out->hash);
    out->is_collection = t.is_hashseq;
    out->peers = ticket_peers(&t);
    out->has_label = t.name[0] != '\0';
    out->bytes = t.bytes;
    memcpy(out->name, t.name, sizeof out->name);
}

/* "debian:12.4", when nothing else has this name. */
static enum err find_image(struct cli *c, const char *word,
                           struct get_source *out, struct errmsg *em)
{
    char nearest[IMAGE_REF_SIZE] = "";
    struct image_ref ref;
    enum err e = image_ref_read(word, NULL, &ref, em);

    if (e == ERR_OK)
        e = image_source(c, &ref, out, em);
    if (e == ERR_NOT_FOUND)
        image_nearest(c, ref.name, nearest);
    /* Without an image like it, the word may be anything. */
    if ((e == ERR_NOT_FOUND && *nearest == '\0') || e == ERR_INVALID) {
        explain_word(word, em);
        e = ERR_NOT_FOUND;
    }
    return e;
}

static enum err find_named(struct cli *c, const char *word,
                           struct get_source *out, struct errmsg *em)
{
    struct what what;
    enum err e = what_ask(c, word, true, &what, em);

    if (e == ERR_NOT_FOUND && strchr(word, ':') != NULL)
        return find_image(c, word, out, em);
    if (e == ERR_NOT_FOUND)
        explain_word(word, em);
    if (e != ERR_OK)
        return e;
    memcpy(out->hash, what.hash, sizeof out->hash);
    /* Another machine does not choose which file is written here. */
    snprintf(out->name, sizeof out->name, "%s",
             what.peers != NULL ? word : what.name);
    out->is_collection = what.is_collection;
    out->is_named = true;
    out->is_foreign = what.is_foreign;
    out->peers = what.peers;
    what_note_senders(c, word, &what);
    return ERR_OK;
}

/* The line of `firn send` may be pasted as one argument. Its blanks are gone. */
static const char *skip_command(const char *pasted)
{
    static const char command[] = "firnget";

    return strncmp(pasted, command, sizeof command - 1) == 0
               ? pasted + sizeof command - 1
               : pasted;
}

/* `pasted` is the word without what copying adds; a name may have blanks. */
static enum err find_source(struct cli *c, const struct opts *o,
                            const char *word, const char *pasted,
                            struct get_source *out, struct errmsg *em)
{
    struct hash h;

    if (strncasecmp(pasted, "blob", 4) == 0 && strlen(pasted) > HASH_TEXT_SIZE)
        read_ticket(pasted, out);
    else if (text_is_hash(pasted) && hash_parse(pasted, &h) == ERR_OK)
        hash_format(&h, out->hash);
    else
        return find_named(c, word, out, em);
    if (!opts_has(o, "sequence"))
        return ERR_OK;
    if (out->ticket != NULL) {
        err_set(em, "--sequence is only for a hash; a ticket contains that "
                    "information");
        return ERR_INVALID;
    }
    out->is_collection = true;
    return ERR_OK;
}

/* On a terminal a file is wanted, and it is to have its name. */
static enum err find_details(struct cli *c, struct get_source *src,
                             struct errmsg *em)
{
    struct what what;
    enum err e = what_ask(c, src->hash, true, &what, em);

    if (e == ERR_OK) {
        json_decref(what.peers);
        /* The hash fixes the content, but a non-member could choose any name. */
        if (!what.is_foreign)
            memcpy(src->name, what.name, sizeof src->name);
        /* The ticket of the list alone would not fetch the files. */
        if (what.is_collection)
            src->ticket = NULL;
        src->is_collection |= what.is_collection;
    }
    return e == ERR_NOT_FOUND ? ERR_OK : e;
}

/* ---- the older version ----------------------------------------------------*/

struct only_file {
    char *hash;
    size_t files;
};

static enum err note_file(const json_t *item, void *arg)
{
    struct only_file *only = arg;
    const char *hash = api_str(item, "hash");

    if (strlen(hash) == HASH_TEXT_SIZE - 1 && only->files++ == 0)
        memcpy(only->hash, hash, HASH_TEXT_SIZE);
    return ERR_OK;
}

/* What --base names: a blob, or the file of a collection that has only one, as
 * `firn send` makes it. */
static enum err find_base(struct cli *c, const char *word,
                          char out[static HASH_TEXT_SIZE], struct errmsg *em)
{
    struct only_file only = {.hash = out};
    struct what what;
    struct path p;
    struct get_source image = {0};
    enum err e = what_look(c, word, &what, em);

    if (e == ERR_NOT_FOUND && strchr(word, ':') != NULL &&
        find_image(c, word, &image, em) == ERR_OK) {
        memcpy(out, image.hash, HASH_TEXT_SIZE);
        return ERR_OK;
    }
    if (e == ERR_NOT_FOUND)
        err_set(em, "--base: nothing on the node has this name");
    if (e != ERR_OK)
        return e;
    memcpy(out, what.hash, HASH_TEXT_SIZE);
    if (!what.is_collection)
        return ERR_OK;
    path_start(&p, "/api/v1/collections/");
    path_segment(&p, what.hash);
    e = pages_walk(c, &p, note_file, &only, em);
    path_clear(&p);
    if (e == ERR_OK && only.files != 1) {
        err_set(em, "--base is for one file, and %s has %zu", word, only.files);
        e = ERR_INVALID;
    }
    return e;
}

/* ---- the command ---- */

/* Are files written, with their names? A script that names one blob by hash or
 * ticket gets its bytes, or has it fetched, as ever. */
static bool wants_files(const struct cli *c, const struct opts *o,
                        const struct get_source *src)
{
    if (opts_has(o, "keep") || opts_has(o, "detach"))
        return false;
    if (opts_has(o, "output"))
        return src->is_image ||
               (src->has_label && get_is_folder(opts_value(o, "output"))) ||
               (src->is_collection && !opts_has(o, "sequence"));
    if (src->is_named || src->has_label ||
        (src->is_collection && src->ticket != NULL))
        return true;
    return src->hash[0] != '\0' && term_is_tty(stdout) && !c->json;
}

/* The transfer of the collection then finds its file on the node. */
static enum err keep_only_file(struct cli *c, const struct opts *o,
                               struct get_source *src, struct errmsg *em)
{
    uint64_t began_ms = clock_mono_ms();
    json_t *transfer = NULL;
    enum err e;

    if (opts_has(o, "detach")) {
        err_set(em, "--base and --detach together are for a single blob, and "
                    "this is a collection");
        return ERR_INVALID;
    }
    e = get_only_file(c, o, src, &transfer, em);
    if (e == ERR_OK)
        tell_fetched(c, transfer, clock_mono_ms() - began_ms);
    json_decref(transfer);
    src->base[0] = '\0';
    return e;
}

enum err get_run(struct cli *c, const struct opts *o, struct get_source *src,
                 struct errmsg *em)
{
    const char *to = opts_value(o, "output");
    unsigned timeout_s = 0;
    enum err e = opts_number(o, "timeout", &timeout_s, em);

    if (e == ERR_OK && opts_has(o, "base"))
        e = find_base(c, opts_value(o, "base"), src->base, em);
    if (e != ERR_OK)
        return e;
    if (wants_files(c, o, src)) {
        if (!src->is_named && !src->has_label && !src->is_collection)
            e = find_details(c, src, em);
        return e == ERR_OK ? get_files(c, o, src, to, em) : e;
    }
    if (src->base[0] != '\0' && src->is_collection) {
        e = keep_only_file(c, o, src, em);
        if (e != ERR_OK)
            return e;
    }
    if (to == NULL && src->ticket == NULL && !c->json &&
        !opts_has(o, "detach") && !opts_has(o, "keep"))
        to = "-";
    return get_blob(c, o, src, to, em);
}

enum err cmd_get(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *word = opts_arg(o, 0);
    char *pasted = strdup(word);
    struct get_source src = {0};
    enum err e = pasted == NULL
                     ? ERR_NOMEM
                     : pasted_clean(pasted, pasted, strlen(pasted) + 1);

    if (e == ERR_OK)
        e = find_source(c, o, word, skip_command(pasted), &src, em);
    if (e == ERR_OK)
        e = get_run(c, o, &src, em);
    json_decref(src.peers);
    free(pasted);
    if (e == ERR_CANCELLED && interrupt_seen())
        err_set(em, "Stopped. Run the command again to resume.");
    /* A ticket or a hash would only push the message off the screen. */
    if (strlen(word) >= HASH_TEXT_SIZE - 1 && em->text[0] != '\0')
        return e;
    return cli_result(e, em, "get %.64s", word);
}
