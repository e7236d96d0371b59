/** A store that refuses requests for some time, which may reach beyond the end of the load. */
import { expect, it } from "vitest";
import { DefiniteError, defineSystem, request, serve, wait } from "../../src/index.ts";
import { projectOf } from "../../src/project/config.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

async function resultOf({ from, to = 9_999, only = "", error = "UNAVAILABLE" }, plan: object) {
  const values = new Map<string, unknown>();
  const system = defineSystem({
    name: "refusing",
    node(runtime) {
      let isBroken = false;
      for (const time of [from, to]) void wait(runtime, time * 1e9).then(() => (isBroken = time === from));
      const valuesFor = (f: string) => {
        if (isBroken && f.includes(only)) throw new DefiniteError(error);
        return values;
      };
      serve(runtime, {
        read: (key) => valuesFor("read").get(key) ?? null,
        write: (key, value) => void valuesFor("write").set(key, value),
      });
    },
    clients: {
      register: (node) => ({
        read: (key) => request(node, "read", key),
        write: (key, value) => request(node, "write", key, value),
      }),
    },
  });
  const usual = {
    system: "refusing",
    workload: "register",
    nodes: 3,
    faults: [],
    seed: 1,
    duration: 10,
    rate: 15,
  };
  return (await runInMemory({ ...usual, ...plan }, projectOf({ systems: [system] }, "test"))).result;
}

const OUTAGE = { availability: { outage: 2 } };
const RECOVERY = { availability: { recovery: 2 } };
const paused = (duration: number) => ({
  ...RECOVERY,
  faults: ["pause"],
  faultSchedule: [{ at: 7, fault: "pause", target: "n3", duration }],
});
const WRITES = { only: "write" };
const DISK = { ...WRITES, error: "disk broken" };

it.each([
  ["a recovery outlasts the load", { from: 8, to: 15 }, paused(2.5), "slow recovery"],
  ["a quick recovery outlasts the load", { from: 8, to: 10.5 }, paused(2.5), "valid"],
  ["the final recovery is slow", { from: 8, to: 50 }, paused(30), "slow recovery"],
  ["the final recovery is quick", { from: 8, to: 10 }, paused(30), "valid"],
  ["only writes recover slowly in the end", { from: 8, to: 50, ...DISK }, paused(30), "slow recovery"],
  ["an outage follows no fault", { from: 8, to: 50 }, RECOVERY, "valid"],
  ["an outage begins with the last requests", { from: 9.8, to: 15 }, OUTAGE, "long outage"],
  ["a short outage begins with the last requests", { from: 9.8, to: 11 }, OUTAGE, "valid"],
  ["an outage begins after the last request", { from: 9.999, to: 50 }, OUTAGE, "long outage"],
  ["writes get an unfamiliar error for a while", { from: 2, to: 7, ...DISK }, OUTAGE, "long outage"],
  ["writes get an unfamiliar error for good", { from: 5, ...DISK }, {}, "no recovery"],
  ["an unfamiliar error ends within the bound", { from: 7, to: 25, ...DISK }, {}, "valid"],
  ["writes are unavailable for good", { from: 5, ...WRITES }, {}, "no recovery"],
  ["writes come back within the bound", { from: 7, to: 25, ...WRITES }, {}, "valid"],
])("gives the right verdict if %s", async (_, flaw, plan, expected) => {
  const { validity, verdicts, summary } = await resultOf(flaw, plan);
  expect(verdicts.flatMap(({ anomalies }) => anomalies)[0]?.name ?? validity, summary).toBe(expected);
});
