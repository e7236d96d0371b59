/** The figures with which the page of a search opens. */
import type { Scope } from "../../core/scope.ts";
import { amount } from "../html/format.ts";
import { countTile, shareTile, type Tile } from "../html/frame.ts";

interface Runs {
  readonly valid: number;
  readonly invalid: number;
  readonly unknown: number;
  readonly broken?: number;
}

export function runsTile({ valid, invalid, unknown, broken = 0 }: Runs): Tile | undefined {
  const undecided = unknown + broken;
  const all = valid + invalid + undecided;
  const rest = undecided > 0 ? `, ${amount(undecided)} had no verdict` : "";
  return invalid > 0
    ? shareTile(invalid, all, `runs failed${rest}`, "invalid")
    : shareTile(valid, all, `runs passed${rest}`);
}

/** A scope that does not count injections gets no tile. */
export function faultsTile(scope: Scope | undefined): Tile | undefined {
  const faults = scope?.checked.filter(({ unit }) => unit === "injections") ?? [];
  return countTile(
    faults.reduce((sum, { count }) => sum + count, 0),
    "fault",
    " took effect",
  );
}
