/** Users' own clusters of Linux programs: their leaders, their disks and their clients. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";
import { CLUSTERS } from "./testing/planted/others.ts";
import { testReplays } from "./testing/searches.ts";

const open = projectsOf("clusters");
const PAIR = "run --system ./pair.mjs --seed 1 --shrink-budget 0";
const PAUSED_LEADER = `${PAIR} --faults pause --fault-interval 1s --target leaders`;
const DISK = `${PAIR} --fault-interval 2s --faults`;
const LOST = { code: 1, anomaly: "set: lost element" };

it.each([
  ["logs", /taken by n1 while cut off from n2.*Failover: n2 is promoted/],
  ["leads", /taken by n1 while cut off from n2.*Failover: n2 takes over from n1/],
])("a report shows a failover that is known by %s", async (KNOWS, account) => {
  const project = open();
  await project.check({ args: `${PAIR} --plan failover.yaml`, env: { KNOWS }, ...LOST });
  expect(project.read("store/latest/report.html")).toMatch(account);
});

it("a partition cuts the leader of a service off from the other services too", async () => {
  const project = open();
  await project.check({
    args: `${PAIR} --faults partition --fault-interval 1s --target db:leaders`,
    env: { SERVICES: "1", PATIENCE: "60" },
    code: 0,
  });
  const starts = project
    .readJsonLines<{ f: string; type: string; value: { cut: string[] } }>("store/latest/history.jsonl")
    .filter(({ f, type }) => f === "start-partition" && type === "ok");
  expect(starts).not.toEqual([]);
  for (const { value } of starts)
    expect(value.cut).toEqual(expect.arrayContaining(["db-1>db-2", "db-1>store-1"]));
});

testCases(open, {
  "partition-too-short": { args: `${PAIR} --plan failover.yaml`, env: { PATIENCE: "3" }, code: 0 },
  "leads-with-defect": {
    args: PAUSED_LEADER,
    env: { KNOWS: "typo", PATIENCE: "60" },
    code: 2,
    reason: /leads.*reading 'primary'/,
  },
  "no-leader-found": {
    args: PAUSED_LEADER,
    env: { KNOWS: "nothing", PATIENCE: "60" },
    code: 0,
    prints: [/Not tested +faults on a leader/],
  },
  "bit-flip-refused": { args: `${DISK} bit-flip --nodes 1`, code: 0 },
  "bit-flip-unnoticed": { args: `${DISK} bit-flip --nodes 1`, env: { MISTAKE: "unchecked" }, ...LOST },
  "truncate-refused": { args: `${DISK} truncate --nodes 1`, code: 0 },
  "disk-loss-of-replica": { args: `${DISK} disk-loss --target followers`, code: 0 },
  "disk-loss-of-only-node": { args: `${DISK} disk-loss --nodes 1`, ...LOST },
  "client-reads-file": { args: "replay --system ./small.mjs --seed 1 --set readsFile=true", code: 0 },
  "client-state": { args: "replay --system ./small.mjs --seed 1 --set numbered=true", code: 0 },
  driver: { args: "replay --system ./ioredis.mjs --seed 1", code: 0 },
});

it("finds what the last fault of a run loses, also after shrinking", async () => {
  const project = open();
  const lost = { code: 1, anomaly: "durability: lost commit", prints: ["Lost commit"] };
  await project.check({ args: "run --system ./lists.mjs --plan last-kill.yaml --shrink-budget 0", ...lost });
  await project.check({ args: "shrink store/latest --system ./lists.mjs --budget 2", ...lost });
});

testReplays(open, CLUSTERS);
