import { useEffect, useState } from "preact/hooks";
import { OFTEN, ONCE, type Polled, SELDOM, usePoll } from "../../api/poll";
import { isTabVisible, useStore } from "../../lib/store";

/** Between a change and the next load, so that a busy table causes a few loads per second at most. */
const CHANGE_PAUSE_MS = 300;

/**
 * Like usePoll, but also loads again whenever `change` returns. That function waits until its data is outdated.
 * If it fails, this polls. `key` says what is loaded, and the data of another key is never returned.
 */
export function useWatched<T>(
  load: (signal: AbortSignal) => Promise<T>,
  change: false | ((data: T, signal: AbortSignal) => Promise<unknown>),
  key: unknown,
): Polled<T> {
  const [changes, setChanges] = useState(0);
  const isVisible = useStore(isTabVisible);
  const id = JSON.stringify(key);
  const polled = usePoll(async (signal) => ({ id, value: await load(signal) }), [id, changes], change ? SELDOM : ONCE);
  const loaded = polled.data?.id === id ? polled.data : undefined;

  useEffect(() => {
    if (!loaded || !change || !isVisible) return;
    const stop = new AbortController();
    let timer: number | undefined;
    const loadAfter = (pause: number) => () => {
      if (!stop.signal.aborted) timer = setTimeout(() => setChanges((before) => before + 1), pause);
    };
    change(loaded.value, stop.signal).then(loadAfter(CHANGE_PAUSE_MS), loadAfter(OFTEN));
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [loaded, !change, isVisible]);

  const error = loaded || polled.isCurrent ? polled.error : undefined;
  return { ...polled, data: loaded?.value, error, isCurrent: !!loaded };
}
