"""Tickets, a course and running labs in the console, by clicks alone."""

import contextlib
import json
import re
from pathlib import Path

from page_driver import check

# The address of the static page, if that is tested in place of a served one.
STATIC = []
# Seconds for which somebody reads the page before the first click.
READING = 4
LAPTOP = (1366, 768)
START = ("roles", "FS1", "Start role")
VOTE = {"common NodeWeight": "1"}
# For each ticket with seed 1: a plausible wrong repair, and a right one. A click is the list, the
# object, the entry of its menu, and the fields to change.
TICKETS = [
    ([("roles", "FS1", "Properties", {"common PreferredOwners n2": True}), START],
     [("roles", "FS1/data", "Properties", {"possible owners n2": True})]),
    ([START], [("roles", "FS1", "Properties", {"common FailoverThreshold": "5"}), START]),
    ([("cluster", "CLU1", "Properties", {"common CrossSubnetThreshold": "40"})],
     [("cluster", "CLU1", "Properties", {"common SameSubnetThreshold": "20"})]),
    ([("cluster", "CLU1", "Configure quorum", {"kind": "none"})],
     [("cluster", "CLU1", "Configure quorum", {"disk": "san/spare"})]),
    ([("nodes", "n2", "Properties", VOTE)],
     [("nodes", it, "Properties", VOTE) for it in ["n2", "n3"]]),
    ([("nodes", "n2", "Start cluster service > Normally")],
     [("nodes", "n2", "Start cluster service > Clear its quarantine")]),
    ([("roles", "FS1", "Move > Best"), START], [("roles", "FS1/fs-name", "Repair"), START]),
    ([("roles", "AG1", "Fail over > SQL1")],
     [("roles", "AG1/listener", "Properties", {"private RegisterAllProvidersIP": "1"}),
      ("roles", "AG1", "Stop role"), ("roles", "AG1", "Start role")]),
    ([("roles", "FS1/archive", "Take offline"), START],
     [("roles", "FS1/server", "Properties", {"depends archive": ""}),
      ("roles", "FS1/archive", "Take offline"), ("roles", "FS1/archive", "Remove", {})]),
    ([("roles", "AG1", "Force failover, with data loss > SQL1")],
     [("roles", "AG1", "Resume data movement > SQL1")]),
    ([("nodes", "HV1", "Resume > Do not")],
     [("cluster", "Cluster Group/Cluster Name", "Repair"),
      ("cluster", "Cluster Group/Cluster Name", "Bring online"),
      ("nodes", "HV1", "Resume > Do not")]),
    ([("nodes", "n3", "Start cluster service > Normally")],
     [("nodes", "n3", "Start cluster service > Force quorum")]),
    ([("nodes", "n2", "Start cluster service > Normally")],
     [("nodes", "n2", "Start cluster service > Normally"), ("nodes", "n2", "Resume > Do not")]),
]
LISTS = ["cluster", "nodes", "disks", "networks", "events", "log", "roles"]


@contextlib.contextmanager
def address_of_page(suite):
    with contextlib.nullcontext(STATIC[0]) if STATIC else suite.served() as address:
        yield address


@contextlib.contextmanager
def start_screen(suite, **options):
    with address_of_page(suite) as address:
        page = suite.open(address, LAPTOP, **options)
        page.run("Math.random = () => 0; true")
        yield page


def open_lab(page, shelf, name):
    """Opens any lab of a shelf of the start screen."""
    if shelf == "Labs":
        page.click("[aria-label=Labs] > .link")
    page.click(f"{'dialog' if shelf == 'Labs' else '#start'} [data-lab={name}]")


def fill(page, fields):
    """Changes fields of the open sheet, on whichever of its tabs they are."""
    for name, value in fields.items():
        field = f'dialog [name="{name}"]'
        for tab in range(1, page.count("dialog [role=tab]") + 1):
            if not page.count(field):
                page.click(f"dialog [role=tab]:nth-child({tab})")
        if isinstance(value, bool):
            page.click(field)
        elif page.count(f"{field}[type=radio]"):
            page.click(f'{field}[value="{value}"]')
        elif page.count(f"{field} option"):
            page.select(field, value)
        else:
            page.type(field, value)


def confirm(page):
    """Ends the open sheet, and returns the error or result that is shown then."""
    while page.text("dialog .main") == "Next" and not page.count("dialog .main:disabled"):
        page.click("dialog .main")
    page.click("dialog .main")
    return close_dialog(page)


