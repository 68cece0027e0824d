#!/usr/bin/env python3
"""Runs a formatter, linter or type checker over all files of the tree that it is for.

  tools.py format [--fix]   clang-format-14 over C++ and proto files
  tools.py shell            shellcheck and bash -n over shell scripts
  tools.py ruff [--fix]     ruff over Python files that old_python.txt doesn't list
  tools.py mypy             mypy --strict over the same files, without test cases
  tools.py go [--fix]       gofmt over Go files, and go vet over client/go
  tools.py typescript       tsc --strict over client/node: its source, its declarations and its tests
  tools.py console [--fix]  tsc --strict, and Biome's formatter and linter, over console; the hashes of its libraries

tests/tools/fetch.sh installs the tools that Debian doesn't have. Without clang-format-14, which Debian 13 lacks,
`format` exits with 77, which ctest shows as skipped.
"""

import argparse
import os
import pathlib
import shutil
import subprocess
import sys

import tidy

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOLS = ROOT / "build/tools"
# It has its own settings of ruff and mypy, for an older Python.
PYTHON_PACKAGE = "client/python/"
TEST_CASES = ("_test.py", "_check.py")
SKIPPED = 77


def run(*command: str | pathlib.Path, folder: str = ".") -> bool:
    return subprocess.run(command, cwd=ROOT / folder, stdin=subprocess.DEVNULL, check=False).returncode == 0


def fetch(*tools: str) -> None:
    if not run(ROOT / "tests/tools/fetch.sh", *tools):
        sys.exit(f"tests/tools/fetch.sh {' '.join(tools)} failed, so nothing was checked")


def files(*suffixes: str) -> list[str]:
    return [str(file.relative_to(ROOT)) for file in tidy.files_of(ROOT, set(suffixes) or None)]


def is_shell_script(file: str) -> bool:
    with (ROOT / file).open("rb") as stream:
        first = stream.readline(64)
    return file.endswith(".sh") or (first.startswith(b"#!") and first.rstrip().endswith((b"bash", b"/sh")))


def python_scripts() -> list[str]:
    old = tidy.listed_paths((ROOT / tidy.OLD_PYTHON).read_text())
    return [file for file in files(".py") if file not in old and not file.startswith(PYTHON_PACKAGE)]


def check_format(fix: bool) -> bool:
    if shutil.which("clang-format-14") is None:
        print("format: SKIPPED: clang-format-14 is missing, and other versions format differently. "
              "deploy/install-deps.sh test installs it if the distribution offers it, as Debian 12 does.")
        sys.exit(SKIPPED)
    return run("clang-format-14", *(["-i"] if fix else ["--dry-run", "-Werror"]), *files(".cc", ".h", ".proto"))


def check_shell(fix: bool) -> bool:
    scripts = list(filter(is_shell_script, files()))
    results = [run("bash", "-n", script) for script in scripts]
    return run("shellcheck", "--external-sources", *scripts) and all(results)


def check_ruff(fix: bool) -> bool:
    fetch("python")
    ruff = TOOLS / "venv/bin/ruff"
    options = ["--quiet", "--no-cache", "--fix" if fix else "--no-fix"]
    return all([
        run(ruff, "check", *options, "--config", "tests/tidy/ruff.toml", *python_scripts()),
        run(ruff, "check", *options, folder=PYTHON_PACKAGE),
        run(ruff, "format", "--quiet", "--no-cache", *([] if fix else ["--diff"]), folder=PYTHON_PACKAGE),
    ])


def check_mypy(fix: bool) -> bool:
    fetch("python")
    mypy = [str(TOOLS / "venv/bin/mypy"), f"--cache-dir={TOOLS}/mypy-cache", "--no-error-summary"]
    # Scripts import their neighbors by name, and names repeat across folders. So each folder has its own run.
    folders: dict[str, list[str]] = {}
    for file in python_scripts():
        if not file.endswith(TEST_CASES):
            folders.setdefault(os.path.dirname(file), []).append(file)
    results = [run(*mypy, "--config-file=tests/tidy/mypy.ini", *scripts) for scripts in folders.values()]
    return run(*mypy, folder=PYTHON_PACKAGE) and all(results)


def check_go(fix: bool) -> bool:
    fetch("go")
    gofmt = subprocess.run([TOOLS / "go/bin/gofmt", "-w" if fix else "-d", *files(".go")], cwd=ROOT,
                           stdout=subprocess.PIPE, text=True, check=False)
    print(gofmt.stdout, end="", flush=True)
    # With -race, the tests find the packages compiled.
    is_vetted = run(TOOLS / "go/bin/go", "vet", "-race", "./...", folder="client/go")
    return is_vetted and gofmt.returncode == 0 and not gofmt.stdout


def check_typescript(fix: bool) -> bool:
    fetch("typescript", "node")
    tsc = TOOLS / "typescript/node_modules/.bin/tsc"
    return all([run(tsc, "--project", folder) for folder in ("client/node", "client/node/test")])


def check_console(fix: bool) -> bool:
    fetch("typescript")
    programs = TOOLS / "typescript/node_modules/.bin"
    return all([
        run("sha256sum", "--check", "--quiet", "SHA256SUMS", folder="console/vendor"),
        run(programs / "biome", "check", "--error-on-warnings", *(["--write"] if fix else []), folder="console"),
        run(sys.executable, "-B", "console/scripts/generate.py", "types", TOOLS / "console/api.d.ts"),
        run(programs / "tsc", "--project", "console"),
    ])


CHECKS = {
    "format": check_format,
    "shell": check_shell,
    "ruff": check_ruff,
    "mypy": check_mypy,
    "go": check_go,
    "typescript": check_typescript,
    "console": check_console,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("tool", choices=CHECKS)
    parser.add_argument("--fix", action="store_true", help="format, ruff, go, console: rewrite the files")
    options = parser.parse_args()
    try:
        ok = CHECKS[options.tool](options.fix)
    except FileNotFoundError as error:
        sys.exit(f"{options.tool}: {error.filename} is missing. deploy/install-deps.sh test installs the tools.")
    advice = "fix what stands above" + (", or try --fix" if options.tool in ("format", "ruff", "go", "console") else "")
    print(f"{options.tool}: " + ("passed" if ok else f"FAILED: {advice}"))
    return 0 if ok else 1


if __name__ == "__main__":
    sys.exit(main())
