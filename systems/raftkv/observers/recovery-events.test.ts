import { expect, it } from "vitest";
import type { Abilities, Cluster, ClusterEvent } from "../../../core/cluster.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { KvApi } from "../../../workloads/etcd/client/api.ts";
import { parsePlan } from "../../plan.ts";
import { simulated } from "../simulated/place.ts";

interface Scene {
  readonly cluster: Cluster<KvApi>;
  readonly can: Required<Abilities>;
  /** Of the first node; it outlives what is done to that. */
  readonly api: KvApi;
  readonly sleep: (duration: Nanos) => Promise<void>;
}

/** What is in the trace after `work` was done to a cluster that serves. */
async function traceOf(
  input: PlanInput,
  work: (scene: Scene) => Promise<unknown>,
  messages = true,
): Promise<readonly ClusterEvent[]> {
  const stage = await simulated.boot(parsePlan(input), { messages });
  const { cluster, runtime } = stage;
  const play = async () => {
    await cluster.ready(cluster.nodes);
    await work({
      cluster,
      can: cluster.can as Required<Abilities>,
      api: cluster.api("n1"),
      sleep: (duration) =>
        new Promise((resolve) => {
          runtime.timer(duration, resolve);
        }),
    });
  };
  const stuck = await stage.drive(play(), 60 * SECOND);
  const { trace } = stage.observed();
  await stage.close(false);
  expect(stuck).toBeUndefined();
  return trace;
}

/** The events of these kinds, each as one object. */
function told(
  trace: readonly ClusterEvent[],
  ...kinds: readonly string[]
): readonly { readonly [field: string]: Json }[] {
  return trace
    .filter(({ kind }) => kinds.includes(kind))
    .map(({ node, kind, detail }) => ({ node, kind, ...detail }));
}

const put = (key: string, lease = "0") => ({ kind: "put", key, value: "v", lease }) as const;

it("tells what a member knows when it is started again: its term and its snapshot", async () => {
  const trace = await traceOf({ nodes: 1 }, async ({ api, can, cluster }) => {
    await api.request({ kind: "lease-grant", id: "7", ttl: 60 });
    await api.request(put("a", "7"));
    await can.snapshots.take("n1");
    await api.request(put("b", "7"));
    await api.request(put("c", "7"));
    await can.processes.kill("n1");
    await can.disks.inject("n1", { kind: "truncate", file: "wal", bytes: 1 });
    await can.processes.start("n1");
    await cluster.ready(["n1"]);
  });
  const [first, second] = told(trace, "recovered");
  expect(first).toEqual({ node: "n1", kind: "recovered", term: 1, snapshot: 1 });
  expect(second).toMatchObject({ term: 2, snapshot: 6 });
});

it("tells up to which index a member has caught up by a snapshot", async () => {
  const trace = await traceOf({ nodes: 4, raftkv: { catchUpEntries: 0 } }, async ({ can, cluster }) => {
    await can.members.transferLeader("n4");
    await can.processes.kill("n1");
    await can.members.remove("n2");
    await cluster.api("n4").request(put("a"));
    await can.snapshots.take("n4");
    await can.processes.start("n1");
    await cluster.ready(["n1"]);
  });
  const { index } = told(trace, "snapshot-restored")[0]!;
  expect(told(trace, "installed")).toEqual([{ node: "n1", kind: "installed", index }]);
});

it("writes nothing down where messages are not kept", async () => {
  const trace = await traceOf({ nodes: 1 }, ({ api }) => api.request(put("a")), false);
  expect(told(trace, "process-started", "recovered")).toEqual([
    { node: "n1", kind: "process-started", incarnation: 1 },
  ]);
});
