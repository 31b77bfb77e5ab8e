#!/usr/bin/env python3
"""packaging/bundle/libraries.py makes a relocatable tree, and rejects one that
would not run with glibc 2.34 alone. security_updates.py names the bundled
libraries that lack a security update, whichever suite they come from."""
import json
import os
import platform
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().parents[2] / "packaging/bundle/libraries.py"
RUN_PATH = "-Wl,--disable-new-dtags,-rpath,$ORIGIN/../lib/firn"
CODENAME = platform.freedesktop_os_release().get("VERSION_CODENAME")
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

    def bundle(self, *preferred):
        return subprocess.run([sys.executable, SCRIPT, "tree", *preferred,
                               "system"],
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

    def test_rebuilt_library_is_preferred(self) -> None:
        self.build()
        (self.top / "rebuilt").mkdir()
        self.compile("rebuilt/libinner.so", INNER.replace("7", "8"), "-shared")
        self.assertEqual(self.bundle("rebuilt").stdout.split(),
                         ["rebuilt/libinner.so", "system/libouter.so"])
        self.assertEqual(subprocess.call([self.top / "tree/bin/firn"]), 8)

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


class OtherSuites(unittest.TestCase):
    """Backports and rebuilt libraries, with a mock of apt."""

    BACKPORT = "1.11.0-1~bpo12+1"
    PATCHED = "1.11.0-1+deb13u1"

    def check(self, version: str, offers: dict[str, str],
              rebuilt_from: str = "",
              update_status: int = 0) -> tuple[int, str]:
        """The result for this version of the source `quic`. As apt does, the
        mock offers only the suites of the private list of sources."""
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (top / "offers").write_text("".join(
            f"quic | {offer} | MIRROR {suite}/main Sources\n"
            for suite, offer in offers.items()))
        for name, script in {
            "apt-cache": 'case $1 in -o*) cut -d" " -f4 "${1#*=}" | '
                         'while read -r suite; do '
                         'grep -F " $suite/main" offers; done; esac; exit 0',
            "apt-get": f'case $* in *update) exit {update_status} ;; esac; '
                       f"printf '%s\\n' '{CODENAME} MIRROR' "
                       f"'{CODENAME}-security SECURITY'",
        }.items():
            (top / name).write_text(f"#!/bin/sh\n{script}\n")
            (top / name).chmod(0o755)
        values = {"source": f"quic={version}"}
        if rebuilt_from:
            values |= {"suite": rebuilt_from, "rebuilt_with": "--option"}
        (top / "list").write_text(json.dumps({"components": [{
            "name": "libquic", "version": version, "purl": "pkg:deb/libquic",
            "properties": [{"name": f"firn:{name}", "value": value}
                           for name, value in values.items()]}]}))
        result = subprocess.run(
            [sys.executable, SCRIPT.with_name("security_updates.py"), "list"],
            cwd=top, env={"PATH": f"{top}:/usr/bin:/bin"}, text=True,
            capture_output=True, check=False)
        return result.returncode, result.stderr

    def assert_fails(self, result: tuple[int, str], message: str) -> None:
        self.assertEqual(result[0], 1)
        self.assertIn(message, result[1])

    def test_backport_without_the_patch_of_the_next_release_fails(self) -> None:
        for suite in ("trixie", "trixie-security"):
            offers = {"bookworm-backports": self.BACKPORT, "trixie": "1.11.0-1",
                      suite: self.PATCHED}
            self.assert_fails(self.check(self.BACKPORT, offers),
                              f"  libquic {self.BACKPORT} -> {self.PATCHED}\n")

    def test_backport_of_the_latest_version_passes(self) -> None:
        for version in ("1.11.0-1", self.PATCHED):
            offers = {"trixie": version, "sid": "1.24.0-1"}
            self.assertEqual(self.check(f"{version}~bpo12+1", offers), (0, ""))

    def test_later_backport_fails(self) -> None:
        offers = {"bookworm-backports": "1.11.0-1~bpo12+2",
                  "trixie": "1.11.0-1"}
        self.assert_fails(self.check(self.BACKPORT, offers),
                          "-> 1.11.0-1~bpo12+2")

    def test_rebuilt_library_follows_its_suite(self) -> None:
        offers = {"trixie": "1.11.0-1", "trixie-security": self.PATCHED,
                  "sid": "1.24.0-1"}
        self.assertEqual(self.check(self.PATCHED, offers, "trixie"), (0, ""))
        self.assert_fails(self.check("1.11.0-1", offers, "trixie"),
                          f"-> {self.PATCHED}")
        self.assertEqual(self.check("1.24.0-1", offers, "sid"), (0, ""))
        self.assert_fails(self.check("1.23.0-1", offers, "sid"), "-> 1.24.0-1")

    def test_removed_source_fails(self) -> None:
        self.assert_fails(self.check("1.24.0-1", {}, "sid"), "no longer have")

    def test_missing_list_fails(self) -> None:
        result = self.check("1-1", {"sid": "1-1"}, "sid", update_status=100)
        self.assert_fails(result, "could not download the lists of sid")


@unittest.skipUnless(Path("/usr/bin/apt-get").exists(), "needs apt")
class Mirrors(unittest.TestCase):
    def test_unsigned_mirror_is_refused(self) -> None:
        """Even if the machine's configuration trusts that mirror."""
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder = top / "mirror/dists/sid/main/source"
        folder.mkdir(parents=True)
        (folder / "Sources").write_text("Package: quic\nVersion: 9-1\n")
        (top / "sources.list").write_text("".join(
            f"deb [trusted=yes] file:{top}/mirror {suite} main\n"
            for suite in (CODENAME, f"{CODENAME}-security")))
        (top / "apt.conf").write_text(
            f'Dir::Etc::sourcelist "{top}/sources.list";\n'
            f'Dir::Etc::sourceparts "{top}/none";\n'
            'Acquire::AllowInsecureRepositories "true";\n')
        program = ("import pathlib, suites, sys; "
                   "a = suites.Archive(pathlib.Path(sys.argv[1]), ['sid']); "
                   "print(a.update(), repr(a.latest('quic', ['sid'])))")
        result = subprocess.run(
            [sys.executable, "-c", program, top / "state"], cwd=SCRIPT.parent,
            env={**os.environ, "APT_CONFIG": str(top / "apt.conf")},
            text=True, capture_output=True, check=True)
        self.assertEqual(result.stdout, "False ''\n")


if __name__ == "__main__":
    unittest.main()
