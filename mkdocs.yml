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
      - Pages by goal: docs/README.md
      - Tutorial: docs/start/tutorial.md
      - Install: docs/start/install.md
      - Known problems: docs/start/known-problems.md
      - Performance: docs/start/performance.md
      - Fault test: docs/start/reliability.md
  - Concepts:
      - How it works: docs/concepts/how-it-works.md
      - Guarantees: docs/concepts/guarantees.md
      - Durability and retention: docs/concepts/durability.md
      - Clusters: docs/concepts/cluster.md
      - Replicas: docs/concepts/replication.md
      - Damaged files: docs/concepts/damage.md
      - Compaction: docs/concepts/compaction.md
      - Glossary: docs/concepts/glossary.md
  - Develop:
      - Kafka clients: docs/develop/kafka.md
      - Client libraries and C++: client/README.md
      - Python: client/python/README.md
      - Go: client/go/README.md
      - Java: client/java/README.md
      - Node: client/node/README.md
      - gRPC in any language: docs/develop/grpc.md
      - HTTP and curl: docs/develop/http.md
      - Consumer groups: docs/develop/consuming.md
      - Queues: docs/develop/queues.md
      - Jobs for later: docs/develop/jobs.md
      - Transactions: docs/develop/transactions.md
      - Tables: docs/develop/tables.md
      - Schemas: docs/develop/schemas.md
      - Recipes without Java: docs/develop/recipes.md
      - Producing with stubs: docs/develop/producing.md
      - Write a library: client/protocol.md
  - Operate:
      - Production checklist: docs/operate/production-checklist.md
      - Sizing: docs/operate/sizing.md
      - First start: docs/operate/first-start.md
      - Kubernetes: docs/operate/kubernetes.md
      - Security and authentication: docs/operate/security.md
      - Threat model: SECURITY.md
      - Monitoring: docs/operate/monitoring.md
      - Console: docs/operate/console.md
      - Restart and scale: docs/operate/brokers.md
      - Upgrades: docs/operate/upgrades.md
      - The cluster as a file: docs/operate/cluster-file.md
      - Undo a mistake: docs/operate/undo.md
      - Backup and restore: docs/operate/backup.md
      - Large records: docs/operate/large-records.md
      - Tiered storage: docs/operate/tiering.md
      - Migrate from Kafka: docs/operate/move-from-kafka.md
      - Translate a server.properties: docs/operate/server-properties.md
      - A second data center: docs/operate/second-data-center.md
      - Mirrors: docs/operate/mirrors.md
  - Troubleshoot:
      - By symptom: docs/troubleshoot/README.md
      - Health findings: docs/troubleshoot/health-findings.md
      - Alerts: docs/troubleshoot/alerts.md
      - Full disk: docs/troubleshoot/disk-full.md
      - Wrong clock: docs/troubleshoot/clocks.md
      - Disaster recovery: docs/troubleshoot/disaster-recovery.md
      - Lost majority: docs/troubleshoot/quorum-recovery.md
      - Repair tiered topics: docs/troubleshoot/repair-bucket.md
      - Restore from the bucket: docs/troubleshoot/restore-from-bucket.md
      - Data that was set aside: docs/troubleshoot/set-aside.md
      - Inspect a partition's files: docs/troubleshoot/inspect-log.md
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
