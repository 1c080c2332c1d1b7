"""The editor and the forms of the web UI, as its user operates them."""

import json
import pathlib
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from typing import Any

from support.agent import agent
from support.ui import UI_FLAG, Tab

ROOT = "0a0b0c0d-0000-4000-8000-000000000001"
ACLS = {"acl": {"enabled": True, "default_policy": "deny", "tokens": {"initial_management": ROOT}}}
CONTENT = "document.querySelector('.cm-content')"


class EditingTab(Tab):
    """Also has `api`, which asks the tab's agent with the management token."""

    def __init__(self, server: agent, route: str = "", within: Any = None) -> None:
        self.server = server
        super().__init__(server, route, within)

    def api(self, path: str, body: Any = None, method: str = "") -> Any:
        """GET, or PUT with a body. None for what does not exist."""
        response = self.server.request(method or ("GET" if body is None else "PUT"), f"/v1/{path}", body, {"X-Consul-Token": ROOT})
        if response.status == 404 or "token does not exist" in response.text:
            return None
        assert response.status == 200, response.text
        return response.json()

    def race(self, path: str, body: Any, skip: int = 0) -> None:
        """Another writer comes just before the page's next PUT, or after `skip` of them."""
        request = {"method": "PUT", "body": json.dumps(body), "headers": {"X-Consul-Token": ROOT}}
        self.run(f"""{{const real = fetch;
            let skip = {skip};
            window.fetch = async (url, options) => {{
                if (options.method !== 'PUT' || skip-- > 0) return real(url, options);
                window.fetch = real;
                await real('/v1/{path}', {json.dumps(request)});
                return real(url, options);
            }};}}""")

    def token(self, name: str, rules: str) -> str:
        self.api("acl/policy", {"Name": name, "Rules": rules})
        return str(self.api("acl/token", {"Description": name, "Policies": [{"Name": name}]})["SecretID"])

    def open(self, route: str, *texts: str) -> None:
        """Waits until the previous view has gone."""
        self.run("window.previous = location.hash === " + json.dumps(route) + " ? null : document.querySelector('main > *')")
        self.go(route)
        self.wait("!window.previous?.isConnected && document.querySelector('main > *')")
        self.lacks("Loading…")
        self.shows(*texts)

    def editor_text(self) -> str:
        return str(self.run(f"[...{CONTENT}.querySelectorAll('.cm-line')].map(line => line.textContent).join('\\n')"))

    def focus_editor(self) -> None:
        self.wait(f"{CONTENT}?.checkVisibility()")
        self.run(f"{CONTENT}.focus()")

    def append(self, text: str) -> None:
        self.focus_editor()
        self.ask("Input.dispatchKeyEvent", type="keyDown", key="End", windowsVirtualKeyCode=35, modifiers=2)
        self.type(text)
        self.shows("Unsaved changes")

    def replace(self, text: str) -> None:
        """Pastes over all of the text."""
        self.focus_editor()
        self.press("a", ctrl=True)
        self.run(f"""{{const clipboardData = new DataTransfer(); clipboardData.setData('text/plain', {json.dumps(text)});
            {CONTENT}.dispatchEvent(new ClipboardEvent('paste', {{clipboardData, bubbles: true, cancelable: true}}));}}""")

    def fill_last(self, label: str, value: str) -> None:
        """The field of the row that was added last."""
        self.run(f"""{{const e = [...document.querySelectorAll('main label')]
                .findLast(l => l.firstChild.textContent === {json.dumps(label)}).control;
            const value = {json.dumps(value)};
            e.value = e.options ? [...e.options].find(o => o.text === value).value : value;
            e.dispatchEvent(new Event('input', {{bubbles: true}}));}}""")

    def review(self) -> list[str]:
        """Presses Save, and returns the changed lines of the diff."""
        self.click("Save")
        self.wait("document.querySelector('dialog[open]')")
        return list(
            self.run("[...document.querySelectorAll('dialog ins, dialog del')].map(e => (e.tagName === 'INS' ? '+' : '-') + e.textContent)")
        )

    def accept(self) -> None:
        """Submits the open dialog, and waits until it has closed."""
        self.wait("document.querySelector('dialog[open]')")
        self.run("document.querySelector('dialog[open] [type=submit]').click()")
        self.wait("!document.querySelector('dialog[open]')")

    def save(self) -> list[str]:
        changes = self.review()
        self.accept()
        assert "Not saved" not in self.text(), self.text()
        self.lacks("Unsaved changes")
        return changes

    def delete(self, *warnings: str) -> None:
        self.click("Delete")
        self.shows(*warnings)
        self.accept()

    def discard(self) -> None:
        self.go("#/acls/why")
        self.shows("Discard unsaved changes?")
        self.click("Discard")
        self.wait("location.hash === '#/acls/why' && !document.querySelector('.draft')")


@contextmanager
def tab_with_acls() -> Iterator[EditingTab]:
    """An agent with default deny, and a browser that is logged in with its management token."""
    with ExitStack() as stack:
        server = stack.enter_context(closing(agent(UI_FLAG, config={**ACLS, "connect": {"enabled": True}})))
        tab = stack.enter_context(closing(EditingTab(server, "#/acls/why")))
        tab.until(lambda: server.get("/v1/acl/token/self", headers={"X-Consul-Token": ROOT}).status == 200, "the management token")
        tab.log_in(ROOT)
        yield tab


def certificate(folder: pathlib.Path) -> tuple[str, str]:
    """A self-signed certificate and its key, in PEM."""
    command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=example.com -out crt -keyout key"
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
    return (folder / "crt").read_text(), (folder / "key").read_text()
