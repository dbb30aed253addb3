"""static-site.py PROGRAM CHROMIUM FOLDER PICTURES PAGE: the static page, opened as a file."""

import json
import re
import sys
import time
from pathlib import Path

import page_building
import page_manager
import page_sequences
import page_sheets
import page_work
import page_workspace
from page_driver import Suite, check

PAGE = Path(sys.argv[5]).resolve()
# Milliseconds within which a click has to replay a lesson.
REPLAY_LIMIT = 300
# The last moment of the lesson, so that all of it is simulated again; until it is on the screen.
REPLAY = """(async () => {
  const { go } = await import('page/player.mjs');
  await it.openLab(data.labs[%d].text, { teach: false });
  await go(Infinity);
  await document.querySelector('.card .name')
    .dispatchEvent(new MouseEvent('contextmenu', { bubbles: true }));
  const [before, start] = [state.run, performance.now()];
  [...document.querySelectorAll('[role=menuitem]')].find(one => /power/i.test(one.textContent))
    .click();
  while (state.run === before) await new Promise(done => setTimeout(done));
  await new Promise(done => requestAnimationFrame(() => setTimeout(done)));
  return performance.now() - start;
})()"""


def a_lab_is_built_and_exported(suite):
    page_building.two_sites_are_built_cut_and_exported(suite, PAGE.as_uri())


def the_lab_file_is_edited(suite):
    page_building.the_lab_file_is_edited(suite, PAGE.as_uri())


def a_listing_is_audited_and_nothing_is_sent(suite):
    page = page_building.a_listing_is_audited(suite, PAGE.as_uri())
    sent = [it["params"]["request"]["url"] for it in suite.browser.said
            if it.get("method") == "Network.requestWillBeSent"]
    check(all(it.startswith(("blob:", "data:", PAGE.as_uri())) for it in sent), sent)
    with suite.served() as address:
        request = f"fetch({json.dumps(address)}, {{ mode: 'no-cors' }})"
        check(page.run(f"{request}.then(() => false, () => true)"), "the page may send requests")


def a_recording_can_be_broken_further(suite):
    path = f"{suite.folder}/run.html"
    suite.looksalive("run", "two-node-disk-witness", "--html", path)
    page = suite.open(f"file://{path}")
    check(page.call("backend", "it.canSimulate"), "this program does not carry the module")
    page.act("node n2", "Cut its power")
    page.sees("[data-node=n2] .state", "off")


def a_broken_module_plays_nothing(suite):
    """The control: what plays the labs is the module."""
    text = re.sub(r'(id="module">)[^<]+', r"\1AAAA", PAGE.read_text(encoding="utf-8"))
    page = suite.browser.open(f"file://{suite.write('broken.html', text)}")
    page.until("document.querySelector('[data-lab]')?.textContent")
    page.run("document.querySelector('[data-lab]').click()")
    page.until("document.body?.innerText.includes('The simulator stopped')")


def drawn_sequences(suite):
    page_sequences.play(suite, PAGE.as_uri(), range(170, 200))


def replay_benchmark(suite):
    """Prints figures and judges none: a busy machine is no defect."""
    page = suite.open(PAGE.as_uri())
    print(f"  a click as soon as the page is there: {page.call('runs', REPLAY % 0):.0f} ms")
    suite.close_tabs()
    page = suite.open(PAGE.as_uri())
    time.sleep(page_manager.READING)
    for at, name in enumerate(page.call("store", "data.labs.map(one => one.name)")):
        times = sorted(page.call("runs", REPLAY % at) for _ in range(5))
        print(f"  {name}: median {times[2]:.0f} ms, slowest {times[-1]:.0f} ms, "
              f"{times[2] / REPLAY_LIMIT:.2f} of the limit")


page_manager.STATIC.append(PAGE.as_uri())
Suite(*sys.argv[1:5]).run([
    a_lab_is_built_and_exported, the_lab_file_is_edited, a_listing_is_audited_and_nothing_is_sent,
    a_recording_can_be_broken_further, a_broken_module_plays_nothing, replay_benchmark,
    *page_manager.CASES, *page_workspace.CASES, *page_sheets.CASES, *page_work.CASES,
    drawn_sequences, page_workspace.click_benchmark,
])
