apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
data:
  broker.toml: | {{- include "catamaran.toml" . | trim | nindent 4 }}
