"""A planted bug: reads its patch file, applies it to texts, and runs the commands that must find it."""

import dataclasses
import pathlib
import re
import shlex
import subprocess
import time


class Failure(Exception):
    """The reason why a bug doesn't count as found."""


@dataclasses.dataclass(frozen=True)
class Trial:
    target: str
    arguments: list[str]
    violation: re.Pattern[str]


@dataclasses.dataclass(frozen=True)
class Hunk:
    path: str
    before: str
    after: str


@dataclasses.dataclass(frozen=True)
class Mutation:
    trials: list[Trial]
    hunks: list[Hunk]


def parse_trial(command: str, violation: str) -> Trial:
    try:
        pattern = re.compile(violation)
        target, *arguments = shlex.split(command)
    except (re.error, ValueError) as error:
        raise Failure(f"a Run or Finds line isn't valid: {error}") from error
    if pattern.search("\n"):
        raise Failure(f"'Finds: {violation}' matches any output")
    return Trial(target, arguments, pattern)


def parse_hunks(diff: str) -> list[Hunk]:
    hunks = []
    for file in re.split(r"^--- a/", diff, flags=re.MULTILINE)[1:]:
        path = file.partition("\n")[0]
        bodies = re.split(r"^@@.*\n", file, flags=re.MULTILINE)[1:]
        if not bodies:
            raise Failure(f"the diff of {path} has no hunk")
        for body in bodies:
            # An editor can remove the space of an empty line of context.
            lines = [line or " " for line in body.splitlines()]
            before, after = ("".join(line[1:] + "\n" for line in lines if line[0] in marks) for marks in (" -", " +"))
            hunks.append(Hunk(path, before, after))
    return hunks


def parse(text: str) -> Mutation:
    match = re.fullmatch(r"(?:.+\n)+\n((?:Run: .+\nFinds: .+\n)+)(?:\n((?:diff |--- a/)(?s:.+)))?", text)
    if match is None:
        raise Failure("the header needs a description, an empty line, and pairs of the lines 'Run: ' and 'Finds: '")
    trials = [parse_trial(*pair) for pair in re.findall(r"Run: (.+)\nFinds: (.+)\n", match[1])]
    hunks = parse_hunks(match[2] or "")
    if not hunks and not all(any(word.startswith("--sabotage=") for word in trial.arguments) for trial in trials):
        raise Failure("it plants no bug: it needs a diff or --sabotage")
    return Mutation(trials, hunks)


def patched(mutation: Mutation, root: pathlib.Path) -> dict[str, str]:
    """The new texts of the files. Line numbers don't count, so each hunk must fit in exactly one place."""
    texts: dict[str, str] = {}
    for hunk in mutation.hunks:
        if not (root / hunk.path).is_file():
            raise Failure(f"{hunk.path} doesn't exist")
        text = "\n" + (texts.get(hunk.path) or (root / hunk.path).read_text(encoding="utf-8"))
        places = text.count("\n" + hunk.before)
        if places != 1:
            raise Failure(f"these lines occur {places} times in {hunk.path}, and must occur once:\n{hunk.before}")
        texts[hunk.path] = text.replace("\n" + hunk.before, "\n" + hunk.after)[1:]
    return texts


def after_failed_seed(arguments: list[str], output: str) -> list[str] | None:
    """The arguments for the rest of a campaign that ended at a seed. None if nothing is left."""
    replay = re.search(r"^replay: \S+ --seed=(\d+)", output, re.MULTILINE)
    numbers = {word.partition("=")[0]: word for word in arguments}
    if replay is None or not {"--start", "--seeds"} <= numbers.keys():
        return None
    start, seeds = (int(numbers[name].partition("=")[2]) for name in ("--start", "--seeds"))
    following = int(replay[1]) + 1
    if not start < following < start + seeds:
        return None
    changed = {numbers["--start"]: f"--start={following}", numbers["--seeds"]: f"--seeds={start + seeds - following}"}
    return [changed.get(word, word) for word in arguments]


def find(trial: Trial, program: pathlib.Path, root: pathlib.Path, log: pathlib.Path, seconds: float) -> str:
    """Returns the violation. A campaign continues after a seed that fails in another way. Appends to `log`."""
    deadline = time.monotonic() + seconds
    arguments: list[str] | None = trial.arguments
    while arguments is not None:
        with log.open("a+", encoding="utf-8", errors="replace") as file:
            print("$", trial.target, *arguments, file=file, flush=True)
            begin = file.tell()
            try:
                code = subprocess.run([program, *arguments], cwd=root, stdin=subprocess.DEVNULL, stdout=file,
                                      stderr=file, timeout=deadline - time.monotonic(), check=False).returncode
            except subprocess.TimeoutExpired as error:
                raise Failure(f"{trial.target} didn't end within {seconds} s") from error
            file.seek(begin)
            output = file.read()
        if code != 0 and (violation := trial.violation.search(output)):
            seed = re.search(r"^seed \d+: ", output, re.MULTILINE)
            return (seed[0] if seed else "") + " ".join(violation[0].split())
        arguments = after_failed_seed(arguments, output)
    raise Failure(f"{trial.target} didn't fail with /{trial.violation.pattern}/")
