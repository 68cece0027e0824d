// The parts that every page is made of.

import type { ComponentChildren } from "preact";
import { useEffect } from "preact/hooks";
import { link } from "../lib/route";
import { useIsOld } from "./freshness";

export type Tone = "good" | "warning" | "bad" | "info" | "neutral";

interface PageProps {
  title: string;
  /** The title of the list that this page is an entry of. */
  parent?: "Topics" | "Schemas" | "Groups" | "Queues" | "Brokers" | "Transactions" | "Mirrors";
  badges?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export function Page({ title, parent, badges, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Catamaran`;
  }, [title]);
  return (
    <>
      <header class="page-header">
        <div class="page-title">
          {parent && <a href={link([parent.toLowerCase()])}>{parent}</a>}
          <h1>{title}</h1>
          {badges}
        </div>
        <div class="actions">{actions}</div>
      </header>
      {children}
    </>
  );
}

interface CardProps {
  title?: string;
  note?: ComponentChildren;
  actions?: ComponentChildren;
  children: ComponentChildren;
}

export const Card = ({ title, note, actions, children }: CardProps) => (
  <section class="card">
    {(title || actions) && (
      <header>
        {title && <h2>{title}</h2>}
        {note && <span class="muted">{note}</span>}
        <div class="actions">{actions}</div>
      </header>
    )}
    {children}
  </section>
);

export function Badge({ tone = "neutral", children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge ${useIsOld() && tone === "good" ? "neutral" : tone}`}>{children}</span>;
}

type Entries = Record<string, ComponentChildren>;

function Pairs({ style, entries }: { style: string; entries: Entries }) {
  const present = Object.entries(entries).filter(([, value]) => value !== undefined && value !== false && value !== "");
  return (
    <dl class={style}>
      {present.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** A row of large numbers. Entries without a value are left out. */
export const Figures = ({ of }: { of: Entries }) => <Pairs style="figures" entries={of} />;

/** A list of names and values. Entries without a value are left out. */
export const Facts = ({ of }: { of: Entries }) => <Pairs style="facts" entries={of} />;

interface TabsProps {
  label: string;
  names: string[];
  current: string;
  href: (name: string) => string;
}

/** Links to the views of one page. */
export const Tabs = ({ label, names, current, href }: TabsProps) => (
  <nav class="tabs" aria-label={label}>
    {names.map((name) => (
      <a key={name} href={href(name)} aria-current={name === current ? "page" : undefined}>
        {name}
      </a>
    ))}
  </nav>
);

/** The word for a tab in the URL. */
export const slug = (name: string) => name.toLowerCase().replaceAll(" ", "-");

/** Tabs that are the last segment of the path. A view that is false isn't offered, and the first one is the default. */
export function Views(props: { path: string[]; current?: string; views: Entries }) {
  const names = Object.keys(props.views).filter((name) => props.views[name]);
  const current = names.find((name) => slug(name) === props.current) ?? names[0] ?? "";
  return (
    <>
      <Tabs label="Views" names={names} current={current} href={(name) => link([...props.path, slug(name)])} />
      {props.views[current]}
    </>
  );
}
