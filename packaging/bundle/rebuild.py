#!/usr/bin/env python3
"""Build the libraries that the bundle takes from a later suite of Debian.

    rebuild.py CACHE ARCH ROOT

The binaries of these suites require a newer GnuTLS and glibc than the bundle
has, so this script compiles their latest sources against the packages in ROOT.
It prints one folder in CACHE for each source, with the shared libraries,
`copyright` and `origin.json`. The folder's name has the hash of the inputs.
"""

import fcntl
import hashlib
import json
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from suites import Archive, is_older, with_security


class Recipe(NamedTuple):
    source: str
    suite: str
    min_version: str
    options: str


# docs/reference/bundle.md has the reasons.
RECIPES = [
    Recipe(
        "libmicrohttpd",
        "sid",
        "1.0.10",
        "--enable-https --disable-curl --disable-doc --disable-examples "
        "--disable-tools",
    ),
    Recipe(
        "ngtcp2",
        "trixie",
        "1.11.0-1+deb13u1",
        "--enable-lib-only --with-gnutls --without-openssl",
    ),
]


def output(*command: str, env: dict[str, str] | None = None) -> str:
    return subprocess.check_output(command, env=env, text=True).strip()


class Target:
    """The compiler and the libraries for one architecture."""

    def __init__(self, arch: str, root: Path) -> None:
        self.root = root
        machine = {"amd64": "x86_64", "arm64": "aarch64"}[arch]
        self.triplet = f"{machine}-linux-gnu"
        # The result must not depend on the caller's variables or folder.
        # Debugging information would put the folder into the build id.
        self.env = {
            "PATH": "/usr/bin:/bin",
            "LC_ALL": "C",
            "DEB_HOST_ARCH": arch,
            "DEB_BUILD_MAINT_OPTIONS": "hardening=+all reproducible=-all",
            "DEB_CFLAGS_MAINT_STRIP": "-g",
            "CC": f"{self.triplet}-gcc",
        }
        for name in ("CFLAGS", "CPPFLAGS", "LDFLAGS"):
            self.env[name] = output(
                "dpkg-buildflags", "--get", name, env=self.env
            )
        if root != Path("/"):
            self.env["CC"] += f" --sysroot={root}"
            self.env["PKG_CONFIG_SYSROOT_DIR"] = str(root)
            self.env["PKG_CONFIG_LIBDIR"] = str(
                root / "usr/lib" / self.triplet / "pkgconfig"
            )

    def describe(self) -> list[str]:
        """The inputs of a build, apart from the source and this script."""
        return [
            self.triplet,
            *(self.env[name] for name in ("CFLAGS", "CPPFLAGS", "LDFLAGS")),
            output(f"{self.triplet}-gcc", "--version", env=self.env),
            output(f"{self.triplet}-ld", "--version", env=self.env),
            output("dpkg-query", "--show", "autoconf", "automake", "libtool"),
            output(
                "dpkg-query",
                f"--admindir={self.root / 'var/lib/dpkg'}",
                "--show",
                "libc6-dev",
                "libgnutls28-dev",
            ),
        ]


def compile_source(recipe: Recipe, target: Target, work: Path) -> Path:
    """Builds the source package in `work`, and returns the result's folder."""
    tree, result = work / "source", work / "result"
    log = work / "log"

    def run(*command: str | Path, folder: Path = tree) -> None:
        with log.open("w") as file:
            status = subprocess.call(
                command, cwd=folder, env=target.env, stdout=file, stderr=file
            )
        if status != 0:
            lines = log.read_text(errors="replace").splitlines()
            print(*lines[-40:], sep="\n", file=sys.stderr)
            sys.exit(f"rebuild.py: {command[0]} failed for {recipe.source}")

    # This applies Debian's patches. apt has verified the files.
    run("dpkg-source", "--extract", next(work.glob("*.dsc")), tree, folder=work)
    run("autoreconf", "--force", "--install")
    run(
        "./configure",
        f"--build={output('gcc', '-dumpmachine', env=target.env)}",
        f"--host={target.triplet}",
        "--prefix=/usr",
        # For another architecture's folder, libtool would add a run path.
        "--libdir=/usr/lib",
        "--disable-static",
        "--disable-dependency-tracking",
        *shlex.split(recipe.options),
    )
    run("make", f"-j{len(os.sched_getaffinity(0))}")
    run("make", "install", f"DESTDIR={work / 'installed'}")
    result.mkdir()
    for path in (work / "installed/usr/lib").glob("*.so.*"):
        if path.is_symlink():  # Its name is the soname.
            run(
                f"{target.triplet}-strip",
                "--strip-unneeded",
                "--remove-section=.comment",
                f"-o{result / path.name}",
                path,
            )
    shutil.copyfile(tree / "debian/copyright", result / "copyright")
    return result


def provide(
    recipe: Recipe, target: Target, archive: Archive, cache: Path
) -> Path:
    version = archive.latest(recipe.source, with_security(recipe.suite))
    if is_older(version, recipe.min_version):
        sys.exit(
            f"rebuild.py: the bundle needs {recipe.source} "
            f"{recipe.min_version} or later, but apt's list of {recipe.suite} "
            f"has {version or 'no version'}"
        )
    # Debian never publishes two sources under one version.
    inputs = [version, Path(__file__).read_text(), *target.describe()]
    digest = hashlib.sha256(json.dumps(inputs).encode()).hexdigest()
    folder = cache / f"{recipe.source}-{digest[:16]}"
    if folder.exists():
        return folder
    print(f"package: compiling {recipe.source} {version}", file=sys.stderr)
    with tempfile.TemporaryDirectory(dir=cache) as name:
        if not archive.download(recipe.source, version, Path(name)):
            sys.exit(f"rebuild.py: cannot download {recipe.source} {version}")
        result = compile_source(recipe, target, Path(name))
        origin = {
            "source": recipe.source,
            "version": version,
            "suite": recipe.suite,
            "options": recipe.options,
        }
        (result / "origin.json").write_text(json.dumps(origin))
        result.rename(folder)
    return folder


def main() -> None:
    cache, arch, root = sys.argv[1:]
    folder = Path(cache).resolve()
    target = Target(arch, Path(root))
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        archive = Archive(
            folder / "apt",
            [name for r in RECIPES for name in with_security(r.suite)],
        )
        if not archive.update():
            print("package: using apt's earlier lists", file=sys.stderr)
        for recipe in RECIPES:
            print(provide(recipe, target, archive, folder))


if __name__ == "__main__":
    main()
