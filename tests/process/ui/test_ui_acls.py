"""Managing ACLs in the web UI."""

import pytest

from support.ui import HOSTILE
from support.ui_editing import ROOT, certificate, tab_with_acls


@pytest.fixture(scope="module")
def tab():
    with tab_with_acls() as opened:
        yield opened
        assert opened.errors() == []


def created_id(tab):
    tab.wait("!location.hash.endsWith('/create')")
    tab.shows("Delete")
    return tab.run("location.hash").rsplit("/", 1)[1]


def test_a_policy_from_creation_to_deletion(tab):
    tab.open("#/acls/policies", "global-management", "built-in")
    tab.click("Create policy")
    tab.fill("Name", "app")
    tab.fill("Description", HOSTILE)
    tab.fill("Datacenters", "dc1, dc2")
    wrong = 'key_prefix "app/" {\n  policy = "read"\n}\nservce "web" { policy = "write" }'
    tab.replace(wrong)
    tab.review()
    tab.accept()
    tab.shows("Not saved", 'did you mean "service"', "Line 4, column")
    assert tab.editor_text() == wrong
    tab.check_appearance("policy-refused")
    tab.replace(wrong.replace("servce", "service"))
    tab.save()
    path = f"acl/policy/{created_id(tab)}"
    policy = tab.api(path)
    assert (policy["Description"], policy["Datacenters"], policy["Rules"]) == (HOSTILE, ["dc1", "dc2"], wrong.replace("servce", "service"))

    tab.api("acl/token", {"Description": "app server", "Policies": [{"Name": "app"}]})
    tab.api("acl/role", {"Name": "app-role", "Policies": [{"Name": "app"}]})
    tab.shows("app server", "app-role")
    tab.append('\noperator = "read"')
    tab.review()
    tab.api(path, {**policy, "Description": "two\nlines"})
    tab.accept()
    tab.shows("Not saved", "Someone else has changed this policy")
    assert tab.api(path)["Rules"] == policy["Rules"]
    tab.click("Discard my changes")
    tab.fill("Name", "application")
    assert tab.save() == ["-Name: app", "+Name: application"]
    assert (tab.api(path)["Name"], tab.api(path)["Description"]) == ("application", "two\nlines")
    tab.check_appearance("policy")
    tab.delete("1 token and 1 role")
    tab.shows("Create policy")
    assert tab.api(path) is None
    tab.click("global-management")
    assert "built-in" in tab.why_disabled("Delete")


