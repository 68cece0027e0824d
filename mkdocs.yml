# The manual as a site. docs/site/README.md says how to build it.
site_name: Catamaran
site_dir: build/site
strict: true
use_directory_urls: false  # so that links also work without a server
theme:
  name: null
  custom_dir: docs/site/theme
  search_index_only: true
hooks: [docs/site/hook.py]
watch: [README.md, CHANGELOG.md, SECURITY.md, CONTRIBUTING.md, ARCHITECTURE.md]
validation:
  absolute_links: warn
  anchors: warn
  unrecognized_links: warn
markdown_extensions:
  - sane_lists
  - toc: {anchorlink: true}
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tasklist

# Paths are from the root of the repository.
nav:
  - Start:
      - Overview: README.md
      - Tutorial: docs/tutorial.md
      - Install: docs/install.md
      - Known problems: docs/known-problems.md
      - Performance: docs/performance.md
      - Fault test: docs/reliability.md
      - Pages by goal: docs/README.md
  - Concepts:
      - How it works: docs/concepts/how-it-works.md
      - Guarantees: docs/concepts/guarantees.md
      - Durability and retention: docs/durability.md
      - Clusters: docs/cluster.md
      - Replicas: docs/replication.md
      - Compaction: docs/compaction.md
      - Glossary: docs/glossary.md
  - Develop:
      - Kafka clients: docs/kafka.md
      - Client libraries and C++: client/README.md
      - Python: client/python/README.md
      - Go: client/go/README.md
      - Java: client/java/README.md
      - Node: client/node/README.md
      - HTTP and curl: docs/http.md
      - Consumer groups: docs/consuming.md
      - Queues: docs/queues.md
      - Transactions: docs/transactions.md
      - Schemas: docs/schemas.md
      - Recipes without Java: docs/recipes.md
      - Producing with stubs: docs/producing.md
      - Write a library: client/protocol.md
  - Operate:
      - Production checklist: docs/operate/production-checklist.md
      - Sizing: docs/operations/sizing.md
      - First start: docs/operations/first-start.md
      - Kubernetes: docs/operations/kubernetes.md
      - Security and authentication: docs/security.md
      - Threat model: SECURITY.md
      - Console: docs/console.md
      - Restart, upgrade and scale: docs/operations/brokers.md
      - The cluster as a file: docs/operations/cluster-file.md
      - Undo a mistake: docs/operations/undo.md
      - Backup and restore: docs/operations/backup.md
      - Tiered storage: docs/tiering.md
      - Migrate from Kafka: docs/move-from-kafka.md
      - A second data center: docs/operations/second-data-center.md
      - Mirrors: docs/mirrors.md
  - Troubleshoot:
      - By symptom: docs/troubleshoot/README.md
      - Health findings: docs/troubleshoot/health-findings.md
      - Alerts: docs/operations/alerts.md
      - Full disk: docs/operations/disk-full.md
      - Wrong clock: docs/operations/clocks.md
      - Disaster recovery: docs/troubleshoot/disaster-recovery.md
      - Lost majority: docs/quorum-recovery.md
  - Reference:
      - Commands: docs/reference/commands.md
      - Exit codes and formats: docs/reference/command-line.md
      - Settings: docs/configuration.md
      - Metrics: docs/metrics.md
      - Errors: docs/errors.md
      - gRPC calls: docs/reference/grpc.md
      - Feature levels: docs/reference/feature-levels.md
      - Changelog: CHANGELOG.md
  - Internals:
      - Contributing: CONTRIBUTING.md
      - Architecture: ARCHITECTURE.md
      - Tests: tests/README.md
      - Formats: docs/formats.md
      - Invariants: docs/invariants.md
      - This site: docs/site/README.md
