"""The start screen, the cluster manager and the tickets, by clicks alone."""

import contextlib
import json
import re
import statistics
import time
from pathlib import Path

from page_driver import check

# The address of the static page, if that is tested in place of a served one.
STATIC = []
LAPTOP = (1366, 768)
START = ("Roles", "FS1", "Start role")
# For each ticket with seed 1: a plausible wrong repair, and a right one. A click is the entry of
# the tree, the object, the entry of its menu, and the fields to change.
TICKETS = [
    ([("Roles", "FS1", "Preferred owners", {"Choice 1": "n2"}), START],
     [("Roles", "FS1/data", "Possible owners", {"n2": True}), START]),
    ([START], [("Roles", "FS1", "Properties", {"FailoverThreshold": "5"}), START]),
    ([("Cluster", "cluster", "Properties", {"CrossSubnetThreshold": "40"})],
     [("Cluster", "cluster", "Properties", {"SameSubnetThreshold": "20"})]),
    ([("Cluster", "", "Configure quorum", {"Witness": "No witness"})],
     [("Cluster", "", "Configure quorum", {"Witness": "Disk san/spare"})]),
    ([("Nodes", "n2", "Properties", {"NodeWeight": "1"})],
     [("Nodes", it, "Properties", {"NodeWeight": "1"}) for it in ["n2", "n3"]]),
    ([("Nodes", "n2", "Start cluster service", {})],
     [("Nodes", "n2", "Start cluster service", {"Option": "ClearQuarantine"})]),
    ([("Roles", "FS1", "Move", {}), START], [("Roles", "FS1/fs-name", "Repair"), START]),
    ([("Roles", "AG1", "Fail over", {})],
     [("Roles", "AG1/listener", "Properties", {"RegisterAllProvidersIP": "1"}),
      ("Roles", "AG1", "Stop role"), ("Roles", "AG1", "Start role")]),
    ([("Roles", "FS1/archive", "Take offline"), START],
     [("Roles", "FS1/server", "Dependencies", {"archive": False}),
      ("Roles", "FS1/archive", "Take offline"), ("Roles", "FS1/archive", "Remove"), START]),
    ([("Roles", "AG1", "Fail over", {"Allow data loss": True})],
     [("Roles", "AG1", "Resume data movement", {})]),
    ([("Nodes", "HV1", "Resume", {})],
     [("Cluster", "Cluster Group/Cluster Name", "Repair"),
      ("Cluster", "Cluster Group/Cluster Name", "Bring online"), ("Nodes", "HV1", "Resume", {})]),
    ([("Nodes", "n3", "Start cluster service", {})],
     [("Nodes", "n3", "Start cluster service", {"Option": "ForceQuorum"}), START]),
]
VIEWS = ["Cluster", "Nodes", "Storage", "Networks", "Cluster events", "Cluster log", "Roles"]


@contextlib.contextmanager
def start_screen(suite):
    with contextlib.nullcontext(STATIC[0]) if STATIC else suite.served() as address:
        page = suite.open(address, LAPTOP)
        page.run("Math.random = () => 0; true")
        yield page


def use(page, view, name, entry, fields=None):
    """Chooses a command, and returns the error or result that it shows."""
    page.click("#manager nav button", view)
    if name:
        page.click(f"[data-object='{name}']")
    page.click("dialog .act" if name else "#list button", entry)
    for label, value in (fields or {}).items():
        field = f'dialog [name="{label}"]'
        if isinstance(value, bool):
            page.click(field)
        elif page.count(f"{field} option"):
            page.select(field, value)
        else:
            page.type(field, value)
    if fields is not None:
        page.click("dialog button", "OK")
    shown = page.text("dialog[open]")
    if shown:
        page.click("dialog .close")
    return shown


def grade(page):
    page.button("Check my repair")
    page.sees("#ticket [role=status]", "olved")
    return page.text("#ticket [role=status]")


def is_accessible(page, name):
    page.picture(name, whole=False)
    check(not page.violations(), (name, page.violations()))


