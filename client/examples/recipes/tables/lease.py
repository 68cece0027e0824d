"""A key that belongs to one process, for as long as that process renews it."""

import sys
import time

from catamaran import Admin, CatamaranError, OutcomeUnknownError, api

WAIT_MS = 10_000


class Lease:
    """`with Lease(...) as lease` waits until it has the key, and deletes it at the end. For one thread."""

    def __init__(self, admin: Admin, table: str, key: str, value: str, ttl_seconds: float) -> None:
        self._admin, self._table, self._key = admin, table, key.encode()
        self._put = api.KeyChange(key=self._key, value=value.encode(), ttl_ms=round(ttl_seconds * 1000))
        self.interval = ttl_seconds / 3  # between renewals, so that one can fail
        self.token = -1

    def __enter__(self) -> "Lease":
        absent = api.KeyCondition(key=self._key, exists=False)
        while True:
            try:
                request = api.WriteKeysRequest(topic=self._table, conditions=[absent], changes=[self._put])
                self.token = self._admin.call(request).results[0].token
                return self
            except CatamaranError as error:
                # If the put was stored after all, nobody renews it, and so it expires.
                if error.reason != "VERSION_MISMATCH":
                    self._survive(error)
            self._await_absence()

    def __exit__(self, *_: object) -> None:
        self.write(api.KeyChange(key=self._key))

    def renew(self) -> bool:
        """Returns False if the lease is lost."""
        return self.write(self._put)

    def write(self, *changes: api.KeyChange) -> bool:
        """Stores changes only while the key has this token. Returns False if the lease is lost.

        True proves nothing: if the brokers give no clear answer, only a later call finds out.
        """
        held = api.KeyCondition(key=self._key, token=self.token)
        try:
            self._admin.call(api.WriteKeysRequest(topic=self._table, conditions=[held], changes=changes))
        except CatamaranError as error:
            if error.reason == "VERSION_MISMATCH":
                return False
            self._survive(error)
        return True

    def _await_absence(self) -> None:
        request = api.GetKeyRequest(topic=self._table, key=self._key)
        try:
            while (found := self._admin.call(request)).HasField("entry"):
                request.after_version, request.max_wait_ms = found.entry.version, WAIT_MS
        except CatamaranError as error:
            self._survive(error)

    def _survive(self, error: CatamaranError) -> None:
        """Raises an error that a later attempt would get, too."""
        if not error.retriable and not isinstance(error, OutcomeUnknownError):
            raise error
        print(error, file=sys.stderr)
        time.sleep(self.interval)
