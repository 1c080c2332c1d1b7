"""consul-template writes files from keys and services, and runs a command when they change."""

import re

from plugged import policies
from plugged.program import SECONDS
from support import runbook
from support.access import ROOT, ask, run, token_for
from support.agent import wait_for

CONFIG = """
consul {{
  address = "127.0.0.1:{port}"
  token   = "{token}"
}}
template {{
  source      = "{home}/app.ctmpl"
  destination = "{home}/app.conf"
  command     = "cp {home}/app.conf {home}/loaded"
}}
"""
TEMPLATE = """\
limit {{ key "app/limit" }}
{{ range ls "app/users" }}user {{ .Key }} {{ .Value }}
{{ end }}{{ range service "web" }}server {{ .Name }} {{ .Address }}:{{ .Port }}
{{ end }}"""


def test_consul_template_renders_on_start_and_on_each_change(agent, programs, instances):
    def put(key, value):
        assert ask(agent, "PUT", f"/v1/kv/app/{key}", ROOT, value).text == "true"

    def wait_for_file(what, *lines):
        expected = "".join(line + "\n" for line in lines)
        wait_for(lambda: loaded.exists() and loaded.read_text() == expected, SECONDS, what=what)

    put("limit", "10")
    put("users/ann", "admin")
    first = instances("web", "web1")
    running = programs("consul-template")
    loaded = running.home / "loaded"
    running.write("app.ctmpl", TEMPLATE)
    token = token_for(agent, policies.CONSUL_TEMPLATE)["SecretID"]
    running.start("-config", running.write("config.hcl", CONFIG.format(port=agent.port, token=token, home=running.home)))

    web1 = f"server web 127.0.0.1:{first.port}"
    wait_for_file("the file at the start", "limit 10", "user ann admin", web1)
    put("limit", "11")
    wait_for_file("the changed key", "limit 11", "user ann admin", web1)
    put("users/bob", "guest")
    wait_for_file("the new key", "limit 11", "user ann admin", "user bob guest", web1)
    second = instances("web", "web2")
    web2 = f"server web 127.0.0.1:{second.port}"
    wait_for_file("the new instance", "limit 11", "user ann admin", "user bob guest", web1, web2)
    first.is_well = False
    wait_for_file("the healthy instance alone", "limit 11", "user ann admin", "user bob guest", web2)


def test_a_template_renders_from_the_keys_what_it_renders_from_the_file(agent, programs):
    running = programs("consul-template")
    (in_order,) = re.findall(r"`(\{\{ \$l .*)`", runbook.section("configuration.md", "Render nginx's configuration"))
    rules = [f"allow{number};" for number in range(11)] + ["deny;"]
    file = running.write("app.yaml", f"db: {{host: h}}\nadmins: [ann]\nsite: {{rules: {rules}}}")
    assert run(agent, "kv apply", "-prefix=app/", "-", input="db: h\nadmins: [ann, eve]").returncode == 0
    assert "app/site/rules has 12 items" in run(agent, "kv apply", "-prefix=app/", file).stderr

    body, listed = "{{ .db.host }} {{ range .admins }}{{ . }}{{ end }} ", "{{ range .site.rules }}{{ . }}{{ end }}"
    sources = [('tree "app/" | explode', in_order), (f'file "{file}" | parseYAML', listed), ('tree "app/" | explode', listed)]
    template = running.write("t", "".join(f"{{{{ with {source} }}}}{body}{loop}{{{{ end }}}}\n" for source, loop in sources))
    running.start("-once", f"-template={template}:out", f"-consul-addr=127.0.0.1:{agent.port}", f"-consul-token={ROOT}")
    assert running.process.wait(SECONDS) == 0
    from_keys, from_file, as_warned = (running.home / "out").read_text().splitlines()
    assert from_keys == from_file == "h ann " + "".join(rules) != as_warned
