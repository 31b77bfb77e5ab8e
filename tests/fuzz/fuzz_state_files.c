/* links: firn_daemon */
/* The small files of the data directory. A node refuses a damaged file or reads it; what it
 * has read and saved, it reads again with the same result.
 *
 * Input: a line with the name of the file, then its content. */
#include "base/clock.h"
#include "base/text.h"
#include "images/boot_sequences.h"
#include "images/leases.h"
#include "images/overlays.h"
#include "raft/consensus_int.h"
#include "real_node.inc.h"
#include "server/api/begun_downloads.h"
#include "server/auth/tokens.h"
#include "server/auth/users.h"
#include "server/fleet/hosts/presence.h"
#include "server/fleet/kv/shared_settings.h"
#include "server/fleet/release/report_file.h"
#include "server/node/audit.h"
#include "server/services/registry.h"

/* No ticket may expire between two reads. */
MOCK(clock_wall_ms);
uint64_t __wrap_clock_wall_ms(void)
{
    return UINT64_C(1800000000000);
}

/* Lets mutated member records through. */
MOCK(key_verify);
enum err __wrap_key_verify(const struct node_id *id, const void *bytes,
                           size_t len, const uint8_t sig[static KEY_SIG_LEN])
{
    return sig[0] == 0xff ? ERR_AUTH : ERR_OK;
}

/* NULL: the file is refused. Closing saves it. */
static struct access_token *list_tokens(size_t *len)
{
    struct access_token *list;
    struct access *a;

    if (access_open(fuzz_dir(), &a, NULL) != ERR_OK)
        return NULL;
    list = access_list(a, len);
    access_free(a);
    return list;
}

static void check_tokens(const char *path)
{
    size_t len = 0, again_len = 0;
    struct access_token *list = list_tokens(&len), *again;

    if (list == NULL)
        return;
    again = list_tokens(&again_len);
    REQUIRE(again != NULL && again_len == len);
    for (size_t i = 0; i < len; i++)
        REQUIRE(strcmp(list[i].name, again[i].name) == 0 &&
                list[i].scopes == again[i].scopes &&
                strcmp(list[i].rules.text, again[i].rules.text) == 0 &&
                list[i].expires_ms == again[i].expires_ms &&
                list[i].is_login == again[i].is_login);
    free(list);
    free(again);
}

static void check_users(const char *path)
{
    struct user *list, *again;
    size_t len, again_len;
    struct users *u;

    if (users_open(fuzz_dir(), &u, NULL) != ERR_OK)
        return;
    (void)!users_set(u, "fuzz", "viewer", &(struct rules){0}, "hash");
    list = users_list(u, &len);
    users_free(u);
    REQUIRE_OK(users_open(fuzz_dir(), &u, NULL));
    again = users_list(u, &again_len);
    users_free(u);
    REQUIRE(again_len == len);
    for (size_t i = 0; i < len; i++)
        REQUIRE(strcmp(list[i].name, again[i].name) == 0 &&
                strcmp(list[i].role, again[i].role) == 0 &&
                scope_parse(list[i].role) != 0);
    free(list);
    free(again);
}

static void check_cluster(const char *path)
{
    static struct node n;
    const struct join_cluster *c;
    struct errmsg em = {0};

    n = (struct node){.config = &real.config,
                      .loop = real.node->loop,
                      .key = *fuzz_key(FUZZ_SELF)};
    snprintf(n.data_dir, sizeof n.data_dir, "%s", fuzz_dir());
    if (node_cluster_open(&n, &em) == ERR_OK) {
        c = n.cluster.now;
        /* With an empty secret the node would behave as if it had no cluster. */
        REQUIRE(c != NULL && c->members != NULL && node_has_cluster(&n));
        REQUIRE(utf8_is_text(c->name, strlen(c->name)));
    }
    node_cluster_close(&n);
}

