import type { GroupActivity, GroupState } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { count } from "../../lib/format";
import { Command } from "../../ui/command";
import { Filter } from "../../ui/form";
import { Badge, Card, Page, type Tone } from "../../ui/layout";
import { Age, Aged } from "../../ui/marks";
import { Empty, Loaded } from "../../ui/states";
import { type Column, Pager, Table } from "../../ui/table";
import { useActivityPage } from "../activity_page";
import { GroupLink, MissingBrokers } from "../links";

const STATES: Record<GroupState, [Tone, string]> = {
  GROUP_STATE_UNSPECIFIED: ["neutral", "not known"],
  GROUP_STATE_EMPTY: ["neutral", "no members"],
  GROUP_STATE_RECONCILING: ["warning", "rebalancing"],
  GROUP_STATE_STABLE: ["good", "stable"],
};

export function GroupBadge({ state }: { state: GroupState }) {
  const [tone, text] = STATES[state];
  return <Badge tone={tone}>{text}</Badge>;
}

export const LAG_COLUMNS: Column<GroupActivity>[] = [
  { title: "Lag", style: "number", cell: (group) => <Aged ms={group.lag_ms}>{count(group.lag_records)}</Aged> },
  { title: "Lag time", style: "number", cell: (group) => <Age ms={group.lag_ms} /> },
];

const COLUMNS: Column<GroupActivity>[] = [
  { title: "Group", order: "", cell: ({ group }) => <GroupLink name={group} /> },
  { title: "State", style: "minor", cell: ({ state }) => <GroupBadge state={state} /> },
  { title: "Members", style: "number minor", order: "size", cell: (group) => count(group.member_count) },
  ...LAG_COLUMNS.map((column) => (column.title === "Lag" ? { ...column, order: "load" } : column)),
];

export function GroupsPage() {
  const page = useActivityPage();
  const activity = useCall("ActivityService/GetActivity", { groups: page });
  const empty = page.contains ? (
    <Empty icon="groups" title="No group has this name">
      <p>Try a shorter part of the name.</p>
    </Empty>
  ) : (
    <Empty icon="groups" title="No consumer groups to show">
      <p>A group appears when its first consumer joins, such as this one:</p>
      <Command words={["consume", "TOPIC", "--group", "my-group"]} />
    </Empty>
  );
  return (
    <Page title="Groups">
      <Card>
        <div class="toolbar">
          <Filter label="Filter groups" />
        </div>
        <Loaded from={activity}>
          {({ groups, group_count }) => (
            <>
              <Table label="Groups" rows={groups} columns={COLUMNS} id={({ group }) => group} empty={empty} />
              <Pager total={group_count} skipped={page.skip} />
            </>
          )}
        </Loaded>
      </Card>
      <MissingBrokers ids={activity.data?.missing_broker_ids ?? []} />
    </Page>
  );
}
