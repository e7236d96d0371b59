/** The steps of a failure on a terminal. A long list gives up the steps that decide nothing. */
import { NOT_REACHED } from "../../../core/script/steps.ts";
import { MARKS } from "../../../reports/account/text.ts";
import { counted } from "../../../reports/html/format.ts";
import { span, type Text } from "./summary.ts";

/** The lines of a script, and of an account, which has chosen its eleven best rows already and may end with a note. */
const MOST = { script: 10, account: 12 };
/** A step in YAML, or in the table of a script at fixed times. */
const STEP = /^\s*(?:- |[\d.]+ s {2})/;
const WRONG = / {2}# returned /;
const DECISIVE = / {2}# |\{ (?:fault|heal): |\bf: (?:start|heal)-| s {2}nemesis /;

/**
 * A script without the settings of its plan. A long one gives up all steps after its wrong result, and then its
 * beginning, except for the faults and the steps that have a comment.
 */
export function shortScript(script: readonly string[]): Text[] {
  const start = script.findIndex((line) => isStep(line) || line.trimStart().startsWith("# "));
  const lines = start < 0 ? [] : script.slice(start).map((line) => line.replace(/^ {2}(?=[-#])/, ""));
  const steps = [...lines.keys()].filter((i) => isStep(lines[i] as string));
  const unreached = steps.find((i) => lines[i]?.endsWith(NOT_REACHED)) ?? Infinity;
  const reached = steps.filter((i) => i < unreached);
  const end = reached.findLast((i) => WRONG.test(lines[i] as string)) ?? reached.at(-1) ?? 0;
  const earlier = steps.filter((i) => i < end && !DECISIVE.test(lines[i] as string));
  const later = steps.filter((i) => i > end);
  const excess = steps.length - MOST.script;
  return without(lines, [...later, ...earlier], excess > 0 ? Math.max(excess, later.length - 1) : 0);
}

/** The lines of an account, in the colours of their marks. Of the `lesser` lines, the last is the first to go. */
export function shortAccount(lines: readonly string[], lesser: readonly number[] = []): Text[] {
  return without(lines.map(marked), lesser.toReversed(), lines.length - MOST.account);
}

function without(lines: readonly Text[], spare: readonly number[], excess: number): Text[] {
  // The line that counts the omitted steps takes the room of one.
  const omitted = excess > 0 ? spare.slice(0, excess + 1) : [];
  if (omitted.length < 2) return [...lines];
  const note = `(${counted(omitted.length, "step")} are left out here; --verbose and the report have all)`;
  return [...lines.filter((_, i) => !omitted.includes(i)), span("muted", note)];
}

function isStep(line: string): boolean {
  return STEP.test(line);
}

function marked(line: string): Text {
  return span(
    line.startsWith(MARKS.wrong) ? "invalid" : line.startsWith(MARKS.fault) ? "unknown" : undefined,
    line,
  );
}
