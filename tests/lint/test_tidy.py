"""The record of the files that have passed clang-tidy."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
CLANG_TIDY = shutil.which("clang-tidy-19")
SCRIPTS = ["tests/cache", "tests/lint/tidy"]
FILES = {
    ".clang-tidy": "Checks: 'clang-diagnostic-*'\nWarningsAsErrors: '*'\n",
    "system/step.h": "#define STEP 1\n",
    "store/limits.h": "#include <step.h>\n#define DIVISOR (STEP * FACTOR)\n",
    "store/store.c": '#include "limits.h"\nint f() { return 1 / DIVISOR; }\n',
}


class TidyTest(unittest.TestCase):
    def setUp(self):
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        program = self.work / "clang-tidy-19"
        program.write_text(f'#!/bin/sh\necho checked\nexec {CLANG_TIDY} "$@"\n')
        program.chmod(0o755)
        self.assertEqual(self.check(), "passed")

    def check(self, appended=None, factor=1):
        """Check store.c in a new clone, with text appended to some files."""
        self.clone = top = Path(tempfile.mkdtemp(" clone", dir=self.work))
        scripts = {n: (TOP / n).read_text() for n in SCRIPTS}
        for name, text in (FILES | scripts).items():
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            (top / name).write_text(text + (appended or {}).get(name, ""))
            (top / name).chmod(0o755)
        flags = ["-isystem", top / "system", f"-DFACTOR={factor}"]
        files = ["-MD", "-MF", "s.d", "-o", "s.o", "-c", top / "store/store.c"]
        path = f"{self.work}:{os.environ['PATH']}"
        result = subprocess.run(
            [top / "tests/lint/tidy", "--", "clang", *flags, *files],
            cwd=top,
            env={"FIRN_CACHE": self.work, "PATH": path},
            capture_output=True,
            text=True,
            check=False,
        )
        if result.returncode != 0:
            self.assertIn("error: ", result.stdout, result.stderr)
            return "failed"
        return "passed" if "checked" in result.stdout else "reused"

    def test_another_clone_reuses_the_pass_and_lists_its_own_headers(self):
        self.assertEqual(self.check(), "reused")
        header = str(self.clone / "store/limits.h").replace(" ", "\\ ")
        self.assertIn(header, (self.clone / "s.d").read_text())

    def test_a_comment_in_the_checks_or_the_launcher_changes_nothing(self):
        comments = {".clang-tidy": "# new\n", "tests/lint/tidy": "# new\n"}
        self.assertEqual(self.check(comments), "reused")

    def test_a_fault_in_any_input_is_found_each_time(self):
        zero = "#undef STEP\n#define STEP 0\n"
        for _ in range(2):
            self.assertEqual(self.check({"store/store.c": "wrong"}), "failed")
            self.assertEqual(self.check({"store/limits.h": zero}), "failed")
            self.assertEqual(self.check({"system/step.h": zero}), "failed")
            self.assertEqual(self.check(factor=0), "failed")

    def test_a_new_check_applies_to_an_unchanged_file(self):
        check = {".clang-tidy": "ExtraArgs: [-Wmissing-prototypes]\n"}
        self.assertEqual(self.check(check), "failed")


if __name__ == "__main__":
    if CLANG_TIDY is None:
        print("ok - all tests # SKIP clang-tidy-19 is not installed")
        sys.exit(77)
    unittest.main()
