{{- $external := .Values.external }}
{{- if $external.type }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $pod := printf "%s-%d" $.Release.Name $ordinal }}
---
# A client must reach the one broker that leads a partition, also while that broker isn't ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $pod }}-outside
  labels: {{- include "catamaran.labels" $ | nindent 4 }}
  {{- $annotations := deepCopy $external.annotations }}
  {{- if eq $external.type "LoadBalancer" }}
  {{- $_ := set $annotations "external-dns.alpha.kubernetes.io/hostname" (printf "%s.%s" $pod $external.domain) }}
  {{- end }}
  annotations: {{ toJson $annotations }}
spec:
  type: {{ $external.type }}
  publishNotReadyAddresses: true
  # Local keeps the client's address, for ACLs and limits. But a shared name can lead to any node.
  externalTrafficPolicy: {{ and (eq $external.type "NodePort") (ne $external.host "") | ternary "Cluster" "Local" }}
  {{- if and (eq $external.type "LoadBalancer") $external.sourceRanges }}
  loadBalancerSourceRanges: {{ toJson $external.sourceRanges }}
  {{- end }}
  selector: {{- include "catamaran.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $pod }}
  ports:
    {{- range $external.protocols }}
    - name: {{ . }}
      port: {{ get $external.ports . }}
      targetPort: outside-{{ . }}
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add (get $external.firstNodePorts .) $ordinal }}
      {{- end }}
    {{- end }}
{{- end }}
{{- end }}
