"""The workspace: actions that play out, one selection, lists, menus, the keyboard and its size."""

import json
import statistics
import time

from page_driver import check
from page_lessons import CONTRADICTIONS
from page_manager import (
    LISTS,
    READING,
    address_of_page,
    close_dialog,
    is_accessible,
    open_lab,
    start_screen,
    use,
)

LARGE = """lab: 6
name: large
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { "HV[1-16]": { networks: [lan] } }
cluster:
  name: C
  address: 10.0.0.100
  witness: { cloud: account }
  roles: { "VM[1-200]": { resources: { vm: { type: Virtual Machine } } } }
scenario:
  - run: 5s
"""
SCROLLS = """[document.documentElement, document.querySelector('main')]
  .some(it => it.scrollHeight > it.clientHeight || it.scrollWidth > it.clientWidth)"""
NAMES = "[...document.querySelectorAll('#list tbody tr')].map(it => it.dataset.object)"
# Milliseconds within which a click has to answer.
CLICK_LIMIT = 200
# Milliseconds from an event until the page has been drawn with its result.
ANSWER = """(async () => {
  const start = performance.now();
  document.querySelector(%r).dispatchEvent(new MouseEvent(%r, { bubbles: true }));
  await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
  return performance.now() - start;
})()"""
# The same for a click on a button with these words, whose result comes from the simulator.
SIMULATED = """(async () => {
  const button = [...document.querySelectorAll(%r)].find(it => it.textContent.includes(%r));
  if (button.disabled || button.ariaDisabled) throw new Error(`${button.textContent} is disabled`);
  const start = performance.now();
  button.click();
  do await new Promise(done => setTimeout(done)); while (document.body.ariaBusy);
  await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
  return performance.now() - start;
})()"""


def a_failover_plays_out_and_is_rewound(suite):
    with start_screen(suite, moves=True) as page:
        page.click("[data-lab=two-node-disk-witness]")
        check(not use(page, "roles", "fs1", "Properties", {"common Priority": "3000"}), "refused")
        page.sees("#list", "High")
        page.act("node n1", "Cut its power")
        page.sees(".clock", "Playing")
        page.show("roles")
        page.run("""window.seen = new Set();
          new MutationObserver(() => seen.add(document.querySelector('#list tbody').textContent +
            document.querySelector('#mechanism').textContent))
          .observe(document.body, { subtree: true, childList: true, characterData: true }); 0""")
        page.click("#history li button")
        page.sees("#story", "fs1 is online on n2")
        seen = page.run("[...seen].join()")
        for words in ["fs1node down", "n2 misses n1", "fs1Pending", "n2 challenges"]:
            check(words in seen, f"{words!r} was never shown")
        page.sees("#shell", "Stop-VM n1 -TurnOff")
        page.press("Home")
        page.sees(".clock", "Rewound")
        check(page.text("[data-node=n1] .state") != "off", "the past shows the present")
        page.click("[data-key=last]")
        page.sees("[data-node=n1] .state", "off")
        other = suite.open(page.call("link", "it.currentLink()"))
        other.sees("#list", "fs1OnlineFile Servern2High")
        page.page.ask("Page.bringToFront")
        for _ in range(2):
            page.click("[data-key=undo]")
        page.sees("#list", "fs1OnlineFile Servern1Medium")
        check(page.call("store", "!state.request.acts.length"), "the scenario is not back")


