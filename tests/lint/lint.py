#!/usr/bin/env python3
"""The rules of this tree that a compiler does not know.

    lint.py [ROOT]      prints what is wrong as FILE:LINE: text; exit 1 then

Include arrows point down (docs/internals/architecture.md); the core does not
include the fleet; a foreign library is spoken to in its own place only;
dangerous calls are not made; what a header declares is explained there; only
server/fleet/hosts merges the state of hosts; the client discards the error of a
request only in a hint; no file is named `legacy`; nothing names the machine it
was written on.
"""
import os
import re
import sys


def fleet(*folders: str) -> set[str]:
    return {f"server/fleet/{folder}" for folder in folders}


LOW = {"base", "crypto"}
P2P = {*LOW, "formats", "limits", "store", "quic", "discovery", "blobs",
       "gossip", "transfers", "peers/wire", "peers/membership", "peers",
       "documents", "relay", "trust"}
NODE = {*P2P, "server/config", "server/auth", "server/node"}
KEYS = {"images", "raft", *fleet("kv")}
FLEET = KEYS | fleet("release", "hosts", "configurations", "rollout", "holds",
                     "import", "nbd", "access", "files")
API = {*NODE, "unpack", "delta", "server/origin", "server/http", "server/files",
       "server/services", "server/logs", "server/forward", "server/uploads",
       "server/findings", "server/daemon.h", "server/fleet/modules.h"}
DAEMON = {*NODE, "server/nat", "server/http", "server/services", "server/logs",
          "server/forward", "server/uploads", "server/findings", "server/api",
          "server/files", "server/daemon.h"}
CLI = {*LOW, "formats", "store", "trust", "unpack", "delta"}  # need no node
# module: our modules that it may include besides itself
ARROWS: dict[str, set[str]] = {
    "base": set(),
    "formats": {"base"},
    "crypto": {"base"},
    "trust": LOW,
    "limits": LOW,
    "store": {*LOW, "formats"},
    "quic": LOW,
    "dht": LOW,
    "discovery": {*LOW, "dht"},
    "blobs": {*LOW, "formats", "limits", "store", "quic"},
    "gossip": {*LOW, "quic"},
    "transfers": {*LOW, "formats", "limits", "store", "quic", "blobs"},
    "peers/wire": {*LOW, "store", "quic"},
    "peers/membership": {*LOW, "quic", "peers/wire"},
    "peers": {*LOW, "store", "quic", "discovery", "peers/wire",
              "peers/membership"},
    "documents": {*LOW, "store", "quic", "gossip", "blobs", "transfers"},
    "images": {*LOW, "store", "blobs", "transfers", "documents", "trust"},
    "unpack": {"base", "images"},
    "delta": {*LOW, "store", "blobs"},
    "raft": {*LOW, "quic"},
    "relay": {*LOW, "limits", "quic"},
    "server/config": P2P,
    "server/auth": LOW,
    "server/node": {*P2P, "server/config", "server/auth"},
    "server/origin": {*LOW, "formats", "limits", "store", "unpack"},
    "server/nat": {*NODE, "server/origin"},
    "server/files": NODE,
    "server/logs": NODE,
    "server/services": NODE,
    "server/http": NODE,
    "server/forward": {*NODE, "server/http", "server/services"},
    "server/uploads": {*LOW, "store"},
    "server/daemon.h": {*NODE, "server/http"},  # the struct that handlers read
    "server/fleet/kv": {*NODE, "images", "raft"},
    "server/fleet/nbd": {*NODE, "images"},
    "server/fleet/import": {*NODE, *KEYS, "server/origin"},
    "server/fleet/release": {*NODE, *KEYS},
    "server/fleet/hosts": {*NODE, "images", *fleet("kv", "release")},
    "server/fleet/configurations": {*NODE, *KEYS, *fleet("release", "hosts")},
    "server/fleet/rollout": {*NODE, *KEYS,
                             *fleet("release", "hosts", "configurations")},
    "server/fleet/files": {*NODE, *KEYS, "server/files", *fleet("hosts")},
    "server/fleet/holds": {*NODE, *KEYS, *fleet(
        "release", "hosts", "configurations", "rollout", "files")},
    "server/fleet/access": {*NODE, "server/http", *fleet("release")},
    "server/findings": {*NODE, *FLEET - fleet("import"), "server/http",
                        "server/services", "server/logs", "server/daemon.h",
                        "server/fleet/modules.h"},
    "server/api": API | FLEET,
    "server/fleet/modules.h": set(),  # the struct that handlers read
    "server/fleet": {*NODE, *FLEET, "server/fleet/modules.h"},
    "server": {*DAEMON, *FLEET, "server/fleet"},
    "lib": NODE,
    "cli/util": CLI,
    "cli/client": {*CLI, "cli/util"},
    "cli/cmd": {*CLI, "documents", "images", "raft", "server/config",
                "cli/util", "cli/client"},
    "cli": {*CLI, "cli/util", "cli/client", "cli/cmd"},
}
# The core must be readable without the fleet: (how the paths of the core's
# files begin, the only headers of the fleet that those files may include).
CORE: list[tuple[str, set[str]]] = [
    (r"server/(config|auth|node|http|uploads)/", set()),
    (r"server/(origin|nat|files|logs|services|forward)/", set()),
    (r"server/(check|signals)\.|server/daemon\.h", set()),
    (r"server/api/(docs|folders)/", set()),
    (r"server/api/status/metrics", {"server/fleet/hosts/hosts.h"}),
    (r"server/daemon\.c",
     {"server/fleet/fleet.h", "server/fleet/hosts/hosts.h"}),
]
FLEET_FOLDERS = ("server/fleet/", "p2p/images/", "p2p/raft/")

