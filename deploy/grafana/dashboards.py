#!/usr/bin/env python3
"""Writes the JSON files of the dashboards from the tables below. Import them into Grafana 9 or newer.

  dashboards.py           writes them  dashboards.py --check   fails if a file isn't up to date

A panel is (title, unit, queries). A query is an expression and the name of its line. A title alone starts a row.
"""

import json
import pathlib
import sys

FOLDER = pathlib.Path(__file__).resolve().parent
COLUMNS = 24
PANELS_A_ROW = 3
HEIGHT = 8
# Selectors of the queries: the job of one cluster, and the brokers that are selected above the panels.
CLUSTER = 'job="$job"'
BROKERS = 'job="$job", instance=~"$instance"'


def quantiles(metric, by="instance"):
    """The 99th percentile and the median."""
    rate = f"rate(catamaran_{metric}_seconds_bucket{{{BROKERS}}}[$__rate_interval])"
    return [(f"histogram_quantile({quantile}, sum by ({by}, le) ({rate}))", f"{{{{{by}}}}} p{name}")
            for quantile, name in ((0.99, 99), (0.5, 50))]


def rate(metric, selector=BROKERS):
    return f"rate(catamaran_{metric}{{{selector}}}[$__rate_interval])"


def by_instance(metric):
    return [(f"catamaran_{metric}{{{BROKERS}}}", "{{instance}}")]


def by_group(metric):
    """Only the group coordinator reports it."""
    return [(f"max by (group) (catamaran_{metric}{{{CLUSTER}}})", "{{group}}")]


def by_queue(metric):
    """Only the queue's coordinator reports it."""
    return [(f"max by (queue) (catamaran_queue_{metric}{{{CLUSTER}}})", "{{queue}}")]


def by_table(metric):
    """Each broker reports it for the partitions that it leads."""
    return [(f"sum by (topic) (catamaran_table_{metric}{{{CLUSTER}, {TOPIC}}})", "{{topic}}")]


def of_cluster(*metrics):
    """Every broker reports it for the whole cluster. The panel shows the highest value."""
    return [(f"max(catamaran_{metric}{{{CLUSTER}}})", name) for metric, name in metrics]


# Metrics of partitions come from /metrics/detail, which is another job. So these queries don't select the job.
TOPIC = 'topic=~"$topic"'

# Panels with values below zero.
LOWEST = {"Leader (-1: none)": -1}

