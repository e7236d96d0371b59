/** The lines of a suite while it runs: a lasting one for each finished cell, and live ones for the rest. */
import { type InspectColor, styleText } from "node:util";
import { counted } from "../../../reports/html/format.ts";
import { abridged } from "../../../reports/html/remedy.ts";
import { widthOf } from "../../../reports/html/width.ts";
import type { CellsProgress, Progress } from "../../campaign/progress.ts";
import type { CellEvent, CellsEvent } from "../../campaign/suite/session.ts";
import { shortHash } from "../../store/commit.ts";
import { printable } from "./terminal.ts";

const LABELS: { readonly [state in CellEvent["state"]]: readonly [string, InspectColor] } = {
  valid: ["ok", "green"],
  invalid: ["FAIL", "red"],
  broken: ["ERROR", "red"],
  known: ["known", "yellow"],
  review: ["?", "yellow"],
  unknown: ["?", "yellow"],
  vacuous: ["?", "yellow"],
  impossible: ["skip", "dim"],
  "not run": ["skip", "dim"],
};
const LABEL_WIDTH = 5;
/** A cell with a longer name has its figures on a second line, so that they stay within 100 columns. */
const MOST_NAME_WIDTH = 44;
const MOST_TEXT = 200;
const MOST_RUNNING = 6;

export class SuiteLines {
  #nameWidth = 0;

  /** "suite cluster, commit 9dcfeee, 10 tests". A user reads of a cell as a test. */
  heading({ name, commit, ids }: CellsEvent): string {
    this.#nameWidth = ids
      .map(widthOf)
      .reduce((most, width) => Math.max(most, width > MOST_NAME_WIDTH ? 0 : width), 0);
    const tested = commit ? [`commit ${shortHash(commit.hash)}${commit.isDirty ? " with changes" : ""}`] : [];
    return printable([`suite ${name}`, ...tested, counted(ids.length, "test")].join(", "));
  }

  finished({ id, state, text }: CellEvent): string {
    const [label, colour] = LABELS[state];
    const [name, said] = [printable(id), printable(abridged(text.split("\n", 1)[0] as string, MOST_TEXT))];
    if (state === "valid" && widthOf(name) > MOST_NAME_WIDTH)
      return `${this.#row(label, name, "").trimEnd().replace(label, styleText(colour, label))}\n${this.#row("", "", said)}`;
    return this.#row(label, name, said).replace(label, styleText(colour, label));
  }

  /** `takeTask` gives the line of the real cluster that this thread runs. */
  live(progress: Progress, cells: CellsProgress, takeTask: () => string | undefined): string[] {
    const running = cells.running.toSorted((a, b) => Number(b.isReal) - Number(a.isReal));
    const shown = running.length > MOST_RUNNING + 1 ? running.slice(0, MOST_RUNNING) : running;
    const rows = shown.map(({ id, isReal, trial, planned, cases }) => {
      const position = `run ${trial}${planned === undefined ? "" : ` of ${planned}`}`;
      const detail =
        cases === undefined ? (isReal ? takeTask() : undefined) : `${counted(cases, "case")} so far`;
      return this.#row("...", id, [position, detail ?? []].flat().join(", "));
    });
    const more = running.length - shown.length;
    const others = more > 0 ? [this.#row("...", `and ${more} more tests`, "")] : [];
    return [...rows, ...others, `  ${tallyOf(progress, cells)}`];
  }

  #row(label: string, name: string, text: string): string {
    return `  ${label.padEnd(LABEL_WIDTH)} ${name.padEnd(this.#nameWidth + name.length - widthOf(name))}  ${text}`;
  }
}

/** The progress of a suite for a log. */
export function suiteLine(progress: Progress, cells: CellsProgress): string {
  const running = cells.running.slice(0, MOST_RUNNING).map(({ id }) => id);
  return `${tallyOf(progress, cells)}${running.length > 0 ? `; running ${running.join(", ")}` : ""}`;
}

function tallyOf({ secondsLeft, seconds, budget }: Progress, { done, total }: CellsProgress): string {
  const finished = `${done} of ${counted(total, "test")} ${done === 1 || total === 1 ? "is" : "are"} done after ${clock(seconds)}`;
  const left = secondsLeft ?? (budget === undefined ? undefined : budget - seconds);
  if (left === undefined) return finished;
  // The review shrinks failures and runs the scripts of known bugs, which nothing here can foresee.
  return `${finished}, and ${secondsLeft === undefined ? "at most" : "about"} ${timeLeft(left)} before the review`;
}

function clock(seconds: number): string {
  const [minutes, rest] = [Math.floor(seconds / 60), Math.floor(seconds % 60)];
  return minutes > 0 ? `${minutes} min ${rest} s` : `${rest} s`;
}

/** It is no more exact than an estimate can be. */
function timeLeft(seconds: number): string {
  const minutes = Math.round(seconds / 60);
  if (seconds <= 90) return `${Math.max(5, 5 * Math.ceil(seconds / 5))} seconds are left`;
  return minutes < 100 ? `${minutes} minutes are left` : `${(minutes / 60).toFixed(1)} hours are left`;
}
