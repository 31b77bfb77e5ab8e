#!/usr/bin/env python3
"""packaging/bundle/libraries.py makes a relocatable tree, and rejects one that
would not run with glibc 2.34 alone. security_updates.py names the bundled
libraries that lack a security update."""
import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "packaging/bundle/libraries.py"
RUN_PATH = "-Wl,--disable-new-dtags,-rpath,$ORIGIN/../lib/firn"
INNER = "int inner(void) { return 7; }"


class Libraries(unittest.TestCase):
    def setUp(self):
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.top / "tree/bin").mkdir(parents=True)
        (self.top / "system").mkdir()

    def compile(self, output, source, *options):
        subprocess.run(["gcc", "-xc", "-", "-o", output, "-fPIC", "-Lsystem",
                        "-Wl,-rpath-link,system", *options],
                       input=source, text=True, cwd=self.top, check=True)

    def build(self, inner=INNER, options=(), run_path=RUN_PATH):
        """A program that needs libinner only through libouter."""
        self.compile("system/libinner.so", inner, "-shared", *options)
        self.compile("system/libouter.so",
                     "int inner(void); int outer(void) { return inner(); }",
                     "-shared", "-linner")
        self.compile("tree/bin/firn",
                     "int outer(void); int main(void) { return outer(); }",
                     "-louter", run_path)

    def bundle(self):
        return subprocess.run([sys.executable, SCRIPT, "tree", "system"],
                              cwd=self.top, text=True, capture_output=True,
                              check=False)

    def assert_rejected(self, message):
        result = self.bundle()
        self.assertEqual(result.returncode, 1)
        self.assertIn(message, result.stderr)

    def test_moved_tree_runs_with_indirect_libraries(self):
        self.build()
        result = self.bundle()
        self.assertEqual((result.returncode, result.stdout.split()),
                         (0, ["system/libinner.so", "system/libouter.so"]))
        moved = (self.top / "tree").rename(self.top / "moved")
        self.assertEqual(subprocess.call([moved / "bin/firn"], env={}), 7)

    def test_newer_glibc(self):
        self.build("int arc4random(void); "
                   "int inner(void) { return arc4random(); }")
        self.assert_rejected("libinner.so needs GLIBC_2.36")

    def test_missing_library(self):
        self.build()
        (self.top / "system/libinner.so").unlink()
        self.assert_rejected("libouter.so needs libinner.so")

    def test_library_with_run_path(self):
        self.build(options=["-Wl,-rpath,/opt/lib"])
        self.assert_rejected("libinner.so has the run paths")

    def test_run_path_that_libraries_do_not_inherit(self):
        self.build(run_path=RUN_PATH.replace("disable", "enable"))
        self.assert_rejected("firn has the run paths")


class SecurityUpdates(unittest.TestCase):
    def check(self, bundled: str, offers: list[tuple[str, str]],
              suites: str = "bookworm bookworm-security",
              apt_status: int = 0) -> tuple[int, str]:
        """The result for a bundle with this version of libtls, if apt offers
        these versions from these suites."""
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        table = "".join(
            f"  libtls | {version} | MIRROR {suite}/main amd64 "
            "Packages\n" for version, suite in offers)
        for name, script in {
            "apt-cache": f"printf '{table}'; exit {apt_status}",
            "apt-get": f"printf '%s\\n' {suites}",
        }.items():
            (top / name).write_text(f"#!/bin/sh\n{script}\n")
            (top / name).chmod(0o755)
        (top / "list").write_text(json.dumps({"components": [
            {"name": "libtls", "version": bundled, "purl": "pkg:deb/libtls"},
            {"name": "libtls", "version": "0.1", "purl": "pkg:npm/libtls"}]}))
        result = subprocess.run(
            [sys.executable, SCRIPT.with_name("security_updates.py"), "list"],
            cwd=top, env={"PATH": f"{top}:/usr/bin:/bin"}, text=True,
            capture_output=True, check=False)
        return result.returncode, result.stderr

    def test_waiting_update_is_named(self) -> None:
        status, text = self.check("3-2+deb12u9", [
            ("3-2+deb12u12", "bookworm"),
            ("3-2+deb12u11", "bookworm-security"),
            ("3-2+deb12u10", "bookworm-security")])
        self.assertEqual(status, 1)
        self.assertIn("  libtls 3-2+deb12u9 -> 3-2+deb12u11\n", text)

    def test_installed_or_superseded_update_passes(self) -> None:
        for version in ("3-2+deb12u1", "3-2+deb12u2"):
            self.assertEqual(
                self.check(version, [("3-2+deb12u1", "bookworm-security")]),
                (0, ""))

    def test_other_updates_pass(self) -> None:
        self.assertEqual(self.check("3-2", [
            ("4-1~bpo12+1", "bookworm-backports"), ("3-2+b1", "bookworm")]),
            (0, ""))

    def test_missing_security_source_fails(self) -> None:
        status, text = self.check("3-2", [], suites="bookworm")
        self.assertEqual(status, 1)
        self.assertIn("no list of security updates", text)

    def test_failure_of_apt_fails(self) -> None:
        self.assertEqual(self.check("3-2", [], apt_status=100)[0], 1)


if __name__ == "__main__":
    unittest.main()
