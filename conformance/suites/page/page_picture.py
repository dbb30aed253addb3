"""The picture and the lanes: health, cables, the time axis, large labs, properties and files."""

import itertools
import json
import xml.etree.ElementTree as ET

from page_driver import check

SVG = "{http://www.w3.org/2000/svg}"
WIRED = """lab: 6
name: wired
about: { title: "<b>R&D</b> var(--good)" }
sites: { east: {}, west: {} }
networks:
  lan-e: { subnet: 10.1.0.0/24, site: east }
  lan-w: { subnet: 10.2.0.0/24, site: west }
  office: { subnet: 10.3.0.0/24 }
routers: { wan: { joins: [lan-e, lan-w, office] } }
nodes:
  e1: { site: east, networks: [lan-e] }
  w1: { site: west, networks: [lan-w] }
  pc: { kind: client, site: west, networks: [lan-w] }
  files: { networks: [office] }
endpoints: { share: { kind: smb-share, node: files, path: witness } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster:
  name: C
  members: [e1, w1]
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  witness: { share: share }
  groups:
    "a<b> & c": { resources: { disk: { type: physical-disk, lun: san/data } } }
    app:
      resources:
        prog:
          type: generic-application
          command: sleep 9
          policy: { restart: { on-failure: do-nothing, retry-after: never } }
scenario:
  - run: 20s
  - { fault: { resource: app/prog, do: fail }, run: 10m }
  - { fault: { node: w1, do: power-off }, run: 30s }
  - expect: { group: app, is: failed }
"""
LARGE = """lab: 6
name: large
networks: { lan: { subnet: 10.0.0.0/24 }, csv: { subnet: 10.1.0.0/24, role: cluster } }
nodes: { "HV[1-16]": { networks: [lan, csv] } }
cluster:
  name: C
  address: 10.0.0.100
  groups:
    "VM[1-98]": { resources: { vm: { type: virtual-machine } } }
    "SQL[3-4]": { resources: { vm: { type: virtual-machine } } }
scenario:
  - run: 10s
  - { do: move, group: SQL3, to: HV9 }
  - { do: move, group: SQL4, to: HV9 }
  - run: 10s
  - { fault: { node: HV9, do: power-off }, run: 5s }
"""
# The icon of each object, and whether its colour is mostly red, green or blue.
LOOK = """(it => {
  const icon = it.querySelector('[data-icon] path');
  const parts = getComputedStyle(icon).fill.match(/\\d+/g).map(Number);
  return ['rgb'[parts.indexOf(Math.max(...parts))], icon.getAttribute('d')];
})(document.querySelector(%r))"""
# The cables that end neither at a box nor on a bar.
LOOSE_ENDS = """(() => {
  const near = (point, box) => ['x', 'y'].every((it, at) =>
    point[it] > box[it] - 2 && point[it] < box[it] + (at ? box.height : box.width) + 2);
  const targets = [...document.querySelectorAll('#lab [data-key] > rect[stroke], #lab .bar')];
  return [...document.querySelectorAll('[data-cable]')].filter(cable =>
    [0, cable.getTotalLength()].some(end =>
      !targets.some(it => near(cable.getPointAtLength(end), it.getBBox()))))
    .map(it => it.dataset.cable);
})()"""


def cables(page):
    return set(page.run("""[...document.querySelectorAll('[data-cable]')]
      .map(it => `${it.dataset.cable} ${it.dataset.to}`)"""))


def colour_means_health_and_every_cable_is_drawn(suite):
    with suite.served(suite.write("wired.lab.yaml", WIRED)) as address:
        page = suite.open(address)
        page.call("player", "it.goToTime(15000)")
        keys = ["node e1", "node w1", "group app"]
        before = [page.run(LOOK % f"[data-key='{it}']") for it in keys]
        check(all(it == before[0] for it in before) and before[0][0] == "g", before)
        page.call("player", "it.goToTime(625000)")
        up, off, failed = [page.run(LOOK % f"[data-key='{it}']") for it in keys]
        check(up == before[0] and off == failed, (up, off, failed))
        check(failed[0] == "r" and failed[1] != up[1], "a failure differs in colour alone")
        wanted = {"e1 lan-e", "w1 lan-w", "pc lan-w", "files office", "share files", "e1 san",
                  "w1 san", "lan-e wan", "lan-w wan", "office wan"}
        check(cables(page) == wanted, cables(page))
        check(not page.run(LOOSE_ENDS), page.run(LOOSE_ENDS))
        page.picture("wired")
        check(page.count(".cut") == 0, "a cable is cut without a fault")
        page.call("actions", "it.perform({ at: 15000, fault: '{ nic: e1/lan-e, do: down }' })")
        check(page.count(".cut") == page.count(".cut[data-cable=e1]") == 1, "no cable is cut")
        page.run("document.querySelector('[data-cable=pc]').setAttribute('d', 'M9 30L9 33')")
        check(page.run(LOOSE_ENDS) == ["pc"], "a loose cable is not noticed")


