import { useMemo, useState } from "preact/hooks";
import { type Pair, sideBySide } from "../lib/diff";
import { plural } from "../lib/format";
import { Button } from "./button";
import { Notice } from "./states";

const CONTEXT_LINES = 8;
/** How many rows appear at once. With more, the browser's layout takes noticeably long. */
const ROWS_STEP = 500;

/** A number stands for that many unchanged lines that are left out. */
type Row = Pair | number;

function fold(pairs: Pair[]): Row[] {
  const rows: Row[] = [];
  pairs.forEach((pair, index) => {
    const nearby = pairs.slice(Math.max(index - CONTEXT_LINES, 0), index + CONTEXT_LINES + 1);
    const last = rows.at(-1);
    if (nearby.some(({ isChanged }) => isChanged)) rows.push(pair);
    else if (typeof last === "number") rows[rows.length - 1] = last + 1;
    else rows.push(1);
  });
  return rows;
}

/** A line that only got a comma, because another one follows it now, hasn't changed. */
const withoutComma = (line: string) => line.replace(/,$/, "");

function Side({ lines, index, change }: { lines: string[]; index?: number; change: false | "removed" | "added" }) {
  if (index === undefined) return <td colSpan={2} class="blank" />;
  const Mark = change === "added" ? "ins" : "del";
  return (
    <>
      <td class={`line ${change || ""}`}>{index + 1}</td>
      <td class={`data ${change || ""}`}>{change ? <Mark>{lines[index]}</Mark> : lines[index]}</td>
    </>
  );
}

/** Two texts side by side, with their changed lines marked. */
export function Diff({ titles, left, right }: { titles: [string, string]; left: string[]; right: string[] }) {
  const [limit, setLimit] = useState(ROWS_STEP);
  const { rows, isExact } = useMemo(() => {
    const { pairs, isExact } = sideBySide(left.map(withoutComma), right.map(withoutComma));
    return { rows: fold(pairs), isExact };
  }, [left, right]);
  const cells = (row: Row) =>
    typeof row === "number" ? (
      <td colSpan={4} class="folded">
        {plural(row, "unchanged line")}
      </td>
    ) : (
      <>
        <Side lines={left} index={row.left} change={row.isChanged && "removed"} />
        <Side lines={right} index={row.right} change={row.isChanged && "added"} />
      </>
    );
  return (
    <>
      {!isExact && (
        <Notice tone="info">
          The texts differ too much to pair their lines, so some marked lines might be the same.
        </Notice>
      )}
      <section class="scroller" aria-label="Changes" tabIndex={0}>
        <table class="diff">
          <colgroup>
            <col class="line" />
            <col />
            <col class="line" />
            <col />
          </colgroup>
          <thead>
            <tr>
              {titles.map((title, side) => (
                <th key={side} scope="colgroup" colSpan={2}>
                  {title}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, limit).map((row, index) => (
              <tr key={index}>{cells(row)}</tr>
            ))}
          </tbody>
        </table>
      </section>
      {rows.length > limit && (
        <footer>
          <Button onClick={() => setLimit(limit + ROWS_STEP)}>Show more lines</Button>
        </footer>
      )}
    </>
  );
}
