{{- /*
Refuses an upgrade that would stop a second broker. The rollout guard can't replace this check: it might be off, and
the upgrade that installs it changes the StatefulSet first.

Kubernetes replaces pods from the highest ordinal down, and waits for each. So a pod that isn't ready endangers only
the ready pods above it.
*/}}
{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and $set (gt (int .Values.replicas) 0) }}
{{- $start := dig "spec" "ordinals" "start" 0 $set | int }}
{{- $flags := "--set updateStrategy.type=OnDelete" }}
{{- range $set.metadata.managedFields }}
  {{- /* Helm 4 has installed version 0.3.0 of the chart, which didn't set the field that OnDelete must remove. */}}
  {{- if and (eq .manager "helm") (eq .operation "Apply") (not (dig "fieldsV1" "f:spec" "f:updateStrategy" "" .)) }}
    {{- $flags = print $flags " --server-side=false" }}
  {{- end }}
{{- end }}
{{- $down := "" }}
{{- $removed := list }}
{{- range $index := until (int $set.spec.replicas) }}
  {{- $name := printf "%s-%d" $.Release.Name (add $start $index) }}
  {{- $pod := lookup "v1" "Pod" $.Release.Namespace $name }}
  {{- $ready := false }}
  {{- range dig "status" "conditions" list $pod }}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}
      {{- $ready = true }}
    {{- end }}
  {{- end }}
  {{- $stays := lt $index (int $.Values.replicas) }}
  {{- if and $stays (not $ready) }}
    {{- $down = $name }}
  {{- else if and $ready $down (not (and $stays (include "catamaran.isOnDelete" $))) }}
    {{- fail (printf "The upgrade was refused: %s isn't ready, and stopping %s would take a second broker away. Retry when %s is ready. If this upgrade fixes it, add `%s`, delete that pod, and upgrade with updateStrategy.type=RollingUpdate when it is ready." $down $name $down $flags) }}
  {{- else if and $ready (not $stays) }}
    {{- $removed = append $removed $name }}
  {{- end }}
{{- end }}
{{- if $removed }}
  {{- fail (printf "The upgrade was refused: it would stop brokers that are still in the cluster: %s. Run `catamaran broker decommission` for each, and retry when its pod is no longer ready." (join " and " $removed)) }}
{{- end }}
{{- end }}
