import { expect, it } from "vitest";
import { TAKEN } from "../../../checkers/coordination/lock.ts";
import { BEHIND, BEHIND_ANOTHER, GAVE_UP } from "../../../checkers/coordination/overdue-holders.ts";
import { historyOf, steady } from "../../../core/timeline/testing/model-server.ts";
import { timelineOf } from "../../../core/timeline/timeline.ts";
import { builtins } from "../../../src/registry.ts";
import { runInMemory } from "../../../src/run/stored-run.ts";

it("does not blame the cluster if clients give up before an answer can come", async () => {
  const plan = { workload: "lock", faults: [], nodes: 3, concurrency: 2, duration: 1, seed: 1 };
  const { result } = await runInMemory(
    { ...plan, network: { latencyMs: 20 }, workloadOptions: { patienceMs: 1 } },
    builtins,
  );
  expect(result.verdicts).toContainEqual(expect.objectContaining({ checker: "liveness", validity: "valid" }));
});

it.each([`${GAVE_UP}${BEHIND}7`, GAVE_UP + BEHIND_ANOTHER, TAKEN])(
  "a client that has seen another holder has seen no outage: %s",
  (error) => {
    const outagesWith = (text: string) =>
      timelineOf(historyOf(steady(9, 0.1), ({ at }) => (at > 3 && at < 6 ? { error: text, took: 2 } : {})))
        .outages;
    expect(outagesWith(error)).toEqual([]);
    expect(outagesWith(GAVE_UP)).not.toEqual([]);
  },
);
