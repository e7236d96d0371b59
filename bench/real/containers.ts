/**
 * The wall time of the tutorial's five commands in containers:
 *
 *   npm run bench -- containers [COMMAND...] [--against CHECKOUT] [--turns 3]
 *
 * A COMMAND is `run`, `suite`, `split-brain`, `watch-loss` or `tune`; by default all are measured, and `tune` only once.
 * It needs a Docker daemon and an idle machine. The builds take turns, and each first makes a short run that does not
 * count, so that the helper image exists. With `--against`, the exit code says whether all targets are met.
 */
import { spawnSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { median } from "../../core/statistics.ts";

interface Measured {
  readonly words: string;
  /** The most seconds that this build may take, given those of the other build. */
  target(other: number): number;
}

const half = (other: number): number => other / 2;
const COMMANDS: { readonly [name: string]: Measured } = {
  run: {
    words:
      "run --system raftkv --nodes 3 --faults partition,kill,clock --duration 20s --fault-interval 3s --seed 1",
    target: () => 20 + 8,
  },
  suite: { words: "suite nightly.yaml", target: half },
  "split-brain": { words: "repro split-brain", target: half },
  "watch-loss": { words: "repro watch-loss", target: half },
  tune: { words: "tune tuning.yaml", target: () => 300 },
};

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { against: { type: "string" }, turns: { type: "string", default: "3" } },
});
const checkouts = values.against === undefined ? ["."] : [".", values.against];
const [, nightly = ""] =
  /```yaml nightly.yaml\n(.*?)```/s.exec(fs.readFileSync("docs/start/cluster.md", "utf8")) ?? [];

/** Runs a command in a new folder, so that no suite finds an earlier night. */
function timed(checkout: string, words: string): { seconds: number; status: number | null; output: string } {
  using folder = fs.mkdtempDisposableSync(join(tmpdir(), "faultline-bench-"));
  fs.writeFileSync(join(folder.path, "nightly.yaml"), nightly);
  fs.copyFileSync("examples/cluster/timeouts.yaml", join(folder.path, "tuning.yaml"));
  const { bin } = JSON.parse(fs.readFileSync(join(checkout, "package.json"), "utf8"));
  const command = [resolve(checkout, bin.faultline), ...words.split(" "), "--place", "docker"];
  const began = performance.now();
  const { status, stdout, stderr } = spawnSync(process.execPath, command, {
    cwd: folder.path,
    encoding: "utf8",
  });
  return { seconds: (performance.now() - began) / 1_000, status, output: stdout || stderr };
}

const chosen = (positionals.length > 0 ? positionals : Object.keys(COMMANDS)).map((name) => {
  const command = COMMANDS[name];
  if (command === undefined) throw new Error(`the commands are ${Object.keys(COMMANDS).join(", ")}`);
  return { name, ...command };
});
for (const checkout of checkouts) {
  const { status, output } = timed(checkout, "run --system raftkv --nodes 1 --faults none --duration 2s");
  if (status !== 0) throw new Error(`${checkout} cannot run a cluster: ${output}`);
}
for (const { name, words, target } of chosen) {
  const turns = Array.from({ length: name === "tune" ? 1 : Number(values.turns) }, () =>
    checkouts.map((checkout) => timed(checkout, words)),
  );
  const [own, other] = checkouts.map((checkout, i) => {
    const runs = turns.flatMap((turn) => turn[i] ?? []);
    const seconds = median(runs.map((run) => run.seconds));
    const all = runs.map((run) => `${run.seconds.toFixed(1)} s with exit code ${run.status}`).join(", ");
    console.log(
      `${name}, ${i === 0 ? "this build" : checkout}: ${seconds.toFixed(1)} s in the median (${all})`,
    );
    // The answer of a study has to be the same too.
    for (const { status, output } of runs) if (status !== 0 || name === "tune") console.log(output);
    return { seconds, hasPassed: runs.every(({ status }) => status === 0) };
  });
  if (own === undefined || other === undefined) continue;
  const isMet = own.hasPassed && own.seconds <= target(other.seconds);
  console.log(`${name}: the target of ${target(other.seconds).toFixed(1)} s is ${isMet ? "met" : "MISSED"}`);
  if (!isMet) process.exitCode = 1;
}
