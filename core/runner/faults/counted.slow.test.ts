import { expect, it } from "vitest";
import { partition } from "../../../nemesis/network/partition.ts";
import { spanFault } from "../../../nemesis/spans.ts";
import { assemble } from "../../../src/run/assemble.ts";
import { resolvePlan } from "../../../systems/plan.ts";
import type { Fault } from "../../fault.ts";
import { faultSpans } from "../../history/fault-spans.ts";
import type { PlanInput } from "../../plan.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { wait } from "../../runtime/wait.ts";
import { playedFaults } from "../../script/play.ts";
import { run } from "../run.ts";

async function runWith(plan: PlanInput, fault?: Fault) {
  const faults = playedFaults(plan) ?? [];
  const test = assemble(resolvePlan({ faults, nodes: 3, rate: 10, duration: 3, seed: 1, ...plan }));
  const { result, history } = await run(
    { ...test, ...(fault && { faults: [fault] }) },
    { record() {}, messages: false },
  );
  const { load = 0, recovery = 0 } = result.phases;
  const last = history.client.findLast(({ invokeTime }) => invokeTime < recovery)?.invokeTime ?? 0;
  return { result, spans: faultSpans(history), seconds: (last - load) / SECOND };
}

/** A partition that takes so many seconds to inject, as in containers. */
const slowPartition = (seconds: number): Fault => ({
  ...partition,
  open(cluster, runtime) {
    const injector = partition.open(cluster, runtime);
    const invoke = injector.invoke.bind(injector);
    injector.invoke = async (f, value) => {
      if (f === "start-partition") await wait(runtime, seconds * SECOND);
      return invoke(f, value);
    };
    return injector;
  },
});

/** A fault that has no effect during the first seconds of the run. */
const effectiveAfter = (seconds: number): Fault =>
  spanFault({
    ...{ name: "shy", summary: "", colour: "", needs: [], draw: () => ({}) },
    async begin(_cluster, _value, _random, { clock }) {
      const hits = Number(clock.monotonic() > seconds * SECOND);
      return { evidence: {}, hits: () => hits, heal: async () => ({ evidence: {}, hits }) };
    },
  });

const entry = (fault: string, at: number) => ({ at, fault, target: "n1", duration: 1 });

it.each([
  ["partition", true],
  ["pause", true],
  ["clock", true],
  ["delay", true],
  ["kill", false],
])("a %s after the last request makes the run vacuous: %s", async (fault, vacuous) => {
  const { result } = await runWith({ rate: 2, faultSchedule: [entry(fault, 2.9999)] });
  expect(result).toMatchObject({ validity: "valid", vacuous });
  expect(result.scope.checked.some(({ what }) => what === fault)).toBe(!vacuous);
  expect((await runWith({ faultSchedule: [entry(fault, 1)] })).result.vacuous).toBe(false);
});

it("each entry of a schedule must overlap a request", async () => {
  const { result } = await runWith({
    rate: 2,
    duration: 10,
    faultSchedule: [entry("pause", 0), entry("pause", 9.9999)],
  });
  expect(result).toMatchObject({
    vacuous: true,
    missedSteps: [{ step: 1 }],
    faults: [{ effective: 1, unseen: 1 }],
  });
});

it("a script may be idle during its fault", async () => {
  const script = [
    { f: "write" },
    { fault: "partition", target: "n1", duration: 1 },
    { wait: 2 },
    { f: "read" },
  ];
  expect((await runWith({ script })).result).toMatchObject({ validity: "valid", vacuous: false });
});

it("requests during a slow injection do not count, so a random load waits for its end", async () => {
  const scheduled = await runWith({ faultSchedule: [entry("partition", 1)] }, slowPartition(4));
  expect(scheduled.result.vacuous).toBe(true);
  const random = await runWith({ faults: ["partition"], faultDuration: 1 }, slowPartition(4));
  expect(random.result.vacuous).toBe(false);
  expect(random.seconds).toBeGreaterThan(4);
});

it.each<PlanInput>([
  { faults: ["partition"], faultDuration: 1, faultInterval: 0.5 },
  { faultSchedule: [entry("partition", 1), entry("partition", 2)] },
])("a slow injection neither shortens a fault nor makes it overlap the next in %j", async (plan) => {
  const { spans } = await runWith({ ...plan, duration: 10 }, slowPartition(2));
  for (const { doneBy, until } of spans.slice(0, 2)) expect(until - doneBy).toBeGreaterThanOrEqual(SECOND);
  expect(spans[1]?.from).toBeGreaterThanOrEqual(Number(spans[0]?.until));
});

it.each<PlanInput>([{}, { arrivalProcess: "steady" }])(
  "the load of %j goes on until its fault has counted, within a bound",
  async (more) => {
    const plan = { ...more, faults: [], faultInterval: 1 };
    const lucky = await runWith(plan, effectiveAfter(0));
    const late = await runWith(plan, effectiveAfter(7));
    const never = await runWith(plan, effectiveAfter(Infinity));
    expect([lucky, late, never].map(({ result }) => result.vacuous)).toEqual([false, false, true]);
    expect([lucky, never].map(({ seconds }) => Math.round(seconds))).toEqual([3, 13]);
    expect(late.seconds).toBeGreaterThan(4);
    expect(late.seconds).toBeLessThan(12);
  },
);

it("a load goes on if its fault has kept every write from succeeding", async () => {
  const plan = { faults: ["kill"], target: "all", faultInterval: 0.001, faultDuration: 4, rate: 30 };
  const { result, seconds } = await runWith(plan);
  expect(result).toMatchObject({ validity: "valid", vacuous: false });
  expect(seconds).toBeGreaterThan(4);
});

it.each([0, 2])("maxOvertime: %i limits the wait for a fault", async (maxOvertime) => {
  const { result, seconds } = await runWith({ maxOvertime, faultInterval: 1 }, effectiveAfter(100));
  expect([result.vacuous, Math.round(seconds)]).toEqual([true, 3 + maxOvertime]);
});
