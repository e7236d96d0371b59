/**
 * What it costs to read a history into columns: a journal of a million operations, and EDN as Jepsen writes it. Each
 * file is read by a process of its own, so that its peak of memory is that of the reading.
 *
 *   npm run bench -- ingest [[OPERATIONS] [--against CHECKOUT]]
 *
 * CHECKOUT is another version of the project, built. The two read the same files in turn.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { JepsenPrinter } from "../../core/history/formats/edn-print.ts";
import type { Json, Op } from "../../core/history/op.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { writeEvents } from "../shared/write-events.ts";

const CLIENTS = 30;
const KEYS = 100;
/** Nanoseconds between two events. */
const GAP = 50_000;
const PASSES = 3;

/** Reads and writes of keys; what is read has its revisions beside it, as the register workload records it. */
function* registers(operations: number): Generator<Op> {
  const random = seededRandom(1).fork("registers");
  yield* closedLoop(operations, (i) => {
    const f = random.chance(0.5) ? "read" : "write";
    const answer = f === "read" ? { value: i, revision: i, modRevision: i } : { revision: i };
    return { f, key: `r${random.below(KEYS)}`, value: f === "read" ? null : i, answer };
  });
}

/** Transactions of one append and one read of a short list. */
function* transactions(operations: number): Generator<Op> {
  const random = seededRandom(1).fork("transactions");
  yield* closedLoop(operations, (i) => {
    const [a, b] = [random.below(KEYS), random.below(KEYS)];
    const list = Array.from({ length: random.below(10) }, (_, n) => i + n);
    return {
      f: "txn",
      value: [
        ["append", a, i],
        ["r", b, null],
      ],
      answer: [
        ["append", a, i],
        ["r", b, list],
      ],
    };
  });
}

interface Drawn {
  readonly f: string;
  readonly key?: string;
  readonly value: Json;
  readonly answer: Json;
}

/** Every client always has an operation open. */
function* closedLoop(operations: number, draw: (i: number) => Drawn): Generator<Op> {
  const open: Drawn[] = [];
  let index = 0;
  for (let i = 0; i < operations + CLIENTS; i++) {
    const process = i % CLIENTS;
    const ended = open[process];
    if (ended !== undefined && i - CLIENTS < operations) {
      const { f, key, answer } = ended;
      yield { index, time: index++ * GAP, process, type: "ok", f, value: answer, ...(key && { key }) } as Op;
    }
    if (i >= operations) continue;
    const drawn = draw(i);
    open[process] = drawn;
    const { f, key, value } = drawn;
    yield { index, time: index++ * GAP, process, type: "invoke", f, value, ...(key && { key }) } as Op;
  }
}

interface Cost {
  readonly operations: number;
  readonly seconds: number;
  readonly mebibytes: number;
}

/** In a process of its own. `reader` is the URL of a build's history-file module. */
async function measure(path: string, reader: string): Promise<Cost> {
  const { readHistory }: typeof import("../../src/store/history-file.ts") = await import(reader);
  const before = process.cpuUsage();
  const { history } = readHistory(path);
  const { user, system } = process.cpuUsage(before);
  const mebibytes = process.resourceUsage().maxRSS / 1024;
  return { operations: history.columns.length, seconds: (user + system) / 1e6, mebibytes };
}

/** Prints the cost of one reading; its CPU-seconds. */
function pass(path: string, build: string, reader: string): number {
  const words = [fileURLToPath(import.meta.url), "--read", path, "--reader", reader];
  const cost: Cost = JSON.parse(execFileSync(process.execPath, words, { encoding: "utf8" }));
  const { operations, seconds, mebibytes } = cost;
  const megabytes = statSync(path).size / 1e6;
  console.log(
    `${build}: ${basename(path)}: ${operations} operations, ${megabytes.toFixed(0)} MB in ${seconds.toFixed(2)} CPU-s, ${(megabytes / seconds).toFixed(1)} MB/s, ${mebibytes.toFixed(0)} MiB at most`,
  );
  return seconds;
}

function compare(path: string, against: string | undefined): void {
  const module = "src/store/history-file.js";
  const own: number[] = [];
  const other: number[] = [];
  for (let i = 0; i < PASSES; i++) {
    own.push(pass(path, "this build", new URL(`../../${module}`, import.meta.url).href));
    if (against !== undefined)
      other.push(pass(path, against, pathToFileURL(resolve(against, "dist", module)).href));
  }
  if (against !== undefined)
    console.log(`best of ${PASSES}: ${(Math.min(...own) / Math.min(...other)).toFixed(2)} times the other's`);
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { against: { type: "string" }, read: { type: "string" }, reader: { type: "string" } },
});
if (values.read !== undefined && values.reader !== undefined)
  console.log(JSON.stringify(await measure(values.read, values.reader)));
else {
  const operations = Number(positionals[0] ?? 1_000_000);
  const folder = mkdtempSync(join(tmpdir(), "faultline-ingest-"));
  const printer = new JepsenPrinter();
  try {
    const journal = join(folder, "history.jsonl");
    writeEvents(journal, registers(operations));
    const edn = join(folder, "history.edn");
    writeEvents(edn, transactions(operations / 4), (event) => printer.print(event));
    for (const path of [journal, edn]) compare(path, values.against);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
