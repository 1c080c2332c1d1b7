# The agent reads every .hcl and .json file of this folder. `troupe validate` says whether it would
# start with them; `systemctl reload troupe` applies services, checks, watches, limits and the log's
# level, and a restart the rest.

# One server on its own. Of three, each says 3 here, has a bind_addr that the others reach, and
# names them in retry_join.
server           = true
bootstrap_expect = 1
bind_addr        = "127.0.0.1"
# retry_join     = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]

# An agent that is no server: server = false, no bootstrap_expect, and the servers in retry_join.

data_dir = "/var/lib/troupe"

# Where programs ask: HTTP on port 8500, DNS on port 8600. Whoever reaches this address may read and
# write everything.
client_addr = "127.0.0.1"

# http://127.0.0.1:8500/ui/
ui_config {
  enabled = true
}

# The key that members of the pool share, from `troupe keygen`. Without one, packets are not encrypted.
# encrypt = ""

# Hourly snapshots of a server's state. The systemd unit allows writing to this directory.
# snapshots {
#   path = "/var/backups/troupe"
# }

# Checks that run programs on this machine, as the agent's user.
# enable_local_script_checks = true

# A service of this machine:
# service {
#   name = "web"
#   port = 8080
#   check {
#     http     = "http://127.0.0.1:8080/"
#     interval = "10s"
#   }
# }
