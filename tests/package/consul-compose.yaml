# Written as for Consul's image: only `image` differs.
x-agent: &agent
  image: troupe:consul
  healthcheck:
    test: [CMD, curl, -f, "http://localhost:8500/v1/status/leader"]

services:
  one:
    <<: *agent
    environment:
      CONSUL_LOCAL_CONFIG: '{"server": true, "bootstrap": true}'
  dc1-server:
    <<: *agent
    command: agent -server -bootstrap-expect=1
    environment:
      CONSUL_BIND: -bind=0.0.0.0 -serf-wan-port=9302
      CONSUL_CLIENT: -client=0.0.0.0
      CONSUL_CLIENT_INTERFACE: overridden
    volumes: ["used-by-consul:/consul/data"]
  dc1-client:
    <<: *agent
    command: sh -c "exec docker-entrypoint.sh agent"
    environment:
      CONSUL_UID: 1234
      CONSUL_GID: 5678
      CONSUL_LOCAL_CONFIG: '{"retry_join": ["dc1-server"], "retry_interval": "1s"}'
    volumes: ["./data:/consul/data", "./config:/consul/config"]

volumes:
  used-by-consul:
