#!/usr/bin/env python3
"""Name the libraries of a bundle that have a security update waiting.

    security_updates.py COMPONENT-LIST

Compares the versions in the list (components.cdx.json) with Debian's:

- A library of this release, with the security suite in the package lists that
  apt has on this machine.
- A backport or a rebuilt library, with the suite from which its source derives
  and with that suite's security suite. The script downloads these lists.

Exits with 1 if a later version exists, or if a list is not available.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from suites import (
    BACKPORT,
    CODENAMES,
    Archive,
    is_older,
    property_of,
    with_security,
)


def run_apt(*command: str) -> list[str]:
    return subprocess.check_output(command, text=True).splitlines()


def is_security_suite(words: str) -> bool:
    """Debian names these suites CODENAME-security, on every mirror."""
    return any(
        word.split("/")[0].endswith("-security") for word in words.split()
    )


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


def origins_of(component: dict) -> list[tuple[str, str]]:
    """The other suites in which a fix can appear, each with the version that
    the bundled source has there. Backports have no security support: their
    fixes appear in the next release, and perhaps never in a new backport."""
    version = property_of(component, "source").partition("=")[2]
    if property_of(component, "rebuilt_with"):
        suite = property_of(component, "suite")
        return [(name, version) for name in with_security(suite)]
    if backport := BACKPORT.search(version):
        release = int(backport[1])
        return [(f"{CODENAMES[release]}-backports", version)] + [
            (name, version[: backport.start()])
            for name in with_security(CODENAMES[release + 1])
        ]
    return []


def find_source_updates(components: list[dict]) -> dict[str, str]:
    """Every later version counts: a stable suite accepts only important fixes,
    and unstable does not mark its security fixes."""
    suites = {suite for c in components for suite, _ in origins_of(c)}
    updates: dict[str, str] = {}
    if not suites:
        return updates
    with tempfile.TemporaryDirectory() as state:
        archive = Archive(Path(state), suites)
        if not archive.update():
            sys.exit(
                "Cannot check the bundled libraries, because apt could not "
                f"download the lists of {', '.join(sorted(suites))}."
            )
        for component in filter(origins_of, components):
            name = component["name"]
            source = property_of(component, "source").partition("=")[0]
            offers = [
                (version, latest)
                for suite, version in origins_of(component)
                if (latest := archive.latest(source, [suite]))
            ]
            if not offers:
                sys.exit(
                    f"Cannot check {name}, because its suites no longer have "
                    f"the source package {source}."
                )
            for version, latest in offers:
                if is_older(version, latest) and is_older(
                    updates.get(name, ""), latest
                ):
                    updates[name] = latest
    return updates


def main() -> None:
    components = [
        component
        for component in json.loads(Path(sys.argv[1]).read_bytes())[
            "components"
        ]
        if component["purl"].startswith("pkg:deb/")
    ]
    bundled = {c["name"]: c["version"] for c in components}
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
    updates = sorted(
        (find_updates(bundled) | find_source_updates(components)).items()
    )
    if updates:
        sys.exit(
            "These bundled libraries have security updates waiting:\n"
            + "".join(
                f"  {name} {bundled[name]} -> {version}\n"
                for name, version in updates
            )
            + "Upgrade these packages, and build the bundle again. If a "
            "backport has no such version, add its source to RECIPES in "
            "packaging/bundle/rebuild.py."
        )


if __name__ == "__main__":
    main()
