"""The least-privilege ACL policy of each program. HAProxy and nginx use DNS, whose token has the template builtin/dns."""

# Patroni's documentation of its Consul settings, for the scope "shop" in the default namespace.
PATRONI = """
service_prefix "shop" { policy = "write" }
key_prefix "service/shop" { policy = "write" }
session_prefix "" { policy = "write" }
"""

# The others have what Consul's API reference requires for the endpoints that they call.

# It reads its datacenter from /v1/agent/self.
PROMETHEUS_DISCOVERY = """
agent "n1" { policy = "read" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
"""
PROMETHEUS_METRICS = """
agent "s1" { policy = "read" }
"""
CONSUL_TEMPLATE = """
key_prefix "app/" { policy = "read" }
node_prefix "" { policy = "read" }
service "web" { policy = "read" }
"""
RABBITMQ = """
key_prefix "rabbitmq/" { policy = "write" }
node_prefix "" { policy = "read" }
service "rabbitmq" { policy = "write" }
session "n1" { policy = "write" }
"""
# Its leaf certificate needs service:write.
TRAEFIK = """
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
service "traefik" { policy = "write" }
"""
SPRING_CONFIG = """
key_prefix "config/application" { policy = "read" }
key_prefix "config/greeter" { policy = "read" }
"""
SPRING_DISCOVERY = """
node_prefix "" { policy = "read" }
service "greeter" { policy = "write" }
service "web" { policy = "read" }
"""
