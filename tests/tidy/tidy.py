#!/usr/bin/env python3
"""House rules that a compiler doesn't check: who includes whom, banned calls, lengths, words.

  tidy.py [--root DIR]     checks the tree; prints "path:line: rule: message" per finding

Each rule has a name. An exception names a rule, a file and a reason, all in EXCEPTIONS below; one that no
longer excuses anything is itself a finding. tidy_test.py plants a violation of every rule.
"""

import argparse
import dataclasses
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

# Who may include whom (ARCHITECTURE.md). A file belongs to its longest matching folder; a folder may always
# include itself. "proto" stands for every generated header.
BASE = ["base", "base/batch", "base/versions"]
METADATA = ["metadata/image", "metadata/controller", "metadata/service"]
REPLICA = ["broker/metrics", "broker/clocks", "broker/peer", "broker/replica/core", "broker/replica/driver"]
GROUPS = [
    *(f"broker/coordinator{part}" for part in ("", "/group", "/rules", "/transaction")), "broker/queue",
    "broker/queue/keeper"
]
SERVICES = [
    "broker/methods", "broker/routing", "broker/service", "broker/queue/service", "broker/table", "broker/table/service"
]
MIRRORS = [f"broker/mirror{part}"
           for part in ("", "/feed", "/restore", "/return", "/schemas", "/service", "/controller", "/verify")]
