"""Which partition a key goes to, as in Kafka's default partitioner."""

from struct import unpack_from

_SEED = 0x9747B28C
_MULTIPLIER = 0x5BD1E995
_MASK = 0xFFFFFFFF


def murmur2(key: bytes) -> int:
    length = len(key)
    value = _SEED ^ length
    for part in unpack_from(f"<{length >> 2}I", key):
        part = part * _MULTIPLIER & _MASK
        value = (value * _MULTIPLIER ^ (part ^ part >> 24) * _MULTIPLIER) & _MASK
    if length & 3:
        value = (value ^ int.from_bytes(key[length & ~3 :], "little")) * _MULTIPLIER & _MASK
    value = (value ^ value >> 13) * _MULTIPLIER & _MASK
    return value ^ value >> 15


def partition_of(key: bytes, partition_count: int) -> int:
    return (murmur2(key) & 0x7FFFFFFF) % partition_count
