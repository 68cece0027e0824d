import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { refreshAll } from "../api/poll";
import type { Words } from "../lib/shell";
import { useAttempt } from "./action";
import { Button } from "./button";
import { Command } from "./command";
import { Dialog, useClose } from "./dialog";
import { submitting } from "./form";
import { Failure } from "./states";

interface JobProps<T> {
  title: string;
  /** The text of the button that begins the work. */
  verb: string;
  /** The same work on the command line. */
  words: Words;
  /** Its signal says that the dialog was closed. It can report how far it is, as a sentence. */
  work: (signal: AbortSignal, report: (progress: string) => void) => Promise<T>;
  /** Shows what the work has found. Work that has failed or was ended shows nothing, since that proves nothing. */
  result: (found: T) => ComponentChildren;
  /** What the work does, and what it costs. */
  children: ComponentChildren;
}

/** The dialog of work that takes many calls, and gives nothing up. Unlike an Action, it stays open with the result. */
export function Job<T>({ title, verb, words, work, result, children }: JobProps<T>) {
  const close = useClose();
  const { isRunning, error, attempt } = useAttempt();
  const [progress, setProgress] = useState("");
  const [ended, setEnded] = useState<{ found: T }>();
  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);

  const run = async () => {
    setEnded(undefined);
    setProgress("Waiting for the brokers.");
    setEnded({ found: await work(closing.signal, setProgress) });
    refreshAll();
  };
  return (
    <Dialog title={title} style="wide">
      <form onSubmit={submitting(() => !isRunning && attempt(run))}>
        <div class="stack">
          {children}
          <Command words={words} />
          <div class="stack" aria-live="polite">
            {isRunning ? <p class="muted">{progress}</p> : ended && result(ended.found)}
          </div>
        </div>
        <footer>
          {error && <Failure error={error} />}
          <Button onClick={close}>{ended ? "Done" : "Cancel"}</Button>
          <Button kind="primary" disabled={isRunning}>
            {verb}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}

/** For the methods whose request must be repeated until the answer says that it has finished. */
export async function untilFinished<T extends { finished: boolean }>(ask: () => Promise<T>): Promise<T> {
  for (;;) {
    const answer = await ask();
    if (answer.finished) return answer;
  }
}