# The codec of the node protocol is a module without a folder of its own.
PEERS_WIRE = re.compile(
    r"p2p/peers/(peer_wire|record|peers_limits|stall)\.[ch]$"
)

MANY_FILES = 35  # .c files in a folder; subfolders count separately
LONG_LINES = 1500  # of a .c file: a longer one may have a second subject

# (how the header's name begins, files that may include it)
FOREIGN = [
    ("uv.h", r"p2p/base/|p2p/quic/udp|p2p/discovery/"),
    ("raft", r"p2p/raft/"),
    ("sodium", r"p2p/(crypto|quic|trust)/|p2p/base/(base64|hex)\.c$"),
    ("gnutls/", r"(p2p/(crypto|quic)|server/(http|api|nat|origin))/"),
    ("ngtcp2/", r"p2p/quic/"),
    ("intel-ipsec-mb.h", r"p2p/quic/gcm"),
    ("sqlite3.h", r"p2p/store/"),
    ("zstd", r"p2p/(blobs|delta|raft|unpack)/"),
    ("zlib.h", r"p2p/unpack/"),
    ("lzma.h", r"p2p/unpack/"),
    ("bzlib.h", r"p2p/unpack/"),
    ("xxhash.h", r"p2p/(blobs|crypto)/"),
    ("avahi-", r"p2p/discovery/"),
    ("ares", r"p2p/discovery/"),
    ("yaml.h", r"server/config"),
    ("systemd/", r"server/[^/]*$"),
    ("microhttpd.h", r"server/(http|forward|api)/"),
    ("archive", r"server/api/|p2p/unpack/|cli/cmd/configs/publish_tar"),
    ("jansson.h",
     r"server/fleet/(kv|release|configurations|rollout|holds|import)/"
     r"|server/(http|origin|uploads|findings|api)/"
     r"|cli/|p2p/images/|p2p/base/json_fields\.h"),
    ("fuse", r"cli/cmd/mount/"),
    ("ldns/", r"server/nat/"),
    ("miniupnpc/", r"server/nat/"),
    ("wslay/", r"server/nat/websocket"),
    ("curl/", r"cli/|server/(nat|origin)/"),
]

# The sources that server/fleet/hosts merges: (functions, the other files of
# server/ that may use them). A protocol that chooses a peer asks whether links
# lead to it, and gets its name from the view through node_name_of().
HOST_SOURCES = [
    (r"node_is_online|node_name_of",
     r"(node|files|logs|services|forward|fleet/(kv|release|access))/"),
    (r"fleet_view_is_complete|core_is_(reachable|out_of_view)", r"node/"),
    # The choice of voters must not depend on keys, which need voters.
    (r"record_read_links", r"node/|fleet/kv/kv\.c"),
    (r"label_keys_find", r"fleet/kv/labels\."),
    (r"host_reports_is_disk_full", r"fleet/release/reports\."),
    (r"presence_(get|is_full|find_\w+)|catalogue_node_(labels|release)|"
     r"core_tracks_leaves|records_has_leaf|record_has_stall", r"fleet/hosts/"),
]

# The client's requests all pass these functions.
SENDS_REQUEST = ("http_send", "http_attempt", "http_bind")
# These files probe the address, and then report the error of the request.
SELECTS_MEMBER = ("cli/client/http.c", "cli/client/failover.c")

