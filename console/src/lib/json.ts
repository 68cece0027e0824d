// Formats JSON without parsing its values: JSON.parse would round large numbers and drop repeated keys.

export interface Token {
  kind: "name" | "string" | "number" | "literal" | "mark";
  text: string;
  /** What the value means. It is shown beside the text, and isn't a part of it. */
  note?: string;
}

const TOKEN =
  /\s*(?:("(?:[^"\\\n]|\\.)*")(?=(\s*:)?)|(-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)|(true|false|null)|([{}[\],:]))/y;
const INDENT_LEVELS_MAX = 40;

/** The tokens of an object or array, or undefined for other text. If the text was cut, its last token can be broken. */
export function tokenize(text: string, isCut: boolean): Token[] | undefined {
  if (!/^\s*[{[]/.test(text)) return undefined;
  const tokens: Token[] = [];
  let end = 0;
  TOKEN.lastIndex = 0;
  for (let match = TOKEN.exec(text); match; match = TOKEN.exec(text)) {
    const [, string, colon, number, literal, mark = ""] = match;
    const kind = colon ? "name" : string ? "string" : number ? "number" : literal ? "literal" : "mark";
    const previous = tokens.at(-1)?.kind ?? "mark";
    // Without the space between them, "1 2" would look like "12".
    if (kind !== "mark" && previous !== "mark") return undefined;
    tokens.push({ kind, text: string ?? number ?? literal ?? mark });
    end = TOKEN.lastIndex;
  }
  const rest = text.slice(end).trimStart();
  if (!rest) return tokens;
  const isBrokenToken = isCut && /^(?:"(?:[^"\\]|\\.)*\\?|[\w.+-]{1,5})$/.test(rest);
  return isBrokenToken ? [...tokens, { kind: "string", text: rest }] : undefined;
}

/** Puts back the spaces that `text` has between its tokens. Those with a line break become one space. */
export function withSpaces(tokens: Token[], text: string): Token[] {
  let end = 0;
  return tokens.flatMap((token) => {
    const spaces = text.slice(end, text.indexOf(token.text, end));
    end += spaces.length + token.text.length;
    return spaces ? [{ kind: "mark", text: /[\r\n]/.test(spaces) ? " " : spaces }, token] : [token];
  });
}

const opens = (token?: Token) => token?.text === "{" || token?.text === "[";
const closes = (token?: Token) => token?.text === "}" || token?.text === "]";

/** For each inner object or array of at most `width` characters: from its first token's index to its last one's. */
function shortParts(tokens: Token[], width: number): Map<number, number> {
  const parts = new Map<number, number>();
  const open: { index: number; position: number }[] = [];
  let position = 0;
  tokens.forEach((token, index) => {
    if (opens(token)) open.push({ index, position });
    position += token.text.length + Number(token.text === "," || token.text === ":");
    const first = closes(token) && open.pop();
    if (first && first.index > 0 && position - first.position <= width) parts.set(first.index, index);
  });
  return parts;
}

/** Adds line breaks and indentation to the marks. An inner part of at most `width` characters stays on one line. */
export function indent(tokens: Token[], width = 0): Token[] {
  const short = shortParts(tokens, width);
  let oneLineUntil = -1;
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(Math.max(depth, 0), INDENT_LEVELS_MAX))}`;
  return tokens.map((token, index) => {
    let { text } = token;
    oneLineUntil = Math.max(oneLineUntil, short.get(index) ?? -1);
    if (text === ":" || index <= oneLineUntil) {
      if (text === ":" || text === ",") text += " ";
    } else if (opens(token)) {
      depth++;
      if (!closes(tokens[index + 1])) text += newLine();
    } else if (closes(token)) {
      depth--;
      if (!opens(tokens[index - 1])) text = newLine() + text;
    } else if (text === ",") {
      text += newLine();
    }
    return { ...token, text };
  });
}
