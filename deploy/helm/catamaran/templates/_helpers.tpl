{{/* `helm upgrade --reuse-values` lacks the defaults of values that are newer than the release. Hence (.Values.a).b. */}}

{{/* A StatefulSet's selector is immutable. */}}
{{- define "catamaran.selector" -}}
app.kubernetes.io/name: catamaran
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "catamaran.labels" -}}
{{ merge (include "catamaran.selector" . | fromYaml) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{/* These two are empty for "no". */}}
{{- define "catamaran.hasRolloutGuard" -}}
{{ if and (ne (toString .Values.rolloutGuard) "false") (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}yes{{ end }}
{{- end }}

{{- define "catamaran.isOnDelete" -}}
{{ if eq (toString (.Values.updateStrategy).type) "OnDelete" }}yes{{ end }}
{{- end }}

{{/* The names of the Service for clients, as a YAML list. */}}
{{- define "catamaran.serviceNames" -}}
{{- $name := print .Release.Name "." .Release.Namespace }}
{{- list .Release.Name $name (print $name ".svc") (print $name ".svc.cluster.local") | toYaml }}
{{- end }}

{{/* The secret with the certificate that clients see. Empty: TLS is off. */}}
{{- define "catamaran.tlsSecret" -}}
{{ .Values.tls.certManager | ternary (print .Release.Name "-tls") .Values.tls.secret }}
{{- end }}

{{- define "catamaran.brokerSecret" -}}
{{ .Values.tls.certManager | ternary (print .Release.Name "-broker-tls") (or .Values.tls.brokerSecret .Values.tls.secret) }}
{{- end }}

{{/* The optional ports that are on, as YAML, by their keys in the sections listen and tls. */}}
{{- define "catamaran.webPorts" -}}
{{- if .Values.schemaRegistry.enabled }}
schemas: {service: 8081, container: 8081}
{{- end }}
{{- if .Values.console.enabled }}
# In the container, 7404 is the default of external.ports.grpc.
console: {service: 7404, container: 7405}
{{- end }}
{{- end }}

{{/* The sections of broker.toml, as YAML. */}}
{{- define "catamaran.config" -}}
{{ mergeOverwrite (include "catamaran.derivedConfig" . | fromYaml) (include "catamaran.givenConfig" . | fromYaml) | toYaml }}
{{- end }}

{{/* The value `config`, as YAML. Fails on a setting that the broker doesn't have. */}}
{{- define "catamaran.givenConfig" -}}
{{- $settings := .Files.Get "files/settings.yaml" | fromYaml }}
{{- $config := deepCopy (.Values.config | default dict) }}
{{- range $section, $keys := $config }}
{{- range $key, $value := $keys }}
  {{- $name := regexReplaceAll `^listeners\.[a-z0-9_]{1,32}\.` (print $section "." $key) "listeners.NAME." }}
  {{- if not (hasKey $settings $name) }}
    {{- fail (printf "config.%s.%s isn't a valid setting of the broker. docs/configuration.md lists the settings." $section $key) }}
  {{- end }}
  {{- $choices := get $settings $name | default list }}
  {{- if and (has "off" $choices) (eq (toJson $value) "false") }}
    {{- /* YAML reads a bare `off` as false. */}}
    {{- $_ := set $keys $key "off" }}
  {{- else if and $choices (not (has (toString $value) $choices)) }}
    {{- fail (printf "%s isn't a valid value of config.%s.%s: use one of %s." (toJson $value) $section $key (toJson $choices)) }}
  {{- end }}
{{- end }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{- define "catamaran.derivedConfig" -}}
{{- $web := include "catamaran.webPorts" . | fromYaml -}}
data:
  directory: /var/lib/catamaran/data
listen:
  client: 0.0.0.0:7400
  http: 0.0.0.0:7401
  peer: 0.0.0.0:7402
  replication: 0.0.0.0:7403
  kafka: 0.0.0.0:9092
  {{- range $name, $port := $web }}
  {{ $name }}: 0.0.0.0:{{ $port.container }}
  {{- end }}
{{- with $web.console }}
{{- $hosts := $.Values.console.hosts }}
{{- range include "catamaran.serviceNames" $ | fromYamlArray }}
{{- $hosts = append $hosts (print . ":" $web.console.service) }}
{{- end }}
{{- if ($.Values.ingress).enabled }}
{{- range $.Values.ingress.hosts }}
{{- $hosts = append $hosts .host }}
{{- end }}
{{- end }}
console:
  hosts: {{ join ", " $hosts | quote }}
{{- end }}
{{- if include "catamaran.tlsSecret" . }}
tls:
  client: required
  kafka: required
  http: required
  {{- range keys $web }}
  {{ . }}: required
  {{- end }}
  brokers: required
  certificate: /run/catamaran/tls/tls.crt
  key: /run/catamaran/tls/tls.key
  broker_certificate: /run/catamaran/broker-tls/tls.crt
  broker_key: /run/catamaran/broker-tls/tls.key
  broker_ca: /run/catamaran/broker-tls/ca.crt
  {{- if .Values.tls.clientCaSecret }}
  ca: /run/catamaran/client-ca/ca.crt
  {{- end }}
{{- end }}
security:
  profile: {{ .Values.security.profile }}
{{- if .Values.security.adminSecret }}
  login: required
  permissions: enforce
  metrics_login: true
  admin_password_file: /run/catamaran/admin/password
{{- end }}
{{- if (.Values.mirror).sourcesSecret }}
mirror:
  sources: /run/catamaran/mirror-sources
{{- end }}
{{- if (.Values.tier).url }}
tier:
  url: {{ quote .Values.tier.url }}
  {{- with .Values.tier.region }}
  region: {{ quote . }}
  {{- end }}
  {{- if .Values.tier.keysSecret }}
  keys_file: /run/catamaran/tier-keys/credentials
  {{- end }}
  {{- if .Values.tier.caSecret }}
  ca: /run/catamaran/tier-ca/ca.crt
  {{- end }}
{{- end }}
{{- if (.Values.mesh).enabled }}
listeners.mesh:
  protocol: kafka
  listen: 0.0.0.0:9096
  tls: "off"
  cleartext_logins: true
{{- end }}
{{- if .Values.external.type }}
{{- range .Values.external.protocols }}
listeners.outside_{{ . }}:
  protocol: {{ . }}
  listen: 0.0.0.0:{{ get $.Values.external.ports . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "catamaran.toml" -}}
{{- range $section, $keys := include "catamaran.config" . | fromYaml }}
[{{ $section }}]
{{- range $key, $value := $keys }}
{{ contains "." $key | ternary (quote $key) $key }} = {{ toRawJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* The settings in `config` that the production profile refuses, as a YAML list. The broker has the same rule. */}}
{{- define "catamaran.openSettings" -}}
{{- $config := include "catamaran.config" . | fromYaml }}
{{- $open := list }}
{{- range concat (list "client" "kafka" "brokers") (include "catamaran.webPorts" . | fromYaml | keys | sortAlpha) }}
  {{- if ne (dig "tls" . "off" $config) "required" }}{{ $open = append $open (print "tls." .) }}{{ end }}
{{- end }}
{{- if eq (include "catamaran.httpScheme" .) "HTTP" }}{{ $open = append $open "tls.http" }}{{ end }}
{{- range $key, $closed := dict "login" "required" "permissions" "enforce" "metrics_login" "true" }}
  {{- if ne (get $config.security $key | toString) $closed }}{{ $open = append $open (print "security." $key) }}{{ end }}
{{- end }}
{{- range $section, $keys := $config }}
{{- if and (hasPrefix "listeners." $section) (not (regexMatch `^(127\.|localhost:|\[::1\])` (toString $keys.listen))) }}
  {{- if ne (or $keys.login "required") "required" }}{{ $open = append $open (print $section ".login") }}{{ end }}
  {{- if and (ne (or $keys.tls "required") "required") (ne (toString $keys.cleartext_logins) "true") }}
    {{- $open = append $open (print $section ".tls") }}
  {{- end }}
{{- end }}
{{- end }}
{{- toYaml $open }}
{{- end }}

{{/* Of probes and scrapes: HTTP or HTTPS. */}}
{{- define "catamaran.httpScheme" -}}
{{ eq (dig "tls" "http" "off" (include "catamaran.config" . | fromYaml)) "off" | ternary "HTTP" "HTTPS" }}
{{- end }}
