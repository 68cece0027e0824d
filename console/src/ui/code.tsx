import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import type { Token } from "../lib/json";
import { Button } from "./button";

const COPIED_MS = 1500;
/** With more elements than this, the browser's layout takes noticeably long. */
const COLORED_TOKENS_MAX = 4000;

export const colored = (tokens: Token[]) =>
  tokens.length > COLORED_TOKENS_MAX
    ? tokens.map(({ text }) => text).join("")
    : tokens.map(({ kind, text, note }) =>
        kind === "mark" ? (
          text
        ) : (
          <span class={`json-${kind}`} data-note={note}>
            {text}
          </span>
        ),
      );

interface CodeProps {
  /** The user chooses one by its name. Only the chosen one is computed. */
  views: Record<string, (() => ComponentChildren) | undefined>;
  /** Returns the text for the clipboard. Absent: there is no button for that. */
  copy?: (view: string) => string;
}

/** A block of preformatted text. */
export function Code({ views, copy }: CodeProps) {
  const block = useRef<HTMLPreElement>(null);
  const [chosen, choose] = useState("");
  const [isCopied, setCopied] = useState(false);
  const names = Object.keys(views).filter((name) => views[name]);
  const current = names.includes(chosen) ? chosen : (names[0] ?? "");

  const toClipboard = async (text: string) => {
    try {
      await navigator.clipboard.writeText(text);
      setCopied(true);
      setTimeout(() => setCopied(false), COPIED_MS);
    } catch {
      // Browsers offer the clipboard only with TLS or on localhost. Elsewhere, the text is selected for Ctrl-C.
      if (block.current) getSelection()?.selectAllChildren(block.current);
    }
  };
  return (
    <div class="code">
      <div class="code-bar">
        {names.map((name) => (
          <button key={name} type="button" aria-pressed={name === current} onClick={() => choose(name)}>
            {name}
          </button>
        ))}
        {copy && (
          <Button
            kind="quiet"
            icon={isCopied ? "check" : "copy"}
            label={isCopied ? "Copied" : "Copy"}
            onClick={() => toClipboard(copy(current))}
          />
        )}
      </div>
      <pre ref={block} tabIndex={0}>
        {views[current]?.()}
      </pre>
    </div>
  );
}

/** Plain texts to copy, by their names. */
export function Snippet({ variants }: { variants: Record<string, string | undefined> }) {
  const views = Object.entries(variants).map(([name, text]) => [name, text ? () => text : undefined]);
  return <Code views={Object.fromEntries(views)} copy={(name) => variants[name] ?? ""} />;
}
