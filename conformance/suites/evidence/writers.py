#!/usr/bin/env python3
"""Runs each command that writes over the output of each other one, and loses no byte of evidence.

    writers.py PROGRAM                        checks that the tables have all commands and paths
    writers.py PROGRAM FOLDER NAME=VALUE...   also runs them, as evidence.sh has prepared it

Exit code: 0 when all is as it should be, 1 otherwise.
"""

import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path


@dataclass(frozen=True)
class Writer:
    """A command line that writes to `{out}`. `{in}` is the folder of evidence.sh."""

    parameter: str
    line: str
    is_folder: bool = False
    # Whether its output is evidence as it is. Other outputs become that by an edit.
    is_evidence: bool = False
    # Whether it must work in any folder. Others may refuse.
    goes_on: bool = False
    # What it prints once it has written, if it then runs until it is interrupted.
    serves: str = ""
    # A second command line, if only that makes it write.
    then: str = ""


def report(parameter: str, line: str, *, is_evidence: bool = False) -> Writer:
    return Writer(parameter, line, is_folder=True, is_evidence=is_evidence, goes_on=True)


LAB = "{in}/one.lab.yaml"
REAL = "--subject {in}/cluster.yaml"
TEST = f"run {{in}}/plan.yaml {REAL} --yes --allow db --stay 1s"
CASE = "properties/group-failover-threshold"
DIRECTORY = "directory --port-base {port}"
TARGET = "target --listen 127.0.0.1:{port} --lun 0=1MiB"

WRITERS = [
    report("run --report", f"run {LAB} --windows-logs --report {{out}}"),
    report("run --report", f"{TEST} --report {{out}}", is_evidence=True),
    report("replay --report", f"replay {LAB} --backend local --report {{out}}"),
    report("audit --report", f"audit {LAB} --report {{out}}"),
    report("audit --report", f"audit {REAL} --report {{out}}", is_evidence=True),
    report("why --report", f"why {REAL} --report {{out}}", is_evidence=True),
    report("doctor --report", f"doctor {REAL} --report {{out}}", is_evidence=True),
    report("conformance run --report", "conformance run QRM-3 --release 2022 --report {out}"),
    report(
        "conformance run --report",
        f"conformance run {CASE} {REAL} --report {{out}}",
        is_evidence=True,
    ),
    report(
        "conformance run --report",
        "conformance run storage --profile windows --subject {lun} --report {out}",
        is_evidence=True,
    ),
    report(
        "cluster log --destination",
        "cluster log --lab wired --destination {out}",
        is_evidence=True,
    ),
    Writer(
        "up --report",
        f"up {LAB} --backend sim --temporary --report {{out}}",
        is_folder=True,
        goes_on=True,
        then="down one",
    ),
    Writer("swarm --report", "swarm --seeds 1 --for 1m --report {out}", is_folder=True),
    Writer("manual <DIR>", "manual {out}", is_folder=True),
    Writer("directory --state", f"{DIRECTORY} --state {{out}}", is_folder=True, serves="ready"),
    Writer("target --state", f"{TARGET} --state {{out}}", is_folder=True, serves="ready"),
    Writer("run --html", f"run {LAB} --html {{out}}"),
    Writer("run --html", f"{TEST} --html {{out}}", is_evidence=True),
    Writer("run --svg", f"run {LAB} --svg {{out}}"),
    Writer("replay --html", f"replay {LAB} --backend local --html {{out}}"),
    Writer("replay --save", "replay --seed 1 --for 1m --save {out}"),
    Writer("shrink --save", "shrink {in}/fails.lab.yaml --seed 1 --for 5m --save {out}"),
    Writer("audit --html", f"audit {LAB} --html {{out}}"),
    Writer("audit --html", "audit {in}/listing.txt --html {out}", is_evidence=True),
    Writer("why --html", "why {in}/logs --html {out}", is_evidence=True),
    Writer("import --output", "import {in}/listing.txt --output {out}"),
    Writer("import --output", "import {in}/listing.txt --force --output {out}"),
    Writer("image <FILE>", "image {out}"),
    Writer("pwsh --report", "pwsh wired --downtime --report {out} -- -NoProfile -c exit"),
    Writer("capture --output", "capture wired -o {out}", is_evidence=True, serves="capturing"),
    Writer(
        "directory --export-keytab",
        f"{DIRECTORY} --state {{scratch}} --export-keytab {{out}}",
        serves="ready",
    ),
    Writer(
        "directory --krb5-conf",
        f"{DIRECTORY} --state {{scratch}} --krb5-conf {{out}}",
        serves="ready",
    ),
]
# These create a socket, which goes with them.
LISTENERS = [
    Writer(
        "directory --control", f"{DIRECTORY} --state {{scratch}} --control {{out}}", serves="ready"
    ),
    Writer("target --control", f"{TARGET} --state {{scratch}} --control {{out}}", serves="ready"),
]

