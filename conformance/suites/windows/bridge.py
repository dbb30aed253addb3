"""bridge.py PROGRAM: runs PROGRAM for each bridge.c that sends BRIDGE_KEY to BRIDGE_PORT."""

import contextlib
import os
import pathlib
import signal
import socket
import socketserver
import subprocess
import sys


class Session(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        head = b""
        while not head.endswith(b"\0\0") and (byte := self.request.recv(1)):
            head += byte
        key, *arguments = head[:-2].decode().split("\0")
        if key == os.environ["BRIDGE_KEY"]:
            streams = dict.fromkeys(["stdin", "stdout", "stderr"], self.request)
            ended = subprocess.run([sys.argv[1], *arguments], check=False, **streams)
            with contextlib.suppress(OSError):
                self.request.sendall(bytes([0, ended.returncode != 0]))


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


# A PowerShell that waits for a lost node does not notice that its client has gone.
os.setpgrp()
signal.signal(signal.SIGTERM, lambda *_: os.killpg(0, signal.SIGKILL))
with Server(("127.0.0.1", int(os.environ["BRIDGE_PORT"])), Session) as server:
    pathlib.Path(os.environ["STAND_IN"], "bridge-listens").touch()
    server.serve_forever()
