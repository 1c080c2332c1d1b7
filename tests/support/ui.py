"""The web UI as its user operates it: by visible text and labels.

TROUPE_UI_DIR=gateway/ui/files serves the working copy instead of the embedded files, without a build.
TROUPE_UI_SHOTS=FOLDER makes check_appearance() save screenshots.
"""

import base64
import json
import os
import pathlib

from support.agent import wait_for
from support.browser import page

UI_FLAG = f"-ui-dir={os.path.abspath(os.environ['TROUPE_UI_DIR'])}" if os.environ.get("TROUPE_UI_DIR") else "-ui"
HOSTILE = "<img src=x onerror=alert(1)> \"'&amp; \u202etxt.exe"
KEY_CODES = {"Enter": 13, "Escape": 27, "Tab": 9, "Backspace": 8, "End": 35, "Home": 36, "ArrowRight": 39, "ArrowDown": 40}

# An open dialog hides the rest of the page from the user, and so from these.
SCOPE = "([...document.querySelectorAll('dialog[open]')].pop() || document)"
RECORD_ERRORS = """window.errors = [];
    addEventListener('error', event => errors.push(event.message));
    addEventListener('unhandledrejection', event => errors.push(String(event.reason?.stack || event.reason)));
    addEventListener('securitypolicyviolation', event => errors.push(`CSP: ${event.violatedDirective}`));
    console.error = error => errors.push(String(error?.stack || error));"""


def control(label, within=""):
    """JavaScript for the visible link or button with this text; `within` is text of its row."""
    return f"""[...{SCOPE}.querySelectorAll('a, button, summary')].find(e => e.checkVisibility() &&
        [e.textContent.trim(), e.getAttribute('aria-label')].includes({json.dumps(label)}) &&
        (e.closest('tr, li, [role=listitem], details') || document.body).textContent.includes({json.dumps(within)}))"""


def form_field(label):
    return f"""[...{SCOPE}.querySelectorAll('input, select, textarea')].find(e => e.checkVisibility() &&
        [e.getAttribute('aria-label'), ...[...e.labels].map(l => (l.querySelector('span') || l).textContent.trim())]
        .includes({json.dumps(label)}))"""


class Tab(page):
    """Tab(agent, "#/services", within=browser): every method waits for what it needs."""

    def __init__(self, agent, route="", within=None, root=None):
        super().__init__("about:blank", within)
        self.ask("Page.enable")
        self.ask("Page.addScriptToEvaluateOnNewDocument", source=RECORD_ERRORS)
        self.ask("Page.navigate", url=(root or f"http://127.0.0.1:{agent.port}/ui/") + route)
        self.wait("document.querySelector('main > *')")

    def until(self, condition, what, seconds=30):
        try:
            return wait_for(condition, seconds=seconds, every=0.05, what=what)
        except AssertionError as error:
            raise AssertionError(f"{error}\nErrors: {self.errors()}\nThe page shows:\n{self.text()}") from None

    def wait(self, script, seconds=30):
        self.until(lambda: self.run(f"Boolean({script})"), script, seconds)

    def errors(self):
        """Uncaught exceptions and violations of the Content-Security-Policy."""
        return self.run("window.errors") or []

    def shows(self, *texts):
        self.until(lambda: all(map(self.text().__contains__, texts)), f"showing {texts}")

    def lacks(self, *texts):
        self.until(lambda: not any(map(self.text().__contains__, texts)), f"not showing {texts}")

    def go(self, route):
        self.run(f"""new Promise(resolve => {{
            if (location.hash === {json.dumps(route)}) return resolve();
            addEventListener('hashchange', () => resolve(), {{once: true}});
            location.hash = {json.dumps(route)}; }})""")

    def rows(self):
        return self.run("[...document.querySelectorAll('main [role=listitem], main tbody tr')].map(e => e.innerText)") or []

    def row(self, *texts):
        return self.until(lambda: next((row for row in self.rows() if all(text in row for text in texts)), None), f"a row with {texts}")

    def click(self, label, within=""):
        script = f"(e => Boolean(e && !e.disabled && (e.click(), true)))({control(label, within)})"
        self.until(lambda: self.run(script), f"an enabled {label!r}")

    def why_disabled(self, label, within=""):
        return self.until(lambda: self.run(f"(e => e?.disabled && e.title)({control(label, within)})"), f"a disabled {label!r}")

    def fill(self, label, value):
        """Sets a text field, a select (by an option's text or value) or a checkbox (True or False)."""
        script = f"""((e, value) => {{
            if (!e) return false;
            const option = e.options && [...e.options].find(o => o.text === value || o.value === value);
            if (e.options && !option) return false;
            e.focus();
            if (typeof value === 'boolean') e.checked = value; else e.value = option ? option.value : value;
            for (const type of ['input', 'change']) e.dispatchEvent(new Event(type, {{bubbles: true}}));
            return true; }})({form_field(label)}, {json.dumps(value)})"""
        self.until(lambda: self.run(script), f"a field {label!r} that takes {value!r}")

    def value(self, label):
        return self.run(f"{form_field(label)}?.value")

    def type(self, text):
        """Into whatever has the focus."""
        self.ask("Input.insertText", text=text)

    def press(self, *keys, ctrl=False):
        for key in keys:
            event = {"key": key, "windowsVirtualKeyCode": KEY_CODES.get(key) or ord(key[0].upper()), "modifiers": 2 if ctrl else 0}
            text = "" if ctrl else "\r" if key == "Enter" else key if len(key) == 1 else ""
            self.ask("Input.dispatchKeyEvent", type="keyDown", text=text, **event)
            self.ask("Input.dispatchKeyEvent", type="keyUp", **event)

    def log_in(self, secret):
        """For all tabs of this browser."""
        self.log_out()
        self.click("Log in")
        self.fill("Token", secret)
        self.click("Log in")
        self.wait(f"{control('Log out')} && document.querySelector('main > *')")

    def log_out(self):
        self.run(f"{control('Log out')}?.click()")
        self.wait(f"{control('Log in')} && document.querySelector('main > *')")

    def screenshot(self, file, **options):
        pathlib.Path(file).parent.mkdir(parents=True, exist_ok=True)
        pathlib.Path(file).write_bytes(base64.b64decode(self.ask("Page.captureScreenshot", format="png", **options)["data"]))

    def check_appearance(self, name):
        """In light, in dark and at phone width: axe finds nothing, nothing overflows, and no script has failed."""
        folder = os.environ.get("TROUPE_UI_SHOTS")
        for width, scheme, suffix in ((390, "dark", "phone"), *([(1280, "dark", "dark")] if folder else []), (1280, "light", "light")):
            self.show_as(width, scheme)
            self.run("new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(resolve)))")
            if folder:
                self.screenshot(f"{folder}/{name}-{suffix}.png")
            assert self.run("document.documentElement.scrollWidth") <= width, (name, suffix)
            if suffix != "dark":
                barriers = self.barriers()
                assert barriers == [], (name, suffix, barriers)
        assert self.errors() == [], self.errors()
