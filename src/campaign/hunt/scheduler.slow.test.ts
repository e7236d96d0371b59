/** The strategies that wait, against invented results: no plan is run. */
import { expect, it } from "vitest";
import { systemTest } from "../../../core/testing/thorough.ts";
import { defineSystem } from "../../../systems/define.ts";
import { etcd } from "../../../systems/etcd/service.ts";
import { defineWorkload } from "../../../workloads/defined/define.ts";
import { projectOf } from "../../project/config.ts";
import { spaceOf } from "../space/space.ts";
import { Hunter } from "./hunter.ts";
import { unreachedBy } from "./scope.ts";
import { coverageOf, summarize } from "./summary.ts";

const api = { ports: [80], program: () => ({ command: ["node", "-e", "0"] }) };
const led = { ...api, replicas: 3, leads: async () => true };
const sql = { ...api, name: "postgres" };
const calls = defineWorkload({ name: "calls", operations: ({ read }) => ({ get: read({ run() {} }) }) });

function hunterOf(system, input) {
  const systems = [defineSystem({ name: "shop", workloads: [calls], ...system })];
  return new Hunter(spaceOf({ place: "simulated", ...input }, projectOf({ systems }, "config")), 1);
}

/** The drafts of a hunt in which a virtual second costs ten events, and an ordinary trial a few thousand. */
function hunted(system, input, trials, seen = (_draft) => ({}), hunter = hunterOf(system, input)) {
  return Array.from({ length: trials }, () => {
    const task = hunter.next();
    const counts = { operations: 0, events: 10 * task.plan.duration, virtualSeconds: task.plan.duration };
    const empty = { violations: [], faults: [], successes: {}, points: [], features: [] };
    hunter.absorb(task, { validity: "valid", ...empty, counts, ...seen(task.draft) });
    return { ...task.draft, strategy: task.strategy };
  });
}
const waitsIn = (drafts) =>
  drafts.flatMap(({ faults, target, outlasts }) =>
    outlasts === undefined ? [] : [...faults, ...(target ? [target] : []), outlasts].join(" "),
  );
const service = { services: { db: api, api } };
const clocks = (seen) => () => ({ clocks: { timers: [], leases: [], retries: [], ...seen } });

it("outlasts the longest clock that it can afford, among those that have had no trial", () => {
  const outlasted = (faults) =>
    waitsIn(hunted(service, { faults }, 18, clocks({ leases: [8], retries: [150, 1_100] })));
  expect(outlasted(["outage", "partition"])).toEqual(["outage 150", "partition 8", "outage 1100"]);
  expect(outlasted(["kill"])).toEqual([]);
});

it("opens with the lease and the watches of a program, but only if it watches or its store lists keys", () => {
  const opening = (system, seen) =>
    waitsIn(hunted(system, { faults: ["partition", "outage"] }, 5, clocks(seen)));
  expect(opening(service, { leases: [8] })).toEqual([]);
  expect(opening(service, { leases: [8], watches: [0] })).toEqual(["outage 8", "partition 0"]);
  expect(opening({ services: { store: etcd(), api } }, { leases: [8] })).toEqual(["outage 8"]);
});

it("breaks a resumed watch again, if the program watches and nothing rules that fault out", () => {
  const breaks = (system, input, seen = { watches: [0] }) =>
    hunted(system, input, 12, clocks(seen)).some(({ faults }) => faults.includes("watch-outage"));
  expect(breaks(service, {})).toBe(true);
  expect(breaks(service, {}, {})).toBe(false);
  expect(breaks(service, { faults: ["outage"] })).toBe(false);
  for (const fault of ["outage", "watch-outage"])
    expect(breaks({ ...service, swarm: { allFaultsExcept: [fault] } }, {})).toBe(false);
});

it("has many long waits once the hunt can pay for them, and only those that it has seen", () => {
  const waits = hunted(service, {}, 150, clocks({ timers: [40, 150] })).map(({ choices }) => choices.wait);
  expect(new Set(waits.slice(0, 10))).toEqual(new Set([undefined]));
  expect(new Set(waits)).toEqual(new Set([undefined, 75, 150]));
});

it("lengthens the partitions of each leader until they outlast its failover", () => {
  const seen = ({ target, outlasts }) => ({ hasFailedOver: outlasts > (target === "db:leaders" ? 20 : 1) });
  const trials = waitsIn(
    hunted({ services: { db: led, store: led, api } }, { faults: ["partition", "power"] }, 24, seen),
  );
  const ofDb = trials.filter((trial) => trial.includes("db"));
  expect(ofDb).toEqual([8, 15, 40].map((wait) => `partition db:leaders ${wait}`));
  expect(new Set(trials)).toEqual(new Set([...ofDb, "partition store:leaders 8", "power all 8"]));
});

