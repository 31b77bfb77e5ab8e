#!/usr/bin/env python3
"""lint.py finds each kind of fault: each test adds one fault to a small tree
without faults. Forbidden strings are put together from parts, because lint.py
checks this file too."""
import contextlib
import io
import itertools
import os
import tempfile
import unittest

import lint

GOOD = {
    "p2p/base/err.h": "#pragma once\n#include <stddef.h>\n\n"
                      "/* Text of a code. */\nconst char *err_text(int e);\n",
    "p2p/base/err.c": '#include "base/err.h"\n\n#include <uv.h>\n\n'
                      "const char *err_text(int e)\n{\n"
                      '    return "strcpy(a, b)"; /* gets(x) */\n}\n',
    "p2p/quic/quic.h": '#pragma once\n#include "base/err.h"\n\n'
                       "struct quic;\nstruct quic_ops {\n"
                       "    void (*closed)(struct quic *q);\n};\n",
    "p2p/quic/quic_int.h": "#pragma once\n",
    "p2p/quic/udp_io.c": '#include <sys/socket.h>\n#include <uv.h>\n'
                         '#include "quic/quic_int.h"\n',
    "p2p/store/store.h": "#pragma once\n",
    "server/node/node.h": '#pragma once\n#include "quic/quic.h"\n',
    "server/api/route.c": '#include <microhttpd.h>\n'
                          '#include "server/node/node.h"\n',
    "server/main.c": '#include "server/api/x.h"\n'
                     '#include "server/node/node.h"\n',
    "server/api/x.h": "#pragma once\n",
    "cli/cmd.h": '#pragma once\n#include "base/err.h"\n',
    "cli/cmd.c": '#include "cli/cmd.h"\n\n#include <curl/curl.h>\n',
    "web/package-lock.json": '{"packages": {}}\n',
}


def readmes(files):
    """For each folder, a README that names all its C files."""
    pages: dict[str, str] = {}
    for path in files:
        folder, _, name = path.rpartition("/")
        if name.endswith((".c", ".h")):
            page = folder + "/README.md"
            pages[page] = pages.get(page, "") + f"`{name}`\n"
    return pages


def problems(changes):
    """Output of lint.py for the good tree with `changes`; None removes a file.
    """
    with tempfile.TemporaryDirectory() as root:
        files = GOOD | changes
        for path, text in (readmes(files) | files).items():
            if text is None:
                continue
            full = os.path.join(root, path)
            os.makedirs(os.path.dirname(full), exist_ok=True)
            with open(full, "w", encoding="utf-8") as f:
                f.write(text)
        out = io.StringIO()
        with contextlib.redirect_stdout(out):
            code = lint.main(["lint", root])
        text = out.getvalue()
    assert code == (0 if " 0 problems" in text else 1), text
    return text


def client(name, statement, result="void"):
    """A function of the client, with `statement` in line 10."""
    return {"cli/cmd/a.c":
            "/* Sends. */\n"
            "static enum err query(int c, struct errmsg *em)\n{\n"
            "    return http_send(c, em);\n}\n\n"
            f"static {result} {name}(bool *found, struct errmsg *em)\n{{\n"
            f"    struct errmsg why = {{0}};\n    {statement}\n}}\n"}


