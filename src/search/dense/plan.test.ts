import { expect, it } from "vitest";
import { PlanFields, type PlanInput } from "../../../core/plan.ts";
import { faults as all } from "../../../nemesis/index.ts";
import { type DenseOptions, densePlan } from "./plan.ts";

const named = (...names: string[]) => all.filter(({ name }) => names.includes(name));

function schedules(options: Partial<DenseOptions>, fixed: PlanInput = {}, length = 20) {
  return Array.from({ length }, (_, seed) => {
    const plan = densePlan({ ...fixed, seed }, { faults: named("partition", "kill"), ...options });
    const { faultSchedule = [], duration } = PlanFields.parse({ system: "store", ...plan });
    expect(plan).toMatchObject(fixed);
    expect(faultSchedule.filter((each) => each.at + Number(each.duration) > duration)).toEqual([]);
    return faultSchedule.map(({ duration = 0, ...entry }, i) => ({
      ...entry,
      duration,
      gap: (faultSchedule[i + 1]?.at ?? Infinity) - entry.at - duration,
    }));
  });
}

it.each([0.5, 3, 40])("draws outages around a failover of %d s, some of which overlap", (failover) => {
  const drawn = schedules({ failover });
  for (const [first] of drawn) expect(first?.duration).toBeGreaterThan(failover);
  const lengths = drawn.flat().map(({ duration }) => duration / failover);
  expect(Math.min(...lengths)).toBeLessThan(0.05);
  expect(Math.max(...lengths)).toBeGreaterThan(6);
  expect(drawn.flat().some(({ gap }) => gap < 0)).toBe(true);
});

it.each([0.5, 2, 7])("begins outages at least a faultInterval of %d s apart", (faultInterval) => {
  const outages = schedules({ failover: 0.5 }, { faultInterval, duration: 30 }).flat();
  expect(Math.min(...outages.map(({ duration, gap }) => duration + gap))).toBeCloseTo(faultInterval, 2);
});

it("spends real time on one failover after another", () => {
  const outages = schedules({ failover: 2, isRealTime: true, leader: "leader" }).flat();
  const failovers = outages.filter(({ target, duration }) => target === "leader" && duration > 2);
  expect(failovers.length).toBeGreaterThan(0.65 * outages.length);
  expect(outages.filter(({ gap }) => gap <= 0)).toEqual([]);
});

it("adds requests without changing the outages", () => {
  const entries = schedules({ faults: named("partition", "kill", "snapshot") }).flat();
  const outages = entries.filter(({ fault }) => fault !== "snapshot");
  expect(outages.map(({ at }) => at)).toEqual(schedules({}).flatMap((each) => each.map(({ at }) => at)));
  expect(entries.length).toBeGreaterThan(2 * outages.length);
});

it.each([0.01, 1, 1_000_000])("fills a load of %d s", (duration) => {
  const [schedule] = schedules({ faults: named("kill", "snapshot") }, { duration, rate: 7 }, 1);
  expect(schedule?.at(-1)?.at).toBeGreaterThan(duration / 4);
});

it("keeps the plan's limits on faults", () => {
  const limits = { target: "followers", faultDuration: 1, maxFaultDuration: 1.5 };
  const beyond = schedules({}, limits)
    .flat()
    .filter(
      ({ target, duration, gap }) => target !== undefined || duration < 1 || duration > 1.5 || gap <= 0,
    );
  expect(beyond).toEqual([]);
});
