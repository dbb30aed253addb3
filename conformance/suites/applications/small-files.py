#!/usr/bin/python3
"""Prints how many small files a second are written, synced and renamed in a directory.

Usage: small-files.py DIRECTORY

Each is stored as Subversion or a mail server does it, and then read back.
"""

import os
import sys
import time
from pathlib import Path

COUNT = 300

folder = Path(sys.argv[1]) / f"files-{time.time_ns()}"
folder.mkdir()
directory = os.open(folder, os.O_RDONLY)
began = time.monotonic()
for number in range(COUNT):
    with (folder / "new").open("wb") as file:
        file.write(bytes(1000))
        file.flush()
        os.fsync(file.fileno())
    (folder / "new").rename(folder / str(number)).read_bytes()
    os.fsync(directory)
print(round(COUNT / (time.monotonic() - began)))
