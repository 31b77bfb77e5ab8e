#!/usr/bin/env python3
"""Imitate Debian's mirror after the removal of backports, and two upstreams.

    old_mirror.py FOLDER

Downloads Debian's source archives of ngtcp2 and libraft into FOLDER, and then
prints its URL. Below that URL:

    debian/     redirects to this machine's mirror, except for backports
    upstream/   has the archives, named as scripts/build-library expects
    damaged/    has the same with one more byte
"""

import functools
import http.server
import platform
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[2] / "packaging/bundle"))

from suites import Archive, find_addresses

SUITE = "trixie"


def fetch_archives(folder: Path) -> None:
    archive = Archive(folder / "apt", [SUITE])
    if not archive.update():
        sys.exit(f"old_mirror.py: cannot read the sources of {SUITE}")
    for source in "ngtcp2", "raft":
        version = archive.latest(source, [SUITE])
        if not archive.download(source, version, folder):
            sys.exit(f"old_mirror.py: cannot download {source} {version}")
    for kind, ending in ("upstream", b""), ("damaged", b"\0"):
        (folder / kind).mkdir()
        for file in folder.glob("*.orig.tar.?z"):
            name = file.name.replace("_", "-").replace(".orig", "")
            (folder / kind / name).write_bytes(file.read_bytes() + ending)


@functools.cache
def real_mirror() -> str:
    codename = platform.freedesktop_os_release()["VERSION_CODENAME"]
    return find_addresses()[codename]


class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self) -> None:
        path = self.path.removeprefix("/debian/")
        if path == self.path or "-backports/" in path:
            super().do_GET()
            return
        self.send_response(302)
        self.send_header("Location", real_mirror() + path)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def main() -> None:
    folder = Path(sys.argv[1]).resolve()
    fetch_archives(folder)
    handler = functools.partial(Handler, directory=str(folder))
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    print(f"http://127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()


if __name__ == "__main__":
    main()
