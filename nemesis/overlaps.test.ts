/** Faults that meet: each is still healed, and the store survives. */
import { expect, it } from "vitest";
import type { PlanInput } from "../core/plan.ts";
import { run } from "../core/runner/run.ts";
import { assemble } from "../src/run/assemble.ts";
import { resolvePlan } from "../systems/plan.ts";

type Step = readonly [at: number, f: string, value?: object];

function play(steps: readonly Step[], writes: readonly number[], plan: PlanInput = {}) {
  const faults = [...new Set(steps.flatMap(([, f]) => /^start-(.*)/.exec(f)?.[1] ?? []))];
  const script = [
    ...steps.map(([at, f, value = null]) => ({ at, f, value: value as never })),
    ...writes.map((at, i) => ({ at, thread: i % 3, f: "write", key: "r0", value: i })),
  ].sort((a, b) => a.at - b.at);
  const test = assemble(resolvePlan({ nodes: 3, concurrency: 3, seed: 1, faults, script, ...plan }));
  return run(test, { record: () => {}, messages: false });
}

it("what a failed fsync left in the page cache is durable once the node has recovered", async () => {
  const { result } = await play(
    [
      [3, "start-sync-error", { target: "all" }],
      [3.5, "heal-sync-error"],
      [8, "start-power", { target: "all" }],
      [8.1, "heal-all"],
    ],
    [3.1, 7],
  );
  expect(result.nodeEnds.length).toBeGreaterThan(0);
  expect(result.validity, result.summary).toBe("valid");
});

it("a node that gives up after its disk was healed is started again", async () => {
  const { result, history } = await play(
    [
      [3, "start-disk-slow", { target: "n1", latencyMs: 500 }],
      [3, "start-sync-error", { target: "n1" }],
      [3.3, "heal-all"],
    ],
    [2.9, 3.1],
  );
  expect(history.nemesis.at(-1)?.value).toMatchObject({ restarted: ["n1"] });
  expect(result.validity, result.summary).toBe("valid");
});

it("a node that is started with its disk still full recovers with the core", async () => {
  const { result } = await play(
    [
      [3, "start-disk-full", { target: "all" }],
      [6, "heal-core"],
      [6, "heal-all"],
    ],
    [2.9, 3.1],
  );
  expect(result.validity, result.summary).toBe("valid");
});

it("outrun makes the follower need a snapshot, even if all that it lacks is in flight", async () => {
  const steps: Step[] = [
    [2, "start-outrun", {}],
    [5, "heal-outrun"],
    [8, "heal-all"],
  ];
  // Each third write goes to the follower, whose client then waits.
  const writes = Array.from({ length: 30 }, (_, i) => 2.1 + i / 20);
  const { result } = await play(steps, writes, { raftkv: { snapshotEvery: 5, catchUpEntries: 2 } });
  expect(result.reached["snapshot-restored"]).toBeGreaterThan(0);
});

it.each([false, true])("outrun ends where no quorum is left (checkQuorum: %s)", async (checkQuorum) => {
  const script = [
    { at: 2, thread: 0, f: "acquire", value: { ttl: 2 } },
    { at: 3, f: "start-partition", value: { shape: "n1|n2|n3" } },
    { at: 3.1, f: "start-outrun", value: {} },
    { at: 5.5, f: "heal-outrun", value: null },
    { at: 5.5, f: "heal-all", value: null },
  ];
  const plan = { workload: "lock", faults: ["partition", "outrun"], raftkv: { checkQuorum }, script };
  const { result, history } = await play([], [], plan);
  expect(history.nemesis.findLast(({ f }) => f === "heal-outrun")?.type).toBe("ok");
  expect(result.counts.virtualSeconds).toBeLessThan(20);
});

const FLIP = { target: "n1", file: "snap", bits: 1 };

it("a damaged member is replaced even if its removal is not answered at first", async () => {
  const { result, history } = await play(
    [
      [3, "start-bit-flip", FLIP],
      [3, "start-pause", { target: "n2" }],
      [3.1, "heal-bit-flip"],
      [3.1, "heal-all"],
    ],
    [2.9],
  );
  expect(history.nemesis.findLast(({ f }) => f === "heal-bit-flip")?.type).toBe("info");
  expect(result.validity, result.summary).toBe("valid");
});

it("of three members, none is damaged for good while another is removed", async () => {
  const flips = ["n1", "n2", "n3"].map((target): Step => [4, "start-bit-flip", { ...FLIP, target }]);
  const { result, history } = await play([[3, "start-membership", {}], ...flips, [5, "heal-all"]], [2.9]);
  expect(history.nemesis.filter(({ f, type }) => f === "start-bit-flip" && type === "ok")).toEqual([]);
  expect(result.validity, result.summary).toBe("valid");
});

it("a restart loop that a script leaves running has taken effect, and leaks nothing", async () => {
  const loop = { target: "all", downMs: 33, everyMs: 128, power: false };
  const plan = { nodes: 1, disk: { syncMs: 30 }, raftkv: { snapshotEvery: 20 } };
  const { result } = await play([[1, "start-restart", loop]], [10], plan);
  // The write may meet a node that is down, which leaves the run unknown.
  expect(result.validity, result.summary).not.toBe("invalid");
  expect(result.vacuous).toBe(false);
});
