{{- include "troupe.check" . }}
{{- $role := list . "server" }}
{{- $metadata := include "troupe.metadata" (list . "-server") }}
{{- $selector := printf "%s\napp.kubernetes.io/component: server" (include "troupe.selector" .) }}
# It has no role: no agent uses the Kubernetes API.
{{- include "troupe.serviceAccount" $role }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- $metadata | nindent 2 }}
  annotations:
    troupe/fixed-values: {{ include "troupe.fixedValues" . | quote }}
data:
  {{- include "troupe.files" $role | nindent 2 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $metadata | nindent 2 }}
spec:
  serviceName: {{ include "troupe.name" . }}-server
  replicas: {{ .Values.server.replicas }}
  # No server is ready before a quorum has started.
  podManagementPolicy: Parallel
  minReadySeconds: 10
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
        - name: setup
          command: [tini, --, /bin/sh, /troupe/config/setup.sh]
          {{- include "troupe.container" $role | nindent 10 }}
          env:
            - { name: SERVERS, value: {{ include "troupe.servers" . }} }
            - { name: ADMIN, value: {{ include "troupe.admin" . }} }
            - name: TOKENS
              value: "{{ if .Values.acls.enabled }}client dns metrics{{ if (.Values.syncCatalog).enabled }} sync{{ end }}{{ end }}{{ if eq .Values.federation.role "primary" }} replication{{ end }}"
          resources:
            requests: { cpu: 10m, memory: 16Mi }
            limits: { memory: 128Mi }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.server.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.server.storage.size }} }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- $metadata | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- $metadata | nindent 2 }}
spec:
  clusterIP: None
  # The servers must find each other to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- $selector | nindent 4 }}
  ports:
    - { name: rpc, port: 8300, targetPort: rpc }
    - { name: lan, port: 8301, targetPort: lan-tcp }
    - { name: wan, port: 8302, targetPort: wan-tcp }
---
apiVersion: v1
kind: Service
metadata:
  {{- include "troupe.metadata" (list . "") | nindent 2 }}
  annotations: {{ toJson .Values.server.service.annotations }}
spec:
  type: {{ .Values.server.service.type }}
  selector:
    {{- $selector | nindent 4 }}
  ports:
    {{- include "troupe.apiPorts" . | nindent 4 }}
