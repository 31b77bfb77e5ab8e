/* firn images: the commands that have no file image_*.c of their own. image_find.c has
 * what they share. */
#include "cli/cmd/images.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/addr.h"
#include "cli/cmd/get.h"
#include "cli/commands.h"
#include "cli/util/opts.h"
#include "cli/util/table.h"

/* ---- firn images ls ---------------------------------------------------------*/

static const struct table_column columns[] = {
    {"IMAGE"},
    {"CONFLICT", false, 1},
    {"FORMAT", false, 5},
    {"SIZE", true},
    {"DISK", true, 3},
    {"OS/ARCH", false, 4},
    {"CHANNELS", false, 2},
    {"HERE"},
    {"ADDED", true},
};

enum { COLUMNS = sizeof columns / sizeof *columns, DIGITS = 12 };

struct image_listing {
    struct cli *c;
    struct image_ref wanted; /* "": any */
    struct table table;
    size_t len;
    char before[2 * IMAGE_REF_SIZE]; /* NAME:VERSION of the last row */
    char conflict[2 * IMAGE_REF_SIZE];
    char unused[DIGITS + 1]; /* the hash of the side that does not count */
};

static void join_channels(const json_t *image, char *out, size_t size)
{
    const json_t *channels = json_object_get(image, "channels"), *v;
    size_t i, len = 0;

    *out = '\0';
    json_array_foreach(channels, i, v)
    {
        int n = snprintf(out + len, size - len, "%s%s", i > 0 ? "," : "",
                         json_string_value(v));

        if (n < 0 || (size_t)n >= size - len)
            break;
        len += (size_t)n;
    }
}

static const char *say_here(const json_t *image)
{
    const char *state = api_str(image, "state");

    return strcmp(state, "complete") == 0  ? "yes"
           : strcmp(state, "partial") == 0 ? "part"
                                           : "no";
}

/* The one that counts comes first. */
static void put_conflict(struct image_listing *l, const json_t *image,
                         const char *name)
{
    const char *hash = api_str(image, "hash");
    bool is_used = strcmp(l->before, name) != 0;

    if (!json_is_true(json_object_get(image, "conflict"))) {
        table_cell(&l->table, "");
        return;
    }
    table_cellf(&l->table, "%.*s%s", DIGITS, hash, is_used ? " (used)" : "");
    if (is_used || l->conflict[0] != '\0')
        return;
    snprintf(l->conflict, sizeof l->conflict, "%s", name);
    snprintf(l->unused, sizeof l->unused, "%s", hash);
}

static void put_row(struct image_listing *l, const json_t *image,
                    const char *name)
{
    const char *os = api_str(image, "os"), *arch = api_str(image, "arch");
    uint64_t size = api_u64(image, "size", 0);
    uint64_t disk = api_u64(image, "virtual_size", size);
    char text[HUMAN_SIZE], channels[300];
    struct table *t = &l->table;

    table_cell(t, name);
    put_conflict(l, image, name);
    table_cell(t, api_str(image, "format"));
    human_size(size, text);
    table_cell(t, text);
    human_size(disk, text);
    table_cell(t, disk != size ? text : "");
    table_cellf(t, "%s%s%s", os, *os != '\0' && *arch != '\0' ? "/" : "", arch);
    join_channels(image, channels, sizeof channels);
    table_cell(t, channels);
    table_cell(t, say_here(image));
    when_ago(api_str(image, "added"), text);
    table_cell(t, text);
}

static void print_fields(const json_t *image, const char *name)
{
    static const char *const last[] = {"state", "added", "hash"};
    uint64_t size = api_u64(image, "size", 0);
    char channels[IMAGE_REF_SIZE * 16];

    term_put(stdout, name);
    printf("\t%s\t%" PRIu64 "\t%" PRIu64 "\t", api_str(image, "format"), size,
           api_u64(image, "virtual_size", size));
    term_put(stdout, api_str(image, "os"));
    putchar('\t');
    term_put(stdout, api_str(image, "arch"));
    putchar('\t');
    join_channels(image, channels, sizeof channels);
    term_put(stdout, channels);
    for (size_t i = 0; i < sizeof last / sizeof *last; i++) {
        putchar('\t');
        term_put(stdout, api_str(image, last[i]));
    }
    puts(json_is_true(json_object_get(image, "conflict")) ? "\tconflict"
                                                          : "\t");
}

