// Green means "good now". Badges and notices ask here, and lose that color while their data might be outdated.
import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";
import { isBrokerReachable } from "../api/client";
import { overduePolls } from "../api/poll";
import { useStore } from "../lib/store";

const IsOld = createContext(false);

/** Whether the broker fails to answer the page, or is late with an answer. */
export function useIsBrokerSilent(): boolean {
  const [isReachable, overdue] = [useStore(isBrokerReachable), useStore(overduePolls)];
  return !isReachable || overdue > 0;
}

/** Whether the data that the calling component shows might be outdated. */
export function useIsOld(): boolean {
  const [isOld, isSilent] = [useContext(IsOld), useIsBrokerSilent()];
  return isOld || isSilent;
}

/** Marks its children as outdated. `Loaded` does that for its own. */
export function Outdated({ when = false, children }: { when?: boolean; children: ComponentChildren }) {
  return <IsOld.Provider value={useContext(IsOld) || when}>{children}</IsOld.Provider>;
}
