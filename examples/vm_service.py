#!/usr/bin/env python3
"""A service that starts and stops VMs for full members; see docs/services.md.

usage: vm_service.py DIR [ARGUMENT...]

DIR       folder for the socket api.sock, and for the files of the VMs
ARGUMENT  more arguments for qemu
CALLERS   in the environment: the ids of the nodes that may call (default: all)

  PUT /vms/NAME {"image": "debian:stable"}   start a VM, unless it exists
  GET /vms/NAME                              its state
  GET /vms/NAME/console                      the end of its serial console
  DELETE /vms/NAME                           stop it, and delete its disk

The VMs end with this program.
"""

import json
import os
import re
import signal
import socketserver
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler
from pathlib import Path

if len(sys.argv) < 2:
    sys.exit(__doc__)
DIR = Path(sys.argv[1]).resolve()
QEMU = ["-display", "none", "-serial", "stdio", *sys.argv[2:]]
CALLERS = os.environ.get("CALLERS", "").split()
vms: dict[str, tuple[str, subprocess.Popen]] = {}  # name -> image, process
busy: set[str] = set()  # the names for which a request is running
busy_changed = threading.Condition()


@contextmanager
def lock_vm(name: str) -> Iterator[None]:
    """Serialize the requests for one VM, without delaying those for others."""
    with busy_changed:
        busy_changed.wait_for(lambda: name not in busy)
        busy.add(name)
    try:
        yield
    finally:
        with busy_changed:
            busy.remove(name)
            busy_changed.notify_all()


def describe(name):
    image, process = vms[name]
    return {"name": name, "image": image, "running": process.poll() is None}


def start(name, image):
    """Returns the status and the body of the response."""
    if name in vms:
        # A caller that has missed the response may repeat its request.
        return 200 if vms[name][0] == image else 409, describe(name)
    disk = DIR / f"{name}.qcow2"
    disk.unlink(missing_ok=True)
    # The disk ends with the VM, so its base need not be kept after that.
    made = subprocess.run(
        ["firn", "images", "overlay", "--temporary", image, disk],
        capture_output=True, text=True, check=False)
    if made.returncode != 0:
        return 422, {"error": made.stderr.strip()}
    with open(DIR / f"{name}.console", "wb") as console:
        vms[name] = image, subprocess.Popen(
            [Path(__file__).resolve().with_name("vm.sh"), image, disk, *QEMU],
            stdin=subprocess.DEVNULL, stdout=console, stderr=console)
    return 201, describe(name)


def stop(name):
    _, process = vms.pop(name)
    process.kill()
    process.wait()
    for suffix in ("qcow2", "console"):
        (DIR / f"{name}.{suffix}").unlink(missing_ok=True)


def read_console(name):
    with open(DIR / f"{name}.console", "rb") as console:
        console.seek(max(0, console.seek(0, os.SEEK_END) - 65536))
        return console.read()


class Server(socketserver.ThreadingUnixStreamServer):
    """Closing it waits for the running requests, so none starts a VM later."""

    # A node delivers up to 256 calls at once, and fails those that do not fit.
    request_queue_size = 256


class Handler(BaseHTTPRequestHandler):
    """Handles one request, in a thread of its own."""

    timeout = 10

    def address_string(self):
        """The id of the calling node, which that node has proven."""
        return getattr(self, "headers", {}).get("X-Firn-Caller-Node", "local")

    def decide(self):
        length = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(min(length, 4096))
        if CALLERS and self.address_string() not in CALLERS:
            return 403, {"error": "This node may not manage VMs."}
        path = re.fullmatch(r"/vms/([a-z0-9-]{1,63})(/console)?", self.path)
        if not path or (path[2] and self.command != "GET"):
            return 404, {"error": "The path must be /vms/NAME."}
        with lock_vm(path[1]):
            return self.operate(path[1], bool(path[2]), body)

    def operate(self, name: str, is_console: bool,
                body: bytes) -> tuple[int, dict | bytes]:
        if self.command == "PUT":
            try:
                image = json.loads(body)["image"]
                # The pattern excludes options and URLs.
                is_valid = bool(re.fullmatch(r"\w[\w.:+-]*", image))
            except (ValueError, KeyError, TypeError):
                is_valid = False
            if not is_valid:
                return 400, {"error": 'The body must be {"image": IMAGE}.'}
            return start(name, image)
        if name not in vms:
            return 404, {"error": f"There is no VM {name}."}
        if self.command == "DELETE":
            stop(name)
            return 200, {"name": name, "running": False}
        return 200, read_console(name) if is_console else describe(name)

    def respond(self):
        status, body = self.decide()
        is_text = isinstance(body, bytes)
        body = body if is_text else f"{json.dumps(body)}\n".encode()
        self.send_response(status)
        self.send_header("Content-Type",
                         "text/plain" if is_text else "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = respond


def main():
    socket = DIR / "api.sock"
    socket.unlink(missing_ok=True)
    # Only this account and the folder's group, that of the node, may connect.
    os.umask(0o007)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        with Server(str(socket), Handler) as server:
            server.serve_forever()
    finally:
        for name in list(vms):
            stop(name)


main()
