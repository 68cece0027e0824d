// Commands for a POSIX shell. Names and values are the user's or a client's, so every word is quoted.

/** A nested list is flattened, and false or undefined is left out. */
export type Words = (string | number | false | undefined | Words)[];

function quote(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

export function shell(words: Words): string {
  return words
    .filter((word) => word !== false && word !== undefined)
    .map((word) => (Array.isArray(word) ? shell(word) : quote(String(word))))
    .filter(Boolean)
    .join(" ");
}

/** The flag with its value, or nothing if the value is empty. */
export const flag = (name: string, value: string | undefined): Words => (value ? [name, value] : []);
