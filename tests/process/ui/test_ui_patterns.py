"""What a service's failing instances have in common, in the web UI."""

from support.failure_patterns import ALL, FAILING, VERSION_PATTERN, set_instances
from support.ui import HOSTILE
from support.ui_editing import ROOT, tab_with_acls
from support.ui_keys import apply, track

TITLE = "What the failures have in common"


def test_the_patterns_come_and_go_and_follow_the_token():
    with tab_with_acls() as tab:
        set_instances(tab.server, ROOT, ALL, "passing")
        track(tab, "config/")
        tab.open("#/service/web", "60 of 60 healthy")
        apply(tab, "config/web/", {"pool": "0"}, HOSTILE)
        set_instances(tab.server, ROOT, FAILING, "critical")
        tab.shows(TITLE, VERSION_PATTERN.replace("`", ""), "10 of 10 failing instances report dial tcp …: refused")
        tab.shows("after a change to config/web/pool", "<img src=x")
        assert not tab.run("document.querySelector('main img')")
        tab.check_appearance("service-patterns")
        tab.click("Show them")
        tab.wait("location.hash === '#/service/web?where=meta%3Aversion%3D2.1'")
        tab.until(lambda: len(tab.rows()) == 10, "the ten instances of that version")
        tab.click("History")
        tab.shows("History of config/web/pool")

        tab.go("#/now")
        tab.shows(TITLE, "web: " + VERSION_PATTERN.replace("`", ""))
        tab.check_appearance("overview-patterns")

        tab.log_in(tab.token("web", 'service "web" { policy = "read" } node_prefix "" { policy = "read" }'))
        tab.go("#/service/web")
        tab.shows(VERSION_PATTERN.replace("`", ""))
        assert "config/web" not in tab.text()
        set_instances(tab.server, ROOT, range(9), "passing")
        tab.shows("59 of 60")
        tab.lacks(TITLE)
        assert tab.errors() == []


def test_replaced_hosts_are_explained_and_follow_the_present_failures():
    with tab_with_acls() as tab:

        def register(node, alive="passing", ready="passing"):
            checks = [
                {"CheckID": "serfHealth", "Name": "Serf", "Status": alive},
                {"CheckID": "ready", "Name": "ready", "ServiceID": "api", "Status": ready},
            ]
            body = {"Node": node, "Address": "10.0.0.1", "NodeMeta": {"zone": f"zone-{node}"}, "Service": {"Service": "api"}}
            tab.api("catalog/register", {**body, "Checks": checks})

        for node in "ab":
            register(node)
        register("a", alive="critical")
        register("c")
        register("b", ready="critical")
        tab.open("#/service/api", "1 instance on a failed node has been replaced")
        tab.until(lambda: [row.split("zone-")[1][0] for row in tab.rows()] == ["b", "a", "c"], "the live failure first")
        tab.fill("Search", "zone-c")
        tab.shows("Instances: 1 of 3")