class Lint(unittest.TestCase):
    def sees(self, changes, words):
        text = problems(changes)
        self.assertIn(words, text)
        self.assertIn(" 1 problems", text)

    def passes(self, changes):
        self.assertIn(" 0 problems", problems(changes))

    def test_a_good_tree_passes(self):
        self.passes({})

    def test_a_marker_of_a_merge_conflict(self):
        for sign in "<>|":
            self.sees({"tests/a.cmake": f"set(a\n{sign * 7} HEAD\n)\n"},
                      "a.cmake:2: a marker of a merge conflict")
        self.passes({"docs/a.md": "Heading\n=======\n"})

    def test_a_file_named_legacy(self):
        for path in ("cli/legacy.c", "web/src/legacy.js",
                     "tests/node/legacy.test.mjs"):
            self.sees({path: ""}, f"{path}:1: no code is kept only for older")
        self.passes({"p2p/base/legacy_dns.c": ""})

    def test_only_the_view_reads_the_sources_of_hosts(self):
        for name in ("node_is_online", "presence_get", "label_keys_find",
                     "catalogue_node_labels", "fleet_view_is_complete",
                     "record_read_links", "host_reports_is_disk_full"):
            code = f"/* {name}() */\nint a = {name}(id);\n"
            self.passes({"server/fleet/hosts/a.c": code})
            self.sees({"server/api/a.c": code}, f"a.c:2: {name}() is a source")

    def test_a_lower_layer_may_ask_for_links_but_not_for_labels(self):
        self.passes({"server/fleet/kv/a.c": "int a = node_is_online(id);\n"})
        self.sees({"server/fleet/kv/a.c": "fn *a = catalogue_node_labels;\n"},
                  "use server/fleet/hosts/hosts.h")

    def test_an_arrow_up(self):
        self.sees({"p2p/base/a.c": '#include "quic/quic.h"\n'},
                  "p2p/base/a.c:1: base may not include quic")

    def test_an_arrow_sideways(self):
        self.sees({"p2p/quic/a.c": '\n#include "store/store.h"\n'},
                  "p2p/quic/a.c:2: quic may not include store")

    def test_p2p_does_not_know_the_server(self):
        self.sees({"p2p/quic/a.c": '#include "server/node/node.h"\n'},
                  "quic may not include server")

    def test_lower_folders_of_the_server_may_not_include_the_api(self):
        for folder in ("server/node", "server/http", "server/forward",
                       "server/uploads", "server/fleet/configurations"):
            self.sees({f"{folder}/a.c": '#include "server/api/x.h"\n'},
                      f"{folder} may not include server/api")

    def test_the_core_may_not_include_the_fleet(self):
        core = [f"server/{folder}/a.c" for folder in (
            "config", "auth", "node", "http", "uploads", "origin", "nat",
            "logs", "services", "forward", "api/docs", "api/folders")]
        core += ["server/daemon.h", "server/api/status/metrics.c"]
        headers = ("server/fleet/fleet.h", "server/fleet/kv/kv.h",
                   "p2p/images/copies.h", "p2p/raft/consensus.h")
        for path, header in itertools.product(core, headers):
            name = header.removeprefix("p2p/")
            self.sees({header: "#pragma once\n",
                       path: f'#pragma once\n#include "{name}"\n'},
                      f"{path}:2: the core may not include the fleet ({name})")

    def test_the_daemon_knows_only_the_interface_of_the_fleet(self):
        def tree(path, header):
            name = f"server/fleet/{header}"
            return {name: "#pragma once\n", path: f'#include "{name}"\n'}

        for header in ("fleet.h", "hosts/hosts.h"):
            self.passes(tree("server/daemon.c", header))
        for header in ("modules.h", "replacement.h", "hosts/host.h",
                       "kv/kv.h", "access/cluster_access.h"):
            self.sees(tree("server/daemon.c", header),
                      "may not include the fleet")
        self.passes(tree("server/api/cluster/kv.c", "kv/kv.h"))
        self.sees(tree("server/api/cluster/kv.c", "fleet.h"), "may not include")

    def test_the_fleet_knows_neither_the_daemon_nor_the_api(self):
        for header in ("server/daemon.h", "server/api/long_poll.h"):
            self.sees({header: "#pragma once\n",
                       "server/fleet/fleet.c": f'#include "{header}"\n'},
                      "server/fleet may not include")

    def test_only_the_layers_above_the_fleet_see_its_modules(self):
        def tree(path):
            name = "server/fleet/modules.h"
            return {name: "#pragma once\n", path: f'#include "{name}"\n'}

        for folder in ("fleet", "findings", "api/images"):
            self.passes(tree(f"server/{folder}/a.c"))
        for folder in ("fleet/kv", "http", "api/docs"):
            self.sees(tree(f"server/{folder}/a.c"), "may not include")

    def test_nested_layers_point_down(self):
        for layers in (["cli/util/a", "cli/client/a", "cli/cmd/mount/a",
                        "cli/a"],
                       ["p2p/base/a", "p2p/formats/a"],
                       ["p2p/peers/peer_wire", "p2p/peers/membership/a",
                        "p2p/peers/a"]):
            for low, high in itertools.combinations(layers, 2):
                headers = {f"{x}.h": "#pragma once\n" for x in (low, high)}
                self.passes(headers | {f"{high}.c": f'#include "{low}.h"\n'})
                self.sees(headers | {f"{low}.c": f'#include "{high}.h"\n'},
                          "may not include")

    def test_the_api_may_include_only_daemon_h_from_the_top(self):
        top = {"server/daemon.h": "#pragma once\n",
               "server/signals.h": "#pragma once\n"}
        daemon = '#include "server/daemon.h"\n'
        self.passes(top | {"server/api/a.c": daemon})
        self.sees(top | {"server/http/a.c": daemon},
                  "server/http may not include server/daemon.h")
        self.sees(top | {"server/api/a.c": '#include "server/signals.h"\n'},
                  "server/api may not include server ")

    def test_two_structs_of_one_name(self):
        self.sees({"p2p/quic/a.c": "struct part {\n    int a;\n};\n",
                   "server/a.c": "\nstruct part {\n    int b;\n};\n"},
                  "server/a.c:2: struct part is also defined in "
                  "p2p/quic/a.c:1")

    def test_a_long_file_gets_a_warning(self):
        self.assertNotIn("warning", problems({"server/a.c": "\n" * 1500}))
        text = problems({"server/a.c": "\n" * 1501})
        self.assertIn("server/a.c: warning: 1501 lines", text)
        self.assertIn(" 0 problems", text)

    def test_the_client_knows_base_alone(self):
        self.sees({"cli/a.c": '#include "quic/quic.h"\n'},
                  "cli may not include quic")

    def test_an_include_that_is_not_written_from_the_root(self):
        self.sees({"p2p/base/a.c": '#include "err.h"\n'}, 'no file "err.h"')

    def test_another_folders_inside(self):
        self.sees({"server/a.c": '#include "quic/quic_int.h"\n'},
                  "for its own folder only")

    def test_headers_that_include_each_other(self):
        self.sees({"p2p/base/a.h": '#pragma once\n#include "base/b.h"\n',
                   "p2p/base/b.h": '#pragma once\n#include "base/a.h"\n'},
                  "p2p/base/a.h > p2p/base/b.h > p2p/base/a.h")

    def test_foreign_headers_out_of_their_place(self):
        for path, header in [("p2p/store/a.c", "uv.h"),
                             ("p2p/quic/conn.c", "uv.h"),
                             ("p2p/store/a.c", "sodium.h"),
                             ("p2p/store/a.c", "gnutls/gnutls.h"),
                             ("server/a.c", "ngtcp2/ngtcp2.h"),
                             ("server/a.c", "sqlite3.h"),
                             ("server/a.c", "jansson.h"),
                             ("server/a.c", "microhttpd.h"),
                             ("server/node/node.c", "yaml.h"),
                             ("p2p/base/a.c", "systemd/sd-daemon.h")]:
            with self.subTest(path=path, header=header):
                self.sees({path: f"#include <{header}>\n"},
                          f"{path}:1: <{header}> may not be included here")

    def test_a_library_that_nobody_decided_on(self):
        self.sees({"p2p/base/a.c": "#include <openssl/ssl.h>\n"},
                  "<openssl/ssl.h> is in no table")

    def test_an_include_in_a_comment_is_none(self):
        self.passes({"p2p/base/a.c": '/* #include "quic/quic.h" */\n'})

    def test_banned_calls(self):
        for name in lint.BANNED:
            with self.subTest(name=name):
                self.sees({"p2p/base/a.c": f"void f(void)\n{{\n    {name} "
                                           "(x);\n}\n"},
                          f"p2p/base/a.c:3: {name}() is banned")

    def test_a_banned_name_as_part_of_another_is_no_call(self):
        self.passes({"p2p/base/a.c": "void f(struct s *s)\n{\n"
                                     "    my_gets(s); s->gets(s);\n}\n"})

    def test_a_test_that_sleeps(self):
        self.sees({"tests/unit/base/test_a.c": "int main() { usleep (1); }\n"},
                  "a test waits for what happens")

    def test_a_prototype_without_comment(self):
        self.sees({"p2p/base/a.h": "#pragma once\n\nint a_do(int x,\n"
                                   "         int y);\n"},
                  "p2p/base/a.h:3: a_do: a prototype without comment")

    def test_a_prototype_behind_a_struct_without_comment(self):
        self.sees({"p2p/base/a.h": "#pragma once\n\n/* An a. */\nstruct a {\n"
                                   "    int x;\n};\n\nint a_do(void)\n"
                                   "    __attribute__((const));\n"},
                  "p2p/base/a.h:8: a_do: a prototype without comment")

    def test_a_group_with_one_comment_and_plain_names_pass(self):
        self.passes({"p2p/base/a.h":
                     "#pragma once\n\n/* Both. */\nint a_do(int x);\n"
                     "int b_do(int x);\n\nvoid a_free(int x);\n"
                     "bool a_is_whole(int x);\n\ntypedef int a_fn(int x);\n\n"
                     "#define A(x) \\\n    do_a(x);\n\n"
                     "static inline int two(void)\n{\n    return f(2);\n}\n"})

    def test_a_header_that_may_come_twice(self):
        self.sees({"p2p/base/a.h": "\n"}, "no #pragma once")

    def test_a_folder_without_its_page(self):
        self.sees({"p2p/quic/README.md": None}, "p2p/quic:1: no README.md")
        self.sees({"cli/README.md": None}, "cli:1: no README.md")
        self.sees({"server/api/a/b.c": "", "server/api/a/README.md": None},
                  "server/api/a:1: no README.md")

    def test_a_readme_names_every_file_of_its_folder(self):
        for name in ("err", "err.c", "err.h", "err.[ch]"):
            self.passes({"p2p/base/README.md": f"`{name}`\n"})
        for text in ("", "store.h", "`st*.h`", "`store_int`"):
            self.sees({"p2p/store/README.md": text},
                      "p2p/store/README.md:1: store.h is missing")

    def test_a_large_folder_gets_a_warning(self):
        files = {f"p2p/store/a{i}.c": "" for i in range(35)}
        self.assertNotIn("warning",
                         problems(files | {"p2p/store/more/b.c": ""}))
        text = problems(files | {"p2p/store/b.c": ""})
        self.assertIn("p2p/store: warning: 36 .c files", text)
        self.assertIn(" 0 problems", text)

    def test_the_security_page_names_tests_that_exist(self):
        def page(cell):
            return {"docs/reference/security.md": "- It is safe.\n",
                    "tests/security-tests.md":
                        "| Statement | Test |\n|---|---|\n"
                        f"| It is … | {cell} |\n",
                    "tests/node/a.test.mjs": "test('it\\'s one', f);\n"
                                             "test(`mode ${m}`, f);\n",
                    "tests/unit/base/test_b.c": "TEST(b, two)\n"}
        self.passes(page('`node/a` "it\'s one"; `unit/base/b` "two"'))
        self.passes(page('`node/a` "mode x"'))
        self.sees(page('`node/a` "node x"'), 'node/a has no test "node x"')
        self.sees(page('`unit/base/b` "two", "three"'),
                  'security-tests.md:3: unit/base/b has no test "three"')
        self.sees(page('`node/gone` "one"'), 'node/gone has no test "one"')
        for cell in ("", "`node/a`"):
            self.sees(page(cell), "needs the file and the title of a test")

    def test_each_security_statement_has_a_row_of_its_own(self):
        def pages(*quotes):
            return {"docs/reference/security.md":
                        "- A [key](security.md)\n  is secret.\n"
                        "- A key is long.\n\n"
                        "| Secret | Use |\n|---|---|\n| token | all |\n",
                    "tests/security-tests.md": "".join(
                        f'| {q} | `unit/base/b` "two" |\n' for q in quotes),
                    "tests/unit/base/test_b.c": "TEST(b, two)\n"}
        rows = ("A key is secret", "A key is long", "token")
        self.passes(pages(*rows))
        self.sees(pages(*rows[1:]), "security.md:1: this statement has no row")
        self.sees(pages(*rows[:2]), "security.md:7: this statement has no row")
        self.sees(pages("A key …", "token"), "tests.md:1: 2 statements")
        self.sees(pages(*rows, "A lock …"), "tests.md:4: 0 statements")

    def test_a_page_that_names_a_file_that_is_gone(self):
        for name in ("p2p/quic/gone", "quic/gone.h", "gone.c", "docs/gone.md"):
            with self.subTest(name=name):
                self.sees({"server/a.md": f"\nSee `{name}`.\n"},
                          f"server/a.md:2: no file {name}")

    def test_a_page_names_files_from_the_top_its_folder_or_p2p(self):
        self.passes({"server/a.md":
                     "`server/node/node.h` `main.c` `api/x.h` `quic/quic.h`"})

    def test_what_is_no_path_of_the_tree_may_stand_on_a_page(self):
        self.passes({"server/a.md":
                     "`api/NOUN.c` `http_*.c` `/etc/x.h` `a/b` `sim/a` "
                     "`text/html` `http://a/b.md` `cp a/b.c d` `.c`"})

    def test_a_link_to_a_section_that_is_gone(self):
        page = {"docs/a.md": "## NAT, and `more`\n"}
        self.passes(page | {"docs/b.md": "[x](a.md#nat-and-more)\n"})
        self.sees(page | {"docs/b.md": "[x](a.md#nat)\n"},
                  "docs/b.md:1: no section docs/a.md" + "#nat")
        self.sees(page | {"scripts/x": "See docs/a.md" + "#nat.\n"},
                  "scripts/x:1: no section docs/a.md" + "#nat")

    def test_an_address_of_a_page_that_has_moved(self):
        page = {"docs/reference/a.md": "# A\n"}
        self.passes(page | {"docs/b.md": "[x](reference/a.md)\n",
                            "openapi/x.yaml": "See docs/reference/a.md.\n"})
        self.sees(page | {"docs/b.md": "[x](a.md)\n"},
                  "docs/b.md:1: no file docs/a.md")
        self.sees(page | {"openapi/x.yaml": "See docs/a.md.\n"},
                  "openapi/x.yaml:1: no file docs/a.md")

    def test_only_a_hint_discards_the_error_of_a_request(self):
        for statement in ("(void)!query(1, em);", "e = query(f(1, 2), NULL);",
                          "e = query(1, &(struct errmsg){0});",
                          "if (query(1, &why) == ERR_OK) act();"):
            self.sees(client("decide", statement),
                      "a.c:10: the error of query() is discarded")
            self.passes(client("hint_name", statement))
        self.passes(client("decide", "e = query(NULL, em);"))
        self.passes(client("decide", "if (query(1, &why)) warn(why.text);"))

    def test_the_error_of_a_request_is_no_bool(self):
        for form in ("return CALL == ERR_OK;", "return CALL != ERR_OK;",
                     "return ERR_OK == CALL;", "return !CALL;", "return CALL;",
                     "return (CALL) == ERR_NOT_FOUND;",
                     "return a && CALL == ERR_OK;", "return CALL || a;",
                     "return CALL == ERR_OK ? a : NULL;", "x = CALL ? 0 : 1;",
                     "bool has_failed = CALL;", "*found = CALL;",
                     "x = (bool)CALL;", "s->ok &= CALL == ERR_OK;",
                     "if (a) return CALL == ERR_OK;", "act(CALL == ERR_OK);",
                     "CALL;", "if (a) CALL;"):
            for statement in (form.replace("CALL", "query(1, em)"),
                              form.replace("CALL", "query(1, &why)") +
                              " warn(why.text);"):
                with self.subTest(statement):
                    self.sees(client("decide", statement, "bool"),
                              "a.c:10: the error of query() is discarded")
            self.passes(client("hint_name", statement, "bool"))

    def test_a_condition_on_the_error_of_a_request_needs_its_message(self):
        for form in ("if (CALL == ERR_OK) act();", "while (CALL) wait();",
                     "if (a && CALL != ERR_OK) return ERR_INVALID;",
                     "e = CALL; if (e != ERR_OK) return ERR_INVALID;",
                     "enum err e = CALL; *found = e == ERR_OK;"):
            with self.subTest(form):
                statement = form.replace("CALL", "query(1, em)")
                self.sees(client("decide", statement),
                          "a.c:10: the error of query() is discarded")
                self.passes(client("decide", form.replace(
                    "CALL", "query(1, &why)") + " warn(why.text);"))

    def test_the_error_of_a_request_may_be_returned_or_passed_on(self):
        for statement in ("return query(1, em);",
                          "return a == 1 ? query(1, em) : query(2, em);",
                          "if (a == 1) return explain(query(1, em), em);",
                          "if ((e = query(1, em)) != ERR_OK) return e;",
                          "e = query(1, em); *found = e == ERR_OK; return e;",
                          "job->result = query(1, em);",
                          "if (query(1, &job->error) == ERR_OK) act();"):
            with self.subTest(statement):
                self.passes(client("decide", statement, "enum err"))

    def test_a_path_of_one_machine(self):
        self.sees({"docs/a.md": "see " + "/" + "home/me/main\n"},
                  "docs/a.md:1: a path of one machine")

    def test_download_addresses_in_a_lock_file(self):
        self.sees({"web/package-lock.json": '{"resolved": "x"}\n'},
                  "records no download addresses")

    def test_the_longest_functions_are_listed_longest_first(self):
        body = "{\n" + "    x();\n" * 60 + "}\n"
        text = problems({"p2p/base/a.c": "static void\nlong_one(int x,\n"
                                         "         int y)\n" + body +
                                         "\nvoid short_one(void)\n{\n}\n"})
        self.assertIn("  65 long_one (p2p/base/a.c:1)\n", text)
        self.assertLess(text.index("long_one"), text.index("short_one"))


if __name__ == "__main__":
    unittest.main()
