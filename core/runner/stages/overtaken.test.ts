import { expect, it } from "vitest";
import { parsePlan } from "../../../systems/plan.ts";
import { NEMESIS, type Op } from "../../history/op.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { givesUpRequests, overtakenIn } from "./overtaken.ts";

type Row = readonly [seconds: number, process: number, type: Op["type"], f: string];

const fault: Row = [1, NEMESIS, "ok", "start-kill"];
const hanging: Row = [2, 0, "invoke", "write"];
const later = (f: string, type: Op["type"]): Row[] => [
  [3, 1, "invoke", f],
  [3, 1, type, f],
];

it.each<[string, Row[], number, number[]]>([
  ["hangs and is overtaken", [fault, hanging, ...later("write", "ok")], 3, [0]],
  [
    "is overtaken, but does not hang yet",
    [fault, [2.5, 0, "invoke", "write"], ...later("write", "ok")],
    3,
    [],
  ],
  ["hangs in an outage", [fault, hanging, ...later("write", "fail")], 6, []],
  ["is overtaken only by another function", [fault, hanging, ...later("read", "ok")], 6, []],
  [
    "was sent after the last success",
    [fault, [1, 1, "invoke", "write"], hanging, [3, 1, "ok", "write"]],
    6,
    [],
  ],
  ["was sent before any fault", [[0, 0, "invoke", "write"], fault, ...later("write", "ok")], 6, []],
  ["has no fault to explain it", [hanging, ...later("write", "ok")], 6, []],
  ["has ended", [fault, hanging, ...later("write", "ok"), [4, 0, "fail", "write"]], 6, []],
])("a call that %s", (_, rows, now, givenUp) => {
  const events = rows.map(([time, process, type, f], index) => ({
    index,
    time: time * SECOND,
    process,
    type,
    f,
  }));
  expect(overtakenIn(events, 0, now * SECOND, () => 5 * SECOND)).toEqual(givenUp);
});

it.each([
  [{ place: "simulated" }, false],
  [{ place: "docker" }, true],
  [{ place: "docker", arrivalProcess: "steady" }, false],
  [{ place: "docker", availability: { outage: 3 } }, false],
  [{ place: "docker", arrivalProcess: "steady", clientFailover: true }, true],
])("whether a load with %j gives up requests is %s", (plan, givesUp) => {
  expect(givesUpRequests(parsePlan(plan))).toBe(givesUp);
});
