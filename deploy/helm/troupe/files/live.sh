# shellcheck shell=sh
# The liveness probe. Any HTTP response passes, also a 429 under overload, which a probe of the type httpGet would count as a failure.
# The listener itself responds to this path, with 404, so no token, leader or other agent is involved.
response=$(timeout 8 wget -q -Y off -O /dev/null http://127.0.0.1:8500/v1/liveness-probe 2>&1) && exit 0
case $response in
  *HTTP/1.*) ;;
  # The agent has restarted in place, as it does to import a snapshot, and listens again only when it has loaded its data.
  *"Connection refused"*) ;;
  *) echo "the agent does not respond: $response"; exit 1 ;;
esac
