"""A first failover test, on backend `local`. It needs only `looksalive` on the PATH."""

from pathlib import Path

import pytest
from conftest import looksalive

LAB = Path(__file__).with_name("app.lab.yaml")


@pytest.mark.parametrize("fault", ["power-off", "stop-service"])
def test_the_application_starts_on_another_node(lab, fault):
    looksalive("fault", lab, "owner-of(app)", fault)
    looksalive("expect", lab, "{ role: app, is: online, node: changed, within: 1m }")
    looksalive("expect", lab, "{ exec: test -e started, node: owner-of(app), within: 10s }")
