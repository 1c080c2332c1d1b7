"""The Helm chart's values and objects, in a real API server. test_helm_pods.py runs its pods."""

import base64
import contextlib
import json
import os
import re
import subprocess

import pytest

from faults.helm_release import CHART, REPOSITORY, SECONDARY, Release, commands_of_manual
from support import runbook
from support.agent import BINARY, wait_for
from support.kubernetes import IS_INSTALLED, PROGRAMS, WHY_NOT, api_server, kubernetes  # noqa: F401
from upgrade import old_release


def define_operator_resources(api):
    """Without the Prometheus Operator's schemas."""
    for kind in ("PodMonitor", "PrometheusRule"):
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        plural, group = f"{kind.lower()}s", "monitoring.coreos.com"
        versions = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
        spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": versions}
        api.must(
            "POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": f"{plural}.{group}"}, "spec": spec}
        )
        wait_for(lambda path=f"/apis/{group}/v1/{plural}": api.request("GET", path)[0] == 200, 60, every=0.2)


def test_install_upgrade_and_refused_values(kubernetes):  # noqa: F811
    release = Release(kubernetes, "objects")
    linted = release.helm("lint", "--strict", CHART)
    assert linted.returncode == 0, linted.stdout
    version = re.search(r"^troupe (\S+)", subprocess.check_output([BINARY, "version"], text=True), re.M)[1]
    assert {f"version: {version}", f"appVersion: {version}"} <= set(release.helm("show", "chart", CHART).stdout.splitlines())
    release.refuses("replica", "server.replica=5")
    for value in [
        "server.resources.request.cpu=1",
        "server.resources.limits.memory=1GB",
        "client.resources.limits.mem=1Gi",
        "dns.clusterIP=10.0.0.300",
        "tls.extraIPs={a.b}",
        "tls.extraNames={https://a.b}",
        "image.repository=reg/troupe:1.0",
        "image.tag=troupe:1.0",
    ]:
        release.refuses("specifications of the schema", value)
    valid = ["server.resources.limits.cpu=2", "client.resources.limits.memory=1.5Gi", "dns.clusterIP=10.0.0.30", "tls.extraIPs={fd00::1}"]
    valid += ["tls.extraNames={*.a.b}", "image.repository=reg.example:5000/team/troupe", "image.tag=v1.0-rc1"]
    rendered = release.helm("template", CHART, values=valid)
    assert rendered.returncode == 0, rendered.stderr
    release.refuses("needs tls.enabled", "tls.enabled=false")
    release.refuses("client.extraConfig.acl.tokens.default would put a secret", "client.extraConfig.acl.tokens.default=x")
    release.refuses("copy the primary's federation Secret", *SECONDARY, "federation.join={a}")

    notes = release.apply()
    assert release.admission() == [201, 201]
    secrets, templates = release.secrets(), release.templates()
    assert set(secrets["client"]) == {"ca.crt", "tls.crt", "tls.key", "gossip-key", "client-token", "dns-token"}
    public = notes + json.dumps([templates, kubernetes.must("GET", f"{release.prefix}/configmaps")])
    assert not [key for data in secrets.values() for key, value in data.items() if max(value.split(), key=len) in public]
    release.apply()
    assert (release.secrets(), release.templates()) == (secrets, templates)
    release.refuses("cannot change in a running datacenter", "acls.enabled=false")
    release.refuses("could lose the quorum", "server.replicas=1")

    define_operator_resources(kubernetes)
    monitoring = ["monitoring.podMonitor=true", "monitoring.alertRules=true", "monitoring.runbookURL=https://git.example/troupe/"]
    monitoring.append("syncCatalog.enabled=true")
    release.apply(
        *monitoring, "client.hostPorts=true", "federation.role=primary", "federation.hostPorts=true", "server.antiAffinity=preferred"
    )
    assert release.admission() == [403, 403, 201]
    resources = "/apis/monitoring.coreos.com/v1/namespaces/objects"
    rules = [rule for group in kubernetes.must("GET", f"{resources}/prometheusrules/troupe")["spec"]["groups"] for rule in group["rules"]]
    assert rules and all(rule["annotations"]["runbook_url"].startswith("https://git.example/troupe/deploy/docs/") for rule in rules)
    [endpoint] = kubernetes.must("GET", f"{resources}/podmonitors/troupe")["spec"]["podMetricsEndpoints"]
    for reference in (endpoint["authorization"]["credentials"], endpoint["tlsConfig"]["ca"]["secret"]):
        assert secrets[reference["name"].removeprefix("troupe-")][reference["key"]]
    for name, scraped in (("troupe", release.templates()[:2]), ("troupe-sync", release.templates()[2:])):
        monitor = kubernetes.must("GET", f"{resources}/podmonitors/{name}")["spec"]
        labels, port = monitor["selector"]["matchLabels"].items(), monitor["podMetricsEndpoints"][0]["port"]
        assert [each for each in release.templates() if labels <= each["metadata"]["labels"].items()] == scraped
        assert all(port in [named["name"] for named in each["spec"]["containers"][0]["ports"]] for each in scraped)

    # The volumes would outlive the release, so their secrets must too.
    assert release.helm("uninstall", "troupe").returncode == 0
    release.apply()
    assert secrets["server"].items() <= release.secrets()["server"].items()
    kubernetes.must("PATCH", f"{release.prefix}/secrets/troupe-server", {"metadata": {"annotations": {"troupe/renew-at": None}}})
    release.apply()
    assert {key for key, value in secrets["server"].items() if release.secrets()["server"][key] != value} == {"tls.crt", "tls.key"}
    kubernetes.must("DELETE", f"{release.prefix}/secrets/troupe-ca")
    release.refuses("troupe-ca is missing")


