# Kubernetes drains nodes one broker at a time. A broker that isn't ready might still vote and lead partitions.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: IfHealthyBudget
  selector:
    matchLabels: {{- include "catamaran.selector" . | nindent 6 }}
