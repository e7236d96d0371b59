/**
 * Compares the linearizability checker with Porcupine on the same history files, in CPU time of all threads:
 *
 *   PORCUPINE=PROGRAM npm run bench -- porcupine [FOLDER...]
 *
 * PROGRAM is compiled from bench/shared/porcupine. It splits a history by key, and leaves out reads with an unknown outcome,
 * which would only slow Porcupine down. Each FOLDER is a corpus of recorded histories, as conformance.ts describes it.
 *
 * "The check" is a check without reading the file, once the code is compiled. "The command" is the whole process. Each
 * figure is the median of three fresh processes, and the two programs take turns.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { program } from "../../cluster/installation.ts";
import { type Json, NEMESIS, type Op } from "../../core/history/op.ts";
import { median, sumOf } from "../../core/statistics.ts";
import { readHistory } from "../../src/store/history-file.ts";
import { nameOf, type Shape } from "../shared/closed-loop.ts";
import { secondsOf } from "../shared/command-time.ts";
import type { Costs } from "../shared/fresh-check.ts";
import { checkedBy, journalOf, ours, type Program } from "../shared/fresh-process.ts";
import { writeEvents } from "../shared/write-events.ts";

const SIZES = [
  { operations: 10_000, keys: 1, clients: 5 },
  { operations: 10_000, keys: 10, clients: 10 },
  { operations: 10_000, keys: 100, clients: 50 },
  { operations: 10_000, keys: 1_000, clients: 20 },
  { operations: 100_000, keys: 1_000, clients: 20 },
  { operations: 100_000, keys: 10_000, clients: 50 },
];
const KINDS = [{ kind: "reg" }, { kind: "reg", values: 5 }, { kind: "kv" }] as const;
const SHAPES: readonly Shape[] = SIZES.flatMap((size) =>
  KINDS.flatMap((kind) =>
    [{}, { stale: 0.9 }].map((flaw) => ({ ...size, ...kind, ...flaw, unknown: 0, seed: 1 })),
  ),
);
const COMMANDS: readonly Shape[] = [
  { kind: "reg", values: 5, operations: 100_000, keys: 1_000, clients: 20, unknown: 0, seed: 1 },
  { kind: "kv", operations: 100_000, keys: 100, clients: 20, unknown: 0, seed: 1 },
  { kind: "reg", values: 5, operations: 1_000_000, keys: 10_000, clients: 20, unknown: 0, seed: 1 },
];

const ROUNDS = 3;
/** In CPU-seconds: a check that takes longer is measured only once. */
const PATIENCE = 2;

const path = process.env["PORCUPINE"];
if (path === undefined) {
  console.error("compile bench/shared/porcupine, and put the program's path into PORCUPINE");
  process.exit(254);
}
const porcupine: Program = [resolve(path)];
const folder = mkdtempSync(join(tmpdir(), "faultline-porcupine-"));
process.on("exit", () => rmSync(folder, { recursive: true }));

type Pair = readonly [own: number, other: number];

/** Prints the medians, and returns how many times as fast our checker is. */
function compared(name: string, measure: () => Pair, rounds = ROUNDS): number {
  const all = [measure()];
  while (all.length < rounds) all.push(measure());
  const [own, other] = [median(all.map(([each]) => each)), median(all.map(([, each]) => each))];
  const seconds = `${own.toPrecision(2)} s against ${other.toPrecision(2)} s`;
  console.log(`${name}: ${seconds}, ${(other / own).toFixed(1)} times as fast`);
  return other / own;
}

/** Throws if the checkers disagree. */
function agreed(name: string, own: Costs, other: Costs): Pair {
  if (own.validity !== other.validity && other.validity !== "unknown")
    throw new Error(`${name} is ${own.validity}, but Porcupine says ${other.validity}`);
  return [own.later, other.later];
}

function ofShape(shape: Shape): number {
  const journal = journalOf(shape, folder);
  // Where Porcupine gives up, it would have needed even more than it has taken.
  let slow: Costs | undefined;
  return compared(`The check of ${nameOf(shape)}`, () => {
    const other = slow ?? checkedBy(porcupine, journal, shape.kind);
    if (other.first > PATIENCE) slow = other;
    return agreed(nameOf(shape), checkedBy(ours, journal, shape.kind), other);
  });
}

/** The events as both programs read them: a swap answers true or false, and the register starts empty. */
function normalized(file: string, init: Json, isNilUnknown: boolean): Op[] {
  const { history } = readHistory(file);
  const write = { time: 0, process: 0, f: "write", value: init };
  const start =
    init === null
      ? []
      : [
          { ...write, type: "invoke" },
          { ...write, type: "ok" },
        ];
  const events = history.events
    .filter(({ process }) => process !== NEMESIS)
    .map((event) => {
      if (event.type !== "ok") return event;
      if (event.f === "read" && event.value === null && isNilUnknown)
        return { ...event, type: "fail", error: "no result" };
      return event.f === "cas" ? { ...event, value: event.value !== false } : event;
    });
  return [...start, ...events].map((event, index) => ({ ...event, index }) as Op);
}

function ofRecorded(file: string, events: readonly Op[]): Pair {
  const journal = join(folder, "history.jsonl");
  writeEvents(journal, events);
  const kind = events.some(({ f }) => f === "append") ? "kv" : "reg";
  return agreed(file, checkedBy(ours, journal, kind), checkedBy(porcupine, journal, kind));
}

for (const corpus of process.argv.slice(2)) {
  const files: { [path: string]: { readonly model: string; readonly init?: Json } } = JSON.parse(
    readFileSync(join(corpus, "verdicts.json"), "utf8"),
  ).files;
  const times = Object.entries(files)
    .filter(([, { model }]) => /^(cas-register|kv)\b/.test(model))
    .map(([path, { init = null }]) =>
      ofRecorded(path, normalized(join(corpus, path), init, !corpus.includes("porcupine"))),
    );
  const total: Pair = [sumOf(times.map(([own]) => own)), sumOf(times.map(([, other]) => other))];
  compared(`The checks of the ${times.length} histories in ${corpus}`, () => total, 1);
}
if (process.argv.length === 2) {
  const ratios = SHAPES.map(ofShape);
  console.log(
    `Of ${ratios.length} shapes, ${ratios.filter((ratio) => ratio >= 2).length} are at least twice as fast. The median is ${median(ratios).toFixed(1)}, and the worst ${Math.min(...ratios).toFixed(1)}.`,
  );
  for (const shape of COMMANDS) {
    const journal = journalOf(shape, folder);
    compared(`The command for ${nameOf(shape)}`, () => [
      secondsOf([process.execPath, program("src/cli/main"), "check", journal], folder),
      secondsOf([...porcupine, journal, shape.kind, "once"], folder),
    ]);
  }
}
