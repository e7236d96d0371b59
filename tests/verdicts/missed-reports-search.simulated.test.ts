/** What is reported after a hunt or a shrink, and correct services beside costly dependencies. */
import { expect, it } from "vitest";
import { projectsOf, testCases } from "./testing/cases.ts";
import { UNHURRIED } from "./testing/searches.ts";

const open = projectsOf("missed");
const HUNT = `hunt --seed 1 ${UNHURRIED}`;
const CRASH = { code: 1, anomaly: "crash: Error: read ECONNRESET" };

it.each(["with-sentinel", "with-standby", "with-mysql"])("%s is simulated", (system) =>
  open().check({
    args: `run --system ${system} --place simulated --faults none --duration 1s --rate 20 --seed 1`,
    code: 0,
  }),
);

testCases(open, {
  "a line that runs in part counts as reached": {
    args: `${HUNT} --system reached --trials 2 --verbose`,
    code: 0,
    omits: [/no run reached.*reached\.cjs:5(,|$)/m],
  },
  "a shrunk fault leaves nothing to chance": {
    args: "run --system crash --faults corrupt --duration 5s --rate 10 --seed 1",
    ...CRASH,
    prints: [/^Shrunk/m],
    omits: [/"corrupt":0\./, "May need"],
  },
});

it("a fault that is proven to be needed is no suspect", async () => {
  const project = open();
  // With a single client there are no cases, so a random run finds the crash and is shrunk.
  await project.check({ args: `${HUNT} --system crash --trials 8 --concurrency 1`, ...CRASH });
  const page = project.read("store/latest/report.html");
  // The failure shrinks to a reset at one call, which is the fault lost-request.
  expect(page).toContain("Needs lost-request");
  expect(page.replace(/<[^>\n]*>/g, "")).toMatch(/lost-request on database-1 *\(needed\)/);
});

it("the line that logs an error is no suspect, and the error is on the first screen", async () => {
  const project = open();
  await project.check({
    args: "run --system leak --faults reset --duration 5s --rate 20 --set network.latencyMs=20 --seed 1",
    code: 1,
    anomaly: "liveness: no recovery",
    prints: [/^Shrunk/m],
    omits: [/Suspect: serve\.cjs:(10|11|19)\b/],
  });
  const [top] = project.read("store/latest/report.html").split("<h2");
  expect(top.split("<h1").at(-1)).toMatch(/timeout exceeded|ECONNRESET|insert into items/);
});
