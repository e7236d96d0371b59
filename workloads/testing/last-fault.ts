/** Runs a workload's own load up to its last write, and then a fault after which only the final reads follow. */
import type { Operation } from "../../core/history/history.ts";
import type { PlanInput, ScriptedCall } from "../../core/plan.ts";
import type { Run } from "../../core/runner/run.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { scriptOf } from "../../core/script/recorded.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { type Forgets, forgetful } from "./forgetful.ts";

export interface Subject {
  readonly workload: string;
  /** The built-in store serves "etcd", and loses data by a disk whose syncs do nothing. */
  readonly client: string;
  readonly plan?: PlanInput;
  readonly own?: Parameters<typeof forgetful>[1];
  /** Whether the script may end with this one of the operations. */
  isWrite(operation: Operation, position: number, all: readonly Operation[]): boolean;
}

const CONCURRENCY = 3;
/** In seconds. A disk that lies any earlier also loses the node's identity. */
const BOOTED = 2;

export async function withLastFault(subject: Subject): Promise<(forgets: Forgets) => Promise<Run>> {
  const { workload, client, own, isWrite } = subject;
  const isEtcd = client === "etcd";
  const base = {
    system: isEtcd ? "raftkv" : "forgetful",
    workload,
    nodes: 1,
    concurrency: CONCURRENCY,
    seed: 1,
    ...subject.plan,
  };
  const play = (plan: PlanInput, forgets: Forgets) =>
    runInMemory({ ...base, ...plan }, isEtcd ? builtins : forgetful(forgets, own));
  const { history, result } = await play({ faults: [], duration: 3, rate: 30 }, "nothing");
  const end = result.phases.recovery ?? 0;
  const last = history.client.findLast(
    (each, i, all) => each.type === "ok" && each.completeTime < end && isWrite(each, i, all),
  );
  if (last === undefined) throw new Error(`${workload} has written nothing`);
  const load = scriptOf(history, CONCURRENCY, last.invokeIndex + 1).map((call) => ({
    ...call,
    at: call.at + BOOTED,
  }));
  // The last write comes alone.
  const at = last.invokeTime / SECOND + BOOTED + 0.2;
  return (forgets) => {
    const fault = isEtcd && forgets !== "nothing" ? "lying-sync" : "kill";
    const from = fault === "kill" ? at + 0.2 : forgets === "everything" ? BOOTED - 0.1 : at - 0.1;
    const script = [
      ...load.slice(0, -1),
      { ...(load.at(-1) as ScriptedCall), at },
      { at: from, f: `start-${fault}`, value: { target: "all" } },
      { at: at + 0.3, f: `heal-${fault}` },
      { at: at + 0.4, f: "conclude" },
    ];
    return play({ faults: [fault], script: script.sort((a, b) => a.at - b.at) }, forgets);
  };
}
