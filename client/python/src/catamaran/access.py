"""Users, ACLs and quotas, as `Admin` takes and returns them."""

from __future__ import annotations

from dataclasses import dataclass

from catamaran import _proto


@dataclass(frozen=True)
class User:
    """ACLs name it "User:NAME", and each of its groups "Group:NAME"."""

    name: str
    groups: list[str]


@dataclass(frozen=True)
class Acl:
    """A permission. As a filter, each field that is None matches anything.

    principal: "User:NAME", "Group:NAME", or "User:*" for all users.
    operation: "read", "write", "create", "delete", "alter", "describe", "describe_configs", "alter_configs",
        "idempotent_write" or "all".
    resource: "topic", "group", "cluster" or "transactional_id".
    name: the resource's name, its beginning, or "*".
    pattern: "literal" (default) or "prefixed". In a filter also "match": every ACL that applies to the name.
    effect: "allow" (default) or "deny".
    host: the caller's IP address. Default: any.
    """

    principal: str | None = None
    operation: str | None = None
    resource: str | None = None
    name: str | None = None
    pattern: str | None = None
    effect: str | None = None
    host: str | None = None


@dataclass(frozen=True)
class Quota:
    """For a user, a client id or both. "" is the default for those without a quota of their own."""

    user: str | None
    client_id: str | None
    limits: dict[str, float]


def to_user(user: _proto.User) -> User:
    return User(user.name, list(user.groups))


def to_quota(quota: _proto.Quota) -> Quota:
    entity = quota.entity
    user = entity.user if entity.HasField("user") else None
    return Quota(user, entity.client_id if entity.HasField("client_id") else None, dict(quota.limits))


def to_acl(acl: _proto.Acl) -> Acl:
    words = {}
    for field, numbers in _NUMBERS.items():
        words[field] = next((word for word, number in numbers.items() if number == getattr(acl, field)), "unknown")
    return Acl(principal=acl.principal, name=acl.name, host=acl.host, **words)


def from_acl(acl: Acl) -> _proto.Acl:
    message = _proto.Acl(principal=acl.principal, name=acl.name, host=acl.host)
    for field, numbers in _NUMBERS.items():
        word = getattr(acl, field)
        if word is not None and word not in numbers:
            raise ValueError(f'{field} "{word}" isn\'t valid: use one of {", ".join(numbers)}')
        setattr(message, field, numbers.get(word, 0))
    return message


def _numbers(field: str) -> dict[str, int]:
    """Of an enum of the protos: ACL_OPERATION_READ is "read"."""
    prefix = f"ACL_{field.upper()}_"
    names = [name for name in vars(_proto) if name.startswith(prefix) and getattr(_proto, name) != 0]
    return {name.removeprefix(prefix).lower(): getattr(_proto, name) for name in names}


_NUMBERS = {field: _numbers(field) for field in ("operation", "resource", "pattern", "effect")}