static void check_access(const char *path)
{
    struct node *n = real.node;
    const struct access_ticket t = {.expires_ms = UINT64_MAX};
    struct errmsg em = {0};

    node_access_close(n);
    if (node_access_open(n, &em) == ERR_OK &&
        node_access_add_ticket(n, &t) == ERR_OK) {
        const struct node_access saved = n->access;

        node_access_close(n);
        REQUIRE_OK(node_access_open(n, &em));
        REQUIRE(n->access.rule == saved.rule);
        REQUIRE(n->access.tickets_len == saved.tickets_len);
        REQUIRE(saved.rule != ACCESS_LIST ||
                n->access.nodes_len == saved.nodes_len);
    }
}

static void check_limits(const char *path)
{
    struct saved_limits s = {0}, again = {0};
    struct buf first, second;

    if (limits_read(path, &s, NULL) != ERR_OK)
        return;
    buf_init(&first, SIZE_MAX);
    buf_init(&second, SIZE_MAX);
    REQUIRE_OK(limits_format(&s, &first));
    fuzz_write_file(path, fuzz_bytes(&first));
    again.limits = s.limits;
    REQUIRE_OK(limits_read(path, &again, NULL));
    REQUIRE_OK(limits_format(&again, &second));
    REQUIRE(fuzz_equal(fuzz_bytes(&first), fuzz_bytes(&second)));
    buf_clear(&first);
    buf_clear(&second);
}

static void check_settings(const char *path)
{
    static struct shared_settings s, again;

    if (shared_read(fuzz_dir(), &s) != ERR_OK)
        return;
    REQUIRE_OK(shared_save(&s, fuzz_dir()));
    REQUIRE_OK(shared_read(fuzz_dir(), &again));
    for (size_t i = 0; i < config_settings_len; i++) {
        REQUIRE(s.at[i].rank == 0 || setting_is_shared(&config_settings[i]));
        REQUIRE(s.at[i].rank == again.at[i].rank &&
                strcmp(s.at[i].value, again.at[i].value) == 0 &&
                strcmp(s.at[i].label, again.at[i].label) == 0);
    }
}

/* Damaged leases never keep a node from starting. */
static void check_leases(const char *path)
{
    struct leases *l;

    REQUIRE_OK(leases_new(&(struct leases_config){.loop = real.node->loop,
                                                  .data_dir = fuzz_dir()},
                          &l));
    leases_free(l);
}

/* Nor do damaged registrations of overlays. */
static void check_overlays(const char *path)
{
    struct overlays *o;

    REQUIRE_OK(overlays_new(&(struct overlays_config){.loop = real.node->loop,
                                                      .data_dir = fuzz_dir()},
                            &o));
    overlays_free(o);
}

static void check_boot_sequences(const char *path)
{
    struct boot_sequences *b;

    REQUIRE_OK(boot_sequences_new(real.node->loop, real.node->workers,
                                  fuzz_dir(), &b));
    boot_sequences_free(b);
}

static void check_downloads(const char *path)
{
    struct begun_downloads *t;

    REQUIRE_OK(begun_downloads_new(real.node->loop, real.node->workers,
                                   fuzz_dir(), &t));
    begun_downloads_tick(t);
    begun_downloads_free(t);
}

static void check_member(const char *path)
{
    static const struct hash cluster;
    struct consensus c = {.dir = (char *)(uintptr_t)fuzz_dir()};
    struct raft_member first;

    if (!consensus_load_member(&c, &cluster))
        return;
    first = c.member;
    /* There is no log, so the member must not vote under its old id. */
    REQUIRE(first.id == 0 || first.is_first);
    REQUIRE_OK(consensus_save_member(&c));
    REQUIRE(consensus_load_member(&c, &cluster) && c.member.id == first.id &&
            c.member.epoch == first.epoch &&
            c.member.is_first == first.is_first);
}

static bool check_audit_line(uint64_t id, struct slice line, void *arg)
{
    REQUIRE(memchr(line.ptr, '\n', line.len) == NULL);
    REQUIRE(++*(size_t *)arg > 1 ||
            memmem(line.ptr, line.len, "\"newest\"", 8) != NULL);
    return true;
}

