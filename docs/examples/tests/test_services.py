"""Clients of a share and of a database find their data after a failover, on backend `docker`."""

import json
from pathlib import Path

import pytest
import redis
from conftest import looksalive

LAB = Path(__file__).with_name("services.lab.yaml")
pytestmark = pytest.mark.parametrize("fault", ["power-off", "stop-service"])


def fail_over(lab, role, fault):
    looksalive("fault", lab, f"owner-of({role})", fault)
    looksalive("expect", lab, f"{{ role: {role}, is: online, node: changed, within: 1m }}")


def test_the_share_keeps_a_file(lab, fault):
    client = ["exec", lab, "pc", "--", "smbclient", "//files/data", "-U", r"CORP\svc%Passw0rd-1"]
    looksalive(*client, "-c", "put - order.txt", stdin="paid")
    fail_over(lab, "files", fault)
    assert looksalive(*client, "-c", "get order.txt -") == "paid"


def test_the_database_keeps_a_row(lab, fault):
    (port,) = json.loads(looksalive("inspect", lab, "--format", "json"))["ports"]
    url = f"redis://{port['host']}"
    redis.from_url(url).set("order", "paid")
    fail_over(lab, "db", fault)
    assert redis.from_url(url).get("order") == b"paid"
