#!/usr/bin/python3
"""A server on SQLite with flaws outside its ordinary writes: bank.py DIRECTORY FLAW.

`POST /7` stores 7 and moves 1 between two accounts, `GET /` lists the numbers, `GET /check` fails
if the accounts do not add up, and `PUT /` is a checkpoint.
"""
import os
import sqlite3
import sys
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer

DIRECTORY, FLAW = sys.argv[1:]


def write_id(is_atomic: bool) -> None:
    name = "new" if is_atomic else "id"
    with open(name, "wb", 0) as file:
        os.fsync(file.fileno())
        file.write(b"bank")
        os.fsync(file.fileno())
    os.rename(name, "id")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/check" and store.execute("SELECT a + b FROM bank").fetchone() != (0,):
            self.send_error(500)
        else:
            self.answer("".join(f"{n}\n" for (n,) in store.execute("SELECT n FROM t")))

    def do_POST(self) -> None:
        with store:
            store.execute("UPDATE bank SET a = a - 1")
            if FLAW == "two-commits":
                store.commit()
            store.execute("UPDATE bank SET b = b + 1")
            if os.environ["DESIGN"] == "register":
                store.execute("DELETE FROM t")
            store.execute("INSERT INTO t VALUES (?)", [int(self.path[1:])])
        self.answer("")

    def do_PUT(self) -> None:
        write_id(FLAW != "checkpoint")
        self.answer("")

    def answer(self, text: str) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())


os.makedirs(DIRECTORY, exist_ok=True)
os.chdir(DIRECTORY)
is_restart = Path("id").exists()
if not is_restart:
    write_id(FLAW != "first-start")
if Path("id").read_text() != "bank":
    sys.exit("id is damaged")
if is_restart and FLAW == "hangs":
    print("waiting for a lock", flush=True)
    time.sleep(600)
if is_restart and FLAW == "slow-restart":
    time.sleep(35)
if is_restart and FLAW == "no-restart":
    sys.exit("cannot recover")
store = sqlite3.connect("bank.db")
store.executescript(f"""PRAGMA synchronous={"off" if FLAW == "no-sync" else "extra"}; BEGIN;
    CREATE TABLE IF NOT EXISTS t (n); CREATE TABLE IF NOT EXISTS bank AS SELECT 0 a, 0 b;
    UPDATE bank SET a = a + {int(is_restart and FLAW == "recovery")}; COMMIT""")
TCPServer.allow_reuse_address = True
TCPServer(("", 8080), Handler).serve_forever()
