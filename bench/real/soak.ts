/**
 * Measures long runs of the command line:
 *
 *   npm run bench -- soak real [MINUTES [FLAG...]]        30 by default; the server loses writes after two thirds
 *   npm run bench -- soak simulated [MINUTES [FLAG...]]   480 by default, with kills, in a heap of 512 MB
 *
 * The flags go to `faultline run`. The exit code is 1 if the verdict is wrong, or the violation is not printed early.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { program } from "../../cluster/installation.ts";
import { fieldsOf, readProc } from "../../cluster/proc.ts";
import { peakMemory } from "../shared/peak-memory.ts";

const isReal = process.argv[2] !== "simulated";
const seconds = 60 * Number(process.argv[3] ?? (isReal ? 30 : 480));
const config = fileURLToPath(
  new URL("../../../src/run/monitor/testdata/faultline.config.mjs", import.meta.url),
);
const flags = isReal ? ["--config", config] : "--nodes 3 --faults kill --rate 1".split(" ");
const words = ["run", "--seed", "1", "--shrink-budget", "0", "--duration", `${seconds}s`, ...flags];
const cwd = mkdtempSync(join(tmpdir(), "faultline-soak-"));
const heap = isReal ? [] : ["--max-old-space-size=512"];
const child = spawn(
  process.execPath,
  [...heap, program("src/cli/main"), ...words, ...process.argv.slice(4)],
  {
    cwd,
    stdio: ["ignore", "inherit", "pipe"],
  },
);
const { pid = 0 } = child;
const now = (): number => performance.now() / 1_000;
const cpuOf = (file: string): number =>
  fieldsOf(pid, file)
    .slice(11, 13)
    .reduce((sum, ticks) => sum + Number(ticks) / 100, 0);

const figures: { [name: string]: number } = {};
const DELAY = "seconds until the violation was printed";
let lostAt: number | undefined;
const sampler = setInterval(() => {
  const peak = peakMemory(readProc(pid, "status"));
  if (peak > 0) figures["peak resident MB, with the final check and the report"] = peak;
  if (!isReal) return;
  if (now() < seconds) figures["peak resident MB during the load"] = peak;
  if (lostAt !== undefined || now() < (seconds * 2) / 3) return;
  lostAt = now();
  writeFileSync(join(cwd, "lose"), "");
  figures["cores of all threads but the main one, until the loss"] =
    (cpuOf("stat") - cpuOf(`task/${pid}/stat`)) / lostAt;
}, 250);
child.stderr.setEncoding("utf8").on("data", (text: string) => {
  process.stderr.write(text);
  if (lostAt !== undefined && text.includes("violation:")) figures[DELAY] ??= now() - lostAt;
});
const [status] = await once(child, "close");
clearInterval(sampler);
rmSync(cwd, { recursive: true, force: true });
for (const [name, value] of Object.entries(figures)) console.log(`${value.toFixed(2).padStart(8)}  ${name}`);
process.exitCode = Number(isReal ? status !== 1 || !(DELAY in figures) : status !== 0);
