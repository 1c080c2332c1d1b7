"""Cloud auto-join: agents form clusters through moto (EC2) and through mocks of ECS, GCE and Azure."""

import json
import socket
import tarfile
import threading
import urllib.request

import boto3
import pytest
from moto.server import ThreadedMotoServer

from support.agent import wait_for
from support.aws import HANG_UP
from support.certificates import authority
from support.clouds import aws_front, aws_metadata, azure, fields, finds, fleet, google, isolated_clouds, own_address, page_of, says  # noqa: F401
from support.ports import free_port
from support.sealed import run, sealed_datacenter

AWS = 'provider=aws tag_key="consul role" tag_value=server'
STATIC_KEYS = f'region={aws_front.REGION} access_key_id=STATIC secret_access_key="hush/static="'


def validate(tmp_path, *flags, **settings):
    (tmp_path / "a.json").write_text(json.dumps({"data_dir": str(tmp_path), "bind_addr": "127.0.0.1", **settings}))
    done = run("validate", *flags, tmp_path / "a.json")
    assert "hush" not in done.stdout + done.stderr
    return done.returncode, done.stdout + done.stderr


def test_validate_names_what_is_wrong_and_shows_no_secret(tmp_path, monkeypatch):
    with aws_front(None) as api:
        monkeypatch.setenv("AWS_ENDPOINT_URL", api.endpoint)
        entries = [
            f"{STATIC_KEYS}  {AWS} session_token=hush",
            "provider=gce tag_value=consul zone_pattern=us-(west|east).*",
            'provider=azure resource_group = a\n "vm_scale_set"=b secret_access_key="a \\" hush\\x3d"',
            'provider=k8s label_selector="app=consul,component in (server)"',
            "provider = aws tag_key = a tag_value = b region = us-gov-west-1",
            "127.0.0.1",
        ]
        assert validate(tmp_path, retry_join=entries) == (0, "Configuration is valid!\n")
        code, shown = validate(tmp_path, "-show-settings", retry_join=entries, auto_config={"server_addresses": entries})
        assert code == 0 and shown.count("provider=azure resource_group=a vm_scale_set=b secret_access_key=hidden") == 2
        assert not api.requests
    for entry, code, text in [
        (f"{AWS} secret_acess_key=hush", 0, "unknown key secret_acess_key is ignored (did you mean secret_access_key?)"),
        (f"{AWS} addr_type=public", 0, "addr_type must be private_v4, public_v4 or public_v6; using private_v4"),
        ("provider=aws tag_key=a", 0, "tag_value is not set"),
        ("provider=aws tag_kye=a tag_value=b", 1, "tag_key is required; unknown key tag_kye is ignored (did you mean tag_key?)"),
        ("provider=gce tag_value=a zone_pattern=us-west1-(", 1, "zone_pattern is not an RE2 expression: missing )"),
        ("provider=azure tag_name=a tag_value=b environment=AzureGov", 1, "environment must be AzurePublicCloud, "),
        (f"{AWS} region=us-east-1a", 0, "region should be a name such as us-east-1, without an availability zone"),
        (f"{AWS} region=US-EAST-1", 1, "region must be a name such as us-east-1"),
        (f"{AWS} Region=us-east-1", 0, "unknown key Region is ignored (did you mean region?)"),
        (f"{AWS} access_key_id=hush", 0, "secret_access_key is required too"),
        (f"{AWS} secret_access_key=hush", 0, "access_key_id is required too"),
        ("provider=AWS tag_key=a", 1, "provider=AWS is not supported: use aws"),
        ("provider = aws secret_access_key = hush", 1, "provider=aws: tag_key is required"),
        ("provider=gce label_key=a", 1, "provider=gce: label_value is required"),
        ("provider=azure tag_name=a tag_value=b vm_scale_set=c", 1, "set either tag_name and tag_value, or"),
        ("provider=k8s host_network=yes", 1, "host_network must be true or false"),
        ("provider=k8s label_selector=app=consul", 1, "after label_selector=: a value that is empty or contains '='"),
        ("provider=k8s namespace=a namespace=b", 1, "duplicate key namespace"),
        ("api_token=hush provider=digitalocean", 1, "provider=digitalocean is not supported: use aws, azure, gce or k8s"),
        (f"{AWS} secret_access_key=a hush", 1, "after secret_access_key=: missing '='"),
        (f'{AWS} secret_access_key="hush', 1, "unbalanced quotes"),
        (f'{AWS} secret_access_key="hush\\q"', 1, "invalid escape sequence"),
        (f"{AWS} secret_access_key={{{{hush", 1, "invalid {{ template }}"),
        (f"{AWS} endpoint=https://a:hush@127.0.0.1", 1, "endpoint must be an http or https URL without a user"),
    ]:
        found_code, output = validate(tmp_path, retry_join=[entry])
        assert found_code == code and text in output and "retry_join: " in output, (entry, output)
    unquoted = run("agent", "-retry-join", "provider=aws", "secret_access_key=hush")
    assert "in quotes, as one argument" in unquoted.stderr and "hush" not in unquoted.stderr
    assert "auto_config.server_addresses: provider=gce" in validate(tmp_path, auto_config={"server_addresses": ["provider=gce"]})[1]


