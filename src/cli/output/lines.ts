/** Writes the answer of a command: printable, in its colours, and broken at the terminal's width. */
import { env, stderr, stdout } from "node:process";
import type { RunResult } from "../../../core/result.ts";
import type { Text } from "../../../reports/summary/text.ts";
import { type Answer, answerLines, type Field, verdictLine, WIDTH } from "../../campaign/output/layout.ts";
import { maskedLine } from "./secrets.ts";
import { painted } from "./terminal.ts";
import { wrapped } from "./wrap.ts";

export function printAnswer(answer: Answer): void {
  printLines(answerLines(answer));
}

export function printLines(lines: readonly Text[]): void {
  stdout.write(fitted(lines, stdout));
}

/** For what a command says before it has its answer. */
export function printNotice(line: Text): void {
  stderr.write(fitted([line], stderr));
}

/** The variable COLUMNS sets another width, as for a log whose sentences should stay whole. */
function widthOfLines({ columns }: NodeJS.WriteStream): number {
  return Math.min(columns || Infinity, Number(env.COLUMNS) || WIDTH);
}

function fitted(lines: readonly Text[], stream: NodeJS.WriteStream): string {
  const rows = lines.flatMap((line) => wrapped(maskedLine(painted(line)).trimEnd(), widthOfLines(stream)));
  return rows.map((row) => `${row}\n`).join("");
}

/** The verdict line of a run or a history, and the field that explains a vacuous pass. Another field names the guarantees. */
export function verdictOfRun(
  { validity, vacuous }: Pick<RunResult, "validity" | "vacuous">,
  headline: string,
): [Text, Field] {
  if (validity !== "valid") return [verdictLine(validity, headline), ["Warning", undefined]];
  const brief = headline
    .replace(/^(No violation found) \(.*?\)(?=, but | under \d|; no faults|\.$)/s, "$1")
    .replace(/\.$/, "");
  return vacuous
    ? [
        verdictLine("unknown", brief, "valid, but vacuous"),
        ["Warning", "This run does not count as a pass, because it tested less than you asked for."],
      ]
    : [verdictLine(validity, brief), ["Warning", undefined]];
}
