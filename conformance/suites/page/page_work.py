"""No work is lost: addresses, Back, reloads, a browser that stores nothing, and files."""

import json

from page_building import drop
from page_driver import check
from page_manager import (
    LAPTOP,
    TICKETS,
    address_of_page,
    confirm,
    create_cluster,
    fill,
    grade,
    open_menu,
    start_again,
    start_screen,
    use,
)

WORK = ["fixtures/released/work-1.json", "fixtures/released/work-2.json"]
# What 2b1821de kept in a browser after ticket 3 was solved with the seed 1.
RELEASED = [["ticket-3", {"seed": "1", "answers": [], "isSolved": True, "history": [{
    "text": "(Get-Cluster).SameSubnetThreshold = 20",
    "requests": [{"do": "cluster", "wait": 180, "operation": {
        "action": "set-property", "target": {"kind": "cluster"}, "name": "SameSubnetThreshold",
        "value": "20"}}]}]}]]


def back(page, words):
    page.call("link", "it.currentLink()")
    page.run("history.back()")
    page.sees("h1", words)
    page.wait()


def back_and_reload_work(suite):
    with start_screen(suite) as page:
        create_cluster(page)
        use(page, "cluster", "CLUSTER1", "Add role > Empty role", {"Name": "Mine"})
        page.show("roles")
        page.reload()
        page.sees("#list", "Mine")
        page.click("#tree button", "Configure quorum")
        for title in ["Cluster", "Nodes"]:
            page.run("history.back()")
            page.sees("#list h2", title)
        check(not page.count("dialog[open]"), "a sheet stays open after Back")
        back(page, "you can break")
        for lab, title in [("ticket-1", "did not fail over"), ("what-is-a-cluster", "What is a"),
                           ("two-node-disk-witness", "Two nodes")]:
            page.click(f"[data-lab={lab}]")
            page.show("nodes")
            page.reload()
            page.sees("h1", title)
            page.sees("#list h2", "Nodes")
            page.run("history.back()")
            page.until("!document.querySelector('[data-list=nodes][aria-current]')")
            back(page, "you can break")
        page.run("history.forward()")
        page.sees("h1", "Two nodes")
        page.tool("Audit a cluster")
        page.reload()
        page.sees("h1", "Audit a real")
        back(page, "Two nodes")
        page.home()
        page.click(".resume button")
        page.sees("h1", "Two nodes")
        page.run("location.hash = 'cluster=OTHER'")
        page.sees("#note", "no cluster OTHER")
        page.button("Create a cluster")
        page.type("dialog [name=name]", "CLUSTER1")
        page.sees("dialog", "already")


def a_second_tab_follows_the_first(suite):
    with start_screen(suite) as page:
        create_cluster(page)
        other = suite.open(page.call("link", "it.currentLink()"), LAPTOP)
        page.page.ask("Page.bringToFront")
        open_menu(page, "cluster", "CLUSTER1")
        page.choose("Add role > Empty role")
        fill(page, {"Name": "Second"})
        other.page.ask("Page.bringToFront")
        use(other, "cluster", "CLUSTER1", "Add role > Empty role", {"Name": "First"})
        page.page.ask("Page.bringToFront")
        page.sees("#note", "Another tab")
        check(not confirm(page), "the sheet that was open is refused")
        page.reload()
        page.sees("#history", "Created First")
        page.sees("#history", "Created Second")


def graded(suite, page):
    path = suite.write("handed.json", page.call("notebook", "it.handIn('A student')"))
    return json.loads(suite.looksalive("lessons", "grade", path, "--format", "json"))


def a_solved_ticket_stays_solved_with_its_help(suite):
    wrong, right = TICKETS[2]
    with start_screen(suite) as page:
        page.click("[data-lab=ticket-3]")
        page.button("Hint")
        page.button("Show the cause")
        page.sees("#ticket", "What had happened")
        page.reload()
        page.sees("#ticket", "Hint: ")
        use(page, *right[0])
        check(grade(page).startswith("Solved"), grade(page))
        page.button("Hint")
        start_again(page)
        use(page, *wrong[0])
        check(grade(page).startswith("Not solved"), grade(page))
        page.reload()
        page.sees("#ticket .tag", "Solved")
        [row] = graded(suite, page)
        check((row["right"], row["hints"], row["revealed"]) == (True, 1, True), row)


def progress_of_the_last_release_opens(suite):
    with start_screen(suite) as page:
        page.run(f"localStorage.setItem('looksalive answers', {json.dumps(json.dumps(RELEASED))})")
        page.reload()
        page.sees("[data-lab=ticket-3]", "Solved")
        page.click("[data-lab=ticket-3]")
        page.sees("#history", "SameSubnetThreshold = 20")
        start_again(page)
        check([it["right"] for it in graded(suite, page)] == [True], graded(suite, page))


def work_is_saved_to_a_file_where_the_browser_stores_nothing(suite):
    with address_of_page(suite) as address:
        page = suite.open(address, LAPTOP)
        page.sees("#top", "Saved in this browser")
        page.run("Storage.prototype.setItem = () => { throw new Error('full'); }; 0")
        page.run("Math.random = () => 0")
        page.click("[data-lab=ticket-3]")
        use(page, *TICKETS[2][1][0])
        grade(page)
        page.home()
        create_cluster(page)
        use(page, "cluster", "CLUSTER1", "Add node", {})
        page.click("#top button", "Not saved")
        page.sees("dialog", "does not store your work")
        check(page.count("dialog a[download]") == 1, "there is no file to save")
        text = page.call("work", "it.workFile()")
        page.call("store", "it.update({ hasWorked: false })")
        other = suite.open(address, LAPTOP)
        drop(other, suite.write("cut.json", text[:-200]))
        other.sees("dialog", "cut.json cannot be opened")
        other.press("Escape")
        for path in [suite.write("work.json", text), *WORK]:
            other.run("localStorage.clear()")
            other.reload()
            for news in ["2 pieces of work were added", "Nothing in it is new"]:
                drop(other, path)
                other.sees("#note", news)
            other.sees("[data-lab=ticket-3]", "Solved")
            other.click("[data-work=cluster]")
            other.sees("#list", "SVR2Up")
            other.home()


CASES = [
    back_and_reload_work, a_second_tab_follows_the_first,
    a_solved_ticket_stays_solved_with_its_help, progress_of_the_last_release_opens,
    work_is_saved_to_a_file_where_the_browser_stores_nothing,
]
