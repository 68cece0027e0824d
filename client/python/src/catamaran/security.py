"""How a client encrypts its connections and logs in."""

from __future__ import annotations

import base64
import os
import pathlib
import re
import ssl
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Union

import grpc

from catamaran.errors import logger

Path = Union[str, "os.PathLike[str]"]

NO_TOKEN = "The token callback failed"
BAD_TOKEN = "The token is empty, or has characters other than visible ASCII"


@dataclass(frozen=True)
class Security:
    """Turns TLS on. `Security()` alone trusts the system's authorities and doesn't log in.

    ca_file: the authorities of the brokers' certificates. All files are PEM, and can be replaced while the client runs.
    server_name: the name that the brokers' certificates must have. Default: the host of each broker's address.
    certificate_file, key_file: the client's own certificate and key, to log in with. Both or neither.
    user, password: both or neither.
    token: instead of a password, returns a token that is valid now. It's called for each call and each new stream, on
        any thread, so it should keep a token until that is about to expire. If it raises, the client retries, with the
        reason LOGIN_EXPIRED.
    """

    ca_file: Path | None = None
    server_name: str | None = None
    certificate_file: Path | None = None
    key_file: Path | None = None
    user: str | None = None
    password: str | None = field(default=None, repr=False)
    token: Callable[[], str] | None = field(default=None, repr=False)

    def __post_init__(self) -> None:
        if bool(self.certificate_file) != bool(self.key_file):
            raise ValueError("set both certificate_file and key_file, or neither")
        if bool(self.user) != bool(self.password):
            raise ValueError("set both user and password, or neither")
        if self.user and ":" in self.user:
            raise ValueError("user isn't valid: a name that logs in with a password can't have a colon")
        if self.token is not None and (self.password or not callable(self.token)):
            raise ValueError("token must be a function that returns a token, and can't be used with a password")


class Credentials:
    """Opens channels with the current content of the files. Raises an OSError if they can't be used at first."""

    def __init__(self, security: Security) -> None:
        self._security = security
        self.login = _Login(security)
        self._version = self._read_version()
        self._credentials = self._load()

    def open(self, address: str, options: list[tuple[str, object]]) -> grpc.Channel:
        if self._security.server_name:
            options = [*options, ("grpc.ssl_target_name_override", self._security.server_name)]
        return grpc.secure_channel(address, self._credentials, options)

    def reload(self) -> bool:
        """Returns whether the files were replaced. If the new ones can't be used, the old ones stay."""
        version = self._read_version()
        if version == self._version:
            return False
        self._version = version
        try:
            self._credentials = self._load()
        except OSError as error:
            logger.warning("The TLS files have changed and can't be used, so the client keeps the old ones: %s", error)
            return False
        return True

    def _read_version(self) -> list[object]:
        version: list[object] = []
        for path in filter(None, [self._security.ca_file, self._security.certificate_file, self._security.key_file]):
            try:
                status = os.stat(path)
                version.append((status.st_ino, status.st_size, status.st_mtime_ns))
            except OSError:
                version.append(None)
        return version

    def _load(self) -> grpc.ChannelCredentials:
        security = self._security
        # Where the system has no such file, gRPC uses its own list.
        ca_file = security.ca_file or ssl.get_default_verify_paths().cafile
        paths = [ca_file, security.key_file, security.certificate_file]
        tls = grpc.ssl_channel_credentials(*(pathlib.Path(path).read_bytes() if path else None for path in paths))
        # gRPC would report a damaged file only on its standard error.
        checker = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        if security.ca_file:
            checker.load_verify_locations(security.ca_file)
        if security.certificate_file:
            checker.load_cert_chain(security.certificate_file, security.key_file, password="")
        if not security.password and security.token is None:
            return tls
        return grpc.composite_channel_credentials(tls, grpc.metadata_call_credentials(self.login))


class _Login(grpc.AuthMetadataPlugin):
    """gRPC runs it for each call, on a thread of its own, and only after the TLS handshake."""

    def __init__(self, security: Security) -> None:
        self._security = security
        self.failure = ""  # of the token callback's last call

    def __call__(self, context: grpc.AuthMetadataContext, callback: grpc.AuthMetadataPluginCallback) -> None:
        try:
            authorization = self._authorization()
        except Exception as error:
            text = self.failure = f"{NO_TOKEN}: {type(error).__name__}: {error}"
            callback((), RuntimeError(text))
            return
        self.failure = ""
        if authorization is None:
            callback((), RuntimeError(BAD_TOKEN))
        else:
            callback((("authorization", authorization),), None)

    def _authorization(self) -> str | None:
        """None if the token isn't valid."""
        security = self._security
        if security.token is None:
            return "Basic " + base64.b64encode(f"{security.user}:{security.password}".encode()).decode()
        token = security.token()
        is_valid = isinstance(token, str) and re.fullmatch(r"[!-~]+", token.strip())
        return f"Bearer {token.strip()}" if is_valid else None
