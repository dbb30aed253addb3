"""screenshots.py PROGRAM CHROMIUM FOLDER PICTURES: the pictures of the manual."""

import sys

from page_driver import Suite
from page_manager import start_screen


def screenshots(suite):
    with start_screen(suite) as page:
        def take(name):
            page.settle()
            page.picture(name, whole=False)
            page.call("store", "it.update({ view: 'start' })")

        take("start")
        page.click("[data-lab=two-node-disk-witness]")
        for _ in range(40):
            if page.count("[data-node=n2] .chip.online") > 1:
                break
            page.button("Next")
        else:
            raise AssertionError("the roles never came online on n2")
        take("page")
        page.click("[data-lab=ticket-1]")
        take("manager")
        page.button("Audit a sample")
        take("audit")
        page.button("Explain a sample")
        take("why")


Suite(*sys.argv[1:5]).run([screenshots])
