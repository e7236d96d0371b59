/** A file of figures, which the user commits as the reference of code that no commit has. */

import { existsSync, mkdirSync } from "node:fs";
import { dirname } from "node:path";
import { z } from "zod";
import { withoutSecrets } from "../../../../core/secrets/declared.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { Measurement } from "../../../decide/measurement.ts";
import { LOOKS } from "../../../decide/race.ts";
import { isComparable, METHODS, Methods } from "../../../metrics/methods.ts";
import { isWatched } from "../../../metrics/table.ts";
import { quote } from "../../../run/repeat-line.ts";
import { withFormats } from "../../../store/formats.ts";
import { MIGRATIONS } from "../../../store/migrations/table.ts";
import { writeWhole } from "../../../store/run-files.ts";
import { problemOf, readStored, storedText } from "../../../store/stored-json.ts";
import type { SuiteDirectory } from "../directory.ts";
import type { Cell } from "../suite.ts";
import { counterparts, isOption, Outline, outlinesOf } from "./matching.ts";
import { type Contest, Unavailable } from "./race.ts";
import { NightName } from "./trend.ts";

const FiguresFields = z.object({
  /** The night that has measured them. */
  night: NightName,
  methods: Methods.optional(),
  /** The flags of that night. */
  overrides: z.array(z.string()).readonly().optional(),
  /** Tests that were not measured have no runs. */
  tests: z.array(Outline.extend({ place: z.string(), runs: z.array(Measurement).readonly() })).readonly(),
});
const Figures = withFormats(FiguresFields, MIGRATIONS.figures);
type Figures = z.infer<typeof Figures>;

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

/** Writes the `runsOf` each of these `tests`. Each test and each run begins a line, so that Git can show and merge the file. */
export function saveFigures(
  file: string,
  { suite, started, commit, overrides }: SuiteDirectory,
  tests: readonly Cell[],
  runsOf: (cell: Cell) => readonly Measurement[],
): void {
  const saved = outlinesOf(suite).map((outline) => {
    const cell = tests.find(({ id }) => id === outline.id);
    const runs = cell ? runsOf(cell).toSorted((x, y) => x.seed - y.seed) : [];
    return {
      ...outline,
      place: cell?.plan.place ?? "simulated",
      runs: runs.slice(0, LOOKS.at(-1)).map(abridged),
    };
  });
  const figures = {
    night: { started, commit },
    methods: METHODS,
    overrides: withoutSecretFlags(overrides),
    tests: saved,
  };
  mkdirSync(dirname(file), { recursive: true });
  writeWhole(file, storedText(Figures, figures, file).replace(/\{"(id|seed)":/g, "\n$&"));
}

/** A histogram is many times larger than the rest of a run, so a file has only each run's own percentiles, to four digits. */
function abridged({ seed, figures }: Measurement): Measurement {
  const watched = Object.entries(figures).flatMap(([name, figure]) =>
    isWatched(name) ? [[name, { ...figure, value: Number(figure.value.toPrecision(4)) }]] : [],
  );
  return { seed, figures: Object.fromEntries(watched) };
}

/** The runs that a file has of this test, and the night that has made them. Throws Unavailable. */
export function recordedIn(
  file: string,
  { cell, margins }: Contest,
  { suite, overrides }: SuiteDirectory,
): { readonly night: NightName; readonly runs: readonly Measurement[] } {
  const problem = problemOf(file, () => readFigures(file));
  if (problem !== undefined) throw new Unavailable(problem, "Restore that file.");
  const stored = readFigures(file);
  const id = counterparts(outlinesOf(suite), stored.tests).get(cell.id);
  const { runs = [], place } = stored.tests.find((test) => test.id === id) ?? {};
  if (runs.length === 0 || place !== (cell.plan.place ?? "simulated"))
    throw new Unavailable(`${file} has no figures of this test`);
  if (conditionsIn(stored.overrides) !== conditionsIn(overrides))
    throw new Unavailable(
      `${file} was measured with ${stored.overrides?.join(" ") || "no flags"}, and tonight has other flags`,
      `Run the suite as it was run then, or once with \`--save-reference ${quote(file)}\`.`,
    );
  if (margins.keys().some((metric) => !isComparable(stored, metric)))
    throw new Unavailable("another release of Faultline has measured the reference, and in another way");
  return { night: stored.night, runs };
}

/** The options of the system are a part of what is compared, and a test has its backend stored with it. */
function conditionsIn(flags: readonly string[] | undefined): string {
  const isCondition = (flag: string): boolean => {
    const [, path] = /^--set '?([^=]*)=/.exec(flag) ?? [];
    return path === undefined ? !flag.startsWith("--place ") : !isOption(path);
  };
  return withoutSecretFlags(flags).filter(isCondition).join(" ");
}

/** The file is committed, so it records no flag that has a secret. */
function withoutSecretFlags(flags: readonly string[] = []): readonly string[] {
  return flags.filter((flag) => withoutSecrets(flag) === flag);
}
