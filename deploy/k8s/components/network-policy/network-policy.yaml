# Allows only brokers to connect to the ports for other brokers, because these ports have no encryption and no
# authentication. All pods can connect to the ports for clients and probes. components/client-policy restricts that.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: catamaran
  labels:
    app.kubernetes.io/name: catamaran
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: catamaran
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: catamaran
    - ports:
        - port: client
        - port: kafka
        - port: http
