/** The first stage of every run: it waits for the nodes, lets the workload prepare its data, and may connect the clients and start the probes. */
import type { NodeId } from "../../history/op.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { UsageError } from "../../usage-error.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage } from "../stage.ts";

/** How often a workload's setup is tried. */
const SETUPS = 30;
/** After so many attempts, the setup of a store goes to its nodes in turn, since the first may be a follower. */
const SETUPS_ON_FIRST = 5;

export function setup(run: OngoingRun): RunStage {
  const { cluster, recording, runtime } = run;
  const { workload, skipped, skip, preload } = run.test;
  return {
    limit:
      (preload?.limit ?? 0) +
      [recording.preparesClients, recording.prober].filter(Boolean).length * recording.timeout(""),
    async play() {
      await cluster.ready(cluster.nodes);
      if (workload.setup !== undefined) await retry(workload.setup.bind(workload), run);
      if (skipped) await skip?.(cluster.api(recording.nodes[0] as NodeId), skipped);
      if (preload)
        await preload.write({ cluster, runtime, nodes: recording.nodes, isOver: () => recording.isClosed });
      if (recording.preparesClients) await recording.prepareClients();
      if (recording.prober) await recording.prober.start(recording.timeout(""));
      run.enter("load");
      run.announce("load");
      return "continue";
    },
  };
}

/** No fault is active yet, but a request to a slow cluster may time out. */
async function retry(setUp: (api: unknown) => Promise<void>, run: OngoingRun): Promise<void> {
  const { nodes } = run.recording;
  const apis: unknown[] = [];
  for (let attempt = 1; ; attempt++) {
    const turn = run.store ? Math.max(0, attempt - SETUPS_ON_FIRST) % nodes.length : 0;
    apis[turn] ??= run.cluster.api(nodes[turn] as NodeId);
    try {
      return await setUp(apis[turn]);
    } catch (error) {
      if (attempt === SETUPS || error instanceof UsageError) throw error;
      await new Promise<void>((resolve) => run.runtime.timer(SECOND, resolve));
    }
  }
}
