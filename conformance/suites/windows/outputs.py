"""The program for Windows prints what the one for Linux does, and behaves as a Windows program.

    outputs.py record FILE PROGRAM     keeps the output of the program for Linux
    outputs.py compare FILE PROGRAM    on Windows, or with a PROGRAM that starts Wine
"""

import difflib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

MODE, RECORD, PROGRAM = sys.argv[1], Path(sys.argv[2]).resolve(), Path(sys.argv[3]).resolve()
ROOT = Path(__file__).resolve().parents[3]
# GitHub Actions would switch the format.
ENVIRONMENT = {name: it for name, it in os.environ.items() if not name.startswith("GITHUB_")}


def run(*words, folder=ROOT):
    """Returns the exit code, the output and the errors."""
    done = subprocess.run(
        [PROGRAM, *words], cwd=folder, env=ENVIRONMENT, stdin=subprocess.DEVNULL,
        capture_output=True, timeout=600, check=False,
    )
    return done.returncode, done.stdout.decode(), done.stderr.decode()


def files(*patterns):
    found = [path for pattern in patterns for path in ROOT.glob(pattern)]
    return sorted(path.relative_to(ROOT).as_posix() for path in found)


def commands():
    labs = files("topologies/*.lab.yaml", "topologies/lessons/*.lab.yaml")
    listings = files("fixtures/audit/*.txt", "fixtures/audit/*.json", "fixtures/listings/*.txt")
    return [
        *(f"run {lab} --backend sim" for lab in labs),
        *(f"audit {it}" for it in listings + files("fixtures/audit/*.lab.yaml")),
        "run", "run two-node-disk-witness", "run two-site-stretch --format json", "lessons",
        "import fixtures/listings/japanese.txt", "import --commands", "explain 1135", "schema",
        "why fixtures/logs/silent-node.txt",
        "swarm --seeds 4 --for 5m --format json", "replay --seed 3 --for 5m",
        "shrink --seed 3 --for 5m", "conformance run quorum/ --release 2022 --format json",
    ]


def output(command):
    """Runs a lab in its folder, so that no path with the system's separator is printed."""
    words = command.split()
    folder = ROOT / next((it for it in words if it.startswith("topologies/")), "file")
    words = [folder.name if it.startswith("topologies/") else it for it in words]
    code, text, _ = run(*words, folder=folder.parent)
    return [code, text.split("\n")]


def written(folder):
    """Returns the outputs that are files, or come from files."""
    run("run", "two-node-disk-witness", "--svg", "a b.svg", folder=folder)
    for shard in ["1/2", "2/2"]:
        run("conformance", "run", "heartbeat/", "--shard", shard, "--report", "r", folder=folder)
    merged = run("merge", "r", folder=folder)
    svg = (folder / "a b.svg").read_text(encoding="utf-8")
    # The two programs write their shards at different times.
    table = re.sub(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC", "TIME", merged[1])
    return {"--svg": [0, svg.split("\n")], "merge": [merged[0], table.split("\n")]}


def as_windows_path(path):
    return str(path) if os.name == "nt" else "Z:" + str(path).replace("/", "\\")


def as_unc_path(path):
    """Both Windows and the prefix of windows.sh share each drive under its letter."""
    drive, rest = as_windows_path(path).split(":")
    return f"\\\\localhost\\{drive.lower()}${rest}"


def habits(folder):
    """Yields the name of each thing that people do on Windows, and whether it works."""
    labs = folder / "Übung 1"
    labs.mkdir()
    yield "new", run("new", "mine", folder=labs)[0] == 0
    trace = run("run", "mine", folder=labs)[1].split("trace")[-1]
    text = (labs / "mine.lab.yaml").read_text(encoding="utf-8")
    (labs / "saved.lab.yaml").write_text(text, encoding="utf-16", newline="\r\n")
    for name, path in [
        ("a drive and spaces", as_windows_path(labs / "mine.lab.yaml")),
        ("UNC", as_unc_path(labs / "mine.lab.yaml")),
        ("UTF-16", as_windows_path(labs / "saved.lab.yaml")),
    ]:
        code, printed, _ = run("run", path)
        yield name, code == 0 and printed.endswith(trace)
    shutil.copytree(ROOT / "topologies", folder / "all")
    code, printed, _ = run("check", r"all\two-*.lab.yaml", "--format", "json", folder=folder)
    wanted = [it.name for it in (folder / "all").glob("two-*.lab.yaml")]
    yield "wildcards and includes", code == 0 and all(it in printed for it in wanted)
    for command in ["up real-time --backend local", "run real-time --backend local",
                    "exec n1 true",
                    "conformance run --subject docker", "conformance run --subject /dev/sdx"]:
        code, _, errors = run(*command.split())
        yield command, code in (3, 64) and "needs Linux or WSL" in errors.splitlines()[-1]


def main(folder):
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        found = dict(zip(commands(), pool.map(output, commands()), strict=True))
    found |= written(folder)
    if MODE == "record":
        RECORD.write_text(json.dumps(found), encoding="utf-8")
        return 0
    wanted = json.loads(RECORD.read_text(encoding="utf-8"))
    wrong = [it for it in wanted | found if wanted.get(it) != found.get(it)]
    for it in wrong:
        (code, lines), (other_code, other) = (one.get(it, [None, []]) for one in (wanted, found))
        print(f"{it}: exit code {code} on Linux, {other_code} here")
        print(ascii(list(difflib.unified_diff(lines, other, n=0))[:12]))
    print(f"{len(found) - len(wrong)} of {len(found)} outputs are those of Linux")
    for name, works in habits(folder):
        print(f"{name}: {'passed' if works else 'failed'}")
        wrong += [] if works else [name]
    return int(bool(wrong))


with tempfile.TemporaryDirectory() as scratch:
    sys.exit(main(Path(scratch).resolve()))