DASHBOARDS = {
    "overview": ("Catamaran: overview", [
        ("Reachable brokers", "short", [(f"sum(up{{{CLUSTER}}})", "up"), (f"count(up{{{CLUSTER}}})", "all")]),
        ("Brokers by state", "short", [(f"max by (state) (catamaran_brokers{{{CLUSTER}}})", "{{state}}")]),
        ("Partitions with problems", "short", of_cluster(
            ("partition_leaderless", "without a leader"), ("partition_under_min_isr", "below min.insync.replicas"),
            ("partition_under_replicated", "under-replicated"))),
        ("Active controllers (should be 1)", "short", [(
            f"sum(catamaran_controller_is_active{{{CLUSTER}}})", "active")]),
        ("Partition leaders", "short", by_instance("partitions")),
        ("Topics and partitions", "short", of_cluster(
            ("metadata_topics", "topics"), ("metadata_partitions", "partitions"))),
        ("Traffic",),
        ("Written", "Bps", [(rate("produce_bytes_total"), "{{instance}}")]),
        ("Read", "Bps", [(rate("fetch_bytes_total"), "{{instance}}")]),
        ("Records written", "cps", [(rate("produce_records_total"), "{{instance}}")]),
        ("Time to acknowledge a batch", "s", quantiles("produce_duration")),
        ("Failed requests", "cps", [(
            f'sum by (method, code) (rate(catamaran_rpc_requests_total{{{BROKERS}, code!="OK"}}[$__rate_interval]))',
            "{{method}} {{code}}")]),
        ("Requests rejected because of a limit", "cps", [(rate("rpc_refused_overload_total"), "{{instance}}")]),
        ("Disks",),
        ("Free disk space", "percentunit", [(
            f"catamaran_storage_free_bytes{{{BROKERS}}} / catamaran_storage_total_bytes{{{BROKERS}}}",
            "{{instance}}")]),
        ("Size of the partition logs", "bytes", by_instance("log_size_bytes")),
        ("Time of a sync to disk", "s", quantiles("log_fsync_duration")),
        ("Tiered storage",),
        ("Size in the bucket", "bytes", [(f"sum(catamaran_tier_bucket_bytes{{{CLUSTER}}})", "all topics")]),
        ("Not uploaded yet", "bytes", by_instance("tier_pending_bytes")),
        ("Upload lag", "s", by_instance("tier_upload_lag_seconds")),
        ("Traffic of the bucket", "Bps", [(f"sum({rate(f'tier_{way}_bytes_total')})", way)
                                          for way in ("uploaded", "downloaded")]),
        ("Requests to the bucket", "cps", [(f"sum({rate('tier_requests_total')})", "all"),
                                           (f"sum({rate('tier_errors_total')})", "failed")]),
        ("Problems of tiering", "short", [
            (f"sum(catamaran_tier_partitions_stalled{{{CLUSTER}}})", "stalled partitions"),
            (f"sum(catamaran_tier_partitions_damaged{{{CLUSTER}}})", "damaged partitions"),
            *of_cluster(("tier_bucket_contested", "contested bucket"))]),
        ("Mirrors",),
        ("Lag of mirrors", "short", by_instance("mirror_lag_records")),
        ("Lag time of mirrors", "s", by_instance("mirror_lag_seconds")),
        ("Problems of mirrors", "short", [
            (f"sum(catamaran_mirror_partitions_stopped{{{CLUSTER}}})", "stopped partitions"),
            *of_cluster(("mirrors_differing", "differing mirrors"))]),
    ]),
    "quorum": ("Catamaran: metadata quorum", [
        ("Leader (-1: none)", "short", by_instance("quorum_leader_id")),
        ("Term", "short", by_instance("quorum_term")),
        ("Voters", "short", by_instance("quorum_voters")),
        ("Leader changes", "short", [(
            f"increase(catamaran_quorum_leader_changes_total{{{BROKERS}}}[$__rate_interval])", "{{instance}}")]),
        ("Time without a leader", "s", quantiles("quorum_leaderless_duration")),
        ("Has a known leader (1: yes)", "short", by_instance("quorum_has_leader")),
        ("Metadata log",),
        ("Committed index", "short", by_instance("quorum_commit_index")),
        ("Committed entries not applied yet", "short", [(
            f"catamaran_quorum_commit_index{{{BROKERS}}} - catamaran_quorum_applied_index{{{BROKERS}}}",
            "{{instance}}")]),
        ("Lag behind the leader, in entries", "short", [(
            f"catamaran_quorum_follower_lag_entries{{{CLUSTER}}}", "broker {{peer}}")]),
        ("Metadata changes by outcome", "cps", [(
            f"sum by (outcome) (rate(catamaran_metadata_commands_total{{{BROKERS}}}[$__rate_interval]))",
            "{{outcome}}")]),
        ("Waiting metadata changes", "short", by_instance("metadata_pending_commands")),
        ("Open metadata watches", "short", by_instance("metadata_watchers")),
        ("Metadata of the brokers",),
        ("Takes part in the quorum (0: stopped after a failure)", "short", by_instance("metadata_healthy")),
        ("Differs from the controller's (should be 0)", "short", by_instance("metadata_state_differs")),
        ("Revision", "short", by_instance("metadata_revision")),
    ]),
    "topics": ("Catamaran: topics", [
        ("Records written", "cps", [(
            f"sum by (topic) (rate(catamaran_partition_produced_records_total{{{TOPIC}}}[$__rate_interval]))",
            "{{topic}}")]),
        ("Size of all replicas", "bytes", [(
            f"sum by (topic) (catamaran_partition_log_size_bytes{{{TOPIC}}})", "{{topic}}")]),
        ("Stored offsets", "short", [(
            f"sum by (topic) ((catamaran_partition_high_watermark{{{TOPIC}}}"
            f" - catamaran_partition_log_start_offset{{{TOPIC}}}) and catamaran_partition_is_leader{{{TOPIC}}} == 1)",
            "{{topic}}")]),
        ("In-sync replicas", "short", [(
            f"min by (topic, partition) (catamaran_partition_in_sync_replicas{{{TOPIC}}})",
            "{{topic}}-{{partition}}")]),
        ("Lag of the followers, in records", "short", [(
            f"max by (topic, partition, follower) (catamaran_partition_follower_lag_records{{{TOPIC}}})",
            "{{topic}}-{{partition}} at broker {{follower}}")]),
        ("Partition leaders by broker", "short", [(
            f"sum by (instance) (catamaran_partition_is_leader{{{TOPIC}}})", "{{instance}}")]),
        ("Tables",),
        ("Keys", "short", by_table("keys")),
        ("Memory of keys and values", "bytes", by_table("bytes")),
        ("Use of limits.table_bytes", "percentunit", [(
            f"catamaran_table_memory_bytes{{{CLUSTER}}} / catamaran_table_memory_limit_bytes{{{CLUSTER}}}",
            "{{instance}}")]),
        ("Calls and expiries of all tables", "cps", [
            (f"sum({rate(f'table_{metric}_total', CLUSTER)})", name)
            for metric, name in (("writes", "stored writes"), ("conflicts", "failed conditions"),
                                 ("refusals", "refused for memory"), ("leases_expired", "expired leases"))]),
        ("Leases", "short", by_table("leases")),
        ("Remembered request ids", "short", by_table("request_ids")),
        ("Partitions that are loading", "short", by_table("partitions_loading")),
        ("Partitions that are full", "short", by_table("partitions_full")),
        ("Misplaced keys", "short", by_table("misplaced_keys")),
    ]),
    "groups": ("Catamaran: consumer groups", [
        ("Lag, in records", "short", by_group("group_lag_records")),
        ("Age of the oldest unread record", "s", by_group("group_lag_seconds")),
        ("Members", "short", by_group("group_members")),
        ("Rebalances", "cps", [(rate("group_rebalances_total"), "{{instance}}")]),
        ("Time to commit offsets", "s", quantiles("group_commit_duration")),
        ("Queues",),
        ("Waiting records", "short", by_queue("waiting_records")),
        ("Age of the oldest unfinished record", "s", by_queue("oldest_age_seconds")),
        ("Dead records", "short", by_queue("dead_records")),
        ("Locked records", "short", by_queue("locked_records")),
        ("Queues that are held up", "short", by_queue("held_up")),
        ("Records behind open transactions", "short", by_queue("behind_transactions_records")),
        ("Workers", "short", by_queue("workers")),
        ("Accepted records in the last minute", "short", by_queue("accepted_last_minute")),
        ("Failed attempts in the last minute", "short", by_queue("failed_last_minute")),
        ("Records that died in the last minute", "short", by_queue("died_last_minute")),
        ("Outcomes of deliveries", "cps", [(f"sum({rate(f'queue_{end}_total')})", end.replace("_", " "))
                                           for end in ("accepted", "released", "locks_expired", "dead_letters")]),
        ("Time to store settlements", "s", quantiles("queue_store_duration")),
        ("Scheduled records", "short", by_queue("scheduled_records")),
        ("Queues with jobs at risk", "short", by_queue("jobs_at_risk")),
        ("Records that weren't delivered", "cps", [
            (f"sum({rate(f'queue_{metric}_total')})", cause)
            for metric, cause in (("expired_records", "expired"), ("invalid_times", "invalid time"),
                                  ("filtered", "filtered out"))]),
        ("Transactions",),
        ("Ended transactions", "cps", [(f"sum({rate(f'transactions_{end}_total')})", end.replace("_", " "))
                                       for end in ("committed", "aborted", "timed_out")]),
        ("Open transactions in partitions and groups", "short", by_instance("transactions_open")),
        ("Age of the oldest open transaction", "s", by_instance("transaction_oldest_open_seconds")),
    ]),
    "node": ("Catamaran: brokers", [
        ("Processor cores in use", "short", [(rate("cpu_seconds_total"), "{{instance}}")]),
        ("Memory", "bytes", by_instance("resident_memory_bytes")),
        ("Open files", "percentunit", [(
            f"catamaran_open_files{{{BROKERS}}} / catamaran_open_files_max{{{BROKERS}}}", "{{instance}}")]),
        ("Started at", "dateTimeAsIso", [(
            f"catamaran_node_incarnation_start_timestamp_seconds{{{BROKERS}}} * 1000", "{{instance}}")]),
        ("Stopping (1: yes)", "short", by_instance("node_draining")),
        ("Version", "short", [(f"count by (version) (catamaran_build_info{{{CLUSTER}}})", "{{version}}")]),
        ("Requests",),
        ("Requests in progress", "short", by_instance("rpc_inflight")),
        ("Bytes of requests in progress", "bytes", by_instance("rpc_inflight_bytes")),
        ("Open streams", "short", by_instance("rpc_open_streams")),
        ("Requests by method", "cps", [(
            f"sum by (method) (rate(catamaran_rpc_requests_total{{{BROKERS}}}[$__rate_interval]))", "{{method}}")]),
        ("99th percentile of the response time, by method", "s", quantiles("rpc_request_duration", "method")[:1]),
        ("Reads waiting for records", "short", by_instance("fetch_parked")),
        ("Partition logs",),
        ("Time of a write", "s", quantiles("log_append_duration")),
        ("Time of a sync to disk", "s", quantiles("log_fsync_duration")),
        ("Time of a read from disk", "s", quantiles("fetch_disk_duration")),
        ("Open logs", "short", by_instance("logs_open")),
        ("Failed logs", "short", by_instance("logs_failed")),
        ("Lag of the followers, in records", "short", by_instance("replication_lag_records")),
    ]),
}

