"""consul-template writes files from keys and services, and runs a command when they change."""

from plugged import policies
from plugged.program import SECONDS
from support.access import ROOT, ask, token_for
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
