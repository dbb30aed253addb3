"""Reads the reports of subject-shapes.sh: plan.json of `inspect`, and a folder for each run.

enough.py components REPORTS DONE...   prints the other components that have a case that applies
enough.py verdict REPORTS              ends with 1 unless all that applies, and enough, has passed
"""
import json
import sys
from pathlib import Path

LEAST = {("",): 100, ("quorum/",): 8, ("failover-timing/",): 4, ("looks-alive/", "is-alive/"): 8}

verb, reports, *done = sys.argv[1:]
plan = json.loads(Path(reports, "plan.json").read_text())["cases"]
applying = {it["case"] for it in plan if it["why"] is None}
if verb == "components":
    # What depends most on the shape comes first.
    others = {it.split("/")[0] for it in applying} - set(done)
    print(*sorted(others, key=lambda it: (it != "quorum", it)))
    sys.exit()

shards = Path(reports).glob("*/shard-*.json")
runs = [run for shard in shards for run in json.loads(shard.read_text())["found"]]
bad = [it for it in runs if it["verdict"] in ("failed", "inconclusive")]
passed = {it["case"] for it in runs if it["verdict"] == "passed"}
for run in bad:
    print(f"{run['verdict']}: {run['case']}\n    {run['why']}")
for case in sorted(applying - passed):
    print(f"applies and has not passed: {case}")
is_enough = True
for prefixes, least in LEAST.items():
    count = sum(it.startswith(prefixes) for it in passed)
    print(f"passed of {' and '.join(prefixes) or 'all'}: {count}, at least {least} needed")
    is_enough &= count >= least
sys.exit(bool(bad or applying - passed) or not is_enough)
