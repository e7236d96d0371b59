import { expect, it } from "vitest";
import { NEMESIS } from "../../history/op.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { lateHeals } from "./late-heals.ts";

const schedule = (duration?: number) => ({ faultSchedule: [{ at: 0, fault: "partition", duration }] });

it.each([
  ["a limit", { maxFaultDuration: 3 }, 10, true],
  ["a schedule", schedule(3), 10, true],
  ["a limit", { maxFaultDuration: 3 }, 1, false],
  ["a longer limit", { maxFaultDuration: 20 }, 10, false],
  ["a schedule without an end", schedule(), 10, false],
  ["no length", {}, 10, false],
])("with %s (%j), a stop of %i s names the partition that it prolongs: %s", (_, plan, stop, isNamed) => {
  const calls = [
    ["start-partition", 0, 0.1],
    ["start-stop", 2, 2 + stop],
    ["heal-partition", 2 + stop, 2.1 + stop],
    ["heal-stop", 2.1 + stop, 2.2 + stop],
    ["heal-all", 20, 60],
  ];
  const events = calls.flatMap(([f, from, until]) =>
    Object.entries({ invoke: from, ok: until }).map(([type, time]) => ({
      process: NEMESIS,
      type,
      f,
      value: null,
      time: time * SECOND,
    })),
  );
  expect(lateHeals(events, plan).map(({ remark }) => remark)).toEqual(
    isNamed ? [expect.stringMatching(/partition .* 3\.0 s.* start-stop/)] : [],
  );
});

it("names no fault that is over when its start completes", () => {
  const events = [
    ["invoke", "start-transfer", 0],
    ["ok", "start-transfer", 0.1],
    ["invoke", "heal-membership", 1],
    ["ok", "heal-membership", 9],
  ].map(([type, f, time]) => ({ process: NEMESIS, type, f, value: null, time: time * SECOND }));
  expect(lateHeals(events, { faultSchedule: [{ at: 0, fault: "transfer", duration: 0 }] })).toEqual([]);
});
