# One small broker for development. Its data is lost if its volume is lost.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../../base

components:
  # Brokers start only with TLS and logins, or with this. It opens the cluster to whoever reaches a pod.
  # - ../../components/open

patches:
  - path: stateful-set.yaml
