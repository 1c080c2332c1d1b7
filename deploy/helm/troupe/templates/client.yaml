{{- if .Values.client.enabled }}
{{- $role := list . "client" }}
{{- $metadata := include "troupe.metadata" (list . "-client") }}
{{- $selector := printf "%s\napp.kubernetes.io/component: client" (include "troupe.selector" .) }}
{{- include "troupe.serviceAccount" $role }}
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
  {{- with .Values.client.updateStrategy }}
  updateStrategy: {{ toJson . }}
  {{- end }}
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      {{- include "troupe.podMetadata" $role | nindent 6 }}
    spec:
      {{- include "troupe.pod" $role | nindent 6 }}
      {{- if (.Values.client.storage).hostPath }}
      {{- $own := list . .Values.client }}
      {{- $container := include "troupe.anyContainer" $own | fromYaml }}
      {{- $user := mergeOverwrite (include "troupe.podSecurityContext" $own | fromJson) $container.securityContext }}
      {{- if not (hasKey $user "runAsUser") }}
        {{- fail "client.storage.hostPath needs client.podSecurityContext.runAsUser, to own the directory" }}
      {{- end }}
      # The kubelet creates the directory as root, and fsGroup does not apply to it.
      initContainers:
        - name: own-data
          command: [chown, "{{ int $user.runAsUser }}:{{ int $user.runAsGroup }}", /troupe/data]
          {{- $asRoot := dict "runAsUser" 0 "runAsNonRoot" false "capabilities" (dict "add" (list "CHOWN") "drop" (list "ALL")) }}
          {{- include "troupe.anyContainer" (list . (dict "securityContext" $asRoot)) | nindent 10 }}
          volumeMounts:
            - { name: data, mountPath: /troupe/data }
          resources: {{ toJson .Values.client.resources }}
      {{- end }}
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
