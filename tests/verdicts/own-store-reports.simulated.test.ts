/** What the author of a store gets: faults at its logged events, reports of its files and leaders, and checks of its watch. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";
import { MISTAKES } from "./testing/styled.ts";

const open = projectsOf("styled");
const RUN = "run --seed 1 --shrink-budget 0";

testCases(open, {
  bytecode: {
    args: `${RUN} --system ./cached/system.mjs --faults power --target all --fault-interval 1s --duration 3s --rate 5 --verbose`,
    code: 0,
    prints: ["Python's cache of compiled code"],
  },
});

it("log-events", async () => {
  const project = open();
  await project.check({
    args: `${RUN} --system logged --faults depose --fault-interval 4s --duration 8s --rate 10`,
    code: 0,
  });
  expect(project.read("store/latest/history.jsonl")).toContain('"wasSucceeded":true');
});

it("torn-file", async () => {
  const project = open();
  const power = `${RUN} --system probed --set snapshotEvery=2 --plan restart.yaml`;
  const lost = /n\d (?:crashe[ds]|ended)[^<\n]*after its snapshot lost/;
  await project.check({
    edits: MISTAKES["unsynced-snapshot"],
    args: power,
    code: 1,
    anomaly: "liveness: no recovery",
    prints: [lost],
  });
  expect(project.read("store/latest/report.html")).toMatch(lost);
  await open().check({ args: power, code: 0 });
});

it.each([
  ["probed", /Two leaders \(inferred\): n\d takes over at [^<]* while n\d still leads/],
  ["logged", /Two leaders: n\d is promoted at [^<]* while n\d still leads/],
])("the steps of %s say that the old leader still led", async (system, step) => {
  const project = open();
  await project.check({
    edits: MISTAKES["leader-reads"],
    args: `${RUN} --system ${system} --set electionMs=3000 --plan failover.yaml`,
    code: 1,
    anomaly: "linearizable: stale read",
  });
  expect(project.read("store/latest/report.html")).toMatch(step);
});

describe("the example of a watch", () => {
  it.each([
    ["none", { code: 0 }],
    ["loses", { code: 1, anomaly: "watch: missed event" }],
    ["repeats", { code: 1, anomaly: "watch: event before the start" }],
    ["reorders", { code: 1, anomaly: "watch: event out of order" }],
  ])("with the mistake %s", async (mistake, expected) => {
    const project = open();
    for (const file of ["system.mjs", "server.mjs"])
      project.write(file, readFileSync(new URL(`../../examples/watch/${file}`, import.meta.url), "utf8"));
    const faults = "--faults kill,power,pause --fault-interval 1s --timeout 0.5s --duration 4s";
    await project.check({
      args: `${RUN} --system ./system.mjs ${faults} --set mistake=${mistake}`,
      ...expected,
    });
  });
});
