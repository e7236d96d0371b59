import { stdout } from "node:process";
import { styleText } from "node:util";
import { type Block, fitted, HALF_SCREEN, pointerTo } from "../../campaign/output/half-screen.ts";
import { isVerbose, VERBOSE } from "./output.ts";

/** Prints what fits half a screen, of which `usedRows` are taken, or all with `--verbose`. The lines must be printable. */
export function printFitted(blocks: readonly Block<string>[], usedRows = 0): void {
  const rows = isVerbose() ? Infinity : HALF_SCREEN.rows - usedRows;
  for (const line of fitted(blocks, styleText("dim", `  ${pointerTo(VERBOSE)}`), rows))
    stdout.write(`${line}\n`);
}

export function indented(lines: readonly string[]): string[] {
  return lines.map((line) => `  ${line}`);
}
