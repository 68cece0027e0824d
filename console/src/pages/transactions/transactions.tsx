import type { TransactionSummary } from "catamaran/v1";
import { call, rpc } from "../../api/client";
import { useCall } from "../../api/poll";
import { useRights } from "../../api/rights";
import { count, duration, enumWords } from "../../lib/format";
import { link, setParams, useParam } from "../../lib/route";
import { Action, refuseAsChanged } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Checkbox, Filter, useFilter } from "../../ui/form";
import { Badge, Card, Facts, Page } from "../../ui/layout";
import { Age, toneOfAge } from "../../ui/marks";
import { Empty, Loaded, NotAllowed, Notice } from "../../ui/states";
import { type Column, PagedTable } from "../../ui/table";
import { GroupLink, PartitionList } from "../links";

const isOpen = ({ state }: TransactionSummary) => state === "TRANSACTION_STATE_OPEN";
const clientOf = ({ is_writer }: TransactionSummary) => (is_writer ? "Writer" : "Kafka producer");

const State = (transaction: TransactionSummary) => (
  <Badge tone={toneOfAge(transaction.age_ms) ?? (isOpen(transaction) ? "info" : "neutral")}>
    {enumWords(transaction.state, "TRANSACTION_STATE_")}
  </Badge>
);

const COLUMNS: Column<TransactionSummary>[] = [
  { title: "Id", cell: ({ id }) => <a href={link(["transactions", id])}>{id}</a> },
  { title: "State", cell: State },
  { title: "Client", style: "minor", cell: clientOf },
  { title: "Age", style: "number", cell: ({ age_ms }) => <Age ms={age_ms} /> },
  { title: "Timeout", style: "number minor", cell: ({ timeout_ms }) => duration(timeout_ms) },
];

export function TransactionsPage() {
  const include_finished = useParam("finished") === "1";
  const list = useCall("TransactionService/ListTransactions", { include_finished });
  const matches = useFilter();
  const empty = (
    <Empty icon="transactions" title="No transactions to show">
      <p>An open transaction holds back the readers of its partitions. It is listed here until it ends.</p>
    </Empty>
  );
  return (
    <Page title="Transactions">
      <Card>
        <div class="toolbar">
          <Filter label="Filter ids" />
          <Checkbox
            label="Finished transactions"
            value={include_finished}
            onChange={(isOn) => setParams({ finished: isOn ? 1 : "" })}
          />
        </div>
        <Loaded from={list}>
          {({ transactions, incomplete, next_page_token }) => (
            <>
              {incomplete && <Notice tone="warning">{incomplete.message}</Notice>}
              {next_page_token && (
                <Notice tone="info">
                  These are the first {count(transactions.length)}. <code>catamaran transaction list</code> shows all.
                </Notice>
              )}
              <PagedTable
                label="Transactions"
                rows={transactions.filter(({ id }) => matches(id))}
                columns={COLUMNS}
                id={({ id }) => id}
                empty={empty}
              />
            </>
          )}
        </Loaded>
      </Card>
    </Page>
  );
}

/** By so much, two measurements of one transaction's age can disagree with the browser's clock. */
const AGE_TOLERANCE_MS = 50;

interface Seen {
  transaction: TransactionSummary;
  /** When the page got `transaction`. */
  time: number;
}

/** Transactions have no numbers, and a producer can keep its epoch. But its next transaction is younger. */
async function isStillOpen({ transaction: { id, producer, age_ms }, time }: Seen, signal: AbortSignal) {
  const leastAge = Number(age_ms) + (Date.now() - time) - AGE_TOLERANCE_MS;
  const now = (await call("TransactionService/DescribeTransaction", { id }, signal)).transaction;
  if (!now || !isOpen(now)) refuseAsChanged("The transaction has ended.");
  if (JSON.stringify(now.producer) !== JSON.stringify(producer) || Number(now.age_ms) < leastAge) {
    refuseAsChanged("The transaction has ended, and another one is open now.");
  }
  return true;
}

const Abort = ({ id, seen }: { id: string; seen: Seen }) => (
  <Action
    title={`Abort the transaction of ${id}`}
    verb="Abort transaction"
    request={rpc("TransactionService/AbortTransaction", { id })}
    check={(signal) => isStillOpen(seen, signal)}
    words={["transaction", "abort", id]}
    done={() => `Aborted the transaction of ${id}.`}
    isDangerous
  >
    <p>Its records and offsets are discarded, and its producer gets an error. Readers of its partitions continue.</p>
  </Action>
);

const Delete = ({ id }: { id: string }) => (
  <Action
    title={`Delete ${id}`}
    verb="Delete"
    request={rpc("TransactionService/DeleteTransactionalId", { id })}
    words={["transaction", "delete", id]}
    done={() => `Deleted ${id}.`}
    next={link(["transactions"])}
    isDangerous
  >
    <p>A writer loses its state. A program that uses the id again begins as a new one, and can write records twice.</p>
  </Action>
);

export function TransactionPage({ id }: { id: string }) {
  const rights = useRights("TRANSACTIONAL_ID", id).data;
  const canSee = rights?.canSee("DESCRIBE");
  const answer = useCall("TransactionService/DescribeTransaction", canSee ? { id } : false);
  const current = answer.data?.transaction;
  const action = current && rights?.canChange("WRITE") && (
    <DialogButton text={isOpen(current) ? "Abort" : "Delete"}>
      {isOpen(current) ? <Abort id={id} seen={{ transaction: current, time: answer.time ?? 0 }} /> : <Delete id={id} />}
    </DialogButton>
  );
  return (
    <Page title={id} parent="Transactions" badges={current && State(current)} actions={action}>
      {canSee === false ? (
        <NotAllowed needs="describe on this transactional id" />
      ) : (
        <Loaded from={answer}>
          {({ transaction, partitions, groups }) => (
            <Card>
              <Facts
                of={{
                  Client: transaction && clientOf(transaction),
                  Age: <Age ms={transaction?.age_ms} />,
                  Timeout: duration(transaction?.timeout_ms),
                  "Producer id": transaction?.producer?.producer_id,
                  Owner: transaction?.owner || undefined,
                  Coordinator: `Broker ${transaction?.coordinator_broker_id}`,
                  Partitions: partitions.length > 0 && <PartitionList topics={partitions} />,
                  Groups: groups.length > 0 && (
                    <div class="row">
                      {groups.map((name) => (
                        <GroupLink key={name} name={name} />
                      ))}
                    </div>
                  ),
                }}
              />
            </Card>
          )}
        </Loaded>
      )}
    </Page>
  );
}
