"""A headless Chromium, driven through its DevTools protocol over a pair of pipes."""

import base64
import json
import os
import subprocess
import time

QUIET = [
    "--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
    "--disable-background-networking", "--disable-component-update", "--disable-sync",
    "--remote-debugging-pipe",
]


class Failure(Exception):
    """What a page did not do."""


class Browser:
    """One browser with a profile of its own."""

    def __init__(self, program, folder):
        to_child, self.write = os.pipe()
        self.read, from_child = os.pipe()
        # Chromium refuses to run as root with its sandbox.
        root = ["--no-sandbox"] if hasattr(os, "geteuid") and os.geteuid() == 0 else []
        command = [program, *QUIET, *root, f"--user-data-dir={folder}/profile", "about:blank"]
        tied = f'exec "$@" 3<&{to_child} 4>&{from_child}'
        with open(f"{folder}/browser.log", "wb") as log:
            self.process = subprocess.Popen(
                ["sh", "-c", tied, "sh", *command],
                pass_fds=(to_child, from_child), stdout=log, stderr=log,
            )
        os.close(to_child)
        os.close(from_child)
        self.count = 0
        self.left = b""
        self.said = []

    def ask(self, method, session=None, **params):
        """Calls a method of the protocol and waits for its answer."""
        self.count += 1
        message = {"id": self.count, "method": method, "params": params}
        if session:
            message["sessionId"] = session
        os.write(self.write, json.dumps(message).encode() + b"\0")
        while True:
            answer = self.hear()
            if answer.get("id") == self.count:
                if "error" in answer:
                    raise Failure(f"{method}: {answer['error']['message']}")
                return answer["result"]
            self.said.append(answer)

    def hear(self):
        while b"\0" not in self.left:
            piece = os.read(self.read, 1 << 20)
            if not piece:
                raise Failure("the browser has ended")
            self.left += piece
        message, self.left = self.left.split(b"\0", 1)
        return json.loads(message)

    def open(self, url, width=1366, height=900, scheme="light", moves=False):
        """Opens a page of that size."""
        target = self.ask("Target.createTarget", url="about:blank")["targetId"]
        session = self.ask("Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        page = Page(self, session)
        page.ask("Runtime.enable")
        page.ask("Emulation.setDeviceMetricsOverride", width=width, height=height,
                 deviceScaleFactor=1, mobile=width < 600)
        features = [{"name": "prefers-color-scheme", "value": scheme},
                    {"name": "prefers-reduced-motion", "value": "" if moves else "reduce"}]
        page.ask("Emulation.setEmulatedMedia", features=features)
        page.ask("Page.navigate", url=url)
        return page

    def close(self):
        self.process.terminate()
        self.process.wait()


class Page:
    """One page."""

    def __init__(self, browser, session):
        self.browser = browser
        self.session = session

    def ask(self, method, **params):
        return self.browser.ask(method, self.session, **params)

    def run(self, script):
        """The value of an expression in the page."""
        answer = self.ask("Runtime.evaluate", expression=script, awaitPromise=True,
                          returnByValue=True, userGesture=True)
        if "exceptionDetails" in answer:
            details = answer["exceptionDetails"]
            why = details.get("exception", {}).get("description", details["text"])
            raise Failure(f"{script}: {why}")
        return answer["result"].get("value")

    def reload(self):
        """Reloads the page, and waits until the new one has loaded."""
        self.ask("Page.enable")
        said = self.browser.said
        known = len(said)
        self.ask("Page.reload")
        wanted = ("Page.loadEventFired", self.session)
        while wanted not in [(it.get("method"), it.get("sessionId")) for it in said[known:]]:
            said.append(self.browser.hear())

    def until(self, script, patience=180):
        """Waits until an expression is true."""
        end = time.monotonic() + patience
        while True:
            value = self.run(script)
            if value:
                return value
            if time.monotonic() > end:
                raise Failure(f"this never came true: {script}")
            time.sleep(0.05)

    def press(self, key, code=None, text=None):
        """A key of the keyboard."""
        params = {"key": key, "code": code or key}
        if text or len(key) == 1:
            params["text"] = text or key
        if key == "Enter":
            params.update(text="\r", windowsVirtualKeyCode=13)
        if key == "Escape":
            params.update(windowsVirtualKeyCode=27)
        if key == "Tab":
            params.update(windowsVirtualKeyCode=9)
        self.ask("Input.dispatchKeyEvent", type="keyDown", **params)
        params.pop("text", None)
        self.ask("Input.dispatchKeyEvent", type="keyUp", **params)

    def picture(self, path, whole=True):
        """A screenshot."""
        shot = self.ask("Page.captureScreenshot", captureBeyondViewport=whole)
        with open(path, "wb") as file:
            file.write(base64.b64decode(shot["data"]))

    def errors(self):
        """What went wrong in scripts of the page."""
        return [it["params"]["exceptionDetails"] for it in self.browser.said
                if it.get("method") == "Runtime.exceptionThrown"
                and it.get("sessionId") == self.session]
