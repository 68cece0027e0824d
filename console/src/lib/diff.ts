// Compares two texts line by line, with Myers's algorithm.

/** A row of two texts side by side, with the indexes of its lines. A side without a line has none. */
export interface Pair {
  left?: number;
  right?: number;
  isChanged: boolean;
}

/** The lines from `start` to before `end`. */
interface Span {
  start: number;
  end: number;
}

/** Lines that the right text has in place of lines of the left one. Either span can be empty. */
interface Change {
  left: Span;
  right: Span;
}

/** Bounds time and memory. It is enough for about 2,500 added and removed lines. */
const STEPS_MAX = 4_000_000;

/** For each diagonal x - y, how far x gets with a given number of edits. */
type Frontier = (diagonal: number) => number;

const isInsertion = (before: Frontier, diagonal: number) => before(diagonal - 1) < before(diagonal + 1);

/** One frontier for each number of edits that isn't enough. Undefined: the texts differ too much. */
function search(left: string[], right: string[]): Frontier[] | undefined {
  const frontiers: Frontier[] = [];
  for (let edits = 0, steps = 0; steps < STEPS_MAX; edits++) {
    const before = frontiers.at(-1) ?? (() => -1);
    const reached = new Int32Array(edits + 1);
    for (let diagonal = -edits; diagonal <= edits; diagonal += 2, steps++) {
      let x = Math.max(before(diagonal - 1) + 1, before(diagonal + 1));
      for (; x < left.length && left[x] === right[x - diagonal]; x++) steps++;
      if (x >= left.length && x - diagonal >= right.length) return frontiers;
      reached[(diagonal + edits) / 2] = x;
    }
    frontiers.push((diagonal) => reached[(diagonal + edits) / 2] ?? -1);
  }
  return undefined;
}

function traceBack(frontiers: Frontier[], lastDiagonal: number): Change[] {
  const changes: Change[] = [];
  let diagonal = lastDiagonal;
  for (const before of frontiers.reverse()) {
    const added = Number(isInsertion(before, diagonal));
    diagonal += added ? 1 : -1;
    const x = before(diagonal);
    const left = { start: x, end: x + 1 - added };
    const right = { start: x - diagonal, end: x - diagonal + added };
    const next = changes.at(-1);
    if (next?.left.start === left.end) [next.left.start, next.right.start] = [left.start, right.start];
    else changes.push({ left, right });
  }
  return changes.reverse();
}

/** One change with everything between the lines that both texts start and end with. */
function roughChange(left: string[], right: string[]): Change {
  const shorter = Math.min(left.length, right.length);
  let [start, tail] = [0, 0];
  while (start < shorter && left[start] === right[start]) start++;
  while (start + tail < shorter && left.at(-1 - tail) === right.at(-1 - tail)) tail++;
  return { left: { start, end: left.length - tail }, right: { start, end: right.length - tail } };
}

/** Of a block that was added or removed, the search finds the opening line at the end. This moves it to the start. */
function alignWithBlock(change: Change, earliest: number, left: string[], right: string[]): Change {
  const isEmpty = ({ start, end }: Span) => start === end;
  if (change.left.start <= earliest || isEmpty(change.left) === isEmpty(change.right)) return change;
  const [lines, { start, end }] = isEmpty(change.left) ? [right, change.right] : [left, change.left];
  if (lines[start - 1] !== lines[end - 1] || !lines[end - 1]?.endsWith("{")) return change;
  const earlier = (span: Span) => ({ start: span.start - 1, end: span.end - 1 });
  return { left: earlier(change.left), right: earlier(change.right) };
}

/** If `isExact` is false, some rows that are marked as changed might be the same. */
export function sideBySide(left: string[], right: string[]): { pairs: Pair[]; isExact: boolean } {
  const frontiers = search(left, right);
  const changes = frontiers ? traceBack(frontiers, left.length - right.length) : [roughChange(left, right)];
  const pairs: Pair[] = [];
  let [x, y] = [0, 0];
  const addUntil = (leftEnd: number, rightEnd: number, isChanged: boolean) => {
    while (x < leftEnd || y < rightEnd) {
      pairs.push({ left: x < leftEnd ? x++ : undefined, right: y < rightEnd ? y++ : undefined, isChanged });
    }
  };
  for (const found of changes) {
    const change = alignWithBlock(found, x, left, right);
    addUntil(change.left.start, change.right.start, false);
    addUntil(change.left.end, change.right.end, true);
  }
  addUntil(left.length, right.length, false);
  return { pairs, isExact: frontiers !== undefined };
}
