import { useIsOld } from "./freshness";
import { Badge } from "./layout";

/** For a list that follows a stream. The stream of a broker that hangs doesn't fail: it only brings nothing. */
export function LiveBadge({ hasFailed }: { hasFailed: boolean }) {
  return useIsOld() || hasFailed ? <Badge tone="warning">interrupted</Badge> : <Badge tone="good">live</Badge>;
}
