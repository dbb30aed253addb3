"""page.py PROGRAM CHROMIUM FOLDER [PICTURES]: uses the page of `looksalive open` as people do."""

import json
import re
import subprocess
import sys

import page_building
import page_clients
import page_history
import page_lessons
import page_manager
import page_picture
import page_sequences
import page_sheets
import page_store
import page_summary
import page_work
import page_workspace
from page_driver import Suite, check, link

LAB = "topologies/two-node-disk-witness.lab.yaml"
STRETCH = "topologies/two-site-stretch.lab.yaml"
SAY = "#story .say"


def breaks_undoes_and_shares(suite):
    with suite.served(LAB) as address:
        page = suite.open(address)
        page.sees(SAY, "fs1 is online on n1")
        page.click("[data-key=next]")
        page.sees(SAY, "n1 loses power")
        page.picture("desktop")
        page.click("[data-key=next]")
        page.sees(SAY, "detected as down")
        page.act("node n2", "Cut its power")
        page.sees(SAY, "n2 loses power")
        check(page.count(".pale") > 0, "the old future is gone")
        page.picture("broken")
        other = suite.open(page.call("link", "it.currentLink()"))
        other.sees(SAY, "n2 loses power")
        check("differs" not in other.text("#note"), "it warns")
        page.page.ask("Page.bringToFront")
        page.click("[data-key=undo]")
        page.sees(SAY, "detected as down")
        check(page.count(".pale") == 0, "the undone future stays")
        page.tool("Copy as lab file")
        copied = page.value("dialog textarea")
        check(re.search(r"fault: \{ node: owner-of\(fs1\), do: power-off \}", copied), copied)


def every_menu_entry_can_be_done(suite):
    refusals = """(async () => {
      const { request } = await import('page/backend.mjs');
      const things = [...document.querySelectorAll('#lab [data-key]')].map(it => it.dataset.key);
      const usable = all => all.filter(one => !one.isDisabled)
        .flatMap(one => one.entries ? usable(one.entries) : [one]);
      const [scene, refused] = [{ run: state.run, now: state.run.snapshots[state.frame] }, []];
      for (const [kind, ...name] of things.map(it => it.split(' '))) {
        const entries = usable(it.menuOf(scene, { kind, name: name.join(' ') }).flat());
        const forms = entries.flatMap(({ label, click, step }) =>
          step ? [{ label, step }] : click?.requests[0].do === 'fault' ? [click] : []);
        for (const act of forms) {
          const acts = [{ ...act, at: state.time + 0.001 }];
          const run = await request('play', { ...state.request, acts, without_copy: true });
          const row = run.report?.steps.find(it => !it.line && it.verdict !== 'passed');
          // A cluster without quorum refuses commands, or never answers them.
          const isOwn = /^the cluster refused|^no answer came/.test(row?.detail);
          if (run.error || (row && !isOwn)) refused.push([act.label, run.error ?? row.detail]);
        }
      }
      return [things.length, refused];
    })()"""
    for lab, time in [(STRETCH, 2000), (LAB, 20000), ("11", 8000), ("12", 8000)]:
        with suite.served(lab) as address:
            page = suite.open(address)
            page.call("player", f"it.goToTime({time})")
            things, refused = page.call("menu", refusals)
            check(things > 5 and not refused, f"{lab}: {things} things, refused: {refused}")


def one_node_is_powered_on_again(suite):
    with suite.served("6") as address:
        page = suite.open(address)
        page.button("Skip all questions")
        page.press("End")
        page.act("node n2", "Power it on")
        page.press("End")
        states = [page.text(f"[data-node=n{it}] .state") for it in (1, 2, 3)]
        check(states == ["off", "Up", "off"], states)