@pytest.fixture
def moto():
    """An EC2 client, and the endpoint for agents."""
    port = free_port()
    server = ThreadedMotoServer("127.0.0.1", port, verbose=False)
    server.start()
    url = f"http://127.0.0.1:{port}"

    def forward(request):
        body = request.body.replace(b"MaxResults=200", b"MaxResults=5")
        with urllib.request.urlopen(urllib.request.Request(url, body, request.headers | {"content-length": len(body)})) as response:
            return response.status, response.read().decode()

    with aws_front(forward) as front:
        yield boto3.client("ec2", aws_front.REGION, endpoint_url=url, aws_access_key_id="a", aws_secret_access_key="b"), front
    server.stop()


def test_ec2(agents, moto, tmp_path, monkeypatch):
    monkeypatch.setenv("MOTO_EC2_LOAD_DEFAULT_AMIS", "false")
    ec2, api = moto
    hosts = fleet(agents, enable_debug=True)
    network = hosts.address.rsplit(".", 2)[0] + ".0.0/16"
    subnet = ec2.create_subnet(VpcId=ec2.create_vpc(CidrBlock=network)["Vpc"]["VpcId"], CidrBlock=network)["Subnet"]["SubnetId"]

    def launch(address, role):
        tags = [{"ResourceType": "instance", "Tags": [{"Key": "consul role", "Value": role}]}]
        made = ec2.run_instances(ImageId="ami-1", MinCount=1, MaxCount=1, SubnetId=subnet, PrivateIpAddress=address, TagSpecifications=tags)
        return made["Instances"][0]["InstanceId"]

    launch(own_address(), "web")
    ec2.stop_instances(InstanceIds=[launch(own_address(), "server")])
    api.failures += [(503, "<Response><Errors><Error><Code>RequestLimitExceeded</Code></Error></Errors></Response>"), HANG_UP]
    early = hosts.start(own_address(), f"-retry-join={AWS} {STATIC_KEYS} endpoint={api.endpoint}")
    finds(early)
    assert "Cannot discover" not in early.log_text()
    # Each attempt asks again. The server is on the second page.
    down = [own_address() for _ in range(5)]
    for address in (*down, hosts.address):
        launch(address, "server")
    hosts.joins(early, hosts.address, *down)
    assert any("NextToken" in fields(each.body) for each in api.requests)

    shown = early.get("/v1/agent/self")
    assert "secret_access_key=hidden" in shown.json()["DebugConfig"]["RetryJoinLAN"][0] and "hush" not in shown.text
    capture = ["-capture=agent", "-capture=host", "-capture=members", "-duration=10s", "-interval=5s"]
    done = run("debug", f"-http-addr=127.0.0.1:{early.port}", f"-output={tmp_path}/debug", *capture)
    with tarfile.open(tmp_path / "debug.tar.gz") as archive:
        content = b"".join(archive.extractfile(each).read() for each in archive if each.isfile())
    assert b"provider=aws" in content and b"hush" not in content, done

    (tmp_path / "token").write_text("hush-caller")
    with aws_metadata(api, "hush-caller") as metadata:
        by_role = hosts.client(AWS, AWS_ENDPOINT_URL=api.endpoint, AWS_EC2_METADATA_SERVICE_ENDPOINT=metadata.endpoint)
        hosts.joins(by_role, hosts.address, *down)
        by_web_identity = hosts.client(
            AWS,
            AWS_EC2_METADATA_DISABLED="true",
            AWS_REGION=api.REGION,
            AWS_ENDPOINT_URL=metadata.endpoint,
            AWS_ENDPOINT_URL_EC2=api.endpoint,
            AWS_ROLE_ARN=metadata.ROLE,
            AWS_WEB_IDENTITY_TOKEN_FILE=tmp_path / "token",
        )
        hosts.joins(by_web_identity, hosts.address, *down)
    refused = hosts.client(f"{AWS} {STATIC_KEYS} session_token=hush-stale endpoint={api.endpoint}")
    says(refused, "provider=aws error=DescribeInstances: status 401: AuthFailure: The canonical request was hidden")


