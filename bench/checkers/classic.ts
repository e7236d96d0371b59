/**
 * Decides twelve histories of a register with five values, timeouts and stale reads, each in a process of its own. It
 * then compares the sweeps with the depth-first search on small random histories. It throws if two verdicts differ.
 *
 *   npm run bench -- classic [--against CHECKOUT] [--histories 100000]
 *
 * With PORCUPINE, as in porcupine.ts, Porcupine checks the twelve too. With a built CHECKOUT, the depth-first search is that
 * build's, and the two builds take turns on a long history with unique values.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { search } from "../../checkers/linearizable/search.ts";
import { classic, nearlyRight } from "../../checkers/linearizable/testing/classic.ts";
import { wrongSweep } from "../../checkers/linearizable/testing/sweeps.ts";
import { register } from "../../checkers/models/register.ts";
import { Budget } from "../../core/checker.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { median } from "../../core/statistics.ts";
import type { Shape } from "../shared/closed-loop.ts";
import { checkedBy, costsOf, journalOf, ours, type Program } from "../shared/fresh-process.ts";
import { writeEvents } from "../shared/write-events.ts";

const SHAPES = [
  { operations: 1_000, clients: 5, unknown: 0.02 },
  { operations: 1_000, clients: 5, unknown: 0.05 },
  { operations: 3_000, clients: 5, unknown: 0.02 },
  { operations: 3_000, clients: 10, unknown: 0.02 },
].flatMap((shape) => [2, 3, 4].map((seed) => ({ ...shape, seed })));

function twelve(journal: string, porcupine: string | undefined): void {
  const rows = SHAPES.map((shape) => {
    writeEvents(journal, classic({ ...shape, stale: true }));
    const { validity, first, witness } = checkedBy(ours, journal, "reg");
    const row = { ...shape, validity, "CPU-s": first.toFixed(2), "events of witness": witness };
    if (porcupine === undefined) return row;
    const other = checkedBy([resolve(porcupine)], journal, "reg");
    if (![validity, "unknown"].includes(other.validity))
      throw new Error(`Porcupine differs: ${JSON.stringify(row)}`);
    return { ...row, Porcupine: other.validity, "its CPU-s": other.first.toFixed(2) };
  });
  console.table(rows);
}

function uniqueValues(folder: string, other: Program): void {
  const shape: Shape = { kind: "reg", operations: 100_000, clients: 20, keys: 10, unknown: 0.1, seed: 1 };
  const journal = journalOf(shape, folder);
  const cost = (program: Program): number => costsOf(program, journal, shape).first;
  const ratios = Array.from({ length: 7 }, () => cost(ours) / cost(other));
  console.log(`Unique values take ${median(ratios).toFixed(2)} of the other build's time.`);
}

async function agreement(count: number, checkout: string | undefined): Promise<void> {
  const model = register();
  // Without `access`, this build's search makes no sweep.
  const { access: _, ...plain } = model;
  const depthFirst: typeof search = checkout
    ? (await import(pathToFileURL(resolve(checkout, "dist/checkers/linearizable/search.js")).href)).search
    : search;
  let invalid = 0;
  for (let seed = 0; seed < count; seed++) {
    const actions = nearlyRight(seededRandom(seed));
    const { kind } = depthFirst(checkout ? model : plain, actions, new Budget(20_000_000));
    const wrong = wrongSweep(model, actions, kind);
    if (wrong !== undefined) throw new Error(`seed ${seed}: ${wrong}`);
    if (kind === "violation") invalid++;
  }
  console.log(`The searches agree on ${count} histories, of which ${invalid} are invalid.`);
}

const { against, histories } = parseArgs({
  options: { against: { type: "string" }, histories: { type: "string", default: "100000" } },
}).values;
const folder = mkdtempSync(join(tmpdir(), "faultline-classic-"));
try {
  twelve(join(folder, "history.jsonl"), process.env["PORCUPINE"]);
  if (against) uniqueValues(folder, [process.execPath, resolve(against, "dist/bench/shared/fresh-check.js")]);
  await agreement(Number(histories), against);
} finally {
  rmSync(folder, { recursive: true });
}
