import { type ComponentChildren, Fragment } from "preact";
import { count } from "../lib/format";
import { linkWith, setParams, useParam } from "../lib/route";
import { Button } from "./button";
import { Icon } from "./icon";

export const PAGE_ROWS = 50;

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  /** "number" and "actions" align to the right. A narrow screen leaves out "minor" columns. */
  style?: "number" | "minor" | "number minor" | "actions";
  /** The value of the parameter "order" that sorts by this column. */
  order?: string;
}

interface TableProps<Row> {
  label: string;
  rows: Row[];
  /** A column that is false is left out. */
  columns: (Column<Row> | false)[];
  id: (row: Row) => string | number;
  /** Shown instead of a table without rows. */
  empty?: ComponentChildren;
  /** The heading of a row's part of the table. Rows of one part must be neighbors. */
  part?: (row: Row) => string;
}

function Heading<Row>({ column: { title, style, order } }: { column: Column<Row> }) {
  const isSorted = useParam("order") === order;
  return (
    <th scope="col" class={style} aria-sort={isSorted ? (order ? "descending" : "ascending") : undefined}>
      {order === undefined ? (
        <span class={style === "actions" ? "unseen" : undefined}>{title}</span>
      ) : (
        <a href={linkWith({ order, page: "" })}>
          {title}
          {isSorted && <Icon name="down" />}
        </a>
      )}
    </th>
  );
}

export function Table<Row>({ label, rows, columns, id, empty, part }: TableProps<Row>) {
  if (rows.length === 0 && empty) return <>{empty}</>;
  const shown = columns.filter((column) => column !== false);
  return (
    <section class="scroller" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {shown.map((column) => (
              <Heading key={column.title} column={column} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <Fragment key={id(row)}>
              {part && (index === 0 || part(rows[index - 1] as Row) !== part(row)) && (
                <tr class="part">
                  <th scope="rowgroup" colSpan={shown.length}>
                    {part(row)}
                  </th>
                </tr>
              )}
              <tr>
                {shown.map(({ title, style, cell }) => (
                  <td key={title} class={style}>
                    {cell(row)}
                  </td>
                ))}
              </tr>
            </Fragment>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** The number of rows before the page that a parameter names. */
export function useSkipped(param = "page"): number {
  const page = Number.parseInt(useParam(param), 10) || 1;
  return (Math.min(Math.max(page, 1), 1e6) - 1) * PAGE_ROWS;
}

export function Pager({ total, skipped, param = "page" }: { total: number; skipped: number; param?: string }) {
  if (total <= PAGE_ROWS && skipped === 0) return null;
  const page = skipped / PAGE_ROWS + 1;
  const pages = Math.ceil(total / PAGE_ROWS);
  const turnTo = (number: number) => () => setParams({ [param]: number > 1 ? number : "" });
  return (
    <footer>
      <span class="muted">
        {count(Math.min(skipped + 1, total))} to {count(Math.min(skipped + PAGE_ROWS, total))} of {count(total)}
      </span>
      <div class="actions">
        <Button disabled={page === 1} onClick={turnTo(Math.min(page - 1, pages))}>
          Previous
        </Button>
        <Button disabled={page >= pages} onClick={turnTo(page + 1)}>
          Next
        </Button>
      </div>
    </footer>
  );
}

/** A table for a list that the browser has completely. It renders one page, so its length doesn't matter. */
export function PagedTable<Row>({ param = "page", ...table }: TableProps<Row> & { param?: string }) {
  const total = table.rows.length;
  const wanted = useSkipped(param);
  const skipped = wanted < total ? wanted : 0;
  return (
    <>
      <Table {...table} rows={table.rows.slice(skipped, skipped + PAGE_ROWS)} />
      <Pager total={total} skipped={skipped} param={param} />
    </>
  );
}