@pytest.mark.skipif(not IS_INSTALLED, reason=WHY_NOT)
def test_the_manual_installs_a_primary_and_a_secondary_in_two_clusters(tmp_path_factory):
    [install], [federate] = (runbook.blocks("kubernetes.md", heading) for heading in ("Install", "Federation"))
    # No pod runs here, so there is nothing to wait for.
    examples = {"REGISTRY": "registry.example", "PRIMARY_SERVERS": "dc1.example", "--wait": "--set federation.role=primary"}
    with contextlib.ExitStack() as stack:
        dc1, dc2 = (stack.enter_context(contextlib.closing(api_server(tmp_path_factory.mktemp(name), name))) for name in ("dc1", "dc2"))
        environment = {"HOME": dc1.home, "KUBECONFIG": f"{dc1.kubeconfig}:{dc2.kubeconfig}", "PATH": f"{PROGRAMS}:{os.environ['PATH']}"}
        notes = runbook.run(install + federate, examples, environment, REPOSITORY)
        primary, secondary = (api.must("GET", "/api/v1/namespaces/troupe/secrets/troupe-server")["data"] for api in (dc1, dc2))
        assert all(primary[key] == secondary[key] for key in ("ca.crt", "gossip-key", "replication-token"))
        assert primary["tls.key"] != secondary["tls.key"]

        read_secrets = "".join(re.findall(r".* get secret .*\n", notes)[:2])
        printed = runbook.run(read_secrets + 'cat ca.crt; printf %s "$CONSUL_HTTP_TOKEN"', None, environment, dc1.home)
        assert printed.encode() == base64.b64decode(primary["ca.crt"]) + base64.b64decode(primary["management-token"])


