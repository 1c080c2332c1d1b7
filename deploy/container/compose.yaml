# Two federated datacenters, each with a server and a client agent. There are no ACLs and no TLS, so the ports are
# published on 127.0.0.1 only. See deploy/docs/install.md.
name: troupe

x-agent: &agent
  image: ${TROUPE_IMAGE:-troupe:latest}
  pull_policy: never
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    CONSUL_BIND_INTERFACE: eth0
    CONSUL_LOCAL_CONFIG: >-
      {"primary_datacenter": "dc1", "client_addr": "0.0.0.0", "retry_interval": "2s", "retry_interval_wan": "2s"}
  healthcheck:
    test: [CMD, troupe-healthcheck, --leader]
    interval: 5s
    timeout: 15s
    start_period: 60s

services:
  dc1-server:
    <<: *agent
    hostname: dc1-server
    command: agent -datacenter=dc1 -server -bootstrap-expect=1 -ui -retry-join-wan=dc2-server
    ports: ["127.0.0.1:8500:8500", "127.0.0.1:8600:8600/tcp", "127.0.0.1:8600:8600/udp"]
    volumes: ["dc1-server:/consul/data"]
  dc1-client:
    <<: *agent
    hostname: dc1-client
    command: agent -datacenter=dc1 -retry-join=dc1-server
    volumes: ["dc1-client:/consul/data"]
  dc2-server:
    <<: *agent
    hostname: dc2-server
    command: agent -datacenter=dc2 -server -bootstrap-expect=1 -ui -retry-join-wan=dc1-server
    ports: ["127.0.0.1:9500:8500"]
    volumes: ["dc2-server:/consul/data"]
  dc2-client:
    <<: *agent
    hostname: dc2-client
    command: agent -datacenter=dc2 -retry-join=dc2-server
    volumes: ["dc2-client:/consul/data"]

volumes:
  dc1-server:
  dc1-client:
  dc2-server:
  dc2-client:
