"""A datacenter in which some things are wrong, as somebody finds it at three in the morning."""

from support.agent import agent, wait_for
from support.ui import UI_FLAG

RUNBOOK = "https://wiki.example/runbooks/"


def registered(on, name, port, tags=(), fails="", warns=False, notes=""):
    """A service whose check has been told how it is."""
    check = {"CheckID": f"{name}-http", "Name": f"GET /health of {name}", "TTL": "1h", "Notes": notes, "Status": "passing"}
    on.put("/v1/agent/service/register", {"Name": name, "ID": f"{name}-{port}", "Port": port, "Tags": tags, "Check": check})
    if fails:
        on.put(f"/v1/agent/check/update/{name}-http", {"Status": "warning" if warns else "critical", "Output": fails})


class troubled_datacenter:
    """Three servers and four client agents, of which one has died with all that it ran."""

    def __init__(self):
        self.agents = {}
        first = self.add("srv-1", UI_FLAG, "-server", "-bootstrap-expect=3", wait=False)
        self.join = f"-retry-join=127.0.0.1:{first.ports['serf_lan']}"
        for name in ("srv-2", "srv-3"):
            self.add(name, "-server", "-bootstrap-expect=3", self.join, wait=False)
        wait_for(first.has_leader, 60, what="a leader")
        for name in ("app-1", "app-2", "app-6", "web-1"):
            self.add(name, self.join, "-node-meta=rack:r7")
        self.fill()

    def add(self, name, *flags, wait=True):
        made = self.agents[name] = agent(f"-node={name}", "-retry-interval=1s", *flags, server=False, wait=False)
        if wait:
            wait_for(made.has_leader, 60, what=f"a leader for {name}")
        return made

    def fill(self):
        app1, app2, app6, web = (self.agents[name] for name in ("app-1", "app-2", "app-6", "web-1"))
        for port, on in enumerate((app1, app2, app6), 8000):
            registered(on, "orders", port, ["v41"])
            registered(on, "sessions", port + 100, ["v7"])
        for name in ("catalog", "invoices", "reports"):
            registered(app6, name, 9000 + len(name), ["v2"])
        registered(web, "storefront", 443, ["public", "blue"])
        registered(web, "search", 9200, ["v3"], "heap 91 % used, collected 14 times in a minute", warns=True)
        registered(app1, "payments", 7000, ["v12"], notes=RUNBOOK + "payments")
        registered(
            app2,
            "payments",
            7000,
            ["v12"],
            "dial tcp 10.0.3.17:5432: connect: connection refused\n3 tries in 9 s\nlast answer 02:52:07: 200 OK after 4 ms",
            notes=f"The card gateway. {RUNBOOK}payments",
        )
        self.first.put("/v1/kv/config/web/app.json", '{"currency": "EUR", "per_page": 40}')
        self.first.put("/v1/kv/config/web/motd", "Sale ends on Friday")
        self.first.put("/v1/event/fire/deploy", "orders v41")
        wait_for(lambda: len(self.first.get("/v1/health/service/orders?passing").json()) == 3, seconds=30, what="all services")
        session = app1.put("/v1/session/create", {"Name": "nightly billing", "TTL": "1h"}).json()["ID"]
        self.first.put(f"/v1/kv/jobs/billing/leader?acquire={session}", "app-1")
        app6.kill()
        wait_for(lambda: self.first.get("/v1/health/node/app-6?filter=Status==critical").json(), 60, what="a dead node")

    @property
    def first(self):
        return self.agents["srv-1"]

    def close(self):
        for each in self.agents.values():
            each.close()
