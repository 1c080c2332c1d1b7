"""Proxies that ask the agent's DNS for their servers, and one in front of its event streams."""

import http.client
import types

from plugged.program import SECONDS
from support.agent import wait_for
from support.events import events
from support.ports import free_port

# As HAProxy's documentation has it for Consul; what it logs and how long it waits aside.
HAPROXY = """
defaults
  mode http
  timeout connect 5s
  timeout client 5s
  timeout server 5s

frontend http
  bind 127.0.0.1:{port}
  default_backend web

backend web
  balance roundrobin
  server-template web 1-10 _web._tcp.service.consul resolvers consul resolve-opts allow-dup-ip resolve-prefer ipv4 check

resolvers consul
  nameserver consul 127.0.0.1:{dns}
  accepted_payload_size 8192
  hold valid 5s
"""
NGINX = """
worker_processes 1;
pid {home}/pid;
error_log stderr;
events {{}}
http {{
  access_log off;
  client_body_temp_path {home}/body;
  proxy_temp_path {home}/proxy;
  fastcgi_temp_path {home}/fastcgi;
  uwsgi_temp_path {home}/uwsgi;
  scgi_temp_path {home}/scgi;
  resolver 127.0.0.1:{dns} valid=1s ipv6=off;
  server {{
    listen 127.0.0.1:{port};
    location / {{
      {location}
    }}
  }}
}}
"""


def who_answers(port, requests=6):
    """The names of those that answered; None for an error of the proxy itself."""
    names = set()
    for _ in range(requests):
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
        try:
            connection.request("GET", "/")
            answer = connection.getresponse()
            body = answer.read().decode()
            names.add(body if answer.status == 200 else None)
        finally:
            connection.close()
    return names


def follows_the_checks(port, first, second):
    wait_for(lambda: who_answers(port) == {"web1", "web2"}, SECONDS, what="both instances")
    first.is_well = False
    wait_for(lambda: who_answers(port) == {"web2"}, SECONDS, what="the healthy one alone")
    first.is_well, second.is_well = True, False
    wait_for(lambda: who_answers(port) == {"web1"}, SECONDS, what="the other one alone")


def test_haproxy_takes_servers_and_ports_from_srv_records(agent, programs, instances):
    port = free_port()
    first, second = instances("web", "web1"), instances("web", "web2")
    proxy = programs("haproxy")
    proxy.start("-db", "-f", proxy.write("haproxy.cfg", HAPROXY.format(port=port, dns=agent.ports["dns"])))
    follows_the_checks(port, first, second)


def test_nginx_asks_again_for_the_addresses(agent, programs, instances):
    port, web = free_port(), free_port("127.0.0.2")
    first = instances("web", "web1", address="127.0.0.2", port=web)
    second = instances("web", "web2", address="127.0.0.3", port=web)
    proxy = programs("nginx")
    location = f"set $upstream web.service.consul; proxy_pass http://$upstream:{web};"
    file = proxy.write("nginx.conf", NGINX.format(home=proxy.home, port=port, dns=agent.ports["dns"], location=location))
    proxy.start("-c", file, "-e", "stderr", "-g", "daemon off;")
    follows_the_checks(port, first, second)


def test_events_and_keep_alives_pass_a_default_nginx(agents, programs):
    server, port = agents(), free_port()
    proxy = programs("nginx")
    location = f"proxy_pass http://127.0.0.1:{server.port};"
    file = proxy.write("nginx.conf", NGINX.format(home=proxy.home, port=port, dns=free_port(), location=location))
    proxy.start("-c", file, "-e", "stderr", "-g", "daemon off;")
    stream = wait_for(lambda: events(types.SimpleNamespace(port=port), "/v1/kv/a?raw&stream&wait=200ms"), SECONDS, what="nginx")
    assert stream.next().data is None
    for value in ("small", "large" * 50_000):
        server.put("/v1/kv/a", f'"{value}"')
        assert stream.next().data == value
    assert [stream.line() for _ in range(4)] == [":", "", ":", ""]
    stream.close()
