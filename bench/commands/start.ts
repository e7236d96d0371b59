/**
 * The CPU time of two short commands: `npm run bench -- start [--against CHECKOUT] [--turns 9]`. The builds take turns,
 * so that a busy machine slows both alike. A first turn fills the caches, and does not count.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { median } from "../../core/statistics.ts";

const { values } = parseArgs({
  options: { against: { type: "string" }, turns: { type: "string", default: "9" } },
});
const checkouts = values.against === undefined ? ["."] : [".", values.against];
const cwd = mkdtempSync(join(tmpdir(), "faultline-start-"));
process.on("exit", () => rmSync(cwd, { recursive: true }));
writeFileSync(
  join(cwd, "meter.cjs"),
  `if (require("node:worker_threads").isMainThread)
    process.on("exit", () => require("node:fs").writeSync(3, JSON.stringify(process.cpuUsage())));`,
);

/** The time of all threads of the command. */
function cpuSeconds(checkout: string, command: string, seed: number): number {
  const main = resolve(checkout, "dist/src/cli/main.js");
  const words = ["--require", "./meter.cjs", main, ...command.split(" "), "--seed", String(seed)];
  const { status, stderr, output } = spawnSync(process.execPath, words, {
    cwd,
    stdio: ["ignore", "ignore", "pipe", "pipe"],
  });
  // One second is too short for all faults, so such a run may exit with 2.
  if (status !== 0 && status !== 2) throw new Error(`${command} exited with ${status}: ${stderr}`);
  const { user, system } = JSON.parse(String(output[3]));
  return (user + system) / 1e6;
}

const ratios = ["run --help", "run --duration 1"].map((command) => {
  const turns = Array.from({ length: Number(values.turns) + 1 }, (_, seed) =>
    checkouts.map((checkout) => cpuSeconds(checkout, command, seed)),
  ).slice(1);
  for (const [i, checkout] of checkouts.entries()) {
    const seconds = median(turns.map((turn) => turn[i] ?? 0));
    console.log(
      `${command}, ${i === 0 ? "this build" : checkout}: ${seconds.toFixed(2)} CPU-s in the median`,
    );
  }
  const ratio = median(turns.map(([own = 0, other = own]) => own / other));
  return `${command}: ${ratio.toFixed(2)} times the other's CPU time`;
});
if (values.against !== undefined) console.log(ratios.join("\n"));
