# The readiness probe: ready.sh server|client [TOKEN_FILE]
# During an upgrade, old pods run this file too, with their old arguments and variables.
# When the probe times out, the runtime kills only this shell, so each command needs a timeout of its own.
get() { timeout 10 wget -q -Y off -O - "http://127.0.0.1:8500/v1/status/$1"; }
fail() { echo "$1"; exit 1; }

# DNS needs a valid token, but no leader. A narrowed policy or another domain may hide this name.
check_dns() {
  domain=$(sed -n 's/^  "domain": "\(.*\)",$/\1/p' /troupe/config/chart.json)
  response=$(timeout 5 nslookup -type=a "consul.service.$domain." 127.0.0.1:8600 2>&1) && return
  case $response in *NXDOMAIN* | *REFUSED*) ;; *) fail "DNS fails: $response" ;; esac
}

if [ "$1" = client ]; then
  # Any server will do: DNS and stale reads work without a leader.
  get 'peers?stale' | grep -q : || fail "no server is reachable"
  check_dns
  if [ -n "${2:-}" ] && timeout 3 troupe acl token read -self -stale -token-file="$2" 2>&1 | grep -q 'response code: 403'; then
    fail "the agent's token is invalid"
  fi
  exit 0
fi

case $POD_IP in
  *:*) address="[$POD_IP]:8300" ;;
  *) address="$POD_IP:8300" ;;
esac
get leader | grep -q : && get peers | grep -qF "\"$address\"" || fail "there is no leader, or this server is not its peer"
check_dns
# A rolling update must not stop the next server before this one votes. This passes if an operator has deleted the
# management token: that must not take all servers out of their Service.
! timeout 15 troupe operator raft list-peers ${2:+"-token-file=$2"} | grep -F " $address " | grep -qw false || fail "this server does not vote yet"
