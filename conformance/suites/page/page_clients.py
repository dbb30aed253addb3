"""Clients, islands, guests and the tour: the simulator's numbers, and no text that is cut."""

import json
import re
from typing import Any

from page_driver import Suite, Tab, check
from page_manager import LAPTOP, is_accessible, start_screen, use

LAB = """lab: 6
name: scenes
networks: {{ lan: {{ subnet: 10.0.0.0/24 }} }}
nodes:
  "n[1-{nodes}]": {{ networks: [lan], memory: 512GiB }}
  pc: {{ kind: client, networks: [lan] }}
cluster:
  name: C
  address: 10.0.0.100
  witness: {{ cloud: account }}
  roles:
    web:
      resources:
        ip: {{ type: IP Address, address: 10.0.0.101 }}
        name: {{ type: Network Name, name: WEB, depends: ip }}
    "guest-[1-{guests}]": {{ resources: {{ vm: {{ type: Virtual Machine, memory: 4GiB }} }} }}
scenario:
  - run: 10s
  - {{ fault: {fault}, run: 6m }}
  - expect: {{ cluster: quorate }}
"""
# Texts of the picture that are cut short, smaller than a size in pixels, or wider than their box.
UNREADABLE = """[...document.querySelectorAll('#lab text')].filter(it => {
  const frame = it.closest('.chip, .name, .client, .thing')?.querySelector(':scope > rect');
  const [own, box] = [it, frame ?? it].map(one => one.getBoundingClientRect());
  return it.querySelector('title') || own.right > box.right + 1 ||
    it.getScreenCTM().a * it.getAttribute('font-size') < %f - 0.05;
}).map(it => it.textContent)"""
MIDDLES = """[...document.querySelectorAll(%r)].map(it => it.getBoundingClientRect())
  .map(it => [it.left, (it.left + it.right) / 2, it.right])"""


def is_readable(page: Tab, name: str, size: float = 11) -> None:
    page.settle()
    page.picture(name, whole=False)
    check(not page.run(UNREADABLE % size), (name, page.run(UNREADABLE % size)))


def votes_stand_under_their_islands(page: Tab) -> None:
    islands, sides = page.run(MIDDLES % "#lab .island"), page.run(MIDDLES % "#votes .side")
    check(len(islands) == len(sides) == page.count(".client") == 2, (islands, sides))
    check(all(a[0] < b[1] < a[2] for a, b in zip(islands, sides, strict=True)), (islands, sides))
    names = page.run("""['.island', '.side'].map(kind => [...document.querySelectorAll(kind)]
      .map(it => (it.dataset.machines ?? it.dataset.nodes).split(' ')[0]))""")
    check(names[0] == names[1], names)


def every_scene_is_whole_at_any_size(suite: Suite) -> None:
    with start_screen(suite) as page:
        for nodes in [2, 5, 16]:
            half = nodes // 2
            cut = f"{{ partition: {{ between: ['n[1-{half}]', 'n[{half + 1}-{nodes}]'] }} }}"
            for scene, guests, fault in [("failover", 1, "{ node: n1, do: power-off }"),
                                         ("islands", 1, cut),
                                         ("guests", 40, "{ node: n1, do: power-off }")]:
                lab = LAB.format(nodes=nodes, guests=guests, fault=fault)
                page.call("runs", f"it.openLab({json.dumps(lab)})")
                page.settle()
                page.click("[data-object=web]")
                began = page.call("store", "state.time")
                for seconds in [15, 25, 40, 350]:
                    page.call("player", f"it.goToTime({began + seconds * 1000})")
                    is_readable(page, f"{scene}-{nodes}-{seconds}")
                    check(page.count(".chip[data-key='group web']") or seconds == 25, scene)
                if scene == "islands":
                    page.call("player", f"it.goToTime({began + 15000})")
                    votes_stand_under_their_islands(page)
                shown = page.off_screen(".client, #details tr:nth-child(-n+2)")
                check(page.count("#details tr") == 2 and not shown, (scene, nodes, shown))
        is_accessible(page, "scenes")


