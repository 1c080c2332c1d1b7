"""The Topology view with the figures of real Envoys, which a real Prometheus scrapes."""

import contextlib
import json
import re

from plugged.program import SECONDS
from support.agent import wait_for
from support.browser import browser
from support.envoy_mesh import EnvoyMesh, Web, call, xds_agent
from support.mesh_traffic import caller_of, entry
from support.ports import free_port
from support.ui import UI_FLAG, Tab


class Flaky(Web):
    def status(self):
        return 500 if self.path == "/fail" else 200


def test_envoys_traffic_comes_from_prometheus(agents, programs, tmp_path):
    prometheus = programs("prometheus")
    address, scraped = (f"127.0.0.1:{free_port()}" for _ in range(2))
    job = {"job_name": "envoy", "scrape_interval": "1s", "static_configs": [{"targets": [scraped]}]}
    file = prometheus.write("prometheus.yml", json.dumps({"scrape_configs": [job]}))
    prometheus.start(f"--config.file={file}", f"--storage.tsdb.path={prometheus.home}/data", f"--web.listen-address={address}")
    settings = {"metrics_provider": "prometheus", "metrics_proxy": {"base_url": f"http://{address}"}}
    server = xds_agent(agents, UI_FLAG, config={"ui_config": settings})
    entry(server, "service-defaults", "api", Protocol="http")
    with contextlib.closing(EnvoyMesh(tmp_path)) as mesh, contextlib.closing(browser()) as chromium:
        mesh.web(server, "api", handler=Flaky)
        web = mesh.web(server, "web", ["api", "gone", "idle"], proxy={"Config": {"envoy_prometheus_bind_addr": scraped}})
        tab = Tab(server, "#/topology", within=chromium)

        def shows_half_failing():
            caller_of(web.to["gone"])
            for path in ("/", "/fail"):
                call(web.to["api"], path)
            return re.search(r"req/s, [45]\d% failed", tab.text())

        wait_for(shows_half_failing, SECONDS, what="the request rate")
        tab.row("gone", "conn/s, 100% failed")
        tab.row("idle", "0 conn/s")
        prometheus.kill()
        tab.shows("The traffic of Envoy proxies is unknown")
        tab.row("idle", "no data")
