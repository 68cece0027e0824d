# Three brokers on three machines, in three zones if there are that many.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../../base

components:
  # Brokers start only with TLS and logins, or with this. It opens the cluster to whoever reaches a pod.
  # - ../../components/open
  # A rollout waits while another broker isn't ready. Needs Kubernetes 1.30, and rights to create admission policies.
  - ../../components/rollout-guard
  # Protects the ports between brokers, if the cluster's network enforces policies.
  - ../../components/network-policy
  # Then clients need the label catamaran-client: "true", and Prometheus app.kubernetes.io/name: prometheus.
  # - ../../components/client-policy
  # Needs the Prometheus operator.
  # - ../../components/pod-monitor

patches:
  - path: stateful-set.yaml
