/**
 * The CPU time of commands in the simulator: `npm run bench -- start [PATTERN] [--against CHECKOUT] [--turns 5]`. The
 * builds take turns, so that a busy machine slows both alike. A first turn fills the caches, and does not count.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { median } from "../../core/statistics.ts";
import { closedLoop } from "../shared/closed-loop.ts";
import { secondsOf } from "../shared/command-time.ts";
import { writeEvents } from "../shared/write-events.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { against: { type: "string" }, turns: { type: "string", default: "5" } },
});
/** It checks small.jsonl with the library alone. */
const SCRIPT = "script";
const COMMANDS = [
  "--version",
  "--help",
  SCRIPT,
  "check ../small.jsonl",
  "run --duration 1 --seed 1",
  "run --duration 300 --seed 1",
  "demo",
  "repro split-brain",
  "hunt vote-twice",
  "hunt --trials 10 --seed 1",
  "sweep --trials 10",
];
const checkouts = values.against === undefined ? ["."] : [".", values.against];
const home = mkdtempSync(join(tmpdir(), "faultline-start-"));
process.on("exit", () => rmSync(home, { recursive: true }));
const small = closedLoop({
  kind: "reg",
  values: 5,
  operations: 86,
  clients: 5,
  keys: 1,
  unknown: 0.05,
  seed: 1,
});
writeEvents(join(home, "small.jsonl"), small.events);

function wordsOf(checkout: string, command: string): string[] {
  if (command !== SCRIPT) return [resolve(checkout, "dist/src/cli/main.js"), ...command.split(" ")];
  writeFileSync(
    join(home, "script.mjs"),
    `import { readFileSync } from "node:fs";
    import * as faultline from ${JSON.stringify(resolve(checkout, "dist/checkers/index.js"))};
    const history = faultline.readHistory(readFileSync("../small.jsonl", "utf8"));
    console.log(faultline.checkLinearizable(history, faultline.register(), faultline.asCalled).validity);`,
  );
  return ["../script.mjs"];
}

for (const command of COMMANDS.filter((each) => new RegExp(positionals[0] ?? "").test(each))) {
  const turns = Array.from({ length: Number(values.turns) + 1 }, () =>
    checkouts.map((checkout) =>
      secondsOf([process.execPath, ...wordsOf(checkout, command)], mkdtempSync(join(home, "turn-"))),
    ),
  ).slice(1);
  const seconds = median(turns.map(([own = 0]) => own));
  const ratio = median(turns.map(([own = 0, other = own]) => own / other));
  const beside = values.against === undefined ? "" : `, ${ratio.toFixed(2)} times the other build's`;
  console.log(`${command}: ${seconds.toFixed(2)} CPU-s in the median${beside}`);
}
