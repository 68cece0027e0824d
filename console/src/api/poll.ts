// Keeps the data of a component up to date.
import { useEffect, useState } from "preact/hooks";
import { isTabVisible, Store, useStore } from "../lib/store";
import { type Answer, ApiError, call, type Fields, type Method } from "./client";

export interface Polled<T> {
  /** The last answer. It stays after an error, and while the answer for another key is on its way. */
  data?: T;
  error?: ApiError;
  /** Whether `data` or `error` belongs to the current key. */
  isCurrent: boolean;
}

/** Pauses between two requests, in milliseconds. */
export const OFTEN = 2000;
export const SELDOM = 15_000;
export const RARELY = 60_000;
export const ONCE = Number.POSITIVE_INFINITY;
/** Of a request that changes nothing. */
export const TIMEOUT_MS = 20_000;

const changes = new Store(0);

/** Makes every component load its data again. Call it after a change. */
export function refreshAll(): void {
  changes.value++;
}

/** Calls `load` now, after each pause, and when `key` changes. Without a `load`, there is no data. */
export function usePoll<T>(
  load: false | ((signal: AbortSignal) => Promise<T>),
  key: unknown,
  pause = OFTEN,
): Polled<T> {
  const [last, setLast] = useState<{ data?: T; error?: ApiError; id?: string }>({});
  const isVisible = useStore(isTabVisible);
  const change = useStore(changes);
  const id = load ? JSON.stringify([key]) : "";

  useEffect(() => {
    if (!load || !isVisible) return;
    const stop = new AbortController();
    let timer: number | undefined;
    const poll = async () => {
      const outcome = await load(AbortSignal.any([stop.signal, AbortSignal.timeout(TIMEOUT_MS)])).then(
        (data) => ({ data, error: undefined }),
        (thrown) => ({ error: ApiError.of(thrown) }),
      );
      if (stop.signal.aborted) return;
      setLast((before) => ({ ...before, ...outcome, id }));
      const wait = outcome.error?.isTransient ? OFTEN : pause;
      if (wait !== ONCE) timer = setTimeout(poll, wait);
    };
    void poll();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [id, isVisible, change, pause]);

  return load ? { data: last.data, error: last.error, isCurrent: last.id === id } : { isCurrent: false };
}

/** Polls one method. Pass false as its fields while the call isn't needed or allowed. */
export function useCall<M extends Method>(method: M, fields: Fields<M> | false, pause = OFTEN): Polled<Answer<M>> {
  return usePoll(fields && ((signal) => call(method, fields, signal)), [method, fields], pause);
}