SYSTEM = re.compile(r"(sys|net|netinet|arpa|linux|asm)/[a-z0-9_]+\.h$|"
    r"[a-z0-9]*intrin\.h$|arm_neon\.h$|cpuid\.h$|"
    r"(assert|ctype|dirent|endian|errno|fcntl|fenv|float|fnmatch|ftw|getopt|"
    r"glob|grp|iconv|ifaddrs|inttypes|iso646|libgen|limits|locale|malloc|math|"
    r"mntent|netdb|poll|"
    r"pthread|pwd|sched|semaphore|setjmp|signal|spawn|stdalign|stdarg|"
    r"stdatomic|stdbool|stddef|stdint|stdio|stdlib|stdnoreturn|string|strings|"
    r"sysexits|syslog|termios|threads|time|unistd|wchar|wctype)\.h$")

BANNED = {
    "sprintf": "snprintf", "vsprintf": "vsnprintf",
    "strcpy": "snprintf or memcpy", "strcat": "base/buf.h",
    "strncpy": "snprintf or memcpy", "strncat": "base/buf.h",
    "stpcpy": "snprintf or memcpy", "gets": "fgets",
    "strtok": "strcspn and strspn",
    "atoi": "strtoul with checks", "atol": "strtoul with checks",
    "atoll": "strtoull with checks", "atof": "strtod with checks",
    "alloca": "a fixed array or malloc",
    "system": "posix_spawn", "popen": "posix_spawn",
    "rand": "base/rng.h", "srand": "base/rng.h", "random": "base/rng.h",
    "tmpnam": "mkostemp", "tempnam": "mkostemp", "mktemp": "mkostemp",
    "localtime": "localtime_r", "gmtime": "gmtime_r",
    "ctime": "base/clock.h", "asctime": "base/clock.h",
    "vfork": "posix_spawn",
    # glibc loads libgcc_s for these, and a host of the bundle may lack it.
    "pthread_cancel": "a flag", "pthread_exit": "return",
}
SLEEPS = {"sleep", "usleep", "nanosleep", "clock_nanosleep", "uv_sleep"}

# Names that say it all, because every module means the same by them.
PLAIN = re.compile(r"_(init|clear|free|ref|unref|equal|compare)$|_is_|_has_?")

SOURCE_DIRS = ("p2p", "server", "lib", "cli", "tests")
# Where this very machine would show; in two halves, or it would show here.
HERE = re.compile("/home" + r"/\w|/tmp/" + r"build-|/root/" + r"\w")
TEXT = re.compile(r"\.(c|h|md|txt|cmake|py|sh|mjs|js|css|html|ya?ml|json|in|"
                  r"service|conf|roff|[1-8])$")

# A path in backquotes on a page, and one with a placeholder: `api/NOUN.c`.
QUOTED_PATH = re.compile(r"`((?:[\w.-]+/)*[\w.-]+/?)`")
PLACEHOLDER = re.compile(r"(?<![A-Za-z])(?!README)[A-Z]{2,}(?![a-z])")

# A source file in the README of its folder; the group omits the extension.
NAMED_FILE = re.compile(r"`(\w+(?:\.inc)?)(?:\.[ch]|\.\[ch\])?`")

# Tests on a page: `node/cluster/cluster` "one title", "another title".
CITED_TESTS = re.compile(r'`((?:node|unit)/[\w/-]+)`((?:,? "[^"]+")*)')
PAGE_ANCHOR = re.compile(r"\]\(((?:[^)#:]*\.md)?)#([^)]+)\)")
PRINTED_ANCHOR = re.compile(r"\b(docs/[\w/-]+\.md)#([\w-]+)")
LINKED_FILE = re.compile(r"\]\(([\w./-]+)(?:#[^)]*)?\)")
PRINTED_PAGE = re.compile(r"(?<![\w-])(docs/[\w/-]+\.md)\b")
LINK = re.compile(r"\[([^]]*)\]\([^)]*\)")

