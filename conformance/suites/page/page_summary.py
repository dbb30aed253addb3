"""What decided a run, on the page: the stops of Next, lost roles, cut links and isolated hosts."""

import os
import pty
import re
import subprocess

from page_driver import check, link
from page_picture import WIRED

# The cases name moments: the guests run from the start, and HV1 is lost at 30 s.
HOSTS = """lab: 6
name: hosts
start: cold
times: { guest-boot: 0s }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { "HV[1-8]": { networks: [lan], memory: 256GiB } }
cluster:
  name: C
  address: 10.0.0.100
  groups:
    "VM[1-30]": { resources: { vm: { type: virtual-machine, memory: 4GiB } } }
scenario:
  - run: 30s
  - { fault: { node: HV1, do: power-off }, run: 5m }
  - expect: { group: "*", is: online }
"""
# The lines at which Next stops, each after the waits that end with it.
STOPS = """(async () => {
  const lines = [];
  for (it.go(0); ; ) {
    const before = state.sentence;
    await it.step(1);
    if (state.sentence === before) return lines;
    const { waits, event } = state.run.sentences[state.sentence];
    lines.push(...[...waits, event].map(one => one.say));
  }
})()"""


def printed(suite, lab):
    """The lines of the summary that `looksalive run` prints on a terminal."""
    ours, theirs = pty.openpty()
    environment = {**os.environ, "NO_COLOR": "1"}
    subprocess.run([suite.program, "run", lab], stdout=theirs, env=environment, check=True)
    text = os.read(ours, 1 << 16).decode()
    os.close(ours)
    os.close(theirs)
    return re.findall(r"^ +[\d.]+ s  (.*?)(?: \[\d+\])*\r$", text, re.M)


def next_stops_at_the_lines_of_the_summary(suite):
    lab = suite.write("hosts.lab.yaml", HOSTS)
    lines = printed(suite, lab)
    with suite.served(lab) as address:
        page = suite.open(address)
        stops = page.call("player", STOPS)
        check(10 < len(lines) < 40 and stops[:len(lines)] == lines, (stops, lines))
        page.call("player", "it.goToTime(30000)")
        page.click("[data-key=next]")
        page.sees("#story", "Event 1135")
        page.sees(".waited", "SameSubnetThreshold")
        before = page.call("store", "state.sentence")
        page.press(">")
        check(page.call("store", "state.sentence") == before + 1, "details cannot be reached")


def guests_stay_on_their_isolated_host_and_in_sight(suite):
    lab, path = suite.write("hosts.lab.yaml", HOSTS), f"{suite.folder}/hosts.svg"
    with suite.served(lab) as address:
        page = suite.open(address, (1366, 768))
        page.call("player", "it.goToTime(40000)")
        page.sees(".lost", "on HV1: node down")
        page.call("player", "it.goToTime(90000)")
        page.sees(".lost", "on HV1: Unmonitored")
        page.sees("[data-node=HV1] .chip", "Unmonitored")
        page.sees("#list", "Unmonitored")
        page.picture("unmonitored", whole=False)
        check(page.count(".unowned") == 0, "the guests have no owner node")
        check(not page.off_screen(".lost"), "the lost roles are out of sight")
        page.press("End")
        check(page.count(".lost") == 0, page.text(".lost"))
    suite.looksalive("run", lab, "--svg", path, "--svg-at", "90s")
    with open(path, encoding="utf-8") as file:
        check("on HV1: Unmonitored" in file.read(), "the file differs from the page")


def only_what_is_cut_is_drawn_cut(suite):
    cables = "[...document.querySelectorAll('.cut')].map(it => it.dataset.cable)"
    for name, lab, fault, wanted in [
        ("uplink", WIRED, "{ partition: { between: [e1, [w1, pc, files]] } }", (["lan-e"], 0)),
        ("adapter", WIRED, "{ nic: w1/lan-w, do: down }", (["w1"], 0)),
        ("node", HOSTS, "{ partition: { between: [HV1, 'HV[2-8]'] } }", (["HV1"], 0)),
        ("link", HOSTS, "{ link: [HV1, HV3], do: down }", ([], 1)),
        ("halves", HOSTS, "{ partition: { between: [[HV1, HV5], [HV2, HV3, HV4, 'HV[6-8]']] } }",
         ([], 1)),
    ]:
        small = lab.replace("VM[1-30]", "VM[1-8]")
        with suite.served(suite.write("cut.lab.yaml", small)) as address:
            page = suite.open(address)
            page.call("actions", f"it.perform({{ at: 15000, fault: {fault!r} }})")
            page.picture(f"cut-{name}", whole=False)
            drawn = (page.run(cables), page.count(".gap"))
            check(drawn[0] == wanted[0] and bool(drawn[1]) == bool(wanted[1]), (name, drawn))
            check(page.count(".bar[stroke-dasharray]") == 0, f"{name}: a whole bar is cut")
            check(page.count(".network.hurt") == 1, f"{name}: {page.count('.network.hurt')} titles")


def a_link_of_the_second_version_opens_at_its_time(suite):
    """Its frames were counted differently."""
    with suite.served("topologies/two-node-disk-witness.lab.yaml") as address:
        page = suite.open(address)
        place = page.call("store", """(({ frames, report, lab }) => {
          const { at } = frames.find(one => one.events?.some(it => /^fs1 fails over/.test(it.say)));
          return { version: 2, lab: lab.text, trace: report.trace, at: 3, stop: 2, time: at };
        })(state.run)""")
        page = suite.open(address + link(**place))
        page.sees("#story .say", "fs1 fails over")
        check(page.call("store", "state.time") == place["time"], "the moment differs")


def a_stalled_sql_server_serves_nobody(suite):
    with suite.served("11") as address:
        page = suite.open(address)
        page.button("Skip all questions")
        fault = "{ resource: orders/ag, do: stall }"
        page.call("actions", f"it.perform({{ at: 8000, fault: {fault!r} }})")
        page.call("player", "it.goToTime(14000)")
        page.sees(".client", "Waiting")


CASES = [
    next_stops_at_the_lines_of_the_summary, guests_stay_on_their_isolated_host_and_in_sight,
    only_what_is_cut_is_drawn_cut, a_stalled_sql_server_serves_nobody,
    a_link_of_the_second_version_opens_at_its_time,
]
