/** The section "Logs": what each node logged, in the time of the history. */
import type { FinishedRun } from "../../core/finished-run.ts";
import type { Nanos } from "../../core/history/op.ts";
import { at, counted } from "../html/format.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { section } from "../html/section.ts";

/**
 * The limit on lines of all nodes together. Each log shows its first ones, its last ones, and twice as many around the
 * focus.
 */
const MOST = 4_000;
const LONGEST = 300;
/** The time that a line begins with, which the report shows in its own way. */
const STAMP = /^\d{4}-\d\d-\d\dT[\d:.]+Z /;

interface Line {
  readonly number: number;
  readonly time: Nanos;
  readonly text: string;
}

/** Undefined if nothing was logged. `focus` is the moment that matters most. */
export function logSection(
  { trace, logs = [] }: Pick<FinishedRun, "trace" | "logs">,
  focus: Nanos = 0,
): Html | undefined {
  const began = trace.find(({ kind }) => kind === "began")?.detail.wall;
  if (typeof began !== "number") return undefined;
  const each = Math.min(100, Math.ceil(MOST / 4 / logs.length));
  const parts = logs
    .toSorted((a, b) => a.node.length - b.node.length || (a.node < b.node ? -1 : 1))
    .flatMap(({ node, lines }) => {
      const [first, before, after, last]: [Line[], Line[], Line[], Line[]] = [[], [], [], []];
      let count = 0;
      for (const { wall, text } of lines) {
        const line = { number: count++, time: (wall - began) * 1e6, text };
        if (first.length < each) first.push(line);
        else if (line.time >= focus && after.length < each) after.push(line);
        else if (line.time < focus && before.push(line) > each) before.shift();
        if (last.push(line) > each) last.shift();
      }
      const kept = [...new Set([...first, ...before, ...after, ...last])].sort((a, b) => a.number - b.number);
      return count === 0
        ? []
        : html`<details><summary>${node}: ${counted(count, "line")}<span></span></summary><div class="scroll"><pre>${kept.map((line, i) => lineAfter(kept[i - 1], line, node))}</pre></div></details>`;
    });
  return parts.length === 0 ? undefined : section("logs", "Logs", parts);
}

/** The times, in microseconds, are for the script that filters. A line is stamped to the millisecond. */
function lineAfter(previous: Line | undefined, { number, time, text }: Line, node: string): Html {
  const timed = (from: Nanos, words: string): Html =>
    html`<span data-time="${Math.round(from / 1e3)} ${Math.round(time / 1e3) + 999}">${words}\n</span>`;
  const left = number - (previous?.number ?? -1) - 1;
  const gap =
    left > 0
      ? timed(previous?.time ?? 0, `… ${counted(left, "line")} more in members/${node}.log`)
      : undefined;
  return html`${gap}${timed(time, `${at(time).padStart(10)}  ${shortened(text.replace(STAMP, ""), LONGEST)}`)}`;
}