static enum err on_image(const json_t *image, void *arg)
{
    struct image_listing *l = arg;
    const char *version = api_str(image, "version");
    char name[2 * IMAGE_REF_SIZE];

    if (*l->wanted.version != '\0' && strcmp(version, l->wanted.version) != 0)
        return ERR_OK;
    snprintf(name, sizeof name, "%s:%s", api_str(image, "name"), version);
    l->len++;
    if (l->c->json)
        return cli_print_json(image);
    if (l->c->quiet)
        term_line(stdout, name);
    else if (l->table.is_tty)
        put_row(l, image, name);
    else
        print_fields(image, name);
    memcpy(l->before, name, sizeof name);
    return ferror(stdout) ? ERR_IO : ERR_OK;
}

static void say_rest(const struct image_listing *l, bool has_filter)
{
    if (l->len == 0 && l->table.is_tty)
        cli_note(l->c, has_filter
                           ? "no image is like this; `firn images ls` lists all"
                           : "there are no images; `firn images add "
                             "NAME:VERSION FILE` adds one");
    if (l->conflict[0] != '\0')
        cli_note(l->c,
                 "Two machines added %s at the same time, with different "
                 "content.\nDelete one of them, like: firn images rm %s "
                 "--hash %s",
                 l->conflict, l->conflict, l->unused);
}

/* The name and version that are wanted, as the node has them. */
static enum err read_wanted(struct cli *c, const struct opts *o,
                            struct image_ref *out, struct errmsg *em)
{
    json_t *image = NULL;
    enum err e;

    if (opts_arg(o, 0) == NULL)
        return ERR_OK;
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), out, em);
    if (e == ERR_OK)
        e = image_find(c, out, &image, em);
    if (e == ERR_OK && *out->version != '\0')
        snprintf(out->version, sizeof out->version, "%s",
                 api_str(image, "version"));
    json_decref(image);
    return e;
}

static enum err list_images(struct image_listing *l, const struct opts *o,
                            struct errmsg *em)
{
    static const char *const filters[] = {"os", "arch", "label"};
    const char *format = opts_value(o, "format");
    bool has_filter = opts_args(o) > 0 || format != NULL;
    char lower[16];
    struct path p;
    enum err e;

    snprintf(lower, sizeof lower, "%s", format != NULL ? format : "");
    path_start(&p, "/api/v1/images");
    path_query(&p, "name", *l->wanted.name != '\0' ? l->wanted.name : NULL);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        path_query(&p, filters[i], opts_value(o, filters[i]));
        has_filter |= opts_has(o, filters[i]);
    }
    for (size_t i = 0; i < sizeof lower; i++)
        lower[i] = (char)tolower((unsigned char)lower[i]);
    path_query(&p, "format", format != NULL ? lower : NULL);
    table_init(&l->table, columns, COLUMNS, term_is_tty(stdout), stdout);
    e = pages_walk(l->c, &p, on_image, l, em);
    if (e == ERR_OK)
        e = table_print(&l->table);
    if (e == ERR_OK)
        say_rest(l, has_filter);
    table_clear(&l->table);
    path_clear(&p);
    return e;
}

enum err cmd_images_ls(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct image_listing l = {.c = c};
    enum err e = ERR_INVALID;

    if (opts_nth(o, "label", 1) != NULL)
        err_set(em, "only one --label at a time");
    else
        e = read_wanted(c, o, &l.wanted, em);
    if (e == ERR_OK)
        e = list_images(&l, o, em);
    return cli_result(e, em, "images ls");
}

/* ---- firn images get ----------------------------------------------------------*/

