{{/* `helm upgrade --reuse-values` omits the defaults of values that the old chart lacked. Read those as (.parent).child. */}}

{{- define "troupe.app" -}}
{{ .Values.nameOverride | default "troupe" }}
{{- end }}

{{- define "troupe.name" -}}
{{- $app := include "troupe.app" . }}
{{- .Values.fullnameOverride | default (ternary .Release.Name (printf "%s-%s" .Release.Name $app) (contains $app .Release.Name)) | trunc 44 | trimSuffix "-" -}}
{{- end }}

{{- define "troupe.selector" -}}
app.kubernetes.io/name: {{ include "troupe.app" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Not the agents' name, by which the DNS Service and their PodMonitor select. */}}
{{- define "troupe.syncSelector" -}}
app.kubernetes.io/name: {{ include "troupe.app" . }}-sync
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "troupe.labels" -}}
{{- $own := dict "app.kubernetes.io/version" .Chart.AppVersion "app.kubernetes.io/managed-by" .Release.Service }}
{{- merge $own (include "troupe.selector" . | fromYaml) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* Takes the root and the suffix of the object's name. */}}
{{- define "troupe.metadata" -}}
{{- $ := first . -}}
name: {{ include "troupe.name" $ }}{{ last . }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "troupe.labels" $ | nindent 2 }}
{{- end }}

{{- define "troupe.servers" -}}
{{ include "troupe.name" . }}-server.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The servers' token that can manage ACLs. */}}
{{- define "troupe.admin" -}}
{{ ternary "replication" "management" (eq .Values.federation.role "secondary") }}
{{- end }}

{{- define "troupe.apiPort" -}}
{{ ternary 8501 8500 .Values.tls.enabled }}
{{- end }}

{{- define "troupe.grpcPort" -}}
{{ ternary 8503 8502 .Values.tls.enabled }}
{{- end }}

{{- define "troupe.apiPorts" -}}
- { name: {{ ternary "https" "http" .Values.tls.enabled }}, port: {{ include "troupe.apiPort" . }}, targetPort: api }
- { name: grpc, port: {{ include "troupe.grpcPort" . }}, targetPort: grpc }
{{- end }}

{{/* Takes defaults and a user's values. Unlike `merge`, it lets false and 0 win, and null remove a key. */}}
{{- define "troupe.override" -}}
{{- $result := first . }}
{{- range $key, $value := last . }}
  {{- if kindIs "invalid" $value }}{{ $_ := unset $result $key }}{{ else }}{{ $_ := set $result $key $value }}{{ end }}
{{- end }}
{{- toJson $result }}
{{- end }}

{{/* The next three take the root and the workload's values. Their defaults are not in values.yaml, where --reuse-values would miss them. */}}

{{- define "troupe.podSecurityContext" -}}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not (first .).Values.clusterAssignsUID }}
  {{- $context = merge $context (dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532) }}
{{- end }}
{{- include "troupe.override" (list $context (last .).podSecurityContext) }}
{{- end }}

