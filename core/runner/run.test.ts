import { describe, expect, it } from "vitest";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { Cluster } from "../cluster.ts";
import { SECOND } from "../runtime/runtime.ts";
import { run } from "./run.ts";

it("a workload's setup is tried again when a slow cluster cuts it off", async () => {
  const test = assemble(parsePlan({ workload: "bank", nodes: 3, faults: [], duration: 2 }));
  let failures = 2;
  const setup = test.workload.setup as NonNullable<typeof test.workload.setup>;
  const workload = {
    ...test.workload,
    setup: async (api: Parameters<typeof setup>[0]) => {
      await setup(api);
      if (failures-- > 0) throw new Error("done, and nobody was told");
    },
  };
  const { result } = await run({ ...test, workload }, { record: () => {}, messages: false });
  expect(failures).toBe(-1);
  expect(result.validity).toBe("valid");
});

it("the history names who does not serve once everything is healed", async () => {
  const test = assemble(parsePlan({ workload: "register", nodes: 3, faults: [], duration: 1 }));
  const boot: typeof test.place.boot = async (...asked) => {
    const stage = await test.place.boot(...asked);
    const { cluster } = stage;
    const ready = cluster.ready.bind(cluster);
    cluster.ready = (nodes) => (`${nodes}` === "n2" ? new Promise(() => {}) : ready(nodes));
    return stage;
  };
  const place = { ...test.place, boot };
  const { history } = await run({ ...test, place }, { record: () => {}, messages: false });
  const healed = history.nemesis.find(({ f, type }) => f === "heal-all" && type === "ok");
  expect(healed?.value).toMatchObject({ recovered: null, unserving: ["n2"] });
});

it("the scope calls nodes as the user does, except in a remedy", async () => {
  const test = assemble(parsePlan({ workload: "register", nodes: 3, faults: [], duration: 0.2 }));
  const notTried = [{ what: "calls from n1", why: "n2 was down", detail: 'n1: "n1"', remedy: "--target n1" }];
  const { result } = await run(
    { ...test, omissions: { notTried }, nodeNames: { n1: "east", n2: "west" } },
    { record: () => {}, messages: false },
  );
  expect(result.scope.notTried).toContainEqual({
    what: "calls from east",
    why: "west was down",
    detail: 'east: "n1"',
    remedy: "--target n1",
  });
});

describe("where waiting costs real time", () => {
  const patience = 5 * SECOND;
  /** A simulated cluster that says so; `change` may break it. */
  async function impatient(change: (cluster: Cluster<unknown>) => object, more = {}) {
    const test = assemble(parsePlan({ workload: "set", nodes: 3, faults: ["pause"], duration: 3, ...more }));
    const boot: typeof test.place.boot = async (...asked) => {
      const stage = await test.place.boot(...asked);
      Object.assign(stage.cluster.can.recovery as object, { patience }, change(stage.cluster));
      return stage;
    };
    const { result, history } = await run(
      { ...test, place: { ...test.place, boot } },
      { record: () => {}, messages: false },
    );
    const { recovery = 0, end = 0 } = result.phases;
    const liveness = result.verdicts.find(({ checker }) => checker === "liveness");
    return { result, history, liveness, seconds: Math.round((end - recovery) / SECOND) };
  }
  const neverRecovers = (cluster: Cluster<unknown>) => {
    const ready = cluster.ready.bind(cluster);
    cluster.ready = (nodes) => (nodes.length === 1 ? new Promise(() => {}) : ready(nodes));
    return {};
  };

  it("a run that recovers is what it was", async () => {
    expect((await impatient(() => ({}))).result.validity).toBe("valid");
  });

  it("the bound is waited for once, and no final read is tried", async () => {
    let bound = 0;
    const { result, liveness, seconds } = await impatient((cluster) => {
      bound = cluster.can.recovery?.bound ?? 0;
      return neverRecovers(cluster);
    });
    expect(seconds).toBe(Math.round((bound + patience) / SECOND));
    expect(liveness?.anomalies.map(({ name }) => name)).toEqual(["no recovery"]);
    expect(result.phases.final).toBeUndefined();
  });

  it("after a crash it is not waited for, and liveness is not called broken", async () => {
    const { liveness, seconds } = await impatient((cluster) => ({
      ...neverRecovers(cluster),
      hasCrashed: () => true,
    }));
    expect([seconds, liveness?.validity]).toEqual([10, "unknown"]);
  });

  it("final reads that only time out are abandoned, and nothing counts as lost", async () => {
    const { result, seconds } = await impatient((cluster) => {
      const ready = cluster.ready.bind(cluster);
      let calls = 0;
      cluster.ready = async (nodes) => {
        await ready(nodes);
        // At boot, for two of the core, and for all three.
        if (++calls === 6) for (const node of cluster.nodes) await cluster.can.processes?.pause(node);
      };
      return { hasCrashed: () => calls > 1 };
    });
    expect(result.phases.abandoned).toBeDefined();
    expect(seconds).toBeLessThan(10);
    const { checkers } = assemble(parsePlan({ workload: "set" })).workload;
    const own = result.verdicts.filter(({ checker }) => checkers.some(({ name }) => name === checker));
    expect(own.map(({ validity }) => validity)).not.toContain("invalid");
    expect(result.validity).not.toBe("valid");
  });

  it("a crash ends the load of a plan that fails fast", async () => {
    const { history } = await impatient(() => ({ hasCrashed: () => true }), { failFast: true });
    expect(history.client.length).toBeLessThan(3);
  });
});
