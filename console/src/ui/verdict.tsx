import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { UNREACHABLE } from "../api/client";
import { type Polled, RARELY, useCall } from "../api/poll";
import { useSession } from "../api/session";
import { duration } from "../lib/format";
import { Loaded, Loading, Notice } from "./states";

const BROKERS_MAX = 5;

function TimeSince({ time }: { time: number }) {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick((ticks) => ticks + 1), 1000);
    return () => clearInterval(timer);
  }, []);
  return <>{duration(Math.max(Math.round((Date.now() - time) / 1000), 0) * 1000)}</>;
}

/** Names the other brokers. The API has their hosts, but not the addresses of their consoles. */
function useOtherBrokers(): string[] {
  const own = useSession().broker_id;
  const brokers = useCall("BrokerService/ListBrokers", {}, RARELY).data?.brokers ?? [];
  return brokers
    .flatMap(({ broker }) => (broker && broker.broker_id !== own ? broker : []))
    .slice(0, BROKERS_MAX)
    .map(({ broker_id, address }) => `broker ${broker_id} on ${address.replace(/:\d+$/, "")}`);
}

interface VerdictProps<T> {
  from: Polled<T>;
  /** The title that replaces an old answer. */
  unknown?: string;
  children: (data: T) => ComponentChildren;
}

/**
 * Like Loaded, for an answer on which the user acts. It never shows an old answer, or that to another question.
 * It needs `describe` on the cluster.
 */
export function Verdict<T>({ from, unknown = "Not known", children }: VerdictProps<T>) {
  const { data, time, error, isOld, isCurrent } = from;
  const others = useOtherBrokers();
  if (!isCurrent) return <Loading />;
  if (error && !error.isTransient) return <Loaded from={{ error, isCurrent }}>{children}</Loaded>;
  if (data !== undefined && !isOld) return <>{children(data)}</>;
  return (
    <Notice tone="warning" title={unknown}>
      <p>
        {error && error.reason !== UNREACHABLE ? error.message : "The broker of this console doesn't answer."}{" "}
        {time && (
          <>
            The last answer is <TimeSince time={time} /> old.
          </>
        )}
      </p>
      {others.length > 0 && <p>Try the console of another broker: {others.join(", ")}.</p>}
    </Notice>
  );
}
