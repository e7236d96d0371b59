/** What the author of a store gets: faults at its logged events, reports of its files and leaders, and checks of its watch. */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("own-store");
const RUN = "run --seed 1 --shrink-budget 0";

testCases(open, {
  bytecode: {
    args: `${RUN} --system ./cached/system.mjs --faults power --target all --fault-interval 1s --duration 3s --rate 5`,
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
  const power = `${RUN} --system fourth --faults power --target all --fault-interval 2s --duration 4s --rate 5`;
  const lost = /n2 crashe[ds][^<\n]*after its state\.json lost/;
  await project.check({
    args: `${power} --set mistake=in-place`,
    code: 1,
    anomaly: "linearizable: stale read",
    prints: [lost],
  });
  expect(project.read("store/latest/report.html")).toMatch(lost);
  await project.check({ args: power, code: 0 });
});

it.each([
  ["fourth", /Two leaders \(inferred\): n\d takes over at [^<]* while n2 still leads/],
  ["logged", /Two leaders: n\d is promoted at [^<]* while n2 still leads/],
])("the steps of %s say that the old leader still led", async (system, step) => {
  const project = open();
  await project.check({
    args: `${RUN} --system ${system} --set mistake=leader-reads --set electionMs=3000 --plan cut-off.yaml`,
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
