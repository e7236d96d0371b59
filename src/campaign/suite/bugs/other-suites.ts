/**
 * The tests that the project's other suite files have for a bug. They are found by their folder, and not by the bug's
 * record, which depends on the order of earlier nights.
 */
import { dirname, resolve } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { FindingRecord } from "../../../findings/records.ts";
import type { Project } from "../../../project/config.ts";
import { systemOf } from "../../../registry.ts";
import { settingsFilesIn } from "../../../store/scenario-files.ts";
import { suiteOf } from "../named.ts";
import { cellsOf } from "../suite.ts";
import { homeOf, type Written } from "./home.ts";

/** `origin` is the file of tonight's suite. A file beside it that is no valid suite has no tests. */
export function homesInOtherSuites(
  record: FindingRecord,
  origin: string | undefined,
  project: Project,
): readonly Written[] {
  const folder = dirname(origin ?? ".");
  const homeIn = (file: string): Written | undefined => {
    const cells = cellsOf(suiteOf(file, {}, project), () => {})
      .filter(({ plan }) => unlessThrown(() => systemOf(plan, project).name) === record.system)
      .map((cell) => ({ ...cell, given: cell.plan }));
    return homeOf(record, cells);
  };
  return unlessThrown(() => settingsFilesIn(folder), [])
    .filter((file) => resolve(file) !== resolve(origin ?? "."))
    .flatMap((file) => unlessThrown(() => homeIn(file)) ?? []);
}