def the_story_follows_a_role_that_is_stopped_or_removed(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        for click, said in [
            (("PRINT", "Stop role"), "PRINT is offline."),
            (("PRINT", "Start role"), "PRINT is online on n2."),
            (("FS1/server", "Take offline"), "FS1 is only partly online."),
            (("PRINT", "Properties", {"common Name": "P2"}), "PRINT is now called P2."),
            (("P2", "Remove", {}), "P2 is removed."),
        ]:
            check(not use(page, "roles", *click), click)
            check(page.text("#story .say") == said, (click, page.text("#now")))
        count, contradicted = page.run(CONTRADICTIONS)
        check(count == 5 and not contradicted, (count, contradicted))
        page.home()
        page.click("[data-lab=two-node-disk-witness]")
        use(page, "roles", "fs1", "Stop role")
        page.sees("#story .say", "fs1 stays down")
        page.sees(".client", "A client of fs1Waiting")


def the_client_of_a_booting_guest_waits(suite):
    with address_of_page(suite) as address:
        page = suite.open(address)
        page.call("runs", f"it.openLab({json.dumps(LARGE.replace('1-200', '1-2'))})")
        use(page, "roles", "VM1", "Move with a restart > Turn it off > Best")
        page.call("player", "it.goToTime(state.run.outcomes[0].at + 15000)")
        page.sees(".client", "of VM1Waiting 0:1")


def lost_contact_is_no_failure(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=two-node-disk-witness]")
        freeze = {"do": "fault", "fault": "{ node: n1, do: freeze, for: 10m }"}
        create = {"do": "cluster", "operation": {"action": "create-group", "group": "fs1"}}
        move = {"do": "cluster", "operation": {"action": "move-group", "group": "fs1", "to": "n2"}}
        for requests, title in [([create], "has failed"), ([freeze, move], "outcome is unknown")]:
            click = json.dumps({"text": "", "requests": requests})
            page.call("menu", f"it.choose({{ label: 'Add', click: {click} }})")
            shown = close_dialog(page)
            check(title in shown and ("failed" in shown) == ("failed" in title), shown)


def a_ticket_shows_only_what_an_administrator_sees(suite):
    hidden = """state.run.frames.flatMap(({ wounds, dead, events = [], nodes = {} }) =>
      [wounds, dead, ...events.map(one => one.fault || one.why || !one.node),
        ...Object.values(nodes).map(one => one.life === 'frozen')])
      .concat(state.run.clients.flatMap(one => one.periods.map(({ why }) => why)),
        [state.run.report, state.run.summary]).filter(Boolean)"""
    with start_screen(suite) as page:
        for number in [1, 4, 9, 12]:
            open_lab(page, "Tickets", f"ticket-{number}")
            page.button("+ 1 min")
            check(not page.call("store", hidden), (number, page.call("store", hidden)))
            page.click("#lab .name", button="right")
            check("power" not in page.text(".menu").lower(), page.text(".menu"))
            page.press("Escape")
            page.home()
        page.click("[data-lab=two-node-disk-witness]")
        check(page.call("store", hidden), "the control: a lab shows its faults")


def one_selection_is_everywhere(suite):
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-1]")
        for key, view, name in [("node n2", "nodes", "n2"), ("group PRINT", "roles", "PRINT"),
                                ("disk san/data", "disks", "data"),
                                ("network lan", "networks", "lan")]:
            page.click(f"[data-key='{key}']")
            shown = [page.count(f"[data-list={view}][aria-current]"), page.text("#details h2"),
                     page.text("#list [aria-selected=true] td")]
            check(shown == [1, name, name], (key, shown))
        page.show("roles")
        page.click("[data-object=PRINT]")
        marked = "[...document.querySelectorAll('#lab [aria-current]')].map(it => it.dataset.key)"
        check(page.run(marked) == ["group PRINT"], page.run(marked))
        check(page.text("#lanes .row > text[fill='var(--main)']") == "PRINT", "no lane is marked")


def keys(page, *names):
    for name in names:
        page.press(name)
        page.wait()


def tab_to(page, selector):
    for _ in range(120):
        if page.run(f"document.activeElement.matches({selector!r})"):
            return
        page.press("Tab")
    check(False, f"Tab never reaches {selector}")


