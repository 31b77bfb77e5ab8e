#!/usr/bin/env python3
"""Copy the shared libraries of a bundle, and check what they require.

    libraries.py TREE FOLDER...

Copies to TREE/lib/firn every library that TREE/bin/* needs, directly or
indirectly, except those of glibc, and prints the path of each original. A
library comes from the first FOLDER that has it. Exits with 1 if the bundle
would not run with glibc 2.34 alone.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

GLIBC_MAX = (2, 34)
GLIBC = re.compile(r"(lib(c|m|dl|rt|pthread|resolv)|ld-linux-[\w-]+)\.so\.\d")
# DT_RPATH, unlike DT_RUNPATH, also applies to the dependencies of libraries.
# Therefore the libraries stay unmodified, and a replacement needs no run path.
PROGRAM_PATHS = [("RPATH", "$ORIGIN/../lib/firn")]


class Elf:
    """What an ELF file requires of the host; `needed` omits glibc's files."""

    def __init__(self, path: Path):
        text = subprocess.check_output(
            ["readelf", "--wide", "--dynamic", "--version-info", path],
            env={"PATH": "/usr/bin:/bin"},
            text=True,
        )
        needed = re.findall(r"\(NEEDED\).*\[(.*)\]", text)
        self.needed = [name for name in needed if not GLIBC.fullmatch(name)]
        self.paths = re.findall(r"\((RPATH|RUNPATH)\).*\[(.*)\]", text)
        self.glibc_versions = re.findall(r"Name: GLIBC_(\S+) +Flags", text)


def is_supported(version: str) -> bool:
    """Named versions, such as PRIVATE and ABI_DT_RELR, are not portable."""
    return (
        version[0].isdigit()
        and tuple(map(int, version.split("."))) <= GLIBC_MAX
    )


def copy_libraries(tree: Path, folders: list[Path]) -> list[Path]:
    target = tree / "lib/firn"
    target.mkdir(parents=True, exist_ok=True)
    copied: list[Path] = []
    pending = list((tree / "bin").iterdir())
    while pending:
        for name in Elf(pending.pop()).needed:
            paths = (folder / name for folder in folders)
            original = next(filter(Path.exists, paths), None)
            if original and original not in copied:
                shutil.copyfile(original, target / name)
                copied.append(original)
                pending.append(original)
    return sorted(copied)


def find_problems(tree: Path):
    for path in sorted([*tree.glob("bin/*"), *tree.glob("lib/firn/*")]):
        elf = Elf(path)
        for name in elf.needed:
            if not (tree / "lib/firn" / name).is_file():
                yield f"{path.name} needs {name}, which is not in the bundle"
        for version in elf.glibc_versions:
            if not is_supported(version):
                yield f"{path.name} needs GLIBC_{version}"
        expected = PROGRAM_PATHS if path.parent.name == "bin" else []
        if elf.paths != expected:
            yield f"{path.name} has the run paths {elf.paths}, not {expected}"


def main() -> int:
    tree, *folders = map(Path, sys.argv[1:])
    print(*copy_libraries(tree, folders), sep="\n")
    problems = list(find_problems(tree))
    for problem in problems:
        print(f"libraries.py: {problem}", file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
