import * as fc from "fast-check";
import { expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { select } from "./selection.ts";

/** One operation each millisecond, from 1 ms on. */
function steady(count: number): History {
  return new History(
    Array.from({ length: 2 * count }, (_, index): Op => {
      const time = (Math.floor(index / 2) + 1) * 1e6;
      return { index, time, process: 0, type: index % 2 === 0 ? "invoke" : "ok", f: "read", value: null };
    }),
  );
}
const history = steady(20_000);
const span = (from: number, until: number) => ({ from: from * 1e6, until: until * 1e6 });
const fault = { spans: [span(5_000, 6_000)] } as unknown as Parameters<typeof select>[1];
const calm = { spans: [] } as unknown as Parameters<typeof select>[1];
const run = { history, result: undefined };
const proof = [history.client[14_999], history.client[15_099]].map((operation) => operation!);
const story = { ...span(15_000, 15_100), witness: proof };

it("takes all of a short run", () => {
  expect(select(run, fault, story, 20_000)).toEqual({ operations: history.client, gaps: [] });
});

it("keeps what is around a violation and the ends of faults", () => {
  const { operations } = select(run, fault, story, 2_000);
  const times = new Set(operations.map(({ invokeTime }) => invokeTime / 1e6));
  for (const near of [4_990, 5_010, 5_990, 6_010, 14_900, 15_050, 15_200]) expect(times).toContain(near);
  for (const far of [1, 5_500, 10_000, 19_999]) expect(times).not.toContain(far);
});

it("goes where it is told to, and still has the witness", () => {
  const { operations } = select(run, fault, story, 1_000, 10_000e6);
  const times = operations.map(({ invokeTime }) => invokeTime / 1e6);
  expect(times).toContain(9_700);
  expect(times).toContain(10_300);
  expect(times).not.toContain(5_000);
  expect(operations).toEqual(expect.arrayContaining(proof));
});

it("accounts for every operation once", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 20, max: 19_999 }), fc.option(fc.nat(20_000)), (most, around) => {
      const chosen = select(run, calm, story, most, around === null ? undefined : around * 1e6);
      const left = chosen.gaps.reduce((sum, { count }) => sum + count, 0);
      expect(chosen.operations.length + left).toBe(history.client.length);
      expect(chosen.operations.length).toBeLessThanOrEqual(most + proof.length);
      const others = chosen.operations.filter((operation) => !proof.includes(operation));
      const isLeftOut = ({ invokeTime }: { readonly invokeTime: number }) =>
        chosen.gaps.some(({ from, until }) => invokeTime >= from && invokeTime < until);
      expect(others.filter((_, i) => i % 97 === 0).some(isLeftOut)).toBe(false);
    }),
    { seed: 7, numRuns: 30 },
  );
});