def instances_xml(*instances):
    items = "".join(f"<item>{each}</item>" for each in instances)
    reservations = f"<reservationSet><item><instancesSet>{items}</instancesSet></item></reservationSet>"
    return 200, f"<DescribeInstancesResponse>{reservations}</DescribeInstancesResponse>"


def listing(address):
    return aws_front(lambda _: instances_xml(f"<privateIpAddress>{address}</privateIpAddress>"))


def test_ecs_and_public_addresses(agents):
    hosts = fleet(agents)

    def task(address, role="server"):
        details = [{"name": "subnetId", "value": "s"}, {"name": "privateIPv4Address", "value": address}]
        return {"desiredStatus": "RUNNING", "tags": [{"key": "consul role", "value": role}], "attachments": [{"details": details}]}

    tasks = {"web": {f"t{i}": task(own_address() if i == 0 else "", "web") for i in range(101)}, "infra": {"t": task(hosts.address)}}

    def backend(request):
        if "x-amz-target" not in request.headers:
            v6 = "<networkInterfaceSet><item><ipv6AddressesSet><item><ipv6Address>::1</ipv6Address></item></ipv6AddressesSet></item>"
            private = "<privateIpAddress>127.0.0.2</privateIpAddress>"
            return instances_xml(private, f"{private}<ipAddress>{hosts.address}</ipAddress>{v6}</networkInterfaceSet>")
        action, asked = request.headers["x-amz-target"].removeprefix("AmazonEC2ContainerServiceV20141113."), json.loads(request.body)
        if action == "ListClusters":
            page, cursor = page_of(list(tasks), asked.get("nextToken"))
            return 200, json.dumps({"clusterArns": page, "nextToken": cursor})
        if tasks[asked["cluster"]] is None:
            return 400, json.dumps({"__type": "AccessDeniedException"})
        if action == "ListTasks":
            return 200, json.dumps({"taskArns": list(tasks[asked["cluster"]]) if asked.get("family", "consul") == "consul" else []})
        assert asked["include"] == ["TAGS"] and len(asked["tasks"]) <= 100
        return 200, json.dumps({"tasks": [tasks[asked["cluster"]][each] for each in asked["tasks"]]})

    with aws_front(backend) as api, aws_metadata(api, "hush-caller") as metadata:
        api.failures.append((400, json.dumps({"__type": "ThrottlingException"})))
        in_task = hosts.client(
            f"{AWS} service=ecs",
            AWS_ENDPOINT_URL_ECS=api.endpoint,
            ECS_CONTAINER_METADATA_URI_V4=metadata.endpoint + "/ecs",
            AWS_CONTAINER_CREDENTIALS_FULL_URI=metadata.endpoint + "/container",
            AWS_CONTAINER_AUTHORIZATION_TOKEN="hush-caller",
        )
        hosts.joins(in_task)
        assert "Cannot discover" not in in_task.log_text()
        entry = f"{AWS} {STATIC_KEYS} endpoint={api.endpoint}"
        hosts.joins(hosts.client(f"{entry} service=ecs ecs_cluster=infra ecs_family=consul"))
        finds(hosts.client(f"{entry} service=ecs ecs_cluster=web"))
        finds(hosts.client(f"{entry} service=ecs ecs_family=other"))
        hosts.joins(hosts.client(f"{entry} addr_type=public_v4"))
        finds(hosts.client(f"{entry} addr_type=public_v6"), "::1")
        tasks = {"denied": None, **tasks}
        restricted = hosts.client(f"{entry} service=ecs")
        hosts.joins(restricted)
        says(restricted, "ListTasks: status 400: AccessDeniedException")


