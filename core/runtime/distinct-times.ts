/** Times that a sentence compares, such as a wait and its limit. */
import type { Nanos } from "../history/op.ts";
import { seconds } from "./runtime.ts";

type Format = (time: Nanos) => string;

/** A time and its limit as text. */
export function toldApart(
  time: Nanos,
  limit: Nanos,
  usual: Format = tenths,
): readonly [time: string, limit: string] {
  const format = distinctly([time, limit], usual);
  return [format(time), format(limit)];
}

function tenths(time: Nanos): string {
  return seconds(time, 1);
}

/** The `usual` format, or one with more digits if rounding would make two different times look equal. */
export function distinctly(times: readonly Nanos[], usual: Format): Format {
  const finer = [3, 6, 9].map(
    (digits): Format =>
      (time) =>
        seconds(time, digits),
  );
  const { size } = new Set(times);
  return (
    [usual, ...finer].find((format) => new Set(times.map((time) => format(time))).size === size) ?? usual
  );
}
