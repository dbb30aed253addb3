#!/usr/bin/env python3
"""Clients that mean harm to `looksalive directory`: what they send and leave undone, and whether
others are still served. Prints one outcome a line: case, a tabulator, passed or failed.

    hostile.py PROCESS ADDRESS SHARE-ADDRESS PORT-BASE SEED
"""

import random
import socket
import struct
import sys
import time

process, address, share, base, seed = sys.argv[1:]
base = int(base)
rng = random.Random(int(seed))
DNS, KERBEROS, NETBIOS, LDAP, SMB, KPASSWD = (base + it for it in (53, 88, 137, 389, 445, 464))
DATAGRAMS = (DNS, KERBEROS, NETBIOS, LDAP, KPASSWD)
STREAMS = ((address, DNS), (address, KERBEROS), (address, LDAP), (address, KPASSWD), (share, SMB))


def memory():
    """What the server has in memory, in MiB."""
    with open(f"/proc/{process}/status") as status:
        line = next(line for line in status if line.startswith("VmRSS"))
    return int(line.split()[1]) / 1024


def connect(to, patience=5):
    stream = socket.create_connection(to, timeout=patience)
    stream.settimeout(patience)
    return stream


def name_server_answers():
    """A good question is answered, whatever others do; clients ask three times."""
    question = bytes.fromhex("00070100000100000000000003646331") + b"\4corp\7example\0\0\1\0\1"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(1)
        for _ in range(3):
            client.sendto(question, (address, DNS))
            try:
                return client.recv(512)[:2] == b"\0\7"
            except TimeoutError:
                pass
        return False


def directory_answers():
    """So is a search for the root of the directory."""
    search = bytes.fromhex("3025020101632004000a01000a0100020100020100010100870b6f626a656374436c617373")
    with connect((address, LDAP), 2) as client:
        client.sendall(search + b"\x30\0")
        return client.recv(4096)[:1] == b"\x30"


def shares_answer():
    """A client of SMB 2 is told which dialect is spoken."""
    header = b"\xfeSMB" + struct.pack("<HHIHHIIQIIQ16x", 64, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0)
    body = struct.pack("<HHHHI16xQH", 36, 1, 1, 0, 0, 0, 0x0302)
    with connect((share, SMB), 2) as client:
        client.sendall(struct.pack(">I", len(header + body)) + header + body)
        # The length may come before the rest.
        return client.makefile("rb").read(8)[4:] == b"\xfeSMB"


def is_well():
    return name_server_answers() and directory_answers() and shares_answer()


def case(title, attack, most=64):
    """After and during an attack others are served, and memory stays within bounds."""
    before = memory()
    try:
        held = attack()
        well = is_well()
        grown = memory() - before
        del held
        why = "" if well and grown < most else f"served: {well}, {grown:.0f} MiB more"
    except OSError as error:
        why = str(error)
    if why:
        print(f"{title}: {why}", file=sys.stderr)
    print(f"{title}\t{'failed' if why else 'passed'}", flush=True)


def noise():
    for port in DATAGRAMS:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
            for _ in range(300):
                client.sendto(rng.randbytes(rng.randrange(1, 600)), (address, port))


def spoken(to):
    """Beginnings that each service knows, so that noise gets deeper."""
    return {
        DNS: b"\0\x40", KERBEROS: b"\0\0\0\x40\x6a\x3e", LDAP: b"\x30\x3e\2\1\1",
        KPASSWD: b"\0\0\0\x40\0\x40\0\1", SMB: b"\0\0\0\x40\xfeSMB\x40\0",
    }[to[1]]


def noise_on_streams():
    for to in STREAMS:
        for _ in range(40):
            with connect(to) as client:
                try:
                    client.sendall(rng.choice((b"", spoken(to))) + rng.randbytes(rng.randrange(1, 2000)))
                except OSError:
                    pass  # The server may have ended the connection by then.


def half_open():
    held = []
    for to in STREAMS:
        for _ in range(200):
            client = connect(to)
            client.sendall(spoken(to)[:1])
            held.append(client)
    return held


def promises():
    """A length of gigabytes, of which nothing comes."""
    held = []
    for to in STREAMS:
        for _ in range(20):
            client = connect(to)
            client.sendall({LDAP: b"\x30\x84\x7f\xff\xff\xff\2\1\1", DNS: b"\xff\xff"}.get(to[1], b"\0\xff\xff\xff"))
            held.append(client)
    return held


def wrapped(tag, contents):
    return bytes([tag, 0x84]) + struct.pack(">I", len(contents)) + contents


def search(filter_):
    scope = b"\4\0\x0a\1\2\x0a\1\0\2\1\0\2\1\0\1\1\0"
    return wrapped(0x30, b"\2\1\1" + wrapped(0x63, scope + filter_ + b"\x30\0"))


def deep_filter():
    inner = b"\x87\x02cn"
    for _ in range(20_000):
        inner = wrapped(0xA2, inner)
    ask_for(inner)


def wide_filter():
    ask_for(wrapped(0xA1, b"\x87\x02cn" * 500_000))


def ask_for(filter_):
    with connect((address, LDAP)) as client:
        try:
            client.sendall(search(filter_))
            client.recv(4096)
        except OSError:
            pass  # The server may have ended the connection by then.


def slow_readers():
    """Clients that ask and ask, and take no answer."""
    question = b"\0\x1d" + bytes.fromhex("000701000001000000000000") + b"\4corp\7example\0\0\xfc\0\1"
    held = []
    for _ in range(50):
        client = connect((address, DNS))
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
        client.setblocking(False)
        try:
            for _ in range(20_000):
                client.send(question)
        except OSError:
            pass  # The server takes no more before its answers are taken.
        held.append(client)
    time.sleep(1)
    return held


case("noise in datagrams", noise)
case("noise on connections", noise_on_streams)
case("a thousand half-open connections", half_open)
case("announced and never sent", promises)
case("a filter of 20,000 levels", deep_filter)
case("a filter of 500,000 parts", wide_filter)
case("clients that take no answers", slow_readers)
