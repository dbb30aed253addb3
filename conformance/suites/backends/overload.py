#!/usr/bin/env python3
"""Runs sound and faulty labs on `local`, idle and overloaded, and checks who is blamed.

    overload.py PROGRAM [--runs N] [--loads LOAD,...] [--busy-loops N]

Under load no sound lab may fail, no faulty lab may pass, and a role that can never start must still
fail. A lab may also be too slow to be built (exit code 3), but each must get a verdict at least
once. Without load, sound labs must pass and faulty ones must fail. The loads are:

    idle     nothing
    stalls   all processes of a lab are stopped for seconds, at drawn moments
    starved  the labs run at nice 19, on one core that a busy loop wants too
    loops    --busy-loops plain busy loops, which overload the whole computer

Exit code: 0 when all is as it should be, 1 otherwise.
"""

import argparse
import contextlib
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

HEAD = """\
lab: 6
name: overload
networks: { lan: { subnet: 10.93.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] }, pc: { kind: client, networks: [lan] } }
cluster:
  name: CLU
  service-restart: 2s
  heartbeat: { same-subnet: { every: 200ms, missed: 5 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  roles:
    app:
      owners: { preferred: [n1] }
      resources:
        ip: { type: IP Address, address: 10.93.1.101 }
        prog:
          type: Generic Application
          command: PROGRAM
          policy: { restart: { delay: 100ms }, poll: { looks-alive: 300ms, is-alive: 1s } }
workload: [{ name: user, from: pc, kind: ping, target: app }]
scenario:
"""
POWER_OFF = "fault: { node: owner-of(app), do: power-off }"
ONLINE = "expect: { role: app, is: online, within: 4s }"
# The number of labs that run at once, and the longest time of one, in seconds.
AT_ONCE = 4
RUN_MAX = 900
NOT_BUILT = "exit code 3"


@dataclass(frozen=True)
class Lab:
    name: str
    steps: list[str]
    # Its verdict on an idle computer, and those that it may have on an overloaded one.
    idle: str
    loaded: tuple[str, ...]
    program: str = "sleep 3600"

    def text(self) -> str:
        return HEAD.replace("PROGRAM", self.program) + "".join(f"  - {it}\n" for it in self.steps)


def sound(name: str, *steps: str) -> Lab:
    return Lab(name, list(steps), "passed", ("passed", "inconclusive"))


def faulty(name: str, *steps: str) -> Lab:
    return Lab(name, list(steps), "failed", ("failed", "inconclusive"))


SOUND = [
    sound("fails-over", POWER_OFF, "expect: { role: app, is: online, node: changed, within: 5s }"),
    sound("stays", "run: 4s", "expect: { role: app, is: online, failovers: 0, for: 2s }"),
    sound("moves", "{ do: move, role: app, to: n2 }", "expect: { role: app, node: n2 }", ONLINE),
    sound(
        "short-outage", f"{{ {POWER_OFF}, expect: {{ workload: user, pause: {{ at-most: 6s }} }} }}"
    ),
    sound(
        "restarts",
        "fault: { resource: app/prog, do: fail }",
        "expect: { resource: app/prog, is: failed, once: true, within: 2s }",
        "expect: { role: app, is: online, node: unchanged, within: 3s }",
    ),
]
FAULTY = [
    faulty("too-slow", POWER_OFF, "expect: { role: app, is: online, within: 700ms }"),
    faulty("no-quorum", "fault: { node: { not: owner-of(app) }, do: power-off }", ONLINE),
    faulty("wrong-command", "expect: { exec: 'false', node: pc, within: 2s }"),
    faulty(
        "long-outage",
        f"{{ {POWER_OFF}, expect: {{ workload: user, pause: {{ at-most: 500ms }} }} }}",
    ),
    Lab("never-starts", [ONLINE], "failed", ("failed",), program="exit 1"),
]


@dataclass(frozen=True)
class Result:
    lab: Lab
    verdict: str
    reason: str


