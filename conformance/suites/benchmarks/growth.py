#!/usr/bin/env python3
"""Measures how CPU time and peak memory grow from 400 to 4,000 roles, through every interface.

    conformance/suites/benchmarks/growth.py PROGRAM [TEXT]

Prints a row for each kind of role and task, or only the rows with TEXT. Exits with 1 if ten times
the roles cost more than 15 times as much. PROGRAM should be a release build.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import fmean

SMALL, LARGE, GROWTH_MAX = 400, 4000, 15
NODES, LUNS = 8, 200
# A short command is repeated until it has taken this many seconds.
ENOUGH = 3.0
STEPS = {
    "power loss": "fault: { node: n1, do: power-off }",
    "pulled cable": "fault: { nic: n1/lan, do: down, for: 1m }",
    "drain": "{ do: drain, node: n1 }",
    "reboot": "fault: { node: n1, do: reboot }",
    "frozen node": "fault: { node: n1, do: freeze, for: 1m }",
    "new priority": '{ do: set, role: "r*", property: Priority, value: 3000 }',
}
PIPELINES = """$ErrorActionPreference = 'Stop'
$null = Get-ClusterResource | Get-ClusterOwnerNode
$null = Get-ClusterGroup | Get-ClusterResource
"""
# The resource types that a listing shows for one role.
LISTED = {
    "guests": ["Virtual Machine", "Virtual Machine Configuration"],
    "file servers": ["IP Address", "Network Name", "Physical Disk", "File Server"],
    "SQL Servers": ["IP Address", "Network Name", "Physical Disk", "SQL Server"],
    "services": ["Generic Service", "Generic Application"],
}


@dataclass
class Cost:
    """CPU seconds and peak MiB."""

    seconds: float
    memory: float


def resources(kind: str, number: int) -> str:
    """The resources of one role in a lab file."""
    if kind == "guests":
        return f"vm: {{ type: virtual-machine, memory: 2GiB, volume: volumes{number % 4}/csv }}"
    if kind == "services":
        return f"svc: {{ type: generic-service, service: app{number} }}"
    server = "sql-server" if kind == "SQL Servers" else "file-server"
    return (
        f"ip: {{ type: ip-address, address: 10.1.{10 + number // 250}.{1 + number % 250} }}, "
        f"name: {{ type: network-name, name: FS{number}, depends: ip }}, "
        f"disk: {{ type: physical-disk, lun: san{number // LUNS}/d{number % LUNS + 1} }}, "
        f"server: {{ type: {server}, depends: disk and name }}"
    )


def lab(kind: str, count: int, step: str) -> str:
    """Writes a lab in which all roles come online, before and after one step."""
    roles = {f"r{it}": resources(kind, it) for it in range(count)}
    if kind == "guests":
        volume = "csv: {{ type: cluster-shared-volume, lun: san0/d{} }}"
        roles |= {f"volumes{it}": volume.format(it + 1) for it in range(4)}
    has_disks = kind in ("file servers", "SQL Servers")
    array = f'{{ kind: iscsi, luns: {{ "d[1-{LUNS if has_disks else 4}]": 1GiB }} }}'
    arrays = range(-(-count // LUNS) if has_disks else 1)
    # As in an imported lab, every node has the service of every role.
    services = ", ".join(f"app{it}: sleep 9999" for it in range(count) if kind == "services")
    node = f"networks: [lan], memory: 2TiB, services: {{ {services} }}"
    online = '  - expect: { role: "r*", is: online, within: 2h }\n'
    Path("growth.lab.yaml").write_text(
        "lab: 6\nname: growth\nnetworks: { lan: { subnet: 10.1.0.0/16 } }\n"
        f'nodes: {{ "n[1-{NODES}]": {{ {node} }} }}\n'
        + "storage:\n"
        + "".join(f"  san{it}: {array}\n" for it in arrays)
        + "cluster:\n  name: C1\n  address: 10.1.1.100\n  witness: { cloud: account }\n  roles:\n"
        + "".join(f"    {name}: {{ resources: {{ {it} }} }}\n" for name, it in roles.items())
        + (f"scenario:\n{online}  - {step}\n{online}" if step else "")
    )
    return "growth.lab.yaml"


def table(*rows: tuple[str, ...]) -> str:
    """The rows as Format-Table prints them; the first names the columns."""
    ruled = [rows[0], tuple("-" * len(name) for name in rows[0]), *rows[1:]]
    return "".join("".join(f"{cell:40}" for cell in row) + "\n" for row in ruled) + "\n"


def listing(kind: str, count: int) -> str:
    """Writes what Get-ClusterNode, -Network, -Group and -Resource print."""
    groups = [("Cluster Group", "n0"), *((f"r{it}", f"n{it % NODES}") for it in range(count))]
    roles = [name for name, _ in groups[1:]]
    core = [("Cluster IP Address", "IP Address"), ("Cluster Name", "Network Name")]
    core.append(("File Share Witness", "File Share Witness"))
    Path("listing.txt").write_text(
        table(("Name", "State", "NodeWeight"), *((f"n{it}", "Up", "1") for it in range(NODES)))
        + table(("Name", "State", "Role"), ("lan", "Up", "ClusterAndClient"))
        + table(("Name", "OwnerNode", "State"), *((*it, "Online") for it in groups))
        + table(
            ("Name", "State", "OwnerGroup", "ResourceType"),
            *((name, "Online", "Cluster Group", it) for name, it in core),
            *((f"{it} {role}", "Online", role, it) for role in roles for it in LISTED[kind]),
        )
    )
    return "listing.txt"


def once(command: list[str], codes: tuple[int, ...] = (0,)) -> Cost:
    """Measures a command, which has to end with one of the exit codes."""
    # A child of this script would begin with the script's peak memory.
    timed = ["/usr/bin/time", "--quiet", "--output=memory", "--format=%M", *command]
    with open("output", "wb") as output:
        process = subprocess.Popen(timed, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    _, status, usage = os.wait4(process.pid, 0)
    code = os.waitstatus_to_exitcode(status)
    if code not in codes:
        end = Path("output").read_text(errors="replace")[-2000:]
        sys.exit(f"{' '.join(command)} ended with {code}:\n{end}")
    return Cost(usage.ru_utime + usage.ru_stime, int(Path("memory").read_text()) / 1024)


def mean(costs: list[Cost]) -> Cost:
    """The mean cost. The best run would favour the small cluster, which gets more runs."""
    return Cost(fmean(it.seconds for it in costs), fmean(it.memory for it in costs))


def measure(command: list[str], codes: tuple[int, ...] = (0,)) -> Cost:
    """The mean of several runs, if one is short."""
    costs = [once(command, codes)]
    while sum(it.seconds for it in costs) < ENOUGH:
        costs.append(once(command, codes))
    return mean(costs)


def of_lab(words: list[str], step: str, kind: str, count: int) -> Cost:
    """Measures a command on a lab file."""
    return measure([*words, lab(kind, count, step)])


def of_listing(words: list[str], kind: str, count: int) -> Cost:
    """Measures a command on a listing. An audit may have findings, or lack facts."""
    return measure([*words, listing(kind, count)], (0, 1, 2) if "audit" in words else (0,))


def of_why(program: str, kind: str, count: int) -> Cost:
    """Measures `why` on the cluster logs of a power loss."""
    shutil.rmtree("logs", ignore_errors=True)
    file = lab(kind, count, STEPS["power loss"])
    once([program, "run", file, "--report", "logs", "--windows-logs"])
    return measure([program, "why", *map(str, Path("logs").glob("*_cluster.log"))], (0, 1))


def of_cmdlets(program: str, kind: str, count: int) -> Cost:
    """Measures PowerShell's share of two pipelines on a running lab."""
    Path("pipelines.ps1").write_text(PIPELINES)
    try:
        once([program, "up", lab(kind, count, ""), "--backend", "sim", "--wait", "--timeout=20m"])
        return measure([program, "pwsh", "--", "-NoProfile", "-File", "pipelines.ps1"])
    finally:
        once([program, "down", "--all"])


