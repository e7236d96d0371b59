import { expect, it } from "vitest";
import { UNMOVED } from "../../../core/cluster.ts";
import { unskewedIn } from "../../../core/runner/faults/unskewed.ts";
import { tracedClocks } from "./traced.ts";

it("traces a change when it is done, and one that a node did not confirm only if a reading shows it", async () => {
  let now = 0;
  const traced = [];
  const clocks = tracedClocks(
    {
      async jump(node, offset) {
        now++;
        return node === "up" ? { offset } : UNMOVED;
      },
      reset: async () => null,
      offset: async (node) => (node === "unmoved" ? 0 : 7),
    },
    { clock: { monotonic: () => now }, traceAt: (node, _, detail) => traced.push([now, node, detail]) },
  );
  for (const node of ["up", "paused", "unmoved"]) await clocks.jump(node, 7);
  for (const node of ["up", "paused", "unmoved"]) await clocks.offset(node);
  await clocks.reset("up");
  expect(traced).toEqual([
    [1, "up", { offset: 7 }],
    [3, "paused", { offset: 7, since: 2 }],
    [3, "up", { offset: 0, rate: 1 }],
  ]);
});

it("lets a run say that a drift has spared the monotonic clock", async () => {
  const trace = [];
  const clocks = tracedClocks(
    { jump: async (_, offset) => ({ offset }), drift: async (_, rate) => ({ rate }) },
    { traceAt: (node, kind, detail) => trace.push({ node, kind, detail }) },
  );
  await clocks.jump("n1", 7);
  expect(unskewedIn(trace)).toEqual([]);
  await clocks.drift("n1", 3);
  expect(unskewedIn(trace)).toMatchObject([{ remark: expect.stringContaining("only in its wall clock") }]);
});
