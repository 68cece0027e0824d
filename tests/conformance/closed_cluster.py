"""Brokers that require TLS and a login and enforce ACLs, and the logins that cases use."""

from __future__ import annotations

import contextlib
import pathlib
import threading
from collections.abc import Iterator

import brokers
import certificates

PASSWORD = "pässword: secret"
TOKEN_SECONDS = 2
RENEW_SECONDS = 0.2


class ClosedCluster(brokers.Cluster):
    """It has two brokers, so that some calls are forwarded. The command line is an administrator."""

    def __init__(self, build: pathlib.Path) -> None:
        brokers.use_build(build)
        super().__init__(
            2, "--tls.client=required", "--security.login=required", "--security.permissions=enforce",
            "--security.admins=User:CN=admin", f"--security.token_lifetime_ms={TOKEN_SECONDS * 1000}")
        authority = certificates.Authority(self.directory)
        identity = authority.issue("broker", [*certificates.LOCAL_NAMES, "DNS:brokers.example"])
        for broker in self.brokers:
            broker.flags += identity.flags()
        admin, sensor = authority.issue("admin"), authority.issue("sensor")
        self._trust = f"--tls-ca={authority.certificate}"
        self._admin = [self._trust, f"--tls-certificate={admin.certificate}", f"--tls-key={admin.key}"]
        self._password_file, self._token_file = self.directory / "password", self.directory / "token"
        self._password_file.write_text(PASSWORD, encoding="utf-8")
        trust = {"ca_file": str(authority.certificate)}
        writer = {**trust, "user": "writer", "password": PASSWORD}
        self.logins = {
            "writer": writer,
            "reader": {**writer, "user": "reader"},
            "wrong_password": {**writer, "password": "another secret"},
            "unknown_ca": {**writer, "ca_file": str(certificates.Authority(self.directory, "other").certificate)},
            "certificate": {**trust, "certificate_file": str(sensor.certificate), "key_file": str(sensor.key),
                            "server_name": "brokers.example"},
            "token": {**trust, "token_file": str(self._token_file)},
        }

    @property
    def bootstrap(self) -> list[str]:
        return self.addresses.split(",")

    def start(self) -> None:
        super().start()
        for user in ("writer", "reader", "both"):
            self.run("user", "create", user, "--new-password-file", self._password_file)

    def run(self, *words: object, stdin: str = "") -> str:
        return super().run(*self._admin, *words, stdin=stdin)

    def open_topic(self, name: str) -> None:
        """Creates a topic, and gives the users the least rights on it, and on the group and writer with its name."""
        self.run("topic", "create", name, "--partitions=1", "--replication-factor=1")
        for user in ("writer", "both", "CN=sensor"):
            self.run("acl", "allow", user, "--operation=write", "--topic", name, "--transactional-id", name)
        for user in ("reader", "both", "CN=sensor"):
            self.run("acl", "allow", user, "--operation=read", "--topic", name, "--group", name)
        for broker in self.brokers:
            last = ["acl", "check", "CN=sensor", "--operation=read", "--topic", name, "--group", name]
            self._await_success(broker.client, *self._admin, *last)

    @contextlib.contextmanager
    def fresh_tokens(self) -> Iterator[None]:
        """Keeps a valid token in the file of the login "token"."""
        ended = threading.Event()

        def renew() -> None:
            login = [self._trust, "--user=both", f"--password-file={self._password_file}"]
            written = self._token_file.with_suffix(".new")
            written.write_bytes(self._await_success(self.addresses, *login, "--quiet", "token"))
            written.replace(self._token_file)

        def keep_renewing() -> None:
            while not ended.wait(RENEW_SECONDS):
                renew()

        renew()
        thread = threading.Thread(target=keep_renewing)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    @staticmethod
    def _await_success(addresses: str, *words: str) -> bytes:
        said = [b""]

        def succeeds() -> bool:
            done = brokers.run(addresses, *words)
            said[0] = done.stdout if done.returncode == 0 else done.stdout + done.stderr
            return done.returncode == 0

        brokers.wait_for(lambda: f"catamaran {' '.join(words)}: {said[0].decode()}", succeeds)
        return said[0]
