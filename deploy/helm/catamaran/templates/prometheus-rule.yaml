{{- if (.Values.prometheusRule).enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Release.Name }}
  labels: {{ merge (include "catamaran.labels" . | fromYaml) (.Values.prometheusRule.labels | default dict) | toJson }}
spec: {{ .Files.Get "files/catamaran.rules.yml" | fromYaml | toJson }}
{{- end }}
