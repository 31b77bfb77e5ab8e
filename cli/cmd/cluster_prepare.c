/* firn cluster prepare: the secrets of a cluster that does not exist yet. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/cmd/cmd.h"
#include "crypto/invitation.h"

#define DAY_S UINT64_C(86400)
#define EXPIRES_DEFAULT_S (365 * DAY_S)
#define EXPIRES_MAX_S (3650 * DAY_S)
#define DEFAULT_PORT 8421

enum { FOUNDER, INVITATION, EPHEMERAL, CONSUMER, FILES };
static const char *const file_names[FILES] = {
    "founder", "invitation", "invitation-ephemeral", "invitation-consumer"};

struct prepared {
    struct founder_secret secret;
    char texts[FILES][FOUNDER_SECRET_SIZE];
    char paths[FILES][PATH_MAX];
};

static bool has_file(const struct prepared *p, size_t file)
{
    return (file != EPHEMERAL || p->secret.has_ephemeral) &&
           (file != CONSUMER || p->secret.has_consumer);
}

/* ---- options ------------------------------------------------------------*/

static bool parse_host(const char *text, struct join_host *out)
{
    size_t len = strcspn(text, ":");
    unsigned long port = DEFAULT_PORT;
    char *end = NULL;

    if (text[len] == ':')
        port = strtoul(text + len + 1, &end, 10);
    /* Digits and dots alone are a mistyped IP address. */
    if (!join_host_is_valid(text, len) || strspn(text, "0123456789.") == len ||
        (end != NULL && *end != '\0') || port == 0 || port > UINT16_MAX)
        return false;
    memcpy(out->name, text, len);
    out->port = (uint16_t)port;
    return true;
}

/* Host names are not resolved here, because the machines may not exist yet. */
static enum err read_addresses(const struct opts *o, struct join_code *code,
                               struct errmsg *em)
{
    const char *text;

    if (opts_nth(o, "address", JOIN_ADDRS) != NULL) {
        err_set(em, "--address can be given at most %d times", JOIN_ADDRS);
        return ERR_INVALID;
    }
    for (size_t i = 0; (text = opts_nth(o, "address", i)) != NULL; i++) {
        struct addr a;

        if (addr_parse_dialable(text, &a, NULL) == ERR_OK) {
            if (addr_port(&a) == 0)
                addr_set_port(&a, DEFAULT_PORT);
            code->addrs[code->addrs_len++] = a;
        } else if (parse_host(text, &code->hosts[code->hosts_len])) {
            code->hosts_len++;
        } else {
            err_set(em,
                    "--address takes an IP address or a host name, with an "
                    "optional port; \"%.100s\" is neither",
                    text);
            return ERR_INVALID;
        }
    }
    return ERR_OK;
}

static enum err read_options(const struct opts *o, struct founder_secret *f,
                             struct errmsg *em)
{
    const char *name = opts_has(o, "name") ? opts_value(o, "name") : "firn";
    const char *expires = opts_value(o, "expires");
    uint64_t seconds = EXPIRES_DEFAULT_S;

    if (*name == '\0' || strlen(name) > CLUSTER_NAME_MAX ||
        !utf8_is_text(name, strlen(name))) {
        err_set(em, "--name takes printable text of 1 to %d bytes",
                CLUSTER_NAME_MAX);
        return ERR_INVALID;
    }
    if (expires != NULL && (!units_parse_seconds(expires, &seconds) ||
                            seconds == 0 || seconds > EXPIRES_MAX_S)) {
        err_set(em, "--expires takes a time like 12h or 30d, at most 3650d");
        return ERR_INVALID;
    }
    snprintf(f->name, sizeof f->name, "%s", name);
    f->expires_ms = clock_wall_ms() + seconds * 1000;
    f->has_ephemeral = opts_has(o, "ephemeral");
    f->has_consumer = opts_has(o, "consumer");
    f->consumer_replaces = opts_has(o, "replace");
    if (cluster_check_replace(o, em) != ERR_OK)
        return ERR_INVALID;
    return read_addresses(o, &f->code, em);
}

/* ---- files --------------------------------------------------------------*/

static enum err format_secrets(struct prepared *p, struct errmsg *em)
{
    struct join_code ephemeral, consumer;
    bool fits;

    founder_secret_generate(&p->secret);
    founder_secret_ephemeral_code(&p->secret, &ephemeral);
    founder_secret_consumer_code(&p->secret, &consumer);
    fits = join_code_format(&p->secret.code, p->texts[INVITATION]) &&
           join_code_format(&ephemeral, p->texts[EPHEMERAL]) &&
           join_code_format(&consumer, p->texts[CONSUMER]) &&
           founder_secret_format(&p->secret, p->texts[FOUNDER]);
    explicit_bzero(&ephemeral, sizeof ephemeral);
    explicit_bzero(&consumer, sizeof consumer);
    if (fits)
        return ERR_OK;
    err_set(em, "The addresses are too long for an invitation. Put some of "
                "them into the setting discovery.static instead.");
    return ERR_INVALID;
}

