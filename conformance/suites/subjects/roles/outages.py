"""outages.py RECORD ANSWERS: the outages of `tcp` equal the gaps between the times in ANSWERS."""

import json
import sys
from itertools import pairwise
from pathlib import Path

steps = json.loads(Path(sys.argv[1]).read_text())["steps"]
times = [float(it) for it in Path(sys.argv[2]).read_text().split()]
ours = [seconds for it in steps if (seconds := it["outages_s"].get("tcp", 0)) > 1]
theirs = [round(end - start, 3) for start, end in pairwise(times) if end - start > 1]
print("looksalive", ours, "curl", theirs)
sys.exit(not ours or any(abs(one - other) > 1 for one, other in zip(ours, theirs, strict=True)))
