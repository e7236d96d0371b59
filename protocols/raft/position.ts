/** A place in a log. Its term is 0 if it is unknown, or before the first entry. */
export interface Position {
  readonly index: number;
  readonly term: number;
}

/** The end of an empty log. */
export const START: Position = { index: 0, term: 0 };

export function described({ index, term }: Position): string {
  return `entry ${index} of term ${term}`;
}

/** Whether a log that ends at `last` is less up to date than one that has `entry`. */
export function isBehind(last: Position, entry: Position): boolean {
  return (last.term - entry.term || last.index - entry.index) < 0;
}

export function laterOf(one: Position, other: Position): Position {
  return isBehind(one, other) ? other : one;
}

export function logUpTo(last: Position): string {
  return last.term === 0 ? "an empty log" : `a log up to ${described(last)}`;
}