def the_mechanism_is_shown(suite):
    with suite.served("3") as address:
        page = suite.open(address)
        page.button("Skip all questions")
        page.sees(".client", "A client of filesServed by n1")
        check(re.search(r"LooksAlive [0-5] s ago", page.text("#mechanism")), "no poll is shown")
        check((page.count(".beat"), page.count(".missed")) == (2, 0), "heartbeats do not arrive")
        for _ in range(7):
            page.press(".")
        page.sees("#mechanism", "n2 misses n1: 7 of 10 heartbeats SameSubnetThreshold")
        page.sees(".client", "Waiting 0:0")
        check(page.count(".missed[data-beat='n1 n2']") == 1, "the missed heartbeat is not drawn")
        page.picture("heartbeats")
        page.press(" ")
        page.sees("#mechanism", "n2 challenges san/quorum")
        page.press(" ")
        page.press("End")
        page.sees(".client", "Served by n2")
        for table, row in [
            ("roles", "filesOnlineFile Servern2Medium"), ("nodes", "n1Down1"),
            ("disks", "OnlineDisk Witness in Quorumn21.00 GBsan/quorum"),
            ("networks", "lanUpCluster and Client10.30.3.0/24"),
        ]:
            page.show(table)
            page.sees("#list", row)


def what_a_scenario_adds_is_drawn(suite):
    lab = suite.write("later.lab.yaml", """lab: 6
name: later
networks: { lan: { subnet: 10.1.0.0/24 } }
nodes: { "n[1-4]": { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { quorum: 1GiB } } }
cluster: { name: C, address: 10.1.0.100, members: [n1, n2, n3] }
scenario:
  - run: 10s
  - { do: add, node: n4, run: 70s }
  - { do: quorum, witness: { disk: san/quorum }, run: 30s }
""")
    with suite.served(lab) as address:
        page = suite.open(address)
        page.sees(".thing.witness", "disk witness")
        page.sees("#votes", "5 of 5 votes")
        check(page.count(".card") == 4, "the new node is not drawn")
        page.call("player", "it.goToTime(5000)")
        check((page.count(".card"), page.count(".witness")) == (3, 0), "they are drawn too early")


def a_link_of_the_second_version_opens(suite):
    """As a6d804d0 wrote them, with the index of a question."""
    with suite.served() as address:
        task = [1, "{ do: start, node: n5, force-quorum: true }"]
        page = suite.open(address + link(version=2, name="split-brain-and-forced-quorum", time=9e6,
                                         at=40, stop=12, acts=[], deed=task, until=0, build=False))
        page.sees("[data-node=n5]", "forced quorum")


def a_link_of_the_first_version_opens(suite):
    """As cb1af707 wrote them, with lines at which the lessons have other things today."""
    what_if = ("#NY3BCoMwEET_Zc6haOK2Mb9SetgmK1iwKXEvIv57V0pvj5nHzA6dF0EKQzfe_IUoOLAi9VeDVesHyUcHbZ"
               "zNQixjDMycY3kSSw-TRIo1J3LWFem-o06TNCMaXPf4DXr6HxyWvPk8xcKv2mbdcHwB")
    with suite.served() as address:
        page = suite.open(address + what_if)
        page.press("End")
        states = [page.text(f"[data-node=n{it}] .state") for it in (1, 2, 3)]
        check(states == ["off", "off", "Up"], f"'only two lose power' gives {states}")
        deed = [44, "{ do: start, node: n5, force-quorum: true }"]
        page = suite.open(address + link(name="split-brain-and-forced-quorum", time=9e6, deed=deed))
        page.sees("[data-node=n5]", "forced quorum")


def a_link_of_the_third_version_opens(suite):
    """As 2b1821de wrote them, with an action that has neither a sentence nor a cmdlet."""
    with suite.served() as address, open(LAB, encoding="utf-8") as lab:
        acts = [{"at": 2000.001, "fault": "{ node: n2, do: power-off }"}]
        page = suite.open(address + link(version=3, lab=lab.read(), acts=acts, time=9000, at=30,
                                         stop=5, until=0, teach=False, build=False))
        page.sees("[data-node=n2] .state", "off")
        page.sees("#history", "node: n2, do: power-off")


