# The agent loads every .hcl and .json file in this directory. Check them with
# `troupe validate /etc/troupe`. `systemctl reload troupe` applies changes to services, checks,
# watches, limits and the log level. Most other settings require a restart.

# A single-server cluster. For three servers, set bootstrap_expect = 3 on each, set bind_addr to an
# address that the others can reach, and list all of them in retry_join. A server that has already run
# alone stays its own cluster: empty data_dir first, on all but one.
server           = true
bootstrap_expect = 1
bind_addr        = "127.0.0.1"
# retry_join     = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]

# For a client agent, set server = false, remove bootstrap_expect, and list the servers in retry_join.

data_dir = "/var/lib/troupe"

# Address of the HTTP API (port 8500) and DNS (port 8600). Without ACLs, any host that can connect
# has full read and write access. `troupe secure` sets up ACLs and TLS.
client_addr = "127.0.0.1"

# The web UI: http://127.0.0.1:8500/ui/
ui_config {
  enabled = true
}

# Gossip encryption key from `troupe keygen`, the same on all agents. Without it, gossip is plaintext.
# encrypt = ""

# Hourly snapshots of a server's state. The systemd unit allows writing to this directory.
# snapshots {
#   path = "/var/backups/troupe"
# }

# Allows script checks in configuration files. They run as the agent's user.
# enable_local_script_checks = true

# Example service definition:
# service {
#   name = "web"
#   port = 8080
#   check {
#     http     = "http://127.0.0.1:8080/"
#     interval = "10s"
#   }
# }
