{{/* Refuses values that the schema cannot. */}}
{{- define "troupe.check" -}}
{{- $v := .Values }}{{ $federation := $v.federation }}
{{- if eq (toString $v.enabled) "false" }}
  {{- fail "enabled=false needs a parent chart whose dependency has the condition NAME.enabled" }}
{{- end }}
{{- if and $v.acls.enabled (not $v.tls.enabled) }}
  {{- fail "acls.enabled needs tls.enabled: without TLS, any pod can impersonate a server" }}
{{- end }}
{{- if and (ne $federation.role "none") (not (and $v.acls.enabled $v.gossipEncryption.enabled)) }}
  {{- fail "federation needs tls, acls and gossipEncryption" }}
{{- end }}
{{- if eq $federation.role "secondary" }}
  {{- if has $federation.primaryDatacenter (list "" $v.datacenter) }}
    {{- fail "a secondary needs federation.primaryDatacenter, and another name as its datacenter" }}
  {{- end }}
  {{- if not $federation.join }}
    {{- fail "a secondary needs federation.join: addresses of the primary's servers" }}
  {{- end }}
{{- else if $federation.primaryDatacenter }}
  {{- fail "federation.primaryDatacenter needs federation.role=secondary" }}
{{- else if and (eq $federation.role "none") (or $federation.join $federation.hostPorts) }}
  {{- fail "federation.join and federation.hostPorts need a federation.role" }}
{{- end }}
{{- if and ($v.client.storage).hostPath ($v.client.storage).claimName }}
  {{- fail "client.storage takes hostPath or claimName, not both" }}
{{- end }}
{{- $s3 := ($v.backups).s3 | default dict }}
{{- if and (values $s3 | compact) (or (not $s3.bucket) $v.backups.path) }}
  {{- fail "backups.s3 needs a bucket, and excludes backups.path" }}
{{- end }}
{{- if and ($v.backups).enabled $v.backups.path }}
  {{- $isWritable := false }}
  {{- range append ($v.server.extraVolumeMounts | default list) (dict "mountPath" "/troupe/data") }}
    {{- $isWritable = or $isWritable (hasPrefix (print (clean .mountPath) "/") (print (clean $v.backups.path) "/")) }}
  {{- end }}
  {{- if not $isWritable }}
    {{- fail "backups.path must be under /troupe/data or one of server.extraVolumeMounts" }}
  {{- end }}
{{- end }}
{{- if and (($v.backups).interval) (not (regexMatch "[1-9][0-9.]*(h|s|m([^s]|$))" $v.backups.interval)) }}
  {{- fail "backups.interval must be at least 1s" }}
{{- end }}
{{- if contains "/" ($s3.bucket | default "") }}
  {{- fail "backups.s3.bucket is a name, not a URL; see backups.s3.keyPrefix" }}
{{- end }}
{{- if and $s3.kmsKey (ne $s3.encryption "aws:kms") }}
  {{- fail "backups.s3.kmsKey needs backups.s3.encryption=aws:kms" }}
{{- end }}
{{- include "troupe.refuseSecrets" (list "server.extraConfig" $v.server.extraConfig) }}
{{- include "troupe.refuseSecrets" (list "client.extraConfig" $v.client.extraConfig) }}
{{- $servers := lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-server" (include "troupe.name" .)) | dig "spec" "replicas" 0 | int }}
{{- if lt (int $v.server.replicas) (min $servers (max 3 (sub $servers 1))) }}
  {{- fail (printf "going from %d servers to %d could lose the quorum: remove one at a time, and keep three" $servers (int $v.server.replicas)) }}
{{- end }}
{{- $installed := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-server" (include "troupe.name" .)) }}
{{- $before := dig "metadata" "annotations" "troupe/fixed-values" "" $installed }}
{{- if and $before (ne $before (include "troupe.fixedValues" .)) }}
  {{- fail (printf "these values cannot change in a running datacenter: it has %s, not %s" $before (include "troupe.fixedValues" .)) }}
{{- end }}
{{- /* Under another name, the servers would start with empty volumes and new secrets. */}}
{{- if and .Release.IsUpgrade (ne (dig "metadata" "labels" "app.kubernetes.io/name" "" $installed) (include "troupe.app" .)) }}
  {{- range (lookup "v1" "ConfigMap" .Release.Namespace "").items }}
    {{- $annotations := .metadata.annotations | default dict }}
    {{- if and (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name)
          (hasPrefix (printf "datacenter=%s " $v.datacenter) (get $annotations "troupe/fixed-values")) }}
      {{- fail (printf "nameOverride and fullnameOverride cannot change in a running datacenter: its servers are %s" .metadata.name) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* After a change of these, a restarted server could not talk to the others. */}}
{{- define "troupe.fixedValues" -}}
{{- with .Values -}}
datacenter={{ .datacenter }} domain={{ .domain }} primary={{ .federation.primaryDatacenter | default .datacenter }}
{{- "" }} tls={{ .tls.enabled }} gossipEncryption={{ .gossipEncryption.enabled }} acls={{ .acls.enabled }}
{{- end }}
{{- end }}

{{/* Takes a setting's path and its value. */}}
{{- define "troupe.refuseSecrets" -}}
{{- $path := first . }}{{ $value := last . }}
{{- if kindIs "map" $value }}
  {{- range $key, $each := $value }}{{ include "troupe.refuseSecrets" (list (printf "%s.%s" $path $key) $each) }}{{ end }}
{{- else if kindIs "slice" $value }}
  {{- range $value }}{{ include "troupe.refuseSecrets" (list $path .) }}{{ end }}
{{- else if and $value (kindIs "string" $value)
      (regexMatch `(?i)\.(encrypt|tokens\.\w+|(\w+_)?token|private_key|access_key_id|secret_access_key)$` $path) }}
  {{- fail (printf "%s would put a secret into a ConfigMap: use { file: PATH } or { env: NAME }" $path) }}
{{- end }}
{{- end }}
