"""Cloud auto-join through a real Kubernetes API server, with the role that the manual gives."""

import base64
import json
import textwrap

from support.certificates import CA, certificate
from support.clouds import finds, fleet, isolated_clouds, own_address, says  # noqa: F401
from support.kubernetes import kubernetes  # noqa: F401

ENTRY = 'provider=k8s namespace=mesh label_selector="app=consul,component in (server)"'
SPACE = "/api/v1/namespaces/mesh"


def add_pod(api, name, status=None, port=None, ports=(), component="server"):
    metadata = {"name": name, "labels": {"app": "consul", "component": component}}
    metadata["annotations"] = {"consul.hashicorp.com/auto-join-port": str(port)} if port else {}
    api.must("POST", f"{SPACE}/pods", {"metadata": metadata, "spec": {"containers": [{"name": "a", "image": "a", "ports": ports}]}})
    if status:
        api.must("PATCH", f"{SPACE}/pods/{name}/status", {"status": {"phase": "Running", **status}})


def grant(api):
    """Returns the token of a service account. It and the user "agent" may list pods."""
    roles = "/apis/rbac.authorization.k8s.io/v1/namespaces/mesh"
    metadata = {"metadata": {"name": "join"}}
    api.must("POST", f"{SPACE}/serviceaccounts", metadata)
    api.must("POST", f"{roles}/roles", {**metadata, "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]})
    subjects = [{"kind": "ServiceAccount", "name": "join", "namespace": "mesh"}, {"kind": "User", "name": "agent"}]
    api.must("POST", f"{roles}/rolebindings", {**metadata, "roleRef": {"kind": "Role", "name": "join"}, "subjects": subjects})
    return api.must("POST", f"{SPACE}/serviceaccounts/join/token", {"spec": {}})["status"]["token"]


def encoded(file):
    return base64.b64encode(file.read_bytes()).decode()


def test_pods_are_joined_with_each_kind_of_credentials(agents, kubernetes, tmp_path):  # noqa: F811
    api, hosts = kubernetes, fleet(agents)
    api.must("POST", "/api/v1/namespaces", {"metadata": {"name": "mesh"}})
    token = grant(api)
    for i in range(100):  # the first page
        add_pod(api, f"a-pending-{i}")
    plain, host, server = own_address(), own_address(), f"{hosts.address}:{hosts.gossip_port}"
    add_pod(api, "client", {"podIP": own_address()}, component="client")
    add_pod(api, "failed", {"podIP": own_address(), "phase": "Failed"})
    add_pod(api, "unready", {"podIP": own_address(), "conditions": [{"type": "Ready", "status": "False"}]})
    add_pod(api, "no-such-port", {"podIP": own_address()}, "gossip")
    add_pod(api, "numbered", {"podIP": "::1"}, hosts.gossip_port)
    add_pod(api, "plain", {"podIP": plain})
    named = [{"name": "gossip", "containerPort": hosts.gossip_port, "hostPort": 1}]
    add_pod(api, "server", {"podIP": hosts.address, "hostIP": host, "conditions": [{"type": "Ready", "status": "True"}]}, "gossip", named)

    (tmp_path / "token").write_text(token)
    (tmp_path / "ca.crt").write_bytes(api.ca_file.read_bytes())
    in_pod = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": api.port}
    client = hosts.client(f"{ENTRY} service_account_dir={tmp_path}", **in_pod)
    hosts.joins(client, server, plain, f"[::1]:{hosts.gossip_port}")
    assert token not in client.log_text()
    finds(hosts.client(f"{ENTRY} host_network=true", KUBECONFIG=api.kubeconfig), f"{host}:1")
    says(hosts.client(f"provider=k8s service_account_dir={tmp_path}", **in_pod), 'cannot list resource "pods"')

    def kubeconfig(name, user, cluster="certificate-authority: ca.crt"):
        text = """\
            current-context: mine  # a comment
            contexts:
            - {{name: other, context: {{cluster: missing}}}}
            - name: mine
              context: {{cluster: &name test, user: *name}}
            clusters:
            - name: *name
              cluster: {{server: "{}", {}}}
            users:
            - name: *name
              user: {{{}}}
            """
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(textwrap.dedent(text).format(api.url, cluster, user))
        return tmp_path / name

    def client_with(*content):
        return hosts.client(f"{entry} kubeconfig={kubeconfig(*content)}")

    entry = f'{ENTRY} field_selector="metadata.name=server"'
    own = api.ca.issue("agent", "extendedKeyUsage=clientAuth")
    inline = f"client-certificate-data: {encoded(own.file)}, client-key-data: {encoded(own.key)}"
    hosts.joins(client_with("inline", inline, f"certificate-authority-data: {encoded(api.ca_file)}, tls-server-name: kubernetes"), server)
    hosts.joins(client_with("insecure", "tokenFile: token", "insecure-skip-tls-verify: true"), server)
    hosts.joins(client_with("yaml-1-1", "tokenFile: token", "insecure-skip-tls-verify: yes"), server)
    (tmp_path / "plugin").write_text('#!/bin/sh\necho "$KUBERNETES_EXEC_INFO" > "$1"\necho "{\\"status\\": {\\"token\\": \\"$TOKEN\\"}}"\n')
    (tmp_path / "plugin").chmod(0o700)
    version = "client.authentication.k8s.io/v1"
    plugin = f"exec: {{apiVersion: {version}, command: ./plugin, args: [{tmp_path}/info], env: [{{name: TOKEN, value: {token}}}]}}"
    (tmp_path / "empty").touch()
    hosts.joins(hosts.client(entry, KUBECONFIG=f"{tmp_path}/missing:{tmp_path}/empty:{kubeconfig('exec', plugin)}"), server)
    assert json.loads((tmp_path / "info").read_text()) == {"apiVersion": version, "kind": "ExecCredential", "spec": {"interactive": False}}

    # The default file is read again at each attempt.
    (tmp_path / "pki").mkdir()
    stranger = certificate(tmp_path / "pki", "stranger", *CA)
    trusted = "certificate-authority: ../ca.crt"
    client = hosts.client(entry)
    says(client, "there is no kubeconfig")
    for user, cluster, text in [
        ("tokenFile: ../token", f"certificate-authority: {stranger.file}", "unable to get local issuer"),
        ("tokenFile: ../token", f"{trusted}, tls-server-name: elsewhere", "hostname mismatch"),
        ("token: hush", trusted, "status 401"),
        ("auth-provider: {name: gcp}", trusted, "auth-provider is not supported"),
        ("token: [hush", trusted, "invalid YAML at line 11"),
        ("token: &loop [*loop]", trusted, "nested too deeply"),
    ]:
        kubeconfig(".kube/config", user, cluster)
        says(client, text)
    kubeconfig(".kube/config", f"client-certificate: {own.file}, client-key: {own.key}", trusted)
    hosts.joins(client, server)