BELOW_SERVICES = [
    "broker/runtime", "broker/security", *REPLICA, *GROUPS, *METADATA, "schema", "storage", "proto", *BASE
]
ARROWS = {
    "base": ["base/versions"],
    "base/batch": ["base"],
    "base/versions": ["base"],
    "schema": BASE,
    "raft/core": ["base"],
    "raft/store": ["raft/core", "base", "base/versions"],
    "raft/driver": ["raft/core", "raft/store", "base"],
    "raft/recovery": ["raft/core", "raft/store", "base"],
    "storage": BASE,
    "migrate": ["storage", *BASE],
    "metadata/image": ["schema", "proto", *BASE],
    "metadata/controller": ["metadata/image", "schema", "proto", *BASE],
    "metadata/service": [
        "metadata/image", "metadata/controller", "raft/core", "raft/store", "raft/driver", "proto", *BASE
    ],
    "broker/methods": ["base"],
    "broker/metrics": ["broker/methods", *BASE],
    "broker/clocks": BASE,
    "broker/disks": [*METADATA, *BASE],
    "broker/runtime": BASE,
    "broker/security": ["broker/methods", "broker/metrics", "broker/runtime", "broker/service", *METADATA, *BASE],
    "broker/tier/store": ["broker/runtime", *BASE],
    "broker/tier": ["broker/tier/store", "broker/metrics", "broker/replica/core", *METADATA, "storage", *BASE],
    "broker/mirror": [
        "broker/config", "broker/kafka_wire", "broker/peer", "broker/runtime", "broker/security",
        "metadata/image", *BASE
    ],
    **{part: [*MIRRORS, "broker/kafka_wire", *SERVICES, *BELOW_SERVICES] for part in MIRRORS[1:]},
    "broker/mirror/restore": [*MIRRORS, "broker/tier", *SERVICES, *BELOW_SERVICES],
    "broker/config": [
        "broker/runtime", "broker/security", "broker/tier/store", *METADATA, "storage", "raft/store", "raft/driver",
        *BASE
    ],
    "broker/replica/core": ["metadata/image", "storage", *BASE],
    "broker/peer": [
        "broker/runtime", "broker/config", "broker/replica/core", *METADATA, "raft/driver", "proto", *BASE
    ],
    "broker/replica/driver": [*REPLICA, *METADATA, "storage", *BASE],
    "broker/queue": ["metadata/image", "proto", *BASE],
    "broker/queue/leader": [
        "broker/queue", "broker/metrics", "broker/replica/core", "metadata/image", "storage", *BASE
    ],
    "broker/queue/keeper": ["broker/queue", "broker/coordinator/group", "metadata/image", "proto", *BASE],
    "broker/coordinator/group": [
        "broker/coordinator/rules", "broker/queue", "broker/queue/keeper", "metadata/image", "proto", *BASE
    ],
    "broker/coordinator/transaction": ["broker/coordinator/rules", "metadata/image", "proto", *BASE],
    "broker/coordinator/rules": BASE,
    "broker/coordinator": [*REPLICA, *GROUPS, *METADATA, "storage", "proto", *BASE],
    "broker/routing": ["broker/methods", "broker/coordinator", "broker/replica/driver", "proto", *BASE],
    "broker/service": [*SERVICES, *BELOW_SERVICES, "broker/tier", "raft/driver", "client/member"],
    "broker/queue/service": [*SERVICES, *BELOW_SERVICES, "broker/queue/leader"],
    "broker/table": BASE,
    "broker/table/service": [*SERVICES, *BELOW_SERVICES],
    "broker/front": ["broker/metrics", "broker/security", *SERVICES, *BASE],
    "broker/front/api": [
        *SERVICES, *REPLICA, *GROUPS, *METADATA, "storage", "client", "client/member", "broker/mirror/restore",
        "broker/mirror", "broker/mirror/schemas", "broker/mirror/service", "broker/security", "broker/tier", "schema",
        "proto", *BASE
    ],
    "broker/front/grpc": [
        "broker/metrics", *SERVICES, "broker/front", "broker/front/api", "broker/runtime",
        "broker/security", "proto", *BASE
    ],
    "broker/kafka_wire": ["base"],
    "broker/front/kafka": [
        "broker/kafka_wire", "broker/config", "broker/runtime", *SERVICES,
        "broker/front", "broker/security", *REPLICA, *GROUPS, *METADATA, *BASE
    ],
    "broker/front/http": ["broker/methods", "broker/metrics", "broker/runtime", "broker/security", *BASE],
    "broker/front/web": [
        "broker/front", "broker/front/api", "broker/front/http", "broker/runtime", "broker/security", *SERVICES, *BASE
    ],
    "broker/front/http_api": [
        "broker/front/http", "broker/front/web", *SERVICES, "schema", "storage", "proto", *BASE
    ],
    "broker/front/registry": [
        "broker/front/http", "broker/front/web", "broker/routing", "metadata/image", "schema", "proto", *BASE
    ],
    "broker/front/console": [
        "broker/front/http_api", "broker/front/web", "broker/runtime", "broker/security", "broker/service", "schema",
        *BASE
    ],
    "broker/node": [
        "broker/front/api", "broker/mirror/service", "broker/tier", *SERVICES, *REPLICA, *GROUPS, *METADATA, "storage",
        *BASE
    ],
    "broker/observe": [
        "broker/config", "broker/disks", "broker/front/api", "broker/front/http", "broker/node",
        "broker/runtime", "broker/security", *SERVICES, *REPLICA, *METADATA, "storage", "raft/driver", *BASE
    ],
    "broker": [
        "broker/config", "broker/disks", "broker/front", "broker/front/api", "broker/front/grpc", "broker/front/http",
        "broker/node", "broker/observe", "broker/runtime", *SERVICES, *REPLICA, *GROUPS,
        "broker/front/kafka", *METADATA, "storage", "raft/core", "raft/store", "raft/driver", "raft/recovery", "proto",
        "broker/front/console", "broker/front/registry", "broker/front/web", "broker/security", "broker/tier",
        "broker/mirror", "broker/mirror/service", "migrate", *BASE
    ],
    "client": BASE,
    "client/member": ["client", *BASE],
    "client/core": ["client", "client/member", *BASE],
    "client/rpc": ["client", "client/core", "client/member", "proto", *BASE],
    "client/driver": ["client", "client/core", "client/member", "client/rpc", "proto", *BASE],
    "client/cli": ["client", "client/core", "client/driver", "client/rpc", "schema", "proto", *BASE],
    "client/examples": ["client", "client/core", "proto", *BASE],
    "tests": ["*"],
}

