"""Real object stores on loopback, each with the bucket "logs". For fixed ports, call namespaces.isolate()."""

import base64
import http.server
import json
import pathlib
import shutil
import subprocess
import threading
import time

import brokers
import certificates

PROGRAMS = pathlib.Path(__file__).resolve().parents[2] / "build/buckets/programs/bin"
KEY_ID = "writer"
SECRET = "a/secret+of=forty"


def keys_text(key_id: str = KEY_ID, secret: str = SECRET) -> str:
    return f"[default]\naws_access_key_id = {key_id}\naws_secret_access_key = {secret}\n"


class Store(brokers.Workspace):
    def __init__(self, server: str, region: str = "us-east-1", parent: pathlib.Path | None = None) -> None:
        super().__init__(parent)
        self.server, self.region, self.url = server, region, f"{server}/logs"
        self.data = self.directory / "data"
        self.data.mkdir()
        self.authority = certificates.Authority(self.directory)
        self.keys = self.directory / "keys"
        self.keys.write_text(keys_text())

    def launch(self, command: list[brokers.Word], variables: dict[str, str]) -> None:
        log = self.directory / "log"
        with log.open("wb") as file:
            self.process = subprocess.Popen(brokers.tied(command), stdout=file, stderr=file, cwd=self.directory,
                                            env={"HOME": str(self.directory), **variables})
        self.enter_context(self.process)
        self.callback(self.process.kill)
        brokers.wait_for(lambda: f"the bucket\n{log.read_text()}", lambda: self.put("logs"))

    def put(self, path: str, *options: str) -> bool:
        return self.request("PUT", path, *options)

    def request(self, method: str, path: str, *options: str) -> bool:
        command = ["curl", "--fail", "-X", method, "--cacert", str(self.authority.certificate), *options,
                   "--aws-sigv4", f"aws:amz:{self.region}:s3", "--user", f"{KEY_ID}:{SECRET}",
                   "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", f"{self.server}/{path}"]
        return subprocess.run(command, capture_output=True, env=brokers.environment(), check=False).returncode == 0


class Minio(Store):
    def __init__(self, scheme: str = "http", region: str = "us-east-1", issuer: str = "", port: int = 9000,
                 parent: pathlib.Path | None = None, kms_key: str = "") -> None:
        self.address = f"127.0.0.1:{port}"
        super().__init__(f"{scheme}://{self.address}", region, parent)
        self.issuer, self.kms_key = issuer, kms_key

    def start(self) -> None:
        certs = self.directory / "certs"
        certs.mkdir()
        if self.server.startswith("https"):
            identity = self.authority.issue("minio", names=certificates.LOCAL_NAMES)
            shutil.copy(identity.certificate, certs / "public.crt")
            shutil.copy(identity.key, certs / "private.key")
        variables = {"MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_SITE_REGION": self.region,
                     "MINIO_UPDATE": "off", "MINIO_BROWSER": "off"}
        if self.kms_key:
            variables["MINIO_KMS_SECRET_KEY"] = f"{self.kms_key}:{base64.b64encode(bytes(32)).decode()}"
        if self.issuer:
            variables |= {"MINIO_IDENTITY_OPENID_CONFIG_URL": self.issuer, "MINIO_IDENTITY_OPENID_CLIENT_ID": "logs"}
        self.launch([PROGRAMS / "minio", "server", f"--address={self.address}", f"--certs-dir={certs}", self.data],
                    variables)


class SeaweedFs(Store):
    """The key "reader" has the same secret, and can't write."""

    def __init__(self) -> None:
        super().__init__("http://127.0.0.1:8333")

    def start(self) -> None:
        identities = [{"name": name, "credentials": [{"accessKey": name, "secretKey": SECRET}], "actions": actions}
                      for name, actions in ((KEY_ID, ["Admin"]), ("reader", ["Read", "List"]))]
        (self.directory / "s3.json").write_text(json.dumps({"identities": identities}))
        self.launch([PROGRAMS / "weed", f"-logdir={self.directory}", "server", "-ip=127.0.0.1", f"-dir={self.data}",
                     "-s3", "-s3.config=s3.json", "-master.telemetry=false", "-master.volumeSizeLimitMB=100",
                     "-volume.max=30"], {})
        # In its first 15 s, it makes a large write wait for further volumes.
        (large := self.directory / "large").write_bytes(bytes(80 << 20))
        brokers.wait_for("a large object", lambda: self.put("logs/large", "-T", str(large)))


def _encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Issuer(brokers.Workspace):
    """Signs tokens, as Kubernetes does for service accounts. One page is its description and its keys."""

    url = "http://127.0.0.1:9100"

    def start(self) -> None:
        self._openssl("genrsa", "-out", "key")
        modulus = bytes.fromhex(self._openssl("rsa", "-in", "key", "-modulus", "-noout").decode().split("=")[1])
        key = {"kty": "RSA", "alg": "RS256", "kid": "only", "n": _encoded(modulus), "e": "AQAB"}
        page = json.dumps({"issuer": self.url, "jwks_uri": self.url, "keys": [key]}).encode()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n" + page)

        server = self.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 9100), Handler))
        threading.Thread(target=server.serve_forever).start()
        self.callback(server.shutdown)

    def token(self, policy: str, audience: str = "logs") -> str:
        claims = {"iss": self.url, "sub": "broker", "aud": audience, "exp": int(time.time()) + 3600, "policy": policy}
        signed = ".".join(_encoded(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": "only"}, claims))
        return f"{signed}.{_encoded(self._openssl('dgst', '-sha256', '-sign', 'key', stdin=signed))}"

    def _openssl(self, *words: str, stdin: str = "") -> bytes:
        return subprocess.run(["openssl", *words], input=stdin.encode(), cwd=self.directory, capture_output=True,
                              check=True).stdout
