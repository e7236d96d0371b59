/** The shrinker with all its hints, on the built-in store. */
import { expect, it } from "vitest";
import { testNeeds } from "../../search/shrink/needs.ts";
import { shrink } from "../../search/shrink/shrink.ts";
import { play } from "../../search/shrink/testing/shrinking.ts";
import { resolveAll } from "../resolve.ts";
import { shrinkHintsOf } from "./hints.ts";

const guessesOf = (input) => shrinkHintsOf(resolveAll(input)).guesses;
const faultsOf = (input) => [...new Set(guessesOf(input).map(({ faults }) => faults.join("+")))];

async function shrunk(input, more = {}) {
  const resolved = resolveAll(input);
  const hints = shrinkHintsOf(resolved);
  return { ...hints, ...(await shrink(resolved.plan, { ...hints, run: play, spent: () => 0, ...more })) };
}

const DEPOSED = { nodes: 3, bug: "read-without-quorum", raftkv: { checkQuorum: false } };
const CUT = { fault: "partition", target: "leader", as: "old" };

it("guesses only the faults of the failing plan, the plainest first", () => {
  expect(faultsOf({ faults: ["pause", "kill", "clock"] })).toEqual(["", "kill", "pause"]);
  expect(faultsOf({ faults: ["power", "partition"] })).toEqual(["", "partition", "power", "power+partition"]);
});

it("guesses that a snapshot does not survive a power loss", () => {
  expect(faultsOf({ faults: ["power", "snapshot"] })).toContain("snapshot+power");
});

it("hits no node that the plan spares, and has no guess for another workload", () => {
  const targetsOf = (target) => [
    ...new Set(
      guessesOf({ faults: ["kill"], target }).flatMap((each) =>
        each.scriptSteps.flatMap((step) => step.target ?? []),
      ),
    ),
  ];
  expect(["leaders", "followers", "n2"].map(targetsOf)).toEqual([["leader"], ["follower"], []]);
  expect(faultsOf({ faults: ["kill"], workload: "lock" })).toEqual([]);
});

it("shrinks a random trial to a script by roles, without its needless settings", async () => {
  const load = { faults: ["partition"], faultInterval: 3, timeout: 0.5, duration: 30, seed: 3 };
  const workloadOptions = { keys: 1, staleRead: 0, cas: 0 };
  const { plan, defaults } = await shrunk({ ...DEPOSED, ...load, workloadOptions, raftkv: {} });
  expect(plan.scriptSteps).toEqual([CUT, { f: "write", value: 1 }, { f: "read", on: "old" }]);
  expect([plan.workloadOptions, plan.timeout]).toEqual([{}, defaults.timeout]);
  expect((await play({ ...plan, bug: "" })).result.validity).toBe("valid");
});

it("keeps the read of an old value, although an old revision takes fewer calls", async () => {
  const script = [
    { at: 3, f: "start-partition", value: { shape: "isolate-leader" } },
    ...[0, 1].map((thread) => ({ at: 7, thread, f: "write", key: "x", value: thread })),
    ...["y", "x"].flatMap((key, i) =>
      [3, 4, 5].map((thread) => ({ at: 8 + i, thread, f: "read", key, value: null })),
    ),
  ];
  const { plan } = await shrunk({ ...DEPOSED, faults: ["partition"], script });
  const { verdicts } = (await play(plan)).result;
  expect(verdicts).toContainEqual(expect.objectContaining({ checker: "linearizable", validity: "invalid" }));
});

it("gives roles to a script at fixed times", async () => {
  const script = [
    { at: 3, f: "start-partition", value: { shape: "isolate-leader" } },
    ...[0, 1].map((thread) => ({ at: 7, thread, f: "write", key: "x", value: thread })),
    ...[3, 4, 5].map((thread) => ({ at: 8, thread, f: "read", key: "x" })),
  ];
  const { plan } = await shrunk({ ...DEPOSED, faults: ["partition"], script }, { costly: true });
  expect(plan.scriptSteps.filter(({ wait }) => !wait)).toMatchObject([
    CUT,
    { f: "write" },
    { f: "read", on: "old" },
  ]);
});

it("says that a script needs its fault, and not a setting that only helps", async () => {
  const resolved = resolveAll({ ...DEPOSED, script: [CUT, { f: "write" }, { f: "read", on: "old" }] });
  const { plan } = resolved;
  const found = { plan, run: await play(plan), failure: { checker: "linearizable", anomaly: "stale read" } };
  expect(await testNeeds(found, play, shrinkHintsOf(resolved))).toMatchObject({
    faults: [{ fault: "partition", isNeeded: true, without: { runs: 10, failed: 0 } }],
    settings: [{ setting: "raftkv.checkQuorum=false", isNeeded: false, without: { failed: 1 } }],
  });
  let left = 9;
  const hurried = await testNeeds(
    found,
    async (each) => (left-- > 0 ? play(each) : undefined),
    shrinkHintsOf(resolved),
  );
  expect(hurried.faults).toMatchObject([{ isNeeded: false, without: { failed: 0 } }]);
});
