# Clients connect here first, to any broker that is ready. Then they use the advertised addresses of the brokers.
apiVersion: v1
kind: Service
metadata:
  name: catamaran
spec:
  selector:
    app.kubernetes.io/name: catamaran
  ports:
    - name: client
      port: 7400
      targetPort: client
    - name: kafka
      port: 9092
      targetPort: kafka