def a_ticket_is_solved_by_keyboard(suite):
    with start_screen(suite) as page:
        tab_to(page, "[data-lab=ticket-1]")
        keys(page, "Enter")
        tab_to(page, "#list tbody tr")
        keys(page, "ArrowDown", "Enter", "m", "ArrowRight")
        page.sees(".menu:nth-of-type(2) :focus", "Best possible node")
        keys(page, "ArrowLeft", "Escape", "ArrowUp")
        page.sees("#list :focus", "FS1")
        tab_to(page, "[data-object='FS1/data']")
        keys(page, "Enter", "End", "Enter")
        tab_to(page, "dialog [role=tab]")
        keys(page, "ArrowLeft", "ArrowLeft")
        tab_to(page, "[name='possible owners n2']")
        keys(page, " ", "Enter")
        page.sees("#list", "FS1Online")
        for selector in ["[data-list=log]", "#lab .name", "#ticket .main", "[data-key=undo]",
                         "[data-key=play]", "#top button", "#shell button", "#actions",
                         "#ticket .main"]:
            tab_to(page, selector)
        keys(page, "Enter")
        page.sees("#ticket [role=status]", "Solved")


def open_large(suite, address):
    page = suite.open(address, (1366, 768))
    page.call("runs", f"it.openLab({json.dumps(LARGE)})")
    page.settle()
    return page


def two_hundred_roles_are_searched_and_sorted(suite):
    with address_of_page(suite) as address:
        page = open_large(suite, address)
        names = page.run(NAMES)
        check(names == [f"VM{it}" for it in range(1, 201)], names)
        page.sees("[data-object=VM7]", "Virtual Machine")
        page.click("[data-object=VM200]")
        hidden = page.off_screen("#list thead th, .card, #details h2, #transport button, .tally")
        check(not hidden and not page.run(SCROLLS), hidden)
        sizes = page.run("""[...document.querySelectorAll('#lab .name text')]
          .map(it => it.getScreenCTM().a * it.getAttribute('font-size'))""")
        rows = page.run("document.querySelector('#list .grid').clientHeight / 26 - 1")
        check(min(sizes) >= 10.95 and rows >= 4, (min(sizes), rows))
        is_accessible(page, "large")
        page.click("#list th button", "Name")
        check(page.run(NAMES)[0] == "VM200", "it is not sorted downwards")
        page.press("/")
        page.page.ask("Input.insertText", text="vm19 machine")
        page.sees("#list h2", "11 of 200")


def a_large_scenario_is_administered_and_comes_back(suite):
    frames = "JSON.stringify([state.run.frames, state.run.snapshots.at(-1)])"
    with address_of_page(suite) as address:
        page = open_large(suite, address)
        # This waits behind the request that prepares the moment.
        time.sleep(1)
        page.call("queries", "Boolean(await it.ask({ do: 'show' }))")
        for role in ["VM1", "VM2"]:
            check(not use(page, "roles", role, "Stop role"), role)
            page.sees(f"[data-object={role}]", "Offline")
        pieced = page.call("store", frames)
        page.reload()
        check(page.call("store", frames) == pieced, "the frames differ from those sent at once")
        for _ in range(2):
            page.click("[data-key=undo]")
        page.sees("[data-object=VM1]", "Online")
        page.act("node HV2", "Cut its power")
        check(page.call("store", "state.request.acts.length") == 1, "undone actions stay")


def print_times(name, times):
    median = statistics.median(times)
    print(f"  16 nodes, 200 roles, {name}: median {median:.0f} ms, "
          f"slowest {max(times):.0f} ms, {median / CLICK_LIMIT:.2f} of the limit")


