#!/usr/bin/env python3
"""Kills test processes that own a temporary lab, and checks that the labs leave only their logs.

    temporary.py PROGRAM [--runs N] [--seed N] [--jobs N] [--backends sim,local,docker]
    temporary.py PROGRAM --start-time [--runs N]

The second form prints how long a temporary lab of three containers takes to become quorate, beside
four containers of `docker run`. That is a figure, not a verdict.

Needs root for mounts and virtual NICs, and for `docker` an engine, its client and a static busybox.
Exit code: 0 when all is as it should be, 1 otherwise, 77 when it cannot run.
"""

import argparse
import contextlib
import json
import os
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

GONE_WITHIN_S = 10
# A little more than `up --wait` takes, so that the drawn moments cover all of it.
START_S = {"sim": 0.3, "local": 3.0, "docker": 8.0}
# Marks the processes of a run, including those that the lab does not mark itself.
MARK = "TEMPORARY_RUN"

CLUSTER = """\
lab: 6
name: fixture
networks: { lan: { subnet: 10.94.1.0/24 } }
cluster:
  name: CLU1
  address: 10.94.1.100
  members: [n1, n2, n3]
"""
NODES = "nodes:\n  n[1-3]: { networks: [lan] }\n"
ROLE = """\
  roles:
    app:
      ports: ["18080:80"]
      resources:
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        server: { type: generic-application, command: sleep 600, depends: disk }
storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
"""
CLIENT = "  pc: { kind: client, networks: [lan], cmd: \"sh -c 'echo hello; exec sleep 600'\"%s }\n"
DOCKERFILE = """\
FROM scratch
LABEL temporary-run={mark}
COPY busybox /bin/sh
COPY busybox /bin/sleep
RUN sleep 2; : {mark}
"""
TEST = """\
import subprocess, sys, time
with open("status.json", "w") as status:
    subprocess.run(sys.argv[1:], stdout=status, check=True)
open("started", "w").close()
time.sleep(600)
"""


@dataclass(frozen=True)
class Draw:
    """How one test process is killed."""

    number: int
    backend: str
    signal: signal.Signals
    hits_group: bool
    # Whether the delay counts from the end of `up`, instead of the start of the test.
    awaits_up: bool
    delay_s: float
    builds_image: bool

    def __str__(self) -> str:
        target = "group" if self.hits_group else "process"
        since = "after" if self.awaits_up else "into"
        image = " with a build" if self.builds_image else ""
        return (
            f"{self.number}: {self.backend}{image}, {self.signal.name} to the {target} "
            f"{self.delay_s:.2f} s {since} up"
        )


def draw(number: int, backend: str, dice: random.Random) -> Draw:
    awaits_up = dice.random() < 0.35
    return Draw(
        number=number,
        backend=backend,
        signal=dice.choice([signal.SIGINT, signal.SIGTERM, signal.SIGKILL]),
        hits_group=dice.random() < 0.6,
        awaits_up=awaits_up,
        delay_s=dice.uniform(0, 1 if awaits_up else START_S[backend]),
        builds_image=backend == "docker" and dice.random() < 0.4,
    )


def docker(*arguments: str) -> list[str]:
    return subprocess.check_output(["docker", *arguments], text=True).splitlines()


def contents(path: Path) -> str:
    """Returns the text of a file, or nothing if it is gone, as with a process that has ended."""
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


