import type { Budget } from "catamaran/v1";
import { SELDOM, useCall } from "../../api/poll";
import { bytes, count, type Quantity } from "../../lib/format";
import { Filter, useFilter } from "../../ui/form";
import { Card } from "../../ui/layout";
import { Empty, Loaded, Notice } from "../../ui/states";
import { type Column, PagedTable } from "../../ui/table";

const amount = (kind: string, value: Quantity) => (kind.endsWith("_bytes") ? bytes(value) : count(value));

const COLUMNS: Column<Budget>[] = [
  { title: "Principal", cell: ({ principal }) => principal },
  { title: "Budget", cell: ({ kind }) => kind },
  { title: "Used", style: "number", cell: ({ kind, used }) => amount(kind, used) },
  { title: "Limit", style: "number", cell: ({ kind, limit }) => amount(kind, limit) },
  { title: "Where", style: "minor", cell: ({ broker_id }) => (broker_id < 0 ? "Cluster" : `Broker ${broker_id}`) },
];

export function Budgets() {
  const matches = useFilter();
  const empty = (
    <Empty icon="settings" title="No budgets are in use">
      <p>
        Each principal with a login has a part of each limit that all share: <code>limits.user_percent</code>.
      </p>
    </Empty>
  );
  return (
    <Card>
      <div class="toolbar">
        <Filter label="Filter budgets" />
      </div>
      <Loaded from={useCall("SecurityService/ListBudgets", {}, SELDOM)}>
        {({ budgets, incomplete }) => (
          <>
            {incomplete && <Notice tone="warning">{incomplete.message}</Notice>}
            <PagedTable
              label="Budgets"
              rows={budgets.filter(({ principal, kind }) => matches(principal, kind))}
              id={({ principal, kind }) => `${kind} ${principal}`}
              empty={empty}
              columns={COLUMNS}
            />
          </>
        )}
      </Loaded>
    </Card>
  );
}
