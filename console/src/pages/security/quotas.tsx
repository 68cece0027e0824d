import type { Quota, QuotaEntity } from "catamaran/v1";
import { rpc } from "../../api/client";
import { SELDOM, useCall } from "../../api/poll";
import { byteRate, type Quantity, rate } from "../../lib/format";
import { flag } from "../../lib/shell";
import { unitProblem, withoutUnit } from "../../lib/units";
import { Action } from "../../ui/action";
import { DialogButton } from "../../ui/dialog";
import { Filter, Input, Select, useFilter, useForm } from "../../ui/form";
import { Card } from "../../ui/layout";
import { Empty, Loaded } from "../../ui/states";
import { type Column, PagedTable } from "../../ui/table";

/** With all digits, as the form takes it. */
const exactly = (unit: string) => (value: Quantity) => (value === undefined ? rate(value) : `${value}${unit}`);

const LIMITS = {
  producer_byte_rate: { title: "Produce", format: byteRate, hint: "Bytes per second, such as 1MiB." },
  consumer_byte_rate: { title: "Consume", format: byteRate, hint: "Bytes per second, such as 1MiB." },
  request_percentage: { title: "Request time", format: exactly("%"), hint: "Percent of one thread's time." },
  controller_mutation_rate: {
    title: "Partition changes",
    format: exactly("/s"),
    hint: "Created or deleted per second.",
  },
};
const TITLES = Object.fromEntries(Object.entries(LIMITS).map(([name, { title }]) => [name, title]));

// The API has an empty name where people write "*": each one without a quota of its own.
const shown = (name?: string) => (name === "" ? "*" : (name ?? ""));
const sent = (name: string) => (name === "*" ? "" : name || undefined);
const entityFlags = ({ user, client_id }: QuotaEntity = {}) => [
  flag("--for-user", shown(user)),
  flag("--for-client", shown(client_id)),
];

/** Sets one limit. The form starts with the given quota. */
function SetLimit({ quota }: { quota?: Quota }) {
  const [form, bind] = useForm({
    user: shown(quota?.entity?.user),
    client: shown(quota?.entity?.client_id),
    limit: (Object.keys(quota?.limits ?? {})[0] ?? "producer_byte_rate") as keyof typeof LIMITS,
    text: "",
  });
  const { limit, text } = form;
  const entity = { user: sent(form.user), client_id: sent(form.client) };
  const value = Number(withoutUnit(limit, text));
  return (
    <Action
      title="Set a limit"
      verb="Save"
      request={rpc("SecurityService/UpdateQuota", { entity, set: { [limit]: value || 0 } })}
      words={["quota", "set", entityFlags(entity), `${limit}=${value || "VALUE"}`]}
      isBlocked={!(value > 0) || !(form.user || form.client)}
      done={() => `Changed ${limit}.`}
    >
      <div class="fields">
        <Input label="User" hint="*: each user without a quota." {...bind("user")} />
        <Input label="Client id" hint="*: each client without a quota." {...bind("client")} />
      </div>
      <div class="fields">
        <Select label="Limit" options={TITLES} {...bind("limit")} />
        <Input label="Value" required hint={LIMITS[limit].hint} problem={unitProblem(limit, text)} {...bind("text")} />
      </div>
    </Action>
  );
}

function RemoveLimits({ quota: { entity, limits } }: { quota: Quota }) {
  const names = Object.keys(limits);
  const [{ limit }, bind] = useForm({ limit: "" });
  return (
    <Action
      title="Remove limits"
      verb="Remove"
      request={rpc("SecurityService/UpdateQuota", { entity, remove: limit ? [limit] : names })}
      words={["quota", "unset", entityFlags(entity), limit || undefined]}
      done={() => (limit ? `Removed ${limit}.` : "Removed the quota.")}
      isDangerous
    >
      <Select<string>
        label="Limit"
        options={{ "": "All limits", ...Object.fromEntries(names.map((name) => [name, TITLES[name]])) }}
        {...bind("limit")}
      />
    </Action>
  );
}

const COLUMNS: Column<Quota>[] = [
  { title: "User", cell: ({ entity }) => shown(entity?.user) },
  { title: "Client id", cell: ({ entity }) => shown(entity?.client_id) },
  ...Object.entries(LIMITS).map(
    ([name, { title, format }]): Column<Quota> => ({
      title,
      style: "number",
      cell: ({ limits }) => format(limits[name]),
    }),
  ),
];

const RowActions = (quota: Quota) => (
  <>
    <DialogButton kind="quiet" text="Change">
      <SetLimit quota={quota} />
    </DialogButton>
    <DialogButton kind="quiet" text="Remove">
      <RemoveLimits quota={quota} />
    </DialogButton>
  </>
);

export function Quotas({ canChange }: { canChange: boolean }) {
  const matches = useFilter();
  const empty = (
    <Empty icon="settings" title="No quotas to show">
      <p>A quota limits a user or a client id. Each broker slows down a client that exceeds it there.</p>
    </Empty>
  );
  return (
    <Card>
      <div class="toolbar">
        <Filter label="Filter quotas" />
        {canChange && (
          <DialogButton kind="primary" icon="plus" text="Set limit">
            <SetLimit />
          </DialogButton>
        )}
      </div>
      <Loaded from={useCall("SecurityService/ListQuotas", {}, SELDOM)}>
        {({ quotas }) => (
          <PagedTable
            label="Quotas"
            rows={quotas.filter(({ entity }) => matches(shown(entity?.user), shown(entity?.client_id)))}
            id={({ entity }) => JSON.stringify(entity)}
            empty={empty}
            columns={[...COLUMNS, canChange && { title: "Actions", style: "actions", cell: RowActions }]}
          />
        )}
      </Loaded>
    </Card>
  );
}