@dataclass(frozen=True)
class Run:
    """One test process, with a state folder of its own."""

    program: str
    draw: Draw
    folder: Path

    @property
    def mark(self) -> str:
        return f"{self.folder.parent.name}-{self.folder.name}-run"

    @property
    def state(self) -> Path:
        return self.folder / "labs"

    @property
    def environment(self) -> dict[str, str]:
        return {**os.environ, "LOOKSALIVE_STATE": str(self.state), MARK: self.mark}

    def start(self) -> subprocess.Popen[bytes]:
        self.folder.mkdir()
        image = ""
        if self.draw.builds_image:
            context = self.folder / "context"
            context.mkdir()
            shutil.copy(str(shutil.which("busybox")), context)
            (context / "Dockerfile").write_text(DOCKERFILE.format(mark=self.mark))
            image = ", build: { context: context }"
        (self.folder / "fixture.lab.yaml").write_text(CLUSTER + ROLE + NODES + CLIENT % image)
        up = [self.program, "up", "fixture.lab.yaml", "--backend", self.draw.backend, "--wait"]
        up += ["--temporary", "--report", "report", "--format", "json"]
        up += [] if self.draw.backend == "sim" else ["--expose", "tun"]
        return subprocess.Popen(
            [sys.executable, "-c", TEST, *up],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            start_new_session=True,
        )

    def leftovers(self) -> list[str]:
        """Lists what exists of the lab. A network namespace needs a process or a mount."""
        left = [f"folder {it}" for it in self.state.glob("*") if it.name != "failed"]
        for process in Path("/proc").glob("[0-9]*"):
            line = contents(process / "cmdline").replace("\0", " ")
            if self.mark in contents(process / "environ") or f"{self.state}/" in line:
                left.append(f"process {process.name} {line}")
        mounts = Path("/proc/self/mounts").read_text().splitlines()
        loops = [contents(it) for it in Path("/sys/block").glob("loop*/loop/backing_file")]
        left += [f"mount {it}" for it in mounts + loops if f"{self.state}/" in it]
        if self.draw.backend == "docker":
            columns = "{{.Names}} {{.Command}} {{.Labels}}"
            listed = docker("ps", "--all", "--no-trunc", "--format", columns)
            own = [it for it in listed if self.mark in it or str(self.state) in it]
            left += [f"container {it.split()[0]}" for it in own]
        return left

    def missing_logs(self) -> list[str]:
        if not (self.folder / "started").exists():
            return []
        report = Path(json.loads((self.folder / "status.json").read_text())["report"])
        wanted = {"events.ndjson": "forms the cluster", "cluster-n1.log": "INFO"}
        if self.draw.backend != "sim":
            wanted |= {"output-n3.log": "n3", "output-pc.log": "hello", "capture.pcapng": "lan"}
        return [
            f"no `{words}` in {name}"
            for name, words in wanted.items()
            if words not in contents(report / name)
        ]

    def play(self) -> bool:
        """Starts and kills the test process; prints the outcome, and returns whether it is good."""
        test = self.start()
        started = self.folder / "started"
        while self.draw.awaits_up and not started.exists() and test.poll() is None:
            time.sleep(0.02)
        time.sleep(self.draw.delay_s)
        assert test.stderr
        if test.poll() is not None:
            problems = [f"up has failed: {test.stderr.read().decode()}"]
            took_s = 0.0
        else:
            # The test stays a zombie meanwhile, and nothing reads what the lab prints any more.
            (os.killpg if self.draw.hits_group else os.kill)(test.pid, self.draw.signal)
            test.stderr.close()
            killed = time.monotonic()
            while True:
                took_s = time.monotonic() - killed
                left = self.leftovers()
                if not left or took_s >= GONE_WITHIN_S:
                    break
                time.sleep(0.2)
            problems = left + self.missing_logs()
        outcome = "FAILED" if problems else "ok"
        state = "started" if started.exists() else "not started"
        line = f"{outcome} {self.draw}; {state}, {took_s:.1f} s"
        print("\n    ".join([line, *problems]), flush=True)
        self.clean_up(test, is_broken=bool(problems))
        return not problems

    def clean_up(self, test: subprocess.Popen[bytes], *, is_broken: bool) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(test.pid, signal.SIGKILL)
        test.wait()
        for command in [["down", "--all"], ["gc"]] if is_broken else []:
            subprocess.run([self.program, *command], env=self.environment, check=False)
        if self.draw.builds_image:
            for image in docker("images", "-q", "--filter", f"label=temporary-run={self.mark}"):
                docker("rmi", "--force", image)


def networks(backends: list[str]) -> set[str]:
    """Returns the adapters of this computer and the networks of its engine."""
    adapters = {it.name for it in Path("/sys/class/net").iterdir()}
    # These come with any build or container on the engine's default network.
    adapters = {it for it in adapters if "veth" not in it and "podman" not in it}
    return adapters | set(docker("network", "ls", "-q") if "docker" in backends else [])


