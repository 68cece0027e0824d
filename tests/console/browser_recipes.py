"""Runs the examples for plain gRPC in "Client setup", as they are shown."""

import pathlib
import shutil
import subprocess

from browser import ROOT, Tab

import brokers  # isort: skip (browser has made it importable)


def shown(tab: Tab, name: str, part: str) -> str:
    tab.click(name)
    tab.see(part)
    return str(next(text for text in tab.evaluate("user.visible('pre').map((each) => each.innerText)") if part in text))


def run_plain_grpc(tab: Tab, directory: pathlib.Path, password: str = "") -> None:
    """Each of the two stores a record in the topic `hello`. With TLS, the directory must have ca.pem."""
    subprocess.run([ROOT / "tests/tools/fetch.sh", "grpcurl"], check=True)
    environment = {**brokers.environment(), "PASSWORD": password}
    environment["PATH"] = f"{ROOT}/build/tools:{environment['PATH']}"
    for command in (
        ["sh", "-ec", shown(tab, "grpcurl", "ProducerService/Produce")],
        ["protoc", f"-I{ROOT}/proto", "--python_out=.", "--grpc_out=.",
         f"--plugin=protoc-gen-grpc={shutil.which('grpc_python_plugin')}",
         *(f"catamaran/v1/{name}.proto" for name in ("common", "records", "producer_service"))],
        # Debian's Python has Debian's grpcio.
        ["/usr/bin/python3", "-c", f"password = {password!r}\n{shown(tab, 'gRPC stubs', 'ProducerServiceStub')}"],
    ):
        subprocess.run(command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                       timeout=brokers.WAIT_SECONDS_MAX, check=True)
