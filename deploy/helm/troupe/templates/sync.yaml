{{- if (.Values.syncCatalog).enabled }}
{{- $v := .Values }}{{ $own := $v.syncCatalog }}{{ $name := include "troupe.name" . }}
{{- $metadata := include "troupe.metadata" (list . "-sync") }}
{{- $kind := ternary "ClusterRole" "Role" (empty $own.sourceNamespace) }}
{{- /* Releases in other namespaces may have the same name. */}}
{{- $role := dict "name" (printf "%s-sync:%s" $name .Release.Namespace) "labels" (include "troupe.labels" . | fromYaml) }}
{{- with $own.sourceNamespace }}{{ $_ := set $role "namespace" . }}{{ end }}
{{- include "troupe.serviceAccount" (list . "sync") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata: {{ toJson $role }}
rules:
  - { apiGroups: [""], resources: [services], verbs: [list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{ toJson $role }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ quote $role.name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }}-sync, namespace: {{ quote .Release.Namespace }} }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- $metadata | nindent 2 }}
spec:
  replicas: {{ dig "replicas" 2 $own }}
  {{- $labels := include "troupe.syncSelector" . | fromYaml }}
  selector:
    matchLabels: {{ toJson $labels }}
  template:
    metadata:
      labels: {{ merge $labels ($own.podLabels | default dict) ($v.commonLabels | default dict) | toJson }}
      {{- with $own.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}-sync
      automountServiceAccountToken: true
      {{- include "troupe.anyPod" (list . $own) | nindent 6 }}
      {{- if $v.tls.enabled }}
      volumes:
        - name: secrets
          secret: { secretName: {{ $name }}-sync, defaultMode: 288 }  # 0440
      {{- end }}
      containers:
        - name: sync
          {{- include "troupe.anyContainer" (list . $own) | nindent 10 }}
          command: [tini, --, troupe, sync, kubernetes]
          args:
            - -http-addr={{ ternary "https" "http" $v.tls.enabled }}://{{ $name }}.{{ .Release.Namespace }}.svc.{{ $v.clusterDomain }}:{{ include "troupe.apiPort" . }}
            {{- if $v.tls.enabled }}
            - -ca-file=/troupe/secrets/ca.crt
            {{- end }}
            {{- if $v.acls.enabled }}
            - -token-file=/troupe/secrets/sync-token
            {{- end }}
            {{- with $own.sourceNamespace }}
            - -k8s-source-namespace={{ . }}
            {{- end }}
            {{- if include "troupe.syncHasMetrics" . }}
            - -metrics-addr=:9102
            {{- end }}
            {{- range $own.extraArgs }}
            {{- if regexMatch "^--?metrics-addr(=|$)" . }}
              {{- fail "syncCatalog.extraArgs cannot set -metrics-addr: the probes use port 9102" }}
            {{- end }}
            - {{ quote . }}
            {{- end }}
          {{- with $own.extraEnv }}
          env: {{ toJson . }}
          {{- end }}
          {{- if include "troupe.syncHasMetrics" . }}
          ports:
            - { name: metrics, containerPort: 9102 }
          {{- include "troupe.probes" (list $own (dict
                "livenessProbe" (dict "httpGet" (dict "path" "/live" "port" "metrics") "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6)
                "readinessProbe" (dict "httpGet" (dict "path" "/ready" "port" "metrics") "periodSeconds" 5 "timeoutSeconds" 5))) | trim | nindent 10 }}
          {{- end }}
          {{- if $v.tls.enabled }}
          volumeMounts:
            - { name: secrets, mountPath: /troupe/secrets, readOnly: true }
          {{- end }}
          resources: {{ $own.resources | default dict | toJson }}
{{- end }}
