/** What each node logged, in the time of the history. */

import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { counted, micros } from "../html/format.ts";
import { messageOf } from "../logs/text.ts";
import type { Row } from "./rows.ts";

/** The limit on lines of all nodes together. */
const MOST = 12_000;
/** The time that a line begins with, which the report shows in its own way. */
const STAMP = /^\d{4}-\d\d-\d\dT[\d:.]+Z /;

interface Line {
  readonly number: number;
  readonly time: Nanos;
  readonly text: string;
}

/** Of a long log: its first lines, its last ones, and those on both sides of each focus. A row counts the others. */
export function logRows(
  { trace, logs = [] }: Pick<FinishedRun, "trace" | "logs">,
  foci: readonly Nanos[],
): Row[] {
  const began = trace.find(({ kind }) => kind === "began")?.detail.wall;
  if (typeof began !== "number") return [];
  const each = Math.ceil(Math.min(200, MOST / logs.length / (2 * foci.length + 2)));
  return logs.flatMap(({ node, lines }) => {
    const ahead = foci.toSorted((a, b) => a - b);
    const [kept, recent]: [Line[], Line[]] = [[], []];
    let [number, wanted] = [0, each];
    for (const { wall, text } of lines) {
      const line = { number: number++, time: (wall - began) * 1e6, text };
      while (line.time >= (ahead[0] ?? Infinity)) {
        ahead.shift();
        kept.push(...recent.splice(0));
        wanted = each;
      }
      if (wanted-- > 0) kept.push(line);
      else if (recent.push(line) > each) recent.shift();
    }
    return [...kept, ...recent].flatMap((line, i, all): Row[] => {
      const row = { kind: "log", time: micros(line.time), rank: 1, from: node } as const;
      const whole = line.text.replace(STAMP, "");
      const text = messageOf(whole);
      const left = line.number - (all[i - 1]?.number ?? -1) - 1;
      const omitted = { from: micros(all[i - 1]?.time ?? line.time), count: left };
      return [
        ...(left > 0
          ? [{ ...row, omitted, text: `… ${counted(left, "line")} more in members/${node}.log` }]
          : []),
        { ...row, line: line.number, text, more: text === whole ? undefined : whole },
      ];
    });
  });
}
