"""An OIDC provider, for tests."""

import base64
import hashlib
import http.server
import json
import pathlib
import subprocess
import threading
import time
import urllib.parse
from typing import Any, Self

from web_client import basic


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Provider(http.server.ThreadingHTTPServer):
    """It has given the code "good" for the parameters in `authorized`. Each refresh token works once."""

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), ProviderHandler)
        self.issuer = f"http://127.0.0.1:{self.server_port}"
        self.key = directory / "provider.key"
        self.authorized: dict[str, str] = {}
        self.user = "grace"  # of the next token that the console gets
        self.seconds = 600  # its lifetime
        self.refresh_token = ""
        subprocess.run(["openssl", "genrsa", "-out", self.key, "2048"], check=True, capture_output=True)

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def keys(self) -> Any:
        modulus = subprocess.check_output(["openssl", "rsa", "-in", self.key, "-noout", "-modulus"], text=True)
        return {"keys": [{"kty": "RSA", "e": "AQAB", "n": encoded(bytes.fromhex(modulus.partition("=")[2]))}]}

    def token(self, user: str, seconds: int) -> str:
        claims = {"iss": self.issuer, "aud": "catamaran", "sub": user, "exp": int(time.time()) + seconds,
                  "groups": [f"a-team-with-a-long-name-{i}" for i in range(150)]}  # more than one cookie
        text = ".".join(encoded(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", self.key], input=text.encode())
        return f"{text}.{encoded(signature)}"

    def grants(self, form: dict[str, str]) -> bool:
        if form["grant_type"] == "refresh_token":
            return form["refresh_token"] == self.refresh_token
        challenge = encoded(hashlib.sha256(form["code_verifier"].encode()).digest())
        return (form["code"], form["redirect_uri"], challenge) == (
            "good", self.authorized["redirect_uri"], self.authorized["code_challenge"])


class ProviderHandler(http.server.BaseHTTPRequestHandler):
    server: Provider

    def do_GET(self) -> None:
        issuer = self.server.issuer
        self.answer(200, self.server.keys() if self.path == "/keys" else {
            "issuer": issuer, "jwks_uri": f"{issuer}/keys", "authorization_endpoint": f"{issuer}/auth",
            "token_endpoint": f"{issuer}/token", "revocation_endpoint": f"{issuer}/revoke"})

    def do_POST(self) -> None:
        provider = self.server
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if self.headers["Authorization"] != basic("web", "s3cret")["Authorization"]:
            self.answer(401, {"error": "invalid_client"})
        elif self.path == "/revoke":
            if form["token"] == provider.refresh_token:
                provider.refresh_token = ""
            self.answer(200, {})
        elif provider.grants(form):
            provider.refresh_token = f"a b;{time.monotonic_ns()}"
            self.answer(200, {"access_token": provider.token(provider.user, provider.seconds),
                              "refresh_token": provider.refresh_token})
        else:
            self.answer(400, {"error": "invalid_grant"})

    def answer(self, status: int, body: Any) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_: Any) -> None:
        pass
