{{- if .Values.client.enabled }}
{{- $role := list . "client" }}
{{- $metadata := include "troupe.metadata" (list . "-client") }}
{{- $selector := printf "%s\napp.kubernetes.io/component: client" (include "troupe.selector" .) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
data:
  {{- include "troupe.files" $role | nindent 2 }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  {{- $metadata | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      {{- include "troupe.podMetadata" $role | nindent 6 }}
    spec:
      {{- include "troupe.pod" $role | nindent 6 }}
      containers:
        - {{ include "troupe.agent" $role | indent 10 | trim }}
---
apiVersion: v1
kind: Service
metadata:
  {{- $metadata | nindent 2 }}
spec:
  # A pod reaches the agent of its own node, which holds its registrations.
  internalTrafficPolicy: Local
  selector:
    {{- $selector | nindent 4 }}
  ports:
    {{- include "troupe.apiPorts" . | nindent 4 }}
{{- end }}
