import { expect, it } from "vitest";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { oneIn } from "../../../core/testing/thorough.ts";
import { parsePlan } from "../../plan.ts";
import { simulated } from "../simulated/place.ts";

it.each(oneIn(3, [1, 2, 3]))(
  "a member catches up though snapshots are taken faster than they can be sent (seed %i)",
  async (seed) => {
    const raftkv = { snapshotEvery: 5, catchUpEntries: 0, snapshotChunkBytes: 64 };
    const plan = parsePlan({ nodes: 3, seed, raftkv, network: { latencyMs: 20 } });
    const stage = await simulated.boot(plan, { messages: false });
    const { cluster } = stage;
    const api = cluster.api("n1");
    let [count, isBack] = [0, false];
    const put = () => api.request({ kind: "put", key: `k${count++}`, value: "v".repeat(64) }).catch(() => {});
    const play = async () => {
      await cluster.ready(cluster.nodes);
      await cluster.can.processes!.kill("n3");
      while (count < 200) await put();
      await cluster.can.processes!.start("n3");
      void cluster.ready(["n3"]).then(() => {
        isBack = true;
      });
      while (!isBack) await put();
    };
    expect(await stage.drive(play(), 90 * SECOND)).toBeUndefined();
    await stage.close(false);
  },
);
