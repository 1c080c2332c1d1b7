"""Scheduled snapshots to mocks of S3 and of the services that issue credentials: faults, TLS, proxies, renewal."""

import datetime
import socket
import ssl
import subprocess

import pytest

from support import backups
from support.agent import has_logged, wait_for
from support.aws import HANG_UP, credential_service, isolated_aws  # noqa: F401
from support.backups import DEADLINE, OLD, metric, wait_for_log, wait_for_saves
from support.s3_store import KEY_ID, SECRET, refusal, s3_store

source, snapshot_agents = backups.source, backups.snapshot_agents
KEYS = {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET}


@pytest.fixture
def store():
    with s3_store("backups") as running:
        yield running


@pytest.fixture
def issuer(store):
    with credential_service(store, "hush-identity") as running:
        yield running


@pytest.fixture
def to_bucket(snapshot_agents):
    def start(endpoint, environment, *flags):
        return snapshot_agents("-aws-s3-bucket=backups", f"-aws-s3-endpoint={endpoint}", *flags, environment=environment)

    return start


def settings(store, **more):
    storage = {"s3_bucket": "backups", "s3_endpoint": store.endpoint, "access_key_id": KEY_ID, "secret_access_key": SECRET}
    return {"snapshots": {"aws_storage": storage, **more}}


def test_an_upload_survives_a_hang_up_a_slow_down_and_damage_in_transit(store, to_bucket):
    faults = [HANG_UP, refusal(503, "SlowDown", "Later."), "damage"]

    def intercept(request):
        fault = faults.pop(0) if request.method == "PUT" and faults else None
        if fault == "damage":
            request.body += b"!"
            return None
        return fault

    store.intercept = intercept
    writer = to_bucket(store.endpoint, KEYS)
    wait_for_saves(writer, 1)
    assert not faults and "Error" not in writer.log_text()
    assert store.uploaders == [KEY_ID]


def test_the_endpoints_path_is_kept_and_a_redirect_followed(store, to_bucket):
    with s3_store("backups", path="/s3") as other:
        store.intercept = lambda request: (307, "", {"Location": other.endpoint + request.target})
        wait_for_saves(to_bucket(store.endpoint + "/s3/", KEYS), 1)
        assert len(other.files) == 1 and not store.files


SSE = "x-amz-server-side-encryption"


@pytest.mark.parametrize(
    "options, headers",
    [
        ({"s3_server_side_encryption": False}, {}),
        ({"s3_server_side_encryption": True}, {SSE: "AES256"}),
        ({"s3_server_side_encryption": True, "s3_enable_kms": True}, {SSE: "aws:kms"}),
        ({"s3_enable_kms": True, "s3_kms_key": "alias/a"}, {SSE: "aws:kms", f"{SSE}-aws-kms-key-id": "alias/a"}),
    ],
)
def test_only_uploads_request_encryption(agents, store, to_bucket, options, headers):
    config = settings(store)
    config["snapshots"]["aws_storage"] |= options
    flags = [f"-aws-{name.replace('_', '-')}={str(value).lower()}" for name, value in options.items()]
    for writer in (agents(config=config), to_bucket(store.endpoint, KEYS, "-aws-s3-key-prefix=other", *flags)):
        wait_for_saves(writer, 1)
    for request in store.requests:
        sent = {name: value for name, value in request.headers.items() if name.startswith(SSE)}
        assert sent == (headers if request.method == "PUT" else {})
        assert all(name in request.headers["authorization"] for name in sent)


def test_a_kms_key_is_never_ignored(agents, store, to_bucket):
    config = settings(store)
    config["snapshots"]["aws_storage"]["s3_kms_key"] = "a"
    for writer in (agents(config=config, wait=False), to_bucket(store.endpoint, KEYS, "-aws-s3-kms-key=a")):
        assert writer.process.wait(DEADLINE) == 1 and "key needs" in writer.log_text()


def test_refused_deletions_are_logged_and_counted(agents, store):
    store.files[f"troupe-snapshot/{OLD}"] = b"x"
    store.intercept = lambda request: request.method == "DELETE" and refusal(403, "AccessDenied", "No.")
    server = agents(config=settings(store, interval="1s", keep=1))
    wait_for_log(server, f"1 of 1 old snapshots were not deleted: DELETE s3://backups/troupe-snapshot/{OLD}: AccessDenied: No.")
    wait_for(lambda: metric(server, "snapshots.retention_failed") > 0, DEADLINE, what="the counter")
    assert metric(server, "snapshots.failed") == 0


