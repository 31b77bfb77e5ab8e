#!/usr/bin/env python3
"""scripts/install-deps on imitations of other systems.

The real apt and dpkg install empty packages from a local mirror, in a mount
namespace. tests/packages/start builds the real libraries on real systems.
"""

import email.utils
import functools
import hashlib
import http.server
import os
import pty
import re
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TABLE = re.findall(
    r"^(\S+-dev) +(\S+) *(\S*)$",
    (ROOT / "scripts/install-deps").read_text(),
    re.MULTILINE,
)
MODULES = {package: module for package, module, _ in TABLE}
ENOUGH = {module: version or "1" for _, module, version in TABLE}
CURRENT = {package: f"1:{version or 1}-1" for package, _, version in TABLE}
CURRENT |= {"ca-certificates": "1"}
OLD = CURRENT | {
    "libngtcp2-dev": "0.12.1+dfsg-1",
    "libngtcp2-crypto-gnutls-dev": "0.12.1+dfsg-1",
    "libraft-dev": "0.18.1-1",
}
BACKPORTS = {name: CURRENT[name] for name in OLD if OLD[name] != CURRENT[name]}
# Instead of scripts/build-library.
BUILDER = """#!/bin/sh
cd "$(dirname "$0")/.."
echo "$1" >>built
mkdir -p build/libraries/lib/pkgconfig
for name in "$1" "lib$1" "lib$1_crypto_gnutls"; do
    printf 'Name: x\\nDescription: x\\nVersion: 9\\n' \\
        >"build/libraries/lib/pkgconfig/$name.pc"
done
"""


def run(*command, **options):
    return subprocess.run(command, check=True, capture_output=True, **options)


def write(path, text, mode=0o644):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(mode)


def gpg(*args):
    return run("gpg", "--batch", "--homedir", shared / "gpg", *args).stdout


def setUpModule():
    (shared / "gpg").mkdir(0o700)
    unittest.addModuleCleanup(
        run, "gpgconf", "--homedir", shared / "gpg", "--kill", "all"
    )
    gpg("--passphrase=", "--quick-generate-key", "test", "ed25519", "sign")
    (shared / "key.gpg").write_bytes(gpg("--export"))


@functools.cache
def make_package(name, version):
    """Returns the package's entry for an index."""
    tree = shared / "trees" / f"{name}-{version}"
    control = (
        f"Package: {name}\nVersion: {version}\nArchitecture: all\n"
        "Maintainer: test\nDescription: test\n"
    )
    if version == "0broken":
        control += "Depends: absent\n"
    write(tree / "DEBIAN/control", control)
    if name in BACKPORTS:
        upstream = re.sub(r"^\d+:|[+-].*", "", version)
        write(
            tree / "DEBIAN/postinst",
            "#!/bin/sh\n/usr/sbin/policy-rc.d; echo $? >/var/log/policy\n"
            f"printf 'Name: x\\nDescription: x\\nVersion: {upstream}\\n' "
            f">/var/log/{MODULES[name]}.pc\n",
            0o755,
        )
    file = shared / "pool" / f"{name}_{version.replace(':', '-')}.deb"
    file.parent.mkdir(exist_ok=True)
    run("dpkg-deb", "-Znone", "--build", tree, file)
    data = file.read_bytes()
    return (
        f"{control}Filename: pool/{file.name}\nSize: {len(data)}\n"
        f"SHA256: {hashlib.sha256(data).hexdigest()}\n"
    )