def descendants(root: int) -> list[int]:
    """Returns a process and all below it. A lab adopts the orphans among its processes."""
    found = [root]
    for children in Path(f"/proc/{root}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            for child in children.read_text().split():
                found += descendants(int(child))
    return found


def send(processes: list[int], number: signal.Signals) -> None:
    for process in processes:
        with contextlib.suppress(ProcessLookupError):
            os.kill(process, number)


def stall(run: subprocess.Popen[bytes], draw: random.Random) -> None:
    """Stops all processes of a run again and again, until it ends."""
    until = time.monotonic() + RUN_MAX
    while time.monotonic() < until:
        with contextlib.suppress(subprocess.TimeoutExpired):
            run.wait(draw.uniform(0.5, 5))
            return
        processes = descendants(run.pid)
        send(processes, signal.SIGSTOP)
        time.sleep(draw.uniform(0.3, 3))
        # A starved computer does not wake all processes at once either.
        draw.shuffle(processes)
        half = len(processes) // 2
        send(processes[:half], signal.SIGCONT)
        time.sleep(draw.choice([0, 0, 1.5]))
        send(processes[half:], signal.SIGCONT)


def on_one_core() -> list[str]:
    return ["taskset", "--cpu-list", str(max(os.sched_getaffinity(0)))]


@contextlib.contextmanager
def busy_loops(count: int, prefix: list[str]) -> Iterator[None]:
    loops = [subprocess.Popen([*prefix, "sh", "-c", "while :; do :; done"]) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def play(program: Path, lab: Lab, load: str, seed: int) -> Result:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "it.lab.yaml").write_text(lab.text())
        prefix = [*on_one_core(), "nice", "-n", "19"] if load == "starved" else []
        line = [*prefix, str(program), "run", "it", "--backend", "local", "--format", "json"]
        environment = os.environ | {"LOOKSALIVE_STATE": str(folder / "state")}
        with (folder / "out").open("w") as out, (folder / "err").open("w") as err:
            run = subprocess.Popen(line, cwd=folder, env=environment, stdout=out, stderr=err)
        try:
            if load == "stalls":
                stall(run, random.Random(seed))
            run.wait(RUN_MAX)
        finally:
            run.terminate()
            run.wait()
        if run.returncode not in (0, 1, 2):
            return Result(lab, f"exit code {run.returncode}", (folder / "err").read_text())
        report = json.loads((folder / "out").read_text())
    reasons = [it.get("detail", "") for it in report["steps"] if it["verdict"] != "passed"]
    reasons += [it["what"] for it in report["violations"]] + [report.get("why", "")]
    return Result(lab, report["verdict"], "; ".join(filter(None, reasons)))


def check(program: Path, load: str, runs: int, loops: int) -> bool:
    """Runs the labs under one load, and returns whether all verdicts are allowed."""
    labs = SOUND + FAULTY
    if load != "idle":
        labs = [SOUND[it % len(SOUND)] for it in range(runs)] + FAULTY * 2
    count = {"starved": 1, "loops": loops}.get(load, 0)
    prefix = on_one_core() if load == "starved" else []
    verdicts: Counter[str] = Counter()
    is_right = True
    untested = {lab.name for lab in labs}
    with busy_loops(count, prefix), ThreadPoolExecutor(AT_ONCE) as pool:
        plays = [pool.submit(play, program, lab, load, seed) for seed, lab in enumerate(labs)]
        for result in (it.result() for it in plays):
            lab = result.lab
            allowed = (lab.idle,) if load == "idle" else (*lab.loaded, NOT_BUILT)
            is_allowed = result.verdict in allowed
            if result.verdict != NOT_BUILT:
                untested.discard(lab.name)
            is_right &= is_allowed
            verdicts[f"{'sound' if lab in SOUND else 'faulty'} {result.verdict}"] += 1
            mark = "ok   " if is_allowed else "WRONG"
            print(f"{mark} {load} {lab.name}: {result.verdict} {result.reason}", flush=True)
    print(f"{load}: " + ", ".join(f"{count} {it}" for it, count in sorted(verdicts.items())))
    for name in sorted(untested):
        print(f"WRONG {load} {name}: it was never built")
    return is_right and not untested


def main() -> int:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("--runs", type=int, default=20)
    parser.add_argument("--loads", default="idle,stalls,starved")
    parser.add_argument("--busy-loops", type=int, default=8 * len(os.sched_getaffinity(0)))
    options = parser.parse_args()
    loads = options.loads.split(",")
    if unknown := set(loads) - {"idle", "stalls", "starved", "loops"}:
        parser.error(f"there is no load {min(unknown)}")
    program = options.program.resolve()
    results = [check(program, it, options.runs, options.busy_loops) for it in loads]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
