/** Plans as typed values, and tests that are assembled from them. */
import {
  assemble,
  faults,
  type KvApi,
  type Op,
  type Place,
  type Plan,
  type PlanInput,
  parsePlan,
  places,
  type RunResult,
  resolvePlan,
  run,
  type Sink,
  type Test,
  UsageError,
  type WorkloadFactory,
  workloads,
} from "faultline";

export const input: PlanInput = {
  workload: "set",
  faults: ["kill"],
  faultInterval: 1,
  nodes: 3,
  duration: 3,
  rate: 10,
  raftkv: { tickMs: 50 },
  etcd: { flags: ["--log-level=warn"] },
  network: { latencyMs: 2 },
};

export function typedFields(plan: Plan): [number, "safe" | "lease", number, string | undefined, number] {
  return [plan.raftkv.tickMs, plan.raftkv.readMode, plan.etcd.heartbeatMs, plan.docker.baseImage, plan.disk.syncMs];
}

export async function runAssembled(): Promise<{ result: RunResult; recorded: Op[]; events: number }> {
  const test: Test<KvApi> = assemble(resolvePlan(input));
  const recorded: Op[] = [];
  const sink: Sink = { record: (event) => recorded.push(event), messages: true };
  const { result, history } = await run(test, sink);
  return { result, recorded, events: history.events.length };
}

/** The parts of a test, looked up in the lists of what is built in. */
export function builtIn(plan: Plan): [Place<KvApi> | undefined, WorkloadFactory<KvApi> | undefined, string[]] {
  return [
    places.find(({ name }) => name === plan.place),
    workloads.find(({ name }) => name === plan.workload),
    faults.map(({ name }) => name).filter((name) => plan.faults.includes(name)),
  ];
}

export function isRefused(value: unknown): boolean {
  try {
    assemble(parsePlan(value));
    return false;
  } catch (error) {
    return error instanceof UsageError;
  }
}
