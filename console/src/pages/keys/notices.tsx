// What can make a table's answers incomplete, or its writes fail.
import type { KeyPage } from "../../api/keys";
import { bytes, plural, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Notice } from "../../ui/states";
import type { TableSettings } from "./table_settings";

const NEARLY_FULL = 0.9;

/** The topic's page names the transactions that stay open. */
export const Held = ({ holds }: { holds: { partition: number }[] }) =>
  holds.length === 0 ? null : (
    <Notice tone="warning" title="An open transaction holds back changes">
      <p>
        In partition {holds.map(({ partition }) => partition).join(", ")}, the table shows nothing that follows the
        transaction's first record until it ends.
      </p>
    </Notice>
  );

/** About the partitions of these pages. */
export function TableNotices({ topic, table, pages }: { topic: string; table: TableSettings; pages: KeyPage[] }) {
  const { mode, bytesMax = Number.POSITIVE_INFINITY } = table;
  const misplaced = sum(pages.map((page) => page.misplaced_keys));
  const full = pages.find((page) => page.partition_bytes >= NEARLY_FULL * bytesMax);
  return (
    <>
      {full && (
        <Notice tone="warning" title={`Partition ${full.partition} is full, or nearly`}>
          <p>
            It takes {bytes(full.partition_bytes)} of {bytes(bytesMax)}. At that limit, it refuses{" "}
            {mode === "write" ? "growth" : "look-ups"}. Delete keys, or{" "}
            <a href={link(["topics", topic, "settings"], { q: "table.bytes" })}>raise table.bytes</a>.
          </p>
        </Notice>
      )}
      {misplaced > 0 && (
        <Notice tone="warning" title={plural(misplaced, "misplaced key")}>
          <p>
            A producer doesn't use murmur2, or the topic has got more partitions. So this list can have a key twice, or
            a deleted one. Open a key to check it.
          </p>
        </Notice>
      )}
      <Held holds={pages.filter((page) => page.open_transaction)} />
    </>
  );
}
