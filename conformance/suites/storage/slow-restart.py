"""slow-restart.py PORT TARGET_PORT: an iSCSI proxy on the loopback interface that closes new
connections for two seconds after a TARGET COLD RESET, as an array does while it restarts."""

import contextlib
import socket
import sys
import threading
import time

restarted = [0.0]


def forward(source: socket.socket, sink: socket.socket, watch: bool) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            if watch and len(data) == 48 and data[0] & 0x3F == 2 and data[1] == 0x87:
                restarted[0] = time.monotonic() + 2
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


with socket.create_server(("127.0.0.1", int(sys.argv[1]))) as server:
    print("ready", flush=True)
    while True:
        client, _ = server.accept()
        if time.monotonic() < restarted[0]:
            print("refused", flush=True)
            client.close()
            continue
        target = socket.create_connection(("127.0.0.1", int(sys.argv[2])))
        for ends in ((client, target, True), (target, client, False)):
            ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=forward, args=ends, daemon=True).start()
