"""Every view of the web UI with one team's token."""

from support.ui_editing import tab_with_acls

RULES = """service "shop" { policy = "read" } node "shop-host" { policy = "read" } key_prefix "shop/" { policy = "read" }"""
# What each view shows of the team's own.
VIEWS = {
    "now": "shop",
    "services": "shop",
    "service/shop": "shop-host",
    "service/shop?node=shop-host&instance=shop": "shop is broken",
    "search?q=sho": "shop",
    "nodes": "shop-host",
    "node/shop-host": "Instances: 1",
    "members": "",
    "topology": "",
    "routing/shop": "shop",
    "intentions": "shop",
    "config": "shop",
    "keys": "shop/",
    "keys/shop/": "value of shop",
    "keys/shop/a": "Last change",
    "history/shop/": "created",
    "timeline": "shop is broken",
    "acls": "",
    "servers": "",
    "datacenters": "dc1",
}


def test_each_view_shows_only_what_the_token_may_read():
    with tab_with_acls() as tab:
        for team in ("shop", "payroll"):
            check = {"CheckID": team, "Name": "ready", "ServiceID": team, "Status": "critical", "Output": f"{team} is broken"}
            tab.api("catalog/register", {"Node": f"{team}-host", "Address": "10.0.0.1", "Service": {"Service": team}, "Check": check})
            tab.api("config", {"Kind": "service-intentions", "Name": team, "Sources": [{"Name": "edge", "Action": "allow"}]})
            tab.api(f"kv-history/tracked?prefix={team}/", method="PUT")
            tab.api(f"kv/{team}/a", f"value of {team}")
        tab.log_in(tab.token("team", RULES))
        for route, own in VIEWS.items():
            tab.open(f"#/{route}")
            tab.until(lambda own=own: own in (text := tab.run("document.querySelector('main').innerText")) and "Loading" not in text, route)
            assert "payroll" not in tab.run("document.body.innerHTML"), route
            assert "Nothing is wrong" not in tab.text(), route
            assert (tab.barriers(), tab.errors()) == ([], []), route
