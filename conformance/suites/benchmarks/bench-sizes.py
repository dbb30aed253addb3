#!/usr/bin/env python3
"""Measures the CPU time of large labs and of an audit against an earlier release, the two in turn.

    conformance/suites/benchmarks/bench-sizes.py PROGRAM EARLIER [ROUNDS]

Prints the median of each and their ratio. Only PROGRAM plays 8,000 groups, once.
"""

import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path


def lab(folder: Path, nodes: int, groups: int) -> str:
    """Writes a lab whose groups all fail over once, and returns its path."""
    program = "{ resources: { p: { type: generic-application, command: sleep 9999 } } }"
    path = folder / f"n{nodes}-g{groups}.lab.yaml"
    path.write_text(
        "lab: 6\nname: big\nnetworks: { lan: { subnet: 10.10.0.0/16 } }\n"
        f"nodes:\n  n[1-{nodes}]: {{ networks: [lan] }}\n"
        "cluster:\n  name: CLU1\n  address: 10.10.1.100\n  groups:\n"
        + "".join(f"    g{number}: {program}\n" for number in range(1, groups + 1))
        + "scenario:\n  - expect: { group: all, is: online, within: 30m }\n"
        "  - fault: { node: owner-of(g1), do: power-off }\n"
        "  - expect: { group: g1, is: online, node: changed, within: 30m }\n"
        "  - expect: { group: all, is: online, within: 30m }\n"
    )
    return str(path)


def table(*rows: tuple[str, ...]) -> str:
    """The rows as Format-Table prints them; the first names the columns."""
    ruled = [rows[0], tuple("-" * len(name) for name in rows[0]), *rows[1:]]
    return "".join("".join(f"{cell:40}" for cell in row) + "\n" for row in ruled) + "\n"


def listing(folder: Path) -> str:
    """Writes the listing of 300 virtual machines on 8 nodes, and returns its path."""
    machines = [(f"vm{number}", f"hv{number % 8}") for number in range(300)]
    kinds = ["Virtual Machine", "Virtual Machine Configuration"]
    core = [("Cluster IP Address", "IP Address"), ("Cluster Name", "Network Name")]
    core.append(("File Share Witness", "File Share Witness"))
    path = folder / "machines.txt"
    path.write_text(
        table(("Name", "State", "NodeWeight"), *((f"hv{it}", "Up", "1") for it in range(8)))
        + table(("Name", "State", "Role"), ("lan", "Up", "ClusterAndClient"))
        + table(
            ("Name", "OwnerNode", "State"),
            *((name, node, "Online") for name, node in [("Cluster Group", "hv0"), *machines]),
        )
        + table(
            ("Name", "State", "OwnerGroup", "ResourceType"),
            *((name, "Online", "Cluster Group", kind) for name, kind in core),
            *((f"{kind} {vm}", "Online", vm, kind) for vm, _ in machines for kind in kinds),
        )
    )
    return str(path)


def measure(command: list[str]) -> tuple[float, float]:
    """CPU seconds and peak MiB of a command, which has to succeed."""
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        sys.exit(f"{' '.join(command)} ended with {os.waitstatus_to_exitcode(status)}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def compare(name: str, commands: tuple[list[str], list[str]], rounds: int) -> None:
    """Prints one row: now, earlier, and how many times faster."""
    times = [[measure(command)[0] for command in commands] for _ in range(rounds)]
    now, earlier = (statistics.median(column) for column in zip(*times, strict=True))
    print(f"{name:34} {now:7.3f} s {earlier:7.3f} s {earlier / now:6.1f}x", flush=True)


def main(program: str, earlier: str, rounds: int, folder: Path) -> None:
    """Prints all rows."""
    sizes = [lab(folder, nodes, groups) for nodes, groups in [(3, 100), (3, 1000), (64, 100)]]
    for file in [*sizes, "sixteen-nodes", "quarantine", "stretch-dev"]:
        compare(Path(file).name, ([program, "run", file], [earlier, "run", file]), rounds)
    machines, one_loss = listing(folder), folder / "loss.lab.yaml"
    imported = [earlier, "import", machines, "--lose", "hv1"]
    one_loss.write_bytes(subprocess.run(imported, capture_output=True, check=True).stdout)
    audit = ([program, "audit", machines], [earlier, "run", str(one_loss)])
    compare("whole audit against one loss", audit, 1)
    largest = lab(folder, 64, 8000)
    for command in ["check", "run"]:
        seconds, memory = measure([program, command, largest])
        print(f"{command + ' ' + Path(largest).name:34} {seconds:7.3f} s {memory:7.0f} MiB")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory() as name:
        main(sys.argv[1], sys.argv[2], int((sys.argv[3:] or ["3"])[0]), Path(name))