# Which folders may know a library. Folders inside a named one may too, unless they have a row in ARROWS.
LIBRARIES = [
    (r"rocksdb/", ["raft/store", "base/versions"]),
    (r"prometheus/", ["broker/observe"]),
    (r"boost/", ["broker/front/http"]),
    (r"spdlog/|fmt/", ["broker/runtime"]),
    (r"toml\+\+/|toml\.hpp", ["base/versions"]),
    (r"curl/", ["base"]),
    (r"tinyxml2", ["broker/tier/store"]),
    (r"yaml\.h", ["client/cli"]),
    (r"CLI/", ["broker", "client/cli", "client/examples"]),
    (r"nlohmann/", ["broker", "broker/front/console", "broker/security", "client/cli", "client/examples", "schema"]),
    (r"grpcpp/|grpc\+\+/|grpc/", [
        "broker", "broker/front/grpc", "broker/runtime", "client/rpc", "client/driver", "client/cli",
        "client/examples", "base/versions"
    ]),
    (r"zstd|lz4|snappy|zlib\.h", ["base/batch"]),
]

# Libraries whose custom is to be included with quotes.
QUOTED_LIBRARIES = r"(absl|gmock|gtest|benchmark|google/protobuf)/"

# Rule, pattern over code without comments and literals, what to do instead.
BANNED = [
    ("no-sleep", r"\b(sleep_for|sleep_until|usleep|nanosleep|sleep)\s*\(",
     "wait for a condition with a deadline, or use a timer of the executor"),
    ("no-clock", r"\b(system_clock|steady_clock|high_resolution_clock|gettimeofday|clock_gettime)\b",
     "take the time as an argument, or from base/clock.h"),
    ("no-chance", r"\brandom_device\b|\bmt19937(_64)?\b|\bs?rand\s*\(",
     "take a seeded base/random.h generator as an argument"),
    ("no-assert", r"(?<!static_)\bassert\s*\(", "use CATAMARAN_CHECK, which stays on in release"),
    ("no-std-mutex",
     r"\bstd::(mutex|shared_mutex|recursive_mutex|timed_mutex|condition_variable(_any)?|lock_guard"
     r"|unique_lock|scoped_lock|shared_lock)\b|\babsl::(Mutex|MutexLock|CondVar)\b",
     "use base/mutex.h, whose use clang proves"),
    ("no-std-thread", r"\bstd::(thread|jthread|async)\b(?!::hardware_concurrency)|\bpthread_create\b",
     "run it on an Executor or an IoPool"),
    ("no-ranges-format-coroutine", r"\bstd::(ranges|views|format)\b|\bco_(await|return|yield)\b",
     "clang 14 can't compile libstdc++'s"),
    ("no-throw", r"\bthrow\b", "return absl::Status"),
]
BANNED_INCLUDES = [
    ("no-assert", r"cassert|assert\.h", "use base/check.h"),
    ("no-ranges-format-coroutine", r"ranges|format|coroutine", "clang 14 can't compile libstdc++'s"),
]

# Their iteration order isn't the same on every platform, and these folders must replay from a seed.
DETERMINISTIC = [
    "base/batch", "raft/core", "raft/driver", "storage", "migrate", "metadata", "broker/replica", "broker/coordinator",
    "broker/routing", "broker/service", "broker/queue", "broker/table", "broker/front/api", "broker/node",
    "broker/tier", "client", "broker/mirror", "tests/sim"
]

# Requests get from a topic's name to the topic in one place, where the caller's permissions are checked.
TOPIC_FINDERS = r"(->|\.)FindBy(Name|Id)\("
TOPIC_FINDERS_BANNED = ["broker/service", "broker/queue/service", "broker/table/service", "broker/front"]

# Only base/versions asks which version a library has.
LIBRARY_VERSIONS = r"\b(GRPC_CPP_VERSION_\w+|GOOGLE_PROTOBUF_VERSION|ROCKSDB_M[A-Z]+OR|ABSL_LTS_RELEASE_\w+)\b"