it("cuts off the zone of each caller early, but only if its store is replicated", () => {
  const trialsWith = (replicas) => {
    const services = { store: etcd({ replicas }), api: { ...api, replicas: 2, dependsOn: ["store"] } };
    return waitsIn(hunted({ services }, { faults: ["partition"] }, 10));
  };
  expect(trialsWith(3)).toEqual(["partition isolate-zone 15", "partition isolate-zone 40"]);
  expect(trialsWith(1)).toEqual([]);
});

it("tries slow commits for longer if none is overtaken, and says so", () => {
  const hunt = (trials, seen) => {
    const hunter = hunterOf({ services: { db: sql, api } }, { faults: ["slow-commit"] });
    const drafts = hunted(
      {},
      {},
      trials,
      () => ({ faults: [{ fault: "slow-commit", starts: 1, hits: 1 }], ...seen }),
      hunter,
    );
    const { validity, scope } = summarize(hunter, 60);
    const runs = drafts.filter(({ strategy }) => strategy === "commits").length;
    return [validity, runs, scope.notTried.some(({ what }) => what === "SQL commits out of order")];
  };
  expect(hunt(30, { overtakenCommits: 2 })).toEqual(["valid", 3, false]);
  expect(hunt(30, {})).toEqual(["valid", 6, true]);
  // One run with many rounds is enough for a verdict, but only if a commit was overtaken in it.
  const rounds = { run: 10, checked: 10 };
  expect(hunt(1, { rounds })[0]).toBe("unknown");
  expect(hunt(1, { rounds, overtakenCommits: 1 })[0]).toBe("valid");
});

const store = { ...api, quorum: "majority" };

it("scales the dense runs of a store by its measured failover", () => {
  const ratioAfter = (seen) =>
    hunted(store, { nodes: 3, faults: ["partition"] }, 4, () => seen)[3].failoverRatio;
  expect(ratioAfter({ elections: 0 })).toBe(0.75);
  expect(ratioAfter({ elections: 0, hasInferredLeader: true })).toBe(3);
  expect(ratioAfter({ elections: 2, failoverSeconds: 20 })).toBe(10);
});

it("draws dense runs for a store, whatever its interval of faults, and none for a service", () => {
  const drafts = [...hunted(service, {}, 2), ...hunted(store, { nodes: 3, faultInterval: 7 }, 1)];
  expect(drafts.map(({ failoverRatio }) => failoverRatio)).toEqual([undefined, undefined, 0.75]);
});

const leftOutBy = (system, input, seen = {}) => {
  const hunter = hunterOf(system, input);
  hunted(system, input, Object.keys(seen).length, clocks(seen), hunter);
  return unreachedBy(hunter, coverageOf(hunter)).map(({ what, why }) => `${what}: ${why}`);
};
const kv = {
  ...api,
  workloads: [],
  defaults: { nodes: 3 },
  clients: { "unique-ids": () => ({ generate() {} }) },
};

it.each([
  [/test cases: ruled out by `concurrency`/, service, { concurrency: 1 }, {}],
  [/test cases: ruled out by `target`/, service, { target: "api" }, {}],
  [/wait of 150 s.*ruled out by `rate`/, service, { rate: 7 }, { leases: [150] }],
  [/watch is checked: ruled out by `duration`/, service, { duration: 7 }, { watches: [0] }],
  [/another replica leads: ruled out by `faultDuration`/, { services: { led } }, { faultDuration: 1 }, {}],
  [/zone.*ruled out by `duration`/, { services: { store: etcd({ replicas: 3 }), api } }, { duration: 7 }, {}],
  [/overlapping outages: ruled out by `roundsPerBoot`/, kv, { roundsPerBoot: 2 }, {}],
  [/test cases: ruled out by `duration`/, kv, { place: "processes", duration: 7 }, {}],
  [/calls with serial runs/, service, { faults: [] }, {}],
])("names what a setting takes away, and only with that setting: %s", (words, system, input, seen) => {
  expect(leftOutBy(system, input, seen)).toContainEqual(expect.stringMatching(words));
  expect(leftOutBy(system, {}, seen)).not.toContainEqual(expect.stringMatching(words));
});

// A Linux program needs a C compiler.
systemTest("names the timers that it has not outlasted, and those that it cannot see", () => {
  const worker = { ports: [80], program: () => ({ command: ["python3", "-c", "0"] }) };
  const system = { services: { db: sql, api, worker } };
  expect(
    leftOutBy(system, {}, { timers: [4_500], hasLonger: true }).filter((each) => each.includes("timer")),
  ).toEqual([
    expect.stringMatching(/^a wait of 4500 s/),
    expect.stringMatching(/more than 22 hours/),
    expect.stringMatching(/^long timers of worker/),
  ]);
});
