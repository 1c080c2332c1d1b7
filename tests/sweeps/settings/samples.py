"""Values for the cases. The keys of the tables are patterns of a whole setting name, and the first match applies."""

UUID = "11111111-2222-3333-4444-555555555555"
CLOSED_PORT = "127.0.0.1:9"
SERVER = {
    "server": True,
    "bootstrap": True,
    "node_name": "n1",
    "data_dir": "data",
    "bind_addr": "127.0.0.1",
    "disable_update_check": True,
    "performance.raft_multiplier": 1,
}
# The old names have the lowest precedence, so that every other one overrides them.
TLS = {"ca_file": "../a/ca/ca.pem", "cert_file": "../a/cert.pem", "key_file": "../a/key.pem"}
PORTS = {"ports.https": 8501, "ports.grpc": 8502, "ports.grpc_tls": 8503}
# What each baseline adds to SERVER.
BASELINES = {
    "server": {},
    "client": {"server": False, "bootstrap": False},
    "leaderless": {"bootstrap": False},
    "advertised": {"advertise_addr": "127.0.0.1"},
    "tls": TLS | PORTS,
    "acl": {"acl.enabled": True},
    "circonus": {"telemetry.circonus_api_url": f"http://{CLOSED_PORT}"},
    "metrics": {"ui_config.metrics_provider": "custom", "ui_config.metrics_proxy.base_url": f"http://{CLOSED_PORT}"},
}
BASELINE_OF = {
    r"server|advertise_reconnect_timeout": "client",
    r"bootstrap|bootstrap_expect|read_replica|non_voting_server": "leaderless",
    r"tls.*|verify_.*|(ca|cert|key)_(file|path)|auto_encrypt.*|client_addr|addresses.*|ports.(https|grpc.*)": "tls",
    # With ACLs, these would deny the sweep's requests or the agent's registration.
    r"acl.(enabled|default_policy|datacenter|token|agent_token|tokens.default|tokens.agent)": "server",
    r"acl.*|enable_acl_replication": "acl",
    r"telemetry.circonus.*": "circonus",
    r"ui_config.metrics.*": "metrics",
}
OMITTED = {
    "disable_update_check": "Every case sets it, or Consul would contact its vendor.",
    "enable_syslog": "It would write to the host's log.",
}
# Consul hides or ignores these, so only their acceptance is compared.
UNREPORTED = (
    r".*_token|acl.tokens.*|-?encrypt|.*key_file|acl_enforce_version_8|audit.*|dns_config.prefer_namespace|license_path|partition"
    r"|ports.proxy_.*|snapshot_agent|reporting|revision|version.*|tls_prefer_server_cipher_suites|-config-format"
)

CLUSTER_ADDRESSES = r"bind_addr|advertise_addr.*|serf_.an"
CLIENT_ADDRESSES = r"client_addr|addresses\..*"
ADDRESS_FORMS = ["0.0.0.0", "::", "[::1]", "127.0.0.2 ::1", '{{ "127.0.0.2" }}', "unix://socket"]

BY_TYPE = {
    "bool": [True],
    "int32": [7],
    "int64": [7777],
    "double": [777.5],
    "duration": ["77s"],
    "string": ["Sample"],
    "list": [["sample"]],
    "map": [{"sample": "value"}],
}
CHECK = {"name": "sample", "ttl": "1h", "status": "passing"}
BY_NAME = {
    r"(dns_config.(allow_stale|enable_add.*)|http_config.use_cache|telemetry.(filter_default|retry_.*)|.*streaming.*)": [False],
    r"(connect|peering).enabled|encrypt_verify_.*|disable_remote_exec|enable_central_.*|skip_leave_.*|.*cleanup_dead_servers": [False],
    r"disable_host_node_id": [False],
    r"ports.http": [18500],
    r"ports.dns": [18600, -1, 0],
    r"ports.*_min_port": [20001],
    r"ports.*_max_port": [22001],
    r"ports.(server|serf_lan)": [18000],
    r"ports.*": [18000, -1],
    r"bootstrap_expect": [1, 3],
    r"performance.raft_multiplier|raft_protocol": [2],
    r"protocol": [3],
    r"reconnect_timeout.*": ["9h"],
    r"gossip_.an.probe_timeout": ["700ms"],
    r"node_id|acl_.*token|acl.tokens.(?!managed).*": [UUID],
    r"acl.tokens.managed_service_provider": [[{"accessor_id": UUID, "secret_id": UUID}]],
    r"acl.(default|down)_policy": ["deny"],
    r"encrypt": ["MDEyMzQ1Njc4OWFiY2RlZg=="],
    r".*ca_file": ["../b/ca/ca.pem"],
    r".*ca_path": ["../b/ca"],
    r".*cert_file": ["../b/cert.pem"],
    r".*key_file": ["../b/key.pem"],
    r".*tls_min_version": ["TLSv1_3"],
    r".*tls_cipher_suites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"],
    r".*_cidrs|.*allow_write_http_from": [["127.0.0.0/8", "2001:db8::1/64"]],
    r"(retry|start)_join.*|.*ip_sans?|.*server_addresses|primary_gateways": [["127.0.0.1"]],
    r"recursors": [[CLOSED_PORT]],
    r"telemetry.*_addr(ess)?": [CLOSED_PORT],
    r".*_url": [f"http://{CLOSED_PORT}/sample"],
    r"telemetry.prefix_filter": [["+consul.raft", "-consul.http"]],
    r"domain|alt_domain": ["sample"],
    r"log_level": ["debug"],
    r"syslog_facility": ["LOCAL3"],
    r"version": ["1.14.0"],
    r"unix_sockets.mode": ["0600"],
    r"unix_sockets.*": ["0"],
    r"ui(_|_config.)dir": ["../a"],
    r"ui_config.metrics_provider": ["prometheus"],
    r".*_options_json": ['{"a":1}'],
    r".*path_allowlist|.*block_endpoints": [["/v1/kv"]],
    r".*add_headers": [[{"name": "X-Sample", "value": "value"}]],
    r".*dashboard_url_templates": [{"service": f"http://{CLOSED_PORT}"}],
    r"dns_config.service_ttl": [{"*": "77s"}],
    r"dns_config.recursor_strategy": ["random"],
    r"connect.ca_provider": ["consul"],
    r"connect.ca_config": [{"leaf_cert_ttl": "77h"}],
    r"config_entries.bootstrap": [[{"kind": "service-defaults", "name": "web", "protocol": "http"}]],
    r"auto_config.authorization": [{"static": {"bound_issuer": "sample"}}],
    r"audit.sink": [{"sample": {"type": "file", "path": "audit.json"}}],
    r"service": [{"name": "web", "port": 80}],
    r"services": [[{"name": "web", "address": "2001:db8::80"}]],
    r"check": [CHECK],
    r"checks": [[CHECK]],
    r"watches": [[{"type": "key", "key": "sample", "args": ["/bin/true"]}]],
    r"raft_boltdb": [{"NoFreelistSync": True}],
    r"snapshot_agent": [{"sample": "value"}],
    r"cloud": [{"hostname": CLOSED_PORT, "auth_url": f"https://{CLOSED_PORT}", "scada_address": CLOSED_PORT}],
    r"reporting": [{"license": {"enabled": True}}],
    r"segments": [[{"name": "sample", "port": 18000}]],
    r"-config-dir": ["../extra"],
    r"-config-file": ["../extra/meta.hcl"],
    r"-config-format": ["json"],
    r"-hcl": ["enable_debug = true"],
    r"-dev": [True],
}
