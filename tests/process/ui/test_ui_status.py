"""Problems in the web UI: whole on a phone, linked to the manual, and in the header."""

from support.problems import all_clear
from support.sites import site
from support.topology import report
from support.ui import UI_FLAG


def test_a_missing_server_failing_traffic_and_the_manual(agents, open_tab):
    dc1 = site(agents, "dc1")
    quick = {"autopilot": {"server_stabilization_time": "100ms"}}
    first, _, last = (dc1.server(UI_FLAG, expect=3, wait=False, config=quick) for _ in range(3))
    all_clear(first)
    last.kill()
    tab = open_tab(first, "#/servers")
    tab.until(lambda: "Failed or left: dc1-s3" in tab.text(), "the removed server", 90)
    tab.wait("document.querySelector('#servers.warning')?.textContent.includes('Only 2 of 3 expected servers vote')")
    tab.check_appearance("servers-missing")
    report(first, "storefront", "orders-database", Failed=10)
    tab.go("#/now")
    tab.row("Connections from storefront to orders-database fail", "100% of")
    tab.check_appearance("now-traffic")
    tab.show_as(390)
    tab.wait("[...document.querySelectorAll('.what')].every(e => e.scrollHeight <= e.clientHeight && e.scrollWidth <= e.clientWidth)")
    tab.click("Manual")
    tab.shows("Problems and alerts", "After a planned reduction of servers")
    tab.wait("Math.abs(document.querySelector('[data-section=kinds]').getBoundingClientRect().top) < 200")
    tab.check_appearance("manual")
    tab.click("clone")
    tab.wait("location.hash === '#/manual/troubleshooting.md?section=cloned-nodes'")
    for page in ("none.md", "../../../v1/status/leader"):
        tab.go(f"#/manual/{page}")
        tab.shows("The manual has no such page.")
