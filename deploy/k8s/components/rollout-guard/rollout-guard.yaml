# With podManagementPolicy: Parallel, a rollout ignores the disruption budget, and pods with lower ordinals that are down.
# This policy rejects the controller's deletion of a pod while another broker isn't ready. The controller retries, and
# reports the message in an event of the StatefulSet. People and evictions can still delete pods.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: catamaran-rollout-guard
  labels:
    app.kubernetes.io/name: catamaran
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
# Don't delete this binding. An API server stops updating its copy of the StatefulSets when their last binding is
# deleted, until it restarts: https://github.com/kubernetes/kubernetes/issues/130887
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: catamaran-rollout-guard
  labels:
    app.kubernetes.io/name: catamaran
spec:
  policyName: catamaran-rollout-guard
  validationActions: [Deny]
  paramRef: {name: catamaran, parameterNotFoundAction: Allow}
  matchResources:
    objectSelector:
      matchLabels:
        app.kubernetes.io/name: catamaran
