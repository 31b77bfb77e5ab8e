#!/usr/bin/env python3
"""Name the libraries of a bundle that have a security update waiting.

    security_updates.py COMPONENT-LIST

Compares the versions in the list (components.cdx.json) with the package lists
that apt has on this machine. Exits with 1 if a security source has a later
version of a library, or if apt has no list of a security source.
"""

import json
import subprocess
import sys
from pathlib import Path


def run_apt(*command: str) -> list[str]:
    return subprocess.check_output(command, text=True).splitlines()


def is_security_suite(words: str) -> bool:
    """Debian names these suites CODENAME-security, on every mirror."""
    return any(
        word.split("/")[0].endswith("-security") for word in words.split()
    )


def is_older(version: str, other: str) -> bool:
    command = ["dpkg", "--compare-versions", version, "lt", other]
    return subprocess.call(command) == 0


def find_updates(bundled: dict[str, str]) -> dict[str, str]:
    """The latest security update of each library that lacks it. apt's
    candidate can come from a later point release, so all versions count."""
    updates: dict[str, str] = {}
    for line in run_apt("apt-cache", "madison", *bundled):
        name, version, source = (field.strip() for field in line.split("|"))
        if (
            name in bundled
            and source.endswith(" Packages")
            and is_security_suite(source)
            and is_older(updates.get(name, bundled[name]), version)
        ):
            updates[name] = version
    return updates


def main() -> None:
    bundled = {
        component["name"]: component["version"]
        for component in json.loads(Path(sys.argv[1]).read_bytes())[
            "components"
        ]
        if component["purl"].startswith("pkg:deb/")
    }
    # This command omits the sources whose lists have not been downloaded.
    suites = run_apt(
        "apt-get",
        "indextargets",
        "--format=$(RELEASE)",
        "Created-By: Packages",
    )
    if not any(map(is_security_suite, suites)):
        sys.exit(
            "Cannot check the bundled libraries, because apt has no list of "
            "security updates. Add Debian's security source, and run "
            "'apt-get update'."
        )
    updates = sorted(find_updates(bundled).items())
    if updates:
        sys.exit(
            "These bundled libraries have security updates waiting:\n"
            + "".join(
                f"  {name} {bundled[name]} -> {version}\n"
                for name, version in updates
            )
            + "Upgrade these packages, and build the bundle again."
        )


if __name__ == "__main__":
    main()
