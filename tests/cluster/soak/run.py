#!/usr/bin/env python3
"""All features at once: a secured cluster of the latest release is upgraded, and then takes a storm (README.md).

Other flags go to fault_storm, such as --seed=2. Needs root, and exits with 77 without it.
"""

import argparse
import pathlib
import secrets
import shlex
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "harness"))
import brokers
import certificates

FOLDER = pathlib.Path(__file__).resolve().parent
ROOT = FOLDER.parents[2]
LASTING_PERCENT = 25
# The brokers' addresses in tests/harness/broker_group.cc.
BROKER_NAMES = (*certificates.BROKER_NAMES, *(f"IP:10.213.0.{node}" for node in range(1, 5)))
SECURITY = ("--security.profile=production", "--security.login=required", "--security.permissions=enforce",
            "--security.metrics_login=true", "--security.admins=User:CN=storm",
            *(f"--tls.{port}=required" for port in ("client", "kafka", "http", "brokers")))
# Small caches are full early, so they don't look like a leak.
SMALL_CACHES = ("--tier.cache_bytes=32MiB", "--limits.memory_bytes=512MiB")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--release", type=pathlib.Path, required=True,
                        help="the folder with the release's programs, which tests/releases/build.sh prints")
    parser.add_argument("--minutes", type=int, default=60, help="of faults, at least 2. Default: 60")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/release")
    parser.add_argument("--samples", type=pathlib.Path, default=ROOT / "build/soak-samples.tsv",
                        help="gets every measurement")
    options, others = parser.parse_known_args()
    if options.minutes < 2:
        parser.error("--minutes must be at least 2, or nothing is read from the bucket")
    build, release = options.build.resolve(), options.release.resolve()
    with brokers.Workspace() as workspace:
        password = workspace.directory / "password"
        password.write_text(secrets.token_hex(16))
        authority = certificates.Authority(workspace.directory)
        storm = authority.issue("storm")
        companion = (ROOT / "build/kafka/venv/bin/python", FOLDER / "companion.py", build, release, storm.ca, password,
                     options.samples.resolve())
        return subprocess.run(
            brokers.tied([
                build / "tests/cluster/cluster_faults", "fault_storm", build / "broker/catamarand", "--tier",
                "--tables", f"--from={release}/catamarand", f"--minutes={options.minutes}",
                f"--lasting={LASTING_PERCENT}", f"--companion={shlex.join(map(str, companion))}",
                "--listen.kafka={host}:9092", *authority.issue("broker", names=BROKER_NAMES).flags(), *SECURITY,
                f"--security.admin_password_file={password}", *SMALL_CACHES, *others]),
            env={**brokers.environment(), "CATAMARAN_CLIENT_CA": str(storm.ca), "CATAMARAN_CLIENT_KEY": str(storm.key),
                 "CATAMARAN_CLIENT_CERTIFICATE": str(storm.certificate)}, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
