# The readiness probe: ready.sh server|client
get() { wget -q -Y off -O - "http://127.0.0.1:8500/v1/status/$1"; }

if [ "$1" = server ]; then
  # A rolling update must not stop the next server before this one votes.
  get leader | grep -q : && get peers | grep -qF -e "\"$POD_IP:8300\"" -e "\"[$POD_IP]:8300\""
else
  # Any server will do: DNS and stale reads work without a leader.
  get 'peers?stale' | grep -q :
fi