def test_roles_and_tokens(tab):
    tab.api("acl/policy", {"Name": "deploy", "Rules": 'key_prefix "deploy/" { policy = "write" }'})
    tab.open("#/acls/roles/create")
    tab.fill("Name", "ops")
    tab.click("Add policy")
    tab.click("Save")
    tab.shows("a policy is empty")
    tab.fill("Policy", "deploy")
    tab.save()
    role = f"acl/role/{created_id(tab)}"
    tab.click("Add service identity")
    tab.fill("Service", "db")
    assert tab.save() == ["+Service identity: db"]
    assert (tab.api(role)["Policies"][0]["Name"], tab.api(role)["ServiceIdentities"]) == ("deploy", [{"ServiceName": "db"}])
    tab.check_appearance("role")

    tab.open("#/acls/tokens")
    tab.click("Create token")
    for label, value in (("Description", HOSTILE), ("Scope", "local"), ("Expires after", "2h")):
        tab.fill(label, value)
    for noun, fields in (
        ("policy", {"Policy": "deploy"}),
        ("role", {"Role": "ops"}),
        ("service identity", {"Service": "web", "Datacenters": "dc1"}),
        ("node identity", {"Node": "n1"}),
        ("templated policy", {"Template": "builtin/dns"}),
        ("templated policy", {"Template": "builtin/service", "For name": "api"}),
    ):
        tab.click(f"Add {noun}")
        for label, value in fields.items():
            tab.fill_last(label, value)
    tab.save()
    path = f"acl/token/{created_id(tab)}"
    token = tab.api(path)
    assert token["Local"] and token["ExpirationTime"] and [token[links][0]["Name"] for links in ("Policies", "Roles")] == ["deploy", "ops"]
    assert token["ServiceIdentities"] == [{"ServiceName": "web", "Datacenters": ["dc1"]}]
    assert token["NodeIdentities"] == [{"NodeName": "n1", "Datacenter": "dc1"}]
    assert token["TemplatedPolicies"] == [
        {"TemplateName": "builtin/dns"},
        {"TemplateName": "builtin/service", "TemplateVariables": {"Name": "api"}},
    ]
    tab.shows(HOSTILE)
    assert token["SecretID"] not in tab.run("document.body.outerHTML")
    tab.run("navigator.clipboard.writeText = async text => window.copied = text")
    tab.click("Copy secret ID")
    assert tab.run("window.copied") == token["SecretID"]
    tab.click("Show secret ID")
    tab.shows(token["SecretID"])
    tab.check_appearance("token")

    token = tab.api(path, {**token, "Name": "not in the form", "Description": "before"})
    tab.until(lambda: tab.value("Description") == "before", "the live update")
    tab.fill("Description", "ci runner")
    tab.click("Remove node identity")
    assert tab.save() == ["-Description: before", "+Description: ci runner", "-Node identity: n1 in dc1"]
    changed = {name for name, value in token.items() if tab.api(path).get(name) != value}
    assert changed == {"Description", "NodeIdentities", "Hash", "ModifyIndex"}

    tab.click("Clone")
    tab.accept()
    tab.shows("Clone of ci runner")
    clone = tab.api(f"acl/token/{created_id(tab)}")
    assert clone["SecretID"] != token["SecretID"] and clone["Roles"] == token["Roles"]
    tab.delete("loses its access")
    tab.row("ci runner", "Role: ops", "local", "expires")
    tab.until(lambda: not any("Clone of" in row for row in tab.rows()), "the list without it")
    assert tab.api(f"acl/token/{clone['AccessorID']}") is None
    tab.check_appearance("tokens")
    tab.fill("Search", token["AccessorID"][9:])
    tab.until(lambda: len(tab.rows()) == 1 and "ci runner" in tab.rows()[0], "one match")
    tab.open(f"#/acls/tokens/{clone['AccessorID']}", "This token does not exist.")
    tab.open(f"#/acls/tokens/{tab.api('acl/token/self')['AccessorID']}", "You are logged in with this token.")
    assert "log in with another" in tab.why_disabled("Delete")
    tab.open(f"#/acls/roles/{role.rsplit('/', 1)[1]}", "ci runner")
    tab.delete("Its tokens lose")
    assert tab.api(role) is None


def test_auth_methods_are_shown_without_secrets(tab, tmp_path):
    jwt = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0.c2VjcmV0"
    config = {"Host": "https://127.0.0.1:1", "CACert": certificate(tmp_path)[0], "serviceaccountjwt": jwt}
    tab.api("acl/auth-method", {"Name": "cluster", "Type": "kubernetes", "Description": HOSTILE, "Config": config})
    tab.api(
        "acl/binding-rule",
        {
            "AuthMethod": "cluster",
            "Selector": "serviceaccount.namespace==prod",
            "BindType": "service",
            "BindName": "${serviceaccount.name}",
        },
    )
    tab.open("#/acls/auth-methods")
    tab.click("cluster")
    tab.shows("https://127.0.0.1:1", "Hidden", HOSTILE, "serviceaccount.namespace==prod", "${serviceaccount.name}")
    assert jwt not in tab.run("document.body.outerHTML")
    tab.check_appearance("auth-method")


def test_why_and_tokens_that_may_not_write(tab):
    auditor = tab.token("auditor", 'acl = "read"\nkey_prefix "app/" { policy = "read" }')
    tab.open("#/acls/why")
    tab.fill("Name", "app/db")
    tab.fill("Token's secret ID", auditor)
    tab.click("Check")
    tab.shows('Allowed by key_prefix "app/"', "auditor")
    tab.fill("Access", "write")
    tab.click("Check")
    tab.shows("Denied", 'This rule would allow it: key "app/db"')
    assert "[object" not in tab.text()
    tab.check_appearance("why")

    tab.log_in(auditor)
    tab.open("#/access", "Read-only: your token lacks acl:write", "your token")
    assert "acl:write" in tab.why_disabled("Create token")
    tab.open(f"#/acls/tokens/{tab.api('acl/token/self')['AccessorID']}", "Needs acl:write", "Read-only")
    assert tab.why_disabled("Save") and tab.why_disabled("Clone")
    tab.log_out()
    tab.shows("Log in to see this token")
    tab.open("#/acls/policies", "Log in with a token that has acl:read")
    assert "There are no" not in tab.text()
    tab.check_appearance("acls-logged-out")
    tab.log_in(ROOT)
