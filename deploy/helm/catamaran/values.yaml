# docs/operate/kubernetes.md explains the chart. It installs three brokers, and needs a choice in `security`.

replicas: 3
# The first voters of the metadata quorum. All further brokers join through them. Never change it after the installation.
founders: 3

# For fewer than three nodes, as in kind, minikube or Docker Desktop. Brokers can share a node, and then fail together.
# In resources.requests, 500m then counts as 100m, and 1Gi as 256Mi. Other sizes stay.
smallCluster: false

# Kubernetes makes a rollout wait while another broker isn't ready. This installs a ValidatingAdmissionPolicy, on
# Kubernetes 1.30 and newer. Set it to false if you have rights only in your namespace. That removes no installed guard.
rolloutGuard: true
updateStrategy:
  # OnDelete: an upgrade restarts no broker, and a pod gets the change when you delete it. Use it to fix a broken pod,
  # or to replace all pods at once, which an upgrade from an old version needs (docs/operate/upgrades.md).
  type: RollingUpdate
  rollingUpdate:
    partition: 0  # pods with lower ordinals keep their version

image:
  repository: ghcr.io/catamaran-log/catamaran
  tag: ""  # empty: the chart's appVersion
  pullPolicy: ""  # empty: Kubernetes' default
  pullSecrets: []  # names

# docs/operate/sizing.md explains the sizes. No limit of processor time: a throttled broker misses its heartbeats.
# A broker sizes its caches by limits.memory. It sizes its threads by the node's cores, but for at most one core for
# each 256Mi of that limit. Requests don't count. config.threads.cores sets another number.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 2Gi
storage:
  size: 20Gi
  className: ""  # empty: the cluster's default

commonLabels: {}  # of all objects and pods, but not of the volume claims
podLabels: {}
podAnnotations: {}
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
serviceAccount:
  annotations: {}

# TLS on all ports. Set either certManager or secret. Brokers take renewed certificates without a restart.
tls:
  # cert-manager issues the certificates. Those between brokers come from an authority of this release alone.
  certManager: false
  # With certManager: who issues the certificate that clients see, such as {kind: ClusterIssuer, name: company}.
  # Empty: the authority of this release.
  issuerRef: {}
  # Your own secret with tls.crt and tls.key, which clients see, and ca.crt for the command line in the pods.
  secret: ""
  # Your own secret with tls.crt, tls.key and ca.crt, for connections between brokers. Empty: the one above.
  # Whoever has a certificate of that authority for the name broker.catamaran.internal is a broker.
  brokerSecret: ""
  # A secret whose ca.crt issues the certificates with which clients log in. Empty: clients can't log in that way.
  clientCaSecret: ""

security:
  # production: every port has TLS and logins. It needs adminSecret.
  # open: without adminSecret, whoever reaches a pod can read, change and delete everything.
  profile: production
  # A secret with the keys username and password of the first administrator. It needs TLS. With it, clients and
  # Prometheus must log in, and permissions are enforced.
  adminSecret: ""

# The bucket for tiered storage (docs/operate/tiering.md). Brokers store records there after `catamaran tier enable`.
# Encryption, the storage class and the checksum are keys of config.tier, such as config.tier.encryption.
tier:
  url: ""  # s3://BUCKET/PREFIX for Amazon, or https://HOST:PORT/BUCKET/PREFIX for another server. Empty: none
  region: ""  # s3:// needs it
  # A secret whose key `credentials` has the lines `aws_access_key_id = ...` and `aws_secret_access_key = ...`.
  # Brokers take new keys without a restart.
  # Empty: web identity. On EKS, set eks.amazonaws.com/role-arn in serviceAccount.annotations.
  keysSecret: ""
  # A secret whose ca.crt issues the server's certificate. Empty: the public authorities.
  caSecret: ""

# The clusters that mirrors can copy (docs/operate/mirrors.md).
mirror:
  # A secret with a key NAME.toml for each source, and a key for each password or certificate file that those name.
  # Brokers take changes without a restart. Empty: none
  sourcesSecret: ""

# Confluent's REST API, on port 8081 of the Service for clients. It has the TLS and the logins from above.
schemaRegistry:
  enabled: false

# The web console and the HTTP API, on port 7404 of the Service for clients. They have the TLS and the logins from above.
console:
  enabled: false
  hosts: []  # further names by which browsers reach it, such as that of your own proxy

# An Ingress to the console. With TLS, its controller must connect by HTTPS, which most take from an annotation.
ingress:
  enabled: false
  className: ""
  annotations: {}
  hosts: []  # such as {host: console.example}, with optional paths: [{path: /, pathType: Prefix}]
  tls: []  # such as {secretName: console-tls, hosts: [console.example]}
  # Without security.adminSecret, whoever reaches the Ingress can read all records. Set this to accept that.
  withoutLogin: false

# The listener `mesh`, on port 9096 of the Service for clients. Kafka's clients log in there without TLS, also with PLAIN
# and OAUTHBEARER. Enable it only if a service mesh encrypts all connections to that port. It needs security.adminSecret.
mesh:
  enabled: false

# Access from outside of Kubernetes: a Service for each broker, and the listeners outside_grpc and outside_kafka.
external:
  type: ""  # NodePort or LoadBalancer. Empty: off
  protocols: [grpc, kafka]
  # LoadBalancer: a broker advertises POD.DOMAIN, with these ports.
  domain: ""
  ports:
    grpc: 7404
    kafka: 9094
  # NodePort: a broker advertises this name of one or more nodes. Empty: its node's address, without TLS only.
  host: ""
  # NodePort: a broker's port is this plus its ordinal. They must end in 0, and there can be 10 brokers at most.
  firstNodePorts:
    grpc: 31400
    kafka: 31090
  annotations: {}  # of each Service
  sourceRanges: []  # LoadBalancer: the networks that can connect. Empty: all
  # Without security.adminSecret, whoever reaches these ports can read and delete everything. Set this to accept that.
  withoutLogin: false

networkPolicy:
  # Only brokers can connect to the ports between brokers.
  enabled: true
  # Clients inside need the label catamaran-client: "true", and Prometheus app.kubernetes.io/name: prometheus.
  restrictClients: false

# Needs the Prometheus operator.
podMonitor:
  enabled: false
  labels: {}
  # With security.adminSecret: a secret with username and password of a user that has Describe on the cluster.
  loginSecret: ""
  # With TLS: verify the brokers by ca.crt of their secret. false: by the authorities of Prometheus's system.
  caFromSecret: true

# The alerts and recording rules of deploy/prometheus. Needs the Prometheus operator. They cover all releases that a
# Prometheus scrapes, so enable them in one.
prometheusRule:
  enabled: false
  labels: {}

# Sections of broker.toml (docs/configuration.md). They take precedence over what the chart derives from the above.
# The chart refuses a setting that its version of the broker doesn't have. For a newer image, use extraEnv.
config:
  # With this, added brokers get their share of the data automatically. Each broker sends the copies for all moves at
  # this speed at most (docs/operate/brokers.md#rebalance-automatically).
  # cluster:
  #   rebalance_bytes_per_second: 50MiB
  log:
    format: json
  startup:
    # A rolling update continues with the next broker when this one's replicas are in sync again, or after this time.
    in_sync_timeout_ms: 30min
  shutdown:
    timeout_ms: 90s
# Must be more than config.shutdown.timeout_ms.
terminationGracePeriodSeconds: 120

# Further variables, volumes and mounts of the broker's container, such as for oidc.ca.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
