"""Uses the page of `looksalive open` as people do: by clicking, by keyboard, on a phone."""

import json
import os
import re
import subprocess
import sys
import traceback

from browser import Browser, Failure

PROGRAM, CHROMIUM, FOLDER, PICTURES = sys.argv[1:5]
LAB = "topologies/two-node-disk-witness.lab.yaml"
SHOWN = "document.querySelector('#story .say')?.textContent"
os.environ["LOOKSALIVE_STATE"] = f"{FOLDER}/labs"
READY = f"{SHOWN} && !document.body.hasAttribute('aria-busy')"
# The lowest contrast of any text against what is behind it, as WCAG 2 works it out.
CONTRAST = """(() => {
  const light = (colour) => colour.match(/[0-9.]+/g).slice(0, 3).map(it => it / 255)
    .map(it => it <= 0.04045 ? it / 12.92 : ((it + 0.055) / 1.055) ** 2.4)
    .reduce((sum, it, i) => sum + it * [0.2126, 0.7152, 0.0722][i], 0.05);
  const behind = (it) => getComputedStyle(it).backgroundColor.startsWith('rgba')
    ? behind(it.parentElement) : getComputedStyle(it).backgroundColor;
  const texts = [...document.querySelectorAll('body *')].filter(it => it.offsetParent && it.innerText);
  const ratios = texts.map(it => light(getComputedStyle(it).color) / light(behind(it)));
  return Math.min(...ratios.map(it => Math.max(it, 1 / it)));
})()"""


class Served:
    """`looksalive open` with a lab, or with its lessons."""

    def __init__(self, *labs):
        command = [PROGRAM, "open", "--no-browser", *labs]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        self.address = self.process.stdout.readline().strip()

    def __enter__(self):
        return self.address

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait()


def check(holds, what):
    if not holds:
        raise Failure(what)


def picture(page, name):
    if PICTURES:
        page.picture(f"{PICTURES}/{name}.png")


def click(page, selector):
    page.run(f"document.querySelector({selector!r}).click()")


def looksalive(*words):
    return subprocess.run([PROGRAM, *words], check=True, stdout=subprocess.PIPE, text=True).stdout


def sees(page, selector, words):
    page.until(f"document.querySelector({selector!r})?.textContent.includes({words!r})")


def button(page, words):
    found = f"[...document.querySelectorAll('button')].find(it => it.textContent === {words!r})"
    page.until(f"Boolean({found})")
    page.run(f"{found}.click()")


def choose(page, words):
    """Takes an entry of the open menu."""
    found = "[...document.querySelectorAll('dialog .act')].find(it => it.textContent.includes(%r))"
    page.until(f"Boolean({found % words})")
    page.run(f"{found % words}.click()")
    page.until(READY)
    trouble = page.run("document.querySelector('dialog[open]')?.textContent")
    check(not trouble, trouble)


def breaks_undoes_and_shares(browser):
    with Served(LAB) as address:
        page = browser.open(address)
        page.until(READY)
        check("n1 loses power" in page.run(SHOWN), "the page does not open where something breaks")
        picture(page, "desktop")
        click(page, "[data-key=next]")
        check("detected as down" in page.run(SHOWN), f"the next sentence is {page.run(SHOWN)!r}")
        click(page, "[data-node=n2] .name")
        choose(page, "Cut its power")
        check("n2 loses power" in page.run(SHOWN), f"after the click: {page.run(SHOWN)!r}")
        check(page.run("document.querySelectorAll('.pale').length") > 0, "the old future is gone")
        picture(page, "broken")
        shared = page.run("remember().then(() => location.href)")
        other = browser.open(shared)
        other.until(READY)
        check(other.run(SHOWN) == page.run(SHOWN), "the address leads to another moment")
        check("differs" not in other.run("document.querySelector('#note').textContent"), "it warns")
        click(page, "[data-key=undo]")
        check("detected as down" in page.run(SHOWN), f"after the undo: {page.run(SHOWN)!r}")
        check(page.run("document.querySelectorAll('.pale').length") == 0, "the undone future stays")
        copied = page.run("show.film.copy")
        check(re.search(r"fault: \{ node: owner-of\(fs1\), do: power-off \}", copied), copied)
        check(not page.errors(), page.errors())