def tickets_are_solved_by_clicks(suite):
    with start_screen(suite) as page:
        problems = []
        for number, (wrong, right) in enumerate(TICKETS, 1):
            page.click(f"[data-lab=ticket-{number}]")
            for view in VIEWS:
                page.click("#manager nav button", view)
                check(not re.search("fault:|do:|had happened", page.text("#app")), (number, view))
            results = [grade(page)]
            for click in wrong:
                use(page, *click)
            results.append(grade(page))
            page.button("Start again")
            errors = [use(page, *click) for click in right]
            results.append(grade(page))
            if ["✓ Solved" in it for it in results] != [False, False, True] or any(errors):
                problems.append((number, results, errors))
            if (number == 10) != ("were lost" in results[1]):
                problems.append((number, results[1]))
            page.picture(f"ticket-{number}", whole=False)
            page.button("Home")
        check(not problems, problems)
        handed = json.loads(page.call("notebook", "it.handIn('A student')"))
        handed[0]["history"] = []
        path = suite.write("tickets.json", json.dumps(handed))
        rows = json.loads(suite.looksalive("lessons", "grade", path, "--format", "json"))
        check([it["right"] for it in rows] == [False] + [True] * 11, rows)


def a_course_is_followed(suite):
    with start_screen(suite) as page:
        page.button("Create a cluster")
        page.click("dialog button", "OK")
        failback = {"AutoFailbackType": "1", "FailbackWindowStart": "4", "FailbackWindowEnd": "5"}
        for click, words in [
            (("Nodes", "", "Add node", {"Server": "SVR2"}), "SVR2✓ Up"),
            *[(("Storage", f"san/disk{it}", "Add to"), f"Cluster Disk {it}✓") for it in "123"],
            (("Roles", "", "Add file server", {}), "Clients are served"),
            (("Roles", "FS2", "Add file share", {}), "Docs✓ Online"),
            (("Roles", "FS2", "Properties", failback), "FS2✓"),
            (("Roles", "FS2", "Preferred owners", {"Choice 1": "SVR1"}), "FS2✓"),
            (("Roles", "FS2", "Move", {"To": "SVR2"}), "SVR2Clients are served"),
            (("Cluster", "", "Configure quorum", {"Witness": "Disk san/disk3"}), "3 of 3 votes"),
            (("Nodes", "SVR2", "Stop cluster service"), "SVR2✕ Down"),
            (("Nodes", "SVR2", "Start cluster service", {}), "SVR2✓ Up"),
            (("Storage", "Available Storage/Cluster Disk 2", "Add to Cluster"), "Shared Volume"),
        ]:
            error = use(page, *click)
            check(not error and words in page.text("#list"), (click, error, page.text("#list")))
        volume, witness = page.run(
            "[...document.querySelectorAll('[data-object]')].map(it => it.dataset.object)")[1:]
        check(not use(page, "Storage", volume, "Write a test", {}), "the write fails")
        check("hello" in use(page, "Storage", volume, "Read the", {"On": "SVR2"}), "no file")
        for entry, is_offline in [("Take offline", True), ("Bring online", False)]:
            error = use(page, "Storage", witness, entry)
            check(not error and ("Offline" in page.text("#list")) == is_offline, (entry, error))
        check("findings" in use(page, "Cluster", "", "Validate"), "there is no report")
        check("ERROR_" in use(page, "Roles", "FS2/FS2", "Remove"), "a refusal lacks its error")


# Each command of each menu, with the first choice of its fields.
COMMANDS = """(async () => {
  const { manager, manager: { cluster } } = state;
  const { newRoles } = await import('page/wizards.mjs');
  const all = [it.quorum(cluster), it.addNode(manager), it.ofCluster(cluster), newRoles(cluster),
    it.ofNode(cluster.nodes[0].name, manager), it.ofType('x'), it.ofFaultDomain('x', cluster),
    cluster.groups.map(one => it.ofGroup(one, cluster)), cluster.disks.map(it.ofFreeDisk),
    cluster.resources.map(one => it.ofResource(one, cluster))].flat(2);
  const value = kind => Array.isArray(kind) ? kind[0] ?? 'x' : kind === true ? '' : kind || 'x';
  return all.flatMap(one => one.make(...Object.values(one.fields).map(value)).requests);
})()"""