enum err cmd_images_get(struct cli *c, const struct opts *o, struct errmsg *em)
{
    struct get_source src = {0};
    struct image_ref ref;
    enum err e;

    if (opts_args(o) > 1 && strchr(opts_arg(o, 0), ':') != NULL) {
        err_set(em, "images get: unexpected \"%s\"\nTo write to a file: -o %s",
                opts_arg(o, 1), opts_arg(o, 1));
        return ERR_INVALID;
    }
    e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);
    if (e == ERR_OK)
        e = image_source(c, &ref, &src, em);
    if (e == ERR_OK)
        e = get_run(c, o, &src, em);
    return cli_result(e, em, "images get %s", opts_arg(o, 0));
}

/* ---- firn images rm -----------------------------------------------------------*/

struct image_side {
    const char *version, *digits; /* what is wanted */
    char hash[HASH_TEXT_SIZE];    /* the result; "": none */
};

static enum err compare_side(const json_t *image, void *arg)
{
    struct image_side *side = arg;
    const char *hash = api_str(image, "hash");

    if (strcmp(api_str(image, "version"), side->version) != 0 ||
        strncasecmp(hash, side->digits, strlen(side->digits)) != 0)
        return ERR_OK;
    if (side->hash[0] != '\0')
        return ERR_CONFLICT;
    snprintf(side->hash, sizeof side->hash, "%s", hash);
    return ERR_OK;
}

/* The whole hash of one side of a conflict, from its first digits. */
static enum err find_side(struct cli *c, const struct image_ref *ref,
                          struct image_side *side, struct errmsg *em)
{
    struct path p;
    enum err e;

    path_start(&p, "/api/v1/images");
    path_query(&p, "name", ref->name);
    side->version = ref->version;
    e = pages_walk(c, &p, compare_side, side, em);
    path_clear(&p);
    if (e == ERR_CONFLICT)
        err_set(em, "more than one hash begins with %s; give more digits",
                side->digits);
    if (e != ERR_OK || side->hash[0] != '\0')
        return e;
    err_set(em,
            "it has no content with the hash %s; `firn images ls %s` shows "
            "what it has",
            side->digits, ref->name);
    return ERR_NOT_FOUND;
}

static enum err remove_ref(struct cli *c, const struct opts *o,
                           struct image_ref *ref, struct errmsg *em)
{
    struct image_side side = {.digits = opts_value(o, "hash")};
    json_t *image = NULL;
    char readers[200] = "";
    struct path p;
    enum err e = image_ref_check(ref->version, em);

    if (e == ERR_OK)
        e = image_find(c, ref, &image, em);
    if (e == ERR_OK && *ref->version == '\0') {
        err_set(em, "which version? `firn images ls %s` lists them", ref->name);
        e = ERR_INVALID;
    }
    if (e == ERR_OK && side.digits != NULL)
        e = find_side(c, ref, &side, em);
    /* Removing a channel takes nothing from a VM. */
    if (e == ERR_OK && strcmp(api_str(image, "version"), ref->version) == 0)
        (void)image_readers(image, side.digits != NULL ? side.hash : NULL,
                            false, readers, sizeof readers);
    json_decref(image);
    if (e != ERR_OK)
        return e;
    image_path(&p, ref->name, ref->version, "");
    path_query(&p, "hash", side.digits != NULL ? side.hash : NULL);
    e = api_call(c, "DELETE", path_text(&p), NULL, NULL, em);
    path_clear(&p);
    if (e == ERR_OK && *readers != '\0')
        cli_note(
            c,
            "Warning: %s:%s may be in use: a VM or another program read it "
            "in the last day on %s.\nThe version is removed. Its disk stays "
            "readable until a day after the latest read.",
            ref->name, ref->version, readers);
    return e;
}

static enum err remove_one(struct cli *c, const struct opts *o,
                           const char *word, struct errmsg *em)
{
    struct image_ref ref;
    enum err e = image_ref_read(word, NULL, &ref, em);

    return e == ERR_OK ? remove_ref(c, o, &ref, em) : e;
}

