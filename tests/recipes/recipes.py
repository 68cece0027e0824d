"""What the tests of client/examples/recipes share. They take the arguments of tests/kafka/harness.py."""

import json
import os
import pathlib
import re
import subprocess
import sys
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path += [str(ROOT / "tests/harness"), str(ROOT / "tests/kafka")]
import brokers  # noqa: E402

FOLDER = ROOT / "client/examples/recipes"


def python_of(recipe: str) -> pathlib.Path:
    """An interpreter that has the recipe's pinned packages."""
    subprocess.run([ROOT / "tests/recipes/fetch.sh", recipe], check=True)
    return ROOT / "build/recipes" / recipe / "venv/bin/python"


def with_command_line(cluster: brokers.Cluster, folder: pathlib.Path | None = None) -> list[str]:
    """The start of a command for which `catamaran` uses this cluster. A program in `folder` replaces the real one."""
    return ["env", f"PATH={folder or os.path.dirname(brokers.CATAMARAN)}:{os.environ['PATH']}",
            f"CATAMARAN_BROKERS={','.join(broker.client for broker in cluster.brokers)}"]


def produce(cluster: brokers.Cluster, topic: str, records: list[dict[str, Any]]) -> None:
    cluster.run("produce", topic, "--json", stdin="\n".join(map(json.dumps, records)))


def leader_of(cluster: brokers.Cluster, topic: str, partition: int) -> brokers.Broker:
    node: int = cluster.ask("topic", "describe", topic)["topics"][0]["partitions"][partition]["leader"]
    return cluster.brokers[node - 1]


def sql_of_page(start: str) -> str:
    """The block of SQL in docs/develop/recipes.md that has this start."""
    blocks: list[str] = re.findall(r"```sql\n(.*?)```", (ROOT / "docs/develop/recipes.md").read_text(), re.DOTALL)
    (block,) = (block for block in blocks if block.startswith(start))
    return block