def close_dialog(page):
    shown = page.text("dialog[open]")
    if shown:
        page.click("dialog .close")
    return shown


def open_menu(page, view, name):
    page.show(view)
    if view != "disks" and "/" in name:
        page.click(f"#list [data-object='{name.split('/')[0]}']")
    page.click(f"[data-object='{name}']", button="right")


def use(page, view, name, entry, fields=None):
    """Chooses a command, and returns the error or result that it shows."""
    open_menu(page, view, name)
    page.choose(entry)
    if fields is None:
        return close_dialog(page)
    fill(page, fields)
    return confirm(page)


def start_again(page):
    page.click("#history button", "Start again")
    page.click("dialog .main")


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
            open_lab(page, "Tickets", f"ticket-{number}")
            for view in LISTS:
                page.show(view)
                check(not re.search("fault:|do:|had happened", page.text("#app")), (number, view))
            results = [grade(page)]
            for click in wrong:
                use(page, *click)
            results.append(grade(page))
            start_again(page)
            errors = [use(page, *click) for click in right]
            results.append(grade(page))
            if [it.startswith("Solved") for it in results] != [False, False, True] or any(errors):
                problems.append((number, results, errors))
            if (number == 10) != ("were lost" in results[1]):
                problems.append((number, results[1]))
            page.picture(f"ticket-{number}", whole=False)
            page.home()
        check(not problems, problems)
        handed = json.loads(page.call("notebook", "it.handIn('A student')"))
        handed[0]["history"] = [{"text": "Start-Sleep 1", "requests": [], "seconds": 1}]
        path = suite.write("tickets.json", json.dumps(handed))
        rows = json.loads(suite.looksalive("lessons", "grade", path, "--format", "json"))
        check([it["right"] for it in rows] == [False] + [True] * 12, rows)


def create_cluster(page):
    page.button("Create a cluster")
    page.click("dialog .main")


def a_course_is_followed(suite):
    cluster = ("cluster", "CLUSTER1")
    failback = {"common AutoFailbackType": "1", "window": "between",
                "common FailbackWindowStart": "4", "common FailbackWindowEnd": "5",
                "common PreferredOwners SVR1": True}
    with start_screen(suite) as page:
        create_cluster(page)
        for click, view, words in [
            ((*cluster, "Add node", {"Server": "SVR2"}), "nodes", "SVR2Up"),
            *[(("disks", f"san/disk{it}", "Add to", {}), "disks", f"Cluster Disk {it}Online")
              for it in "123"],
            ((*cluster, "Add role > File server", {}), "roles", "FS1OnlineFile Server"),
            (("roles", "FS1", "Add resource > File share", {}), "roles", "DocsOnlineFile Share"),
            (("roles", "FS1", "Properties", failback), "roles", "FS1Online"),
            (("roles", "FS1", "Move > SVR2"), "roles", "File ServerSVR2"),
            ((*cluster, "Configure quorum", {"kind": "disk", "disk": "san/disk3"}), "cluster",
             "3 of 3 votes"),
            (("nodes", "SVR2", "Stop cluster service"), "nodes", "SVR2Down"),
            (("nodes", "SVR2", "Start cluster service > Normally"), "nodes", "SVR2Up"),
            (("disks", "san/disk2", "Add to Cluster Shared"), "disks",
             r"C:\ClusterStorage\Volume1"),
        ]:
            error = use(page, *click)
            page.show(view)
            shown = page.text("#list") + page.text("#details")
            check(not error and words in shown, (click, error, shown))
        page.show("roles")
        check(page.count("#list tbody tr") == 1, "the shared volume is among the roles")
        check(not use(page, "disks", "san/disk2", "Write a test", {}), "the write fails")
        check("hello" in use(page, "disks", "san/disk2", "Read the", {"Node": "SVR2"}), "no file")
        for entry, is_offline in [("Take offline", True), ("Bring online", False)]:
            error = use(page, "disks", "san/disk3", entry)
            check(not error and ("Offline" in page.text("#list")) == is_offline, (entry, error))
        check("finding" in use(page, *cluster, "Validate"), "there is no report")
        refusal = use(page, "roles", "FS1/FS1", "Remove", {})
        check("ERROR_" in refusal, f"a refusal lacks its error: {refusal}")
        check(not use(page, *cluster, "Add node", {"Server": "SVR3"}), "SVR3 is not added")
        check(not use(page, "nodes", "SVR3", "Evict", {}), "SVR3 is not evicted")
        check("SVR3" not in page.text("#list"), "an evicted node stays in the list")


