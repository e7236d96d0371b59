import { expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { checkAll } from "../../core/result/compose.ts";
import { convergence } from "./convergence.ts";

/** Two acknowledged writes, a heal at second 3, and a read on each node at `second`. */
function verdictOf(second: number, reads: readonly (number | null)[], secondWrite = "ok") {
  const call = (at: number, process: number, f: string, input: unknown, type: string, output: unknown) => {
    const common = { time: at * 1e9, process, f, ...(process >= 0 && { key: "x", node: `n${process + 1}` }) };
    return [
      { ...common, type: "invoke", value: input },
      { ...common, type, value: output, ...(type !== "ok" && { error: "timeout" }) },
    ];
  };
  const events = [
    ...call(1, 8, "write", 1, "ok", null),
    ...call(2, 9, "write", 2, secondWrite, null),
    ...call(3, -1, "heal-all", null, "ok", { recovered: 0 }),
    ...reads.flatMap((value, process) => call(second, process, "read", null, "ok", value)),
  ];
  const history = new History(events.map((event, index) => ({ ...event, index }) as Op));
  return checkAll([convergence], history, new Budget(1e6)).map(({ validity }) => validity);
}

it("convicts a replica that still lacks a write 30 s after the faults, whichever is read last", () => {
  expect([verdictOf(40, [2, 1, 2]), verdictOf(40, [null, 2])]).toEqual([["invalid"], ["invalid"]]);
  expect(verdictOf(10, [2, 1, 2])).toEqual(["unknown"]);
});

it("says nothing if all agree, or if the later write may not have happened", () => {
  expect([verdictOf(40, [2, 2]), verdictOf(40, [1, 1]), verdictOf(40, [2, 1], "info")]).toEqual([[], [], []]);
});
