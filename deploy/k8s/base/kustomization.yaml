# A cluster of three brokers. Apply one of the overlays in deploy/k8s/overlays, as docs/operate/kubernetes.md explains.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

labels:
  - pairs:
      app.kubernetes.io/name: catamaran
    includeTemplates: true

resources:
  - service-account.yaml
  - peers-service.yaml
  - client-service.yaml
  - disruption-budget.yaml
  - stateful-set.yaml

# A changed file gets a new name, which restarts the brokers one after the other.
configMapGenerator:
  - name: catamaran
    files:
      - broker.toml

images:
  - name: catamaran
    newName: ghcr.io/catamaran-log/catamaran
    newTag: 0.6.0
