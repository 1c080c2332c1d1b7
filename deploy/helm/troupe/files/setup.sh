# Runs beside each server. It joins the others while there is no leader, and creates the ACL tokens whose secrets the chart holds.
# A Helm hook could do neither: it runs once, and with --wait only after the pods that need it are ready.
set -u
secrets=/troupe/secrets
trap 'exit 0' TERM INT

# retry_join ends with its first success, which may be the server itself if DNS does not list the others yet.
join_servers() {
  if [ -n "$TOKENS" ]; then
    troupe join -token-file="$secrets/recovery-token" "$SERVERS"
  else
    troupe join "$SERVERS"
  fi
}

rules_of() {
  case $1 in
    client) echo 'node_prefix "" { policy = "write" } service_prefix "" { policy = "read" }' ;;
    dns) echo 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } query_prefix "" { policy = "read" }' ;;
    metrics) echo 'agent_prefix "" { policy = "read" }' ;;
    sync) printf '%s { policy = "write" }\n' 'node "kubernetes-sync"' 'session "kubernetes-sync"' 'key "troupe/sync/kubernetes-sync/.lock"' 'service_prefix ""' ;;
    replication) echo 'acl = "write" operator = "write" service_prefix "" { policy = "read" }' ;;
  esac
}

has_token() { troupe acl token read -self -token-file="$secrets/$1-token" >/dev/null 2>&1; }

# `troupe acl token create` takes the secret only as an argument, which any process of the node can read. printf is built into the shell.
put_token() {
  case $1 in
    dns | replication) is_local=false ;; # other datacenters must accept these
    *) is_local=true ;;
  esac
  body=$(printf '{"SecretID":"%s","Description":"%s (Helm chart)","Local":%s,"Policies":[{"Name":"troupe-%s"}]}' \
    "$(cat "$secrets/$1-token")" "$1" "$is_local" "$1")
  {
    printf 'PUT /v1/acl/token HTTP/1.0\r\nX-Consul-Token: %s\r\nContent-Length: %s\r\n\r\n%s' "$(cat "$secrets/$ADMIN-token")" "${#body}" "$body"
    sleep 1 # the end of its input makes nc close the connection
  } | timeout 20 nc 127.0.0.1 8500 | head -n 1
}

# An existing policy is left alone, so that rules which an operator has added stay.
create_token() {
  [ -s "$secrets/$1-token" ] || { echo "the Secret has no $1-token"; return 1; }
  has_token "$1" && return
  troupe acl policy read -token-file="$secrets/$ADMIN-token" -name="troupe-$1" >/dev/null 2>&1 ||
    troupe acl policy create -token-file="$secrets/$ADMIN-token" -name="troupe-$1" -rules="$(rules_of "$1")" >/dev/null
  echo "creating the $1 token: $(put_token "$1")"
  has_token "$1"
}

create_tokens() {
  for name in $TOKENS; do
    create_token "$name" || return
  done
}

# The tokens are checked for as long as the pod runs: a restore can remove them at any time.
pause=
while :; do
  last_pause=$pause pause=3
  if ! leader=$(wget -q -Y off -O - http://127.0.0.1:8500/v1/status/leader 2>/dev/null); then
    echo "waiting for the agent"
  elif [ "$leader" = '""' ]; then
    join_servers
  elif [ -n "$TOKENS" ] && create_tokens; then
    [ "$last_pause" = 10 ] || echo "all ACL tokens exist"
    pause=10
  fi
  sleep $pause &
  wait $!
done
