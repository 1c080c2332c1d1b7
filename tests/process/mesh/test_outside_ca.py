"""A mesh CA that an outside CA signs."""

import itertools

import pytest

from support.access import ROOT, ask, run, token_for
from support.agent import wait_for
from support.certificates import CA, certificate, openssl
from support.envoy_mesh import xds_agent
from support.mesh_traffic import api, dial, served_by, steady_traffic, wait_for_ca
from support.problems import problem
from support.teams import secondary_of, server_with_template

pytestmark = pytest.mark.safety


class Company:
    def __init__(self, folder):
        self.folder, self.numbers = folder, itertools.count()
        self.root = certificate(folder, "company", *CA)

    def sign(self, request, *extensions, days=90, issuer=None):
        """The file of the certificate and its chain."""
        by = issuer or self.root
        rules, issued = (self.folder / f"{next(self.numbers)}.{ending}" for ending in ("cnf", "pem"))
        rules.write_text("\n".join(extensions or CA))
        signer = ("-CA", by.file, "-CAkey", by.key, "-extfile", rules, "-days", days)
        issued.write_bytes(openssl("x509", "-req", *signer, input=request.encode()) + by.file.read_bytes())
        return issued


@pytest.fixture
def company(tmp_path):
    (tmp_path / "company").mkdir()
    return Company(tmp_path / "company")


def csr(agent, *flags):
    done = run(agent, "connect ca csr", *flags)
    assert done.returncode == 0, done.stderr
    return done.stdout


def activate(agent, file):
    return run(agent, "connect ca set-config", f"-root-cert={file}")


def key_of(request):
    return openssl("req", "-pubkey", "-noout", input=request.encode())


def active_root(agent):
    return next(each for each in api(agent, "GET", "connect/ca/roots")["Roots"] if each["Active"])


def verifies(agent, trusted, folder, service):
    (folder / "leaf.pem").write_text(api(agent, "GET", f"agent/connect/ca/leaf/{service}")["CertPEM"])
    return openssl("verify", "-CAfile", trusted, "-untrusted", folder / "leaf.pem", folder / "leaf.pem")


@pytest.mark.parametrize("constraints", [CA[0], f"{CA[0]},pathlen:0"])
def test_envoy_loses_no_request_while_the_outside_ca_renews(envoys, agents, company, tmp_path, constraints):
    agent = xds_agent(agents)
    back = envoys.service(agent, "back")
    front = envoys.service(agent, "front", ["back"])
    served_by(front.to["back"], back)
    first = tmp_path / "first.pem"  # all that an agent has which is off throughout
    first.write_text(active_root(agent)["RootCert"])
    with steady_traffic(front.to["back"]) as more:
        for number in range(3):
            earlier = tmp_path / "earlier.pem"
            earlier.write_text(active_root(agent)["RootCert"])
            before = dial(back.public, envoys.identity(agent, f"before{number}"))[1]
            assert activate(agent, company.sign(csr(agent), constraints, CA[1])).returncode == 0
            identity = envoys.identity(agent, f"after{number}")
            wait_for(lambda before=before, identity=identity: dial(back.public, identity)[1] not in (before, b""), 60, what="a new leaf")
            more()
            assert all(verifies(agent, each, tmp_path, f"new{number}") for each in (first, earlier, company.root.file))


def test_the_key_stays_on_the_servers_and_a_wrong_certificate_changes_nothing(agents, company, tmp_path):
    server = wait_for_ca(server_with_template(agents))
    api(server, "PUT", "connect/ca/configuration", {"Config": {"LeafCertTTL": "24h"}})
    before, request = active_root(server), csr(server)
    reader = token_for(server, 'operator = "read"')["SecretID"]
    assert ask(server, "POST", "/v1/connect/ca/csr", reader).status == 403
    assert "2048 or 4096" in run(server, "connect ca csr", "-key-type=rsa", "-key-bits=1024").stderr
    server.kill()
    server.start()
    assert key_of(csr(wait_for_ca(server), "-common-name=Mesh")) == key_of(request)
    assert api(server, "GET", "connect/ca/roots")["TrustDomain"] in openssl("req", "-noout", "-text", input=request.encode()).decode()
    unrelated = company.sign(request)
    unrelated.write_text(
        unrelated.read_text().replace(company.root.file.read_text(), certificate(company.folder, "x", *CA).file.read_text())
    )
    (tmp_path / "request.pem").write_text(request)
    (tmp_path / "reversed.pem").write_text(company.root.file.read_text() + company.sign(request).read_text())
    (tmp_path / "with-key.pem").write_text(company.sign(request).read_text() + company.root.key.read_text())
    for file, error in (
        (company.root.file, "latest request of `troupe connect ca csr`"),
        (tmp_path / "request.pem", "no certificate in PEM"),
        (tmp_path / "reversed.pem", "certificate first"),
        (tmp_path / "with-key.pem", "has a private key"),
        (company.sign(request, "basicConstraints=CA:FALSE"), "not a CA certificate"),
        (company.sign(request, *CA, "nameConstraints=critical,permitted;URI:.example.com"), "permitted subtree violation"),
        (company.sign(request, *CA, "nameConstraints=critical,excluded;DNS:consul"), "excluded subtree violation"),
        (company.sign(request, *CA, "extendedKeyUsage=serverAuth"), "would not be valid"),
        (unrelated, "would not be valid"),
    ):
        done = activate(server, file)
        assert done.returncode == 1 and error in done.stderr, (error, done.stderr)
    assert active_root(server) == before

    issued = company.sign(request, days=20)
    assert activate(server, issued).returncode == activate(server, issued).returncode == 0
    assert active_root(server)["RootCert"] == issued.read_text() and key_of(csr(server)) != key_of(request)
    assert api(server, "GET", "connect/ca/configuration")["Config"]["LeafCertTTL"] == "24h"
    assert "troupe connect ca csr" in problem(server, "ca_certificate")["Detail"]
    shown = [ask(server, "GET", f"/v1/connect/ca/{each}", ROOT).text for each in ("roots", "configuration")]
    assert "PRIVATE KEY" not in "".join([*shown, server.log_text(), request])
    assert b"rsaEncryption" in openssl("req", "-noout", "-text", input=csr(server, "-key-type=rsa").encode())


def test_a_secondary_follows_and_needs_a_path_length(agents, company, tmp_path):
    primary = wait_for_ca(server_with_template(agents, primary_datacenter="dc1"))
    secondary = wait_for_ca(secondary_of(agents, primary, replicates_tokens=True))
    wait_for(lambda: active_root(secondary)["ID"] == active_root(primary)["ID"], 60)
    assert "request it there" in run(secondary, "connect ca csr").stderr
    assert "path length" in activate(primary, company.sign(csr(primary), f"{CA[0]},pathlen:0", CA[1])).stderr
    for _ in range(2):
        assert activate(primary, company.sign(csr(primary), f"{CA[0]},pathlen:1", CA[1])).returncode == 0
        wait_for(lambda: active_root(secondary)["ID"] == active_root(primary)["ID"], 60)
    assert verifies(secondary, company.root.file, tmp_path, "far")


def test_another_provider_warns_and_names_this_way(agents):
    server = agents(config={"connect": {"ca_provider": "vault"}})
    wait_for(lambda: "troupe connect ca csr" in server.log_text())
    wait_for(lambda: server.get("/v1/connect/ca/roots").json()["Roots"])
    assert "troupe connect ca csr" in server.put("/v1/connect/ca/configuration", {"Provider": "aws-pca"}).text
