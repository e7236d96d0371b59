/** What a search learns from the acts of nodes, on an invented run whose steps take a second each. */
import { expect, it } from "vitest";
import { seededRandom } from "../../../../../core/runtime/random.ts";
import { SECOND } from "../../../../../core/runtime/runtime.ts";
import { STEP_BEGINS } from "../../../../../core/script/position.ts";
import type { Step } from "../../../../../core/script/steps.ts";
import { aimedAt } from "./aim.ts";
import { Reached } from "./reached.ts";
import { EVENT, isOfRecovery, situationsOf } from "./situations.ts";
import { KEYS } from "./sketch.ts";

const STEPS: Step[] = [
  { until: "leader" },
  { f: "write" },
  { fault: "partition", target: "follower", as: "behind" },
  { f: "write", key: KEYS.bulk, times: 1_100 },
  { heal: "behind" },
  { wait: 1 },
];
const STORE = { faults: ["power"], failsOver: true, joins: "never" } as const;
const act = (step: number, node: string, name: string, file: string, writes = 1) => ({
  time: (step + 0.5) * SECOND,
  node,
  name,
  target: `/${node}/${file}`,
  writes,
});

function observed(...acts: ReturnType<typeof act>[]) {
  const trace = [...STEPS.map(() => STEP_BEGINS), "phase-recovery"].map((kind, i) => ({
    kind,
    time: i * SECOND,
    node: "",
    detail: {},
  }));
  const start = { type: "invoke", f: "start-partition", value: { shape: "n3|n1,n2" } };
  const situations = situationsOf(STEPS, [act(1, "n1", "write", "log"), ...acts], trace, [start as never]);
  const reached = new Reached();
  reached.absorb(STEPS, { situations } as never);
  reached.measure(STEPS, { situations } as never);
  return { situations, reached };
}

it("says how many writes have brought no snapshot", () => {
  const { reached } = observed(
    act(3, "n2", "partial write", "log"),
    act(3, "n3", "rename", "term"),
    act(5, "n3", "write", "log"),
  );
  expect(reached.writesPerSnapshot).toBeUndefined();
  expect(reached.missing(STORE)).toMatchObject([{ what: "a snapshot", why: "none seen in 1100 writes" }]);
});

it("knows a snapshot by its new calls, whatever the name of its file, and who has got none", () => {
  const { reached } = observed(act(3, "n1", "rename", "base", 500), act(5, "n3", "rename", "base"));
  expect(reached.writesPerSnapshot).toBe(500);
  expect(reached.missing(STORE)).toMatchObject([{ what: "a snapshot sent to a former leader" }]);
  expect(reached.milestones).toEqual(["a snapshot", "a snapshot sent to a follower that fell behind"]);
});

it("aims a crash at a situation by the name of its node", () => {
  const { situations } = observed(act(5, "n1", "rename", "base"), act(5, "n3", "rename", "base"));
  const lagging = situations.filter(({ state }) => state === "lagging");
  expect(lagging).toMatchObject([{ step: 5, nodes: "behind", nth: 1 }]);
  expect(aimedAt(STEPS, lagging[0] as never, STORE as never, seededRandom(1)).slice(4)).toMatchObject([
    { heal: "behind" },
    { fault: "restart", target: "behind", value: { afterSystemCall: { name: "rename" }, power: true } },
    { wait: 1 },
  ]);
});

it("lists the calls around an event as crash points of their own, though every write makes such calls", () => {
  const sync = (moment: number) => act(5 + moment, "n3", "fsync", "log");
  const truncation = { ...sync(0.025), name: EVENT, target: "log-truncated" };
  const { situations } = observed(
    sync(0),
    sync(0.01),
    sync(0.02),
    truncation,
    sync(0.03),
    sync(0.04),
    sync(0.05),
  );
  expect(situations.filter(isOfRecovery).map(({ state, nodes, nth }) => [state, nodes, nth])).toEqual([
    ["lagging", "behind", 1],
    ["catching up", "behind", 2],
    ["just before log-truncated", "behind", 3],
    ["just after log-truncated", "behind", 4],
    ["after log-truncated", "behind", 5],
  ]);
});

it.each([
  [[], { below: 0, above: 1_100 }],
  [["snapshot-restored"], undefined],
])(
  "takes the calls of a snapshot on a lagging node for a sent one, unless the events %j would show that",
  (events, lag) => {
    const { situations } = observed(act(3, "n1", "rename", "base", 500), act(5, "n3", "rename", "base"));
    const [reached, result] = [new Reached(events), { situations, validity: "valid" } as never];
    reached.measure(STEPS, result);
    reached.measureLag(STEPS, result);
    expect(reached.lagForSnapshot).toEqual(lag);
  },
);
