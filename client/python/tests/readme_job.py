"""Runs each example of README.md as a program, against a real broker: readme_job.py ADDRESS."""

import faulthandler
import pathlib
import re
import signal
import subprocess
import sys

from catamaran import Admin

# What each example prints, in their order. The one for TLS needs a closed cluster: test_security.py runs it.
OUTPUTS = [
    "'cars'",
    "offset 0",
    "b'parked'",
    "while paused: None\nresumed: Record(",
    "value=b'driving'",
    "b'line 2'",
    "b'sold'",
    "attempt 1",
    "washed b'car-2'",
    "scheduled at offset",
    "the limit is 80",
    "b'charging'",
    "topic='plates'",
    None,
    "RecordMetadata(",
]
ENDLESS = "b'parked'"  # Ctrl-C ends this one


def run(example: str, expected: str) -> None:
    pathlib.Path("example.py").write_text(example)
    with subprocess.Popen(
        [sys.executable, "-u", "example.py"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT
    ) as job:
        assert job.stdout is not None
        output = ""
        for line in job.stdout:
            output += line.decode()
            if expected == ENDLESS and expected in line.decode():
                job.send_signal(signal.SIGINT)
    assert expected in output and job.returncode == (-signal.SIGINT if expected == ENDLESS else 0), output


def main(address: str) -> None:
    readme = (pathlib.Path(__file__).resolve().parents[1] / "README.md").read_text()
    examples = re.findall(r"^```python\n(.*?)^```", readme, re.MULTILINE | re.DOTALL)
    assert len(examples) == len(OUTPUTS), "OUTPUTS needs one entry for each example"
    with Admin(address) as admin:
        admin.create_topic("config", partitions=1, configs={"table": "write"})
    for example, expected in zip(examples, OUTPUTS):
        if expected is not None:
            run(example.replace("localhost:7400", address), expected)
    with Admin(address) as admin:
        for queue in ("invoices", "washing"):
            admin.delete_queue(queue)
            admin.delete_topic(f"dlq.{queue}")
        admin.delete_topic("cars")
        admin.delete_topic("sales")
        admin.delete_topic("plates")
        admin.delete_topic("config")
    print("The examples of the README work.")


if __name__ == "__main__":
    signal.signal(signal.SIGINT, signal.default_int_handler)  # else the examples inherit that a shell ignores it
    faulthandler.dump_traceback_later(300, exit=True)
    main(sys.argv[1])