def test_an_endless_response_is_cut_off(store, to_bucket):
    store.intercept = lambda request: request.method == "GET" and (200, "x" * (17 << 20))
    writer = to_bucket(store.endpoint, KEYS, "-keep=0")
    wait_for_saves(writer, 1)
    assert has_logged(writer, "the response exceeds 16777216 bytes")


def test_a_signal_ends_a_request_that_hangs(to_bucket):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(DEADLINE)
        writer = to_bucket(f"http://127.0.0.1:{silent.getsockname()[1]}", KEYS)
        with silent.accept()[0]:
            assert writer.stop() == 0
    assert writer.log_text() == ""


def test_a_proxy_is_used_but_not_for_loopback(store, to_bucket):
    with s3_store("backups") as proxy:
        environment = KEYS | {"http_proxy": proxy.endpoint}
        wait_for_saves(to_bucket(store.endpoint, environment), 1)
        assert not proxy.requests
        # Without the proxy, libcurl would resolve this name to loopback by itself.
        named = f"http://store.localhost:{store.port}"
        wait_for_saves(to_bucket(named, environment), 1)
        assert len(proxy.files) == 1 and proxy.requests[0].target.startswith(named)


@pytest.mark.parametrize(
    "san, variable, error",
    [
        ("IP:127.0.0.1", "AWS_CA_BUNDLE", None),
        ("IP:127.0.0.1", "SSL_CERT_FILE", None),
        ("IP:127.0.0.1", None, "self-signed certificate"),
        ("IP:127.0.0.2", "AWS_CA_BUNDLE", "no alternative certificate subject name matches"),
        (None, "AWS_CA_BUNDLE", "hostname mismatch"),  # the Common Name does not count
    ],
)
def test_the_stores_certificate_is_verified(to_bucket, tmp_path, san, variable, error):
    certificate, key = tmp_path / "store.pem", tmp_path / "store.key"
    make = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=127.0.0.1"]
    extension = ["-addext", f"subjectAltName={san}"] if san else []
    subprocess.run([*make, *extension, "-out", certificate, "-keyout", key], check=True, capture_output=True)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    with s3_store("backups", tls=tls) as store:
        writer = to_bucket(store.endpoint, KEYS | ({variable: str(certificate)} if variable else {}))
        wait_for_log(writer, "Error saving snapshot" if error else "Saved and verified")
        assert (error in writer.log_text() and not store.requests) if error else store.files


def test_configured_keys_are_not_combined_with_the_environments_session_token(agents, store):
    environment = {"AWS_ACCESS_KEY_ID": "OTHER", "AWS_SECRET_ACCESS_KEY": "other", "AWS_SESSION_TOKEN": "other"}
    wait_for_saves(agents(config=settings(store), environment=environment), 1)
    assert store.uploaders == [KEY_ID]


def test_half_a_key_pair_is_an_error(agents, store, to_bucket):
    command = to_bucket(store.endpoint, {}, f"-aws-access-key-id={KEY_ID}")
    assert command.process.wait(DEADLINE) == 1 and "must be given together" in command.log_text()
    half = settings(store)
    del half["snapshots"]["aws_storage"]["secret_access_key"]
    server = agents(config=half)
    wait_for_log(server, "scheduled snapshot failed")
    assert has_logged(server, "must be given together") and not store.requests


def test_the_environment_supplies_the_secret_of_a_configured_key_id(agents, store):
    half = settings(store)
    del half["snapshots"]["aws_storage"]["secret_access_key"]
    wait_for_saves(agents(config=half, environment={"AWS_SECRET_ACCESS_KEY": SECRET}), 1)
    assert store.uploaders == [KEY_ID]


def test_a_store_without_authentication_needs_no_credentials(store, to_bucket):
    store.allows_anonymous = True
    wait_for_saves(to_bucket(store.endpoint, {"AWS_EC2_METADATA_DISABLED": "false"}), 1)  # nobody answers at the override
    assert store.uploaders == [None]


def with_instance_role(issuer):
    return {"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": issuer.endpoint}


def replace(file, text):
    file.with_suffix(".new").write_text(text)
    file.with_suffix(".new").rename(file)


