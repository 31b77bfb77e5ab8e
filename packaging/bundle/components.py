#!/usr/bin/env python3
"""Write the component list (CycloneDX) and the licence texts of a bundle.

    components.py DOC-FOLDER ROOT VERSION COMMIT LIBRARY...

Each LIBRARY is a shared library or a static archive of a Debian package that
is installed in ROOT, or a library in a folder from rebuild.py. The dashboard's
npm packages are those that the first line of its script names.
"""

import base64
import hashlib
import json
import shutil
import subprocess
import sys
from pathlib import Path
from urllib.parse import quote

from suites import BACKPORT, CODENAMES

HERE = Path(__file__).resolve().parent
TOP = HERE.parent.parent


def dpkg_query(root: Path, *args: str) -> str:
    return subprocess.check_output(
        ["dpkg-query", f"--admindir={root / 'var/lib/dpkg'}", *args], text=True
    )


def find_owners(root: Path, libraries: list[Path]) -> dict[str, list[Path]]:
    """The libraries by package. dpkg may list a file in /lib or in /usr/lib."""
    patterns = [f"*/lib/{path.parent.name}/{path.name}" for path in libraries]
    by_name = {path.name: path for path in libraries}
    owners: dict[str, list[Path]] = {}
    for line in sorted(dpkg_query(root, "--search", *patterns).splitlines()):
        package, path = line.split(": ")
        owners.setdefault(package, []).append(by_name[Path(path).name])
    return owners


def properties(**values: str) -> list[dict]:
    return [
        {"name": f"firn:{name}", "value": value}
        for name, value in values.items()
    ]


def copy_copyright(original: Path, name: str, licenses: Path) -> str:
    """Also copies the common licences to which the copyright file refers."""
    text = original.read_bytes()
    (licenses / f"{name}.txt").write_bytes(text)
    for common in Path("/usr/share/common-licenses").iterdir():
        # The LGPL 3 is a supplement to the GPL 3.
        path = f"common-licenses/{common.name}"
        if path.encode() in text or common.name == "GPL-3":
            shutil.copyfile(common, licenses / path)
    return f"licenses/{name}.txt"


def describe_file(path: Path) -> dict:
    digest = hashlib.sha256(path.read_bytes()).hexdigest()
    return {
        "type": "file",
        "name": f"lib/firn/{path.name}",
        "hashes": [{"alg": "SHA-256", "content": digest}],
    }


def describe_debian(
    root: Path, package: str, files: list[Path], licenses: Path
) -> dict:
    name, version, arch, source, source_version = dpkg_query(
        root,
        "--show",
        "--showformat=${Package} ${Version} ${Architecture} "
        "${source:Package} ${source:Version}",
        package,
    ).split()
    release = Path("/etc/debian_version").read_text().split(".")[0].strip()
    suite = CODENAMES[int(release)]
    if BACKPORT.search(source_version):
        suite += "-backports"
    license_path = copy_copyright(
        root / "usr/share/doc" / name / "copyright", name, licenses
    )
    shared = [path for path in files if path.suffix != ".a"]
    return {
        "type": "library",
        "name": name,
        "version": version,
        "purl": f"pkg:deb/debian/{name}@{quote(version)}"
        f"?arch={arch}&distro=debian-{release}&upstream={source}",
        "licenses": [{"license": {"name": f"See {license_path}"}}],
        "properties": properties(
            linkage="shared" if shared else "static",
            source=f"{source}={source_version}",
            suite=suite,
        ),
        "components": [describe_file(path) for path in shared],
    }


def describe_rebuilt(folder: Path, files: list[Path], licenses: Path) -> dict:
    """Debian has no such binary, so the component is the source package."""
    origin = json.loads((folder / "origin.json").read_bytes())
    name, version, suite = origin["source"], origin["version"], origin["suite"]
    license_path = copy_copyright(folder / "copyright", name, licenses)
    return {
        "type": "library",
        "name": name,
        "version": version,
        "purl": f"pkg:deb/debian/{name}@{quote(version)}"
        f"?arch=source&distro={suite}",
        "licenses": [{"license": {"name": f"See {license_path}"}}],
        "properties": properties(
            linkage="shared",
            source=f"{name}={version}",
            suite=suite,
            rebuilt_with=origin["options"],
        ),
        "components": [describe_file(path) for path in files],
    }


def describe_npm(licenses: Path) -> list[dict]:
    script = (TOP / "web/dist/assets/app.js").read_text(encoding="utf-8")
    notice = script[: script.index("*/")].removeprefix("/* ").rstrip()
    (licenses / "dashboard.txt").write_text(notice + "\n", encoding="utf-8")
    locked = json.loads((TOP / "web/package-lock.json").read_bytes())[
        "packages"
    ]
    components = []
    for entry in (
        notice.splitlines()[0].split("Contains ")[1].rstrip(".").split(", ")
    ):
        name, version, spdx = entry.split()
        lock = locked[f"node_modules/{name}"]
        if lock["version"] != version:
            sys.exit(
                f"components.py: web/dist has {name} {version} instead of "
                f"{lock['version']}; rebuild web/dist"
            )
        text = f"npm-{name.lstrip('@').replace('/', '-')}.txt"
        shutil.copyfile(HERE / "licenses" / text, licenses / text)
        digest = base64.b64decode(
            lock["integrity"].removeprefix("sha512-")
        ).hex()
        components.append(
            {
                "type": "library",
                "name": name,
                "version": version,
                "purl": f"pkg:npm/{quote(name)}@{version}",
                "licenses": [{"license": {"id": spdx.strip("()")}}],
                "hashes": [{"alg": "SHA-512", "content": digest}],
                "properties": properties(
                    linkage="embedded", source=f"{name}@{version}"
                ),
            }
        )
    return components


def main() -> None:
    doc, root = map(Path, sys.argv[1:3])
    version, commit = sys.argv[3:5]
    licenses = doc / "licenses"
    (licenses / "common-licenses").mkdir(parents=True)
    shutil.copyfile(TOP / "LICENSE", licenses / "firn.txt")
    installed: list[Path] = []
    rebuilt: dict[Path, list[Path]] = {}
    for path in map(Path, sys.argv[5:]):
        if path.with_name("origin.json").exists():
            rebuilt.setdefault(path.parent, []).append(path)
        else:
            installed.append(path)
    components = [
        describe_debian(root, package, files, licenses)
        for package, files in find_owners(root, installed).items()
    ] + [
        describe_rebuilt(folder, files, licenses)
        for folder, files in rebuilt.items()
    ]
    components.sort(key=lambda component: component["name"])
    bom = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.5",
        "version": 1,
        "metadata": {
            "component": {
                "type": "application",
                "name": "firn",
                "version": version,
                "licenses": [{"license": {"id": "Apache-2.0"}}],
                "properties": properties(commit=commit or "unknown"),
            }
        },
        "components": components + describe_npm(licenses),
    }
    (doc / "components.cdx.json").write_text(json.dumps(bom, indent=2) + "\n")


if __name__ == "__main__":
    main()
