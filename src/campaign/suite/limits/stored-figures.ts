/** Figures that were measured earlier: in a file that the user has committed, or in a stored night. */

import { existsSync, mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { z } from "zod";
import { UsageError } from "../../../../core/usage-error.ts";
import { Methods } from "../../../metrics/methods.ts";
import { quote } from "../../../run/repeat-line.ts";
import { withFormats } from "../../../store/formats.ts";
import { MIGRATIONS } from "../../../store/migrations/table.ts";
import { writeWhole } from "../../../store/run-files.ts";
import { problemOf, readStored, storedText } from "../../../store/stored-json.ts";
import { SuiteDirectory } from "../directory.ts";
import { OutsideCode } from "../outside-code.ts";
import { Measurement, measurementsIn, READINGS } from "../readings.ts";
import type { SuiteSummary } from "../summary.ts";
import { Outline, outlinesOf } from "./matching.ts";
import { NightName } from "./trend.ts";

const FiguresFields = z.object({
  /** The night that has measured them. */
  night: NightName,
  methods: Methods.optional(),
  /** The flags of that night. */
  overrides: z.array(z.string()).readonly().optional(),
  /** Tests that were not measured have no runs. */
  tests: z
    .array(
      Outline.extend({
        place: z.string(),
        /** How many further runs have not passed. */
        dropped: z.int().min(0).optional(),
        runs: z.array(Measurement).readonly(),
        outside: z.array(OutsideCode).readonly().optional(),
      }),
    )
    .readonly(),
});
const Figures = withFormats(FiguresFields, MIGRATIONS.figures);
export type Figures = z.infer<typeof Figures>;

/** Throws UsageError. */
export function readFigures(file: string): Figures {
  if (!existsSync(file))
    throw new UsageError(
      `reference: ${file}: there is no such file; write it by running the suite once with --save-reference ${quote(file)}`,
    );
  return readStored(file, Figures);
}

/** Throws UsageError unless `file` is new, or is a file of figures. */
export function requireReplaceable(file: string, isShard: boolean): void {
  if (isShard) throw new UsageError("--save-reference: a shard has only some of the runs; leave --shard out");
  if (!file.endsWith(".json")) throw new UsageError(`--save-reference: ${file} must end in .json`);
  if (existsSync(file) && problemOf(file, () => readFigures(file)) !== undefined)
    throw new UsageError(
      `--save-reference: ${file} exists, and is no file of figures; name another file, or delete that file first`,
    );
}

/** Each test and each run begins a line, so that Git can show and merge the file. */
export function writeFigures(file: string, figures: Figures): void {
  mkdirSync(dirname(file), { recursive: true });
  writeWhole(file, storedText(Figures, figures, file).replace(/\{"(id|seed)":/g, "\n$&"));
}

/** Throws UsageError. */
export function figuresOfNight(
  path: string,
  { started, commit, methods, overrides, cells }: SuiteSummary,
): Figures {
  const directory = SuiteDirectory.open(path);
  const measured = new Map(
    directory
      .read(READINGS)
      .map((each) => [each.id, { runs: measurementsIn(each), dropped: each.dropped, outside: each.outside }]),
  );
  const places = new Map(cells.map(({ id, tested }) => [id, tested?.place]));
  const tests = outlinesOf(directory.suite).map((outline) => ({
    ...outline,
    place: places.get(outline.id) ?? "",
    ...(measured.get(outline.id) ?? { runs: [] }),
  }));
  return { night: { started, commit }, methods, overrides, tests };
}
