#!/usr/bin/python3
"""Stores numbers in one of five designs, soundly or with one planted flaw.

Usage: server.py DIRECTORY DESIGN [FLAW]

`POST /7` stores 7, and `GET /` lists the numbers. flaws.tsv has the flaws of each design.
"""

import os
import socketserver
import sys
import threading
import time
import zlib
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Protocol

DIRECTORY, DESIGN = sys.argv[1:3]
FLAW = sys.argv[3] if len(sys.argv) > 3 else "none"
# Writes between two rotations or checkpoints.
PERIOD = 25


def sync(descriptor: int) -> None:
    """After a failed sync the kernel has dropped the data, so only a restart is safe."""
    while True:
        try:
            return os.fsync(descriptor)
        except OSError:
            if FLAW == "ignores-sync-error":
                return None
            if FLAW != "retries-sync":
                raise


def sync_path(path: str) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    sync(descriptor)
    os.close(descriptor)


def create(path: str, flags: int = os.O_APPEND) -> int:
    """Opens a file. What a killed process has left in the cache becomes durable too."""
    descriptor = os.open(path, os.O_RDWR | os.O_CREAT | flags)
    sync(descriptor)
    sync_path(".")
    return descriptor


def replace(path: str, numbers: list[int]) -> None:
    descriptor = os.open("new", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
    os.write(descriptor, lines(numbers))
    if FLAW not in ("no-file-sync", "unsynced-checkpoint"):
        sync(descriptor)
    os.close(descriptor)
    os.rename("new", path)
    if FLAW != "no-directory-sync":
        sync_path(".")


def lines(numbers: list[int]) -> bytes:
    return b"".join(b"%d\n" % it for it in numbers)


def load(path: str) -> list[int]:
    """A line without its end was never acknowledged."""
    data = Path(path).read_bytes() if os.path.exists(path) else b""
    return [int(it) for it in data.split(b"\n")[:-1] if it.isdigit()]


class Store(Protocol):
    numbers: list[int]

    def store(self, number: int) -> None: ...


class Log:
    """Appends to a file, and begins another one now and then."""

    def __init__(self) -> None:
        self.segments = sorted(Path().glob("log-*"))
        self.numbers = [number for it in self.segments for number in load(str(it))]
        for path in self.segments[-1:]:
            sync_path(str(path))
        if FLAW == "replays-twice" and self.segments:
            self.numbers += load(str(self.segments[-1]))
        self.held: list[int] = []
        self.file = self.synced = self.rotate()

    def rotate(self) -> int:
        self.segments.append(Path(f"log-{len(self.segments):06}"))
        if FLAW == "unsynced-new-file":
            return os.open(self.segments[-1], os.O_WRONLY | os.O_CREAT | os.O_APPEND)
        return create(str(self.segments[-1]))

    def store(self, number: int) -> None:
        count = len(self.numbers)
        if count % PERIOD == 0:
            self.file = self.rotate()
        self.held.append(number)
        if FLAW != "unflushed-buffer" or len(self.held) > 3:
            os.write(self.file, lines(self.held))
            self.held.clear()
        if FLAW != "no-sync" and (FLAW != "syncs-every-third" or count % 3 == 0):
            sync(self.synced)
        if self.synced != self.file:
            if FLAW != "syncs-old-file":
                sync(self.file)
            os.close(self.synced)
            self.synced = self.file


class Rename:
    """Writes all numbers to a new file, which replaces the old one."""

    def __init__(self) -> None:
        self.path = "/dev/shm/numbers" if FLAW == "data-in-memory" else "numbers"
        self.numbers = load(self.path)
        replace("numbers", self.numbers)

    def store(self, number: int) -> None:
        numbers = [*self.numbers, number]
        if FLAW not in ("truncates-in-place", "data-in-memory"):
            return replace(self.path, numbers)
        descriptor = os.open(self.path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
        os.write(descriptor, lines(numbers))
        sync(descriptor)
        os.close(descriptor)
        return os.utime("numbers")


class Checkpoint:
    """Appends to a write-ahead log, which is emptied once a snapshot has its numbers."""

    def __init__(self) -> None:
        self.numbers = sorted({*load("snapshot"), *load("wal")})
        self.wal = create("wal")
        self.checkpoint(self.numbers, is_log_first=FLAW == "unsafe-recovery")

    def checkpoint(self, numbers: list[int], is_log_first: bool) -> None:
        def empty_log() -> None:
            os.ftruncate(self.wal, 0)
            sync(self.wal)

        steps: list[Callable[[], None]] = [lambda: replace("snapshot", numbers), empty_log]
        for step in reversed(steps) if is_log_first else steps:
            step()

    def store(self, number: int) -> None:
        os.write(self.wal, lines([number]))
        sync(self.wal)
        if len(self.numbers) % PERIOD == 0:
            self.checkpoint([*self.numbers, number], is_log_first=FLAW == "empties-log-first")


def sealed(data: bytes, size: int) -> bytes:
    """Returns a record of this size with a checksum, whose padding depends on its data."""
    body = (data + b"|" + b"%08x" % zlib.crc32(data) * size)[: size - 4]
    return body + zlib.crc32(body).to_bytes(4, "little")


def unsealed(record: bytes) -> bytes | None:
    is_whole = zlib.crc32(record[:-4]).to_bytes(4, "little") == record[-4:]
    return record.split(b"|")[0] if is_whole and b"|" in record else None


def preallocated(path: str, size: int) -> int:
    descriptor = create(path, flags=0)
    if os.fstat(descriptor).st_size < size:
        os.pwrite(descriptor, bytes(size), 0)
        sync(descriptor)
    return descriptor


class Records:
    """Overwrites the next record of a preallocated file; a page at its start counts them."""

    SIZE, HEAD = 1024, 4096

    def __init__(self) -> None:
        self.file = preallocated("records", 8 << 20)
        self.numbers: list[int] = []
        count = int.from_bytes(os.pread(self.file, 8, 0), "little")
        while True:
            record = os.pread(self.file, self.SIZE, self.HEAD + len(self.numbers) * self.SIZE)
            data = unsealed(record)
            if data is None:
                break
            self.numbers.append(int(data))
        if FLAW == "trusts-count" and len(self.numbers) < count:
            sys.exit(f"record {len(self.numbers)} of {count} is missing")
        if FLAW == "refuses-torn-record" and any(record):
            sys.exit(f"record {len(self.numbers)} has a wrong checksum")

    def store(self, number: int) -> None:
        count = len(self.numbers)
        os.pwrite(self.file, sealed(b"%d" % number, self.SIZE), self.HEAD + count * self.SIZE)
        os.pwrite(self.file, (count + 1).to_bytes(8, "little"), 0)
        sync(self.file)


class Pages:
    """Rewrites a page of numbers in place. It has two copies, which take turns."""

    SIZE, CAPACITY = 4096, 256

    def __init__(self) -> None:
        self.file = preallocated("pages", 1 << 20)
        self.numbers: list[int] = []
        for page in range((1 << 20) // self.SIZE // 2):
            copies = [os.pread(self.file, self.SIZE, (2 * page + it) * self.SIZE) for it in (0, 1)]
            newest = max((unsealed(it) or b"" for it in copies), key=len)
            self.numbers += map(int, newest.split())

    def store(self, number: int) -> None:
        page, count = divmod(len(self.numbers), self.CAPACITY)
        data = lines([*self.numbers[page * self.CAPACITY :], number])
        copy = 0 if FLAW == "overwrites-only-copy" else count % 2
        os.pwrite(self.file, sealed(data, self.SIZE), (2 * page + copy) * self.SIZE)
        sync(self.file)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        with LOCK:
            numbers = [] if self.path == "/health" else list(STORE.numbers)
        if FLAW == "serves-early" and time.monotonic() < STARTED + 2:
            numbers = numbers[: len(numbers) // 2]
        self.answer(lines(numbers))

    def do_POST(self) -> None:
        number = int(self.path[1:])
        # It takes the sync that is under way for its own.
        is_early = FLAW == "answers-first" or (FLAW == "joins-running-sync" and LOCK.locked())
        if is_early:
            self.answer(b"")
        with LOCK:
            try:
                STORE.store(number)
            except OSError as error:
                print(error, file=sys.stderr, flush=True)
                os._exit(1)
            STORE.numbers.append(number)
        if not is_early:
            self.answer(b"")

    def answer(self, body: bytes) -> None:
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


DESIGNS: dict[str, Callable[[], Store]] = {
    "log": Log,
    "rename": Rename,
    "checkpoint": Checkpoint,
    "records": Records,
    "pages": Pages,
}
os.chdir(DIRECTORY)
LOCK, STORE, STARTED = threading.Lock(), DESIGNS[DESIGN](), time.monotonic()
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 8080), Handler).serve_forever()
