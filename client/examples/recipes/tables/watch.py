"""Follows the keys with a prefix, in a `write` table with one partition."""

import sys
import time
from collections.abc import Iterator

from catamaran import Admin, CatamaranError, api

WAIT_MS = 10_000
PAUSE_SECONDS = 1
# The table was recreated, or its log has lost its end.
LIST_AGAIN = ("TOPIC_ID_MISMATCH", "OFFSET_OUT_OF_RANGE")


def watch(admin: Admin, table: str, prefix: str) -> Iterator[dict[str, str]]:
    """Yields all these keys without the prefix, and their values: at first, and after changes.

    It can skip a state, but never shows a part of one write.
    """
    shown = None
    while True:
        try:
            for keys in list_and_follow(admin, table, prefix.encode()):
                state = {key.decode().removeprefix(prefix): value.decode() for key, value in sorted(keys.items())}
                if state != shown:
                    shown = state
                    yield dict(state)
        except CatamaranError as error:
            if not error.retriable and error.reason not in LIST_AGAIN:
                raise
            print(f"The keys might be outdated: {error}", file=sys.stderr)
            time.sleep(PAUSE_SECONDS)


def list_and_follow(admin: Admin, table: str, prefix: bytes) -> Iterator[dict[bytes, bytes]]:
    """Ends if it might have missed a deletion."""
    pages = [admin.call(api.ListKeysRequest(topic=table, prefix=prefix))]
    topic_id = pages[0].topic_id
    while token := pages[-1].next_page_token:
        pages.append(admin.call(api.ListKeysRequest(topic=table, topic_id=topic_id, prefix=prefix, page_token=token)))
    if pages[-1].partition != 0:
        raise ValueError(f"Table {table} has several partitions. This recipe needs a table with one.")
    keys = {entry.key: entry.value for page in pages for entry in page.entries}

    # Each page shows another moment. The records since the first page bring all keys to the same one.
    offset, end, epoch = pages[0].offset, pages[-1].offset, None
    while True:
        if offset >= end:
            yield keys
        read = admin.call(api.FetchRequest(topic=table, topic_id=topic_id, offset=offset, last_read_epoch=epoch,
                                           max_wait_ms=WAIT_MS))
        if read.tombstones_from > max(offset, pages[0].tombstones_from):
            return
        for record in read.records:
            if not record.key.startswith(prefix):
                continue
            if record.HasField("value"):
                keys[record.key] = record.value
            else:
                keys.pop(record.key, None)
        offset, end = read.next_offset, max(end, read.high_watermark)
        epoch = read.next_offset_epoch if read.HasField("next_offset_epoch") else epoch