def a_lesson_shows_islands_on_a_projector(suite: Suite) -> None:
    with suite.served("6") as address:
        page = suite.open(address, LAPTOP)
        page.press("p")
        page.call("notebook", "it.record(state.run.asks[0], 'n1', false)")
        for seconds in [5, 40]:
            page.call("player", f"it.goToTime(state.run.asks[0].at + {seconds * 1000})")
            is_readable(page, f"islands-{seconds}", 17)
            votes_stand_under_their_islands(page)
            check(not page.off_screen("#story p, .side"), "the caption is cut")
        check(page.texts(".client .state")[1] == "Served by n3", page.texts(".client"))
        page.sees(".client .state", "Waiting")
        is_accessible(page, "islands")


def the_shop_of_a_ticket_waits(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-8]")
        page.sees(".client", "shop, client of AG1Served by SQL2")
        use(page, "roles", "AG1", "Fail over > SQL1")
        page.button("+ 1 min")
        page.sees(".client", "Waiting 1:")
        page.sees("#list", "shop waits 1:")
        check(re.fullmatch(r"2\d:\d\d", page.text(".clock time")), page.text(".clock"))


def reported(suite: Suite, lab: str) -> list[dict[str, Any]]:
    report = json.loads(suite.looksalive("run", lab, "--seed", "1", "--format", "json"))
    workloads: list[dict[str, Any]] = report["workloads"]
    return workloads


def outages_are_those_of_the_report(suite: Suite) -> None:
    count = 0
    for lab in ["availability-group", "split-brain", "load-balancer", "replica-site-loss"]:
        path = f"topologies/{lab}.lab.yaml"
        with suite.served(path) as address:
            page = suite.open(address + f"#{lab}")
            for client in reported(suite, path):
                own = f"state.run.clients.find(one => one.name === {client['name']!r})"
                for outage in client["outages"]:
                    end = outage["at"] + outage["took"]
                    waited = page.call("clients", f"it.experienceOf({own}, {end + 0.01}).waited")
                    check(abs(waited - outage["took"]) < 0.1, (lab, outage, waited))
                    count += 1
    check(count > 5, count)


def the_tour_loses_what_the_terminal_loses(suite: Suite) -> None:
    writes = [it["writes"] for it in reported(suite, "topologies/split-brain.lab.yaml")]
    lost, confirmed = (sum(it[key] for it in writes) for key in ["lost", "acknowledged"])
    with start_screen(suite) as page:
        page.sees(".shelves > :first-child", f"{lost} of {confirmed} ")
        page.button("Start the tour")
        for step, (selector, words) in enumerate([
            ("[data-client=west-shop]", "Served by SQL1"), ("[data-client=west-shop]", "Waiting"),
            ("[data-node=SQL2]", "forced quorum"), (".histories", "two histories"),
            ("[data-node=SQL1]", "SUSPENDED"), (".has-lost .price", f"{lost} of"),
        ], 1):
            page.sees("#banner", f"Step {step} of 6")
            page.sees(selector, words)
            if step == 6:
                page.sees(".ending:not(.has-lost) .price", "0 of")
                check(page.count(".order.lost") == lost > 0, "other orders are drawn as lost")
            is_readable(page, f"tour-{step}")
            check(not page.off_screen(".order, .side"), step)
            is_accessible(page, f"tour-{step}")
            page.click("#banner .main")
        page.sees("h1", "you can break")


def the_start_screen_has_every_lesson_and_ticket(suite: Suite) -> None:
    with suite.served() as address:
        page = suite.open(address, (1920, 1080))
        page.sees("#tour", "confirmed orders lost")
        counts = [page.count(f"[aria-label={it}] .item") for it in ["Lessons", "Tickets", "Labs"]]
        check(counts == [12, 13, 9] and not page.off_screen(".item, .tool"), counts)
        page.picture("start-large", whole=False)
        page.click("[aria-label=Labs] > .link")
        check(page.texts("dialog h3")[0] == "Small clusters", page.texts("dialog h3"))
        page.click("dialog [data-lab=stretch-dev]")
        check(not page.count("#ask") and page.count("#list"), "a lab opens on a question")


CASES = [
    every_scene_is_whole_at_any_size, a_lesson_shows_islands_on_a_projector,
    the_shop_of_a_ticket_waits, outages_are_those_of_the_report,
    the_tour_loses_what_the_terminal_loses, the_start_screen_has_every_lesson_and_ticket,
]