DATASOURCE = {"type": "prometheus", "uid": "${datasource}"}


def variable(name, label, query, many):
    return {
        "name": name, "label": label, "type": "query", "datasource": DATASOURCE, "refresh": 2, "sort": 1,
        "query": {"query": query, "refId": name}, "definition": query, "multi": many, "includeAll": many,
        "current": {"text": "All", "value": "$__all"} if many else {},
    }


def variables(panels):
    used = json.dumps(panels)
    chosen = [{"name": "datasource", "label": "Prometheus", "type": "datasource", "query": "prometheus", "current": {}}]
    if "$job" in used:
        chosen.append(variable("job", "Cluster", "label_values(catamaran_build_info, job)", False))
    if "$instance" in used:
        chosen.append(variable("instance", "Broker", 'label_values(catamaran_build_info{job="$job"}, instance)', True))
    if "$topic" in used:
        chosen.append(variable("topic", "Topic", "label_values(catamaran_partition_log_end_offset, topic)", True))
    return chosen


def target(letter, expression, name):
    result = {"refId": letter, "datasource": DATASOURCE, "expr": expression, "legendFormat": name}
    if "catamaran_partition_" in expression:
        result["interval"] = "1m"  # as often as the metrics of partitions are fetched: a rate needs several
    return result


def panel(title, unit, queries, place):
    return {
        "type": "timeseries", "title": title, "datasource": DATASOURCE, "gridPos": place,
        "fieldConfig": {
            "defaults": {"unit": unit, "min": LOWEST.get(title, 0), "custom": {"fillOpacity": 10}}, "overrides": []},
        "options": {"legend": {"displayMode": "list", "placement": "bottom"}, "tooltip": {"mode": "multi"}},
        "targets": [target(chr(ord("A") + index), expression, name)
                    for index, (expression, name) in enumerate(queries)],
    }