COMMENT_OR_STRING = re.compile(
    r"//[^\n]*|/\*.*?\*/|\"(?:\\.|[^\"\\\n])*\"|'(?:\\.|[^'\\\n])*'", re.S)
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*([<"])([^>"]+)[>"]', re.M)
CALL = re.compile(r"(?<![\w.>])(\w+)\s*\(")
STRUCT = re.compile(r"^(?:static )?(?:const )?struct (\w+)\s*\{", re.M)
IDENT_CALL = re.compile(r"\b(\w+)\s*\(")


def blank(match):
    """The same number of lines and columns, with nothing in them."""
    return re.sub(r"[^\n]", " ", match.group(0))


def without_comments(text, strings=True):
    def one(match):
        if not strings and match.group(0)[0] in "\"'":
            return match.group(0)
        return blank(match)
    return COMMENT_OR_STRING.sub(one, text)


def line_of(text, at):
    return text.count("\n", 0, at) + 1


class Tree:
    def __init__(self, root):
        self.root = root
        self.problems = []
        self.texts = {}
        for path in sorted(self.walk()):
            with open(os.path.join(root, path), encoding="utf-8",
                      errors="replace") as f:
                self.texts[path] = f.read()

    def walk(self):
        for folder, dirs, files in os.walk(self.root):
            dirs[:] = [d for d in dirs if d != "node_modules" and
                       d != "corpus" and
                       not d.startswith("build") and
                       (not d.startswith(".") or d == ".ci")]
            for name in files:
                if "/vectors" in folder and not name.endswith(".md"):
                    continue
                path = os.path.relpath(os.path.join(folder, name), self.root)
                in_scripts = path.startswith(("scripts/", ".ci/"))
                if in_scripts or TEXT.search(name) or "." not in name:
                    yield path

    def sources(self, *folders):
        for path, text in self.texts.items():
            if path.endswith((".c", ".h")) and path.split("/")[0] in folders:
                yield path, text

    def problem(self, path, line, text):
        self.problems.append(f"{path}:{line}: {text}")


def module_of(path):
    """p2p/base/err.h: base. server/fleet/kv/kv.c: server/fleet/kv.
    cli/main.c: cli."""
    if path in ARROWS:
        return path
    if PEERS_WIRE.match(path):
        return "peers/wire"
    parts = path.removeprefix("p2p/").split("/")[:-1]
    if "/".join(parts[:3]) in ARROWS:
        return "/".join(parts[:3])
    nested = "/".join(parts[:2])
    return nested if nested in ARROWS or parts[0] in ("server", "cli") \
        else parts[0]


def resolve(tree, name):
    """The file that a quoted include means, None when there is none. Names are
    written from p2p/ or from the top."""
    for top in ("p2p/", ""):
        if "/" in name and top + name in tree.texts:
            return top + name
    return None


def crosses_boundary(path: str, target: str) -> bool:
    return target.startswith(FLEET_FOLDERS) and any(
        re.match(begin, path) and target not in allowed
        for begin, allowed in CORE)


def check_ours(tree, path, line, name):
    target = resolve(tree, name)
    if target is None:
        tree.problem(path, line, f'no file "{name}": includes are written '
                     "from p2p/ or from the top")
        return
    here, there = module_of(path), module_of(target)
    if here == there:
        return
    if crosses_boundary(path, target):
        tree.problem(path, line, "the core may not include the fleet "
                     f"({name}); see server/fleet/README.md")
    elif there not in ARROWS.get(here, set()):
        tree.problem(path, line, f"{here} may not include {there} ({name})")
    elif name.endswith("_int.h"):
        tree.problem(path, line, f"{name} is for its own folder only")


def check_foreign(tree, path, line, name):
    for begin, where in FOREIGN:
        if name.startswith(begin):
            if not re.match(where, path):
                tree.problem(path, line, f"<{name}> may not be included here")
            return
    if not SYSTEM.match(name):
        tree.problem(path, line, f"<{name}> is in no table of tests/lint")


def check_includes(tree):
    for path, text in tree.sources("p2p", "server", "lib", "cli"):
        bare = without_comments(text, strings=False)
        for match in INCLUDE.finditer(bare):
            line = line_of(text, match.start())
            check = check_ours if match.group(1) == '"' else check_foreign
            check(tree, path, line, match.group(2))


def check_cycles(tree):
    graph = {}
    for path, text in tree.sources("p2p", "server", "lib", "cli"):
        if path.endswith(".h"):
            bare = without_comments(text, strings=False)
            names = [m.group(2) for m in INCLUDE.finditer(bare)
                     if m.group(1) == '"']
            graph[path] = [t for t in (resolve(tree, n) for n in names)
                           if t is not None]
    state = {}

    def visit(path, trail):
        state[path] = "open"
        for target in graph.get(path, []):
            if state.get(target) == "open":
                ring = trail[trail.index(target):] + [target]
                tree.problem(path, 1, "headers include each other: " +
                             " > ".join(ring))
            elif target not in state:
                visit(target, trail + [target])
        state[path] = "done"

    for path in graph:
        if path not in state:
            visit(path, [path])


def check_calls(tree):
    for path, text in tree.sources(*SOURCE_DIRS):
        bare = without_comments(text)
        timeless = re.match(r"tests/(unit|sim|fault)/", path)
        for match in CALL.finditer(bare):
            name = match.group(1)
            if name in BANNED:
                tree.problem(path, line_of(text, match.start()),
                             f"{name}() is banned; use {BANNED[name]}")
            elif timeless and name in SLEEPS:
                tree.problem(path, line_of(text, match.start()),
                             f"{name}(): a test waits for what happens, not "
                             "for time to pass")


def check_host_sources(tree):
    for path, text in tree.sources("server"):
        forbidden = "|".join(names for names, where in HOST_SOURCES
                             if not re.match(f"server/(fleet/hosts/|{where})",
                                             path))
        if not forbidden:
            continue
        for match in re.finditer(rf"\b({forbidden})\b", without_comments(text)):
            tree.problem(path, line_of(text, match.start()),
                         f"{match.group(0)}() is a source of the view of "
                         "hosts; use server/fleet/hosts/hosts.h")


def client_functions(tree):
    """(path, line of the brace, name, head, body) of each function in cli/."""
    for path, text in tree.sources("cli"):
        lines = without_comments(text).split("\n")
        for line, name, length in functions("\n".join(lines)):
            head, _, body = "\n".join(
                lines[line - 1:line - 1 + length]).partition("\n{\n")
            yield path, line + head.count("\n") + 1, name, head.strip(), body


def find_requests(every):
    """The functions that return the error of a request, as (path, name). The
    path is None unless the function is static."""
    found = {(None, name) for name in SENDS_REQUEST}
    left = [(path if head.startswith("static") else None, path, name,
             set(CALL.findall(body)))
            for path, _, name, head, body in every
            if re.match(r"(static )?enum err\b", head)]
    while added := {(scope, name) for scope, path, name, called in left
                    if any((None, c) in found or (path, c) in found
                           for c in called)} - found:
        found |= added
    return found


def last_argument(body: str, at: int) -> tuple[str, int]:
    """The last argument of the call whose arguments begin at `at`, and the
    index after the call."""
    depth, start = 0, at
    while depth > 0 or body[at] != ")":
        depth += (body[at] in "([{") - (body[at] in ")]}")
        at += 1
        if depth == 0 and body[at - 1] == ",":
            start = at
    return body[start:at].strip(), at + 1


def result_use(head: str, body: str, begin: int, end: int) -> str:
    """What a function does with the error code in body[begin:end]: "dropped",
    "kept", "condition" if a branch or loop only tests it, and "bool" if it
    becomes any other truth value."""
    start = max(body.rfind(c, 0, begin) for c in ";{}") + 1
    before, after = body[start:begin].strip(), body[end:].lstrip()
    branch = re.search(r"\b(if|while)\s*\(", before)
    is_condition = branch and (before.count("(", branch.start()) >
                               before.count(")", branch.start()))
    while re.search(r"(^|return|[^\w\s])\s*\($", before) and after[0] == ")":
        before, after = before[:-1].rstrip(), after[1:].lstrip()
    if (re.search(r"\(void\)\s*!?$", before) or
            (after[0] == ";" and re.search(r"(^|\)|\belse)$", before)
             and not before.endswith("(bool)"))):
        return "dropped"
    if (re.search(r"(==|!=|!|&&|\|\||\(bool\)|\b(if|while)\s*\()$", before) or
            after.startswith(("==", "!=", "&&", "||", "?"))):
        return "condition" if is_condition else "bool"
    if before.endswith("return"):
        return "bool" if re.match(r"(static )?bool\b", head) else "kept"
    target = re.search(r"(\w+) [|&]?=$", before)
    return "bool" if target and re.search(
        rf"\bbool\b[^;()]*\b{target[1]}\b", head + ";" + body) else "kept"


def is_only_tested(head: str, body: str, begin: int) -> bool:
    """Is the result of the call at `begin` assigned to a local variable that
    is read, but never returned, stored or passed on?"""
    target = re.search(r"(?<![\w.>*])(\w+) =\s*$", body[:begin])
    if target is None:
        return False
    reads = re.compile(rf"(?<![\w.>]){target[1]}\b(?! =\s)")
    uses = [result_use(head, body, *read.span())
            for read in reads.finditer(body, begin)]
    return bool(uses) and "kept" not in uses


def check_discarded_errors(tree):
    """See cli/client/api.h. A call discards an error if it drops the result or
    turns it into a bool, or if nothing can read the message. A function may
    merely test the result if it reads the message itself."""
    every = list(client_functions(tree))
    requests = find_requests(every)
    has_message = {(path if head.startswith("static") else None, name)
                   for path, _, name, head, _ in every
                   if re.search(r"struct errmsg \*\w+\)$", head)}
    for path, line, name, head, body in every:
        if "hint" in name or path in SELECTS_MEMBER:
            continue
        calls = []
        for call in CALL.finditer(body):
            if keys := {(None, call[1]), (path, call[1])} & requests:
                last, end = last_argument(body, call.end())
                calls.append((call, last if keys & has_message else "", end))
        written = [last for _, last, _ in calls]
        is_read = {f"&{local}": len(re.findall(rf"\b{local}\b", body)) - 1 >
                   written.count(f"&{local}")
                   for local in re.findall(r"struct errmsg (\w+)", body)}
        for call, last, end in calls:
            use = result_use(head, body, call.start(), end)
            is_kept = (use == "kept" and
                       not is_only_tested(head, body, call.start()))
            # A message in a field is kept for another function.
            is_reported = is_read.get(last, is_kept or last.startswith("&"))
            if (use in {"dropped", "bool"} or not is_reported or
                    last == "NULL" or last.startswith("&(struct errmsg)")):
                tree.problem(path, line + line_of(body, call.start()),
                             f"the error of {call[1]}() is discarded; return "
                             "it, or use api_find() or api_hint()")


def outside_of_braces(text):
    """The text with all that stands in braces or in preprocessor lines
    blanked."""
    text = re.sub(r"^[ \t]*#(?:[^\n]*\\\n)*[^\n]*", blank, text, flags=re.M)
    out, depth = [], 0
    for c in text:
        depth -= c == "}"
        out.append(c if depth == 0 or c == "\n" else " ")
        depth += c == "{"
    return "".join(out)


def paragraph(lines, at):
    """The lines around line `at`, up to blank ones on both sides."""
    first = last = at
    while first > 0 and lines[first - 1].strip():
        first -= 1
    while last + 1 < len(lines) and lines[last + 1].strip():
        last += 1
    return "\n".join(lines[first:last + 1])


def prototypes(text):
    """(index of its first line, name) of each in a header."""
    bare = outside_of_braces(without_comments(text))
    for match in re.finditer(r"(?<![^;{}])[^;{}]+;", bare):
        proto = match.group(0)
        names = [name for name in IDENT_CALL.findall(proto)
                 if name != "__attribute__"]
        if names and not re.match(r"\s*typedef\b", proto):
            indent = len(proto) - len(proto.lstrip())
            yield line_of(bare, match.start() + indent) - 1, names[0]


def check_prototypes(tree):
    """Each belongs to a paragraph that has a comment, or bears a plain
    name."""
    for path, text in tree.sources("p2p", "server", "lib", "cli"):
        lines = text.split("\n")
        for at, name in prototypes(text) if path.endswith(".h") else ():
            if "/*" not in paragraph(lines, at) and not PLAIN.search(name):
                tree.problem(path, at + 1, f"{name}: a prototype without "
                             "comment")


def check_headers(tree):
    for path, text in tree.sources(*SOURCE_DIRS):
        if path.endswith(".h") and not path.endswith(".inc.h") and \
                not re.search(r"^#pragma once$", text, re.M):
            tree.problem(path, 1, "no #pragma once")


def source_folders(tree):
    """The names of the C files in each folder of p2p/, server/ and cli/."""
    folders: dict[str, list[str]] = {}
    for path, _ in tree.sources("p2p", "server", "cli"):
        folder, _, name = path.rpartition("/")
        folders.setdefault(folder, []).append(name)
    return folders


def check_readmes(tree):
    """The README of a folder names each file in backquotes. `x`, `x.c`, `x.h`
    and `x.[ch]` each stand for both x.c and x.h; a wildcard names no file."""
    for folder, names in source_folders(tree).items():
        page = folder + "/README.md"
        if page not in tree.texts:
            tree.problem(folder, 1, "no README.md")
            continue
        named = set(NAMED_FILE.findall(tree.texts[page]))
        for name in names:
            if name[:-2] not in named:
                tree.problem(page, 1, f"{name} is missing")


def report_large_folders(tree):
    """A folder is split by subject, so its size is only a warning."""
    for folder, names in source_folders(tree).items():
        count = sum(name.endswith(".c") for name in names)
        if count > MANY_FILES:
            print(f"{folder}: warning: {count} .c files; "
                  "look for a second subject")


def has_test(tree, name, title):
    """`name` is the CTest name of a file. A placeholder in a title that is a
    template matches any string."""
    folder, _, base = name.rpartition("/")
    if not name.startswith("node/"):
        text = tree.texts.get(f"tests/{folder}/test_{base}.c", "")
        return title in re.findall(r"^TEST\(\w+,\s*(\w+)\)", text, re.M)
    text = tree.texts.get(f"tests/{name}.test.mjs", "")
    for _, found in re.findall(r"""\btest\(\s*(['"`])((?:\\.|.)*?)\1""", text):
        parts = re.split(r"\$\{.*?\}", found.replace("\\", ""))
        if re.fullmatch(".+".join(map(re.escape, parts)), title):
            return True
    return False


def security_statements(text):
    """{line: statement without links}, for the list items and the rows of the
    table of secrets."""
    secrets = re.search(r"^\| Secret \|.*\n.*\n((?:\|.*\n)*)", text, re.M)
    found = list(re.finditer(r"^- (.*(?:\n  .*)*)", text, re.M))
    if secrets:
        found += re.compile(r"\| (.*)").finditer(text, *secrets.span(1))
    return {line_of(text, match.start()):
            LINK.sub(r"\1", " ".join(match.group(1).split()))
            for match in found}


def check_cited_tests(tree, page, number, cell):
    cited = CITED_TESTS.findall(cell)
    if not cited or not all(titles for _, titles in cited):
        tree.problem(page, number,
                     "a statement needs the file and the title of a test")
    for name, titles in cited:
        for title in re.findall(r'"([^"]+)"', titles):
            if not has_test(tree, name, title):
                tree.problem(page, number, f'{name} has no test "{title}"')


def check_security_page(tree):
    """Each statement has a row that quotes its first words and names tests
    that exist."""
    page, index = "docs/reference/security.md", "tests/security-tests.md"
    statements = security_statements(tree.texts.get(page, ""))
    untested = set(statements)
    for number, line in enumerate(tree.texts.get(index, "").split("\n"), 1):
        if line.startswith("| ") and line != "| Statement | Test |":
            quote, _, cell = line[2:].partition(" | ")
            matches = {at for at, statement in statements.items()
                       if statement.startswith(quote.removesuffix(" …"))}
            if len(matches) != 1:
                tree.problem(index, number, f"{len(matches)} statements of "
                             f"{page} begin with these words")
            untested -= matches
            check_cited_tests(tree, index, number, cell)
    for number in sorted(untested):
        tree.problem(page, number, f"this statement has no row in {index}")


def check_page_paths(tree):
    """What a page names exists: from the top, its own folder or p2p/. A path
    without the ending of a source file counts if its first folder exists."""
    folders = {os.path.dirname(path) for path in tree.texts}
    folders |= {f[:i] for f in folders for i, c in enumerate(f) if c == "/"}
    # check_security_page() checks the names of the tests on the index.
    pages = [path for path in tree.texts
             if path.endswith(".md") and path != "tests/security-tests.md"]
    for path in pages:
        here = os.path.dirname(path)
        for match in QUOTED_PATH.finditer(tree.texts[path]):
            name = match.group(1)
            first, slash, _ = name.partition("/")
            is_path = re.search(r"\w\.(c|h|mjs|md)$", name) or (slash and (
                first in folders or os.path.join(here, first) in folders))
            if is_path and not PLACEHOLDER.search(name) and not any(
                    os.path.exists(os.path.join(tree.root, place, name))
                    for place in ("", here, "p2p")):
                tree.problem(path, line_of(tree.texts[path], match.start()),
                             f"no file {name}")


def check_anchors(tree):
    """A link to a section of a page, also one that a program prints, has its
    heading."""
    for path, text in tree.texts.items():
        is_page = path.endswith(".md")
        pattern = PAGE_ANCHOR if is_page else PRINTED_ANCHOR
        for match in pattern.finditer(text):
            page, anchor = match.groups()
            if is_page:
                page = os.path.normpath(os.path.join(
                    os.path.dirname(path), page)) if page else path
            headings = re.findall(r"^#+ (.*)", tree.texts.get(page, ""), re.M)
            titles = [re.sub(r"[^\w -]", "", h.lower()) for h in headings]
            if anchor not in [title.replace(" ", "-") for title in titles]:
                tree.problem(path, line_of(text, match.start()),
                             f"no section {page}#{anchor}")


def check_links(tree: Tree) -> None:
    """The target of a link exists, and so does each page of the manual that a
    program, the API's description, an alert or a comment names."""
    for path, text in tree.texts.items():
        if path.startswith(("tests/lint/test_", "tests/released/0.")):
            continue
        is_page = path.endswith(".md")
        folder = os.path.dirname(path) if is_page else ""
        for match in (LINKED_FILE if is_page else PRINTED_PAGE).finditer(text):
            target = os.path.normpath(os.path.join(folder, match.group(1)))
            if not os.path.exists(os.path.join(tree.root, target)):
                tree.problem(path, line_of(text, match.start()),
                             f"no file {target}")


def check_places(tree):
    for path, text in tree.texts.items():
        for match in HERE.finditer(text):
            tree.problem(path, line_of(text, match.start()),
                         f"a path of one machine: {match.group(0)}")
        if path.endswith("package-lock.json") and '"resolved"' in text:
            tree.problem(path, 1, "a lock file records no download addresses")


def check_conflict_markers(tree):
    """A line of equals signs is not reported: it can underline a heading."""
    for path, text in tree.texts.items():
        for match in re.finditer(r"^(<{7}|>{7}|\|{7})( |$)", text, re.M):
            tree.problem(path, line_of(text, match.start()),
                         "a marker of a merge conflict")


def check_legacy_files(tree):
    """No code exists only for older programs. A reader of stored data is named
    after its format."""
    for path in tree.texts:
        if os.path.basename(path).partition(".")[0] == "legacy":
            tree.problem(path, 1, "no code is kept only for older programs; "
                         "see CONTRIBUTING.md")


def check_names(tree):
    """A struct is found by its name, so no two have the same."""
    places: dict[str, str] = {}
    for path, text in tree.sources("p2p", "server", "lib", "cli"):
        for match in STRUCT.finditer(without_comments(text)):
            line = line_of(text, match.start())
            first = places.setdefault(match.group(1), f"{path}:{line}")
            if first != f"{path}:{line}":
                tree.problem(path, line, f"struct {match.group(1)} is also "
                             f"defined in {first}")


def report_long_files(tree):
    """A file is split by subject, so its length is only a warning."""
    for path, text in tree.sources("p2p", "server", "lib", "cli"):
        lines = text.count("\n")
        if path.endswith(".c") and lines > LONG_LINES:
            print(f"{path}: warning: {lines} lines; look for a second subject")


def functions(text):
    """(first line, name, lines) of each; a function's braces stand alone in
    the first column."""
    lines = text.split("\n")
    start = None
    for i, line in enumerate(lines):
        if line == "{":
            start = i
            while start > 0 and re.match(r"[\w \t]", lines[start - 1]):
                start -= 1
        elif line == "}" and start is not None:
            head = " ".join(lines[start:i])
            name = re.search(r"(\w+)\s*\(", head)
            yield start + 1, name.group(1) if name else "?", i - start + 1
            start = None


def report_longest(tree):
    every = [(length, path, line, name)
             for path, text in tree.sources("p2p", "server", "lib", "cli")
             if path.endswith(".c")
             for line, name, length in functions(text)]
    if not every:
        return
    every.sort(reverse=True)
    lengths = sorted(f[0] for f in every)
    small = sum(length <= 40 for length in lengths)
    print(f"{len(every)} functions, median {lengths[len(lengths) // 2]} "
          f"lines, {100 * small // len(every)}% of 40 or fewer; the longest:")
    for length, path, line, name in every[:10]:
        print(f"  {length:4} {name} ({path}:{line})")


CHECKS = [check_includes, check_cycles, check_calls, check_prototypes,
          check_headers, check_names, check_readmes, check_security_page,
          check_page_paths, check_anchors, check_links, check_places,
          check_host_sources, check_discarded_errors, check_conflict_markers,
          check_legacy_files]


def main(argv):
    root = argv[1] if len(argv) > 1 else os.path.join(
        os.path.dirname(os.path.abspath(__file__)), "..", "..")
    tree = Tree(root)
    for check in CHECKS:
        check(tree)
    report_large_folders(tree)
    report_long_files(tree)
    report_longest(tree)
    for problem in tree.problems:
        print(problem)
    print(f"{len(tree.texts)} files, {len(tree.problems)} problems")
    return 1 if tree.problems else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv))
