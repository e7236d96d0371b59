/** The lines of a suite while it runs: a lasting one for each finished cell, and live ones for the rest. */
import { counted } from "../../../reports/html/format.ts";
import { abridged } from "../../../reports/html/remedy.ts";
import { widthOf } from "../../../reports/html/width.ts";
import { type Span, span, type Text } from "../../campaign/output/summary.ts";
import type { CellsProgress, Progress } from "../../campaign/progress.ts";
import type { CellEvent, CellsEvent } from "../../campaign/suite/session.ts";

const LABELS: { readonly [state in CellEvent["state"]]: Span } = {
  valid: span("valid", "ok"),
  invalid: span("invalid", "FAIL"),
  broken: span("invalid", "ERROR"),
  known: span("unknown", "known"),
  review: span("unknown", "?"),
  unknown: span("unknown", "?"),
  vacuous: span("unknown", "?"),
  impossible: span("muted", "skip"),
  "not run": span("muted", "skip"),
};
const LABEL_WIDTH = 5;
/** A longer name does not widen the column of names. */
const MOST_NAME_WIDTH = 44;
const MOST_TEXT = 200;
const MOST_RUNNING = 6;

export class SuiteLines {
  #nameWidth = 0;
  hasFailure = false;

  begin({ ids }: CellsEvent): void {
    this.#nameWidth = Math.max(0, ...ids.map(widthOf).filter((width) => width <= MOST_NAME_WIDTH));
  }

  finished({ id, state, text }: CellEvent): Text {
    this.hasFailure ||= state === "invalid";
    const label = LABELS[state];
    const said = abridged(text.split("\n", 1)[0] as string, MOST_TEXT);
    return ["  ", label, this.#row(`${label.text}`, id, said).slice(2 + `${label.text}`.length)];
  }

  /** `takeTask` gives the line of the real cluster that this thread runs. */
  live(progress: Progress, cells: CellsProgress, takeTask: () => string | undefined): string[] {
    const running = cells.running.toSorted((a, b) => Number(b.isReal) - Number(a.isReal));
    const shown = running.length > MOST_RUNNING + 1 ? running.slice(0, MOST_RUNNING) : running;
    const rows = shown.map((each) => this.#row("...", each.id, activityOf(each, takeTask)));
    const more = running.length - shown.length;
    const others = more > 0 ? [this.#row("...", `and ${more} more tests`, "")] : [];
    return [...rows, ...others, `  ${tallyOf(cells)} ${clock(progress.seconds)}${timeLeftIn(progress)}`];
  }

  #row(label: string, name: string, text: string): string {
    return `  ${label.padEnd(LABEL_WIDTH)} ${name.padEnd(this.#nameWidth + name.length - widthOf(name))}  ${text}`;
  }
}

type Running = CellsProgress["running"][number];

function activityOf({ isReal, trial, planned, cases }: Running, takeTask: () => string | undefined): string {
  const position = `run ${trial}${planned === undefined ? "" : ` of ${planned}`}`;
  const detail = cases === undefined ? (isReal ? takeTask() : undefined) : `${counted(cases, "case")} so far`;
  return [detail && planned === 1 ? [] : position, detail ?? []].flat().join(", ");
}

/** The progress of a suite for a log, such as "[0/3] leaders: starting 3 nodes". */
export function suiteLine(
  progress: Progress,
  cells: CellsProgress,
  takeTask: () => string | undefined,
): string {
  const first = cells.running.find(({ isReal }) => isReal) ?? cells.running[0];
  const activity = first ? `${first.id}: ${activityOf(first, takeTask)}` : clock(progress.seconds);
  return `${tallyOf(cells)} ${activity}${progress.seconds < 60 ? "" : timeLeftIn(progress)}`;
}

function tallyOf({ done, total }: CellsProgress): string {
  return `[${done}/${total}]`;
}

function timeLeftIn({ secondsLeft, seconds, budget }: Progress): string {
  const left = secondsLeft ?? (budget === undefined ? undefined : budget - seconds);
  // The review shrinks failures and runs the scripts of known bugs, which nothing here can foresee.
  return left === undefined
    ? ""
    : `; ${secondsLeft === undefined ? "at most" : "about"} ${timeLeft(left)} to the review`;
}

function clock(seconds: number): string {
  const [minutes, rest] = [Math.floor(seconds / 60), Math.floor(seconds % 60)];
  return minutes > 0 ? `${minutes} min ${rest} s` : `${rest} s`;
}

/** It is no more exact than an estimate can be. */
function timeLeft(seconds: number): string {
  const minutes = Math.round(seconds / 60);
  if (seconds <= 90) return `${Math.max(5, 5 * Math.ceil(seconds / 5))} s`;
  return minutes < 100 ? `${minutes} min` : `${(minutes / 60).toFixed(1)} hours`;
}