def dashboard(name, title, rows):
    panels, column, top = [], 0, 0
    for row in rows:
        if len(row) == 1:
            top += HEIGHT if column else 0
            panels.append({"type": "row", "title": row[0], "collapsed": False, "panels": [],
                           "gridPos": {"x": 0, "y": top, "w": COLUMNS, "h": 1}})
            column, top = 0, top + 1
            continue
        width = COLUMNS // PANELS_A_ROW
        panels.append(panel(*row, {"x": column * width, "y": top, "w": width, "h": HEIGHT}))
        column += 1
        if column == PANELS_A_ROW:
            column, top = 0, top + HEIGHT
    for number, each in enumerate(panels, 1):
        each["id"] = number
    return {
        "uid": f"catamaran-{name}", "title": title, "tags": ["catamaran"], "schemaVersion": 37, "version": 1,
        "editable": True, "refresh": "30s", "time": {"from": "now-1h", "to": "now"}, "timezone": "",
        "links": [{"type": "dashboards", "tags": ["catamaran"], "title": "Catamaran", "asDropdown": True,
                   "keepTime": True, "includeVars": True}],
        "templating": {"list": variables(panels)}, "panels": panels,
    }


def text_of(board):
    """Returns JSON with one panel per line, so that diffs are readable."""
    panels = ",\n".join("  " + json.dumps(each) for each in board["panels"])
    rest = json.dumps({key: value for key, value in board.items() if key != "panels"})
    return f'{rest[:-1]}, "panels": [\n{panels}\n]}}\n'


def main():
    behind = []
    for name, (title, rows) in DASHBOARDS.items():
        path = FOLDER / f"{name}.json"
        text = text_of(dashboard(name, title, rows))
        if "--check" not in sys.argv[1:]:
            path.write_text(text)
        elif not path.exists() or path.read_text() != text:
            behind.append(path.name)
    if behind:
        print(f"{', '.join(behind)}: not up to date. Run deploy/grafana/dashboards.py")
    return 1 if behind else 0


if __name__ == "__main__":
    sys.exit(main())