def a_running_lab_is_watched_and_broken(suite):
    suite.looksalive("up", LAB)
    try:
        with suite.served("two-node-disk-witness") as address:
            page = suite.open(address)
            page.sees("[data-node=n2] .state", "Up")
            page.act("node n2", "Cut its power")
            page.sees("[data-node=n2] .state", "off")
            nodes = json.loads(suite.looksalive("inspect", "--format", "json"))["nodes"]
            check(nodes[1]["machine"] == "off", nodes)
            page.picture("live")
            page.act("node n2", "Power it on")
            page.until("!document.querySelector('[data-node=n2]').matches('.off')")
            for request, why in [("'../../api/live', { since: 0 }", "whole address"),
                                 ("'live', { step: '{ do: create, group: x }' }", "not available")]:
                said = page.call("backend", f"it.post({request})")
                check(why in said.get("error", ""), said)
            suite.looksalive("down")
            page.sees("#lost-contact", "is lost")
            check(not page.count("[data-health=good]"), "something is green without contact")
    finally:
        subprocess.run([suite.program, "down"], check=False, capture_output=True)


def a_file_alone_is_enough(suite):
    path = f"{suite.folder}/run.html"
    suite.looksalive("run", LAB, "--seed", "7", "--html", path)
    page = suite.open(f"file://{path}")
    check(page.call("store", "state.request.seed") == "7", "it would go on with another seed")
    check(page.count("#verdict") == 0, "a run that has passed warns")
    if page.call("backend", "it.canSimulate"):
        page.act("node n2", "Cut its power")
        page.sees("[data-node=n2] .state", "off")
    else:
        page.sees("#side", "is a recording")
        page.click("[data-key='node n2']", button="right")
        check(page.count(".menu [aria-disabled]") == page.count("[role=menuitem]") > 0, "it acts")
        page.sees("#properties", "NodeWeightOne vote")
    page.picture("file")


def a_failed_run_shows_its_verdict_first(suite):
    lab = suite.looksalive("lessons", "show", "5").replace("node: n1, within", "node: n4, within")
    path = f"{suite.folder}/failed.html"
    suite.looksalive("run", suite.write("failed.lab.yaml", lab), "--html", path, code=1)
    page = suite.open(f"file://{path}")
    first = page.text("#centre > :first-child")
    check(re.search(r"failed.*line \d+, expect .*node: n4", first, re.S), first)
    page.picture("failed", whole=False)
    check(not page.violations(), page.violations())


def every_node_has_its_cable(suite):
    with suite.served("topologies/sixteen-nodes.lab.yaml") as address:
        page = suite.open(address)
        tops = "[...document.querySelectorAll('.card')].map(it => it.getBBox().y)"
        check(len(set(page.run(tops))) > 1, "the nodes stand in one row")
        cables = "[...document.querySelectorAll('[data-cable]')].map(it => it.dataset.cable)"
        check(len(set(page.run(cables))) == 16, page.run(cables))
        page.picture("sixteen", whole=False)


def drawn_sequences(suite):
    """One for each lab; the stage `page-sequences` plays more."""
    with suite.served() as address:
        page_sequences.play(suite, address, range(len(page_sequences.LABS)))


def a_lab_is_built_and_exported(suite):
    with suite.served() as address:
        page_building.two_sites_are_built_cut_and_exported(suite, address)


def the_lab_file_is_edited(suite):
    with suite.served() as address:
        page_building.the_lab_file_is_edited(suite, address)


def a_listing_is_audited(suite):
    with suite.served() as address:
        page_building.a_listing_is_audited(suite, address)


Suite(*sys.argv[1:5]).run([
    breaks_undoes_and_shares, every_menu_entry_can_be_done, one_node_is_powered_on_again,
    the_mechanism_is_shown, what_a_scenario_adds_is_drawn, a_link_of_the_first_version_opens,
    a_link_of_the_second_version_opens, a_link_of_the_third_version_opens,
    a_running_lab_is_watched_and_broken, a_file_alone_is_enough,
    a_failed_run_shows_its_verdict_first, every_node_has_its_cable, a_lab_is_built_and_exported,
    the_lab_file_is_edited, a_listing_is_audited, *page_lessons.CASES, *page_picture.CASES,
    *page_summary.CASES, *page_manager.CASES, *page_workspace.CASES, *page_sheets.CASES,
    *page_work.CASES, *page_history.CASES, *page_store.CASES, *page_clients.CASES,
    page_history.a_running_lab_reconnects, page_manager.a_running_ticket_is_repaired,
    page_manager.a_lab_of_processes_is_administered, drawn_sequences,
])
