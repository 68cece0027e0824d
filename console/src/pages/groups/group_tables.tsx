import { count, duration } from "../../lib/format";
import { link } from "../../lib/route";
import { Card } from "../../ui/layout";
import { Age, Aged } from "../../ui/marks";
import { Empty } from "../../ui/states";
import { PagedTable } from "../../ui/table";
import { PartitionList } from "../links";
import { causeOfLag, type Group, lagOf, type Position } from "./lag";

export const partitionName = ({ committed }: Position) => `${committed?.topic || "(deleted)"}-${committed?.partition}`;

/** Links to the next records that the group reads. */
function PartitionLink(position: Position) {
  const { topic, partition, offset } = position.committed ?? {};
  if (!topic) return partitionName(position);
  const from = Number(offset) < 0 ? "start" : offset;
  return <a href={link(["topics", topic, "records"], { partition, from })}>{partitionName(position)}</a>;
}

export function Offsets({ group }: { group: Group }) {
  const instances = new Map(group.members.map(({ member_id, instance_id }) => [member_id, instance_id]));
  return (
    <Card>
      <PagedTable
        label="Committed offsets"
        rows={group.positions}
        id={({ committed }) => `${committed?.topic_id}-${committed?.partition}`}
        empty={<p class="none">The group reads no partitions that you can see.</p>}
        columns={[
          { title: "Partition", cell: PartitionLink },
          { title: "Committed", style: "number minor", cell: ({ committed }) => count(committed?.offset) },
          { title: "End", style: "number minor", cell: (position) => count(position.log_end_offset) },
          {
            title: "Lag",
            style: "number",
            cell: (position) => <Aged ms={position.lag_ms}>{count(lagOf(position))}</Aged>,
          },
          { title: "Lag time", style: "number", cell: (position) => <Age ms={position.lag_ms} /> },
          group.members.length > 0 && {
            title: "Member",
            style: "minor",
            cell: ({ member_id }) => <span class="clipped">{instances.get(member_id) || member_id}</span>,
          },
          { title: "Cause of the lag", cell: (position) => <span class="muted">{causeOfLag(group, position)}</span> },
        ]}
      />
    </Card>
  );
}

export const Members = ({ group }: { group: Group }) => (
  <Card>
    <PagedTable
      label="Members"
      rows={group.members}
      id={(member) => member.member_id}
      empty={
        <Empty icon="groups" title="The group has no members">
          <p>A consumer that joins it resumes at the committed offsets.</p>
        </Empty>
      }
      columns={[
        {
          title: "Member",
          cell: ({ member_id, instance_id }) => (
            <>
              <code>{member_id}</code>
              {instance_id && <small>Instance {instance_id}</small>}
            </>
          ),
        },
        { title: "Host", style: "minor", cell: ({ client_host, rack }) => client_host + (rack && ` in rack ${rack}`) },
        { title: "Partitions", cell: ({ owned }) => <PartitionList topics={owned} /> },
        {
          title: "Last heartbeat",
          style: "number minor",
          cell: (each) => `${duration(each.last_heartbeat_ago_ms)} ago`,
        },
      ]}
    />
  </Card>
);
