"""Certificates for tests, made by the program openssl.

    authority = certificates.Authority(directory)
    broker = authority.issue("broker", names=certificates.BROKER_NAMES)
    brokers.Cluster(3, *broker.flags(), "--tls.brokers=required")
"""

import dataclasses
import datetime
import pathlib
import subprocess
from collections.abc import Sequence

LOCAL_NAMES = ("DNS:localhost", "IP:127.0.0.1", "IP:::1")
BROKER_NAMES = (*LOCAL_NAMES, "DNS:broker.catamaran.internal")
NEW_KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
CONFIG = """[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
unique_subject = no
default_md = sha256
copy_extensions = copy
policy = any
[any]
[intermediate]
basicConstraints = critical,CA:TRUE
keyUsage = critical,keyCertSign
"""


@dataclasses.dataclass(frozen=True)
class Identity:
    certificate: pathlib.Path
    key: pathlib.Path
    ca: pathlib.Path

    def flags(self) -> list[str]:
        """For a broker. They turn nothing on."""
        return [f"--tls.certificate={self.certificate}", f"--tls.key={self.key}", f"--tls.ca={self.ca}"]


class Authority:
    """Has its files in a new folder `name` of `parent`."""

    def __init__(self, parent: pathlib.Path, name: str = "authority") -> None:
        self.directory = parent / name
        self.directory.mkdir()
        self.certificate = self.directory / "ca.pem"
        (self.directory / "index").touch()
        (self.directory / "config").write_text(CONFIG)
        self._openssl("req", "-x509", *NEW_KEY, "-subj", f"/CN={name}", "-days", "3650", "-keyout", "ca.key",
                      "-out", "ca.pem", "-addext", "keyUsage=critical,keyCertSign")

    def issue(self, name: str, names: Sequence[str] = (), days: float = 365, subject: str = "") -> Identity:
        """For servers and clients, by default with the subject CN=name. It expires in `days`, which can be negative.

        A second one with the same name replaces the files.
        """
        now = datetime.datetime.now(datetime.UTC)
        start, end = ((now + datetime.timedelta(days=after)).strftime("%Y%m%d%H%M%SZ")
                      for after in (min(days, 0) - 1, days))
        alternatives = ["-addext", f"subjectAltName={','.join(names)}"] if names else []
        self._openssl("req", "-new", *NEW_KEY, "-utf8", "-subj", subject or f"/CN={name}", "-keyout", f"{name}.key",
                      "-out", "request", "-addext", "extendedKeyUsage=serverAuth,clientAuth", *alternatives)
        self._openssl("ca", "-batch", "-notext", "-preserveDN", "-config", "config", "-cert", "ca.pem",
                      "-keyfile", "ca.key", "-in", "request", "-out", f"{name}.pem", "-startdate", start,
                      "-enddate", end)
        return Identity(self.directory / f"{name}.pem", self.directory / f"{name}.key", self.certificate)

    def delegate(self, name: str) -> "Authority":
        """An intermediate authority, beside this one."""
        lower = Authority(self.directory.parent, name)
        self._openssl("x509", "-in", str(lower.certificate), "-CA", "ca.pem", "-CAkey", "ca.key", "-days", "3650",
                      "-clrext", "-extfile", "config", "-extensions", "intermediate", "-out", "delegated.pem")
        (self.directory / "delegated.pem").replace(lower.certificate)
        return lower

    def _openssl(self, *words: str) -> None:
        done = subprocess.run(["openssl", *words], cwd=self.directory, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise AssertionError(f"openssl {' '.join(words)} failed:\n{done.stderr}")
