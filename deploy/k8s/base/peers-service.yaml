# Gives each broker a DNS name, also before it is ready, because brokers must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: catamaran-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: catamaran
  ports:
    - name: client
      port: 7400
      targetPort: client
    - name: http
      port: 7401
      targetPort: http
    - name: peer
      port: 7402
      targetPort: peer
    - name: replication
      port: 7403
      targetPort: replication
    - name: kafka
      port: 9092
      targetPort: kafka