def test_more_addresses_than_one_join_takes(agents):
    hosts = fleet(agents)
    many = instances_xml(*(f"<privateIpAddress>127.253.{i // 250}.{1 + i % 250}</privateIpAddress>" for i in range(1100)))
    with aws_front(lambda _: many) as api:
        client = hosts.client(f"{AWS} {STATIC_KEYS} endpoint={api.endpoint}", hosts.address)
        says(client, "Joining a random 1023 of 1100 discovered addresses")
        says(client, "Join cluster completed")


def test_gce(agents, tmp_path):
    hosts, far = fleet(agents), own_address()

    def instance(address, tag="consul", status="RUNNING", **labels):
        return {"status": status, "tags": {"items": ["ssh", tag]}, "labels": labels, "networkInterfaces": [{"networkIP": address}]}

    zones = {
        "asia-east1-a": [instance(far)],
        "us-east1-a": None,
        "us-east1-b": [instance(own_address(), "web") | {"metadata": "x" * (17 << 20)}],
        "us-west1-a": [instance(own_address(), "web"), instance(own_address(), status="TERMINATED"), {}],
        "us-west1-b": [instance(own_address(), "web", role="web"), instance(hosts.address, role="server")],
    }
    with google(zones) as api:
        entry = f"provider=gce endpoint={api.endpoint}"
        api.failures.append((403, json.dumps({"error": {"code": 403, "errors": [{"reason": "rateLimitExceeded"}]}})))
        on_gce = hosts.client(f"{entry} tag_value=consul", GCE_METADATA_HOST=f"127.0.0.1:{api.port}")
        hosts.joins(on_gce, hosts.address, far)
        assert "Cannot discover" not in on_gce.log_text()

        entry += " project_name=shop"
        user = {"type": "authorized_user", "client_id": "gcloud", "client_secret": "hush-client", "refresh_token": "hush-refresh"}
        files = {"account": api.service_account(), "user": {**user, "token_uri": api.endpoint + "/token"}}
        files["external"] = {"type": "external_account", "token_uri": api.endpoint + "/token"}
        for name, content in files.items():
            (tmp_path / name).write_text(json.dumps(content))
        hosts.joins(hosts.client(f"{entry} tag_value=consul zone_pattern=us-.+ credentials_file={tmp_path}/account"))
        hosts.joins(hosts.client(f"{entry} label_key=role label_value=server", GOOGLE_APPLICATION_CREDENTIALS=tmp_path / "user"))
        assert any(fields(each.query).get("filter") == 'labels.role = "server"' for each in api.requests)
        says(hosts.client(f"{entry} tag_value=a credentials_file={tmp_path}/external"), 'type "external_account" are not supported')


