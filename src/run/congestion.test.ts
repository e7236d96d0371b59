import { expect, it } from "vitest";
import { NO_CONGESTION_CONTROL } from "../../cluster/retransmission.ts";
import { runInMemory } from "./stored-run.ts";

it.each([
  [{ network: { loss: 0.05 }, valueSize: "64kB" }, true],
  [
    {
      faults: ["loss"],
      faultSchedule: [{ at: 0.1, fault: "loss", target: "all", duration: 1, value: { loss: 0.1 } }],
      valueSize: "64kB",
    },
    true,
  ],
  [{ network: { loss: 0.05 } }, false],
  [{ valueSize: "64kB" }, false],
])("a run names the missing congestion control only for much data under loss: %j", async (plan, isNamed) => {
  const { result } = await runInMemory({ nodes: 3, seed: 1, duration: 2, rate: 20, faults: [], ...plan });
  expect(result.scope?.notTried.some(({ what }) => what === NO_CONGESTION_CONTROL.what)).toBe(isNamed);
});
