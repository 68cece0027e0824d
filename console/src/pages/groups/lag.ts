// Why a group lags. The rules are those of `catamaran group describe` (client/cli/report/group_report.cc).
import type { DescribeGroupResponse as Group, DescribeGroupResponse_Position as Position } from "catamaran/v1";

export type { Group, Position };

// Members send heartbeats and commit offsets every few seconds.
const SILENT_AFTER_MS = 10_000;
const USUAL_LAG_MAX_MS = 15_000;
const NO_COMMIT_AFTER_MS = 60_000;

/** In records, or -1 if it isn't known. A partition without records has no lag. */
export const lagOf = (position: Position) => (position.log_end_offset === "0" ? 0 : Number(position.lag_records));

/** Empty if there is no lag, or no more than usual. */
export function causeOfLag(group: Group, position: Position): string {
  const { committed, open_transaction, member_id } = position;
  const end = Number(position.log_end_offset);
  const lag = lagOf(position);
  if (end < 0) return "The partition has no leader, or its leader doesn't answer.";
  if (open_transaction && member_id && lag >= 0 && end - lag >= Number(open_transaction.first_offset)) {
    return "The member waits for an open transaction.";
  }
  if (lag === 0) return "";

  const member = group.members.find((each) => each.member_id === member_id);
  if (!member) {
    const isOnItsWay = group.members.some(({ target }) =>
      target.some(({ topic, partitions }) => topic === committed?.topic && partitions.includes(committed.partition)),
    );
    return isOnItsWay ? "The partition is being assigned to a member." : "No member is assigned to the partition.";
  }
  if (Number(member.last_heartbeat_ago_ms) > SILENT_AFTER_MS) return "The member sends no heartbeats.";
  if (Number(position.lag_ms) >= 0 && Number(position.lag_ms) <= USUAL_LAG_MAX_MS) return "";
  if (Number(committed?.offset ?? -1) < 0) return "No offset is committed.";
  return Date.now() - Number(position.committed_at_ms) <= NO_COMMIT_AFTER_MS
    ? "The member reads more slowly than producers write, or is catching up."
    : "The member commits no offsets: it is stuck or slow.";
}
