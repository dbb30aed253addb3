"""agree.py PROGRAM CLUSTER SPEED FILTER: judges a cluster, and `local` by each case that applied.

Prints both verdicts as they come. Ends with 1 where they differ, or where no case passed.
"""
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

program, cluster, speed, wanted = sys.argv[1:]
release = os.environ.get("RELEASE", "2022")


def verdicts(cases, *how):
    """Each case that applies with its verdict; why one failed is printed."""
    words = [program, "conformance", "run", cases, "--release", release, "--format", "text", *how]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as run:
        for line in run.stdout:
            ended = re.match(rf"test (\S+) {release} +\.\.\. (.*)", line)
            if ended and "not applicable" not in ended[2]:
                yield ended[1], ended[2]
            elif line.startswith("failed: "):
                print(line + next(run.stdout), end="")


def compare(case, verdict):
    how = ["--subject", "local", "--speed", "10", "--timeout", "100"]
    local = dict(verdicts(case, *how)).get(case)
    print(f"{case}: windows {verdict}, local {local}", flush=True)
    return verdict, local


with ThreadPoolExecutor(2) as pool:
    theirs = verdicts(wanted, "--subject", cluster, "--timeout", str(900 // int(speed)))
    pairs = [it.result() for it in [pool.submit(compare, *one) for one in theirs]]
sys.exit(("ok", "ok") not in pairs or any(real != local for real, local in pairs))
