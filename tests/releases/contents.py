"""What a cluster holds, as its command line shows it. A release and today's version must see the same."""

import pathlib
import subprocess
from typing import Any

import brokers

HERE = pathlib.Path(__file__).resolve().parent
PASSWORD = "of-the-stored-user"
# The stored offsets are older than the time after which unused ones are forgotten.
FLAGS = ["--groups.offsets_retention_ms=315360000000"]


def releases() -> dict[str, str]:
    """The commit of each released version, the latest first."""
    rows = (line.split() for line in (HERE.parents[1] / "CHANGELOG.md").read_text().splitlines())
    return {row[1]: row[3] for row in rows if len(row) > 4 and row[0] == row[4] == "|" and row[1][0].isdigit()}


def flags_of(version: str) -> list[str]:
    return FLAGS + (["--security.login=optional"] if has_security(version) else [])


def has_security(version: str) -> bool:
    """With it came transactions, queues, schemas and the journal."""
    return version not in ("0.1.0", "0.2.0")


def has_bucket_and_mirror(version: str) -> bool:
    return has_security(version) and version != "0.3.0"


def has_holes(version: str) -> bool:
    """Whether a damaged log opens, and is repaired from other replicas."""
    return has_bucket_and_mirror(version)


def add_bucket_and_source(cluster: brokers.Cluster) -> brokers.Cluster:
    """Gives a stopped cluster its folder `bucket`, and a mirror's source `old`. Returns the source, not started."""
    bucket, sources = cluster.directory / "bucket", cluster.directory / "sources"
    bucket.mkdir(exist_ok=True)
    sources.mkdir()
    source = cluster.push(brokers.Cluster(1, kafka=True))
    source.brokers[0].data = cluster.directory / "source"
    (sources / "old.toml").write_text(f'brokers = "{source.brokers[0].kafka}"\ntls = false\n')
    for broker in cluster.brokers:
        broker.flags += [f"--tier.url=file://{bucket}", "--tier.upload_after_ms=1s", f"--mirror.sources={sources}"]
    return source


def tier_of(cluster: brokers.Cluster) -> Any:
    return cluster.ask("tier", "describe", "tiered")["topics"][0]["partitions"][0]


def mirror_of(cluster: brokers.Cluster) -> Any:
    return cluster.ask("mirror", "describe", "old")["mirrors"][0]


def records_of(cluster: brokers.Cluster, topic: str) -> list[str]:
    lines = cluster.run("consume", topic, "--offset", "start:end", "-f", "%p %k %o %T %v\\n",
                        *brokers.allow_partial()).splitlines()
    if topic == "compacted":  # compaction can run at any time
        lines = list({tuple(line.split()[:2]): line for line in lines}.values())
    return sorted(lines)


def all_records(cluster: brokers.Cluster) -> dict[str, list[str]]:
    """By topic. Each record has its length in place of the dots that pad it."""
    return {topic["name"]: [f"{len(each)} {each.rstrip('.')}" for each in records_of(cluster, topic["name"])]
            for topic in cluster.ask("topic", "list")["topics"]}


def offsets_of(cluster: brokers.Cluster, group: str) -> list[list[Any]]:
    offsets = cluster.ask("group", "describe", group)["groups"][0]["offsets"]
    return sorted([each["topic"], each["partition"], each["offset"]] for each in offsets)


def logs_in(cluster: brokers.Cluster) -> bool:
    settings = ("security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512", "sasl.username=ada",
                f"sasl.password={PASSWORD}")
    command = ["kcat", "-L", "-b", cluster.brokers[0].kafka, *(f"-X{each}" for each in settings)]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def observe(cluster: brokers.Cluster, version: str) -> dict[str, Any]:
    seen: dict[str, Any] = {}
    for listed in cluster.ask("topic", "list")["topics"]:
        topic = cluster.ask("topic", "describe", listed["name"])["topics"][0]
        seen[f"topic {topic['name']}"] = {
            "id": topic["topic_id"],
            "settings": {each["name"]: each["value"] for each in topic["configs"] if each["origin"] != "default"},
            "records": records_of(cluster, topic["name"])}
    seen["group"] = offsets_of(cluster, "billing")
    if has_security(version):
        brokers.wait_for("the login of the stored user", lambda: logs_in(cluster))
        seen["waiting"] = cluster.ask("queue", "list")["queues"][0]["waiting"]
        for words in ("user list", "acl list", "quota list", "schema get avro", "schema get protobuf",
                      "schema get json"):
            seen[words] = cluster.ask(*words.split())
    if has_bucket_and_mirror(version):
        seen["uploaded"] = tier_of(cluster)["uploaded_offset"]
        mirror = mirror_of(cluster)
        seen["mirror"] = {name: mirror[name] for name in ("cluster_id", "selected_topics", "selected_groups")}
        seen["is promoted"] = {each["topic"]: each["state"] == "promoted" for each in mirror["topics"]}
        seen["copied group"] = offsets_of(cluster, "copied")
    return seen
