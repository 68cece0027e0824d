{{- define "catamaran.scrapeAccess" }}
{{- if eq (include "catamaran.httpScheme" .) "HTTPS" }}
scheme: https
tlsConfig:
  serverName: {{ .Release.Name }}.{{ .Release.Namespace }}.svc
  {{- if .Values.podMonitor.caFromSecret }}
  ca:
    secret: {name: {{ include "catamaran.tlsSecret" . | quote }}, key: ca.crt}
  {{- end }}
{{- end }}
{{- with .Values.podMonitor.loginSecret }}
basicAuth:
  username: {name: {{ quote . }}, key: username}
  password: {name: {{ quote . }}, key: password}
{{- end }}
{{- end }}

{{- if .Values.podMonitor.enabled }}
# Makes the Prometheus operator scrape each broker, also one that isn't ready. deploy/prometheus needs this job name.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{ merge (include "catamaran.labels" . | fromYaml) .Values.podMonitor.labels | toJson }}
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "catamaran.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: 15s
      {{- include "catamaran.scrapeAccess" . | indent 6 }}
    # One series for each partition.
    - port: http
      path: /metrics/detail
      interval: 1m
      {{- include "catamaran.scrapeAccess" . | indent 6 }}
      relabelings:
        - targetLabel: job
          replacement: catamaran-detail
{{- end }}