def kill_tests(program: str, folder: Path, draws: list[Draw], jobs: int) -> bool:
    backends = [it.backend for it in draws]
    before = networks(backends)
    runs = [Run(program, it, folder / str(it.number)) for it in draws]
    with ThreadPoolExecutor(jobs) as pool:
        passed = sum(pool.map(Run.play, runs))
    # A daemon that was slow to start could have built its lab after it seemed gone.
    late = [it for run in runs for it in run.leftovers()]
    late += [f"network {it}" for it in networks(backends) - before]
    print("\n    ".join([f"{passed} of {len(runs)} runs left nothing but logs", *late]))
    return passed == len(runs) and not late


def time_lab(program: str, folder: Path) -> tuple[float, str]:
    """Returns the seconds until a lab is quorate, and the image of its containers."""
    environment = {**os.environ, "LOOKSALIVE_STATE": str(folder / "labs")}
    lab = folder / "fixture.lab.yaml"
    lab.write_text(CLUSTER + NODES)
    up = [program, "up", str(lab), "--temporary", "--backend", "docker", "--format", "json"]
    began = time.monotonic()
    printed = subprocess.run(up, env=environment, check=True, capture_output=True).stdout
    took_s = time.monotonic() - began
    status = json.loads(printed)
    [image] = docker("inspect", "--format", "{{.Image}}", status["nodes"][0]["container"])
    subprocess.run([program, "down"], env=environment, check=True, capture_output=True)
    return took_s, image


def time_containers(image: str) -> float:
    """Returns the seconds in which `docker run` starts four idle containers, all at once."""
    run = ["run", "--detach", "--network", "none", "--entrypoint", "/usr/bin/sleep"]
    run += [f"--volume={it}:{it}:ro" for it in ["/usr", "/lib", "/lib64"] if Path(it).exists()]
    began = time.monotonic()
    with ThreadPoolExecutor(4) as pool:
        started = list(pool.map(lambda _: docker(*run, image, "600")[0], range(4)))
    took_s = time.monotonic() - began
    docker("rm", "--force", *started)
    return took_s


def print_start_time(program: str, folder: Path, runs: int) -> None:
    # The first start may have to make the image.
    _, image = time_lab(program, folder)
    labs, containers = [], []
    for _run in range(runs):
        labs.append(time_lab(program, folder)[0])
        containers.append(time_containers(image))
    lab_s = statistics.median(labs)
    containers_s = statistics.median(containers)
    print(f"a temporary lab of three containers is quorate  {lab_s * 1000:6.0f} ms")
    print(f"docker run starts four containers               {containers_s * 1000:6.0f} ms")
    print(f"ratio of the medians of {runs} runs: {lab_s / containers_s:.2f}")


def lacks(program: str, backends: list[str]) -> str | None:
    if backends != ["sim"] and os.getuid() != 0:
        return "only root can mount disks and make virtual NICs"
    if "docker" in backends:
        doctor = [program, "doctor", "--backend", "docker"]
        if subprocess.run(doctor, capture_output=True, check=False).returncode != 0:
            return "no container engine answers"
        if not shutil.which("docker") or not shutil.which("busybox"):
            return "docker or busybox is not installed (Debian: docker.io busybox-static)"
    return None


def main() -> int:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--runs", type=int)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=3)
    parser.add_argument("--backends", default=",".join(START_S))
    parser.add_argument("--start-time", action="store_true")
    arguments = parser.parse_args()
    backends = arguments.backends.split(",")
    if why := lacks(arguments.program, backends):
        print(f"SKIP: {why}", file=sys.stderr)
        return 77
    # A background job ignores SIGINT, and so would the test processes.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="suite.") as folder:
        if arguments.start_time:
            print_start_time(arguments.program, Path(folder), arguments.runs or 10)
            return 0
        dice = random.Random(arguments.seed)
        numbers = range(arguments.runs or 50)
        draws = [draw(it, backends[it % len(backends)], dice) for it in numbers]
        return 0 if kill_tests(arguments.program, Path(folder), draws, arguments.jobs) else 1


if __name__ == "__main__":
    sys.exit(main())