/* No content may hide the next entry. */
static void check_audit(const char *path)
{
    struct audit *a;
    size_t lines = 0;

    REQUIRE_OK(audit_open(fuzz_dir(), UINT32_MAX, &a));
    audit_add(a, &(struct audit_entry){.by = "node", .action = "newest"});
    REQUIRE_OK(audit_walk(a, 0, check_audit_line, &lines));
    REQUIRE(lines > 0);
    audit_close(a);
}

/* A damaged file never keeps a node from starting, and yields only valid text. */
static void check_presence(const char *path)
{
    static struct node n;
    struct presence_entry e;
    struct presence *r;

    n = (struct node){.config = &real.config, .loop = real.node->loop};
    list_init(&n.view.sources);
    snprintf(n.data_dir, sizeof n.data_dir, "%s", fuzz_dir());
    REQUIRE_OK(presence_new(&n, &r));
    presence_get(r, &fuzz_key(FUZZ_SELF)->id, &e);
    REQUIRE(!e.is_online && utf8_is_text(e.name, strlen(e.name)) &&
            utf8_is_text(e.version, strlen(e.version)));
    presence_free(r);
}

static void check_report_set(struct report_set *s, void *arg)
{
    REQUIRE(s->run != 0 && s->started_ms <= (int64_t)loop_now_ms(arg));
}

static void check_reports(const char *path)
{
    static const struct report_file_ops ops = {.restore = check_report_set};
    static struct node n;
    struct report_file *f;

    n = (struct node){.loop = real.node->loop};
    snprintf(n.data_dir, sizeof n.data_dir, "%s", fuzz_dir());
    REQUIRE_OK(report_file_open(&n, &ops, n.loop, &f));
    report_file_close(f);
}

static void check_labels(const char *path)
{
    static struct node n;

    n = (struct node){.config = &real.config};
    snprintf(n.data_dir, sizeof n.data_dir, "%s", fuzz_dir());
    REQUIRE_OK(node_labels_open(&n));
    for (size_t i = 0; i < n.labels.list.len; i++)
        REQUIRE(strchr(n.labels.list.at[i], '=') != NULL);
    node_labels_close(&n);
}

static void check_services(const char *path)
{
    uint8_t list[SERVICES_MAX * SERVICE_NAME_SIZE];
    struct registry *r;

    if (registry_new(&(struct registry_config){.data_dir = fuzz_dir()}, &r,
                     NULL) != ERR_OK)
        return;
    REQUIRE(
        service_list_is_valid((struct slice){list, registry_list(r, list)}));
    registry_free(r);
}

static void check_key(const char *path)
{
    struct key key;

    (void)!key_load(path, &key, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    static const struct {
        const char *name;
        void (*check)(const char *path);
    } files[] = {
        {"tokens", check_tokens},
        {"users", check_users},
        {"cluster", check_cluster},
        {"access", check_access},
        {"limits", check_limits},
        {"settings", check_settings},
        {"disk-leases", check_leases},
        {"member", check_member},
        {"audit", check_audit},
        {"key", check_key},
        {"presence", check_presence},
        {"services", check_services},
        {"overlays", check_overlays},
        {"labels", check_labels},
        {"reports", check_reports},
        {"token-creators", check_tokens},
        {"boot-sequences", check_boot_sequences},
        {"downloads", check_downloads},
    };
    const struct slice in = {data, len};
    char path[PATH_MAX + 16];

    real_open("--p2p.enabled=false");
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        size_t name_len = strlen(files[i].name);

        if (len <= name_len || !fuzz_starts_with(in, files[i].name) ||
            data[name_len] != '\n')
            continue;
        /* Tickets need the store of the node. */
        snprintf(path, sizeof path, "%s/%s",
                 files[i].check == check_access ? real.node->data_dir
                                                : fuzz_dir(),
                 files[i].name);
        fuzz_write_file(path, fuzz_after(in, name_len + 1));
        files[i].check(path);
        unlink(path);
        loop_run_once(real.node->loop, 0);
    }
    return 0;
}
