// What a page shows instead of its data, or beside it.

import type { ComponentChildren } from "preact";
import { type ApiError, UNREACHABLE } from "../api/client";
import { type Polled, refreshAll } from "../api/poll";
import { clockTime } from "../lib/format";
import { Button } from "./button";
import { Outdated, useIsOld } from "./freshness";
import { Icon, type IconName } from "./icon";
import type { Tone } from "./layout";

const ICONS: Record<Tone, IconName> = { good: "check", warning: "alert", bad: "alert", info: "info", neutral: "info" };

export function Notice({ tone, title, children }: { tone: Tone; title?: string; children?: ComponentChildren }) {
  const isOldNews = useIsOld() && tone === "good";
  const shown = isOldNews ? "neutral" : tone;
  return (
    <div class={`notice ${shown}`}>
      <Icon name={ICONS[shown]} />
      <div>
        {title && <strong>{isOldNews ? `Last known: ${title}` : title}</strong>}
        {children}
      </div>
    </div>
  );
}

export const Failure = ({ error, children }: { error: ApiError; children?: ComponentChildren }) => (
  <div role="alert" class="failure">
    <Notice tone="bad">
      <p>
        {error.message} <code>{error.reason}</code>
      </p>
      {children}
    </Notice>
  </div>
);

export const Empty = ({ icon, title, children }: { icon: IconName; title: string; children?: ComponentChildren }) => (
  <div class="empty">
    <Icon name={icon} />
    <strong>{title}</strong>
    {children}
  </div>
);

export const NotAllowed = ({ needs }: { needs: string }) => (
  <Empty icon="security" title="You can't see this">
    <p>Ask an administrator for an ACL that allows {needs}.</p>
  </Empty>
);

export const Loading = () => (
  <div class="loading" role="status" aria-label="Loading">
    <span />
    <span />
    <span />
  </div>
);

/** Shows the data once it is there. Old data stays visible below an error. */
export function Loaded<T>({ from, children }: { from: Polled<T>; children: (data: T) => ComponentChildren }) {
  const { data, time, error, isOld } = from;
  // The frame reports a broker that doesn't answer, once for the whole page.
  const failure = error && error.reason !== UNREACHABLE && (
    <Failure error={error}>
      {data !== undefined && time && <p>The data below is from {clockTime(time)}.</p>}
      {error.isTransient ? <p>This page retries automatically.</p> : <Button onClick={refreshAll}>Retry</Button>}
    </Failure>
  );
  return (
    <>
      {failure}
      {data === undefined ? !failure && <Loading /> : <Outdated when={isOld}>{children(data)}</Outdated>}
    </>
  );
}
