// Keeps the data of a component up to date.
import { useEffect, useState } from "preact/hooks";
import { isTabVisible, Store, useStore } from "../lib/store";
import { type Answer, ApiError, call, type Fields, type Method } from "./client";

export interface Polled<T> {
  /** The last answer. It stays while the answer for another key is on its way, and after any error but "not found". */
  data?: T;
  /** When `data` arrived, in milliseconds since 1970. */
  time?: number;
  /** Whether the last request has failed, or the next answer is overdue. */
  isOld?: boolean;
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
/** An answer that takes longer is overdue. */
const PATIENCE_MS = 5000;

const changes = new Store(0);
/** The number of polls that wait for an overdue answer. */
export const overduePolls = new Store(0);

/** Counts a request among the overdue ones for as long as it is one. */
async function watched<T>(request: Promise<T>, onOverdue: () => void): Promise<T> {
  let isOverdue = false;
  const timer = setTimeout(() => {
    isOverdue = true;
    overduePolls.value++;
    onOverdue();
  }, PATIENCE_MS);
  try {
    return await request;
  } finally {
    clearTimeout(timer);
    if (isOverdue) overduePolls.value--;
  }
}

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
  const [last, setLast] = useState<{ data?: T; time?: number; error?: ApiError; isOverdue?: boolean; id?: string }>({});
  const isVisible = useStore(isTabVisible);
  const change = useStore(changes);
  const id = load ? JSON.stringify([key]) : "";

  useEffect(() => {
    if (!load || !isVisible) return;
    const stop = new AbortController();
    let timer: number | undefined;
    const poll = async () => {
      const request = load(AbortSignal.any([stop.signal, AbortSignal.timeout(TIMEOUT_MS)]));
      const onOverdue = () => setLast((before) => ({ ...before, isOverdue: true }));
      const outcome = await (pause === ONCE ? request : watched(request, onOverdue)).then(
        (data) => ({ data, time: Date.now(), error: undefined }),
        (thrown) => {
          const error = ApiError.of(thrown);
          return { error, ...(error.isMissing && { data: undefined }) };
        },
      );
      if (stop.signal.aborted) return;
      setLast((before) => ({ ...before, ...outcome, isOverdue: false, id }));
      const wait = outcome.error?.isTransient ? OFTEN : pause;
      if (wait !== ONCE) timer = setTimeout(poll, wait);
    };
    void poll();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [id, isVisible, change, pause]);

  if (!load) return { isCurrent: false };
  const { data, time, error, isOverdue } = last;
  // A tab that was hidden has old data, although no request has failed.
  const isOld = !!error || isOverdue || (time !== undefined && Date.now() - time > pause + PATIENCE_MS);
  return { data, time, error, isOld, isCurrent: last.id === id };
}

/** Polls one method. Pass false as its fields while the call isn't needed or allowed. */
export function useCall<M extends Method>(method: M, fields: Fields<M> | false, pause = OFTEN): Polled<Answer<M>> {
  return usePoll(fields && ((signal) => call(method, fields, signal)), [method, fields], pause);
}
