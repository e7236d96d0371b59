/** Runs and stores a plan on a terminal, and shows its progress. */

import { stderr } from "node:process";
import { faultCall } from "../../core/history/fault-call.ts";
import { NEMESIS } from "../../core/history/op.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Run, Sink } from "../../core/runner/run.ts";
import { CutShort } from "../../core/runtime/cutoff.ts";
import { counted } from "../../reports/html/format.ts";
import { isDeterministic } from "../registry.ts";
import { holdReports } from "../run/held-reports.ts";
import { placeIn } from "../run/resolve.ts";
import { type Following, runAndStore, runInMemory, type StoredRun } from "../run/stored-run.ts";
import { deferSignals, hasBeenInterrupted } from "./interrupt.ts";
import { isLiveTerminal } from "./output/live/area.ts";
import { isVerbose, printJson } from "./output/output.ts";
import { listPhases } from "./output/phases.ts";
import { printResult, runJson } from "./output/print.ts";
import { runTime } from "./output/progress.ts";
import { Status } from "./output/status.ts";
import { project } from "./project.ts";

/**
 * Runs `input` into a new directory under `store`. `print` gets the run as soon as it has a verdict, and its report is
 * held. An interruption cuts the run short. Without `print`, it then ends the command with the verdict of this run.
 * Throws UsageError before anything is written.
 */
export async function execute(
  input: PlanInput,
  store: string,
  print?: (run: StoredRun) => void,
  options: Pick<Following, "shrinks" | "unplanted" | "keep"> = {},
): Promise<StoredRun> {
  holdReports();
  const status = new Status();
  // Of the many runs of a scenario, only the current phase is shown.
  const isListed =
    print !== undefined && isVerbose() && !isDeterministic({ place: placeIn(input, project()) });
  const endList = isListed ? listPhases({ waitsForBoot: !isLiveTerminal() }) : () => {};
  const cutoff = deferSignals();
  let ticker: NodeJS.Timeout | undefined;
  try {
    const run = await runAndStore(input, project(), store, {
      ...options,
      cutoff,
      announce(run) {
        status.clear();
        endList();
        if (run.result.cutShort?.events === 0)
          stderr.write(
            `interrupted during the boot; the nodes' logs are in ${run.directory.file("members")}\n`,
          );
        print?.(run);
      },
      follow(plan) {
        let operations = 0;
        let faults = 0;
        let stage: Parameters<Required<Sink>["onStage"]>[0] | undefined;
        const onStage: Sink["onStage"] = (booted) => {
          stage = booted;
        };
        // The runner itself announces the phases of a run in real time.
        if (!isDeterministic(plan)) return { onStage, record() {}, checking() {} };
        ticker = setInterval(() => {
          const boot = stage?.bootProgress?.();
          if (boot !== undefined) status.update(() => `${plan.workload}  seed ${plan.seed}  ${boot}`);
        }, 250).unref();
        return {
          onStage,
          record(event) {
            if (event.type === "invoke") {
              if (event.process !== NEMESIS) operations++;
              else if (faultCall(event.f).verb === "start") faults++;
            }
            status.update(
              () =>
                `${plan.workload}  seed ${plan.seed}  ${runTime(plan, event.time / 1e9)}  ${counted(operations, "operation")}  ${counted(faults, "fault")}`,
            );
          },
          checking() {
            clearInterval(ticker);
            status.announce(`${plan.workload}  seed ${plan.seed}  checking ${operations} operations`);
          },
        };
      },
    });
    return print === undefined && (await hasBeenInterrupted()) ? endWith(run) : run;
  } finally {
    clearInterval(ticker);
    status.clear();
    endList();
  }
}

/** Runs a simulated plan in memory. An interruption cuts the run short, and ends the command with its verdict and report. */
export async function executeInMemory(input: PlanInput, store: string): Promise<Run> {
  const made = await runInMemory(input, project(), undefined, { cutoff: deferSignals() });
  return (await hasBeenInterrupted()) ? endWith(await runAndStore(input, project(), store, { made })) : made;
}

/** Stores a simulated plan that has run before. No interruption cuts it short, since its verdict would be lost. */
export function executeAgain(input: PlanInput, store: string): Promise<StoredRun> {
  holdReports();
  return runAndStore(input, project(), store);
}

function endWith(run: StoredRun): never {
  printResult(run);
  printJson(runJson(run));
  throw new CutShort();
}
