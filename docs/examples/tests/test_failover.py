"""A failover test. It needs `looksalive` on the PATH."""

import json
import subprocess
from pathlib import Path

import pytest

LAB = Path(__file__).with_name("app.lab.yaml")
COMMAND = "sh -c 'touch started; exec sleep 3600'"


def looksalive(*arguments):
    done = subprocess.run(["looksalive", *arguments], capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture
def lab():
    status = looksalive("up", LAB, "--wait", "--var", f"command={COMMAND}", "--format", "json")
    uid = json.loads(status)["uid"]
    yield uid
    looksalive("down", uid)


def test_the_application_survives_a_power_loss(lab):
    looksalive("fault", lab, "{ node: owner-of(app), do: power-off }")
    looksalive("expect", lab, "{ role: app, is: online, node: changed, within: 1m }")
    looksalive("expect", lab, "{ exec: test -e started, node: owner-of(app), within: 10s }")