# A service takes and returns plain values, so it includes no generated message.
PLAIN_VALUES = ["broker/service", "broker/queue/service"]

# Only the Router calls other brokers. These folders have it, implement its seam, or pass that on.
REMOTE_CALLERS = ["broker/routing", "broker/front/grpc", "broker/node", "broker/process", "tests"]

# The fronts only translate. What they could do past the services, which authorize: rule, pattern, what to use.
PAST_THE_SERVICES = [
    ("front-submits", r"(?<!pool)(->|\.)(Submit|AllocateProducerIds|ChangeMembership|TransferLeadership)\(",
     "use SubmitChange (broker/service/admin/changes.h) or another service"),
    ("front-finds", r"(->|\.)Find(Named)?Topic\(|\b(image|now)(\(\))?\)?(->|\.)topics\(\)|\bwatch_hub\(",
     "use FindTopic, TopicsFor (broker/service/access.h) or ImageWatch"),
]

LINE_COLUMNS_MAX = 100
SCRIPT_COLUMNS_MAX = 120
HEADER_LINES_WARN = 300
HEADER_LINES_MAX = 400
SOURCE_LINES_MAX = 600
SOURCE_LINES_HARD_MAX = 700  # No exception beyond this.
CLASS_FIELDS_MAX = 40

# Spelled in halves, so that this file doesn't find itself.
UNFINISHED_WORDS = ["TO" + "DO", "FIX" + "ME", "X" + "XX", "HA" + "CK"]
MACHINE_PATHS = "/wo" + r"rk/(main|shared)\b|/t" + r"mp/(b-\w|helper)"


@dataclasses.dataclass(frozen=True)
class ExceptionRow:
    rule: str
    path: str
    reason: str


EXCEPTIONS = [
    ExceptionRow("topic-access", "broker/service/access.cc", "it is the one place"),
    ExceptionRow("topic-access", "broker/service/read_partition.cc", "it looks at a topic again that was found there"),
    ExceptionRow("topic-access", "broker/service/transactions/peer_service.cc", "markers also reach the trash"),
    ExceptionRow("front-finds", "broker/front/api/group/group_convert.cc", "it names the ids that Groups has returned"),
    ExceptionRow("front-finds", "broker/front/kafka/groups/administration.cc",
                 "it names the ids that Groups has returned"),
    ExceptionRow("plain-values", "broker/service/transactions/peer_calls.h", "it defines calls between brokers"),
    ExceptionRow("plain-values", "broker/queue/service/peer_calls.h", "it defines calls between brokers"),
    ExceptionRow("plain-values", "broker/service/admin/other_brokers.cc", "it calls other brokers"),
    ExceptionRow("plain-values", "broker/service/produce/leader_append.cc", "it calls other brokers"),
    ExceptionRow("plain-values", "broker/service/consume/leader_fetch.cc", "it calls other brokers"),
    ExceptionRow("plain-values", "broker/service/consume/encoded_records.cc", "it copies each record only once"),
    ExceptionRow("plain-values", "broker/service/transactions/transact.cc", "its answer is stored as a message"),
    ExceptionRow("class-fields", "broker/node/node.h", "it only owns a broker's parts, and ties them together"),
    ExceptionRow("class-fields", "metadata/service/service_core.h", "it is older than the rule"),
    ExceptionRow("class-fields", "raft/driver/raft_node_impl.h", "it is older than the rule"),
    ExceptionRow("no-clock", "base/clock.cc", "it is the clock that everything else uses"),
    ExceptionRow("no-std-mutex", "base/mutex.h", "it is the mutex that everything else uses"),
    ExceptionRow("no-std-thread", "base/http/curl_client.cc", "its thread waits in libcurl"),
    ExceptionRow("no-std-thread", "base/io_thread_pool.cc", "its threads run the jobs that may block"),
    ExceptionRow("no-std-thread", "base/net/resolver.cc", "its threads wait for name servers"),
    ExceptionRow("no-std-thread", "base/task_loop.cc", "its thread is the executor"),
    ExceptionRow("no-std-thread", "base/task_loop.h", "its thread is the executor"),
    ExceptionRow("no-std-thread", "broker/runtime/grpc_pollers.cc", "its threads poll the completion queue"),
    ExceptionRow("no-std-thread", "tests/base/executor_contract_test.cc", "it posts from several threads at once"),
    ExceptionRow("no-std-thread", "tests/broker/front/grpc/rpc_stream_test.cc", "gRPC's blocking client needs threads"),
    ExceptionRow("no-std-thread", "tests/broker/front/grpc/rpc_test.cc", "gRPC's blocking client needs threads"),
    ExceptionRow("no-clock", "tests/bench/compaction_bench.cc", "it reads processor time, which no Clock tells"),
    ExceptionRow("no-clock", "tests/bench/storage_bench.cc", "it reads processor time, which no Clock tells"),
    ExceptionRow("no-sleep", "tests/cluster/failing_sync.cc", "it is a disk that takes its time"),
    ExceptionRow("no-sleep", "tests/cluster/stuck_io.cc", "it is a disk that hangs, and a slow network"),
]

