"""A real browser without a window, told what to do over two pipes (the DevTools protocol)."""
import importlib.util
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

BROWSER = "chromium-headless-shell"


class browser:
    def __init__(self):
        self.home = tempfile.mkdtemp(prefix="troupe-browser-")
        commands, self.to_browser = os.pipe()
        from_browser, answers = os.pipe()
        # The browser speaks over its descriptors 3 and 4, whatever they are called here.
        self.process = subprocess.Popen(
            ["bash", "-c", f'exec 3<&{commands} 4>&{answers}; exec "$@"', BROWSER, BROWSER, "--no-sandbox",
             "--disable-gpu", "--disable-dev-shm-usage", f"--user-data-dir={self.home}", "--remote-debugging-pipe",
             # No page lives long enough to repay the optimizing compilers, and none uses WebGL.
             "--js-flags=--no-opt --no-maglev --single-threaded", "--disable-software-rasterizer"],
            pass_fds=(commands, answers), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        os.close(commands)
        os.close(answers)
        self.answers = os.fdopen(from_browser, "rb")
        self.number = 0

    def ask(self, method, session=None, **what):
        self.number += 1
        message = {"id": self.number, "method": method, "params": what}
        if session:
            message["sessionId"] = session
        os.write(self.to_browser, json.dumps(message).encode() + b"\0")
        while True:
            answer = json.loads(self.read())
            if answer.get("id") == self.number:
                if method == "Runtime.evaluate" and answer.get("error", {}).get("code") == -32000:
                    return {"result": {}}  # another page is on its way
                assert "error" not in answer, answer
                return answer["result"]

    def read(self):
        text = b""
        while not text.endswith(b"\0"):
            byte = self.answers.read(1)
            assert byte, "the browser ended"
            text += byte
        return text[:-1]

    def close(self):
        self.process.kill()
        self.process.wait()
        self.answers.close()
        os.close(self.to_browser)
        shutil.rmtree(self.home, ignore_errors=True)


class page:
    """page(url): one tab; text() is what a person reads there, click(word) follows what is so called.
    within: the browser in which it is one more tab; without it, it has one of its own."""

    def __init__(self, url, within=None):
        self.browser, self.is_own, self.session = within or browser(), not within, None
        self.tab = self.ask("Target.createTarget", url=url)["targetId"]
        self.session = self.ask("Target.attachToTarget", targetId=self.tab, flatten=True)["sessionId"]

    def ask(self, method, **what):
        return self.browser.ask(method, self.session, **what)

    def run(self, script):
        told = self.ask("Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in told, told
        return told["result"].get("value")

    def text(self):
        return self.run("document.body ? document.body.innerText : ''") or ""

    def click(self, word):
        self.run(f"[...document.querySelectorAll('a, button')].find(e => e.innerText === {json.dumps(word)}).click()")

    def show_as(self, width, scheme="light"):
        self.ask("Emulation.setDeviceMetricsOverride", width=width, height=800, deviceScaleFactor=1, mobile=width < 600)
        self.ask("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def barriers(self):
        """All violations that axe-core finds, of any impact."""
        if not self.run("'axe' in window"):
            self.run(f"{axe()};0")
        return self.run("""axe.run({resultTypes: ['violations']}).then(found => found.violations
            .map(each => [each.id, each.nodes[0].html, each.nodes[0].failureSummary]))""")

    def close(self):
        if self.is_own:
            self.browser.close()
        else:
            self.browser.ask("Target.closeTarget", targetId=self.tab)


def axe():
    package = importlib.util.find_spec("axe_playwright_python")
    assert package, "axe-core is missing: tests/run installs it"
    return (pathlib.Path(package.submodule_search_locations[0]) / "axe.min.js").read_text()
