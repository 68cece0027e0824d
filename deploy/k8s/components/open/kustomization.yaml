# Lets the brokers start without TLS and logins. Whoever reaches a pod can then read, change and delete everything.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: stateful-set.yaml
