# docs/operate/sizing.md explains these sizes.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: catamaran
spec:
  template:
    spec:
      containers:
        - name: broker
          resources:
            requests:
              cpu: "2"
              memory: 4Gi
            limits:
              memory: 8Gi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 200Gi