def interface(*addresses, **tags):
    return {"tags": tags, "properties": {"ipConfigurations": [{"properties": {"privateIPAddress": each}} for each in addresses]}}


def test_azure(agents, tmp_path):
    hosts, second = fleet(agents), own_address()

    tagged = [interface(own_address()), interface(own_address(), consul="web"), interface(hosts.address, consul="server")]
    with azure(tagged, [interface(None), interface(second, hosts.address)]) as api, azure([], []) as other:
        entry = f"provider=azure endpoint={api.endpoint} tag_name=consul tag_value=server"
        application = f"{entry} tenant_id=tenant client_id=app subscription_id=sub"
        api.failures.append((429, "", {"Retry-After": 1}))
        by_secret = hosts.client(rf'{application} secret_access_key="hush \"a+b\\="', AZURE_AUTHORITY_HOST=api.endpoint)
        hosts.joins(by_secret)
        assert "Cannot discover" not in by_secret.log_text() and "a+b" not in by_secret.get("/v1/agent/self").text
        says(hosts.client(application, ARM_CLIENT_SECRET="hush/old", AZURE_AUTHORITY_HOST=api.endpoint), "status 401: invalid_client")

        (tmp_path / "token").write_text("hush-federated\n")
        identity = {"AZURE_TENANT_ID": "tenant", "AZURE_CLIENT_ID": "app", "ARM_SUBSCRIPTION_ID": "sub"}
        hosts.joins(hosts.client(entry, AZURE_FEDERATED_TOKEN_FILE=tmp_path / "token", AZURE_AUTHORITY_HOST=api.endpoint, **identity))
        hosts.joins(hosts.client(entry, IDENTITY_ENDPOINT=api.endpoint + "/app/token", IDENTITY_HEADER="hush-header", **identity))
        scale_set = f'provider=azure endpoint={api.endpoint} resource_group="my group" vm_scale_set=servers'
        hosts.joins(hosts.client(scale_set, AZURE_POD_IDENTITY_AUTHORITY_HOST=api.endpoint), hosts.address, second)

        api.failures.append((429, "", {"Retry-After": 120}))
        throttled = hosts.client(scale_set, AZURE_POD_IDENTITY_AUTHORITY_HOST=api.endpoint)
        says(throttled, "Retrying a cloud API request: wait=120000ms")
        throttled.process.terminate()
        throttled.process.wait(40)

        # One attempt each. The token goes nowhere else, and a bad response is no empty list.
        same_page = 200, json.dumps({"nextLink": f"{api.endpoint}/again?api-version=1"})
        api.failures += [(200, json.dumps({"nextLink": other.endpoint})), (302, "", {"Location": other.endpoint}), (200, "<html>")]
        api.failures += [same_page, same_page, (200, " " * (17 << 20))]
        troubled = hosts.client(entry, AZURE_POD_IDENTITY_AUTHORITY_HOST=api.endpoint)
        hosts.joins(troubled)
        for text in ("nextLink leads to another host", "status 302", "not a JSON object", "repeats a page", "exceeds 16777216 bytes"):
            says(troubled, text)
        assert not other.requests


def test_a_slow_listing_is_joined_while_it_goes_on(agents):
    hosts, last, released = fleet(agents), own_address(), threading.Event()

    class slow(azure):
        def respond(self, request):
            if "skiptoken" in request.query:
                released.wait()
            return super().respond(request)

    with slow([interface(hosts.address, a="b"), interface(last, a="b")], []) as api:
        client = hosts.client(
            f"provider=azure endpoint={api.endpoint} tag_name=a tag_value=b", AZURE_POD_IDENTITY_AUTHORITY_HOST=api.endpoint
        )
        wait_for(lambda: hosts.has_member(client), 30, what="the client in the catalog")
        released.set()
        finds(client, hosts.address, last)
        assert "Cannot discover" not in client.log_text()


