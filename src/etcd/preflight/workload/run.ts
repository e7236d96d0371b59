/** A run of a built-in workload on the cluster: without faults, with a short load, and within the scratch keys. */
import { RealRuntime } from "../../../../cluster/real/runtime.ts";
import { Budget, type Validity } from "../../../../core/checker.ts";
import type { Source } from "../../../../core/generator/combinators.ts";
import type { OpGenerator } from "../../../../core/generator/generator.ts";
import { clients } from "../../../../core/generator/threads.ts";
import { History } from "../../../../core/history/history.ts";
import type { Json, Op, Signature } from "../../../../core/history/op.ts";
import { checkAll } from "../../../../core/result/compose.ts";
import { Driver } from "../../../../core/runner/driver.ts";
import { overallVerdict } from "../../../../core/runner/overall-verdict.ts";
import { MILLISECOND } from "../../../../core/runtime/runtime.ts";
import type { WorkloadFactory } from "../../../../core/workload.ts";
import type { KvApi } from "../../../../workloads/etcd/client/api.ts";
import type { Scratch } from "../cluster/scratch.ts";
import type { Node } from "../cluster/survey.ts";
import type { NotChecked } from "../finding.ts";

export interface Target {
  readonly nodes: readonly [Node, ...Node[]];
  readonly scratch: Scratch;
  /** For one request, in milliseconds. */
  readonly timeout: number;
}

export interface Exercised {
  readonly validity: Validity;
  /** What was done if it is valid; else the anomaly, or why nothing is known. */
  readonly summary: string;
  /** Of requests that failed. */
  readonly errors: readonly string[];
}

/** Makes the load from the workload's own. `last` gives the newest result of a function, if there is one. */
type Load<S extends Signature> = (
  own: OpGenerator<S>,
  last: <F extends keyof S>(f: F) => S[F]["out"] | undefined,
) => Source<S>;

/** An operation is a few requests, each of which has a deadline of its own. */
const REQUESTS_PER_OPERATION = 4;
/** Steps of the checkers: far more than a hundred operations need. */
const STEPS = 10_000_000;

/** At least three clients, spread over all nodes. Rejects with NotChecked if nothing more may be written. */
export async function runWorkload<S extends Signature>(
  { nodes, scratch, timeout }: Target,
  factory: WorkloadFactory<KvApi>,
  options: { readonly [name: string]: Json },
  load: Load<S>,
): Promise<Exercised & { readonly history: History<S> }> {
  const refusals: NotChecked[] = [];
  const confined = await scratch.confine(nodes[0].connection, (reason) => refusals.push(reason));
  const runtime = new RealRuntime(0);
  const concurrency = Math.max(3, nodes.length);
  const limit = Math.round(REQUESTS_PER_OPERATION * timeout * MILLISECOND);
  const names = nodes.map(({ name }) => name);
  const workload = factory.create({
    nodes: names,
    concurrency,
    timeout: limit,
    isShared: true,
    random: runtime.random,
    options,
  });
  const events: Op[] = [];
  const last = (f: keyof S) => events.findLast((event) => event.f === f && event.type === "ok")?.value;
  const driver = new Driver({
    runtime,
    concurrency,
    timeout: () => limit,
    nemesis: async () => null,
    record: (event) => events.push(event),
    open(process) {
      const { name, connection } = nodes[(process % concurrency) % nodes.length] as Node;
      return { node: name, client: workload.open(confined(connection), process, runtime) };
    },
  });
  try {
    await driver.phase(clients(load(workload.generator as never, last)) as never);
  } finally {
    driver.close();
    runtime.stop();
  }
  if (refusals.length > 0) throw refusals[0];
  const history = new History(events);
  const { validity, summary } = overallVerdict(
    checkAll(workload.checkers, history, new Budget(STEPS)),
    [],
    [],
  );
  const failed = history.client.filter(({ type }) => type !== "ok");
  const errors = failed.map(({ f, node, error }) => `${f} on ${node}: ${error}`);
  return { validity, summary, errors, history: history as unknown as History<S> };
}
