import { call, rpc } from "../../api/client";
import { usePoll } from "../../api/poll";
import { type Rights, useRights } from "../../api/rights";
import { compact, count, sum } from "../../lib/format";
import { link } from "../../lib/route";
import { Action } from "../../ui/action";
import { Chart } from "../../ui/chart";
import { DialogButton } from "../../ui/dialog";
import { Outdated } from "../../ui/freshness";
import { Card, Facts, Figures, Page, Views } from "../../ui/layout";
import { Age, Aged } from "../../ui/marks";
import { Loaded, NotAllowed, Notice } from "../../ui/states";
import { GroupSettings } from "../settings/scopes";
import { Members, Offsets } from "./group_tables";
import { GroupBadge } from "./groups";
import { type Group, lagOf } from "./lag";
import { ResetOffsets } from "./reset";

const DeleteGroup = ({ group: { group, members } }: { group: Group }) => (
  <Action
    title={`Delete ${group}`}
    verb="Delete group"
    request={rpc("GroupService/DeleteGroup", { group })}
    words={["group", "delete", group]}
    confirm={group}
    isBlocked={members.length > 0}
    done={() => `Deleted group ${group}.`}
    next={link(["groups"])}
  >
    <p>This deletes the group and its committed offsets permanently.</p>
    {members.length > 0 && <Notice tone="warning">The group has members. Stop them first.</Notice>}
  </Action>
);

const Actions = ({ group, rights }: { group: Group; rights: Rights }) => (
  <>
    {rights.canChange("DELETE") && (
      <DialogButton text="Delete" followsPage>
        <DeleteGroup group={group} />
      </DialogButton>
    )}
    {rights.canChange("READ") && group.positions.length > 0 && (
      <DialogButton kind="primary" text="Reset offsets" followsPage>
        <ResetOffsets group={group} />
      </DialogButton>
    )}
  </>
);

function Summary({ group, time }: { group: Group; time: number }) {
  const lags = group.positions.map(lagOf);
  const records = lags.includes(-1) ? undefined : sum(lags);
  const oldest = group.positions.reduce((highest, { lag_ms }) => Math.max(highest, Number(lag_ms)), 0);
  const missed = sum(group.positions.map(({ missed_records }) => Number(missed_records)));
  return (
    <>
      {missed > 0 && (
        <Notice tone="warning" title={`Missed records: up to ${count(missed)}`}>
          They were deleted before the group had committed them.
        </Notice>
      )}
      <Figures
        of={{
          Lag: <Aged ms={oldest}>{count(records)}</Aged>,
          "Lag time": <Age ms={oldest} />,
          Members: count(group.members.length),
          Partitions: count(group.positions.length),
        }}
      />
      <div class="columns">
        <Card title="Group">
          <Facts of={{ Coordinator: `Broker ${group.coordinator_broker_id}`, Assignor: group.assignor }} />
        </Card>
        <Chart id={`group/${group.group}`} title="Lag" time={time} format={compact} lines={{ records }} />
      </div>
    </>
  );
}

export function GroupPage({ name, view }: { name: string; view?: string }) {
  const rights = useRights("GROUP", name);
  const describe = async (signal: AbortSignal) => ({
    group: await call("GroupService/DescribeGroup", { group: name }, signal),
    time: Date.now(),
  });
  const answer = usePoll(rights.data?.canSee("DESCRIBE") ? describe : false, name);
  const current = answer.data?.group;

  const content = (allowed: Rights, group: Group, time: number) => (
    <>
      {group.missing_topics.length > 0 && (
        <Notice tone="info">
          These topics don't exist: {group.missing_topics.join(", ")}. The group reads them as soon as they are created.
        </Notice>
      )}
      <Summary group={group} time={time} />
      <Views
        path={["groups", name]}
        current={view}
        views={{
          Offsets: <Offsets group={group} />,
          Members: <Members group={group} />,
          Settings: allowed.canSee("DESCRIBE_CONFIGS") && (
            <GroupSettings name={name} canChange={allowed.canChange("ALTER_CONFIGS")} />
          ),
        }}
      />
    </>
  );
  return (
    <Page
      title={name}
      parent="Groups"
      badges={
        current && (
          <Outdated when={answer.isOld}>
            <GroupBadge state={current.state} />
          </Outdated>
        )
      }
      actions={current && rights.data && <Actions group={current} rights={rights.data} />}
    >
      <Loaded from={rights}>
        {(allowed) =>
          allowed.canSee("DESCRIBE") ? (
            <Loaded from={answer}>{({ group, time }) => content(allowed, group, time)}</Loaded>
          ) : (
            <NotAllowed needs="describe on this group" />
          )
        }
      </Loaded>
    </Page>
  );
}