def test_a_server_that_found_only_itself_before_a_failure_lists_again(agents):
    ports = {"serf_wan": free_port()}
    hosts, own = fleet(agents, ports=ports), own_address()
    page = instances_xml(f"<privateIpAddress>{own}</privateIpAddress>")[1].replace("</Describe", "<nextToken>2</nextToken></Describe")
    with listing(hosts.address) as api:
        api.failures += [(200, page), (403, ""), (403, "")]
        entry = f"{AWS} {STATIC_KEYS} endpoint={api.endpoint}"
        finds(hosts.start(own, f"-retry-join-wan={entry}", server=True, ports=ports, datacenter="dc2"), own)
        wait_for(lambda: "dc2" in hosts.server.get("/v1/catalog/datacenters").json(), 60, what="the federation")


def test_a_metadata_service_that_does_not_respond_is_named(agents):
    hosts = fleet(agents)
    for client in (hosts.client(AWS), hosts.client(f"{AWS} region={aws_front.REGION}")):
        says(client, "needs a metadata hop limit of 2")


def test_a_silent_api_delays_neither_literal_addresses_nor_the_shutdown(agents, tmp_path):
    hosts = fleet(agents)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(60)
        entry = f"{AWS} {STATIC_KEYS} endpoint=http://127.0.0.1:{silent.getsockname()[1]}"
        client = hosts.client(entry, hosts.address)
        wait_for(lambda: hosts.has_member(client), 30, what="the client in the catalog")
        assert "Cannot discover" not in client.log_text()
        assert client.stop(seconds=15) == 0
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(60)
        entry = f"{AWS} {STATIC_KEYS} endpoint=http://127.0.0.1:{silent.getsockname()[1]}"
        enrolling = hosts.start(own_address(), retry_join=[entry], auto_encrypt={"tls": True}, ca_file=str(authority(tmp_path / "ca").file))
        with silent.accept()[0]:
            enrolling.stop(seconds=10)
        says(enrolling, "stopped before it obtained a TLS certificate")
    says(hosts.client("provider=k8s", hosts.address), "Join cluster completed")


def test_federation_and_auto_encrypt(agents, tmp_path):
    ca = authority(tmp_path / "ca")
    ports = {"server": free_port(), "serf_wan": free_port()}
    hosts = fleet(agents, ports=ports, auto_encrypt={"allow_tls": True}, tls={"defaults": ca.sign()})
    with listing(hosts.address) as api:
        entry = f"{AWS} {STATIC_KEYS} endpoint={api.endpoint}"
        trust = {"defaults": {"ca_file": str(ca.file)}}
        hosts.joins(hosts.start(own_address(), ports=ports, retry_join=[entry], auto_encrypt={"tls": True}, tls=trust))
        hosts.start(own_address(), f"-retry-join-wan={entry}", server=True, ports=ports, datacenter="dc2")
        wait_for(lambda: "dc2" in hosts.server.get("/v1/catalog/datacenters").json(), 30, what="the federation")


def test_enrollment_finds_servers_and_does_not_pass_on_their_credentials(agents, tmp_path):
    datacenter = sealed_datacenter(agents, tmp_path)
    with listing(datacenter.address) as api:
        entry = f"{AWS} {STATIC_KEYS} endpoint={api.endpoint}"
        datacenter.first.kill()
        datacenter.first.command.append(f"-retry-join={entry}")
        datacenter.first.start(wait=False)
        wait_for(datacenter.first.has_leader, 60, what="a leader")
        client = datacenter.join("client", auto_config={"server_addresses": [entry]})
        says(client, f"cluster=enrollment provider=aws count=1 servers=[{datacenter.address}]")
    received = b"".join(each.read_bytes() for each in (client.data_dir / "credentials").iterdir())
    assert b"retry_join" in received and b"provider=" not in received
