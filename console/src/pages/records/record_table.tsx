import { useMemo } from "preact/hooks";
import type { StoredRecord } from "../../api/records";
import { bytes, TIME_ZONE, timestamp } from "../../lib/format";
import { setParams } from "../../lib/route";
import { letterIn } from "../queues/dead_letter";
import { decodedIn, Inline, keyOf, valueIn } from "./payload";
import { idOf } from "./reader";

/** A record never changes, so its row is rendered only once, however fast others arrive. */
function Row({ record }: { record: StoredRecord }) {
  return useMemo(() => {
    const value = valueIn(record);
    const letter = letterIn(record);
    const open = () => getSelection()?.isCollapsed !== false && setParams({ record: idOf(record) });
    return (
      <tr onClick={open}>
        <td>
          {/* For the keyboard. Its click reaches the row. */}
          <button type="button">
            <span class="muted">{record.partition} /</span> {record.offset}
          </button>
        </td>
        <td class="minor muted">{timestamp(record.timestamp_ms)}</td>
        <td class="data key">
          <Inline of={decodedIn(record, "key") ?? keyOf(record)} />
        </td>
        <td class="data value">
          <Inline of={decodedIn(record, "value") ?? value} />
          {letter && <small class="marked bad">{letter.reason}</small>}
        </td>
        <td class="number minor muted">{bytes(value.size)}</td>
      </tr>
    );
  }, [record]);
}

export const RecordTable = ({ records }: { records: StoredRecord[] }) => (
  <table class="records" aria-label="Records">
    <thead>
      <tr>
        <th scope="col">Partition / offset</th>
        <th scope="col" class="minor">
          Time ({TIME_ZONE})
        </th>
        <th scope="col">Key</th>
        <th scope="col">Value</th>
        <th scope="col" class="number minor">
          Size
        </th>
      </tr>
    </thead>
    <tbody>
      {records.map((record) => (
        <Row key={idOf(record)} record={record} />
      ))}
    </tbody>
  </table>
);
