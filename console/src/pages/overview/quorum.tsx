import type { Quorum, QuorumMember } from "catamaran/v1";
import { useCall } from "../../api/poll";
import { count, enumWords, plural } from "../../lib/format";
import { Badge, Card } from "../../ui/layout";
import { Loaded, Notice } from "../../ui/states";
import { Table } from "../../ui/table";

const isVoter = (member: QuorumMember) => member.membership === "QUORUM_MEMBERSHIP_VOTER";

/** What keeps the quorum from working. Empty if it works. */
function problemOf(quorum: Quorum): string {
  if (quorum.failure || quorum.founding) return quorum.failure || quorum.founding;
  if (quorum.removed) return "This broker was removed from the quorum.";
  if (quorum.storage_full) return "This broker's disk is full, so it can't store changes of the metadata.";
  if (quorum.leader) return "";
  const voters = quorum.members.filter(isVoter).length;
  const needed = `${Math.floor(voters / 2) + 1} of ${plural(voters, "voter")}`;
  return `The quorum has no leader. An election needs ${needed}: start those without a connection.`;
}

function Members({ quorum }: { quorum: Quorum }) {
  const role = (member: QuorumMember) =>
    member.directory_id === quorum.leader?.directory_id ? (
      <Badge tone="info">leader</Badge>
    ) : (
      enumWords(member.membership, "QUORUM_MEMBERSHIP_")
    );
  const connection = ({ directory_id, connected }: QuorumMember) =>
    directory_id === quorum.directory_id ? (
      <span class="muted">this broker</span>
    ) : (
      <Badge tone={connected ? "good" : "bad"}>{connected ? "connected" : "no connection"}</Badge>
    );
  return (
    <Table
      label="Members of the quorum"
      rows={quorum.members}
      id={(member) => member.directory_id}
      columns={[
        { title: "Member", cell: (member) => `Broker ${member.node_id}` },
        { title: "Role", cell: role },
        { title: "Connection", cell: connection },
        // Only the leader knows the lag of the others.
        quorum.role === "QUORUM_ROLE_LEADER" && {
          title: "Lag",
          style: "number minor",
          cell: (member) => count(member.lag_entries),
        },
      ]}
    />
  );
}

/** The local view of this page's broker, which needs no leader. */
export function QuorumCard() {
  const answer = useCall("QuorumService/DescribeQuorum", { stale: true });
  const view = answer.data?.quorum;
  return (
    <Card title="Metadata quorum" note={view && `term ${view.term}, as broker ${view.node_id} sees it`}>
      <Loaded from={answer}>
        {({ quorum }) =>
          quorum && (
            <>
              {problemOf(quorum) && <Notice tone="bad">{problemOf(quorum)}</Notice>}
              <Members quorum={quorum} />
            </>
          )
        }
      </Loaded>
    </Card>
  );
}
