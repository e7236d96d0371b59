/** Makes the final reads of a run, and again while a wrong state may yet become right. */
import type { OpGenerator } from "../../generator/generator.ts";
import { clients, onThreads } from "../../generator/threads.ts";
import { History } from "../../history/history.ts";
import type { Nanos, Op, Signature } from "../../history/op.ts";
import { CONCLUDE, concludes, type Plan } from "../../plan.ts";
import { wait } from "../../runtime/wait.ts";
import type { Omissions } from "../../scope.ts";
import type { Workload } from "../../workload.ts";
import { isOpenLoop } from "../arrivals.ts";
import { whyFinalIsLast } from "../load.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { longestWaiting, redeliveryTime } from "../patience.ts";
import type { RunStage } from "../stage.ts";

const READERS_PER_NODE = 2;

/** Later stages follow only if the cluster is fit for more operations. */
export function finalReads(run: OngoingRun, read = readUntilSettled): RunStage {
  const { plan, workload } = run.test;
  const { healer } = run;
  return {
    limit: longestWaiting(workload, run.cluster.services !== undefined),
    async play() {
      run.enter("final");
      run.announce("final reads");
      const hasReads = (workload.final ?? workload.readBack) !== undefined;
      if (hasReads && !(await healer.outlast(read(run, healer.backoff)))) {
        run.enter("abandoned");
        return "stop";
      }
      return healer.isHealthy ? "continue" : "stop";
    },
    omissions: () => scopeOfFinalReads(plan, workload),
  };
}

/** A wrong state is read again while callers may still be backing off, or a queue may still redeliver. */
export async function readUntilSettled(run: OngoingRun, backoff: Nanos): Promise<void> {
  const { recording, healer } = run;
  const { workload } = run.test;
  const began = recording.now();
  const isResumable = whyFinalIsLast(workload) === undefined;
  if (backoff > 0 && !isResumable) await wait(run.runtime, backoff);
  const isUnsettled = (some: readonly Op[]): boolean =>
    run.check(new History(some)).some(({ validity }) => validity !== "valid");
  await readUntil(run, backoff > 0 && isResumable ? began + healer.bound : 0, isUnsettled);
  const redelivery = redeliveryTime(workload.redeliversAfter, run.booted.clocks?.());
  const isMissing = (some: readonly Op[]): boolean => {
    const anomalies = run.check(new History(some)).flatMap((verdict) => verdict.anomalies);
    return anomalies.length > 0 && anomalies.every(({ facts }) => facts?.quietNs !== undefined);
  };
  if (redelivery > 0) await readAgain(run, began + redelivery, isMissing, recording.now() - began);
}

/** Makes the final reads, and repeats them until the deadline while the state is wrong. */
export async function readUntil(
  run: OngoingRun,
  deadline: Nanos,
  isWrong: (events: readonly Op[]) => boolean,
): Promise<void> {
  const { recording } = run;
  const began = recording.now();
  await readAll(run);
  await readAgain(run, deadline, isWrong, recording.now() - began);
}

/** While the state is wrong, it is read again, until a read begins after the deadline. The last reads `took` so long. */
async function readAgain(
  run: OngoingRun,
  deadline: Nanos,
  isWrong: (events: readonly Op[]) => boolean,
  took: Nanos,
): Promise<void> {
  const { recording } = run;
  const { events } = recording;
  const isLate = (): boolean => (events.findLast(({ type }) => type === "invoke")?.time ?? 0) >= deadline;
  for (
    let lead = Math.round(0.9 * took);
    !recording.isClosed && !isLate() && isWrong(events.slice());
    lead = 0
  ) {
    await wait(run.runtime, Math.max(0, deadline - lead - recording.now()));
    await readAll(run);
  }
}

/** With fewer threads than nodes, the threads move on to the next nodes and read again. */
async function readAll(run: OngoingRun): Promise<void> {
  const { plan, workload } = run.test;
  const { recording } = run;
  const readsEveryNode = workload.probes !== undefined || workload.comparesNodes;
  const turns = readsEveryNode ? Math.ceil(recording.nodes.length / plan.concurrency) : 1;
  const positions = Array.from({ length: turns }, (_, turn) => turn * plan.concurrency);
  for (const position of positions) {
    if (workload.final !== undefined || !workload.comparesNodes) recording.moveClientsTo(position);
    if (workload.final !== undefined) await recording.driver.phase(onReaders(run, workload.final));
    if (!workload.comparesNodes) await readBack(run, [position]);
  }
  if (workload.comparesNodes) await readBack(run, positions);
}

/** A steady load may have hundreds of threads, only so that one is always free. Their reads would cost real time. */
function onReaders({ test, recording }: OngoingRun, reads: OpGenerator<Signature>): OpGenerator {
  const { plan, workload } = test;
  if (plan.place === "simulated" || !isOpenLoop(plan) || !workload.hasEqualFinalReads) return clients(reads);
  return clients(onThreads((thread) => thread < READERS_PER_NODE * recording.nodes.length, reads));
}

/** Makes each pass with thread 0 at each of these positions among the nodes. A case needs no other reads than its own, unless they may be stale. */
async function readBack({ test, recording }: OngoingRun, positions: readonly number[]): Promise<void> {
  const { plan, workload } = test;
  const mayRead = plan.exploredCase === undefined || workload.comparesNodes === true;
  for (let pass = 0; mayRead && !recording.isClosed; pass++) {
    const reads = workload.readBack?.(recording.history(), pass);
    if (reads === undefined) return;
    for (const position of positions) {
      recording.moveClientsTo(position);
      await recording.driver.phase(clients(reads));
    }
  }
}

/** What a run leaves out if it does not end by reading. A case has reads of its own. */
function scopeOfFinalReads({ script, exploredCase }: Plan, workload: Workload<Signature, never>): Omissions {
  const what = "the final state";
  const operations = workload.operations?.();
  if (exploredCase !== undefined || operations?.every(({ isRead }) => isRead)) return {};
  if ((workload.quiet ?? workload.final ?? workload.readBack) === undefined) {
    const remedy = operations
      ? "Give the workload a `final` check, or a `model` with a read."
      : "Define `final` in the workload.";
    return {
      notCompared: [
        { what, why: "the workload does not read it back, so a lost write may go unnoticed", remedy },
      ],
    };
  }
  if (script === undefined || concludes(script)) return {};
  const remedy = `End the script with a call of \`${CONCLUDE}\`.`;
  return { notCompared: [{ what, why: "the script ends without the final reads", remedy }] };
}