/* The files of an earlier run may be the only copy of a cluster's founder secret. */
static enum err choose_paths(struct prepared *p, const char *dir,
                             struct errmsg *em)
{
    struct stat st;

    if (mkdir(dir, 0700) != 0 && errno != EEXIST) {
        err_set(em, "Cannot create %s: %s.", dir, strerror(errno));
        return ERR_IO;
    }
    for (size_t i = 0; i < FILES; i++) {
        if (snprintf(p->paths[i], PATH_MAX, "%s/%s", dir, file_names[i]) >=
            PATH_MAX) {
            err_set(em, "The name of the folder is too long.");
            return ERR_INVALID;
        }
        if (lstat(p->paths[i], &st) == 0) {
            err_set(em, "%s already exists. Choose another folder.",
                    p->paths[i]);
            return ERR_EXISTS;
        }
    }
    return ERR_OK;
}

static enum err save_secret(const char *path, const char *text)
{
    struct buf b;
    enum err e;

    buf_init(&b, FOUNDER_SECRET_SIZE + 1);
    e = buf_printf(&b, "%s\n", text);
    if (e == ERR_OK) {
        e = buf_save(&b, path);
        explicit_bzero(b.ptr, b.len);
    }
    buf_clear(&b);
    return e;
}

static enum err save_files(const struct prepared *p, struct errmsg *em)
{
    for (size_t i = 0; i < FILES; i++) {
        enum err e =
            has_file(p, i) ? save_secret(p->paths[i], p->texts[i]) : ERR_OK;

        if (e == ERR_OK)
            continue;
        err_set(em, "Cannot write %s: %s.", p->paths[i], err_text(e));
        while (i-- > 0)
            unlink(p->paths[i]);
        return ERR_IO;
    }
    return ERR_OK;
}

static enum err print_json(const struct prepared *p, const char *expires)
{
    char id[NODE_ID_HEX_SIZE];
    json_auto_t *result = NULL;

    node_id_hex(&p->secret.code.founder, id);
    result =
        json_pack("{s:s, s:s, s:s, s:s, s:s?, s:s*}", "founder", id, "expires",
                  expires, "founder_file", p->paths[FOUNDER], "invitation_file",
                  p->paths[INVITATION], "ephemeral_invitation_file",
                  has_file(p, EPHEMERAL) ? p->paths[EPHEMERAL] : NULL,
                  "consumer_invitation_file",
                  has_file(p, CONSUMER) ? p->paths[CONSUMER] : NULL);
    return result != NULL ? cli_print_json(result) : ERR_NOMEM;
}

static enum err print_files(const struct cli *c, const struct prepared *p)
{
    const char *const roles[FILES] = {
        [INVITATION] = "full members",
        [EPHEMERAL] = "ephemeral full members",
        [CONSUMER] = p->secret.consumer_replaces
                         ? "consumers, which replace offline ones of their name"
                         : "consumers"};
    const struct join_code *code = &p->secret.code;
    char expires[CLOCK_RFC3339_SIZE];

    clock_rfc3339(p->secret.expires_ms, expires);
    if (c->json)
        return print_json(p, expires);
    for (size_t i = 0; i < FILES; i++)
        if (has_file(p, i))
            puts(p->paths[i]);
    for (size_t i = INVITATION; i < FILES; i++)
        if (has_file(p, i))
            cli_note(c, "\"%s\" admits %s.", file_names[i], roles[i]);
    cli_note(c,
             "On one node, set cluster.founder_file to the founder secret, and "
             "set\ncluster.bootstrap=true for its first start. On the other "
             "nodes, set\ncluster.join_file to an invitation. Invitations "
             "expire on %.10s.",
             expires);
    if (code->addrs_len + code->hosts_len == 0)
        cli_note(c, "No --address was given, so the nodes need "
                    "discovery.static or a shared local network.");
    return ERR_OK;
}

enum err cmd_cluster_prepare(struct cli *c, const struct opts *o,
                             struct errmsg *em)
{
    struct prepared *p = calloc(1, sizeof *p);
    enum err e;

    if (p == NULL)
        return ERR_NOMEM;
    e = read_options(o, &p->secret, em);
    if (e == ERR_OK)
        e = format_secrets(p, em);
    if (e == ERR_OK)
        e = choose_paths(p, opts_arg(o, 0), em);
    if (e == ERR_OK)
        e = save_files(p, em);
    if (e == ERR_OK)
        e = print_files(c, p);
    explicit_bzero(p, sizeof *p);
    free(p);
    return e;
}