# Its proto files are copies, because npm packs only what is in the folder.
NODE_PACKAGE = "client/node/"

# The Python files that ruff and mypy leave out (tools.py).
OLD_PYTHON = "tests/tidy/old_python.txt"

# They hold data.
SKIPPED_FOLDERS = {"corpus", "golden"}
CXX = {".cc", ".h"}
SCRIPTS = {".py", ".sh", ".cmake"}
TEXT = CXX | SCRIPTS | {".proto", ".md", ".txt", ".toml", ".yaml", ".yml", ".json"}

LITERALS_AND_COMMENTS = re.compile(
    r'//[^\n]*|/\*.*?\*/|R"([^()\\\s]{0,16})\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'", re.DOTALL)
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]+(["<])([^">\n]+)[">]', re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Finding:
    path: str
    line: int
    rule: str
    message: str

    def __str__(self):
        return f"{self.path}:{self.line}: {self.rule}: {self.message}"


def code_only(text):
    """The text with comments and literals blanked; line numbers stay."""
    return LITERALS_AND_COMMENTS.sub(lambda match: " " + "\n" * match.group().count("\n"), text)


def line_of(text, position):
    return text.count("\n", 0, position) + 1


def owner(path, folders):
    """The longest of `folders` that holds `path`; "" if none does."""
    best = ""
    for folder in folders:
        if (path == folder or path.startswith(folder + "/")) and len(folder) > len(best):
            best = folder
    return best


def folder_of(path):
    """The row of ARROWS that holds a file; "" if none does."""
    if path.endswith(".pb.h"):
        return "proto"
    return owner(path, ARROWS)


def check_includes(root, path, text):
    own = folder_of(path)
    for match in INCLUDE.finditer(text):
        quote, name = match.groups()
        line = line_of(text, match.start())
        if quote == "<":
            for rule, pattern, advice in BANNED_INCLUDES:
                if re.fullmatch(pattern, name):
                    yield Finding(path, line, rule, f"<{name}>: {advice}")
        for pattern, folders in LIBRARIES:
            if re.match(pattern, name) and own not in [*folders, "tests"]:
                yield Finding(path, line, "library-arrow",
                              f"only {', '.join(folders)} and tests may include {name}")
        if quote == "<":
            continue
        target = folder_of(name)
        if re.match(QUOTED_LIBRARIES, name):
            continue
        schema = root / target / "schemas" / (pathlib.Path(name).stem + ".schema")
        if target == "proto" or schema.is_file():  # generated
            pass
        elif "/" not in name or not (root / name).is_file():
            if not any(re.match(pattern, name) for pattern, _ in LIBRARIES):
                yield Finding(path, line, "include-path", f'"{name}" is no file relative to the root')
            continue
        elif not target:
            yield Finding(path, line, "include-arrow", f'"{name}" lies in a folder without a row in ARROWS')
            continue
        allowed = ARROWS.get(own, [])
        if target != own and target not in allowed and "*" not in allowed:
            yield Finding(path, line, "include-arrow", f"{own or 'the root'} may not include {target} ({name})")


def check_fields(path: str, code: str) -> Iterator[Finding]:
    """A field is a name that ends with an underscore, at the end of a declaration in the class's own braces."""
    for match in re.finditer(r"^( *)class ([\w:]+)[^;{]*\{\n(.*?)^\1\};", code, re.MULTILINE | re.DOTALL):
        indent, name, body = match.groups()
        field = rf"^{indent}  \w[^;={{\n]*[ *&]\w+_(?: [A-Z_]+\(.*\))?(?:;| =|\{{)"
        fields = len(re.findall(field, body, re.MULTILINE))
        if fields > CLASS_FIELDS_MAX:
            yield Finding(path, line_of(code, match.start()), "class-fields",
                          f"{name} has {fields} fields, at most {CLASS_FIELDS_MAX}: split it by its jobs")


def check_cxx(root, path, text):
    yield from check_includes(root, path, text)
    code = code_only(text)
    yield from check_fields(path, code)
    for rule, pattern, advice in BANNED:
        for match in re.finditer(pattern, code):
            yield Finding(path, line_of(code, match.start()), rule, f"{match.group().strip()}: {advice}")
    if owner(path, TOPIC_FINDERS_BANNED):
        for match in re.finditer(TOPIC_FINDERS, code):
            yield Finding(path, line_of(code, match.start()), "topic-access", "use FindTopic (broker/service/access.h)")
    if not owner(path, ["base/versions"]):
        for match in re.finditer(LIBRARY_VERSIONS, code):
            yield Finding(path, line_of(code, match.start()), "library-version", "move the difference to base/versions")
    if owner(path, PLAIN_VALUES):
        for match in re.finditer(r'\.pb\.h"', text):
            yield Finding(path, line_of(text, match.start()), "plain-values", "translate the message in a front")
    if not owner(path, REMOTE_CALLERS):
        for match in re.finditer(r"\bRemoteCalls\b", code):
            yield Finding(path, line_of(code, match.start()), "one-router", "use the Router (broker/routing)")
    if owner(path, ["broker/front"]):
        for rule, pattern, advice in PAST_THE_SERVICES:
            for match in re.finditer(pattern, code):
                yield Finding(path, line_of(code, match.start()), rule, advice)
    if owner(path, DETERMINISTIC):
        for match in re.finditer(r"\bstd::unordered_\w+", code):
            yield Finding(path, line_of(code, match.start()), "no-unordered",
                          f"{match.group()}: use a sorted container or absl's, never iterating the latter")
    lines = text.count("\n")
    if path.endswith(".h"):
        if "#pragma once" not in code:
            yield Finding(path, 1, "pragma-once", "the header has no #pragma once")
        if lines > HEADER_LINES_MAX:
            yield Finding(path, lines, "header-length", f"{lines} lines, at most {HEADER_LINES_MAX}: split it")
    elif lines > SOURCE_LINES_HARD_MAX:
        yield Finding(path, lines, "source-length-hard",
                      f"{lines} lines, at most {SOURCE_LINES_HARD_MAX} even with an exception: split it")
    elif lines > SOURCE_LINES_MAX:
        yield Finding(path, lines, "source-length", f"{lines} lines, at most {SOURCE_LINES_MAX}: split it")


def check_text(path, text):
    suffix = pathlib.PurePosixPath(path).suffix
    columns_max = {**dict.fromkeys(CXX | {".proto"}, LINE_COLUMNS_MAX),
                   **dict.fromkeys(SCRIPTS, SCRIPT_COLUMNS_MAX)}.get(suffix)
    for number, line in enumerate(text.split("\n"), 1):
        if columns_max and len(line) > columns_max and "://" not in line and "#include" not in line:
            yield Finding(path, number, "line-length", f"{len(line)} columns, at most {columns_max}")
        if line.endswith((" ", "\t", "\r")):
            yield Finding(path, number, "trailing-space", "the line ends with white space")
        for word in UNFINISHED_WORDS:
            if re.search(rf"\b{word}\b", line):
                yield Finding(path, number, "unfinished", f"{word}: finish it or open an issue")
        if re.search(MACHINE_PATHS, line):
            yield Finding(path, number, "machine-path", "a path of somebody's machine")
    if text and not text.endswith("\n"):
        yield Finding(path, text.count("\n") + 1, "final-newline", "the file doesn't end with a newline")


def check_proto(root, path, text):
    if path.startswith(NODE_PACKAGE + "proto/"):
        original = root / path.removeprefix(NODE_PACKAGE)
        if not original.is_file() or original.read_text(encoding="utf-8") != text:
            yield Finding(path, 1, "proto-copy", "differs from the file in proto/: copy that file here")
    if path.startswith("proto/catamaran/internal/"):
        code = code_only(text)
        for match in re.finditer(r"\bmap\s*<", code):
            yield Finding(path, line_of(code, match.start()), "no-record-map",
                          "a map's bytes have no fixed order, and records must replay to equal bytes")


def listed_paths(text: str) -> list[str]:
    return [line for line in text.splitlines() if line and not line.startswith("#")]


def check_old_python(root, text):
    for path in listed_paths(text):
        if not (root / path).is_file():
            yield Finding(OLD_PYTHON, text.splitlines().index(path) + 1, "old-python",
                          f"{path} doesn't exist: drop this line, or write the file's new path")


def files_of(root: pathlib.Path, suffixes: set[str] | None = TEXT) -> list[pathlib.Path]:
    """The files that git has or would add, in order: those with one of the suffixes, or all if None."""
    with tempfile.TemporaryDirectory() as empty:
        repository = root / ".git"
        if not repository.exists():  # git reads .gitignore only for a repository
            repository = pathlib.Path(empty)
            subprocess.run(["git", "init", "--quiet", "--bare", repository], check=True)
        names = subprocess.check_output(
            ["git", f"--git-dir={repository}", "--work-tree=.", "ls-files", "-z", "--cached", "--others",
             "--exclude-standard"], cwd=root, text=True).split("\0")
    paths = sorted(pathlib.Path(name) for name in set(names))
    return [root / path for path in paths
            if (suffixes is None or path.suffix in suffixes) and SKIPPED_FOLDERS.isdisjoint(path.parts)
            and (root / path).is_file()]


def check_tree(root, exceptions):
    """All findings of the tree under `root`, and warnings. Exceptions that excuse nothing are findings."""
    findings, warnings = [], []
    for file in files_of(root):
        path = file.relative_to(root).as_posix()
        try:
            text = file.read_text(encoding="utf-8")
        except UnicodeDecodeError:
            findings.append(Finding(path, 1, "encoding", "the file isn't UTF-8"))
            continue
        findings += check_text(path, text)
        if file.suffix in CXX:
            findings += check_cxx(root, path, text)
        if file.suffix == ".proto":
            findings += check_proto(root, path, text)
        if path == OLD_PYTHON:
            findings += check_old_python(root, text)
        if file.suffix == ".h" and HEADER_LINES_WARN < text.count("\n") <= HEADER_LINES_MAX:
            warnings.append(f"{path}: warning: {text.count(chr(10))} lines; headers stay near 250")
    rows = {(row.rule, row.path): row for row in exceptions}
    used = {(finding.rule, finding.path) for finding in findings} & rows.keys()
    remaining = [finding for finding in findings if (finding.rule, finding.path) not in used]
    for key in sorted(rows.keys() - used):
        remaining.append(Finding(key[1], 1, "unused-exception", f"nothing breaks {key[0]}: drop its row"))
    return remaining, warnings


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parents[2])
    options = parser.parse_args()
    findings, warnings = check_tree(options.root.resolve(), EXCEPTIONS)
    for line in [*warnings, *findings]:
        print(line)
    print(f"tidy: {len(findings)} findings, {len(warnings)} warnings, {len(EXCEPTIONS)} exceptions")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