def every_offer_can_be_done(browser):
    """Whatever the menus offer is understood by the simulator, at the beginning and after a fault."""
    offers = """(async () => {
      const refused = [];
      const things = [...document.querySelectorAll('#lab [data-key]')].map(it => it.dataset.key);
      for (const thing of things) {
        const [kind, ...name] = thing.split(' ');
        const acts = actsFor(kind, show.film, show.film.states[show.at], name.join(' '));
        for (const { say, shell, ...act } of acts) {
          const at = show.film.frames[show.at].at + JUST_AFTER;
          const film = await play({ ...show.wish, acts: [{ ...act, at }] });
          const row = film.report?.steps.find(it => !it.line && it.verdict !== 'passed');
          // A cluster without quorum refuses orders, or never answers them.
          const own = /^the cluster refused|^no answer came/.test(row?.detail);
          if (film.error || (row && !own)) refused.push([say, film.error ?? row.detail]);
        }
      }
      return [things.length, refused];
    })()"""
    with Served("topologies/two-site-stretch.lab.yaml") as address:
        page = browser.open(address)
        page.until(READY)
        page.run("go(momentAt(show.film, 2000))")
        things, refused = page.run(offers)
        check(things > 10 and not refused, f"{things} things, refused: {refused}")
    with Served(LAB) as address:
        page = browser.open(address)
        page.until(READY)
        page.run("go(momentAt(show.film, 20000))")
        things, refused = page.run(offers)
        check(things > 5 and not refused, f"{things} things, refused: {refused}")


def a_lesson_by_keyboard(browser):
    with Served() as address:
        page = browser.open(address)
        page.until(READY)
        check(not page.run("document.querySelector('#ask').hidden"), "no question is asked")
        picture(page, "lesson")
        page.press("End")
        page.press("ArrowRight")
        veiled = page.run("show.at === show.film.asks[0].frame") and "move" not in page.run(SHOWN)
        check(veiled, "the answer can be seen before the question is answered")
        page.run("document.querySelector('#ask .option').focus()")
        page.press("Enter")
        said = page.until("document.querySelector('#ask .right, #ask .wrong')?.textContent")
        check("Right" in said, said)
        picture(page, "answered")
        page.press("b")
        focused = page.run("document.activeElement.dataset.key")
        check(focused == "node n1", f"the key b leads to {focused}")
        page.press("Enter")
        page.until("document.querySelector('dialog').open")
        picture(page, "menu")
        page.press("Escape")
        page.until("!document.querySelector('dialog').open")
        check(not page.errors(), page.errors())


def a_deed_is_done_handed_in_and_graded(browser):
    with Served() as address:
        page = browser.open(address)
        for words in ["1", "Next question", "n2", "Answer: n2", "Next question"]:
            button(page, words)
        click(page, "[data-node=n2] .name")
        choose(page, "Resume it")
        sees(page, "#ask", "Not yet")
        picture(page, "deed")
        click(page, "[data-key='group web']")
        choose(page, "Move it to n2")
        sees(page, "#ask", "2 of 3 right")
        picture(page, "done")
        button(page, "Next lesson: 2. A program fails")
        sees(page, "#ask", "Question 1 of 2")
        for words in ["n1", "Answer: n1"]:
            button(page, words)
        page = browser.open(address)
        page.until(READY)
        button(page, "Hand in answers")
        page.run("document.querySelector('dialog input').value = 'Bo'")
        button(page, "Make the file")
        with open(f"{FOLDER}/answers.json", "w", encoding="utf-8") as file:
            file.write(page.until("document.querySelector('textarea')?.value"))
        rows = json.loads(looksalive("lessons", "grade", file.name, "--format", "json"))
        check([it["right"] for it in rows] == [True, False, True, True, False], rows)
        check(not page.errors(), page.errors())


