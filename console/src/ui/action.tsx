import type { ComponentChildren } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { ApiError, type Post, send } from "../api/client";
import { refreshAll } from "../api/poll";
import { navigate } from "../lib/route";
import type { Words } from "../lib/shell";
import { Button } from "./button";
import { Command } from "./command";
import { Dialog, useClose } from "./dialog";
import { Input, submitting } from "./form";
import { Failure } from "./states";
import { announce } from "./toast";

/** The state of something that the user starts and waits for. */
export function useAttempt() {
  const [state, setState] = useState<{ isRunning?: boolean; error?: ApiError }>({});
  const attempt = (action: () => Promise<void>) => {
    setState({ isRunning: true });
    action().then(
      () => setState({}),
      (thrown) => setState({ error: ApiError.of(thrown) }),
    );
  };
  const forgetError = () => setState((before) => (before.error ? {} : before));
  return { ...state, attempt, forgetError };
}

/** For the `check` or `conditions` of an Action, if the target is no longer what the dialog shows. Refreshes the page. */
export function refuseAsChanged(change: string): never {
  refreshAll();
  throw new ApiError("CHANGED", `${change} Your request wasn't sent.`);
}

interface ActionProps<T> {
  title: string;
  /** The text of the button that sends the request. */
  verb: string;
  /** A function is for a change that takes several calls. Its signal says that the dialog was closed. */
  request: Post<T> | ((signal: AbortSignal) => Promise<T>);
  /** Runs before the request. If it returns false, nothing is sent, and the dialog stays open. */
  check?: (signal: AbortSignal) => Promise<boolean>;
  /** Runs after `check`. Returns further fields for the request, with which the broker refuses it after a change. */
  conditions?: (signal: AbortSignal) => Promise<object>;
  /** The same action on the command line. Undefined: the command line can't do it. */
  words: Words | undefined;
  input?: string;
  /** Returns the message for the user. It can throw an ApiError that it finds in the answer. */
  done: (answer: T) => string;
  /** The page to show afterwards. */
  next?: string;
  /** For what can't be undone: a name that the user must type first. */
  confirm?: string;
  /** What the typed name agrees to. If that changes, the user must type it again. */
  confirmed?: string | number;
  isDangerous?: boolean;
  isBlocked?: boolean;
  isWide?: boolean;
  children?: ComponentChildren;
}

const withoutPassword = ({ path, body }: Post<unknown>) => ({
  path,
  body: "password" in body && body.password ? { ...body, password: "PASSWORD" } : body,
});

/** The dialog of every change: a form, the command that does the same, and the broker's answer if it refuses. */
export function Action<T>(props: ActionProps<T>) {
  const { request, confirm, isDangerous = confirm !== undefined } = props;
  const close = useClose();
  const [typed, setTyped] = useState("");
  const { isRunning, error, attempt, forgetError } = useAttempt();
  const isReady = !isRunning && !props.isBlocked && (confirm === undefined || typed === confirm);

  const [closing] = useState(() => new AbortController());
  useLayoutEffect(() => () => closing.abort(), []);
  // What was typed for one question doesn't answer the next one.
  useLayoutEffect(() => setTyped(""), [confirm, props.confirmed]);

  const submit = async () => {
    const { signal } = closing;
    if (props.check && !(await props.check(signal))) return;
    const conditions = await props.conditions?.(signal);
    if (signal.aborted) return;
    const answer =
      typeof request === "function" ? request(signal) : send({ ...request, body: { ...request.body, ...conditions } });
    announce(props.done(await answer));
    close();
    if (props.next) navigate(props.next);
    refreshAll();
  };
  return (
    <Dialog title={props.title} style={props.isWide ? "wide" : undefined}>
      <form onSubmit={submitting(() => isReady && attempt(submit))} onInput={forgetError}>
        <div class="stack">
          {props.children}
          {confirm !== undefined && <Input label={`Type ${confirm} to confirm`} value={typed} onChange={setTyped} />}
          <Command
            words={props.words}
            input={props.input}
            request={typeof request === "function" ? undefined : withoutPassword(request)}
          />
        </div>
        <footer>
          {error && <Failure error={error} />}
          <Button onClick={close}>Cancel</Button>
          <Button kind={isDangerous ? "danger" : "primary"} disabled={!isReady}>
            {props.verb}
          </Button>
        </footer>
      </form>
    </Dialog>
  );
}
