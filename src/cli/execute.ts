/** Runs and stores a plan on a terminal, showing its progress and what an interruption leaves. */

import { faultCall } from "../../core/history/fault-call.ts";
import { NEMESIS } from "../../core/history/op.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { Sink } from "../../core/runner/run.ts";
import { counted } from "../../reports/html/format.ts";
import { isDeterministic } from "../registry.ts";
import { bestEffort } from "../run/best-effort.ts";
import { holdReports } from "../run/held-reports.ts";
import { quote, storedRunLine } from "../run/repeat-line.ts";
import { placeIn } from "../run/resolve.ts";
import { runAndStore, type StoredRun } from "../run/stored-run.ts";
import { deferSignals, onInterrupt } from "./interrupt.ts";
import { isLiveTerminal } from "./output/live/area.ts";
import { listPhases } from "./output/phases.ts";
import { runTime } from "./output/progress.ts";
import { Status } from "./output/status.ts";
import { project } from "./project.ts";

/**
 * Runs `input` into a new directory under `store`. `print` gets the run as soon as it has a verdict, and its report is
 * held. Throws UsageError before anything is written.
 */
export async function execute(
  input: PlanInput,
  store: string,
  print?: (run: StoredRun) => void,
  shrinks = false,
): Promise<StoredRun> {
  holdReports();
  const status = new Status();
  // Of the many runs of a scenario, only the current phase is shown.
  const isListed = print !== undefined && !isDeterministic({ place: placeIn(input, project()) });
  const endList = isListed ? listPhases({ waitsForBoot: !isLiveTerminal() }) : () => {};
  let deaf = (): void => {};
  let ticker: NodeJS.Timeout | undefined;
  try {
    return await runAndStore(input, project(), store, {
      shrinks,
      announce(run) {
        status.clear();
        endList();
        if (print === undefined) return;
        deferSignals();
        print(run);
      },
      follow(plan, directory) {
        let operations = 0;
        let faults = 0;
        let stage: Parameters<Required<Sink>["onStage"]>[0] | undefined;
        // Checkers block the event loop, where no handler would run. So from then on, a signal ends the process at once.
        deaf = onInterrupt(() => {
          bestEffort("the logs of the nodes", () => stage?.writeLogs?.());
          if (stage?.bootProgress?.() !== undefined)
            return `interrupted during the boot; the nodes' logs are in ${directory.file("members")}`;
          const check = storedRunLine(`check ${quote(directory.path)}`, plan, directory, project());
          return `interrupted; ${check} checks what was recorded`;
        });
        const onStage: Sink["onStage"] = (booted) => {
          stage = booted;
        };
        // The runner itself announces the phases of a run in real time.
        if (!isDeterministic(plan)) return { onStage, record() {}, checking: deaf };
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
            deaf();
            clearInterval(ticker);
            status.announce(`${plan.workload}  seed ${plan.seed}  checking ${operations} operations`);
          },
        };
      },
    });
  } finally {
    deaf();
    clearInterval(ticker);
    status.clear();
    endList();
  }
}
