/** Lists the declarations of a night, and settles its verdict from them. */
import { isInconclusive, remarkOn, whyInconclusive } from "./cell-table.ts";
import { broken, type Declaration, held, notChecked, settle } from "./declarations.ts";
import type { CellSummary, SuiteSummary } from "./summary.ts";

const RESUME = "Continue the night with --resume";

/** Adds these declarations to a night, and settles it again. An internal error outweighs every result. */
export function withDeclarations(night: SuiteSummary, more: readonly Declaration[]): SuiteSummary {
  const declarations = [...(night.declarations ?? []), ...more];
  const isBroken = night.cells.some(({ state }) => state === "broken");
  return { ...night, declarations, state: isBroken ? "broken" : settle(declarations) };
}

/** The result of a test's own runs. A test that the user has declared optional, and that cannot run here, has none. */
export function declarationOfTest(
  cell: CellSummary,
  night: Pick<SuiteSummary, "broken" | "isInterrupted">,
): Declaration | [] {
  const { id: name, state } = cell;
  const subject = { kind: "test", name } as const;
  if (state === "impossible") return [];
  if (state === "valid" || state === "known") return held(subject);
  const why = isInconclusive(cell) ? whyInconclusive(cell) : (remarkOn(cell, night) ?? state);
  if (state === "invalid") return broken(subject, why);
  const steps = {
    broken: "Remove the cause of the error, and continue the night with --resume",
    "not run": night.isInterrupted ? RESUME : "Raise --budget, or continue the night with --resume",
    vacuous: "Raise the test's duration, rate or seeds",
    unknown: "Open the test's report, which says what its run has lacked",
  };
  return notChecked(subject, why, steps[state]);
}

/** What keeps a whole night from passing. */
export function declarationsOfNight({
  isInterrupted,
  stale,
  unreadable = [],
  cells,
}: SuiteSummary): Declaration[] {
  const night = (name: string, why: string, step: string): Declaration =>
    notChecked({ kind: "night", name }, why, step);
  const isSkipped = cells.length > 0 && cells.every(({ state }) => state === "impossible");
  return [
    ...(isInterrupted ? [night("interrupted", "a signal has ended the night", RESUME)] : []),
    ...(stale === undefined
      ? []
      : [night("stale build", stale, "Run npm run build, and then the suite again")]),
    ...(isSkipped
      ? [night("no test", "every test was skipped", "Run the suite on a machine that can run its tests")]
      : []),
    ...unreadable.map(({ path, problem, remedy }) => night(path, problem, remedy)),
  ];
}
