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
{{- end }}
{{- if $v.monitoring.alertRules }}
{{- $base := ternary "" (printf "%s/" (trimSuffix "/" $v.monitoring.runbookURL)) (empty $v.monitoring.runbookURL) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- toYaml $metadata | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yml" | replace "runbook_url: " (printf "runbook_url: %s" $base) | nindent 2 }}
{{- end }}