enum err cmd_images_rm(struct cli *c, const struct opts *o, struct errmsg *em)
{
    const char *name = opts_arg(o, 0), *version = opts_arg(o, 1);
    struct image_ref ref;
    enum err e;

    if (opts_args(o) != 2 || strchr(name, ':') != NULL ||
        strchr(version, ':') != NULL)
        return cli_each(c, o, 0, "images rm", remove_one);
    e = image_ref_read(name, version, &ref, em);
    if (e == ERR_OK)
        e = remove_ref(c, o, &ref, em);
    return cli_result(e, em, "images rm %s %s", name, version);
}

/* ---- firn images promote --------------------------------------------------------*/

static enum err set_channel(struct cli *c, const struct image_ref *ref,
                            const json_t *image, const char *channel,
                            struct errmsg *em)
{
    const char *version = api_str(image, "version");
    json_t *body = json_pack("{s:s}", "version", version), *now = NULL;
    struct path p;
    enum err e;

    image_path(&p, ref->name, channel, "");
    e = api_call(c, "PUT", path_text(&p), body, &now, em);
    path_clear(&p);
    json_decref(body);
    if (e == ERR_OK && c->json)
        e = cli_print_json(now);
    else if (e == ERR_OK)
        cli_note(c, "%s:%s is %s:%s now", ref->name, channel, ref->name,
                 version);
    json_decref(now);
    return e;
}

enum err cmd_images_promote(struct cli *c, const struct opts *o,
                            struct errmsg *em)
{
    size_t last = opts_args(o) - 1;
    struct image_ref ref, typed = {0};
    const char *channel = typed.name;
    json_t *image = NULL;
    enum err e = image_ref_read(opts_arg(o, 0),
                                last > 1 ? opts_arg(o, 1) : NULL, &ref, em);

    if (e == ERR_OK)
        e = image_ref_read(opts_arg(o, last), NULL, &typed, em);
    if (typed.version[0] != '\0') /* "debian:stable" */
        channel = typed.version;
    if (e == ERR_OK)
        e = image_ref_check(channel, em);
    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK && *ref.version == '\0') {
        err_set(em,
                "which version? The newest is %s: firn images promote %s:%s "
                "%s",
                api_str(image, "version"), ref.name, api_str(image, "version"),
                channel);
        e = ERR_INVALID;
    }
    if (e == ERR_OK)
        e = set_channel(c, &ref, image, channel, em);
    json_decref(image);
    return cli_result(e, em, "images promote %s", opts_arg(o, 0));
}

/* ---- firn images url ------------------------------------------------------------*/

/* The address of the node on its own machine, from those on which it listens. */
static bool find_loopback(const json_t *node, char *out, size_t size)
{
    bool has_tls = json_is_object(json_object_get(node, "http_certificate"));
    const json_t *listening = json_object_get(node, "http_listening"), *v;
    struct addr a;
    size_t i;

    *out = '\0';
    json_array_foreach(listening, i, v)
    {
        if (!json_is_string(v) ||
            addr_parse(json_string_value(v), &a, NULL) != ERR_OK)
            continue;
        if (addr_is_loopback(&a)) {
            snprintf(out, size, "http://%s", json_string_value(v));
            return true;
        }
        if (addr_is_wildcard(&a))
            snprintf(out, size, "%s://%s:%u", has_tls ? "https" : "http",
                     addr_is_v6(&a) ? "[::1]" : "127.0.0.1", addr_port(&a));
    }
    return *out != '\0';
}

/* The address in use is best, as it works; but not a Unix socket, nor TLS where plain
 * HTTP is possible. */
enum err image_base_url(struct cli *c, char out[static IMAGE_BASE_SIZE],
                        struct errmsg *em)
{
    const size_t size = IMAGE_BASE_SIZE;
    const char *base = http_base(c->http);
    bool is_socket = strncmp(base, "unix:", 5) == 0;
    json_t *node = NULL;
    struct addr here;
    enum err e = ERR_OK;

