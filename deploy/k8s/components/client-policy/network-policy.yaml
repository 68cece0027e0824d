apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: catamaran
spec:
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: catamaran
    - from:
        - podSelector:
            matchLabels:
              catamaran-client: "true"
          namespaceSelector: {}
      ports:
        - port: client
        - port: kafka
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
          namespaceSelector: {}
      ports:
        - port: http
