# The readiness probe: ready.sh server [TOKEN_FILE] | client
get() { wget -q -Y off -O - "http://127.0.0.1:8500/v1/status/$1"; }

if [ "$1" = client ]; then
  # Any server will do: DNS and stale reads work without a leader.
  get 'peers?stale' | grep -q :
  exit
fi

case $POD_IP in
  *:*) address="[$POD_IP]:8300" ;;
  *) address="$POD_IP:8300" ;;
esac
get leader | grep -q : && get peers | grep -qF "\"$address\"" || exit 1
# A rolling update must not stop the next server before this one votes. Only this step needs a token, and it passes if
# the token was deleted, as by a restore: that must not take all servers out of their Service.
! troupe operator raft list-peers ${2:+"-token-file=$2"} | grep -F " $address " | grep -qw false
