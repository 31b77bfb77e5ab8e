#!/usr/bin/env python3
"""Print the C sources that the changes since a commit affect, one per line.

    affected.py COMMIT

A source is affected if it has changed, or includes a changed header. If only
other headers include that header, they count as changed. All sources are
affected if the clone lacks the commit, or if the checks or the compiler's
flags have changed. Run it in the root of the clone.
"""

import os
import re
import subprocess
import sys
from pathlib import Path

INCLUDE = re.compile(r'^\s*#\s*include "([^"]+)"', re.MULTILINE)
CONFIGURATION = {
    ".clang-tidy",
    "cmake/flags.cmake",
    "tests/.clang-tidy",
    "tests/lint/tidy",
}


def git_paths(*args: str) -> set[str]:
    return set(subprocess.check_output(["git", *args], text=True).splitlines())


def includers(header: str, includes: dict[str, list[str]]) -> set[str]:
    """The include paths are unknown here, so any suffix of a path matches."""
    return {
        path
        for path, names in includes.items()
        for name in names
        if f"/{header}".endswith(f"/{name}")
        or (".." in name and os.path.normpath(f"{path}/../{name}") == header)
    }


def affected(changed: set[str], includes: dict[str, list[str]]) -> set[str]:
    """`includes` has the names that each source and header includes."""
    sources = {path for path in includes if path.endswith(".c")}
    if changed & CONFIGURATION:
        return sources
    found = changed & sources
    headers = [path for path in changed if path.endswith(".h")]
    for header in headers:
        users = includers(header, includes)
        found |= users & sources
        if not users & sources:
            headers += users - set(headers)
    return found


def main(commit: str) -> None:
    new = git_paths("ls-files", "--others", "--exclude-standard")
    includes = {
        path: INCLUDE.findall(Path(path).read_text(errors="replace"))
        for path in git_paths("ls-files") | new
        if path.endswith((".c", ".h")) and os.path.isfile(path)
    }
    try:
        changed = git_paths("diff", "--name-only", "--no-renames", commit, "--")
    except subprocess.CalledProcessError:
        changed = CONFIGURATION
    for path in sorted(affected(changed | new, includes)):
        print(path)


if __name__ == "__main__":
    main(sys.argv[1])