def tasks(program: str) -> Iterator[tuple[str, Callable[[str, int], Cost]]]:
    """The tasks by name; each takes a kind of role and a count."""
    loss, reports = STEPS["power loss"], ["--report", "report", "--html", "run.html"]
    yield "check", partial(of_lab, [program, "check"], loss)
    for name, step in STEPS.items():
        yield f"run, {name}", partial(of_lab, [program, "run"], step)
    yield "run, with reports", partial(of_lab, [program, "run", *reports], loss)
    yield "import", partial(of_listing, [program, "import"])
    yield "audit", partial(of_listing, [program, "audit"])
    yield "why", partial(of_why, program)
    yield "cmdlets", partial(of_cmdlets, program)


def main(program: str, text: str) -> int:
    """Prints the rows, and returns the exit code."""
    print(f"{'':34}{'CPU seconds':>17}{'times':>7}{'peak MiB':>14}{'times':>7}")
    steep = []
    for kind in LISTED:
        for task, cost in tasks(program):
            row = f"{kind}: {task}"
            if text not in row:
                continue
            # The speed of a shared machine drifts, so the small runs surround the large one.
            before, many, after = (cost(kind, it) for it in (SMALL, LARGE, SMALL))
            few = mean([before, after])
            cpu, memory = many.seconds / few.seconds, many.memory / few.memory
            print(
                f"{row:34}{few.seconds:8.2f}{many.seconds:9.2f}{cpu:7.1f}"
                f"{few.memory:7.0f}{many.memory:7.0f}{memory:7.1f}",
                flush=True,
            )
            steep.append(max(cpu, memory) > GROWTH_MAX)
    print(f"{len(steep) - sum(steep)} passed, {sum(steep)} failed")
    return int(any(steep) or not steep)


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    path = os.path.abspath(sys.argv[1])
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        os.environ["LOOKSALIVE_STATE"] = os.path.join(folder, "state")
        sys.exit(main(path, "".join(sys.argv[2:])))
