import { expect, it } from "vitest";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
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
