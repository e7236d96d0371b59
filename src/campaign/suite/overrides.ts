/** The flags that change the plans of a suite: what they do to a matrix, and how a night records them. */
import { settingAt } from "../../../core/plan/layers.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { quote } from "../../run/repeat-line.ts";
import { byPath, FLAG_NAMES, layered, type Settings } from "../../settings/spellings.ts";
import { eachOnce, type Matrix } from "./suite.ts";

/** Settings by their whole paths. */
type Overrides = Matrix["base"];

/** What changes the plans of a suite from outside its file. Seeds and budgets only say how many of them run. */
interface Overriding {
  readonly config?: string | undefined;
  readonly system?: string | undefined;
  readonly place?: string | undefined;
  readonly settings?: Settings | undefined;
}

/** The overrides as flags, in an order and a spelling that do not depend on how they were typed. */
export function overrideFlags({ config, system, place, settings = {} }: Overriding): readonly string[] {
  const named = Object.entries({ config, system, place }).flatMap(([flag, value]) =>
    value === undefined ? [] : `--${flag} ${quote(value)}`,
  );
  const spelled = (value: unknown): string =>
    typeof value === "string" && /^[a-z][\w.,-]*$/i.test(value) ? value : JSON.stringify(value);
  const set = Object.keys(settings)
    .sort()
    .map((path) => `--set ${quote(`${path}=${spelled(settings[path])}`)}`);
  return [...named, ...set];
}

/** A matrix that varies one of these settings keeps only this value. Throws UsageError. */
export function matrixWith(matrix: Matrix, overrides: Overrides): Matrix {
  const vary = Object.entries(matrix.vary).map(([varied, values]) => [
    varied,
    values.map((value) => overriddenValue(varied, value, overrides, matrix.name)),
  ]);
  return { ...matrix, base: overridden(matrix.base, overrides), vary: eachOnce(Object.fromEntries(vary)) };
}

/** One value of a varied setting, with the overrides of those fields that the value has. Throws UsageError. */
function overriddenValue(varied: string, value: unknown, overrides: Overrides, matrix: string): unknown {
  const own = byPath([{ [varied]: value }]);
  const rivals = Object.fromEntries(
    Object.entries(overrides).filter(([path]) => Object.keys(own).some((each) => overlap(path, each))),
  );
  const changed = settingAt(layered([own, rivals], "--set"), fieldOf(varied));
  if (changed === undefined) refuseOverlap(rivals, varied, `matrix ${matrix} varies ${varied}`);
  return changed;
}

export function overridden(base: Overrides, overrides: Overrides): Overrides {
  return byPath([base, overrides], "--set") as Overrides;
}

export function refuseOverlap(overrides: Settings, path: string, reason: string): void {
  const clash = Object.keys(overrides).find((each) => overlap(path, each));
  if (clash !== undefined)
    throw new UsageError(
      `${clash === "place" ? "--place" : `--set ${clash}`}: ${reason}; change its file instead`,
    );
}

/** Whether two paths are equal, or one lies within the other. */
function overlap(one: string, other: string): boolean {
  return `${one}.`.startsWith(`${other}.`) || `${other}.`.startsWith(`${one}.`);
}

function fieldOf(path: string): string {
  return FLAG_NAMES.get(path) ?? path;
}
