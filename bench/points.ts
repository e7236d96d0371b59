/**
 * Shorter histories, that Porcupine decides, too. With PORCUPINE, the folder of a checkout of it, and Go, both check the
 * same files side by side; else there is only what Porcupine once needed on another machine.
 */
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { median } from "../core/statistics.ts";
import { nameOf, type Shape } from "./closed-loop.ts";
import type { Costs } from "./fresh-check.ts";
import { costsOf, journalOf, ours, type Program } from "./fresh-process.ts";
import { peakMemory } from "./peak-memory.ts";

/** Kind, operations, clients, keys, share of unknown outcomes, whether a read is stale; Porcupine's CPU-seconds and MB. */
type Point = readonly [Shape["kind"], number, number, number, number, boolean, string];

/** What Porcupine decides of such histories within a minute and 7 GB, best of several runs on a quiet machine. */
const POINTS: readonly Point[] = [
  ["reg", 1_000, 5, 1, 0, false, "0.003 s, 5 MB"],
  ["reg", 1_000, 10, 1, 0, false, "0.015 s, 8 MB"],
  ["reg", 1_000, 20, 1, 0, false, "2.9 s, 340 MB"],
  ["reg", 3_000, 20, 1, 0, false, "23.8 s, 2979 MB"],
  ["reg", 10_000, 5, 1, 0, false, "0.05 s, 33 MB"],
  ["reg", 10_000, 10, 1, 0, false, "0.40 s, 235 MB"],
  ["reg", 30_000, 5, 1, 0, false, "0.34 s, 232 MB"],
  ["reg", 100_000, 5, 1, 0, false, "2.4 s, 2514 MB"],
  ["reg", 1_000, 5, 1, 0, true, "0.005 s, 6 MB"],
  ["reg", 1_000, 10, 1, 0, true, "0.08 s, 25 MB"],
  ["reg", 10_000, 5, 1, 0, true, "0.14 s, 83 MB"],
  ["reg", 10_000, 10, 1, 0, true, "1.8 s, 890 MB"],
  ["reg", 1_000, 5, 1, 0.01, false, "0.004 s, 5 MB"],
  ["reg", 1_000, 5, 1, 0.01, true, "0.06 s, 14 MB"],
  ["reg", 1_000, 10, 1, 0.01, false, "0.009 s, 7 MB"],
  ["reg", 1_000, 10, 1, 0.01, true, "0.09 s, 25 MB"],
  ["reg", 10_000, 5, 1, 0.01, false, "0.49 s, 178 MB"],
  ["reg", 10_000, 10, 1, 0.01, false, "13.8 s, 3790 MB"],
  ["reg", 1_000, 5, 1, 0.1, false, "0.018 s, 9 MB"],
  ["reg", 1_000, 10, 1, 0.1, false, "10.3 s, 579 MB"],
  ["kv", 1_000, 5, 1, 0, false, "0.012 s, 8 MB"],
  ["kv", 10_000, 5, 1, 0, false, "0.51 s, 226 MB"],
  ["kv", 1_000, 10, 1, 0, false, "43 s, 5.3 GB"],
  ["kv", 10_000, 5, 10, 0, false, "0.02 s"],
  ["kv", 100_000, 5, 10, 0, false, "0.45 s"],
  ["kv", 10_000, 10, 10, 0, false, "0.04 s"],
  ["kv", 100_000, 10, 10, 0, false, "0.53 s, 271 MB"],
  ["kv", 10_000, 30, 10, 0, false, "0.24 s, 56 MB"],
  ["kv", 100_000, 5, 10, 0, true, "0.44 s"],
  ["kv", 100_000, 10, 10, 0, true, "0.54 s"],
  ["kv", 10_000, 30, 10, 0, true, "0.27 s"],
  ["kv", 100_000, 5, 10, 0.01, false, "0.69 s, 216 MB"],
  ["kv", 100_000, 10, 10, 0.01, false, "0.84 s, 431 MB"],
  ["kv", 10_000, 5, 10, 0.01, true, "0.04 s"],
  ["kv", 100_000, 100, 100, 0, false, "0.12 to 0.45 s, 73 to 99 MB"],
  ["kv", 100_000, 100, 100, 0.01, false, "0.32 s"],
];