def every_operation_has_a_control(suite):
    schema = json.loads(next(Path("schemas").glob("admin*.json")).read_text(encoding="utf-8"))
    wanted = {it["properties"]["action"]["const"] for it in schema["$defs"]["Operation"]["oneOf"]}
    check(len(wanted) > 40, wanted)
    with start_screen(suite) as page:
        for lab in ["availability-group", "virtual-machines", "two-node-disk-witness"]:
            page.click(f"[data-lab={lab}]")
            check(not page.count(".card.off") and page.count(".chip.online"), f"{lab} opens broken")
            page.button("Administer")
            for request in page.call("commands", COMMANDS):
                if (action := request.get("operation", {}).get("action")) in wanted:
                    check(page.call("administered", f"it.ask({json.dumps(request)})"), request)
                    wanted.remove(action)
            page.button("Home")
    check(not wanted, f"no menu has {wanted}")


def the_new_views_are_accessible(suite):
    with start_screen(suite) as page:
        for mode in ["laptop", "projector"]:
            for name, button in [("audit", "Audit a sample"), ("logs", "Explain a sample")]:
                page.button(button)
                page.settle()
                is_accessible(page, f"{mode}-{name}")
                page.call("store", "it.update({ view: 'start' })")
            is_accessible(page, f"{mode}-start")
            page.click("[data-lab=ticket-9]")
            for view in VIEWS:
                page.click("#manager nav button", view)
                page.settle()
                is_accessible(page, f"{mode}-{view}")
            page.run("document.querySelector('[data-object]').focus()")
            page.press("Enter")
            page.sees("dialog :focus", "Start role")
            is_accessible(page, f"{mode}-menu")
            page.click("dialog .act", "Properties")
            is_accessible(page, f"{mode}-sheet")
            page.click("dialog .close")
            times = []
            for entry in ["Stop role", "Start role"] * 2:
                page.click("[data-object=PRINT]")
                began = time.monotonic()
                page.click("dialog .act", entry)
                times.append(time.monotonic() - began)
            print(f"  a click in the manager: median {statistics.median(times) * 1000:.0f} ms")
            page.call("store", "it.update({ view: 'start' })")
            page.press("p")


def a_running_ticket_is_repaired(suite):
    suite.looksalive("up", "ticket-1", "--speed", "10")
    try:
        with suite.served("--live") as address:
            page = suite.open(address, LAPTOP)
            suite.looksalive("lessons", "check", code=1)
            suite.looksalive("events", code=64)
            suite.looksalive("heal", code=64)
            page.click("#manager nav button", "Cluster log")
            page.type("#list [type=search]", "rcm fs1")
            page.sees("#cluster-log", "FS1")
            page.click("#manager nav button", "Cluster events")
            page.click("#list .link", "1135")
            page.sees("dialog", "Usual causes")
            page.click("dialog .close")
            check(not any(use(page, *click) for click in TICKETS[0][1]), "a click fails")
            check("✓ Solved" in grade(page), grade(page))
            suite.looksalive("lessons", "check")
    finally:
        suite.looksalive("down")


def a_lab_of_processes_is_administered(suite):
    suite.looksalive("up", "real-time", "--wait")
    try:
        with suite.served("--live") as address:
            page = suite.open(address, LAPTOP)
            page.button("Administer")
            check(not use(page, "Roles", "app", "Move", {"To": "n3"}), "the move fails")
            suite.looksalive("expect", "{ role: app, is: online, node: n3, within: 30s }")
            refusal = use(page, "Roles", "app/prog", "Properties", {"CommandLine": "true"})
            check("could start a program" in refusal, refusal)
    finally:
        suite.looksalive("down")


CASES = [
    tickets_are_solved_by_clicks, a_course_is_followed, every_operation_has_a_control,
    the_new_views_are_accessible,
]