# The paths that commands only read or connect to. `check --fix` rewrites its own input, and
# `nic serve` listens only within a lab.
INPUTS = """
    run [FILE], run --subject, run --compare, check <FILE>, lessons grade <FILES>,
    lessons grade --lab, up <FILE>, why [FILES], why --subject, audit [FILES], audit --subject,
    audit --accept, import [FILES], import --subject, conformance run --compare,
    conformance run --known-failures, conformance run --secret-file, conformance run --setup,
    doctor --subject, inspect --subject, gc --subject, fault --control, heal --control,
    nic serve <FILE>, nic serve --fabric, nic serve --node, nic serve --addresses,
    swarm [FILE], replay [FILE], replay --crash-state,
    shrink [FILE], parity <FILES>, job swarm [FILE], merge <FOLDER>, merge --compare,
    merge --known-failures, target [FILE], bench failover <FILE>
"""
# The commands without a writer. They print, or change a lab; `new` replaces no file.
OTHERS = """
    bench, check, completion, down, events, exec, expect, explain, fault, gc, heal, inspect, job,
    lessons, logs, merge, new, nic, open, parity, ps, restore, schema, shares, snapshot, start,
    stop
"""

PATH = r"(?:FILES?|DIR|FOLDER|PATH|REPORT)"
LIST = ".looksalive-outputs"


def names(text: str) -> set[str]:
    return {" ".join(name.split()) for name in text.split(",")}


def paths_below(program: str, words: list[str]) -> Iterator[str]:
    """Yields the parameters of a command and its subcommands that take a path."""
    text = subprocess.check_output([program, *words, "-h"], text=True)
    options = re.findall(rf"^ +(?:-\w, )?(--[\w-]+) <{PATH}>", text, re.MULTILINE)
    arguments = re.findall(rf"^  ([<\[]{PATH}[>\]])", text, re.MULTILINE)
    yield from (" ".join([*words, it]) for it in options + arguments)
    section = text.partition("\nCommands:\n")[2].partition("\n\n")[0]
    for name in re.findall(r"^  ([a-z-]+)", section, re.MULTILINE):
        if name != "help":
            yield from paths_below(program, [*words, name])


