// "Go to": finds a section, topic, group or subject by a part of its name. This file also has the keyboard shortcuts.
import { useEffect, useState } from "preact/hooks";
import { ONCE, useCall } from "../api/poll";
import { useClusterRights } from "../api/rights";
import { link, navigate } from "../lib/route";
import { Closing, Dialog, useClose } from "../ui/dialog";
import { submitting } from "../ui/form";
import { Icon, type IconName } from "../ui/icon";
import { sectionsFor } from "./sections";

const MATCHES_MAX = 6;

function usePlaces(text: string) {
  const page = { contains: text, size: MATCHES_MAX };
  const { data, isCurrent } = useCall("ActivityService/GetActivity", { topics: page, groups: page }, ONCE);
  const subjects = useCall("SchemaService/ListSubjects", { contains: text, page_size: MATCHES_MAX }, ONCE);
  const place = (icon: IconName, title: string, ...path: string[]) => ({ icon, title, href: link(path) });
  const places = [
    ...(data?.topics ?? []).map(({ topic }) => place("topics", topic, "topics", topic)),
    ...(data?.groups ?? []).map(({ group }) => place("groups", group, "groups", group)),
    ...(subjects.data?.subjects ?? []).flatMap(({ latest }) =>
      latest ? place("schemas", latest.subject, "schemas", latest.subject) : [],
    ),
    ...sectionsFor(useClusterRights()).map(({ name, title }) => place(name, title, name)),
  ];
  const matches = places.filter(({ title }) => title.toLowerCase().includes(text.toLowerCase()));
  return { places: matches, isCurrent: isCurrent && subjects.isCurrent };
}

function Palette() {
  const close = useClose();
  const [text, setText] = useState("");
  const [steps, setSteps] = useState(0);
  const { places, isCurrent } = usePlaces(text);
  const chosen = places.at(steps % places.length);

  const go = () => {
    if (!chosen) return;
    close();
    navigate(chosen.href);
  };
  const move = (event: KeyboardEvent) => {
    if (event.key !== "ArrowDown" && event.key !== "ArrowUp") return;
    event.preventDefault();
    setSteps(steps + (event.key === "ArrowDown" ? 1 : -1));
  };
  return (
    <Dialog title="Go to" style="palette">
      <form class="stack" onSubmit={submitting(go)}>
        <input
          aria-label="Topic, group, subject or page"
          placeholder="Topic, group, subject or page"
          spellcheck={false}
          value={text}
          onKeyDown={move}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setSteps(0);
          }}
        />
        <nav aria-label="Matches">
          {places.map((place) => (
            <a key={place.href} href={place.href} aria-current={place === chosen || undefined} onClick={close}>
              <Icon name={place.icon} />
              {place.title}
            </a>
          ))}
        </nav>
        <p role="status" class={chosen ? "unseen" : "muted"}>
          {chosen?.title ?? (isCurrent && "Nothing has this name.")}
        </p>
      </form>
    </Dialog>
  );
}

export function PaletteButton() {
  const [isOpen, setOpen] = useState(false);
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      if (document.querySelector("dialog[open]")) return;
      if (event.key === "k" && (event.ctrlKey || event.metaKey)) {
        event.preventDefault();
        setOpen(true);
      } else if (event.key === "/" && !document.activeElement?.matches("input, textarea, select")) {
        event.preventDefault();
        document.querySelector<HTMLElement>("input[type=search]")?.focus();
      }
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);

  return (
    <>
      <button type="button" class="go-to" aria-keyshortcuts="Control+K Meta+K" onClick={() => setOpen(true)}>
        <Icon name="search" />
        <span>Go to</span>
        <kbd>Ctrl K</kbd>
      </button>
      {isOpen && (
        <Closing onClose={() => setOpen(false)}>
          <Palette />
        </Closing>
      )}
    </>
  );
}