class Mirror(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        self.server.requests.append(self.path)
        for part, status in self.server.errors.items():
            if part in self.path:
                return self.send_error(status)
        return super().do_GET()

    def log_message(self, *args):
        pass


class System(unittest.TestCase):
    def setUp(self):
        self.top = Path(tempfile.mkdtemp(dir=shared))
        handler = functools.partial(Mirror, directory=self.top / "mirror")
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        self.server.errors, self.server.requests = {}, []
        threading.Thread(target=self.server.serve_forever, args=[0.01]).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        self.backports = self.top / "etc/sources.list.d/firn-backports.sources"
        self.clone = self.top / "clone"
        write(self.clone / "scripts/build-library", BUILDER, 0o755)
        shutil.copy(ROOT / "scripts/install-deps", self.clone / "scripts")
        for folder in "bin", "log", "mirror":
            (self.top / folder).mkdir()
        self.env = {
            "PATH": f"{self.top}/bin:{os.environ['PATH']}:/usr/sbin:/sbin",
            "PKG_CONFIG_LIBDIR": str(self.top / "log"),
        }

    def add_command(self, name, script):
        write(self.top / "bin" / name, f"#!/bin/sh\n{script}\n", 0o755)

    def built(self):
        file = self.clone / "built"
        return file.read_text().split() if file.exists() else []


class WithApt(System):
    def create(self, name, codename, packages, backports=None):
        write(
            self.top / "os-release", f"ID={name}\nVERSION_CODENAME={codename}\n"
        )
        write(
            self.top / "etc/sources.list",
            f"deb [signed-by={shared}/key.gpg] {self.url} {codename} main\n",
        )
        write(
            self.top / "etc/apt.conf.d/test",
            'APT::Sandbox::User "root";\nAcquire::Retries "0";\n'
            'DPkg::Options { "--force-unsafe-io"; };\n',
        )
        write(self.top / "lib/dpkg/status", "")
        for folder in (
            "etc/sources.list.d",
            "etc/preferences.d",
            "lib/apt/lists/partial",
            "lib/dpkg/info",
            "lib/dpkg/updates",
            "cache/apt/archives/partial",
        ):
            (self.top / folder).mkdir(parents=True)
        # dpkg requires these programs in the imitation's /usr/sbin.
        for program in "ldconfig", "start-stop-daemon":
            write(self.top / "sbin" / program, "#!/bin/sh\n", 0o755)
        self.add_command("ip", "")
        (self.top / "mirror/pool").symlink_to(shared / "pool")
        self.publish(codename, packages)
        if backports is not None:
            self.publish(f"{codename}-backports", backports)

    def publish(self, suite, packages):
        folder = self.top / "mirror/dists" / suite
        index = "\n".join(make_package(*item) for item in packages.items())
        path = f"main/binary-{architecture}/Packages"
        write(folder / path, index)
        write(
            folder / "plain",
            f"Suite: {suite}\nCodename: {suite}\nComponents: main\n"
            f"Architectures: {architecture}\n"
            f"Date: {email.utils.formatdate(0, usegmt=True)}\n"
            f"NotAutomatic: {'yes' if 'backports' in suite else 'no'}\n"
            f"SHA256:\n {hashlib.sha256(index.encode()).hexdigest()} "
            f"{len(index)} {path}\n",
        )
        gpg("--output", folder / "InRelease", "--clearsign", folder / "plain")

    def inside(self, *command, stdin=subprocess.DEVNULL):
        mounts = (
            "mount --bind etc /etc/apt && mount --bind lib /var/lib && "
            "mount --bind cache /var/cache && mount --bind log /var/log && "
            "mount --bind os-release /etc/os-release && "
            'mount --bind sbin /usr/sbin && exec "$@"'
        )
        return subprocess.run(
            ["unshare", "-m", "sh", "-c", mounts, "sh", *command],
            cwd=self.top,
            env=self.env,
            stdin=stdin,
            capture_output=True,
            text=True,
            check=False,
        )

    def install(self, goal="build", status=0, **options):
        result = self.inside("clone/scripts/install-deps", goal, **options)
        self.assertEqual(result.returncode, status, result.stderr)
        self.assertFalse((self.top / "sbin/policy-rc.d").exists())
        return result.stderr

    def installed(self):
        text = (self.top / "lib/dpkg/status").read_text()
        pattern = r"^Package: (\S+)$.*?^Version: (\S+)$"
        return dict(re.findall(pattern, text, re.MULTILINE | re.DOTALL))

    def assert_apt_works(self):
        result = self.inside("apt-get", "--error-on=any", "update")
        self.assertEqual(result.returncode, 0, result.stderr)

    def use_sudo(self, script):
        self.add_command("id", "echo 1000")
        self.add_command(
            "sudo",
            f'echo " $1" >>/var/log/sudo\n[ "$1" != -n ] || shift\n{script}',
        )

    def test_the_packages_of_the_release_are_the_default(self):
        self.create("debian", "trixie", CURRENT | {"libipsec-mb-dev": "1"}, {})
        self.install()
        self.assertLessEqual(MODULES.keys(), self.installed().keys())
        if architecture == "amd64":
            self.assertIn("libipsec-mb-dev", self.installed())
        self.assertEqual(self.built(), [])
        self.assertFalse(self.backports.exists())
        self.assertEqual((self.top / "log/policy").read_text(), "101\n")

    def test_debian_12_uses_its_backports_while_they_exist(self):
        self.create("debian", "bookworm", OLD, BACKPORTS)
        self.install()
        self.assertLessEqual(BACKPORTS.items(), self.installed().items())
        self.assertEqual(self.built(), [])
        self.assert_apt_works()

        def install_one_more(errors):
            self.server.errors = errors
            self.inside("dpkg", "--purge", "libuv1-dev")
            self.install()
            self.assertIn("libuv1-dev", self.installed())

        for errors in {"backports": 503}, {"dists": 404}:
            install_one_more(errors)
            self.assertTrue(self.backports.exists(), errors)
        install_one_more({"backports": 404})
        self.assertFalse(self.backports.exists())
        self.assert_apt_works()

    def test_debian_12_without_backports_builds_the_libraries(self):
        self.create("debian", "bookworm", OLD)
        self.assertNotIn("E: ", self.install())
        self.assertEqual(self.built(), ["ngtcp2", "raft"])
        self.assertFalse(self.backports.exists())
        self.assert_apt_works()

    def test_ubuntu_builds_the_libraries_once_and_then_needs_no_root(self):
        self.create("ubuntu", "noble", OLD | {"mold": "1"}, BACKPORTS)
        self.assertRegex(self.install("default-test"), "continuing without")
        self.assertEqual(self.built(), ["ngtcp2", "raft"])
        self.assertIn("mold", self.installed())
        self.assertEqual(BACKPORTS.keys() & self.installed().keys(), set())
        self.assertNotIn("backports", "".join(self.server.requests))

        self.use_sudo("exit 1")
        self.assertEqual(self.install("default-test"), "")
        self.assertEqual(self.built(), ["ngtcp2", "raft"])

    def test_a_broken_optional_package_does_not_stop_the_others(self):
        self.create(
            "debian", "trixie", CURRENT | {"mold": "0broken", "rclone": "1"}
        )
        self.assertRegex(self.install("default-test"), "without .* mold")
        self.assertIn("rclone", self.installed())

    def test_a_package_for_debian_never_downloads_a_library(self):
        tools = ["build-essential", "debhelper", "libipsec-mb-dev"]
        self.create("debian", "bookworm", OLD | dict.fromkeys(tools, "1"))
        self.assertIn(
            "libraft-dev 0.22.1 or later (found 0.18.1)",
            self.install("package", 1),
        )
        self.assertEqual((self.built(), self.installed()), ([], {}))

    def test_nothing_is_installed_on_a_system_that_is_too_old(self):
        self.create(
            "ubuntu",
            "jammy",
            OLD | {"libgnutls28-dev": "3.7.3-4", "cmake": "3.22.1-1"},
        )
        self.add_command("cmake", "echo cmake version 3.22.1")
        message = self.install(status=1)
        self.assertIn("cmake 3.25 or later (found 3.22.1)", message)
        self.assertIn("libgnutls28-dev 3.7.9 or later (found 3.7.3)", message)
        self.assertEqual((self.built(), self.installed()), ([], {}))

    def test_only_all_tests_need_node_20(self):
        self.create("debian", "trixie", CURRENT | {"nodejs": "18.19.0+dfsg-6"})
        self.add_command("node", "echo v18.19.0")
        message = self.install("all-tests", 1)
        self.assertIn("nodejs 20.19 or later (found 18.19.0)", message)
        self.assertEqual(self.installed(), {})
        self.install("test")

    def test_sudo_asks_for_a_password_only_on_a_terminal(self):
        self.create("debian", "trixie", CURRENT)
        self.use_sudo("exit 1")
        self.assertRegex(self.install(status=1), "on a terminal.*: libc6-dev")
        self.assertEqual((self.top / "log/sudo").read_text(), " -n\n")

        self.use_sudo('exec "$@"')
        (self.top / "log/sudo").unlink()
        ends = pty.openpty()
        self.install(stdin=ends[1])
        for end in ends:
            os.close(end)
        self.assertNotIn("-n", (self.top / "log/sudo").read_text().split())

    def test_ctrl_c_at_the_prompt_of_sudo_only_stops(self):
        self.create("debian", "trixie", CURRENT)
        self.use_sudo("kill -INT $PPID; exit 1")
        self.assertNotIn("needs root", self.install(status=130))

    def test_services_are_allowed_again_if_sudo_forgets_the_password(self):
        self.create("debian", "trixie", CURRENT)
        self.use_sudo('[ ! -e /var/log/policy ] && exec "$@"')
        self.install()
        self.assertEqual((self.top / "log/policy").read_text(), "101\n")


class WithoutApt(System):
    def install(self, versions):
        for name in "sed", "tr", "grep", "sort", "dirname", "mkdir", "cmake":
            self.add_command(name, f'exec {shutil.which(name)} "$@"')
        self.add_command(
            "pkg-config", f'exec {shutil.which("pkg-config")} "$@"'
        )
        for name in "gcc", "ninja":
            self.add_command(name, "")
        for module, version in versions.items():
            if version:
                write(
                    self.top / f"log/{module}.pc",
                    f"Name: x\nDescription: x\nVersion: {version}\n",
                )
        return subprocess.run(
            [self.clone / "scripts/install-deps", "build"],
            env=self.env | {"PATH": str(self.top / "bin")},
            capture_output=True,
            text=True,
            check=False,
        )

    def test_existing_libraries_are_enough(self):
        result = self.install(ENOUGH | {"liblz4": None})
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        self.assertEqual(self.built(), [])

    def test_only_the_old_library_is_built(self):
        result = self.install(ENOUGH | {"raft": "0.18.1"})
        self.assertEqual((result.returncode, self.built()), (0, ["raft"]))

    def test_missing_libraries_are_named_before_any_download(self):
        result = self.install(
            ENOUGH | {"libuv": "1.9", "jansson": None, "raft": None}
        )
        self.assertEqual((result.returncode, self.built()), (1, []))
        self.assertEqual(
            re.findall(r"^    (.*)", result.stderr, re.MULTILINE),
            ["libuv 1.44 or later (found 1.9)", "jansson 2.14 or later"],
        )

    def test_one_run_names_both_libraries_that_cannot_be_built(self):
        failing = '#!/bin/sh\necho "$1" >>"${0%/*}/../built"; exit 1\n'
        write(self.clone / "scripts/build-library", failing, 0o755)
        result = self.install(ENOUGH | {"libngtcp2": None, "raft": None})
        self.assertEqual(result.returncode, 1)
        self.assertEqual(self.built(), ["ngtcp2", "raft"])
        for text in "ngtcp2 1.11", "raft 0.22.1":
            self.assertIn(text, result.stderr.splitlines()[-1])

    def test_the_minimum_versions_are_those_of_cmake(self):
        text = (ROOT / "cmake/deps.cmake").read_text()
        self.assertEqual(
            {module: version for _, module, version in TABLE if version},
            dict(re.findall(r"([\w.-]+)>=([\d.]+)", text)),
        )


class Download(System):
    def refusal(self, library):
        shutil.copy(ROOT / "scripts/build-library", self.clone / "scripts")
        result = subprocess.run(
            [self.clone / "scripts/build-library", library],
            env=self.env | {"LIBRARY_MIRROR": self.url},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(result.returncode, 1)
        self.assertFalse((self.clone / "build").exists())
        return result.stderr

    def test_an_archive_with_a_wrong_checksum_is_not_unpacked(self):
        self.add_command("cmake", f"touch {self.top}/unpacked")
        checksum = hashlib.sha256(b"other").hexdigest()
        for archive in "ngtcp2-1.11.0.tar.xz", "raft_0.22.1.orig.tar.gz":
            write(self.top / "mirror" / archive, "other")
            message = self.refusal(re.split("[-_]", archive)[0])
            self.assertIn(f"its SHA-256 is {checksum}, but must be", message)
        self.assertFalse((self.top / "unpacked").exists())

    def test_a_failed_download_names_the_remedy(self):
        self.assertRegex(self.refusal("raft"), "404(?s:.*)copy of https://")


if __name__ == "__main__":
    absent = [name for name in ("apt-get", "gpg") if not shutil.which(name)]
    if absent:
        print(f"ok - all tests # SKIP {absent[0]} is not installed")
        sys.exit(77)
    if subprocess.call(["unshare", "-m", "true"], stderr=subprocess.DEVNULL):
        print("ok - all tests # SKIP the system allows no mount namespace")
        sys.exit(77)
    architecture = run("dpkg", "--print-architecture", text=True).stdout.strip()
    with tempfile.TemporaryDirectory() as name:
        shared = Path(name)
        unittest.main()
