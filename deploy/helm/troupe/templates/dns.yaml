{{- if .Values.dns.enabled }}
apiVersion: v1
kind: Service
metadata:
  {{- include "troupe.metadata" (list . "-dns") | nindent 2 }}
spec:
  {{- with .Values.dns.clusterIP }}
  clusterIP: {{ quote . }}
  {{- end }}
  # A server without a leader is not ready, but still answers DNS.
  publishNotReadyAddresses: {{ not .Values.client.enabled }}
  selector:
    {{- include "troupe.selector" . | nindent 4 }}
  ports:
    - { name: dns-tcp, port: 53, targetPort: dns-tcp }
    - { name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP }
{{- end }}
