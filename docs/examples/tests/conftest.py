"""Gives each test a lab of its own, from the file that its module names in `LAB`."""

import json
import subprocess

import pytest


def looksalive(*arguments, stdin=""):
    done = subprocess.run(["looksalive", *arguments], input=stdin, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture
def lab(request):
    file = request.module.LAB
    logs = f"lab-logs/{request.node.name}"
    status = looksalive("up", file, "--temporary", "--wait", "--report", logs, "--format", "json")
    uid = json.loads(status)["uid"]
    yield uid
    looksalive("down", uid)
