"""A few requests of Kafka's protocol on one connection with TLS, where a real client would retry or connect again."""

import base64
import hashlib
import hmac
import socket
import ssl
import struct

import brokers

METADATA, SASL_HANDSHAKE, SASL_AUTHENTICATE, ALTER_SCRAM = (3, 1), (17, 1), (36, 1), (51, 0)  # key and version
SCRAM_HASHES = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}


def string(text: str) -> bytes:
    return struct.pack(">h", len(text)) + text.encode()


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def compact(data: bytes) -> bytes:
    return varint(len(data) + 1) + data


def coordinator_of(name: str) -> int:
    """The partition, of 16, of a group or a transactional id: by murmur2."""
    data, factor, bits = name.encode(), 0x5BD1E995, 0xFFFFFFFF
    value = 0x9747B28C ^ len(data)
    whole = len(data) // 4 * 4
    for (word,) in struct.iter_unpack("<I", data[:whole]):
        mixed = word * factor & bits
        value = (value * factor ^ (mixed ^ mixed >> 24) * factor) & bits
    if whole < len(data):
        value = (value ^ int.from_bytes(data[whole:], "little")) * factor & bits
    value = (value ^ value >> 13) * factor & bits
    return (value ^ value >> 15) % 16


class Connection:
    """Each call raises a ConnectionError if the broker has closed it, or has refused its login."""

    def __init__(self, broker: brokers.Broker, tls: ssl.SSLContext) -> None:
        plain = broker.connect("kafka")
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._socket = tls.wrap_socket(plain, server_hostname="localhost")
        self._answers = self._socket.makefile("rb")

    def close(self) -> None:
        self._answers.close()
        self._socket.close()

    def call(self, api: tuple[int, int], body: bytes) -> bytes:
        """Of a flexible version, the request and the answer begin with the tags of their headers."""
        request = struct.pack(">hhi", *api, 0) + string("test") + body
        try:
            self._socket.sendall(struct.pack(">i", len(request)) + request)
            answer = self._answers.read(int.from_bytes(self._answers.read(4)))
        except ssl.SSLError as failure:
            raise ConnectionError(failure) from None
        if not answer:
            raise ConnectionError("closed")
        return answer[4:]

    def _authenticate(self, message: str) -> str:
        answer = self.call(SASL_AUTHENTICATE, struct.pack(">i", len(message)) + message.encode())
        error, length = struct.unpack_from(">hh", answer)
        if error:
            raise ConnectionError(answer[4:4 + length].decode())
        return answer[8 + max(length, 0):-8].decode()

    def log_in(self, mechanism: str, user: str, secret: str) -> None:
        self.call(SASL_HANDSHAKE, string(mechanism))
        if mechanism == "PLAIN":
            self._authenticate(f"\0{user}\0{secret}")
        elif mechanism == "OAUTHBEARER":
            if refusal := self._authenticate(f"n,,\1auth=Bearer {secret}\1\1"):
                raise ConnectionError(refusal)
        else:
            name, first = SCRAM_HASHES[mechanism], f"n={user},r=the-nonce-of-a-test"
            challenge = self._authenticate(f"n,,{first}")
            given = dict(part.split("=", 1) for part in challenge.split(","))
            salted = hashlib.pbkdf2_hmac(name, secret.encode(), base64.b64decode(given["s"]), int(given["i"]))
            key, last = hmac.digest(salted, b"Client Key", name), f"c=biws,r={given['r']}"
            signature = hmac.digest(hashlib.new(name, key).digest(), f"{first},{challenge},{last}".encode(), name)
            proof = bytes(a ^ b for a, b in zip(key, signature, strict=True))
            self._authenticate(f"{last},p={base64.b64encode(proof).decode()}")

    def can_describe(self, topic: str) -> bool:
        return b"\0\0" + string(topic) in self.call(METADATA, struct.pack(">i", 1) + string(topic))

    def set_password(self, user: str, secret: str) -> None:
        """For SCRAM-SHA-512 alone, as kafka-configs.sh does."""
        salt = b"the salt of a test"
        salted = hashlib.pbkdf2_hmac("sha512", secret.encode(), salt, 4096)
        change = compact(user.encode()) + struct.pack(">bi", 2, 4096) + compact(salt) + compact(salted)
        answer = self.call(ALTER_SCRAM, b"\0\1\2" + change + b"\0\0")
        assert compact(user.encode()) + b"\0\0" in answer, answer
