"""static-site.py SITE CHROMIUM FOLDER: a lesson is played by the WebAssembly module alone."""

import functools
import http.server
import shutil
import sys
import threading
from pathlib import Path

from browser import Browser, Failure

SITE, CHROMIUM, FOLDER = sys.argv[1:4]
READY = "document.querySelector('#story .say') && !document.body.hasAttribute('aria-busy')"


def serve(folder):
    """Serves a folder on loopback until the process ends, and returns its address."""
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/"


def a_lesson_is_played(browser):
    page = browser.open(serve(SITE))
    page.until(f"Boolean({READY})")
    frames = page.run("play(show.wish).then(it => it.error ?? it.frames.length)")
    if not isinstance(frames, int) or frames == 0 or page.errors():
        raise Failure(f"the module answers {frames!r}; errors: {page.errors()}")


def a_broken_module_plays_nothing(browser):
    """The control: what played the lesson was the module."""
    broken = shutil.copytree(SITE, f"{FOLDER}/broken")
    Path(broken, "looksalive.wasm.gz").write_bytes(b"no module")
    page = browser.open(serve(broken))
    page.until("document.body?.innerText.includes('The simulator stopped')")


def main():
    browser = Browser(CHROMIUM, FOLDER)
    try:
        for case in [a_lesson_is_played, a_broken_module_plays_nothing]:
            case(browser)
            print(f"{case.__name__}: passed", flush=True)
    finally:
        browser.close()


main()