def a_role_that_runs_twice_is_drawn_twice(browser: Browser) -> None:
    lab, path = f"{FOLDER}/twice.lab.yaml", f"{FOLDER}/twice.html"
    with open(lab, "w", encoding="utf-8") as file:
        file.write(looksalive("lessons", "show", "10").split("  - name: the server room")[0])
        file.write("  - fault: { partition: { between: [[n1, n2, n3], [n4, n5]] } }\n  - run: 3m\n"
                   "  - { do: start, node: n4, force-quorum: true }\n  - run: 3m\n")
    subprocess.run([PROGRAM, "run", lab, "--html", path], check=False, capture_output=True)
    page = browser.open(f"file://{path}")
    page.until(READY)
    check(not page.run("Boolean(document.querySelector('.alarm'))"), "the alarm comes too early")
    page.run("go(Infinity)")
    picture(page, "split-brain")
    sees(page, "#lab", "Split brain: web runs on n1")
    sees(page, ".alarm", "forced")
    drawn = page.run("document.querySelectorAll('.card [data-key=\"group web\"]').length")
    check(drawn == 2, f"web is drawn on {drawn} nodes")
    check(not page.errors(), page.errors())


def a_lab_that_is_up_is_watched_and_broken(browser):
    looksalive("up", LAB)
    try:
        with Served("two-node-disk-witness") as address:
            page = browser.open(address)
            sees(page, "[data-node=n2] .state", "Up")
            click(page, "[data-node=n2] .name")
            choose(page, "Cut its power")
            sees(page, "[data-node=n2] .state", "off")
            nodes = json.loads(looksalive("inspect", "--format", "json"))["nodes"]
            check(nodes[1]["machine"] == "off", nodes)
            picture(page, "live")
            looksalive("heal")
            page.until("show.film.stops.some(it => it.event.say.includes('n2 has power again'))")
            for asked, why in [("'/api/live', { since: 0 }", "whole address"),
                               ("'api/live', { step: '{ do: create, group: x }' }", "not give")]:
                said = page.run(f"post({asked})")
                check(why in said.get("error", ""), said)
            looksalive("down")
            sees(page, "#transport", "Ended")
            check(not page.errors(), page.errors())
    finally:
        subprocess.run([PROGRAM, "down"], check=False, capture_output=True)


def phone_dark_and_large(browser):
    wide = "document.documentElement.scrollWidth > innerWidth + 1"
    with Served("topologies/two-site-stretch.lab.yaml") as address:
        for name, size, scheme in [
            ("phone", (390, 844), "light"), ("dark", (1366, 900), "dark"),
        ]:
            page = browser.open(address, *size, scheme)
            page.until(READY)
            picture(page, name)
            check(not page.run(wide), f"the page is wider than the screen: {name}")
            sees(page, "#votes", "e1, e2 still count on w1, w2")
            check(page.run(CONTRAST) >= 4.5, f"contrast {page.run(CONTRAST)}: {name}")
            check(not page.errors(), page.errors())


def a_file_alone_is_enough(browser):
    path = f"{FOLDER}/run.html"
    looksalive("run", LAB, "--seed", "7", "--html", path)
    page = browser.open(f"file://{path}")
    page.until(READY)
    check(page.run("show.wish.seed") == "7", "it would be played on with another seed")
    click(page, "[data-node=n2] .name")
    page.until("document.querySelector('dialog').open")
    if page.run("Boolean(play)"):
        choose(page, "Cut its power")
        sees(page, "[data-node=n2] .state", "off")
    else:
        said = page.run("document.querySelector('dialog').textContent")
        check("looksalive open" in said, said)
        sees(page, ".tip", "is a recording")
    picture(page, "file")
    check(not page.errors(), page.errors())


def main():
    failed = 0
    cases = [breaks_undoes_and_shares, every_offer_can_be_done, a_lesson_by_keyboard,
             a_deed_is_done_handed_in_and_graded, a_lab_that_is_up_is_watched_and_broken,
             a_role_that_runs_twice_is_drawn_twice, phone_dark_and_large, a_file_alone_is_enough]
    browser = Browser(CHROMIUM, FOLDER)
    for case in cases:
        try:
            case(browser)
            print(f"{case.__name__}: passed", flush=True)
        except Exception:  # Whatever went wrong, the other cases tell more.
            traceback.print_exc(file=sys.stdout)
            print(f"{case.__name__}: failed", flush=True)
            failed = 1
    browser.close()
    return failed


sys.exit(main())
