import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { checkAll } from "../../core/result/compose.ts";
import { checkersOfPlan } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { distantStore } from "../../tests/laws/testing/sabotage/distant-store.ts";

it.each([
  ["g-counter", "reads before the final reads"],
  ["pn-counter", "reads before the final reads"],
  ["kafka", "the lag of polls before the final polls"],
])("names what Maelstrom's %s does not guarantee", async (workload, what) => {
  const plan = { workload, client: "maelstrom", seed: 1, nodes: 3, duration: 2, rate: 20, faults: [] };
  const { result } = await runInMemory(plan, distantStore());
  expect(result.validity).toBe("valid");
  expect(result.scope?.notCompared.map((each) => each.what)).toContain(what);
});

it("leaves a log undecided whose polls lag for good on one node", async () => {
  const input = {
    workload: "kafka",
    client: "maelstrom",
    seed: 1,
    nodes: 3,
    duration: 2,
    rate: 20,
    faults: [],
  };
  const { history } = await runInMemory(input, distantStore());
  const lagging = history.events.map((event) =>
    event.f === "poll" && event.type === "ok" && event.node === history.client[0]?.node
      ? { ...event, value: [["poll", {}]] }
      : event,
  );
  const { workload } = checkersOfPlan(resolve(input, distantStore()));
  const verdicts = checkAll(workload, new History(lagging), new Budget(1_000_000));
  expect(verdicts.filter(({ validity }) => validity !== "valid")).toMatchObject(
    Array(2).fill({ validity: "unknown", reason: expect.stringContaining("lost or only late") }),
  );
});