    snprintf(out, size, "%s", base);
    if (!is_socket &&
        (strncmp(base, "http://", 7) == 0 || !http_is_here(c->http, &here)))
        return ERR_OK;
    e = api_call(c, "GET", "/api/v1/node", NULL, &node, em);
    if (e == ERR_OK && !find_loopback(node, out, size)) {
        snprintf(out, size, "%s", base);
        if (is_socket) {
            err_set(em, "the node has no address for HTTP; the setting "
                        "http.listen gives it one");
            e = ERR_REFUSED;
        }
    }
    json_decref(node);
    return e;
}

void image_disk_url(struct path *p, const char *base, const json_t *image,
                    const char *timeout)
{
    path_start(p, base);
    /* A node that does not report readers is older than the parameter `hash`. */
    if (json_object_get(image, "readers") == NULL) {
        path_fixed(p, "/api/v1/blobs/");
        path_segment(p, api_str(image, "hash"));
        path_query(p, "fetch", "peers");
        path_query(p, "timeout", timeout != NULL ? timeout : "600");
        return;
    }
    path_fixed(p, IMAGES_PATH);
    path_segment(p, api_str(image, "name"));
    path_fixed(p, "/");
    path_segment(p, api_str(image, "version"));
    path_fixed(p, "/disk");
    path_query(p, "hash", api_str(image, "hash"));
    path_query(p, "timeout", timeout);
}

/* The client may have a token although the node needs none: the owner of a node
 * always has one. So the node is asked without it. */
static bool needs_login(const struct cli *c, const char *base)
{
    struct cli anonymous = {0};
    json_t *session = NULL;
    bool is_open = false;

    if (http_login(c->http)->token[0] == '\0')
        return false;
    if (http_new(base, &anonymous.http, NULL) != ERR_OK)
        return true;
    http_login(anonymous.http)->token[0] = '\0';
    if (api_call(&anonymous, "GET", "/api/v1/session", NULL, &session, NULL) ==
        ERR_OK)
        is_open = strcmp(api_str(session, "kind"), "local") == 0;
    json_decref(session);
    http_free(anonymous.http);
    return !is_open;
}

static enum err print_url(struct cli *c, const json_t *image, struct errmsg *em)
{
    const char *name = api_str(image, "name");
    const char *version = api_str(image, "version");
    char base[IMAGE_BASE_SIZE];
    struct path p;
    json_t *v;
    enum err e = image_base_url(c, base, em);

    if (e != ERR_OK)
        return e;
    image_disk_url(&p, base, image, NULL);
    if (path_text(&p) == NULL) {
        e = ERR_NOMEM;
    } else if (c->json) {
        v = json_pack("{s:s, s:s, s:s, s:s}", "name", name, "version", version,
                      "hash", api_str(image, "hash"), "url", path_text(&p));
        e = v != NULL ? cli_print_json(v) : ERR_NOMEM;
        json_decref(v);
    } else {
        term_line(stdout, path_text(&p));
    }
    path_clear(&p);
    if (e == ERR_OK && needs_login(c, base))
        cli_note(c, "This node wants a login: write NAME:TOKEN@ after \"//\". "
                    "Make a token with\nfirn token new NAME --scope "
                    "images:read");
    return e;
}

enum err cmd_images_url(struct cli *c, const struct opts *o, struct errmsg *em)
{
    json_t *image = NULL;
    struct image_ref ref;
    enum err e = image_ref_read(opts_arg(o, 0), opts_arg(o, 1), &ref, em);

    if (e == ERR_OK)
        e = image_find(c, &ref, &image, em);
    if (e == ERR_OK)
        e = print_url(c, image, em);
    json_decref(image);
    return cli_result(e, em, "images url %s", opts_arg(o, 0));
}

/* ---- the table of commands ------------------------------------------------------*/

