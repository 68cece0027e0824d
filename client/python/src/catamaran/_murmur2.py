"""Which partition a key goes to, as in Kafka's default partitioner."""

from functools import lru_cache
from struct import Struct

_SEED = 0x9747B28C
_MULTIPLIER = 0x5BD1E995
_MASK = 0xFFFFFFFF
# Hashing a key takes about as long as the rest of `send`, so the hashes of recent short keys are cached: about 4 MiB.
_CACHED_KEYS_MAX = 1 << 14
_CACHED_KEY_BYTES_MAX = 64

_words = lru_cache(256)(lambda count: Struct(f"<{count}I"))


def murmur2(key: bytes) -> int:
    length = len(key)
    value = _SEED ^ length
    for part in _words(length >> 2).unpack_from(key):
        part = part * _MULTIPLIER & _MASK
        value = (value * _MULTIPLIER ^ (part ^ part >> 24) * _MULTIPLIER) & _MASK
    if length & 3:
        value = (value ^ int.from_bytes(key[length & ~3 :], "little")) * _MULTIPLIER & _MASK
    value = (value ^ value >> 13) * _MULTIPLIER & _MASK
    return value ^ value >> 15


_cached_murmur2 = lru_cache(_CACHED_KEYS_MAX)(murmur2)


def partition_of(key: bytes, partition_count: int) -> int:
    value = _cached_murmur2(key) if len(key) <= _CACHED_KEY_BYTES_MAX else murmur2(key)
    return (value & 0x7FFFFFFF) % partition_count
