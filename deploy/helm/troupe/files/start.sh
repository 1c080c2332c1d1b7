# Starts the agent with what is known only inside the pod.
set -eu
set -- -config-file=/troupe/config/chart.json -config-file=/troupe/config/extra.json -bind="$POD_IP" -client="$POD_IP 127.0.0.1" -node="$NODE"
[ -z "${WAN_IP:-}" ] || set -- "$@" -advertise-wan="$WAN_IP"
# A client's data directory may end with its pod. With a new ID, its successor could not take over the node in the catalog.
if [ -n "${NODE_ID_SEED:-}" ]; then
  set -- "$@" -node-id="$(echo "$NODE_ID_SEED" | sha256sum | sed -E 's/(.{8})(.{4})(.{4})(.{4})(.{12}).*/\1-\2-\3-\4-\5/')"
fi
exec troupe agent "$@"
