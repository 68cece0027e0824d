apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: catamaran
spec:
  template:
    spec:
      containers:
        - name: broker
          env:
            - name: CATAMARAN_SECURITY_PROFILE
              value: open