static const struct opt add_options[] = {
    {"os", 0, "NAME", OPT_NOTHING, "the system on it, like linux"},
    {"arch", 0, "NAME", OPT_NOTHING, "the processor that it needs, like amd64"},
    {"description", 0, "TEXT", OPT_NOTHING, "what it is for"},
    {"label", 'l', "KEY=VALUE", OPT_NOTHING, "any other fact; can be repeated"},
    {0},
};

static const struct opt ls_options[] = {
    {"os", 0, "NAME", OPT_NOTHING, "only with this system"},
    {"arch", 0, "NAME", OPT_NOTHING, "only for this processor"},
    {"label", 'l', "KEY[=VALUE]", OPT_NOTHING, "only with this label"},
    {"format", 0, "FORMAT", OPT_NOTHING, "only raw, qcow2, vmdk, vhdx or iso"},
    {0},
};

static const struct opt get_options[] = {
    {"output", 'o', "FILE", OPT_FILES,
     "write the disk to FILE, \"-\" for standard output"},
    {"force", 'f', NULL, OPT_NOTHING, "replace a file that is different"},
    {"keep", 'k', NULL, OPT_NOTHING, "fetch it to the node, write no file"},
    {"detach", 'd', NULL, OPT_NOTHING,
     "start the transfer, print its id and do not wait"},
    {"peer", 'p', "ID@IP:PORT", OPT_NOTHING,
     "a node that may have it; can be repeated"},
    {"priority", 0, "LEVEL", OPT_NOTHING, "low, normal, high or critical"},
    {"max-rate", 0, "RATE", OPT_NOTHING,
     "speed limit, like 10MB/s or 500KiB/s"},
    {"timeout", 0, "SECONDS", OPT_NOTHING,
     "cancel the transfer after this time"},
    {0},
};

static const struct opt overlay_options[] = {
    {"token", 0, "TOKEN", OPT_NOTHING,
     "the VM's token, if the node needs a login"},
    {"token-file", 0, "FILE", OPT_FILES,
     "read that token from FILE; -: standard input"},
    {0},
};

static const struct opt rm_options[] = {
    {"hash", 0, "HASH", OPT_NOTHING,
     "of a conflict, only the content with this hash"},
    {0},
};

static const struct opt copies_options[] = {
    {"where", 0, "KEY=VALUE", OPT_NOTHING,
     "only on machines with this label; can be repeated"},
    {"spread", 0, "KEY", OPT_NOTHING,
     "on machines that differ in this label, like rack"},
    {0},
};

static const struct opt prefetch_options[] = {
    {"on", 0, "MACHINE", OPT_NODES, "on this machine; can be repeated"},
    {"all", 'a', NULL, OPT_NOTHING, "on all machines"},
    {"priority", 0, "LEVEL", OPT_NOTHING,
     "low (default), normal, high or critical"},
    {"deadline", 0, "SECONDS", OPT_NOTHING,
     "give up what has not arrived after this time"},
    {0},
};

