import type { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { setParams, useParam } from "../lib/route";
import { Icon } from "./icon";

export interface Bound<T> {
  value: T;
  onChange: (value: T) => void;
}

/** The values of a form, and `bind(name)`, which gives a control its value and its handler. */
export function useForm<Values extends object>(initial: Values) {
  const [values, setValues] = useState(initial);
  const bind = <Name extends keyof Values>(name: Name): Bound<Values[Name]> => ({
    value: values[name],
    onChange: (value) => setValues((before) => ({ ...before, [name]: value })),
  });
  return [values, bind] as const;
}

/** The submit handler of a form that stays on the page. */
export const submitting = (action: () => void) => (event: Event) => {
  event.preventDefault();
  action();
};

interface Labeled {
  label: string;
  hint?: string;
  /** Why the value can't be used. It replaces the hint, and keeps the form from being submitted. */
  problem?: string;
}

type Ids = {
  id: string;
  "aria-describedby"?: string;
  ref: (control: { setCustomValidity(text: string): void } | null) => void;
};

function Field({ label, hint, problem, children }: Labeled & { children: (ids: Ids) => ComponentChildren }) {
  const id = useId();
  const note = problem ?? hint;
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({
        id,
        "aria-describedby": note && `${id}-hint`,
        ref: (control) => control?.setCustomValidity(problem ?? ""),
      })}
      {note && (
        <small id={`${id}-hint`} class={problem && "marked bad"}>
          {note}
        </small>
      )}
    </div>
  );
}

interface InputProps extends Labeled, Bound<string> {
  type?: "password" | "search" | "number" | "datetime-local";
  required?: boolean;
  placeholder?: string;
  pattern?: string;
  min?: number;
  max?: number;
  autocomplete?: "username" | "current-password" | "new-password";
}

export const Input = ({ label, hint, problem, onChange, type, ...attributes }: InputProps) => (
  <Field label={label} hint={hint} problem={problem}>
    {(ids) => (
      <input
        {...ids}
        type={type as "text"}
        step={type && 1}
        autocomplete="off"
        autocapitalize="off"
        spellcheck={false}
        {...attributes}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    )}
  </Field>
);

export const TextArea = ({
  label,
  hint,
  problem,
  value,
  onChange,
  rows,
}: Labeled & Bound<string> & { rows: number }) => (
  <Field label={label} hint={hint} problem={problem}>
    {(ids) => (
      <textarea
        {...ids}
        rows={rows}
        spellcheck={false}
        value={value}
        onInput={(e) => onChange(e.currentTarget.value)}
      />
    )}
  </Field>
);

/** `options` has the text for each value. */
export function Select<T extends string>(props: Labeled & Bound<T> & { options: Partial<Record<T, string>> }) {
  return (
    <Field label={props.label} hint={props.hint}>
      {(ids) => (
        <select {...ids} value={props.value} onChange={(event) => props.onChange(event.currentTarget.value as T)}>
          {Object.entries<string | undefined>(props.options).map(([value, text]) => (
            <option key={value} value={value}>
              {text}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export const Checkbox = ({ label, value, onChange }: Labeled & Bound<boolean>) => (
  <label class="checkbox">
    <input type="checkbox" checked={value} onChange={(event) => onChange(event.currentTarget.checked)} />
    {label}
  </label>
);

/** Filters a list while the user types. Its text is the parameter "q". */
export const Filter = ({ label }: Labeled) => (
  <div class="filter">
    <Icon name="search" />
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      spellcheck={false}
      value={useParam("q")}
      onInput={(event) => setParams({ q: event.currentTarget.value, page: "" })}
    />
  </div>
);

/** Returns whether one of the texts contains that of the Filter. */
export function useFilter(): (...texts: string[]) => boolean {
  const wanted = useParam("q").toLowerCase();
  return (...texts) => texts.some((text) => text.toLowerCase().includes(wanted));
}
