{{- /*
Every value is generated once, and read back from the cluster by later runs. There is a Secret for each reader, because a node
can read the whole of any Secret that one of its pods mounts.
*/}}
{{- $v := .Values }}
{{- if and $v.secrets.generate (or $v.tls.enabled $v.gossipEncryption.enabled) }}
{{- $name := include "troupe.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $isSecondary := eq $v.federation.role "secondary" }}
{{- $old := dict }}
{{- range list "ca" "server" "client" }}
  {{- $_ := set $old . (lookup "v1" "Secret" $namespace (printf "%s-%s" $name .)) }}
{{- end }}
{{- $server := deepCopy ($old.server.data | default dict) }}
{{- $ca := $old.ca.data | default dict }}
{{- $client := dict }}
{{- $annotations := dict }}
{{- $secrets := dict }}

{{- if $isSecondary }}
  {{- $ca = (lookup "v1" "Secret" $namespace $v.federation.secretName).data | default dict }}
  {{- range list "ca.crt" "ca.key" "gossip-key" "replication-token" }}
    {{- if not (get $ca .) }}
      {{- fail (printf "the Secret %s/%s is missing or has no %s: copy the primary's federation Secret there" $namespace $v.federation.secretName .) }}
    {{- end }}
  {{- end }}
  {{- $server = merge (pick $ca "gossip-key" "replication-token") $server }}
{{- else if $v.tls.enabled }}
  {{- if not $ca }}
    {{- if get $server "ca.crt" }}
      {{- fail (printf "the Secret %s-ca is missing: restore it, since the agents would not trust a new CA" $name) }}
    {{- end }}
    {{- $new := genCA (printf "troupe %s CA" $v.datacenter) 3650 }}
    {{- $ca = dict "ca.crt" (b64enc $new.Cert) "ca.key" (b64enc $new.Key) }}
  {{- end }}
  {{- $_ := set $secrets "ca" $ca }}
{{- end }}

{{- if $v.gossipEncryption.enabled }}
  {{- $server = merge $server (dict "gossip-key" (randBytes 32 | b64enc)) }}
{{- end }}
{{- if $v.acls.enabled }}
  {{- $roles := list "recovery" "client" "dns" "metrics" (ternary "" "management" $isSecondary) (ternary "replication" "" (eq $v.federation.role "primary")) }}
  {{- if ($v.syncCatalog).enabled }}{{ $roles = append $roles "sync" }}{{ end }}
  {{- range compact $roles }}
    {{- $server = merge $server (dict (printf "%s-token" .) (uuidv4 | b64enc)) }}
  {{- end }}
{{- end }}

{{- if $v.tls.enabled }}
  {{- range $role, $data := dict "server" $server "client" $client }}
    {{- $service := printf "%s.%s.svc" (ternary $name (printf "%s-client" $name) (eq $role "server")) $namespace }}
    {{- $names := list (printf "%s.%s.%s" $role $v.datacenter $v.domain) "localhost" $service (printf "%s.%s" $service $v.clusterDomain) }}
    {{- $addresses := list "127.0.0.1" }}
    {{- if eq $role "server" }}
      {{- $names = concat $names $v.tls.extraNames }}
      {{- $addresses = concat $addresses $v.tls.extraIPs }}
    {{- end }}
    {{- $request := list $names $addresses $v.tls.certificateDays (get $ca "ca.crt") | toJson | sha256sum }}
    {{- $before := get $old $role }}
    {{- $renewAt := dig "metadata" "annotations" "troupe/renew-at" "0" $before | int64 }}
    {{- if and (eq $request (dig "metadata" "annotations" "troupe/certificate" "" $before)) (lt (now | unixEpoch | int64) $renewAt) }}
      {{- $_ := mergeOverwrite $data (pick $before.data "tls.crt" "tls.key") }}
    {{- else }}
      {{- $new := genSignedCert (first $names) $addresses $names (int $v.tls.certificateDays) (buildCustomCert (get $ca "ca.crt") (get $ca "ca.key")) }}
      {{- $_ := mergeOverwrite $data (dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key)) }}
      {{- $renewAt = add (now | unixEpoch) (mul $v.tls.certificateDays 43200) }}
    {{- end }}
    {{- $_ := set $data "ca.crt" (get $ca "ca.crt") }}
    {{- $_ := set $annotations $role (dict "troupe/certificate" $request "troupe/renew-at" (toString $renewAt)) }}
  {{- end }}
  {{- $_ := set $secrets "metrics" (pick $server "ca.crt" "metrics-token") }}
  {{- if ($v.syncCatalog).enabled }}
    {{- $_ := set $secrets "sync" (pick $server "ca.crt" "sync-token") }}
  {{- end }}
{{- end }}

{{- $_ := set $secrets "server" $server }}
{{- $_ := set $secrets "client" (merge $client (pick $server "gossip-key" "client-token" "dns-token")) }}
{{- if eq $v.federation.role "primary" }}
  {{- $_ := set $secrets "federation" (merge (pick $server "gossip-key" "replication-token") $ca) }}
{{- end }}

{{- range $suffix, $data := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "troupe.metadata" (list $ (printf "-%s" $suffix)) | nindent 2 }}
  {{- /* The volumes outlive `helm uninstall`, and are useless without these two. */}}
  {{- $keep := ternary (dict "helm.sh/resource-policy" "keep") (dict) (has $suffix (list "ca" "server")) }}
  annotations: {{ merge $keep (get $annotations $suffix | default dict) | toJson }}
type: Opaque
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
