/**
 * `faultline demo`: the whole idea on one screen. A correct cluster survives its partitions. With a planted bug, seeds are
 * tried until a client reads a stale value, and that run is shrunk, shown and replayed.
 */

import { stdout } from "node:process";
import { styleText } from "node:util";
import { Command } from "commander";
import type { PlanInput } from "../../../../core/plan.ts";
import type { Run } from "../../../../core/runner/run.ts";
import { describeCause } from "../../../../reports/explain/cause.ts";
import { amount, counted } from "../../../../reports/html/format.ts";
import { holdReports } from "../../../run/held-reports.ts";
import { replayRun } from "../../../run/replay.ts";
import { resolve } from "../../../run/resolve.ts";
import { extent, type ShrunkRun, shrinkAndStore } from "../../../run/shrunk-run.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { storeOption } from "../../options/options.ts";
import { addPageOptions, printReport } from "../../output/page.ts";
import { headlineOf, stepsOf } from "../../output/print.ts";
import { Status } from "../../output/status.ts";
import { painted, printable, verdictLabel } from "../../output/terminal.ts";
import { project } from "../../project.ts";

/** Clients give up soon, so that those of a leader that is cut off read again before it steps down. */
const CLEAN: PlanInput = {
  workload: "register",
  workloadOptions: { keys: 1, staleRead: 0, cas: 0 },
  nodes: 3,
  faults: ["partition"],
  faultInterval: 3,
  timeout: 0.5,
  duration: 30,
  seed: 1,
};
const BROKEN: PlanInput = { ...CLEAN, bug: "read-without-quorum" };
/** How many seeds are tried before the demo gives up. */
const SEEDS = 50;
/** CPU-seconds. The shrinker ends long before, so it takes the same steps on a slow machine. */
const BUDGET = 600;
/** The demo itself failed: Faultline, or its built-in store, is broken. */
const DEMO_FAILED = 255;

const ABOUT = `
The demo runs in a simulator, so it needs no setup. It tests the correct store under network
partitions, and then a store whose leader returns stale reads. It reduces the failing run to the
few steps that matter, and writes an HTML report of them.`;

export function demoCommand(): Command {
  return addPageOptions(new Command("demo"))
    .addOption(storeOption())
    .addHelpText("after", ABOUT)
    .action(async ({ store }: { readonly store: string }) => {
      RunDirectory.requireWritable(store);
      holdReports();
      const trouble = await demonstrate(store);
      if (trouble === undefined) return;
      stdout.write(styleText("red", `The demo did not go as expected: ${trouble}.\n`));
      process.exitCode = DEMO_FAILED;
    });
}

/** Resolves to what went wrong, if anything did. */
async function demonstrate(store: string): Promise<string | undefined> {
  step("1. Clients read and write a Raft key-value store, while its three nodes are partitioned.");
  const clean = await runInMemory(CLEAN, project());
  if (clean.result.validity !== "valid") return "the correct store must be valid";
  say(`${verdictLabel("valid")}  ${sizeOf(clean)}`, "");

  step("2. The same with a planted bug: the leader answers reads without asking whether it still leads.");
  const found = await hunt();
  if (found === undefined) return `no client saw the planted bug in ${SEEDS} seeds`;
  say(`${verdictLabel("invalid")}  ${sizeOf(found.run)}`, "");

  const small = await shrunk({ ...BROKEN, seed: found.seed }, store);
  const { plan, result, directory, report } = small;
  step(`3. That run shrinks to ${extent(plan)}.`);
  say(
    styleText("red", headlineOf(small)),
    ...stepsOf(small).map((line) => painted(line).replace(/^ {4}/, "")),
    ...(result.cause ? describeCause(result.cause) : []),
    "",
  );

  const replay = await replayRun(plan, directory, project());
  if (replay.difference !== undefined) return `the replay differs: ${replay.difference}`;
  step("4. It replays from its seed, event for event. Its report has the picture:");
  say(printable(report), "");
  await printReport(small);
  stdout.write(`Next, see what two leaders do: ${styleText("bold", "npx faultline repro split-brain")}\n`);
  return undefined;
}

/** The first seed that fails. */
async function hunt(): Promise<{ readonly seed: number; readonly run: Run } | undefined> {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = await runInMemory({ ...BROKEN, seed }, project());
    if (run.result.validity === "invalid") return { seed, run };
  }
  return undefined;
}

function shrunk(plan: PlanInput, store: string): Promise<ShrunkRun> {
  const status = new Status();
  return shrinkAndStore(resolve(plan, project()), project(), { store, budget: BUDGET }, (best) =>
    status.update(() => `shrinking  ${extent(best)}`),
  ).finally(() => status.clear());
}

function sizeOf({ result: { counts, faults } }: Run): string {
  const partitions = faults.reduce((sum, { starts }) => sum + starts, 0);
  return `${amount(counts.operations)} operations and ${counted(partitions, "partition")} in ${Math.round(counts.virtualSeconds)} virtual seconds`;
}

function step(text: string): void {
  stdout.write(`${styleText("bold", text)}\n`);
}

function say(...lines: readonly string[]): void {
  for (const line of lines) stdout.write(line === "" ? "\n" : `   ${line}\n`);
}
