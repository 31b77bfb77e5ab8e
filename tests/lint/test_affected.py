"""The selection of the files that clang-tidy checks."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SCRIPT = Path(__file__).resolve().with_name("affected.py")
FILES = {
    ".clang-tidy": "",
    "p2p/store/limits.h": "",
    "p2p/store/store.h": '#include "store/limits.h"\n',
    "p2p/store/store.c": '#include "store/store.h"\n',
    "p2p/quic/quic.c": "",
    "tests/store/rig.h": "",
    "tests/blobs/test_get.c": '#include "../store/rig.h"\n',
}
SOURCES = sorted(name for name in FILES if name.endswith(".c"))


def affected_by(*changed, commit=None):
    with tempfile.TemporaryDirectory() as top:

        def run(*args):
            return subprocess.check_output(args, cwd=top, text=True)

        for name, text in FILES.items():
            Path(top, name).parent.mkdir(parents=True, exist_ok=True)
            Path(top, name).write_text(text)
        run("git", "init", "-q")
        run("git", "add", ".")
        tree = run("git", "write-tree").strip()
        for name in changed:
            Path(top, name).write_text(FILES.get(name, "") + "\n")
        return run(sys.executable, SCRIPT, commit or tree).split()


class Affected(unittest.TestCase):
    def test_no_change_affects_nothing(self):
        self.assertEqual(affected_by(), [])

    def test_changed_and_new_sources_are_affected(self):
        names = ["p2p/quic/new.c", "p2p/quic/quic.c"]
        self.assertEqual(affected_by(*names), names)

    def test_a_header_affects_its_users(self):
        for header, source in (
            ("p2p/store/store.h", "p2p/store/store.c"),
            ("p2p/store/limits.h", "p2p/store/store.c"),
            ("tests/store/rig.h", "tests/blobs/test_get.c"),
        ):
            self.assertEqual(affected_by(header), [source])

    def test_new_checks_or_an_unknown_commit_affect_all_sources(self):
        self.assertEqual(affected_by(".clang-tidy"), SOURCES)
        self.assertEqual(affected_by(commit="1" * 40), SOURCES)


if __name__ == "__main__":
    unittest.main()
