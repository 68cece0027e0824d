{{- if .Values.networkPolicy.enabled }}
{{- $more := include "catamaran.webPorts" . | fromYaml | keys | sortAlpha }}
{{- if (.Values.mesh).enabled }}
{{- $more = append $more "mesh" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "catamaran.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{- include "catamaran.selector" . | nindent 14 }}
    {{- if .Values.networkPolicy.restrictClients }}
    - from:
        - podSelector:
            matchLabels: {catamaran-client: "true"}
          namespaceSelector: {}
      ports: [{port: client}, {port: kafka}{{ range $more }}, {port: {{ . }}}{{ end }}]
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: prometheus}
          namespaceSelector: {}
      ports: [{port: http}]
    {{- else }}
    - ports: [{port: client}, {port: kafka}, {port: http}{{ range $more }}, {port: {{ . }}}{{ end }}]
    {{- end }}
    {{- if .Values.external.type }}
    - ports:
        {{- range .Values.external.protocols }}
        - port: outside-{{ . }}
        {{- end }}
    {{- end }}
{{- end }}
