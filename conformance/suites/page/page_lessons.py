"""The lessons on the page: taken, handed in, true at every sentence, and whole on every screen."""

import glob
import itertools
import json
import os
import urllib.request

from page_driver import SIZES, check

with open(os.path.join(os.path.dirname(__file__), "page-story.js"), encoding="utf-8") as script:
    CONTRADICTIONS = script.read()


def a_lesson_is_taken_by_keyboard(suite):
    with suite.served("1") as address:
        page = suite.open(address)
        page.sees("#ask", "A failover cluster keeps a service available")
        page.picture("lesson")
        page.press("End")
        page.press("ArrowRight")
        is_hidden = page.call("store", "state.frame === state.run.asks[0].frame")
        check(is_hidden and "move" not in page.text("#story"), "the answer is given away")
        page.run("document.querySelector('#ask .option').focus()")
        page.press("Enter")
        page.sees("#ask", "Right")
        check(page.run("document.activeElement.id") == "ask", "the keyboard has lost its place")
        page.press("b")
        page.press("Enter")
        page.sees(".menu", "Cut its power")
        page.picture("menu", whole=False)
        check(not page.violations(), page.violations())
        page.press("Escape")
        page.until("!document.querySelector('.menu') && document.activeElement.matches('.name')")


def a_task_is_done_handed_in_and_graded(suite):
    with suite.served("1") as address:
        page = suite.open(address)
        for words in ["1", "Next question", "n2", "Answer: n2", "Next question"]:
            page.click("#ask button", words)
        page.act("node n2", "Resume > Do not fail roles back")
        page.sees("#ask", "Not yet")
        page.reload()
        page.sees("#ask", "Your commands: Resume-ClusterNode n2 -Failback NoFailback")
        page.act("group web", "Move > n2")
        page.sees("#ask", "Done: Resume-ClusterNode n2 -Failback NoFailback; Move-ClusterGroup web")
        page.sees("#ask", "2 of 3 right")
        page.button("Next lesson: 2. A program fails")
        for words in ["n1", "Answer: n1"]:
            page.click("#ask button", words)
        page = suite.open(address)
        page.button("Hand in answers")
        page.type("dialog input", "Bo")
        page.button("Make the file")
        path = suite.write("answers.json", page.value("dialog textarea"))
        rows = json.loads(suite.looksalive("lessons", "grade", path, "--format", "json"))
        check([it["right"] for it in rows] == [True, False, True, True, False], rows)


def a_role_that_runs_twice_is_drawn_twice(suite):
    with suite.served("10") as address:
        page = suite.open(address)
        page.call("notebook", "state.run.asks.forEach(one => it.record(one, one.answer, true))")
        page.call("player", "it.go(state.run.asks.at(-1).frame)")
        check(page.count(".alarm") == 0, "the alarm comes too early")
        page.button("What if they start as usual?")
        page.press("End")
        page.picture("split-brain", whole=False)
        page.sees("#lab", "Split brain: web runs on n1")
        page.sees(".alarm", "forced")
        running = page.count(".card .online[data-key='group web']")
        check(running == 2, "web is not drawn as running on two nodes")
        page.sees("#story .split", "Split brain: web runs on n1")
        check(page.texts(".client .why") == ["The other copy lacks its writes."] * 2, "no harm")


def a_role_is_drawn_failed_and_does_not_return_to_a_lost_node(suite):
    def web_at(page, words):
        frame = f"state.run.sentences.findLast(one => one.event.say.includes({words!r})).frame"
        return page.call("store", f"state.run.snapshots[{frame}].groups.web")

    with suite.served("2") as address:
        web = web_at(suite.open(address), "has used up its restarts")
        check(web["state"] == "Failed", web)
    with suite.served("9") as address:
        owners = "state.run.snapshots.map(one => one.groups.web?.owner ?? '')"
        owners = [it for it, _ in itertools.groupby(suite.open(address).call("store", owners))]
        check(owners.count("e1") == 1 and owners[-1] == "w1", owners)


def a_partition_asks_the_witness_together(suite):
    with suite.served("1") as address:
        page = suite.open(address)
        page.call("runs", "it.openLab(data.labs[8].text, { teach: false })")
        sentence = "state.run.sentences.find(one => one.event.say.includes('cannot reach'))"
        page.call("player", f"it.go({sentence}.frame)")
        page.sees(".side[data-nodes='w1 w2'] .tally", "2 of 5 votes, 3 needed: … the witness")
        page.sees("[data-node='w2']", "asks the witness")


def a_guest_serves_during_its_live_migration(suite):
    with suite.served("1") as address:
        page = suite.open(address)
        for lesson, client in [(12, "of webServed by n3"), (1, "of webWaiting")]:
            page.call("runs", f"it.openLab(data.labs[{lesson - 1}].text, {{ teach: false }})")
            sentence = "state.run.sentences.find(one => one.event.say.includes('web moves'))"
            page.call("menu", "it.select({ kind: 'group', name: 'web' })")
            # A client asks once a second.
            page.call("player", f"it.goToTime({sentence}.event.at + 1000)")
            page.sees(".client", client)