def test_the_shared_file_is_read_again_and_no_other_identity_stands_in(store, issuer, to_bucket, tmp_path):
    file = tmp_path / ".aws" / "credentials"
    file.parent.mkdir()
    file.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
    writer = to_bucket(store.endpoint, with_instance_role(issuer), "-interval=1s")
    wait_for_saves(writer, 1)
    file.unlink()
    wait_for_log(writer, f"credentials from the shared credentials file: open {file}")
    store.keys["NEXT"] = ("hush-secret", "hush-token")
    replace(file, "[default]\naws_access_key_id = NEXT\naws_secret_access_key = hush-secret\naws_session_token = hush-token\n")
    wait_for(lambda: "NEXT" in store.uploaders, DEADLINE, what="the new key")
    assert not issuer.requests and "hush" not in writer.log_text()


def test_a_missing_profile_is_an_error(store, issuer, to_bucket, tmp_path):
    file = tmp_path / "keys"
    file.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
    environment = with_instance_role(issuer) | {"AWS_SHARED_CREDENTIALS_FILE": str(file), "AWS_PROFILE": "backup"}
    writer = to_bucket(store.endpoint, environment)
    wait_for_log(writer, "Error saving snapshot")
    assert has_logged(writer, f"{file} has no profile [backup]")
    assert not issuer.requests and not store.requests


@pytest.mark.parametrize(
    "profile, files, error",
    [
        ("default", {}, None),
        ("default", {"config": "[default]\nregion = a\n[profile b]\nrole_arn = c"}, None),
        ("b", {"config": "\ufeff[profile b]\r\nregion = a\r\n", "credentials": "[default]\naws_access_key_id = a"}, None),
        ("", {"credentials": "[default]\nregion = a"}, None),
        ("typo", {"config": "[profile b]\nregion = a"}, "has no profile [typo]"),
        ("b", {"config": "[profile b]\nrole_arn = c"}, "sets credentials"),
        ("default", {"config": "[default]\nsso_session = c"}, "sets credentials"),
        ("b", {"credentials": "[b]\ncredential_process = c"}, "needs aws_access_key_id"),
    ],
)
def test_only_a_profile_without_an_identity_uses_the_instances_role(store, issuer, to_bucket, tmp_path, profile, files, error):
    (tmp_path / ".aws").mkdir()
    for name, text in files.items():
        (tmp_path / ".aws" / name).write_bytes(text.encode())
    writer = to_bucket(store.endpoint, with_instance_role(issuer) | {"AWS_PROFILE": profile})
    wait_for_log(writer, error or "Saved and verified")
    assert store.uploaders == ([] if error else ["TEMPORARY1"])


def test_a_metadata_service_that_does_not_respond_is_named(store, to_bucket):
    wait_for_log(to_bucket(store.endpoint, {"AWS_EC2_METADATA_DISABLED": "false"}), "needs a metadata hop limit of 2")


def environment_for(kind, issuer, token_file):
    return {
        "web identity": {
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(token_file),
            "AWS_ROLE_ARN": issuer.ROLE,
            "AWS_ENDPOINT_URL_STS": issuer.endpoint,
        },
        "container": {
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": issuer.endpoint + "/container",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(token_file),
        },
        "instance": with_instance_role(issuer),
    }[kind]


@pytest.mark.parametrize("kind", ["web identity", "container", "instance"])
def test_temporary_credentials_are_cached_and_renewed(store, issuer, to_bucket, tmp_path, kind):
    token_file = tmp_path / "token"
    token_file.write_text(issuer.token + "\n")
    writer = to_bucket(store.endpoint, environment_for(kind, issuer, token_file), "-interval=1s")
    wait_for_saves(writer, 1)
    assert issuer.issued == 1  # for the listing and the upload

    # The platform rotates its token, and the store revokes the keys before their time.
    issuer.token = "hush+rotated/="
    replace(token_file, issuer.token)
    issuer.lifetime = datetime.timedelta(minutes=4)
    del store.keys["TEMPORARY1"]
    # Keys that expire this soon are renewed although the store still takes them.
    wait_for(lambda: len(set(store.uploaders)) >= 3, DEADLINE, what="renewals")
    assert "Error" not in writer.log_text() and "hush" not in writer.log_text()


@pytest.mark.parametrize(
    "kind, error", [("web identity", "STS (web identity): InvalidIdentityToken: Not accepted."), ("container", "endpoint: status 401")]
)
def test_a_rejected_identity_is_reported_and_no_other_stands_in(store, issuer, to_bucket, tmp_path, kind, error):
    (tmp_path / "token").write_text("hush-wrong")
    writer = to_bucket(store.endpoint, with_instance_role(issuer) | environment_for(kind, issuer, tmp_path / "token"))
    wait_for_log(writer, "Error saving snapshot")
    assert has_logged(writer, error) and "hush" not in writer.log_text()
    assert issuer.issued == 0 and not store.requests
