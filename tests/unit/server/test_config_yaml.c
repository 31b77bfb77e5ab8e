#include "server/config/config.h"

#include <string.h>

#include "test.h"

static struct errmsg em;

static enum err read_text(struct config *c, const char *yaml)
{
    em.text[0] = '\0';
    CHECK_OK(config_init(c));
    return config_read_yaml(c, "f.yaml", yaml, strlen(yaml), &em);
}

static void check_refused(const char *yaml, const char *want)
{
    struct config c;

    CHECK(read_text(&c, yaml) != ERR_OK);
    CHECK_STR(em.text, want);
    config_clear(&c);
}

TEST(config_yaml, nested_and_dotted_names_and_lists)
{
    struct config c;

    CHECK_OK(read_text(&c, "# a comment\n"
                           "data_dir: /srv/firn\n"
                           "http:\n"
                           "  listen: [127.0.0.1:1, '[::1]:2']\n"
                           "  allowed_hosts:\n"
                           "    - a.example\n"
                           "    - b.example\n"
                           "p2p.listen: 0.0.0.0:9\n"
                           "log: {level: debug}\n"));
    CHECK_STR(c.data_dir, "/srv/firn");
    CHECK_EQ_U64(c.http_listen.len, 2);
    CHECK_EQ_U64(addr_port(&c.http_listen.at[1]), 2);
    CHECK_EQ_U64(c.http_allowed_hosts.len, 2);
    CHECK_STR(c.http_allowed_hosts.at[1], "b.example");
    CHECK_EQ_U64(addr_port(&c.p2p_listen.at[0]), 9);
    CHECK_EQ_U64(c.log_level, 0);
    config_clear(&c);
}

TEST(config_yaml, an_empty_file_sets_nothing)
{
    struct config c;

    CHECK_OK(read_text(&c, ""));
    config_clear(&c);
    CHECK_OK(read_text(&c, "# nothing\n---\n"));
    config_clear(&c);
}

TEST(config_yaml, complaints_have_file_and_line)
{
    check_refused("http:\n  threads: 2\n  lisen: x\n",
                  "f.yaml:3: unknown setting 'http.lisen'; did you mean "
                  "'http.listen'?");
    check_refused(
        "\nlog.format: xml\n",
        "f.yaml:2: log.format: 'xml' is not allowed; the value must be text "
        "or json");
    check_refused("log.level: info\nlog: {level: warn}\n",
                  "f.yaml:2: log.level is set twice");
    check_refused("- a\n", "f.yaml:1: settings are written as 'name: value'");
    check_refused("just text\n",
                  "f.yaml:1: settings are written as 'name: value'");
    check_refused("a: &x 1\nb: *x\n",
                  "f.yaml:1: unknown setting 'a'; firnd --help-settings lists "
                  "them");
    check_refused(
        "log.level: *x\n",
        "f.yaml:1: YAML aliases are not supported; write out the value");
    check_refused("http: {listen: [[a]]}\n",
                  "f.yaml:1: a list must contain only plain values");
    check_refused("---\n{}\n---\n{}\n",
                  "f.yaml:3: the file must contain only one YAML document");
}

TEST(config_yaml, what_is_no_yaml_is_refused_with_its_line)
{
    struct config c;

    CHECK_ERR(read_text(&c, "log.level: info\n\t- x: [\n"), ERR_PARSE);
    CHECK(strncmp(em.text, "f.yaml:2: not YAML: ", 20) == 0);
    config_clear(&c);
}

TEST(config_yaml, a_missing_file_is_named)
{
    struct config c;

    CHECK_OK(config_init(&c));
    CHECK_ERR(config_read_file(&c, "/nowhere/firn.yaml", &em), ERR_NOT_FOUND);
    CHECK_STR(em.text, "settings file /nowhere/firn.yaml: not found");
    config_clear(&c);
}

