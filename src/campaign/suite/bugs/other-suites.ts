/**
 * The tests that the project's other suite files have for a bug. They are found by their folder, and not by the bug's
 * record, which depends on the order of earlier nights.
 */
import { dirname, resolve } from "node:path";
import { slashed } from "../../../../cluster/files.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import { listed } from "../../../../reports/html/format.ts";
import type { TrackedFinding } from "../../../findings/finding.ts";
import { isNamed } from "../../../findings/violation.ts";
import type { Project } from "../../../project/config.ts";
import { systemOf } from "../../../registry.ts";
import { settingsFilesIn } from "../../../store/scenario-files.ts";
import { suiteOf } from "../named.ts";
import { type Cell, cellsOf } from "../suite.ts";
import type { Written } from "./home.ts";

interface OtherSuite {
  readonly file: string;
  /** Its tests of one system. */
  readonly cells: readonly Written[];
}

/** `origin` is the file of tonight's suite. A file beside it that is no valid suite has no tests. */
export function otherSuites(
  system: string,
  origin: string | undefined,
  project: Project,
): readonly OtherSuite[] {
  const folder = dirname(origin ?? ".");
  const cellsIn = (file: string): readonly Written[] =>
    cellsOf(suiteOf(file, {}, project), () => {})
      .filter(({ plan }) => unlessThrown(() => systemOf(plan, project).name) === system)
      .map((cell) => ({ ...cell, given: cell.plan }));
  return unlessThrown(() => settingsFilesIn(folder), [])
    .filter((file) => resolve(file) !== resolve(origin ?? "."))
    .map((file) => ({ file, cells: unlessThrown(() => cellsIn(file), []) }));
}

/**
 * If one of the `others` lists the finding as known: that file, and the line that tonight's `cells` lack, in words. `losses`
 * are the further signatures of a script that has lost data.
 */
export function knownElsewhere(
  finding: TrackedFinding,
  losses: readonly string[],
  cells: readonly Cell[],
  others: readonly OtherSuite[],
): string | undefined {
  const lists = ({ known }: Cell): boolean => known.some((name) => isNamed(finding, name));
  const other = others.find((each) => each.cells.some(lists));
  if (other === undefined) return undefined;
  // A run is tolerated only if all its violations are known.
  const names = [
    ...new Set([...[finding, ...(finding.also ?? [])].map(({ signature }) => signature), ...losses]),
  ];
  const lacking = cells.filter(({ known }) => names.some((name) => !known.includes(name)));
  const matrices = [...new Set(lacking.map(({ matrix }) => matrix))];
  const where =
    matrices.length === 0
      ? "a matrix"
      : `the ${matrices.length === 1 ? "matrix" : "matrices"} ${listed(matrices)}`;
  const line = `known: [${names.map((name) => JSON.stringify(name)).join(", ")}]`;
  return `${slashed(other.file)} lists this signature as known; to tolerate it here too, add to ${where}: ${line}`;
}
