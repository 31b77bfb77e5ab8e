"""Debian's source packages, from suites that apt does not use on this machine.

The addresses are those of this machine's sources for its own release. The
configuration and the lists are private, so the machine's apt is unchanged.
The bundle has a copy of this module, for fetch-sources.
"""

import getpass
import os
import platform
import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
CODENAMES = {12: "bookworm", 13: "trixie", 14: "forky"}
BACKPORT = re.compile(r"~bpo(\d+)\+\d+$")


def is_older(version: str, other: str) -> bool:
    command = ["dpkg", "--compare-versions", version, "lt", other]
    return subprocess.call(command) == 0


def with_security(suite: str) -> list[str]:
    """Unstable and backports receive their fixes as ordinary uploads."""
    if suite == "sid" or suite.endswith("-backports"):
        return [suite]
    return [suite, f"{suite}-security"]


def property_of(component: dict, name: str) -> str:
    """A value from the component list, or an empty string."""
    values = {p["name"]: p["value"] for p in component.get("properties", [])}
    return values.get(f"firn:{name}", "")


def find_addresses() -> dict[str, str]:
    """The address of each suite in this machine's configuration."""
    text = subprocess.check_output(
        [
            "apt-get",
            "indextargets",
            "--no-release-info",
            "--format=$(RELEASE) $(REPO_URI)",
            "Created-By: Packages",
        ],
        text=True,
    )
    addresses: dict[str, str] = {}
    for line in text.splitlines():
        suite, _, address = line.partition(" ")
        addresses.setdefault(suite, address)
    return addresses


class Archive:
    """The source packages of some suites, with apt's state in a folder."""

    def __init__(self, state: Path, suites: Iterable[str]) -> None:
        codename = platform.freedesktop_os_release().get("VERSION_CODENAME")
        addresses = find_addresses()
        lines = []
        for suite in sorted(set(suites)):
            own = f"{codename}{'-security' * suite.endswith('-security')}"
            address = addresses.get(suite) or addresses.get(own)
            if not address:
                sys.exit(f"apt has no source for {own} to derive {suite} from.")
            lines.append(
                f"deb-src [signed-by={KEYRING}] {address} {suite} main\n"
            )
        for name in ("parts", "lists/partial"):
            (state / name).mkdir(parents=True, exist_ok=True)
        (state / "sources.list").write_text("".join(lines))
        # As options, because these override the machine's configuration.
        self.options = [
            f"-oDir::Etc::sourcelist={state}/sources.list",
            f"-oDir::Etc::sourceparts={state}/parts",
            f"-oDir::State::lists={state}/lists",
            f"-oDir::Cache={state}",
            f"-oAPT::Sandbox::User={getpass.getuser()}",
            "-oAPT::Get::AllowUnauthenticated=false",
            "-oAcquire::AllowInsecureRepositories=false",
        ]
        # The hooks of `apt-get update` would refresh the machine's own caches.
        (state / "apt.conf").write_text("#clear APT::Update;\n")
        self.options.append(f"-c{state}/apt.conf")

    def apt_get(self, *args: str, folder: Path | None = None) -> bool:
        command = ["apt-get", "-qq", *self.options, *args]
        return subprocess.call(command, cwd=folder, stdout=sys.stderr) == 0

    def update(self) -> bool:
        return self.apt_get("--error-on=any", "update")

    def latest(self, source: str, suites: Iterable[str]) -> str:
        """The latest version in these suites, or an empty string."""
        text = subprocess.check_output(
            ["apt-cache", *self.options, "madison", source],
            env={**os.environ, "LC_ALL": "C"},
            text=True,
        )
        endings = tuple(f" {suite}/main Sources" for suite in suites)
        latest = ""
        for line in text.splitlines():
            name, version, origin = (field.strip() for field in line.split("|"))
            if (
                name == source
                and origin.endswith(endings)
                and is_older(latest, version)
            ):
                latest = version
        return latest

    def download(self, source: str, version: str, folder: Path) -> bool:
        return self.apt_get(
            "source",
            "--download-only",
            "--only-source",
            f"{source}={version}",
            folder=folder,
        )