# The requests of every entry of every menu. Each field of a sheet gets another value.
REQUESTS = """(async () => {
  const { ask } = await import('page/queries.mjs');
  const { LISTS, resourceRows } = await import('page/lists.mjs');
  const scene = { run: state.run, now: state.run.snapshots[state.frame] };
  const { snapshot } = await ask({ do: 'snapshot' });
  const objects = [...Object.values(LISTS).flatMap(list => list.rows(scene)),
    ...scene.run.topology.groups.flatMap(role => resourceRows(scene, role.name))];
  const leaves = all => all.flatMap(one => one.entries ? leaves(one.entries) : [one]);
  const entries = objects.flatMap(one => leaves(it.menuOf(scene, one).flat()));
  const choices = { kind: 'none', Type: 'Rack' };
  const changed = ({ make, present }) =>
    make?.(Object.fromEntries(Object.keys(present).map(key => [key, choices[key] ?? 'x'])));
  return entries.flatMap(one => (one.click ?? changed(one.sheet(snapshot, scene)))?.requests ?? []);
})()"""


def every_operation_has_a_control(suite):
    schema = json.loads(next(Path("schemas").glob("admin*.json")).read_text(encoding="utf-8"))
    wanted = {it["properties"]["action"]["const"] for it in schema["$defs"]["Operation"]["oneOf"]}
    check(len(wanted) > 40, wanted)
    with start_screen(suite) as page:
        for lab in ["availability-group", "virtual-machines", "file-server"]:
            open_lab(page, "Labs", lab)
            check(not page.count(".card.off") and page.count(".chip.online"), f"{lab} opens broken")
            for request in page.call("menu", REQUESTS):
                if (action := request.get("operation", {}).get("action")) in wanted:
                    check(page.call("queries", f"it.ask({json.dumps(request)})"), request)
                    wanted.remove(action)
            page.home()
        create_cluster(page)
        wanted -= {it.get("operation", {}).get("action") for it in page.call("menu", REQUESTS)}
    check(not wanted, f"no menu has {wanted}")


def waiting_solves_nothing_and_force_is_named(suite):
    with start_screen(suite) as page:
        open_lab(page, "Tickets", "ticket-6")
        for _ in range(13):
            page.button("+ 10 min")
        check(grade(page).startswith("Not solved"), grade(page))
        start_again(page)
        use(page, "nodes", "n2", "Stop cluster service")
        use(page, "nodes", "n2", "Start cluster service > Force quorum")
        check("forc" in grade(page).lower(), grade(page))


def a_running_ticket_is_repaired(suite):
    suite.looksalive("up", "ticket-1", "--speed", "10")
    try:
        with suite.served("--live") as address:
            page = suite.open(address, LAPTOP)
            suite.looksalive("lessons", "check", code=1)
            suite.looksalive("events", code=64)
            suite.looksalive("heal", code=64)
            check(page.text("[data-node=n1] .state") == "unreachable", page.text("#lab"))
            check(not page.call("store", "state.run.lab.text"), "the page has the ticket's file")
            page.show("log")
            page.type("#list [type=search]", "rcm fs1")
            page.sees("#cluster-log", "FS1")
            page.show("events")
            page.click("#list .link", "1135")
            page.sees("dialog", "Usual causes")
            page.click("dialog .close")
            check(not any(use(page, *click) for click in TICKETS[0][1]), "a click fails")
            page.sees("#list", "FS1Online")
            check(grade(page).startswith("Solved"), grade(page))
            suite.looksalive("lessons", "check")
    finally:
        suite.looksalive("down")


def a_lab_of_processes_is_administered(suite):
    suite.looksalive("up", "real-time", "--wait")
    try:
        with suite.served("--live") as address:
            page = suite.open(address, LAPTOP)
            check(not use(page, "roles", "app", "Move > n3"), "the move fails")
            suite.looksalive("expect", "{ role: app, is: online, node: n3, within: 30s }")
            refusal = use(page, "roles", "app/prog", "Properties", {"private CommandLine": "true"})
            check("could start a program" in refusal, refusal)
            page.click("#list button", "Add role")
            closed = page.texts(".menu [aria-disabled]")
            check(sum("Only in the simulator" in it for it in closed) == 2, closed)
    finally:
        suite.looksalive("down")


CASES = [
    tickets_are_solved_by_clicks, a_course_is_followed, every_operation_has_a_control,
    waiting_solves_nothing_and_force_is_named,
]
