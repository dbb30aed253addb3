"""One store: work is there again, files neither overwrite nor double it, and tabs share it."""

import json

from page_building import drop
from page_driver import Suite, Tab, check
from page_manager import LAPTOP, TICKETS, create_cluster, grade, start_screen, use
from page_work import graded

CLUSTER = ("cluster", "CLUSTER1")


def carry(suite: Suite, source: Tab, target: Tab) -> None:
    path = suite.write("carried.json", source.call("work", "it.workFile()"))
    target.page.ask("Page.bringToFront")
    target.call("store", "it.update({ note: '' })")
    drop(target, path)
    target.sees("#note", "Opened carried.json")


def a_lab_that_was_acted_on_is_there_again(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click("[data-lab=two-node-disk-witness]")
        use(page, "roles", "fs1", "Move > n2")
        page.home()
        page.reload()
        page.click("[data-lab=two-node-disk-witness]")
        page.sees("#list", "File Servern2")
        page.click("[data-key=undo]")
        page.home()
        check(not page.count("#work"), "a lab without actions is listed")


def files_neither_overwrite_nor_double(suite: Suite) -> None:
    wrong, right = TICKETS[12]
    with start_screen(suite) as one, start_screen(suite) as other:
        other.click("[data-lab=ticket-13]")
        for _ in range(3):
            other.button("+ 1 min")
        use(other, *wrong[0])
        one.page.ask("Page.bringToFront")
        one.click("[data-lab=ticket-13]")
        for click in right:
            use(one, *click)
        carry(suite, other, one)
        check(one.count("[data-work=ticket]") == 2, one.texts("#work li"))
        one.sees("#work li:last-child", "From a file")
        one.click("[data-lab=ticket-13]")
        check(grade(one).startswith("Solved"), "the repair is overwritten")
        one.home()
        create_cluster(one)
        carry(suite, one, other)
        for page, name in [(other, "Theirs"), (one, "Mine")]:
            page.page.ask("Page.bringToFront")
            page.home()
            page.click("[data-work=cluster]")
            use(page, *CLUSTER, "Add role > Empty role", {"Name": name})
        for source, target in [(one, other), (other, one), (one, other)]:
            carry(suite, source, target)
            counts = [target.count(f"[data-work={it}]") for it in ["cluster", "ticket"]]
            check(counts == [2, 2], target.texts("#work li"))
        other.sees("#note", "Nothing in it is new")


def hints_of_all_tabs_are_handed_in(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-2]")
        page.home()
        page.click("[data-lab=ticket-1]")
        other = suite.open(page.call("link", "it.currentLink()"), LAPTOP)
        other.button("Hint")
        page.page.ask("Page.bringToFront")
        page.sees("#ticket", "Hint 2 of 3")
        for _ in range(2):
            page.button("Hint")
        other.sees("#ticket", "Hint 3 of 3")
        check([it["hints"] for it in graded(suite, other)] == [3], graded(suite, other))


def a_repair_after_a_rewind_is_graded(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        page.button("+ 1 min")
        page.call("player", "it.goToTime(state.time - 30000)")
        use(page, *TICKETS[2][1][0])
        page.press("Home")
        check(grade(page).startswith("Solved"), grade(page))
        [handed] = json.loads(page.call("notebook", "it.handIn('A student')"))
        check(handed["version"] == 4 and graded(suite, page)[0]["right"], handed)


def answers_are_deleted_only_when_asked(suite: Suite) -> None:
    with start_screen(suite) as page:
        page.click("[data-lab=what-is-a-cluster]")
        page.call("lesson", "state.run.asks.forEach(one => it.answer(one, 'One'))")
        page.sees("#ask", "1 of 3 right")
        page.button("Hand in answers")
        page.type("dialog input", "   ")
        page.button("Make the file")
        check(not page.count("dialog textarea"), "a name of spaces is taken")
        page.press("Escape")
        page.button("Once more")
        page.click("dialog button", "Cancel")
        page.sees("#ask", "1 of 3 right")
        page.button("Saved in this browser")
        page.click("dialog button", "Delete all work")
        page.click("dialog .main")
        page.reload()
        check(not page.count("#work, .resume, .item.done"), "the next student sees old work")


CASES = [
    a_lab_that_was_acted_on_is_there_again, files_neither_overwrite_nor_double,
    hints_of_all_tabs_are_handed_in, a_repair_after_a_rewind_is_graded,
    answers_are_deleted_only_when_asked,
]
