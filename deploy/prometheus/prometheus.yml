# Scrapes the three brokers that `catamaran dev start` runs on this machine. Replace them with the addresses of yours.
#
#   prometheus --config.file=deploy/prometheus/prometheus.yml
# Alerts and dashboards need this job name, and one target for each broker.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - catamaran.rules.yml

scrape_configs:
  - job_name: catamaran
    # Where logins are required, both jobs need:
    #   scheme: https
    #   tls_config: {ca_file: ca.pem}
    #   basic_auth: {username: prometheus, password_file: prometheus.password}
    static_configs:
      - targets: ["127.0.0.1:7401", "127.0.0.1:7411", "127.0.0.1:7421"]

  # These metrics have one series per partition (docs/metrics.md). Scrape them less often, and only if you need them.
  - job_name: catamaran-detail
    metrics_path: /metrics/detail
    scrape_interval: 1m
    static_configs:
      - targets: ["127.0.0.1:7401", "127.0.0.1:7411", "127.0.0.1:7421"]