const struct cmd images_table[] = {
    {"images add", "NAME:VERSION FILE", "add a version of an image",
     "Add FILE as a version of an image. FILE is a file here, \"-\" for "
     "standard\n"
     "input, or a tag, a file name or a hash that the node knows; then it is\n"
     "fetched first if it is on another machine.\n"
     "\n"
     "The content of a version never changes. A file that ends with .qcow2,\n"
     ".vmdk, .vhdx or .iso must be one, and must not need other files.\n"
     "\n"
     "  firn images add debian:12.4 debian.qcow2 --os linux --arch amd64",
     add_options, 1, 3, OPT_FILES, false, false, cmd_images_add},
    {"images ls", "[NAME]", "list the images",
     "List the images, the newest version of each last. On a terminal: size "
     "of\n"
     "the file, size of the disk if it is another one, channels, and whether\n"
     "this node has the file. Into a pipe, separated by tabs: NAME:VERSION,\n"
     "format, bytes of the file and of the disk, os, arch, channels (joined "
     "by\n"
     "commas), state, time, hash, and \"conflict\" or nothing.",
     ls_options, 0, 2, OPT_IMAGES, false, false, cmd_images_ls},
    {"images get", "NAME[:VERSION]", "write the disk to a file",
     "Write the disk to a file like debian-12.4.qcow2. Missing parts are\n"
     "fetched from other machines; if the node has another version, only the\n"
     "changes. Without VERSION it is the newest one.\n"
     "`firn get NAME:VERSION` does the same.",
     get_options, 1, 2, OPT_IMAGES, false, false, cmd_images_get},
    {"images url", "NAME[:VERSION]", "print the address of the disk",
     "Print the address from which qemu and other programs read the disk. The\n"
     "node fetches what it lacks while they read. The address contains the\n"
     "hash of the content, so it never serves other bytes. For the disk of a "
     "VM,\n"
     "use `firn images overlay`.\n"
     "\n"
     "  qemu-img info \"$(firn images url debian:stable)\"",
     NULL, 1, 2, OPT_IMAGES, false, false, cmd_images_url},
    {"images overlay", "NAME[:VERSION] FILE", "create the disk of a VM",
     "Create FILE, a qcow2 disk that stores what a VM writes and reads the "
     "rest\n"
     "from the image. The node fetches what it lacks while the VM reads; a "
     "read\n"
     "waits up to 10 minutes for other nodes. FILE refers to the content by "
     "its\n"
     "hash. An existing file is not replaced.\n"
     "\n"
     "  firn images overlay debian:12.4 vm.qcow2",
     overlay_options, 2, 3, OPT_IMAGES, false, false, cmd_images_overlay},
    {"images promote", "NAME:VERSION CHANNEL", "let a channel name a version",
     "Let CHANNEL, a word like stable, stand for this version from now on. It\n"
     "can be used wherever a version can.\n"
     "\n"
     "  firn images promote debian:12.4 stable\n"
     "  firn images get debian:stable",
     NULL, 2, 3, OPT_IMAGES, false, false, cmd_images_promote},
    {"images copies", "NAME:VERSION [N|all|none]",
     "show or set how many machines have a copy",
     "Show which machines have a copy, and which will. With a number there "
     "will\n"
     "be so many: the cluster chooses machines, which fetch the file and keep\n"
     "it. One that is gone for images.grace (10 minutes) is replaced. none: "
     "the\n"
     "copies stay as they are.\n"
     "\n"
     "  firn images copies debian:12.4 3 --where site=berlin --spread rack\n"
     "\n"
     "Labels are in the setting node.labels of each machine.",
     copies_options, 1, 2, OPT_IMAGES, false, false, cmd_images_copies},
    {"images prefetch", "NAME[:VERSION]", "fetch the disk before it is needed",
     "Fetch the disk to this node, or to others. It is a by-product there: "
     "nodes\n"
     "delete it when they need the room. --all and --on need a login.\n"
     "\n"
     "  export FIRN_TOKEN=$(firn token new -q me)\n"
     "  firn images prefetch debian:12.4 --all",
     prefetch_options, 1, 1, OPT_IMAGES, false, false, cmd_images_prefetch},
    {"images pin", "NAME:VERSION", "keep a copy on this machine",
     "Fetch the disk to this node, or with --node to another one, and keep it\n"
     "there until `firn images unpin`, however many copies there are.",
     NULL, 1, 1, OPT_IMAGES, false, false, cmd_images_pin},
    {"images unpin", "NAME:VERSION", "keep it no longer",
     "The copy on this machine becomes a by-product, unless it is one of "
     "those\n"
     "that `firn images copies` wants.",
     NULL, 1, 1, OPT_IMAGES, false, false, cmd_images_unpin},
    {"images rm", "NAME:VERSION...", "delete versions or channels",
     "Delete each version, on all machines of the cluster, with the channels\n"
     "that stand for it; or a channel alone. Nodes delete the files when they\n"
     "need the room. If a VM has read the version in the last day, the "
     "command\n"
     "prints a warning, and the disk stays until a day after the latest read.",
     rm_options, 1, CMD_MANY, OPT_IMAGES, false, false, cmd_images_rm},
    {0},
};
