/** The steps of a story as lines of plain text. */
import type { CallSite } from "../../core/cluster/call-site.ts";
import { isDecisive, type Row } from "../explain/row.ts";
import type { Story } from "../explain/story.ts";
import { clipped } from "../explain/values.ts";

/** The signs before a row, which stand out without colours too. */
export const MARKS = { fault: "!", wrong: "✗" } as const;
export const IF_INTENDED = "If this is on purpose, give defineWorkload this line:";
const LONGEST_TEXT = 160;
const LONGEST_PATH = 40;
/** Calls are cut so that lines have about so many columns, but a call keeps at least `LEAST_CALL`. */
const COLUMNS = 118;
const LEAST_CALL = 44;

/** Undefined unless the story is a table. */
export function accountLines({ form, steps: rows, note, anomaly }: Story): string[] | undefined {
  if (form !== "table") return undefined;
  const declaration = anomaly.facts?.declaration;
  const declaring = typeof declaration === "string" ? [IF_INTENDED, `  ${declaration}`] : [];
  return [...table(rows), ...(note === "" ? [] : [note]), ...declaring];
}

/** The steps that go with a picture on a page, marked and numbered as those of a table are. */
export function stepLines({ steps, note, window: { culprit, lastRight }, witness }: Story): string[] {
  const failed = culprit ?? witness.findLast((operation) => operation !== lastRight);
  const wrong = steps.findLast(
    ({ role, marks: [first] = [] }) =>
      role === "wrong" || (first && "operation" in first && first.operation === failed),
  );
  const lines = steps.map((step, i) => {
    const isFault = step.marks?.some((mark) => "fault" in mark);
    return `${step === wrong ? MARKS.wrong : isFault ? MARKS.fault : " "} ${i + 1}  ${step.text}`;
  });
  return note === "" ? lines : [...lines, note];
}

/** The positions of the lines that a terminal may leave out, most important first. No marked or decisive step is among them. */
export function lesserSteps({ steps: rows }: Story): number[] {
  // A line that names the caller is as important as those that continue it.
  const rankAt = (i: number): number => {
    const row = rows[i] as Row;
    const isKept = row.role !== undefined || isDecisive(row) || row.marks?.some((mark) => "fault" in mark);
    const continuing = whoOf(rows, i) === "" ? [] : continuationsOf(rows, i);
    return Math.min(isKept ? -1 : row.rank, ...continuing.map(rankAt));
  };
  return [...rows.keys()].filter((i) => rankAt(i) >= 0).sort((a, b) => rankAt(a) - rankAt(b));
}

function continuationsOf(rows: readonly Row[], start: number): number[] {
  const later = [...rows.keys()].slice(start + 1);
  const end = later.findIndex((i) => whoOf(rows, i) !== "");
  return end < 0 ? later : later.slice(0, end);
}

function table(rows: readonly Row[]): string[] {
  const calls = rows.filter(({ outcome }) => outcome !== undefined);
  const widest = (some: readonly Row[], of: (row: Row) => string | undefined): number =>
    Math.max(0, ...some.map((row) => of(row)?.length ?? 0));
  const [whos, places] = [widest(rows, ({ who }) => who), widest(calls, placeOf)];
  const room = COLUMNS - 12 - whos - places - widest(calls, ({ outcome }) => outcome);
  const texts = Math.min(
    Math.max(LEAST_CALL, room),
    widest(calls, ({ text }) => text),
  );
  return rows.map((row, i) => {
    const { text, outcome, role } = row;
    const cells =
      outcome === undefined
        ? [clipped(text, LONGEST_TEXT), placeOf(row)]
        : [clipped(text, texts).padEnd(texts), placeOf(row).padEnd(places), outcome];
    const number = `${role ? MARKS[role] : " "} ${String(i + 1).padStart(String(rows.length).length)}`;
    return [number, whoOf(rows, i).padEnd(whos), ...cells].filter(Boolean).join("  ").trimEnd();
  });
}

/** Empty if the row continues the operation of the call above. */
export function whoOf(rows: readonly Row[], i: number): string {
  const [above, { who = "" }] = [rows[i - 1], rows[i] as Row];
  return above?.who === who && above.outcome !== undefined ? "" : who;
}

/** "db.ts:12 ← orders.ts:40" */
export function placeOf({ sites = [] }: Row): string {
  const [own = "", ...callers] = sites.map(pathOf);
  const isLong = [own, ...callers].join("").length > LONGEST_PATH;
  return [own, ...callers.map((path) => (isLong ? nameOf(path) : path))].join(" ← ");
}

/** A short relative path stays whole, since terminals and editors open it. */
export function pathOf({ file, line }: CallSite): string {
  const isShort = file.length <= LONGEST_PATH && !file.startsWith("/");
  return `${isShort ? file : nameOf(file)}:${line}`;
}

function nameOf(path: string): string {
  return path
    .split("/")
    .slice(/\/(index|route)\.[\w:]+$/.test(path) ? -2 : -1)
    .join("/");
}