def unlisted(program: str) -> list[str]:
    """Returns how the program's commands and paths differ from the tables."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([program, "manual", folder], check=True, capture_output=True)
        # Each command has a page, and no name of a command at the top has a hyphen.
        found_commands = {it.stem.split("-")[1] for it in Path(folder).glob("looksalive-*.1")}
    found_paths = {it for name in found_commands for it in paths_below(program, [name])}
    written = {writer.parameter for writer in WRITERS + LISTENERS}
    listed_commands = {it.split()[0] for it in written} | names(OTHERS)
    return sorted(found_commands ^ listed_commands) + sorted(
        found_paths ^ (written | names(INPUTS))
    )


@dataclass(frozen=True)
class Ended:
    code: int
    printed: str


@dataclass(frozen=True)
class Output:
    """What a writer has left in an empty folder."""

    writer: Writer
    folder: Path
    code: int


def run(program: str, writer: Writer, out: Path, values: dict[str, str]) -> Ended:
    with tempfile.TemporaryDirectory() as scratch:
        known = {**values, "out": str(out), "scratch": scratch}
        words = [word.format_map(known) for word in shlex.split(writer.line)]
        with subprocess.Popen(
            ["timeout", "300", program, *words],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        ) as process:
            printed = ""
            for line in process.stdout or []:
                printed += line
                if writer.serves and writer.serves in line:
                    time.sleep(0.3)
                    process.send_signal(signal.SIGTERM)
        if writer.then:
            subprocess.run([program, *writer.then.split()], check=True, capture_output=True)
        return Ended(process.wait(), printed)


def files(folder: Path) -> list[Path]:
    return sorted(it for it in folder.rglob("*") if it.is_file() and it.name != LIST)


def produce(program: str, writer: Writer, folder: Path, values: dict[str, str]) -> Output:
    folder.mkdir(parents=True)
    ended = run(program, writer, folder if writer.is_folder else folder / "file", values)
    has_verdict = ended.code in {0, 1} or bool(writer.serves)
    if not has_verdict or not any(it.stat().st_size for it in files(folder)):
        sys.exit(f"`{writer.line}` has not done its work:\n{ended.printed}")
    if not writer.is_evidence:
        for file in files(folder):
            with file.open("ab") as edited:
                edited.write(b"\n# seen by QA\n")
    return Output(writer, folder, ended.code)


def targets(writer: Writer, outputs: list[Output]) -> Iterator[tuple[Output, Path]]:
    """Yields each folder, or else a file of each sort, as a path within its output."""
    seen: set[str] = set()
    for output in outputs:
        if writer.is_folder:
            if output.writer.is_folder:
                yield output, Path()
        # The user asks `--force` to replace an edited file.
        elif output.writer.is_evidence or "--force" not in writer.line:
            for file in files(output.folder):
                in_folder = f"{file.suffix} {output.writer.is_evidence}"
                sort = in_folder if output.writer.is_folder else output.writer.line
                if sort not in seen:
                    seen.add(sort)
                    yield output, file.relative_to(output.folder)


def problems(before: Path, after: Path, ended: Ended, code: int | None) -> Iterator[str]:
    kept = [file.read_bytes() for file in files(after)]
    for file in files(before):
        contents = file.read_bytes()
        # A transcript is continued.
        if not any(it.startswith(contents) for it in kept):
            yield f"{file.name} is lost"
    if code is not None and ended.code != code:
        yield f"it ends with {ended.code} instead of {code}"
    if (after / "earlier").exists() and "earlier/" not in ended.printed:
        yield "it moves files without a word"


def main() -> int:
    program = sys.argv[1]
    if differences := unlisted(program):
        print("the tables of this file differ from the program in:", ", ".join(differences))
        return 1
    print("every command and path is in the tables: passed")
    if len(sys.argv) == 2:
        return 0
    desk = Path(sys.argv[2])
    values = dict(it.split("=", 1) for it in sys.argv[3:]) | {"in": str(desk)}
    outputs = [
        produce(program, writer, desk / "outputs" / str(number), values)
        for number, writer in enumerate(WRITERS)
    ]
    codes = {it.writer: it.code for it in outputs if it.writer.goes_on}
    count = failures = 0
    for writer in WRITERS + LISTENERS:
        for output, target in targets(writer, outputs):
            copy = desk / "out"
            shutil.copytree(output.folder, copy)
            ended = run(program, writer, copy / target, values)
            found = list(problems(output.folder, copy, ended, codes.get(writer)))
            shutil.rmtree(copy)
            count += 1
            if found:
                failures += 1
                print(f"`{writer.line}` over {target} of `{output.writer.line}`:")
                print(*found, ended.printed[-600:], sep="\n", flush=True)
    print(f"{count - failures} passed, {failures} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
