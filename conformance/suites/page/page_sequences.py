"""Drawn sequences of actions, undos, rewinds and reloads: link, copy and store agree with the view.

SEQUENCES="3 17" plays only those seeds.
"""

import json
import os
import random
import re
import subprocess
from typing import Any

from browser import Failure
from page_driver import Suite, Tab, check
from page_manager import LAPTOP, close_dialog, confirm, create_cluster, fill, open_lab

LABS = ["two-node-disk-witness", "three-node-majority", "availability-group", "virtual-machines",
        "two-site-stretch", "three-node-shared-volume", "ticket-1", "ticket-8", "ticket-9", "own"]
# The state of a snapshot that a user sees in the picture and the lists.
SEEN = """(({ nodes, groups, cluster, properties }) => ({
  members: cluster.members, witness: cluster.witness?.name, properties,
  nodes: Object.entries(nodes).map(([name, it]) => [name, it.life, it.state]).sort(),
  roles: Object.fromEntries(Object.entries(groups).filter(it => it[1]).sort()),
}))"""
SHOWN = f"""({{ time: state.time, ...{SEEN}(state.run.snapshots[state.frame]),
  actions: it.actionsDone(), clients: state.run.clients }})"""
# Carries out the entry at a share of all that can be chosen without a form, and gives its label.
ACTION = """(async () => {
  const { LISTS, resourceRows } = await import('page/lists.mjs');
  const { rolesOf } = await import('page/objects.mjs');
  const scene = { run: state.run, now: state.run.snapshots[state.frame] };
  const objects = [...Object.values(LISTS).flatMap(list => list.rows(scene)),
    ...rolesOf(scene).flatMap(role => resourceRows(scene, role.name))];
  const usable = all => all.filter(one => !one.isDisabled)
    .flatMap(one => one.entries ? usable(one.entries) : one.click && !one.click.isRead ? one : []);
  const menus = objects.map(one => usable(it.menuOf(scene, one).flat())).filter(one => one.length);
  const menu = menus[Math.floor(%f * menus.length)];
  const entry = menu[Math.floor(%f * menu.length)];
  await it.choose({ ...entry, warning: undefined });
  return entry.click.label;
})()"""
# The last moment of a lab file's scenario, before its faults are healed.
END_OF_COPY = f"""(async () => {{
  const run = await it.play({{ lab: %s, acts: [], seed: state.run.seed }});
  const end = run.report.steps.findLast(one => one.step === 'expect').at;
  const heals = one => one.at >= end - 0.001 && one.events?.some(({{ fault }}) => fault < 0);
  const last = run.frames.findIndex(one => one.at > end + 0.001 || heals(one));
  return {SEEN}(run.snapshots.at(last < 0 ? -1 : last - 1));
}})()"""


def describe(page: Tab, draw: random.Random) -> str:
    """Changes a role through its sheet."""
    page.show("roles")
    names = page.texts("#list tbody td:first-child")
    if not names:
        return "no role"
    page.click(f"#list [data-object='{draw.choice(names)}']", button="right")
    page.choose("Properties")
    if not page.count("dialog form"):
        return close_dialog(page)[:30]
    key = draw.choice(["common Description", "common Name"])
    fill(page, {key: f"new {draw.randrange(1000)}"})
    confirm(page)
    return key


def step(page: Tab, draw: random.Random) -> str:
    kind = draw.choice(["act"] * 5 + ["rewind", "rewind", "end", "undo", "reload", "sheet", "wait"])
    if kind == "act":
        kind = page.call("menu", ACTION % (draw.random(), draw.random()))
    elif kind == "rewind":
        start, end = page.call("store", "[state.run.frames[0].at, state.run.frames.at(-1).at]")
        page.call("player", f"it.goToTime({round(draw.uniform(start, end))})")
    elif kind == "sheet":
        kind = describe(page, draw)
    elif kind == "reload":
        before = page.call("history", SHOWN)
        page.reload()
        after = page.call("history", SHOWN)
        check(after["actions"] == before["actions"], f"a reload changes {before} to {after}")
    else:
        page.run("document.activeElement.blur()")
        page.button("+ 1 min") if kind == "wait" else page.press("u" if kind == "undo" else "End")
    page.wait()
    close_dialog(page)
    return kind


