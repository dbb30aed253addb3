"""Judges outages by ANSWERS, the times at which a client that is not ours got an answer.

outages.py steps ANSWERS RECORD      the steps' outages of `tcp` are its gaps
outages.py clients ANSWERS RECORD    so are all outages of each client, in length and in time
outages.py within ANSWERS SECONDS    no gap is longer, not even one that still lasts
"""

import json
import sys
import time
from datetime import datetime
from itertools import pairwise
from pathlib import Path

Period = tuple[float, float]


def of_steps(gaps: list[Period], path: str) -> bool:
    steps = json.loads(Path(path).read_text())["steps"]
    ours = [seconds for it in steps if (seconds := it["outages_s"].get("tcp", 0)) > 1]
    theirs = [round(end - start, 3) for start, end in gaps if end - start > 1]
    print("looksalive", ours, "curl", theirs)
    return bool(ours) and all(abs(a - b) <= 1 for a, b in zip(ours, theirs, strict=True))


def agree(one: Period, other: Period) -> bool:
    """The record gives its start in whole seconds, which adds half a second to times."""
    early, late = one[0] - other[0], one[1] - other[1]
    return abs(late - early) <= 1 and max(abs(early), abs(late)) <= 1.5


def lacking(these: list[Period], those: list[Period]) -> list[Period]:
    return [a for a in these if a[1] - a[0] > 1 and not any(agree(a, b) for b in those)]


def show(label: str, periods: list[Period]) -> None:
    long = [f"{end - start:.1f} s at {start:.1f}" for start, end in periods if end - start > 1]
    print(f"{label}: {', '.join(long) or 'none'}")


def of_clients(gaps: list[Period], path: str) -> bool:
    record = json.loads(Path(path).read_text())
    zero = datetime.fromisoformat(record["started"].replace(" UTC", "Z")).timestamp() + 0.5
    theirs = [(start - zero, end - zero) for start, end in gaps]
    show("the other client", theirs)
    is_right = bool(record["workloads"])
    for client in record["workloads"]:
        ours = [(it["at"] / 1000, (it["at"] + it["took"]) / 1000) for it in client["outages"]]
        missed, invented = lacking(theirs, ours), lacking(ours, theirs)
        show("the record", ours)
        if missed or invented:
            show("only the other client", missed)
            show("only the record", invented)
            is_right = False
    return is_right


def are_within(gaps: list[Period], seconds: str) -> bool:
    longest = max(end - start for start, end in gaps)
    print(f"the longest outage of the other client: {longest:.1f} s")
    return longest <= float(seconds)


what, answers, argument = sys.argv[1:]
times = [float(it) for it in Path(answers).read_text().split()]
judge = {"steps": of_steps, "clients": of_clients, "within": are_within}[what]
sys.exit(not judge(list(pairwise([*times, time.time()])), argument))
