"""screenshots.py PROGRAM CHROMIUM FOLDER PICTURES: the pictures of the manual."""

import sys

from page_driver import Suite
from page_manager import TICKETS, start_screen, use


def screenshots(suite):
    with start_screen(suite) as page:
        def take(name):
            page.settle()
            page.picture(name, whole=False)
            page.call("store", "it.update({ view: 'start' })")

        page.until("Boolean(document.querySelector('.hero .card'))")
        page.sees("#tour", "confirmed orders lost")
        take("start")
        page.click("[data-lab=two-node-disk-witness]")
        page.call("player", "it.goToTime(33000)")
        take("page")
        page.click("[data-lab=ticket-1]")
        use(page, *TICKETS[0][1][0])
        page.call("player", "it.goToTime(state.run.outcomes[1].at + 4000)")
        take("manager")
        page.button("Start the tour")
        for _ in range(3):
            page.click("#banner .main")
        take("tour")
        page.button("Audit a sample")
        take("audit")
        page.button("Explain a sample")
        take("why")


Suite(*sys.argv[1:5]).run([screenshots])