def time_is_linear_between_marked_breaks(suite):
    with suite.served(suite.write("wired.lab.yaml", WIRED)) as address:
        page = suite.open(address)
        ticks = page.run("""[...document.querySelectorAll('#lanes .tick')]
          .map(it => [Number(it.dataset.time), it.querySelector('path').getBBox().x])""")
        scales = sorted((b[1] - a[1]) / (b[0] - a[0]) for a, b in itertools.pairwise(ticks))
        check(len(scales) > 4 and scales[1] > scales[-1] * 0.98, f"no one scale: {ticks}")
        check(scales[0] < scales[1] / 10 and page.count(".break") == 1, f"no one break: {ticks}")
        page.click("[data-key=lanes]")
        page.sees(".break text", "9 min 50 s skipped")
        # Six ticks of the player, with timers that the test runs.
        advance = """(it.goToTime(5000), await new Promise(done => {
          const [real, due] = [setTimeout, []];
          window.setTimeout = run => due.push(run);
          it.toggle();
          for (let tick = 0; tick < 6; tick += 1) due.shift()();
          window.setTimeout = real;
          it.pause();
          done(state.time - 5000);
        }))"""
        normal = page.call("player", advance)
        page.select("#speed", "0.5")
        slow = page.call("player", advance)
        check(normal > 0 and abs(normal - 2 * slow) < 1, (normal, slow))


def a_large_lab_fits_one_screen(suite):
    with suite.served(suite.write("large.lab.yaml", LARGE)) as address:
        page = suite.open(address, (1366, 768))
        page.sees(".summary", "1 off")
        page.sees(".summary", "15 Up")
        page.sees(".lost", "SQL3, SQL4")
        page.click("[data-object=SQL4]")
        page.sees(".client", "of SQL4Waiting")
        counted = [int(it.split()[0]) for it in page.texts("#lab .rest")]
        check(sum(counted) + page.count(".card .chip") == 101, counted)
        check(len(cables(page)) == 32 and not page.run(LOOSE_ENDS), page.run(LOOSE_ENDS))
        page.click("[data-key=lanes]")
        check(3 < page.count("#lanes .row") < 12, "alike roles do not share a lane")
        page.click("[data-key=lanes]")
        shown = ".card, .chip, .summary, .client, .tally"
        check(not (hidden := page.off_screen(shown)), hidden)
        page.picture("large", whole=False)
        page.press("p")
        check(not (hidden := page.off_screen(shown)), hidden)


def a_projector_enlarges_the_picture(suite):
    with suite.served("3") as address:
        page = suite.open(address, (1280, 720))
        height = "document.querySelector('[data-node=n1] text').getBoundingClientRect().height"
        page.button("Skip all questions")
        before = page.run(height)
        page.press("p")
        page.settle()
        check(page.run(height) > 1.2 * before, (before, page.run(height)))


def selecting_shows_values_and_actions(suite):
    with suite.served("3") as address:
        page = suite.open(address)
        page.button("Skip all questions")
        page.show("cluster")
        page.sees("#properties", "SameSubnetThreshold10 heartbeats")
        page.click("[data-key='group files']", button="right")
        page.sees(".menu", "Move")
        page.picture("properties", whole=False)
        check(not page.violations(), page.violations())
        page.press("Escape")
        page.sees("#details", "10.30.3.101 on lan")
        page.click("#details [role=tab]", "Summary")
        for text in ["PreferredOwnersn1, n2", "FailoverThreshold1 "]:
            page.sees("#properties", text)
        check("default" not in page.text("#properties"), page.text("#properties"))
        page.tool("Build")
        hint = "document.querySelector('[name=SameSubnetThreshold]').placeholder"
        check(page.run(hint) == "10", page.run(hint))
        page.select("[name=Release]", "2022")
        check(page.run(hint) == "20", page.run(hint))


def the_page_and_the_command_write_the_same_svg(suite):
    lab, path = suite.write("wired.lab.yaml", WIRED), f"{suite.folder}/run.svg"

    def drawn(*more):
        suite.looksalive("run", lab, "--svg", path, *more)
        with open(path, encoding="utf-8") as file:
            return file.read().rpartition("<!-- written by looksalive: ")[0]

    with suite.served(lab) as address:
        page = suite.open(address)
        page.call("player", "it.goToTime(15000)")
        page.run("""(make => URL.createObjectURL = blob =>
          ((window.saved ??= []).push(blob), make(blob)))(URL.createObjectURL); true""")
        page.tool("Save as SVG")
        both, picture, lanes = page.run("Promise.all(saved.map(it => it.text()))")
    check(both == drawn("--svg-at", "15s"), "the page and the command draw differently")
    check("1 off" not in both and "1 off" in drawn(), "the end of the scenario is not drawn")
    for text, parts in [(both, ["picture", "lanes"]), (picture, ["picture"]), (lanes, ["lanes"])]:
        root = ET.fromstring(text)
        check([it.get("id") for it in root.iterfind(".//*[@id]")] == parts, parts)
        texts = [it.text for it in root.iter(f"{SVG}text")]
        check({"<b>R&D</b> var(--good)", "a<b> & c"} <= set(texts), texts)
        values = json.dumps([it.attrib for it in root.iter()])
        check("var(" not in values and "NaN" not in values, "it needs the page's style sheet")


CASES = [
    colour_means_health_and_every_cable_is_drawn, time_is_linear_between_marked_breaks,
    a_large_lab_fits_one_screen, a_projector_enlarges_the_picture,
    selecting_shows_values_and_actions, the_page_and_the_command_write_the_same_svg,
]