/** Fresh processes per point and program, as what else runs on a machine disturbs a short check most. */
const ROUNDS = 5;
/** In milliseconds: a point that takes longer is not measured again. */
const PATIENCE = 5_000;

interface Compared {
  readonly name: string;
  readonly operations: number;
  readonly ours: Costs;
  readonly porcupine: Costs;
}

/** Keeps its files in `folder`. */
export function compare(folder: string): void {
  const checkout = process.env["PORCUPINE"];
  const porcupine = checkout === undefined ? undefined : built(checkout, folder);
  const compared: Compared[] = [];
  for (const [kind, operations, clients, keys, unknown, stale, quoted] of POINTS) {
    const shape = { kind, operations, clients, keys, unknown, ...(stale ? { stale: 0.9 } : {}), seed: 1 };
    const name = nameOf(shape);
    const programs = porcupine === undefined ? [ours] : [ours, porcupine];
    const [own, other] = sideBySide(programs, journalOf(shape, folder), shape) as [Costs, Costs?];
    console.log(`${name}\n    ${told(own)}   (Porcupine: ${other === undefined ? quoted : told(other)})`);
    if (other !== undefined) compared.push({ name, operations, ours: own, porcupine: other });
  }
  console.log(`Node alone: ${bareNode().toFixed(0)} MB`);
  if (porcupine !== undefined) summarize(compared);
}

/** A workspace brings the two together: then neither needs the network, nor to know where the other is. */
function built(checkout: string, folder: string): Program {
  const source = fileURLToPath(new URL("../../bench/porcupine", import.meta.url));
  const program = join(folder, "porcupine");
  const go = (...args: string[]) => execFileSync("go", args, { cwd: folder, stdio: "inherit" });
  go("work", "init", source, resolve(checkout));
  go("build", "-o", program, source);
  return [program];
}

/** By program, medians of fresh processes that take turns. */
function sideBySide(programs: readonly Program[], journal: string, shape: Shape): readonly Costs[] {
  const began = performance.now();
  const rounds: (readonly Costs[])[] = [];
  do rounds.push(programs.map((program) => costsOf(program, journal, shape)));
  while (rounds.length < ROUNDS && performance.now() - began < PATIENCE);
  return programs.map((_, i) => {
    const all = rounds.map((round) => round[i] as Costs);
    const middle = (cost: "first" | "later" | "megabytes") => median(all.map((costs) => costs[cost]));
    return {
      ...(all[0] as Costs),
      first: middle("first"),
      later: middle("later"),
      megabytes: middle("megabytes"),
    };
  });
}

function told({ first, later, megabytes, validity }: Costs): string {
  const memory = `${megabytes.toFixed(0)} MB`;
  if (validity === "unknown") return `gave up after ${first.toFixed(1)} s, ${memory}`;
  return `${first.toFixed(3)} s, later ${later.toFixed(4)} s, ${memory}`;
}

/** No program on Node needs less. */
function bareNode(): number {
  const print = 'fs.readFileSync("/proc/self/status", "utf8")';
  return peakMemory(execFileSync(process.execPath, ["-p", print], { encoding: "utf8" }));
}

/** Where Porcupine gave up, it would have needed even more than what it had taken. */
function summarize(all: readonly Compared[]): void {
  const long = all.filter(({ operations }) => operations >= 10_000);
  count("The first check takes at most as long as Porcupine's first", all, "first", 1);
  count("Once compiled, it takes at most as long as Porcupine's later ones", all, "later", 1);
  count(
    "From 10,000 operations on, it needs at most a quarter of Porcupine's memory",
    long,
    "megabytes",
    1 / 4,
  );
}

function count(
  claim: string,
  points: readonly Compared[],
  cost: "first" | "later" | "megabytes",
  share: number,
): void {
  const not = points.filter(({ ours, porcupine }) => ours[cost] > share * porcupine[cost]);
  console.log(`\n${claim}: ${points.length - not.length} of ${points.length}`);
  for (const { name, ours, porcupine } of not)
    console.log(`    not: ${name} (${(ours[cost] / porcupine[cost]).toFixed(2)} times as much)`);
}
