"""What the tests of the page do with it: real clicks and keys, and waiting for what it shows."""

import base64
import contextlib
import json
import os
import subprocess
import sys
import time
import traceback
import zlib

from browser import Browser, Failure

VIEWS = "#lab, #map .empty, #start, #stage, #list, .whole"
IDLE = f"document.querySelector('{VIEWS}') && !document.body.ariaBusy"
SIZES = {"720p": (1280, 720), "xga": (1024, 768), "phone": (390, 844)}
AXE = "target/tools/node/node_modules/axe-core/axe.min.js"
# What does not lie wholly on the screen, or is cut off by the panel that it is in.
OFF_SCREEN = """[...document.querySelectorAll(%r)].filter(it => {
  const [box, panel] = [it, it.closest('section')].map(one => one.getBoundingClientRect());
  const outer = it.closest('#side, #now')?.getBoundingClientRect() ?? panel;
  return box.bottom > outer.bottom || box.top < 0 || box.right > innerWidth ||
    box.bottom > Math.min(innerHeight, panel.bottom);
}).map(it => it.textContent)"""


def check(holds, what):
    if not holds:
        raise Failure(what)


def link(**place):
    """The end of an address, as an earlier release has written it."""
    text = json.dumps({"seed": "1", "trace": "old", **place})
    packed = zlib.compress(text.encode(), wbits=-9)
    return "#" + base64.urlsafe_b64encode(packed).decode().rstrip("=")


class Suite:
    """A browser, the program, a folder for files, and perhaps one for screenshots."""

    def __init__(self, program, chromium, folder, pictures=""):
        os.environ["LOOKSALIVE_STATE"] = f"{folder}/labs"
        self.program, self.folder, self.pictures = program, folder, pictures
        self.browser = Browser(chromium, folder)
        self.tabs = []

    def looksalive(self, *words, code=0):
        done = subprocess.run([self.program, *words], capture_output=True, text=True, check=False)
        check(done.returncode == code, f"{words} ends with {done.returncode}: {done}")
        return done.stdout

    def write(self, name, text):
        with open(f"{self.folder}/{name}", "w", encoding="utf-8") as file:
            file.write(text)
        return file.name

    @contextlib.contextmanager
    def served(self, *labs):
        """The address of `looksalive open` with a lab, or with its lessons."""
        command = [self.program, "open", "--no-browser", *labs]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process.stdout.readline().strip()
            finally:
                process.terminate()

    def open(self, url, size=(1366, 900), scheme="light", moves=False):
        """Opens a page. Unless it `moves`, nothing plays by itself after an action."""
        self.tabs.append(Tab(self, self.browser.open(url, *size, scheme, moves)))
        self.tabs[-1].wait()
        return self.tabs[-1]

    def close_tabs(self):
        tabs, self.tabs = self.tabs, []
        errors = [error for tab in tabs for error in tab.page.errors()]
        for tab in tabs:
            tab.run("localStorage.clear()")
            tab.page.ask("Page.close")
        check(not errors, errors)

    def run(self, cases):
        """Runs cases, or those named in the variable CASES, and ends the process."""
        failed = 0
        wanted = os.environ.get("CASES", "").split()
        for case in [it for it in cases if not wanted or it.__name__ in wanted]:
            start = time.monotonic()
            try:
                try:
                    case(self)
                finally:
                    self.close_tabs()
                print(f"{case.__name__}: passed, {time.monotonic() - start:.0f} s", flush=True)
            except Exception:  # Whatever went wrong, the other cases tell more.
                traceback.print_exc(file=sys.stdout)
                print(f"{case.__name__}: failed", flush=True)
                failed = 1
        self.browser.close()
        sys.exit(failed)


