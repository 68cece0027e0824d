{{- /* deploy/k8s/components/rollout-guard gives the reasons, also for keeping both after `helm uninstall`. */}}
{{- if include "catamaran.hasRolloutGuard" . }}
{{- $name := printf "%s-rollout-guard.%s" .Release.Name .Release.Namespace }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  paramKind: {apiVersion: apps/v1, kind: StatefulSet}
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [DELETE], resources: [pods]}
  matchConditions:
    - name: by-the-controller
      expression: >-
        request.userInfo.username in
        ['system:serviceaccount:kube-system:statefulset-controller', 'system:kube-controller-manager']
    - name: of-this-set
      expression: oldObject.metadata.ownerReferences.exists(owner, owner.uid == params.metadata.uid)
    - name: running
      expression: >-
        oldObject.status.phase == 'Running' && oldObject.status.containerStatuses.exists(each, has(each.state.running))
    - name: not-scaled-to-zero
      expression: params.spec.replicas > 0
  variables:
    - name: ready
      expression: oldObject.status.conditions.exists(each, each.type == 'Ready' && each.status == 'True')
    - name: othersReady
      expression: "params.status.?readyReplicas.orValue(0) - (variables.ready ? 1 : 0)"
    - name: surplus
      expression: >-
        int(oldObject.metadata.labels['apps.kubernetes.io/pod-index']) >=
        params.spec.?ordinals.?start.orValue(0) + params.spec.replicas
  validations:
    - expression: "!variables.surplus || !variables.ready"
      message: >-
        Scaling in waits, because this broker is still in the cluster.
        Run `catamaran broker decommission` for it, or restore the number of replicas.
    - expression: variables.surplus || variables.othersReady >= params.spec.replicas - 1
      message: >-
        The rollout waits, because another broker isn't ready. It resumes when that broker is ready.
        If the rollout would fix that broker, delete its pod.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
  paramRef: {name: {{ .Release.Name }}, parameterNotFoundAction: Allow}
  matchResources:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote .Release.Namespace }}}
    objectSelector:
      matchLabels: {{- include "catamaran.selector" . | nindent 8 }}
{{- end }}