def test_values_for_backups_client_storage_and_sync(kubernetes, tmp_path):  # noqa: F811
    release = Release(kubernetes, "troupe")
    release.refuses("needs a bucket", "backups.s3.encryption=AES256")
    release.refuses("needs backups.s3.encryption", "backups.s3.bucket=b", "backups.s3.kmsKey=k")
    for error, value in (("at least 1s", "interval=0s"), ("must be under", "path=/backups"), ("not a URL", "s3.bucket=s3://b")):
        release.refuses(error, "backups.enabled=true", f"backups.{value}")
    release.refuses("not both", "client.storage.hostPath=/a", "client.storage.claimName=b")
    # The values that --reuse-values takes from a release of 0.11.0.
    release.apply("backups=null", "syncCatalog=null", "client.storage=null", "server.serviceAccountAnnotations=null")

    release.apply("client.storage.claimName=shared", "syncCatalog.enabled=true", "syncCatalog.sourceNamespace=default")
    assert release.admission() == [201, 201, 201]
    mounts = release.templates()[1]["spec"]["containers"][0]["volumeMounts"]
    assert {"name": "data", "mountPath": "/troupe/data", "subPathExpr": "$(NODE)"} in mounts
    assert set(release.secrets()["sync"]) == {"ca.crt", "sync-token"}

    def may_list(resource, namespace):
        attributes = {"verb": "list", "resource": resource, "namespace": namespace}
        review = {"spec": {"user": "system:serviceaccount:troupe:troupe-sync", "resourceAttributes": attributes}}
        return kubernetes.must("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)["status"]["allowed"]

    wait_for(lambda: may_list("services", "default"))
    assert not may_list("services", "troupe") and not may_list("secrets", "default")

    [backups] = commands_of_manual("helm upgrade")
    done = release.helm("upgrade", *backups, values=["backups.s3.credentialsSecret=aws"])
    assert done.returncode == 0, done.stderr
    account = kubernetes.must("GET", f"{release.prefix}/serviceaccounts/troupe-server")
    assert account["metadata"]["annotations"]["eks.amazonaws.com/role-arn"] == "ROLE_ARN"
    assert [each["spec"]["containers"][0].get("envFrom") for each in release.templates()] == [[{"secretRef": {"name": "aws"}}], None, None]
    snapshots = json.loads(kubernetes.must("GET", f"{release.prefix}/configmaps/troupe-server")["data"]["chart.json"])["snapshots"]
    assert snapshots["aws_storage"] == {"s3_bucket": "backups", "s3_region": "eu-central-1", "s3_enable_kms": True, "s3_kms_key": "KEY_ARN"}
    (tmp_path / "a.json").write_text(
        json.dumps({"server": True, "bind_addr": "127.0.0.1", "data_dir": str(tmp_path), "snapshots": snapshots})
    )
    subprocess.run([BINARY, "validate", tmp_path / "a.json"], check=True)


def test_the_usual_values_reach_every_pod_and_typos_are_refused(kubernetes, tmp_path):  # noqa: F811
    release = Release(kubernetes, "usual")
    zone = {"key": "zone", "operator": "Exists"}
    apart = {"topologyKey": "zone", "labelSelector": {"matchLabels": {"app": "db"}}}
    required = "requiredDuringSchedulingIgnoredDuringExecution"
    placement = {
        "nodeSelector": {"pool": "infra"},
        "tolerations": [zone],
        "topologySpreadConstraints": [{"maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "ScheduleAnyway"}],
        "priorityClassName": "system-cluster-critical",
        "terminationGracePeriodSeconds": 90,
    }
    own = placement | {
        "affinity": {
            "nodeAffinity": {required: {"nodeSelectorTerms": [{"matchExpressions": [zone]}]}},
            "podAntiAffinity": {required: [apart]},
        },
        "podLabels": {"team": "core", "app.kubernetes.io/instance": "other"},
        "podAnnotations": {"note": "kept"},
        "podSecurityContext": {"runAsUser": 1000650000, "fsGroup": 0},
        "securityContext": {"readOnlyRootFilesystem": False},
        "serviceAccountAnnotations": {"role": "r"},
        "extraEnv": [{"name": "TZ", "value": "UTC"}],
        "livenessProbe": {"failureThreshold": 12},
    }
    values = {"server": own, "client": own | {"updateStrategy": {"type": "OnDelete"}}, "syncCatalog": own | {"enabled": True}}
    values |= {"nameOverride": "mesh", "fullnameOverride": "registry", "commonLabels": {"owner": "ops"}, "clusterAssignsUID": True}
    values |= {"image": {"pullSecrets": ["a"]}, "imagePullSecrets": [{"name": "b"}, "a"], "global": {"imagePullSecrets": ["c"]}}
    (tmp_path / "values.json").write_text(json.dumps(values))
    release.apply(flags=["-f", tmp_path / "values.json"])

    assert release.admission() == [201, 201, 201]
    server, client, sync = workloads = release.workloads()
    assert [each["metadata"]["name"] for each in workloads] == ["registry-server", "registry-client", "registry-sync"]
    assert [each["spec"]["selector"]["matchLabels"]["app.kubernetes.io/name"] for each in workloads] == ["mesh", "mesh", "mesh-sync"]
    assert client["spec"]["updateStrategy"]["type"] == "OnDelete"
    assert server["spec"]["template"]["spec"]["affinity"]["podAntiAffinity"][required].pop(0)["topologyKey"] == "kubernetes.io/hostname"
    for workload in workloads:
        metadata, pod = (workload["spec"]["template"][key] for key in ("metadata", "spec"))
        assert workload["metadata"]["labels"]["owner"] == metadata["labels"]["owner"] == "ops"
        assert (metadata["labels"]["team"], metadata["annotations"]["note"]) == ("core", "kept")
        assert {key: pod[key] for key in placement} == placement and pod["affinity"] == own["affinity"]
        assert pod["imagePullSecrets"] == [{"name": name} for name in "abc"]
        assert own["podSecurityContext"].items() < pod["securityContext"].items() and "runAsGroup" not in pod["securityContext"]
        assert [each["securityContext"]["readOnlyRootFilesystem"] for each in pod["containers"]] == [False] * len(pod["containers"])
        assert pod["containers"][0]["livenessProbe"]["failureThreshold"] == 12 and own["extraEnv"][0] in pod["containers"][0]["env"]
        assert (
            kubernetes.must("GET", f"{release.prefix}/serviceaccounts/{pod['serviceAccountName']}")["metadata"]["annotations"]["role"]
            == "r"
        )

    for names in (["nameOverride=mesh"], ["fullnameOverride=registry"]):
        release.refuses("cannot change in a running datacenter", *names)
    release.refuses("needs a parent chart", "enabled=false")
    release.refuses(
        "needs client.podSecurityContext.runAsUser",
        "clusterAssignsUID=true",
        "client.storage.hostPath=/a",
        "secrets.generate=false",
        "nameOverride=mesh",
        "fullnameOverride=registry",
    )
    typos = ["enable", "server.podLabel", "client.affinity.nodeAfinity", "server.affinity.podAffinity.requiredDuringScheduling"]
    typos += ["syncCatalog.podSecurityContext.runAsUsr", "server.securityContext.fsGroup", "client.securityContext.capabilities.dorp"]
    typos += ["server.livenessProbe.timeout", "client.updateStrategy.typ"]
    done = release.helm("template", CHART, values=[*(f"{each}=1" for each in typos), "imagePullSecrets[0].nam=a"])
    assert not [each for each in (*typos, "name") if f"'{each.split('.')[-1]}'" not in done.stderr], done.stderr


def test_two_copies_are_subcharts_of_one_parent(kubernetes, tmp_path):  # noqa: F811
    dependency = {"name": "troupe", "version": "*", "repository": f"file://{CHART}"}
    dependencies = [dependency | {"condition": "troupe.enabled"}, dependency | {"alias": "second", "condition": "second.enabled"}]
    (tmp_path / "Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}))
    second = {"enabled": False, "nameOverride": "second", "datacenter": "dc2"}
    (tmp_path / "values.yaml").write_text(json.dumps({"global": {"region": "eu"}, "troupe": {"enabled": True}, "second": second}))
    release = Release(kubernetes, "parent")
    done = release.helm("dependency", "update", "--skip-refresh", tmp_path)
    assert done.returncode == 0, done.stderr
    release.apply(chart=tmp_path)
    assert [each["metadata"]["name"] for each in release.workloads()] == ["troupe-server", "troupe-client"]
    release.apply("second.enabled=true", chart=tmp_path)
    assert len({json.dumps(each["spec"]["selector"]) for each in release.workloads()}) == 4
    assert "kind: PrometheusRule" in release.helm("template", tmp_path, values=["troupe.monitoring.alertRules=true"]).stdout


# Helm 3 patches objects, and Helm 4 applies them in the API server.
@pytest.mark.parametrize(("version", "server_side"), [("0.11.0", "false"), ("0.12.0", "true"), ("0.13.0", "true")])
def test_an_old_release_upgrades_with_its_values(kubernetes, tmp_path, version, server_side):  # noqa: F811
    if subprocess.run(["git", "cat-file", "-e", old_release.RELEASES[version]], cwd=REPOSITORY, capture_output=True).returncode != 0:
        pytest.skip("the old chart needs the git history")
    old_release.extract(version, tmp_path / "old")
    release = Release(kubernetes, f"from-{version.replace('.', '-')}")
    values = ["image.pullSecrets={a}", "server.nodeSelector.pool=infra", *(["syncCatalog.enabled=true"] if version != "0.11.0" else [])]
    release.apply(*values, chart=tmp_path / "old/deploy/helm/troupe", flags=[f"--server-side={server_side}"])

    def lasting():
        objects = release.workloads() + kubernetes.must("GET", f"{release.prefix}/services")["items"]
        pods = [each["spec"] for each in release.templates()]
        return (
            [(each["metadata"]["uid"], each["spec"]["selector"]) for each in objects],
            [pod.get(key) for pod in pods for key in ("securityContext", "affinity", "nodeSelector", "imagePullSecrets")],
            [each["securityContext"] for pod in pods for each in pod["containers"]],
            release.secrets(),
        )

    before = lasting()
    release.apply(flags=["--reuse-values"])
    assert lasting() == before
    assert all("exec" in each["spec"]["containers"][0]["livenessProbe"] for each in release.templates()[:2])
    release.apply(*values, f"image.tag={version}")
    assert lasting() == before
    assert ("-metrics-addr" in json.dumps(release.templates())) == (version == "0.13.0")  # the first release with the flag


def test_alerts_follow_the_values(kubernetes):  # noqa: F811
    release = Release(kubernetes, "alerts")

    def rules(*values):
        values = ["monitoring.alertRules=true", "secrets.generate=false", *values]
        done = release.helm("template", CHART, "--show-only=templates/monitoring.yaml", values=values)
        assert done.returncode == 0, done.stderr
        return done.stdout

    for value, seconds, text in [
        ("backups.interval=6h", 43200, "12h0m0s"),
        ("backups.interval=1.5h20m", 13200, "3h40m0s"),
        ("backups.interval=5s", 600, "10m0s"),
        ("server.extraConfig.snapshots.interval=24h", 172800, "48h0m0s"),
    ]:
        rendered = rules("backups.enabled=true", value)
        assert f"(consul_snapshots_last_good) > {seconds}\n" in rendered and f"more than {text} old" in rendered
    assert "(consul_autopilot_failure_tolerance) == 0" in rules()
    assert '(consul_autopilot_failure_tolerance{dc!="dc1"}) == 0' in rules("server.replicas=1")
    assert rules("server.extraConfig.telemetry.metrics_prefix=my.mesh") == rules().replace("consul_", "my_mesh_")


def test_the_sync_can_be_paused_and_keeps_the_port_of_its_probes(kubernetes):  # noqa: F811
    release = Release(kubernetes, "paused")
    release.refuses("the probes use port 9102", "syncCatalog.enabled=true", "syncCatalog.extraArgs={-metrics-addr=:9000}")
    release.apply("syncCatalog.enabled=true", "syncCatalog.replicas=0")
    assert release.workloads()[-1]["spec"]["replicas"] == 0
