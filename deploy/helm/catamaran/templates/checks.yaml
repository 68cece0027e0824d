{{- /* Values that contradict each other. values.schema.json checks each by itself. */}}
{{- $tls := include "catamaran.tlsSecret" . }}
{{- with .Values }}
{{- if and (gt (int .replicas) 0) (lt (int .replicas) (int .founders)) }}
  {{- fail "replicas is less than founders, so the cluster can't start. For a single broker, set both to 1." }}
{{- end }}
{{- $timeout := ((include "catamaran.config" $ | fromYaml).shutdown).timeout_ms | default "30s" }}
{{- $time := kindIs "string" $timeout | ternary (toString $timeout) (toString (int64 $timeout)) | lower | nospace }}
{{- $unit := get (dict "" 1 "ms" 1 "s" 1000 "m" 60000 "min" 60000) (regexReplaceAll "^[0-9]*" $time "") }}
{{- if and $unit (ge (mul (atoi (regexFind "^[0-9]*" $time)) $unit) (mul .terminationGracePeriodSeconds 1000)) }}
  {{- fail "terminationGracePeriodSeconds must be more than config.shutdown.timeout_ms, or Kubernetes kills a broker while it stops." }}
{{- end }}
{{- if and .tls.certManager (or .tls.secret .tls.brokerSecret) }}
  {{- fail "Set either tls.certManager or your own tls.secret and tls.brokerSecret." }}
{{- end }}
{{- if and .tls.issuerRef (not .tls.certManager) }}
  {{- fail "tls.issuerRef needs tls.certManager." }}
{{- end }}
{{- if and (or .security.adminSecret .tls.brokerSecret .tls.clientCaSecret) (not $tls) }}
  {{- fail "security.adminSecret, tls.brokerSecret and tls.clientCaSecret need TLS. Set tls.certManager or tls.secret." }}
{{- end }}
{{- if eq (include "catamaran.config" $ | fromYaml).security.profile "production" }}
{{- if not .security.adminSecret }}
  {{- fail "A closed cluster needs security.adminSecret, and tls.certManager or tls.secret. Or, to accept that whoever reaches a pod can read, change and delete everything, add --set security.profile=open." }}
{{- end }}
{{- with include "catamaran.openSettings" $ | fromYamlArray }}
  {{- fail (printf "The brokers wouldn't start, since config leaves ports open: %s. Remove that, or add --set security.profile=open." (join ", " .)) }}
{{- end }}
{{- end }}
{{- if and .external.type (not .security.adminSecret) (not .external.withoutLogin) }}
  {{- fail "external.type would open the cluster to everybody. Set security.adminSecret, or external.withoutLogin." }}
{{- end }}
{{- if and (.mesh).enabled (not .security.adminSecret) }}
  {{- fail "mesh.enabled is a listener for logins. Set security.adminSecret." }}
{{- end }}
{{- if (.ingress).enabled }}
{{- if not (and .console.enabled .ingress.hosts) }}
  {{- fail "The Ingress leads to the console. Set console.enabled and ingress.hosts." }}
{{- end }}
{{- if not (or .security.adminSecret .ingress.withoutLogin) }}
  {{- fail "ingress.enabled would open the records to everybody. Set security.adminSecret, or ingress.withoutLogin." }}
{{- end }}
{{- end }}
{{- if and (eq .external.type "LoadBalancer") (not .external.domain) }}
  {{- fail "LoadBalancer needs external.domain: each broker advertises POD.DOMAIN." }}
{{- end }}
{{- if and (eq .external.type "NodePort") $tls (not .external.host) }}
  {{- fail "NodePort with TLS needs external.host: a name of your nodes, for the certificate." }}
{{- end }}
{{- if and (eq .external.type "NodePort") (gt (int .replicas) 10) }}
  {{- fail "NodePort serves 10 brokers at most. Use LoadBalancer." }}
{{- end }}
{{- end }}
{{- range $name, $port := include "catamaran.webPorts" . | fromYaml }}
{{- range $.Values.external.protocols }}
{{- if and $.Values.external.type (eq (int (get $.Values.external.ports .)) (int $port.container)) }}
  {{- fail (printf "external.ports.%s is %v, which listen.%s uses. Choose another port." . $port.container $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- $tier := dig "tier" dict (include "catamaran.config" . | fromYaml) }}
{{- with .Values.tier }}
{{- $url := .url | default "" }}
{{- if and (not $url) (or .region .keysSecret .caSecret) }}
  {{- fail "tier.region, tier.keysSecret and tier.caSecret need tier.url." }}
{{- end }}
{{- if and (hasPrefix "s3:" $url) (not $tier.region) }}
  {{- fail "A tier.url with s3:// needs tier.region." }}
{{- end }}
{{- /* A webhook can turn an annotation into the variables of web identity, which count only for s3://. */}}
{{- $annotated := and (hasPrefix "s3:" $url) ($.Values.serviceAccount).annotations }}
{{- if and $url (not (or (hasPrefix "file:" $url) $tier.keys_file $tier.token_file $annotated $.Values.extraEnv)) }}
  {{- fail "The bucket needs keys. Set tier.keysSecret, or for web identity with s3://, serviceAccount.annotations." }}
{{- end }}
{{- end }}
{{- if and (.Values.mirror).sourcesSecret ((.Values.config).mirror).sources }}
  {{- fail "Set either mirror.sourcesSecret or config.mirror.sources." }}
{{- end }}
{{- $security := (include "catamaran.config" . | fromYaml).security }}
{{- $login := eq (dig "metrics_login" (eq (toString $security.login) "required") $security | toString) "true" }}
{{- if and .Values.podMonitor.enabled $login (not .Values.podMonitor.loginSecret) }}
  {{- fail "The metrics need a login. Set podMonitor.loginSecret." }}
{{- end }}