def the_timeline_follows_the_picture(suite):
    with suite.served("1") as address:
        page = suite.open(address)
        page.call("runs", "it.openLab(data.labs[11].text, { teach: false })")
        page.show("timeline")
        page.call("player", "it.go(state.run.sentences.at(-1).frame)")
        page.until("document.querySelector('#lines').scrollTop > 1000")


def contradictions(page, lab, prepare=""):
    """Opens a lab, and returns how many sentences it has and those that the page contradicts."""
    page.call("runs", f"it.openLab({json.dumps(lab)}, {{ teach: false }})")
    check(not page.text("dialog[open]"), page.text("dialog[open]"))
    page.call("store", prepare or "0")
    return page.run(CONTRADICTIONS)


def every_sentence_is_true_of_what_is_shown(suite):
    paths = sorted(glob.glob("topologies/*.lab.yaml") + glob.glob("topologies/lessons/*.yaml"))
    labs = {}
    for path in paths:
        with suite.served(path) as address, urllib.request.urlopen(f"{address}api/labs") as answer:
            labs[path] = json.load(answer)[0]["text"]
    with suite.served("1") as address:
        page = suite.open(address)
        page.press("p")
        found = {path: contradictions(page, lab) for path, lab in labs.items()}
        wrong = [f"{path}: {it}" for path, (_, own) in found.items() for it in own]
        check(not wrong, f"{len(wrong)} sentences:\n" + "\n".join(wrong[:60]))
        check(all(count > 3 for count, _ in found.values()), found)
        # The control: the picture is one sentence behind.
        late = "state.run.sentences.forEach(one => one.frame -= 1)"
        _, wrong = contradictions(page, labs["topologies/lessons/06-majority.lab.yaml"], late)
        check(any("has no quorum" in it for it in wrong), wrong)


def is_whole(page, name, selector):
    hidden = page.off_screen(selector)
    check(not page.run("document.documentElement.scrollWidth > innerWidth"), f"{name} is too wide")
    page.picture(name, whole=False)
    check(not hidden, f"{name} does not show {hidden}")


def lesson_fits(page, number, screen):
    """Each question with its answers, and on a projector its explanation, nodes and votes too."""
    page.call("runs", f"it.openLab(data.labs[{number - 1}].text)")
    more = "" if screen == "phone" else ", .card, .thing, .side, #story .say, #transport button"
    for at in range(page.call("store", "state.run.asks.length")):
        name = f"{screen}-{number:02}-{at + 1}"
        page.call("lesson", "it.nextQuestion()")
        is_whole(page, name, f"#ask h2, #ask .option{more}")
        page.call("notebook", f"it.record(state.run.asks[{at}], 'something', false)")
        is_whole(page, f"{name}-answered", f"#ask h2{more and ', #ask button'}{more}")
        if more:
            page.call("player", f"it.goToTime(state.run.asks[{at}].at + 25000)")
            is_whole(page, f"{name}-later", ".card, .side")


def every_lesson_fits_projectors_and_a_phone(suite):
    with suite.served("1") as address:
        for screen, size in SIZES.items():
            page = suite.open(address, size)
            if screen != "phone":
                page.press("p")
            for number in range(1, page.call("store", "data.labs.length") + 1):
                lesson_fits(page, number, screen)
            page.call("player", "it.go(state.run.asks[0].frame)")
            page.run("document.querySelector('#ask').style.marginTop = '100vh'")
            check(page.off_screen("#ask h2"), "a question below the screen is not noticed")
            suite.close_tabs()


def axe_core_finds_nothing(suite):
    with suite.served("9") as address:
        for size, scheme in [((1366, 900), "light"), (SIZES["phone"], "dark")]:
            page = suite.open(address, size, scheme)
            found = page.violations()
            page.call("notebook", "state.run.asks.forEach(one => it.record(one, 'w1', false))")
            page.call("player", "it.goToTime(state.run.asks[0].at + 3000)")
            page.picture(f"partition-{scheme}")
            found += page.violations()
            page.press("p")
            found += page.violations()
            page.press("?")
            check(not found + page.violations(), found + page.violations())
            page.run("document.querySelector('dialog').append(document.createElement('button'))")
            check("button-name" in str(page.violations()), "a button without a name is not found")
            suite.close_tabs()


CASES = [
    the_timeline_follows_the_picture,
    a_role_is_drawn_failed_and_does_not_return_to_a_lost_node,
    a_partition_asks_the_witness_together, a_guest_serves_during_its_live_migration,
    a_lesson_is_taken_by_keyboard, a_task_is_done_handed_in_and_graded,
    a_role_that_runs_twice_is_drawn_twice, every_sentence_is_true_of_what_is_shown,
    every_lesson_fits_projectors_and_a_phone, axe_core_finds_nothing,
]
