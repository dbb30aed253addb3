"""The workspace: actions that play out, one selection, lists, menus, the keyboard and its size."""

import json
import statistics

from page_driver import OFF_SCREEN, check
from page_manager import (
    LISTS,
    address_of_page,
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


def a_failover_plays_out_and_is_rewound(suite):
    with start_screen(suite, moves=True) as page:
        page.click("[data-lab=two-node-disk-witness]")
        # The sheet takes the lab out of its scenario, at the moment shown.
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
        check(page.call("store", "Boolean(state.run.report)"), "the scenario is not back")


def a_ticket_shows_only_what_an_administrator_sees(suite):
    hidden = """state.run.frames.flatMap(({ wounds, dead, events = [], nodes = {}, served = {} }) =>
      [wounds, dead, ...events.map(one => one.fault || one.why || !one.node),
        ...Object.values(nodes).map(one => one.life === 'frozen'),
        ...Object.values(served).map(one => one.outage)]).filter(Boolean)"""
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
        shown = OFF_SCREEN % "#list thead th, .card, #details h2, #transport button, .tally"
        check(not page.run(shown) and not page.run(SCROLLS), page.run(shown))
        sizes = page.run("""[...document.querySelectorAll('#lab .name text')]
          .map(it => it.getScreenCTM().a * it.getAttribute('font-size'))""")
        rows = page.run("document.querySelector('#list .grid').clientHeight / 26 - 1")
        check(min(sizes) >= 9.5 and rows >= 4, (min(sizes), rows))
        is_accessible(page, "large")
        page.click("#list th button", "Name")
        check(page.run(NAMES)[0] == "VM200", "it is not sorted downwards")
        page.press("/")
        page.page.ask("Input.insertText", text="vm19 machine")
        page.sees("#list h2", "11 of 200")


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
            times = [page.run(ANSWER % it) for it in clicks]
            median = statistics.median(times)
            print(f"  16 nodes, 200 roles, {name}: median {median:.0f} ms, "
                  f"slowest {max(times):.0f} ms, {median / CLICK_LIMIT:.2f} of the limit")
        page.press("Escape")
        for name, entry in [("VM1", "Properties"), ("VM1", "Stop role"), ("VM2", "Stop role")]:
            page.click(f"[data-object={name}]", button="right")
            page.run("window.began = performance.now()")
            page.choose(entry)
            print(f"  {entry} of {name}, with its simulation: "
                  f"{page.run('performance.now() - began'):.0f} ms")
            page.press("Escape")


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
                hidden = page.run(OFF_SCREEN % "#list header > *, .card, #ticket .main")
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
    the_samples_show_a_cause_and_a_named_cluster,
]
