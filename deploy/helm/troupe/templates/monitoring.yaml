{{- $v := .Values }}
{{- $secret := printf "%s-metrics" (include "troupe.name" .) }}
{{- $metadata := include "troupe.metadata" (list . "") | fromYaml }}
{{- $_ := merge $metadata.labels $v.monitoring.labels }}
{{- if $v.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "troupe.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: api
      path: /v1/agent/metrics
      params: { format: [prometheus] }
      interval: 15s
      {{- if $v.tls.enabled }}
      scheme: https
      tlsConfig:
        serverName: localhost
        ca:
          secret: { name: {{ $secret }}, key: ca.crt }
      {{- end }}
      {{- if $v.acls.enabled }}
      authorization:
        credentials: { name: {{ $secret }}, key: metrics-token }
      {{- end }}
      relabelings:
        - { targetLabel: job, replacement: troupe }
        - { targetLabel: dc, replacement: {{ quote $v.datacenter }} }
        - { targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- if and ($v.syncCatalog).enabled (include "troupe.syncHasMetrics" .) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- set (deepCopy $metadata) "name" (printf "%s-sync" $metadata.name) | toYaml | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "troupe.syncSelector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      interval: 15s
      relabelings:
        - { targetLabel: job, replacement: troupe-sync }
        - { targetLabel: dc, replacement: {{ quote $v.datacenter }} }
        - { targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name] }
{{- end }}
{{- end }}
{{- if $v.monitoring.alertRules }}
{{- $base := ternary "" (printf "%s/" (trimSuffix "/" $v.monitoring.runbookURL)) (empty $v.monitoring.runbookURL) }}
{{- $rules := .Files.Get "files/alerts.yml" | replace "runbook_url: " (printf "runbook_url: %s" $base) }}
{{- with ($v.server.extraConfig.snapshots).interval | default (and ($v.backups).enabled $v.backups.interval) }}
  {{- /* Two intervals, but no less than a save and a scrape may take. Helm 3 parses a duration only as an offset to a date. */}}
  {{- $start := toDate "2006" "2000" }}
  {{- $seconds := sub ($start | mustDateModify . | unixEpoch) (unixEpoch $start) | mul 2 | max 600 }}
  {{- $rules = replace "(consul_snapshots_last_good) > 2 * 3600" (printf "(consul_snapshots_last_good) > %d" $seconds) $rules }}
  {{- $rules = replace "more than 2 hours old" (printf "more than %s old" (duration (toString $seconds))) $rules }}
{{- end }}
{{- if lt (int $v.server.replicas) 3 }}
  {{- /* So few servers never tolerate a failure. */}}
  {{- $rules = replace "(consul_autopilot_failure_tolerance)" (printf "(consul_autopilot_failure_tolerance{dc!=%q})" $v.datacenter) $rules }}
{{- end }}
{{- with ($v.server.extraConfig.telemetry).metrics_prefix }}
  {{- $rules = regexReplaceAllLiteral `\bconsul_` $rules (printf "%s_" (regexReplaceAll `\W` . "_")) }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  {{- $rules | nindent 2 }}
{{- end }}