def differences(one: Any, other: Any, path: str = "") -> dict[str, Any]:
    """The values of `one` that `other` does not have, with its own, by their paths."""
    if not isinstance(one, dict) or not isinstance(other, dict):
        return {} if one == other else {path: (one, other)}
    keys = one.keys() | other.keys() if path else one.keys()
    return {place: it for key in keys
            for place, it in differences(one.get(key), other.get(key), f"{path}/{key}").items()}


def copy_ends_as_shown(suite: Suite, page: Tab, shown: dict[str, Any]) -> None:
    text = page.call("queries", "it.copyOfMoment()")
    steps = text[text.rfind("scenario:"):]
    seed, is_ticket = page.call("store", "[state.run.seed, Boolean(state.run.ticket)]")
    path = suite.write("copy.lab.yaml", text)
    done = subprocess.run([suite.program, "run", path, "--seed", seed, "--format", "json"],
                          capture_output=True, text=True, check=False)
    check(done.returncode in (0, 1, 2), f"the copy does not run: {done.stderr[-700:]}{steps}")
    report = json.loads(done.stdout)
    failed = [it for it in report["steps"] if it["verdict"] != "passed"]
    # Clients judge for themselves: they may have lost writes, or never have written.
    is_sound = report["verdict"] == "passed" or report.get("workloads")
    check(is_sound and not failed, f"the copy does not pass: {report.get('why')} {failed}{steps}")
    ending = page.call("runs", END_OF_COPY % json.dumps(text))
    # The copy lets a cluster finish reacting. At the end of a history it has done that.
    run = "await (await import('page/runs.mjs')).play(it.untilNow())"
    settled = page.call("queries", f"{SEEN}(({run}).snapshots.at(-1))")
    if page.call("actions", "it.actionTime() === undefined"):
        check(not differences(settled, shown), differences(settled, shown))
    # A ticket does not show why a node is silent.
    wrong = differences({**ending, **({"nodes": settled["nodes"]} if is_ticket else {})}, settled)
    # The copy of a ticket sets it up as a scenario, so its clock reads differently.
    wrong = {path: it for path, it in wrong.items() if not (is_ticket and path.endswith("Time"))}
    check(not wrong, f"the copy and the page differ in {wrong}: {steps}")


def work_is_kept(page: Tab, shown: dict[str, Any]) -> None:
    page.home()
    page.reload()
    check(page.count("#work li") <= 1, page.texts("#work li"))
    if shown["actions"]:
        page.click("#work .item")
        kept = page.call("history", "it.actionsDone()")
        check(kept == shown["actions"], f"the store has {kept}, not {shown['actions']}")


def sequence(suite: Suite, page: Tab, other: Tab, seed: int, done: list[str]) -> None:
    draw, lab = random.Random(seed), LABS[seed % len(LABS)]
    page.run(f"Math.random = () => {draw.random()}; true")
    if lab == "own":
        create_cluster(page)
    else:
        open_lab(page, "Tickets" if lab.startswith("ticket") else "Labs", lab)
    for _ in range(draw.randint(3, 7)):
        done.append(step(page, draw))
    shown = page.call("history", SHOWN)
    address = page.call("link", "it.linkToMoment(state.run)")
    other.call("link", f"(history.pushState(null, '', {re.sub('^[^#]*', '', address)!r}), "
                       "await it.followLink())")
    linked = other.call("history", SHOWN)
    check(linked == shown, f"the link and the page differ in {differences(linked, shown)}")
    copy_ends_as_shown(suite, page, shown)
    work_is_kept(page, shown)


def play(suite: Suite, address: str, seeds: range) -> None:
    """Links are opened on another server, which has neither the store nor the kept simulations."""
    wanted = [int(it) for it in os.environ.get("SEQUENCES", "").split()] or seeds
    failures = []
    with suite.served() as elsewhere:
        other, page = suite.open(elsewhere, LAPTOP), suite.open(address, LAPTOP)
        for seed in wanted:
            done: list[str] = []
            try:
                sequence(suite, page, other, seed, done)
            except Failure as why:
                failures.append(f"sequence {seed}, after {done}: {why}")
            page.run("localStorage.clear(); history.pushState(null, '', '#start')")
            page.page.reload()
            page.wait()
    check(not failures, "\n\n".join(failures))
