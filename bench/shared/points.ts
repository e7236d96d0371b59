/**
 * Compares the linearizability checker with Porcupine on the same history files. PORCUPINE is the path of the
 * compiled program of bench/shared/porcupine. Without that variable, only our checker is measured.
 *
 * That program splits a history by key, and leaves out reads with an unknown outcome, which would only slow Porcupine down.
 */
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { median } from "../../core/statistics.ts";
import { nameOf, type Shape } from "./closed-loop.ts";
import type { Costs } from "./fresh-check.ts";
import { costsOf, journalOf, ours, type Program } from "./fresh-process.ts";
import { peakMemory } from "./peak-memory.ts";

type Point = readonly [
  kind: Shape["kind"],
  operations: number,
  clients: number,
  keys: number,
  unknownShare: number,
  staleRead: boolean,
];

/** Few clients on a key favour Porcupine. Many clients or operations on a key, and unknown outcomes, favour our checker. */
const POINTS: readonly Point[] = [
  ["reg", 1_000, 5, 1, 0, false],
  ["reg", 1_000, 5, 1, 0, true],
  ["reg", 1_000, 10, 1, 0, false],
  ["reg", 1_000, 20, 1, 0, false],
  ["reg", 1_000, 5, 1, 0.1, false],
  ["reg", 1_000, 10, 1, 0.1, false],
  ["reg", 10_000, 5, 1, 0, false],
  ["reg", 10_000, 10, 1, 0, true],
  ["reg", 100_000, 5, 1, 0, false],
  ["kv", 1_000, 10, 1, 0, false],
  ["kv", 10_000, 5, 10, 0, false],
  ["kv", 10_000, 5, 10, 0.01, true],
  ["kv", 100_000, 10, 10, 0, false],
  ["kv", 100_000, 100, 100, 0, false],
];

/** Fresh processes per point and program, as what else runs on a machine disturbs a short check most. */
const ROUNDS = 3;
/** In CPU-seconds: a point at which a check takes longer is measured only once. */
const PATIENCE = 2;

interface Compared {
  readonly name: string;
  readonly operations: number;
  readonly ours: Costs;
  readonly porcupine: Costs;
}

/** Keeps its files in `folder`. */
export function compare(folder: string): void {
  const path = process.env["PORCUPINE"];
  const porcupine: Program | undefined = path === undefined ? undefined : [resolve(path)];
  const compared: Compared[] = [];
  for (const [kind, operations, clients, keys, unknown, stale] of POINTS) {
    const shape = { kind, operations, clients, keys, unknown, ...(stale ? { stale: 0.9 } : {}), seed: 1 };
    const name = nameOf(shape);
    const programs = porcupine === undefined ? [ours] : [ours, porcupine];
    const [own, other] = sideBySide(programs, journalOf(shape, folder), shape) as [Costs, Costs?];
    console.log(`${name}\n    ${told(own)}${other === undefined ? "" : `   (Porcupine: ${told(other)})`}`);
    if (other !== undefined) compared.push({ name, operations, ours: own, porcupine: other });
  }
  console.log(`Node alone: ${bareNode().toFixed(0)} MB`);
  if (porcupine !== undefined) summarize(compared);
}

/** By program, medians of fresh processes that take turns. */
function sideBySide(programs: readonly Program[], journal: string, shape: Shape): readonly Costs[] {
  const measure = () => programs.map((program) => costsOf(program, journal, shape));
  const rounds = [measure()];
  const isQuick = rounds.flat().every(({ first }) => first <= PATIENCE);
  while (isQuick && rounds.length < ROUNDS) rounds.push(measure());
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