def click_benchmark(suite):
    """Prints figures and judges none: a busy machine is no defect."""
    with address_of_page(suite) as address:
        page = open_large(suite, address)
        for name, clicks in {
            "selecting a role": [(f"[data-object=VM{it}]", "click") for it in range(2, 9)],
            "selecting a node": [(f"[data-key='node HV{it}']", "click") for it in range(2, 9)],
            "showing a list": [(f"[data-list={it}]", "click") for it in ["nodes", "roles"] * 4],
            "sorting": [("#list th button", "click")] * 7,
            "a menu": [(f"[data-object=VM{it}]", "contextmenu") for it in range(2, 9)],
        }.items():
            print_times(name, [page.run(ANSWER % it) for it in clicks])
        page.press("Escape")

        def chosen(key, entry):
            page.click(key, button="right")
            took = page.run(SIMULATED % ("[role=menuitem]", entry))
            page.press("Escape")
            return took

        def undone():
            return page.run(SIMULATED % ("[data-key=undo]", "Undo"))

        roles = [f"[data-object=VM{it}]" for it in range(1, 8)]
        time.sleep(READING)
        print_times("a role's properties", [chosen(it, "Properties") for it in roles])
        firsts = [(chosen(it, "Stop role"), undone(), time.sleep(READING)) for it in roles[:5]]
        print_times("stopping a role, as the first action", [it[0] for it in firsts])
        print_times("undoing that", [it[1] for it in firsts])
        jumps = []
        for second in range(31, 36):
            page.call("player", f"it.goToTime({second * 1000})")
            jumps.append(chosen(roles[0], "Properties"))
        print_times("properties at once after a jump in time", jumps)
        for node, has in [("HV2", "no role"), ("HV1", "all roles")]:
            faults = []
            for second in range(31, 36):
                page.call("player", f"it.goToTime({second * 1000})")
                time.sleep(READING)
                faults.append(chosen(f"[data-key='node {node}']", "Cut its power"))
                undone()
            print_times(f"cutting the power of a node with {has}", faults)
        page.show("roles")
        chosen("[data-object=VM8]", "Stop role")
        pairs = [(chosen(it, "Stop role"), chosen(it, "Start role"), undone()) for it in roles]
        for at, name in enumerate(["stopping a further role", "starting it", "undoing that"]):
            print_times(name, [it[at] for it in pairs])


def every_view_is_accessible_and_fits(suite):
    for mode, scheme in [("light", "light"), ("dark", "dark"), ("projector", "light")]:
        with start_screen(suite, scheme=scheme) as page:
            if mode == "projector":
                page.press("p")
            for name, button in [("audit", "Audit a sample"), ("logs", "Explain a sample")]:
                page.button(button)
                page.settle()
                is_accessible(page, f"{mode}-{name}")
                page.home()
            is_accessible(page, f"{mode}-start")
            open_lab(page, "Tickets", "ticket-9")
            for view in LISTS if mode == "light" else LISTS[-1:]:
                page.show(view)
                page.settle()
                is_accessible(page, f"{mode}-{view}")
                hidden = page.off_screen("#list header > *, .card, #ticket .main")
                check(not hidden and not page.run(SCROLLS), (mode, view, hidden))
            page.click("[data-object=PRINT]", button="right")
            page.click("[role=menuitem]", "Move")
            is_accessible(page, f"{mode}-menu")
            page.choose("Properties")
            is_accessible(page, f"{mode}-sheet")
            page.press("Escape")
            page.click("#tree button", "Configure quorum")
            page.sees(".outcome", "needed")
            is_accessible(page, f"{mode}-quorum")
        suite.close_tabs()


def the_samples_show_a_cause_and_a_named_cluster(suite):
    with start_screen(suite) as page:
        page.button("Explain a sample")
        check("unknown" not in page.text("#incidents ol"), page.text("#incidents ol"))
        page.home()
        page.button("Audit a sample")
        text = page.text("#audit h2") + page.text("#audit > p") + page.text("#audit ol")
        check("CLUSTER" not in text and "`" not in text and page.count("#audit .shell"), text)


CASES = [
    a_failover_plays_out_and_is_rewound, a_ticket_shows_only_what_an_administrator_sees,
    one_selection_is_everywhere, a_ticket_is_solved_by_keyboard,
    two_hundred_roles_are_searched_and_sorted, every_view_is_accessible_and_fits,
    the_samples_show_a_cause_and_a_named_cluster, a_large_scenario_is_administered_and_comes_back,
    the_story_follows_a_role_that_is_stopped_or_removed, lost_contact_is_no_failure,
    the_client_of_a_booting_guest_waits,
]