{{- define "troupe.anyPod" -}}
{{- $ := first . }}{{ $own := last . -}}
enableServiceLinks: false
securityContext: {{ include "troupe.podSecurityContext" . }}
{{- $pullSecrets := list }}
{{- range concat $.Values.image.pullSecrets ($.Values.imagePullSecrets | default list) (($.Values.global).imagePullSecrets | default list) }}
  {{- $pullSecrets = append $pullSecrets (ternary . (dict "name" .) (kindIs "map" .)) }}
{{- end }}
{{- with $pullSecrets }}
imagePullSecrets: {{ uniq . | toJson }}
{{- end }}
{{- range $key, $value := pick $own "nodeSelector" "affinity" "tolerations" "topologySpreadConstraints" "priorityClassName" "terminationGracePeriodSeconds" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "troupe.anyContainer" -}}
{{- $ := first . -}}
image: {{ printf "%s:%s" $.Values.image.repository ($.Values.image.tag | default $.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $.Values.image.pullPolicy }}
{{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
securityContext: {{ include "troupe.override" (list $context (last .).securityContext) }}
{{- end }}

{{/* Takes the workload's values and its probes by name. */}}
{{- define "troupe.probes" -}}
{{- $own := first . }}
{{- range $name, $probe := last . }}
{{ $name }}: {{ include "troupe.override" (list $probe (get $own $name | default dict)) }}
{{- end }}
{{- end }}

{{/* Empty if image.tag names a release whose sync lacks -metrics-addr. */}}
{{- define "troupe.syncHasMetrics" -}}
{{ if not (regexMatch `^v?0\.1[0-2]\.` .Values.image.tag) }}true{{ end }}
{{- end }}

{{/* Takes the values under `backups`. */}}
{{- define "troupe.snapshots" -}}
{{- $config := pick . "interval" "keep" }}{{ $s3 := .s3 | default dict }}
{{- with .filter }}{{ $_ := set $config "filter" . }}{{ end }}
{{- with .keepFor }}{{ $_ := set $config "keep_for" . }}{{ end }}
{{- if $s3.bucket }}
  {{- $storage := dict }}
  {{- range $setting, $value := dict "s3_bucket" $s3.bucket "s3_region" $s3.region "s3_key_prefix" $s3.keyPrefix "s3_endpoint" $s3.endpoint
        "s3_server_side_encryption" (eq $s3.encryption "AES256") "s3_enable_kms" (eq $s3.encryption "aws:kms") "s3_kms_key" $s3.kmsKey }}
    {{- if $value }}{{ $_ := set $storage $setting $value }}{{ end }}
  {{- end }}
  {{- $_ := set $config "aws_storage" $storage }}
{{- else }}
  {{- $_ := set $config "path" (.path | default "/troupe/data/backups") }}
{{- end }}
{{- toJson $config }}
{{- end }}

{{/* server.affinity, and the term that keeps the servers apart. */}}
{{- define "troupe.serverAffinity" -}}
{{- $labels := set (include "troupe.selector" . | fromYaml) "app.kubernetes.io/component" "server" }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" $labels) }}
{{- if eq .Values.server.antiAffinity "preferred" }}{{ $term = dict "weight" 100 "podAffinityTerm" $term }}{{ end }}
{{- $key := printf "%sDuringSchedulingIgnoredDuringExecution" .Values.server.antiAffinity }}
{{- $affinity := deepCopy (.Values.server.affinity | default dict) }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- set $affinity "podAntiAffinity" (set $anti $key (prepend (get $anti $key | default list) $term)) | toJson }}
{{- end }}

{{/* The templates below take the root and the role, "server" or "client". */}}

{{- define "troupe.serviceAccount" }}
{{- $ := first . }}{{ $role := last . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "troupe.metadata" (list $ (printf "-%s" $role)) | nindent 2 }}
  {{- with (get $.Values (ternary "syncCatalog" $role (eq $role "sync"))).serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}

{{- define "troupe.config" -}}
{{- $ := first . }}{{ $v := $.Values }}{{ $isServer := eq (last .) "server" -}}
{{- $config := dict "server" $isServer "datacenter" $v.datacenter "domain" $v.domain "log_level" $v.logLevel
      "data_dir" "/troupe/data/agent" "auto_reload_config" true
      "retry_join" (list (include "troupe.servers" $)) "retry_interval" "3s"
      "ports" (dict "grpc" 8502 "grpc_tls" -1)
      "telemetry" (dict "prometheus_retention_time" "1m" "disable_hostname" true) -}}
{{- if eq $v.federation.role "secondary" }}
  {{- $_ := set $config "primary_datacenter" $v.federation.primaryDatacenter }}
{{- end }}
{{- if $isServer }}
  {{- /* With min_quorum, a server whose pod is rescheduled keeps its vote. */}}
  {{- $config = merge $config (dict "bootstrap_expect" (int $v.server.replicas) "autopilot" (dict "min_quorum" (int $v.server.replicas))
        "ui_config" (dict "enabled" true) "retry_join_wan" $v.federation.join "retry_interval_wan" "3s") }}
  {{- if ($v.backups).enabled }}
    {{- $_ := set $config "snapshots" (include "troupe.snapshots" $v.backups | fromJson) }}
  {{- end }}
{{- end }}
{{- if $v.tls.enabled }}
  {{- $_ := set $config "ports" (dict "https" 8501 "grpc" -1 "grpc_tls" 8503) }}
  {{- $_ := set $config "addresses" (dict "http" "127.0.0.1") }}
  {{- $_ := set $config "tls" (dict
        "defaults" (dict "ca_file" "/troupe/secrets/ca.crt" "cert_file" "/troupe/secrets/tls.crt" "key_file" "/troupe/secrets/tls.key")
        "internal_rpc" (dict "verify_incoming" true "verify_outgoing" true "verify_server_hostname" true)) }}
{{- end }}
{{- if $v.gossipEncryption.enabled }}
  {{- $_ := set $config "encrypt" (dict "file" "/troupe/secrets/gossip-key") }}
{{- end }}
{{- if $v.acls.enabled }}
  {{- $names := dict "dns" "dns" }}
  {{- $acl := dict "enabled" true "default_policy" "deny" "tokens" (dict) }}
  {{- if not $isServer }}
    {{- $_ := set $names "agent" "client" }}
  {{- else if eq $v.federation.role "secondary" }}
    {{- $names = merge $names (dict "agent_recovery" "recovery" "replication" "replication") }}
    {{- $_ := set $acl "enable_token_replication" true }}
  {{- else }}
    {{- $names = merge $names (dict "agent_recovery" "recovery" "initial_management" "management") }}
  {{- end }}
  {{- range $setting, $name := $names }}
    {{- $_ := set $acl.tokens $setting (dict "file" (printf "/troupe/secrets/%s-token" $name)) }}
  {{- end }}
  {{- $_ := set $config "acl" $acl }}
{{- end }}
{{- toPrettyJson $config }}
{{- end }}

{{- define "troupe.files" -}}
{{- $ := first . }}{{ $role := last . -}}
chart.json: |
  {{- include "troupe.config" . | nindent 2 }}
extra.json: |
  {{- toPrettyJson (get $.Values $role).extraConfig | nindent 2 }}
{{ ($.Files.Glob (ternary "files/*.sh" "files/{start,live,ready}.sh" (eq $role "server"))).AsConfig }}
{{- end }}

{{- define "troupe.podMetadata" -}}
{{- $ := first . }}{{ $role := last . -}}
labels:
  {{- $labels := include "troupe.labels" $ | fromYaml }}
  {{- $selector := set (include "troupe.selector" $ | fromYaml) "app.kubernetes.io/component" $role }}
  {{- merge $selector ((get $.Values $role).podLabels | default dict) $labels | toYaml | nindent 2 }}
annotations:
  {{- $own := dict "checksum/config" (include "troupe.files" . | sha256sum) "kubectl.kubernetes.io/default-container" "agent" }}
  {{- merge $own (get $.Values $role).podAnnotations | toYaml | nindent 2 }}
{{- end }}

{{- define "troupe.pod" -}}
{{- $ := first . }}{{ $role := last . }}{{ $own := get $.Values $role -}}
{{- if eq $role "server" }}{{ $own = set (deepCopy $own) "affinity" (include "troupe.serverAffinity" $ | fromJson) }}{{ end -}}
serviceAccountName: {{ include "troupe.name" $ }}-{{ $role }}
automountServiceAccountToken: false
{{ include "troupe.anyPod" (list $ $own) }}
volumes:
  - name: config
    configMap: { name: {{ include "troupe.name" $ }}-{{ $role }} }
  {{- if or $.Values.tls.enabled $.Values.gossipEncryption.enabled }}
  - name: secrets
    secret: { secretName: {{ include "troupe.name" $ }}-{{ $role }}, defaultMode: 288 }  # 0440
  {{- else }}
  - { name: secrets, emptyDir: {} }
  {{- end }}
  - { name: troupe-tmp, emptyDir: {} }
  {{- if ($own.storage).hostPath }}
  - name: data
    hostPath: { path: {{ printf "%s/%s/%s" $own.storage.hostPath $.Release.Namespace $.Release.Name | clean | quote }}, type: DirectoryOrCreate }
  {{- else if ($own.storage).claimName }}
  - { name: data, persistentVolumeClaim: { claimName: {{ quote $own.storage.claimName }} } }
  {{- else if eq $role "client" }}
  - { name: data, emptyDir: {} }
  {{- end }}
  {{- with $own.extraVolumes }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "troupe.container" -}}
{{ include "troupe.anyContainer" (list (first .) (get (first .).Values (last .))) }}
volumeMounts:
  - { name: config, mountPath: /troupe/config, readOnly: true }
  - { name: secrets, mountPath: /troupe/secrets, readOnly: true }
{{- end }}

{{- define "troupe.agent" -}}
{{- $ := first . }}{{ $role := last . }}{{ $own := get $.Values $role -}}
{{- $wanPorts := and (eq $role "server") $.Values.federation.hostPorts -}}
name: agent
{{- /* `command` replaces the image's entrypoint. tini reaps the orphans of probes, also while the agent hangs. */}}
command: [tini, --, /bin/sh, /troupe/config/start.sh]
{{ include "troupe.container" . }}
  - { name: data, mountPath: /troupe/data{{ if ($own.storage).claimName }}, subPathExpr: $(NODE){{ end }} }
  {{- $mounted := list }}
  {{- range $own.extraVolumeMounts }}{{ $mounted = append $mounted (clean .mountPath) }}{{ end }}
  {{- if not (has "/tmp" $mounted) }}
  - { name: troupe-tmp, mountPath: /tmp }
  {{- end }}
  {{- with $own.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
env:
  - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
  - { name: NODE, valueFrom: { fieldRef: { fieldPath: {{ ternary "metadata.name" "spec.nodeName" (eq $role "server") }} } } }
  {{- if eq $role "client" }}
  - { name: NODE_ID_SEED, value: "{{ $.Values.datacenter }}/$(NODE)" }
  {{- end }}
  {{- if $wanPorts }}
  - { name: WAN_IP, valueFrom: { fieldRef: { fieldPath: status.hostIP } } }
  {{- end }}
  {{- with $own.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with and (eq $role "server") ($.Values.backups).enabled (($.Values.backups).s3).credentialsSecret }}
envFrom:
  - secretRef: { name: {{ quote . }} }
{{- end }}
ports:
  {{- range $name, $port := dict "api" (include "troupe.apiPort" $) "grpc" (include "troupe.grpcPort" $) }}
  - { name: {{ $name }}, containerPort: {{ $port }}{{ if $own.hostPorts }}, hostPort: {{ $port }}{{ end }} }
  {{- end }}
  - { name: dns-tcp, containerPort: 8600 }
  - { name: dns-udp, containerPort: 8600, protocol: UDP }
  - { name: lan-tcp, containerPort: 8301 }
  - { name: lan-udp, containerPort: 8301, protocol: UDP }
  {{- if eq $role "server" }}
  - { name: rpc, containerPort: 8300{{ if $wanPorts }}, hostPort: 8300{{ end }} }
  - { name: wan-tcp, containerPort: 8302{{ if $wanPorts }}, hostPort: 8302{{ end }} }
  - { name: wan-udp, containerPort: 8302, protocol: UDP{{ if $wanPorts }}, hostPort: 8302{{ end }} }
  {{- end }}
{{- /* Only readiness depends on other pods: a restart does not bring back a quorum. */}}
{{- $ready := list "/bin/sh" "/troupe/config/ready.sh" $role }}
{{- if $.Values.acls.enabled }}
  {{- $ready = append $ready (printf "/troupe/secrets/%s-token" (ternary (include "troupe.admin" $) "client" (eq $role "server"))) }}
{{- end }}
{{- include "troupe.probes" (list $own (dict
      "startupProbe" (dict "tcpSocket" (dict "port" "dns-tcp") "periodSeconds" 2 "failureThreshold" 900)
      "livenessProbe" (dict "exec" (dict "command" (list "/bin/sh" "/troupe/config/live.sh")) "periodSeconds" 10 "timeoutSeconds" 10 "failureThreshold" 6)
      "readinessProbe" (dict "exec" (dict "command" $ready) "periodSeconds" 5 "timeoutSeconds" 10))) }}
resources: {{ toJson $own.resources }}
{{- end }}
