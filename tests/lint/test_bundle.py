#!/usr/bin/env python3
"""packaging/bundle/libraries.py makes a relocatable tree, and rejects one that
would not run with glibc 2.34 alone."""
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


if __name__ == "__main__":
    unittest.main()