class Tab:
    """One open page."""

    def __init__(self, suite, page):
        self.suite, self.page = suite, page
        self.run, self.press = page.run, page.press

    def until(self, script):
        return self.page.until(script, int(os.environ.get("TIMEOUT", "180")))

    def wait(self):
        self.until(f"Boolean({IDLE})")

    def settle(self):
        """Waits until the drawings have followed a change of their size."""
        self.run("""(async () => {
          for (let frame = 0; frame < 3; frame += 1) await new Promise(requestAnimationFrame);
        })()""")

    def off_screen(self, selector):
        """The texts of such elements as are not wholly in sight, once the drawings have settled."""
        self.settle()
        return self.run(OFF_SCREEN % selector)

    def call(self, module, expression):
        """An expression with a module of the page as `it`, and the page's `state` and `data`."""
        modules = f"Promise.all([import('page/{module}.mjs'), import('page/store.mjs')])"
        return self.run(f"{modules}.then(async ([it, {{ state, data }}]) => ({expression}))")

    def text(self, selector):
        return self.run(f"document.querySelector({json.dumps(selector)})?.textContent") or ""

    def texts(self, selector):
        found = f"document.querySelectorAll({json.dumps(selector)})"
        return self.run(f"[...{found}].map(it => it.textContent)")

    def count(self, selector):
        return self.run(f"document.querySelectorAll({json.dumps(selector)}).length")

    def sees(self, selector, words):
        found = f"document.querySelector({json.dumps(selector)})"
        try:
            self.until(f"{found}?.textContent.includes({json.dumps(words)})")
        except Failure:
            raise Failure(f"{selector} lacks {words!r}: {self.text(selector)!r}") from None

    def click(self, selector, words="", button="left"):
        """Clicks with the mouse on the first such element whose text begins with these words."""
        x, y = self.until(f"""(() => {{
          const it = [...document.querySelectorAll({json.dumps(selector)})]
            .find(it => it.textContent.trim().startsWith({json.dumps(words)}));
          it?.scrollIntoView({{ block: 'nearest' }});
          const box = it?.getBoundingClientRect();
          // The middle of a node is taken by its roles.
          const y = it?.matches('.name') ? 8 : box?.height / 2;
          return box && [box.x + box.width / 2, box.y + y];
        }})()""")
        for kind in ["mousePressed", "mouseReleased"]:
            self.page.ask("Input.dispatchMouseEvent", type=kind, x=x, y=y, button=button,
                          clickCount=1)
        self.wait()

    def button(self, words):
        self.click("button", words)

    def choose(self, path):
        """Takes an entry of the open menu; `>` leads into a submenu."""
        for level, words in enumerate(path.split(" > "), 1):
            self.click(f".menu:nth-of-type({level}) [role=menuitem]", words)
        check(not self.count(".menu"), f"{path} cannot be chosen")

    def tool(self, words):
        self.click("#top button", "Tools")
        self.choose(words)

    def act(self, key, path):
        """Takes an entry of the menu of an object in the picture."""
        self.click(f"[data-key='{key}']", button="right")
        self.choose(path)
        check(not self.text("dialog[open]"), self.text("dialog[open]"))

    def show(self, name):
        """Shows a list of the tree."""
        self.click(f"[data-list={name}]")

    def home(self):
        self.click(".brand")

    def reload(self):
        self.call("link", "it.currentLink()")
        self.page.reload()
        self.wait()

    def type(self, selector, text):
        """Replaces the text of a field."""
        self.run(f"(it => (it.focus(), it.select()))(document.querySelector({selector!r}))")
        self.page.ask("Input.insertText", text=text)

    def select(self, selector, value):
        self.run(f"""(it => {{
          it.value = {value!r};
          it.dispatchEvent(new Event('change', {{ bubbles: true }}));
        }})(document.querySelector({selector!r}))""")
        self.wait()

    def value(self, selector):
        return self.until(f"document.querySelector({selector!r})?.value")

    def picture(self, name, whole=True):
        if self.suite.pictures:
            self.page.picture(f"{self.suite.pictures}/{name}.png", whole)

    def violations(self):
        """What axe-core finds."""
        if not self.run("'axe' in window"):
            with open(AXE, encoding="utf-8") as file:
                self.run(f"{file.read()}; true")
        return self.run("""axe.run().then(all => all.violations.map(it =>
          `${it.id}: ${it.nodes.slice(0, 3).map(node => node.html.slice(0, 120))}`))""")
