apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: catamaran
spec:
  serviceName: catamaran-peers
  replicas: 3
  # Start all brokers at once, because none becomes ready before a majority is running.
  # A rollout then ignores other brokers that are down, unless components/rollout-guard makes it wait.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      partition: 0
  # A broker must stay ready for this long before the next one is restarted, and hands it partitions. By then, the DNS
  # caches of clients, usually of 30 s, have its new address.
  minReadySeconds: 35
  # The volume of a broker is kept when the broker is removed.
  # docs/operate/kubernetes.md explains when you can delete a claim.
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: catamaran
  template:
    spec:
      serviceAccountName: catamaran
      automountServiceAccountToken: false
      enableServiceLinks: false
      # After SIGTERM, the broker moves its leadership, answers open requests and closes its logs within shutdown.timeout_ms.
      terminationGracePeriodSeconds: 120
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        # Change the owner of the volume only once, not of each file at every start.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        # Two brokers on one machine would fail together. With fewer than three machines, a broker waits for another one.
        # Distribute the brokers over zones as evenly as their volumes allow.
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          # A node that brokers can't use, such as one of the control plane, doesn't count as an empty one.
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: catamaran
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: catamaran
      containers:
        - name: broker
          image: catamaran
          args: ["--config=/etc/catamaran/broker.toml"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: BROKER_POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            # A new broker gets its id from the pod's ordinal. Then its volume has the id, and the broker rejects any other.
            - name: CATAMARAN_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            # Empty where Kubernetes doesn't copy the node's label to its pods (before 1.35).
            - name: CATAMARAN_NODE_RACK
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['topology.kubernetes.io/zone']
            # Kafka's clients get the same host, with the port of listen.kafka.
            - name: CATAMARAN_ADVERTISED_CLIENT
              value: $(POD_NAME).catamaran-peers.$(POD_NAMESPACE).svc:7400
            # Not names, for which a DNS cache keeps a replaced pod's old address. The brackets are for IPv6.
            - name: CATAMARAN_ADVERTISED_PEER
              value: "[$(BROKER_POD_IP)]:7402"
            - name: CATAMARAN_ADVERTISED_REPLICATION
              value: "[$(BROKER_POD_IP)]:7403"
            # The first voters. Only brokers that aren't in a cluster yet read this list. All further brokers join through them.
            - name: CATAMARAN_CLUSTER_FOUNDERS
              value: >-
                0@catamaran-0.catamaran-peers.$(POD_NAMESPACE).svc:7402,
                1@catamaran-1.catamaran-peers.$(POD_NAMESPACE).svc:7402,
                2@catamaran-2.catamaran-peers.$(POD_NAMESPACE).svc:7402
          ports:
            - name: client
              containerPort: 7400
            - name: http
              containerPort: 7401
            - name: peer
              containerPort: 7402
            - name: replication
              containerPort: 7403
            - name: kafka
              containerPort: 9092
          # The probes don't depend on the quorum or on other brokers. Otherwise, Kubernetes would restart healthy brokers
          # when others fail, just when they are needed most.
          startupProbe:
            httpGet:
              path: /startupz
              port: http
            periodSeconds: 1
            # One day. A restart would only start the recovery of large logs over.
            failureThreshold: 86400
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            # A rollout learns from this probe that a broker has stopped or is back.
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3
          # No limit of processor time, because a throttled broker misses its heartbeats.
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /var/lib/catamaran
            - name: config
              mountPath: /etc/catamaran
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: catamaran
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
