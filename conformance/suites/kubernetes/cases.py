"""Spreads runs over the pods of a real Kubernetes, with the commands that the manual gives."""

import json
import os
import statistics
import sys
import traceback
from pathlib import Path

import cluster
from cluster import kubectl, run, until

PROGRAM, FOLDER, SEEDS = sys.argv[1:4]
# The first job makes the claim, and the others name it.
CLAIM = "--claim first"
LOSS_MAX = 0.05


def looksalive(words, **how):
    return run(PROGRAM, *words.split(), **how)


def has(text, part):
    if part not in text:
        raise RuntimeError(f"{part!r} is not in: {text}")


def apply(words):
    kubectl("apply -f -", given=looksalive(f"job {words}"))


def ended(name):
    """`Complete` or `Failed`, once a job is either."""
    conditions = f"get job {name} -o jsonpath={{.status.conditions[*].type}}"
    found = until(name, lambda: {"Complete", "Failed"} & set(kubectl(conditions).split()))
    return found.pop()


def logs(name):
    return kubectl(f"logs --selector job-name={name} --tail=-1", check=False)


def merged(name):
    """The report, made in the cluster."""
    kubectl("replace --force -f -", given=looksalive(f"job merge --name {name} {CLAIM}"))
    ended(f"{name}-merge")
    return kubectl(f"logs job/{name}-merge")


def shards_of_a_lab_make_one_report():
    looksalive("new mine")
    apply("swarm mine.lab.yaml --seeds 9 --for 1m --shards 3 --name first")
    has(ended("first"), "Complete")
    for place in [1, 2, 3]:
        has(logs("first"), f"shard {place} of 3")
    has(merged("first"), "9 seeds")
    os.remove("results/first/shard-2-of-3.json")
    has(merged("first"), "missing: 2")


def the_suite_is_spread():
    apply(f"conformance GUM-4 --shards 2 --name suite {CLAIM}")
    has(ended("suite"), "Complete")
    has(merged("suite"), "passed")


def a_shard_goes_on_and_its_failure_is_an_event():
    """No seed is known to fail, so a failure is planted in what the ended pod has left."""
    apply(f"swarm --seeds 1000000 --for 1m --shards 1 --name long {CLAIM}")
    try:
        file = Path("results/long/shard-1-of-1.json")
        until("progress", lambda: "/1000000 seeds, 0 failed" in logs("long"))
        kubectl('patch job long -p {"spec":{"suspend":true}}')
        until("the end of the pod", lambda: not kubectl("get pods --selector job-name=long"))
        kept = json.loads(file.read_text())
        failure = {"kind": "safety", "at": 1, "what": "planted"}
        kept["found"].update(failed=1, failures=[{"seed": 1, "nodes": 3, "failure": failure}])
        file.write_text(json.dumps(kept))
        kubectl('patch job long -p {"spec":{"suspend":false}}')
        until("going on", lambda: f"going on at seed {kept['found']['next']}," in logs("long"))
        until("the event", lambda: "planted" in kubectl("get events"))
    finally:
        kubectl("delete job long --cascade=foreground")
    has(merged("long"), "looksalive replay --seed 1 --for 1m")


def cost(shards, name):
    """Seconds of processors that the seeds take in so many shards."""
    before = cluster.processor_seconds()
    apply(f"swarm --seeds {SEEDS} --for 10m --shards {shards} --name {name} {CLAIM}")
    has(ended(name), "Complete")
    has(looksalive(f"merge results/{name}"), f"{SEEDS} seeds")
    return cluster.processor_seconds() - before


def spreading_costs_little():
    # There and back again: the speed of a shared machine drifts by more than is to be measured.
    rounds = {1: [], 2: [], 4: []}
    for turn, shards in enumerate([1, 2, 4, 4, 2, 1] * 2):
        rounds[shards].append(cost(shards, f"turn-{turn}"))
    took = {shards: statistics.median(seconds) for shards, seconds in rounds.items()}
    for shards, seconds in rounds.items():
        print(f"{shards} shards: {min(seconds):.1f} to {max(seconds):.1f} s of processors, "
              f"{60 * int(SEEDS) / took[shards]:.0f} seeds a minute, "
              f"loss {1 - took[1] / took[shards]:.1%}", flush=True)
    if 1 - took[1] / max(took.values()) > LOSS_MAX:
        raise RuntimeError(f"more than {LOSS_MAX:.0%} are lost")


def main():
    os.chdir(FOLDER)
    cases = [the_suite_is_spread, a_shard_goes_on_and_its_failure_is_an_event]
    if int(SEEDS):
        cases = [spreading_costs_little]
    try:
        looksalive("image looksalive.tar")
        cluster.up("looksalive.tar")
        for case in [shards_of_a_lab_make_one_report, *cases]:
            case()
            print(f"{case.__name__}: passed", flush=True)
    except RuntimeError:
        print(run("sh", "-c", "tail -n 8 *.log", check=False), kubectl("get events", check=False))
        traceback.print_exc(file=sys.stdout)
        return 1
    return 0


sys.exit(main())
