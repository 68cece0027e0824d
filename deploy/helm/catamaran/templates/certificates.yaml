{{- if .Values.tls.certManager }}
# An authority of this release alone, so that no other user of a shared issuer can get a broker's certificate.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-self-signed
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-ca
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  secretName: {{ .Release.Name }}-ca
  isCA: true
  commonName: {{ .Release.Name }} authority
  duration: 87600h
  # It keeps its key when it is renewed, so that the certificates which it has issued stay valid.
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Never}
  issuerRef: {name: {{ .Release.Name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ .Release.Name }}-ca
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  ca: {secretName: {{ .Release.Name }}-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-broker-tls
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  secretName: {{ include "catamaran.brokerSecret" . }}
  dnsNames:
    - {{ dig "tls" "broker_name" "broker.catamaran.internal" .Values.config | quote }}
  usages: [digital signature, server auth, client auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {name: {{ .Release.Name }}-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ .Release.Name }}-tls
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  secretName: {{ include "catamaran.tlsSecret" . }}
  dnsNames:
    {{- range include "catamaran.serviceNames" . | fromYamlArray }}
    - {{ quote . }}
    {{- end }}
    - "*.{{ .Release.Name }}-peers.{{ .Release.Namespace }}.svc"
    {{- if eq .Values.external.type "LoadBalancer" }}
    - "*.{{ .Values.external.domain }}"
    {{- else if eq .Values.external.type "NodePort" }}
    - {{ .Values.external.host | quote }}
    {{- end }}
  usages: [digital signature, server auth]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  issuerRef: {{ .Values.tls.issuerRef | default (dict "name" (print .Release.Name "-ca")) | toJson }}
{{- end }}
