import { expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import type { PlanInput } from "../../core/plan.ts";
import { run } from "../../core/runner/run.ts";
import { assemble } from "./assemble.ts";
import { resolve } from "./resolve.ts";

const base = { workload: "set", nodes: 3, duration: 8, rate: 5, seed: 1 };

async function spansOf(plan: PlanInput) {
  const { history, result } = await run(assemble(resolve({ ...base, ...plan })), {
    record() {},
    messages: false,
  });
  const seconds = (time: number) => Number(((time - Number(result.phases.load)) / 1e9).toFixed(2));
  return faultSpans(history).map(({ fault, from, until, nodes, cut }) => ({
    fault,
    from: seconds(from),
    until: seconds(until),
    victims: nodes.length,
    links: cut.length,
  }));
}

it("injects a schedule's faults at their times of the load, and no others", async () => {
  const faultSchedule = [
    { at: 5, fault: "power", target: "all", duration: 1 },
    { at: 1, fault: "partition", target: "leaders", duration: 3 },
    { at: 4, fault: "partition", value: { shape: "n1|n2" }, duration: 0.5 },
  ];
  expect(await spansOf({ faultSchedule })).toMatchObject([
    { fault: "partition", from: 1, until: 4, links: 4 },
    { fault: "partition", from: 4, until: 4.5, links: 2 },
    { fault: "power", from: 5, until: 6, victims: 3 },
  ]);
});

it("lets a second node die while the first is down, and merges a target into a value", async () => {
  const faultSchedule = [
    { at: 1, fault: "kill", target: "n1", duration: 3 },
    { at: 2, fault: "kill", target: "leader", duration: 4 },
    { at: 7, fault: "clock", target: "n2", value: { kind: "jump-forward", byMs: 30_000 }, duration: 0.5 },
  ];
  expect(await spansOf({ faultSchedule, nodes: 5, seed: 2 })).toMatchObject([
    { fault: "kill", from: 1, until: 4, victims: 1 },
    { fault: "kill", until: 6, victims: 1 },
    { fault: "clock", from: 7, until: 7.5, victims: 1 },
  ]);
});

it("lets random faults last exactly as long as the plan says", async () => {
  const spans = await spansOf({ faults: ["pause"], faultInterval: 1, faultDuration: 2, maxFaultDuration: 2 });
  const lengths = spans.slice(0, 2).map(({ from, until }) => until - from);
  expect(lengths).toEqual([expect.closeTo(2, 1), expect.closeTo(2, 1)]);
});

it.each<[PlanInput, RegExp]>([
  [{ faultSchedule: [{ at: 1, fault: "kil" }] }, /kil\b.*kill/],
  [{ faultSchedule: [{ at: 1, fault: "kill", target: "n9" }] }, /n9/],
  [{ faultSchedule: [{ at: 1, fault: "kill", value: {} }] }, /faultSchedule.0.value: target is missing/],
  [{ faultDuration: 3, maxFaultDuration: 2 }, /maxFaultDuration/],
])("refuses %j", (plan, error) => {
  expect(() => assemble(resolve({ ...base, ...plan }))).toThrow(error);
});