TEST(config_yaml, other_encodings_are_read_or_named_with_line_and_byte)
{
    static const char wide[] = "\xff\xfeh\0t\0t\0p\0.\0t\0h\0r\0e\0a\0d\0s\0"
                               ":\0 \0\x37\0\r\0\n";
    struct config c;

    CHECK_OK(read_text(&c, "\xef\xbb\xbfhttp.threads: 7\r\nnode.name: a\r\n"));
    CHECK_EQ_U64(c.http_threads, 7);
    CHECK_STR(c.node_name, "a");
    config_clear(&c);
    CHECK_OK(config_init(&c));
    CHECK_OK(config_read_yaml(&c, "f.yaml", wide, sizeof wide, &em));
    CHECK_EQ_U64(c.http_threads, 7);
    config_clear(&c);
    check_refused(
        "http.threads: 7\nnode.name: caf\xe9\n",
        "f.yaml:2: the byte \\xE9 is not valid UTF-8; save the file as "
        "UTF-8");
}

TEST(config_yaml, what_an_editor_does_is_named_or_harmless)
{
    struct config c;

    check_refused(
        "node.name: a\xe9 b\n",
        "f.yaml:1: the byte \\xE9 is not valid UTF-8; save the file as "
        "UTF-8");
    check_refused("http:\n\tthreads: 2\n",
                  "f.yaml:2: not YAML: found character that cannot start any "
                  "token; indent with spaces, not with tabs");
    check_refused("http.threads\u00a0: 2\n",
                  "f.yaml:1: unknown setting 'http.threads\\xC2\\xA0'; did you "
                  "mean 'http.threads'?");
    CHECK_OK(read_text(&c, "http:\n#  threads: 2\ndiscovery:\n  dns:\n"));
    config_clear(&c);
    check_refused("htp:\n", "f.yaml:1: unknown setting 'htp'; firnd "
                            "--help-settings lists them");
}

TEST(config_yaml, a_null_secret_is_refused)
{
    static const char *const files[] = {
        "cluster.secret: null\n",   "cluster.secret: ~\n",
        "cluster.secret:\n",        "cluster: {secret: NULL}\n",
        "cluster.secret: [null]\n", "cluster.secret: !!null ''\n"};
    struct config c;

    for (size_t i = 0; i < sizeof files / sizeof *files; i++)
        check_refused(files[i], "f.yaml:1: cluster.secret is null; give it a "
                                "value, or write \"\" to run without a secret");
    CHECK_OK(read_text(&c, "cluster.secret: ''\n"));
    CHECK_STR(c.cluster_secret, "");
    config_clear(&c);
    CHECK_OK(read_text(&c, "cluster.secret: 'null'\n"));
    CHECK_STR(c.cluster_secret, "null");
    config_clear(&c);
}

TEST(config_yaml, null_leaves_other_settings_unset)
{
    struct config c;

    CHECK_OK(read_text(&c, "node.name: null\nhttp.threads: ~\nlog: null\n"
                           "p2p.listen:\nnode.labels: [a=b, null]\n"));
    CHECK_STR(c.node_name, "");
    CHECK(c.origin[config_find("http.threads")].source == CONFIG_DEFAULT);
    CHECK(c.origin[config_find("p2p.listen")].source == CONFIG_DEFAULT);
    CHECK_EQ_U64(c.node_labels.len, 1);
    config_clear(&c);
    check_refused("http.thread: null\n", "f.yaml:1: unknown setting "
                                         "'http.thread'; did you mean "
                                         "'http.threads'?");
}

TEST(config_yaml, values_as_people_type_them)
{
    struct config c;

    CHECK_OK(read_text(&c, "node: {labels: {site: berlin, rack: 7, row: ~}}\n"
                           "http: {listen: localhost:8420, insecure: True}\n"
                           "log.level: DEBUG\n"
                           "limits.upload: 10MB/s\n"));
    CHECK_EQ_U64(c.node_labels.len, 2);
    CHECK_STR(c.node_labels.at[0], "site=berlin");
    CHECK_STR(c.node_labels.at[1], "rack=7");
    CHECK(addr_is_loopback(&c.http_listen.at[0]) && c.http_insecure);
    CHECK_EQ_U64(addr_port(&c.http_listen.at[0]), 8420);
    CHECK_EQ_U64(c.log_level, 0);
    CHECK_EQ_U64(c.limits.total[LIMIT_UP], 10000000);
    CHECK_ERR(config_set(&c, "store.quota", "1GB/s", CONFIG_FLAG, NULL, NULL),
              ERR_INVALID);
    config_clear(&c);
    check_refused(
        "node.labels: {site: 'a,b=c'}",
        "f.yaml:1: the value of a label must be a string without a comma");
}
